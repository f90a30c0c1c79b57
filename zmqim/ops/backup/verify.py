"""Checks whether a backup can be restored, and whether the archived log can be read."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Final, NamedTuple

from zmqim.chat.features.deletions.retention import Expiry, decode_bounds
from zmqim.chat.features.members.model import decode_head_row
from zmqim.chat.segments.segment import Segment
from zmqim.errors import DamagedData
from zmqim.gateway.uploads.objects import Expected
from zmqim.ops.backup.files.copies import (
    LIST_SUFFIX,
    copy_path,
    flaw_of,
    listed_objects,
    saved_objects,
    whole_copy,
)
from zmqim.ops.backup.folder import BackupSet, Source, StoredFile, damaged_file
from zmqim.ops.backup.log.archive import Run, Stretch, log_paths
from zmqim.ops.backup.log.log_file import LogFile
from zmqim.ops.backup.rows_file import read_rows
from zmqim.ops.backup.segment_file import open_segment

_HEAD: Final = b"C"
_MESSAGE: Final = b"M"
_RETENTION: Final = b"P"


class Damage(NamedTuple):
    """A corrupt file of a backup or of the archived log."""

    partition: int | None
    """Number of the partition. None for an uploaded file, or if the whole file cannot be read."""
    file: str
    what: str


class Checked(NamedTuple):
    """The content of a backup, as far as it can be read."""

    messages: int
    channels: int
    damages: list[Damage]
    is_shortened: bool = False
    """True if retention has expired messages."""
    expired: int = 0
    """Number of `messages` that have expired, and that are still in the files."""

    @property
    def kept(self) -> int:
        """Number of messages that a restore brings back."""
        return self.messages - self.expired


class _PartitionCounts:
    def __init__(self) -> None:
        self.messages = self.channels = 0
        self.sequences = 0
        """Number of messages that the heads of the channels count."""
        self.is_shortened = False
        """True if retention may have removed some of these messages."""
        self.expiry = Expiry()


def check_backup(found: BackupSet, progress: Callable[[int], None]) -> Checked:
    """Read all files of a backup. Return its counts and its corrupt files.

    In each partition, the number of stored messages must equal the sum of the channels' last
    sequence numbers. It may be lower only if retention has removed messages.
    """
    damages: list[Damage] = []
    messages = channels = 0
    is_shortened = False
    expiry, readable = Expiry(), []
    for source in found.sources:
        counts = _PartitionCounts()
        known = len(damages)
        for stored in (source.partition.rows, *source.partition.segments):
            try:
                if stored is source.partition.rows:
                    _check_rows(source, counts)
                else:
                    _check_segment(source, stored, counts)
            except DamagedData as error:
                damages.append(_damage(source, stored.file, error.what))
            progress(stored.bytes)
        if len(damages) == known and counts.messages > counts.sequences:
            counts.messages -= _count_repeated(source)
        messages += counts.messages
        channels += counts.channels
        is_shortened |= counts.is_shortened
        is_short = counts.messages < counts.sequences and not counts.is_shortened
        if len(damages) == known and (is_short or counts.messages > counts.sequences):
            what = f"has {counts.messages:,} messages, but its channels count {counts.sequences:,}"
            damages.append(_damage(source, source.partition.rows.file, what))
        # A restore gives each partition the latest retention timestamps of all partitions.
        expiry = expiry.raised(counts.expiry.bounds)
        if len(damages) == known:
            readable.append(source)
            objects = saved_objects(source.folder, [source.partition])
            damages += _check_uploads(source.folder, objects, progress)
    expired = sum(_count_expired(one, expiry, progress) for one in readable if expiry.highest)
    return Checked(messages, channels, damages, is_shortened, expired)


def check_log(folders: Iterable[Path], progress: Callable[[int], None]) -> list[Damage]:
    """Read all entries of the archived log in some folders, and return the corrupt files."""
    damages: list[Damage] = []
    uploads: list[Damage] = []
    for path in [path for folder in folders for path in log_paths(folder)]:
        try:
            file = LogFile(path)
        except DamagedData as error:
            damages.append(Damage(None, error.path, error.what))
            continue
        for entries in file.info.ranges:
            run = Run(entries.partition, entries.first)
            run.add(Stretch(entries, [path], 0))
            try:
                index = entries.first - 1
                for entry in run.entries(index):
                    index = entry.index
                if index != entries.last:
                    raise damaged_file(path, f"ends before entry {entries.last}")
            except DamagedData as error:
                damages.append(Damage(entries.partition, str(path), error.what))
        progress(file.size)
        objects = listed_objects(path.with_suffix(LIST_SUFFIX))
        uploads += _check_uploads(path.parents[1], objects, progress)
    # `zmqim backup remove` may have removed old files meanwhile.
    return [damage for damage in damages if Path(damage.file).exists()] + uploads


def _check_uploads(
    folder: Path, objects: Iterable[Expected], progress: Callable[[int], None]
) -> list[Damage]:
    """Return a `Damage` for each object whose copy is missing or corrupt. A file that was deleted
    before it could be copied does not count."""
    damages = []
    for one in objects:
        if not whole_copy([folder], one) and (flaw := flaw_of(folder, one)):
            damages.append(Damage(None, str(copy_path(folder, one.key)), flaw))
        progress(one.size)
    return damages


def _damage(source: Source, file: str, what: str) -> Damage:
    return Damage(source.partition.id, str(source.folder / file), what)


def _check_rows(source: Source, counts: _PartitionCounts) -> None:
    """Check the rows file of a partition, and count its channels and messages."""
    for rows in read_rows(source.folder, source.partition.rows):
        for key, body in rows:
            if key[:1] == _HEAD:
                head = decode_head_row(body)
                counts.channels += not head.command
                counts.sequences += head.last_sequence
            elif key[:1] == _MESSAGE:
                counts.messages += 1
            elif key[:1] == _RETENTION:
                counts.is_shortened = True
                counts.expiry = Expiry(decode_bounds(body))


def _check_segment(source: Source, stored: StoredFile, counts: _PartitionCounts) -> None:
    """Check the digest, the checksums and the records of a segment, and count its messages."""
    path: Path = source.folder / stored.file
    with open_segment(path) as segment:
        if segment.info.digest.hex() != stored.digest:
            raise damaged_file(path, "has other messages than the manifest says")
        for _ in segment.check_bytes():
            pass
        for _ in segment.check_records():
            pass
        counts.messages += segment.info.count


def _count_expired(source: Source, expiry: Expiry, progress: Callable[[int], None]) -> int:
    """Return how many messages in the files of a partition are too old to exist."""
    rows = {
        key[1:]
        for page in read_rows(source.folder, source.partition.rows)
        for key, body in page
        if key[:1] == _MESSAGE and expiry.covers(body)
    }
    found = len(rows)
    for stored in source.partition.segments:
        with open_segment(source.folder / stored.file) as segment:
            if segment.info.low < expiry.highest:
                found += sum(
                    expiry.covers(body) and place not in rows for place, body in _records(segment)
                )
        progress(0)
    return found


def _records(segment: Segment) -> Iterator[tuple[bytes, bytes]]:
    """Yield the messages of a segment, as pairs of row key (without the tag) and body."""
    for number in range(segment.block_count):
        for chan16, sequence, body in segment.read_block(number).records():
            yield chan16 + sequence.to_bytes(8, "big"), body


def _count_repeated(source: Source) -> int:
    """Return how many messages have a row although they are in a segment."""
    # There are some if the storage node was just writing a segment.
    rows = {
        key[1:]
        for page in read_rows(source.folder, source.partition.rows)
        for key, _ in page
        if key[:1] == _MESSAGE
    }
    found = 0
    for stored in source.partition.segments:
        with open_segment(source.folder / stored.file) as segment:
            found += sum(place in rows for place, _ in _records(segment))
    return found
