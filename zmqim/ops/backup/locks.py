"""The locks of a backup folder, which the hosts of a cluster may share.

Each host holds its own lock while it makes a backup. A removal needs the locks of all hosts,
because a new backup uses files that no manifest lists yet. A removal also holds the *gate* lock,
which a backup holds briefly while it takes its host's lock. So no host begins its first backup
unnoticed. A host also leaves an empty marker file (its *sign*), which distinguishes its lock file
from those of other programs.

Restores and checks share the *readers' lock*, which a removal needs too. Backups create its file,
because a reader may run as another user, or on a disk that is read-only.

A storage node gives its rows to one backup at a time, and cannot tell two commands apart. So a
backup also locks the folder with the control sockets, which backups into other folders lock too.

A storage node also keeps its log for only one archive. So `zmqim backup follow` locks a file beside
the control sockets, and a second such command is rejected, whichever backup folder it uses. The log
sender of `zmqim up` takes the same lock, but gives it to that command on request.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path
from typing import Final

from zmqim.base.disk.files import FileLock, disk_errors
from zmqim.errors import AlreadyRunning, DiskError, NotRunning
from zmqim.node.folders import DataFolder
from zmqim.ops.backup.folder import (
    LOCKS,
    LOG,
    PLAIN_NAME,
    READERS_LOCK,
    manifests,
    unfinished_backups,
)
from zmqim.ops.backup.share_lock import share_lock

WAIT_SECONDS_MAX: Final = 3_600
"""Maximum time for which a command waits for other commands. When reached: the command fails."""
HANDOVER_SECONDS_MAX: Final = 20
"""Maximum time for which `zmqim backup follow` waits until `zmqim up` stops archiving the log. When
reached: the command exits with code 4."""
_POLL_SECONDS: Final = 0.2
_GATE: Final = LOCKS
"""The name of the gate. Each host has a name, so no host has this lock."""
_FOLLOW: Final = "follow.lock"
_WANTED: Final = "follow.wanted"

Waiting = Callable[[], None]
"""A function that is called again and again while a command waits."""


def lock_for_backup(folder: Path, host: str, waiting: Waiting) -> ExitStack:
    """Wait until no removal runs, and return the lock of the host.

    Raise `AlreadyRunning` if this host already makes a backup in the folder.
    """
    with _awaited(folder, waiting, lambda: [folder / _GATE]):
        for path in (folder / READERS_LOCK, _sign_of(folder, host)):
            with disk_errors(folder), suppress(FileExistsError):
                path.touch(0o600, exist_ok=False)
        try:
            return _locked(folder, [folder / f"{host}{LOCKS}"])
        except AlreadyRunning:
            raise AlreadyRunning(
                f"This host already makes a backup in {folder}.",
                hint="Wait for its end. `zmqim backup follow` also makes backups.",
            ) from None


def lock_files(folder: Path, host: str) -> list[Path]:
    """Return the files that `lock_for_backup` creates."""
    return [
        folder / _GATE,
        folder / READERS_LOCK,
        folder / f"{host}{LOCKS}",
        _sign_of(folder, host),
    ]


def lock_storages(data: DataFolder, waiting: Waiting) -> ExitStack:
    """Wait until no other backup reads the storage nodes of this host, and return the lock.

    Raise `NotRunning` if the data folder was emptied meanwhile, for example for a restore.
    """

    def paths() -> list[Path]:
        if not data.run.is_dir():
            raise NotRunning(
                f"The cluster on {str(data.path)!r} is gone.",
                hint="Run this command again when `zmqim up` serves.",
            )
        return [data.run]

    return _awaited(data.path, waiting, paths)


def lock_for_removal(folder: Path, waiting: Waiting) -> ExitStack:
    """Wait until no backup is being made or read and no other removal runs. Return all locks.

    These are the gate, the readers' lock, and the lock of each host.
    """

    def paths() -> Iterator[Path]:
        # A removal creates no lock, because it may run as another user than the backups.
        yield from folder.glob(_GATE)
        yield from folder.glob(READERS_LOCK)
        for path in folder.glob(f"*{LOCKS}"):
            is_lock = re.fullmatch(PLAIN_NAME, path.stem) and path.is_file()
            if is_lock and not path.stat().st_size and _may_be_host(folder, path.stem):
                yield path

    return _awaited(folder, waiting, paths)


def lock_for_reading(folders: Iterable[Path], waiting: Waiting) -> ExitStack:
    """Wait until no removal runs in these folders, and return locks that make removals wait."""
    with ExitStack() as held:
        for folder in folders:
            held.enter_context(_retried(folder, waiting, partial(_shared, folder / READERS_LOCK)))
        return held.pop_all()


def lock_of_archiver(folder: Path, host: str) -> Path:
    """Return the file that `zmqim backup follow` locks while it runs on this host."""
    return folder / LOG / f"{host or 'follow'}{LOCKS}"


def lock_logs(data: DataFolder) -> ExitStack:
    """Return the lock on the logs of this host's storage nodes. Raise `AlreadyRunning` if another
    `zmqim backup follow` has the lock."""
    path = data.run / _FOLLOW
    with suppress(OSError):
        path.touch(exist_ok=False)
        path.chmod(0o644)  # If root creates the file, the owner of the folder must still open it.
    held = ExitStack()
    try:
        if path.exists():  # The archive must also work with a read-only or full data folder.
            held.callback(FileLock(path, data.path, create=False).release)
    except AlreadyRunning:
        raise AlreadyRunning(
            f"`zmqim backup follow` already archives the cluster on {str(data.path)!r}.",
            hint="The storages of a host keep their logs for only one archive. For a second"
            " archive, copy the folder of the first one.",
        ) from None
    return held


def ask_for_logs(data: DataFolder) -> None:
    """Ask the log sender of `zmqim up` to release `lock_logs`, and wait until that lock is free."""
    deadline = time.monotonic() + HANDOVER_SECONDS_MAX
    while time.monotonic() < deadline:
        with suppress(AlreadyRunning), lock_logs(data):
            break
        with suppress(OSError):
            (data.run / _WANTED).touch()
        time.sleep(_POLL_SECONDS)
    take_request_for_logs(data)


def take_request_for_logs(data: DataFolder) -> bool:
    """Remove the request of `ask_for_logs`. Return True if there was one."""
    with suppress(OSError):
        (data.run / _WANTED).unlink()
        return True
    return False


def _sign_of(folder: Path, host: str) -> Path:
    """Return the path of the host's empty marker file, which shows that `<host>.lock` belongs to
    zmqim."""
    return folder / f".{host}.host"


def _may_be_host(folder: Path, name: str) -> bool:
    """Return True if the lock file with this name can belong to a host, not to another program."""
    # Earlier releases leave no marker file, so only their backups show their hosts.
    if _sign_of(folder, name).exists() or unfinished_backups(folder):
        return True
    return any(name == (one.host or one.cluster) for one in manifests(folder)[0])


def _awaited(folder: Path, waiting: Waiting, paths: Callable[[], Iterable[Path]]) -> ExitStack:
    """Return the locks on the files that `paths` returns. Hold none of them while waiting."""
    return _retried(folder, waiting, lambda: _locked(folder, paths()))


def _retried(folder: Path, waiting: Waiting, lock: Callable[[], ExitStack]) -> ExitStack:
    """Call `lock` until it no longer raises `AlreadyRunning`, and return its result."""
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while True:
        with suppress(AlreadyRunning):
            return lock()
        if time.monotonic() >= deadline:
            raise AlreadyRunning(
                f"Another command has used {folder} for {WAIT_SECONDS_MAX // 60} minutes.",
                hint="Look for `zmqim backup` on all hosts that share this folder. Then run this"
                " command again.",
            )
        waiting()
        time.sleep(_POLL_SECONDS)


def _locked(folder: Path, paths: Iterable[Path]) -> ExitStack:
    """Return all these locks, or raise `AlreadyRunning` and hold none.

    Lock files of the backup folder use `share_lock`, which also works on network shares without
    locks.
    """
    with ExitStack() as held:
        for path in paths:
            if path.name.endswith(LOCKS):
                held.enter_context(share_lock(path))
            else:
                held.callback(FileLock(path, folder, create=False).release)
        return held.pop_all()


def _shared(path: Path) -> ExitStack:
    """Return a shared lock on the file. Raise `AlreadyRunning` if a removal has the lock."""
    try:
        return share_lock(path, is_shared=True)
    except DiskError:
        return ExitStack()  # A restore must also work from a copy without the file or locks.
