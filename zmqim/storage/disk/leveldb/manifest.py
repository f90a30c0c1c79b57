"""Reads the manifest of a closed LevelDB folder. The manifest says which files have the rows.

LevelDB's db/version_edit.cc describes the records of a manifest.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from pathlib import Path
from typing import Final, NamedTuple

from zmqim.limits import MB
from zmqim.storage.disk.leveldb.log_records import records_of
from zmqim.storage.disk.leveldb.tables import varints

RECORD_BYTES_MAX: Final = 64 * MB
"""Maximum size of a record of the manifest. One lists all tables, with some 100 bytes for each.
When reached: the rest of the record is not read."""
_LOG_NUMBER, _LAST_SEQUENCE, _REMOVED_TABLE, _NEW_TABLE = 2, 4, 6, 7
_FIELDS: Final = {1: (0, 1), 5: (1, 1), _REMOVED_TABLE: (2, 0), _NEW_TABLE: (3, 2)}
"""How many numbers and keys follow each tag in a record. One number follows all other tags.
For a table, the second number is the number of its file."""


class LevelDbManifest(NamedTuple):
    """The state of a folder after the last record of its manifest."""

    path: Path
    oldest_log: int
    """Number of the oldest write-ahead log that LevelDB still needs."""
    last_sequence: int
    tables: set[int]
    """Numbers of the tables in use. LevelDB adds a table only after it has finished the table."""


def current_manifest(folder: Path) -> Path | None:
    """Return the manifest that the file CURRENT names, or None if there is no such file."""
    current = folder / "CURRENT"
    name = current.read_bytes().strip().decode(errors="replace") if current.exists() else ""
    return folder / name if name.startswith("MANIFEST-") and (folder / name).is_file() else None


def read_manifest(
    folder: Path, records_max: int | None = None, end: int | None = None
) -> LevelDbManifest | None:
    """Return the manifest that the file CURRENT names, or None if the manifest is missing or its
    records make no sense. LevelDB checks the checksums of the records when it opens the folder.

    With `records_max`, decode only the last records. Then `tables` is incomplete. With `end`,
    decode only the records before this offset.
    """
    path = current_manifest(folder)
    if path is None:
        return None
    # Read to the end first: a compiled generator that is left early keeps its file open.
    records = deque(records_of(path, RECORD_BYTES_MAX, end), records_max)
    oldest_log = last_sequence = 0
    tables: set[int] = set()
    try:
        for record in records:
            for tag, numbers in _fields_in(record):
                if tag == _LOG_NUMBER:
                    oldest_log = numbers[0]
                elif tag == _LAST_SEQUENCE:
                    last_sequence = numbers[0]
                elif tag == _REMOVED_TABLE:
                    tables.discard(numbers[1])
                elif tag == _NEW_TABLE:
                    tables.add(numbers[1])
    except (StopIteration, RuntimeError):
        return None
    return LevelDbManifest(path, oldest_log, last_sequence, tables)


def tables_in_use(folder: Path) -> list[Path]:
    """Return the tables that the manifest lists, or all tables if there is no valid manifest.

    The other tables are unfinished or replaced. LevelDB removes them when it opens the folder.
    """
    tables = sorted(numbered_files(folder, ".ldb").values())
    manifest = read_manifest(folder)
    if manifest is None:
        return tables
    names = {f"{number:06d}.ldb" for number in manifest.tables}
    return [table for table in tables if table.name in names]


def numbered_files(folder: Path, suffix: str) -> dict[int, Path]:
    """Return LevelDB's files with this suffix by their numbers, without those of other programs."""
    return {int(path.stem): path for path in folder.glob("*" + suffix) if path.stem.isdecimal()}


def _fields_in(record: bytes) -> Iterator[tuple[int, list[int]]]:
    """Yield the tag and the numbers of each field in a record. `_FIELDS` says how many varints and
    how many length-prefixed keys follow a tag. The keys are skipped."""
    at = 0

    def number() -> int:
        nonlocal at
        value, at = next(varints(record, at))
        return value

    while at < len(record):
        tag = number()
        plain, keys = _FIELDS.get(tag, (1, 0))
        numbers = [number() for _ in range(plain)]
        for _ in range(keys):
            size = number()
            at += size
        yield tag, numbers
