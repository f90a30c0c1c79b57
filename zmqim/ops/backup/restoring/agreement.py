"""Makes the restored partitions consistent with each other.

Some rows of a partition follow from rows of another partition, for example the
conversation of a member from the members of the channel. The channel's partition sends each such
change to the member's partition as a *report*. But the partitions of a backup can be from different
moments.

The partition of a channel decides who is a member and which messages exist, and the partition of a
person decides the person's lists. All other rows are changed to agree with these:

- If the person's partition is newer than the channel's, the conversation forgets a join or leave
  that the channel does not know. If it is older, the conversation gets the join or leave that it
  lacks.
- A read position after the last message of a channel is lowered to this message.
- The blacklist and whitelist rules of direct chats are computed again from the lists of both
  people.

A missing conversation is created again only if the change in the channel is so recent that the
report to the person's partition may be lost, and only if no erasure has followed the change.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from typing import Final

import msgspec
from msgspec.structs import replace

from zmqim.chat.channels import (
    TYPES_WITHOUT_CONVERSATION,
    named_in,
    person_channel_id,
    route_key_of_head,
    route_key_of_user,
)
from zmqim.chat.codes import ChannelType, ListName
from zmqim.chat.features.commands.model import PendingRow
from zmqim.chat.features.conversations.model import ConversationRow, decode_conversation
from zmqim.chat.features.members.model import HeadRow, decode_head_row
from zmqim.chat.features.messages.body import stamp_in
from zmqim.chat.features.owners.rows import erased_upto
from zmqim.chat.features.owners.starts import start_of
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.rows.keys import (
    ALLOW_TAG,
    CHAN_BYTES,
    DENY_TAG,
    MEMBER_TAG,
    PREFIX_BYTES,
)
from zmqim.chat.operations import DeriveConversations, DerivePersonRule
from zmqim.chat.rules.members import derive_rule
from zmqim.ops.backup.restoring.new_storages import NewPartition, NewStorages
from zmqim.topology.ring.partitions import partition_of

COMPARED_TAGS: Final = (b"N", b"J", MEMBER_TAG, DENY_TAG, ALLOW_TAG, b"C")
"""The tags of conversations, unacknowledged commands, members, blacklists, whitelists, and channel
heads."""
LAST_SEQUENCES_MAX: Final = 2_000_000
"""Maximum number of channels in `LastSequences`, which takes about 100 bytes for each. When
reached: the conversations of further channels cost a read of the channel's head."""
_PAGE_ROWS: Final = 1_000
_encode: Final = msgspec.msgpack.Encoder().encode
_decode_pending: Final = msgspec.msgpack.Decoder(PendingRow).decode


class LastSequences:
    """The last sequence numbers of channels. Conversations are sorted by user, so without this
    index each conversation would read a head at a random place in LevelDB."""

    def __init__(self) -> None:
        self._by_type: dict[int, dict[str, int]] = defaultdict(dict)
        self._count = 0

    def note(self, head: HeadRow) -> None:
        if head.last_sequence and not head.command and self._count < LAST_SEQUENCES_MAX:
            self._by_type[head.channel_type][head.channel_id] = head.last_sequence
            self._count += 1

    def covers(self, row: ConversationRow) -> bool:
        """Return True if the channel is known to have all positions of a conversation."""
        if row.joined_commands or row.read_commands or row.taken:
            return False
        last = self._by_type[row.channel_type].get(row.channel_id, 0)
        return max(row.joined, row.read, row.deleted, row.marked_at) <= last


class Agreement:
    """Compares the restored partitions, and changes the rows that do not agree."""

    def __init__(
        self,
        new: NewStorages,
        applied: Mapping[int, int],
        settled: Mapping[int, int],
        since: int,
        hlc: int,
        last_sequences: LastSequences,
    ) -> None:
        """`applied` has the last log index of each old partition in the backup.

        A report may be lost only if it is about a change after the log index in `settled` (by old
        partition) and after the timestamp `since`. `hlc` is the timestamp for changed rows.
        """
        self._new = new
        self._applied = applied
        self._settled = settled
        self._since = since
        self._hlc = hlc
        self._last_sequences = last_sequences
        self._applied_min = min(applied.values())
        self._last_channel: Channel | None = None
        """The last result of `_channel` in the present page of rows."""
        self._sealed = [one.sealed() for one in new.partitions]

    def reach(self, reports: list[DeriveConversations], progress: Callable[[int], None]) -> None:
        """Apply the reports that were on their way between partitions, then compare all rows.
        `progress` gets the size of the compared rows."""
        for report in reports:
            for uid in report.uids:
                self._tell(uid, replace(report, uids=[uid]))
        reconcilers = (
            self._reconcile_conversation,
            self._reconcile_commands,
            self._reconcile_member,
            self._reconcile_list,
            self._reconcile_list,
            self._reconcile_head,
        )
        for partition in self._new.partitions:
            for tag, reconcile in zip(COMPARED_TAGS, reconcilers, strict=True):
                for page in self._pages(partition, tag):
                    # Between pages, the cache of heads can drop a channel.
                    self._last_channel = None
                    for key, body in page:
                        reconcile(partition, key, body)
                    progress(sum([len(key) + len(body) for key, body in page]))

    def _pages(self, partition: NewPartition, tag: bytes) -> Iterator[list[tuple[bytes, bytes]]]:
        """Yield the rows with this tag, each key without its prefix. The caller may change rows."""
        prefix = partition.keys.prefix
        start, stop = prefix + tag, prefix + bytes((tag[0] + 1,))
        while rows := partition.view.scan(start, stop, limit=_PAGE_ROWS):
            yield [(key[PREFIX_BYTES:], body) for key, body in rows]
            start = rows[-1][0] + b"\0"
            self._new.flush_after(len(rows))

    def _tell(self, uid: str, report: DeriveConversations) -> None:
        """Apply a report about a channel in a person's partition, unless the person is erased."""
        home = self._new.partition_of(route_key_of_user(uid))
        # Without an owner number, nobody knows whether the change was before the erasure.
        if home.owners.owner(uid).number or not home.users.is_gone(uid):
            home.conversations.derive(self._hlc, home.owners.without_erased(report))

    def _tell_again(self, uid: str, report: DeriveConversations) -> None:
        """Apply a report that a person's partition may have received before. Skip it if the uid was
        erased, has no such conversation, and has no owner number that dates the erasure."""
        home = self._new.partition_of(route_key_of_user(uid))
        row = home.conversations.get(uid, report.channel_type, report.channel_id)
        if row.version >= report.version:
            return
        # An erasure may have removed the conversation. A new user with this uid must not get it.
        if row.version or home.owners.owner(uid).number or not home.users.was_erased(uid):
            self._tell(uid, report)

    # ---- rows of people --------------------------------------------------------------------------

    def _reconcile_conversation(self, partition: NewPartition, key: bytes, body: bytes) -> None:
        """Undo the parts of a conversation row that are newer than its restored channel.

        Lower its positions to the channel's last message. If its version is a log index that the
        channel's backup lacks, take the membership from the channel again.
        """
        row = decode_conversation(body)
        is_covered = self._last_sequences.covers(row)
        if is_covered and row.version <= self._applied_min:
            return
        route_key = route_key_of_head(row.channel_type, row.channel_id)
        is_ahead = row.version > self._applied[partition_of(route_key, len(self._applied))]
        if is_covered and not is_ahead:
            return
        uid = key[5:-CHAN_BYTES].decode()
        home = self._new.partition_of(route_key)
        channel = home.heads.find(row.channel_type, row.channel_id)
        command = home.heads.find(row.channel_type, row.channel_id, command=True)
        found = _bounded(row, channel.head.last_sequence, command.head.last_sequence)
        if is_ahead:
            member = home.sets.get(MEMBER_TAG, channel, uid)
            if member is not None:
                found = replace(found, present=member.present, version=member.version)
            else:
                is_named = uid in named_in(row.channel_type, row.channel_id)
                found = replace(found, present=is_named and channel.exists, version=int(is_named))
        if found != row:
            partition.view.put(partition.keys.prefix + key, _encode(found))

    def _reconcile_commands(self, partition: NewPartition, key: bytes, body: bytes) -> None:
        """Remove the commands that a person was shown and that the channel no longer has."""
        row = _decode_pending(body)
        left = [
            one
            for one in row.commands
            if one.sequence
            <= self._new.partition_of(route_key_of_head(one.channel_type, one.channel_id))
            .heads.find(one.channel_type, one.channel_id, command=True)
            .head.last_sequence
        ]
        if len(left) < len(row.commands):
            body = _encode(PendingRow(row.last_number, left))
            partition.view.put(partition.keys.prefix + key, body)

    # ---- rows of channels ------------------------------------------------------------------------

    def _reconcile_member(self, partition: NewPartition, key: bytes, body: bytes) -> None:
        """Repeat the report about a member's last join or leave, unless the change is so old that
        the report has surely arrived. `key` is the key of the member's row."""
        channel, uid = self._channel(partition, key), key[CHAN_BYTES + 1 :].decode()
        head = channel.head
        member = partition.sets.get(MEMBER_TAG, channel, uid)
        if member is None:
            return  # The member is erased.
        old = partition_of(
            route_key_of_head(head.channel_type, head.channel_id), len(self._applied)
        )
        if head.channel_type in TYPES_WITHOUT_CONVERSATION or member.version <= self._settled[old]:
            return
        last, last_command = member.last_sequence, member.last_command
        if member.present:
            last = head.last_sequence
            command = partition.heads.find(head.channel_type, head.channel_id, command=True)
            last_command = command.head.last_sequence
        report = DeriveConversations(
            head.channel_type,
            head.channel_id,
            [uid],
            member.present,
            member.version,
            last,
            last_command,
            head.generation.number if head.generation else 0,
        )
        self._tell_again(uid, report)

    def _reconcile_list(self, partition: NewPartition, key: bytes, body: bytes) -> None:
        """Update the rule of a direct chat from one entry in a person's blacklist or whitelist."""
        channel, uid = self._channel(partition, key), key[CHAN_BYTES + 1 :].decode()
        head = channel.head
        if head.channel_type != ChannelType.PERSON:
            return
        member = partition.sets.get(key[:1], channel, uid)
        assert member is not None
        is_allowing = key[:1] == ALLOW_TAG
        channel_id = person_channel_id(head.channel_id, uid)
        rule = DerivePersonRule(
            channel_id,
            head.channel_id,
            ListName.ALLOW if is_allowing else ListName.DENY,
            member.present,
            member.version,
            is_allowing and head.allow_count > 0,
        )
        derive_rule(
            self._new.partition_of(route_key_of_head(ChannelType.PERSON, channel_id)).heads, rule
        )

    def _reconcile_head(self, partition: NewPartition, key: bytes, body: bytes) -> None:
        """Create the conversations of the users whose uids are part of the channel's id, as in a
        direct chat, if the report to their partitions may be lost."""
        head = decode_head_row(body)
        named = named_in(head.channel_type, head.channel_id) if head.last_sequence else ()
        if not named:
            return
        last_key = partition.keys.message_tag + key[1:] + head.last_sequence.to_bytes(8, "big")
        last = partition.view.get(last_key)
        if last is not None and stamp_in(last) <= self._since:
            return  # Even the last message is so old that its report has arrived.
        route_key = route_key_of_head(head.channel_type, head.channel_id)
        for uid in named:
            name = head.channel_type, head.channel_id
            start = start_of(partition.heads.find(*name).head, uid)
            sequence = start[head.command] + 1
            first = partition.view.get(partition.keys.messages(key[1:], sequence, sequence)[0])
            if first is None and partition.sealing.low > self._since:
                bodies = self._sealed[partition.number].bodies(key[1:], sequence, sequence)
                first = bodies[0] if bodies else None
            # If retention has removed the first message, its report arrived long ago.
            if first is None or stamp_in(first) <= self._since:
                continue
            owner = self._new.partition_of(route_key_of_user(uid)).owners.owner(uid)
            erased_at = erased_upto(owner, *name)
            if erased_at < self._applied[partition_of(route_key, len(self._applied))]:
                self._tell_again(
                    uid, DeriveConversations(*name, [uid], True, erased_at + 1, *start)
                )

    def _channel(self, partition: NewPartition, key: bytes) -> Channel:
        """Return the channel of a row whose key has the channel hash (`chan16`) after its tag."""
        chan16 = key[1 : CHAN_BYTES + 1]
        channel = self._last_channel
        if channel is None or channel.chan16 != chan16:
            body = partition.view.get(partition.keys.head_tag + chan16)
            assert body is not None, "the head was restored before"
            head = decode_head_row(body)
            channel = partition.heads.find(head.channel_type, head.channel_id, head.command)
            self._last_channel = channel
        return channel


def _bounded(row: ConversationRow, last: int, last_command: int) -> ConversationRow:
    """Return the row with all positions lowered to the channel's last message and last command."""
    return replace(
        row,
        joined=min(row.joined, last),
        read=min(row.read, last),
        deleted=min(row.deleted, last),
        marked_at=min(row.marked_at, last),
        joined_commands=min(row.joined_commands, last_command),
        read_commands=min(row.read_commands, last_command),
        taken=[
            (first, min(end, last_command)) for first, end in row.taken if first <= last_command
        ],
    )
