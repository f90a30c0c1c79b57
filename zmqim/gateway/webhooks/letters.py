"""Dead letters: events that an application did not accept, on the disk of the gateway that sent
them.

    <data>/<gateway>/dead-letters/<webhook>/<milliseconds>-<number>.json

The gateway adds letters, and removes deleted content from them. `zmqim webhooks` shows, replays and
drops them, also while the gateway runs. Letters contain messages, so only the system user of the
gateway can open their folder.

## Dead letters

A dead letter is an event that the application did not accept. The gateway syncs it to a private
file in `<data>/<gateway>/dead-letters/<webhook>/` before it goes on, and `zmqim status` counts
these files. `zmqim webhooks` lists, shows, replays and drops the dead letters of its host. A replay
needs the letter's gateway and webhook in the topology, so replay before you remove or rename them.

Each webhook of a gateway keeps at most {DEAD_LETTERS_MAX} dead letters or {DEAD_LETTERS_BYTES_MAX}.
If there is no room for another one, or the disk is full, the gateway drops a rejected `msg.offline`
and counts it. For any other event, the webhook waits until you replay or drop some dead letters,
and `zmqim status` says so.

After you remove a webhook, let the gateways of all hosts restart. Then run `zmqim webhooks forget
NAME`, so that the storage nodes keep no log for it.
"""

from __future__ import annotations

import base64
import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from tempfile import mkstemp

import msgspec

from zmqim.base.disk.files import FileLock, create_folder, disk_errors, sync_folder, write_file
from zmqim.base.disk.names import TEMPORARY_SUFFIX, is_litter
from zmqim.errors import AlreadyRunning, DamagedData, DiskError, UsageError
from zmqim.limits import DEAD_LETTERS_MAX, MB

DEAD_LETTERS_BYTES_MAX = 256 * MB
"""Maximum size of the dead letters per webhook. When reached: the webhook waits, and `zmqim status`
says so. Topic: webhooks."""

FOLDER = "dead-letters"
TAKEN_BY_ANOTHER = "another call is posting this dead letter"
"""The reason that a replay gives if it cannot lock its letter."""
_SUFFIX = ".json"


class Letter(msgspec.Struct, frozen=True):
    """One event that the application did not accept. `at` is the time in milliseconds since 1970,
    and `body` is in base64."""

    webhook: str
    event: str
    why: str
    at: int
    body: str

    @property
    def content(self) -> bytes:
        return base64.b64decode(self.body)


def letter_of(webhook: str, event: str, why: str, at: int, content: bytes) -> Letter:
    """Return a dead letter for the event with the body `content`."""
    return Letter(webhook, event, why, at, base64.b64encode(content).decode())


class DeadLetters:
    """The dead letters of one webhook of one gateway."""

    def __init__(
        self,
        folder: Path,
        count_max: int = DEAD_LETTERS_MAX,
        bytes_max: int = DEAD_LETTERS_BYTES_MAX,
    ) -> None:
        self.folder = folder
        self._count_max = count_max
        self._bytes_max = bytes_max
        self._count = 0
        self._bytes = 0
        self._number = 0
        self._recount()

    def take_over(self) -> None:
        """Become the only process that adds letters. Remove the letters that a killed process did
        not finish, because they have messages too."""
        with suppress(OSError):  # The disk may be read-only.
            for name in os.listdir(self.folder):
                if name.endswith(_SUFFIX + TEMPORARY_SUFFIX):
                    (self.folder / name).unlink()
        self._recount()

    def keep(self, letter: Letter) -> bool:
        """Write a letter and sync it. Return False if there are too many letters already."""
        content = msgspec.json.encode(letter)
        if not self._has_free_space(len(content)):
            self._recount()  # The operator may have dropped some letters.
            if not self._has_free_space(len(content)):
                return False
        if not self.folder.is_dir():
            create_folder(self.folder)
            with disk_errors(self.folder):
                self.folder.chmod(0o700)
        path = self._free_path(letter.at)
        write_file(path, content)
        self._count += 1
        self._bytes += len(content)
        return True

    def count(self) -> int:
        """Return the current number of letters. With thousands of letters this takes a while, so
        call it in a thread."""
        with disk_errors(self.folder):
            return len(self._files())

    def names(self) -> list[str]:
        """Return the names of all letters, oldest first."""
        return sorted(name.removesuffix(_SUFFIX) for name in self._files())

    def read(self, name: str) -> Letter:
        """Return a letter. Raise UsageError if there is no letter with this name."""
        path = self.folder / f"{name}{_SUFFIX}"
        try:
            return msgspec.json.decode(path.read_bytes(), type=Letter)
        except FileNotFoundError:
            raise UsageError(
                f"There is no dead letter {name!r}.", hint="`zmqim webhooks list` shows them."
            ) from None
        except OSError as error:
            raise DiskError(f"{path}: {error.strerror}") from error
        except msgspec.DecodeError:
            raise DamagedData(
                f"{path} is not a dead letter.", path=str(path), hint="Look at it, or delete it."
            ) from None

    def lock(self, name: str) -> FileLock | None:
        """Lock a letter for a replay. Return None if another replay has locked the letter, or has
        just dropped it."""
        path = self.folder / f"{name}{_SUFFIX}"
        try:
            lock = FileLock(path, path, create=False)
        except AlreadyRunning:
            return None
        except DiskError:
            if path.exists():
                raise
            return None
        if path.exists():
            return lock
        lock.release()
        return None

    def replace(self, name: str, letter: Letter) -> None:
        """Replace a letter if it is still there. The file keeps its owner, even if root calls."""
        path = self.folder / f"{name}{_SUFFIX}"
        with disk_errors(path), suppress(FileNotFoundError):
            old = path.stat()
            descriptor, temporary = mkstemp(_SUFFIX + TEMPORARY_SUFFIX, dir=self.folder)
            try:
                with open(descriptor, "wb") as file:
                    with suppress(PermissionError):
                        os.fchown(descriptor, old.st_uid, old.st_gid)
                    file.write(msgspec.json.encode(letter))
                    file.flush()
                    os.fsync(descriptor)
                os.replace(temporary, path)
            finally:
                Path(temporary).unlink(missing_ok=True)
            sync_folder(self.folder)

    def drop(self, name: str) -> None:
        """Delete a letter if it is still there."""
        with disk_errors(self.folder):
            (self.folder / f"{name}{_SUFFIX}").unlink(missing_ok=True)
            sync_folder(self.folder)

    def _free_path(self, at: int) -> Path:
        """Return an unused path for a new letter of the time `at`. The names sort by time."""
        while True:
            self._number += 1
            path = self.folder / f"{at:013d}-{self._number:06d}{_SUFFIX}"
            if not path.exists():
                return path

    def _has_free_space(self, size: int) -> bool:
        return self._count < self._count_max and self._bytes + size <= self._bytes_max

    def _recount(self) -> None:
        """Read the number and the total size of the letters from the disk."""
        sizes = []
        with disk_errors(self.folder):
            for name in self._files():
                try:
                    sizes.append(os.stat(f"{self.folder}/{name}").st_size)
                except FileNotFoundError:
                    continue
        self._count, self._bytes = len(sizes), sum(sizes)

    def _files(self) -> list[str]:
        # `Path.glob` takes ten times as long.
        try:
            names = os.listdir(self.folder)
        except FileNotFoundError:
            return []
        return [name for name in names if name.endswith(_SUFFIX) and not is_litter(name)]


def all_letters(data: Path) -> Iterator[tuple[str, DeadLetters]]:
    """For each webhook with dead letters in a data folder, yield the gateway's name and the
    letters."""
    for folder in sorted(data.glob(f"*/{FOLDER}/*")):
        if folder.is_dir():
            yield folder.parents[1].name, DeadLetters(folder)


def letters_of(folder: Path, webhook: str) -> DeadLetters:
    """Return the dead letters of one webhook for the gateway with the data folder `folder`."""
    return DeadLetters(folder / FOLDER / webhook)
