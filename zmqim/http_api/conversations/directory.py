"""Reads a person's conversations: the rows from the person's partition, and the latest messages
from the partitions of the channels.

The field `promise` of a partition's answer is a *watermark*: later changes get no lower time stamp.
A client continues from the lowest watermark, so it misses no change
(`zmqim.chat.views.conversation_list`).
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Final, NamedTuple

from msgspec.structs import replace

from zmqim import limits
from zmqim.chat.channels import named_in, route_key_of_channel, route_key_of_user
from zmqim.chat.codes import ChannelType, ListName
from zmqim.chat.features.conversations.blocked import packed_blocks
from zmqim.chat.features.conversations.model import ActiveChannels, ActivityQuery, ConversationRow
from zmqim.chat.features.parking.model import LIST_TYPE, ListsQuery, QueuePage, QueueQuery
from zmqim.chat.features.profiles.model import BLOCKED_MAX
from zmqim.chat.operations import AcknowledgeCommands, BindCommands, MoveCursor, NoteCommands
from zmqim.chat.queries import (
    CommandsQuery,
    CommandsWanted,
    ConversationsQuery,
    HeadsQuery,
    HeadWanted,
    ListQuery,
    MembershipQuery,
    MessagesQuery,
    OutboxQuery,
    PendingQuery,
)
from zmqim.chat.results import (
    CommandsPage,
    ConversationsPage,
    Done,
    HeadView,
    MembersPage,
    PackedHeads,
    PackedMessages,
    PendingCommands,
    decode_head,
)
from zmqim.chat.views.conversation_list import corrected_for_named_user, with_deleted_as_read
from zmqim.gateway.requests.partition_keys import keys_of_partitions
from zmqim.http_api.calls import answer_room
from zmqim.http_api.calls.answer_room import AnswerRoom, AnswerTooLarge
from zmqim.http_api.calls.problems import Problem, bad_request
from zmqim.http_api.conversations import tidying
from zmqim.http_api.conversations.parking import UNPARKED_LISTS_MAX, ListParker
from zmqim.http_api.partitions.bundles import ProfileReads
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.channel_reader import access_of, pages_of

ROWS_READ_MAX: Final = 1_000_000
"""Maximum number of a user's unparked rows per call. Unlike CONVERSATIONS_SHOWN_MAX, this also
counts lists and channels with acknowledged commands. When reached: as for that bound."""
MANY_IN_PARTITION: Final = 64
"""Number of a user's conversations per partition from which a sync first asks all partitions for
their changed channels."""
FEWER: Final = 4
"""Divisor of the number of messages per channel, after too large an answer."""
_NEVER = 1 << 63
_PERSON: Final = int(ChannelType.PERSON)
_GROUP: Final = int(ChannelType.GROUP)
_EMPTY_VIEW_BYTES: Final = 64
"""No encoded `HeadView` of a dead channel is longer."""


class Rows(NamedTuple):
    """Conversation rows of a person, with the watermark of the partition. The next page starts
    after `next`, which is b"" at the end."""

    rows: list[ConversationRow]
    watermark: int
    next: bytes = b""
    can_park: bool = False
    has_queue: bool = False
    """True if commands may wait in parked lists."""


class Heads(NamedTuple):
    """An encoded `HeadView` for each channel, or None if its partition did not answer. `watermark`
    is the lowest of the partitions that answered."""

    views: list[bytes | None]
    watermark: int


class Directory:
    """Reads and changes conversations for one caller."""

    def __init__(self, caller: Caller, *, with_temporary: bool = False) -> None:
        """A user sees temporary channels only `with_temporary`."""
        self.caller = caller
        self.slices = caller.shared.slices
        self._with_temporary = with_temporary
        self.may_omit_messages = False
        """True if `all_heads` leaves out large messages, rather than refuse the call."""
        self._blocked: list[str] | None = None

    async def blocked(self) -> list[str] | None:
        """Return the people whose messages the caller does not see in groups. Return None for a
        backend, and without `hide_blocked`."""
        caller = self.caller
        if self._blocked is None and caller.user and caller.port.context.topology.me.hide_blocked:
            query = ListQuery(_PERSON, caller.uid, ListName.DENY, limit=BLOCKED_MAX)
            page = await caller.read(route_key_of_user(caller.uid), query, MembersPage)
            self._blocked = page.uids
        return self._blocked

    async def rows(self, uid: str) -> Rows:
        """Return all conversation rows of `uid` except parked lists, and park the lists if there
        are many. Of more than CONVERSATIONS_SHOWN_MAX conversations, a user gets those that matter
        most, because strangers can cause any number. For a backend, raise `Problem` then."""
        rows: list[ConversationRow] = []
        lists: list[ConversationRow] = []
        unparked: list[ConversationRow] = []
        parker, has_parked = ListParker(self.caller, uid), False
        watermark, after = _NEVER, b""
        while True:
            query = ConversationsQuery(uid, after, limits.CONVERSATIONS_PAGE_MAX, skips_parked=True)
            page = await self.stored_page(query)
            watermark, after = min(watermark, page.watermark), page.next
            lists += [one for one in page.rows if one.channel_type == LIST_TYPE]
            others = [one for one in page.rows if one.channel_type != LIST_TYPE]
            rows += await self.allowed(uid, others)
            is_many = len(lists) > UNPARKED_LISTS_MAX
            if is_many and page.can_park:
                parked = await parker.park(lists)
                lists = [one for one in lists if one.channel_id not in parked]
                has_parked = has_parked or bool(parked)
            if lists and (is_many or not after):
                unparked += await self.allowed(uid, lists)
                lists = []
            if not after:
                break
            if len(rows) + len(unparked) > ROWS_READ_MAX:
                self._refuse_backend()
                break
        if len(rows) > limits.CONVERSATIONS_SHOWN_MAX:
            rows = await self._fewer(uid, rows)
        has_queue = page.has_queue or has_parked
        return Rows(rows + unparked, watermark, can_park=page.can_park, has_queue=has_queue)

    async def _fewer(self, uid: str, rows: list[ConversationRow]) -> list[ConversationRow]:
        """Return the rows with at most CONVERSATIONS_SHOWN_MAX that count towards this bound."""
        free: list[ConversationRow] = []
        used: list[ConversationRow] = []
        others: list[ConversationRow] = []
        doubtful: dict[tuple[int, str], ConversationRow] = {}
        async for some in self.slices.of(rows, limits.CONVERSATIONS_PAGE_MAX):
            for row in some:
                if row.read_commands or not row.present:
                    free.append(row)
                elif tidying.may_be_dead(uid, row.channel_type, row.channel_id):
                    doubtful[row.channel_type, row.channel_id] = row
                else:
                    (used if row.read > row.deleted else others).append(row)
        if len(used) + len(others) + len(doubtful) > limits.CONVERSATIONS_SHOWN_MAX:
            for channel in await tidying.drop_dead(self.caller, list(doubtful)):
                del doubtful[channel]
        for row in doubtful.values():
            (used if row.read > row.deleted else others).append(row)
        if len(used) + len(others) > limits.CONVERSATIONS_SHOWN_MAX:
            self._refuse_backend()
        return free + (used + others)[: limits.CONVERSATIONS_SHOWN_MAX]

    def _refuse_backend(self) -> None:
        if self.caller.user is None:
            raise bad_request(
                f"the user has more than {limits.CONVERSATIONS_SHOWN_MAX} conversations, "
                "counting those that the user has deleted",
                "read them in pages with /conversation/list",
            )

    async def page(self, uid: str, after: bytes, limit: int, *, skips_parked: bool = False) -> Rows:
        """Return up to `limit` conversation rows of `uid`. `after` is `next` of the page before, or
        b"" for the first page."""
        page = await self.stored_page(ConversationsQuery(uid, after, limit, skips_parked))
        return page._replace(rows=await self.allowed(uid, page.rows))

    async def allowed(self, uid: str, rows: list[ConversationRow]) -> list[ConversationRow]:
        """Return the rows as the caller may see them. A backend sees all rows. For a user who is no
        member, a conversation from a backend or an import is not `present`."""
        if self.caller.user is None:
            return rows
        rows = [
            one for one in rows if self._with_temporary or one.channel_type != ChannelType.TEMPORARY
        ]
        doubtful = {
            (one.channel_type, one.channel_id): number
            for number, one in enumerate(rows)
            if one.present and uid not in named_in(one.channel_type, one.channel_id)
        }
        for channel, access in (await access_of(self.caller, doubtful)).items():
            if not access.is_member:
                number = doubtful[channel]
                rows[number] = replace(rows[number], present=False)
        return rows

    async def stored_page(self, query: ConversationsQuery) -> Rows:
        """Return a page, without the check of `allowed`."""
        uid = query.uid
        page = await self.caller.read(route_key_of_user(uid), query, ConversationsPage)
        rows = self.corrected(uid, page.rows)
        await tidying.drop_left_groups(self.caller, uid, rows)
        return Rows(rows, page.promise, page.next, page.can_park, page.has_queue)

    def corrected(self, uid: str, stored: list[ConversationRow]) -> list[ConversationRow]:
        """Return stored rows with the positions that count for `uid`."""
        rows = [corrected_for_named_user(uid, row) for row in stored]
        if self.caller.chat.deleting_marks_read:
            rows = [with_deleted_as_read(row) if row.deleted else row for row in rows]
        return rows

    async def maybe_changed(self, found: Rows, since: int) -> Rows:
        """Return the rows that may have changed from the stamp `since` on. Return all rows if a
        look at each channel is cheaper, or if a partition cannot tell."""
        share = len(found.rows) // self.caller.partition_count
        if not since or share < MANY_IN_PARTITION:
            return found
        keys = keys_of_partitions(self.caller.partition_count).values()
        queries = [(key, ActivityQuery(since, share)) for key in keys]
        active: set[tuple[int, str]] = set()
        watermark = found.watermark
        for answer in await self.caller.read_each(queries, ActiveChannels):
            if isinstance(answer, Problem) or answer.channels is None:
                return found
            active.update(answer.channels)
            watermark = min(watermark, answer.promise)
        rows = [
            row
            async for some in self.slices.of(found.rows, limits.CONVERSATIONS_PAGE_MAX)
            for row in some
            if row.hlc >= since or (row.channel_type, row.channel_id) in active
        ]
        return Rows(rows, watermark)

    async def lists(self, uid: str, channel_ids: Sequence[str]) -> list[ConversationRow]:
        """Return the rows of these lists, parked or not."""
        query = ListsQuery(uid, list(channel_ids))
        page = await self.caller.read(route_key_of_user(uid), query, ConversationsPage)
        return await self.allowed(uid, page.rows)

    async def queue(self, query: QueueQuery) -> QueuePage:
        """Return a page of the parked lists in which commands wait."""
        return await self.caller.read(route_key_of_user(query.uid), query, QueuePage)

    async def heads(
        self,
        uid: str,
        wanted: Sequence[HeadWanted],
        past_removal: bool = False,
        *,
        with_summaries: bool = False,
        profiles: ProfileReads | None = None,
    ) -> Heads:
        """Return the latest state of each channel for the reader `uid`, and read `profiles` on the
        way. If the messages do not fit into an answer, leave out the large ones."""
        read = partial(self._read_heads, uid, wanted, past_removal, with_summaries, profiles)
        try:
            return await read()
        except AnswerTooLarge:
            return await read(omits=True)

    async def _read_heads(
        self,
        uid: str,
        wanted: Sequence[HeadWanted],
        past_removal: bool,
        with_summaries: bool = False,
        profiles: ProfileReads | None = None,
        *,
        omits: bool = False,
    ) -> Heads:
        """Raise `AnswerTooLarge` if the messages do not fit into an answer. With `omits` each
        channel gets an equal share of half the room, so that no sender takes that of others."""
        share = max(answer_room.ANSWER_BYTES_MAX // 2 // len(wanted), 1) if omits else 0
        dead: list[tuple[int, str]] = []
        views: list[bytes | None] = [None] * len(wanted)
        watermark = _NEVER
        counts_all = not self.caller.chat.unread_needs_red_dot
        blocked = packed_blocks(await self.blocked() or [])
        async for numbers, page in pages_of(
            self.caller,
            wanted,
            lambda some: HeadsQuery(
                uid, some, counts_all, past_removal, with_summaries, share, blocked
            ),
            PackedHeads,
            AnswerRoom(),
            profiles,
        ):
            if isinstance(page, Problem):
                continue
            for number, view in zip(numbers, page.heads, strict=False):
                packed = views[number] = bytes(view)
                if len(packed) <= _EMPTY_VIEW_BYTES and _is_dead(uid, wanted[number], packed):
                    dead.append((wanted[number].channel_type, wanted[number].channel_id))
            watermark = min(watermark, page.promise)
        if len(dead) >= tidying.DEAD_ROWS_MAX:
            await tidying.drop_dead(self.caller, dead)
        return Heads(views, watermark)

    async def all_heads(
        self, uid: str, wanted: Sequence[HeadWanted], past_removal: bool = False
    ) -> tuple[list[bytes], int]:
        """Return an encoded `HeadView` of each channel for the reader `uid`, and the lowest
        watermark. Raise `Problem` if a partition does not answer."""
        views, watermark = await self._heads_that_fit(uid, wanted, past_removal)
        found = [view for view in views if view is not None]
        if len(found) < len(views):
            raise Problem(
                503,
                "unavailable",
                f"{len(views) - len(found)} of {len(views)} channels could not be read",
                hint="try again",
            )
        return found, watermark

    async def _heads_that_fit(
        self, uid: str, wanted: Sequence[HeadWanted], past_removal: bool
    ) -> Heads:
        """Return `heads`, if necessary with fewer messages. Each channel keeps its newest one."""
        while True:
            try:
                return await self._read_heads(uid, wanted, past_removal)
            except AnswerTooLarge:
                count = max(one.messages for one in wanted)
                if count <= 1 and self.may_omit_messages:
                    return await self._read_heads(uid, wanted, past_removal, omits=True)
                if count <= 1:
                    raise
            wanted = [replace(one, messages=max(1, count // FEWER)) for one in wanted]

    async def last_command(self, channel_type: int, channel_id: str) -> int:
        """Return the sequence of the last command in a channel, or 0 if there is none."""
        key = route_key_of_channel(channel_type, channel_id)
        query = CommandsQuery([CommandsWanted(channel_type, channel_id, 0)], 1)
        page = await self.caller.read(key, query, CommandsPage)
        return page.channels[0].last_sequence

    async def is_behind(self, uid: str, row: ConversationRow) -> bool:
        """Return True if `uid` has joined or left the channel later than `row` says."""
        key = route_key_of_channel(row.channel_type, row.channel_id)
        query = MembershipQuery(row.channel_type, row.channel_id, uid)
        return (await self.caller.read(key, query, Done)).log_index > row.version

    async def wait_for_outbox(self, channel_type: int, channel_id: str) -> None:
        """Wait until earlier changes of a channel's members have reached their conversations."""
        key = route_key_of_channel(channel_type, channel_id)
        await self.caller.read(key, OutboxQuery(0), Done)

    async def pending(self, uid: str) -> PendingCommands:
        """Return the commands that /message/sync has returned to `uid` and that `uid` has not
        acknowledged."""
        return await self.caller.read(route_key_of_user(uid), PendingQuery(uid), PendingCommands)

    async def head(self, uid: str, channel_type: int, channel_id: str, leaving: int) -> HeadView:
        """Return the latest state of one channel for the reader `uid`. If `uid` has read up to
        `read_to`, at most `leaving` messages are unread."""
        wanted = HeadWanted(channel_type, channel_id, 0, leaving=leaving)
        past_removal = self.caller.chat.removed_members_read_all
        views, _ = await self.all_heads(uid, [wanted], past_removal)
        return decode_head(views[0])

    async def last_readable(self, uid: str, channel_type: int, channel_id: str) -> int:
        """Return the last sequence of the channel that `uid` may read. For a removed member, this
        is the last sequence before the removal."""
        key = route_key_of_channel(channel_type, channel_id)
        # The range is empty, so the leader reads no message.
        query = MessagesQuery(channel_type, channel_id, uid, start=1, end=1)
        return (await self.caller.read(key, query, PackedMessages)).last_sequence

    async def write(
        self, change: MoveCursor | NoteCommands | AcknowledgeCommands | BindCommands
    ) -> None:
        """Store a change of a person's conversations or commands."""
        await self.caller.write(route_key_of_user(change.uid), change)


def _is_dead(uid: str, wanted: HeadWanted, view: bytes) -> bool:
    kind, name = wanted.channel_type, wanted.channel_id
    if kind <= _GROUP:  # A sync has thousands of these, each with an empty view.
        return False
    return tidying.may_be_dead(uid, kind, name) and decode_head(view).is_removed
