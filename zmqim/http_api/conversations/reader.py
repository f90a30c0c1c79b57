"""Adds the latest state of each channel (its *head*) to a user's conversation rows. All endpoints
that list conversations use this module.

A row does not prove membership: a backend or an import can give a row to anybody, and a removal
reaches the row late. So the channel's partition also sends a *card*, which has the person's role. A
channel is *dead* if an erasure has left nothing of it that the user can see.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, cast

from msgspec.structs import replace

from zmqim import limits
from zmqim.chat.channels import named_in
from zmqim.chat.codes import ChannelType
from zmqim.chat.encoding import encode
from zmqim.chat.features.conversations.model import ConversationRow
from zmqim.chat.features.profiles.model import Profile, Profiles
from zmqim.chat.queries import (
    HeadsQuery,
    HeadWanted,
)
from zmqim.chat.reading.streams import WITH_SNAPSHOTS
from zmqim.chat.results import (
    PackedHeads,
    decode_head,
)
from zmqim.chat.views.conversation_list import (
    head_wanted,
)
from zmqim.gateway.partitions.client import Read
from zmqim.http_api.calls import answer_budget
from zmqim.http_api.calls.answer_budget import AnswerBudget, AnswerTooLarge
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.conversations import tidying
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.channel_reader import pages_of
from zmqim.http_api.partitions.user_reader import profile_queries, profiles_in

RECENTS_ASKED_MAX = 20_000
"""Maximum number of `recents` per response, shared among all conversations that the request reads,
including unchanged ones. When reached: each conversation gets fewer, but at least one.
Topic: conversations."""
FEWER: Final = 4
"""Divisor of the number of messages per channel, after a response was too large."""
_NEVER = 1 << 63
_GROUP: Final = int(ChannelType.GROUP)
_EMPTY_VIEW_BYTES: Final = 64
"""No encoded `HeadView` of a dead channel is longer."""


class ConversationReader:
    """Reads the channels of one person's list during one request."""

    def __init__(
        self, caller: Caller, uid: str, *, with_cards: bool = False, past_removal: bool = False
    ) -> None:
        """With cards, the reader checks the membership for a backend too. With `past_removal`, a
        removed member also sees the messages after the removal."""
        self.watermark = _NEVER
        """The lowest watermark (see `directory`) of the partitions that have answered."""
        self.profiles: dict[str, Profile] = {}
        """The profiles of the `peers` whose partitions have answered."""
        self._caller = caller
        self._uid = uid
        self._with_cards = with_cards
        self._past_removal = past_removal

    async def read(
        self,
        rows: list[ConversationRow],
        messages: int,
        *,
        streams: int = WITH_SNAPSHOTS,
        since: int = 0,
        may_omit: bool = False,
        peers: Sequence[str] = (),
    ) -> list[bytes | None]:
        """Return an encoded `HeadView` for each row, or None if its partition does not answer. If a
        user is no member of a channel, replace its row in `rows` with one that is not `present`.

        `streams` says how much of streamed messages to include. A channel without a change from the
        timestamp `since` on can get an empty view. The profiles of `peers` go to `self.profiles`.
        If the newest `messages` of all channels do not fit into a response, read fewer. If one
        message each does not fit, raise `AnswerTooLarge`, or with `may_omit` leave out large ones.
        """
        caller = self._caller
        query = HeadsQuery(self._uid, [], past_removal=self._past_removal)
        query = await caller.viewer.for_list(query, caller)
        messages = recents_of_each(messages, len(rows))
        while True:
            wanted = [
                head_wanted(row, messages, streams, since)
                async for some in caller.shared.slices.of(rows, limits.CONVERSATIONS_PAGE_MAX)
                for row in some
            ]
            try:
                return await self._read_views(rows, wanted, query, peers)
            except AnswerTooLarge:
                if messages > 1:
                    messages = max(1, messages // FEWER)
                elif may_omit and not query.bytes_each:
                    # Each channel gets an equal share of half the size limit, so that one sender
                    # cannot crowd out the others.
                    share = answer_budget.ANSWER_BYTES_MAX // 2 // len(rows)
                    query = replace(query, bytes_each=max(share, 1))
                else:
                    raise

    async def _read_views(
        self,
        rows: list[ConversationRow],
        wanted: list[HeadWanted],
        query: HeadsQuery,
        peers: Sequence[str],
    ) -> list[bytes | None]:
        """Read the head of each row once, as `wanted` specifies, with `query` as the template.
        Return the encoded heads, with None where a partition does not answer.

        Clear `present` in each row whose card shows no role. Also read the profiles of `peers`, and
        delete dead conversations if there are many.
        """
        caller, budget = self._caller, AnswerBudget()
        of_peers = profile_queries(caller, peers)

        def query_for(some: list[HeadWanted]) -> Read[PackedHeads | Profiles]:
            partition = caller.shared.partition_of_channel(some[0].channel_type, some[0].channel_id)
            heads = replace(query, channels=some, with_cards=self._needs_cards(some))
            return heads.packed(partition)

        async def read_round(parts: list[list[HeadWanted]]) -> list[PackedHeads | ApiProblem]:
            queries = [query_for(some) for some in parts]
            queries += of_peers
            pages = await caller.read_each(queries, budget)
            self.profiles |= profiles_in(of_peers, pages[len(parts) :])
            of_peers.clear()
            return cast("list[PackedHeads | ApiProblem]", pages[: len(parts)])

        dead: list[tuple[int, str]] = []
        views: list[bytes | None] = [None] * len(rows)
        may_have_cards = self._with_cards or caller.user is not None
        async for numbers, page in pages_of(caller, wanted, read_round):
            if isinstance(page, ApiProblem):
                continue
            self.watermark = min(self.watermark, page.promise)
            for number, packed in zip(numbers, page.heads, strict=False):
                view = bytes(packed)
                if may_have_cards and (card := (head := decode_head(view)).card):
                    if not card.role:
                        rows[number] = replace(rows[number], present=False)
                    if card.profile and not self._with_cards:
                        # The profile of a group must not use up the size limit for messages.
                        view = encode(replace(head, card=None))
                        budget.used -= len(packed) - len(view)
                views[number] = view
                if len(view) <= _EMPTY_VIEW_BYTES and _is_dead(self._uid, wanted[number], view):
                    dead.append((rows[number].channel_type, rows[number].channel_id))
        if len(dead) >= tidying.DEAD_ROWS_MAX:
            await tidying.drop_dead(caller, dead)
        return views

    def _needs_cards(self, channels: list[HeadWanted]) -> bool:
        """Return True if the read needs cards. For a user, it does unless each channel's id
        contains the uid, which proves membership."""
        if self._with_cards or self._caller.user is None:
            return self._with_cards
        return any(self._uid not in named_in(one.channel_type, one.channel_id) for one in channels)


def complete(views: list[bytes | None]) -> list[bytes]:
    """Return the encoded heads, or raise a 503 error if one is None because its partition did not
    answer. This is for responses that have no field `unresolved` to list such channels."""
    found = [view for view in views if view is not None]
    if len(found) < len(views):
        msg = f"{len(views) - len(found)} of {len(views)} channels could not be read"
        raise ApiProblem(503, "unavailable", msg, hint="try again")
    return found


def recents_of_each(wanted: int, channels: int) -> int:
    """Return the number of newest messages that each of `channels` channels may have in a response:
    `wanted`, or fewer to keep the total within RECENTS_ASKED_MAX. The limit leaves at least one."""
    return min(wanted, max(1, RECENTS_ASKED_MAX // max(1, channels)))


def _is_dead(uid: str, wanted: HeadWanted, view: bytes) -> bool:
    """Return True if the encoded head `view` shows that the channel is dead for `uid`. Direct chats
    and groups (types 1 and 2) never are."""
    kind, name = wanted.channel_type, wanted.channel_id
    if kind <= _GROUP:  # A sync has thousands of these, each with an empty view.
        return False
    return tidying.may_be_dead(uid, kind, name) and decode_head(view).is_removed
