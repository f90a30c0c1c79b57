"""Applies `private_profiles` of `[me]`, and tenants. Each profile that a user gets passes
`shown_profiles`.

No row says who knows whom, because a group of 10,000 members would need 100 million such rows. So
each request asks the user's channels: first the direct chats, and then the groups.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Mapping
from typing import Final

from zmqim.chat.channels import named_in, person_channel_id
from zmqim.chat.codes import ChannelType
from zmqim.chat.features.contacts.model import ContactsQuery
from zmqim.chat.features.conversations.model import ConversationRow, ConversationsQuery
from zmqim.chat.features.profiles.model import DELETED_PROFILE, NAMED_UIDS_MAX, NO_PROFILE, Profile
from zmqim.chat.roles import GROUP_TYPE
from zmqim.gateway.budgets.prices import ROW_WORK
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.partitions.batches import slices
from zmqim.http_api.partitions.caller import Caller
from zmqim.ids import Channel
from zmqim.limits import CONVERSATIONS_PAGE_MAX, HEADS_PER_QUERY_MAX

SEARCHED_CONVERSATIONS_MAX = 10_000
"""Maximum number of a user's conversations among which a request looks for shared groups, with
`private_profiles`. When reached: the people of further groups have empty profiles.
Topic: groups."""
GROUP_SEARCH_ROWS_MAX = 50_000
"""Maximum number of stored rows that a request reads to find shared groups, with
`private_profiles`. When reached: the people of the other groups have empty profiles. Topic: groups.

The request begins with the groups that the user has read last.
"""
_QUERIES_PER_TRIP: Final = 32
_PERSON: Final = int(ChannelType.PERSON)
_NO_GROUPS: Final = (_PERSON, int(ChannelType.TEMPORARY))


async def shown_profiles(
    caller: Caller, profiles: Mapping[str, Profile], chats: Iterable[Channel] | None = None
) -> dict[str, Profile]:
    """Return the profiles as the caller sees them: empty for people of another tenant, and for
    those who share no channel with the user. Leave a person out if a partition that does not answer
    may have the shared channel.

    With `chats`, only these direct chats count. A deleted account shows as such to those who could
    see its profile through a direct chat.
    """
    tenants = caller.tenants
    profiles = {
        uid: one if tenants.allows((caller.uid, uid)) else NO_PROFILE
        for uid, one in profiles.items()
    }
    if caller.user is None or not caller.topology.me.private_profiles:
        return dict(profiles)
    others = {uid for uid, one in profiles.items() if one != NO_PROFILE} - {caller.uid}
    deleted = {uid for uid in others if profiles[uid] is DELETED_PROFILE}
    search = _Search(caller, others - deleted)
    if chats is not None:
        await search.in_chats(chats)
    else:
        await search.in_chats(_direct_chats(caller, search.strangers))
        await search.in_groups()
    if deleted:
        search.strangers |= deleted
        await search.in_chats(_direct_chats(caller, deleted), of_deleted=True)
    if search.has_failed:
        return {uid: one for uid, one in profiles.items() if uid not in search.strangers}
    return {**profiles, **dict.fromkeys(search.strangers, NO_PROFILE)}


async def shown_members(caller: Caller, channel: Channel, uids: Iterable[str]) -> set[str]:
    """Return those of a channel's members whose profiles this channel makes visible to the caller.
    Users whose uid is part of the channel's id do not count. If profiles need their owner's
    consent, a group's partition is asked which members have given it."""
    # Anybody can open a direct chat with any uid, so that proves nothing.
    members = set(uids) - set(named_in(*channel))
    if channel[0] != GROUP_TYPE or not _needs_consent(caller):
        return members
    parts = slices(sorted(members - {caller.uid}), NAMED_UIDS_MAX)
    queries = [ContactsQuery(caller.uid, [channel], one, False, True) for one in parts if one]
    found = await caller.read_all(queries)
    return {uid for one in found for uid in one.uids} | (members & {caller.uid})


def _direct_chats(caller: Caller, uids: Iterable[str]) -> list[Channel]:
    return [(_PERSON, person_channel_id(caller.uid, uid)) for uid in uids]


def _needs_consent(caller: Caller) -> bool:
    """Return True if sharing a channel is not enough to see a profile, because its owner must have
    acted there (`owners_open_profiles`)."""
    topology = caller.topology
    is_private = caller.user is not None and topology.me.private_profiles
    return is_private and topology.behaviours.owners_open_profiles


class _Search:
    """Looks for people in the channels of the calling user."""

    def __init__(self, caller: Caller, uids: set[str]) -> None:
        self.strangers = set(uids)
        """The people who were in no channel so far."""
        self.has_failed = False
        self._caller = caller
        self._rows = 0

    async def in_chats(self, chats: Iterable[Channel], *, of_deleted: bool = False) -> None:
        """Remove from `strangers`, the people not found so far, those whose profiles these direct
        chats make visible."""
        parts = self._caller.split_channels(chats, HEADS_PER_QUERY_MAX)
        while parts and self.strangers:
            parts = await self._ask(parts, [], of_deleted=of_deleted)

    async def in_groups(self) -> None:
        """Remove from `strangers`, the people not found so far, those found in the user's groups.
        Stop after GROUP_SEARCH_ROWS_MAX rows."""
        if not self.strangers:
            return
        parts = deque(self._caller.split_channels(await self._groups(), HEADS_PER_QUERY_MAX))
        while parts and self.strangers and self._rows < GROUP_SEARCH_ROWS_MAX:
            some = [parts.popleft() for _ in range(min(len(parts), _QUERIES_PER_TRIP))]
            rows_before = self._rows
            portions = slices(sorted(self.strangers), NAMED_UIDS_MAX)
            left = [await self._ask(some, uids) for uids in portions]
            # The answers for several portions can end at different channels.
            channels = dict.fromkeys(one for each in left for part in each for one in part)
            parts += self._caller.split_channels(channels, HEADS_PER_QUERY_MAX)
            await self._caller.pause((self._rows - rows_before) * ROW_WORK)

    async def _groups(self) -> list[Channel]:
        """Return the user's groups, with the last read first: that group is on the screen."""
        rows: list[ConversationRow] = []
        uid, after = self._caller.uid, b""
        for _ in range(0, SEARCHED_CONVERSATIONS_MAX, CONVERSATIONS_PAGE_MAX):
            query = ConversationsQuery(uid, after, CONVERSATIONS_PAGE_MAX, skips_parked=True)
            page = await self._caller.read(query)
            rows += [one for one in page.rows if one.present and one.channel_type not in _NO_GROUPS]
            if not (after := page.next):
                break
        rows.sort(key=lambda one: one.hlc, reverse=True)
        return [(one.channel_type, one.channel_id) for one in rows]

    async def _ask(
        self, parts: list[list[Channel]], uids: list[str], *, of_deleted: bool = False
    ) -> list[list[Channel]]:
        """Ask the partitions which of `uids` their channels make visible, and remove those from
        `strangers`, the people not found so far. `parts` has one list of channels per query, and
        direct chats need no `uids`. Return the channels that the answers have not covered yet."""
        caller, left = self._caller, []
        rules = caller.chat.friends_only, _needs_consent(caller), of_deleted
        queries = [ContactsQuery(caller.uid, one, uids, *rules) for one in parts]
        for part, found in zip(parts, await caller.read_each(queries), strict=True):
            if isinstance(found, ApiProblem):
                self.has_failed = True
                continue
            self.strangers.difference_update(found.uids)
            self._rows += found.work
            if found.channel_count < len(part):
                left.append(part[found.channel_count :])
        return left
