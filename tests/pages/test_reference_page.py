"""The page with all calls in Chromium: its search finds a call, and the reader tries one."""

from __future__ import annotations

import json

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


def test_the_words_of_a_task_find_its_calls(cluster, chromium):
    page = chromium.open(f"{cluster.http}/docs")

    def found(words):
        page.run("document.querySelector('#search').value = ''")
        page.write("#search", words)
        return page.run(SHOWN)

    creating = ["POST-channel", "POST-group-create", "POST-group-link_create", "POST-report-create"]
    assert found("create group") == found("how to create a group") == creating
    page.wait_text("Create a group", ".calls nav")
    assert page.run("document.querySelectorAll('section[data-group]:not([hidden])').length") == 3
    assert found("recall") == ["POST-message-recall"]
    muting = found("mute")
    assert {"POST-group-mute", "POST-user-send_ban", "POST-channel-send_ban"} <= set(muting)
    assert len(muting) < 10


def test_the_reader_tries_the_first_call_and_then_another_one(cluster, chromium):
    page = chromium.open(f"{cluster.http}/docs")
    page.click(".first .try")
    page.click(".first [name=send]")
    page.wait_text("API key is missing", ".first .trial pre")
    page.write(".first [name=key]", cluster.api_key)
    page.click(".first [name=send]")
    page.wait_text("Status 200", ".first .trial")

    form = "#GET-channel-last_message .trial"
    page.click("#GET-channel-last_message .try")
    page.run(f"document.querySelector('{form} textarea').value = ''")
    page.write(f"{form} textarea", "login_uid=demo-bob&channel_id=demo-alice&channel_type=1")
    page.click(f"{form} [name=send]")
    page.wait_text("Status 200", form)
    message = json.loads(page.run(f"document.querySelector('{form} pre').textContent"))
    assert message["from_uid"] == "demo-alice"
    assert str(message["message_id"]) == message["message_idstr"]
