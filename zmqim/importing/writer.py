"""The steps of an import: sort the records, and write the new cluster."""

from __future__ import annotations

from collections.abc import Iterable

from zmqim.importing.options import Options
from zmqim.importing.records import Record
from zmqim.importing.report import Report
from zmqim.node.folders import DataFolder
from zmqim.topology import Topology


def import_history(
    records: Iterable[Record],
    topology: Topology,
    data: DataFolder,
    options: Options,
    report: Report,
) -> None:
    """Write the folders of all storages of the topology into the empty folder `data`, or nothing.

    Read `records` once, and put the counts, faults and notes into `report`. Raise `FaultyInput` if
    the report has a fault at the end, also in a dry run. A dry run never touches `data`.
    """
    raise NotImplementedError
