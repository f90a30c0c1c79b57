"""Streams as the notifier needs them: whether an answer has ended, and its text."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.codes import StreamStatus
from zmqim.chat.features.history.rows import is_deleted
from zmqim.chat.features.members.model import HEAD, decode_head_row
from zmqim.chat.features.messages.model import (
    MessageRow,
    SendMessage,
    StreamView,
    decode_send,
)
from zmqim.chat.features.news.model import (
    AWAITED_STREAM,
    AWAITED_STREAMS_MAX,
    NOTIFICATION_CHARACTERS_MAX,
    Run,
    StreamEnd,
    StreamNews,
)
from zmqim.chat.features.streams.model import MAIN_KEY, AppendEvent, StopStream
from zmqim.chat.features.streams.snapshots import text_in_snapshot
from zmqim.chat.features.threads.model import root_in
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.tables import Tables
from zmqim.chat.reading.reader import message_at
from zmqim.chat.reading.streams import last_event_hlc
from zmqim.chat.schema.row_kinds import CHAN_BYTES
from zmqim.errors import SegmentDamaged
from zmqim.ids import ms_of

_OPEN: Final = int(StreamStatus.OPEN)


class _Beginning(msgspec.Struct):
    type: int = 1
    content: str = ""


_decode_beginning: Final = msgspec.json.Decoder(_Beginning).decode


def is_blank(payload: bytes) -> bool:
    """Return True if the message of a stream has nothing to show before its first event."""
    try:
        found = _decode_beginning(payload) if payload.strip() else _Beginning()
    except (msgspec.DecodeError, ValueError, RecursionError):
        return False
    return found.type == 1 and not found.content.strip()


def run_of(send: SendMessage, sequence: int, ms: int) -> Run:
    """Return the news of one message."""
    is_of_client = not (send.backend or send.privileged)
    return Run(sequence, sequence, ms, ms, send.from_uid, is_of_client, root_in(send.setting) > 0)


def place_of(channel: Channel, sequence: int) -> bytes:
    """Return the name of a stream in the notifier's requests."""
    return channel.chan16 + sequence.to_bytes(8, "big")


def place_named(state: Tables, event: AppendEvent | StopStream) -> bytes:
    """Return the place of the message that an applied operation names, or b""."""
    channel = state.heads.find(event.channel_type, event.channel_id)
    if isinstance(event, AppendEvent) and event.client_msg_no:
        stream = state.streams.rows.named(channel, event.client_msg_no, event.from_uid)
        return b"" if stream is None else stream.place
    sequence = state.sequence_of(channel, event.message_id) if channel.exists else None
    return b"" if sequence is None else place_of(channel, sequence)


def awaited_streams(state: Tables) -> list[StreamNews]:
    """Return the streams that an earlier notifier has waited for."""
    # The rows of answers that have just ended come on top of the notifier's bound.
    rows = state.rows.scan(AWAITED_STREAM, (), 4 * AWAITED_STREAMS_MAX)
    return [stream_news(state, key[0]) for key, _ in rows]


def stream_news(state: Tables, place: bytes) -> StreamNews:
    """Return the present state of a stream. A message that is gone or damaged has ended."""
    try:
        found = _stream_news(state, place)
    except SegmentDamaged as fault:
        if not state.sealed.is_known(fault):
            raise
        found = None
    return found or StreamNews(place, (0, ""), None, True, 0)


def _stream_news(state: Tables, place: bytes) -> StreamNews | None:
    body = state.rows.get(HEAD, (place[:CHAN_BYTES],))
    if body is None:
        return None
    head, sequence = decode_head_row(body), int.from_bytes(place[CHAN_BYTES:], "big")
    channel = state.heads.find(head.channel_type, head.channel_id)
    # Whether the message has expired for a user is decided when the user is told.
    is_stored = 0 < sequence <= channel.head.last_sequence
    message = message_at(state, channel, sequence, 0) if is_stored else None
    if message is None or is_deleted(message):
        return None
    stream = state.streams.rows.at(place)
    stamp, has_ended, event = message.hlc, False, 1
    if stream is not None:
        row, main = stream.row, stream.lane(MAIN_KEY)
        if main is not None and main.status != _OPEN:
            stamp, has_ended, event = main.hlc, True, main.last
        else:
            # No connection has got the end of a stream that has none.
            has_ended, event = row.finished, row.last if row.finished else row.last + 1
            stamp = max(stamp, last_event_hlc(state, channel, [message]))
    run = run_of(decode_send(message.operation), sequence, ms_of(message.hlc))
    run = msgspec.structs.replace(run, end=StreamEnd(message.message_id, event))
    return StreamNews(place, (head.channel_type, head.channel_id), run, has_ended, ms_of(stamp))


def has_written_since(state: Tables, channel: Channel, uid: str, message: MessageRow) -> bool:
    """Return True if `uid` sent a streamed message, or has sent another one since its end."""
    sent = state.senders.last(channel, uid)
    if sent < message.sequence:
        return False
    if decode_send(message.operation).from_uid == uid:
        return True
    ended_ms = stream_news(state, place_of(channel, message.sequence)).last_ms
    return ms_of(state.messages.get(channel, sent).hlc) > ended_ms


def answer_in(view: StreamView) -> str:
    """Return the text of the lane `main`. One character more than a notification shows says that
    the text goes on."""
    for lane in view.lanes:
        if lane.event_key == MAIN_KEY:
            return text_in_snapshot(lane.snapshot).strip()[: NOTIFICATION_CHARACTERS_MAX + 1]
    return ""
