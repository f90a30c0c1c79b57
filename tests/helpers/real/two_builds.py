"""Two builds of zmqim for tests of an upgrade: a release, and the present source.

`Installed` is a folder on PYTHONPATH that has one of them. `install` exchanges the builds in place,
as a package manager does: processes that run go on with their old code, and a restarted process
gets the new one.
"""

from __future__ import annotations

import compileall
import fcntl
import os
import shutil
import subprocess
from pathlib import Path

import pytest
from helpers.repository import ROOT

from zmqim import releases

RELEASES = {one.name: one.commit for one in releases.RELEASES if one.commit}
"""The commit of each published release."""
NO_HISTORY = "cannot run in a shallow clone or a source archive"
PACKAGE = "zmqim"
PARTS = (PACKAGE, "topology")
"""The folders that a build needs. `topology` has the files to which zmqim/topologies links."""


class NoHistory(Exception):
    """The source has no history with the wanted commit."""


def export(release: str, folder: Path) -> Path:
    """Write the source of a release or a commit into a new folder, and return the folder."""
    is_clone = (ROOT / ".git").exists() and shutil.which("git") is not None
    commit = RELEASES.get(release, release)
    if not is_clone or _git("cat-file", "-e", commit).returncode != 0:
        raise NoHistory(f"the test with zmqim {release} {NO_HISTORY}: git fetch --unshallow")
    folder.mkdir()
    archive = folder / "source.tar"
    done = _git("archive", f"--output={archive}", commit, *PARTS)
    assert done.returncode == 0, done.stderr
    subprocess.run(["tar", "-xf", archive, "-C", folder], check=True)
    archive.unlink()
    compileall.compile_dir(folder / PACKAGE, quiet=1)  # Or each of its processes compiles it all.
    return folder


def shared_export(release: str, folders: pytest.TempPathFactory) -> Path:
    """Return the source of a release in a folder with its name. All tests of this run share it, so
    none may change its code. Skip the test if there is no history."""
    own = folders.getbasetemp()
    folder = (own.parent if "PYTEST_XDIST_WORKER" in os.environ else own) / release
    with folder.with_name(f"{release}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not folder.exists():
            try:
                export(release, folders.mktemp("export") / "source").rename(folder)
            except NoHistory as reason:
                pytest.skip(str(reason))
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
