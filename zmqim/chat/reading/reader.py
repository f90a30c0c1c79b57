"""Decides whether a person sees a message, and in which form.

Each query that returns messages uses a `MessageReader`: history, look-ups, lists, pins, threads,
streams, search, files, commands, receipts, reports, exports and the notifier.

| cause | the reader gets |
|---|---|
| retention, hidden history | nothing before `first` |
| the person's removal | nothing after `last`, and no later edit or event of a stream |
| a live room is open to the person | all that a member gets, even after a removal |
| a live room is not open | as `WATCHER`, nothing |
| a recall, a deletion, a clear, an erasure | a marker, which `MessageRows` puts in its place |
| expiry | no `message`; the gateway leaves the message out of a page (`expiry.py`) |
| a block | no message and no reaction of the blocked person (`blocked.py`) |

A `MessageReader` does not keep strangers out, because a backend may read for any uid. The gateway
checks the user's permission, and a query that cannot rely on that check reads `is_stranger`.
"""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from zmqim.chat.channels import is_topic, named_in, peer_of
from zmqim.chat.codes import ChannelType
from zmqim.chat.encoding import encode
from zmqim.chat.features.history.rows import is_deleted, size_of_messages
from zmqim.chat.features.members.rows import MembershipRow
from zmqim.chat.features.messages.model import MessageRow, StreamView
from zmqim.chat.features.overview.mentions import is_member
from zmqim.chat.features.owners.starts import own_start
from zmqim.chat.features.rooms.model import WATCHER
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.tables import Tables
from zmqim.chat.reading.blocked import blocks_in, is_from_blocked, without_blocked_reactions
from zmqim.chat.reading.expiry import has_expired
from zmqim.chat.reading.streams import EVERY_INDEX, with_streams
from zmqim.ids import ms_of
from zmqim.limits import PULL_BYTES_MAX

_TOPIC: Final = int(ChannelType.COMMUNITY_TOPIC)


class MessageReader:
    """One channel as one person sees it at the time `hlc`. A conversation list makes one reader
    for each channel, so the constructor reads only the person's membership and hidden history."""

    def __init__(
        self,
        state: Tables,
        channel: Channel,
        uid: str,
        hlc: int,
        past_removal: bool = False,
        blocked: bytes = b"",
    ) -> None:
        """`uid` is empty for a backend, which sees everything. With `past_removal` a removed member
        reads as a backend does. `blocked` is a result of `packed_blocks`."""
        head = channel.head
        self.state = state
        self.channel = channel
        self.hlc = hlc
        self.person = uid
        self.blocks = blocks_in(head.channel_type, blocked) if blocked else blocked
        """The people whose messages and reactions are hidden in this channel."""
        self.last = head.last_sequence
        """The last sequence number that the reader may see."""
        self.is_removed = False
        self.removed_at = 0
        """The log index of the reader's removal, or 0."""
        membership: MembershipRow | None = None
        # A topic and a channel of commands have the members of another head.
        if head.member_version or head.channel_type == _TOPIC or head.command:
            membership = state.membership(uid, head.channel_type, head.channel_id)
        self.is_watcher = head.room is not None and bool(uid) and state.may_watch(uid, channel)
        """True if the person sees the channel because it is an open room."""
        if self.is_watcher and membership is not None and not membership.present:
            membership = None
        elif uid == WATCHER and not self.is_watcher:
            self.is_removed, self.last = True, 0
        self._membership = membership
        if membership is not None and not membership.present:
            if past_removal:
                uid = ""
            else:
                self.is_removed, self.removed_at = True, membership.version
                self.last = min(self.last, _last_before(membership, channel))
        self.uid = uid
        """The uid as which the person reads."""
        self.hidden_upto = state.hidden_upto(uid, channel) if uid else 0
        """The last sequence number that is hidden from the reader, for example from before the
        join."""

    @property
    def first_kept(self) -> int:
        """The first sequence number that retention has not removed."""
        return self.state.messages.first_kept(self.channel)

    @property
    def first(self) -> int:
        """The first sequence number that exists, and that the reader may see."""
        return max(self.first_kept, self.hidden_upto + 1)

    @property
    def generation(self) -> int:
        """A number that grows when the channel's id names another group or person. The erasure of
        a person who never wrote here stays hidden, because the reader may be a stranger."""
        head = self.channel.head
        if head.floors and head.channel_type == ChannelType.PERSON:
            peer = peer_of(head.channel_id, self.person)
            return own_start(head, peer) if peer in head.senders else 0
        return 0 if head.generation is None else head.generation.number

    @property
    def events_upto(self) -> int:
        """The log index up to which the reader sees the events of streams. For a removed member it
        is the index of the removal, or 0 in a topic (promise P5)."""
        if not self.is_removed:
            return EVERY_INDEX
        head = self.channel.head
        return 0 if is_topic(head.channel_type, head.channel_id) else self.removed_at

    @property
    def is_stranger(self) -> bool:
        """True for a user who never belonged to the channel, even for a viewer of a live room."""
        if self._membership is not None or not self.uid:
            return False
        head = self.channel.head
        return self.uid not in named_in(head.channel_type, head.channel_id)

    @property
    def is_member(self) -> bool:
        """True if the person gets the channel's messages."""
        if self._membership is not None:
            return self._membership.present
        return is_member(self.state, self.channel, self.person)

    @property
    def cleared(self) -> int:
        """The sequence number up to which the channel was cleared, or 0."""
        return self.state.changes.counter(self.channel.chan16).cleared

    @property
    def cleared_at(self) -> int:
        """The number of the change that last cleared the channel, or 0."""
        return self.state.changes.counter(self.channel.chan16).cleared_at

    def deleted_ms(self, sequence: int) -> int:
        """Return the time at which a deleted message was deleted, or 0 if it is unknown. The time
        is in milliseconds since 1970. For a deletion of many messages, it is known only while that
        deletion is the channel's last change."""
        changes, chan16 = self.state.changes, self.channel.chan16
        row, counter = changes.state(chan16, sequence), changes.counter(chan16)
        if row.is_deleted:
            return ms_of(row.hlc)
        # The deletion of many messages counts as one change of the channel.
        return ms_of(counter.hlc) if counter.cleared_at == counter.change else 0

    def reaches(self, sequence: int) -> bool:
        """Return True if the sequence number lies after the reader's hidden history, and not after
        the reader's removal. Read no message."""
        return self.hidden_upto < sequence <= self.last

    def has_content(self, sequence: int) -> bool:
        """Return True if the message is in the reader's visible range, and the partition still has
        its content. An expired message has its content too."""
        place = self.channel.chan16 + sequence.to_bytes(8, "big")
        return self.reaches(sequence) and not self.state.messages.is_gone(place)

    def message(self, sequence: int) -> MessageRow | None:
        """Return a stored message or its marker, or None if the reader cannot open it."""
        if not self.reaches(sequence):
            return None
        return message_at(self.state, self.channel, sequence, self.hlc)

    def visible_message(self, sequence: int) -> MessageRow | None:
        """Return a stored message that the reader can open, unless it is deleted or blocked."""
        message = self.message(sequence)
        if message is None or is_deleted(message) or is_from_blocked(message, self.blocks):
            return None
        return message

    def shown(
        self, messages: list[MessageRow], streams: int = 0, down: bool = False
    ) -> tuple[list[MessageRow], list[StreamView]]:
        """Return stored messages in the form that the reader sees, and their streams.

        If not all fit into one response, keep the first ones, or with `down` the last ones.
        `streams` is as in `MessagesQuery`. If nothing has changed, return `messages` itself.
        """
        return self.with_streams(self.changed(messages, down), streams, down)

    def changed(self, messages: list[MessageRow], down: bool) -> list[MessageRow]:
        """Return the messages with their edits, reactions and pins, as `shown` does, but without
        streams. If not all fit into one response, keep the first ones, or with `down` the last
        ones."""
        changed = self._with_changes(messages, down)
        return changed if changed is messages else self.without_blocked_reactions(changed)

    def form_of(self, message: MessageRow) -> MessageRow:
        """Return one stored message with its changes. It keeps the reactions of blocked people,
        because a notification shows none, and a feed removes them from its whole page."""
        return self._with_changes([message], False)[0]

    def without_blocked_reactions(self, messages: list[MessageRow]) -> list[MessageRow]:
        """Return results of `form_of` without the reactions of blocked people."""
        return without_blocked_reactions(self.state, self.channel, messages, self.uid, self.blocks)

    def with_streams(
        self, messages: list[MessageRow], streams: int, down: bool = False
    ) -> tuple[list[MessageRow], list[StreamView]]:
        """Return the messages that fit into one response with their streams, and these streams.
        `streams` is 0 for no streams, 1 for streams without their content, and 2 with it. If not
        all fit, keep the first messages, or with `down` the last ones."""
        if not (streams and messages):
            return messages, []
        state, channel, upto = self.state, self.channel, self.events_upto
        return with_streams(state, channel, messages, self.uid, upto, streams, self.hlc, down=down)

    def _with_changes(self, messages: list[MessageRow], down: bool) -> list[MessageRow]:
        """Return the messages that fit: edited, and with the fields that features add. These fields
        are the reactions, the pin, the version, the thread's summary, and the results of the hooks
        in `state.extras`. If the messages exceed PULL_BYTES_MAX, keep the first ones, or with
        `down` the last ones."""
        state, channel, uid, removed_at = self.state, self.channel, self.uid, self.removed_at
        has_changes = state.changes.counter(channel.chan16).change > 0
        if not state.extras and not has_changes:
            return messages
        found: list[MessageRow] = []
        size = 0
        for message in messages[::-1] if down else messages:
            fields: dict[str, object] = {}
            for extras in state.extras:
                fields.update(extras(state, channel, message.sequence, uid))
            # The rows of a deleted message stay until its content leaves the disk.
            if fields and is_deleted(message):
                fields = {}
            if has_changes:
                message, changed = state.changes.shown(channel.chan16, message, uid, removed_at)
                fields.update(changed)
                # Each root counts as changed, but a removed member sees no later change.
                if state.threads.are_used and (changed or removed_at):
                    fields.update(self._thread_of(message.sequence))
            if fields:
                message = replace(message, extras=encode(fields))
            size += size_of_messages([message])
            if found and size > PULL_BYTES_MAX:
                break
            found.append(message)
        return found[::-1] if down else found

    def _thread_of(self, root: int) -> dict[str, object]:
        """Return the JSON field with the thread's summary, or nothing if the message has no visible
        replies or was cleared."""
        chan16 = self.channel.chan16
        summary = self.state.threads.summary(chan16, root, self.last)
        if summary is None or root <= self.state.changes.counter(chan16).cleared:
            return {}
        return {"thread": summary}


def message_at(state: Tables, channel: Channel, sequence: int, hlc: int) -> MessageRow | None:
    """Return a message or its marker for a backend, or None if it is too old or has expired."""
    if sequence < state.messages.first_kept(channel):
        return None
    message = state.messages.get(channel, sequence)
    return None if has_expired(message, ms_of(hlc)) else message


def _last_before(removal: MembershipRow, channel: Channel) -> int:
    """Return the last sequence number from before a removal. The member sees no later one (promise
    P5)."""
    head = channel.head
    # The removal stores only the last sequence number of the community itself, so nobody knows
    # which messages of the topics are older.
    if is_topic(head.channel_type, head.channel_id):
        return 0
    return removal.last_command if head.command else removal.last_sequence
