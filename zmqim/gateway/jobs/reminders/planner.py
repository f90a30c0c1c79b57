"""Follows the log of one partition, and stores a *plan* for each receiver who has not read: the
conversations to remind of, and when.

A round reads the new messages, and plans those of the round before. People who are chatting have
read by then, so they cause no write. The stored position passes a message only after its plans.

If the log was truncated before the planner read it (a *gap*), the planner goes through all channels
of the partition instead, and takes their messages after the last planned one, and the mentions that
edits have added since.
"""

from __future__ import annotations

import asyncio
from collections.abc import Collection
from dataclasses import dataclass, field
from typing import Final

from zmqim.chat.channels import members_channel, named_in
from zmqim.chat.codes import ChannelType
from zmqim.chat.features.followers.model import AddedMention, FollowQuery
from zmqim.chat.features.members.model import MembersQuery
from zmqim.chat.features.messages.model import MessageRow, decode_send
from zmqim.chat.features.news.model import may_notify
from zmqim.chat.features.overview.mentions import mentioned_in
from zmqim.chat.features.reminders.model import (
    REMINDER_ITEMS_MAX,
    REMINDERS,
    MovePlanner,
    Plan,
    ReminderSpan,
    UnplannedQuery,
)
from zmqim.gateway.jobs.log_cursor import LogCursor
from zmqim.gateway.jobs.reminders import plans
from zmqim.gateway.jobs.reminders.reads import answered
from zmqim.gateway.jobs.reminders.tools import Tools
from zmqim.gateway.webhooks.recipients import Unanswered
from zmqim.limits import FOLLOWED_MESSAGES_MAX, UID_BYTES_MAX

ROUND_PAGES_MAX: Final = 200
"""Maximum number of pages of a partition's log per round of reminders. When reached: the next round
begins at once."""
ROUND_MENTIONS_MAX: Final = 1_000
"""Maximum number of a channel's mentioned users that a round remembers. When reached: it asks about
all members."""
_CHANNELS_AT_ONCE: Final = 50
_WITHOUT_MEMBERS: Final = (ChannelType.PERSON, ChannelType.AGENT)

Name = tuple[int, str]


@dataclass(slots=True)
class _NewMessages:
    """New messages of a channel. The mentions only save the queries about the other members of a
    large channel: the channel's partition decides what counts. With only edits, `first` is 0."""

    first: int
    last: int
    mentioned: dict[str, None] = field(default_factory=dict)
    mentions_all: bool = False
    edited: dict[str | None, int] = field(default_factory=dict)
    """The first message in which an edit has mentioned a user, or under None everybody."""

    def mention(self, uids: Collection[str | None]) -> None:
        """Remember that these users are mentioned. None stands for everybody, and so do more than
        ROUND_MENTIONS_MAX users."""
        if not self.mentions_all:
            self.mentioned.update(dict.fromkeys(filter(None, uids)))
            self.mentions_all = None in uids or len(self.mentioned) > ROUND_MENTIONS_MAX

    def first_for(self, uid: str) -> int:
        """Return the sequence number of the first message that is new for a user, or 0. A message
        also counts as new if an edit has made it mention the user or everybody."""
        firsts = self.first, self.edited.get(uid), self.edited.get(None)
        return min(filter(None, firsts), default=0)


class Planner:
    """The planning for the channels of one partition, while the partition is this gateway's."""

    def __init__(self, tools: Tools, partition: int) -> None:
        self.has_asked = False
        """True once the partition has answered this planner."""
        self._tools = tools
        self._reads = tools.reads
        self._cursor = LogCursor(tools.reads, REMINDERS, partition)
        self._held: dict[Name, _NewMessages] = {}
        self._should_move = False
        self._last_hlc = 0
        """The hybrid clock time of the last message that the planner has read."""
        self._gap_after: bytes | None = None
        """After a gap: the key of the last row that the planner has looked at."""

    async def step(self) -> bool:
        """Do one round: store the plans for the messages of the last round (`_held`), store the log
        position if all succeeded, and read new messages. Read nothing while too many channels are
        still held. Return True if the log has more messages already."""
        cursor = self._cursor
        names = list(self._held)
        is_complete = True
        for start in range(0, len(names), _CHANNELS_AT_ONCE):
            is_complete &= await self._plan_channels(names[start : start + _CHANNELS_AT_ONCE])
        self._tools.note_planning(cursor.partition, is_stuck=not is_complete)
        may_move = is_complete and self._gap_after is None
        if may_move and (self._should_move or cursor.holds_log(cursor.upto)):
            move = MovePlanner(cursor.upto, self._last_hlc)
            self._should_move = not await cursor.store(cursor.upto, move)
        if len(self._held) >= ROUND_PAGES_MAX * FOLLOWED_MESSAGES_MAX:
            return False
        for _ in range(ROUND_PAGES_MAX):
            if self._gap_after is not None:
                await self._read_channels(self._gap_after)
            elif not await self._read_page():
                return False
        return True

    async def _read_channels(self, after: bytes) -> None:
        """After a gap, read one page of the channels that have unplanned messages. Their mentions
        are unknown, so treat them as mentioning everybody (None)."""
        query = UnplannedQuery(after).at(self._cursor.partition)
        page = answered(await self._reads.try_read(query))
        for span in page.spans:
            self._hold((span.channel_type, span.channel_id), span.first, span.last).mention([None])
        for mention in page.mentions:
            self._note_edit(mention)
        self._gap_after = page.next or None

    async def _read_page(self) -> bool:
        """Read the next page of the log, or register as its consumer. Return True if more follows.
        A negative `position` means that the planner is not registered. `lost_upto` means a gap,
        which starts the scan of all channels."""
        cursor, port = self._cursor, self._tools.port
        query = FollowQuery(REMINDERS, cursor.upto, FOLLOWED_MESSAGES_MAX, with_mentions=True)
        page = answered(await self._reads.try_read(query.at(cursor.partition)))
        if page.position < 0:
            refusal = answered(await cursor.register())
            self._tools.report("following", refusal and f"reminders cannot begin: {refusal}")
            self.has_asked = True
            return False
        self.has_asked = True
        if page.lost_upto:
            port.count("reminders_gaps")
            self._gap_after = b""
        for message in page.messages:
            self._last_hlc = max(self._last_hlc, message.hlc)
            self._note(message)
        for mention in page.mentions:
            self._note_edit(mention)
        cursor.advance(page.upto, page.position)
        self._should_move |= bool(page.messages or page.mentions or page.lost_upto or page.is_cut)
        return page.more or bool(page.lost_upto)

    def _note(self, message: MessageRow) -> None:
        """Keep a new message for the next round of planning, if it can cause a reminder."""
        send = decode_send(message.operation)
        if not may_notify(send, self._reads.counts_all):
            return
        held = self._hold((send.channel_type, send.channel_id), message.sequence, message.sequence)
        if not held.mentions_all:
            held.mention(mentioned_in(send.payload))

    def _hold(self, name: Name, first: int, last: int) -> _NewMessages:
        """Extend a channel's range of unplanned messages by `first` to `last`, and return it."""
        held = self._held.setdefault(name, _NewMessages(first, last))
        held.first, held.last = min(held.first or first, first), max(held.last, last)
        return held

    def _note_edit(self, added: AddedMention) -> None:
        """Keep a mention that an edit has added for the next round of planning. Above
        ROUND_MENTIONS_MAX users, it counts as a mention of everybody (None)."""
        held = self._held.setdefault((added.channel_type, added.channel_id), _NewMessages(0, 0))
        held.last = max(held.last, added.sequence)
        uid = added.uid if len(held.edited) < ROUND_MENTIONS_MAX else None
        held.edited[uid] = min(added.sequence, held.edited.get(uid, added.sequence))
        held.mention([uid])

    async def _plan_channels(self, names: list[Name]) -> bool:
        """Store the plans for the receivers of these channels. Return False if a partition did not
        answer. The channels that need this partition wait for the next round. `pages` has the
        position of the next page of members for each unfinished channel."""
        pages = dict.fromkeys(names, "")
        failed: set[Name] = set()
        while pages:
            receivers = await asyncio.gather(*(self._receivers(*one) for one in pages.items()))
            spans: dict[str, list[ReminderSpan]] = {}
            asked, pages = pages, {}
            for name, page in zip(asked, receivers, strict=True):
                if page is None:
                    failed.add(name)
                    continue
                held, (uids, after) = self._held[name], page
                for uid in uids:
                    if first := held.first_for(uid):
                        spans.setdefault(uid, []).append(ReminderSpan(*name, first, held.last, 0))
                if after:
                    pages[name] = after
            for uid in await self._plan_users(spans):
                failed.update((one.channel_type, one.channel_id) for one in spans[uid])
        for name in names:
            if name not in failed:
                del self._held[name]
        return not failed

    async def _receivers(self, name: Name, after: str) -> tuple[list[str], str] | None:
        """Return a page of the users who may need a reminder of a channel, and the `after` of the
        next page ("" at the end). Return None if the read fails.

        These are the users in the channel's id, and its members. Above `members_max` members, only
        mentioned users count, unless everybody is mentioned.
        """
        held, named = self._held[name], [] if after else list(named_in(*name))
        if name[0] in _WITHOUT_MEMBERS:
            return named, ""
        limit = REMINDER_ITEMS_MAX if held.mentions_all else self._reads.members_max + 1
        query = MembersQuery(*members_channel(*name), after, limit, may_be_short=True)
        page = await self._reads.try_read(query)
        if page is None:
            return None
        if page.count > self._reads.members_max and not held.mentions_all:
            return list(dict.fromkeys([*named, *filter(_may_be_uid, held.mentioned)])), ""
        return list(dict.fromkeys([*named, *page.uids])), page.next_after

    async def _plan_users(self, spans: dict[str, list[ReminderSpan]]) -> list[str]:
        """Check which of these spans of new messages each user has not read, and add those to the
        user's plan. Return the users for whom this has failed."""
        found, silent = await self._reads.found(spans)
        missing = [(uid, *one) for uid, one in found.items() if one[1]]
        for start in range(0, len(missing), REMINDER_ITEMS_MAX):
            some = missing[start : start + REMINDER_ITEMS_MAX]
            stored = await asyncio.gather(*(self._store(*one) for one in some))
            silent += [one[0] for one, is_stored in zip(some, stored, strict=True) if not is_stored]
        return silent

    async def _store(self, uid: str, plan: Plan, found: list[plans.Found]) -> bool:
        """Add the conversations with unread messages to a user's stored plan. Return False if the
        partition does not answer."""
        now_ms, after_ms = self._tools.wall_ms(), self._reads.after_ms
        try:
            args = found, now_ms, after_ms, await self._reads.may_be_large(uid)
            stored = await self._reads.change(uid, plan, lambda old: plans.with_waiting(old, *args))
        except Unanswered:
            return False
        self._tools.port.count("reminders_skipped", plans.skipped_count(stored, found))
        return True


def _may_be_uid(text: str) -> bool:
    """Return True if `text` is short enough for a uid. A payload can mention any text, but a query
    takes only uids."""
    return len(text.encode()) <= UID_BYTES_MAX
