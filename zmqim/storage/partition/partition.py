"""The replica of one partition on this storage: its log and its chat state.

Every replica applies the log. Only the leader responds to requests, sends *notices* (reports of
applied entries, for the fan-out) and delivers *outbox rows* (operations for other partitions).
These duties begin when the leader has applied its NO-OP entry, and end with its leadership. The
next leader reads the unfinished work from its rows and continues.
"""

from __future__ import annotations

import sys
from collections import deque
from typing import Final

from zmqim.bus.messages import NoticeItem, RoutedItem
from zmqim.bus.replication import SEGMENTS_LOG_VERSION
from zmqim.chat.features.announcements.model import Announce
from zmqim.chat.features.followers.model import AddedMention, Removal
from zmqim.chat.features.partition.model import OutboxRow
from zmqim.chat.machine.reading import answer
from zmqim.chat.machine.state import ChatState
from zmqim.chat.operations import Operation, SendMessage, decode_logged
from zmqim.chat.queries import FollowQuery, Query
from zmqim.chat.reading.addressing import addressed
from zmqim.chat.reading.changed_messages import ChangedMessages, events_in, removals_in
from zmqim.chat.reading.edited_mentions import mentions_added_in
from zmqim.chat.reading.recipients import from_viewers_among, narrowed_among
from zmqim.chat.results import FollowedPage, MessageRow
from zmqim.chat.schema.catalog import OPERATIONS
from zmqim.errors import SegmentDamaged
from zmqim.ids import NodeName, ms_of
from zmqim.limits import FOLLOWED_MESSAGES_MAX, FOLLOWED_PAGE_BYTES_MAX, MB
from zmqim.replication.raft.core import RaftCore
from zmqim.replication.raft.entry import CONFIG, OPERATION, LogEntry, decode_entry
from zmqim.replication.raft.groups import MultiRaft
from zmqim.replication.raft.replica_meta import ReplicaMeta
from zmqim.storage.disk.interface import JournalReader
from zmqim.storage.partition.bundles import BundlePart
from zmqim.storage.partition.hints import hints_notice
from zmqim.storage.partition.notices import NoticeQueue
from zmqim.storage.partition.outbox import PartitionOutbox
from zmqim.storage.partition.replica import GroupReplica, ReplicaMachine
from zmqim.storage.partition.timeline import Timeline
from zmqim.storage.rule_errors import DISK_FAULTS

STAMP_AGE_MS_MAX = 5_000
"""Maximum age of the newest entry in a partition's log when conversations are read. When reached:
the leader logs an entry, so that the versions of conversations grow."""
FOLLOWED_ENTRIES_MAX = 1_024
"""Maximum number of log entries that a storage reads for one page for a log consumer such as a
webhook. When reached: the next page has the others."""

_READ_BYTES: Final = 4 * MB
_NOTICES_READ: Final = 512

Waiting = tuple[
    int, int, NodeName, RoutedItem, SendMessage | Query | BundlePart | bytes | None, int
]
"""A request that waits for its response: (index, round, router, item, read, since).

The response can be sent once the entry at the index is applied and the round of heartbeats is
confirmed. A write has no `read`, and its round is 0, because its commit proves the leadership. The
`read` of a NO_PERSIST message is the message. `since` is the time at which the item arrived.
A write with a ticket (`zmqim.storage.requests.fence`) has bytes in place of `read`: the ticket that
goes before its result.
"""


class Duties:
    """Unfinished work of a serving leader."""

    __slots__ = ("is_clock_late", "notices", "outbox", "outbox_asked", "outbox_logged")

    def __init__(self, replica: PartitionReplica) -> None:
        partition, applied = replica.partition, replica.state.applied
        self.notices = NoticeQueue(partition, applied.notified, applied.index)
        self.outbox = PartitionOutbox(partition, replica.outbox_after, applied.outbox_last)
        self.outbox_logged = self.outbox.delivered
        self.outbox_asked: list[tuple[int, int, NodeName, RoutedItem]] = []
        """(number, deadline, router, item) of each OutboxQuery without a response."""
        self.is_clock_late = False
        """True if the log needs an entry with a new timestamp, because a client read
        conversations."""


class PartitionReplica(GroupReplica):
    """The replica of one partition."""

    __slots__ = (
        "_last_notice",
        "_new_notices",
        "archived",
        "duties",
        "fault",
        "operations",
        "record_at",
        "results",
        "state",
        "timeline",
        "uncommitted",
        "waiting",
    )

    def __init__(self, partition: int, raft: RaftCore, state: ChatState, meta: ReplicaMeta) -> None:
        super().__init__(partition, raft, meta)
        self.state = state
        self.timeline = Timeline()
        self.duties: Duties | None = None
        """The duties of a leader. None while this replica does not lead and serve."""
        self.fault: SegmentDamaged | None = None
        """The damaged segment part that keeps the next entry from being applied."""
        self.waiting: deque[Waiting] = deque()
        self.operations: dict[int, Operation] = {}
        """By index: decoded payloads of entries that were proposed here and are not applied yet."""
        self.results: dict[int, bytes] = {}
        """By index: results of applied entries whose requests are not answered yet."""
        self.uncommitted = 0
        """Bytes of the entries that were proposed here and are not applied yet."""
        self.record_at = 0
        """Earliest time for the next Notified or OutboxDone entry with a commit of its own."""
        self._last_notice = state.applied.index
        """Index after which no applied entry made a notice."""
        self._new_notices: list[NoticeItem] = []
        self.archived: int | None = None
        """Last entry that `zmqim backup follow` has on its disk. None if no such command runs."""

    @property
    def machine(self) -> ReplicaMachine:
        return self.state

    def restart(self, machine: ReplicaMachine, meta: ReplicaMeta, *, is_new: bool) -> None:
        """Continue as a follower with `machine`, the state of an installed snapshot. With `is_new`,
        nothing of the old log was kept."""
        assert isinstance(machine, ChatState)
        assert self.duties is None
        assert not self.waiting
        self.state = machine
        self.fault = None
        self._last_notice = machine.applied.index
        super().restart(machine, meta, is_new=is_new)

    def may_log(self, struct: type[Operation], multi_raft: MultiRaft) -> bool:
        """Return True if all replicas know this kind of operation. That is so if the partition has
        already used the operation's log version (having segment files counts), or if the replicas
        report that they know it."""
        version = OPERATIONS[struct].log_version
        # A replica that is down cannot tell its version, but it knows the entries of the past.
        used = SEGMENTS_LOG_VERSION if self.state.sealed.sealing.number else 0
        return version <= max(used, self.state.version.number) or multi_raft.know_log(
            self.partition, version
        )

    # ---- applying --------------------------------------------------------------------------------

    @property
    def is_stuck(self) -> bool:
        """True if the next entry cannot be applied: it needs damaged data (`fault`), or raises an
        exception (`stop`)."""
        return self.fault is not None or self.stop is not None

    def apply(self) -> None:
        """Apply the committed entries. Stop and set `fault` at an entry that needs damaged data, or
        `stop` at an entry whose operation raises an exception."""
        self.apply_some(sys.maxsize)

    def apply_some(self, bytes_max: int) -> int:
        """Apply committed entries of about `bytes_max` together, and return their size. Stop before
        an entry that needs damaged data or raises an exception.

        A new leader that can now serve begins its duties. A serving leader queues the new notices
        and outbox rows, and notes that a deletion may have made queued notices outdated.
        """
        deletions = self.state.deletions.count
        size = self.apply_committed(bytes_max)
        state, duties, notices = self.state, self.duties, self._new_notices
        if notices:
            self._new_notices = []
            self._last_notice = notices[-1].index
        if duties is None:
            if self.raft.serving:
                self.duties = Duties(self)
        else:
            if notices:
                duties.notices.add(notices)
            if state.deletions.count > deletions:
                duties.notices.note_deletion()
            if state.outbox_added:
                duties.outbox.grow(state.applied.outbox_last)
        state.outbox_added = False
        return size

    def apply_entries(self, entries: list[LogEntry], bytes_max: int) -> int:
        """Apply entries of about `bytes_max` together to the chat state, and return their size. At
        an entry that needs a damaged segment, set `fault`, and move the applied position back to
        the entry before.

        A leader also keeps the results of the entries that it proposed (`operations`), and collects
        the notices. An entry without a notice may get one with sync hints. The events in other
        notices are restricted to the users who may get them.
        """
        state, operations, results = self.state, self.operations, self.results
        notices: list[NoticeItem] = []
        # Followers send no notices. A new leader sends none for entries before its own NO-OP.
        is_quiet = self.duties is None
        applied = state.applied
        first = applied.index, applied.term, applied.hlc
        previous: LogEntry | None = None
        size = 0
        for entry in entries:
            if size >= bytes_max:
                break
            index, payload = entry.index, entry.payload
            size += len(payload)
            if entry.kind != OPERATION:
                state.skip(index, entry.term, entry.hlc)
                if entry.kind == CONFIG:
                    state.put_config(index, payload)
                previous = entry
                continue
            operation = operations.get(index) if operations else None
            try:
                result, notice = state.apply(
                    index, entry.term, entry.hlc, payload, operation, quiet=is_quiet
                )
            except SegmentDamaged as fault:
                last = first if previous is None else (previous.index, previous.term, previous.hlc)
                applied.index, applied.term, applied.hlc = last
                self.fault = fault
                break
            previous = entry
            if operation is not None:
                del operations[index]
                results[index] = result
                self.uncommitted -= len(payload)
            elif results and index in results:
                results[index] = result  # The first attempt was undone.
            if notice is None and not is_quiet:
                notice = hints_notice(state, operation or decode_logged(payload), is_last=True)
            elif notice is not None and not is_quiet and type(operation) is not SendMessage:
                notice = addressed(state, notice)
            if notice is not None:
                notices.append(NoticeItem(index, notice))
        state.flush()
        self._new_notices += notices
        return size

    def reopen(self) -> None:
        """Load the state again from the rows, after applying an entry has raised an exception."""
        self.state = self.state.reopened()
        self.fault = None

    def decode(self, payload: bytes) -> object:
        return decode_logged(payload)

    def outbox_after(self, number: int, limit: int) -> list[tuple[int, OutboxRow]]:
        """Return at most `limit` outbox rows after the row `number`, each with its number."""
        return self.state.outbox_after(number, limit)

    def give_up(self) -> deque[Waiting]:
        """End the duties of a leader, and return the requests that waited."""
        waiting, self.waiting = self.waiting, deque()
        self.duties = None
        self.operations.clear()
        self.results.clear()
        self.uncommitted = 0
        return waiting

    # ---- notices ---------------------------------------------------------------------------------

    def read_notices(self, journal: JournalReader) -> None:
        """Rebuild the notices that did not fit into the queue from the log, while the queue has
        capacity. Read only entries whose rows are written (`durable`). Skip an entry that is
        trimmed, needs a damaged segment, or raises an exception."""
        assert self.duties is not None
        notices = self.duties.notices
        while notices.missing_from is not None and notices.has_capacity:
            first = max(notices.missing_from, self.raft.log.extent.first)
            if first > notices.missing_from:
                notices.skipped, notices.missing_from = first - 1, first
            last = min(first + _NOTICES_READ - 1, self.durable)
            if first > last:
                return
            bodies = journal.read(self.partition, first, last, _READ_BYTES)
            items = []
            for index, body in enumerate(bodies, first):
                entry = decode_entry(body)
                if entry.kind == OPERATION:
                    try:
                        notice = self._late_notice(index, entry)
                    except SegmentDamaged:
                        # The gateways read this gap when the segment is repaired.
                        notices.skipped, notice = max(notices.skipped, index), None
                    except DISK_FAULTS:
                        raise
                    except Exception as error:  # noqa: BLE001 - it would crash one leader after another
                        self.error = error
                        notices.skipped, notice = max(notices.skipped, index), None
                    if notice is not None:
                        items.append(NoticeItem(index, notice))
            notices.add_from_log(items, first + len(bodies) - 1, self.raft.applied)

    def _late_notice(self, index: int, entry: LogEntry) -> bytes | None:
        """Build the notice of an entry that was applied earlier, from the log and the present
        state. Restrict its events to the users who may get them; True says that later entries are
        applied already. An entry without a notice may get one with sync hints, which tell clients
        what to read again."""
        notice = self.state.notice_again(index, entry.hlc, entry.payload)
        if notice is None:
            return hints_notice(self.state, decode_logged(entry.payload), is_last=False)
        return addressed(self.state, notice, True)

    @property
    def notices_readable(self) -> bool:
        """True if notices wait in the log, the rows of their first entry are written, and the queue
        has capacity for them."""
        if self.duties is None:
            return False
        missing = self.duties.notices.missing_from
        return missing is not None and missing <= self.durable and self.duties.notices.has_capacity

    @property
    def busy(self) -> bool:
        """True if this leader has something to send, to repeat, or to write into the log."""
        duties = self.duties
        if duties is None:
            return False
        return not (duties.notices.idle and duties.outbox.idle and not self.needs_record)

    @property
    def needs_record(self) -> bool:
        """True if the log needs an entry with new acknowledgements or with a new timestamp."""
        duties = self.duties
        return duties is not None and (
            duties.is_clock_late
            or duties.notices.acknowledged > self.state.applied.notified
            or duties.outbox.delivered > duties.outbox_logged
        )

    def note_clock_read(self, wall_ms: int) -> None:
        """Make the leader append an entry with a new timestamp if the last timestamp is old.

        A client that reads conversations gets the last timestamp as their version.
        """
        behind = wall_ms - ms_of(self.state.applied.hlc)
        if self.duties is not None and behind > STAMP_AGE_MS_MAX:
            self.duties.is_clock_late = True

    @property
    def is_clock_late(self) -> bool:
        """True if this leader should append an entry only to give its log a current timestamp."""
        return self.duties is not None and self.duties.is_clock_late

    # ---- the log for consumers outside of the cluster --------------------------------------------

    def read_followed(
        self, journal: JournalReader, query: FollowQuery, entries_max: int = FOLLOWED_ENTRIES_MAX
    ) -> FollowedPage:
        """Return the next messages for a log consumer, such as a webhook. The entries come from the
        log, and the state of their messages comes from the rows. A position below 0 means an
        unknown consumer.

        The query's ``with_`` flags add edited messages, events, clears and erasures, mentions that
        edits added, and lists of the messages that are hidden from some member or come from viewers
        of a live room. The page ends when one list is full.

        `lost` is the range of unread entries that were trimmed or need a corrupt segment, or
        (0, 0). `is_cut` says that the log lacks the entry after the consumer's stored position.
        """
        page = answer(self.state, query)
        assert isinstance(page, FollowedPage)
        if page.position < 0:
            return page
        after, durable, lost = page.upto, self.durable, (0, 0)
        first = self.raft.log.extent.first
        if after + 1 < first:
            lost = after + 1, first - 1
            after = first - 1
        messages: list[MessageRow] = []
        changed = ChangedMessages(self.state)
        events: list[Announce] = []
        removals: list[Removal] = []
        narrowed: list[int] = []
        from_viewers: list[int] = []
        mentions: list[AddedMention] = []
        last = min(after + entries_max, durable, query.until or durable)
        limit = max(1, min(query.limit, FOLLOWED_MESSAGES_MAX))
        if last > after:
            bodies = journal.read(self.partition, after + 1, last, FOLLOWED_PAGE_BYTES_MAX)
            for body in bodies:
                entry = decode_entry(body)
                after += 1
                if entry.kind == OPERATION:
                    try:
                        message = self.state.message_for_consumer(entry.hlc, entry.payload)
                    except SegmentDamaged as fault:
                        if not self.state.sealed.is_known(fault):
                            raise
                        # No repair will come, and all later messages would wait for this one.
                        lost = lost[0] or after, after
                        continue
                    if message is not None:
                        messages.append(message)
                    elif query.with_changes:
                        changed.add(entry.hlc, entry.payload)
                    if message is None and query.with_events:
                        events += events_in(entry.payload)
                    if message is None and query.with_removals:
                        removals += removals_in(self.state, entry.hlc, entry.payload)
                    if message is None and query.with_mentions:
                        mentions += mentions_added_in(self.state, entry.hlc, entry.payload)
                    if len(mentions) >= limit:
                        break
                    if limit in (len(messages), len(events), len(removals)) or changed.is_full:
                        break
            if query.with_narrowed:
                narrowed = narrowed_among(self.state, messages, self.state.applied.hlc)
                from_viewers = from_viewers_among(self.state, messages)
            self.state.heads.trim()
        is_cut = page.position + 1 < first
        return FollowedPage(
            page.position,
            after,
            messages,
            after < durable,
            *lost,
            is_cut,
            changed.rows,
            events,
            removals,
            narrowed,
            mentions,
            from_viewers,
        )

    def needed_here(self, *, past_consumers: bool = False) -> int:
        """Return the index up to which this storage does not need the log any more.

        With `past_consumers`, log consumers (webhooks, backups) do not count.
        """
        notified = self._needed_for_notices()
        if past_consumers:
            return notified
        positions = (self.state.consumers.lowest, self.archived)
        return min([notified, *[one for one in positions if one is not None]])

    def _needed_for_notices(self) -> int:
        """Return the index up to which the log is not needed to send notices, here or after a
        change of leader. A follower keeps the entries after the last recorded acknowledgement
        (`notified`), unless none of them made a notice."""
        if self.duties is not None:
            return self.duties.notices.cut_bound(self.raft.applied)
        notified = self.state.applied.notified
        return notified if notified < self._last_notice else self.raft.applied
