"""Moves backups between a folder and a repository of restic.

A whole snapshot is a backup folder without its locks and hidden files, so plain
`restic restore` gives a folder that `zmqim backup restore` takes.
"""

from __future__ import annotations

import errno
import os
import re
import shutil
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

from zmqim.base.disk.files import create_folder, disk_errors, sync_file, sync_folder
from zmqim.base.disk.names import FORKS_NAME, TEMPORARY_SUFFIX
from zmqim.base.formats.words import amount
from zmqim.errors import ZmqimError
from zmqim.ops.backup.cluster_epochs import ClusterEpochs
from zmqim.ops.backup.disk_space import BackupSpace
from zmqim.ops.backup.folder import (
    LOCKS,
    LOG,
    ORIGINS,
    READERS_LOCK,
    ROWS,
    SUFFIX,
    Manifest,
    manifest_paths,
    manifests,
)
from zmqim.ops.backup.locks import Waiting, lock_for_reading
from zmqim.ops.backup.log.log_file import SUFFIX as LOG_SUFFIX
from zmqim.ops.backup.restic.program import Restic
from zmqim.ops.backup.restic.snapshots import Snapshot, snapshots_in

SCRATCH: Final = ".scratch"
"""The folder for unfinished work in a backup folder."""
_UNFINISHED: Final = re.compile(rf".*({re.escape(TEMPORARY_SUFFIX)}|{re.escape(LOCKS)}(\..*)?)")
_NO_LINKS: Final = (errno.EPERM, errno.EOPNOTSUPP, errno.ENOSYS, errno.EXDEV, errno.EMLINK)


def scratch_of(folder: Path, host: str) -> Path:
    """Return a host's folder for the unfinished work of the nightly run."""
    return folder / SCRATCH / (host or "host")


def log_scratch_of(folder: Path, host: str) -> Path:
    """Return a host's folder for the unfinished work of the log sender."""
    return scratch_of(folder, host).with_suffix(LOG_SUFFIX)


@contextmanager
def scratch_folder(path: Path) -> Iterator[Path]:
    """Yield an empty folder, and remove it after the block."""
    shutil.rmtree(path, ignore_errors=True)
    try:
        create_folder(path)
        yield path
    finally:
        shutil.rmtree(path, ignore_errors=True)


def list_snapshots(restic: Restic, seconds: int | None = None) -> list[Snapshot]:
    """Return the snapshots of zmqim, the newest first. `seconds` is a timeout."""
    output = restic.run("snapshots", "--json", "--no-lock", seconds=seconds)
    return snapshots_in(output, datetime.now(UTC))


def remove_snapshots(restic: Restic, ids: set[str]) -> None:
    """Remove snapshots, but not their data. Raise `ZmqimError` if a snapshot stays.

    restic 0.17 and 0.18 exit with code 0 although a snapshot stays. Their `forget --prune` then
    deletes the data of that snapshot, which corrupts the repository.
    """
    hint = (
        "Let restic's key delete files. If the repository is append-only, set restic_days = 0 in"
        " [backup]."
    )
    try:
        restic.run("forget", *sorted(ids))
    except ZmqimError as error:
        raise ZmqimError(error.what, hint=hint) from None
    if left := ids & {one.id for one in list_snapshots(restic)}:
        raise ZmqimError(f"`restic forget` has left {amount(len(left), 'snapshot')}.", hint=hint)


def link_still_copy(folder: Path, copy: Path, space: BackupSpace, waiting: Waiting) -> None:
    """Hard-link each finished file into `copy`, so that restic reads a folder that does not change.

    `zmqim backup follow` may write meanwhile. Manifests and log files refer to other files, so they
    are linked first. The readers' lock makes `remove` wait.
    """
    with lock_for_reading([folder], waiting), disk_errors(copy):
        for is_first in (True, False):
            for place in _finished_files(folder):
                if place.name.endswith((SUFFIX, LOG_SUFFIX)) == is_first:
                    (copy / place).parent.mkdir(parents=True, exist_ok=True)
                    with suppress(FileNotFoundError):  # `follow` has replaced the file.
                        link_or_copy(folder / place, copy / place, space)


def link_or_copy(source: Path, target: Path, space: BackupSpace) -> None:
    """Create a hard link, or copy the file if the file system allows no link."""
    try:
        os.link(source, target)
    except OSError as error:
        if error.errno not in _NO_LINKS:
            raise
        space.check(source.stat().st_size, 1)
        shutil.copy2(source, target)


def download(restic: Restic, snapshot: Snapshot, target: Path, *patterns: str) -> None:
    """Write the files of a snapshot into `target`: all, or those that match the patterns."""
    includes = [f"--include={one}" for one in patterns]
    # Without a lock, a login that may only read is enough.
    restic.run("restore", snapshot.id, f"--target={target}", "--no-lock", *includes)


def has_other_data(
    restic: Restic, snapshot: Snapshot, folder: Path, newest: Manifest | None, scratch: Path
) -> bool:
    """Return True if a snapshot has a backup that the folder lacks, with data that the cluster of
    the local backup `newest` has never had.

    Download only the manifests and the records of their ancestry into `scratch`. If `newest` is
    None, every backup that the folder lacks counts.
    """
    with scratch_folder(scratch):
        download(restic, snapshot, scratch, f"/*{SUFFIX}", f"/{ORIGINS}", f"/{ROWS}/*/{FORKS_NAME}")
        there = manifests(scratch)[0] if manifest_paths(scratch) else []
        cluster_epochs = ClusterEpochs([folder, scratch])
        return any(
            newest is None or not cluster_epochs.continues(newest, one)
            for one in there
            if not (folder / (one.name + SUFFIX)).exists()
        )


def move_into(fetched: Path, folder: Path, waiting: Waiting) -> None:
    """Move the files of a fetched snapshot into a backup folder, durably. As root, give them to
    the folder's owner. A backup counts only with its manifest, so the manifests come last."""
    with disk_errors(folder):
        owner = folder.stat()

        def give(path: Path) -> None:
            if os.geteuid() == 0:
                with suppress(OSError):  # Many network shares have one owner for all files.
                    os.chown(path, owner.st_uid, owner.st_gid, follow_symlinks=False)

        (folder / READERS_LOCK).touch(0o600)
        give(folder / READERS_LOCK)
        places = sorted(_finished_files(fetched))
        with lock_for_reading([folder], waiting):
            for is_last in (False, True):
                changed: set[Path] = set()
                for place in places:
                    # This folder's archived log may go further than that of the snapshot.
                    is_kept = place.parts[0] == LOG and (folder / place).exists()
                    if place.name.endswith(SUFFIX) == is_last and not is_kept:
                        sync_file(fetched / place)
                        give(fetched / place)
                        (folder / place).parent.mkdir(parents=True, exist_ok=True)
                        (fetched / place).replace(folder / place)
                        changed.update(place.parents)
                for place in changed:
                    give(folder / place)
                    sync_folder(folder / place)


def size_of_snapshot(restic: Restic, snapshot: Snapshot) -> int:
    """Return the size of a snapshot's files in bytes, or 0 if restic does not report it."""
    found = re.search(
        r'"total_size":(\d+)', restic.run("stats", "--json", "--no-lock", snapshot.id)
    )
    return int(found[1]) if found else 0


def size_of_folder(folder: Path) -> int:
    """Return the size of the files that a snapshot of this folder has."""
    size = 0
    for place in _finished_files(folder):
        with suppress(FileNotFoundError):
            size += (folder / place).stat().st_size
    return size


def _finished_files(folder: Path, below: Path = Path()) -> Iterator[Path]:
    """Yield the relative paths of the plain files, without locks and unfinished files."""
    try:
        with os.scandir(folder / below) as listing:
            entries = list(listing)
    except FileNotFoundError:
        return  # A failed backup of another host has removed its rows.
    for entry in entries:
        is_litter = not below.name and (entry.name.startswith(".") or entry.name == "lost+found")
        if is_litter or _UNFINISHED.fullmatch(entry.name):
            continue
        if entry.is_dir(follow_symlinks=False):
            yield from _finished_files(folder, below / entry.name)
        elif entry.is_file(follow_symlinks=False):
            yield below / entry.name
