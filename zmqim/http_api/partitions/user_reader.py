"""Reads other users: their profiles, and whether they accept messages from a sender."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import Final

from zmqim.chat.channels import addressee_of
from zmqim.chat.codes import Stranger
from zmqim.chat.features.profiles.model import (
    DELETED_PROFILE,
    NAMED_UIDS_MAX,
    Profile,
    Profiles,
    ProfilesQuery,
)
from zmqim.chat.features.users.model import UserQuery, UserRow
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.private_profiles import shown_profiles
from zmqim.ids import Channel

USERS_AT_ONCE_MAX: Final = 2
"""Maximum number of users' rows that an HTTP request reads at a time, because each takes a query of
its own. When reached: the others wait."""


async def rows_of_users(caller: Caller, uids: list[str]) -> list[UserRow]:
    """Return the row of each user, in the order of `uids`."""
    rows: list[UserRow] = []
    for start in range(0, len(uids), USERS_AT_ONCE_MAX):
        some = uids[start : start + USERS_AT_ONCE_MAX]
        rows += await caller.read_all([UserQuery(uid, 0) for uid in some])
    return rows


async def profiles_of(
    caller: Caller, uids: Iterable[str], *, met: Collection[str] = ()
) -> dict[str, Profile]:
    """Return the profile of each uid, as the caller may see it. `met` lists people whom the handler
    has just found in a channel of its user, so their profiles need no check. Raise `ApiProblem` if
    a partition does not answer."""
    stored = await stored_profiles(caller, uids)
    others = {uid: one for uid, one in stored.items() if uid not in met}
    return stored | await as_shown(caller, others)


async def stored_profiles(caller: Caller, uids: Iterable[str]) -> dict[str, Profile]:
    """Return the profile of each uid without any privacy check. Never send these profiles to a
    user."""
    queries = profile_queries(caller, uids)
    pages = await caller.read_each(queries)
    if any(isinstance(page, ApiProblem) for page in pages):
        raise _unread_names()
    return profiles_in(queries, pages)


async def stored_names(caller: Caller, uids: Iterable[str]) -> dict[str, str]:
    """Return the name of each uid, as `stored_profiles` does, with less traffic."""
    queries = [ProfilesQuery(one.uids, names_only=True) for one in profile_queries(caller, uids)]
    profiles = profiles_in(queries, await caller.read_all(queries))
    return {uid: profile.name for uid, profile in profiles.items()}


async def as_shown(caller: Caller, profiles: dict[str, Profile]) -> dict[str, Profile]:
    """Return all profiles as the caller may see them: a private profile that the caller may not see
    is empty. Raise `ApiProblem` if a partition that could decide this does not answer."""
    shown = await shown_profiles(caller, profiles)
    if len(shown) < len(profiles):
        raise _unread_names()
    return shown


def _unread_names() -> ApiProblem:
    return ApiProblem(503, "unavailable", "some names could not be read", hint="try again")


def profile_queries(caller: Caller, uids: Iterable[str]) -> list[ProfilesQuery]:
    """Return the queries for the profiles of these users."""
    return [ProfilesQuery(part) for part in caller.split_users(dict.fromkeys(uids), NAMED_UIDS_MAX)]


def profiles_in(queries: list[ProfilesQuery], pages: Iterable[object]) -> dict[str, Profile]:
    """Return the profiles by uid, without the users whose partition has not answered."""
    found: dict[str, Profile] = {}
    for query, page in zip(queries, pages, strict=True):
        if isinstance(page, Profiles):
            found.update(zip(query.uids, [row.profile for row in page.rows], strict=True))
            found.update(dict.fromkeys(page.deleted, DELETED_PROFILE))
    return found


async def addressee_in(caller: Caller, channel: Channel, sender: str) -> UserRow | None:
    """Return the row of the channel's addressee, whose `welcome` says whether it accepts or blocks
    the sender. The addressee is the one other user whose uid is part of the channel's id, as in an
    agent channel. Return None if there is none. A direct chat has none, because it stores its
    users' blocks itself."""
    uid = addressee_of(channel[0], channel[1], sender)
    return await caller.read(UserQuery(uid, 0, sender)) if uid else None


def takes_no_messages(caller: Caller, receiver: UserRow) -> bool:
    """Return True if users cannot write to this receiver, because its account is deleted."""
    return receiver.is_deleted and caller.topology.behaviours.deleted_accounts_refuse


async def is_blocked_in(caller: Caller, channel: Channel, sender: str) -> bool:
    """Return True if the one other user whose uid is part of the channel's id, as in an agent
    channel, has blocked the sender. System uids cannot be blocked. A direct chat gives False,
    because it enforces its users' blocks itself."""
    addressee = await addressee_in(caller, channel, sender)
    is_blocked = addressee is not None and addressee.welcome == Stranger.BLOCKED
    return is_blocked and sender not in caller.system_uids
