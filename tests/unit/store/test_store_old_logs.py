"""An old log of LevelDB stays open until LevelDB has removed it, and no longer."""

from __future__ import annotations

import os
import threading
from contextlib import closing, suppress
from pathlib import Path

import pytest

from zmqim.store.interface import Extent, JournalBatch
from zmqim.store.journal import open_journal
from zmqim.store.old_logs import LOG_BYTES_MIN
from zmqim.store.write_back import WriteBack


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """A folder with a small old log, a large old log, and the newest log."""
    for number, size in ((5, LOG_BYTES_MIN - 1), (999_999, LOG_BYTES_MIN), (10**6, LOG_BYTES_MIN)):
        with (tmp_path / f"{number:06d}.log").open("wb") as log:
            log.truncate(size)
    return tmp_path


def open_in(folder: Path) -> list[str]:
    """Return the names of this process's open files in the folder."""
    for thread in threading.enumerate():
        if thread.name == "old log":
            thread.join()
    paths = []
    for link in Path("/proc/self/fd").iterdir():
        with suppress(FileNotFoundError):
            paths.append(Path(os.readlink(link)))
    return [path.name for path in paths if path.parent == folder]


def test_a_large_old_log_stays_open_until_it_is_removed(folder: Path) -> None:
    write_back = WriteBack(folder)
    for changed in (1, 2):
        os.utime(folder, (0, changed))
        write_back.advance()
        assert open_in(folder) == ["999999.log"]
    (folder / "999999.log").unlink()
    write_back.advance()
    assert open_in(folder) == []


def test_a_closed_folder_has_no_open_log(folder: Path) -> None:
    write_back = WriteBack(folder)
    write_back.advance()
    write_back.close()
    assert open_in(folder) == []


def test_the_journal_also_closes_the_old_log_of_an_older_generation(tmp_path: Path) -> None:
    with closing(open_journal(tmp_path, create=True, generation_bytes=1)) as journal:
        journal.write(JournalBatch(entries={0: [b"entry"]}, extents={0: Extent(1, 1)}))
        older = max(one for one in tmp_path.glob("g??????") if one.is_dir())
        old_log = older / "000000.log"
        old_log.write_bytes(bytes(LOG_BYTES_MIN))
        journal.write_back()
        journal.write(JournalBatch(entries={0: [b"entry"]}, extents={0: Extent(1, 2)}))
        assert old_log.name in open_in(older)
        old_log.unlink()
        journal.write_back()
        assert f"{old_log.name} (deleted)" not in open_in(older)
