"""Sets the data of a storage aside, so that the storage joins as a new node and nothing is deleted.

All partitions of a storage share its journal. So a storage with a damaged journal must not use its
old node uuid again: nobody knows its votes and acknowledgements. If other voters have the data, all
files of the old node move to ``quarantine/<time>/``.

A crash between two renames must not leave a folder that starts as the old node with missing
data. Two rules prevent this:

- The folder ``quarantine/<time>.moving`` exists, durably, until after the last rename. If
  `open_node` finds such a folder, it finishes the move before it looks for NODE.
- NODE moves next to last, and the bootstrap record (the file BIRTH) last. So in a folder with NODE,
  a missing store counts as corruption and is not created again. A folder with only BIRTH is
  rejected.

Each rename is durable before the next one.
"""

from __future__ import annotations

from pathlib import Path
from typing import Final

from zmqim.base.disk.files import create_folder, disk_errors, sync_folder
from zmqim.base.disk.names import (
    BOOTSTRAP_RECORD_NAME,
    NODE_NAME,
    NOT_DATA,
    QUARANTINE_NAME,
    is_litter,
)

MOVING_SUFFIX: Final = ".moving"


def quarantine(folder: Path, moment: str) -> Path:
    """Move the data in `folder` to ``quarantine/<moment>``, durably, and return its new place. If
    that name is taken, append a number.

    The caller has the lock of the folder and has closed the stores. After a crash, a second call
    finishes the move.
    """
    finished = finish_quarantine(folder)
    if finished is not None and not _names_of_data(folder):
        return finished
    above = folder / QUARANTINE_NAME
    name, count = moment, 1
    while (above / name).exists():
        count += 1
        name = f"{moment}-{count}"
    create_folder(above / (name + MOVING_SUFFIX))
    finished = finish_quarantine(folder)
    assert finished is not None
    return finished


def set_store_aside(path: Path) -> Path:
    """Rename the rows, a segment or a generation of the journal to ``<name>.aside<number>``,
    durably, and return the new path.

    The storage keeps its node uuid, because the log and the other voters still have this data.
    """
    with disk_errors(path):
        count = 1
        while (aside := path.with_name(f"{path.name}.aside{count}")).exists():
            count += 1
        path.rename(aside)
        sync_folder(path.parent)
    return aside


def holds_quarantine(folder: Path) -> bool:
    """Return True if earlier data of this storage is in quarantine."""
    return (folder / QUARANTINE_NAME).is_dir()


def finish_quarantine(folder: Path) -> Path | None:
    """Finish an interrupted move to the quarantine, and return the new place of the data.

    Return None if no move was interrupted.
    """
    finished = None
    for moving in sorted((folder / QUARANTINE_NAME).glob("[!.]*" + MOVING_SUFFIX)):
        with disk_errors(moving):
            for name in _names_of_data(folder):
                (folder / name).rename(moving / name)
                sync_folder(moving)
                sync_folder(folder)
            finished = moving.with_name(moving.name.removesuffix(MOVING_SUFFIX))
            moving.rename(finished)
            sync_folder(finished.parent)
    return finished


def _names_of_data(folder: Path) -> list[str]:
    """Return the names of the files and folders to move, in the order of moving."""
    last = (NODE_NAME, BOOTSTRAP_RECORD_NAME)
    with disk_errors(folder):
        found = {entry.name for entry in folder.iterdir() if not is_litter(entry.name)} - NOT_DATA
    return [*sorted(found.difference(last)), *[name for name in last if name in found]]
