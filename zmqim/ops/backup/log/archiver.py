"""Archives the log of a running cluster continuously, for point-in-time recovery.

`zmqim backup follow` runs a `LogArchiver`. Once a second it reads the new entries from the storage
nodes of this host. After some time it finishes the file, and tells the storage nodes which entries
are archived. The storage nodes keep the later entries (`zmqim.storage.snapshots.log_source`). So an
interrupted `LogArchiver` continues after its last finished file.

If the storage nodes no longer have the next entry, the archive has a gap. Then the `LogArchiver`
makes a new backup, because moments after the gap need a later base backup.
"""

from __future__ import annotations

import time
from base64 import b64decode
from collections import defaultdict
from collections.abc import Callable, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, suppress
from datetime import timedelta
from pathlib import Path
from typing import Any, Final, NamedTuple

import msgspec

from zmqim.base.disk.files import create_folder, disk_errors, sync_folder
from zmqim.base.disk.names import TEMPORARY_SUFFIX
from zmqim.base.system.wall_clock import time_of_host
from zmqim.errors import (
    AlreadyRunning,
    DamagedData,
    DeadlinePassed,
    DiskError,
    NotRunning,
    UsageError,
    ZmqimError,
)
from zmqim.node.cluster import Running
from zmqim.node.control import ask
from zmqim.node.nightly.destination import device_of
from zmqim.ops.backup.create import (
    ROWS_BYTES_PER_SECOND,
    Created,
    check_place,
    cluster_epoch_of,
    create_backup,
    describe_missing_partitions,
    name_of,
    storages_of,
)
from zmqim.ops.backup.disk_space import BackupSpace
from zmqim.ops.backup.files.archiver import FileArchiver
from zmqim.ops.backup.folder import LOG, manifests
from zmqim.ops.backup.locks import lock_logs, lock_of_archiver
from zmqim.ops.backup.log.archive import History, LogReader, host_in
from zmqim.ops.backup.log.confirmed_times import ConfirmedTimes
from zmqim.ops.backup.log.log_file import (
    SUFFIX,
    UNTIL,
    LogFile,
    LogInfo,
    LogRange,
    LogWriter,
    write_until,
)
from zmqim.ops.backup.owner import owner_of_backups
from zmqim.ops.backup.share_lock import share_lock
from zmqim.replication.raft.entry import CHAIN, follows
from zmqim.storage.snapshots.log_source import (
    LOG_KEPT_QUESTION,
    LOG_PAGE_QUESTION,
    LOG_QUESTION,
    LogState,
)
from zmqim.topology.ring.partitions import ranges

FILE_BYTES_MAX: Final = 64_000_000
"""Size of the entries in a file, before they are compressed, at which the file ends early."""
BACKUP_CHECK_SECONDS: Final = 600.0
"""Interval at which a `LogArchiver` checks whether a partition needs a new backup."""
_KEPT_TOGETHER: Final = 24
"""Number of partitions in one request that reports archived entries. A request on the control
socket has at most 1 KB."""
_decode_entries: Final = msgspec.msgpack.Decoder(list[bytes]).decode

Holders = list[tuple[str, LogState]]
"""The storage nodes that have the log of a partition."""


class _Stopped(ZmqimError):
    """The operator ended `zmqim backup follow` while it made a backup."""


class _Position(NamedTuple):
    """The index of a log entry, and its chained checksum (0 if unknown)."""

    entry: int
    chain: int


class Progress(NamedTuple):
    """The progress of the archive."""

    until_ms: int
    """The archive on the disk is complete up to this time. 0 if a partition is missing."""
    file: str
    """The file that was just finished, or an empty string."""
    bytes: int


class LogArchiver:
    """Copies the log of a running cluster into one archive, until the operator stops it."""

    def __init__(
        self,
        find: Callable[[], Running],
        folder: Path,
        file_seconds: float,
        say: Callable[[str], None],
        *,
        makes_backups: bool = True,
    ) -> None:
        """`find` returns the cluster, also after a restart. `say` is called with messages for the
        operator. Without `makes_backups`, the caller makes the backup after a gap."""
        self._makes_backups = makes_backups
        self._find = find
        self._folder = folder
        self._file_seconds = file_seconds
        self._say = say
        self._running = find()
        check_place(self._running, folder, self._running.topology())
        lock_logs(self._running.folder).close()  # A rejected command creates no folder.
        self._logs_lock = ExitStack()
        self._owner = owner_of_backups(folder, self._running.folder)
        create_folder(folder / LOG)
        self._device = device_of(folder)
        host = self._running.host
        self._ending = f"-{host}{SUFFIX}" if host else SUFFIX
        try:
            self._lock = share_lock(lock_of_archiver(folder, host))
        except AlreadyRunning:
            raise AlreadyRunning(
                f"`zmqim backup follow` already archives into {folder}.",
                hint="One such command for each host is enough.",
            ) from None
        self._owner.give(lock_of_archiver(folder, host))
        for path in (folder / LOG).glob(f"[!.]*{self._ending}{TEMPORARY_SUFFIX}"):
            if host_in(path.with_suffix("")) == host:  # The host "db" also matches "eu-db".
                path.unlink()
        self._writer: LogWriter | None = None
        self._read: dict[int, _Position] = {}
        """The last entry of each partition that was read."""
        self._written: dict[int, _Position] = {}
        """The last entry of each partition in a finished file."""
        self._firsts: dict[int, int] = {}
        """By partition: the first entry after the last gap."""
        self._until: dict[int, int] = {}
        """By partition: the time up to which everything was read; 0 if unknown."""
        self._held: set[int] = set()
        """The partitions that the storage nodes of this host had at the last poll."""
        self._end_at = 0.0
        self._next_backup_check_at = 0.0
        self._maker = ThreadPoolExecutor(1, "backup")
        self._backup: Future[Created] | None = None
        self._is_stopping = False
        self._files = FileArchiver(folder, self._owner, say)
        try:
            self._begin()
        except BaseException:
            self.close()
            raise

    def _begin(self) -> None:
        """Attach to the cluster that runs now, and read from the archive where each partition's log
        must continue. This runs at the start, and when the cluster answers again or was
        replaced."""
        self._running = self._find()
        self._logs_lock.close()  # After a restore, the data folder has another file for the lock.
        self._logs_lock = lock_logs(self._running.folder)
        topology = self._running.topology()
        self._storages = storages_of(self._running, topology)
        self._space = BackupSpace(self._folder, topology, self._running.data)
        self._partition_count = topology.partitions
        self._cluster_epoch = cluster_epoch_of(self._running, self._storages)
        self._confirmed = ConfirmedTimes(self._running)
        self._is_away = False
        history = History(self._cluster_epoch, self._partition_count)
        self._keep_until_of_other_cluster_epoch()
        log = LogReader([self._folder])
        for error in log.damaged:
            self._say(str(error))
        history.add_log(log.stretches[self._cluster_epoch])
        for positions in (self._read, self._written, self._firsts, self._until):
            positions.clear()
        for partition, runs in history.runs.items():
            self._start_at(partition, _Position(runs[-1].last, runs[-1].chain))
            self._firsts[partition] = runs[-1].first
            self._until[partition] = runs[-1].until_ms
        self._until_written = self._complete_until()
        self._end_at = time.monotonic() + self._file_seconds
        self._next_backup_check_at = 0.0

    def _start_at(self, partition: int, position: _Position) -> None:
        """Read a partition from the entry after this position."""
        self._read[partition] = self._written[partition] = position
        self._firsts[partition] = position.entry + 1
        self._until[partition] = 0

    def _complete_until(self) -> int:
        """Return the time up to which all partitions that this host still has were read."""
        held = self._held or self._until.keys()
        return min([self._until.get(one, 0) for one in held], default=0)

    # ---- once a second ---------------------------------------------------------------------------

    def poll(self) -> Progress:
        """Archive the new entries, end the log file if it is time, and start a backup if one is
        needed.

        While no storage node answers, `_is_away` is True. When the nodes answer again, or a
        restored cluster has replaced them, `_begin` attaches anew. Raise `ZmqimError` if the
        storage nodes cannot give their logs, or if the disk is full or gone.
        """
        if device_of(self._folder) != self._device:
            raise DiskError(
                f"{self._folder} is on another disk than at the start: its mount has changed.",
                hint="Mount the disk, and start `zmqim backup follow` again.",
            )
        states = self._states()
        if not states:
            # `zmqim apply` may have replaced all storage nodes. During a restore there is no
            # topology.
            with suppress(ZmqimError):
                self._storages = storages_of(self._running, self._running.topology())
        if states and not self._is_away and self._is_replaced():
            self._say("The cluster was restored or recovered. The archive goes on with its log.")
            self.finish()
            self._is_away = True
        if states and self._is_away:
            try:
                self._begin()
                self._say("The storages answer again.")
            except NotRunning:
                states = {}
        if not states and not self._is_away:
            self._is_away = True
            self._say("No storage answers. The archive goes on when the cluster runs again.")
            self._end_at = 0.0
        if states:
            self._held = set(states)
        self._check_for_gaps(states)
        if states:
            self._tell()
            self._confirmed.poll()
        for partition, holders in states.items():
            self._take(partition, holders)
        self._files.poll(self._running)
        file, size = "", 0
        if time.monotonic() >= self._end_at and self._read:
            file, size = self._end_file()
            if states:  # `zmqim apply` can add and remove storage nodes while the cluster runs.
                self._storages = storages_of(self._running, self._running.topology())
        if states and self._makes_backups:
            self._check_backup()
        return Progress(self._until_written, file, size)

    def finish(self) -> None:
        """End the last file, because the operator stops `zmqim backup follow`, or because the
        cluster was replaced."""
        if self._read:
            self._end_file()

    def close(self) -> None:
        """Stop a backup that is being made, and drop an unfinished file."""
        self._is_stopping = True
        if self._writer is not None:
            self._writer.close()
        self._files.close()
        self._maker.shutdown()
        self._lock.close()
        self._logs_lock.close()

    def _states(self) -> dict[int, Holders]:
        """Return for each partition the local storage nodes that have it, with their log states."""
        found: dict[int, Holders] = defaultdict(list)
        for storage in self._storages:
            answer = self._ask(storage, LOG_QUESTION)
            for partition, *state in answer.get("partitions", ()):
                found[partition].append((storage, LogState(partition, *state)))
        return dict(sorted(found.items()))

    def _is_replaced(self) -> bool:
        """Return True if a cluster with another cluster epoch runs now. A paused `LogArchiver` does
        not see the old cluster stop."""
        try:
            return cluster_epoch_of(self._running, self._storages) != self._cluster_epoch
        except ZmqimError:
            return False  # A storage node that is being replaced has no readable bootstrap record.

    def _ask(self, storage: str, question: str) -> dict[str, Any]:
        """Send a request to a storage node's control socket. Return the response, or an empty dict
        if the node does not answer."""
        try:
            return ask(self._running.folder.run, storage, question)
        except (NotRunning, DeadlinePassed):
            return {}

    def _check_for_gaps(self, states: Mapping[int, Holders]) -> None:
        """Find the partitions whose next entry no storage node has any more, and continue after the
        gap.

        A gap ends the current file, and triggers the check for a new backup. A partition that is
        new to the archive starts at its first available entry.
        """
        firsts = {one: min(state.first for _, state in held) for one, held in states.items()}
        gaps = [
            one
            for one, first in firsts.items()
            if one in self._read and first > self._read[one].entry + 1
        ]
        if gaps:
            self._say(
                f"The archive was too far behind: entries in the logs of partitions {ranges(gaps)}"
                " are gone. No moment from now until the next backup can be restored."
            )
            self._end_file()
            self._next_backup_check_at = 0.0
        for partition, first in firsts.items():
            if partition in gaps or partition not in self._read:
                self._start_at(partition, _Position(first - 1, 0))

    def _take(self, partition: int, holders: Holders) -> None:
        """Archive the new entries of a partition from the storage node with the longest log.

        Once all entries are read, advance the time up to which the partition's archive is complete.
        """
        next_index = self._read[partition].entry + 1
        able = [one for one in holders if one[1].first <= next_index]
        storage, state = max(able, key=lambda one: (one[1].last, one[1].until_ms))
        while (after := self._read[partition].entry) < state.last and not self._is_stopping:
            packed = self._ask(storage, f"{LOG_PAGE_QUESTION} {partition} {after}").get("entries")
            entries = _decode_entries(b64decode(packed)) if packed else []
            if not entries:
                return  # The storage node has just ended, or has trimmed its log.
            self._add(partition, entries)
        # The storage node may have given later entries too.
        if next_index - 1 <= state.last <= after:
            until_ms = self._confirmed.until(partition, after, state.until_ms)
            self._until[partition] = max(self._until[partition], until_ms)

    def _add(self, partition: int, entries: list[bytes]) -> None:
        """Archive these entries. Stop at an entry whose checksum does not continue the log, and
        begin a gap there."""
        index, chain = self._read[partition]
        for number, body in enumerate(entries):
            if chain and not follows(body, chain):
                self._write(partition, entries[:number], _Position(index + number, chain))
                self._leave_out(partition, _Position(index + number + 1, _chain_in(body)))
                return
            chain = _chain_in(body)
        self._write(partition, entries, _Position(index + len(entries), chain))

    def _write(self, partition: int, entries: list[bytes], last: _Position) -> None:
        """Append entries to the current file, rate-limited. `last` is the last of these entries."""
        if not entries:
            return
        size = sum([len(body) for body in entries])
        self._space.keep_reserve(size)
        if self._writer is None:
            self._writer = LogWriter(self._new_path())
        self._writer.add(partition, self._read[partition].entry + 1, entries)
        self._files.note(self._writer.path, entries)
        self._read[partition] = last
        if self._writer.raw_bytes >= FILE_BYTES_MAX:
            self._end_file()
        # Clients should notice no delay while the archive catches up.
        time.sleep(size / ROWS_BYTES_PER_SECOND)

    def _leave_out(self, partition: int, entry: _Position) -> None:
        """Continue after `entry`, because it does not follow the archived entries. The archive then
        has a gap, which includes `entry`."""
        # An older copy of the data was put in place.
        self._say(
            f"The log of partition {partition} does not continue the archived one. No moment from"
            " now until the next backup can be restored."
        )
        self._end_file()
        self._start_at(partition, entry)
        self._next_backup_check_at = 0.0

    # ---- files -----------------------------------------------------------------------------------

    def _new_path(self) -> Path:
        """Return an unused path for a log file, named after the current time and the host."""
        moment = time_of_host(self._running.folder.run)
        while (path := self._folder / LOG / (name_of(moment, "") + self._ending)).exists():
            moment += timedelta(seconds=1)
        return path

    def _keep_until_of_other_cluster_epoch(self) -> None:
        """Rename the ``until`` file if it belongs to another cluster epoch, so that it is not
        overwritten. The file records up to which time that archive is complete."""
        until = self._folder / LOG / (UNTIL + self._ending)
        with suppress(DamagedData), disk_errors(until):  # The next file replaces a corrupt one.
            if until.exists() and LogFile(until).info.cluster_epoch != self._cluster_epoch:
                until.rename(self._new_path())
                sync_folder(until.parent)

    def _end_file(self) -> tuple[str, int]:
        """Finish the current log file, and record in the ``until`` file how far the archive is
        complete. Return the name and the size of the log file, or ("", 0) if there was none."""
        name, size = "", 0
        if self._writer is not None:
            self._files.catch_up(self._running)
            size = self._writer.finish(self._info(self._written))
            name = self._writer.path.name
            self._owner.give(self._writer.path)
            self._writer = None
        self._written = dict(self._read)
        until = self._folder / LOG / (UNTIL + self._ending)
        write_until(until, self._info(self._written))
        self._owner.give(until)
        self._until_written = self._complete_until()
        self._end_at = time.monotonic() + self._file_seconds
        return name, size

    def _info(self, before: Mapping[int, _Position]) -> LogInfo:
        """Return the description for a log file: for each partition, the range of entries that were
        read after its position in `before`."""
        found = [
            LogRange(
                partition,
                before[partition].entry + 1,
                last.entry,
                before[partition].chain,
                last.chain,
                self._until[partition],
            )
            for partition, last in sorted(self._read.items())
        ]
        return LogInfo(self._cluster_epoch, self._partition_count, found)

    def _tell(self) -> None:
        """Tell the storage nodes which entries are archived, so that they keep only the later ones
        for the archive. Each word is `partition:last entry in a finished file:last entry read`."""
        words = [
            f"{partition}:{written.entry}:{self._read[partition].entry}"
            for partition, written in self._written.items()
        ]
        for start in range(0, len(words), _KEPT_TOGETHER):
            question = " ".join([LOG_KEPT_QUESTION, *words[start : start + _KEPT_TOGETHER]])
            for storage in self._storages:
                self._ask(storage, question)

    # ---- backups ---------------------------------------------------------------------------------

    def _check_backup(self) -> None:
        """Start a backup in a thread if a partition has no backup from which the archived log goes
        on. Check this every BACKUP_CHECK_SECONDS. If a backup has just ended, report it and end the
        log file."""
        if self._backup is not None:
            if self._backup.done():
                self._report(self._backup)
                self._backup = None
                self._end_at = 0.0  # From then on, every moment can be restored.
        elif time.monotonic() >= self._next_backup_check_at:
            self._next_backup_check_at = time.monotonic() + BACKUP_CHECK_SECONDS
            if self._lacks_backup():
                self._say("Making a backup, from which the archived log goes on.")
                self._backup = self._maker.submit(
                    create_backup,
                    self._running,
                    self._folder,
                    lambda _: self._check_stop(),
                    self._check_stop,
                    with_key=False,
                    say=self._say_waiting,
                )

    def _lacks_backup(self) -> bool:
        """Return True if a partition has no backup that the archived log continues without a
        gap."""
        try:
            found, _ = manifests(self._folder)
        except UsageError:
            return True
        newest: dict[int, int] = {}
        for manifest in found:
            for one in manifest.partitions if manifest.cluster_epoch == self._cluster_epoch else ():
                if one.state:
                    newest[one.id] = max(newest.get(one.id, 0), one.applied)
        return any(newest.get(one, -1) < first - 1 for one, first in self._firsts.items())

    def _say_waiting(self, text: str) -> None:
        """Pass on a backup's notice that it waits for the file store, or end the backup if this
        `LogArchiver` must stop."""
        self._check_stop()
        self._say(text)

    def _check_stop(self) -> None:
        """End the backup if this `LogArchiver` must stop."""
        if self._is_stopping:
            raise _Stopped("The backup was interrupted.")

    def _report(self, backup: Future[Created]) -> None:
        """Tell the operator the result of a finished backup."""
        try:
            made = backup.result()
        except ZmqimError as error:
            minutes = round(BACKUP_CHECK_SECONDS / 60)
            self._say(f"The backup failed: {error.what} The next try is in {minutes} minutes.")
            return
        missing = describe_missing_partitions(made.manifest, made.failed) or made.files.problem
        self._say(f"Backup {made.manifest.name} is ready. {missing}".strip())


def _chain_in(body: bytes) -> int:
    """Return the chained checksum at the start of an encoded log entry."""
    return int(CHAIN.unpack_from(body)[0])
