"""Reads the LevelDB folders of a stopped storage without changing them.

LevelDB writes to a folder when it opens it. So the folder is opened at another place, its *twin*,
which has links to the tables and copies of the other files. LevelDB never changes a table in use.
If it deletes a table there, only the link is gone.

An unfinished table gets no link. LevelDB may give its number to a new table, and would then write
through the link.

The copies have the content of messages, which may be deleted later. So a small process removes the
copies even if the command is killed.
"""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from zmqim.base.disk.files import disk_errors
from zmqim.base.disk.names import is_litter
from zmqim.errors import DamagedData
from zmqim.storage.disk.leveldb.manifest import tables_in_use
from zmqim.storage.disk.leveldb.tables import TableBlock, empty_block
from zmqim.storage.disk.stopped.entries import permission_errors

_NOT_COPIED: Final = frozenset({"LOCK", "LOG", "LOG.old"})
_SUFFIXES_NOT_COPIED: Final = frozenset({".ldb", ".lock"})
_REMOVE_AFTER_INPUT: Final = 'trap "" HUP INT TERM; read -r line; rm -rf -- "$1"'


class Twin:
    """A copy of a stopped storage's folder, which may be opened and changed."""

    def __init__(self, folder: Path, path: Path) -> None:
        self._folder = folder
        self.path = path

    def part(self, name: str) -> Twin:
        """Return the twin of a sub-folder."""
        return Twin(self._folder / name, self.path / name)

    def original(self, text: str) -> str:
        """Return `text` with the paths of the original folder in place of the paths of the twin."""
        return text.replace(str(self.path.parent), str(self._folder.parent))

    def error(self, fault: DamagedData) -> DamagedData:
        """Return the same error for the original file instead of the file in the twin."""
        what, path = self.original(fault.what), self.original(fault.path)
        return type(fault)(what, path=path, hint=self.original(fault.hint))

    def leave_out(self, table: Path, block: TableBlock) -> None:
        """Replace a damaged block of a table by a block without rows.

        With the damaged block, LevelDB could not read the rows of other tables either, where their
        keys are near those of the block.
        """
        copy = table.with_suffix(".copy")
        with disk_errors(copy):
            shutil.copyfile(table, copy)
            with copy.open("r+b") as file:
                file.seek(block.offset)
                file.write(empty_block(block.size))
            copy.replace(table)


@contextmanager
def twin_of(folder: Path) -> Iterator[Twin]:
    """Make a twin of `folder`, and remove the twin at the end of the `with` block.

    The caller has the lock of the storage, so nobody changes the folder meanwhile.
    """
    with TemporaryDirectory(prefix="zmqim-") as temporary, _start_remover(temporary):
        path = Path(temporary) / folder.name
        with disk_errors(path), permission_errors():
            _link(folder.absolute(), path)
        yield Twin(folder, path)


def _start_remover(folder: str) -> subprocess.Popen[bytes]:
    """Start a process that removes `folder` when its input ends, at the latest with our process."""
    return subprocess.Popen(
        ["/bin/sh", "-c", _REMOVE_AFTER_INPUT, "zmqim", folder],
        stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        start_new_session=True,  # A signal for our whole process group must not reach it.
    )


def _link(folder: Path, path: Path) -> None:
    """Build the twin of `folder` at `path`: link the tables in use, and copy the other files."""
    path.mkdir()
    for entry in sorted(one for one in folder.iterdir() if not is_litter(one.name)):
        if entry.is_dir():
            _link(entry, path / entry.name)
        elif entry.name not in _NOT_COPIED and entry.suffix not in _SUFFIXES_NOT_COPIED:
            shutil.copyfile(entry, path / entry.name)
    for table in tables_in_use(folder):
        (path / table.name).symlink_to(table)
