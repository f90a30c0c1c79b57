"""Runs `zmqim backup follow` beside a cluster, and waits until its archive has a moment."""

from __future__ import annotations

import json
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from helpers.real.running_cluster import RunningCluster, wait_for, zmqim


@contextmanager
def following(cluster: RunningCluster, folder: Path) -> Iterator[subprocess.Popen[str]]:
    """Run `zmqim backup follow` with a new file each second."""
    words = ["backup", "follow", str(folder), "--every", "1", "--json", "--data", str(cluster.data)]
    command = [sys.executable, "-P", "-m", "zmqim.cli", *words]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def moment() -> str:
    """Return a moment after everything that happened before, and before everything that happens
    from now on."""
    time.sleep(0.01)
    now = datetime.now(UTC).isoformat()
    time.sleep(0.01)
    return now


def wait_until(folder: Path, at: str) -> None:
    """Wait until the moment can be restored."""

    def is_archived() -> bool:
        found = backup("list", folder) if list(folder.glob("*.json")) else []
        untils = [datetime.fromisoformat(one["until"]) for one in found if one["until"]]
        return any(until >= datetime.fromisoformat(at) for until in untils)

    wait_for(is_archived, 60, f"an archive up to {at}")


def backup(*words: str | Path, code: int = 0) -> Any:
    """Run `zmqim backup` with --json, and return its answer."""
    done = zmqim("backup", *map(str, words), "--json")
    assert done.returncode == code, (done.stdout, done.stderr)
    return json.loads(done.stdout) if done.stdout else done.stderr
