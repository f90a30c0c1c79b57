"""Two builds of zmqim for tests of an upgrade: one from the history, and the present source.

`Installed` is a folder on PYTHONPATH that has one of them. `install` exchanges the builds in place,
as a package manager does: processes that run go on with their old code, and a restarted process
gets the new one.
"""

from __future__ import annotations

import compileall
import os
import shutil
import subprocess
from functools import cache
from pathlib import Path

from helpers.repository import ROOT

PACKAGE = "zmqim"
PARTS = (PACKAGE, "topology")
"""The folders that a build needs. `topology` has the files to which zmqim/topologies links."""


class NoHistory(Exception):
    """The commits before the present one are not here."""


@cache
def commit_before() -> str:
    """Return the newest commit whose package differs from the present source. Raise NoHistory if
    there is none."""
    if shutil.which("git") is None:
        raise NoHistory("needs git: apt-get install git")
    found = _git("rev-parse", "--show-toplevel")
    if found.stdout.strip() != str(ROOT.resolve()):
        raise NoHistory(f"needs a clone of the repository: git clone ({found.stderr.strip()})")
    for commit in ("HEAD", *_git("log", "-3", "--format=%H~", "--", PACKAGE).stdout.split()):
        if _git("rev-parse", "--verify", "--quiet", f"{commit}^{{commit}}").returncode != 0:
            break
        if _git("diff", "--quiet", commit, "--", PACKAGE).returncode != 0:
            return _git("rev-parse", commit).stdout.strip()
    raise NoHistory("needs the commit before: git fetch --unshallow")


def export(commit: str, folder: Path) -> Path:
    """Write the source of a commit into a new folder, and return the folder."""
    folder.mkdir()
    archive = folder / "source.tar"
    done = _git("archive", f"--output={archive}", commit, *PARTS)
    if done.returncode != 0:
        raise NoHistory(f"needs commit {commit}: git fetch --unshallow ({done.stderr.strip()})")
    subprocess.run(["tar", "-xf", archive, "-C", folder], check=True)
    archive.unlink()
    compileall.compile_dir(folder / PACKAGE, quiet=1)  # Or each of its processes compiles it all.
    return folder


class Installed:
    """A folder that has one build at a time."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        folder.mkdir()

    def install(self, build: Path) -> None:
        """Replace the installed build."""
        link = self.folder / "next"
        link.symlink_to(build / PACKAGE)
        os.replace(link, self.folder / PACKAGE)


def _git(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["git", "-C", str(ROOT), *words], capture_output=True, text=True, check=False
    )
