"""Rules of bans and login tokens."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from zmqim.chat.codes import Reason
from zmqim.chat.features.partition.model import Rejected
from zmqim.chat.features.users.model import (
    LOGOUT,
    ClearToken,
    LogOut,
    SetToken,
    SetUser,
    UserQuery,
    UserRow,
)
from zmqim.chat.features.users.rows import EVERY_FLAG, is_flag
from zmqim.chat.machine.rules import Change, Rules
from zmqim.chat.machine.tables import Tables
from zmqim.ids import HLC_COUNTER_BITS

_BAD_FLAG: Final = Rejected(Reason.NOT_ALLOWED, "the device_flag is negative or too large")


def _set_token(state: Tables, operation: SetToken) -> Change | Rejected:
    user = state.users.find(operation.uid)
    if user is not None and user.ban:
        return Rejected(Reason.BANNED, "the user is banned")
    if not is_flag(operation.device_flag):
        return _BAD_FLAG
    return Change(state.users.set_token(state.applied.index, operation))


def _clear_token(state: Tables, operation: ClearToken) -> Change | Rejected:
    if operation.device_flag != EVERY_FLAG and not is_flag(operation.device_flag):
        return _BAD_FLAG
    return Change(state.users.clear_token(state.applied.index, operation))


def _log_out(state: Tables, operation: LogOut) -> Change | Rejected:
    uid, flag = operation.uid, operation.device_flag
    outcome = _clear_token(state, ClearToken(uid, flag))
    if not isinstance(outcome, Rejected):
        ms = state.applied.hlc >> HLC_COUNTER_BITS
        state.rows.put(LOGOUT, (uid, flag + 1), ms.to_bytes(8, "big"))
    return outcome


def _logout_ms(state: Tables, uid: str, flag: int) -> int:
    return int.from_bytes(state.rows.get(LOGOUT, (uid, flag + 1)) or b"", "big")


def _set_user(state: Tables, operation: SetUser) -> Change:
    return Change(state.users.set_bans(state.applied.index, operation))


def _user(state: Tables, query: UserQuery, hlc: int) -> UserRow:
    uid, flag = query.uid, query.device_flag
    row = state.users.row(uid, flag)
    owner = state.owners.owner(uid)
    if owner.number:
        row = replace(row, owner=owner.number, owned_from=owner.stamps)
    logout_ms = _logout_ms(state, uid, EVERY_FLAG)
    if is_flag(flag):
        logout_ms = max(logout_ms, _logout_ms(state, uid, flag))
    return replace(row, logout_ms=logout_ms) if logout_ms else row


RULES: Final[Rules] = Rules(
    operations={
        SetToken: _set_token,
        ClearToken: _clear_token,
        LogOut: _log_out,
        SetUser: _set_user,
    },
    queries={UserQuery: _user},
)
