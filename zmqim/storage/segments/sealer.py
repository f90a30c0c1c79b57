"""Seals the partitions of a storage: logs what the planner decides, writes and merges segments,
and deletes their rows.

To *seal* is to move messages from rows into a segment, an immutable file.
`zmqim.chat.features.sealing.rows` describes the steps. The steps are short, so that messages do not
wait long. Each ENTRIES_PER_STEP new log entries *pay* for one more step, so sealing keeps up with
the load. A large backlog, as after an import, also gets the time in which no log entry arrives.
Sealing, merging and searching take turns, because sealing never ends on a busy storage. A crash
between two steps does no harm: the rows are deleted only when the file is durable, and the next
start continues from the stored sealing state (the rows `G`).
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Mapping
from typing import Final, NamedTuple

from zmqim.chat.encoding import encode
from zmqim.chat.features.deletions.model import DropHashes
from zmqim.chat.machine.state import ChatState
from zmqim.chat.operations import Sealed
from zmqim.chat.segments.layout import SegmentInfo, segment_name
from zmqim.chat.segments.segment import Segment
from zmqim.errors import SegmentDamaged
from zmqim.limits import KB, PARTITIONS_DEFAULT
from zmqim.replication.raft.groups import MultiRaft
from zmqim.storage.disk.interface import RowStore
from zmqim.storage.effects import Effect, FinishSegment, KeepSegments, WriteSegment
from zmqim.storage.partition.partition import PartitionReplica
from zmqim.storage.segments.builder import MergeBuilder, SegmentBuilder
from zmqim.storage.segments.planner import SegmentPlanner, in_turn
from zmqim.storage.segments.seal_request import SealRequest
from zmqim.storage.sizes import Sizes

SEAL_ROWS_MAX = 256
"""Maximum number of rows that one step reads for a segment. This takes 2 ms. When reached: the next
step continues."""
SEAL_PAUSE_MS = 20
"""Pause between two steps, unless new log entries or waiting messages shorten it."""

CLEANED_ROWS_MAX: Final = 1_024
"""Maximum number of rows that one step deletes. This takes 1 to 2 ms. When reached: the next step
continues."""
MERGED_RECORDS_MAX: Final = 2 * SEAL_ROWS_MAX
"""Maximum number of messages that one step merges. A message is sealed once and merged twice, so
with smaller steps the merges would fall behind. When reached: the next step continues."""
PART_BYTES: Final = 512 * KB
"""Minimum size of a write, because each write is synced."""
ENTRIES_PER_STEP: Final = 64
"""Number of new log entries after which the next step is due. Sealing a message, deleting its rows
and merging it twice take one step for about 80 messages."""
SEAL_STEPS_MAX: Final = 16
"""Maximum number of steps on segments in a turn with many new log entries. When reached: the other
entries pay for no steps."""
WAITING_SEGMENTS: Final = 6
"""Number of segments that the waiting messages of all partitions together may fill before the
pauses get shorter. More waiting messages would cost more than sealing them, because LevelDB writes
their rows again in each compaction."""
LARGE_BACKLOG_BYTES = 50_000_000
"""Size of a backlog from which sealing uses all idle time, and `zmqim status` shows it."""
LATE_PAUSE_MS: Final = 2
"""Shortest pause between two steps. It holds when many messages wait for a segment, and when an
idle storage has a large backlog or a request of `zmqim segment seal`."""
CHECK_PAUSE_US: Final = 500
"""Minimum pause between two checks of all partitions, for each partition beyond the default number.
A check takes a tenth of this pause. Without the pause, each new segment would cause a check."""

AT_ONCE: Final = 0
"""A time that is always in the past."""


class _Built(NamedTuple):
    state: ChatState
    info: SegmentInfo
    is_last: bool
    dead: list[tuple[bytes, bytes]]
    """Rows that are not needed once the segment can be read."""
    markers: list[tuple[bytes, bytes]]
    """Rows that change once the segment can be read, because their messages are deleted."""


class Sealer:
    """The segments that a storage is making."""

    def __init__(
        self,
        partition_count: int,
        partitions: Mapping[int, PartitionReplica],
        multi_raft: MultiRaft,
        rows: RowStore,
        sizes: Sizes,
        now: int,
    ) -> None:
        self.counters = dict.fromkeys(("segments_written", "segments_differ"), 0)
        self.damages: list[SegmentDamaged] = []
        self._partition_count = partition_count
        self._partitions = partitions
        self._multi_raft = multi_raft
        self._rows = rows
        self._request = SealRequest(partitions)
        self.planner = SegmentPlanner(partitions, multi_raft, rows, self._request, sizes, now)
        self._segment_bytes = sizes.segment_bytes
        self._check_ms = sizes.seal_check_ms
        self._next_check_at = now + self._check_ms
        self._rest_until = AT_ONCE
        """Earliest time of the next check of all partitions."""
        self._step_at = now
        self._backlog = 0.0
        """Number of segments that the waiting messages of all partitions would fill."""
        self._is_hurried = False
        """True while `seal_all` waits, and from LARGE_BACKLOG_BYTES in long rounds until the end
        of these rounds."""
        self._entries_at_step = 0
        """Number of log entries of this process at the last step."""
        self._paid_entries = 0
        """Number of log entries of this process that have paid for steps."""
        self._builder: SegmentBuilder | None = None
        self._merger: MergeBuilder | None = None
        self._sealed_last = self._merged_last = -1
        """The partitions of the last builder and of the last merger."""
        self._built: dict[int, _Built] = {}
        """Written segments that the log has not confirmed yet, by partition."""
        self._proposed: dict[int, tuple[int, int]] = {}
        """(term, number) of the last `Sealed` that this storage proposed, by partition."""
        self._cleaning: tuple[ChatState, Segment, int] | None = None
        """The segment whose rows are being deleted, and its next block."""
        self._is_working = True
        """False from a step that found no work until the next check of all partitions, or until
        `recheck`."""
        self._dead: dict[Segment, list[tuple[bytes, bytes]]] = {}
        """Keys of the rows that can be deleted, for the segments that this process wrote."""
        self._jobs = deque([self._seal_step, self._merge_step, self._search_step])
        """The first job has the next step. A job returns None if it has nothing to do."""
        self._is_tidy_due = False
        self._tidied: dict[int, ChatState | None] = {}
        """The state of each partition when its files were last tidied."""

    @property
    def rest_ms(self) -> int:
        """Minimum pause between two checks of all partitions."""
        return max(0, len(self._partitions) - PARTITIONS_DEFAULT) * CHECK_PAUSE_US // 1_000

    def next_wake(self) -> int:
        next_check_at = max(self._next_check_at, self._rest_until)
        return min(self._step_at, next_check_at) if self._is_working else next_check_at

    def recheck(self) -> None:
        """Look for work in the next step, because a log entry began or ended a segment."""
        self._is_working = True

    def seal_all(self, now: int) -> None:
        """Begin to seal all present messages, and to remove the content of deleted messages."""
        self._request.begin()
        self._tidied.clear()  # A snapshot that was given up can have left files with such content.
        self._next_check_at = now

    def forget(self, partition: int) -> None:
        """Remove the files of a dropped replica soon, also those of its unfinished snapshot."""
        self._tidied.pop(partition, None)

    def left(self) -> int:
        """Return the number of partitions in which `seal_all` still has something to do."""
        return self._request.left()

    def is_waiting(self) -> bool:
        """Return True if `seal_all` still has something to do."""
        return self._request.is_waiting()

    def undone(self) -> list[int]:
        """Return the partitions that still have work of `seal_all`, here or at their leader."""
        return self._request.undone()

    def bytes_left(self) -> int:
        """Return about how many bytes of message rows the long rounds must still read. While
        `seal_all` waits, also count the other messages that no round has begun to seal."""
        replicas = self._partitions.values()
        size = sum([self._round_bytes(one) for one in replicas])
        if self.is_waiting():
            size += sum(
                [one.state.applied.unsealed for one in replicas if self._request.must_seal(one)]
            )
        return size

    def _round_bytes(self, replica: PartitionReplica) -> int:
        """Return about how many bytes of rows the partition's open round must still read, if the
        round is *long*: the partition's first round, as after an import, or one that has filled a
        segment. Otherwise return 0, because the store's estimate includes deleted rows."""
        state = replica.state
        sealing, builder = state.sealed.sealing, self._builder
        if not sealing.high or (sealing.low and not sealing.after):
            return 0
        after = sealing.after
        if builder is not None and builder.state is state and builder.number == sealing.number:
            after = builder.after
        return self._rows.size_of(*state.keys.all_messages(after))

    # ---- the leader ------------------------------------------------------------------------------

    def propose(self, now: int, wall_ms: int, *, can_log: bool) -> list[PartitionReplica]:
        """Log the entries that are due: the digest of each segment that this leader has written,
        and at each check of all partitions the planner's operations. Return the partitions that got
        an entry.

        Checks come often while `zmqim segment seal` waits. Without `can_log` the disk has no space
        for entries, so check again later.
        """
        found: list[PartitionReplica] = []
        if not can_log:
            self._next_check_at = max(self._next_check_at, now + self._check_ms)
            return found
        is_check_due = now >= self._next_check_at and now >= self._rest_until
        if not self._built and not is_check_due:
            return found
        peers = self._multi_raft.peers
        stamp = peers.stamp(now, wall_ms)
        for number in list(self._built):
            replica = self._partitions.get(number)
            if replica is not None and self._propose_finished(replica, stamp):
                found.append(replica)
        if is_check_due:
            self._rest_until = now + self.rest_ms
            self._request.forget_done()
            is_requested = self.is_waiting()
            self._next_check_at = now + (SEAL_PAUSE_MS if is_requested else self._check_ms)
            self._backlog = sum(map(self._waiting, self._partitions.values()), 0.0)
            size = sum(map(self._round_bytes, self._partitions.values()))
            size_max = 0 if self._is_hurried else LARGE_BACKLOG_BYTES
            self._is_hurried = is_requested or size > size_max
            self._is_working = self._is_tidy_due = True
            for replica, due in self.planner.plan(now, stamp, peers.earliest(now, wall_ms)):
                replica.raft.propose(encode(due), stamp)
                if isinstance(due, DropHashes):
                    self._request.extend(replica)
                found.append(replica)
        return found

    def _waiting(self, replica: PartitionReplica) -> float:
        """Return how many segments the waiting messages of a partition would fill. Return 0 if the
        next round of sealing can begin now, because no round is open and no rows wait for their
        deletion."""
        sealed = replica.state.sealed
        if sealed.can_begin and not sealed.sealing.high and sealed.next_unclean() is None:
            return 0.0
        # A follower can lack many segments that its leader has finished.
        return len(sealed.missing) + replica.state.applied.unsealed / self._segment_bytes

    def _propose_finished(self, replica: PartitionReplica, wall_ms: int) -> bool:
        """Log `Sealed` with the digest of the segment that this leader has written, once per term,
        so that followers can compare their files. Return False if this storage does not lead, or
        the segment is no longer the open one."""
        built, raft = self._built[replica.partition], replica.raft
        sealing = replica.state.sealed.sealing
        info = built.info
        if replica.duties is None or not raft.accepts or built.state is not replica.state:
            return False
        proposed = (raft.term, info.number)
        if not sealing.is_open or sealing.number != info.number:
            return False
        if self._proposed.get(replica.partition) == proposed:
            return False
        self._proposed[replica.partition] = proposed
        operation = Sealed(
            info.number, info.count, info.raw_bytes, info.last_key, info.digest, built.is_last
        )
        raft.propose(encode(operation), wall_ms)
        return True

    # ---- files -----------------------------------------------------------------------------------

    def _tidy(self, copied: Collection[int]) -> list[Effect]:
        """Remove the segment files and the records of deletions that a partition no longer needs.
        Return a `KeepSegments` with the files to keep, for each partition that has merged segments
        or has a new state since the last time. A partition without a replica here keeps none.

        `copied` has the partitions whose files are being copied to or from this storage. Their
        files stay for now.
        """
        self._is_tidy_due = False
        for holder in self._partitions.values():
            holder.state.forget_deletions()
        writing = {one.state.partition: one.name for one in (self._builder, self._merger) if one}
        effects: list[Effect] = []
        for number in range(self._partition_count):
            replica = self._partitions.get(number)
            state = None if replica is None else replica.state
            if number in copied:
                continue
            if replica is not None and not replica.raft.has_rows:
                continue
            is_merged = state is not None and state.sealed.take_replaced()
            if state is not None and state.sealed.replaced:
                continue  # The stored rows still name the replaced files.
            if not is_merged and number in self._tidied and self._tidied[number] is state:
                continue
            self._tidied[number] = state
            infos = [] if state is None else state.sealed.infos.values()
            names = {segment_name(info) for info in infos}
            if number in self._built:
                names.add(segment_name(self._built[number].info))
            if number in writing:
                names.add(writing[number])
                # An older unfinished file can have this name, so check the partition again.
                del self._tidied[number]
            effects.append(KeepSegments(number, frozenset(names)))
        return effects

    # ---- every replica ---------------------------------------------------------------------------

    def work(self, now: int, copied: Collection[int], entries: int) -> list[Effect]:
        """Do the steps that are due, and return the changes of files: one after each pause, or one
        for each ENTRIES_PER_STEP new log entries.

        `copied` has the partitions whose files are being copied to or from this storage. `entries`
        counts the log entries of this process.
        """
        self._take_built()
        steps = (entries - self._paid_entries) // ENTRIES_PER_STEP
        self._paid_entries += steps * ENTRIES_PER_STEP
        if not self._is_working or (not steps and now < self._step_at):
            return []
        is_idle, self._entries_at_step = entries == self._entries_at_step, entries
        self._step_at = now + (LATE_PAUSE_MS if is_idle and self._is_hurried else self._pause())
        effects: list[Effect] = []
        try:
            for _ in range(min(max(steps, 1), SEAL_STEPS_MAX)):
                if self._is_working:
                    effects += self._step(copied)
        except SegmentDamaged as fault:
            # The step is repeated once the segment is repaired. Otherwise the auditor excludes it.
            self.damages.append(fault)
            self._cleaning = None
        return effects

    def _step(self, copied: Collection[int]) -> list[Effect]:
        """Do one step of the next job that has work: sealing, merging or searching. If none has
        work, rest until the next check. Remove unneeded files, except those of the `copied`
        partitions. Raise `SegmentDamaged` if the step needs damaged data."""
        if self._merger is not None and not self._is_wanted(self._merger):
            self._merger = None
        if self._builder is not None and not self._is_wanted(self._builder):
            self._builder = None
        for job in list(self._jobs):
            self._jobs.rotate(-1)
            effects = job()
            if effects is not None:
                return effects + self._tidy(copied) if self._is_tidy_due else effects
        self._is_working = False
        return self._tidy(copied)

    def _seal_step(self) -> list[Effect] | None:
        """Delete some rows of sealed messages, or write the next part of a new segment. Return None
        if there is nothing to do."""
        if self._builder is None:
            # Delete rows before a segment begins, because the keys of dead rows take memory.
            if self._clean():
                return []
            self._builder = self._next_builder()
        return None if self._builder is None else self._write(self._builder, SEAL_ROWS_MAX)

    def _merge_step(self) -> list[Effect] | None:
        """Write the next part of a merged segment. Return None if there is nothing to merge."""
        if self._merger is None:
            self._merger = self._next_merger()
        try:
            return None if self._merger is None else self._write(self._merger, MERGED_RECORDS_MAX)
        except SegmentDamaged:
            self._merger = None  # The merge cannot resume after the error.
            raise

    def _search_step(self) -> list[Effect] | None:
        """Do a step of the search for deleted content in segments. Return None if no search has
        work."""
        has_result = self.planner.search()
        if has_result:
            self._next_check_at = AT_ONCE
        return None if has_result is None else []

    def _is_wanted(self, builder: SegmentBuilder | MergeBuilder) -> bool:
        """Return True if the builder's replica is unchanged, and still needs the segment."""
        replica = self._partitions.get(builder.state.partition)
        if replica is None or replica.state is not builder.state:
            return False
        return replica.state.sealed.needs(builder.number)

    def _next_builder(self) -> SegmentBuilder | None:
        """Return a builder for the next partition (round-robin) that must write a segment from
        rows, or None. Skip a partition that is merging, or whose last segment still waits for the
        log's confirmation (`_built`)."""
        merging = None if self._merger is None else self._merger.state.partition
        for replica in in_turn(self._partitions, self._sealed_last):
            number = replica.partition
            if number not in self._built and number != merging and replica.raft.has_rows:
                task = replica.state.sealed.task()
                if task is not None:
                    self._sealed_last = number
                    return SegmentBuilder(replica.state, task)
        return None

    def _next_merger(self) -> MergeBuilder | None:
        """Return a builder for the next partition (round-robin) that must merge segments, or None.
        Skip a partition that is sealing, must first seal an earlier segment, or whose last segment
        still waits for the log's confirmation (`_built`)."""
        building = None if self._builder is None else self._builder.state.partition
        for replica in in_turn(self._partitions, self._merged_last):
            number = replica.partition
            if number not in self._built and number != building and replica.raft.has_rows:
                sealed = replica.state.sealed
                task = sealed.task(merges=True)
                if task is None:
                    continue
                # A follower that is behind writes its segments in the order of the log.
                from_rows = sealed.task()
                if from_rows is None or from_rows.number > task.number:
                    self._merged_last = number
                    return MergeBuilder(replica.state, task)
        return None

    def _write(self, builder: SegmentBuilder | MergeBuilder, count_max: int) -> list[Effect]:
        """Let the builder take up to `count_max` messages, and return the writes to its file. Bytes
        collect until there are PART_BYTES. `info` is set when the segment is finished; it then
        waits in `_built` until the log confirms it. An empty segment gets no final file."""
        partition = builder.state.partition
        part = builder.unwritten + builder.step(count_max)
        effects: list[Effect] = []
        info = builder.info
        if part and (info is not None or len(part) >= PART_BYTES):
            effects.append(WriteSegment(partition, builder.name, builder.offset, part))
            builder.offset += len(part)
            part = b""
        builder.unwritten = part
        if info is not None:
            if info.count:
                effects.append(FinishSegment(partition, builder.name, segment_name(info)))
                self.counters["segments_written"] += 1
            if builder is self._builder:
                self._builder = None
            else:
                self._merger = None
            self._built[partition] = _Built(
                builder.state, info, builder.is_last, builder.dead, builder.markers
            )
        return effects

    def _pause(self) -> int:
        """Return the pause after a step. Once the waiting messages would fill more than
        WAITING_SEGMENTS segments, it shrinks with the square of the backlog, down to
        LATE_PAUSE_MS."""
        urgency = max(self._backlog / WAITING_SEGMENTS, 1) ** 2
        return max(LATE_PAUSE_MS, int(SEAL_PAUSE_MS / urgency))

    def _take_built(self) -> None:
        """Begin to use each written segment that the log confirms. Drop a segment that differs from
        the leader's, or that the leader has given up.

        `sealed.missing` has the leader's description of each finished segment that is not in use
        here yet. `dead` are the rows that the segment replaces. They go at once if the segment is
        empty (`hold` returns None), and otherwise step by step.
        """
        # The files are durable, because an earlier turn wrote them.
        for partition, built in list(self._built.items()):
            holder = self._partitions.get(partition)
            if holder is None or holder.state is not built.state:
                del self._built[partition]
                continue
            sealed, number = holder.state.sealed, built.info.number
            if sealed.sealing.is_open and sealed.sealing.number == number:
                continue
            wanted = sealed.missing.get(number)
            if wanted == built.info:
                segment = sealed.hold(number, built.markers)
                if segment is None:
                    for key, sequence in built.dead:
                        sealed.delete(key, sequence)
                elif segment in sealed.unclean:
                    self._dead[segment] = built.dead
                self._is_working = True
                if sealed.sealing.high or built.info.sources:
                    self._next_check_at = AT_ONCE
            elif wanted is not None:
                # The rows here are kept, so nothing is lost. The log names the leader's digest.
                self.counters["segments_differ"] += 1
                sealed.missing.pop(number)
            else:
                # The leader gave up the merge, so the file must go.
                self._tidied.pop(partition, None)
                self._is_working = True
            del self._built[partition]

    def _clean(self) -> bool:
        """Delete some rows of messages that are now in a segment. Return False if no segment has
        such rows left.

        Use the keys that the builder has collected (`_dead`), or else read one block of the
        segment. `is_sent_again` says that a client_msg_no may have been used again. Then its
        deduplication row goes only if it still names the same sequence number.
        """
        if self._cleaning is None:
            for replica in self._partitions.values():
                segment = replica.state.sealed.next_unclean()
                if segment is not None:
                    self._cleaning = (replica.state, segment, 0)
                    break
            else:
                return False
        state, segment, block = self._cleaning
        holder = self._partitions.get(state.partition)
        if holder is None or holder.state is not state:
            self._cleaning = None
            self._dead.pop(segment, None)
            return True
        dead = self._dead.get(segment)
        # A deduplication row may be about a newer message by now. To find that out costs a read.
        is_freed = segment.info.low < state.numbers_freed_at
        is_sent_again = is_freed or state.retention.expiry.highest > 0
        if dead is None:
            # An earlier process wrote the segment.
            state.sealed.clean(segment, block)
            is_clean = block + 1 == segment.block_count
        else:
            for key, sequence in dead[-CLEANED_ROWS_MAX:]:
                state.sealed.delete(key, sequence if is_sent_again else b"")
            del dead[-CLEANED_ROWS_MAX:]
            is_clean = not dead
        if is_clean:
            state.sealed.cleaned(segment)
            self._next_check_at = AT_ONCE  # The partition may begin its next segment.
            self._dead.pop(segment, None)
        self._cleaning = None if is_clean else (state, segment, block + 1)
        return True
