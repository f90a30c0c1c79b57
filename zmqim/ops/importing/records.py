"""The records that each reader yields. They may come in any order.

A reader parses its format and maps the ids. The writer checks the rest: names, sizes, times,
repeats, and the messages that other records refer to. All texts must be valid Unicode.

The manual shows the docstrings of `User` to `Read` as the rules of the lines of format 1.
"""

from __future__ import annotations

from typing import NamedTuple

import msgspec

from zmqim.chat.roles import GROUP_TYPE, MEMBER


class Attached(NamedTuple):
    """A local file of a message."""

    path: str
    """An absolute path. The reader has checked that it stays in the input's folder."""
    name: str = ""
    """The name that users see. The default is the last part of the path."""
    content_type: str = ""
    """The default follows from the name."""
    file_id: str = ""
    """The id that an export of zmqim gave. The file keeps it, so addresses in payloads stay right.
    If the channel has a new name, the file gets a new id, which replaces this id in the payload."""


class _Counted(msgspec.Struct, array_like=True, tag=True, gc=False, kw_only=True):
    is_partial: bool = False
    """True if a note reports something that the record has lost."""


class _Record(_Counted):
    source: str
    """The input file, as the operator knows it."""
    line: int
    """The line in `source`, or 0 if lines mean nothing there."""


class User(_Record):
    """A user with a profile. The line needs `uid`. Each other uid in the input becomes a user
    without a profile."""

    uid: str
    name: str = ""
    avatar: str = ""
    extra: bytes = b"{}"
    """A JSON object."""


class Group(_Record):
    """A channel with members. The line needs `channel`. Each other channel in the input is created
    without a profile. Only a group has `name`, `avatar` and `extra`."""

    channel: str
    name: str = ""
    avatar: str = ""
    extra: bytes = b"{}"
    channel_type: int = GROUP_TYPE
    is_archived: bool = False
    """True if the members can read the channel, but not write."""
    has_all_members: bool = False
    """True if a person without a `Member` record is sure to have left."""


class Member(_Record):
    """A member of a channel. The line needs `channel` and `uid`.

    - Only these lines make members, because a sender may have been removed.
    - Only a group has roles, and it has admins only if it has an owner.
    - If several files list members of one group, the group gets all of them. A note tells if the
      lists differ.
    """

    channel: str
    uid: str
    role: str = MEMBER
    channel_type: int = GROUP_TYPE
    is_account_deleted: bool = False
    """True if the user was erased, and the membership waits for the uid's next owner."""


class Message(_Record):
    """A message. The line needs `channel` or `to`, and `id`, `uid` and `time`. Unless it is
    `deleted`, it also needs a text, a payload or a file.

    - A direct chat can also be given as `channel` "ann@bob" with `channel_type` 1.
    - A channel sorts its messages by time, and then by their order in the input.
    - Of several messages with one `id`, the first counts. If any of them is `deleted`, the message
      is deleted.
    - A reply needs `threads = true` under `[chat]`. A reply without an earlier root becomes a plain
      message, with a note.
    - A `text` that does not fit into 64 KiB becomes several messages. The further ones have `ID#2`,
      `ID#3` and so on as their `client_msg_no`.
    - A `payload` above 64 KiB is a fault. So is a message that the topology's retention would
      remove, unless you add `--accept-retention`.
    - A file needs `[files]` in the topology, and must fit into `file_bytes_max`. A path that leaves
      the input's folder is a fault, even through a symbolic link.
    - The import fetches no URL. The text gets `[file]` in its place, with a note.
    """

    id: str
    """Unique in its channel. Of several messages with one id, the first in the input counts."""
    uid: str
    """The sender, or "" for the system."""
    time_ms: int
    channel: str = ""
    to: str = ""
    text: str = ""
    payload: bytes | None = None
    """The stored bytes. If None, the writer makes them from `text`, `mentions` and the file."""
    thread: str = ""
    """The id of the root, or of another reply in the thread."""
    mentions: tuple[str, ...] = ()
    mentions_all: bool = False
    files: tuple[Attached, ...] = ()
    """More than one file needs a `payload`."""
    deleted: bool = False
    channel_type: int = GROUP_TYPE
    client_msg_no: str = ""
    """The default is `id`."""
    red_dot: bool = True
    """True if the message counts as unread after a read mark."""
    expire: int = 0
    """Seconds after `time_ms` at which the message disappears, or 0."""
    setting: int = 0
    topic: str = ""
    edited_ms: int = 0
    """The time of the last edit, or 0. Of several messages with one id, the latest counts."""


class Reaction(_Record):
    """A reaction of `uid` to the message `id`. The line needs `channel` or `to`, and `id`, `uid`
    and `emoji`."""

    id: str
    uid: str
    emoji: str
    channel: str = ""
    to: str = ""
    channel_type: int = GROUP_TYPE


class Read(_Record):
    """A read position. The line needs `channel` or `to`, and `id` and `uid`. The user has read up
    to the message `id`, or nothing if `id` is `""`. A user without such a line has read everything.
    """

    id: str
    uid: str
    channel: str = ""
    to: str = ""
    channel_type: int = GROUP_TYPE


class State(_Record):
    """A line of format 2. `zmqim.ops.importing.states` says which fields each kind has."""

    kind: str
    value: bytes
    """JSON that fits the kind."""
    rank: int
    uid: str = ""
    channel: str = ""
    to: str = ""
    channel_type: int = GROUP_TYPE
    id: str = ""
    files: tuple[Attached, ...] = ()


Record = User | Group | Member | Message | Reaction | Read | State
