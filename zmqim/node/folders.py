"""The data folder of a host: its layout, its lock, and the key of the HTTP API.

    <data>/<process>/      data of a process
    <data>/logs/           <process>.log (JSON lines), <process>.stderr (other output)
    <data>/secrets/        api_key and bus_key, mode 0600
    <data>/run/            lock, cluster.json, topology.toml, <process>.pid, <process>.sock,
                           <process>.toml (a newer topology that the process has learned),
                           addresses/ (the last addresses of host names),
                           clock.json and clock.confirmed (`zmqim.base.system.wall_clock`),
                           follow.lock and follow.wanted (`zmqim.ops.backup.locks`),
                           backup_mounts.json,
                           backup.made and backup.sent (`zmqim.node.backup_marks`),
                           provider_keys.json (`zmqim.gateway.jwts.saved_keys`),
                           backup.json (`zmqim.node.nightly.record`)

The supervisor holds the lock, and each of its children inherits it. So no second `up` can start on
the same data while a process of an earlier run is alive.
"""

from __future__ import annotations

import errno
import fcntl
import os
import tempfile
import time
from base64 import urlsafe_b64encode
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

import orjson

from zmqim.base.disk.files import make_folders, sync_folder, sync_name
from zmqim.base.formats.saved_text import read_secret_file
from zmqim.base.system.paths import absolute_path
from zmqim.errors import AlreadyRunning, DiskError, NotRunning, UsageError, ZmqimError
from zmqim.topology import API_KEY_VARIABLE, Topology, check_api_key, given_api_key
from zmqim.topology.loading import api_keys_in

LOCK_WAIT_S = 15.0
"""Maximum time for which a new `up` waits for processes whose supervisor was killed. These
processes normally end sooner. When reached: `zmqim up` ends with an error."""
_DISK_FAULTS = (errno.ENOSPC, errno.EDQUOT, errno.EIO)
_UNFINISHED = ".zmqim-tmp"
"""The suffix of a file that `write_whole` has not renamed yet. Its writer locks the file."""


class DataFolder:
    """The paths in one data folder."""

    def __init__(self, path: str | Path) -> None:
        self.path = absolute_path(path)
        self.logs = self.path / "logs"
        self.secrets = self.path / "secrets"
        self.run = self.path / "run"
        self.api_key = self.secrets / "api_key"
        self.bus_key = self.secrets / "bus_key"
        self.topology = self.run / "topology.toml"
        self.cluster = self.run / "cluster.json"
        self.addresses = self.run / "addresses"
        """The last addresses of host names (`zmqim.base.system.resolver`)."""
        self.left = self.path / "storages.left"
        """The data of storage nodes that `zmqim apply` has removed."""
        self.restored_topology = self.path / "topology.toml"
        """The topology of a restore, if the operator has no file that fits."""
        self.restored_secrets = self.path / "secrets.restored"
        """The secrets that a restore could not put into their places."""
        self.restoring = self.path / ".restoring"
        """Exists while `zmqim backup restore` fills the data folder."""
        self.recovering = self.path / ".recovering"
        """Exists while `zmqim recover` replaces the folders of the storage nodes."""

    def check_exists(self) -> None:
        """Raise NotRunning if this is not a data folder. Each data folder has a folder for keys,
        even before its first start. Raise UsageError if the folder is closed to this user."""
        self.check_access()
        if not self.secrets.is_dir():
            raise NotRunning(
                f"{str(self.path)!r} is not the data folder of a cluster.",
                hint="Name the right folder with --data. `zmqim up` creates the folder.",
            )

    def check_access(self, fault: type[ZmqimError] = UsageError) -> None:
        """Raise `fault` if this user may not read the data folder, for example because it belongs
        to a service's user. A missing folder is no error."""
        try:
            (self.run / "lock").stat()
        except PermissionError:
            raise fault(
                f"This user may not read the data folder {str(self.path)!r}.",
                hint="Run the command as the owner of the folder, or as root.",
            ) from None
        except OSError:
            return

    def check_restored(self) -> None:
        """Raise UsageError if a restore or a recovery of this folder is not finished."""
        if self.recovering.exists():
            raise UsageError(
                f"The recovery of {str(self.path)!r} is not finished.",
                hint="Wait for its end. If it was interrupted, run `zmqim recover` again.",
            )
        if self.restoring.exists():
            raise UsageError(
                f"A restore into {str(self.path)!r} is not finished.",
                hint="Wait for its end. If it was interrupted, run `zmqim backup restore` again."
                " After an interrupted `zmqim wukongim import`, run that command again.",
            )

    def create(self) -> None:
        """Create the folders. Raise UsageError or DiskError if that fails."""
        self._create(self.logs, self.secrets, self.run)

    def create_secrets(self) -> None:
        """Create the folder for keys. Raise UsageError or DiskError if that fails."""
        self._create(self.secrets)

    def _create(self, *folders: Path) -> None:
        """Create folders in the data folder. If root does this, the new folders belong to the
        owner of the data folder, whose processes must use them."""
        try:
            make_folders(self.path)
            owner = self.path.stat()
            for folder in folders:
                is_new = not folder.exists()
                folder.mkdir(exist_ok=True)
                if folder in (self.secrets, self.run):
                    folder.chmod(0o700)
                if is_new and os.geteuid() == 0:
                    with suppress(PermissionError):  # A container can deny this to root.
                        os.chown(folder, owner.st_uid, owner.st_gid, follow_symlinks=False)
                if is_new:
                    sync_name(folder)
        except OSError as error:
            if error.errno in _DISK_FAULTS:
                raise write_error(self.path, error) from None
            raise UsageError(
                f"The data folder {str(self.path)!r} cannot be used: {error.strerror} "
                f"({error.filename}).",
                hint="Name another folder with --data.",
            ) from None

    def log(self, name: str) -> Path:
        return self.logs / f"{name}.log"

    def stderr(self, name: str) -> Path:
        """Return the path of a process's other output, such as a crash of the interpreter."""
        return self.logs / f"{name}.stderr"

    def pid(self, name: str) -> Path:
        return self.run / f"{name}.pid"

    def learned(self, name: str) -> Path:
        """Return the path of the newest topology that a process has learned."""
        return self.run / f"{name}.toml"

    def process_names(self) -> list[str]:
        """Return the names of the processes that run, without the supervisor. Killed processes may
        be among them."""
        names = [path.stem for path in sorted(self.run.glob("*.sock"))]
        return [name for name in names if name != "supervisor"]

    def running_pid(self, name: str) -> int:
        """Return the pid of a process, or 0 if it does not run."""
        try:
            pid = int(self.pid(name).read_text())
        except (OSError, ValueError):
            return 0
        return pid if _is_alive(pid) else 0

    def lock(self) -> int:
        """Take the lock and return its descriptor. Raise AlreadyRunning if a cluster runs here.

        This waits for processes whose supervisor was killed, because they still hold the lock.
        """
        fd = os.open(self.run / "lock", os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
        deadline = time.monotonic() + LOCK_WAIT_S
        while True:
            try:
                fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                self._check_may_wait(deadline)
                time.sleep(0.05)
            else:
                return fd

    def locked(self) -> bool:
        """Return True if a supervisor, or a process that it left behind, is alive."""
        try:
            # Linux makes a disk read-only after an error, while the cluster runs.
            fd = os.open(self.run / "lock", os.O_RDONLY | os.O_CLOEXEC)
        except OSError:
            return False
        try:
            fcntl.flock(fd, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
        finally:
            os.close(fd)
        return False

    def _check_may_wait(self, deadline: float) -> None:
        """Raise AlreadyRunning if a supervisor holds the lock, or if `deadline` has passed."""
        supervisor = self.running_pid("supervisor")
        if supervisor:
            raise AlreadyRunning(
                f"A cluster already runs on {str(self.path)!r} (pid {supervisor}).",
                hint="See `zmqim status`, stop it with `zmqim down`, or use another --data.",
            )
        if time.monotonic() > deadline:
            raise AlreadyRunning(
                f"Processes of an earlier run still hold {str(self.path)!r}.",
                hint=f"End them and try again. {self.run}/*.pid has their pids.",
            )


def write_json(path: Path, value: Mapping[str, object]) -> None:
    """Replace a small file in one step, so that a reader finds either the old or the new
    content."""
    write_whole(path, orjson.dumps(value, option=orjson.OPT_INDENT_2) + b"\n")


def write_whole(path: Path, content: bytes, like: os.stat_result | None = None) -> None:
    """Write a temporary file with mode 0600 in the same folder, then rename it to `path`, durably.

    If root does this, the file belongs to the owner of the folder, whose processes must read it.
    With `like`, the file gets that owner, group and mode instead.
    """
    remove_unfinished(path.parent)
    beside = ""
    try:
        fd, beside = _new_locked_file(path)
        with os.fdopen(fd, "wb") as file:
            if like is not None:
                os.fchown(fd, like.st_uid, like.st_gid)
                os.fchmod(fd, like.st_mode & 0o777)
            elif os.geteuid() == 0:
                folder = path.parent.stat()
                os.fchown(fd, folder.st_uid, folder.st_gid)
            file.write(content)
            file.flush()
            os.fsync(file.fileno())
            os.replace(beside, path)
        beside = ""
        sync_folder(path.parent)
    except OSError as error:
        raise write_error(path, error) from None
    finally:
        if beside:
            with suppress(OSError):
                os.unlink(beside)


def remove_unfinished(folder: Path) -> None:
    """Remove the temporary files that killed writers have left in `folder`, because such a file can
    hold a valid key. A live writer locks its file, so that file stays."""
    with suppress(OSError):
        for path in folder.glob(f".*{_UNFINISHED}"):
            with suppress(OSError), path.open("rb") as file:
                fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
                path.unlink()


def _new_locked_file(path: Path) -> tuple[int, str]:
    """Create and lock a temporary file beside `path`. Return its descriptor and its path."""
    while True:
        fd, beside = tempfile.mkstemp(_UNFINISHED, f".{path.name}.", path.parent)
        with suppress(OSError):  # Where locks do not work, nobody removes the file either.
            fcntl.flock(fd, fcntl.LOCK_EX)
        if os.path.exists(beside):
            return fd, beside
        os.close(fd)  # Another process has removed the file before it was locked.


def write_error(path: Path, error: OSError) -> ZmqimError:
    """Return the error for a file that cannot be written: a DiskError if the disk is full or has
    failed."""
    fault = DiskError if error.errno in _DISK_FAULTS else ZmqimError
    return fault(f"{str(path)!r} cannot be written: {error.strerror}.")


def _is_alive(pid: int) -> bool:
    """Return True if the process exists, and is neither a zombie ("Z") nor dead ("X")."""
    return _state_of(pid) not in ("", "Z", "X")


def is_paused(pid: int) -> bool:
    """Return True if SIGSTOP or a debugger holds the process."""
    return _state_of(pid) in ("T", "t")


def _state_of(pid: int) -> str:
    """Return the letter with which the kernel describes the state of a process, or an empty string
    if there is no such process."""
    try:
        stat = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""
    return stat.rpartition(")")[2].split()[0]


def random_text() -> str:
    """Return a random text of 43 characters for a key. The module `secrets` would load OpenSSL,
    which `zmqim up` does not need."""
    return urlsafe_b64encode(os.urandom(32)).decode().rstrip("=")


def new_api_key(data: DataFolder) -> str:
    """Write a new key of the HTTP API and return it. Raise NotRunning if no cluster ever ran on
    this folder."""
    if not data.secrets.is_dir():
        raise NotRunning(
            f"{str(data.path)!r} is not the data folder of a cluster.",
            hint="Name the right folder with --data. `zmqim up` creates the folder with a key.",
        )
    key = random_text()
    write_whole(data.api_key, key.encode() + b"\n")
    return key


def api_key_path(topology: Topology, data: DataFolder) -> Path | None:
    """Return the file of the API key, or None if the key comes from the environment."""
    if given_api_key():
        return None
    if topology.api_key_file:
        return absolute_path(topology.api_key_file)
    return data.api_key


CHANGED_API_KEY = "the API key in"
"""The first words of the note from `api_key_notes`."""


def api_key_notes(path: Path | None, used: str, gateway: str) -> list[str]:
    """Return a note for `zmqim status` if the file no longer has `used`, the API key that the
    gateway uses."""
    with suppress(UsageError):  # The supervisor reports a file that cannot be used.
        if read_api_key(path) != used:
            return [
                f"{CHANGED_API_KEY} {str(path)!r} has changed. The gateway uses the old key until "
                f"its next start: run `zmqim restart {gateway}`"
            ]
    return []


def read_api_key(path: Path | None) -> str:
    """Return the API key from the file, or from the environment if `path` is None. Raise UsageError
    if it is missing or too short."""
    return read_api_keys(path)[0]


def read_api_keys(path: Path | None) -> tuple[str, ...]:
    """Return the API key, followed by the second valid key during a key rotation. `path` is None if
    the keys come from the environment."""
    return api_keys_in(api_key_text(path))


def api_key_text(path: Path | None) -> str:
    """Return the API keys, one a line, from the file, or from the environment if `path` is None.
    Raise UsageError if a key is missing or too short."""
    if path is None:
        key = given_api_key()
        if not key:
            raise UsageError(
                f"The cluster was started with {API_KEY_VARIABLE}, which is not set here.",
                hint="Set it to the same key.",
            )
        check_api_key(key, API_KEY_VARIABLE)
        return key
    key = read_secret_file(path, "The key file")
    if not key:
        raise UsageError(
            f"There is no API key in {str(path)!r}.",
            hint="`zmqim up` creates a key in its data folder: is --data right? If the topology "
            f"has api_key_file, write the key into that file, or set {API_KEY_VARIABLE}.",
        )
    check_api_key(key, str(path))
    return key
