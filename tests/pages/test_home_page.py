"""The home page in Chromium: what runs here, and how a person logs in."""

from __future__ import annotations

import pytest
from helpers.real.chromium import Chromium
from helpers.real.running_cluster import RunningCluster, zmqim

pytestmark = pytest.mark.needs_chromium


def test_a_link_logs_the_browser_in_and_leaves_no_key_in_the_address(
    cluster: RunningCluster, chromium: Chromium
) -> None:
    link = zmqim("keys", "link", "--data", str(cluster.data)).stdout.strip()
    page = chromium.open(link.replace("/chat/", "/"))
    page.wait_text("Everything works")
    page.wait_text("gateway-1", "#facts")
    assert page.run("location.hash") == ""
    page.reload()
    page.wait_text("gateway-1", "#facts")
    assert page.errors == []


def test_a_person_changes_language_and_theme(cluster: RunningCluster, chromium: Chromium) -> None:
    page = chromium.open(f"{cluster.http}/", language="zh-CN", dark=True)
    page.wait_text("一切正常")
    colour = "getComputedStyle(document.body).backgroundColor"
    dark = page.run(colour)
    page.click("[aria-label='浅色或深色']")
    page.wait(f"{colour} !== {dark!r}")
    page.click("text=English")
    page.wait_text("Everything works")
    assert page.run(colour) != dark
    assert page.errors == []


def test_a_page_asks_for_the_key_until_it_is_right(
    cluster: RunningCluster, chromium: Chromium
) -> None:
    # The reload interrupts the greeting. So use a person whom no other test of this cluster uses.
    page = chromium.open(f"{cluster.http}/chat/#as=Visitor")
    page.write("#api-key", "a wrong key")
    page.press("Enter")
    page.wait_text("This key is wrong", "dialog")
    page.run("document.querySelector('#api-key').value = ''")
    page.write("#api-key", cluster.api_key)
    page.press("Enter")
    page.wait_text("Assistant", "#conversations")
    page.run("sessionStorage.setItem('api-key', 'a key that has expired')")
    page.reload()
    page.wait_text("no longer valid", "dialog")
