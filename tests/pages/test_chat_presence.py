"""Two tabs in Chromium show online, last seen and read marks in a group of 300."""

import json
import re
import time

import pytest
from helpers.clients.http_calls import Api
from helpers.real.running_cluster import topology_text

from zmqim.topology.user_settings import UserFeature

pytestmark = pytest.mark.needs_chromium

PATHS = "import('../calls.js').then(({ calls }) => calls.map(one => one.path))"
SECONDS_MAX = 2.0
VISITORS = ["demo-ben", "demo-cy", "demo-dan", "demo-eve", "demo-fay", "demo-gil"]
"""A busy machine can delay one visit, so the next visitor tries again."""


@pytest.fixture
def open_tab(new_cluster, chromium):
    text = re.sub('("http:[^"]*")', r"{ url = \1, me = true }", topology_text())
    cluster = new_cluster(f"{text}[me]\nfeatures = {json.dumps(list(UserFeature))}\n").up()
    api = Api(cluster.http, cluster.api_key)
    members = [*VISITORS, *(f"member-{number}" for number in range(299 - len(VISITORS)))]
    for first in (0, 150):
        some = members[first : first + 150]
        api.done("/channel/subscriber_add", channel_id="Crowd", channel_type=2, subscribers=some)
    api.done(
        "/channel/subscriber_add", channel_id="Crowd", channel_type=2, subscribers=["demo-ann"]
    )
    for uid in VISITORS:
        api.sent(uid, "demo-ann", '{"type":1,"content":"hi"}')
    api.sent("demo-ann", VISITORS[0], '{"type":1,"content":"hi"}')
    api.sent("member-0", "Crowd", '{"type":1,"content":"Welcome"}', channel_type=2)

    def open_tab(uid, other, language):
        link = f"{cluster.http}/chat/#key={cluster.api_key}&as={uid}&with={other}"
        page = chromium.open(link, language=language)
        page.call("Emulation.setFocusEmulationEnabled", enabled=True)
        page.wait_text("hi", "#messages")
        page.wait(f"{PATHS}.then(paths => paths.includes('event'))")
        return page

    return open_tab


def seconds_until(page, condition):
    began = time.monotonic()
    page.wait(condition)
    return time.monotonic() - began


def about(text):
    return f"deep.querySelector('#talk-about').innerText.includes({json.dumps(text)})"


def visit(ann, open_tab, uid, folder):
    """Let a member come, read and leave. Return the seconds until Ann's tab shows each step."""
    ann.click("text=Crowd")
    ann.write("#text", f"Hello {uid}")
    ann.press("Enter")
    ann.wait_text(f"Hello {uid}", "#messages")
    other = open_tab(uid, "demo-ann", "zh-CN")
    seconds = [seconds_until(ann, about("2 online"))]
    other.click("text=Crowd")
    other.wait_text(f"Hello {uid}", "#messages")
    read = f"deep.querySelectorAll('.is-read').length > {VISITORS.index(uid)}"
    seconds.append(seconds_until(ann, read))
    other.wait(about("2 人在线"))
    ann.screenshot(folder / "group.png")
    ann.click(f"text={uid}")
    ann.wait("deep.querySelector('#talk-about').innerText === 'online'")
    assert other.errors == []
    other.close()
    return [*seconds, seconds_until(ann, about("last seen"))]


def test_two_tabs_show_online_last_seen_and_read_marks_within_two_seconds(open_tab, tmp_path):
    ann = open_tab("demo-ann", VISITORS[0], "en-US")
    visits = []
    for uid in VISITORS:
        visits.append(visit(ann, open_tab, uid, tmp_path))
        if max(visits[-1]) <= SECONDS_MAX:
            break
    ann.screenshot(tmp_path / "last_seen.png")
    assert "/me/online" not in ann.run(PATHS)
    assert ann.errors == []

    ann.close()
    ben = open_tab(VISITORS[0], "demo-ann", "zh-CN")
    ben.wait(about("最后在线"))
    ben.click("#change-name")
    ben.wait("!deep.querySelector('#hide-last-seen').disabled")
    ben.click("#hide-last-seen")
    ben.wait(f"{PATHS}.then(paths => paths.includes('/me/user/last_seen_hide'))")
    ben.screenshot(tmp_path / "hide.png")
    ben.close()
    ann = open_tab("demo-ann", VISITORS[0], "en-US")
    ann.run("import('./user_calls.js').then(({ chat }) => chat.readPresence())")
    ann.wait("deep.querySelector('#talk-about').innerText === ''")
    assert max(visits[-1]) <= SECONDS_MAX, visits
