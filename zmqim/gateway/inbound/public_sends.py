"""Applies `[public]` to SENDs.

A refused SEND may be the retry of a stored message, whose answer the client has missed. So the
gateway first asks the partition, with a read that costs no log entry.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from zmqim import limits
from zmqim.bus.messages import ItemKind
from zmqim.chat.channels import route_key_of_channel
from zmqim.chat.codes import MessageFlag, Reason
from zmqim.chat.encoding import encode
from zmqim.chat.features.allowances.model import FirstAnswerQuery
from zmqim.chat.features.allowances.refusal import Refusal
from zmqim.chat.features.messages.model import MessageRow, SendMessage, decode_send
from zmqim.chat.features.reports.model import REPORTS_KEY, server_report
from zmqim.chat.later_rules import unguarded
from zmqim.chat.results import Rejected, Sent, decode_result
from zmqim.errors import WireError
from zmqim.gateway.budgets.allowances import (
    BYTES,
    ROW_BYTES,
    SPEND_DEADLINE_MS,
    STRANGERS,
    WRONG_TYPE,
    AllowanceClaim,
    Allowances,
)
from zmqim.gateway.requests.requests import DONE, Requests
from zmqim.gateway.sessions.sessions import OPEN, GatewaySession, Sessions
from zmqim.gateway.words.word_list import FORBIDDEN_WORD, WordFinding
from zmqim.wkproto.packets import Send, Sendack

FIRST_MESSAGE_ROWS: Final = 8
"""Number of further rows with which the first message of a channel counts: the channel's own row,
and the conversations in other partitions."""

_NO_PERSIST: Final = int(MessageFlag.NO_PERSIST)
_READ: Final = int(ItemKind.READ)
_WRITE: Final = int(ItemKind.WRITE)

OnVerdict = Callable[[int, Refusal | None], None]


class _RefusedSend:
    __slots__ = ("packet", "refusal", "session")

    def __init__(self, session: GatewaySession, packet: Send, refusal: Refusal) -> None:
        self.session = session
        self.packet = packet
        self.refusal = refusal


class PublicSends:
    """Admits or refuses the SENDs of all sessions."""

    def __init__(
        self,
        allowances: Allowances,
        sessions: Sessions,
        requests: Requests,
        refuse: Callable[[GatewaySession, Send, int], None],
        explain: Callable[[GatewaySession, int, Refusal], None],
    ) -> None:
        """`refuse` answers a SEND with a reason, and `explain` tells the cause before."""
        self._allowances = allowances
        self._sessions = sessions
        self._requests = requests
        self._refuse = refuse
        self._explain = explain
        self.finding: WordFinding | None = None
        """The words to report in the SEND that `admits` has just admitted."""

    def admits(
        self, now: int, session: GatewaySession, packet: Send, message: SendMessage, size: int
    ) -> bool:
        """Check a SEND against the allowed channel types, the user's quotas and the word filter.
        `size` is the size of its encoded operation.

        Return True, and set `finding` to any words that moderators must see. Return False if
        `[public]` forbids the SEND; this class then sends the SENDACK.
        """
        allowances, uid = self._allowances, session.uid
        words, self.finding = allowances.words, None
        if uid in allowances.exempt_uids:
            return True
        is_stored = not packet.flags & _NO_PERSIST
        refusal: Refusal | None = WRONG_TYPE
        if packet.channel_type in allowances.channel_types:
            refusal = allowances.take_message(now, uid, size + ROW_BYTES if is_stored else 0)
        if refusal is None and words is not None:
            self.finding = words.in_payload(packet.payload, packet.topic)
            if self.finding is not None and self.finding.is_refused:
                refusal = FORBIDDEN_WORD
        if refusal is None:
            return True
        refused = _RefusedSend(session, packet, refusal)
        if is_stored and packet.client_msg_no:
            self._ask_for_first_answer(now, refused, message)
        else:
            self._answer(refused)
        return False

    def charge_first_message(self, now: int, uid: str) -> None:
        """Charge the user's quota of stored bytes for the rows that a channel's first message
        creates: the channel and its conversations."""
        if uid not in self._allowances.exempt_uids:
            self._allowances.charge(now, uid, BYTES, FIRST_MESSAGE_ROWS * ROW_BYTES)

    def report(self, now: int, finding: WordFinding, body: bytes, sent: Sent) -> None:
        """File a report for the moderators about an accepted message in which the word filter found
        words. `body` is the message's encoded operation. Retry while the partition is busy, and
        ignore the response."""
        operation = unguarded(body)[0]
        send = decode_send(operation)
        message = MessageRow(sent.sequence, sent.message_id, sent.hlc, 0, operation)
        channel = send.channel_type, send.channel_id
        filing = encode(server_report(send.from_uid, finding.comment, channel, message=message))
        deadline_ms = limits.SEND_DEADLINE_MS
        self._requests.ask(
            now, _WRITE, REPORTS_KEY, filing, deadline_ms, _ignore_answer, None, True
        )

    def reaches_any_uid(self, uid: str) -> bool:
        """Return True if the user may write to a uid that never had a token or a login."""
        return not self._allowances.settings.known_uids_only or uid in self._allowances.exempt_uids

    def meet_stranger(self, now: int, uid: str, stranger: str, then: OnVerdict) -> None:
        """Count a first message to a stranger against the user's daily quota. Call `then` once,
        with the refusal or with None. If this process cannot decide alone, ask the user's partition
        first."""
        allowances = self._allowances
        is_exempt = uid in allowances.exempt_uids
        found = None if is_exempt else allowances.claim(now, uid, STRANGERS, 1, f"@{stranger}")
        if isinstance(found, AllowanceClaim):
            key, body, asked = found.key, found.body, (found, then)
            self._requests.ask(
                now, _WRITE, key, body, SPEND_DEADLINE_MS, self._claimed, asked, True
            )
        else:
            then(now, found)

    def _claimed(
        self, now: int, asked: tuple[AllowanceClaim, OnVerdict], code: int, result: bytes
    ) -> None:
        """Pass on whether the user's partition has granted the contact with a stranger."""
        claim, then = asked
        then(now, self._allowances.settle(now, claim, code, result))

    def _ask_for_first_answer(self, now: int, refused: _RefusedSend, message: SendMessage) -> None:
        """Ask the partition whether a rejected SEND repeats an earlier SEND that has a result."""
        inbound = refused.session.inbound
        inbound.unapproved += 1
        inbound.unapproved_bytes += len(refused.packet.payload)
        self._requests.ask(
            now,
            _READ,
            route_key_of_channel(message.channel_type, message.channel_id),
            encode(FirstAnswerQuery(message)),
            limits.READ_DEADLINE_MS,
            self._first_answer_read,
            refused,
            user=message.from_uid,
        )

    def _first_answer_read(self, now: int, refused: _RefusedSend, code: int, result: bytes) -> None:
        """Answer a rejected SEND. If it repeats an earlier SEND, use that SEND's result, and
        otherwise the refusal of `[public]`. If the read failed, make a permanent refusal a
        temporary one."""
        session, packet = refused.session, refused.packet
        session.inbound.unapproved -= 1
        session.inbound.unapproved_bytes -= len(packet.payload)
        if session.phase is not OPEN:
            return
        try:
            first = decode_result(result) if code == DONE else None
        except WireError:
            first = None
        if isinstance(first, Sent):
            number, flags = packet.client_msg_no, packet.flags
            answer = Sendack(first.message_id, packet.client_seq, first.sequence, 1, number, flags)
            self._sessions.tell(session, answer)
        elif isinstance(first, Rejected):
            self._refuse(session, packet, first.reason)
        elif first is None and not refused.refusal.retry_after:
            # The message may be stored, so the refusal must not look final.
            self._refuse(session, packet, int(Reason.RATE_LIMITED))
        else:
            self._answer(refused)
        self._sessions.balance_reading(session)

    def _answer(self, refused: _RefusedSend) -> None:
        """Send the client the explanation of a refusal, and then the SENDACK with its reason."""
        self._explain(refused.session, refused.packet.client_seq, refused.refusal)
        self._refuse(refused.session, refused.packet, refused.refusal.reason)


def _ignore_answer(now: int, _: None, code: int, result: bytes) -> None:
    """Do nothing, because no session depends on the request."""
