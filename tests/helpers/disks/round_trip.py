"""Exports a cluster in memory, and imports the lines into the next one."""

from __future__ import annotations

import json
from shutil import copytree

from helpers.disks.old_cluster import (
    ALL,
    OLD_PARTITIONS,
    ROWS,
    NewCluster,
    OldCluster,
    write_backup,
)

from zmqim.node.folders import DataFolder
from zmqim.ops.backup.folder import FILES, backup_set
from zmqim.ops.exporting.export import LINES_NAME, export_history
from zmqim.ops.importing.options import Options
from zmqim.ops.importing.readers.choices import Choices
from zmqim.ops.importing.readers.inputs import Inputs
from zmqim.ops.importing.report import Report, Steps
from zmqim.ops.importing.writer import import_history
from zmqim.storage.disk.interface import END_OF_KEYS
from zmqim.storage.stores import open_stores
from zmqim.topology import parse
from zmqim.topology.file_settings import FOLDER_DEFAULT

TOPOLOGY_TEXT = f"""
cluster = "imported"
partitions = {OLD_PARTITIONS}
[limits]
reserve_file_bytes = 1_048_576
[chat]
threads = true
[files]
[[gateway]]
name = "gateway-1"
listeners = ["http://127.0.0.1:5001"]
[[router]]
name = "router-1"
[[storage]]
name = "storage-1"
"""


def backed_up(cluster, folder, where=ROWS):
    """Write a backup of an `OldCluster` into `folder`/backup, and return this folder."""
    write_backup(folder / "backup", cluster.save(folder / "backup", *ALL, where=where))
    return folder / "backup"


def exported(backup, folder, now_ms, version=1):
    """Export a backup into `folder`, and return the file with the lines."""
    steps = Steps(lambda text: None)
    summary = export_history(backup_set([backup]), folder, now_ms, steps, version)
    assert summary.flaws == []
    return folder / LINES_NAME


def imported(lines, folder):
    """Import a file, and return a backup of the new cluster, and the report."""
    topology, report, data = parse(TOPOLOGY_TEXT, "t.toml"), Report(), folder / "data"
    records = Inputs(Choices(), report).records([lines])
    import_history(records, topology, DataFolder(data), Options(), report)
    stores = open_stores(data / "storage-1", topology)
    cluster = OldCluster()
    cluster.states = NewCluster(list(stores.rows.scan(b"", END_OF_KEYS)), OLD_PARTITIONS).states
    stores.close()
    backup = backed_up(cluster, folder)
    for objects in (data / FOLDER_DEFAULT).glob("**/??/"):
        copytree(objects, backup / FILES / objects.name)
    return backup, report


def lines_in(path, kind):
    """Return the lines of one kind."""
    found = [json.loads(line) for line in path.read_bytes().splitlines()]
    return [one for one in found if one["kind"] == kind]
