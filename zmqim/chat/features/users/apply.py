"""Rules of bans and login tokens."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from zmqim.chat.codes import Reason
from zmqim.chat.features.devices.rows import end_devices
from zmqim.chat.features.messages.addressees import welcome_of
from zmqim.chat.features.partition.model import Rejected
from zmqim.chat.features.users.endings import count_ending, endings_of
from zmqim.chat.features.users.model import (
    ANY_LOGOUT,
    LOGOUT,
    NEWEST_JWT,
    AddUser,
    ClearToken,
    LogOut,
    NoteJwt,
    SetToken,
    SetUser,
    UserQuery,
    UserRow,
)
from zmqim.chat.features.users.rows import EVERY_FLAG, is_flag
from zmqim.chat.machine.rules import Change, Rules
from zmqim.chat.machine.tables import Tables
from zmqim.ids import ERA_MS, HLC_COUNTER_BITS, ms_of
from zmqim.releases import V0_5

_BAD_FLAG: Final = Rejected(Reason.NOT_ALLOWED, "the device_flag is negative or too large")


def _set_token(state: Tables, operation: SetToken) -> Change | Rejected:
    user = state.users.find(operation.uid)
    if user is not None and user.ban:
        return Rejected(Reason.BANNED, "the user is banned")
    if not is_flag(operation.device_flag):
        return _BAD_FLAG
    notice = state.users.set_token(state.applied.index, operation)
    count_ending(state, notice)
    ended = [] if notice is None else end_devices(state, operation.uid, operation.device_flag)
    return Change(notice, ended)


def _clear_token(state: Tables, operation: ClearToken) -> Change | Rejected:
    if operation.device_flag != EVERY_FLAG and not is_flag(operation.device_flag):
        return _BAD_FLAG
    notice = state.users.clear_token(state.applied.index, operation)
    count_ending(state, notice)
    return Change(notice, end_devices(state, operation.uid, operation.device_flag))


def _log_out(state: Tables, operation: LogOut) -> Change | Rejected:
    uid, flag = operation.uid, operation.device_flag
    outcome = _clear_token(state, ClearToken(uid, flag))
    if not isinstance(outcome, Rejected):
        at_ms = operation.at_ms if state.version.number >= V0_5.log_version else 0
        ms = max(at_ms or ms_of(state.applied.hlc), _time(state, uid, NEWEST_JWT))
        for number in (flag + 1, ANY_LOGOUT):
            _put_time(state, uid, number, ms)
    return outcome


def _note_jwt(state: Tables, operation: NoteJwt) -> None:
    if operation.issued_ms > _time(state, operation.uid, NEWEST_JWT):
        _put_time(state, operation.uid, NEWEST_JWT, operation.issued_ms)


def _add_user(state: Tables, operation: AddUser) -> None:
    if endings_of(state, operation.uid, operation.device_flag) == operation.endings:
        state.users.add(state.applied.index, operation.uid)


def _time(state: Tables, uid: str, number: int) -> int:
    ms = int.from_bytes(state.rows.get(LOGOUT, (uid, number)) or b"", "big")
    # A logout in a wrong future would refuse each JWT until then.
    return state.version.latest_ms(ms << HLC_COUNTER_BITS) if state.version.era else ms


def _put_time(state: Tables, uid: str, number: int, ms: int) -> None:
    state.rows.put(LOGOUT, (uid, number), (state.version.era * ERA_MS + ms).to_bytes(8, "big"))


def _set_user(state: Tables, operation: SetUser) -> Change:
    notice = state.users.set_bans(state.applied.index, operation)
    count_ending(state, notice)
    return Change(notice)


def _user(state: Tables, query: UserQuery, hlc: int) -> UserRow:
    uid, flag = query.uid, query.device_flag
    row = state.users.row(uid, flag)
    owner = state.owners.owner(uid)
    if owner.number:
        row = replace(row, owner=owner.number, owned_from=owner.stamps)
    if any_logout_ms := _time(state, uid, ANY_LOGOUT):
        flags = [EVERY_FLAG, flag] if is_flag(flag) else [EVERY_FLAG]
        logout_ms = max([_time(state, uid, one + 1) for one in flags])
        row = replace(row, logout_ms=logout_ms, any_logout_ms=any_logout_ms)
    if query.sender:
        row = replace(row, welcome=int(welcome_of(state, uid, query.sender)))
    endings = endings_of(state, uid, flag)
    if endings and not row.version:
        # Without a version, the late notice of a past logout would end the next session.
        row = replace(row, version=state.applied.index)
    return replace(row, endings=endings)


RULES: Final[Rules] = Rules(
    operations={
        SetToken: _set_token,
        ClearToken: _clear_token,
        LogOut: _log_out,
        NoteJwt: _note_jwt,
        AddUser: _add_user,
        SetUser: _set_user,
    },
    queries={UserQuery: _user},
)
