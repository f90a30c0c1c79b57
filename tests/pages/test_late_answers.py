"""The chat page and the console in Chromium, while answers come late or in another order."""

from __future__ import annotations

import base64
import json
import secrets
from collections.abc import Iterator
from typing import Any
from urllib.request import Request, urlopen

import pytest
from helpers.real.chromium import Chromium, Page
from helpers.real.running_cluster import RunningCluster, wait_for

pytestmark = pytest.mark.needs_chromium

TEXTS = "[...deep.querySelectorAll('.message .text')].map(one => one.textContent)"
IS_ONLINE = "import('./user_calls.js').then(({ chat }) => chat.state === 'online')"
# `late(name, value)` keeps a value back if the name contains a word of `wanted`, once per word.
DELAYS = """
window.wanted = [];
window.held = [];
window.asked = [];
const late = (name, value) => {
  const index = wanted.findIndex(word => name.includes(word));
  if (index < 0) return value;
  wanted.splice(index, 1);
  return new Promise(resolve => held.push(() => resolve(value)));
};
const [realFetch, realBitmap] = [fetch, createImageBitmap];
window.fetch = async (url, options) => {
  asked.push(url.pathname);
  const answer = await realFetch(url, options);
  const text = await late(url.pathname, await answer.text());
  return { status: answer.status, headers: answer.headers, text: () => text };
};
window.createImageBitmap = async file => late("picture", await realBitmap(file));
window.sockets = [];
window.WebSocket = class extends WebSocket {
  set onmessage(take) {
    sockets.push(this);
    super.onmessage = async event => take(await late(event.data, event));
  }
};
"""


class Tab:
    """A new person in a tab, whose answers a test can keep back."""

    def __init__(self, cluster: RunningCluster, page: Page) -> None:
        self.cluster = cluster
        self.page = page
        self.uid = f"demo-{secrets.token_hex(4)}"
        page.call("Page.addScriptToEvaluateOnNewDocument", source=DELAYS)

    def chat(self) -> Page:
        """Open the chat with Zoe, and wait until the page has read everything."""
        self.receive("demo-zoe", "hello", red_dot=0)
        self.page.go(
            f"{self.cluster.http}/chat/#key={self.cluster.api_key}&as={self.uid}&with=demo-zoe"
        )
        self.page.wait_text("hello", "#messages")
        self.page.wait(f"asked.includes('/conversation/overview') && {IS_ONLINE}")
        self.settle()
        return self.page

    def start(self, partner: str, holding: str) -> Page:
        """Open the chat, and keep back an answer that its first view needs."""
        script = f"wanted.push({json.dumps(holding)})"
        self.page.call("Page.addScriptToEvaluateOnNewDocument", source=script)
        self.page.go(
            f"{self.cluster.http}/chat/#key={self.cluster.api_key}&as={self.uid}&with={partner}"
        )
        self.wait_held()
        return self.page

    def post(self, path: str, **body: object) -> Any:
        headers = {"token": self.cluster.api_key}
        request = Request(self.cluster.http + path, json.dumps(body).encode(), headers)
        with urlopen(request, timeout=20) as answer:
            return json.load(answer)

    def receive(self, sender: str, text: str, red_dot: int = 1) -> None:
        payload = base64.b64encode(json.dumps({"type": 1, "content": text}).encode()).decode()
        to = {"channel_id": self.uid, "channel_type": 1, "header": {"red_dot": red_dot}}
        self.post("/message/send", from_uid=sender, payload=payload, **to)

    def unread(self) -> int:
        """Return the number of unread messages that the server knows."""
        rows = self.post("/conversation/sync", uid=self.uid, version=0, msg_count=1)
        return sum(row["unread"] for row in rows)

    def say(self, text: str) -> None:
        self.page.write("#text", text)
        self.page.press("Enter")

    def hold(self, word: str) -> None:
        """Keep back the next answer whose path, or the next frame whose text, has this word."""
        self.page.run(f"wanted.push({json.dumps(word)})")

    def wait_held(self) -> None:
        self.page.wait("wanted.length === 0")

    def begin_group(self) -> None:
        """Create a group, and keep back the server's answer."""
        self.hold("/group/create")
        self.page.click("#new-chat")
        self.page.write("#people", "Ann, Ben")
        self.page.press("Enter")
        self.wait_held()

    def release(self) -> None:
        """Give the page the oldest answer that is kept back."""
        self.page.run("held.shift()()")
        self.settle()

    def settle(self) -> None:
        """Wait for a call to the gateway and two frames, so that the page has drawn."""
        self.page.run(
            "fetch(new URL('/health', location)).then(() => new Promise(done =>"
            "requestAnimationFrame(() => requestAnimationFrame(done))))"
        )

    def log_out(self) -> None:
        self.post("/user/device_quit", uid=self.uid, device_flag=1)
        self.page.wait_text("Log in here", "#connection")

    def log_in(self) -> None:
        self.page.click("text=Log in here")
        self.page.wait("deep.querySelector('#connection').hidden")


@pytest.fixture
def tab(cluster: RunningCluster, chromium: Chromium) -> Iterator[Tab]:
    page = chromium.open("about:blank")
    yield Tab(cluster, page)
    page.close()
    assert page.errors == []


def test_a_picture_goes_to_the_conversation_in_which_it_was_chosen(tab: Tab) -> None:
    tab.receive("Yan", "hi")
    page = tab.chat()
    tab.hold("picture")
    page.run(
        "new Promise(done => document.createElement('canvas').toBlob(done)).then(blob => {"
        "const files = new DataTransfer();"
        "files.items.add(new File([blob], 'a.png', { type: blob.type }));"
        "const field = deep.querySelector('#file'); field.files = files.files;"
        "field.dispatchEvent(new Event('change')); })"
    )
    page.click("#send")
    tab.wait_held()
    page.click("text=Yan")
    tab.release()
    assert page.run("deep.querySelector('.message img') === null")
    page.click("text=demo-zoe")
    page.wait("deep.querySelector('.message.sent img') !== null")


def test_the_next_person_gets_no_message_and_no_draft_of_the_last_one(tab: Tab) -> None:
    page = tab.chat()
    tab.hold('"messageSeq":2')
    tab.hold('"messageSeq":3')
    tab.say("first")
    tab.say("second")
    page.write("#text", "a draft")
    page.wait("held.length === 1")
    page.run("addEventListener('beforeunload', () => held.shift()())")
    tab.uid += "-next"
    tab.receive("demo-zoe", "welcome")
    page.click("#me")
    page.run(f"deep.querySelector('#your-name').value = {tab.uid!r}")
    page.press("Enter")
    page.wait_text("welcome", "#messages")
    assert page.run(f"[{TEXTS}, deep.querySelector('#text').value]") == [["welcome"], ""]


def test_a_reconnect_during_paging_leaves_no_gap(tab: Tab) -> None:
    for number in range(41):
        tab.receive("demo-zoe", str(number))
    wait_for(lambda: tab.unread() == 41, 30, "the conversation")
    tab.post("/conversations/clearUnread", uid=tab.uid, channel_id="demo-zoe", channel_type=1)
    page = tab.chat()
    tab.hold("messagesync")
    page.run("deep.querySelector('#scroll').scrollTop = 0")
    tab.wait_held()
    tab.log_out()
    tab.receive("demo-zoe", "missed")
    tab.log_in()
    page.wait_text("missed", "#conversations")
    tab.release()
    page.wait(f"{TEXTS}.length === 43", 12)


def test_history_from_before_a_reconnect_is_read_again(tab: Tab) -> None:
    tab.receive("Yan", "hi")
    page = tab.chat()
    tab.hold("/channel/open")
    page.click("text=Yan")
    tab.wait_held()
    page.click("text=demo-zoe")
    tab.log_out()
    tab.receive("Yan", "missed")
    tab.log_in()
    page.wait_text("missed", "#conversations")
    tab.release()
    page.click("text=Yan")
    page.wait(f"{TEXTS}.join() === 'hi,missed'", 12)


def test_a_conversation_is_read_only_when_its_messages_are_shown(tab: Tab) -> None:
    tab.receive("Yan", "hi")
    tab.receive("demo-zoe", "line\n" * 100, red_dot=0)
    page = tab.chat()
    tab.hold("/channel/open")
    page.click("text=Yan")
    tab.wait_held()
    page.click("text=demo-zoe")
    page.run("deep.querySelector('#scroll').scrollTop = 0")
    tab.receive("demo-zoe", "below the window")
    page.wait_text("below the window", "#messages")
    tab.release()
    assert page.run("deep.querySelector('#scroll').scrollTop") == 0
    assert tab.unread() == 2
    page.click("text=Yan")
    wait_for(lambda: tab.unread() == 1, 12, "the shown message stays unread")


def test_a_push_that_crosses_the_list_of_conversations_counts_once(tab: Tab) -> None:
    tab.receive("Yan", "hi")
    page = tab.chat()
    tab.log_out()
    tab.hold("/conversation/overview")
    tab.log_in()
    tab.wait_held()
    tab.receive("Yan", "crossing")
    page.wait_text("crossing", "#conversations")
    tab.release()
    assert page.run("document.title").startswith("(2)")


def test_a_late_acknowledgement_puts_the_message_in_its_place(tab: Tab) -> None:
    page = tab.chat()
    page.run("deep.querySelector('#text').value = 'question'")
    tab.hold("messageSeq")
    page.click("#send")
    tab.wait_held()
    tab.receive("demo-zoe", "answer")
    page.wait_text("answer", "#messages")
    tab.release()
    assert page.run(TEXTS) == ["hello", "question", "answer"]


def test_two_clicks_on_log_in_open_one_socket(tab: Tab) -> None:
    page = tab.chat()
    tab.log_out()
    tab.hold("/user/token")
    page.click("text=Log in here")
    tab.wait_held()
    tab.log_in()
    tab.release()
    tab.settle()
    assert page.run("sockets.length") == 2


def test_a_late_group_does_not_replace_the_conversation_opened_meanwhile(tab: Tab) -> None:
    tab.receive("Yan", "hi")
    page = tab.chat()
    tab.begin_group()
    page.click("text=Yan")
    tab.release()
    assert page.run("deep.querySelector('#talk-name').textContent") == "Yan"


def test_the_first_view_does_not_keep_a_new_group_closed(tab: Tab) -> None:
    page = tab.start("demo-zoe", holding="/conversation/overview")
    tab.begin_group()
    assert page.run("deep.querySelector('.talk').hidden")
    tab.release()
    page.wait_text("demo-zoe", "#talk-name")
    tab.release()
    page.wait_text("You created the group", "#messages")


def test_the_first_view_keeps_the_focus_and_a_pasted_link(tab: Tab) -> None:
    page = tab.start("demo-zoe", holding="/conversation/overview")
    page.click("#search")
    page.run("location.hash = 'join=unknown'")
    tab.release()
    page.wait("deep.querySelector('.toast.bad') !== null")
    assert page.run("deep.activeElement.id") == "search"
    tab.settle()
    assert "/group/preview" in page.errors.pop()  # The server refuses the unknown link.


def test_a_late_first_view_does_not_replace_the_conversation_opened_meanwhile(tab: Tab) -> None:
    tab.receive("Yan", "hi")
    page = tab.start("nobody", holding="/cluster/user")
    page.click("text=Yan")
    tab.release()
    page.wait("sessionStorage.getItem('unused nobody')")
    tab.settle()
    assert page.run("deep.querySelector('#talk-name').textContent") == "Yan"


def test_a_change_during_a_click_in_the_details_does_not_lose_the_click(tab: Tab) -> None:
    page = tab.chat()
    page.click("#show-details")
    zoe = "import('./user_calls.js').then(({ chat }) => chat.person('demo-zoe'))"
    with page.pressing("#close-details"):
        page.run(f"{zoe}.then(zoe => zoe.configure({{ pinned: true }})).then(() => true)")
        page.wait("deep.querySelector('#conversations .is-pinned') !== null")
    page.wait("deep.querySelector('.details') === null", 12)


def test_a_submitted_dialog_acts_without_waiting_for_a_frame(tab: Tab) -> None:
    page = tab.chat()
    page.click("#new-chat")
    page.write("#people", "Yan")
    # A tab that the person leaves at once draws no further frame.
    shown = page.run(
        "(async () => { deep.querySelector('dialog form').requestSubmit();"
        "for (let step = 0; step < 20; step++) await null;"
        "return deep.querySelector('#talk-name').textContent; })()"
    )
    assert shown == "demo-yan"


def test_a_double_click_removes_one_refused_message(tab: Tab) -> None:
    tab.receive("demo-zoe", "line\n" * 100)
    page = tab.chat()
    tab.post("/channel/blacklist_add", channel_id="demo-zoe", channel_type=1, uids=[tab.uid])
    for text in ("one", "two"):
        tab.say(text)
    page.wait("deep.querySelectorAll('.failed').length === 2")
    tab.settle()
    at = page.run(
        "[...deep.querySelectorAll('.failure button')].at(-1).getBoundingClientRect().toJSON()"
    )
    mouse = {"x": at["x"] + at["width"] / 2, "y": at["y"] + at["height"] / 2, "button": "left"}
    for count in (1, 2):
        for kind in ("mousePressed", "mouseReleased"):
            page.call("Input.dispatchMouseEvent", type=kind, clickCount=count, **mouse)
        tab.settle()
    assert page.run(TEXTS)[-2:] == ["hello", "one"]


def console_of(tab: Tab) -> Page:
    """Open the console's view of the tab's user."""
    tab.post("/user/token", uid=tab.uid, token="secret")
    tab.page.go(f"{tab.cluster.http}/console/#key={tab.cluster.api_key}")
    tab.page.run(f"location.hash = '#/user/{tab.uid}'")
    tab.page.wait_text("offline", ".badge")
    return tab.page


def test_a_dialog_of_the_console_ends_with_its_view(tab: Tab) -> None:
    page = console_of(tab)
    page.click("text=Ban")
    page.run("location.hash = '#/user/other'")
    page.wait("deep.querySelector('#field-uid').value === 'other'")
    assert page.run("deep.querySelector('dialog[open]') === null")


def test_a_late_answer_does_not_replace_a_newer_view_of_the_console(tab: Tab) -> None:
    page = console_of(tab)

    def ban() -> None:
        page.click("text=Ban")
        page.click("dialog .row.end button:last-child")

    tab.hold("/conversation/overview")
    ban()
    tab.wait_held()
    tab.post("/channel/info", channel_id=tab.uid, channel_type=1, send_ban=1)
    ban()
    page.wait_text("Lift the ban")
    page.wait("!deep.querySelector('#view').innerText.includes('Loading')")
    newest = page.run("deep.querySelector('#view').innerText")
    tab.release()
    tab.settle()
    assert page.run("deep.querySelector('#view').innerText") == newest
