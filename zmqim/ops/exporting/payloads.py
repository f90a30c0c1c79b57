"""Chooses the field of a line that holds a payload: `text`, `payload` or `payload_base64`."""

from __future__ import annotations

from contextlib import suppress
from typing import Final

import msgspec

from zmqim.chat.features.streams.snapshots import is_deep

_DEPTH_READ: Final = 800
"""Each version of Python can import JSON of this depth. Later ones can export a deeper one."""
_TEXT_TYPE: Final = msgspec.Raw(b"1")
_MALFORMED: Final = (msgspec.DecodeError, ValueError, RecursionError)
_decode_members: Final = msgspec.json.Decoder(dict[str, msgspec.Raw]).decode
_decode_text: Final = msgspec.json.Decoder(str).decode
_encode: Final = msgspec.json.Encoder().encode


def content_of(payload: bytes, is_reply: bool, streamed: str | None) -> dict[str, object]:
    """Return the one field for a payload. `streamed` is the text that a stream has added.

    A plain text payload (`type` 1 and `content` only) becomes `text`. Another JSON object becomes
    `payload`, and anything else `payload_base64`.
    """
    try:
        payload.decode()
        members = _decode_members(payload or b"{}" if streamed else payload)
    except _MALFORMED:
        return {"payload_base64": payload}
    if is_deep(payload, _DEPTH_READ):
        return {"payload_base64": payload}
    if is_reply:
        members.pop("thread", None)  # The root gets another sequence number in the next cluster.
    if streamed:
        members = {"type": _TEXT_TYPE, **members, "content": msgspec.Raw(_encode(streamed))}
    if len(members) == 2 and members.get("type") == _TEXT_TYPE and "content" in members:
        with suppress(*_MALFORMED):
            return {"text": _decode_text(members["content"])}
    return {"payload": on_one_line(_encode(members) if is_reply or streamed else payload)}


def on_one_line(body: bytes) -> msgspec.Raw:
    """Return JSON without line ends. JSON can have them only between its values."""
    return msgspec.Raw(body.replace(b"\n", b"").replace(b"\r", b"").strip())
