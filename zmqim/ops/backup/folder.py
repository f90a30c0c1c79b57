"""The backup folder, and the manifest of each backup.

    <name>.backup.json                       manifest: what the backup holds
    <name>.secrets.json                      on request, the secrets (`zmqim.ops.backup.secrets`)
    rows/<name>/0017.rows                    the rows of partition 17 (`zmqim.ops.backup.rows_file`)
    rows/<name>/FORKS                        the rollbacks of the cluster (`zmqim.ops.backup.forks`)
    segments/0017/000012-9f86….segment       old messages, shared by all backups of the folder
    log/20261221-103000.log                  a part of the archived log (`zmqim.ops.backup.log`)
    files/9f/9f86…                           uploaded files, also shared (`zmqim.ops.backup.files`)
    origins/3fa9….json                       where a restored cluster began

The manifest is written last, so an interrupted backup does not count. The next
backup uses its segments.

Each host of a cluster makes its own backups, which may lack partitions that only other hosts
have. So a restore puts together a `BackupSet`: one backup, and the missing partitions from other
backups of the cluster.

A *cluster epoch* lasts from a first start, restore, recovery or import to the next one. A NAS, a
file manager or a sync tool may add its own files anywhere. zmqim ignores these files.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Sequence
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from hashlib import sha256
from pathlib import Path
from shlex import quote
from shutil import rmtree
from typing import Final, NamedTuple

import msgspec

from zmqim.base.disk.files import disk_errors, write_file
from zmqim.base.disk.names import FORKS_NAME, TEMPORARY_SUFFIX, is_litter
from zmqim.errors import DamagedData, DiskError, LaterData, UsageError
from zmqim.limits import CLOCK_JUMP_MS
from zmqim.releases import CURRENT

FORMAT: Final = CURRENT.backup_format
"""The highest format. A backup gets the lowest format that its log versions allow."""
SUFFIX: Final = ".backup.json"
SECRETS_SUFFIX: Final = ".secrets.json"
ROWS: Final = "rows"
SEGMENTS: Final = "segments"
FILES: Final = "files"
LOG: Final = "log"
ORIGINS: Final = "origins"
LOCKS: Final = ".lock"
READERS_LOCK: Final = f"_readers{LOCKS}"
"""The name of the readers' lock. No name of a host begins with an underscore."""
PLAIN_NAME: Final = r"[a-z0-9][a-z0-9-]*"
"""The name of a host or a cluster."""
_KNOWN: Final = frozenset((ROWS, SEGMENTS, FILES, LOG, ORIGINS))
TIME_FORMAT: Final = "%Y-%m-%dT%H:%M:%SZ"
TIME_LENGTH: Final = 15
"""Length of the time at the start of the names of backups and of log files."""
NAME: Final = r"\d{8}-\d{6}(?:-(?P<host>[a-z0-9-]+))?"
"""The name of a backup, and of a file of the archived log without its endings."""
OUTDATED_AFTER: Final = timedelta(hours=1)
"""Age, against the chosen backup, from which the backup of another host causes a warning."""


class StoredFile(msgspec.Struct, frozen=True):
    """A file of a backup. `file` is its path in the folder.

    The digest of a rows file is the SHA-256 of its bytes. The digest of a segment covers its
    messages (`zmqim.chat.segments.layout`).
    """

    file: str
    bytes: int
    digest: str


class StoredPartition(msgspec.Struct, frozen=True, omit_defaults=True):
    """One partition as of log index `applied`. `clock` is the timestamp of this entry."""

    id: int
    storage: str
    applied: int
    clock: int
    last_message_id: int
    rows: StoredFile
    segments: list[StoredFile]
    state: str = ""
    """The encoded `zmqim.replication.state.applied.Applied` in hex, from which the archived log
    goes on. Empty if the storage node was of an earlier version."""

    @property
    def size(self) -> int:
        """The size of the files with the rows and the segments."""
        return sum(stored.bytes for stored in (self.rows, *self.segments))


class Manifest(msgspec.Struct, frozen=True):
    """The contents of a backup. Add fields only with a default."""

    format: int
    name: str
    cluster: str
    cluster_id: str
    cluster_epoch: str = msgspec.field(name="birth")
    """Digest of the bootstrap record (the file `BIRTH`). A restored cluster has another record."""
    host: str
    """The host's name in the topology. Empty if there is only one host."""
    zmqim: str
    time: str
    partition_count: int
    partitions: list[StoredPartition]
    topology: str
    api_key: str = ""
    """Empty, unless the operator asked for it."""
    checksum: str = ""
    """SHA-256 of the manifest with an empty checksum, as `msgspec` encodes it."""

    @property
    def at(self) -> datetime:
        return datetime.strptime(self.time, TIME_FORMAT).replace(tzinfo=UTC)

    @property
    def missing(self) -> list[int]:
        """The numbers of the partitions that this backup lacks."""
        held = {one.id for one in self.partitions}
        return [number for number in range(self.partition_count) if number not in held]

    @property
    def bytes(self) -> int:
        """Size of all files of this backup. Other backups may share its segments."""
        return sum(
            one.rows.bytes + sum(segment.bytes for segment in one.segments)
            for one in self.partitions
        )


class Source(NamedTuple):
    """A partition of a backup, and the folder that has its files."""

    folder: Path
    manifest: Manifest
    partition: StoredPartition
    others: tuple[Path, ...] = ()
    """Further folders that may have copies of its segments."""


class BackupSet(NamedTuple):
    """The partitions that a restore takes, and the numbers of the partitions that no backup has."""

    main: Manifest
    sources: list[Source]
    missing: list[int]
    rival: Manifest | None = None
    """Another backup that may be newer than `main` (`rival_of`). None if `main` was given by
    name."""

    def others(self) -> list[tuple[Manifest, list[int]]]:
        """Return each backup except `main` that gives partitions, with their numbers."""
        found: dict[str, tuple[Manifest, list[int]]] = {}
        for _, manifest, partition, _ in self.sources:
            if manifest.name != self.main.name:
                found.setdefault(manifest.name, (manifest, []))[1].append(partition.id)
        return [found[name] for name in sorted(found)]

    def outdated(self) -> list[int]:
        """Return the partitions that no host backed up at about the time of `main`.

        These come from an earlier backup of the same host, or from another host's backup that is
        more than OUTDATED_AFTER older.
        """
        main = self.main
        return [
            partition.id
            for _, other, partition, _ in self.sources
            if main.at - other.at > (timedelta() if other.host == main.host else OUTDATED_AFTER)
        ]


def check_folder(folder: Path) -> None:
    """Raise `UsageError` if the folder has somebody's files, and was never used for backups."""
    with disk_errors(folder):
        names = sorted(entry.name for entry in folder.iterdir()) if folder.exists() else []
    if READERS_LOCK in names or manifest_paths(folder) or secrets_paths(folder):
        return
    names = [name for name in names if not is_litter(name)]
    endings = SUFFIX, LOCKS, SUFFIX + TEMPORARY_SUFFIX  # A crash can leave a temporary manifest.
    strange = [name for name in names if name not in _KNOWN and not name.endswith(endings)]
    if strange:
        raise UsageError(
            f"{folder} is no folder of backups: it has {', '.join(strange[:3])}.",
            hint="Name an empty folder, or one that `zmqim backup create` made.",
        )


def own_files(folder: Path, name: str, suffix: str, start: bytes) -> list[Path]:
    """Return the files with this suffix that zmqim wrote, in order.

    A file counts if its name matches the pattern `name`. A file with another plain name counts if
    its content begins with the pattern `start`. So ``._NAME``, ``NAME (copy)`` and ``rsync.log`` do
    not count.
    """
    found = []
    for path in sorted(folder.glob("*" + suffix)):
        stem = path.name.removesuffix(suffix)
        if re.fullmatch(name, stem):
            found.append(path)
        elif re.fullmatch(PLAIN_NAME, stem) and path.is_file():
            with suppress(OSError), path.open("rb") as file:
                if re.match(start, file.peek()):
                    found.append(path)
    return found


def manifest_paths(folder: Path) -> list[Path]:
    """Return the manifests in a folder."""
    return own_files(folder, NAME, SUFFIX, rb'\{\s*"format"')


def secrets_paths(folder: Path) -> list[Path]:
    """Return the files with secrets in a folder."""
    return own_files(folder, NAME, SECRETS_SUFFIX, rb'\{\s*"format"')


def remove_rows(folder: Path, name: str) -> int:
    """Remove the rows of a backup, and return their size. Remove the files of other programs too,
    if this user may remove them."""
    size = 0
    for path in list((folder / ROWS / name).glob("[0-9]*.rows")):
        size += path.stat().st_size
        path.unlink()
    rmtree(folder / ROWS / name, ignore_errors=True)
    return size


def write_manifest(folder: Path, manifest: Manifest) -> None:
    """Write the manifest, durably. From then on the backup counts."""
    body = msgspec.json.encode(msgspec.structs.replace(manifest, checksum=_checksum(manifest)))
    path = folder / (manifest.name + SUFFIX)
    try:
        write_file(path, msgspec.json.format(body, indent=2) + b"\n")
    except BaseException:
        # The manifest may have its name already, but the caller reports that no backup was made.
        for written in (path.with_name(path.name + TEMPORARY_SUFFIX), path):
            with suppress(OSError):
                written.unlink()
        raise


def read_manifest(path: Path) -> Manifest:
    """Return the manifest in a file. Raise `DamagedData` if it is corrupt."""
    with disk_errors(path):
        body = path.read_bytes()
    try:
        version = msgspec.json.decode(body, type=dict[str, object]).get("format")
        if isinstance(version, int) and version > FORMAT:
            raise LaterData(path, "format", version, FORMAT)
        if version not in range(1, FORMAT + 1):
            raise UsageError(
                f"{path} has format {version}, and this version reads up to {FORMAT}.",
                hint="Use the version of zmqim that made the backup.",
            )
        found = msgspec.json.decode(body, type=Manifest)
    except msgspec.MsgspecError as error:
        raise damaged_file(path, f"cannot be read: {error}") from None
    if found.checksum != _checksum(found) or path.name != found.name + SUFFIX:
        raise damaged_file(path, "was changed")
    return found


def manifests(folder: Path) -> tuple[list[Manifest], list[DamagedData]]:
    """Return the backups in a folder, the newest first, and an error for each corrupt manifest.

    Raise `UsageError` if the folder has no backup, and no secrets of a host without storage nodes.
    """
    paths = manifest_paths(folder) if folder.is_dir() else []
    unfinished = (folder / ROWS).is_dir() or (folder / SEGMENTS).is_dir()
    if not paths and (unfinished or not secrets_paths(folder)):
        raise UsageError(
            f"{folder} has no finished backup." if unfinished else f"{folder} has no backup.",
            hint="`zmqim backup create DIR` makes one, and goes on with an unfinished one.",
        )
    found: list[Manifest] = []
    damaged: list[DamagedData] = []
    for path in paths:
        try:
            found.append(read_manifest(path))
        except DamagedData as error:
            damaged.append(error)
        except DiskError:
            if path.exists():  # Otherwise `zmqim backup remove` has just removed the backup.
                raise
    return [found[place] for place in _newest_first(found)], damaged


def unfinished_backups(folder: Path, host: str | None = None) -> list[str]:
    """Return the names of the backups that have rows, but no manifest: all, or those of `host`.

    A folder with files that no backup writes does not count, so it is never removed as unfinished.
    """
    return [
        rows.name
        for rows in (folder / ROWS).glob("*/")
        if (found := re.fullmatch(NAME, rows.name))
        and host in (None, found["host"] or "")
        and not (folder / (rows.name + SUFFIX)).exists()
        and all(
            path.suffix == ".rows" or path.stem == FORKS_NAME or is_litter(path.name)
            for path in rows.glob("*")
        )
    ]


def name_in(error: DamagedData) -> str:
    """Return the name of the backup whose manifest is corrupt."""
    return Path(error.path).name.removesuffix(SUFFIX)


def all_manifests(
    folders: Iterable[Path], cluster_epoch: str = ""
) -> tuple[list[tuple[Path, Manifest]], list[DamagedData]]:
    """Return the same as `manifests` for several folders. Each backup comes with its folder.

    With `cluster_epoch`, return only the backups whose cluster epoch begins with this text.
    """
    found: list[tuple[Path, Manifest]] = []
    damaged: list[DamagedData] = []
    for folder in folders:
        some, errors = manifests(folder)
        found += [(folder, one) for one in some if one.cluster_epoch.startswith(cluster_epoch)]
        damaged += errors
    if cluster_epoch and len({one.cluster_epoch for _, one in found}) != 1:
        raise UsageError(
            f"--birth {cluster_epoch!r} does not name one of the births that have backups here.",
            hint="`zmqim backup list` shows the birth of each backup.",
        )
    return [found[place] for place in _newest_first([one for _, one in found])], damaged


def latest_times_first(found: Iterable[Manifest]) -> list[Manifest]:
    """Return the backups whose times are not in the future, the latest time first.

    This is normally the order of `manifests`. The orders differ only after a clock was wrong. For
    example, a clock was ahead and the cluster was then rolled back to older data: the earlier
    backups have later timestamps, and may have later times.
    """
    now = datetime.now(UTC) + timedelta(milliseconds=CLOCK_JUMP_MS)
    past = [one for one in found if one.at <= now]
    return sorted(past, key=lambda one: (one.time, one.name), reverse=True)


def rival_of(main: Manifest, found: Iterable[Manifest]) -> Manifest | None:
    """Return the backup that is the newest by its time, or None if this is `main`.

    `main` is the first backup in the order of `manifests`. The manifests cannot tell which of the
    two backups was made later.
    """
    return next((one for one in latest_times_first(found)[:1] if one.name != main.name), None)


def backup_set(folders: Sequence[Path], name: str = "", cluster_epoch: str = "") -> BackupSet:
    """Return the partitions of the backup `name`, or of the newest backup. Without `cluster_epoch`,
    the first folder decides which cluster is meant.

    A missing partition comes from the backup of the same cluster that is closest in time. Raise
    `DamagedData` if a corrupt manifest hides the wanted backup or a missing partition.
    """
    found, damaged = all_manifests(folders, cluster_epoch)
    meant = next(
        (one.cluster_epoch for folder, one in found if cluster_epoch or folder == folders[0]), None
    )
    mains = [
        (folder, one)
        for folder, one in found
        if (one.name == name if name else one.cluster_epoch == meant)
    ]
    newest = mains[0][1].name if mains else ""
    for error in damaged:
        # Names begin with the time.
        if name_in(error) > newest and name in ("", name_in(error)):
            raise error
    if not mains and not name:
        raise UsageError(
            f"{folders[0]} has only secrets.",
            hint="Name the folder of a host with storages first, and this folder with --also.",
        )
    if not mains:
        raise UsageError(
            f"{folders[0]} has no backup {name!r}.",
            hint=f"`zmqim backup list {quote(str(folders[0]))}` shows them.",
        )
    folder, main = mains[0]
    sources = {one.id: Source(folder, main, one) for one in main.partitions}
    for folder, other in sorted(found, key=lambda one: abs(one[1].at - main.at)):
        for partition in other.partitions if other.cluster_epoch == main.cluster_epoch else ():
            sources.setdefault(partition.id, Source(folder, other, partition))
    missing = [number for number in range(main.partition_count) if number not in sources]
    if missing and damaged:
        raise damaged[0]
    own = [
        one
        for folder, one in found
        if folder == folders[0] or one.cluster_epoch == main.cluster_epoch
    ]
    rival = None if name else rival_of(main, own)
    return BackupSet(main, [sources[number] for number in sorted(sources)], missing, rival)


def _newest_first(found: Sequence[Manifest]) -> list[int]:
    """Return the indexes of the backups in `found`, the newest backup first.

    A clock can be wrong. So among the backups of one host and cluster epoch, the timestamps of the
    last entries decide, because timestamps never go back. Log indexes do go back if a cluster goes
    on with an old copy of its data. The times decide in all other cases.
    """
    by_time = sorted(
        range(len(found)), key=lambda one: (found[one].time, found[one].name), reverse=True
    )
    series: dict[tuple[str, str], list[int]] = defaultdict(list)
    """For each cluster epoch and host: the indexes of its backups, the newest first."""
    for place in by_time:
        own = series[found[place].cluster_epoch, found[place].host]
        at = len(own)
        while at and _has_later_entries(found[place], found[own[at - 1]]):
            at -= 1
        own.insert(at, place)
    return [series[found[place].cluster_epoch, found[place].host].pop(0) for place in by_time]


def _has_later_entries(manifest: Manifest, other: Manifest) -> bool:
    """Return True if a partition that both backups have ends with a later timestamp in `manifest`
    than in `other`."""
    stamps = {one.id: one.clock for one in other.partitions}
    return any(one.clock > stamps.get(one.id, one.clock) for one in manifest.partitions)


def _checksum(manifest: Manifest) -> str:
    plain = msgspec.structs.replace(manifest, checksum="")
    return sha256(msgspec.json.encode(plain)).hexdigest()


def damaged_file(path: Path, what: str) -> DamagedData:
    """Return the error for a corrupt file of a backup."""
    hint = "Use another backup: `zmqim backup list` shows them."
    return DamagedData(f"{path} {what}.", path=str(path), hint=hint)
