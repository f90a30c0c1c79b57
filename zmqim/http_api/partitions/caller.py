"""The `Caller` of one HTTP request (a *call*): who makes it, and how it reaches the partitions. A
handler reads and writes partitions only through its caller.

| caller | identity | budget | memory of its reads |
|---|---|---|---|
| a user | `user` | a `CallMeter` | reserved by the meter, before each large read |
| a backend | none | none | counted after each answer of a reading call |
| the gateway itself, as for a login | none | none | not counted |
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Iterator, Sequence
from contextlib import asynccontextmanager, closing, contextmanager
from functools import lru_cache
from typing import Final, NamedTuple, TypeVar, cast

from lru import LRU
from msgspec.structs import replace

from zmqim import limits
from zmqim.bus.messages import ItemKind, OnlineSession, OutcomeCode
from zmqim.chat.channels import route_key_of_channel
from zmqim.chat.codes import ChannelType, ListName
from zmqim.chat.encoding import Directed, PartitionRequest, encode
from zmqim.chat.features.changes.model import Changed
from zmqim.chat.features.conversations.model import HeadsQuery
from zmqim.chat.features.members.model import ListQuery
from zmqim.chat.features.profiles.blocks import packed_blocks
from zmqim.chat.features.profiles.model import BLOCKED_MAX, UNCHANGED
from zmqim.chat.features.receipts.model import ReadMark
from zmqim.chat.features.threads.model import ThreadsQuery
from zmqim.chat.later_rules import guarded
from zmqim.chat.operations import AppendEvent, Operation, SendMessage
from zmqim.chat.results import Result, decode_result
from zmqim.chat.schema.catalog import QUERIES
from zmqim.chat.schema.routing import Routed
from zmqim.chat.tenants import Tenants, tenants_of
from zmqim.gateway.budgets.prices import REQUEST_WORK
from zmqim.gateway.partitions.bundles import Bundler
from zmqim.gateway.partitions.client import PartitionClient
from zmqim.gateway.partitions.refusals import not_done
from zmqim.gateway.plugin import Answer, Draft, GatewayPort, HookVerdict
from zmqim.http_api.admission.memory import AnswerMemory, Holding
from zmqim.http_api.admission.meter import CallMeter, PortWithUsers
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.calls.slices import Slices
from zmqim.http_api.partitions.channel_queues import ChannelQueues
from zmqim.http_api.scopes import ApiKey
from zmqim.topology.chat_settings import ChatSettings
from zmqim.topology.ring.partitions import partition_of
from zmqim.topology.user_settings import UserFeature
from zmqim.topology.values import Topology

KNOWN_STREAMS_MAX: Final = 1_000
"""Maximum number of users' streams whose message a listener remembers. When reached: it forgets the
least recent stream, and reads its message again."""
_PERSON: Final = int(ChannelType.PERSON)
_HISTORY_QUERIES: Final = frozenset(one for one, kind in QUERIES.items() if kind.reads_history)

_ListQuery = TypeVar("_ListQuery", HeadsQuery, ThreadsQuery)


class CallingUser(NamedTuple):
    """The user who makes a call."""

    uid: str
    device_flag: int
    send_ban: bool
    endings: int = 0
    """`UserRow.endings` of the login."""
    is_guest: bool = False


class Shared:
    """The state of all backends at one listener, or that of all users."""

    def __init__(
        self, port: GatewayPort, partition_count: int, chat: ChatSettings | None = None
    ) -> None:
        self.port = port
        self.partition_count = partition_count
        self.chat = chat or ChatSettings()
        self.tenants = tenants_of(self.chat)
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
        self.bundler = Bundler()
        self.stream_message_ids: LRU[tuple[int, str, str, int | str], int] = LRU(KNOWN_STREAMS_MAX)


class Caller(PartitionClient):
    """Sends the operations and queries of one call to partitions."""

    def __init__(
        self,
        shared: Shared,
        user: CallingUser | None = None,
        meter: CallMeter | None = None,
        holding: Holding | None = None,
        key: ApiKey | None = None,
    ) -> None:
        super().__init__(shared.port, shared.partition_count, shared.bundler)
        self.shared = shared
        self.chat = shared.chat
        self.user = user
        self.uid = user.uid if user else ""
        self.viewer = MessageViewer(self.uid, shared.chat, shared.port)
        self.key = key
        self.key_name = key.name if key else ""
        self.public = meter.public if meter else None
        """The limits of `[public]`. Backends and exempt users have none."""
        self.changed_nothing = False
        """True if the last write has found everything as it should be."""
        self.has_written = False
        """True if a partition has accepted a write of this call."""
        self._meter = meter
        self._holding = holding

    @property
    def topology(self) -> Topology:
        """The cluster's topology, as this gateway has it now."""
        return self.shared.port.context.topology

    @property
    def system_uids(self) -> frozenset[str]:
        """The uids to which the lists and send bans of channels do not apply."""
        return self.shared.port.system_uids

    @property
    def tenants(self) -> Tenants:
        """The rule for tenants that holds for this caller now."""
        tenants = self.shared.tenants
        if self.user and self.user.is_guest:
            return tenants.for_guests()
        return tenants._replace(system=self.system_uids) if tenants.separator else tenants

    def has(self, feature: UserFeature) -> bool:
        """Return True if the caller may use a feature. Only users can lack one."""
        return self.user is None or feature in self.topology.me.features

    def ask(self, kind: int, key: bytes, body: bytes, deadline_ms: int) -> Awaitable[Answer]:
        """Send an encoded read or write (`kind`) to the partition of the route key `key`, and
        return the raw answer. A user's request first waits for the fair scheduler, and is charged
        to the user's budget."""
        return (self._meter or self.shared.port).ask(kind, key, body, deadline_ms)

    async def online_sessions(self, uids: Sequence[str]) -> list[OnlineSession]:
        """Return the open sessions of `uids` on all gateways."""
        return await (self._meter or self.shared.port).online_sessions(uids)

    async def before_send(self, draft: Draft) -> HookVerdict:
        """Return the verdict of the [before_send] webhook."""
        return await self.shared.port.before_send(draft)

    def note_sent(self, uid: str, stored_bytes: int) -> None:
        """Count a message in the usage that operators see for a user."""
        self.shared.port.budgets.note_use(uid, 1, stored_bytes)

    async def pause(self, work: int) -> None:
        """Let other requests go first, before the call spends `work` (units of CPU cost) in the
        gateway. A user's budget is charged for it."""
        await (self._meter.pause(work) if self._meter else asyncio.sleep(0))

    def announce(self, mark: ReadMark) -> None:
        """Push the events about a stored read position, as for a socket session. Do not wait for
        them."""
        port = cast(PortWithUsers, self.shared.port)  # The listeners of zmqim get the gateway.
        if self.user:
            port.budgets.charge(self.uid, REQUEST_WORK)
        port.announce_mark(mark)

    async def viewers(self, room: str) -> int | None:
        """Return the number of an open room's viewers, or None if no router answers."""
        return await cast(PortWithUsers, self.shared.port).viewers(room)

    def timeout(self, ms: int) -> asyncio.Timeout:
        """Return a timeout of `ms` for a block of many reads. A user gets no timeout here, because
        the meter bounds each wait instead."""
        return asyncio.timeout(None if self._meter else ms / 1_000)

    @asynccontextmanager
    async def large_round(self) -> AsyncIterator[Caller]:
        """Yield the caller to use for one round of many reads. Backends take turns at a lock, and
        get a caller whose memory is not counted. Users need no lock, because their budgets give
        them turns."""
        if self._meter:
            yield self
            return
        async with self.shared.large_round:
            # This caller never waits for memory. The call that has the memory may be waiting for
            # the lock.
            yield Caller(self.shared)

    @contextmanager
    def step(self) -> Iterator[Caller]:
        """Yield the caller for one step of a download, which outlasts its call. A user pays for
        each step, and gets the memory of its reads back after it."""
        if self._meter is None:
            yield Caller(self.shared)
            return
        with closing(CallMeter(self.uid, self.shared.port, self.shared.memory)) as meter:
            yield Caller(self.shared, self.user, meter)

    async def send(self, message: SendMessage | AppendEvent, kind: ItemKind) -> Result:
        """Send a message or an event of a stream, and return the partition's answer, which may be
        `Rejected`. Raise `ApiProblem` if the partition did not process it, or if this is unknown. A
        user's stream event first passes the word filter of `[public]`, whose `finding` is reported
        to the moderators afterwards."""
        finding = (
            self.public
            and isinstance(message, AppendEvent)
            and self.topology.judges_streams_of(self.uid)
            and self.public.screen(message)
        )
        key, body = self._routed(message).key, self._encoded(message)
        answer = await self.ask(kind, key, body, limits.SEND_DEADLINE_MS)
        if answer.code != OutcomeCode.DONE:
            raise not_done(message, answer.code, answer.result)
        result = decode_result(answer.result)
        if self.public and finding:
            await self.public.report(finding, message, result)
        return result

    def _routed(self, request: PartitionRequest | Directed) -> Routed:
        """Return the request with its partition and route key. A read of history also says whether
        a removed member may read later messages."""
        return self.viewer.for_history(super()._routed(request))

    def _encoded(self, request: PartitionRequest) -> bytes:
        """Encode a request. With `friends_only`, only users on a person's whitelist may write to
        that person. An operation that this rule concerns is then wrapped, so that the partition
        enforces it."""
        if self.chat.friends_only and isinstance(request, Operation):
            return guarded(request, True, self.system_uids)
        return encode(request)

    def _outcome(self, asked: Routed, answer: Answer | ApiProblem) -> object:
        """Decode a partition's answer, and remember its content epoch for the response header. A
        restore raises the epoch, which tells clients to drop their cached messages."""
        found = super()._outcome(asked, answer)
        epoch = getattr(found, "epoch", None)
        if epoch is not None:
            self.shared.content_epoch = epoch
        return found

    async def _commit(self, asked: Routed) -> object:
        """Commit an operation. Apply the word filter of `[public]`, and record whether the write
        changed anything."""
        operation = asked.request
        assert isinstance(operation, Operation)
        finding = self.public and self.public.screen(operation)
        result = await super()._commit(asked)
        is_repeat = isinstance(result, Changed) and not result.is_new
        self.changed_nothing = is_repeat or result == UNCHANGED
        self.has_written |= not (self.changed_nothing or isinstance(result, ApiProblem))
        if self.public and finding and not isinstance(result, ApiProblem):
            await self.public.report(finding, operation, result)
        return result

    async def _trip(self, queries: Sequence[Routed]) -> list[Answer | ApiProblem]:
        """Send queries in parallel, in one round trip, and return their answers in order. If a
        backend's answer does not fit into the memory limit, wait for the large slot, which lets one
        call at a time exceed that limit. Then repeat the remaining queries, or fail them if the
        wait times out."""
        waiting = deque(self._send(one, limits.READ_DEADLINE_MS) for one in queries)
        answers: list[Answer | ApiProblem] = []
        while waiting:
            answer = await waiting.popleft()
            if self._holding is not None and not self._holding.keeps(len(answer.result)):
                del answer, waiting
                rest = queries[len(answers) :]
                if await self._holding.wait_for_large_slot():
                    return answers + await self._trip(rest)
                return [*answers, *[_no_memory() for _ in rest]]
            answers.append(answer)
        return answers


class MessageViewer:
    """The facts about a caller that a channel's partition needs to answer for this person.

    A `Reader` in the channel's partition decides what the person sees. But the person's blocks are
    in another partition, and the settings are in the gateway's topology. So each query carries
    them, and only this class fills them in.

    `uid` is empty for a backend, which has no blocks. A call reads the blocks at most once.
    """

    __slots__ = ("_chat", "_packed", "_port", "_uid", "blocked")

    def __init__(self, uid: str, chat: ChatSettings, port: GatewayPort) -> None:
        self._uid = uid
        self._chat = chat
        self._port = port
        self._packed: bytes | None = None
        self.blocked: list[str] | None = None
        """The blocked uids, or None if the call has not read them."""

    @property
    def past_removal(self) -> bool:
        """True if a removed member may read later messages. A conversation list shows no removed
        member's channel anyway."""
        return self._chat.removed_members_read_all

    @property
    def hides_blocked(self) -> bool:
        """True if a block hides messages and reactions in groups."""
        return bool(self._uid) and self._port.context.topology.me.hide_blocked

    def blocks_query(self) -> ListQuery:
        """Return the query that reads the user's blacklist, for `self.blocked`. A call saves a
        round trip if it sends this with other reads."""
        return ListQuery(_PERSON, self._uid, ListName.DENY, limit=BLOCKED_MAX)

    async def blocks(self, client: PartitionClient) -> bytes:
        """Return the uids that the user has blocked, encoded for a query. Read them at the first
        use, and only if blocks hide messages."""
        if self._packed is None:
            if self.blocked is None and self.hides_blocked:
                self.blocked = (await client.read(self.blocks_query())).uids
            self._packed = packed_blocks(self.blocked or [])
        return self._packed

    async def for_list(self, query: _ListQuery, client: PartitionClient) -> _ListQuery:
        """Return a query for unread counts, completed with the user's blocks and the topology's
        rules of counting. With `counts_all`, a message counts as unread even without the red dot
        flag. With `only_openable`, counts include only messages that the user can open."""
        blocked = await self.blocks(client)
        if isinstance(query, ThreadsQuery):
            return replace(query, blocked=blocked)
        return replace(
            query,
            blocked=blocked,
            counts_all=not self._chat.unread_needs_red_dot,
            only_openable=self._port.context.topology.behaviours.badges_lead_to_messages,
        )

    def for_history(self, asked: Routed, blocks: bytes = b"") -> Routed:
        """Return the request, with `past_removal` set if it reads history and removed members may
        read later messages. Also add the encoded `blocks`, if any. They only hide reactions, which
        most pages lack, so a read gets them only when it is repeated
        (`me/blocked_reactions.py`)."""
        if blocks:
            asked = asked._replace(request=replace(asked.request, blocked=blocks))
        if self._chat.removed_members_read_all and type(asked.request) in _HISTORY_QUERIES:
            asked = asked._replace(request=replace(asked.request, past_removal=True))
        return asked


def _no_memory() -> ApiProblem:
    """Return the error for a backend's read that waited too long for memory."""
    msg = "the gateway has too many large calls"
    return ApiProblem(503, "unavailable", msg, hint="try again, with fewer large calls at once")
