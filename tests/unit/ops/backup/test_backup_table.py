"""The table `[backup]` of the topology."""

import pytest

from zmqim.errors import TopologyError
from zmqim.node.changes.process_changes import host_changes
from zmqim.topology import read_learned, shipped
from zmqim.topology.backup_settings import BackupSettings

PLAIN = shipped("quickstart.toml").read_text()


def with_table(lines):
    return read_learned(f"{PLAIN}\n[backup]\n{lines}\n")


def test_the_table_needs_only_a_folder_and_restarts_no_process():
    topology = with_table('folder = "/backups/"\nat = "4:05"')
    assert topology.backup == BackupSettings("/backups", "04:05", 7, False, 14, ())
    assert host_changes(read_learned(PLAIN), topology, "") == ((), (), ())


@pytest.mark.parametrize(
    ("lines", "key"),
    [
        ("keep = 1", "backup"),
        ('folder = "backups"', "backup.folder"),
        ('folder = "/"', "backup.folder"),
        ('folder = "/b"\nat = "24:00"', "backup.at"),
        ('folder = "/b"\nkeep = 0', "backup.keep"),
        ('folder = "/b"\nsend_minutes = 5', "backup.send_minutes"),
        ('folder = "/b"\nrestic = true\nrestic_days = 0\nsend_minutes = 5', "backup.send_minutes"),
        ('folder = "/b"\nsite_files = [1]', "backup.site_files"),
        ('folder = "/b"\nsite_files = ["/etc/../b"]', "backup.site_files"),
        ('folder = "/var/b"\nsite_files = ["/var"]', "backup.site_files"),
    ],
)
def test_a_wrong_value_is_refused_with_its_key(lines, key):
    with pytest.raises(TopologyError) as refused:
        with_table(lines)
    assert [fault[1] for fault in refused.value.faults] == [key]
