"""Answers the query about a user."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from zmqim.chat.features.messages.addressees import welcome_of
from zmqim.chat.features.owners.deleted import is_deleted_account
from zmqim.chat.features.users.endings import endings_of, time_of_logout
from zmqim.chat.features.users.model import (
    ANY_LOGOUT,
    UserQuery,
    UserRow,
)
from zmqim.chat.features.users.rows import EVERY_FLAG, is_flag
from zmqim.chat.machine.rules import QueryRules
from zmqim.chat.machine.tables import Tables


def _user(state: Tables, query: UserQuery, hlc: int) -> UserRow:
    """Return all that a login needs: bans, token, last logouts, and the number of the uid's last
    erasure.

    `logout_ms` is the later of two logouts: that of this device flag, and that of all flags. Their
    rows are keyed by the flag plus 1. `endings` counts the changes that have ended the user's
    sessions. With `query.sender`, also say whether the user accepts a first message from this
    sender.
    """
    uid, flag = query.uid, query.device_flag
    row = state.users.row(uid, flag)
    owner = state.owners.owner(uid)
    if owner.number:
        row = replace(row, owner=owner.number, owned_from=owner.stamps)
    if any_logout_ms := time_of_logout(state, uid, ANY_LOGOUT):
        flags = [EVERY_FLAG, flag] if is_flag(flag) else [EVERY_FLAG]
        logout_ms = max([time_of_logout(state, uid, one + 1) for one in flags])
        row = replace(row, logout_ms=logout_ms, any_logout_ms=any_logout_ms)
    if query.sender:
        row = replace(row, welcome=int(welcome_of(state, uid, query.sender)))
    if query.with_log_version:
        row = replace(row, log_version=state.version.number)
    endings = endings_of(state, uid, flag)
    if endings and not row.version:
        # Without a version, a late notice of a past logout would close the next session.
        row = replace(row, version=state.applied.index)
    return replace(row, endings=endings, is_deleted=is_deleted_account(state, uid))


ANSWERS: Final[QueryRules] = {UserQuery: _user}
