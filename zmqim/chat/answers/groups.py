"""Answers the query about the roles in a group."""

from __future__ import annotations

from typing import Final

from zmqim.chat.features.access.rights import access_of
from zmqim.chat.features.groups.model import GroupRow, Roles, RolesQuery
from zmqim.chat.features.groups.rows import (
    group_of,
    heirs_of,
    moderates,
)
from zmqim.chat.machine.rules import QueryRules
from zmqim.chat.machine.tables import Tables
from zmqim.chat.reading.reader import Reader
from zmqim.chat.roles import OWNER


def _roles(state: Tables, query: RolesQuery, hlc: int) -> Roles:
    channel = state.heads.find(query.channel_type, query.channel_id)
    group = group_of(state, channel) or GroupRow()
    access = access_of(state, query.uid, query.channel_type, query.channel_id)
    is_moderator = moderates(state, channel, group, query.uid, hlc)
    heirs: list[str] = []
    owners = [uid for uid, role in group.roles.items() if role == OWNER]
    if query.with_heirs and owners == [query.uid]:
        heirs = [uid for uid in heirs_of(state, channel, group, hlc) if uid != query.uid]
    hidden_upto = Reader(state, channel, query.uid, hlc).hidden_upto
    return Roles(group.roles, access.is_member, is_moderator, hidden_upto, tuple(heirs))


ANSWERS: Final[QueryRules] = {RolesQuery: _roles}
