"""The records of an import. They depend neither on WuKongIM's keys nor on zmqim's rows.

A text that was not UTF-8 has surrogates in place of the wrong bytes.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from zmqim.chat.channels import COMMAND_SUFFIX


class Name(NamedTuple):
    """A channel as WuKongIM names it. The commands of a channel have a name of their own."""

    channel_type: int
    channel_id: str

    @property
    def is_commands(self) -> bool:
        return self.channel_id.endswith(COMMAND_SUFFIX)

    @property
    def base(self) -> Name:
        """The channel to which these commands belong, or the channel itself."""
        return Name(self.channel_type, self.channel_id.removesuffix(COMMAND_SUFFIX))

    def __str__(self) -> str:
        return f"{self.channel_id[:80]!r} (type {self.channel_type})"


class User(NamedTuple):
    """A user, or an entry in a list of users."""

    uid: str


class Device(NamedTuple):
    """The login of a user on one kind of device. An empty token means that the user logged out."""

    uid: str
    flag: int
    level: int
    token: str


class Flags(NamedTuple):
    """The flags of a channel or of a person."""

    large: bool
    ban: bool
    disband: bool
    send_ban: bool


class Conversation(NamedTuple):
    """The positions of a user in a channel. For commands, `read` is the acknowledgement."""

    uid: str
    channel_type: int
    channel_id: str
    read: int
    deleted: int


class Lane(NamedTuple):
    """The last state of one lane of a stream, with the names of WuKongIM's JSON."""

    channel_type: int
    channel_id: str
    client_msg_no: str
    event_key: str
    status: str
    last_msg_event_seq: int
    last_event_id: str
    last_visibility: str
    last_occurred_at: int
    snapshot_payload: bytes
    end_reason: int
    error: str


class Message(NamedTuple):
    """A stored message or command."""

    sequence: int
    message_id: int
    seconds: int
    from_uid: str
    client_msg_no: str
    payload: bytes
    setting: int = 0
    flags: int = 0
    expire: int = 0
    topic: str = ""
    stream_no: str = ""


class History(NamedTuple):
    """The messages of a channel in order, and the last sequence that the channel gave out."""

    name: Name
    last_sequence: int
    messages: Iterator[Message]


def text_of(raw: bytes) -> str:
    """Return the text in these bytes, also if they are not UTF-8."""
    return raw.decode("utf-8", "surrogateescape")


def bytes_of(text: str) -> bytes:
    """Return the bytes from which `text_of` made the text."""
    return text.encode("utf-8", "surrogateescape")


def mended(text: str) -> str:
    """Return the text with U+FFFD in place of bytes that are not UTF-8."""
    return text if text.isascii() else bytes_of(text).decode("utf-8", "replace")
