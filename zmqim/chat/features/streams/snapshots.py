"""Computes the snapshot (the content so far) of a lane from its events, and checks the payloads of
events. A lane is the part of a stream with one `event_key`.

Payloads are JSON objects. `kind` is the kind of content, "text" if it is left out:

    stream.delta      {"kind": "text", "delta": "…"}    adds text to the snapshot
    stream.snapshot   {"kind": "text", "text": "…"}     replaces the snapshot
    events that end   {"end_reason": 0, "error": "…", "snapshot": {…}}   all members are optional

If an event that ends the lane has a `snapshot`, it replaces the snapshot of the lane.

After a delta, the snapshot of text is ``{"kind": "text", "text": …}``, as in WuKongIM and its SDKs.
Otherwise the snapshot is the payload of the last delta or snapshot event.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Annotated, Final

import msgspec

from zmqim.chat.codes import EventType
from zmqim.limits import STREAM_ERROR_CHARACTERS_MAX

_DELTA: Final = int(EventType.DELTA)
_SNAPSHOT: Final = int(EventType.SNAPSHOT)
ENDING: Final = frozenset((EventType.CLOSE, EventType.ERROR, EventType.CANCEL, EventType.FINISH))
"""Types of events that end a lane."""
_TEXT: Final = "text"
_TEXT_MEMBER: Final = {_DELTA: "delta", _SNAPSHOT: "text"}
DEPTH_MAX: Final = 64
"""Maximum depth of objects and lists in an event's payload. When reached: the event is rejected.
Topic: streams."""
_TOKENS: Final = re.compile(rb'"(?:[^"\\]|\\.)*"|[][{}]', re.DOTALL)


class _Content(msgspec.Struct, frozen=True):
    kind: str = _TEXT
    delta: msgspec.Raw = msgspec.Raw(b"")
    text: msgspec.Raw = msgspec.Raw(b"")


class _End(msgspec.Struct, frozen=True):
    end_reason: Annotated[int, msgspec.Meta(ge=0, le=2**31 - 1)] = 0
    error: Annotated[str, msgspec.Meta(max_length=STREAM_ERROR_CHARACTERS_MAX)] = ""
    snapshot: msgspec.Raw = msgspec.Raw(b"")


class _Text(msgspec.Struct, frozen=True):
    kind: str
    text: str


_read_content: Final = msgspec.json.Decoder(_Content).decode
_read_end: Final = msgspec.json.Decoder(_End).decode
_read_object: Final = msgspec.json.Decoder(dict[str, object]).decode
_read_members: Final = msgspec.json.Decoder(dict[str, msgspec.Raw]).decode
_read_text: Final = msgspec.json.Decoder(str).decode
_encode: Final = msgspec.json.Encoder().encode


def fault_of(event_type: int, payload: bytes) -> str:
    """Return the reason why `payload` does not fit this type of event, or ""."""
    if not payload:
        return "a delta needs a payload" if event_type in (_DELTA, _SNAPSHOT) else ""
    if is_deep(payload):
        return f"the payload is nested deeper than {DEPTH_MAX}"
    try:
        payload.decode()
        _read_object(payload)
        if event_type in ENDING:
            snapshot = bytes(_read_end(payload).snapshot)
            return "the payload's snapshot is no object" if snapshot[:1] not in (b"", b"{") else ""
        if event_type in _TEXT_MEMBER:
            return _fault_of_text(event_type, _read_content(payload))
    except (msgspec.MsgspecError, ValueError):
        # The text is our own, because msgspec's text may differ between versions, and all replicas
        # must give the same answer.
        return "the payload does not fit: it is not the JSON object that its event_type has"
    return ""


def _fault_of_text(event_type: int, content: _Content) -> str:
    """Return an error text if a payload of the kind "text" lacks its string, or else ""."""
    if content.kind != _TEXT:
        return ""
    text = content.delta if event_type == _DELTA else content.text
    if not bytes(text):
        return f"a payload of kind text needs the string `{_TEXT_MEMBER[event_type]}`"
    _read_text(text)
    return ""


def is_deep(payload: bytes, depth_max: int = DEPTH_MAX) -> bool:
    """Return True if the JSON payload is nested deeper than `depth_max`."""
    # The depth at which a decoder fails depends on its caller, but all
    # replicas must give the same answer.
    if payload.count(b"{") + payload.count(b"[") <= depth_max:
        return False
    depth = 0
    for token in _TOKENS.findall(payload):
        if token in (b"{", b"["):
            depth += 1
            if depth > depth_max:
                return True
        elif token in (b"}", b"]"):
            depth -= 1
    return False


def end_of(payload: bytes) -> tuple[int, str]:
    """Return (end_reason, error) of an event that ends a lane."""
    found = _read_end(payload) if payload else _End()
    return found.end_reason, found.error


def snapshot_after(snapshot: bytes, events: Iterable[tuple[int, bytes]]) -> bytes:
    """Return the snapshot after further events, given as (type, payload). The first snapshot is
    b"". `parts` collects the text deltas since the last event that replaced the snapshot, so that
    the text is encoded only once."""
    parts: list[str] = []
    for event_type, payload in events:
        if not payload:
            continue
        if event_type in ENDING:
            end = bytes(_read_end(payload).snapshot)
            if end:
                snapshot = end
                parts = []
        elif event_type in _TEXT_MEMBER:
            content = _read_content(payload)
            if event_type == _SNAPSHOT or content.kind != _TEXT:
                snapshot = payload
                parts = []
                continue
            if not parts:
                parts.append(text_in_snapshot(snapshot))
            parts.append(_read_text(content.delta))
    return _encode(_Text(_TEXT, "".join(parts))) if parts else snapshot


def with_kind(snapshot: bytes) -> bytes:
    """Return the snapshot as readers see it: text has its `kind`, even if the sender gave none."""
    if not snapshot or snapshot.startswith(b'{"kind":'):
        return snapshot
    members = _read_members(snapshot)
    if "kind" in members or bytes(members.get("text", b""))[:1] != b'"':
        return snapshot
    return _encode({"kind": _TEXT, **members})


def text_in_snapshot(snapshot: bytes) -> str:
    """Return the text of a snapshot, or "" if it has another kind of content."""
    found = _read_content(snapshot) if snapshot else _Content()
    if found.kind != _TEXT or bytes(found.text)[:1] != b'"':
        return ""
    return _read_text(found.text)
