"""The caller of an HTTP call. A handler reads and writes partitions only through its caller.

| caller | identity | budget | memory of its reads |
|---|---|---|---|
| a user | `user` | a `Meter` | reserved by the meter, before each large read |
| a backend | none | none | counted after each answer of a reading call |
| the gateway itself, as for a login | none | none | not counted |

If nobody knows whether a request was done, the caller gets 503 with ``unknown_outcome``
(docs/internals/replication.md 8).
"""

from __future__ import annotations

import asyncio
import secrets
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Coroutine, Iterable, Iterator, Sequence
from contextlib import asynccontextmanager, closing, contextmanager
from functools import lru_cache
from typing import Final, NamedTuple, TypeVar

from lru import LRU
from msgspec.structs import replace

from zmqim import limits
from zmqim.bus.messages import STOPPED, ItemKind, OnlineSession, OutcomeCode
from zmqim.chat.channels import route_key_of_channel
from zmqim.chat.codes import Reason
from zmqim.chat.encoding import Value, encode
from zmqim.chat.features.long_changes.model import UNDER_WAY, OpenWork, Waiting, WorkQuery
from zmqim.chat.features.owners.model import BeginErasure
from zmqim.chat.features.partition.model import Answers, Bundled, PartQuery, Together
from zmqim.chat.later_rules import guarded
from zmqim.chat.operations import AppendEvent, Operation, SendMessage
from zmqim.chat.queries import MembersQuery, Query
from zmqim.chat.refusal_codes import CHANGE_UNDER_WAY, code_of_rejected, is_unknown_tag
from zmqim.chat.results import Done, MembersPage, Rejected, Result, decode_answer, decode_result
from zmqim.chat.schema.catalog import QUERIES
from zmqim.gateway.marks.furthest import FurthestReads
from zmqim.gateway.plugin import Answer, GatewayPort
from zmqim.http_api.admission.memory import AnswerMemory, Holding
from zmqim.http_api.admission.meter import Meter
from zmqim.http_api.calls.problems import Problem, bad_request, refused
from zmqim.http_api.calls.slices import Slices
from zmqim.http_api.partitions.channel_queues import ChannelQueues
from zmqim.http_api.scopes import ApiKey
from zmqim.ring.partitions import partition_of
from zmqim.topology.user_settings import UserFeature
from zmqim.topology.values import ChatSettings

ResultT = TypeVar("ResultT", bound=Value)
QueryT = TypeVar("QueryT", bound=Query)

REQUEST_ID_BYTES: Final = 16
CHANGES_AWAITED_MAX = 100
"""Maximum number of long changes of a channel for which another change of this channel waits. When
reached: the call is refused as busy."""
VAIN_LOOKS_MAX = 2_000
"""Maximum number of looks at a long change while its partition logs nothing, as with a full disk.
When reached: the call ends, and the change goes on later."""
KNOWN_STREAMS_MAX: Final = 1_000
"""Maximum number of users' streams whose message a listener remembers. When reached: it forgets the
least recent stream, and reads its message again."""

_AGAIN: Final = "send the same call again"
_UNKNOWN: Final = "unknown_outcome"
_NOT_STORED: Final = "; nothing was stored"
"""End of the sentence that refuses a message. Other refusals do not say this, because their call
may have stored an earlier write."""


class StorageTooOld(Problem):
    """The leader of a partition does not know this kind of request, or may not log it yet."""

    def __init__(self) -> None:
        super().__init__(
            503,
            "unavailable",
            "the cluster still runs with an earlier version of zmqim, which lacks this call",
            hint="finish the upgrade, and try again",
        )


class _ChangeUnderWay(Exception):
    """The partition has refused a `Waiting` operation during a long change."""


def _not_done(code: int, hint: str, ending: str) -> Problem:
    # Each call returns a new object, because an exception keeps the stack frames of each time that
    # it was raised.
    match code:
        case OutcomeCode.BUSY:
            return refused(Reason.RATE_LIMITED, f"a queue bound was reached{ending}")
        case OutcomeCode.DISK_FULL:
            return Problem(
                400,
                "disk_full",
                f"the storage has too little room{ending}",
                hint="free disk space; reads go on",
                reason=Reason.SYSTEM_ERROR,
            )
        case OutcomeCode.UNAVAILABLE | OutcomeCode.NOT_LEADER:
            msg = f"no leader answered: it is down or too busy{ending}"
            return Problem(503, "unavailable", msg, hint="try again")
        case _:
            return Problem(
                503,
                _UNKNOWN,
                "no answer in time: the request may or may not have been done",
                hint=hint,
            )


class User(NamedTuple):
    """The user who makes a call."""

    uid: str
    device_flag: int
    send_ban: bool
    endings: int = 0
    """`UserRow.endings` of the login."""


class Shared:
    """The state of all backends at one listener, or that of all users."""

    def __init__(
        self, port: GatewayPort, partition_count: int, chat: ChatSettings | None = None
    ) -> None:
        self.port = port
        self.partition_count = partition_count
        self.chat = chat or ChatSettings()
        self.memory = AnswerMemory()
        self.slices = Slices()
        self.long_changes = ChannelQueues()
        self.large_round = asyncio.Lock()
        self.hints: set[asyncio.Task[None]] = set()
        self.content_epoch: int | None = None
        """The content epoch in the last answer that had one. All partitions have the same."""
        self.partition_of_channel = lru_cache(limits.JSON_CACHE_ROWS_MAX)(
            lambda kind, name: partition_of(route_key_of_channel(kind, name), partition_count)
        )
        self.homes: dict[int, str] = {}
        """Partitions with the same value share a bundle, because the same storage answered them
        last time. A wrong value costs one more round."""
        self.furthest_reads = FurthestReads()
        self.stream_message_ids: LRU[tuple[int, str, str, int | str], int] = LRU(KNOWN_STREAMS_MAX)


class Caller:
    """Sends the operations and queries of one call to partitions."""

    def __init__(
        self,
        shared: Shared,
        user: User | None = None,
        meter: Meter | None = None,
        holding: Holding | None = None,
        key: ApiKey | None = None,
    ) -> None:
        self.shared = shared
        self.port = shared.port
        self.chat = shared.chat
        self.partition_count = shared.partition_count
        self.user = user
        self.uid = user.uid if user else ""
        self.key = key
        self.key_name = key.name if key else ""
        self.public = meter.public if meter else None
        """The limits of `[public]`. Backends and exempt users have none."""
        self._meter = meter
        self._holding = holding
        self._ahead: deque[tuple[Query, bytes]] = deque()

    def has(self, feature: UserFeature) -> bool:
        """Return True if the caller may use a feature. Only users can lack one."""
        return self.user is None or feature in self.port.context.topology.me.features

    def ask(self, kind: int, key: bytes, body: bytes, deadline_ms: int) -> Awaitable[Answer]:
        """Send a request as `GatewayPort.ask` does. A user's request waits for its turn."""
        return (self._meter or self.port).ask(kind, key, body, deadline_ms)

    async def online_sessions(self, uids: Sequence[str]) -> list[OnlineSession]:
        """Return the open sessions of `uids` on all gateways."""
        return await (self._meter or self.port).online_sessions(uids)

    def count(self, counter: str) -> None:
        """Add 1 to a counter of the gateway's metrics."""
        self.port.count(counter)

    async def pause(self, work: int) -> None:
        """Let others go first, before the call spends this work in the gateway."""
        await (self._meter.pause(work) if self._meter else asyncio.sleep(0))

    async def hint(self, sending: Coroutine[object, object, None]) -> None:
        """Make a request with a short deadline. A backend does not wait for the answer. A user
        waits, because a user gets turns only while the call is open."""
        if self._meter:
            await sending
        else:
            task = asyncio.create_task(sending)
            self.shared.hints.add(task)
            task.add_done_callback(self.shared.hints.discard)

    def timeout(self, ms: int) -> asyncio.Timeout:
        """Return the time limit for many reads. For a user, the meter bounds each wait instead."""
        return asyncio.timeout(None if self._meter else ms / 1_000)

    @asynccontextmanager
    async def large_round(self) -> AsyncIterator[Caller]:
        """Yield the caller for many reads. Large calls of backends take turns at a lock. Users
        need no lock, because their budgets give them turns."""
        if self._meter:
            yield self
            return
        async with self.shared.large_round:
            # This caller never waits for memory. The call that has the memory may want the lock.
            yield Caller(self.shared)

    @contextmanager
    def step(self) -> Iterator[Caller]:
        """Yield the caller for one step of a download, which outlasts its call. A user pays for
        each step, and gets the memory of its reads back after it."""
        if self._meter is None:
            yield Caller(self.shared)
            return
        with closing(Meter(self.uid, self.port, self.shared.memory)) as meter:
            yield Caller(self.shared, self.user, meter)

    def _body_of(self, operation: Operation) -> bytes:
        friends_only = self.chat.friends_only
        return guarded(operation, friends_only, self.port.system_uids if friends_only else ())

    async def write(self, key: bytes, operation: Operation) -> Done:
        """Commit one change. Raise `Problem` unless the partition confirms it."""
        return await self.change(key, operation, Done)

    async def change(self, key: bytes, operation: Operation, expected: type[ResultT]) -> ResultT:
        """Commit a change as `write` does, and return its result of the type `expected`."""
        if not isinstance(operation, Waiting):
            return await self._commit(key, operation, expected)
        query = WorkQuery()
        if not isinstance(operation, BeginErasure):
            query = WorkQuery(operation.channel_type, operation.channel_id)
        for _ in range(CHANGES_AWAITED_MAX):
            try:
                return await self._commit(key, operation, expected)
            except _ChangeUnderWay:
                await self.wait_for_change(key, query)
            # The partition remembers its refusal under the earlier id.
            operation = replace(operation, request_id=secrets.token_bytes(REQUEST_ID_BYTES))
        raise refused(UNDER_WAY.reason, UNDER_WAY.text)

    async def wait_for_change(self, key: bytes, query: WorkQuery, begun: int = 0) -> None:
        """Wait for the end of the channel's present long change, or of the one that has `begun` at
        this log index. The looks need no pause, because a read waits for the open step."""
        index = vain = 0
        while vain < VAIN_LOOKS_MAX:
            # A change must outlast the faults that a write outlasts, such as a paused router.
            progress = await self._ask(
                ItemKind.READ, key, encode(query), limits.SEND_DEADLINE_MS, OpenWork
            )
            begun = begun or progress.begun
            if not begun or progress.begun != begun:
                return
            vain = vain + 1 if progress.index == index else 0
            index = progress.index
        raise refused(UNDER_WAY.reason, UNDER_WAY.text)

    async def _commit(self, key: bytes, operation: Operation, expected: type[ResultT]) -> ResultT:
        body, finding = self._body_of(operation), self.public and self.public.screen(operation)
        result = await self._ask(ItemKind.WRITE, key, body, limits.SEND_DEADLINE_MS, expected)
        if self.public and finding:
            await self.public.report(finding, operation, result)
        return result

    async def read(self, key: bytes, query: Query, expected: type[ResultT]) -> ResultT:
        """Send a query to the leader, and return its answer. Raise `Problem` if the leader refuses
        the query, or if no leader answers."""
        if self._ahead:
            foreseen, result = self._ahead.popleft()
            if foreseen == query and result:
                return self._taken(Answer(OutcomeCode.DONE, result), expected)
            self._ahead.clear()
        body = encode(self._as_sent(query))
        return await self._ask(ItemKind.READ, key, body, limits.READ_DEADLINE_MS, expected)

    async def read_ahead(self, key: bytes, queries: Sequence[Bundled]) -> None:
        """Make the next reads of this call in one trip. They go to one partition, in this order.
        Any other `read` drops the remaining answers, so no answer is older than the one before."""
        partition = partition_of(key, self.partition_count)
        parts = [PartQuery(partition, self._as_sent(query)) for query in queries]
        answers = await self.read(key, Together(parts), Answers)
        self._ahead = deque(zip(queries, answers.results, strict=True))

    def _as_sent(self, query: QueryT) -> QueryT:
        if self.chat.removed_members_read_all and QUERIES[type(query)].reads_history:
            return replace(query, past_removal=True)
        return query

    async def members(self, key: bytes, query: MembersQuery) -> MembersPage:
        """Return a full page of members. If the channel has many former members, this takes several
        queries. Raise `Problem` as `read` does."""
        query = replace(query, may_be_short=True)
        page = await self.read(key, query, MembersPage)
        while page.read_upto:
            # A full page also needs one more uid, which shows whether a page follows.
            wanted = query.limit - len(page.uids)
            following = replace(query, after_uid=page.read_upto, limit=max(wanted, 1))
            rest = await self.read(key, following, MembersPage)
            if rest.uids and not wanted:
                return replace(page, read_upto="")
            page = replace(rest, uids=page.uids + rest.uids)
        return page

    async def read_each(
        self, queries: Sequence[tuple[bytes, Query]], expected: type[ResultT]
    ) -> list[ResultT | Problem]:
        """Send all (route key, query) pairs at the same time. Return an answer for each pair, or a
        `Problem` if there is none."""
        answers = deque(
            self.ask(ItemKind.READ, key, encode(query), limits.READ_DEADLINE_MS)
            for key, query in queries
        )
        memory = self._holding
        results: list[ResultT | Problem] = []
        while answers:
            answer = await answers.popleft()
            if memory is not None and not memory.keeps(len(answer.result)):
                del answer, answers
                rest = queries[len(results) :]
                if await memory.wait_for_large_slot():
                    return results + await self.read_each(rest, expected)
                return [*results, *[_no_memory() for _ in rest]]
            try:
                results.append(_expected(answer, expected))
            except Problem as problem:
                # Its traceback would lead back to this list, and the cycle would keep all pages.
                results.append(problem.with_traceback(None))
        return results

    async def send(self, key: bytes, message: SendMessage, kind: ItemKind) -> Result:
        """Send a message, and return `Sent` or `Rejected`. Raise `Problem` if the partition did not
        process the message, or if this is unknown."""
        answer = await self.ask(kind, key, self._body_of(message), limits.SEND_DEADLINE_MS)
        return decode_result(_done(answer, send_again(message), _NOT_STORED))

    async def append(self, key: bytes, event: AppendEvent) -> Result:
        """Append an event to a stream, and return the partition's answer, which may be a refusal.
        Raise `Problem` if the partition did not process the event, or if this is unknown."""
        body, finding = self._body_of(event), self.public and self.public.screen(event)
        hint = "send the event again with the same event_id"
        answer = await self.ask(ItemKind.WRITE, key, body, limits.SEND_DEADLINE_MS)
        result = decode_result(_done(answer, hint))
        if self.public and finding:
            await self.public.report(finding, event, result)
        return result

    async def _ask(
        self, kind: ItemKind, key: bytes, body: bytes, deadline_ms: int, expected: type[ResultT]
    ) -> ResultT:
        answer = await self.ask(kind, key, body, deadline_ms)
        memory = self._holding
        if memory is not None and kind == ItemKind.READ and not memory.keeps(len(answer.result)):
            del answer
            if not await memory.wait_for_large_slot():
                raise _no_memory()
            answer = await self.ask(kind, key, body, deadline_ms)
        return self._taken(answer, expected)

    def _taken(self, answer: Answer, expected: type[ResultT]) -> ResultT:
        result = _expected(answer, expected)
        epoch = getattr(result, "epoch", None)
        if epoch is not None:
            self.shared.content_epoch = epoch
        return result


async def write_together(writes: Iterable[Awaitable[object]]) -> None:
    """Make several writes at the same time. Raise the `Problem` of a write that fails, above all
    an unknown outcome.

    A failure waits for the other writes. Otherwise the gateway would go on retrying them after the
    answer, and they could undo the backend's next calls.
    """
    results = await asyncio.gather(*writes, return_exceptions=True)
    errors = [one for one in results if isinstance(one, BaseException)]
    if errors:
        raise min(errors, key=lambda one: isinstance(one, Problem) and one.code != _UNKNOWN)


def _no_memory() -> Problem:
    msg = "the gateway has too many large calls"
    return Problem(503, "unavailable", msg, hint="try again, with fewer large calls at once")


def _expected(answer: Answer, expected: type[ResultT]) -> ResultT:
    result = decode_answer(_done(answer, _AGAIN), expected)
    if isinstance(result, Rejected):
        if code_of_rejected(answer.result) == CHANGE_UNDER_WAY:
            raise _ChangeUnderWay
        raise refused(result.reason, result.text)
    return result


def _done(answer: Answer, hint: str, ending: str = "") -> bytes:
    if answer.code == OutcomeCode.DONE:
        return answer.result
    if answer.code == OutcomeCode.BAD_REQUEST:
        if is_unknown_tag(answer.result):
            raise StorageTooOld
        raise bad_request(answer.result.decode(errors="replace"))
    if answer.code == OutcomeCode.UNAVAILABLE and answer.result == STOPPED:
        msg = f"a partition has stopped, because it cannot apply a log entry{ending}"
        raise Problem(503, "unavailable", msg, hint="try again later; see `zmqim status`")
    raise _not_done(answer.code, hint, ending)


def send_again(message: SendMessage) -> str:
    """Return the hint for a message with an unknown outcome. It names the client_msg_no, because
    the caller may not have chosen one."""
    return f"send again with the same client_msg_no, {message.client_msg_no}"
