"""Reads the names of groups, without asking whether a user may see them."""

from __future__ import annotations

from zmqim.chat.features.reports.model import EvidenceQuery, Found
from zmqim.chat.features.rooms.model import ROOM_TYPE
from zmqim.chat.roles import GROUP_TYPE
from zmqim.http_api.partitions.caller import Caller
from zmqim.ids import Channel


async def names_of_groups(caller: Caller, channels: list[Channel]) -> dict[Channel, str]:
    """Return the names of the groups and rooms among `channels` whose partitions answer."""
    groups = sorted({one for one in channels if one[1] and one[0] in (GROUP_TYPE, ROOM_TYPE)})
    answers = await caller.read_each([EvidenceQuery(*one, "") for one in groups])
    return {
        channel: found.evidence.profile.name
        for channel, found in zip(groups, answers, strict=True)
        if isinstance(found, Found) and found.evidence.profile is not None
    }
