"""Damages the files of a store, and runs code in another process."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path


def flip_byte(path: Path, offset: int, mask: int = 1) -> None:
    """Change the bits of `mask` in the byte at `offset` (from the end if negative)."""
    content = bytearray(path.read_bytes())
    content[offset] ^= mask
    path.write_bytes(content)


def cut(path: Path, size: int) -> None:
    """Keep only the first `size` bytes."""
    with open(path, "r+b") as file:
        file.truncate(size)


def newest_log(folder: Path) -> Path:
    """Return the write-ahead log that LevelDB uses now."""
    return max(folder.glob("*.log"))


def tables(folder: Path) -> list[Path]:
    """Return LevelDB's table files, oldest first."""
    return sorted(folder.glob("*.ldb"))


def add_unfinished_table(folder: Path) -> None:
    """Add the first half of a table, as if LevelDB were writing this table."""
    whole = tables(folder)[0].read_bytes()
    (folder / "999999.ldb").write_bytes(whole[: len(whole) // 2])


def in_another_process(code: str, *arguments: object) -> str:
    """Run the code in another Python process, and return its output."""
    done = subprocess.run(
        [sys.executable, "-c", code, *map(str, arguments)],
        capture_output=True,
        text=True,
        timeout=200,
        check=True,
    )
    return done.stdout.strip()
