"""Makes a backup of the partitions that the storage nodes of this host have, while clients chat.

1. Every storage node of this host opens a snapshot of its rows. If no snapshot of a partition has
   all acknowledged entries (`zmqim.ops.backup.acknowledged`), all storage nodes open new snapshots.
2. For each partition one storage node sends its rows.
3. The segments and uploaded files that the folder does not have yet are copied.
4. The secrets are written if the operator wants them, and then the manifest.

A backup that does not fit (`zmqim.ops.backup.disk_space`) fails before step 2, or as soon as the
lack of space shows. If only the uploaded files do not fit, the backup goes on without them.
"""

from __future__ import annotations

import time
from base64 import b64decode
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from datetime import datetime, timedelta
from itertools import count
from pathlib import Path
from shutil import rmtree
from typing import Any, Final, NamedTuple, Protocol

import msgspec

from zmqim.base.disk.files import create_folder, disk_errors
from zmqim.base.disk.names import SEGMENTS_NAME
from zmqim.base.system.wall_clock import time_of_host
from zmqim.base.version import version_text
from zmqim.chat.features.partition.model import VERSION
from zmqim.chat.features.partition.rows import version_in
from zmqim.errors import DamagedData, DeadlinePassed, NotRunning, UsageError, ZmqimError
from zmqim.gateway.uploads.objects import Expected
from zmqim.ids import NodeName
from zmqim.node.cluster import Running
from zmqim.node.control import ask
from zmqim.ops.backup.acknowledged import ask_ends
from zmqim.ops.backup.cluster_epochs import save_origin
from zmqim.ops.backup.disk_space import BackupSpace, rows_estimate, table_bytes
from zmqim.ops.backup.files.copier import CopiedFiles, Copier
from zmqim.ops.backup.files.copies import copy_path, saved_objects
from zmqim.ops.backup.folder import (
    ROWS,
    SECRETS_SUFFIX,
    SEGMENTS,
    SUFFIX,
    TIME_FORMAT,
    Manifest,
    StoredFile,
    StoredPartition,
    check_folder,
    manifest_paths,
    manifests,
    remove_rows,
    unfinished_backups,
    write_manifest,
)
from zmqim.ops.backup.forks import save_forks
from zmqim.ops.backup.locks import Waiting, lock_files, lock_for_backup, lock_storages
from zmqim.ops.backup.owner import Owner, owner_of_backups
from zmqim.ops.backup.quality import Quality, note_quality
from zmqim.ops.backup.rows_file import Row, RowsWriter
from zmqim.ops.backup.secrets.collector import Collected
from zmqim.ops.backup.secrets.saved import SavedSecrets, write_secrets
from zmqim.ops.backup.segment_file import copy_segment
from zmqim.releases import release_of_log
from zmqim.storage.disk.folder.identity import read_bootstrap_record
from zmqim.storage.segments.requested_check import HELD_QUESTION
from zmqim.storage.snapshots.backup_choice import Held, choose_snapshots
from zmqim.topology import Storage, Topology
from zmqim.topology.ring.document import ring_of
from zmqim.topology.ring.partitions import ranges

OPENING_SECONDS_MAX: Final = 20.0
"""Maximum time until there is an up-to-date snapshot of each partition. When reached: partitions
without such a snapshot are not backed up."""
LATE_SECONDS: Final = 3.0
"""Time after which snapshots count as late, because a storage node had to catch up. Late snapshots
have many changes from after the time of the backup. So the backup begins once more."""
TRIES_MAX: Final = 5
"""Maximum number of times that the rows of a partition are read, if the storage node does not
answer in time. When reached: the backup fails."""
ROWS_BYTES_PER_SECOND: Final = 16_000_000
"""Maximum rate at which the rows are read, so that clients notice no delay. When reached: the
backup pauses."""
KEEP_SECONDS: Final = 5.0
"""Time between two requests that ask the storage nodes to keep their snapshots or segment files."""
_REPAIR: Final = (
    "Run `zmqim segment repair`, then `zmqim backup create` again. If no storage has a good copy,"
    " see docs/operate/damage.md."
)
_POLL_SECONDS: Final = 0.05
_ROWS_COST: Final = 8
"""Time to copy a byte of rows, relative to a byte of a segment."""
_decode_rows: Final = msgspec.msgpack.Decoder(list[Row]).decode

Progress = Callable[[int], None]
"""A function that gets the number of bytes that were written."""


class Phases(Protocol):
    """The line of progress that learns the phases of a backup, and their sizes in bytes."""

    total: int

    def weigh(self, weights: Sequence[float]) -> None: ...

    def extrapolate(self, parts_done: int, parts: int) -> None: ...

    def next_phase(self, verb: str, total: int) -> None: ...


class Created(NamedTuple):
    """A new backup."""

    manifest: Manifest
    copied: int
    """Number of segments that were copied."""
    shared: int
    """Number of segments that the folder had already."""
    copied_bytes: int
    """Size of the new segments and of all rows."""
    failed: list[int]
    """Partitions that belong on this host and are not in the backup."""
    files: CopiedFiles


def create_backup(
    running: Running,
    folder: Path,
    progress: Progress,
    waiting: Waiting,
    *,
    with_key: bool,
    secrets: Collected | None = None,
    say: Callable[[str], None] | None = None,
    quality: Quality = Quality.WHOLE,
    phases: Phases | None = None,
) -> Created:
    """Make a backup of the running cluster in `folder`.

    `waiting` is called while another command holds a lock. With `with_key`, the manifest gets the
    API key. With `say`, wait for a slow file store, and report the wait through `say`. The backup
    is marked with `quality` before its manifest exists.
    """
    topology = running.topology()
    check_place(running, folder, topology)
    owner, host = owner_of_backups(folder, running.folder), running.host or topology.cluster
    create_folder(folder)
    with lock_for_backup(folder, host, waiting):
        owner.give(*lock_files(folder, host))
        with lock_storages(running.folder, waiting):
            # `zmqim apply` may have changed the topology while this command waited.
            backup = _Backup(running, running.topology(), folder, progress, owner)
            return backup.make(secrets, say, quality, phases, with_key=with_key)


def save_only_secrets(
    running: Running, folder: Path, waiting: Waiting, secrets: Collected
) -> SavedSecrets:
    """Write the secrets of a host without storage nodes into `folder`."""
    check_place(running, folder, running.topology())
    owner = owner_of_backups(folder, running.folder)
    create_folder(folder)
    with lock_for_backup(folder, running.host, waiting):
        moment = time_of_host(running.folder.run)
        saved = secrets.as_saved(running, name_of(moment, running.host), moment, "")
        owner.give(*lock_files(folder, running.host), write_secrets(folder, saved))
    return saved


def check_place(running: Running, folder: Path, topology: Topology) -> None:
    """Raise `UsageError` unless the folder can have backups of this cluster."""
    if folder.resolve().is_relative_to(running.data.resolve()):
        raise UsageError(
            f"{folder} is inside of the data folder.",
            hint="Name a folder on another disk: a backup must outlive the disk of the data.",
        )
    if folder.exists() and not folder.is_dir():
        raise UsageError(f"{folder} is no folder.", hint="Name a folder for backups.")
    check_folder(folder)
    if manifest_paths(folder):
        for one in manifests(folder)[0][:1]:
            if one.cluster_id != topology.cluster_id.hex():
                raise UsageError(
                    f"{folder} has backups of another cluster ({one.cluster}).",
                    hint="Use one folder for each cluster.",
                )


def storages_of(running: Running, topology: Topology) -> list[NodeName]:
    """Return the storage nodes of this host. Raise `UsageError` if there are none."""
    found = [one.name for one in topology.processes(running.host) if isinstance(one, Storage)]
    if not found:
        raise UsageError("No storage runs on this host.", hint="Run this where a storage runs.")
    return found


def cluster_epoch_of(running: Running, storages: Iterable[str]) -> str:
    """Return the id of the cluster epoch, which changes with each restore, recovery or empty start.

    The id is the digest of the bootstrap record (the file `BIRTH`), which all storage nodes of a
    cluster share. Raise `NotRunning` if none of `storages` has this record.
    """
    for storage in storages:
        record = read_bootstrap_record(running.data / storage)
        if record is not None:
            return record.digest.hex()
    raise NotRunning("The cluster was never complete.", hint="See `zmqim status`.")


class _Backup:
    """One backup that is being made."""

    def __init__(
        self, running: Running, topology: Topology, folder: Path, progress: Progress, owner: Owner
    ) -> None:
        self._running = running
        self._topology = topology
        self._folder = folder
        self._progress = progress
        self._owner = owner
        self._space = BackupSpace(folder, topology, running.data)
        self._storages = storages_of(running, topology)
        ring = ring_of(topology)
        self._expected = {number for one in self._storages for number in ring.held_by(one)}
        """The partitions that belong on this host."""
        self._copied = self._shared = self._copied_bytes = 0
        self._began = time.monotonic()
        self._rows_bytes = 0
        self._log_version = 0
        """The highest log version in the rows so far."""
        self._used: set[str] = set()
        self._kept_at = 0.0
        """Time when the storage nodes in `_used` were last asked to keep their snapshots or
        files."""

    def make(
        self,
        secrets: Collected | None,
        say: Callable[[str], None] | None,
        quality: Quality,
        phases: Phases | None,
        *,
        with_key: bool,
    ) -> Created:
        """Make the backup: open snapshots, write the rows, copy segments and uploads, and write the
        manifest last.

        If the snapshots take longer than LATE_SECONDS to open, open them once more. After a
        failure, remove the rows and secrets of this backup. The next backup uses the segments that
        were copied.
        """
        name = ""
        try:
            moment = time_of_host(self._running.folder.run)
            held = self._open()
            has_waited = time_of_host(self._running.folder.run) - moment > timedelta(
                seconds=LATE_SECONDS
            )
            if has_waited and self._expected <= held.keys():
                moment = time_of_host(self._running.folder.run)
                held = self._open()
            name = name_of(moment, self._running.host)
            while (self._folder / (name + SUFFIX)).exists():
                name = name_of(moment := moment + timedelta(seconds=1), self._running.host)
            self._remove_unfinished()
            rows_bytes, segment_bytes = self._check_free_space(held)
            if phases:
                # Only the rows tell the size of the uploaded files, so their weight is a guess.
                work = 1 + rows_bytes * _ROWS_COST, segment_bytes
                phases.weigh([*work, sum(work) / 2 if self._topology.files else 0])
                phases.total = rows_bytes
            rows = {}
            for number, one in held.items():
                rows[number] = self._write_rows(one, number, f"{ROWS}/{name}/{number:04d}.rows")
                if phases:
                    phases.extrapolate(len(rows), len(held))
            self._keep("files")
            if phases:
                phases.next_phase("segments: copied", segment_bytes)
            partitions = [
                StoredPartition(
                    number,
                    one.storage,
                    one.facts["applied"],
                    one.facts["clock"],
                    one.facts["last_message_id"],
                    rows[number],
                    [self._copy(one, number, segment) for segment in one.facts["segments"]],
                    one.facts.get("state", ""),
                )
                for number, one in held.items()
            ]
            manifest = self._manifest(name, moment, partitions, with_key=with_key)
            self._end(self._storages)
            copier = Copier(self._running, self._folder, self._owner, self._progress, say)
            objects = saved_objects(self._folder, partitions)
            files = copier.copy(self._counted(objects, phases) if phases else objects)
            if secrets:
                saved = secrets.as_saved(self._running, name, moment, manifest.cluster_epoch)
                self._owner.give(write_secrets(self._folder, saved))
            storages = [self._running.data / one for one in self._storages]
            self._owner.give(*save_origin(storages, self._folder, manifest))
            self._owner.give(*save_forks(storages, self._folder, manifest))
            if quality is not Quality.WHOLE:
                note_quality(self._folder, name, quality)
            write_manifest(self._folder, manifest)
            self._owner.give(self._folder / (name + SUFFIX))
        except BaseException:
            # A manifest must never lose its rows.
            if name and not (self._folder / (name + SUFFIX)).exists():
                rmtree(self._folder / ROWS / name, ignore_errors=True)
                with suppress(OSError):
                    (self._folder / (name + SECRETS_SUFFIX)).unlink()
            raise
        finally:
            self._end(self._storages)
        failed = [number for number in manifest.missing if number in self._expected]
        return Created(manifest, self._copied, self._shared, self._copied_bytes, failed, files)

    def _manifest(
        self, name: str, moment: datetime, partitions: list[StoredPartition], *, with_key: bool
    ) -> Manifest:
        """Return the manifest of this backup, with the API key only if `with_key` is True. The
        backup gets the format of the release that its highest log version needs."""
        running, topology = self._running, self._topology
        return Manifest(
            release_of_log(self._log_version).backup_format,
            name,
            topology.cluster,
            topology.cluster_id.hex(),
            cluster_epoch_of(running, self._storages),
            running.host,
            version_text(),
            f"{moment:{TIME_FORMAT}}",
            topology.partitions,
            partitions,
            running.folder.topology.read_text(encoding="utf-8"),
            running.api_key() if with_key else "",
        )

    # ---- snapshots -------------------------------------------------------------------------------

    def _open(self) -> dict[int, Held]:
        """Open a snapshot on each storage node, and return by partition the chosen node and
        snapshot.

        Retry for up to OPENING_SECONDS_MAX until each partition of this host has a snapshot with
        all acknowledged entries. Raise `NotRunning` if no partition has such a snapshot.
        """
        deadline = time.monotonic() + OPENING_SECONDS_MAX
        wanted: dict[int, int] = {}
        while True:
            if not self._expected <= wanted.keys():
                wanted = ask_ends(self._running) | wanted
            opened = self._open_once(deadline)
            chosen = choose_snapshots(opened, wanted)
            if self._expected <= chosen.keys() or time.monotonic() > deadline:
                break
            time.sleep(10 * _POLL_SECONDS)
        used = {one.storage for one in chosen.values()}
        self._end([storage for storage in self._storages if storage not in used])
        self._used = used
        if not chosen:
            raise NotRunning(
                "No storage of this host can give its partitions.",
                hint="See `zmqim status`: the partitions need a leader, and the storages of this"
                " host must not be behind.",
            )
        return chosen

    def _open_once(self, deadline: float) -> dict[str, dict[int, Mapping[str, Any]]]:
        """Return the partitions in the new snapshot of each storage node that answers."""
        opened: dict[str, dict[int, Mapping[str, Any]]] = {}
        waiting = []
        for storage in self._storages:
            with suppress(NotRunning, DeadlinePassed):
                if "error" not in self._ask(storage, "begin"):
                    waiting.append(storage)
        for storage in waiting:
            with suppress(NotRunning, DeadlinePassed):
                while not (state := self._ask(storage, "snapshot"))["is_open"]:
                    if time.monotonic() > deadline:
                        break
                    time.sleep(_POLL_SECONDS)
                opened[storage] = {facts["id"]: facts for facts in state["partitions"]}
        return opened

    def _end(self, storages: Iterable[str]) -> None:
        """Tell these storage nodes to release their snapshots and segment files. Ignore errors."""
        for storage in storages:
            with suppress(ZmqimError):
                self._ask(storage, "end")

    def _ask(self, storage: str, question: str) -> dict[str, Any]:
        """Send the request `backup <question>` to a storage node's control socket, and return the
        response."""
        return ask(self._running.folder.run, storage, f"backup {question}")

    # ---- files -----------------------------------------------------------------------------------

    def _remove_unfinished(self) -> None:
        """Remove the rows that interrupted backups of this host have left without a manifest."""
        for name in unfinished_backups(self._folder, self._running.host):
            with disk_errors(self._folder / ROWS / name):
                remove_rows(self._folder, name)

    def _check_free_space(self, held: Mapping[int, Held]) -> tuple[int, int]:
        """Return the size of the rows on the storage nodes, and of the new segments. Raise
        NotEnoughSpace if they do not fit.

        The estimate gives each partition an equal share of its storage node's table files.
        """
        ring = ring_of(self._topology)
        shares: dict[str, int] = {
            name: table_bytes(self._running.data / name) // max(1, len(ring.held_by(name)))
            for name in self._storages
        }
        on_disk = {number: shares[one.storage] for number, one in held.items()}
        rows = rows_estimate(self._folder, on_disk)
        sizes = []
        for number, one in held.items():
            for segment in one.facts["segments"]:
                place = f"{number:04d}/{segment['name']}"
                source = self._running.data / one.storage / SEGMENTS_NAME / place
                with suppress(OSError):  # `_copy` explains a missing segment.
                    if not (self._folder / SEGMENTS / place).exists():
                        sizes.append(source.stat().st_size)
            self._keep_when_due("rows")
        self._space.check(rows + sum(sizes), len(sizes) + len(held))
        return sum(on_disk.values()), sum(sizes)

    def _counted(self, objects: Iterator[Expected], phases: Phases) -> Iterator[Expected]:
        """Begin the last phase, and yield the objects. Add the new objects to the phase's total."""
        phases.next_phase("uploaded files: copied", 0)
        for one in objects:
            phases.total += 0 if copy_path(self._folder, one.key).exists() else one.size
            yield one

    def _write_rows(self, held: Held, number: int, name: str) -> StoredFile:
        """Write the rows of partition `number` into the file `name`. Start over after a timeout."""
        for left in reversed(range(TRIES_MAX)):
            writer = RowsWriter(self._folder, name)
            self._owner.give(self._folder / name)
            try:
                for rows in self._rows(held, number):
                    self._note_version(rows)
                    writer.add(rows)
                stored = writer.finish()
            except DeadlinePassed:
                if not left:
                    raise
            else:
                self._copied_bytes += stored.bytes
                return stored
            finally:
                writer.close()
        raise AssertionError("the last try returns or raises")

    def _note_version(self, rows: list[Row]) -> None:
        """Track the highest log version in the rows, which decides the backup's format."""
        for key, body in rows:
            if key == VERSION.tag:
                self._log_version = max(self._log_version, version_in(body))

    def _rows(self, held: Held, number: int) -> Iterable[list[Row]]:
        """Yield the rows of partition `number` from its snapshot, page by page and rate-limited.

        Each response has the snapshot's log index and the page number in `place`. Other values than
        expected mean that another backup reads from the same storage node.
        """
        storage = held.storage
        for page in count(1):
            answer = self._ask(storage, f"{'first' if page == 1 else 'next'} {number}")
            if "error" in answer:
                raise NotRunning(
                    f"{storage} closed the backup of partition {number}: it was restarted, or it"
                    " waited for too long.",
                    hint="Run `zmqim backup create` again. It goes on with what is there.",
                )
            if answer["place"] != [held.facts["applied"], page]:
                raise ZmqimError(
                    f"Another backup has read partition {number} of {storage} at the same time.",
                    hint="Run `zmqim backup create` again.",
                )
            packed = b64decode(answer["rows"])
            yield _decode_rows(packed)
            self._rows_bytes += len(packed)
            self._copied_some(len(packed), what="rows")
            ahead = self._rows_bytes / ROWS_BYTES_PER_SECOND - (time.monotonic() - self._began)
            if ahead > 0:
                time.sleep(ahead)
            if answer["is_last"]:
                return

    def _copy(self, held: Held, number: int, segment: Mapping[str, Any]) -> StoredFile:
        """Copy a segment (a file of old messages) unless the folder has it, and return its manifest
        entry.

        If the chosen storage node's file is missing or corrupt, use the replica of another storage
        node on this host.
        """
        place = f"{number:04d}/{segment['name']}"
        target = self._folder / SEGMENTS / place
        if target.exists():
            self._shared += 1
        else:
            others = [storage for storage in self._storages if storage != held.storage]
            sources = [
                self._running.data / storage / SEGMENTS_NAME / place
                for storage in (held.storage, *others)
            ]
            found = [path for path in sources if path.exists()]
            if not found and self._is_read(held.storage, place):
                raise DamagedData(f"{sources[0]} is missing.", path=str(sources[0]), hint=_REPAIR)
            create_folder(target.parent)
            self._owner.give(target.parent)
            self._copy_any(found, target)
            self._copied += 1
            self._copied_bytes += target.stat().st_size
        self._owner.give(target)
        name = f"{SEGMENTS}/{place}"
        return StoredFile(name, target.stat().st_size, segment["digest"])

    def _keep(self, what: str) -> None:
        """Ask the storage nodes to keep their snapshots ("rows"), or only their segment
        files ("files")."""
        self._kept_at = time.monotonic()
        for storage in self._used:
            with suppress(NotRunning, DeadlinePassed):
                self._ask(storage, what)

    def _copied_some(self, size: int, *, what: str = "files") -> None:
        """Report `size` copied bytes, check the free space, and keep the snapshots or files
        alive."""
        self._progress(size)
        self._space.keep_reserve(size)
        self._keep_when_due(what)

    def _keep_when_due(self, what: str) -> None:
        """Call `_keep` if KEEP_SECONDS have passed, because a storage node ends a backup whose
        command is silent. `what` is "rows" to keep the snapshots, or "files" to keep only the
        segments."""
        if time.monotonic() - self._kept_at > KEEP_SECONDS:
            self._keep(what)

    def _copy_any(self, sources: list[Path], target: Path) -> None:
        """Copy the first intact replica of a segment to `target`. Raise an error if there is
        none."""
        if not sources:
            raise ZmqimError(
                f"Segment {target.name} is gone: a storage was restarted during the backup.",
                hint="Run `zmqim backup create` again. It goes on with what is there.",
            )
        faults = []
        for source in sources:
            try:
                copy_segment(source, target, self._copied_some, self._running.host)
            except DamagedData as fault:
                faults.append(fault)
            else:
                return
        raise DamagedData(faults[0].what, path=faults[0].path, hint=_REPAIR)

    def _is_read(self, storage: str, place: str) -> bool:
        """Return True if the storage node still needs the segment at the relative path `place`.
        Return False if the node does not answer."""
        try:
            answer = ask(self._running.folder.run, storage, HELD_QUESTION)
        except (NotRunning, DeadlinePassed):
            return False
        segments = answer.get("segments")
        return isinstance(segments, list) and place in segments


def name_of(moment: datetime, host: str) -> str:
    """Return the name of a backup, for example ``20260131-040000-host-1``."""
    return f"{moment:%Y%m%d-%H%M%S}" + (f"-{host}" if host else "")


def describe_missing_partitions(manifest: Manifest, failed: list[int]) -> str:
    """Return a warning about the partitions that a backup lacks, or "" if it has all. `failed`
    lists the missing partitions that belong on this host."""
    if failed:
        return (
            f"Not backed up: partitions {ranges(failed)}. Their storages on this host do not run,"
            " or are behind. See `zmqim status`, then run this again."
        )
    if manifest.missing:
        return (
            f"Partitions {ranges(manifest.missing)} are only on other hosts. Run `zmqim backup"
            " create` there as well."
        )
    return ""
