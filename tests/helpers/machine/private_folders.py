"""Lets the user of a service run the zmqim of the tests, which may be in a private home folder."""

import sys
from collections import defaultdict
from pathlib import Path
from shlex import quote
from stat import S_IXOTH

from helpers.repository import ROOT


def script_that_shows_zmqim() -> str:
    """Return a shell script that covers each private folder above the repository and its Python
    with a public one that has only these. Run it in a mount namespace of its own."""
    hidden = defaultdict(list)
    for path in sorted({ROOT, Path(sys.prefix), Path(sys.base_prefix)}):
        if private := [one for one in path.parents if not one.stat().st_mode & S_IXOTH]:
            hidden[private[-1]].append(path)
    return "".join(_cover(folder, paths) for folder, paths in hidden.items())


def _cover(folder: Path, paths: list[Path]) -> str:
    # The shell's current folder still leads to what the new mount hides.
    top = quote(str(folder))
    lines = ["umask 022", f"cd {top}", f"mount -t tmpfs -o mode=755 tmpfs {top}"]
    for path in paths:
        source, target = quote(f"./{path.relative_to(folder)}"), quote(str(path))
        lines += [f"mkdir -p {target}", f"mount --no-canonicalize --rbind {source} {target}"]
    return f"({' && '.join(lines)})\n"
