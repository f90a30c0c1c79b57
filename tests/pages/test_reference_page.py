"""The page with all calls in Chromium: its search finds a call."""

from __future__ import annotations

import pytest
from helpers.real.chromium import Chromium
from helpers.real.running_cluster import RunningCluster

pytestmark = pytest.mark.needs_chromium

SHOWN = "[...document.querySelectorAll('.call:not([hidden])')].map(one => one.id)"


def test_the_search_shows_only_the_calls_with_the_words(
    cluster: RunningCluster, chromium: Chromium
) -> None:
    page = chromium.open(f"{cluster.http}/docs")
    count = page.run(f"{SHOWN}.length")
    page.write("#search", "clearunread nowhere")
    assert page.run(SHOWN) == []
    page.wait_text("No call has these words", "#found")
    page.run("document.querySelector('#search').value = ''")
    page.write("#search", "clearunread")
    assert page.run(SHOWN) == ["POST-conversations-clearUnread"]
    page.wait_text(f"1 of {count} calls", "#found")
    assert page.errors == []
