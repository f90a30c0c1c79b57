"""A closed folder's manifest lists the same tables as LevelDB does while the folder is open."""

from __future__ import annotations

import tracemalloc
from pathlib import Path
from random import Random

import pytest
from helpers.disks.store_damage import add_unfinished_table, tables
from helpers.real.running_cluster import wait_for

from zmqim.limits import KB, MB
from zmqim.storage.disk.leveldb.database import LevelFolder, LevelOptions, create_level_folder
from zmqim.storage.disk.leveldb.log_records import FULL, HEADER
from zmqim.storage.disk.leveldb.logs import check_logs
from zmqim.storage.disk.leveldb.manifest import read_manifest, tables_in_use

OPTIONS = LevelOptions(
    write_buffer_bytes=64 * KB, bloom_bits=10, cache_bytes=MB, open_files_max=100
)


@pytest.mark.parametrize("is_ordered", [True, False])
def test_the_tables_in_use_are_known_after_compactions(tmp_path: Path, is_ordered: bool) -> None:
    """LevelDB merges tables whose keys overlap, and replaces them. The keys have any bytes."""
    path, random = tmp_path / "db", Random(1)
    create_level_folder(path, OPTIONS)
    folder = LevelFolder(path, OPTIONS)
    keys = [random.randbytes(12) for _ in range(4_000)]
    if is_ordered:
        keys.sort()
    for first in range(0, len(keys), 100):
        folder.write([(key, key * 30) for key in keys[first : first + 100]])
    folder.begin_compaction()
    wait_for(lambda: not folder.is_compacting, 60, "the compaction has ended")
    listed = sorted(folder.tables())
    folder.close()
    assert listed == tables(path) != []
    add_unfinished_table(path)
    assert tables_in_use(path) == listed
    manifest = read_manifest(path)
    assert manifest is not None
    assert manifest.tables == {int(table.stem) for table in listed}


def test_the_check_before_opening_keeps_only_the_end_of_a_long_manifest(tmp_path: Path) -> None:
    path = tmp_path / "db"
    create_level_folder(path, OPTIONS)
    (manifest,) = path.glob("MANIFEST-*")
    record = bytes([3, 1] * 59 + [3, 0x80, 1])  # Only numbers of files. 256 records fill a block.
    manifest.write_bytes((HEADER.pack(0, len(record), FULL) + record) * 4_096)
    tracemalloc.start()
    try:
        check_logs(path)
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak < manifest.stat().st_size // 4
