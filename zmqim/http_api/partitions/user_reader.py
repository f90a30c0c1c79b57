"""Reads other users: their profiles, and their answers to a sender."""

from __future__ import annotations

from collections.abc import Iterable

from zmqim.chat.channels import addressee_of, route_key_of_user
from zmqim.chat.codes import Stranger
from zmqim.chat.features.profiles.model import NAMED_UIDS_MAX, Profile, Profiles, ProfilesQuery
from zmqim.chat.features.users.model import UserQuery, UserRow
from zmqim.gateway.partitions.grouping import portions
from zmqim.http_api.calls.problems import Problem
from zmqim.http_api.partitions.bundles import ProfileReads, RoutedQuery, read_bundled
from zmqim.http_api.partitions.caller import Caller
from zmqim.ids import Channel
from zmqim.ring.partitions import partition_of


async def profiles_of(caller: Caller, uids: Iterable[str]) -> dict[str, Profile]:
    """Return the profile of each uid. Raise `Problem` if a partition does not answer."""
    reads = profile_reads(caller, uids)
    reads.pages = await read_bundled(caller, reads.queries, Profiles)
    if any(isinstance(page, Problem) for page in reads.pages):
        raise Problem(503, "unavailable", "some names could not be read", hint="try again")
    return profiles_in(reads)


def profile_reads(caller: Caller, uids: Iterable[str]) -> ProfileReads:
    """Return the queries for the profiles of these users."""
    count = caller.partition_count
    parts = portions(dict.fromkeys(uids), route_key_of_user, count, NAMED_UIDS_MAX)
    return ProfileReads(
        [RoutedQuery(partition_of(key, count), key, ProfilesQuery(part)) for key, part in parts]
    )


def profiles_in(reads: ProfileReads) -> dict[str, Profile]:
    """Return the profiles by uid, without the users whose partition has not answered."""
    found: dict[str, Profile] = {}
    for (_, _, query), page in zip(reads.queries, reads.pages, strict=True):
        if isinstance(query, ProfilesQuery) and isinstance(page, Profiles):
            found.update(zip(query.uids, [row.profile for row in page.rows], strict=True))
    return found


async def welcome_in(caller: Caller, channel: Channel, sender: str) -> int:
    """Return the `Stranger` with which the channel's addressee answers the sender, or 0."""
    uid = addressee_of(channel[0], channel[1], sender)
    if not uid:
        return 0
    return (await caller.read(route_key_of_user(uid), UserQuery(uid, 0, sender), UserRow)).welcome


async def is_blocked_in(caller: Caller, channel: Channel, sender: str) -> bool:
    """Return True if the channel's addressee has blocked the sender."""
    is_blocked = await welcome_in(caller, channel, sender) == Stranger.BLOCKED
    return is_blocked and sender not in caller.port.system_uids
