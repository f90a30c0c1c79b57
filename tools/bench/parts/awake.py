"""Keep the cores of a virtual machine from sleeping during a measurement.

A busy host gives a sleeping core to another machine, and may be slow to give it back.
At a low load each message wakes a core, so the measured times then describe the host. A loop
with the lowest priority on each core prevents this, as the kernel's option ``idle=poll`` does.
"""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

LOWEST_NICENESS = 19
START_SECONDS = 0.2
"""Pause between the starts of two loops. Linux lets users change a scheduling group only ten times
a second."""


@contextmanager
def cores_awake() -> Iterator[None]:
    """Run one loop on each core inside the block."""
    loops = []
    try:
        for core in sorted(os.sched_getaffinity(0)):
            words = [sys.executable, __file__, str(core), str(os.getpid())]
            loops.append(subprocess.Popen(words, start_new_session=True))
            time.sleep(START_SECONDS)
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


def _loop(core: int, parent: int) -> None:
    """Offer the core to other work again and again, until the parent has ended."""
    os.sched_setaffinity(0, {core})
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    with suppress(FileNotFoundError):  # A kernel may have no scheduling groups for sessions.
        Path("/proc/self/autogroup").write_text(str(LOWEST_NICENESS))
    while os.getppid() == parent:
        os.sched_yield()


if __name__ == "__main__":
    _loop(int(sys.argv[1]), int(sys.argv[2]))
