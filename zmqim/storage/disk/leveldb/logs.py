"""Checks that a LevelDB folder has no gap between its manifest and its write-ahead logs.

LevelDB takes a damaged end of a log for the trace of a crash, and drops it without an
error. But a crash can only damage the end of the newest log. So before the folder is
opened, this module compares the logs: each one must continue with the sequence number after
the last batch of the log before it.

The manifest lists the tables. Without its last records, LevelDB opens without the newest
tables. But then the logs of these tables are gone too, so the next log begins too late.
"""

from __future__ import annotations

from itertools import pairwise
from pathlib import Path
from struct import Struct
from typing import Final, NamedTuple

from zmqim.base.disk.files import disk_errors
from zmqim.errors import DamagedData
from zmqim.storage.disk.folder.damage import damaged
from zmqim.storage.disk.leveldb.log_records import BLOCK_BYTES, HEADER, records_of
from zmqim.storage.disk.leveldb.manifest import LevelDbManifest, numbered_files, read_manifest

BATCH: Final = Struct("<QI")
"""Layout of the beginning of a batch: sequence number of its first change, and number of
changes."""
MANIFEST_RECORDS_MAX: Final = 16
"""Maximum number of records at the end of a manifest that the check decodes. Each record after the
first one has the oldest log and the last sequence number. A manifest grows until its folder is
opened again, by gigabytes a year on a busy storage. When reached: the earlier records are not
decoded."""


class LogSpan(NamedTuple):
    """Sequence numbers of a log: the first one, and the one after the last."""

    first: int
    behind: int


def check_logs(folder: Path) -> None:
    """Raise `DamagedData` if changes are missing before the newest log: between the manifest and
    the oldest log that it needs, or between two logs."""
    logs = numbered_files(folder, ".log")
    manifest = read_manifest(folder, MANIFEST_RECORDS_MAX)
    # A power cut can bring back a log that LevelDB has removed, with a torn end.
    oldest_log = 0 if manifest is None else manifest.oldest_log
    needed = [log for number, log in sorted(logs.items()) if number >= oldest_log]
    if manifest is not None and needed:
        _check_manifest(manifest, needed[0])
    if len(needed) < 2:
        return
    spans = [(path, span_of(path)) for path in needed]
    for (older, span), (newer, later) in pairwise(spans):
        if later is not None and (span is None or span.behind != later.first):
            raise _gap(older, newer)


def _check_manifest(manifest: LevelDbManifest, first_log: Path) -> None:
    """Raise `DamagedData` if the manifest lacks its last records. That shows if the oldest log that
    it names is gone, or if `first_log`, the oldest remaining log, begins too late. LevelDB finds
    all other corruption in the manifest."""
    # LevelDB removes a log only after the manifest names a later one. Until then, the record of a
    # compaction can have a sequence number of the later log.
    is_removed = manifest.oldest_log not in (0, int(first_log.stem))
    if is_removed or _first_sequence(first_log) > manifest.last_sequence + 1:
        raise _gap(manifest.path, first_log)


def _first_sequence(log: Path) -> int:
    """Return the sequence number of the first change in a log, or 0 if its first record is not
    whole."""
    with disk_errors(log), log.open("rb", buffering=BLOCK_BYTES) as file:
        start = file.read(HEADER.size + BATCH.size)
        size = log.stat().st_size
    if len(start) < HEADER.size + BATCH.size:
        return 0
    _, length, _ = HEADER.unpack_from(start)
    sequence: int = BATCH.unpack_from(start, HEADER.size)[0]
    return sequence if HEADER.size + length <= size else 0


def span_of(log: Path) -> LogSpan | None:
    """Return the sequence numbers in a log, or None if the log has no complete record."""
    first = behind = None
    for head in records_of(log, BATCH.size):
        if len(head) == BATCH.size:
            sequence, count = BATCH.unpack(head)
            first = sequence if first is None else first
            behind = sequence + count
    return None if first is None or behind is None else LogSpan(first, behind)


def _gap(older: Path, newer: Path) -> DamagedData:
    """Return the error for changes that are missing between two files."""
    return damaged(older, f"lacks changes that were written before those in {newer.name}")
