"""The process of a storage: one thread that runs `StorageCore` and writes its disk.

    poll → take a limited batch of messages → turn of the core → write journal, rows, replies → poll

While the writes of a turn are synced, the next batch of messages arrives. So one sync serves many
messages (group commit).

If a write fails, the loop ends at once and writes nothing more. Corruption in the journal or in the
rows that a turn reads ends the loop in the same way. Corruption in a segment ends the loop only if
the storage must set the file aside (`zmqim.storage.audit.auditor`).
"""

from __future__ import annotations

from base64 import b64encode
from functools import partial
from random import SystemRandom
from typing import Final, assert_never

from zmqim.base.disk.free_space import DiskState
from zmqim.base.disk.names import JOURNAL_NAME, ROWS_NAME
from zmqim.base.progress import UNKNOWN, Countdown
from zmqim.base.system.wall_clock import CLOCK
from zmqim.base.telemetry.durations import percentile_ms
from zmqim.base.telemetry.memory import resident_bytes
from zmqim.base.version import build_text
from zmqim.bus.effects import BusSend
from zmqim.bus.endpoint import BusEndpoint, feed, perform_send
from zmqim.bus.messages import Load
from zmqim.bus.replication import LOG_VERSION
from zmqim.bus.sockets import Sockets
from zmqim.errors import DamagedData
from zmqim.ids import Milliseconds, ms_of
from zmqim.limits import DAY_MS, DURABLE_MARK_MS, MB
from zmqim.process import ProcessContext
from zmqim.replication.meta.bootstrap import BootstrapCore, Phase
from zmqim.storage.audit.auditor import Auditor
from zmqim.storage.bootstrap_check import check_bootstrap_record
from zmqim.storage.clocks import now_ms, wall_ms
from zmqim.storage.cluster.bootstrap import StorageBootstrap, begin
from zmqim.storage.cluster.description import adopt_published, moves_left, notes, progress, propose
from zmqim.storage.cluster.status import clock_problems, disk_space_problems, stamp_problems
from zmqim.storage.cluster.way_back import WayBack
from zmqim.storage.core import StorageCore
from zmqim.storage.disk.folder.identity import read_bootstrap_record
from zmqim.storage.disk.folder.quarantine import holds_quarantine
from zmqim.storage.disk.folder.unreadable import check_readable
from zmqim.storage.effects import (
    FinishSegment,
    KeepSegments,
    RepairSegment,
    WriteJournal,
    WriteSegment,
    WriteState,
    write_segment,
)
from zmqim.storage.event_log import EventLog
from zmqim.storage.partition.webhook_backlog import waited_ms
from zmqim.storage.reads.file_rows import FILE_ROWS_QUESTION, file_rows
from zmqim.storage.recovery import recover
from zmqim.storage.requests.busy_channels import BUSIEST
from zmqim.storage.search.service import SearchService, search_service
from zmqim.storage.segments.files_left import FILES_QUESTION, FilesLeft
from zmqim.storage.segments.full_seal import FullSeal
from zmqim.storage.segments.requested_check import RequestedCheck
from zmqim.storage.sizes import Sizes
from zmqim.storage.snapshots.backup import encode_rows
from zmqim.storage.snapshots.log_source import (
    LOG_KEPT_QUESTION,
    LOG_PAGE_QUESTION,
    LOG_QUESTION,
    ArchivedLog,
)
from zmqim.storage.stores import Stores, open_stores
from zmqim.topology.ring.document import RingDocument, ring_of

SYNCS_JUDGED_MIN: Final = 5
"""Minimum number of recent writes that say whether the disk is slow."""
WAIT_MS_MAX: Final = 1_000
"""Maximum time that the loop sleeps. Heartbeats usually end the sleep earlier. When reached: the
storage node begins a turn."""


def run(context: ProcessContext) -> None:
    """Run the storage until it is told to stop. Set damaged data aside if other
    storages have copies."""
    try:
        _run(context)
    except DamagedData as fault:
        recover(context, fault)


def _run(context: ProcessContext) -> None:
    """Open the data, bootstrap the cluster if it is new, and run the loop until a stop.

    `opened` is (stores, core), or None until the bootstrap is over. The newest timestamp in the
    logs, or the time of the cluster that this storage joins, tells the clock how late it must at
    least be. The core then learns of the links that came up during the bootstrap.
    """
    topology, identity, folder = context.topology, context.identity, context.folder
    ring = ring_of(topology)
    if context.reads_files:
        context.logger.warning("the last process ended by SIGBUS: checking every file for damage")
        for name in (JOURNAL_NAME, ROWS_NAME):
            check_readable(folder / name)
    bootstrap = load_bootstrap(context, ring)
    # Open existing data before any message is sent, so that damaged data joins no cluster.
    opened = None if bootstrap.phase is Phase.WAITING else open_storage(context, ring, bootstrap)
    if opened and bootstrap.phase is Phase.JOINING and not _logged_ms(opened[1]):
        opened[0].close()  # The last process may have ended before it heard the cluster's time.
        opened = None
    endpoint = BusEndpoint(
        identity,
        topology,
        ring,
        SystemRandom(),
        now_ms(),
        partial(Sockets, keys=context.bus_keys),
        context.logger.warning,
        context.keep_topology,
        build_text(),
    )
    endpoint.answers["join"] = lambda _: endpoint.introduce(context.secrets())
    storage_bootstrap = StorageBootstrap(bootstrap)
    try:
        if opened is None:
            if not begin(context, endpoint, storage_bootstrap):
                return
            opened = open_storage(context, ring, bootstrap)
        stores, core = opened
        CLOCK.start(
            context.data / "run",
            context.logger.warning,
            saves=True,
            logged_ms=_logged_ms(core),
            # A founder takes no time from another one, whose clock is as unchecked as its own.
            heard_ms=storage_bootstrap.cluster_ms if bootstrap.phase is Phase.JOINING else 0,
        )
        endpoint.hear_time = CLOCK.hear
        if warning := context.note_data():
            context.logger.warning(warning)
        for peer in storage_bootstrap.peers.values():
            core.peer_up(now_ms(), peer)
        core.view_changed(now_ms(), storage_bootstrap.view)
        core.topology_changed(now_ms(), endpoint.topology)
        core.registry.has_old_processes = lambda: bool(endpoint.outdated())
        with search_service(context, core) as search:
            _Shell(context, endpoint, core, stores, search).run()
        stores.close()
    except DamagedData:
        if opened is not None:
            opened[0].abandon()
        raise
    finally:
        endpoint.close()


def _logged_ms(core: StorageCore) -> int:
    """Return the time of the newest log entry, or 0 if the logs are empty."""
    return max([ms_of(one.log.hlc) for one in core.multi_raft.cores.values()], default=0)


def load_bootstrap(context: ProcessContext, ring: RingDocument) -> BootstrapCore:
    """Return the `BootstrapCore`, which agrees with the other storages on the cluster's first
    configuration. It gets the bootstrap record from the storage's folder, if there is one.
    `was_set_aside` keeps a storage that has had data before from founding a new cluster."""
    topology, identity, folder = context.topology, context.identity, context.folder
    record = read_bootstrap_record(folder)
    if record is not None:
        check_bootstrap_record(folder, record, topology, ring)
    # If the cluster was bootstrapped long ago, this storage joins it and never founds one.
    was_bootstrapped = context.has_had_data or topology.layout is not None
    return BootstrapCore(
        identity.name,
        identity.node_uuid,
        topology.cluster_id,
        ring,
        topology.storages,
        record,
        was_set_aside=holds_quarantine(folder) or was_bootstrapped,
        log_version=LOG_VERSION,
    )


def open_storage(
    context: ProcessContext, ring: RingDocument, bootstrap: BootstrapCore
) -> tuple[Stores, StorageCore]:
    """Open the stores of a bootstrapped storage, and return them with their core."""
    stores = open_stores(context.folder, context.topology)
    for path in stores.torn_files:
        context.logger.warning("cut off a write that a power cut left unfinished", file=str(path))
    try:
        return stores, _core_on(stores, context, ring, bootstrap)
    except DamagedData:
        stores.abandon()
        raise


def _core_on(
    stores: Stores, context: ProcessContext, ring: RingDocument, bootstrap: BootstrapCore
) -> StorageCore:
    """Create the core from the stores. Raise `DamagedData` if the stores are
    damaged or do not fit."""
    core = StorageCore(
        context.identity,
        ring,
        stores.rows,
        stores.journal,
        stores.journal.load(),
        bootstrap,
        SystemRandom(),
        now_ms(),
        storages=context.topology.storages,
        memory=stores.journal.peers(),
        sizes=Sizes(
            segment_bytes=context.topology.limits.segment_bytes,
            friends_only=context.topology.chat.friends_only,
            threads=context.topology.chat.threads,
            keep_ms=tuple([(one, days * DAY_MS) for one, days in context.topology.retention_days]),
        ),
        segments=stores.segments,
    )
    stores.check(core.log_ends(), core.applied_ends())
    return core


class _Shell:
    """The loop, with its reports to the supervisor, the operator and the other processes."""

    def __init__(
        self,
        context: ProcessContext,
        endpoint: BusEndpoint,
        core: StorageCore,
        stores: Stores,
        search: SearchService | None,
    ) -> None:
        """Register the handlers for the requests of commands, on the bus endpoint and on the
        control socket (the local socket for `zmqim` commands), and the metrics."""
        self._context = context
        self._endpoint = endpoint
        self._core = core
        self._stores = stores
        self._search = search
        self._is_ready = False
        self._core_due = now_ms()
        """Time at which the core needs a turn, even if no message arrives."""
        self._disk = DiskState.OK
        self._next_second = 0
        self._started = now_ms()
        self._loop_lag_ms = 0
        self._mismatches = 0
        self._event_log = EventLog()
        core.rule_errors.report = lambda text, error: context.logger.error(text, exc_info=error)
        self._way_back = WayBack(core, context.data, context.folder)
        self._answer_backups()
        endpoint.answers["apply"] = self._propose
        endpoint.answers["status"] = lambda _: self._status()
        endpoint.answers["changes"] = lambda _: progress(core, endpoint)
        endpoint.answers["webhooks"] = self._webhook_backlog
        endpoint.answers[FILE_ROWS_QUESTION] = lambda text: file_rows(
            core.partitions, text, wall_ms()
        )
        self._full_seal = FullSeal(core, stores.shrink)
        self._moves, self._moved = Countdown(), UNKNOWN
        context.control.add("seal", self._seal)
        context.control.add(BUSIEST, lambda: core.proposals.busy_channels.take(now_ms()))
        context.control.add("sealing", self._full_seal.state)
        context.control.add_about(FILES_QUESTION, FilesLeft(core.partitions).answer)
        self._is_idle = True
        """True if the last turn had nothing to do."""
        self._auditor = Auditor(context, core, stores)
        self._requested_check = RequestedCheck(
            context.control, core, stores, self._auditor.can_repair, self._auditor.report
        )
        context.metrics.counters("storage", "What the storage did.", self._counters)
        context.metrics.gauges("storage", "What the storage holds.", self._sizes)
        context.metrics.durations("storage_commit_seconds", core.proposals.durations)
        context.metrics.durations("storage_sync_seconds", stores.syncs)
        context.metrics.counters("bus", "What happened on the bus.", endpoint.counters)

    def run(self) -> None:
        """Run turns (iterations of the loop) until a stop is requested. A last turn then writes
        everything.

        Between turns, serve the search indexer, `zmqim segment seal`, the auditor and the control
        socket. Each of them can make the next turn due at once.
        """
        context = self._context
        control_fd = context.control.fileno()
        extra_fds = [context.stopping.fileno(), control_fd]
        search = self._search
        if search is not None:
            extra_fds.append(search.process.fd)
        while True:
            now = now_ms()
            stopping = context.stopping.requested
            if stopping:
                self._core.settle()
                self._core_due = now
            self._turn(now)
            if stopping:
                self._endpoint.leave(now)
                return
            self._tell(now)
            is_sealing = self._full_seal.is_running
            if search is not None and search.go_on(now, is_sealing=is_sealing):
                self._core_due = now
            is_purging = is_sealing and search is not None and search.is_purging()
            if self._full_seal.go_on(now, is_purging=is_purging):
                self._core_due = now
            self._auditor.work(now, is_idle=self._is_idle)
            if self._core.repairer.next_wake() == 0:
                self._core_due = now
            self._loop_lag_ms = max(self._loop_lag_ms, now_ms() - now)
            readable = self._endpoint.wait(self._timeout_ms(), extra_fds)
            if search is not None and search.process.fd in readable and search.serve(now_ms()):
                self._core_due = now
            if control_fd in readable:
                context.control.serve(self._status)
                self._requested_check.finish()

    def _turn(self, now: Milliseconds) -> None:
        """Give the new bus events to the core, and perform its effects in order. Flush the queued
        messages before each write, so that they do not wait for the disk. Then pass corruption that
        was found on to the auditor. Call the core only if it has something to do."""
        endpoint, core, stores = self._endpoint, self._core, self._stores
        wall = wall_ms()
        events = endpoint.turn(now, wall)
        self._check_disk(now)
        self._is_idle = not events and now < self._core_due
        if self._is_idle:
            return
        feed(core, now, events)
        core.clock_changed(CLOCK.trust)
        effects = core.turn(now, wall)
        self._way_back.close_if_passed()
        for effect in effects:
            match effect:
                case BusSend():
                    perform_send(endpoint, core, now, effect)
                case WriteJournal(batch):
                    endpoint.flush(now)
                    stores.write_journal(batch)
                case WriteState(rows):
                    endpoint.flush(now)
                    stores.write_rows(rows)
                case WriteSegment() | FinishSegment() | RepairSegment() | KeepSegments():
                    endpoint.flush(now)
                    write_segment(stores.segments, effect)
                case _:
                    assert_never(effect)
        endpoint.flush(now)
        stores.write_back(now)
        adopt_published(core, endpoint, now)
        for fault in core.take_damages():
            self._auditor.report(fault)
        for fault, verdict in core.take_verdicts():
            self._auditor.finish_repair(fault, verdict)
        due = core.next_wake()
        self._core_due = Milliseconds(now + WAIT_MS_MAX if due is None else due)

    def _check_disk(self, now: Milliseconds) -> None:
        """Tell the core and the log when the state of the disk's free space changes."""
        state = self._stores.disk_state(now)
        if state is not self._disk:
            self._disk = state
            self._core_due = now
            self._core.disk_state(now, state is DiskState.FULL)
            level = self._context.logger
            tell = level.info if state is DiskState.OK else level.warning
            space = self._stores.space
            inodes = {} if space.inode_state is DiskState.OK else {"free_inodes": space.free_inodes}
            tell("disk room", state=state.name, free_mb=space.free_bytes // MB, **inodes)

    def _timeout_ms(self) -> int:
        """Return how long the loop may wait for messages before other work is due."""
        now = now_ms()
        wake = min(
            self._endpoint.next_wake(now),
            self._next_second,
            self._core_due,
            self._auditor.next_wake(),
        )
        if self._search is not None:
            wake = min(wake, self._search.next_wake())
        return max(0, min(wake - now, WAIT_MS_MAX))

    def _tell(self, now: Milliseconds) -> None:
        """Tell the supervisor once that the storage is ready. Each second, sync the durable mark
        (the record of how far each log is synced), check whether a rollback must stay possible, log
        the changes of replicas, and publish the load."""
        core, stores = self._core, self._stores
        if not self._is_ready and core.serving:
            self._is_ready = True
            self._context.ready()
            self._context.logger.info("storage serves", partitions=len(core.partitions))
        if now < self._next_second:
            return
        self._next_second = now + DURABLE_MARK_MS
        stores.sync_mark_and_restore_reserve()
        self._way_back.poll()
        self._moved = self._moves.measure(now / 1_000, moves_left(core))
        self._full_seal.measure(now)
        if self._full_seal.is_running:
            purges = self._search.purges_left() if self._search else 0
            self._full_seal.measure_last_steps(now, stores.rows.tables(), purges)
        logger = self._context.logger
        for line in self._event_log.poll(core):
            tell = logger.warning if line.is_warning else logger.info
            tell(line.text, partitions=line.partitions)
        digests = core.comparison
        if digests.counters["digest_mismatches"] != self._mismatches:
            self._mismatches = digests.counters["digest_mismatches"]
            logger.error(digests.last_text, digest_mismatches=self._mismatches)
        recent = core.proposals.durations.take_recent()
        self._endpoint.set_load(
            Load(
                loop_lag_ms=self._loop_lag_ms,
                fsync_p99_us=stores.sync_us(99),
                queue_depth=core.queued,
                disk_free_mb=stores.space.free_bytes // MB,
                rss_mb=resident_bytes() // MB,
                groups_led=core.led,
                groups_total=len(core.partitions),
                latency_p50_us=int(percentile_ms(recent, 50) * 1_000),
                latency_p99_us=int(percentile_ms(recent, 99) * 1_000),
                uptime_ms=now - self._started,
                fsync_p50_us=stores.sync_us(50, SYNCS_JUDGED_MIN),
            )
        )
        self._loop_lag_ms = 0

    def _propose(self, description: str) -> dict[str, object]:
        """Handle `zmqim apply`: propose the next description of the cluster to the meta group."""
        self._core_due = now_ms()
        return propose(self._core, self._endpoint, description, self._core_due)

    def _webhook_backlog(self, names: str) -> dict[str, object]:
        """Return how long the oldest message has waited for each webhook in `names`, which spaces
        separate."""
        core, journal = self._core, self._stores.journal
        time_ms = core.multi_raft.peers.stamp(now_ms(), wall_ms())
        return {"waited_ms": waited_ms(core.partitions.values(), journal, names.split(), time_ms)}

    def _seal(self) -> dict[str, object]:
        """Handle `zmqim segment seal`: begin to move all messages into segments."""
        self._core_due = now_ms()
        self._full_seal.begin(self._core_due)
        return self._full_seal.state()

    def _counters(self) -> dict[str, int]:
        searches = {} if self._search is None else self._search.counters
        return self._core.counters | self._auditor.counters | searches

    def _gauges(self) -> dict[str, float]:
        segments = self._core.segments
        return {
            "segments": len(segments),
            "segment_bytes": sum([segment.size for segment in segments]),
            "partitions_led": self._core.led,
            "disk_free_bytes": self._stores.space.free_bytes,
            "journal_bytes": self._stores.journal.bytes_used(),
            "sync_p99_us": self._stores.sync_us(99),
        }

    def _sizes(self) -> dict[str, float]:
        """Return the gauges for Prometheus. `_gauges` has those of `zmqim status`."""
        space, replicas = self._stores.space, self._core.multi_raft.cores.values()
        sizes = self._gauges()
        del sizes["sync_p99_us"]  # The histogram says more.
        if self._search is not None:
            sizes |= self._search.gauges()
        return sizes | {
            "partitions": len(self._core.partitions),
            "requests_waiting": self._core.waiting,
            "reads_waiting": len(self._core.proposals.reads.waiting),
            "unconfirmed_answer_bytes": self._core.proposals.reads.window.size,
            "damages": self._auditor.damages,
            "replicas_stopped": sum([one.is_stopped for one in replicas]),
            "disk_size_bytes": space.size_bytes,
            "disk_free_warn_bytes": space.warn_bytes,
            "disk_free_min_bytes": space.min_bytes,
        }

    def _answer_backups(self) -> None:
        """Register the handlers for the requests of `zmqim backup` on the control socket."""
        add, backup = self._context.control.add, self._core.backup
        add("backup begin", self._begin_backup)
        add("backup snapshot", backup.describe)
        add("backup rows", lambda: backup.keep_rows(now_ms()))
        add("backup files", lambda: backup.keep_files(now_ms()))
        add("backup end", backup.end)
        for number in range(self._context.topology.partitions):
            add(f"backup first {number}", partial(self._backup_page, number, is_first=True))
            add(f"backup next {number}", partial(self._backup_page, number, is_first=False))
        add(LOG_QUESTION, self._log_states)
        self._context.control.add_about(LOG_PAGE_QUESTION, self._log_page)
        self._context.control.add_about(LOG_KEPT_QUESTION, self._keep_log)

    def _begin_backup(self) -> dict[str, object]:
        self._core_due = now_ms()
        return self._core.backup.begin()

    def _backup_page(self, number: int, *, is_first: bool) -> dict[str, object]:
        """Return the first or the next page of the rows of partition `number` for a backup, in
        base64. "place" is (applied index, number of the page), with which the command notices if
        another reader has taken a page."""
        page = self._core.backup.page(now_ms(), number, is_first=is_first)
        if page is None:
            return {"error": "the backup was closed"}
        rows, is_last = page
        return {
            "rows": b64encode(encode_rows(rows)).decode(),
            "is_last": is_last,
            "place": self._core.backup.place_of_page(number),
        }

    def _log_states(self) -> dict[str, object]:
        """Return the range of each partition's log, for `zmqim backup follow`."""
        states = self._core.log_source.states(wall_ms())
        return {"partitions": [tuple(state) for state in states]}

    def _log_page(self, what: str) -> dict[str, object]:
        """Return the next entries of a log. `what` is a partition, a space and a log index."""
        partition, _, after = what.partition(" ")
        entries = self._core.log_source.read(int(partition), int(after))
        return {"entries": b64encode(encode_rows(entries)).decode()}

    def _keep_log(self, what: str) -> dict[str, object]:
        """Keep the log entries that `zmqim backup follow` has not archived yet.

        Each word of `what` has a partition, the last entry on the command's disk, and the last
        entry that it has read, for example ``17:5000:5060``.
        """
        positions = [ArchivedLog(*map(int, word.split(":"))) for word in what.split()]
        self._core.log_source.keep_after(now_ms(), positions)
        return {}

    def _free_space_text(self) -> str:
        space = self._stores.space
        free = f"{space.free_bytes // MB:,} MB are free"
        if space.inode_state is DiskState.OK:
            return free
        return f"{free}, but only {space.free_inodes} inodes for new files"

    def _status(self) -> dict[str, object]:
        """Return this storage's part of `zmqim status`, with its problems and notes."""
        problems = self._endpoint.problems() + CLOCK.problems()
        if self._disk is DiskState.FULL and not self._core.led:
            problems.append(
                f"the disk is nearly full ({self._free_space_text()}):"
                " this storage leads no partition,"
                " but still stores new messages, and stops when the disk is full: make room"
            )
        elif self._disk is DiskState.FULL:
            problems.append(
                f"the disk is nearly full ({self._free_space_text()}): messages are refused with"
                " reason 15 until you make room"
            )
        elif self._disk is DiskState.WARN:
            problems.append(f"the disk is filling up ({self._free_space_text()}): make room")
        counters = self._core.counters
        problems += disk_space_problems(self._core.multi_raft)
        problems += self._core.comparison.problems
        problems += clock_problems(self._core.multi_raft.peers, now_ms(), wall_ms())
        problems += stamp_problems(self._core.multi_raft, now_ms(), wall_ms())
        if counters["segments_differ"]:
            problems.append(
                f"{counters['segments_differ']} segments written here differ from those of the"
                " leader; the messages are kept as rows; please report this"
            )
        if self._core.registry.wait_reason:
            problems.append(self._core.registry.wait_reason)
        problems += self._auditor.problems()
        remarks = self._auditor.notes() + notes(self._core, self._moved) + self._way_back.notes()
        remarks += self._full_seal.notes()
        search: dict[str, object] = {}
        if self._search is not None:
            problems += self._search.problems()
            remarks += self._search.notes()
            search["search"] = self._search.status()
        return {
            **search,
            **self._endpoint.seen(),
            "problems": problems,
            "notes": remarks,
            "partitions": self._core.statuses(now_ms()),
            "round_trips_ms": self._core.round_trips.known(now_ms()),
            "changes": progress(self._core, self._endpoint),
            "journal_syncs": counters["journal_syncs"],
            "journal_entries": counters["journal_entries"],
            **self._gauges(),
            **self._auditor.status(),
        }
