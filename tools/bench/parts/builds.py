"""The builds of zmqim that a tool measures. A build is a folder with the package `zmqim`."""

from __future__ import annotations

import os
import platform
import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import zmqim
from tools.bench.parts.command_line import Arguments, path_of, say
from zmqim.base.formats.words import amount
from zmqim.errors import ZmqimError

THIS, OTHER = "this build", "other build"
THIS_BUILD = Path(zmqim.__file__).parents[1]
ZMQIM = (sys.executable, "-P", "-m", "zmqim.cli")
COMMAND_SECONDS_MAX = 300
"""Maximum time for one command of a build. When reached: the tool fails."""


def build_of(arguments: Arguments, option: str) -> Path:
    """Return the build that an option names. Raise UsageError if the folder has none."""
    return path_of(arguments, option, "zmqim/cli.py")


def versions_of(builds: dict[str, Path]) -> dict[str, str]:
    """Print and return the version of each build."""
    versions = {}
    for name, build in builds.items():
        with naming(name):
            versions[name] = output_of(build, "--version")
        say(f"{name}: {versions[name]} in {build}")
    if len({"compiled" in version for version in versions.values()}) > 1:
        say("Warning: only one build is compiled. The compiled build of a clone is `.compiled`.")
    return versions


def label_of(versions: dict[str, str], build: str) -> str:
    """Return the name of a build for readers, for example `zmqim 0.3.0`."""
    number = re.search(r"\d[\w.]+", versions.get(build, ""))
    is_unique = len(set(versions.values())) == len(versions)
    return f"zmqim {number[0]}" if number and is_unique else build


def output_of(build: Path, *words: str) -> str:
    """Return the output of a build's command `zmqim`. Raise ZmqimError if the command fails."""
    done = subprocess.run(
        [*ZMQIM, *words],
        env=os.environ | {"PYTHONPATH": str(build)},
        capture_output=True,
        text=True,
        timeout=COMMAND_SECONDS_MAX,
        check=False,
    )
    if done.returncode:
        raise ZmqimError(f"`zmqim {' '.join(words)}` failed:\n{done.stderr.rstrip()}")
    return done.stdout.strip()


@contextmanager
def naming(build: str) -> Iterator[None]:
    """Put the name of a build in front of the text of a ZmqimError."""
    try:
        yield
    except ZmqimError as error:
        raise ZmqimError(f"{build}: {error}") from error


def machine_text() -> str:
    """Return the cores and the processor of this machine."""
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    cores = amount(len(os.sched_getaffinity(0)), "core")
    return f"{cores}, {model[1] if model else platform.machine()}"
