"""Imports a channel's permissions, settings and per-user state (history format 2).

These lines are written after the channel's messages and conversations.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from msgspec.structs import astuple, replace

from zmqim.chat.channels import named_in, peer_of
from zmqim.chat.codes import ChannelType, ListAction, ListName
from zmqim.chat.encoding import encode
from zmqim.chat.features.changes.model import PIN, PINS_MAX, EditRow
from zmqim.chat.features.controls.model import LAST_SEND, MUTED
from zmqim.chat.features.controls.rows import controls_of, put_number, set_hidden_upto
from zmqim.chat.features.conversations.model import ConversationRow
from zmqim.chat.features.erasure_jobs.model import MAKER
from zmqim.chat.features.erasure_jobs.rows import note_maker
from zmqim.chat.features.files.model import group_avatar
from zmqim.chat.features.groups.heirs import note_succession, put_banned_heirs
from zmqim.chat.features.groups.model import AUTHOR, INVITED, BannedHeirs, GroupRow
from zmqim.chat.features.groups.rows import group_of, put_group
from zmqim.chat.features.history.rows import is_deleted
from zmqim.chat.features.joining.model import (
    BARRED,
    JOIN_REQUEST,
    LINKS_MAX,
    SEATS,
    Entrance,
    JoinRequest,
    Link,
)
from zmqim.chat.features.joining.rows import entrance_of, put_entrance
from zmqim.chat.features.members.model import ChangeList, Generation, RoomFlags
from zmqim.chat.features.members.rows import MembershipRow
from zmqim.chat.features.messages.model import decode_send
from zmqim.chat.features.overview.model import SETTINGS, Settings
from zmqim.chat.features.overview.rows import end_former_marks
from zmqim.chat.features.owners.model import FORMER_MEMBER
from zmqim.chat.features.owners.starts import DROPPED
from zmqim.chat.features.postponed.model import (
    POSTPONED,
    POSTPONED_MESSAGES_MAX,
    PostponedMessage,
    postponed_in,
)
from zmqim.chat.features.threads.model import Following, root_in
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.rows.keys import MEMBER_TAG
from zmqim.chat.roles import GROUP_TYPE
from zmqim.chat.rules.rooms import set_flags
from zmqim.ops.importing import notes, states
from zmqim.ops.importing.records import Message, State
from zmqim.ops.importing.writing.channel_import import ChannelImport
from zmqim.ops.importing.writing.deleted_accounts import mark_deleted
from zmqim.ops.importing.writing.files import ImportedFiles
from zmqim.ops.importing.writing.payloads import payload_of
from zmqim.ops.importing.writing.stored_states import channel_has

_MARKS: Final = {states.Invited: INVITED, states.ErasedMember: FORMER_MEMBER}


class _Unfit(Exception):
    """The line does not fit the other lines of its channel."""


class StateWriter:
    """Writes the lines of one channel. A channel that the cluster already has takes none."""

    def __init__(self, work: ChannelImport, files: ImportedFiles) -> None:
        self._work = work
        self._files = files
        self._tables = work.tables
        self._target = work.job.target
        self._banned = BannedHeirs()

    def write(self, records: Iterable[State]) -> None:
        """Write the lines, or report why they are left out. A line that does not fit is a fault.

        A channel that the backup already has keeps its state. Its line counts as known if the
        stored state is the same, and is reported otherwise.
        """
        work, report = self._work, self._work.job.report
        for record in records:
            reason = work.obstacle(record.uid) or (None if work.is_new else notes.STORED_STATE)
            if reason is not None:
                self._files.drop_avatar(self._target, record)
                if reason is notes.STORED_STATE and (
                    channel_has(work, record) or self._files.has_avatar(self._target, record)
                ):
                    report.took(record)
                    report.known[states.COUNTED_AS] += 1
                else:
                    work.note(reason, record, f"`{record.kind}`")
                self._target.wrote()
                continue
            try:
                self._write(record, states.value_of(record.kind, record.value))
            except _Unfit as unfit:
                # Leaving the line out could give somebody a permission.
                report.fault(record.source, record.line, f"The `{record.kind}` {unfit}.")
            else:
                report.took(record)
                report.counts[states.COUNTED_AS] += 1
            self._target.wrote()

    def _write(self, record: State, value: states.Value) -> None:
        """Store one line. Raise `_Unfit` if it contradicts the channel's other lines."""
        uid = record.uid
        match value:
            case states.Settings():
                home, key = self._target.of_user(uid), (uid, *self._work.name)
                rows = home.rows
                end_former_marks(home, *key, self._generation())
                if rows.get(SETTINGS, key) is None:
                    rows.put(SETTINGS, key, encode(Settings(value.notify, value.pinned)))
            case states.Conversation():
                self._write_conversation(uid, value)
            case states.NoConversation():
                self._target.of_user(uid).conversations.delete(uid, *self._work.name)
            case states.Postponed():
                self._postpone(uid, self._message(record.id))
            case states.Denied() | states.Allowed():
                which = ListName.DENY if isinstance(value, states.Denied) else ListName.ALLOW
                if self._work.name[0] == ChannelType.PERSON:
                    raise _Unfit("is in a direct chat. Write `block` or `friend`")
                change = ChangeList(*self._work.name, int(which), int(ListAction.ADD), [uid])
                self._target.apply(self._tables, change)
            case _:
                channel = self._work.log.channel
                self._tables.heads.changed(channel)
                if states.Needs.GROUP in value.needs or isinstance(value, states.Avatar):
                    self._write_of_group(channel, record, value)
                else:
                    self._write_of_channel(channel, record, value)

    def _write_of_channel(self, channel: Channel, record: State, value: states.Value) -> None:
        """Store a line that is not limited to groups, such as flags, an edit or a pin."""
        tables, head, uid = self._tables, channel.head, record.uid
        match value:
            case states.Flags():
                head.large, head.ban, head.disband, *others = astuple(value)
                head.send_ban, head.allow_stranger = others
            case states.Room():
                set_flags(tables, channel, RoomFlags(value.open, value.watch_without_token))
                head.controls = replace(controls_of(channel), slow_seconds=value.slow_seconds)
                group = group_of(tables, channel) or GroupRow()
                group.profile = replace(group.profile, name=value.name)
                put_group(tables, channel, group)
            case states.Hidden() if self._work.name[0] == GROUP_TYPE:
                upto, controls = self._upto(value.upto), controls_of(channel)
                set_hidden_upto(tables.rows, channel, uid, upto, tables.version.rules)
                head.controls = replace(controls, hidden_upto=max(controls.hidden_upto, upto))
            case states.Hidden() | states.Dropped():
                if isinstance(value, states.Dropped):
                    uid = DROPPED
                elif uid not in named_in(*self._work.name):
                    raise _Unfit("needs a group, or a channel whose id names the user")
                elif value.deleted:
                    mark_deleted(self._work.job, uid)
                head.floors = {**head.floors, uid: (self._upto(value.upto), 0)}
            case states.FormerMember():
                self._write_former_member(channel, uid, value)
            case states.Edit():
                self._write_edit(channel, self._message(record.id), value)
            case states.Pin():
                sequence, chan16 = self._message(record.id), channel.chan16
                if len(tables.rows.scan(PIN, (chan16,), PINS_MAX)) >= PINS_MAX:
                    raise _Unfit(f"is one too many: a channel has at most {PINS_MAX}")
                tables.rows.put(PIN, (chan16, sequence), b"")
                row = tables.changes.state(chan16, sequence)
                tables.changes.note(chan16, sequence, row, self._target.hlc)
            case states.Threads():
                self._write_threads(channel, uid, value)
            case _:
                raise AssertionError(f"nothing writes the kind {record.kind!r}")

    def _write_of_group(self, channel: Channel, record: State, value: states.Value) -> None:
        """Store a line about a group, such as its controls, its ownership or a mute."""
        tables, head, uid = self._tables, channel.head, record.uid
        rows, key, controls = tables.rows, (channel.chan16, uid), controls_of(channel)
        match value:
            case states.Controls():
                head.controls = replace(
                    controls,
                    for_admins=value.for_admins,
                    slow_seconds=value.slow_seconds,
                    hides_history=value.hides_history,
                )
            case states.Mute():
                put_number(rows, MUTED, channel, uid, value.until)
                head.controls = replace(
                    controls, muted_until=max(controls.muted_until, value.until)
                )
            case states.LastSend():
                put_number(rows, LAST_SEND, channel, uid, value.time)
            case states.Generation():
                head.generation = Generation(value.number, self._work.old_index, 0, 0)
            case states.Avatar():
                group, to = group_of(tables, channel) or GroupRow(), head.channel_id
                address = self._files.bind_avatar(
                    self._target, record, value.address, group_avatar(to, "")
                )
                group.profile = replace(group.profile, avatar=address)
                put_group(tables, channel, group)
            case states.Ownership():
                group = group_of(tables, channel) or GroupRow()
                group.is_owned = True
                put_group(tables, channel, group)
                rows.delete(MAKER, (channel.chan16,))
                note_succession(tables, channel, has_heir=value.has_heir)
                self._banned = BannedHeirs((), value.skips_banned, value.is_vacant)
            case states.BannedHeir():
                self._banned = replace(self._banned, uids=(*self._banned.uids, uid))
                put_banned_heirs(tables, channel, self._banned)
            case states.Maker():
                note_maker(tables, channel, uid)
            case states.Author():
                rows.put(AUTHOR, key, encode(value.fields))
            case states.Invited() | states.ErasedMember():
                rows.put(_MARKS[type(value)], key, b"")
            case _:
                self._write_entrance(channel, uid, value)

    def _write_entrance(self, channel: Channel, uid: str, value: states.Value) -> None:
        """Store an invite link, a join request, a user's used links, or a bar against joining."""
        rows, key = self._tables.rows, (channel.chan16, uid)
        entrance = entrance_of(self._tables, channel) or Entrance()
        match value:
            case states.Link():
                if len(entrance.links) >= LINKS_MAX:
                    raise _Unfit(f"is one too many: a group has at most {LINKS_MAX}")
                link_id, digest, *others = astuple(value)
                entrance.links.append(Link(link_id, digest, uid, *others))
            case states.JoinRequest():
                rows.put(JOIN_REQUEST, key, encode(JoinRequest(value.link_id, value.asked_at)))
            case states.UsedLinks():
                rows.put(SEATS, key, encode(value.link_ids))
            case states.Barred():
                rows.put(BARRED, key, b"")
            case _:
                raise AssertionError(f"nothing writes the kind {value.kind!r}")
        put_entrance(self._tables, channel, entrance)

    def _write_former_member(self, channel: Channel, uid: str, value: states.FormerMember) -> None:
        """Add and remove the user, so that the membership row limits which messages the user
        reads.

        A member of a former group with the same id gets a version from before this import.
        """
        sets, upto = self._tables.sets, self._upto(value.upto)
        if sets.is_member(channel, uid):
            raise _Unfit(f"names {uid!r}, who has a `member` line too")
        self._target.index += 1
        index = channel.head.member_version = self._target.index
        version = self._work.old_index if value.is_of_former_group else index
        sets.add(MEMBER_TAG, channel, [uid], index)
        sets.remove(MEMBER_TAG, channel, [uid], MembershipRow(False, version, upto))

    def _write_edit(self, channel: Channel, sequence: int, value: states.Edit) -> None:
        """Store one version of an edited message, and make it the current one. A line without a
        payload stands for the last version, whose text the message itself has."""
        tables, chan16 = self._tables, channel.chan16
        send = decode_send(tables.messages.get(channel, sequence).operation)
        payload = send.payload
        if value.payload is not None:
            earlier = Message("", 0, "", "", 0, payload=value.payload)
            payload = payload_of(earlier, root_in(send.setting), [])
        self._target.index += 1
        index, hlc = self._target.index, tables.version.stamp_at(value.time)
        tables.changes.put_edit(chan16, sequence, index, EditRow(value.version, hlc, payload))
        row = tables.changes.state(chan16, sequence)
        row = replace(row, version=value.version, updated_hlc=hlc, edit_index=index)
        tables.changes.note(chan16, sequence, row, self._target.hlc)

    def _write_conversation(self, uid: str, value: states.Conversation) -> None:
        """Store a user's conversation in this channel, with the line's message ids converted to
        sequence numbers. A manual unread mark sits at the read position."""
        conversations, name = self._target.of_user(uid).conversations, self._work.name
        read = self._upto(value.read)
        row = ConversationRow(
            *name,
            present=value.is_listed,
            version=self._target.index,
            joined=self._upto(value.joined),
            read=read,
            deleted=self._upto(value.deleted),
            marked_count=value.marked_unread,
            marked_at=read if value.marked_unread else 0,
            hlc=self._target.hlc,
            bound=value.gets_commands,
            bound_generation=self._generation(),
            listed_generation=self._generation(),
            marks_generation=self._generation(),
        )
        conversations.put(uid, row)

    def _generation(self) -> int:
        """Return how many former groups have had this channel's id."""
        generation = self._work.log.channel.head.generation
        return 0 if generation is None else generation.number

    def _write_threads(self, channel: Channel, uid: str, value: states.Threads) -> None:
        """Replace the threads that a user follows or has left in this channel with those of the
        line."""
        threads = self._tables.threads
        follows = {
            self._place(one.root): Following(
                self._upto(one.read), tuple(map(self._place, one.mentions)), one.added_by
            )
            for one in value.follows
        }
        left = tuple(map(self._place, value.left))
        old = threads.participant(channel, uid)
        if (follows, left) != (old.follows, old.left):
            threads.put_user(channel, uid, replace(old, follows=follows, left=left))

    def _postpone(self, uid: str, sequence: int) -> None:
        """Add a message to the user's list of postponed messages, which a bot has not finished.
        Raise `_Unfit` if the list is full."""
        rows, (kind, name) = self._target.of_user(uid).rows, self._work.name
        seen_as = peer_of(name, uid) if kind == ChannelType.PERSON else name
        found = postponed_in(rows.get(POSTPONED, (uid,)))
        if len(found) >= POSTPONED_MESSAGES_MAX:
            raise _Unfit(f"is one too many: a user has at most {POSTPONED_MESSAGES_MAX}")
        rows.put(POSTPONED, (uid,), encode([*found, PostponedMessage(kind, seen_as, sequence)]))

    def _place(self, message_id: str) -> int:
        """Return the sequence number of a message, or 0 for "". Raise `_Unfit` if the channel lacks
        the message."""
        sequence = self._work.sequence_of(message_id) if message_id else 0
        if message_id and not sequence:
            raise _Unfit(f"names the message {message_id[:80]!r}, which the channel lacks")
        return sequence

    def _upto(self, message_id: str) -> int:
        """Return the sequence number of a message's last part, or 0 for "". The import may have
        split a long message."""
        sequence, work = self._place(message_id), self._work
        message = work.job.records.message(work.name, message_id) if sequence else None
        return work.stored_parts(message, sequence)[-1] if message else sequence

    def _message(self, message_id: str) -> int:
        """Return the sequence number of a message. Raise `_Unfit` if it is missing or deleted."""
        sequence = self._place(message_id)
        if is_deleted(self._tables.messages.get(self._work.log.channel, sequence)):
            raise _Unfit(f"names the message {message_id[:80]!r}, which is deleted")
        return sequence
