"""The work of `send_minutes` in [backup]: archives the log, and sends it to the restic repository.

One process of `zmqim up` does both, beside the nightly run. So a long backup or trial restore
delays no snapshot. A thread archives the log, so that a slow repository causes no gap.

Example with `send_minutes = 5`: a message arrives at 10:00:01, and its log file ends at 10:00:45.
The last snapshot began at 10:00:44, so the next one begins by 10:05:49, and has the message.
"""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path
from threading import Event
from typing import Final

from msgspec.structs import replace

from zmqim.base.disk.files import disk_errors
from zmqim.errors import AlreadyRunning, NotRunning, ZmqimError
from zmqim.node.cluster import Running, running_cluster
from zmqim.node.nightly.destination import check_mount
from zmqim.node.nightly.off_site import SentBackup, SentLog
from zmqim.ops.backup.disk_space import BackupSpace
from zmqim.ops.backup.locks import take_request_for_logs
from zmqim.ops.backup.log.archiver import LogArchiver
from zmqim.ops.backup.nightly.faults import fault_text
from zmqim.ops.backup.nightly.log_batch import LogBatch, LogGap
from zmqim.ops.backup.restic.program import ANSWER_SECONDS_MAX, Restic
from zmqim.ops.backup.restic.snapshots import LOG_TAG, sender_of
from zmqim.ops.backup.restic.transfer import (
    list_snapshots,
    log_scratch_of,
    scratch_folder,
    scratch_of,
)
from zmqim.topology.backup_settings import BackupSettings
from zmqim.topology.ring.document import ring_of

SEND_SECONDS_MAX: Final = 3 * 3_600
"""Maximum time for the upload of one snapshot of the log. When reached: restic is stopped, and the
sender retries. Topic: backups."""
_FILE_MINUTES: Final = 0.75
_ROUND_MINUTES: Final = 1 / 12
"""With the wait for the copies of uploads, these two fit into the promised extra minute."""
_GAP: Final = "The archived log does not continue the last sent backup, so a new backup is needed."
_LACKS_UPLOADS: Final = "Some uploaded files are not copied yet. Check the file store."


def send_log(data: str, settings: BackupSettings) -> None:
    """Archive and send the log until KeyboardInterrupt."""
    follower = _Follower(data, settings)
    with ThreadPoolExecutor(1, "follow") as thread, closing(follower), ExitStack() as scratch:
        following = thread.submit(follower.run)
        sender = _Sender(data, settings, scratch)
        while not following.done():
            sender.poll(follower)
            time.sleep(_ROUND_MINUTES * settings.minute_seconds)
        following.result()


class _Follower:
    """Does the work of `zmqim backup follow`, and begins again after each fault. It gives way to
    that command, whose archive may be in another folder."""

    def __init__(self, data: str, settings: BackupSettings) -> None:
        self.fault = ""
        self.is_elsewhere = False
        """True while a separate `zmqim backup follow` holds the lock."""
        self._find = partial(running_cluster, data)
        self._settings = settings
        self._stopping = Event()

    def run(self) -> None:
        """Archive the log until `close`."""
        pause = 0.0
        while not self._stopping.wait(pause):
            pause = self._settings.minute_seconds
            try:
                self._follow()
            except AlreadyRunning:
                self.fault, self.is_elsewhere = "", True
            except NotRunning:
                pause = 1.0  # The storage nodes keep their logs only once the archiver has asked.
            except ZmqimError as error:
                self.fault = fault_text("The log is not archived.", error)

    def close(self) -> None:
        self._stopping.set()

    def _follow(self) -> None:
        running, folder = self._find(), Path(self._settings.folder)
        if not _held_partitions(running):
            return
        _check_mount(running, folder)
        seconds = _FILE_MINUTES * self._settings.minute_seconds
        # The nightly run makes the backups, because only that run verifies and sends them.
        archiver = LogArchiver(self._find, folder, seconds, lambda _: None, makes_backups=False)
        with closing(archiver):
            while not self._stopping.is_set() and not take_request_for_logs(running.folder):
                archiver.poll()
                self.fault, self.is_elsewhere = "", False
                self._stopping.wait(min(1.0, seconds))
            archiver.finish()


class _Sender:
    """Sends a snapshot when the interval has passed and something has changed."""

    def __init__(self, data: str, settings: BackupSettings, scratch: ExitStack) -> None:
        self._data = data
        self._settings = settings
        self._folder = Path(settings.folder)
        self._scratch = scratch
        self._backup: SentBackup | None = None
        self._batch: LogBatch | None = None
        self._state = self._saved = SentLog()
        self._send_at = 0.0

    def poll(self, follower: _Follower) -> None:
        """Do one round, and record its result. Send nothing before this cluster epoch's first
        backup is in the repository: an empty chat may stand in the place of a lost one."""
        began = time.time()
        try:
            running = running_cluster(self._data)
        except NotRunning:
            return
        if (backup := SentBackup.read(running.folder)) is None:
            return
        if backup != self._backup:
            until_ms = (SentLog.read(running.folder) or self._state).until_ms
            self._backup, self._batch, self._state = backup, None, SentLog(until_ms)
        try:
            with disk_errors(self._folder):
                if not self._state.lacks_backup_at:
                    self._round(running, backup)
        except LogGap:
            self._state = replace(self._state, fault=_GAP, lacks_backup_at=began)
        except ZmqimError as error:
            self._state = replace(self._state, fault=fault_text("The log was not sent.", error))
        fault = follower.fault or self._state.fault
        state = replace(self._state, fault=fault, is_archived_elsewhere=follower.is_elsewhere)
        if state != self._saved and state.write(running.folder):
            self._saved = state

    def _round(self, running: Running, backup: SentBackup) -> None:
        """Collect the changes, and send them if it is time. Without a change, the repository is
        complete as far as the archive is."""
        scratch = log_scratch_of(self._folder, running.host)
        if self._batch is None or not (scratch / "copy").is_dir():
            self._scratch.close()
            _check_mount(running, self._folder)
            (self._scratch.enter_context(scratch_folder(scratch)) / "copy").mkdir()
            space = BackupSpace(self._folder, running.topology(), running.data)
            self._batch = LogBatch(self._folder, scratch / "copy", running.host, backup, space)
        batch, now_ms = self._batch, time.time_ns() // 1_000_000
        until_ms = batch.add_log(held) if (held := _held_partitions(running)) else now_ms
        batch.add_secrets(running)
        if batch.is_changed:
            if (began := time.monotonic()) < self._send_at:
                return
            try:
                self._send(running, backup, scratch)
            finally:
                self._send_at = time.monotonic() + self._settings.minute_seconds  # for a retry
            self._send_at = began + self._settings.send_minutes * self._settings.minute_seconds
            batch.is_changed = False
        fault = _LACKS_UPLOADS if batch.lacking else ""
        self._state = SentLog(until_ms or self._state.until_ms, fault)

    def _send(self, running: Running, backup: SentBackup, scratch: Path) -> None:
        """Make a log snapshot. Raise `ZmqimError` if another cluster epoch has taken over."""
        restic = Restic(scratch, cache=scratch_of(self._folder, running.host))
        sender = sender_of(running.topology(), running.host, "", self._settings.folder)
        snapshots = list_snapshots(restic, ANSWER_SECONDS_MAX)
        epoch, own = backup.cluster_epoch, sender.own(snapshots)
        term = sender.term_of(snapshots, epoch, backup.term)
        if not any(one.cluster_epoch == epoch and not one.is_log for one in own):
            raise LogGap
        options = "--ignore-ctime", *sender.options(own, epoch, term, LOG_TAG)
        restic.run("backup", *options, ".", folder=scratch / "copy", seconds=SEND_SECONDS_MAX)


def _held_partitions(running: Running) -> set[int]:
    """Return the partitions that belong on this host."""
    topology = running.topology()
    storages = [one.name for one in topology.storages if running.host in ("", one.host)]
    ring = ring_of(topology)
    return {number for name in storages for number in ring.held_by(name)}


def _check_mount(running: Running, folder: Path) -> None:
    check_mount(folder, running.folder, is_strict=running.topology().behaviours.backups_need_mounts)
