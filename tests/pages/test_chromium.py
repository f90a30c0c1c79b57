"""The driver of Chromium: a wait survives when the page loads again, and no browser is left."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

import pytest
from helpers.real.chromium import Chromium, NavigationError
from helpers.real.running_cluster import RunningCluster, wait_for
from helpers.repository import TESTS

pytestmark = pytest.mark.needs_chromium

# The promise never ends, so the new page always arrives while the expression runs. The window
# keeps the promise from the garbage collector.
RELOAD = "(window.kept = new Promise(() => location.reload()))"
KILLED = """
import os, pathlib, signal, sys
from helpers.real.chromium import Chromium

print(Chromium(pathlib.Path(sys.argv[1]))._process.pid, flush=True)
os.kill(os.getpid(), signal.SIGKILL)
"""


def test_a_wait_goes_on_in_the_new_page(cluster: RunningCluster, chromium: Chromium) -> None:
    page = chromium.open(f"{cluster.http}/docs")
    page.run("window.isOld = true")
    assert page.wait(f"window.isOld ? {RELOAD} : 'the new page'") == "the new page"


def test_a_script_fails_if_its_page_goes_away(cluster: RunningCluster, chromium: Chromium) -> None:
    page = chromium.open(f"{cluster.http}/docs")
    with pytest.raises(NavigationError):
        page.run(RELOAD)


def test_a_click_hits_only_its_button_also_if_the_button_moves(chromium: Chromium) -> None:
    page = chromium.open("about:blank")
    page.run("""
      document.body.innerHTML = "<button id=wanted>a</button><button id=other>a</button>";
      window.clicked = [];
      document.onclick = event => clicked.push(event.target.id);
      wanted.scrollIntoView = () => queueMicrotask(() => document.body.prepend(other));
    """)
    page.click("#wanted")
    assert page.run("clicked") == ["wanted"]


def test_the_browser_ends_when_its_test_is_killed(tmp_path: Path) -> None:
    words = [sys.executable, "-c", KILLED, str(tmp_path)]
    done = subprocess.run(words, cwd=TESTS, stdout=subprocess.PIPE, check=False)
    group = int(done.stdout)
    try:
        wait_for(lambda: not has_running_process(group), 20, "the end of the browser")
    except AssertionError:
        os.killpg(group, signal.SIGKILL)
        raise


def has_running_process(group: int) -> bool:
    """Return True if the process group has a process that is no zombie."""
    for path in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            stat = (path / "stat").read_text(errors="replace")  # A name can have any bytes.
            state, _, its_group, *_ = stat.rpartition(")")[2].split()
            if int(its_group) == group and state not in "ZX":
                return True
    return False
