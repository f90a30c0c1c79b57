"""Answers the queries about profiles."""

from __future__ import annotations

from typing import Final

from zmqim.chat.codes import ChannelType
from zmqim.chat.features.owners.deleted import is_deleted_account
from zmqim.chat.features.profiles.model import (
    ConsentQuery,
    Profile,
    ProfileRow,
    Profiles,
    ProfilesQuery,
    Unwilling,
)
from zmqim.chat.features.profiles.rows import profile_row_of
from zmqim.chat.machine.rows.keys import ALLOW_TAG, DENY_TAG
from zmqim.chat.machine.rules import QueryRules
from zmqim.chat.machine.tables import Tables

_PERSON: Final = int(ChannelType.PERSON)


def _profiles(state: Tables, query: ProfilesQuery, hlc: int) -> Profiles:
    """Return the profile of each user of the query. With `names_only`, leave out all other
    fields."""
    rows = [profile_row_of(state, uid) for uid in query.uids]
    if query.names_only:
        return Profiles([ProfileRow(Profile(row.profile.name)) for row in rows])
    nameless = [uid for uid, row in zip(query.uids, rows, strict=True) if not row.profile.name]
    return Profiles(rows, tuple([uid for uid in nameless if is_deleted_account(state, uid)]))


def _is_willing(state: Tables, query: ConsentQuery, uid: str) -> bool:
    """Return True if `uid` is not banned, and would accept a first message from the asking user.

    The deny list of `uid` decides first. Then an entry on a non-empty allow list decides, and a
    removed entry rejects. Otherwise the asking user is a stranger, whom `friends_only` or the
    setting `allow_stranger` can reject.
    """
    user, lists = state.users.find(uid), state.heads.find(_PERSON, uid)
    if (user is not None and user.ban) or state.sets.holds(DENY_TAG, lists, query.uid):
        return False
    friendship = state.sets.get(ALLOW_TAG, lists, query.uid)
    if friendship is not None and lists.head.allow_count:
        return friendship.present
    return not query.friends_only and (user is None or user.allow_stranger)


def _unwilling(state: Tables, query: ConsentQuery, hlc: int) -> Unwilling:
    """Return the users whom the asking user may not add to a group."""
    return Unwilling([uid for uid in query.uids if not _is_willing(state, query, uid)])


ANSWERS: Final[QueryRules] = {ProfilesQuery: _profiles, ConsentQuery: _unwilling}
