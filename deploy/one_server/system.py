"""Runs programs and writes files on the server."""

from __future__ import annotations

import os
import secrets
import shutil
import subprocess
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Final

SOURCE: Final = Path(__file__).resolve().parents[2]
"""The clone of zmqim that has this script."""

Words = list[str | Path]
Variables = Mapping[str, str]


class Failure(Exception):
    """Ends the script. The text says what is wrong, and what to do."""


def run(
    *words: str | Path,
    variables: Variables | None = None,
    captures: bool = False,
    is_quiet: bool = False,
    checks: bool = True,
    text: str = "",
    folder: Path | None = None,
    seconds_max: float | None = None,
) -> subprocess.CompletedProcess[str]:
    """Run a program, with `text` as its input.

    `captures` keeps its output from the terminal, and `is_quiet` also its errors. Secrets belong in
    `variables`, because every user of the machine can read `words`.
    """
    return subprocess.run(
        [str(word) for word in words],
        env={**os.environ, **(variables or {})},
        cwd=folder if folder and folder.is_dir() else "/",
        input=text,
        stdout=subprocess.PIPE if captures or is_quiet else None,
        stderr=subprocess.PIPE if is_quiet else None,
        encoding="utf-8",
        errors="surrogateescape",
        check=checks,
        timeout=seconds_max,
    )


def works(*words: str | Path) -> bool:
    """Return True if the program exists, and ends with exit code 0."""
    return bool(shutil.which(words[0])) and not run(*words, is_quiet=True, checks=False).returncode


def install_packages(*names: str) -> None:
    """Install packages of the system."""
    run("apt-get", "update", "-qq")
    run("apt-get", "install", "-y", *names)


def new_name() -> str:
    """Return a name with the time, which no earlier run has used."""
    return time.strftime("%Y%m%d-%H%M%S-", time.gmtime()) + secrets.token_hex(2)


def text_of(path: Path) -> str:
    """Return the exact text of a file, or an empty text if the file is missing."""
    try:
        return path.read_bytes().decode(errors="surrogateescape")
    except FileNotFoundError:
        return ""


def write(path: Path, text: str, mode: int = 0o644, owner: tuple[int, int] = (-1, -1)) -> None:
    """Replace a file in one step, so that a full disk or a power cut leaves the old text."""
    path = path.resolve()
    path.parent.mkdir(parents=True, exist_ok=True)
    new = path.with_name(f".{path.name}.new")
    try:
        with open(new, "wb", opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
            os.fchown(file.fileno(), *owner)
            os.fchmod(file.fileno(), mode)
            file.write(text.encode(errors="surrogateescape"))
            file.flush()
            os.fsync(file.fileno())
        new.replace(path)
    finally:
        new.unlink(missing_ok=True)
    folder = os.open(path.parent, os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)


def rewrite(path: Path, text: str) -> None:
    """Give a file another text. The file keeps its owner and mode."""
    if not path.exists():
        write(path, text)
    elif text != text_of(path):
        facts = path.stat()
        write(path, text, facts.st_mode & 0o777, (facts.st_uid, facts.st_gid))


def copy(source: Path, target: Path) -> None:
    """Copy a file with its owner and mode."""
    facts = source.stat()
    write(target, text_of(source), facts.st_mode & 0o777, (facts.st_uid, facts.st_gid))


def move_content(source: Path, target: Path) -> None:
    """Move all that a folder has. The folder itself stays, because it may be a mounted disk."""
    # One `mv` keeps the hard links among its files, also on the way to another disk.
    if paths := [one for one in source.iterdir() if one.name != "lost+found"]:
        run("mv", "-t", target, *paths)
