"""Reads the profiles of many users, with one request for each storage."""

from __future__ import annotations

from collections.abc import Iterable

from zmqim.chat.channels import route_key_of_user
from zmqim.chat.features.profiles.model import NAMED_UIDS_MAX, Profile, Profiles, ProfilesQuery
from zmqim.gateway.partitions.grouping import portions
from zmqim.http_api.calls.problems import Problem
from zmqim.http_api.partitions.bundles import RoutedQuery, read_bundled
from zmqim.http_api.partitions.caller import Caller
from zmqim.ring.partitions import partition_of


async def profiles_of(
    caller: Caller, uids: Iterable[str], *, may_lack: bool = False
) -> dict[str, Profile]:
    """Return the profile of each uid. If a partition does not answer, raise `Problem`, or with
    `may_lack` leave its users out."""
    count = caller.partition_count
    parts = portions(dict.fromkeys(uids), route_key_of_user, count, NAMED_UIDS_MAX)
    queries = [
        RoutedQuery(partition_of(key, count), key, ProfilesQuery(part)) for key, part in parts
    ]
    found: dict[str, Profile] = {}
    for (_, part), page in zip(parts, await read_bundled(caller, queries, Profiles), strict=True):
        if not isinstance(page, Problem):
            found.update(zip(part, [row.profile for row in page.rows], strict=True))
        elif not may_lack:
            raise Problem(503, "unavailable", "some names could not be read", hint="try again")
    return found
