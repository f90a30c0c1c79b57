"""Writes to a new LevelDB folder, and ends as by `kill -9` while the folder has two logs.

    python tests/helpers/disks/killed_level_folder.py FOLDER

The process prints the number of batches that it wrote.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from pathlib import Path
from random import Random

from zmqim.limits import MB
from zmqim.store.leveldb.database import LevelFolder, LevelOptions, create_level_folder

OPTIONS = LevelOptions(write_buffer_bytes=65_536, bloom_bits=10, cache_bytes=MB, open_files_max=100)
KEYS = 4_000
BATCH = 10


def batches(seed: int = 0) -> Iterator[list[tuple[bytes, bytes | None]]]:
    """Yield batches without end. Their keys are spread over the whole range, so that
    LevelDB has to merge tables."""
    random = Random(seed)
    number = 0
    while True:
        number += 1
        yield [
            (key_of(random.randrange(KEYS)), b"%d-%d-" % (seed, number) + b"v" * 90)
            for _ in range(BATCH)
        ]


def key_of(number: int) -> bytes:
    return b"key-%05d" % number


def write_until_killed(path: Path) -> None:
    create_level_folder(path, OPTIONS)
    folder = LevelFolder(path, OPTIONS)
    has_two_logs = False
    for number, rows in enumerate(batches(), start=1):
        folder.write(rows)
        if has_two_logs:
            print(number, flush=True)
            os._exit(0)
        logs = [name for name in os.listdir(path) if name.endswith(".log")]
        has_two_logs = number > 1_000 and len(logs) > 1


if __name__ == "__main__":
    write_until_killed(Path(sys.argv[1]))
