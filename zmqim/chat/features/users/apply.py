"""Rules of bans and login tokens."""

from __future__ import annotations

from typing import Final

from zmqim.chat.codes import Reason
from zmqim.chat.features.partition.model import Rejected
from zmqim.chat.features.users.model import ClearToken, SetToken, SetUser, UserQuery, UserRow
from zmqim.chat.features.users.rows import EVERY_FLAG, is_flag
from zmqim.chat.machine.rules import Change, Rules
from zmqim.chat.machine.tables import Tables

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


def _set_user(state: Tables, operation: SetUser) -> Change:
    return Change(state.users.set_bans(state.applied.index, operation))


def _user(state: Tables, query: UserQuery, hlc: int) -> UserRow:
    return state.users.row(query.uid, query.device_flag)


RULES: Final[Rules] = Rules(
    operations={SetToken: _set_token, ClearToken: _clear_token, SetUser: _set_user},
    queries={UserQuery: _user},
)
