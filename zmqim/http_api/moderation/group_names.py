"""Reads the names of groups for moderators, whose API key allows no other endpoint about a
group."""

from __future__ import annotations

from typing import TypeVar

from msgspec.structs import replace

from zmqim.http_api.moderation.schemas import AuditEntry, ShownReport
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.group_reader import names_of_groups

_Row = TypeVar("_Row", ShownReport, AuditEntry)


async def with_group_names(caller: Caller, rows: list[_Row]) -> list[_Row]:
    """Return the rows with `channel_name`. It stays empty if the group's partition is down."""
    names = await names_of_groups(caller, [(one.channel_type, one.channel_id) for one in rows])
    return [
        replace(one, channel_name=names.get((one.channel_type, one.channel_id), "")) for one in rows
    ]
