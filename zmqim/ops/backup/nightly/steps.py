"""The steps of a nightly backup run. A failed step skips only the steps that it would make unsafe.

- Old backups are removed also after a failure, but only in the right folder on the right disk.
- A backup that lacks an upload is sent, because its messages must leave the machine.
- Old restic snapshots are removed only after a complete backup was sent.
"""

from __future__ import annotations

import os
import shutil
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from datetime import date
from functools import cached_property
from pathlib import Path
from typing import Final

from zmqim.base.disk.files import create_folder, disk_errors, write_file
from zmqim.base.formats.words import amount
from zmqim.errors import UsageError, ZmqimError
from zmqim.limits import MB
from zmqim.node.backup_marks import mark_backup, mark_disk, mark_sent
from zmqim.node.cluster import Running, running_cluster
from zmqim.node.host_secrets import HostSecret
from zmqim.node.nightly.destination import check_mount, is_on_disk_of
from zmqim.node.nightly.off_site import SentBackup
from zmqim.node.nightly.record import Job, Outcome, Step, repository_digest
from zmqim.ops.backup import site_files
from zmqim.ops.backup.create import check_place, cluster_epoch_of
from zmqim.ops.backup.disk_space import BackupSpace, is_full
from zmqim.ops.backup.folder import ROWS, manifest_paths, secrets_paths
from zmqim.ops.backup.forks import ends_of
from zmqim.ops.backup.locks import lock_for_reading
from zmqim.ops.backup.nightly.drill import drill, replay_log, restored_bytes
from zmqim.ops.backup.nightly.faults import fault_text, one_line
from zmqim.ops.backup.nightly.making import free_up_space, is_whole, make_backup, own_backups
from zmqim.ops.backup.remove import remove_backups
from zmqim.ops.backup.restic.program import Restic
from zmqim.ops.backup.restic.snapshots import (
    Sender,
    Snapshot,
    expired,
    latest_parts,
    replaced,
    sender_of,
)
from zmqim.ops.backup.restic.transfer import (
    download,
    has_other_data,
    link_still_copy,
    list_snapshots,
    log_scratch_of,
    move_into,
    remove_snapshots,
    scratch_folder,
    scratch_of,
    size_of_folder,
    size_of_snapshot,
)
from zmqim.ops.backup.secrets.collector import collect_all
from zmqim.topology import Topology

CHECKED_PARTS: Final = 12
"""Number of parts into which the restic repository is divided. Each weekly check reads the next
part."""
_RESTIC_SPACE_BYTES: Final = 128 * MB
"""restic writes several packs of 16 MB into temporary files before it uploads them."""
_FAILED: Final = {
    Step.SITE: "The backup lacks site files.",
    Step.MAKE: "No whole backup was made.",
    Step.REMOVE: "Old backups were not removed.",
    Step.SEND: "The backup was not sent.",
    Step.FORGET: "Old snapshots were not removed.",
    Step.CHECK: "The check of the repository has failed.",
    Step.DRILL: "The trial restore has failed.",
}
_CONTINUED: Final = "continued"
_UNPRUNED: Final = "unpruned"
_KEPT: Final = ("cache", _CONTINUED, _UNPRUNED)
_FORCE: Final = "run `zmqim backup run --force` once."


class Steps:
    """Runs the steps of one job. A step returns its text or an `Outcome`, or None if it is
    skipped."""

    def __init__(self, data: str, job: Job) -> None:
        self._data = data
        self._job = job
        self._settings = job.settings
        self._folder = Path(job.settings.folder)
        self._is_unsent = job.is_unsent
        self._has_failed = False
        """True if this run has tried to make a backup, and has no whole one."""
        self._site = site_files.Site([], [])

    def outcomes(self) -> Iterator[Outcome]:
        """Do the steps, and yield the outcome of each."""
        work: dict[Step, Callable[[], Outcome | str | None]] = {
            Step.SITE: self._read_site,
            Step.MAKE: self._make,
            Step.REMOVE: self._remove,
            Step.SEND: self._send,
            Step.FORGET: self._forget,
            Step.CHECK: self._check,
            Step.DRILL: self._drill,
        }
        for step in self._job.steps:
            try:
                with disk_errors(self._folder):
                    done = work[step]()
            except ZmqimError as error:
                text = fault_text(_FAILED[step], error)
                done = Outcome(step, text, has_failed=True, lacks_space=is_full(error))
            if not isinstance(done, Outcome):
                done = Outcome(step, done or "", is_skipped=done is None)
            yield done

    @cached_property
    def _running(self) -> Running:
        return running_cluster(self._data)

    @cached_property
    def _topology(self) -> Topology:
        return self._running.topology()

    @cached_property
    def _cluster_epoch(self) -> str:
        """The cluster epoch, or "" on a host without storage nodes."""
        host = self._running.host
        storages = [one.name for one in self._topology.storages if host in ("", one.host)]
        return cluster_epoch_of(self._running, storages) if storages else ""

    @property
    def _scratch(self) -> Path:
        """This host's folder for unfinished work."""
        return scratch_of(self._folder, self._running.host)

    def _open_folder(self) -> None:
        """Check the folder and its disk, and remove the remains of a killed run."""
        self._check_mount(self._folder)
        check_place(self._running, self._folder, self._topology)
        if not self._settings.send_minutes:
            shutil.rmtree(log_scratch_of(self._folder, self._running.host), ignore_errors=True)
        for path in self._scratch.glob("*"):
            if path.is_dir() and path.name not in _KEPT:
                shutil.rmtree(path)
            elif path.name not in _KEPT:
                path.unlink()

    @cached_property
    def _restic(self) -> Restic:
        """The restic repository. The first host creates it if it never existed, or if the job is
        forced."""
        self._open_folder()
        restic = Restic(self._scratch)
        create_folder(self._scratch)
        if restic.folder:
            self._check_mount(restic.folder)
        if restic.exists():
            return restic
        if self._job.knows_repository and not self._job.is_forced:
            raise ZmqimError(
                "The repository of restic is gone, although earlier backups went there.",
                hint=f"Bring it back. To begin a new one in its place, {_FORCE}",
            )
        if not self._is_first_host:  # Two hosts that create it at once would damage it.
            first = self._topology.hosts[0].name
            raise ZmqimError(
                "There is no repository of restic yet.",
                hint=f"Run `zmqim backup run` on {first}, which creates it, or `restic init`.",
            )
        restic.run("init")
        return restic

    @cached_property
    def _sender(self) -> Sender:
        """The source name and the tags under which this host stores its restic snapshots."""
        host = self._running.host
        return sender_of(self._topology, host, os.uname().nodename, self._settings.folder)

    @property
    def _is_first_host(self) -> bool:
        """True on the topology's first host, or on its only host. This host creates and checks the
        restic repository."""
        return self._running.host in ("", self._topology.hosts[0].name)

    def _check_mount(self, folder: Path) -> None:
        """Raise `UsageError` if the disk that should hold the folder is not mounted."""
        is_strict = self._topology.behaviours.backups_need_mounts
        try:
            check_mount(
                folder, self._running.folder, is_forced=self._job.is_forced, is_strict=is_strict
            )
        except UsageError as error:
            hint = f"Mount the disk, and restart zmqim. If the disk is gone for good, {_FORCE}"
            raise UsageError(error.what, hint=hint) from None

    def _space(self) -> BackupSpace:
        return BackupSpace(self._folder, self._topology, self._running.data)

    def _own_snapshots(self) -> list[Snapshot]:
        """Return this host's restic snapshots, the newest first."""
        return self._sender.own(list_snapshots(self._restic))

    def _read_site(self) -> str:
        """Read the extra files that `site_files` in [backup] lists. They are saved with the
        secrets."""
        self._site = site_files.read_site(self._settings.site_files)
        if faults := self._site.faults:
            more = f" (and {len(faults) - 1:,} more)" if len(faults) > 1 else ""
            raise ZmqimError(
                f"{faults[0]}{more}.",
                hint="Let the user of `zmqim up` read them, or change site_files in [backup].",
            )
        count = sum(one.content is not None for one in self._site.files)
        return f"Read {amount(count, 'site file')}." if count else ""

    def _make(self) -> Outcome:
        """Make and verify a backup, and update the marker files that record its result.

        The backup needs sending if restic is on, and if the backup has no fault or the job also
        sends flawed backups.
        """
        self._has_failed = True
        data = self._running.folder
        mark_backup(data, is_whole=False)
        self._open_folder()
        secrets = collect_all(self._running)
        if self._settings.site_files:
            secrets.secrets.append(HostSecret(site_files.ENTRY, self._site.packed(), ""))
        made = make_backup(self._running, self._folder, secrets, self._settings.keep)
        self._has_failed = bool(made.faults)
        sends = self._settings.restic and (self._job.sends_flawed or not made.faults)
        self._is_unsent = self._is_unsent or sends
        text = made.text
        if made.faults:
            text = one_line(f"Backup {made.name} is not whole. {' '.join(made.faults)}")
        else:
            mark_backup(data, is_whole=True)
            is_beside = is_on_disk_of(self._folder, data)
            mark_disk(data, is_data_disk=is_beside)
            if is_beside:
                text = one_line(f"{text} {self._folder} is on the disk of the data.")
        return Outcome(Step.MAKE, text, self._has_failed, backup=made.name, needs_sending=sends)

    def _remove(self) -> str | None:
        """Remove the backups that exceed `keep` in [backup], and return a report. Return None if
        the folder is unusable and the failed backup has already reported that."""
        try:
            self._open_folder()
        except ZmqimError:
            if self._has_failed:
                return None  # The failed backup has reported the wrong disk or folder.
            raise
        has_only_secrets = secrets_paths(self._folder) and not (self._folder / ROWS).exists()
        if not manifest_paths(self._folder) and not has_only_secrets:
            return ""
        removed = remove_backups(self._folder, (), self._settings.keep)
        for error in removed.damaged:
            raise ZmqimError(error.what, hint="Remove that backup with `zmqim backup remove`.")
        text = f"Removed {amount(len(removed.names), 'old backup')}." if removed.names else ""
        if stay := [*removed.of_other_cluster_epochs, *removed.of_gone_hosts, *removed.in_doubt]:
            text += f" These stay until you remove them by name: {', '.join(stay)}."
        return one_line(text)

    def _send(self) -> str | None:
        """Send the backup folder to the restic repository, if it has an unsent backup.

        restic reads a hard-linked copy of the folder, which does not change meanwhile. If the last
        snapshot has data that this cluster has never had, fetch that snapshot first.
        """
        # An old backup must not become the latest snapshot.
        if not self._is_unsent:
            return None
        mark_sent(self._running.folder, is_whole=False)
        self._free_space_for_restic()
        data, host = self._running.folder, self._running.host
        snapshots, sent = list_snapshots(self._restic), SentBackup.read(data)
        own = self._sender.own(snapshots)
        cluster_epoch = self._cluster_epoch
        known = sent.term if sent and sent.cluster_epoch == cluster_epoch else 0
        term = self._sender.term_of(snapshots, cluster_epoch, known, self._job.is_forced)
        text = self._take_over(parts, term) if (parts := latest_parts(own)) else ""
        with scratch_folder(self._scratch / "copy") as copy:
            link_still_copy(self._folder, copy, self._space(), lambda: None)
            if not manifest_paths(copy) and not secrets_paths(copy):
                raise ZmqimError(f"{self._folder} has no backup.", hint="Run `zmqim backup run`.")
            # A new link changes a file's ctime. Without the option, restic reads all files again.
            options = "--ignore-ctime", *self._sender.options(own, cluster_epoch, term)
            self._restic.run("backup", *options, ".", folder=copy)
            place = self._restic.folder
            is_beside = place is not None and is_on_disk_of(place, data)
            mark_sent(data, is_whole=is_whole(copy, host), is_data_disk=is_beside)
            self._note_sent(copy, term)
        self._is_unsent = False
        return f"{text}The backup is in the repository of restic, as {self._sender.source}."

    def _note_sent(self, copy: Path, term: int) -> None:
        """Tell the log sender and `zmqim status` which backup the repository has now."""
        host, cluster_epoch, now = self._running.host, self._cluster_epoch, time.time()
        backups = (one for one in own_backups(copy, host) if one.cluster_epoch == cluster_epoch)
        name, at, ends = "", now, {}
        if newest := next(backups, None):  # A host without storage nodes has only secrets.
            name, at, ends = newest.name, newest.at.timestamp(), ends_of(newest)
        until_ms = round(at * 1_000) if is_whole(copy, host) else 0
        sent = SentBackup(name, now, repository_digest(), cluster_epoch, term, until_ms, ends)
        sent.write(self._running.folder)

    def _free_space_for_restic(self) -> None:
        """Remove old backups if the disk lacks the space for restic's temporary files."""
        self._open_folder()
        usage = shutil.disk_usage(self._folder)
        if usage.total and usage.free < _RESTIC_SPACE_BYTES:  # Some network shares report no size.
            lack = min(_RESTIC_SPACE_BYTES, size_of_folder(self._folder) + MB) - usage.free
            free_up_space(self._folder, self._running.host, self._settings.keep, lack)

    def _take_over(self, parts: list[Snapshot], term: int) -> str:
        """Fetch the last snapshots, `parts`, if they have data that this cluster has never had.

        The folder may have been lost together with the data. The snapshots of an empty chat would
        then hide and replace the good ones. Once the folder has these backups, `remove` decides
        which stay. A marker file makes this happen once for each term and repository.
        """
        backups = own_backups(self._folder, self._running.host)
        newest = next(iter(backups), None)
        note = self._scratch / _CONTINUED
        content = (
            f"{newest.cluster_epoch if newest else ''} {repository_digest()} {term}\n".encode()
        )
        with suppress(OSError):
            if note.read_bytes() == content:
                return ""
        place, whole = self._scratch / "fetched", next(one for one in parts if not one.is_log)
        if not newest or not has_other_data(self._restic, whole, self._folder, newest, place):
            # The folder may have the backups of an earlier cluster epoch, but not all of its log.
            earlier = {one.cluster_epoch for one in backups} - {self._cluster_epoch}
            parts = [one for one in parts if one.is_log and one.cluster_epoch in earlier]
        if parts:
            self._space().check(sum(size_of_snapshot(self._restic, one) for one in parts))
            with scratch_folder(place):
                for part in parts:
                    download(self._restic, part, place)
                move_into(place, self._folder, lambda: None)
        write_file(note, content)
        text = "Fetched snapshot {}, which has data that this cluster may lack. "
        return "".join(text.format(one.id[:8]) for one in parts)

    def _forget(self) -> str | None:
        """Remove the restic snapshots that are older than `restic_days`, and the replaced log
        snapshots. The value 0 keeps all snapshots. Unless the newest backup is complete and was
        sent, remove no whole snapshot."""
        if not self._settings.restic_days:
            return ""
        is_safe = not self._has_failed and is_whole(self._folder, self._running.host)
        if self._is_unsent or not (is_safe or self._settings.send_minutes):
            return None
        own = self._own_snapshots()
        old = expired(own, self._settings.restic_days) if is_safe else replaced(own)
        ids, unpruned = {one.id for one in old}, self._scratch / _UNPRUNED
        if ids:
            remove_snapshots(self._restic, ids)
            unpruned.touch()
        if unpruned.exists():
            # By default, restic keeps up to 5 % of unused data, which may have erased messages.
            self._restic.run("prune", "--max-unused=0")
            unpruned.unlink()
        text = f"Removed {amount(len(ids), 'old snapshot')}." if ids else ""
        return text if is_safe else None

    def _check(self) -> str | None:
        """Run `restic check` on this week's part of the repository.

        Skip this step after a failed or unsent backup.
        """
        if not self._is_first_host:
            return ""  # A check locks the repository, and covers the snapshots of all hosts.
        if self._is_unsent or self._has_failed:
            return None
        part = f"{date.today().toordinal() // 7 % CHECKED_PARTS + 1}/{CHECKED_PARTS}"
        self._restic.run("check", f"--read-data-subset={part}")
        return f"restic has checked the repository, and has read part {part} of its data."

    def _drill(self) -> str | None:
        """Make a trial restore of the newest backup, from the restic repository if there is one.
        Then replay the archived log.

        Skip this step if that backup has failed, has a flaw, or is not sent yet.
        """
        self._open_folder()
        host = self._running.host
        is_unsent = self._settings.restic and self._is_unsent
        if is_unsent or self._has_failed or not is_whole(self._folder, host):
            return None
        with ExitStack() as held:
            held.enter_context(lock_for_reading([self._folder], lambda: None))
            if not (backups := own_backups(self._folder, host)):
                return ""
            copy, space = self._folder, self._space()
            fetched = size_of_folder(self._folder) if self._settings.restic else 0
            space.check(fetched + restored_bytes(self._folder, backups[0]))
            snapshots = latest_parts(self._own_snapshots()) if self._settings.restic else []
            place = held.enter_context(scratch_folder(self._scratch / "drill"))
            if self._settings.restic:
                copy = place / "copy"
                for snapshot in snapshots:
                    download(self._restic, snapshot, copy)
                # `zmqim backup create` or `follow` may have made a backup since the last sending.
                sent = {one.name for one in own_backups(copy, host)}
                backups = [one for one in backups if one.name in sent] or backups
            restored = drill(copy, backups[0], place / "data", space.keep_reserve)
            shutil.rmtree(place / "data", ignore_errors=True)
            replay = replay_log(copy, backups[0], place / "replay", space.keep_reserve)
        return (
            f"A trial restore of backup {backups[0].name} from"
            f" {'restic' if self._settings.restic else self._folder} has"
            f" {amount(restored.messages, 'message')} in {amount(restored.channels, 'channel')}."
            f"{replay}"
        )
