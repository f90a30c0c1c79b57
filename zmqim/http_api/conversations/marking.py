"""Marks a conversation as read: bounds the mark, stores it, and has its events sent.

For a backend's mark in a person channel, the first read brings the event along. The gateway gives
it to a router after the write, so the channel's partition is asked only once.
"""

from __future__ import annotations

from typing import Protocol, cast

from zmqim.chat.channels import route_key_of_channel
from zmqim.chat.codes import ChannelType
from zmqim.chat.features.receipts.model import PreparedMark, PrepareMark, marked_sequence
from zmqim.chat.operations import MoveCursor
from zmqim.http_api.conversations.directory import Directory
from zmqim.http_api.conversations.positions import announce
from zmqim.http_api.partitions.batches import request_id
from zmqim.ids import Channel


class PortWithEvents(Protocol):
    """The port that zmqim's own gateway gives to its HTTP listener."""

    def pass_event(self, key: bytes, notice: bytes) -> None:
        """See `GatewayCore.pass_event`."""


async def mark_read(directory: Directory, uid: str, channel: Channel, upto: int) -> None:
    """Move the read position of `uid` to `upto`, or with 0 to the last readable message."""
    caller = directory.caller
    prepared = await _prepare(directory, uid, channel, upto)
    read = marked_sequence(upto, prepared.last_sequence)
    marked_count = 0 if read == prepared.last_sequence else -1
    await directory.write(
        MoveCursor(uid, *channel, read=read, marked_count=marked_count, request_id=request_id())
    )
    if read and prepared.notice:
        key, furthest = route_key_of_channel(*channel), caller.shared.furthest_reads
        cast(PortWithEvents, caller.port).pass_event(key, prepared.notice)
        furthest.note(furthest.reads_of(*channel, {uid: read}))
    elif read:
        await announce(caller, channel, uid, read)


async def _prepare(directory: Directory, uid: str, channel: Channel, upto: int) -> PreparedMark:
    caller = directory.caller
    if caller.user is None and channel[0] == ChannelType.PERSON:
        floor = caller.shared.furthest_reads.reads_of(*channel, {}).floor
        query = PrepareMark(*channel, uid, upto, floor)
        return await caller.read(route_key_of_channel(*channel), query, PreparedMark)
    return PreparedMark(await directory.last_readable(uid, *channel))
