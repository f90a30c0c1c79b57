"""Rules of send bans. The ban itself is in the user's row or the channel's head.

Each ban that has ended counts as two changes, and a present ban as one.
"""

from __future__ import annotations

from typing import Final

from zmqim.chat.channels import members_channel
from zmqim.chat.codes import ChannelType, Reason
from zmqim.chat.features.members.model import UpsertChannel
from zmqim.chat.features.partition.model import Rejected
from zmqim.chat.features.send_bans.model import (
    ANY_VERSION,
    CHANNEL_BANS,
    USER_BANS,
    SendBan,
    SendBanQuery,
    SetSendBan,
)
from zmqim.chat.features.users.model import SetUser, User
from zmqim.chat.later_rules import LATER_RULES_VERSION
from zmqim.chat.machine.rules import Change, Rules
from zmqim.chat.machine.tables import Tables
from zmqim.chat.schema.row_kinds import KeyValue, RowKind

_PERSON: Final = int(ChannelType.PERSON)
_NOT_FOUND: Final = Rejected(Reason.CHANNEL_NOT_FOUND)


def _is_user(channel_type: int, name: str) -> bool:
    return channel_type == _PERSON and "@" not in name


def _exists(state: Tables, channel_type: int, name: str) -> bool:
    return channel_type == _PERSON or state.heads.find(*members_channel(channel_type, name)).exists


def _row_of(state: Tables, channel_type: int, name: str) -> tuple[RowKind, KeyValue]:
    if _is_user(channel_type, name):
        return USER_BANS, name
    return CHANNEL_BANS, state.heads.find(channel_type, name).chan16


def _ban_of(state: Tables, channel_type: int, name: str) -> SendBan:
    if _is_user(channel_type, name):
        is_banned = (state.users.find(name) or User()).send_ban
    else:
        is_banned = state.heads.find(channel_type, name).head.send_ban
    kind, owner = _row_of(state, channel_type, name)
    ended = int.from_bytes(state.rows.get(kind, (owner,)) or b"", "big")
    return SendBan(is_banned, 2 * ended + int(is_banned))


def _count_end(state: Tables, channel_type: int, name: str, wanted: bool) -> None:
    """Count the present ban, if the value `wanted` will end it."""
    if wanted or state.version.number < LATER_RULES_VERSION:
        return
    present = _ban_of(state, channel_type, name)
    if present.send_ban:
        kind, owner = _row_of(state, channel_type, name)
        state.rows.put(kind, (owner,), (present.version // 2 + 1).to_bytes(8, "big"))


def _set(state: Tables, operation: SetSendBan) -> Change | SendBan | Rejected:
    channel_type, name, wanted = operation.channel_type, operation.channel_id, operation.send_ban
    if not state.serves(channel_type) or not _exists(state, channel_type, name):
        return _NOT_FOUND
    channel = state.heads.find(channel_type, name)
    if channel.head.disband:
        return Rejected(Reason.DISBANDED)
    present = _ban_of(state, channel_type, name)
    if operation.expected not in (ANY_VERSION, present.version):
        return SendBan(present.send_ban, present.version, is_conflict=True)
    if wanted == present.send_ban:
        return present
    _count_end(state, channel_type, name, wanted)
    changed = SendBan(wanted, present.version + 1)
    if _is_user(channel_type, name):
        user = state.users.find(name) or User()
        bans = SetUser(name, user.ban, wanted, user.allow_stranger)
        return Change(state.users.set_bans(state.applied.index, bans), result=changed)
    state.heads.changed(channel)
    channel.head.send_ban = wanted
    return changed


def _read(state: Tables, query: SendBanQuery, hlc: int) -> SendBan | Rejected:
    if not _exists(state, query.channel_type, query.channel_id):
        return _NOT_FOUND
    return _ban_of(state, query.channel_type, query.channel_id)


def _before_user(state: Tables, operation: SetUser) -> None:
    _count_end(state, _PERSON, operation.uid, operation.send_ban)


def before_channel(state: Tables, operation: UpsertChannel) -> None:
    """Count the ban that these flags end."""
    _count_end(state, operation.channel_type, operation.channel_id, operation.send_ban)


RULES: Final[Rules] = Rules(
    operations={SetSendBan: _set},
    queries={SendBanQuery: _read},
    before={SetUser: _before_user, UpsertChannel: before_channel},
)
