"""Rules of live rooms."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from zmqim.chat.features.controls.model import ADD, MENTION_ALL, PIN
from zmqim.chat.features.controls.rows import controls_of
from zmqim.chat.features.groups.model import GroupRow
from zmqim.chat.features.groups.rows import group_of, put_group
from zmqim.chat.features.members.model import RoomFlags
from zmqim.chat.features.profiles.model import ACCEPTED, UNCHANGED, Decision
from zmqim.chat.features.rooms.model import SetRoom
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.rules import Rules
from zmqim.chat.machine.tables import Tables


def set_flags(state: Tables, channel: Channel, flags: RoomFlags) -> None:
    """Give a live channel the flags of a room. From then on its members are hosts."""
    state.heads.changed(channel)
    if channel.head.room is None:
        channel.head.controls = replace(controls_of(channel), for_admins=(ADD, PIN, MENTION_ALL))
    channel.head.room = flags
    put_group(state, channel, group_of(state, channel) or GroupRow())


def _set(state: Tables, wanted: SetRoom) -> Decision:
    channel = state.heads.find(wanted.channel_type, wanted.channel_id)
    new = old = channel.head.room or RoomFlags()
    if wanted.is_open is not None:
        new = replace(new, is_open=wanted.is_open)
    if wanted.without_token is not None:
        new = replace(new, without_token=wanted.without_token)
    if new == old:
        return UNCHANGED
    set_flags(state, channel, new)
    return ACCEPTED


RULES: Final[Rules] = Rules(operations={SetRoom: _set})
