"""Shows readers that the writer of a stream has died (ADR 0093).

A writer may promise in the message's payload to add an event every `silence_seconds`. After a
longer silence, readers see the open lanes with the status `error`. No row changes, so the writer's
next event makes the stream grow again.
"""

from __future__ import annotations

from typing import Final

import msgspec
from msgspec.structs import replace

from zmqim.chat.codes import StreamStatus
from zmqim.chat.features.messages.model import (
    STREAM_SETTING,
    LaneView,
    MessageRow,
    StreamView,
    decode_send,
)
from zmqim.chat.features.streams.model import MAIN_KEY, SILENCE_FIELD, WRITER_SILENT
from zmqim.chat.features.streams.rows import Stream
from zmqim.ids import ms_of

_FIELD: Final = SILENCE_FIELD.encode()
_OPEN: Final = int(StreamStatus.OPEN)
_ERROR: Final = int(StreamStatus.ERROR)


class _Promise(msgspec.Struct):
    silence_seconds: int


_decode_promise: Final = msgspec.json.Decoder(_Promise).decode


def may_have_promise(message: MessageRow) -> bool:
    """Return False for nearly all messages, without decoding them."""
    return _FIELD in message.operation


def is_overdue(message: MessageRow, stream: Stream | None, hlc: int) -> bool:
    """Return True if the writer of an unfinished stream has promised an event before `hlc`."""
    if stream is not None and stream.row.finished:
        return False
    send = decode_send(message.operation)
    try:
        seconds = _decode_promise(send.payload).silence_seconds
    except (msgspec.MsgspecError, ValueError, RecursionError):
        return False
    if seconds < 1:  # mypyc drops `Annotated`, so the decoder cannot check this.
        return False
    stamps = [] if stream is None else [lane.hlc for lane in stream.row.lanes]
    silence_ms = ms_of(hlc) - ms_of(max([message.hlc, *stamps]))
    return bool(send.setting & STREAM_SETTING) and silence_ms > 1_000 * seconds


def broken_off(sequence: int, view: StreamView | None) -> StreamView:
    """Return the view with an error in each open lane. `view` is None before the first event."""
    view = view or StreamView(sequence, 0, False, [])
    lanes = view.lanes
    if all(lane.event_key != MAIN_KEY for lane in lanes):
        lanes = [*lanes, LaneView(MAIN_KEY, _OPEN, 0)]
    lanes = [
        replace(lane, status=_ERROR, error=WRITER_SILENT) if lane.status == _OPEN else lane
        for lane in lanes
    ]
    return replace(view, lanes=lanes)
