"""Builds the folder in which the tests of a release meet a later source."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path
from typing import Final

from tools.released_tests.moved_names import Renames, follow_moves

ROOT: Final = Path(__file__).parents[2]
PRODUCT: Final = ("zmqim", "javascript")
"""The folders that come from the later source. All others come from the release, so its examples,
topologies and pages of the manual are tested too."""
RIGS: Final = "tests/helpers/cores"
"""The helpers that build the cores of a server without processes. They depend on internals."""
RENAMES: Final = "tests/released_names.toml"
_SIMULATOR: Final = "tools/simulator"
"""It runs the cores of the later source, so it comes from that source too."""
_MOVED_PATHS: Final = {
    "tests/clients/markdown/test_markdown.py": {"zmqim/pages": "javascript/src"},
    "tests/clients/markdown/checks.js": {"import fc from": "import * as fc from"},  # fast-check 5
}
"""By test file: the folders that it copies and the names that it imports, as they are now."""
_GIT_PACKAGE: Final = "package.json"
"""The part of the product that lets npm install the client from git."""
_SCHEMAS: Final = "tests/helpers/schemas"
_RECORDS: Final = ("tests/data/surface/{}.*", "tests/data/topologies/{}/*")
_INSTALLED: Final = (".venv", "tests/clients/node_modules")
_BUNDLED: Final = "javascript/node_modules"
"""A copy and no link, because the paths of the libraries change the size of a bundle."""
_NOT_COPIED: Final = shutil.ignore_patterns("node_modules", "__pycache__")


def export(commit: str, folder: Path) -> Path:
    """Write the files of a commit into a new folder, and return the folder."""
    folder.mkdir(parents=True)
    archive = subprocess.run(
        ["git", "-C", ROOT, "archive", commit], capture_output=True, check=False
    )
    if archive.returncode:
        raise SystemExit(
            f"Cannot read the commit {commit}: {archive.stderr.decode().strip()}\n"
            "In a shallow clone, first run `git fetch --unshallow`."
        )
    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    return folder


def prepare(release: Path, source: Path) -> None:
    """Replace the product in the folder of a release with the product of `source`."""
    for name in PRODUCT:
        shutil.rmtree(release / name)
        _copy(source, release, [name])
    if (source / _GIT_PACKAGE).exists():
        shutil.copy(source / _GIT_PACKAGE, release)
    for name in _INSTALLED:
        (release / name).symlink_to(ROOT / name)
    shutil.copytree(ROOT / _BUNDLED, release / _BUNDLED, symlinks=True)
    files = [path for name in ("tests", "tools") for path in (release / name).rglob("*.py")]
    follow_moves(source, files, Renames.read(source / RENAMES))
    if (source / _SIMULATOR).exists():
        _copy(source, release, [_SIMULATOR])
    for name, moves in _MOVED_PATHS.items():
        for old, new in moves.items() if (release / name).exists() else ():
            if (release / new).is_dir() or old.startswith("import "):
                (release / name).write_text((release / name).read_text().replace(old, new))


def add_records(release: Path, name: str, commit: str) -> None:
    """Give the tests of a release the records and the commit of that release itself.

    Some tests go through all releases before the newest one. With a later source, these include
    the tests' own release, which was recorded only after its commit.
    """
    for pattern in _RECORDS:
        for path in ROOT.glob(pattern.format(name)):
            copy = release / path.relative_to(ROOT)
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(path, copy)
    # A repository of its own only borrows the objects, so no test can change our repository.
    objects = _git(ROOT, "rev-parse", "--path-format=absolute", "--git-path", "objects")
    _git(release, "init", "--quiet")
    (release / ".git/objects/info/alternates").write_text(objects)
    _git(release, "update-ref", f"refs/tags/{name}", commit)


def take_later_rigs(release: Path, source: Path) -> None:
    """Give the tests of a release the rigs of `source`. The tests' expectations stay."""
    # The rigs import the package that notes their answers.
    _copy(source, release, [RIGS, *(one for one in [_SCHEMAS] if (source / one).exists())])


def _git(folder: Path, *words: str) -> str:
    return subprocess.check_output(["git", "-C", folder, *words], text=True)


def _copy(source: Path, target: Path, names: Iterable[str]) -> None:
    for name in names:
        shutil.copytree(source / name, target / name, ignore=_NOT_COPIED, dirs_exist_ok=True)
