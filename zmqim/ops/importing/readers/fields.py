"""The fields of a line, and the record that they make. JSON Lines and CSV share them.

For the manual:

- Each line is one JSON object. Lines come in any order.
- An id is a string or an integer. The id of a user or of a group has printable characters without
  `@`, `#` and `&`.
- A flag is `true`, `false`, 1 or 0.
- `null` counts as a missing field. An unknown field is a fault. A field of another kind of line,
  such as a message's `name`, gets a note.
- The import creates each sender and each channel that has no line of its own.
- The line `{"kind": "format", "version": 2}` names the version of the format. It is optional.
"""

from __future__ import annotations

from operator import attrgetter
from pathlib import Path, PurePosixPath
from typing import Annotated, Final

import msgspec

from zmqim.base.formats.toml_tables import did_you_mean
from zmqim.chat.channels import CHANNEL_TYPE_MAX
from zmqim.chat.roles import GROUP_TYPE, MEMBER
from zmqim.ops.importing.notes import LINKS_LEFT_OUT
from zmqim.ops.importing.readers.choices import Choices
from zmqim.ops.importing.readers.faults import BadValue, shown
from zmqim.ops.importing.readers.local_files import file_below, is_address
from zmqim.ops.importing.readers.times import TimeReader
from zmqim.ops.importing.records import (
    Attached,
    Group,
    Member,
    Message,
    Reaction,
    Read,
    Record,
    State,
    User,
)
from zmqim.ops.importing.report import Report
from zmqim.ops.importing.states import VALUES, Avatar, Needs, value_of

FORMAT_VERSIONS: Final = (1, 2)
KINDS: Final = ("message", "member", "user", "group", "reaction", "read")
NO_JSON: Final = msgspec.Raw(b"null")

Id = str | int | None
"""A database writes a numeric id as a number. A number with a fraction has lost digits."""
Flag = bool | Annotated[int, msgspec.Meta(ge=0, le=1)] | None


class FileFields(msgspec.Struct, forbid_unknown_fields=True):
    """One of the `files` of a message."""

    path: str
    """A path below the folder of the input."""
    name: str | None = None
    """The name that users see. The default is the last part of the path."""
    content_type: str | None = None
    """The media type. The default follows from the name."""
    id: str | None = None
    """The id that `zmqim export` gave. The file keeps it, so its address in the payload stays
    right."""


class Fields(msgspec.Struct, forbid_unknown_fields=True, gc=False):
    """One line of any kind. A null counts as a missing field, because SQL writes all columns."""

    kind: str
    """The kind of the line."""
    version: int | None = None
    """In a `format` line: 1, or 2 for a file with the lines of format 2."""
    channel: Id = None
    """The id of a group or of another channel."""
    channel_type: Annotated[int, msgspec.Meta(ge=1, le=CHANNEL_TYPE_MAX)] | None = None
    """The type of `channel`. The default is 2, a group."""
    to: Id = None
    """In a direct chat: the other user. It replaces `channel`."""
    id: Id = None
    """The id of a message, which is unique in its channel."""
    uid: Id = None
    """The user. In a message, `____system` or `""` is the system."""
    time: str | int | float | None = None
    """The time at which the message was sent."""
    text: str | None = None
    """Becomes the payload `{"type": 1, "content": …}`, or the caption of `file`."""
    payload: msgspec.Raw = NO_JSON
    """Your own JSON object, in place of `text`."""
    payload_base64: bytes | None = None
    """Any other bytes, such as an encrypted payload."""
    thread: Id = None
    """The `id` of the root, or of another reply in the thread."""
    mentions: list[str | int] | None = None
    """The uids that `text` mentions."""
    mentions_all: Flag = None
    """True if `text` mentions everybody."""
    file: str | None = None
    """A path below the folder of the input."""
    files: list[FileFields] | None = None
    """Files with their details. Several files need a `payload`."""
    deleted: Flag = None
    """True stores only the marker of a deleted message."""
    client_msg_no: Id = None
    """The message's `client_msg_no`. The default is `id`."""
    red_dot: Flag = None
    """False if the message never counts as unread."""
    expire: Annotated[int, msgspec.Meta(ge=0, le=2**32 - 1)] | None = None
    """Seconds after `time` at which the message expires, or 0 for never."""
    setting: Annotated[int, msgspec.Meta(ge=0, le=255)] | None = None
    """The bits of `setting`, as in `/message/send`."""
    topic: str | None = None
    """The topic, as in `/message/send`."""
    name: str | None = None
    """The name in the profile."""
    avatar: str | None = None
    """The address of the profile's picture."""
    extra: msgspec.Raw = NO_JSON
    """Your own JSON object in the profile."""
    all_members: Flag = None
    """True if the input lists all members, so that `--onto` knows who has left. An export in format
    2 sets it."""
    role: str | None = None
    """`owner`, `admin` or `member`. The default is `member`."""
    account_deleted: Flag = None
    """True if a member's account is deleted, and the uid has no new owner. An export in format 2
    sets it."""
    emoji: str | None = None
    """The emoji of the reaction."""
    value: msgspec.Raw = NO_JSON
    """The details of a line of format 2."""


def _fields_of_state(needs: Needs) -> set[str]:
    """Return the fields that a line of format 2 may have. `needs` says what its kind refers to: a
    channel, a message, or a second user (`to`)."""
    own = {"value", "id"} if Needs.MESSAGE in needs else {"value"}
    if Needs.CHANNEL in needs:
        return own | {"channel", "channel_type", "to", "uid"}
    return own | ({"uid", "to"} if Needs.PEER in needs else {"uid"})


_PROFILE: Final = {"name", "avatar", "extra"}
_PLACE: Final = {"channel", "channel_type", "to", "id", "uid"}
OWN_FIELDS: Final = {
    "user": {"uid", *_PROFILE},
    "group": {"channel", "channel_type", "all_members", *_PROFILE},
    "member": {"channel", "channel_type", "uid", "role", "account_deleted"},
    "message": {*Fields.__struct_fields__}
    - {"version", "all_members", "role", "account_deleted", "emoji", "value", *_PROFILE},
    "reaction": {*_PLACE, "emoji"},
    "read": _PLACE,
    **{kind: _fields_of_state(one.needs) for kind, one in VALUES.items()},
    Avatar.kind: {"channel", "uid", "value", "files"},
}
"""The fields that each kind of line can have."""
_FOREIGN_FIELDS: Final = {
    kind: [name for name in Fields.__struct_fields__ if name not in {"kind", *own}]
    for kind, own in OWN_FIELDS.items()
}
_GET_FOREIGN: Final = {kind: attrgetter(*names) for kind, names in _FOREIGN_FIELDS.items()}
_UNSET: Final = {kind: get(Fields(kind)) for kind, get in _GET_FOREIGN.items()}
_EMPTY: Final = (None, NO_JSON, "", False)


class RecordMaker:
    """Makes the records of one file."""

    def __init__(self, path: Path, choices: Choices, report: Report) -> None:
        self.source = name_of(path)
        self.times = TimeReader(choices)
        self._folder = path.absolute().parent.resolve()
        self._report = report
        report.open_file(self.source)

    def record_of(self, fields: Fields, line: int) -> Record:
        """Return the record of a line. Raise `BadValue` if a field is missing or wrong."""
        kind, source = fields.kind, self.source
        channel_type = fields.channel_type or GROUP_TYPE
        if kind == "message":
            return self._message(fields, line)
        if kind not in KINDS and kind not in VALUES:
            raise BadValue(
                f"There is no kind {shown(kind)}{did_you_mean(kind[:20], KINDS)}. The kinds are"
                f" {', '.join(KINDS)}."
            )
        if fields.deleted:
            raise BadValue(f"Only a message can be `deleted`. Leave this {kind} out.")
        if kind in VALUES:
            return self._state(fields, line)
        if kind in ("user", "group"):
            profile = fields.name or "", fields.avatar or "", _object(fields, "extra") or b"{}"
            if kind == "user":
                return User(source, line, _needed(fields, "uid"), *profile)
            group = Group(source, line, _needed(fields, "channel"), *profile, channel_type)
            group.has_all_members = bool(fields.all_members)
            return group
        uid = _needed(fields, "uid")
        if kind == "member":
            role, channel = (fields.role or MEMBER).lower(), _needed(fields, "channel")
            is_deleted = bool(fields.account_deleted)
            return Member(source, line, channel, uid, role, channel_type, is_deleted)
        channel, to = _place(fields)
        if kind == "reaction":
            message, emoji = _needed(fields, "id"), _needed(fields, "emoji")
            return Reaction(source, line, message, uid, emoji, channel, to, channel_type)
        if fields.id is None:
            raise BadValue('The read mark has no `id`. Write "" if the user has read nothing.')
        return Read(source, line, str(fields.id), uid, channel, to, channel_type)

    def _state(self, fields: Fields, line: int) -> State:
        """Return the record of a line of format 2. Raise `BadValue` if a field is missing or
        wrong."""
        body = _object(fields, "value") or b"{}"
        try:
            value = value_of(fields.kind, body)
        except msgspec.DecodeError as error:
            raise BadValue(f"The `value` of the {fields.kind} does not fit: {error}.") from None
        record = State(self.source, line, fields.kind, body, value.rank, _text_of(fields.uid))
        if Needs.UID in value.needs and fields.uid is None:
            raise BadValue(f"The {fields.kind} has no `uid`.")
        if Needs.CHANNEL in value.needs:
            record.channel, record.to = _place(fields)
            record.channel_type = fields.channel_type or GROUP_TYPE
        if Needs.PEER in value.needs:
            record.to = _needed(fields, "to")
        if Needs.MESSAGE in value.needs:
            record.id = _needed(fields, "id")
        if isinstance(value, Avatar):
            record.channel = _text_of(fields.channel)
            if bool(record.channel) == bool(record.uid) or len(fields.files or ()) != 1:
                raise BadValue("An avatar needs one entry in `files`, and `uid` or `channel`.")
            record.files = tuple(map(self._attached, fields.files or ()))
        return record

    def _message(self, fields: Fields, line: int) -> Message:
        """Return the record of a message line. Raise `BadValue` if its sender, channel, id, time or
        content is missing, or if it has two kinds of content."""
        if fields.uid is None:
            raise BadValue("The message has no `uid`. Write ____system if it has no sender.")
        channel, to = _place(fields)
        if fields.payload != NO_JSON and fields.payload_base64 is not None:
            raise BadValue("The message has `payload` and `payload_base64`. Give only one.")
        payload = _object(fields, "payload") or fields.payload_base64
        has_mentions = bool(fields.mentions or fields.mentions_all)
        if payload is not None and (fields.text or has_mentions):
            raise BadValue("The message has a payload, and also `text` or mentions. Give only one.")
        has_files = bool(fields.file or fields.files)
        if payload is None and fields.text is None and not has_files and not fields.deleted:
            raise BadValue("The message has no `text`, `payload` or `file`.")
        message = Message(
            self.source,
            line,
            id=_needed(fields, "id"),
            uid=str(fields.uid),
            time_ms=self.times.ms_of(_needed(fields, "time")),
            channel=channel,
            to=to,
            text=fields.text or "",
            payload=payload,
            thread=_text_of(fields.thread),
            mentions=tuple([str(uid) for uid in fields.mentions]) if fields.mentions else (),
            mentions_all=bool(fields.mentions_all),
            deleted=bool(fields.deleted),
            channel_type=fields.channel_type or GROUP_TYPE,
            client_msg_no=_text_of(fields.client_msg_no),
            red_dot=fields.red_dot is None or bool(fields.red_dot),
            expire=fields.expire or 0,
            setting=fields.setting or 0,
            topic=fields.topic or "",
        )
        if has_files and not message.deleted:
            single = [FileFields(fields.file)] if fields.file else []
            self._attach(message, single + (fields.files or []))
        return message

    def _attach(self, message: Message, files: list[FileFields]) -> None:
        """Attach local files to a message. For a URL, only mention the file in the message's
        text."""
        for one in files:
            if is_address(one.path):
                # The address stays out of the report too, because it can have a token.
                self._report.note(
                    LINKS_LEFT_OUT, self.source, message.line, f"message {shown(message.id)}"
                )
                message.text = with_file_name(message.text, one.name or "")
                continue
            message.files += (self._attached(one),)

    def _attached(self, file: FileFields) -> Attached:
        """Return the attachment for a local file, named after its path by default. Raise `BadValue`
        unless the file lies in the input's folder."""
        path, name = file_below(self._folder, file.path), file.name
        if name is None:
            name = PurePosixPath(file.path.replace("\\", "/")).name
        return Attached(str(path), name, file.content_type or "", file.id or "")


def foreign_fields(fields: Fields) -> list[str]:
    """Return the fields of a valid line that have a value, but belong to another kind of line."""
    kind = fields.kind
    if _GET_FOREIGN[kind](fields) == _UNSET[kind]:
        return []
    names = [name for name in _FOREIGN_FIELDS[kind] if getattr(fields, name) not in _EMPTY]
    return [f"`{name}` of a {kind}" for name in names]


def name_of(path: Path) -> str:
    """Return a path for the report, without bytes that are no characters."""
    return str(path).encode(errors="replace").decode()


def with_file_name(text: str, name: str) -> str:
    """Return the text with a placeholder for a file that the import leaves out."""
    mark = f"[file: {name}]" if name else "[file]"
    return f"{text}\n{mark}" if text else mark


def _text_of(value: Id) -> str:
    return "" if value is None else str(value)


def _needed(fields: Fields, name: str) -> str:
    """Return a required field as text. Raise `BadValue` if it is missing or empty."""
    value = getattr(fields, name)
    if value is None or value == "":
        raise BadValue(f"The {fields.kind} has no `{name}`.")
    return str(value)


def _place(fields: Fields) -> tuple[str, str]:
    """Return `channel` and `to`. Raise `BadValue` unless exactly one of them is set."""
    channel, to = _text_of(fields.channel), _text_of(fields.to)
    if bool(channel) == bool(to):
        has = "both `channel` and `to`" if to else "neither `channel` nor `to`"
        raise BadValue(
            f"The {fields.kind} has {has}. Use `channel` in a group, and `to` in a direct chat."
        )
    return channel, to


def _object(fields: Fields, name: str) -> bytes | None:
    """Return a field's raw JSON object, or None. Raise `BadValue` for another JSON value."""
    raw: msgspec.Raw = getattr(fields, name)
    if raw == NO_JSON:
        return None
    body = bytes(raw)
    if not body.startswith(b"{"):
        raise BadValue(f"`{name}` must be a JSON object, without quotes around it.")
    return body
