"""Turns the users, conversations and messages of an export into records.

Users and channels keep Slack's ids, because names change between two exports. A message's id is its
`ts`, which is unique in its conversation.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Final, NamedTuple, TypeVar

import msgspec

from zmqim.chat.features.profiles.model import TITLE_CHARACTERS_MAX
from zmqim.chat.roles import MEMBER, OWNER
from zmqim.formats.names import plain_line
from zmqim.importing.notes import (
    ATTACHMENTS_LEFT_OUT,
    FOLDERS_LEFT_OUT,
    LINKS_LEFT_OUT,
    NAMES_KEPT,
    NOTICES_LEFT_OUT,
    REACTIONS_UNNAMED,
    THIRD_LEFT_OUT,
    VERSIONS_LEFT_OUT,
)
from zmqim.importing.readers.faults import BadFile, shown
from zmqim.importing.readers.fields import name_of, with_file_name
from zmqim.importing.readers.slack.archive import LISTS, Archive, plain_folder
from zmqim.importing.readers.slack.emojis import emoji_of
from zmqim.importing.readers.slack.texts import PlainText
from zmqim.importing.readers.text_files import whole_characters
from zmqim.importing.records import Group, Member, Message, Reaction, Record, User
from zmqim.importing.report import Report

_NOTICES: Final = ("channel_join", "channel_leave", "group_join", "group_leave")
_VERSIONS: Final = ("message_changed", "message_deleted")
_SLACKBOT: Final = "USLACKBOT"
_TS: Final = re.compile(r"(\d{9,10})(?:\.(\d{1,9}))?", re.ASCII)
_DEPTH_USED: Final = 4
"""The deepest text that the reader uses is a user of a reaction."""
_T = TypeVar("_T")


class _Profile(msgspec.Struct):
    name: str | None = None
    display_name: str | None = None
    real_name: str | None = None


class _User(_Profile, kw_only=True):
    id: str
    profile: _Profile | None = None


class _Conversation(msgspec.Struct):
    id: str
    name: str | None = None
    creator: str | None = None
    members: list[str] | None = None


class _Reaction(msgspec.Struct):
    name: str
    users: list[str] | None = None
    count: int = 0


class _Attachment(msgspec.Struct):
    name: str | None = None
    text: str | None = None
    fallback: str | None = None


class _Message(msgspec.Struct):
    ts: str
    subtype: str | None = None
    user: str | None = None
    user_profile: _Profile | None = None
    bot_id: str | None = None
    bot_profile: _Profile | None = None
    username: str | None = None
    text: str | None = None
    thread_ts: str | None = None
    reactions: list[_Reaction] | None = None
    file: _Attachment | None = None
    files: list[_Attachment] | None = None
    attachments: list[_Attachment] | None = None


class _Place(NamedTuple):
    """A channel, or else the users of a direct chat."""

    channel: str
    pair: tuple[str, ...] = ()

    def to(self, uid: str) -> str | None:
        """Return `to` for a record of this user, or None for a third party in a direct chat."""
        if self.channel:
            return ""
        if uid not in self.pair:
            return None
        return self.pair[-1] if uid == self.pair[0] else self.pair[0]


def read_slack(path: Path, report: Report) -> Iterator[Record]:
    """Yield the records of an export, and report its faults. Raise `BadFile` if this is no
    export."""
    with closing(Archive(path)) as archive:
        yield from _Export(archive, name_of(path), report).records()


class _Export:
    def __init__(self, archive: Archive, source: str, report: Report) -> None:
        self._archive = archive
        self._source = source
        self._report = report
        self._users: dict[str, str] = {}
        self._channels: dict[str, str] = {}
        self._places: dict[str, _Place] = {}
        """The conversations by the names of their folders."""

    def records(self) -> Iterator[Record]:
        files = self._archive.top_files
        for users in [one for one in ("users.json", "org_users.json") if one in files]:
            for source, line, user in self._entries(users, _User):
                yield from self._new_user(source, line, user.id, _name_in(user.profile, user))
        for name in [one for one in LISTS if one in files]:
            for source, line, conversation in self._entries(name, _Conversation):
                yield from self._conversation(source, line, conversation, name == "dms.json")
        for folder, days in self._archive.days.items():
            place = self._places.get(folder)
            if place is None:
                self._report.skip_file(FOLDERS_LEFT_OUT, self._source, shown(folder))
                continue
            for day in days:
                for source, line, message in self._entries(day, _Message):
                    yield from self._message(source, line, message, place)

    def _entries(self, name: str, shape: type[_T]) -> Iterator[tuple[str, int, _T]]:
        source = whole_characters(f"{self._source}/{name}")
        self._report.open_file(source)
        try:
            for line, entry in self._archive.entries(name):
                try:
                    yield source, line, _converted(entry, shape)
                except msgspec.ValidationError as error:
                    self._report.fault(source, line, f"Slack writes no such entry: {error}.")
        except BadFile as fault:
            self._report.fault(source, fault.line, str(fault))

    def _new_user(self, source: str, line: int, uid: str, name: str) -> Iterator[Record]:
        if uid and uid not in self._users:
            self._users[uid] = name = _title(name)
            yield User(source, line, uid, name)

    def _conversation(
        self, source: str, line: int, found: _Conversation, is_direct: bool
    ) -> Iterator[Record]:
        members = tuple(dict.fromkeys(found.members or ()))
        if is_direct and 1 <= len(members) <= 2:
            place = _Place("", members)
        else:
            place = _Place(found.id)
            self._channels[found.id] = name = _title(found.name or "")
            yield Group(source, line, found.id, name)
            for uid in members:
                yield Member(source, line, found.id, uid, OWNER if uid == found.creator else MEMBER)
        self._places[found.id] = self._places[plain_folder(found.name or found.id)] = place

    def _message(self, source: str, line: int, found: _Message, place: _Place) -> Iterator[Record]:
        note, named = self._report.note, f"message {shown(found.ts)}"
        if found.subtype in _NOTICES or found.subtype in _VERSIONS:
            kind = NOTICES_LEFT_OUT if found.subtype in _NOTICES else VERSIONS_LEFT_OUT
            self._report.skip(kind, source, line, named)
            return
        time = _TS.fullmatch(found.ts)
        if time is None:
            self._report.fault(source, line, f"The `ts` {shown(found.ts)} is no time.")
            return
        uid, is_deleted = found.user or found.bot_id or "", found.subtype == "tombstone"
        if is_deleted and place.to(uid) is None:
            uid = place.pair[0]  # Slack names its own bot as the sender of a deleted root.
        to = place.to(uid)
        if to is None:
            self._report.skip(THIRD_LEFT_OUT, source, line, named)
            return
        name = _name_in(found.user_profile, found.bot_profile) or found.username or ""
        yield from self._new_user(source, line, uid, "Slackbot" if uid == _SLACKBOT else name)
        plain = PlainText("" if is_deleted else _text_in(found), self._users, self._channels)
        files = [] if is_deleted else found.files or ([found.file] if found.file else [])
        for file in files:
            plain.text = with_file_name(plain.text, file.name or "")
        for _ in range(len(files) or plain.file_links):
            note(LINKS_LEFT_OUT, source, line, named)
        if found.attachments and (found.text or not plain.text) and not is_deleted:
            note(ATTACHMENTS_LEFT_OUT, source, line, named)
        yield Message(
            source,
            line,
            id=found.ts,
            uid=uid,
            time_ms=int(time[1] + (time[2] or "").ljust(3, "0")[:3]),
            channel=place.channel,
            to=to,
            text=plain.text,
            thread="" if found.thread_ts == found.ts else found.thread_ts or "",
            mentions=tuple(plain.mentions),
            mentions_all=plain.mentions_all,
            deleted=is_deleted,
        )
        for reaction in () if is_deleted else found.reactions or ():
            yield from self._reactions(source, line, found.ts, reaction, place)

    def _reactions(
        self, source: str, line: int, ts: str, found: _Reaction, place: _Place
    ) -> Iterator[Record]:
        note, users = self._report.note, found.users or []
        emoji = emoji_of(found.name)
        if emoji is None:
            emoji = f":{found.name}:"
            note(NAMES_KEPT, source, line, shown(emoji))
        if found.count > len(users):
            note(REACTIONS_UNNAMED, source, line, f"{found.count - len(users)} on {shown(ts)}")
        for uid in users:
            to = place.to(uid)
            if to is None:
                self._report.skip(THIRD_LEFT_OUT, source, line, f"a reaction to {shown(ts)}")
            else:
                yield Reaction(source, line, ts, uid, emoji, place.channel, to)


def _converted(entry: object, shape: type[_T]) -> _T:
    """Return an entry as a struct whose texts are valid Unicode."""
    try:
        found = msgspec.convert(entry, shape)
        msgspec.msgpack.encode(found)
    except UnicodeEncodeError:
        return msgspec.convert(_with_whole_characters(entry, _DEPTH_USED), shape)
    return found


def _with_whole_characters(value: object, depth: int) -> object:
    if isinstance(value, str):
        return whole_characters(value)
    if isinstance(value, list) and depth:
        return [_with_whole_characters(one, depth - 1) for one in value]
    if isinstance(value, dict) and depth:
        return {
            whole_characters(key): _with_whole_characters(one, depth - 1)
            for key, one in value.items()
        }
    return value


def _name_in(*profiles: _Profile | None) -> str:
    names = [(one.display_name or one.real_name or one.name) for one in profiles if one]
    return next(filter(None, names), "")


def _title(name: str) -> str:
    return plain_line(name)[:TITLE_CHARACTERS_MAX]


def _text_in(message: _Message) -> str:
    """Return the text. A bot often has its text only in attachments."""
    parts = [one.fallback or one.text for one in message.attachments or ()]
    return message.text or "\n".join(filter(None, parts))
