"""Reads the names of groups for operators and moderators. A moderator's API key allows no other
endpoint about a group."""

from __future__ import annotations

from typing import TypeVar

from msgspec.structs import replace

from zmqim.chat.features.reports.model import EvidenceQuery, Found
from zmqim.chat.features.rooms.model import ROOM_TYPE
from zmqim.chat.roles import GROUP_TYPE
from zmqim.http_api.moderation.schemas import AuditEntry, ShownReport
from zmqim.http_api.partitions.caller import Caller
from zmqim.ids import Channel

_Row = TypeVar("_Row", ShownReport, AuditEntry)


async def with_group_names(caller: Caller, rows: list[_Row]) -> list[_Row]:
    """Return the rows with `channel_name`. It stays empty if the group's partition is down."""
    names = await names_of_groups(caller, [(one.channel_type, one.channel_id) for one in rows])
    return [
        replace(one, channel_name=names.get((one.channel_type, one.channel_id), "")) for one in rows
    ]


async def names_of_groups(caller: Caller, channels: list[Channel]) -> dict[Channel, str]:
    """Return the names of the groups and rooms among `channels` whose partitions answer."""
    groups = sorted({one for one in channels if one[1] and one[0] in (GROUP_TYPE, ROOM_TYPE)})
    answers = await caller.read_each([EvidenceQuery(*one, "") for one in groups])
    return {
        channel: found.evidence.profile.name
        for channel, found in zip(groups, answers, strict=True)
        if isinstance(found, Found) and found.evidence.profile is not None
    }
