"""The steps of an import: sort the records, and write the new cluster.

As a restore does, the import works in the folder ``.restoring``, and moves the storage nodes in at
the end. No message enters a log, so webhooks and the notifier never see one.

For the manual:

The import causes no webhook and no notification. Search finds the history once the cluster has
built its index.

On stderr, the command shows its present phase with the finished and the total amount. The
percentage and the time that is left are estimates for the whole import.

`--dry-run` writes the cluster into `TMPDIR`, and removes it again. It stores no uploaded file.

If `[files]` names a bucket or a folder of your own, a strict import with files or with `--onto`
first does a dry run. So the file store gets no file from an import that stops, but the import takes
about twice as long.

A failed import leaves the data folder empty. After a killed import, the next import with files into
the same data folder first deletes the files that the killed one has stored.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from contextlib import closing, nullcontext
from copy import copy, deepcopy
from dataclasses import replace
from functools import partial
from pathlib import Path
from sqlite3 import Connection
from tempfile import TemporaryDirectory
from time import time
from typing import Final

from zmqim.base.disk.files import disk_errors
from zmqim.base.formats.words import amount
from zmqim.node.folders import DataFolder
from zmqim.ops.backup.files.restorer import FileRestorer
from zmqim.ops.backup.restoring.new_storages import NewStorages, Position
from zmqim.ops.backup.restoring.phases import uploaded_bytes
from zmqim.ops.backup.restoring.restore import (
    Addition,
    check_complete,
    move_in,
    move_in_restored,
    restoring_into,
    write_storages,
)
from zmqim.ops.backup.tenants import check_tenants
from zmqim.ops.importing import notes
from zmqim.ops.importing.options import Options
from zmqim.ops.importing.phases import Phase
from zmqim.ops.importing.records import Record
from zmqim.ops.importing.report import FaultyInput, NotAccepted, Report
from zmqim.ops.importing.scratch import open_scratch
from zmqim.ops.importing.sorter import SortedRecords
from zmqim.ops.importing.writing.channel_import import Job
from zmqim.ops.importing.writing.files import ImportedFiles
from zmqim.ops.importing.writing.history import write_history
from zmqim.ops.importing.writing.target import Target
from zmqim.ops.importing.writing.users import UserWriter
from zmqim.ops.importing.writing.written_keys import FilteredRows, WrittenKeys
from zmqim.topology import Topology
from zmqim.topology.file_settings import FOLDER_DEFAULT

_WORK: Final = ".import"
_TABLES: Final = "SELECT name FROM sqlite_master WHERE type = 'table'"
_MESSAGE_BYTES: Final = 200
"""Usual size of the rows of a message, for the estimate of the time."""
_SCRATCH_COPIES: Final = 2
"""While SQLite sorts, it has each record twice."""


def import_history(
    records: Iterable[Record],
    topology: Topology,
    data: DataFolder,
    options: Options,
    report: Report,
) -> None:
    """Write the folders of all storage nodes of the topology into the empty folder `data`, or
    nothing.

    Read `records` once, and put the counts, faults and notes into `report`. Raise `FaultyInput` if
    the report has a fault at the end, even in a dry run. Raise `NotAccepted` if a strict
    import has notes that are not accepted. A dry run never touches `data`.
    """
    if options.onto is not None:
        check_complete(options.onto.backup)
        check_tenants(options.onto.backup.main, topology)
    folder = TemporaryDirectory(prefix="zmqim-") if options.is_dry else restoring_into(data)
    with folder as place, disk_errors(Path(place)):
        scratch_path = Path(place, _WORK, "scratch.sqlite")
        scratch_path.parent.mkdir(mode=0o700)
        reapply = options.onto.review(scratch_path.with_name("reviewed")) if options.onto else None
        with open_scratch(scratch_path) as scratch:
            run = _Run(topology, Path(place), scratch, options, report, reapply)
            run.plan()
            run.records.fill(records, topology, options.accepts_retention)
            run.plan()
            run.records.sort()
            scratch.commit()
            report.disk_bytes = _SCRATCH_COPIES * scratch_path.stat().st_size
            # An import that will stop does only a dry run, to collect the writer's notes too.
            if options.is_dry or (run.lacking() and not report.fault_count):
                run.rehearse()
            elif run.needs_trial() and not run.passes_trial():
                run.rehearse()  # This fills the report, and stops as the trial did.
                raise FaultyInput("A file has changed during the import. Nothing was imported.")
            else:
                run.write(data)


class _Run:
    """The steps after the input is read and sorted. A *reason* is a kind of note (warning)."""

    def __init__(
        self,
        topology: Topology,
        place: Path,
        scratch: Connection,
        options: Options,
        report: Report,
        reapply: Addition | None,
    ) -> None:
        self.records = SortedRecords(scratch, report)
        self._topology = topology
        self._place = place
        self._scratch = scratch
        self._options = options
        self._onto = options.onto
        self._report = report
        self._reapply = reapply
        self._sources = () if options.onto is None else options.onto.backup.sources
        self._backup_bytes = sum(one.partition.size for one in self._sources)

    def plan(self) -> None:
        """Tell the estimate the sizes of the phases after the reading, as far as they are known."""
        records = self.records
        runs = 2 if self.needs_trial() and not self._options.is_dry else 1
        totals = {
            Phase.SORTING: records.count,
            Phase.BACKUP: runs * self._backup_bytes,
            Phase.FILES: runs * records.file_count,
            Phase.USERS: runs * records.user_count,
            Phase.CHANNELS: runs * records.count,
            Phase.MESSAGES: runs * records.count * _MESSAGE_BYTES,
        }
        self._report.estimate.plan(totals)

    def lacking(self) -> list[notes.Reason]:
        """Return the kinds of warnings so far that stop an import with --strict, because the
        operator has not accepted them."""
        options = self._options
        return self._report.unaccepted(options.accepted) if options.is_strict else []

    def needs_trial(self) -> bool:
        """Return True if a strict import would write outside of its data folder before it knows
        all reasons. Files go first, and some reasons show only with the messages."""
        onto = self._onto
        files = ((onto and onto.files_topology) or self._topology).files
        is_outside = files is not None and bool(files.bucket or files.has_own_folder)
        has_files = onto is not None or self.records.file_count > 0
        return self._options.is_strict and is_outside and has_files and not self._report.fault_count

    def passes_trial(self) -> bool:
        """Do a dry run that leaves no trace in the report, and return False if the import would
        stop."""
        trial, scratch = copy(self), self._scratch
        trial._report = Report(self._report.say)
        trial._report.ledger = deepcopy(self._report.ledger)
        trial._report.estimate = self._report.estimate
        tables = set(scratch.execute(_TABLES))
        with TemporaryDirectory(dir=self._place / _WORK) as place:
            trial._place = Path(place)
            try:
                trial.rehearse()
            except (FaultyInput, NotAccepted):
                has_passed = False
            else:
                has_passed = True
        for (name,) in set(scratch.execute(_TABLES)) - tables:
            scratch.execute(f"DROP TABLE {name}")
        return has_passed

    def rehearse(self) -> None:
        """Do a dry run: write the storage nodes into the temporary folder, without the real file
        store."""
        topology = self._topology
        if topology.files is not None:
            local = replace(
                topology.files, folder=FOLDER_DEFAULT, bucket="", secret_file="", secret_env=""
            )
            topology = replace(topology, files=local)
        files = ImportedFiles(
            topology, self._place, self._scratch, self._report, is_dry=True, keeps_ids=False
        )
        if self._sources:
            self._report.begin(Phase.BACKUP, self._backup_bytes)
        self._write_storages(files, ())

    def write(self, data: DataFolder) -> None:
        """Write the storage nodes and the files, and move the storage nodes into the data
        folder."""
        self._check_faults()
        topology, onto, report = self._topology, self._onto, self._report
        for_files = (onto and onto.files_topology) or topology
        reuses = onto is not None and onto.reuses_files
        sources, adds = self._sources, self.records.file_count > 0
        old_files = FileRestorer(
            for_files, data.path, report.add, reuses=reuses, say=report.say, adds_files=adds
        )
        # The old cluster's store can have objects that its backup does not list.
        files = ImportedFiles(
            for_files,
            data.path,
            self._scratch,
            report,
            is_dry=False,
            keeps_ids=not reuses,
            place=old_files,
        )
        if sources:
            uploads = 0 if reuses else uploaded_bytes(sources, for_files)
            report.begin(Phase.BACKUP, self._backup_bytes + uploads)
        with (
            old_files.restoring(sources) if sources or adds else nullcontext(),
            files.removed_on_failure(),
        ):
            self._write_storages(files, old_files.absent)
            if onto is None:
                move_in(topology, data)
            else:
                move_in_restored(onto.backup, topology, data, reuses_files=reuses)
                onto.finish()
        if count := old_files.unknown_count:
            text = (
                f"`zmqim files check --remove-unknown` deletes {amount(count, 'object')} at most."
            )
            report.note(notes.UNKNOWN_FILES, "", 0, text)

    def _write_storages(self, files: ImportedFiles, absent: Collection[str]) -> None:
        """Create the storage nodes' folders, empty or from the backup of --onto, and add the
        records."""
        if self._onto is None:
            written = WrittenKeys()
            front = partial(FilteredRows, written)
            with closing(NewStorages(self._place, self._topology, front=front)) as new:
                target = Target(new, _now_ms(), drops_messages=False, written=written)
                self._fill(target, files)
                target.finish()
        else:

            def add(new: NewStorages, start: Position) -> Position:
                # The revocations come first, so that the input brings no erased user back.
                if self._reapply is not None:
                    start = self._reapply(new, start)
                    new.flush(at_least=1)
                target = Target(new, _now_ms(), start, drops_messages=False)
                return self._fill(target, files)

            sources, progress = self._sources, self._report.add
            write_storages(sources, self._topology, self._place, progress, (), None, absent, add)

    def _fill(self, target: Target, files: ImportedFiles) -> Position:
        """Write all records, and return the new log position. Raise `FaultyInput` after a fault,
        and `NotAccepted` if a strict import must stop."""
        report = self._report
        users = UserWriter(target, report)
        job = Job(
            target,
            self.records,
            users,
            self._scratch,
            report,
            self._topology.chat,
            self._options.applies_changes,
            self._topology.behaviours.imports_remove_leavers,
        )
        write_history(job, files)
        position = target.end()
        report.disk_bytes += target.disk_bytes + files.stored_bytes
        self._check_faults()
        report.ledger.check()
        if names := ",".join([one.name for one in self.lacking()]):
            raise NotAccepted(
                "--strict has stopped the import, because it would lose content or let somebody"
                " read more. Nothing was imported.",
                hint=f"Read the notes. Correct the input, or add --accept {names}",
            )
        return position

    def _check_faults(self) -> None:
        if count := self._report.fault_count:
            raise FaultyInput(f"The input has {amount(count, 'fault')}.")


def _now_ms() -> int:
    return int(time() * 1_000)
