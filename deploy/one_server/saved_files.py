"""Copies of the files that a task changes, with which the task can be undone."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from one_server.system import copy, text_of


def save_files(files: Sequence[Path], folder: Path) -> None:
    """Copy the files that exist into a folder that only root can read."""
    folder.mkdir(mode=0o700, exist_ok=True)
    for file in filter(Path.exists, files):
        copy(file, _copy_of(file, folder))


def put_back(files: Sequence[Path], folder: Path) -> None:
    """Give the files their saved texts, and remove those that did not exist."""
    for file in files:
        saved = _copy_of(file, folder)
        if not saved.exists():
            file.unlink(missing_ok=True)
        elif not file.exists() or text_of(file) != text_of(saved):
            copy(saved, file)


@contextmanager
def undone_on_failure(files: Sequence[Path]) -> Iterator[None]:
    """Put the files back if the block fails or is interrupted."""
    with tempfile.TemporaryDirectory() as folder:
        save_files(files, Path(folder))
        try:
            yield
        except BaseException:
            put_back(files, Path(folder))
            raise


def _copy_of(file: Path, folder: Path) -> Path:
    return folder / file.relative_to("/")
