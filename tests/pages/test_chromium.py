"""The driver of Chromium: a wait survives when the page loads again."""

from __future__ import annotations

import pytest
from helpers.real.chromium import Chromium, NavigationError
from helpers.real.running_cluster import RunningCluster

pytestmark = pytest.mark.needs_chromium

# The promise never ends, so the new page always arrives while the expression runs. The window
# keeps the promise from the garbage collector.
RELOAD = "(window.kept = new Promise(() => location.reload()))"


def test_a_wait_goes_on_in_the_new_page(cluster: RunningCluster, chromium: Chromium) -> None:
    page = chromium.open(f"{cluster.http}/docs")
    page.run("window.isOld = true")
    assert page.wait(f"window.isOld ? {RELOAD} : 'the new page'") == "the new page"


def test_a_script_fails_if_its_page_goes_away(cluster: RunningCluster, chromium: Chromium) -> None:
    page = chromium.open(f"{cluster.http}/docs")
    with pytest.raises(NavigationError):
        page.run(RELOAD)
