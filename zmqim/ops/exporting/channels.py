"""Writes the lines of one channel. A backend's `MessageReader` decides which messages still
exist."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from itertools import chain
from typing import Final

import msgspec

from zmqim.chat.channels import is_topic, named_in, shown_sender
from zmqim.chat.codes import REPLY_SETTING, ChannelType, MessageFlag
from zmqim.chat.features.files.model import BY_MESSAGE, STORED
from zmqim.chat.features.groups.model import GroupRow
from zmqim.chat.features.groups.rows import group_of
from zmqim.chat.features.messages.model import (
    DELETED_FLAG,
    STREAM_SETTING,
    MessageRow,
    SendMessage,
    decode_send,
)
from zmqim.chat.features.messages.permissions import MEMBER_TYPES
from zmqim.chat.features.streams.model import MAIN_KEY, STREAM
from zmqim.chat.features.threads.model import root_in
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.rows.keys import MEMBER_TAG
from zmqim.chat.machine.tables import Tables
from zmqim.chat.reading.expiry import end_of_send
from zmqim.chat.reading.reader import MessageReader
from zmqim.chat.reading.streams import WITH_SNAPSHOTS
from zmqim.ids import is_over, ms_of
from zmqim.limits import PULL_BYTES_MAX
from zmqim.ops.exporting.channel_states import ChannelStates
from zmqim.ops.exporting.message_ids import MessageIds
from zmqim.ops.exporting.output import Line, Output, place_of
from zmqim.ops.exporting.payloads import content_of
from zmqim.ops.exporting.people import People
from zmqim.ops.importing.report import Steps

_PAGE_ROWS: Final = 1_000
_KEPT_SETTINGS: Final = 0xFF & ~(REPLY_SETTING | STREAM_SETTING)
_RED_DOT: Final = int(MessageFlag.RED_DOT)
_UNIX_TIME_ZERO: Final = datetime(1970, 1, 1, tzinfo=UTC)


class _Snapshot(msgspec.Struct):
    text: str


class ChannelExport:
    """One channel of a partition, at the timestamp `hlc`."""

    def __init__(
        self,
        state: Tables,
        channel: Channel,
        hlc: int,
        people: People,
        ids: MessageIds,
        output: Output,
    ) -> None:
        self._state = state
        self._channel = channel
        self._reader = MessageReader(state, channel, "", hlc)
        self._people = people
        self._ids = ids
        self._output = output
        self._counts = output.summary.counts
        self._type, self._name = channel.head.channel_type, channel.head.channel_id
        self._named = named_in(self._type, self._name)
        self._has_changes = state.changes.counter(channel.chan16).change > 0
        self._has_files = bool(state.rows.scan(BY_MESSAGE, (channel.chan16,), 1))
        self._has_streams = bool(state.rows.scan(STREAM, (channel.chan16,), 1))
        self._is_whole = output.version > 1
        self._states = ChannelStates(state, channel, hlc, people, ids, output)
        self._last_sequence = 0
        """The sequence number of the last exported message."""

    def write(self, steps: Steps) -> None:
        """Write the group, its members, the messages with their reactions, and the read marks.

        Skip command channels and temporary channels. An internal channel gives only its lists.
        Format 1 leaves out disbanded groups.
        """
        head = self._channel.head
        is_direct = self._type == ChannelType.PERSON
        # Internal channels hold the system uids, the lists of a person, or messages for programs.
        is_internal = not self._type or (is_direct and "@" not in self._name)
        if head.command or self._type == ChannelType.TEMPORARY:
            return
        if is_internal:
            self._states.write_lists()
        elif head.disband and not self._is_whole:
            self._output.summary.dropped_rights["disbanded groups"] += 1
        else:
            self._write_history(steps, is_direct=is_direct)
            self._states.write(chain(self._named, self._members()))

    def _write_history(self, steps: Steps, *, is_direct: bool) -> None:
        """Write the group with its members, then the messages, then the read marks."""
        head, left_out = self._channel.head, self._output.summary.left_out
        if not is_direct:
            self._write_group()
        self._ids.clear()
        for row in self._messages():
            self._write_message(row)
            steps.advance()
        if not self._last_sequence:
            return
        self._counts["direct chats"] += is_direct
        hides = head.floors or (head.controls is not None and head.controls.hidden_upto)
        if hides and not self._is_whole:
            left_out["rules that hide a channel's earlier messages from some readers"] += 1
        for uid in self._named:
            self._write_mark(uid)
        for uid in self._members():
            if uid not in self._named:
                self._write_mark(uid)

    def _write_group(self) -> None:
        """Write the `group` line, and a `member` line for each member. In format 2, members with a
        role come first."""
        is_group = self._type == ChannelType.GROUP  # The line `room` has the name of a room.
        group = (group_of(self._state, self._channel) if is_group else None) or GroupRow()
        line: Line = {"kind": "group", **self._place()}
        if self._is_whole and self._has_members():
            line["all_members"] = True
        self._output.write_profile(line, group.profile)
        # The order of the roles decides who inherits the group.
        first = list(filter(self._is_current, group.roles)) if self._is_whole else []
        for uid in chain(first, (uid for uid in self._members() if uid not in first)):
            more: Line = {"role": group.roles[uid]} if uid in group.roles else {}
            if self._is_whole and self._people.is_deleted(uid):
                more["account_deleted"] = True
            self._output.write({"kind": "member", **self._place(), "uid": uid, **more})

    def _has_members(self) -> bool:
        """Return True if the channel can have its own list of members."""
        return self._type in MEMBER_TYPES and not is_topic(self._type, self._name)

    def _members(self) -> Iterator[str]:
        """Yield the uids of the current members, without erased users."""
        if not self._has_members():
            return
        after = ""
        while rows := self._state.sets.rows(MEMBER_TAG, self._channel, after, _PAGE_ROWS):
            yield from [uid for uid, is_present in rows if is_present and self._is_current(uid)]
            after = rows[-1][0]

    def _is_current(self, uid: str) -> bool:
        """Return False if the partition's rows of `uid` belong to an erased user."""
        return not self._people.is_erased_after(uid, self._state.applied.hlc)

    def _messages(self) -> Iterator[MessageRow]:
        """Yield the channel's messages that retention has left, the oldest first, reading them page
        by page."""
        first, last = self._reader.first, self._reader.last
        while first <= last:
            upto = min(last, first + _PAGE_ROWS - 1)
            rows = self._state.messages.run(
                self._channel, first, upto, down=False, bytes_max=PULL_BYTES_MAX
            )
            yield from rows
            first = rows[-1].sequence + 1

    def _write_message(self, row: MessageRow) -> None:
        """Write a message and its reactions. Skip an erased, expired or deleted message, apart from
        a placeholder in format 2.

        The line has the latest edit and the streamed text. Optional fields appear only if they are
        set. `red_dot` is False for a message outside of a thread that does not count as unread.
        """
        send = decode_send(row.operation)
        is_erased = self._people.is_erased_after(send.from_uid, row.hlc)
        has_expired = is_over(end_of_send(send, row.hlc), ms_of(self._reader.hlc))
        if is_erased or has_expired or send.flags & DELETED_FLAG:
            if self._is_whole:
                self._write_trace(row, send, "" if is_erased else shown_sender(send.from_uid))
            return
        uid, number = shown_sender(send.from_uid), send.client_msg_no
        own_id, needs_number = self._ids.add(row.sequence, uid, number, row.message_id)
        thread = self._thread_of(send, own_id)
        line = self._start_of_message(own_id, send.from_uid, row.hlc)
        shown = decode_send(self._reader.form_of(row).operation) if self._has_changes else send
        streamed = self._streamed_text(row) if self._has_streams else None
        line |= content_of(shown.payload, bool(root_in(send.setting)), streamed)
        optional = {
            "thread": thread,
            "files": self._files_of(row) if self._has_files else None,
            "client_msg_no": needs_number and number,
            "expire": send.expire,
            "setting": send.setting & _KEPT_SETTINGS,
            "topic": send.topic,
        }
        line |= {name: value for name, value in optional.items() if value}
        if not thread and not send.flags & _RED_DOT:
            line["red_dot"] = False
        if "text" in line and "files" in line:  # An import would make a file's payload from these.
            line["payload"] = {"type": 1, "content": line.pop("text")}
        self._output.write(line)
        self._counts["replies"] += bool(thread)
        self._ids.has_replies |= bool(thread)
        self._last_sequence = row.sequence
        if self._has_changes:
            self._write_reactions(row.sequence, own_id)

    def _write_trace(self, row: MessageRow, send: SendMessage, uid: str) -> None:
        """Write a placeholder without content and original id for a message that is gone, if it is
        the last message of its sender or of the channel.

        A sender's last message has marked the channel as read, and has made the sender's profile
        visible to the other members.
        """
        state, channel = self._state, self._channel
        lasts = state.senders.last(channel, uid), state.threads.last_outside(channel, uid)
        if not uid or row.sequence not in lasts:
            # The channel's last message decides whether lists show a deleted conversation again.
            if row.sequence < channel.head.last_sequence:
                return
            uid = ""
        own_id = self._ids.add_deleted(row.sequence)
        optional = {"thread": self._thread_of(send, own_id), "expire": send.expire}
        line = self._start_of_message(own_id, uid, row.hlc) | {"deleted": True}
        self._output.write(line | {name: value for name, value in optional.items() if value})
        self._counts["deleted messages"] += 1
        self._counts["replies"] += bool(optional["thread"])
        self._last_sequence = row.sequence

    def _start_of_message(self, own_id: str, sender: str, hlc: int) -> Line:
        """Return the fields that every message line has: kind, channel, the exported id `own_id`,
        sender, and the time of the timestamp `hlc`."""
        moment = _UNIX_TIME_ZERO + timedelta(milliseconds=ms_of(hlc))
        time = moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")
        uid = shown_sender(sender)
        return {"kind": "message", **self._place(sender), "id": own_id, "uid": uid, "time": time}

    def _thread_of(self, reply: SendMessage, reply_id: str) -> str:
        """Return the id of a reply's root, or "". A deleted root gets a line without its sender and
        its content, which holds the thread together."""
        sequence = root_in(reply.setting)
        if not sequence:
            return ""
        if found := self._ids.of(sequence):
            return found
        root = self._reader.message(sequence)
        if root is None:
            return ""
        root_id = self._ids.add_deleted_root(sequence, reply_id)
        line = self._start_of_message(root_id, "", root.hlc) | {"deleted": True}
        expire = decode_send(root.operation).expire
        self._output.write(line | {"expire": expire} if expire else line)
        self._counts["deleted messages"] += 1
        return root_id

    def _streamed_text(self, row: MessageRow) -> str | None:
        """Return the text that a stream has added to a message, or None."""
        for stream in self._reader.with_streams([row], WITH_SNAPSHOTS)[1]:
            for lane in stream.lanes:
                with suppress(msgspec.DecodeError):
                    if lane.event_key == MAIN_KEY:
                        return msgspec.json.decode(lane.snapshot, type=_Snapshot).text
        return None

    def _files_of(self, row: MessageRow) -> list[Line]:
        """Copy the files of a message into the export, and return their entries for `files`."""
        state = self._state
        copied = [
            self._output.copy_file(file)
            for file in state.files.listed(BY_MESSAGE, (self._channel.chan16, row.sequence))
            if file.stage == STORED and not state.file_endings.has_ended(file, self._reader.hlc)
        ]
        return [one for one in copied if one is not None]

    def _write_reactions(self, sequence: int, message: str) -> None:
        """Write a line for each reaction to the message with this sequence number, whose exported
        id is `message`. Skip erased users."""
        changes, chan16 = self._state.changes, self._channel.chan16
        if not (tally := list(changes.tally(chan16, sequence))):
            return
        by_user = changes.emojis_by_user(chan16, sequence)
        # Readers see the emojis in the order of their first use.
        for emoji in tally:
            for uid in [uid for uid, own in by_user.items() if emoji in own]:
                if self._is_current(uid):
                    line = {"kind": "reaction", **self._place(uid), "id": message, "uid": uid}
                    self._output.write(line | {"emoji": emoji})

    def _write_mark(self, uid: str) -> None:
        """Write a read mark, unless the user has read everything."""
        marked = self._people.position(uid, self._type, self._name)
        if marked is None or not self._is_current(uid):
            return
        # A user's own message also marks the channel as read.
        floor = max(marked, self._state.threads.last_outside(self._channel, uid))
        if floor < self._last_sequence:
            message = self._ids.last_upto(floor)
            self._output.write({"kind": "read", **self._place(uid), "uid": uid, "id": message})

    def _place(self, uid: str = "") -> Line:
        """Return the fields that identify this channel in a line. In a direct chat, a line of the
        user `uid` names the other user in `to`."""
        return place_of(self._type, self._name, uid)
