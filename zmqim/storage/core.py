"""The logic of a storage, as a core without I/O: messages in, effects out.

`zmqim.bus.effects` has the contract of a core. A *turn* is one iteration of the event loop. One
call of `StorageCore.turn` handles everything that arrived since the previous turn, in five phases
(docs/internals/replication.md, section 6):

1. Receive the messages of other storages.
2. Propose: append the proposals to the logs, and send new entries to the followers. So the
   followers write their journals while this storage writes.
3. Persist: write the journal once for all partitions. Then send the votes and acknowledgements that
   must not leave before this write.
4. Apply the committed entries.
5. Reply to routers: outcomes of requests, notices (reports of applied changes, for the fan-out),
   and outbox rows (changes that other partitions must apply too).

The shell (`zmqim.storage.shell`) does the I/O. It performs the effects in order and ends the
process when a write fails. So no message leaves before the writes that it depends on.
"""

from __future__ import annotations

import sys
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Final

from zmqim.base.system.checked_clock import Trust
from zmqim.bus.effects import BusSend, LinkState, Peer, View
from zmqim.bus.messages import (
    Answers,
    Message,
    NoticeAcks,
    OutcomeCode,
    Propose,
    Role,
    RoutedItem,
)
from zmqim.bus.replication import (
    AppendResults,
    Appends,
    BootstrapOffer,
    BootstrapStatus,
    DigestReport,
    DigestWrong,
    GroupBody,
    MetaMessage,
    NodeHeartbeat,
    NodeHeartbeatEcho,
    SegmentPart,
    SegmentPull,
    SnapshotChunk,
    SnapshotOffer,
    SnapshotPull,
)
from zmqim.chat.segments.segment import Segment
from zmqim.chat.segments.source import NO_SEGMENTS, SegmentSource
from zmqim.errors import SegmentDamaged
from zmqim.ids import NodeName
from zmqim.replication.meta.boot import Boot
from zmqim.replication.meta.bootstrap import BootstrapCore
from zmqim.replication.raft.groups import MultiRaft
from zmqim.replication.raft.peers import NEVER
from zmqim.replication.state.view import RowView
from zmqim.storage.cluster.due_entries import DueEntries
from zmqim.storage.cluster.meta_group import MetaGroup, Registry, boot_request
from zmqim.storage.cluster.round_trips import RoundTrips
from zmqim.storage.cluster.status import GroupStatus, describe_rule_error, status_of
from zmqim.storage.disk.interface import JournalReader, LoadedPartition, RowStore
from zmqim.storage.effects import Effect, WriteJournal, WriteState
from zmqim.storage.follower_backlog import FollowerBacklog
from zmqim.storage.outbound.dispatcher import NoticeDispatcher
from zmqim.storage.outbound.leader_hints import LeaderHints
from zmqim.storage.partition.log_trimmer import LogTrimmer
from zmqim.storage.partition.long_changes import LongChangeDriver
from zmqim.storage.partition.outbox import partition_of_request
from zmqim.storage.partition.partition import PartitionReplica
from zmqim.storage.partition.replica import GroupReplica
from zmqim.storage.partition.replicas import HeldReplicas
from zmqim.storage.partition.rewinder import Rewinder
from zmqim.storage.partition.row_buffer import RowBuffer
from zmqim.storage.requests.items import frames_of
from zmqim.storage.requests.proposals import StorageProposals
from zmqim.storage.requests.rule_gate import RuleGate
from zmqim.storage.segments.old_entries import OldEntries
from zmqim.storage.segments.repairer import SegmentRepairer, Verdict
from zmqim.storage.segments.sealer import Sealer
from zmqim.storage.sizes import Sizes
from zmqim.storage.snapshots.backup import BackupSource
from zmqim.storage.snapshots.comparison import ReplicaComparison
from zmqim.storage.snapshots.garbage import Garbage
from zmqim.storage.snapshots.log_source import LogSource
from zmqim.storage.snapshots.receiver import SnapshotReceiver
from zmqim.storage.snapshots.sender import SnapshotSender
from zmqim.topology.ring.document import RingDocument, StorageLike, ring_of
from zmqim.topology.values import Topology

if TYPE_CHECKING:
    from random import Random

BOOT_START_BYTES: Final = 16
_COUNTED: Final = ("journal_entries", "journal_syncs", "strays", "stale_lives", "outbox_refused")
Replicated = (
    Appends
    | AppendResults
    | GroupBody
    | NodeHeartbeat
    | NodeHeartbeatEcho
    | SegmentPull
    | SegmentPart
    | MetaMessage
)
"""Messages of other storages that wait for the next turn."""


class _Turn:
    """One turn: its time, the replicas that it changes, and its effects so far."""

    __slots__ = (
        "checks_all",
        "effects",
        "meta",
        "now",
        "partitions",
        "replicas",
        "stamp",
        "wall_ms",
        "writes_journal",
    )

    def __init__(self, now: int, wall_ms: int, checks_all: bool) -> None:
        self.now = now
        self.wall_ms = wall_ms
        self.stamp = wall_ms
        """The time that the storages agree on, once this turn has read their heartbeats."""
        self.checks_all = checks_all
        """True if this turn checks all partitions with messages for routers, and not only the
        partitions that it changes."""
        self.writes_journal = False
        self.effects: list[Effect] = []
        self.partitions: dict[int, PartitionReplica] = {}
        self.meta: dict[int, MetaGroup] = {}
        self.replicas: dict[int, GroupReplica] = {}


class StorageCore:
    """The replicas of one storage, and everything that they do in a turn."""

    def __init__(
        self,
        me: Peer,
        ring: RingDocument,
        rows: RowStore,
        journal: JournalReader,
        loaded: Mapping[int, LoadedPartition],
        bootstrap: BootstrapCore,
        random: Random,
        now: int,
        *,
        storages: Sequence[StorageLike],
        memory: Mapping[bytes, int],
        sizes: Sizes = Sizes(),
        segments: SegmentSource = NO_SEGMENTS,
    ) -> None:
        """Open the replicas that the stores hold, and create the components that work on them.
        Raise `DamagedData` if a replica cannot open.

        `loaded` is the result of `Journal.load`, and `ring` says which storages hold each
        partition. `memory` has the highest incarnation (number of the run) seen of each other
        storage, by node uuid.
        """
        record = bootstrap.record
        assert record is not None
        self._bootstrap = bootstrap
        self.me = me
        self._ring = ring
        self.journal = journal
        self._view = RowView(rows)
        self.multi_raft = MultiRaft(me.name, random, now)
        self.multi_raft.meta_group = record.meta_group
        self.multi_raft.far_behind = sizes.far_behind_entries
        request = boot_request(me, storages, random.randbytes(BOOT_START_BYTES))
        boot = Boot(request, [NodeName(one.name) for one in storages], now)
        self.registry = Registry(me, record, ring, storages, self.multi_raft, boot, now)
        self.garbage = Garbage(self._view, sizes.garbage_rows)
        self.held_replicas = HeldReplicas(
            record,
            ring,
            self._view,
            journal,
            self.multi_raft,
            self.registry,
            memory,
            self.garbage,
            sizes.digest_entries,
            segments,
        )
        self.held_replicas.open_all(now, loaded)
        self.partitions = self.held_replicas.partitions
        self.snapshot_sender = SnapshotSender(self.held_replicas, self.multi_raft, rows, sizes, now)
        self.snapshot_receiver = SnapshotReceiver(
            self.held_replicas, self.multi_raft, self.garbage, segments
        )
        self.log_source = LogSource(self.partitions, self.multi_raft, journal)
        self.sealer = Sealer(ring.partitions, self.partitions, self.multi_raft, rows, sizes, now)
        self.backup = BackupSource(
            self.partitions, self.multi_raft, rows, journal, self.sealer.recheck
        )
        self._rewinder = Rewinder(self.partitions, self.multi_raft.peers)
        self.old_entries = OldEntries(self.partitions, journal)
        self.long_changes = LongChangeDriver(self.partitions)
        self.repairer = SegmentRepairer(self.partitions, self.multi_raft)
        self.comparison = ReplicaComparison(self.held_replicas, self.multi_raft)
        gate = RuleGate(self.multi_raft, now, record.log_version)
        self.proposals = StorageProposals(
            ring.partitions, self.partitions, self.multi_raft, journal, gate, self._view, sizes
        )
        self.rule_errors = self.proposals.reader.rule_errors
        self.dispatcher = NoticeDispatcher(journal, ring.placement)
        self._inbox: list[tuple[NodeName, Replicated]] = []
        self._incoming: list[tuple[NodeName, list[RoutedItem]]] = []
        self._touched: dict[int, PartitionReplica] = {}
        self._backlog = FollowerBacklog()
        self._row_buffer = RowBuffer(self._view, sizes.rows_wait_ms)
        self._log_trimmer = LogTrimmer(
            self.partitions, self.multi_raft, journal, sizes.entries_kept
        )
        self._leader_hints = LeaderHints()
        self._due_entries = DueEntries(self.multi_raft.cores)
        self.round_trips = RoundTrips()
        self.damages: list[SegmentDamaged] = []
        """Damaged segment parts that were found while entries were applied, for the auditor."""
        self._counters = dict.fromkeys(_COUNTED, 0)

    # ---- events ----------------------------------------------------------------------------------

    def peer_up(self, now: int, peer: Peer) -> None:
        """Register a newly linked router or storage. Ignore a storage whose incarnation (number of
        its run) is older than one that was seen before. A `former` storage still has data from
        before a recovery of the cluster, so it takes no part in Raft."""
        if peer.role == Role.ROUTER:
            self.dispatcher.router_up(peer.name)
            self._leader_hints.router_up(peer.name)
            self.proposals.repeats.forget(peer.name)
        elif peer.role == Role.STORAGE:
            if not self.held_replicas.remember_incarnation(peer.node_uuid, peer.incarnation):
                self._counters["stale_lives"] += 1
                return
            self._bootstrap.linked(peer.name, peer.node_uuid)
            if peer.name not in self._bootstrap.former:
                self.multi_raft.peer_up(now, peer.name, peer.node_uuid)

    def peer_down(self, now: int, name: NodeName) -> None:
        """Drop the state of the lost link to a router (those are in `dispatcher.linked`) or to a
        storage. Forget a storage completely if it has left the cluster."""
        if name in self.dispatcher.linked:
            self._leader_hints.router_down(name)
            self.proposals.repeats.forget(name)
            self.dispatcher.router_down(name)
        else:
            self.multi_raft.peer_down(now, name)
            self.round_trips.forget(name)
            self.snapshot_sender.link_capacities.pop(name, None)
            if self.registry.has_left(name):
                self.multi_raft.peers.forget(name)
            self._bootstrap.unlinked(name)

    def link_changed(self, now: int, name: NodeName, state: LinkState) -> None:
        """Pass on the congestion and the free capacity of the link to a router or storage."""
        if name in self.dispatcher.linked:
            self.dispatcher.is_congested[name] = state.is_congested
        else:
            self.multi_raft.link_changed(name, state)
            self.snapshot_sender.link_capacities[name] = state.snapshot_capacity

    def clock_changed(self, trust: Trust) -> None:
        """Record how far the wall clock of this storage can be trusted."""
        self.multi_raft.peers.trust = trust

    def view_changed(self, now: int, view: View) -> None:
        """Pass on which processes are alive according to gossip."""
        self.dispatcher.view_changed(view)
        self.multi_raft.view_changed(set(view.storages).difference(view.suspected))

    def topology_changed(self, now: int, topology: Topology) -> None:
        """Take over the topology, at the start and when there is a newer one. If it has a layout,
        adopt its placement of partitions (the ring), and forget unlinked storages that have
        left."""
        self.registry.change_topology(topology)
        if topology.layout is None:
            return
        ring = ring_of(topology)
        self.held_replicas.change_ring(ring, topology.layout.meta)
        self.dispatcher.change_placement(ring.placement)
        for name, peer in list(self.multi_raft.peers.by_name.items()):
            if self.registry.has_left(name) and not peer.is_linked:
                self.multi_raft.peers.forget(name)

    def receive(self, now: int, source: NodeName, message: Message) -> None:
        """Keep a message of a linked process for the next turn, or act on it at once.
        Acknowledgements of notices and of outbox rows (`Answers`) and bootstrap messages are
        handled at once.

        A message counts as a stray if its type is unexpected, or if its sender is a `former`
        storage, whose data is from before a recovery of the cluster.
        """
        # Most messages have one of these three types. The checks with `isinstance` are much slower.
        if type(message) is NoticeAcks:
            self.dispatcher.note_reach(source, message.reach)
            for ack in message.items:
                self.dispatcher.acknowledged(now, source, self.partitions.get(ack.partition), ack)
            return
        if type(message) is Appends or type(message) is AppendResults:
            self._inbox.append((source, message))
            return
        if source in self._bootstrap.former and not isinstance(
            message, BootstrapStatus | BootstrapOffer
        ):
            self._counters["strays"] += 1
            return
        match message:
            case Propose(items=items):
                self._incoming.append((source, items))
            case BootstrapStatus() | BootstrapOffer():
                self._bootstrap.receive(source, message)
            case Answers(items=items):
                for item in items:
                    owner = self.partitions.get(partition_of_request(item.request))
                    is_done = item.code == OutcomeCode.DONE
                    if owner is not None and owner.duties is not None and is_done:
                        owner.duties.outbox.acknowledge(item.request)
                    # This is a bug: the outbox row will be rejected again, and later rows wait.
                    self._counters["outbox_refused"] += item.code == OutcomeCode.BAD_REQUEST
                self.dispatcher.check_soon()
            case _ if isinstance(message, Replicated):
                self._inbox.append((source, message))
            case _:
                self._counters["strays"] += 1

    def undeliverable(self, now: int, to: NodeName, message: Message) -> None:
        """Count a message that the bus dropped. Messages that must arrive are repeated later."""
        self._counters["strays"] += 1

    def disk_state(self, now: int, full: bool) -> None:
        """Note whether the disk is `full`, so that this storage must reject writes. Tell Raft only
        when this changes."""
        self.proposals.is_disk_full = full
        self.snapshot_receiver.is_disk_full = full
        self.dispatcher.check_soon()
        if full == self.multi_raft.has_disk_space:
            self.multi_raft.disk_space_changed(now, has_disk_space=not full)

    def wake(self, now: int) -> None:
        """Do nothing, because the next turn does everything that is due."""

    def take_damages(self) -> list[SegmentDamaged]:
        """Return the damaged parts of segments that this storage has met since the last call."""
        found = self.damages + self.proposals.damages + self.proposals.reader.damages
        found += self.snapshot_sender.damages + self.sealer.damages
        if found:
            self.damages, self.proposals.damages, self.proposals.reader.damages = [], [], []
            self.snapshot_sender.damages, self.sealer.damages = [], []
        return found

    def take_verdicts(self) -> list[tuple[SegmentDamaged, Verdict]]:
        """Return the results of the requests for good copies of damaged segment parts. Resume a
        partition that had stopped at a part which is repaired now. The segment's folder is named
        after its partition.

        Call this after the effects of a turn are performed.
        """
        verdicts = self.repairer.take_verdicts()
        for fault, verdict in verdicts:
            if verdict is Verdict.REPAIRED:
                partition = int(Path(fault.path).parent.name)
                self.snapshot_sender.segment_repaired(partition)
                replica = self.partitions.get(partition)
                if replica is not None and replica.fault is not None:
                    replica.fault = None
                    self._touched[partition] = replica
        return verdicts

    def trim_logs(self) -> None:
        """Drop all log entries of the partitions that are no longer needed."""
        self.log_source.release_read()
        self._log_trimmer.trim_all()

    # ---- state for the shell ---------------------------------------------------------------------

    @property
    def serving(self) -> bool:
        """True if this storage can serve or redirect the requests to its partitions: each replica
        is a ready leader, or a follower that knows its leader.

        Partitions that cannot apply their next entry do not count.
        """
        return all(
            replica.raft.serving
            or replica.is_stuck
            or (replica.raft.lead is None and replica.raft.leader)
            for replica in self.partitions.values()
        )

    @property
    def led(self) -> int:
        """Number of partitions that this storage leads."""
        return sum(replica.raft.serving for replica in self.partitions.values())

    @property
    def segments(self) -> list[Segment]:
        """The segments (immutable files of old messages) of all partitions on this storage."""
        return [one for replica in self.partitions.values() for one in replica.state.sealed.held]

    @property
    def waiting(self) -> int:
        """Number of requests that wait for a log entry or for a round of heartbeats."""
        return sum(len(replica.waiting) for replica in self.partitions.values())

    @property
    def queued(self) -> int:
        """Number of requests from routers that wait for the next turn."""
        return sum(len(items) for _, items in self._incoming)

    @property
    def counters(self) -> dict[str, int]:
        found = {**self._counters, **self.proposals.counters, **self.multi_raft.counters}
        reads = self.proposals.reads
        found |= {**reads.counters, "reads": self.proposals.reader.count, "read_work": reads.work}
        found["rule_errors"] = self.rule_errors.count
        found |= self.snapshot_sender.counters | self.snapshot_receiver.counters
        return found | self.comparison.counters | self.sealer.counters | self.repairer.counters

    def statuses(self, now: int) -> list[GroupStatus]:
        """Return the status of each replica on this storage, for `zmqim status`."""
        found = []
        for number in sorted(self.multi_raft.cores):
            replica, wanted = self.held_replicas.replica(number), self.registry.wanted_of(number)
            assert replica is not None
            due = self._due_entries.last(number)
            status = status_of(self.multi_raft, now, replica, self._id_of(replica), wanted, due)
            if number in self.snapshot_receiver.partitions:
                status["snapshot_bytes"] = self.snapshot_receiver.arrived(number)
            found.append(status)
        return found

    def log_ends(self) -> dict[int, tuple[int, int]]:
        """Return (term, index) of the last entry of each log, on disk or not."""
        return self.held_replicas.log_ends()

    def applied_ends(self) -> dict[int, tuple[int, int]]:
        """Return (term, index) of the last entry that each group's rows contain."""
        return self.held_replicas.applied_ends()

    def next_wake(self) -> int | None:
        """Return when `turn` must be called at the latest: 0 for at once, None for the
        next event."""
        if self._incoming or self._inbox or self._touched or self.multi_raft.touched:
            return 0
        if self._bootstrap.next_wake() == 0:
            return 0
        wake = min(
            self.registry.next_wake(),
            self.dispatcher.next_check_at,
            self.proposals.reads.next_wake(),
            self.multi_raft.next_wake(),
            self.snapshot_sender.next_wake(),
            self.snapshot_receiver.next_wake(),
            self.comparison.next_wake(),
            self.garbage.next_wake(),
            self.sealer.next_wake(),
            self.old_entries.next_wake(),
            self.long_changes.wake_at,
            self.repairer.next_wake(),
            self.backup.next_wake(),
            self._backlog.next_wake(),
            self._row_buffer.write_at,
        )
        return None if wake == NEVER else wake

    # ---- the turn (docs/internals/replication.md, section 6) -------------------------------------

    def turn(self, now: int, wall_ms: int) -> list[Effect]:
        """Do the work that arrived since the last turn, and return its effects.

        The shell must perform the effects in order: no response may leave before the
        write that it depends on.
        """
        turn = _Turn(now, wall_ms, now >= self.dispatcher.next_check_at)
        self._receive(turn)
        self._propose(turn)
        self._persist(turn)
        self._apply(turn)
        self._reply(turn)
        return turn.effects

    def _receive(self, turn: _Turn) -> None:
        """Phase 1: deliver the messages of other storages, run the Raft timers, and fix the
        timestamp for the new entries of this turn.

        Snapshots and backups begin here if `is_stored`, which means that all applied rows are
        written. Replicas also compare their checksums here.
        """
        now, effects = turn.now, turn.effects
        is_stored = self._row_buffer.begin_turn()
        effects += self.snapshot_sender.offers(now, is_stored=is_stored)
        self.backup.poll(now, is_stored=is_stored)
        self._deliver_inbox(now, turn.wall_ms, effects)
        effects += self.comparison.turn()
        self.multi_raft.tick(now, turn.wall_ms)
        self._due_entries.tick(now)
        turn.stamp = self.multi_raft.peers.stamp(now, turn.wall_ms)

    def _propose(self, turn: _Turn) -> None:
        """Phase 2: append the entries of requests and of background work to the logs, and send the
        new entries and the heartbeats.

        The background work is: set a partition's time back, raise its log version, continue long
        changes, record the routers' acknowledgements, move old messages into segments, and erase
        old log entries. With a full disk (`can_log` is False), this work appends nothing. The
        bootstrap and the meta group get their turn too.
        """
        now, wall_ms, effects = turn.now, turn.wall_ms, turn.effects
        if not self.proposals.is_disk_full:
            for replica in self._rewinder.propose(now, wall_ms, turn.stamp):
                self._touched[replica.partition] = replica
            gate = self.proposals.rule_gate
            for replica in gate.raise_due(now, turn.stamp, self.partitions.values()):
                self._touched[replica.partition] = replica
                self._rewinder.next_check_at = now
        can_log = not self.proposals.is_disk_full
        stepping = self.long_changes.propose(now, turn.stamp, can_log=can_log)
        if stepping is not None:
            self._touched[stepping.partition] = stepping
        self._admit_all(now, turn.stamp)
        if can_log:
            self.dispatcher.record_beside(now, turn.stamp, self._touched.values())
        if turn.checks_all and can_log:
            for replica in self.dispatcher.record_acknowledgements(now, turn.stamp):
                self._touched[replica.partition] = replica
        for replica in self.sealer.propose(now, wall_ms, can_log=can_log):
            self._touched[replica.partition] = replica
        for replica in self.old_entries.propose(now, turn.stamp, can_log=can_log):
            self._touched[replica.partition] = replica
        effects += [effect for effect in self._bootstrap.turn(now) if isinstance(effect, BusSend)]
        effects += self.registry.turn(now, wall_ms)
        while self.registry.removed:
            self.held_replicas.give_up(*self.registry.removed.pop())
        turn.partitions, turn.meta = self._take_touched()
        turn.replicas = {**turn.partitions, **turn.meta}
        effects += [
            BusSend(to, appends) for to, appends in self.multi_raft.early(now, turn.replicas)
        ]
        for name, beat in self.multi_raft.rounds(now, wall_ms):
            effects.append(BusSend(name, beat))
            self.round_trips.sent(now, name, beat.round)
        self.snapshot_sender.note(turn.replicas.values())

    def _persist(self, turn: _Turn) -> None:
        """Phase 3: write the journal, and then send the Raft messages that depend on this write
        (the `late` ones) and the responses to heartbeats."""
        effects = turn.effects
        before = len(effects)
        self._write_journal(turn.replicas, turn.partitions, effects)
        turn.writes_journal = len(effects) > before
        effects += [BusSend(to, message) for to, message in self.multi_raft.late(turn.replicas)]
        effects += [BusSend(to, echo) for to, echo in self.multi_raft.take_echoes()]

    def _apply(self, turn: _Turn) -> None:
        """Phase 4: apply committed entries, do a step of the work on segments (files of old
        messages) and snapshots, and write the changed rows.

        Changed rows usually wait in a buffer for a while. They are written at once if a snapshot or
        a backup waits for them.
        """
        now, wall_ms = turn.now, turn.wall_ms
        for replica in turn.meta.values():
            if replica.raft.commit > replica.raft.applied and not replica.is_stuck:
                replica.apply_committed(sys.maxsize)
                self._report_error(replica)
                self.registry.applied(now, wall_ms)
        self._apply_partitions(turn)
        turn.replicas.update(turn.partitions)
        self.comparison.poll(turn.replicas)
        turn.effects += self.repairer.take(now)
        turn.effects += self.snapshot_receiver.take_parts()
        turn.effects += self.sealer.work(now, self._copied(), self._counters["journal_entries"])
        self.garbage.sweep(now)
        rows = self.snapshot_receiver.take_rows()
        is_wanted = self.snapshot_sender.is_wanted or self.backup.is_wanted
        rows += self._row_buffer.take(now, turn.replicas, at_once=is_wanted)
        if rows:
            turn.effects.append(WriteState(rows))

    def _copied(self) -> Collection[int]:
        """Return the partitions whose segment files (old messages) a backup or a snapshot is
        copying, so that the files must stay."""
        if self.backup.is_open:
            return range(self._ring.partitions)  # A replica can move away during the backup.
        return {*self.snapshot_receiver.partitions, *self.snapshot_sender.partitions}

    def _reply(self, turn: _Turn) -> None:
        """Phase 5: send outcomes, notices, hints about who leads, and snapshot data. Then trim the
        logs, and drop the removed replicas.

        Usually only the partitions that changed in this turn send notices. With `checks_all`, every
        partition that still owes messages to routers does. Transient notices carry messages that
        are not stored.
        """
        now, effects = turn.now, turn.effects
        dispatcher, proposals = self.dispatcher, self.proposals
        if turn.checks_all:
            for replica in dispatcher.busy.values():
                proposals.answer_outbox(now, replica)
        outcomes, proposals.outcomes = proposals.outcomes, {}
        for source, told in outcomes.items():
            effects.extend(BusSend(source, frame) for frame in frames_of(told))
        notices = dispatcher.transient_notices(proposals.transient, self.partitions)
        proposals.transient.clear()
        if turn.checks_all:
            dispatcher.next_check_at = NEVER
        can_record = not proposals.is_disk_full
        owing = dispatcher.busy if turn.checks_all else turn.partitions
        dispatcher.push(now, owing, notices, effects, can_record=can_record)
        effects += self._leader_hints.tell(turn.partitions, dispatcher.linked)
        effects += self.registry.take_sends()
        effects += self.snapshot_receiver.pulls(now)
        effects += self.snapshot_sender.chunks(now)
        self.log_source.poll(now)
        self._log_trimmer.trim(turn.replicas.values())
        self._check_for_notices()
        for number in self.held_replicas.drop_removed(turn.replicas):
            self._log_trimmer.bytes_kept -= turn.replicas[number].size.bytes_kept
            self._backlog.remove(number)
            dispatcher.busy.pop(number, None)
            self._leader_hints.forget(number)
            self.sealer.forget(number)

    def _deliver_inbox(self, now: int, wall_ms: int, effects: list[Effect]) -> None:
        """Give each queued message of another storage to the component that handles it."""
        inbox, self._inbox = self._inbox, []
        multi_raft = self.multi_raft
        for source, message in inbox:
            match message:
                case Appends() | AppendResults():
                    for item in message.items:
                        self._deliver(now, wall_ms, source, item)
                case SnapshotChunk():
                    self.snapshot_receiver.received(now, source, message)
                case SnapshotPull():
                    self.snapshot_sender.pulled(now, source, message)
                case DigestReport() | DigestWrong():
                    effects += self.comparison.received(source, message)
                case SnapshotOffer():
                    self._deliver(now, wall_ms, source, message)
                    self.snapshot_receiver.offered(now, source, message)
                case GroupBody():
                    self._deliver(now, wall_ms, source, message)
                case NodeHeartbeat():
                    multi_raft.heartbeat(now, wall_ms, source, message)
                case SegmentPull() | SegmentPart():
                    self.repairer.received(source, message)
                case NodeHeartbeatEcho():
                    multi_raft.echo(now, source, message)
                    self.round_trips.echoed(now, source, message.round)
                case _:
                    self.registry.receive(now, wall_ms, source, message)

    def _deliver(self, now: int, wall_ms: int, source: NodeName, message: GroupBody) -> None:
        """Give a Raft message to its replica. If this storage has no replica of the group, or only
        one with an older id than the message's `target`, a leader's message can create a new
        learner."""
        core = self.multi_raft.cores.get(message.partition)
        if core is None or core.replica < message.target:
            self.held_replicas.create_learner(now, message)
        self.multi_raft.receive(now, wall_ms, source, message)

    def _admit_all(self, now: int, stamp: int) -> None:
        """Handle the requests that routers have sent since the last turn, and continue waiting
        reads."""
        incoming, self._incoming = self._incoming, []
        proposals = self.proposals
        proposals.reads.begin_turn(now, stamp)
        if incoming:
            proposals.begin_turn()
        for source, items in incoming:
            for item in items:
                proposals.admit(now, stamp, source, item)
        if proposals.reads.waiting:
            proposals.reads.go_on()
        self._touched.update(proposals.take_touched())

    def _take_touched(self) -> tuple[dict[int, PartitionReplica], dict[int, MetaGroup]]:
        """Return the partitions that changed since the last call, and the meta group if it changed,
        each by group number. Where this storage has lost the leadership, end its duties as leader
        and respond to the waiting requests."""
        touched, self._touched = self._touched, {}
        meta: dict[int, MetaGroup] = {}
        changed = self.multi_raft.touched
        for partition in sorted(changed):
            if partition in self.partitions:
                touched[partition] = self.partitions[partition]
            elif self.registry.group is not None:
                meta[partition] = self.registry.group
        changed.clear()
        for partition, replica in touched.items():
            if replica.duties is not None and replica.raft.lead is None:
                # This storage no longer leads the partition.
                self.proposals.give_up(replica)
                self._leader_hints.forget(partition)
        return touched, meta

    def _write_journal(
        self,
        changed: dict[int, GroupReplica],
        touched: dict[int, PartitionReplica],
        effects: list[Effect],
    ) -> None:
        """Add one `WriteJournal` effect with the unsaved Raft state of all `changed` replicas.
        Replicas that switch to a received snapshot are added to `changed` and `touched`."""
        batch = self.held_replicas.begin_batch()
        for replica in self.snapshot_receiver.switch(batch):
            changed[replica.partition] = replica
            if isinstance(replica, PartitionReplica):
                touched[replica.partition] = replica
        self._log_trimmer.bytes_kept -= self.snapshot_receiver.take_forgotten()
        count = grown = 0
        for partition, replica in changed.items():
            raft = replica.raft
            unsaved = raft.unsaved()
            if unsaved is None:
                continue
            if unsaved.entries:
                batch.entries[partition] = unsaved.entries
                count += len(unsaved.entries)
                grown += replica.size.grow(raft.last, unsaved.entries)
            batch.extents[partition] = unsaved.extent
            batch.ends[partition] = (raft.log.last_term, raft.last)
            if unsaved.is_truncated:
                batch.lowered[partition] = batch.ends[partition]
            if unsaved.hard_state is not None:
                batch.hard_states[partition] = unsaved.hard_state.encode()
            if unsaved.configs is not None:
                replica.keep_configs(unsaved.configs)
                batch.replica_metas[partition] = replica.meta.encode()
            raft.saved()
        self._log_trimmer.bytes_kept += grown
        if batch.extents or batch.replica_metas or batch.peers:
            effects.append(WriteJournal(batch))
            self._counters["journal_entries"] += count
            self._counters["journal_syncs"] += 1

    def _apply_partitions(self, turn: _Turn) -> None:
        """Apply the committed entries of the changed partitions. A leader applies at once.
        Followers queue in the backlog, which has a budget of bytes for each turn."""
        now, wall_ms, backlog = turn.now, turn.stamp, self._backlog
        for replica in turn.partitions.values():
            raft = replica.raft
            if raft.lead is None and raft.commit > raft.applied:
                backlog.add(now, replica)
            else:
                self._apply_partition(now, wall_ms, replica)
        budget = backlog.take_budget(now, is_busy=turn.writes_journal)
        while budget > 0 and (due := backlog.due(now)) is not None:
            budget -= self._apply_partition(now, wall_ms, due, budget)
            turn.partitions[due.partition] = due
            if due.is_stuck or due.raft.commit <= due.raft.applied:
                backlog.remove(due.partition)

    def settle(self) -> None:
        """Make the next turn apply and write everything, because the process is about to stop."""
        self._backlog.settle()
        self._row_buffer.settle()

    def _apply_partition(
        self, now: int, wall_ms: int, replica: PartitionReplica, bytes_max: int = sys.maxsize
    ) -> int:
        """Apply committed entries of about `bytes_max` together, and return their size.

        Then tell the components that depend on the new state, answer the waiting requests, trim the
        cache of channel heads, and schedule notices. Stop the partition if an entry needs damaged
        data (`fault`) or raises an exception (`stop`).
        """
        if replica.is_stuck:
            return 0
        size = 0
        has_unapplied = replica.raft.commit > replica.raft.applied
        if has_unapplied:
            size = replica.apply_some(bytes_max)
            self._report_error(replica)
            applied = replica.state.applied
            replica.timeline.note(now, applied.index, applied.last_message_id)
            if replica.fault is not None or replica.stop is not None:
                self._stop_applying(now, wall_ms, replica)
                return size
            self.long_changes.note(now, replica)
            if replica.has_moved:
                self.registry.report_soon(replica.partition)
            sealed = replica.state.sealed
            if sealed.has_changes:
                sealed.has_changes = False
                self.sealer.recheck()
        if replica.waiting:
            self.proposals.answer(replica, now, wall_ms)
            if replica.duties is not None and replica.duties.outbox_asked:
                self.dispatcher.busy[replica.partition] = replica
                self.dispatcher.check_soon()
        elif not (has_unapplied or replica.is_clock_late):
            return size
        replica.state.heads.trim()
        self.dispatcher.note_change(replica)
        return size

    def _report_error(self, replica: GroupReplica) -> None:
        """Report the exception that applying an entry has raised in this turn, if there is one."""
        error = replica.error
        if error is None:
            return
        replica.error = None
        self.multi_raft.touched.add(replica.partition)  # The leader must hear of a stop.
        self.sealer.recheck()  # The replica has a new state.
        self.rule_errors.note_entry(
            describe_rule_error(self._id_of(replica), replica.stop, error), error
        )

    def _id_of(self, replica: GroupReplica) -> int | str:
        """Return the name of a replica's group in status and logs: "meta", or the partition's
        number."""
        return "meta" if replica.partition == self.registry.number else replica.partition

    def _stop_applying(self, now: int, wall_ms: int, replica: PartitionReplica) -> None:
        """Stop serving a partition that cannot apply its next entry. Report damaged data to the
        auditor, answer the requests that are already applied, fail the others, and hand the
        leadership to another replica."""
        if replica.fault is not None:
            self.damages.append(replica.fault)
        self.proposals.answer(replica, now, wall_ms)
        self.proposals.give_up(replica)
        self.multi_raft.hand_away(now, replica.partition)

    def _check_for_notices(self) -> None:
        """Wake the dispatcher if notices can now be read from the log."""
        # Notices can be read once the rows of their entries are written.
        for replica in self._row_buffer.written():
            chat = self.partitions.get(replica.partition)
            if chat is not None and chat.notices_readable:
                self.dispatcher.check_soon()
