"""Rules of profiles and blocks."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.codes import ChannelType, ListAction, ListName
from zmqim.chat.encoding import encode
from zmqim.chat.features.announcements.model import USER_UPDATED, announcement
from zmqim.chat.features.files.avatars import choose_avatar
from zmqim.chat.features.members.apply import change_list
from zmqim.chat.features.members.model import ChangeList
from zmqim.chat.features.partition.model import Derived, Rejected
from zmqim.chat.features.profiles.model import (
    ACCEPTED,
    BLOCKED_MAX,
    PROFILE,
    Block,
    ConsentQuery,
    Decision,
    ProfileRow,
    Profiles,
    ProfilesQuery,
    SetProfile,
    Unwilling,
)
from zmqim.chat.machine.rows.keys import ALLOW_TAG, DENY_TAG
from zmqim.chat.machine.rules import Change, Rules
from zmqim.chat.machine.tables import Tables

_PERSON: Final = int(ChannelType.PERSON)
_NO_ROW: Final = ProfileRow()
_decode: Final = msgspec.msgpack.Decoder(ProfileRow).decode


def _row(state: Tables, uid: str) -> ProfileRow:
    body = state.rows.get(PROFILE, (uid,))
    return _NO_ROW if body is None else _decode(body)


def user_event(
    state: Tables, uid: str, kind: str, uids: list[str], more: dict[str, object] | None = None
) -> Derived:
    """Return the event `user.updated` for the devices of `uid`, with `more` fields."""
    body: dict[str, object] = {
        "kind": kind,
        "uid": uid,
        "uids": uids,
        "version": state.applied.index,
        **(more or {}),
    }
    return announcement(_PERSON, f"{uid}@{uid}", uid, USER_UPDATED, body)


def _set_profile(state: Tables, change: SetProfile) -> Change | Decision:
    old = _row(state, change.uid)
    new = ProfileRow(change.patch.applied_to(old.profile), not change.is_from_login)
    if new == old or (change.is_from_login and old.is_chosen):
        return ACCEPTED
    state.rows.put(PROFILE, (change.uid,), encode(new))
    choose_avatar(state, _PERSON, change.uid, new.profile.avatar)
    state.shown_change = state.applied.index
    return Change(None, [user_event(state, change.uid, "profile", [])], ACCEPTED)


def _block(state: Tables, block: Block) -> Change | Decision:
    uid = block.channel_id
    lists = state.heads.find(_PERSON, uid)
    named = dict.fromkeys(block.uids)
    uids = [one for one in named if state.sets.holds(DENY_TAG, lists, one) != block.on]
    if not uids or block.channel_type != _PERSON:
        return ACCEPTED
    if block.on and lists.head.deny_count + len(uids) > BLOCKED_MAX:
        return Decision("too_many_blocked", f"a user can block at most {BLOCKED_MAX} people")
    action = ListAction.ADD if block.on else ListAction.REMOVE
    made = change_list(state, ChangeList(_PERSON, uid, int(ListName.DENY), int(action), uids))
    assert not isinstance(made, Rejected), "each partition serves person channels"
    event = user_event(state, uid, "block" if block.on else "unblock", uids)
    return Change(None, [*made.derived, event], ACCEPTED)


def _profiles(state: Tables, query: ProfilesQuery, hlc: int) -> Profiles:
    return Profiles([_row(state, uid) for uid in query.uids])


def _is_willing(state: Tables, query: ConsentQuery, uid: str) -> bool:
    """Return True if `uid` is not banned, and would accept a first message from the asking user."""
    user, lists = state.users.find(uid), state.heads.find(_PERSON, uid)
    if (user is not None and user.ban) or state.sets.holds(DENY_TAG, lists, query.uid):
        return False
    friendship = state.sets.get(ALLOW_TAG, lists, query.uid)
    if friendship is not None and lists.head.allow_count:
        return friendship.present
    return not query.friends_only and (user is None or user.allow_stranger)


def _unwilling(state: Tables, query: ConsentQuery, hlc: int) -> Unwilling:
    return Unwilling([uid for uid in query.uids if not _is_willing(state, query, uid)])


RULES: Final[Rules] = Rules(
    operations={SetProfile: _set_profile, Block: _block},
    queries={ProfilesQuery: _profiles, ConsentQuery: _unwilling},
)
