"""Messages as an application sees them, and the JSON payload that the other SDKs expect."""

from __future__ import annotations

import json
from base64 import b64decode
from collections.abc import AsyncIterable, Iterable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any, NamedTuple, Protocol

import msgspec

from zmqim.chat.channels import SYSTEM_UID
from zmqim.chat.codes import REPLY_SETTING, ChannelType, MessageFlag
from zmqim.chat.features.streams.model import WRITER_SILENT
from zmqim.client.causes import answering
from zmqim.client.files.shapes import Attachment, attachment_in
from zmqim.client.lanes import Lane, lanes_in
from zmqim.errors import UsageError
from zmqim.wkproto.packets import Setting

TEXT_CONTENT = 1
"""The `type` of a text message in the JSON payloads of the SDKs."""
BUTTONS_MAX = 12
"""Maximum number of buttons of a message. When reached: `text_payload` raises an error, and a
reader leaves the other buttons out. Topic: sdk."""
MARK_FIELD = "exchange"
"""The field of a payload with the mark of an answer whose client_msg_no cannot carry it."""
_FIRST_NOTICE = 1000

Payload = bytes | str | Mapping[str, Any]
"""The payload of a message. A mapping is sent as JSON, and a str or bytes as they are."""
PiecesWithLanes = AsyncIterable[str | Lane]
"""The content of a stream: pieces of its text, and lanes."""
Channel = tuple[str, int]
"""The id and the type of a channel."""


class Sent(NamedTuple):
    """The server's acknowledgement of a message."""

    message_id: int
    message_seq: int
    """The sequence number in the channel, or 0 for a message that is not stored."""

    @property
    def was_stopped(self) -> bool:
        """True if a stop, a block or a deletion has ended the message's stream early. Also true if
        the limit on exchanges between bots has held the message back."""
        return isinstance(self, Stopped)


class Stopped(Sent):
    """A `Sent` whose stream was stopped. A third field would break programs that unpack it."""

    __slots__ = ()


class Reaction(NamedTuple):
    """An emoji on a message."""

    emoji: str
    users: int
    """Number of users who have set the emoji."""
    is_mine: bool
    """True if the reading user has set the emoji."""


class Button(NamedTuple):
    """An answer that a message offers."""

    text: str
    value: str = ""
    """The `Message.pressed` of the answer. An empty value stands for the text."""


class ThreadSummary(NamedTuple):
    """A summary of the replies to a message."""

    replies: int
    """Number of replies."""
    last_message_seq: int
    last_from_uid: str
    last_timestamp: int
    """Time of the last reply, in Unix seconds."""


@dataclass(slots=True)
class Delivery:
    """The inbox's record of a message that it gives to the application."""

    was_missed: bool
    """True if the message comes from the history, so that an earlier start may have answered it."""
    answers: int = 0


class Sender(Protocol):
    """The part of `Client.send` that `Message.reply` needs."""

    async def __call__(
        self,
        channel_id: str,
        payload: Payload | AsyncIterable[str] | PiecesWithLanes,
        channel_type: int,
        *,
        client_msg_no: str,
        asker: str = "",
        thread: int = 0,
    ) -> Sent: ...


class Message(msgspec.Struct, frozen=True, dict=True):
    """A message as its receiver sees it, pushed or from the history."""

    message_id: int
    """The id, which is unique in the cluster."""
    message_seq: int
    """The sequence number in the channel, or 0 if the message is not stored."""
    from_uid: str
    """The sender. A backend's message without a sender has "____system"."""
    channel_id: str
    """The channel. In a direct chat, this is the uid of the other person."""
    channel_type: int
    payload: bytes
    timestamp: int
    """Time at which the server stored the message, in Unix seconds."""
    client_msg_no: str
    """The sender's own id of the message."""
    flags: int = 0
    """A sum of 1 (`no_persist`), 2 (`red_dot`) and 4 (`sync_once`)."""
    setting: int = 0
    """The setting byte of WKProto."""
    topic: str = ""
    expire: int = 0
    """The seconds after which the message expires, or 0."""
    is_deleted: bool = False
    """True for the marker that a deleted or recalled message leaves in the history."""
    is_recalled: bool = False
    """True if that marker comes from a recall."""
    version: int = 0
    """Grows by one with each edit, and with a recall or a deletion."""
    reactions: tuple[Reaction, ...] = ()
    is_pinned: bool = False
    stream_text: str = ""
    """The text of the message's stream when the message was read."""
    is_streaming: bool = False
    """True if the stream has not ended, so that the text may grow."""
    lanes: tuple[Lane, ...] = ()
    """The lanes of the stream beside its text."""
    stopped_by: str = ""
    """The uid that has stopped the stream."""
    thread: ThreadSummary | None = None
    """The summary of the replies when the message was read, if it had any."""
    thread_seq: int = 0
    """The sequence number of a reply's root, or 0. In a push, it can be the number of another reply
    in the same thread."""
    has_broken_off: bool = False
    """True if the writer of the stream has gone silent, so that the text is not complete."""

    @property
    def channel(self) -> Channel:
        """The id and the type of the message's channel."""
        return self.channel_id, self.channel_type

    @property
    def delivery(self) -> Delivery | None:
        """The inbox's record of whether this message was missed, and of how many answers it has. It
        is None unless `Client.messages` or `Client.serve` has delivered the message. Only the
        client uses this."""
        delivery: Delivery | None = self.__dict__.get(_DELIVERY)
        return delivery

    @property
    def text(self) -> str:
        """The text of the stream, or else the text in the SDKs' JSON payload. For any other
        payload: its bytes as UTF-8, with U+FFFD for invalid ones."""
        if self.stream_text:
            return self.stream_text
        content = self.json.get("content")
        if isinstance(content, str):
            return utf8(content).decode()
        return self.payload.decode("utf-8", "replace")

    @property
    def json(self) -> dict[str, Any]:
        """The payload as a dict, or an empty dict if the payload is not a JSON object."""
        return object_in(self.payload)

    @property
    def is_notice(self) -> bool:
        """True for a notice such as "Ada added Bob", which a bot should not answer. A notice comes
        from "____system", or its payload has a `type` of 1000 or above."""
        kind = self.json.get("type")
        return self.from_uid == SYSTEM_UID or (isinstance(kind, int) and kind >= _FIRST_NOTICE)

    @property
    def file(self) -> Attachment | None:
        """The picture, audio, video or other file of the message."""
        return attachment_in(self.json)

    @property
    def buttons(self) -> tuple[Button, ...]:
        """The answers that the message offers."""
        given = self.json.get("buttons")
        rows = given[:BUTTONS_MAX] if isinstance(given, list) else []
        pairs = [(_text_in(row, "text"), _text_in(row, "value")) for row in rows]
        return tuple(Button(text, value or text) for text, value in pairs if text.strip())

    @property
    def pressed(self) -> str:
        """The value of the button whose press has sent this message, or ""."""
        return _text_in(self.json, "pressed") if self.reply_to else ""

    @property
    def reply_to(self) -> int:
        """The sequence number of the message that this message quotes, or 0."""
        quoted = self.json.get("reply")
        sequence = quoted.get("message_seq") if isinstance(quoted, dict) else 0
        return sequence if type(sequence) is int and 0 < sequence < 1 << 32 else 0

    async def press(self, button: Button) -> Sent:
        """Send the answer of one of `buttons`, as a press in the web components does."""
        quoted = {
            "message_id": str(self.message_id),
            "message_seq": self.message_seq,
            "from_uid": self.from_uid,
            "from_name": self.from_uid,
        }
        answer = {"content": button.text, "pressed": button.value or button.text, "reply": quoted}
        return await self.reply({"type": TEXT_CONTENT, **answer})

    async def reply(
        self,
        payload: Payload | AsyncIterable[str] | PiecesWithLanes,
        *,
        client_msg_no: str = "",
        in_thread: bool | None = None,
    ) -> Sent:
        """Send a message to the other person or to the group of this message.

        A str becomes a text message that every SDK shows. Any other payload is sent as by
        `Client.send`, so an async iterator of str becomes a stream. In a group, the sender of this
        message may stop that stream.

        With `in_thread`, the answer goes into the thread of this message. By default, only the
        answer to a reply does, if its payload is a JSON object or a stream.

        Raise `UsageError` unless a `Client` has received or read this message.
        """
        send: Sender | None = self.__dict__.get(_SENDER)
        if send is None:
            raise UsageError("Only a message that a client received or read can be replied to.")
        if isinstance(payload, str):
            payload = text_payload(payload)
        if isinstance(payload, AsyncIterable) and self.channel_type != ChannelType.PERSON:
            send = partial(send, asker=self.from_uid)
        if in_thread is None and self.thread_seq:
            in_thread = isinstance(payload, AsyncIterable) or bool(
                object_in(payload_bytes(payload))
            )
        if in_thread:
            send = partial(send, thread=self.thread_seq or self.message_seq)
        with answering(self):
            return await send(
                self.channel_id, payload, self.channel_type, client_msg_no=client_msg_no
            )

    def answered_by(self, send: Sender) -> Message:
        """Let `reply` use `send`, and return the message. Only the client calls this."""
        self.__dict__[_SENDER] = send
        return self

    def is_answered_by(self, send: Sender) -> bool:
        """Return True if `reply` uses `send`. Only the client calls this."""
        return bool(self.__dict__.get(_SENDER) == send)

    def delivered(self, *, was_missed: bool) -> Message:
        """Record that the inbox gives this message to the application, and return the message.
        `was_missed` is True if an earlier run of the application may have answered it. Only the
        client calls this."""
        self.__dict__[_DELIVERY] = Delivery(was_missed)
        return self


_SENDER = "sender"
_DELIVERY = "delivery"


def payload_bytes(payload: object) -> bytes:
    """Return the bytes to send for a `Payload`. Raise TypeError for a wrong type, and UsageError
    for a number that JSON does not have, for example NaN."""
    if isinstance(payload, Mapping):
        try:
            payload = json.dumps(dict(payload), ensure_ascii=False, allow_nan=False)
        except ValueError as error:
            raise UsageError(f"The payload cannot be sent as JSON: {error}.") from None
    if isinstance(payload, str):
        return utf8(payload)
    if isinstance(payload, bytes | bytearray | memoryview):
        return bytes(payload)
    kind = type(payload).__name__
    raise TypeError(f"A payload is text, bytes or a dict that becomes JSON, not {kind}.")


def reply_payload(payload: bytes, thread: int) -> bytes:
    """Return the payload with `thread`, the sequence number of the thread's root, as a field. Raise
    UsageError if the payload is no JSON object."""
    if not (fields := object_in(payload)):
        raise UsageError("A reply in a thread needs a JSON object. Use text_payload(…) or a dict.")
    return payload_bytes(fields | {"thread": thread})


def thread_of_push(payload: bytes, setting: int) -> int:
    """Return the sequence number in the field `thread` of a pushed reply's payload, or 0 if
    `setting` does not flag the message as a reply."""
    named = object_in(payload).get("thread") if setting & REPLY_SETTING else 0
    return named if isinstance(named, int) else 0


def object_in(payload: bytes) -> dict[str, Any]:
    """Return the payload as a dict, or an empty dict if the payload is not a JSON object."""
    text = payload.decode("utf-8", "replace")
    try:
        document = json.loads(text.removeprefix("\N{ZERO WIDTH NO-BREAK SPACE}"))
    except (ValueError, RecursionError):
        return {}
    return document if isinstance(document, dict) else {}


def check_types(kind: type, **arguments: object) -> None:
    """Raise TypeError if an argument is not of type `kind`."""
    for name, value in arguments.items():
        if not isinstance(value, kind):
            given = type(value).__name__
            raise TypeError(f"{name} must be of type {kind.__name__}, but {value!r} is {given}.")


def _text_in(fields: object, name: str) -> str:
    """Return the string in the field `name` of a JSON object as valid Unicode, or "" if there is
    none."""
    value = fields.get(name) if isinstance(fields, dict) else None
    return utf8(value).decode() if isinstance(value, str) else ""


def text_payload(text: str, *, buttons: Iterable[Button | str] = ()) -> bytes:
    """Return `text` as the JSON payload that every SDK shows as a text message: `{"type": 1,
    "content": text}`. The web components show up to 12 `buttons` below the text."""
    offered = [Button(one) if isinstance(one, str) else one for one in buttons]
    if isinstance(buttons, str | Button):
        raise TypeError("buttons is a list, also for one button.")
    if len(offered) > BUTTONS_MAX or not all(one.text.strip() for one in offered):
        raise UsageError(f"A message has at most {BUTTONS_MAX} buttons, and each needs a text.")
    rows = [{"text": one.text, "value": one.value or one.text} for one in offered]
    fields = {"buttons": rows} if rows else {}
    return payload_bytes({"type": TEXT_CONTENT, "content": text, **fields})


def utf8(text: str) -> bytes:
    """Encode `text`, with U+FFFD for each single half of a surrogate pair, for example of a cut
    emoji."""
    try:
        return text.encode()
    except UnicodeEncodeError:
        return text.encode("utf-16", "surrogatepass").decode("utf-16", "replace").encode()


def message_of_row(row: Mapping[str, Any]) -> Message:
    """Return a message from its JSON in the answer of the HTTP API's messagesync."""
    header = row.get("header") or {}
    stream = row.get("event_meta") or {}
    flags = (
        MessageFlag.NO_PERSIST * bool(header.get("no_persist"))
        | MessageFlag.RED_DOT * bool(header.get("red_dot"))
        | MessageFlag.SYNC_ONCE * bool(header.get("sync_once"))
    )
    return Message(
        int(row["message_id"]),
        int(row["message_seq"]),
        row["from_uid"] or SYSTEM_UID,
        row["channel_id"],
        row["channel_type"],
        b64decode(row["payload"]),
        row["timestamp"],
        row["client_msg_no"],
        flags,
        row.get("setting", 0),
        row.get("topic", ""),
        row.get("expire", 0),
        bool(row.get("is_deleted")),
        bool(row.get("revoke")),
        int(row.get("version", 0)),
        tuple(
            Reaction(one["emoji"], one["count"], bool(one.get("mine")))
            for one in row.get("reactions", ())
        ),
        bool(row.get("is_pinned")),
        b64decode(row.get("stream_data", "")).decode("utf-8", "replace"),
        _is_streaming(row),
        lanes_in(stream),
        stream.get("stopped_by", ""),
        _summary_of(row["thread"]) if row.get("thread") else None,
        row.get("thread_seq", 0),
        row.get("error") == WRITER_SILENT,
    )


def _summary_of(thread: Mapping[str, Any]) -> ThreadSummary:
    sender = thread["last_from_uid"] or SYSTEM_UID
    return ThreadSummary(
        thread["count"], thread["last_message_seq"], sender, thread["last_timestamp"]
    )


def _is_streaming(row: Mapping[str, Any]) -> bool:
    """Return True if a message's JSON shows a stream that may still grow. It has an open lane or
    was sent as a stream, and is not ended, completed or deleted."""
    stream = row.get("event_meta") or {}
    has_ended = row.get("end") or row.get("is_deleted") or stream.get("completed")
    return (
        bool(stream.get("open_event_count") or row.get("setting", 0) & Setting.STREAM)
        and not has_ended
    )
