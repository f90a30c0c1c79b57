"""Requests of routers to the partitions of this storage: checked, proposed, and answered. An *item*
is one such request.

- A write is answered when its entry is applied.
- A read goes to `zmqim.storage.reads.scheduler` when all earlier entries are applied, and a round
  of heartbeats has confirmed that no other storage leads. A read of the log goes there at once. An
  `OutboxQuery` is a read that waits until the outbox rows are delivered.
- A replica that does not lead answers with the name of the leader, if it knows the leader.
- When a leader loses its leadership, open writes get UNKNOWN. The next leader may still commit
  them, so a router must not treat them as rejected.
"""

from __future__ import annotations

from collections.abc import Container, Mapping
from typing import Final, cast

from msgspec.structs import replace

from zmqim.base.system.checked_clock import STEP_MS
from zmqim.base.telemetry.durations import Durations
from zmqim.bus.messages import STOPPED, ItemKind, NoticeItem, Outcome, OutcomeCode, RoutedItem
from zmqim.chat.codes import ChannelType, Reason
from zmqim.chat.encoding import Operation, encode
from zmqim.chat.features.files.model import SweepFiles
from zmqim.chat.features.history.rows import TransientIds
from zmqim.chat.features.owners.deleted import (
    ERASED_RECEIVER,
    ERASED_SINCE_READ,
    OWNER_MARK,
    is_for_erased_owner,
    needs_receiver_check,
    without_owner,
)
from zmqim.chat.features.search.model import SearchQuery
from zmqim.chat.features.users.model import LogOut, NoteJwt
from zmqim.chat.later_rules import GUARD, for_friends_only, unguarded
from zmqim.chat.machine.rule_book import LOOK_AHEAD_OF
from zmqim.chat.notices import MessageNotice
from zmqim.chat.operations import (
    SendMessage,
    decode_operation,
    decode_send,
)
from zmqim.chat.queries import (
    OutboxQuery,
    Probe,
    Query,
    Together,
    decode_query,
)
from zmqim.chat.results import Done, Rejected, Sent
from zmqim.chat.rules.receipts import moves_nothing
from zmqim.chat.rules.replies import marked_if_reply, unmarked
from zmqim.chat.schema.catalog import OPERATIONS, QUERIES
from zmqim.chat.schema.feature import Content
from zmqim.chat.tickets import NO_RESULT, Ticket, split_ticket, subject_of, with_ticket
from zmqim.errors import SegmentDamaged, WireError
from zmqim.ids import NodeName, ms_of, stamp_from
from zmqim.limits import MB, READ_DEADLINE_MS
from zmqim.replication.raft.groups import MultiRaft
from zmqim.replication.state.view import RowView
from zmqim.storage.disk.interface import JournalReader
from zmqim.storage.partition.bundles import Bundle, BundlePart
from zmqim.storage.partition.partition import PartitionReplica
from zmqim.storage.reads.read import PendingRead
from zmqim.storage.reads.reader import StorageReader
from zmqim.storage.reads.scheduler import ReadScheduler
from zmqim.storage.requests.busy_channels import BusyChannels
from zmqim.storage.requests.fence import Fence
from zmqim.storage.requests.items import check_change, check_message, check_query
from zmqim.storage.requests.repeats import NO_ORIGIN, Repeats
from zmqim.storage.requests.route_keys import check_route
from zmqim.storage.requests.rule_gate import RuleGate
from zmqim.storage.rule_errors import DISK_FAULTS
from zmqim.storage.sizes import Sizes

UNCOMMITTED_PARTITION_BYTES_MAX = 8 * MB
"""Maximum size of proposed and not yet committed entries per partition. When reached: BUSY."""
UNCOMMITTED_BYTES_MAX = 64 * MB
"""Maximum size of proposed and not yet committed entries per storage. When reached: BUSY."""
DELETIONS_MAX = 100_000
"""Maximum number of deletions in a partition whose messages are still on the disk. When reached:
further deletions are rejected as busy."""

_WRITE: Final = int(ItemKind.WRITE)
_TRANSIENT: Final = int(ItemKind.TRANSIENT)
_GROUP: Final = int(ChannelType.GROUP)
_WRAPPED: Final = GUARD[:1]
"""The first byte of a guard and of a ticket."""
_DONE: Final = OutcomeCode.DONE
_LOST: Final = encode(
    Rejected(Reason.SYSTEM_ERROR, "a damaged segment hides whether this message is a repeat")
)
"""The response to a write that needs a damaged part of a segment."""


class StorageProposals:
    """The open requests to all partitions of one storage."""

    def __init__(
        self,
        partition_count: int,
        partitions: Mapping[int, PartitionReplica],
        multi_raft: MultiRaft,
        journal: JournalReader,
        rule_gate: RuleGate,
        view: RowView,
        sizes: Sizes,
    ) -> None:
        self.outcomes: dict[NodeName, list[Outcome]] = {}
        self.transient: dict[int, list[NoticeItem]] = {}
        """Notices of NO_PERSIST messages and read positions, which are not logged, by partition."""
        self.touched: dict[int, PartitionReplica] = {}
        self.is_disk_full = False
        self.has_index = False
        self.searches: list[PendingRead] = []
        """Confirmed reads that the shell passes to the indexer, if the storage `has_index`."""
        self.damages: list[SegmentDamaged] = []
        self.repeats = Repeats()
        self.reader = StorageReader(partitions, journal, self.transient, multi_raft.me)
        self.reads = ReadScheduler(
            self.reader, view, partitions, sizes.slice_work, self.answer_with
        )
        self.fence = Fence()
        self.rule_gate = rule_gate
        self.counters = {"refused": 0, "repeats": 0}
        self.busy_channels = BusyChannels()
        self.durations = Durations()
        """Time from the arrival of each write until its entry is applied."""
        self._partition_count = partition_count
        self._partitions = partitions
        self._multi_raft = multi_raft
        self._friends_only = sizes.friends_only
        self._has_threads = sizes.threads
        self._transient_ids = TransientIds()
        self._uncommitted = 0
        self._has_counted_capacity = False
        self._busy: set[int] = set()
        """Partitions that rejected a write in this turn, because too many bytes wait to be
        applied. They also reject all later writes of the turn, so that the order of
        messages does not change."""
        self._blocked: set[int] = set()
        """Partitions that rejected a write in this turn because of a damaged segment or a bug. They
        also reject all later writes of the turn."""
        self._without_disk_space: Container[int] = ()
        """Partitions in which no majority has free disk space. More writes would fill the disks of
        the followers, and without these followers nobody could read either."""

    def begin_turn(self) -> None:
        """Let the partitions that rejected a write in the last turn accept writes again."""
        self._busy.clear()
        self._blocked.clear()
        self._has_counted_capacity = False

    def _count_capacity(self) -> None:
        """Count the uncommitted bytes, and find the partitions without disk space. This runs before
        the first write of a turn; reads do not need it."""
        self._has_counted_capacity = True
        self._without_disk_space = self._multi_raft.led_without_disk_space()
        self._uncommitted = sum([g.uncommitted for g in self._partitions.values() if g.uncommitted])

    def take_touched(self) -> dict[int, PartitionReplica]:
        """Return the partitions that requests have changed since the last call."""
        touched, self.touched = self.touched, {}
        if self.reader.touched:
            touched.update(self.reader.touched)
            self.reader.touched.clear()
        return touched

    def admit(self, now: int, wall_ms: int, source: NodeName, item: RoutedItem) -> None:
        """Propose a write, or start a read or a transient (not stored) message. Reject an item that
        cannot be served.

        The body may be wrapped in a ticket, which guards against late copies, and in a guard, which
        asks for the rule that only friends may write to each other.

        A write that needs a segment with known corruption fails permanently. After other corruption
        or a bug, the partition rejects the turn's further writes too, to keep their order. An
        exception after an entry was logged ends the process.
        """
        replica = self._partitions.get(item.partition)
        if replica is None or not replica.raft.accepts:
            self._refuse_not_leader(source, item, replica)
            return
        if replica.is_stuck or (item.kind == _WRITE and item.partition in self._blocked):
            self.refuse(source, item, OutcomeCode.UNAVAILABLE)
            return
        friends_only = self._friends_only
        ticket: Ticket | None = None
        last = replica.raft.last
        if item.body.startswith(_WRAPPED):
            ticket, body = split_ticket(item.body)
            body, is_asked = unguarded(body)
            item, friends_only = replace(item, body=body), friends_only or is_asked
        try:
            if item.kind == _WRITE:
                self._propose(replica, now, wall_ms, source, item, friends_only, ticket)
            elif item.kind == _TRANSIENT:
                self._start_transient(replica, wall_ms, source, item, friends_only)
            else:
                self._start_read(replica, now, source, item)
        except WireError as error:
            self.refuse(source, item, OutcomeCode.BAD_REQUEST, str(error))
        except SegmentDamaged as fault:
            self.damages.append(fault)
            if item.kind == _WRITE and replica.state.sealed.is_known(fault):
                self.counters["refused"] += 1
                self.answer_with(source, item, _DONE, _LOST)
            else:
                if item.kind == _WRITE:
                    self._blocked.add(item.partition)
                self.refuse(source, item, OutcomeCode.UNAVAILABLE)
        except Exception as error:
            if isinstance(error, DISK_FAULTS) or replica.raft.last != last:
                raise
            if item.kind == _WRITE:
                self._blocked.add(item.partition)
            self._refuse_for_bug(now, source, item, error)

    def _refuse_for_bug(
        self, now: int, source: NodeName, item: RoutedItem, error: Exception
    ) -> None:
        """Reject an item whose handling raised an exception before anything was logged."""
        self.reader.rule_errors.note_request(now, item.partition, error)
        self.refuse(source, item, OutcomeCode.UNAVAILABLE)

    def _start_transient(
        self,
        replica: PartitionReplica,
        wall_ms: int,
        source: NodeName,
        item: RoutedItem,
        friends_only: bool,
    ) -> None:
        """Check a NO_PERSIST message, and queue it like a read, because it gets no log entry.

        First remove the marks of a thread reply, which only the leader may set. With
        `friends_only`, mark the message as allowed only between friends. Reject it if it needs a
        log version that the partition cannot get yet.
        """
        message = decode_send(item.body)
        check_message(message)
        check_route(message, item.partition, self._partition_count)
        if self._has_threads and (plain := unmarked(message)) is not message:
            message, item = plain, replace(item, body=encode(plain))
        if replica.state.owners.has_fences and self._asks_back(
            replica, source, item, message, friends_only
        ):
            return
        if message.stranger >= OWNER_MARK:
            message = without_owner(message)
            item = replace(item, body=encode(message))
        if friends_only:
            message = for_friends_only(message)
        if self.rule_gate.prepare(replica, wall_ms, message):
            self._queue_read(replica, 0, source, item, message)
        else:
            self.refuse(source, item, OutcomeCode.UNAVAILABLE)

    def _start_read(
        self, replica: PartitionReplica, now: int, source: NodeName, item: RoutedItem
    ) -> None:
        """Check a query, and give it to the scheduler, at once or when the leadership is confirmed.
        `Together` has parts for several partitions.

        A `Probe` with the number of an earlier request confirms that its large response has
        arrived. It gets an outcome with NO_ORIGIN, which the router counts but does not pass on.
        """
        query = decode_query(item.body)
        check_query(query)
        kind = type(query)
        if type(query) is Together:
            self._start_bundle(now, source, item, query)
        elif kind is Probe and self.reads.window.confirm((source, item.origin), item.request):
            self.answer_with(source, replace(item, origin=NO_ORIGIN), OutcomeCode.UNKNOWN, b"")
        elif kind is OutboxQuery or kind is SearchQuery:
            self._queue_read(replica, now, source, item, query)  # `answer` passes these on.
        elif QUERIES[kind].reads_log or self._is_current(replica):
            self.reads.add(PendingRead(source, item, query, [replica], now))
        else:
            self._queue_read(replica, now, source, item, query)

    def _start_bundle(self, now: int, source: NodeName, item: RoutedItem, query: Together) -> None:
        """Start a query with parts for several partitions. Each part waits until its partition has
        confirmed the leadership. A part whose partition is not served here gets no result."""
        bundle = Bundle(query)
        for number, part in enumerate(query.parts):
            replica = self._partitions.get(part.partition)
            if replica is None or not replica.raft.accepts or replica.is_stuck:
                continue
            if self._is_current(replica):
                bundle.replicas[number] = replica
            else:
                bundle.left += 1
                self._queue_read(replica, now, source, item, BundlePart(bundle, number))
        self._read_if_ready(now, source, item, bundle)

    def _read_if_ready(
        self, since: int, source: NodeName, item: RoutedItem, bundle: Bundle
    ) -> None:
        """Give a bundle, a query with parts for several partitions, to the scheduler once no part
        waits any more. `since` is the time of its arrival."""
        if not bundle.left:
            # A bundle gets only partitions, but its module cannot import their class.
            replicas = cast("list[PartitionReplica | None]", bundle.replicas)
            self.reads.add(PendingRead(source, item, bundle.query, replicas, since))

    def _queue_read(
        self,
        replica: PartitionReplica,
        since: int,
        source: NodeName,
        item: RoutedItem,
        asked: SendMessage | Query | BundlePart,
    ) -> None:
        """Queue a read until earlier entries are applied and a new round of heartbeats confirms the
        leadership. `since` is the time of its arrival, and `asked` the decoded request."""
        round_number = self._multi_raft.ask_round(replica.partition)
        replica.waiting.append((replica.raft.last, round_number, source, item, asked, since))
        if len(replica.raft.config.voters) == 1:  # Otherwise nothing is to do before an echo.
            self.touched[replica.partition] = replica

    def _is_current(self, replica: PartitionReplica) -> bool:
        """Return True if a read can be answered at once: this replica is the only voter, has
        applied its whole log, and no earlier request waits."""
        raft = replica.raft
        if raft.applied < raft.last or replica.waiting:
            return False
        return len(raft.config.voters) == 1 and raft.config.voters[0].replica == raft.replica

    def _propose(
        self,
        replica: PartitionReplica,
        now: int,
        wall_ms: int,
        source: NodeName,
        item: RoutedItem,
        friends_only: bool,
        ticket: Ticket | None,
    ) -> None:
        """Check a write and append it to the log, or respond at once.

        A write gets no entry if it is a retry, exceeds a limit, needs a later log version, is a
        late copy (`Fence`), or changes nothing. Neither does a first message to a stranger whose
        setting the gateway must read first (`early_answer`), or a message over a live room's rate
        limit (`busy_answer`), or one to an erased user (`_asks_back`).

        `is_usual` means a message to a direct chat or a group without the friends-only rule, which
        skips the later checks. `look_ahead` reads the segments that applying will need, so that
        corruption shows before the entry is logged. A write with a `ticket` gets the next ticket
        with its response.
        """
        body = item.body
        size = len(body)
        if self._is_repeat(replica, source, item):
            return
        if not self._has_counted_capacity:
            self._count_capacity()
        if self.is_disk_full or item.partition in self._without_disk_space:
            self._refuse_write(replica, source, item, OutcomeCode.DISK_FULL)
            return
        if (
            item.partition in self._busy
            or replica.uncommitted + size > UNCOMMITTED_PARTITION_BYTES_MAX
            or self._uncommitted + size > UNCOMMITTED_BYTES_MAX
        ):
            self._busy.add(item.partition)
            self._refuse_write(replica, source, item, OutcomeCode.BUSY)
            return
        operation = decode_operation(body)
        if (
            replica.state.owners.has_fences
            and type(operation) is SendMessage
            and self._asks_back(replica, source, item, operation, friends_only)
        ):
            return
        if type(operation) is SendMessage and operation.stranger >= OWNER_MARK:
            operation = without_owner(operation)
            body = encode(operation)
            size = len(body)
        if friends_only and (marked := for_friends_only(operation)) is not operation:
            operation, body = marked, encode(marked)
            size = len(body)
        is_usual = False
        if type(operation) is SendMessage:
            is_usual = not friends_only and operation.channel_type <= _GROUP
            check_message(operation)
            if self._has_threads:
                logged = marked_if_reply(operation, replica.state.version.rules.log_version)
                if logged is not operation:
                    operation, body = logged, encode(logged)
                    size = len(body)
            # The first write to a channel has passed this check, so later messages can skip it.
            if not replica.state.heads.find(operation.channel_type, operation.channel_id).chan16:
                early = replica.state.early_answer(operation)
                replica.state.heads.trim()
                check_route(operation, item.partition, self._partition_count)
                if early is not None:
                    self.answer_with(source, item, _DONE, early)
                    return
            elif not is_usual and (
                busy := replica.state.busy_answer(operation, wall_ms, replica.operations.values())
            ):
                self.answer_with(source, item, _DONE, busy)
                return
            if now < self.busy_channels.until:
                self.busy_channels.note(operation)
            if len(replica.raft.config.voters) == 1:
                # No other storage has the data that applying the message may need.
                replica.state.look_ahead(operation)
        else:
            check_change(operation)
            check_route(operation, item.partition, self._partition_count)
            look_ahead = LOOK_AHEAD_OF.get(type(operation))
            if look_ahead is not None and len(replica.raft.config.voters) == 1:
                look_ahead(replica.state, operation)
            if not self.rule_gate.admits(replica, operation):
                self._refuse_write(replica, source, item, OutcomeCode.UNAVAILABLE)
                return
            if isinstance(operation, (SweepFiles, LogOut, NoteJwt)):
                operation = self._with_sure_time(replica, wall_ms, operation)
                body = encode(operation)
                size = len(body)
            deletes = OPERATIONS[type(operation)].content is Content.DELETES
            if deletes and replica.state.deletions.count >= DELETIONS_MAX:
                self._refuse_write(replica, source, item, OutcomeCode.BUSY)
                return
        if not is_usual and not self.rule_gate.prepare(replica, wall_ms, operation):
            self._refuse_write(replica, source, item, OutcomeCode.UNAVAILABLE)
            return
        if not is_usual and not self._passes_fence(replica, now, operation, ticket):
            refusal = self._next_ticket(replica) + NO_RESULT
            self.answer_with(source, item, OutcomeCode.UNAVAILABLE, refusal)
            return
        if not is_usual and self._needs_no_entry(replica, operation, ticket is not None):
            self._queue_read(replica, now, source, item, Probe())
            return
        index = replica.raft.propose(body, wall_ms)
        replica.operations[index] = operation
        replica.uncommitted += size
        self._uncommitted += size
        next_ticket = None if ticket is None else self._next_ticket(replica)
        replica.waiting.append((index, 0, source, item, next_ticket, now))
        self.repeats.note(source, item, (replica.raft.term, index))
        self.touched[item.partition] = replica

    def _asks_back(
        self,
        replica: PartitionReplica,
        source: NodeName,
        item: RoutedItem,
        message: SendMessage,
        friends_only: bool,
    ) -> bool:
        """Respond at once and return True if the gateway must first read whether the receiver's
        account is deleted, or if an erasure has followed that read. The retry of a stored message
        gets its first result instead."""
        state = replica.state
        pending = replica.operations.values()
        is_late = is_for_erased_owner(state, message)
        if not (is_late or needs_receiver_check(state, message, friends_only, pending)):
            return False
        first = state.result_before(message) if item.kind == _WRITE else None
        state.heads.trim()
        result = ERASED_SINCE_READ if is_late else ERASED_RECEIVER
        self.answer_with(source, item, _DONE, first or result)
        return True

    def _needs_no_entry(
        self, replica: PartitionReplica, operation: Operation, has_ticket: bool
    ) -> bool:
        """Return True for an operation that sets a read position and changes nothing, even after
        the pending operations. The request is then served as a `Probe`, an empty query that only
        confirms the leadership."""
        # `operations` lacks the unapplied entries of earlier leaders.
        is_known = replica.state.applied.term == replica.raft.term
        pending = replica.operations.values()
        return is_known and moves_nothing(replica.state, operation, pending, has_ticket)

    def _passes_fence(
        self, replica: PartitionReplica, now: int, operation: Operation, ticket: Ticket | None
    ) -> bool:
        """Return False if the operation may be a late copy that would undo a later change of the
        same user or channel, its subject. The `ticket` shows how old the request is
        (`zmqim.storage.requests.fence`). An operation without a subject always passes."""
        subject = subject_of(operation)
        if subject is None:
            return True
        return self.fence.admit(now, replica.partition, replica.raft.term, subject, ticket)

    def _next_ticket(self, replica: PartitionReplica) -> bytes:
        """Return the encoded ticket that goes before a result. The gateway sends it with its next
        change, so that the leader can tell that change from a late copy."""
        return with_ticket(self.fence.ticket(replica.raft.term), b"")

    def _is_repeat(self, replica: PartitionReplica, source: NodeName, item: RoutedItem) -> bool:
        """Answer the retry of a write that was proposed before, and return True, so that the log
        needs no second entry. If the first attempt is still open, its response serves both. If it
        is applied, send its result again. Return False if the write or its result is unknown."""
        before = self.repeats.find(source, item)
        if before is None:
            return False
        term, index = before
        if term == replica.raft.term and index in replica.operations:
            self.counters["repeats"] += 1
            # The router counts its items until each has an outcome, but must not pass this one on.
            self.answer_with(source, replace(item, origin=NO_ORIGIN), OutcomeCode.UNKNOWN, b"")
            return True
        result = replica.state.result_before(decode_operation(item.body))
        replica.state.heads.trim()
        if result is None:
            return False
        self.counters["repeats"] += 1
        self.answer_with(source, item, _DONE, result)
        return True

    # ---- answering -------------------------------------------------------------------------------

    def answer(self, replica: PartitionReplica, now: int, wall_ms: int) -> None:
        """Answer the waiting requests in order, as far as their entries are applied. A read also
        needs its round of heartbeats confirmed; `confirmed` is -1 until that is looked up.

        `asked` tells the kind: None for a write, bytes for a write whose result gets this ticket in
        front, a message for a NO_PERSIST message, or a query. A search goes to the indexer, and
        other reads to the scheduler. An `OutboxQuery` waits further, until the operations for other
        partitions are delivered.
        """
        waiting = replica.waiting
        applied = replica.raft.applied
        confirmed = -1
        results = replica.results
        while waiting and waiting[0][0] <= applied:
            index, round_number, source, item, asked, since = waiting[0]
            if round_number:
                if confirmed < 0:
                    confirmed = self._multi_raft.confirmed(replica.partition)
                if confirmed < round_number:
                    self._multi_raft.await_echo(replica.partition)
                    return
            waiting.popleft()
            if asked is None:
                result = results.pop(index)
                self.durations.add(now - since)
            elif isinstance(asked, bytes):
                result = asked + results.pop(index)
                self.durations.add(now - since)
            elif isinstance(asked, SendMessage):
                try:
                    result = self._check_transient(replica, wall_ms, asked, item.body)
                except DISK_FAULTS:
                    raise
                except Exception as error:  # noqa: BLE001 - a bug must not end the storage
                    self._refuse_for_bug(now, source, item, error)
                    continue
            elif isinstance(asked, SearchQuery) and self.has_index:
                self.searches.append(PendingRead(source, item, asked, [replica], since))
                continue
            elif isinstance(asked, OutboxQuery):
                assert replica.duties is not None
                upto = asked.upto or replica.state.applied.outbox_last
                replica.duties.outbox_asked.append((upto, now + READ_DEADLINE_MS, source, item))
                continue
            else:
                self._pass_on(replica, since, source, item, asked)
                continue
            self.answer_with(source, item, _DONE, result)

    def _pass_on(
        self,
        replica: PartitionReplica | None,
        since: int,
        source: NodeName,
        item: RoutedItem,
        asked: Query | BundlePart,
    ) -> None:
        """Give a confirmed read to the scheduler. A part of a query to several partitions (a
        bundle) waits for the other parts. A part whose `replica` is None gets no result."""
        if isinstance(asked, BundlePart):
            asked.bundle.replicas[asked.number] = replica
            asked.bundle.left -= 1
            self._read_if_ready(since, source, item, asked.bundle)
        else:
            self.reads.add(PendingRead(source, item, asked, [replica], since))

    def answer_outbox(self, now: int, replica: PartitionReplica) -> None:
        """Answer each OutboxQuery whose outbox rows (operations for other partitions) up to `upto`
        were delivered, or whose deadline has passed."""
        duties = replica.duties
        if duties is None or not duties.outbox_asked:
            return
        still = []
        for asked in duties.outbox_asked:
            upto, deadline, source, item = asked
            if upto <= duties.outbox.delivered:
                self.answer_with(source, item, OutcomeCode.DONE, encode(Done(replica.raft.applied)))
            elif now >= deadline:
                self.answer_with(source, item, OutcomeCode.UNAVAILABLE, b"")
            else:
                still.append(asked)
        duties.outbox_asked = still

    def give_up(self, replica: PartitionReplica) -> None:
        """Answer all open requests of a partition that this storage no longer leads. A write
        (`asked` is None or a ticket) gets UNKNOWN. A part of a query to several partitions gets no
        result, and other reads are rejected."""
        asked_outbox = [] if replica.duties is None else replica.duties.outbox_asked
        for _, _, source, item in asked_outbox:
            self._refuse_not_leader(source, item, replica)
        for _, _, source, item, asked, since in replica.give_up():
            if asked is None or isinstance(asked, bytes):
                self.answer_with(source, item, OutcomeCode.UNKNOWN, b"")
            elif isinstance(asked, BundlePart):
                self._pass_on(None, since, source, item, asked)
            else:
                self._refuse_not_leader(source, item, replica)

    def _with_sure_time(
        self, replica: PartitionReplica, wall_ms: int, operation: SweepFiles | LogOut | NoteJwt
    ) -> Operation:
        """Return the operation with a time that is safe if the log's timestamp is ahead of the
        clock. Such a timestamp could expire files too early, or lock a user out.

        `NoteJwt` gets its issue time capped. `LogOut` gets the leader's own time, unless its clock
        is in doubt. `SweepFiles` gets the leader's time without recent clock jumps. 0 means that
        the entry's timestamp counts.
        """
        if isinstance(operation, NoteJwt):
            # The next logout rejects all JWTs up to this time, and no clock correction would lower
            # it.
            return replace(operation, issued_ms=min(operation.issued_ms, wall_ms + 2 * STEP_MS))
        trust = self._multi_raft.peers.trust
        is_ahead = ms_of(replica.raft.log.hlc) > wall_ms + STEP_MS
        if isinstance(operation, LogOut):
            if operation.at_ms:  # A late logout must not revoke the JWTs of later logins.
                return replace(operation, at_ms=min(operation.at_ms, wall_ms))
            return replace(operation, at_ms=wall_ms if is_ahead and not trust.is_doubted else 0)
        until_ms = trust.without_leaps(wall_ms, 0)
        return replace(operation, until_ms=until_ms if is_ahead or until_ms < wall_ms else 0)

    def _check_transient(
        self, replica: PartitionReplica, wall_ms: int, send: SendMessage, body: bytes
    ) -> bytes:
        """Check whether a NO_PERSIST message may be sent, and queue its notice for the fan-out.
        Return the encoded result for the sender. The message is never logged, so its sequence
        number and log index are 0. `hlc` is its timestamp."""
        hlc = stamp_from(replica.raft.log.hlc, wall_ms)
        refusal = replica.state.refusal(send, hlc)
        if refusal is not None:
            return refusal
        message_id = self._transient_ids.next(hlc, replica.partition)
        version = replica.state.member_version(send)
        notice = MessageNotice(
            send.channel_type, send.channel_id, 0, message_id, hlc, version, body
        )
        self.transient.setdefault(replica.partition, []).append(NoticeItem(0, encode(notice)))
        return encode(Sent(0, message_id, hlc))

    # ---- refusing --------------------------------------------------------------------------------

    def answer_with(
        self, source: NodeName, item: RoutedItem, code: OutcomeCode, result: bytes
    ) -> None:
        """Add a response to the `outcomes` of this turn."""
        outcome = Outcome(item.origin, item.request, item.partition, code, result)
        if source in self.outcomes:
            self.outcomes[source].append(outcome)
        else:
            self.outcomes[source] = [outcome]

    def refuse(self, source: NodeName, item: RoutedItem, code: OutcomeCode, why: str = "") -> None:
        """Reject an item for which nothing was proposed."""
        self.counters["refused"] += 1
        self.answer_with(source, item, code, why.encode())

    def _refuse_write(
        self, replica: PartitionReplica, source: NodeName, item: RoutedItem, code: OutcomeCode
    ) -> None:
        """Reject a write, or answer it with its first result if it was applied before."""
        result = replica.state.result_before(decode_operation(item.body))
        replica.state.heads.trim()
        if result is None:
            self.refuse(source, item, code)
        else:
            self.answer_with(source, item, OutcomeCode.DONE, result)

    def _refuse_not_leader(
        self, source: NodeName, item: RoutedItem, replica: PartitionReplica | None
    ) -> None:
        """Reject an item for a partition that this storage does not serve. Name the leader if
        another storage is known to lead. A leader that takes no requests responds UNAVAILABLE, with
        STOPPED if no replica can apply the next entry."""
        if not 0 <= item.partition < self._partition_count:
            self.refuse(source, item, OutcomeCode.BAD_REQUEST, f"no partition {item.partition}")
        elif replica is not None and replica.raft.lead is not None:
            why = STOPPED.decode() if self._has_stopped(replica) else ""
            self.refuse(source, item, OutcomeCode.UNAVAILABLE, why)
        else:
            leader = self._multi_raft.leader_of(item.partition)
            self.refuse(source, item, OutcomeCode.NOT_LEADER, leader)

    def _has_stopped(self, replica: PartitionReplica) -> bool:
        """Return True if this leader has stopped at an entry that it cannot apply, and reaches no
        voter with rows (applied state) that could take over."""
        raft, lead = replica.raft, replica.raft.lead
        if lead is None or not raft.is_stopped:
            return False
        others = self._multi_raft.peers.reached(raft)
        return not any(raft.config.is_voter(n) and lead.progress[n].has_rows for n in others)
