"""Takes the read marks that sessions send as EVENTs, and batches many of them into each request to
a partition.

1. If the session has not got the message as a push, the channel's partition says how far the user
   may read. Otherwise the push itself proves that the user may read the message.
2. The user's partition stores the mark, and the session gets its answer.
3. The channel's partition pushes the events. Nobody waits for this step. The marks of HTTP requests
   join here.

The gateway retries no step. After `stored: false`, the client calls /conversations/clearUnread.
"""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from zmqim.chat.channels import (
    canonical_channel_id,
    fault_of_name,
)
from zmqim.chat.codes import ChannelType
from zmqim.chat.encoding import Done
from zmqim.chat.features.receipts.model import (
    MARKS_PER_REQUEST_MAX,
    AnnounceReads,
    Marked,
    MarkRead,
    Positions,
    ReadableQuery,
    ReadMark,
    ReadsAnnounced,
)
from zmqim.errors import WireError
from zmqim.gateway.budgets.ledger import Budgets
from zmqim.gateway.budgets.prices import REQUEST_WORK
from zmqim.gateway.counters import Counters
from zmqim.gateway.marks.furthest import FurthestReads
from zmqim.gateway.marks.listeners import ReadListeners
from zmqim.gateway.marks.packets import (
    MarkAnswer,
    MarkWish,
    answer_packet,
    answer_to,
    decode_mark_request,
)
from zmqim.gateway.partitions.grouping import split_by_channel, split_by_user
from zmqim.gateway.partitions.refusals import ApiProblem
from zmqim.gateway.requests.requests import Requests
from zmqim.gateway.requests.routers import Routers
from zmqim.gateway.requests.system_uids import SystemUids
from zmqim.gateway.sessions.sessions import OPEN, GatewaySession, Sessions
from zmqim.gateway.wheel import Wheel
from zmqim.limits import READ_DEADLINE_MS
from zmqim.wkproto.packets import Event

GATHER_MS: Final = 100
"""Time for which the first read mark waits for further marks."""
REST_MS_PER_REQUEST: Final = 25
"""Time by which each request with marks delays the next ones. A log entry costs far more than a
mark in it, so a busy gateway gathers longer."""
REST_MS_MAX: Final = 800
"""Maximum time between two rounds of marks. When reached: the gathered marks are sent."""
OPEN_MARKS_MAX: Final = 20_000
"""Maximum number of unanswered read marks per gateway. When reached: a mark is not stored, and its
client makes an HTTP request."""
USER_OPEN_MARKS_MAX: Final = 200
"""Maximum number of a user's unanswered read marks. When reached: as for OPEN_MARKS_MAX."""
ANNOUNCE_DEADLINE_MS: Final = 1_500
"""Maximum time for which a gateway tries to announce read marks. When reached: no event is sent."""

ANNOUNCE_REST_MS_PER_REQUEST: Final = 10
"""Time by which each request for events delays the next ones, so that many marks share one."""
ANNOUNCE_REST_MS_MAX: Final = 100
"""Maximum time between two rounds of such requests. When reached: the gathered requests are
sent."""


class _OpenMark:
    __slots__ = ("mark", "request", "session")

    def __init__(self, session: GatewaySession, request: MarkWish, mark: ReadMark) -> None:
        self.session = session
        self.request = request
        self.mark = mark


class MarkGatherer:
    """The read marks of all sessions, from their arrival to their events."""

    def __init__(
        self,
        sessions: Sessions,
        requests: Requests,
        routers: Routers,
        system: SystemUids,
        wheel: Wheel,
        budgets: Budgets,
        listeners: ReadListeners,
        counters: Counters,
    ) -> None:
        self.is_on = False
        """True if the cluster serves /me/ and checks tokens. Otherwise sessions mark nothing."""
        self.wall_offset_ms = 0
        self._sessions = sessions
        self._requests = requests
        self._routers = routers
        self._system = system
        self._wheel = wheel
        self._budgets = budgets
        self._listeners = listeners
        self._counters = counters
        self._furthest = FurthestReads()
        self._open_count = 0
        self._open_by_uid: dict[str, int] = {}
        self._unchecked: list[_OpenMark] = []
        self._unstored: list[_OpenMark] = []
        self._unannounced: list[ReadMark] = []
        self._is_gathering = False
        self._rests_until = 0
        self._announces_at = 0

    def take(self, now: int, session: GatewaySession, packet: Event) -> None:
        """Queue the read mark in a session's EVENT for the next batch, or reject it if it is
        invalid or too many marks wait. Exactly one answer follows. A mark up to the session's push
        cursor skips step 1, and costs its user one request less."""
        uid = session.uid
        try:
            request = decode_mark_request(packet.data)
            mark = self._mark_of(session, request)
        except WireError as error:
            self._tell(now, session, MarkAnswer(stored=False, error=str(error)))
            return
        count = self._open_by_uid.get(uid, 0)
        if count >= USER_OPEN_MARKS_MAX or self._open_count >= OPEN_MARKS_MAX:
            self._tell(now, session, answer_to(request, False))
            return
        self._open_by_uid[uid] = count + 1
        self._open_count += 1
        cursor = session.outbound.cursors.get((mark.channel_type, mark.channel_id, False), 0)
        is_pushed = mark.sequence <= cursor
        if session.record is not None:
            session.record.note_mark(_channel_of(mark), mark.sequence)
        (self._unstored if is_pushed else self._unchecked).append(_OpenMark(session, request, mark))
        self._budgets.charge(now, uid, (2 if is_pushed else 3) * REQUEST_WORK)
        if not self._is_gathering:
            self._is_gathering = True
            self._wheel.add(max(now + GATHER_MS, self._rests_until), self._send_gathered, None)

    def _mark_of(self, session: GatewaySession, request: MarkWish) -> ReadMark:
        """Return the mark for a client's request. Raise `WireError` if the request is not
        allowed."""
        kind = request.channel_type
        if not self.is_on:
            raise WireError("a mark needs a listener with `me = true`, and `check_tokens`")
        if kind == ChannelType.TEMPORARY:
            raise WireError("only a backend reads a temporary channel")
        name = canonical_channel_id(kind, request.channel_id, session.uid)
        fault = fault_of_name(kind, name)
        if fault:
            raise WireError(fault)
        if not self._system.tenants.allows([session.uid], (kind, name)):
            raise WireError("the channel belongs to another tenant")
        return ReadMark(session.uid, kind, name, request.read_seq, session.owner)

    def _send_gathered(self, now: int, _: None) -> None:
        """Send the gathered marks: the unchecked marks to step 1, and the others to step 2."""
        self._is_gathering = False
        unchecked, self._unchecked = self._unchecked, []
        count = self._routers.partitions
        for some in split_by_channel(
            unchecked, lambda one: _channel_of(one.mark), count, MARKS_PER_REQUEST_MAX
        ):
            self._count_request(now)
            query = ReadableQuery([one.mark for one in some])
            self._requests.send(now, query, READ_DEADLINE_MS, self._checked, some)
        self._store(now, None)

    def _checked(self, now: int, marks: list[_OpenMark], result: Positions | ApiProblem) -> None:
        """Finish step 1: cap each mark at the last sequence number that its user may read, and
        queue it for step 2. Reject the mark if this bound is 0, or if the query failed."""
        bounds = result.sequences if isinstance(result, Positions) else []
        ends = result.ends_upto if isinstance(result, Positions) else []
        if not self._unstored:
            self._wheel.add(now, self._store, None)
        for place, one in enumerate(marks):
            if place < len(bounds) and bounds[place]:
                sequence = min(one.mark.sequence, bounds[place])
                one.mark = replace(one.mark, sequence=sequence, ends_upto=ends[place])
                self._unstored.append(one)
            else:
                self._answer(now, one, False)

    def _store(self, now: int, _: None) -> None:
        """Begin step 2: send the checked marks to their users' partitions."""
        unstored, self._unstored = self._unstored, []
        count = self._routers.partitions
        for some in split_by_user(unstored, lambda one: one.mark.uid, count, MARKS_PER_REQUEST_MAX):
            self._count_request(now)
            change = MarkRead([one.mark for one in some])
            self._requests.send(now, change, READ_DEADLINE_MS, self._stored, some)

    def _count_request(self, now: int) -> None:
        """Count a request, and delay the next round of marks by REST_MS_PER_REQUEST."""
        self._counters.count("user_requests")
        rests_until = max(now, self._rests_until) + REST_MS_PER_REQUEST
        self._rests_until = min(rests_until, now + REST_MS_MAX)

    def _stored(self, now: int, marks: list[_OpenMark], result: Marked | Done | ApiProblem) -> None:
        """Finish step 2: answer each session, and queue the stored marks for their events."""
        refused = set(result.refused) if isinstance(result, Marked) else set()
        is_done = not isinstance(result, ApiProblem)
        for place, one in enumerate(marks):
            is_stored = is_done and place not in refused
            self._answer(now, one, is_stored)
            if is_stored:
                self._listeners.note_own(one.session, _channel_of(one.mark), one.mark.sequence)
                self._announce_soon(now, one.mark)

    def announce(self, now: int, mark: ReadMark) -> None:
        """Do step 3 for a mark that an HTTP request has stored: at once, or with the next batch if
        one is gathering or was just sent. Ignore a failure: the events are only hints."""
        if self._unannounced or now < self._announces_at:
            self._announce_soon(now, mark)
        else:
            self._announce(now, [mark])

    def _announce_soon(self, now: int, mark: ReadMark) -> None:
        """Queue a stored mark for the next batch of step 3, which pushes its events."""
        if not self._unannounced:
            self._wheel.add(max(now, self._announces_at), self._announce_gathered, None)
        self._unannounced.append(mark)

    def _announce_gathered(self, now: int, _: None) -> None:
        """Do step 3 for the queued marks. Runs on a timer."""
        unannounced, self._unannounced = self._unannounced, []
        self._announce(now, unannounced)

    def _announce(self, now: int, marks: list[ReadMark]) -> None:
        """Do step 3: ask the channels' partitions to push the events of these marks."""
        count = self._routers.partitions
        requests = split_by_channel(marks, _channel_of, count, MARKS_PER_REQUEST_MAX)
        rest_ms = len(requests) * ANNOUNCE_REST_MS_PER_REQUEST
        self._announces_at = now + min(rest_ms, ANNOUNCE_REST_MS_MAX)
        for some in requests:
            channels: dict[tuple[int, str], dict[str, int]] = {}
            for mark in some:
                readers = channels.setdefault(_channel_of(mark), {})
                readers[mark.uid] = max(mark.sequence, readers.get(mark.uid, 0))
            query = AnnounceReads(
                [self._furthest.reads_of(name[0], name[1], of) for name, of in channels.items()]
            )
            self._requests.send(now, query, ANNOUNCE_DEADLINE_MS, self._announced, query)

    def _announced(
        self, now: int, query: AnnounceReads, result: ReadsAnnounced | ApiProblem
    ) -> None:
        """After step 3 has succeeded, remember its marks, so that later marks cause no needless
        read receipts."""
        if not isinstance(result, ApiProblem):
            for reads in query.channels:
                self._furthest.note(reads)

    def _answer(self, now: int, one: _OpenMark, is_stored: bool) -> None:
        """Tell a session whether its mark was stored, and remove the mark from the counts of
        unanswered marks."""
        uid = one.mark.uid
        self._open_count -= 1
        self._open_by_uid[uid] -= 1
        if not self._open_by_uid[uid]:
            del self._open_by_uid[uid]
        self._tell(now, one.session, answer_to(one.request, is_stored))

    def _tell(self, now: int, session: GatewaySession, answer: MarkAnswer) -> None:
        """Send the EVENT that answers a mark, unless the session has closed."""
        if session.phase is OPEN:
            self._sessions.tell(session, answer_packet(answer, now + self.wall_offset_ms))


def _channel_of(mark: ReadMark) -> tuple[int, str]:
    return mark.channel_type, mark.channel_id
