"""From SEND to SENDACK: check a SEND, encode it as an operation, and retry it until it is answered.

The SENDs from one session to one channel wait in a *send queue*, and only one batch of a queue is
in flight. With two batches, a retry of the first one could arrive after the second one and change
the order (docs/internals/replication.md, section 8). A batch travels in one frame, so that a leader
accepts the whole batch or nothing.

After SEND_DEADLINE_MS the gateway closes the session without a SENDACK, because an SDK repeats only
unanswered SENDs.

If the leader refuses a SEND because the leader is busy, full or stopped, the gateway also refuses
the SENDs that wait in the send queue. Otherwise they would overtake the refused message, which the
client may send again.

If two users never exchanged a message, the partition answers `Strangers`. Then the gateway reads
whether the receiver accepts messages of strangers, and sends the SENDs again with this answer
(ADR 0010). In other channels whose id names a user, the gateway reads this user's answer first.
Under `[public]` these channels answer `Strangers` too, so that the gateway can count the contact.
The same read finds a deleted account (`zmqim.chat.features.owners.deleted`).
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from zmqim import limits
from zmqim.base.telemetry.durations import Durations
from zmqim.bus.messages import Item, ItemKind
from zmqim.chat.channels import (
    CHANNEL_TYPE_MAX,
    addressee_of,
    canonical_channel_id,
    fault_of_name,
    peer_of,
    peers_of,
    route_key_of_channel,
    route_key_of_user,
)
from zmqim.chat.codes import ChannelType, MessageFlag, Reason, Stranger
from zmqim.chat.encoding import encode
from zmqim.chat.features.allowances.refusal import REFUSED_KIND, Refusal
from zmqim.chat.features.owners.deleted import ERASED_RECEIVER, marked_with_owner
from zmqim.chat.features.profiles.model import ConsentQuery, Unwilling
from zmqim.chat.later_rules import guarded, unguarded
from zmqim.chat.operations import SendMessage, decode_send
from zmqim.chat.queries import UserQuery
from zmqim.chat.results import Rejected, Sent, Strangers, UserRow, decode_result
from zmqim.chat.tenants import Tenants
from zmqim.errors import WireError
from zmqim.gateway.budgets.ledger import Budgets
from zmqim.gateway.budgets.prices import FIRST_MESSAGE_WORK
from zmqim.gateway.counters import Counters
from zmqim.gateway.event_packets import event_packet
from zmqim.gateway.inbound.public_sends import PublicSends
from zmqim.gateway.inbound.receivers import UNKNOWN_USER, USER_DELETED
from zmqim.gateway.inbound.send_queues import PendingSend, SendQueue, batch_of
from zmqim.gateway.partitions.refusals import ApiProblem
from zmqim.gateway.plugin import CloseReason, TransientSent
from zmqim.gateway.requests.requests import (
    BAD_REQUEST,
    BUSY,
    DISK_FULL,
    DONE,
    UNKNOWN,
    Numbers,
    Requests,
    is_stopped,
    longest_pause,
    user_row,
)
from zmqim.gateway.requests.routers import ITEM_OVERHEAD_BYTES, Routers
from zmqim.gateway.requests.system_uids import SystemUids
from zmqim.gateway.sessions.sessions import GatewaySession, Sessions
from zmqim.gateway.trail import Trail
from zmqim.gateway.usage import Usage
from zmqim.gateway.wheel import Wheel
from zmqim.ids import NodeName, without_era
from zmqim.wkproto.packets import BadSend, Send, Sendack

if TYPE_CHECKING:
    from collections.abc import Container
    from random import Random

SEND_QUEUES_MAX: Final = 256
"""Maximum number of channel ids in a session's table of send queues. When reached: the gateway
removes the empty queues."""
BAN_CHECK_MS: Final = 1_000
"""Interval at which the gateway reads whether a client that has left is banned, while its SENDs
wait. No router reports the ban of a user without a session."""
STORED_FLAGS: Final = MessageFlag.NO_PERSIST | MessageFlag.RED_DOT | MessageFlag.SYNC_ONCE

_NO_PERSIST: Final = int(MessageFlag.NO_PERSIST)
_STORED_FLAGS: Final = int(STORED_FLAGS)
_WRITE: Final = int(ItemKind.WRITE)
_TRANSIENT: Final = int(ItemKind.TRANSIENT)
_PAYLOAD_MAX: Final = limits.PAYLOAD_BYTES_MAX
_PERSON: Final = int(ChannelType.PERSON)
_GROUP: Final = int(ChannelType.GROUP)
_ASK: Final = int(Stranger.ASK)


class MessageSender:
    """Sends the SENDs of all sessions to the partitions of their channels."""

    def __init__(
        self,
        sessions: Sessions,
        requests: Requests,
        system: SystemUids,
        budgets: Budgets,
        routers: Routers,
        wheel: Wheel,
        numbers: Numbers,
        random: Random,
        counters: Counters,
        trail: Trail,
        usage: Usage,
        friends_only: bool,
    ) -> None:
        self._sessions = sessions
        self._requests = requests
        self._system = system
        self._budgets = budgets
        self._routers = routers
        self._wheel = wheel
        self._numbers = numbers
        self._random = random
        self._counters = counters
        self._trail = trail
        self._usage = usage
        self._friends_only = friends_only
        self._waiting: dict[int, PendingSend] = {}
        self._finishing: dict[int, GatewaySession] = {}
        self._ready: list[SendQueue] = []
        self.gathered = 0
        """About the number of SENDs that `launch_ready` would send."""
        self.turn = 0
        self.wall_offset_ms = 0
        self.deleted_accounts_refuse = False
        self.private_profiles = False
        self.public: PublicSends | None = None
        self.durations = Durations()
        """Time from each accepted SEND until its SENDACK."""
        self.on_transient: Callable[[TransientSent], None] | None = None
        """Function to call for each message with `no_persist` that its partition accepted."""
        sessions.on_end.append(self._ended)

    def __len__(self) -> int:
        return len(self._waiting)

    # ---- SEND --------------------------------------------------------------------------------

    def send(self, now: int, session: GatewaySession, packet: Send) -> None:
        """Check a SEND of an OPEN session, and queue or refuse it."""
        send_queue = session.inbound.send_queues.get((packet.channel_type, packet.channel_id))
        if self._passes(now, session, packet, send_queue):
            self._accept(now, session, packet, send_queue)

    def passes(self, now: int, session: GatewaySession, packet: Send) -> bool:
        """Return True if a SEND of an OPEN session passes the checks. Otherwise refuse it."""
        send_queue = session.inbound.send_queues.get((packet.channel_type, packet.channel_id))
        return self._passes(now, session, packet, send_queue)

    def accept(self, now: int, session: GatewaySession, packet: Send) -> None:
        """Queue a SEND that has passed the checks."""
        send_queue = session.inbound.send_queues.get((packet.channel_type, packet.channel_id))
        self._accept(now, session, packet, send_queue)

    def refuse_as_busy(self, session: GatewaySession, packet: Send) -> None:
        """Reject a SEND because a queue is full. The session's further SENDs in this turn of the
        event loop are rejected too, so that they cannot overtake it."""
        self._counters.count("requests_turned_away")
        session.inbound.refused_in = self.turn
        self.refuse(session, packet, Reason.RATE_LIMITED)

    def _passes(
        self, now: int, session: GatewaySession, packet: Send, send_queue: SendQueue | None
    ) -> bool:
        """Return True if a SEND passes the checks. Otherwise reject it. After RATE_LIMITED, also
        reject the session's further SENDs of this turn, so that they cannot overtake it. A SEND
        costs 1,000 tokens of the session's bucket."""
        self._counters.sends += 1
        reason = self._refusal(now, session, packet, send_queue)
        if not reason:
            return True
        if reason == Reason.RATE_LIMITED:
            session.inbound.refused_in = self.turn
            is_too_fast = session.inbound.bucket.tokens(now) < 1_000.0
            self._counters.count("sends_too_fast" if is_too_fast else "requests_turned_away")
        self.refuse(session, packet, reason)
        return False

    def _accept(
        self, now: int, session: GatewaySession, packet: Send, send_queue: SendQueue | None
    ) -> None:
        """Encode a SEND as an operation, apply `[public]`, and append it to its send queue. Give it
        a random `client_msg_no` if it has none.

        With _ASK, the partition answers `Strangers` if sender and receiver never exchanged a
        message. `guarded` adds the check that only friends may write to each other.
        """
        inbound = session.inbound
        if send_queue is None:
            send_queue = self._send_queue(session, packet.channel_type, packet.channel_id)
        payload = packet.payload
        flags = packet.flags & _STORED_FLAGS
        client_msg_no = packet.client_msg_no or f"{self._random.getrandbits(128):032x}"
        asks = packet.channel_type == _PERSON or (
            self.public is not None and send_queue.addressee != ""
        )
        message = SendMessage(
            packet.channel_type,
            send_queue.channel_id,
            session.uid,
            client_msg_no,
            payload,
            packet.setting,
            flags,
            packet.expire,
            packet.topic,
            session.origin,
            session.uid in self._system.uids,
            _ASK if asks else 0,
            False,
            session.owner,
        )
        if self._friends_only or packet.channel_type > _GROUP:
            if self.deleted_accounts_refuse and packet.channel_type == _PERSON:
                message = replace(message, stranger=int(Stranger.ASK_AS_FRIEND))
            body = guarded(message, self._friends_only, self._system.uids)
        else:
            body = encode(message)
        kind = _TRANSIENT if flags & _NO_PERSIST else _WRITE
        size, public = len(body), self.public
        if public is not None and not public.admits(now, session, packet, message, size):
            return
        request = self._numbers.take()
        waiting = PendingSend(
            Item(request, send_queue.key, kind, body), send_queue, packet, client_msg_no, now, size
        )
        if public is not None:
            waiting.finding = public.finding
        self._waiting[request] = waiting
        send_queue.unsent.append(waiting)
        inbound.sends += 1
        inbound.send_bytes += size
        if not send_queue.flight:
            self.gathered += 1
            if not send_queue.ready:
                send_queue.ready = True
                self._ready.append(send_queue)

    def _refusal(
        self, now: int, session: GatewaySession, packet: Send, send_queue: SendQueue | None
    ) -> int:
        """Return the reason code with which to reject a SEND, or 0. Charge the session's rate limit
        1,000 tokens, the price of one SEND. A channel that has a send queue was checked before,
        and only a change of the system uids can change that result."""
        inbound = session.inbound
        is_full = len(self._waiting) >= limits.GATEWAY_REQUESTS_MAX
        if is_full or inbound.refused_in == self.turn or not inbound.bucket.take(now, 1_000.0):
            return Reason.RATE_LIMITED
        if len(packet.payload) > _PAYLOAD_MAX:
            return Reason.PAYLOAD_DECODE_ERROR
        if session.send_ban:
            return Reason.SEND_BANNED
        if send_queue is not None and not send_queue.needs_system_uid:
            return 0
        return _channel_refusal(packet, session.uid, self._system.tenants)

    def refuse(self, session: GatewaySession, packet: Send | BadSend, reason: int) -> None:
        """Answer a SEND with a refusal."""
        self._counters.sends_refused += 1
        self._usage.add(session.active_at, session.uid, 0, 0, 1)
        answer = Sendack(0, packet.client_seq, 0, reason, packet.client_msg_no, packet.flags)
        self._sessions.tell(session, answer)

    def explain(self, session: GatewaySession, client_seq: int, refusal: Refusal) -> None:
        """Send a client an EVENT that explains the refusal in its next SENDACK, if its protocol
        version has events."""
        if session.takes_events:
            body = replace(refusal, client_seq=client_seq)
            wall_ms = session.active_at + self.wall_offset_ms
            self._sessions.tell(session, event_packet(REFUSED_KIND, body, wall_ms))

    def _send_queue(self, session: GatewaySession, channel_type: int, wire_id: str) -> SendQueue:
        """Return the session's send queue for the channel that the client calls `wire_id`, and
        create it if needed. If the session has too many queues, first remove the empty ones."""
        # The queue may exist under another name: in a person channel the client can write the uid
        # of the other person or the canonical id.
        inbound = session.inbound
        if len(inbound.send_queues) >= SEND_QUEUES_MAX:
            inbound.send_queues = {
                name: send_queue
                for name, send_queue in inbound.send_queues.items()
                if not send_queue.idle
            }
        channel_id = canonical_channel_id(channel_type, wire_id, session.uid)
        send_queue = inbound.send_queues.get((channel_type, channel_id))
        if send_queue is None:
            key = route_key_of_channel(channel_type, channel_id)
            send_queue = SendQueue(session.number, channel_id, key, self._routers.partition_of(key))
            send_queue.addressee = addressee_of(channel_type, channel_id, session.uid)
            if self._system.tenants.separator:
                lasting = self._system.tenants._replace(system=frozenset())
                channel = channel_type, channel_id
                send_queue.needs_system_uid = not lasting.allows([session.uid], channel)
            inbound.send_queues[(channel_type, channel_id)] = send_queue
        inbound.send_queues[(channel_type, wire_id)] = send_queue
        return send_queue

    # ---- batches and retries -----------------------------------------------------------------

    def launch_ready(self, now: int) -> None:
        """Send the next batch of every send queue that has no batch in flight."""
        self.gathered = 0
        ready, self._ready = self._ready, []
        for send_queue in ready:
            send_queue.ready = False
            if send_queue.unsent and not send_queue.flight:
                send_queue.flight, send_queue.unsent = batch_of(send_queue.unsent)
                send_queue.open_count = len(send_queue.flight)
                send_queue.pause = limits.NOT_LEADER_RETRY_MS
                send_queue.timeout_ms = limits.REQUEST_RETRY_MS
                send_queue.tries = 0
                send_queue.refusal = None
                send_queue.needs_welcome = bool(send_queue.addressee)
                self._launch(now, send_queue)

    def _launch(self, now: int, send_queue: SendQueue, router: NodeName | None = None) -> None:
        """Send the unanswered SENDs of the current batch to a router, and set the retry timer. A
        SEND becomes `doubtful` if a leader may have accepted its earlier try.

        If the channel's id names another user, first read whether this user accepts the sender.
        """
        if send_queue.needs_welcome:
            self._ask_addressee(now, send_queue)
            return
        router = router or self._routers.router_for(send_queue.partition, send_queue.tries)
        send_queue.router = router
        if router is None:
            self._retry_later(now, send_queue, limits.LEADER_RETRY_MS_MAX)
            return
        waiting = self._waiting
        items = []
        size = 0
        for each in send_queue.flight:
            if each.item.request in waiting:
                items.append(each.item)
                size += each.size + ITEM_OVERHEAD_BYTES
                if each.proposed:
                    each.doubtful = True
                each.proposed = True
        self._routers.submit(router, items, size)
        self._schedule_retry(send_queue, now + send_queue.timeout_ms)

    def _retry_later(self, now: int, send_queue: SendQueue, longest: int) -> None:
        """Schedule a retry of the current batch, with exponential backoff."""
        # `longest` bounds the pause, which doubles each time.
        send_queue.router = None
        send_queue.tries += 1
        pause = min(send_queue.pause, longest)
        send_queue.pause = 2 * pause
        self._schedule_retry(send_queue, now + pause)

    def _schedule_retry(self, send_queue: SendQueue, retry_at: int) -> None:
        """Set the time at which the queue's batch is retried."""
        # A timer that fires too early stays, and sets the right timer then. So a busy queue needs
        # about one timer a second, and not one for each batch.
        send_queue.retry_at = retry_at
        if not send_queue.timer_at or retry_at < send_queue.timer_at:
            send_queue.timer_at = retry_at
            self._wheel.add(retry_at, self._due, send_queue)

    def _due(self, now: int, send_queue: SendQueue) -> None:
        """Handle a queue's timer: retry the batch, wait longer for a slow router, or close the
        session after SEND_DEADLINE_MS. Ignore a timer that a newer one has replaced. Each try
        without a response doubles the timeout."""
        if now < send_queue.timer_at or not send_queue.timer_at:
            return
        send_queue.timer_at = 0
        if not send_queue.flight:
            return
        if now - self._oldest(send_queue) >= limits.SEND_DEADLINE_MS:
            self._sessions.end(self._session_of(send_queue), CloseReason.UNKNOWN_OUTCOME)
        elif now < send_queue.retry_at:
            self._schedule_retry(send_queue, send_queue.retry_at)
        elif send_queue.router is not None and self._routers.is_slow(now, send_queue.router):
            self._schedule_retry(send_queue, now + limits.REQUEST_RETRY_MS)
        else:
            if send_queue.router is not None:
                send_queue.tries += 1
                send_queue.timeout_ms = min(2 * send_queue.timeout_ms, limits.REQUEST_RETRY_MS_MAX)
            self._counters.sends_retried += send_queue.open_count
            self._launch(now, send_queue)

    def _session_of(self, send_queue: SendQueue) -> GatewaySession:
        """Return the queue's session, which is open, or closed with SENDs still to finish."""
        # A queue with SENDs has a session, because `_ended` empties the queues.
        return (
            self._sessions.by_number.get(send_queue.session) or self._finishing[send_queue.session]
        )

    def _oldest(self, send_queue: SendQueue) -> int:
        """Return the time at which the oldest unanswered SEND of the batch was queued."""
        return next(each.since for each in send_queue.flight if each.item.request in self._waiting)

    # ---- answers -----------------------------------------------------------------------------

    def answered(self, now: int, request: int, code: int, result: bytes) -> bool:
        """Handle the partition's response to a SEND: send the SENDACK, or retry. Return False if no
        SEND has this request number.

        A busy, full or stopped partition rejects the SEND and the rest of its queue. But a
        `doubtful` SEND, of which a leader may have accepted an earlier try, is retried. Sequence
        number 1 is a channel's first message, and 0 an unstored one.
        """
        waiting = self._waiting.get(request)
        if waiting is None:
            return False
        if code == DONE:
            try:
                done = decode_result(result)
            except WireError:
                self._counters.wire_errors += 1
                self._retry(now, waiting.send_queue, code)
                return True
            if type(done) is Sent:
                self.durations.add(now - waiting.since)
                if waiting.finding is not None and self.public is not None:
                    self.public.report(now, waiting.finding, waiting.item.body, done)
                if done.sequence == 1 and not done.duplicate:
                    self._charge_first_message(now, self._session_of(waiting.send_queue).uid)
                self._finish(now, waiting, done.message_id, done.sequence, 1)
                if not done.sequence and self.on_transient is not None:
                    body, _ = unguarded(waiting.item.body)
                    self.on_transient(TransientSent(body, done.message_id, without_era(done.hlc)))
            elif type(done) is Strangers:
                waiting.proposed = False
                waiting.send_queue.are_strangers = result != ERASED_RECEIVER
                self._ask_receiver(now, waiting.send_queue)
            else:
                reason = done.reason if isinstance(done, Rejected) else Reason.SYSTEM_ERROR
                why = waiting.send_queue.refusal
                # `_receiver_in` has marked the message as BLOCKED or as UNWELCOME.
                marked = Reason.IN_BLACKLIST if why is USER_DELETED else Reason.NOT_ALLOWED
                if why is not None and reason == marked:
                    self._reject(now, waiting, why)
                else:
                    self._finish(now, waiting, 0, 0, reason)
        elif waiting.doubtful and (code in (BUSY, DISK_FULL) or is_stopped(code, result)):
            waiting.proposed = False
            self._retry(now, waiting.send_queue, code)
        elif code == BUSY:
            self._counters.count("requests_turned_away")
            self._finish(now, waiting, 0, 0, Reason.RATE_LIMITED)
            self._refuse_queue(now, waiting.send_queue, Reason.RATE_LIMITED)
        elif code == DISK_FULL or is_stopped(code, result):
            self._finish(now, waiting, 0, 0, Reason.SYSTEM_ERROR)
            self._refuse_queue(now, waiting.send_queue, Reason.SYSTEM_ERROR)
        elif code == BAD_REQUEST:
            self._finish(now, waiting, 0, 0, Reason.SYSTEM_ERROR)
        else:
            waiting.proposed = code == UNKNOWN
            self._retry(now, waiting.send_queue, code)
        return True

    def _charge_first_message(self, now: int, uid: str) -> None:
        """Charge the sender extra for a channel's first message, because it also creates the
        channel's conversations."""
        self._budgets.charge(now, uid, FIRST_MESSAGE_WORK)
        if self.public is not None:
            self.public.charge_first_message(now, uid)

    def _ask_receiver(self, now: int, send_queue: SendQueue) -> None:
        """After the response `Strangers`, read whether the receiver accepts messages of strangers.
        Outside of a person channel, read whether the sender is a stranger to the user in the
        channel's id at all."""
        if send_queue.reads_receiver:
            return
        send_queue.reads_receiver = True
        uid = self._session_of(send_queue).uid
        if send_queue.addressee:  # Only a person channel knows the allow lists of its users.
            query, deadline_ms = (
                ConsentQuery(uid, True, [send_queue.addressee]),
                limits.READ_DEADLINE_MS,
            )
            self._requests.send(now, query, deadline_ms, self._consent_read, send_queue, True)
            return
        receiver = peer_of(send_queue.channel_id, uid)
        self._requests.ask(
            now,
            ItemKind.READ,
            route_key_of_user(receiver),
            encode(UserQuery(receiver, 0)),
            limits.READ_DEADLINE_MS,
            self._receiver_read,
            send_queue,
            retries_busy=True,
        )

    def _receiver_read(self, now: int, send_queue: SendQueue, code: int, result: bytes) -> None:
        """Continue the batch according to whether the receiver accepts messages of strangers."""
        # If the row could not be read, the partition answers `Strangers` to the retry, and the
        # gateway reads the row again.
        send_queue.reads_receiver = False
        if not send_queue.flight:
            return
        row = self._receiver_in(send_queue, result) if code == DONE else None
        if row is None:
            self._retry(now, send_queue, code)
            return
        if send_queue.refusal is USER_DELETED:
            # A SEND without an answer may be the retry of a stored message.
            for waiting in list(send_queue.flight):
                if waiting.item.request in self._waiting and not waiting.proposed:
                    self._reject(now, waiting, USER_DELETED)
        elif not send_queue.are_strangers:
            self._send_again(now, send_queue, Stranger.WELCOME)
        elif row.allow_stranger:
            self._count_stranger(now, send_queue)
        else:
            self._send_again(now, send_queue, Stranger.UNWELCOME)

    def _receiver_in(self, send_queue: SendQueue, result: bytes) -> UserRow | None:
        """Return the receiver's row from a response, or None if it is unreadable. With
        `known_uids_only` in `[public]`, a uid that belongs to no user rejects strangers, unless it
        is a system uid or the sender is exempt. A deleted account blocks each sender. In both
        cases, note the cause in the queue."""
        row, public, send_queue.refusal = user_row(result), self.public, None
        if row is None or not send_queue.flight:
            return row
        # A deleted account keeps its own refusal, which tells the sender the cause.
        is_checked = self.deleted_accounts_refuse and not row.is_deleted
        send_queue.receiver_owner = row.owner if is_checked else -1
        if row.is_deleted and self.deleted_accounts_refuse:
            send_queue.refusal = USER_DELETED
            return replace(row, welcome=int(Stranger.BLOCKED))
        if public is None or row.is_known or row.welcome == Stranger.BLOCKED:
            return row
        if row.uid in self._system.uids or public.reaches_any_uid(self._session_of(send_queue).uid):
            return row
        send_queue.refusal = UNKNOWN_USER
        return replace(row, allow_stranger=False, welcome=int(Stranger.UNWELCOME))

    def _consent_read(self, now: int, send_queue: SendQueue, found: Unwilling | ApiProblem) -> None:
        """Resend the batch. If `found` lists the receiver, the sender is a stranger to this user,
        so first count the contact against the quota. Do nothing after a failed read."""
        send_queue.reads_receiver = False
        if not send_queue.flight or not isinstance(found, Unwilling):
            return  # The queue's timer repeats its SENDs.
        if found.uids:
            self._count_stranger(now, send_queue)
        else:
            self._send_again(now, send_queue, Stranger.WELCOME)

    def _count_stranger(self, now: int, send_queue: SendQueue) -> None:
        """Count a first contact against the quota of `[public]`, if any, and then resend the
        batch."""
        if self.public is None:
            self._send_again(now, send_queue, Stranger.WELCOME)
            return
        send_queue.reads_receiver = True
        uid, then = self._session_of(send_queue).uid, partial(self._stranger_counted, send_queue)
        self.public.meet_stranger(
            now, uid, send_queue.addressee or peer_of(send_queue.channel_id, uid), then
        )

    def _stranger_counted(self, send_queue: SendQueue, now: int, refusal: Refusal | None) -> None:
        """Resend the batch if the quota allows the contact. Otherwise reject the batch's SENDs."""
        send_queue.reads_receiver = False
        if send_queue.flight and refusal is None:
            self._send_again(now, send_queue, Stranger.WELCOME)
        elif refusal is not None:
            for waiting in [one for one in send_queue.flight if one.item.request in self._waiting]:
                self._reject(now, waiting, refusal)

    def _reject(self, now: int, waiting: PendingSend, refusal: Refusal) -> None:
        """Send the explanation of a refusal, and then the SENDACK with its reason. With private
        profiles, a deleted account looks like a user who accepts no strangers."""
        if not (refusal is USER_DELETED and self.private_profiles):
            self.explain(self._session_of(waiting.send_queue), waiting.client_seq, refusal)
        self._finish(now, waiting, 0, 0, refusal.reason)

    def _send_again(self, now: int, send_queue: SendQueue, says: Stranger) -> None:
        """Resend the batch's unanswered SENDs under new request numbers. `says` tells the partition
        whether the receiver accepts messages of strangers."""
        for waiting in send_queue.flight:
            item = waiting.item
            if self._waiting.pop(item.request, None) is not None:
                body, friends_only = unguarded(item.body)
                send = marked_with_owner(decode_send(body), int(says), send_queue.receiver_owner)
                body = guarded(send, friends_only, ())
                request = self._numbers.take()
                waiting.item = Item(request, item.key, item.kind, body)
                self._waiting[request] = waiting
        self._launch(now, send_queue)

    def _ask_addressee(self, now: int, send_queue: SendQueue) -> None:
        """Read whether the user whom the channel id names accepts messages from this sender."""
        send_queue.router = None
        self._schedule_retry(
            send_queue, now + send_queue.timeout_ms
        )  # The timer repeats a failed read.
        if send_queue.reads_receiver:
            return
        send_queue.reads_receiver = True
        self._requests.ask(
            now,
            ItemKind.READ,
            route_key_of_user(send_queue.addressee),
            encode(UserQuery(send_queue.addressee, 0, self._session_of(send_queue).uid)),
            limits.READ_DEADLINE_MS,
            self._addressee_read,
            send_queue,
            retries_busy=True,
        )

    def _addressee_read(self, now: int, send_queue: SendQueue, code: int, result: bytes) -> None:
        """Send the batch, marked as blocked or unwelcome if the user in the channel's id rejects
        the sender. After a failed read, leave the retry to the queue's timer."""
        send_queue.reads_receiver = False
        row = self._receiver_in(send_queue, result) if code == DONE else None
        if row is None or not send_queue.flight:
            return
        send_queue.needs_welcome = False
        owner = send_queue.receiver_owner
        is_refused = row.welcome in (Stranger.BLOCKED, Stranger.UNWELCOME)
        if is_refused or owner >= 0:
            # Only the partition rejects them, because it knows whether a SEND is the retry of a
            # stored message, which must get its first answer.
            for waiting in send_queue.flight:
                item = waiting.item
                send = decode_send(item.body)
                send = marked_with_owner(send, row.welcome if is_refused else send.stranger, owner)
                waiting.item = Item(item.request, item.key, item.kind, encode(send))
        self._launch(now, send_queue)

    def _finish(
        self, now: int, waiting: PendingSend, message_id: int, sequence: int, reason: int
    ) -> None:
        """Send the SENDACK for a SEND (`reason` 1 is success). After the batch's last SENDACK, mark
        the queue as ready for its next batch."""
        del self._waiting[waiting.item.request]
        send_queue = waiting.send_queue
        session = self._session_of(send_queue)
        inbound = session.inbound
        inbound.sends_done += 1
        inbound.send_bytes_done += waiting.size
        if reason == 1:
            self._counters.sends_acknowledged += 1
            self._usage.add(now, session.uid, 1, waiting.size if sequence else 0, 0)
        else:
            self._counters.sends_refused += 1
            self._usage.add(now, session.uid, 0, 0, 1)
        self._trail.note_send(now, session, waiting, message_id, sequence, reason)
        self._sessions.tell(
            session,
            Sendack(
                message_id,
                waiting.client_seq,
                sequence,
                reason,
                waiting.client_msg_no,
                waiting.flags,
            ),
        )
        send_queue.open_count -= 1
        if send_queue.open_count == 0:
            send_queue.flight = []
            if send_queue.unsent and not send_queue.ready:
                self.gathered += len(send_queue.unsent)
                send_queue.ready = True
                self._ready.append(send_queue)
        if not session.reading:
            self._sessions.balance_reading(session)

    def _refuse_queue(self, now: int, send_queue: SendQueue, reason: int) -> None:
        """Reject all unsent SENDs of a queue, so that they do not overtake a rejected SEND."""
        queue, send_queue.unsent = send_queue.unsent, []
        send_queue.open_count += len(queue)
        for waiting in queue:
            self._finish(now, waiting, 0, 0, reason)

    def _retry(self, now: int, send_queue: SendQueue, code: int) -> None:
        """Schedule a retry of the batch after the outcome `code`, unless a retry is scheduled."""
        if send_queue.router is not None:
            self._retry_later(now, send_queue, longest_pause(code))

    def bounced(self, now: int, request: int) -> bool:
        """Retry a SEND that the bus refused. Return False if no SEND has this request number."""
        waiting = self._waiting.get(request)
        if waiting is None:
            return False
        waiting.proposed = False
        self._retry(now, waiting.send_queue, BUSY)
        return True

    def router_down(self, now: int, name: NodeName) -> None:
        """Retry the SENDs that this router had, because they may be lost."""
        for waiting in self._waiting.values():
            if waiting.send_queue.router == name:
                self._retry_later(now, waiting.send_queue, limits.LEADER_RETRY_MS_MAX)

    def leader_moved(self, now: int, name: NodeName, partitions: Container[int]) -> None:
        """Retry SENDs to `partitions` at once through the router `name`, which has found their new
        leaders."""
        waiting = self._waiting.values()
        send_queues = {
            each.send_queue: None for each in waiting if each.send_queue.partition in partitions
        }
        for send_queue in send_queues:
            if send_queue.flight and send_queue.router in (None, name):
                self._counters.sends_retried += send_queue.open_count
                self._launch(now, send_queue, name)

    def keep_sends(self, now: int, session: GatewaySession) -> None:
        """Keep processing the SENDs of a client that has left, until `drop_sends`. Meanwhile poll
        for a ban of its user."""
        session.inbound.is_finishing = True
        self._finishing[session.number] = session
        self._wheel.add(now + BAN_CHECK_MS, self._check_for_ban, session)

    def _check_for_ban(self, now: int, session: GatewaySession) -> None:
        """Read whether the user of a closed session, whose SENDs still wait, is now banned. No
        router reports the ban of a user without a session."""
        if session.inbound.is_finishing:
            key, query = route_key_of_user(session.uid), encode(UserQuery(session.uid, 0))
            self._requests.ask(
                now, ItemKind.READ, key, query, BAN_CHECK_MS, self._ban_read, session
            )

    def _ban_read(self, now: int, session: GatewaySession, code: int, result: bytes) -> None:
        """If the user of a closed session is banned, reject the SENDs that have not reached a send
        queue yet. Otherwise check again after BAN_CHECK_MS."""
        row = user_row(result) if code == DONE else None
        if row is not None and (row.ban or row.send_ban):
            session.send_ban = True
        else:
            self._wheel.add(now + BAN_CHECK_MS, self._check_for_ban, session)

    def drop_sends(self, session: GatewaySession) -> None:
        """Stop processing the SENDs of a client that has left, and forget the unanswered ones."""
        session.inbound.is_finishing = False
        session.out = []
        del self._finishing[session.number]
        self._ended(session)

    def _ended(self, session: GatewaySession) -> None:
        """Forget the SENDs of a closed session, unless the gateway still finishes them for a client
        that has left."""
        if session.inbound.is_finishing:
            return
        # The SDK repeats unanswered SENDs after it has reconnected.
        inbound = session.inbound
        for send_queue in inbound.send_queues.values():
            for waiting in (*send_queue.flight, *send_queue.unsent):
                self._waiting.pop(waiting.item.request, None)
            send_queue.flight, send_queue.unsent, send_queue.open_count = [], [], 0
        inbound.send_queues = {}


def _channel_refusal(packet: Send, uid: str, tenants: Tenants) -> int:
    """Return the reason code if the SEND's channel type or id is invalid for this user, or belongs
    to another tenant. Otherwise return 0."""
    name, channel_type = packet.channel_id, packet.channel_type
    if not 1 <= channel_type <= CHANNEL_TYPE_MAX:
        return Reason.CHANNEL_TYPE_NOT_SUPPORTED
    if not name:
        return Reason.CHANNEL_ID_ERROR
    channel_id = canonical_channel_id(channel_type, name, uid)
    if fault_of_name(channel_type, channel_id):
        return Reason.CHANNEL_ID_ERROR
    if not tenants.allows([uid], (channel_type, channel_id)):
        return Reason.CHANNEL_ID_ERROR
    is_others = channel_type == ChannelType.PERSON and uid not in peers_of(channel_id)
    return Reason.CHANNEL_ID_ERROR if is_others else 0
