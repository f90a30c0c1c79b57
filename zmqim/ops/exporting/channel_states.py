"""Exports the permissions, settings and per-user state of one channel, after its messages.

Only version 2 of the history format has these lines (`zmqim.ops.importing.states`).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any, Final

from msgspec.msgpack import decode
from msgspec.structs import astuple

from zmqim.chat.channels import SYSTEM_UIDS, named_in
from zmqim.chat.codes import ChannelType
from zmqim.chat.features.changes.model import EDIT, PIN, EditRow
from zmqim.chat.features.controls.model import HIDDEN, LAST_SEND, MUTED, NO_CONTROLS
from zmqim.chat.features.controls.rows import controls_of
from zmqim.chat.features.erasure_jobs.model import MAKER
from zmqim.chat.features.groups.authors import decode_fields
from zmqim.chat.features.groups.heirs import banned_heirs_of, has_heir
from zmqim.chat.features.groups.model import AUTHOR, INVITED, GroupRow
from zmqim.chat.features.groups.rows import group_of
from zmqim.chat.features.joining.model import BARRED, JOIN_REQUEST, SEATS, JoinRequest
from zmqim.chat.features.joining.rows import entrance_of
from zmqim.chat.features.members.model import ALLOWED, DENIED, MEMBER
from zmqim.chat.features.members.rows import FORGOTTEN, decode_membership, is_of_this_generation
from zmqim.chat.features.messages.model import decode_send
from zmqim.chat.features.owners.model import FORMER_MEMBER
from zmqim.chat.features.owners.starts import DROPPED
from zmqim.chat.features.threads.model import PARTICIPANT
from zmqim.chat.features.threads.rows import decode_participant
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.tables import Tables
from zmqim.chat.roles import GROUP_TYPE
from zmqim.chat.schema.row_kinds import RowKind
from zmqim.chat.views.conversation_list import activated_generation
from zmqim.ids import ms_of
from zmqim.ops.exporting.message_ids import MessageIds
from zmqim.ops.exporting.output import Output, place_of
from zmqim.ops.exporting.people import People
from zmqim.ops.exporting.user_states import rows_of, write_avatar
from zmqim.ops.importing import states

_INDEX_MAX: Final = 1 << 63
"""The key of an edit has this number minus the log index."""
_MARKS: Final[dict[RowKind, states.Value]] = {
    MAKER: states.Maker(),
    INVITED: states.Invited(),
    BARRED: states.Barred(),
    FORMER_MEMBER: states.ErasedMember(),
}


class ChannelStates:
    """The permissions, settings and read positions in one channel. `ids` has its exported
    messages."""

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
        self._now_ms = ms_of(hlc)
        self._people = people
        self._ids = ids
        self._output = output
        self._name = channel.head.channel_type, channel.head.channel_id

    def write_lists(self) -> None:
        """Write the lists of an internal pseudo-channel: the system uids, or a person's blacklist
        and whitelist."""
        write, owner = self._output.write_state, self._name[1]
        if self._name == SYSTEM_UIDS:
            for uid in self._present(MEMBER):
                write(states.SystemUser(), {"uid": uid})
        elif self._name[0] == ChannelType.PERSON:
            for uid in self._present(DENIED):
                write(states.Block(), {"uid": owner, "to": uid})
            for (_, uid), body in self._rows(ALLOWED):
                is_former = not decode_membership(body).present
                if not (is_former and self._people.is_erased_after(uid, 0)):
                    write(states.Friend(is_former), {"uid": owner, "to": uid})

    def write(self, members: Iterable[str]) -> None:
        """Write all lines of a channel. `members` includes the people whose uids are part of its
        id.

        A *floor* in the channel's head hides the messages from before an erasure from the uid's
        next owner. The floor under the key `DROPPED` instead says that the channel was dropped from
        all conversation lists.
        """
        head = self._channel.head
        flags = states.Flags(head.large, head.ban, head.disband, head.send_ban, head.allow_stranger)
        if flags != states.Flags():
            self._write(flags)
        if self._name[0] != ChannelType.PERSON:  # There the lists of both people count.
            for uid in self._present(DENIED):
                self._write(states.Denied(), uid)
            for uid in self._present(ALLOWED):
                self._write(states.Allowed(), uid)
        if self._name[0] == GROUP_TYPE:
            self._write_group()
            self._write_entrance()
        if head.room is not None:
            name = (group_of(self._state, self._channel) or GroupRow()).profile.name
            slow_seconds = controls_of(self._channel).slow_seconds
            self._write(states.Room(head.room.is_open, head.room.without_token, name, slow_seconds))
            self._write_authors_and_mutes()
        for uid, (sequence, _) in head.floors.items():
            if uid == DROPPED:
                self._write(states.Dropped(self._ids.last_upto(sequence)))
            else:
                hidden = states.Hidden(self._ids.last_upto(sequence), self._people.is_deleted(uid))
                self._write(hidden, uid)
        self._write_former_members()
        self._write_conversations()
        if self._output.version > 1:  # Format 1 only counts lost permissions: these have none.
            self._write_changes()
            self._write_threads(members)

    def _write_group(self) -> None:
        """Write a group's controls (such as slow mode), generation, avatar, ownership and
        per-member rows.

        The generation counts the former groups with this id. Only the first three controls are
        exported, and only if they differ from the defaults.
        """
        state, channel, controls = self._state, self._channel, controls_of(self._channel)
        chosen = astuple(controls)[:3]
        if chosen != astuple(NO_CONTROLS)[:3]:
            self._write(states.Controls(*chosen))
        if channel.head.generation is not None:
            self._write(states.Generation(channel.head.generation.number))
        if group := group_of(state, channel):
            write_avatar(
                state, self._output, self._name, group.profile.avatar, place_of(*self._name)
            )
        if group and group.is_owned:
            banned = banned_heirs_of(state, channel)
            self._write(states.Ownership(has_heir(state, channel), banned.is_vacant, banned.never))
            for uid in banned.uids:
                self._write(states.BannedHeir(), uid)
        for kind, value in _MARKS.items():
            for (_, uid), _ in self._rows(kind):
                self._write(value, uid)
        self._write_authors_and_mutes()
        for uid, time in self._numbers(LAST_SEND):
            self._write(states.LastSend(time), uid)
        for uid, sequence in self._numbers(HIDDEN):
            if upto := self._ids.last_upto(sequence):
                self._write(states.Hidden(upto), uid)

    def _write_authors_and_mutes(self) -> None:
        """Write which user has set which fields of the group's profile, and each mute that has not
        ended."""
        for (_, uid), body in self._rows(AUTHOR):
            self._write(states.Author(decode_fields(body)), uid)
        for uid, until in self._numbers(MUTED):
            if until > self._now_ms:
                self._write(states.Mute(until), uid)

    def _write_entrance(self) -> None:
        """Write a group's invite links, its join requests, and the links that each user has
        used."""
        entrance = entrance_of(self._state, self._channel)
        if entrance is None:
            return
        for link in entrance.links:
            link_id, digest, creator, *others = astuple(link)
            self._write(states.Link(link_id, digest, *others), creator)
        for (_, uid), body in self._rows(JOIN_REQUEST):
            if self._is_current(uid):
                self._write(states.JoinRequest(*astuple(decode(body, type=JoinRequest))), uid)
        for (_, uid), body in self._rows(SEATS):
            self._write(states.UsedLinks(decode(body, type=list[str])), uid)

    def _write_former_members(self) -> None:
        """Write the members who have left, each with the last message that this user may read.

        Skip erased users. A member who left a former group with the same id is marked as old. The
        others are remembered, because they may still read earlier versions of edited messages.
        """
        for (_, uid), body in self._rows(MEMBER):
            left = decode_membership(body)
            if left.present or left == FORGOTTEN or not self._is_current(uid):
                continue
            upto, is_old = self._ids.last_upto(left.last_sequence), False
            if is_of_this_generation(self._channel, left):
                hidden = self._state.hidden_upto(uid, self._channel)
                self._ids.add_leaver(left.version, hidden, left.last_sequence)
            else:
                is_old = True
            self._write(states.FormerMember(left.version, upto, is_old), uid)

    def _write_conversations(self) -> None:
        """Write each user's conversation in this channel, and the messages that users postponed.

        A conversation has the positions at which the user joined, read and deleted, as message ids.
        State that belongs to a former group with the same id is dropped. A user whose uid is part
        of the channel's id, and who has a floor (hidden earlier messages) but no conversation, gets
        a line that says so.
        """
        upto, floors = self._ids.last_upto, self._channel.head.floors
        lacking = {uid for uid in named_in(*self._name) if uid in floors or DROPPED in floors}
        generation = self._people.generation_of(*self._name)
        for uid, row in self._people.conversations(*self._name):
            if not self._is_current(uid):
                continue
            lacking.discard(uid)
            # An activation and a binding hold only for the group that had the id at their time.
            is_listed, joined = (
                row.present and not 0 <= activated_generation(row) < generation,
                row.joined,
            )
            is_bound = row.bound and row.bound_generation >= generation
            member = self._state.membership(uid, *self._name)
            if member is not None and member.version > row.version:  # Not propagated yet.
                is_listed = member.present
            places = upto(joined), upto(row.read), upto(row.deleted)
            is_marked = row.marked_at == row.read and not self._people.has_former_marks(row)
            marked = row.marked_count if is_marked else 0
            self._write(states.Conversation(is_listed, *places, marked, is_bound), uid)
        for uid in sorted(lacking):
            self._write(states.NoConversation(), uid)
        for uid, sequence in self._people.postponed(*self._name):
            if message := self._ids.with_content(sequence):
                self._write(states.Postponed(), uid, message)

    def _write_changes(self) -> None:
        """Write the pins, the last edit of each message, and the earlier versions that a former
        member still reads.

        `later` is the log index of the message's next newer edit, or 0 for its last edit. The last
        edit needs no payload, because the message's own line has it.
        """
        for (_, sequence), _ in self._rows(PIN):
            if message := self._ids.with_content(sequence):
                self._write(states.Pin(), "", message)
        # The edits of a message come newest first.
        edited, message, later = 0, "", 0
        for (_, sequence, number), body in self._rows(EDIT):
            if sequence != edited:
                self._write_original(edited, message, later)
                edited, message, later = sequence, self._ids.with_content(sequence), 0
            index, edit = _INDEX_MAX - number, decode(body, type=EditRow)
            if message and (not later or self._ids.has_leaver(sequence, index, later)):
                payload = edit.payload if later else None
                self._write(states.Edit(index, edit.version, ms_of(edit.hlc), payload), "", message)
            later = index
        self._write_original(edited, message, later)

    def _write_original(self, sequence: int, message: str, first_edit: int) -> None:
        """Write the first text of an edited message, if a member who left before the log index
        `first_edit` still reads it. `message` is its exported id, or "" if it is not exported."""
        if message and self._ids.has_leaver(sequence, 0, first_edit):
            send = decode_send(self._state.messages.get(self._channel, sequence).operation)
            self._write(states.Edit(payload=send.payload), "", message)

    def _write_threads(self, members: Iterable[str]) -> None:
        """Write the threads that each user follows or has left."""
        state, channel, ids = self._state, self._channel, self._ids
        if not state.threads.are_used:
            return
        for (_, uid), body in self._rows(PARTICIPANT):
            row = decode_participant(body)
            follows = [
                states.Followed(
                    ids.of(root),
                    ids.last_upto(one.read),
                    tuple(filter(None, map(ids.with_content, one.mentions))),
                    one.added_by,
                )
                for root, one in row.follows.items()
                if ids.of(root)
            ]
            if self._is_current(uid):
                left = tuple(filter(None, map(ids.of, row.left)))
                self._write(states.Threads(tuple(follows), left), uid)
        # An import lets authors and mentioned members follow, unless a line says otherwise.
        for uid in members if ids.has_replies else ():
            if state.rows.get(PARTICIPANT, (channel.chan16, uid)) is None:
                self._write(states.Threads(), uid)

    def _write(self, value: states.Value, uid: str = "", message: str = "") -> None:
        """Write one state line of this channel. It can belong to the user `uid`, and to the message
        with the exported id `message`."""
        line = place_of(*self._name, uid)
        if uid or states.Needs.UID in value.needs:
            line["uid"] = uid
        self._output.write_state(value, line | {"id": message} if message else line)

    def _rows(self, kind: RowKind) -> Iterator[tuple[list[Any], bytes]]:
        """Yield the key parts and the body of each of this channel's rows of a kind."""
        return rows_of(self._state, kind, self._channel.chan16)

    def _present(self, kind: RowKind) -> Iterator[str]:
        """Yield the uids that are currently in the channel's list of this kind."""
        return (key[1] for key, body in self._rows(kind) if decode_membership(body).present)

    def _numbers(self, kind: RowKind) -> Iterator[tuple[str, int]]:
        """Yield the uid and the integer value of each row of this kind."""
        return ((key[1], int.from_bytes(body, "big")) for key, body in self._rows(kind))

    def _is_current(self, uid: str) -> bool:
        """Return False if the partition's rows of `uid` belong to an erased user."""
        return not self._people.is_erased_after(uid, self._state.applied.hlc)
