"""Two tabs in Chromium play each feature of the chat page, with /me/ and without."""

import json
import secrets

import pytest
from helpers.real.running_cluster import wait_for

from zmqim.client import WEB, BlockingBackend, text_payload

pytestmark = pytest.mark.needs_chromium

PATHS = "import('../calls.js').then(({ calls }) => calls.map(one => one.path))"
MARKUP = "<img src=x onerror=alert(1)> &lt; <mark>b</mark>"


class Chat:
    """A chat of two new people."""

    def __init__(self, cluster, chromium):
        self.backend = BlockingBackend(cluster.http, cluster.api_key)
        self.ann, self.ben = (f"demo-{name}-{secrets.token_hex(3)}" for name in ("ann", "ben"))
        self.pages = []
        self._chromium = chromium
        self._link = f"{cluster.http}/chat/#key={cluster.api_key}"

    def open(self, uid, width=1280):
        other = self.ben if uid == self.ann else self.ann
        page = self._chromium.open(f"{self._link}&as={uid}&with={other}", width=width)
        self.pages.append(page)
        page.wait(f"{PATHS}.then(paths => paths.includes('event'))")
        page.wait_text(other, "#talk-name")
        return page

    def send(self, *texts):
        for text in texts:
            self.backend.send(self.ben, self.ann, text_payload(text))


@pytest.fixture
def chat(request, chromium):
    chat = Chat(request.getfixturevalue(getattr(request, "param", "full_cluster")), chromium)
    yield chat
    for page in chat.pages:
        page.close()


def at(sequence, part=""):
    return f'[data-sequence="{sequence}"] {part}'


def say(page, text):
    page.write("#text", text)
    page.press("Enter")


def act(page, sequence, choice):
    page.click(at(sequence, ".more"))
    page.click(f"text={choice}")


def wait_count(page, selector, count):
    page.wait(f"deep.querySelectorAll({json.dumps(selector)}).length === {count}")


def wait_in_window(page, sequence):
    item = f"deep.querySelector('{at(sequence).strip()}[aria-current]')"
    page.wait(f"(y => y > 100 && y < innerHeight - 100)({item}?.getBoundingClientRect().y)")


@pytest.mark.parametrize(
    ("chat", "prefix"), [("full_cluster", "/me"), ("cluster", "")], indirect=["chat"]
)
@pytest.mark.full_browser
def test_two_tabs_play_each_feature(chat, prefix):
    ben, ann = chat.open(chat.ben), chat.open(chat.ann)
    ann.write("#text", "Lunch at one?")
    ben.wait_text("is typing", "#typing")
    ann.press("Enter")
    ben.wait_text("Lunch at one?", at(1))
    wait_count(ann, ".is-sent", 1)  # Ben's tab is hidden.
    ben.call("Page.bringToFront")
    wait_count(ann, ".is-read", 1)

    ben.click(at(1, ".more"))
    wait_count(ben, ".menu .edit, .menu .recall", 0)
    ben.click("text=Reply")
    say(ben, "Here (https://example.com/a?b=1&c). javascript:alert(1)")
    ann.wait_text("Lunch at one?", at(2, ".quote"))
    links = "[...deep.querySelectorAll('#messages a')].map(one => one.href)"
    assert ann.run(links) == ["https://example.com/a?b=1&c"]

    ann.write("#text", "a draft")
    ann.click(at(1, ".more"))
    ann.wait_text(f"Read by 1: {chat.ben}", ".menu")
    ann.click("text=Edit")
    say(ann, " Or two?")
    ann.wait("deep.querySelector('#text').value === 'a draft'")
    for place in (at(1), at(2, ".quote")):
        ben.wait_text("Lunch at one? Or two?", place)
    ben.wait_text("edited", at(1))

    act(ben, 1, "👍")
    ann.click(".reaction[aria-pressed=false]")
    ben.wait_text("👍 2", at(1))
    ben.click(".reaction[aria-pressed=true]")
    ann.wait_text("👍 1", ".reaction[aria-pressed=true]")

    act(ben, 2, "Pin")
    ann.wait_text("Here", "#pins")
    act(ann, 2, "Unpin")
    wait_count(ben, "#pins[hidden]", 1)
    act(ann, 1, "Pin")
    ben.wait_text("Lunch", "#pins")
    ann.reload()
    for selector in (".is-read", ".edited", ".reaction", "#pins:not([hidden])", ".talk .online"):
        wait_count(ann, selector, 1)

    act(ann, 1, "Recall")
    for page in (ann, ben):
        page.wait_text("recalled a message", at(1))
        assert "Lunch" not in page.run("deep.text(document.body, 'textContent')")
        assert page.errors == []
    used = {path for path in ann.run(PATHS) if path.endswith(("recall", "messagesync", "open"))}
    assert used == {f"{prefix}/message/recall", f"{prefix}/channel/open"}
    chat.backend.log_out(chat.ben)
    ben.call("Page.bringToFront")
    ann.call("Page.bringToFront")
    wait_count(ann, ".online", 0)
    ann.write("#search", "Here")
    ann.wait_text("1 found" if prefix else "Search is off", "#hits")


def test_a_tab_catches_up_on_changes_before_its_newest_page(chat):
    chat.send("first", "second")
    first, second = chat.backend.history(chat.ben, chat.ann)
    ann = chat.open(chat.ann)
    ann.wait_text("second", at(2))
    chat.send(*map(str, range(41)))
    ann.wait_text("40", at(43))
    chat.backend.log_out(chat.ann, device_flag=WEB)
    chat.backend.edit(chat.ben, first, "changed")
    chat.backend.recall(chat.ben, second)
    ann.click("text=Log in here")
    ann.wait_text("changed", at(1))
    ann.wait_text("recalled", at(2))


def test_back_on_a_phone_returns_to_the_list_which_follows_a_recall(chat):
    chat.send("hello")
    ann = chat.open(chat.ann, width=390)
    ann.reload()
    ann.wait_text("hello", at(1))
    ann.run("history.back()")
    ann.click(".conversation")
    ann.click("#back")
    ann.wait("deep.querySelector('.people').checkVisibility() && history.state === null")
    chat.send("a mistake")
    wait_count(ann, ".unread", 1)
    chat.backend.recall(chat.ben, chat.backend.message(chat.ben, chat.ann, 2))
    wait_count(ann, ".unread", 0)
    ann.wait_text("recalled a message", "#conversations")


def test_a_recall_in_a_conversation_that_was_never_opened_costs_only_a_list(chat):
    cy = f"{chat.ben}-cy"
    chat.backend.send(cy, chat.ann, text_payload("a mistake"))
    ann = chat.open(chat.ann)
    ann.wait_text("a mistake", "#conversations")
    chat.backend.recall(cy, chat.backend.message(cy, chat.ann, 1))
    ann.wait_text("recalled a message", "#conversations")
    ann.wait(f"{PATHS}.then(paths => !paths.some(path => path.endsWith('/channel/pins')))")


def test_a_quote_jumps_to_an_old_message_and_scrolling_leaves_no_gap(chat):
    chat.send(*(f"line {number}" for number in range(1, 130)))
    reply = {"type": 1, "content": "yes", "reply": {"message_seq": 30}}
    chat.backend.send(chat.ben, chat.ann, reply)
    ann = chat.open(chat.ann)
    ann.wait_text("Unread messages", ".divider")
    ann.click("#newest")
    ann.wait_text("line 30", at(130, ".quote"))
    ann.click(at(130, ".quote"))
    wait_in_window(ann, 30)
    shown = "[...deep.querySelectorAll('.message')].map(one => +one.dataset.sequence)"
    for top, sequence in ((0, 1), (100_000, 130)):
        scroll = f"deep.querySelector('#scroll').scrollTop = {top}"
        ann.wait(f"({scroll}, {shown}.includes({sequence}))")
    assert ann.run(shown) == list(range(1, 131))
    assert ann.errors == []


def test_a_hit_jumps_to_its_place_and_its_text_stays_text(chat):
    text = f"明天见 {MARKUP}"
    chat.send(text, *map(str, range(65)))
    wait_for(lambda: chat.backend.search(chat.ann, "天").total, 30, "the index lacks the message")
    ann = chat.open(chat.ann)
    ann.write("#search", "天")
    ann.click(".hit")
    wait_in_window(ann, 1)
    assert ann.run("deep.querySelector('.hit-text').textContent") == text
    elements = "[...deep.querySelectorAll('.hit-text *')].map(one => one.outerHTML)"
    assert ann.run(elements) == ["<mark>天</mark>"]
    ann.click("#newest")
    ann.wait_text("64", at(66))
    chat.backend.recall(chat.ben, chat.backend.message(chat.ben, chat.ann, 1))
    ann.wait_text("No message has these words", "#hits")
    assert ann.errors == []
