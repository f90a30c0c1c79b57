"""Damage the files of a storage: cut off the end, truncate, flip a bit, or delete the file.

If partitions have only one voter, the cluster cannot repair damage. A storage that finds the damage
refuses to start, and the tool then restores the old content of the file. If LevelDB has replaced or
removed the file in the meantime, the tool restores nothing, because LevelDB has read the whole file
before that.
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from random import Random

KEPT = "chaos-kept"
"""End of the name of a hard link to the storage's file NODE. The link is beside the storage's
folder. With it, a deleted NODE can be restored with the same inode."""
TORN_BYTES_MAX = 4_096
SEARCHES_MAX = 10
"""Maximum number of searches for a table. A compaction can remove the table that a search found."""
MARK_BYTES = 64
"""Number of bytes by which the tool recognizes a file with a changed byte. LevelDB can give the
name of an unfinished table to another table."""

_PATTERNS = {
    "journal log": "raft/g*[0-9]/*.log",
    "journal table": "raft/g*[0-9]/*.ldb",
    "journal MANIFEST": "raft/g*[0-9]/MANIFEST-*",
    "journal CURRENT": "raft/g*[0-9]/CURRENT",
    "journal marker": "raft/g*[0-9]/CLEAN",
    "rows log": "state/*.log",
    "rows table": "state/*.ldb",
    "rows MANIFEST": "state/MANIFEST-*",
    "rows CURRENT": "state/CURRENT",
    "rows marker": "state/CLEAN",
    "NODE": "NODE",
    "BIRTH": "BIRTH",
    "mark": "durable.mark",
}
FILES = tuple(_PATTERNS)


@dataclass(frozen=True)
class Damage:
    """A damaged file: the kind of damage, and the content before and after."""

    path: Path
    file: str
    way: str
    before: bytes
    after: bytes | None
    """The content after the damage; None if the file was deleted."""

    @property
    def detail(self) -> str:
        """The damage in words, for the report."""
        return f"{self.file} {self.way} ({self.path.name}, {len(self.before)} bytes)"

    def put_back(self) -> bool:
        """Restore the content before the damage. Return False if the file has changed since the
        damage."""
        present = self.path.read_bytes() if self.path.exists() else None
        if present != self.after:
            return False
        kept = _kept(self.path)
        if present is None and kept.exists():
            os.link(kept, self.path)
        else:
            self.path.parent.mkdir(exist_ok=True)
        with self.path.open("r+b" if self.path.exists() else "wb") as file:
            file.write(self.before)
            file.truncate()
        return True

    def forget(self) -> None:
        """Remove the hard link that `put_back` may need."""
        _kept(self.path).unlink(missing_ok=True)


@dataclass(frozen=True)
class Rot:
    """A changed byte in a file of a storage."""

    folder: Path
    path: Path
    place: int
    mark: bytes
    """The changed byte, and some bytes after it."""

    def __str__(self) -> str:
        return f"byte {self.place:,} of {self.path.relative_to(self.folder)}"

    @property
    def is_there(self) -> bool:
        """False if the storage has set the file aside, or if a compaction has replaced it."""
        with suppress(FileNotFoundError), self.path.open("rb") as content:
            content.seek(self.place)
            return content.read(len(self.mark)) == self.mark
        return False

    def put_back(self) -> None:
        """Restore the byte if it is still there. The storage must be stopped."""
        if self.is_there:
            _flip(self.folder, self.path, self.place)


def damage(folder: Path, random: Random, file: str = "", way: str = "") -> Damage | None:
    """Damage one file in a storage's folder. Choose the file and the kind of damage at random
    unless they are given. Return None if there is no such file."""
    files = [file] if file else random.sample(FILES, len(FILES))
    for kind in files:
        found = sorted(folder.glob(_PATTERNS[kind]))
        if found:
            path = random.choice(found[-3:])
            chosen = way or random.choice(tuple(WAYS))
            return _damaged(path, kind, chosen, random)
    return None


def rot(folder: Path, file: str, share: float = 0.5) -> Rot | None:
    """Change one byte in the largest file of a kind. The storage may be running.

    With `share` 0.5 the byte is in the middle of the file. Return None if there is no such file
    yet.
    """
    for _ in range(SEARCHES_MAX):
        with suppress(FileNotFoundError):
            sizes = [(path.stat().st_size, path) for path in folder.glob(_PATTERNS[file])]
            size, path = max(sizes, default=(0, folder))
            if size:
                return _flip(folder, path, int(size * share))
    return None


def rot_partition(folder: Path, partition: int, share: float = 0.0) -> Rot:
    """Change one byte in a stored message of a partition, so that a copy of the partition reads
    this byte.

    With `share` 0.5, half of the messages in the file are before the byte.
    """
    for _ in range(SEARCHES_MAX):
        if found := message_in_table(folder, partition, share):
            with suppress(FileNotFoundError):
                return _flip(folder, *found)
    raise AssertionError(f"{folder} has no table with messages of partition {partition}")


def message_in_table(folder: Path, partition: int, share: float = 0.0) -> tuple[Path, int] | None:
    """Return the LevelDB table with the most messages of a partition, and the offset of a message
    in it.

    With `share` 0.5, half of the messages are before this offset. Return None if no table has a
    message of the partition.
    """
    # A message's key: partition, install number, M, 16 bytes of the channel, sequence.
    message = re.compile(re.escape(partition.to_bytes(2)) + rb"\0\0\0.M.{16}\0{5}", re.DOTALL)
    best: tuple[int, Path, int] | None = None
    for path in sorted(folder.glob(_PATTERNS["rows table"])):
        with suppress(FileNotFoundError):  # A compaction replaced it.
            content = path.read_bytes()
            end = content.rfind(b"filter.leveldb.")  # The index lies behind it.
            places = [found.end() for found in message.finditer(content, 0, end)]
            if places and (best is None or len(places) > best[0]):
                best = len(places), path, places[int(len(places) * share)]
    return best and best[1:]


def _flip(folder: Path, path: Path, place: int) -> Rot:
    with path.open("r+b") as content:
        content.seek(place)
        byte, *rest = content.read(MARK_BYTES)
        content.seek(place)
        content.write(bytes([byte ^ 1]))
    return Rot(folder, path, place, bytes([byte ^ 1, *rest]))


def _damaged(path: Path, kind: str, way: str, random: Random) -> Damage:
    before = path.read_bytes()
    after = WAYS[way](before, random) if before else None
    if path.name == "NODE":
        _kept(path).unlink(missing_ok=True)
        os.link(path, _kept(path))
    if after is None:
        path.unlink()
        way = "deleted"
    else:
        with path.open("r+b") as file:
            file.write(after)
            file.truncate()
    return Damage(path, kind, way, before, after)


def _kept(path: Path) -> Path:
    return path.parent.with_name(f"{path.parent.name}.{KEPT}")


def _torn(content: bytes, random: Random) -> bytes:
    """Return the content without some bytes at its end, as after an interrupted write."""
    return content[: -random.randint(1, min(TORN_BYTES_MAX, len(content)))]


def _truncated(content: bytes, random: Random) -> bytes:
    """Return the beginning of the content, cut at any byte."""
    return content[: random.randrange(len(content))]


def _flipped(content: bytes, random: Random) -> bytes:
    """Return the content with one changed bit."""
    changed = bytearray(content)
    changed[random.randrange(len(content))] ^= 1 << random.randrange(8)
    return bytes(changed)


def _deleted(content: bytes, random: Random) -> None:
    return None


WAYS: dict[str, Callable[[bytes, Random], bytes | None]] = {
    "torn": _torn,
    "truncated": _truncated,
    "flipped": _flipped,
    "deleted": _deleted,
}
