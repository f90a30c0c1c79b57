"""The chat page in Chromium: people in several tabs write to each other."""

from __future__ import annotations

import base64
import json
import os
import signal
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.request import Request, urlopen

import pytest
from helpers.real.chromium import Chromium, Page
from helpers.real.running_cluster import RunningCluster, zmqim

pytestmark = pytest.mark.needs_chromium

TEXTS = "[...deep.querySelectorAll('.message .text')].map(one => one.firstChild?.data ?? '')"


@pytest.fixture
def people(cluster: RunningCluster, chromium: Chromium) -> Iterator[tuple[Page, Page]]:
    """Alice, who has opened the link of `zmqim keys link`, and Bob, whose tab she has opened."""
    alice = chromium.open(zmqim("keys", "link", "--data", str(cluster.data)).stdout.strip())
    # The assistant greets Alice only if she has opened no other conversation first.
    alice.wait("!deep.querySelector('.talk').hidden")
    alice.click("#second-person")
    bob = chromium.opened_by_page()
    alice.wait_text(me(bob), "#talk-name")
    bob.wait_text(me(alice), "#talk-name")
    yield alice, bob
    for page in (alice, bob):
        page.close()


def me(page: Page) -> str:
    """Return the name of the person in a tab."""
    name: str = page.wait("deep.querySelector('#me strong')?.textContent")
    return name


def say(page: Page, text: str) -> None:
    page.write("#text", text)
    page.press("Enter")


def wait_texts(page: Page, texts: list[str]) -> None:
    """Wait until the open conversation ends with these texts."""
    wanted = json.dumps(json.dumps(texts, separators=(",", ":")))
    page.wait(f"JSON.stringify({TEXTS}.slice(-{len(texts)})) === {wanted}")


def test_two_people_chat_after_one_click_and_a_reload_keeps_everything(
    people: tuple[Page, Page],
) -> None:
    alice, bob = people
    texts = ["Hello!", "<script>window.isHarmed = true</script><img src=x onerror=alert(1)>"]
    say(alice, texts[0])
    wait_texts(bob, texts[:1])
    say(bob, texts[1])
    names = me(alice), me(bob)
    for page in people:
        wait_texts(page, texts)
        page.reload()
        wait_texts(page, texts)
        assert page.run("window.isHarmed") is None
        assert page.errors == []
    assert (me(alice), me(bob)) == names


@pytest.mark.parametrize("browser", ["Chrome", "Safari"])
def test_the_enter_of_an_input_method_sends_nothing(people, browser):
    alice, bob = people
    alice.write("#text", browser)
    alice.call("Input.imeSetComposition", text="ni", selectionStart=2, selectionEnd=2)
    if browser == "Safari":  # It reports the key after the composition.
        alice.call("Input.insertText", text="ni")
    alice.call("Input.dispatchKeyEvent", type="rawKeyDown", key="Enter", windowsVirtualKeyCode=229)
    alice.call("Input.insertText", text="hao" if browser == "Safari" else "nihao")
    alice.press("Enter")
    wait_texts(bob, [f"{browser}nihao"])


def test_a_dead_gateway_loses_no_message(
    cluster: RunningCluster, people: tuple[Page, Page]
) -> None:
    alice, bob = people
    say(alice, "before")
    wait_texts(bob, ["before"])
    supervisor = cluster.pid("supervisor")
    os.kill(supervisor, signal.SIGSTOP)  # It would start the gateway again at once.
    try:
        cluster.kill("gateway-1")
        alice.wait_text("No connection", "#connection")
        for text in ("one", "two"):
            say(alice, text)
        alice.wait("deep.querySelectorAll('.message.sending').length === 2")
    finally:
        os.kill(supervisor, signal.SIGCONT)
    for page in people:
        page.wait("deep.querySelector('#connection').hidden", 40)
        wait_texts(page, ["before", "one", "two"])
        assert page.run(f"{TEXTS}.filter(text => text === 'one').length") == 1
    alice.wait("!deep.querySelector('.message.own:not(.sent)')")


def test_an_answer_of_the_assistant_arrives_word_by_word(people: tuple[Page, Page]) -> None:
    alice, _ = people
    alice.click("text=Assistant")
    text = "[...deep.querySelectorAll('.message .text')].at(-1)?.textContent"
    busy = "deep.querySelectorAll('.message[aria-busy=true]').length"
    alice.run(f"""window.steps = new Set(); new MutationObserver(() => steps.add({text} ?? ""))
      .observe(deep.querySelector("#messages"),
        {{ childList: true, characterData: true, subtree: true }})""")
    say(alice, "Who are you?")
    alice.wait(f"{busy} === 0 && {text}.endsWith('a process dies.')", 60)
    first, *_, last = alice.run("[...steps].filter(one => one.startsWith('I am no'))")
    assert last.startswith(first)
    alice.wait_text("The calls of this server", ".sources")

    # The page clicks by itself, because the answer would not wait for a slow test.
    alice.run("""new MutationObserver((_, observer) => {
      const button = deep.querySelector(".stop-answer button");
      if (button) { observer.disconnect(); button.click(); }
    }).observe(deep.querySelector("#messages"), { childList: true, subtree: true })""")
    say(alice, "Tell me more")
    alice.wait_text("You stopped this answer.", "#messages")
    alice.wait("!Object.keys(localStorage).some(key => key.startsWith('answer to'))")


def test_a_click_opens_a_conversation_that_changes_during_the_click(
    cluster: RunningCluster, people: tuple[Page, Page]
) -> None:
    alice, _ = people

    def send(text: str) -> None:
        payload = base64.b64encode(json.dumps({"type": 1, "content": text}).encode()).decode()
        body = {"channel_id": me(alice), "channel_type": 1, "from_uid": "Zoe", "payload": payload}
        post(cluster, "/message/send", body)
        alice.wait_text(text, "#conversations")

    # Messages of the same second sort in any order. Zoe's row must not move during the click.
    time.sleep(1)
    send("before the click")
    with alice.pressing("text=Zoe"):
        send("during the click")
    alice.wait_text("Zoe", "#talk-name")


def test_a_group_gets_pictures_and_counts_what_is_unread(people: tuple[Page, Page]) -> None:
    alice, bob = people
    alice.click("#new-chat")
    alice.write("#people", f"{me(bob)}, Zoe")
    alice.write("#group-name", "Friends")
    alice.press("Enter")
    alice.wait_text("You created the group", "#messages")
    alice.run(
        "new Promise(done => Object.assign(document.createElement('canvas'), { width: 900 })"
        ".toBlob(done)).then(blob => { const files = new DataTransfer();"
        "files.items.add(new File([blob], 'picture.png', { type: 'image/png' }));"
        "const field = deep.querySelector('#file'); field.files = files.files;"
        "field.dispatchEvent(new Event('change')); })"
    )
    alice.click("#send")
    alice.wait("deep.querySelector('.message.sent img') !== null")
    bob.wait_text("Friends", "#conversations")
    bob.wait("deep.querySelector('.unread')?.textContent.startsWith('1')")
    bob.click("text=Friends")
    assert bob.wait("deep.querySelector('.message img')?.naturalWidth") == 900
    bob.wait("!deep.querySelector('.unread')")
    assert alice.errors + bob.errors == []


@pytest.mark.full_browser
def test_the_page_says_what_the_topology_lacks(people: tuple[Page, Page]) -> None:
    alice, _ = people
    alice.pick("#file", Path(__file__))
    alice.wait_text("Add [files] to the topology")
    alice.click("#notifications")
    alice.wait_text("Add [notifications.webpush] to the topology")
    assert not alice.run("deep.querySelector('#notifications').checked")


def test_a_refused_message_says_why_and_can_be_sent_again(
    cluster: RunningCluster, people: tuple[Page, Page]
) -> None:
    alice, bob = people
    refused = {"channel_id": me(bob), "channel_type": 1, "uids": [me(alice)]}
    post(cluster, "/channel/blacklist_add", refused)
    say(alice, "Can you read this?")
    alice.wait_text("Not sent: you are on the blacklist here", ".message.failed")
    post(cluster, "/channel/blacklist_remove", refused)
    alice.click("text=Try again")
    wait_texts(bob, ["Can you read this?"])
    alice.wait("!deep.querySelector('.message.own:not(.sent)')")


def test_messages_from_a_time_without_connection_leave_no_gap(
    cluster: RunningCluster, people: tuple[Page, Page]
) -> None:
    alice, _ = people
    texts = [f"message {number}" for number in range(44)]
    group = {"channel_id": "gaps", "channel_type": 2}

    def send(part: list[str]) -> None:
        for text in part:
            payload = base64.b64encode(json.dumps({"type": 1, "content": text}).encode()).decode()
            post(cluster, "/message/send", group | {"from_uid": "Zoe", "payload": payload})

    post(cluster, "/channel", group | {"subscribers": [me(alice), "Zoe"]})
    send(texts[:1])
    alice.wait_text(texts[0], "#conversations")
    post(cluster, "/user/device_quit", {"uid": me(alice), "device_flag": 1})
    alice.wait_text("Log in here", "#connection")
    send(texts[1:3])
    alice.click("text=Log in here")
    alice.wait_text(texts[2], "#conversations")
    send(texts[3:])  # More than one page of history.
    alice.wait_text(texts[-1], "#conversations")
    alice.click("text=gaps")
    wait_texts(alice, texts[-40:])
    alice.wait(f"(deep.querySelector('#scroll').scrollTop = 0, {TEXTS}.length === 44)")
    assert alice.run(TEXTS) == texts


def test_a_banned_person_is_told_so(cluster: RunningCluster, people: tuple[Page, Page]) -> None:
    alice, _ = people
    user = {"channel_id": me(alice), "channel_type": 1}
    post(cluster, "/channel/info", user | {"ban": 1})
    try:
        alice.wait_text("is banned", "#connection")
    finally:
        post(cluster, "/channel/info", user)


STRANGE = (
    b"no JSON", b"null", b"5", b"[]", b"{}", b'{"type": 1}', b'{"type": 77}',
    b'{"type": 1, "content": {"a": 1}}', b'{"type": 1001, "extra": [null, 3]}',
    b'{"type": 1002, "extra": 5}', b'{"type": 2, "url": "https://example.invalid/a.png"}',
    b'{"type": 2, "url": null, "width": "x"}', b'{"type": 99, "cmd": "unknown"}',
)  # fmt: skip


def test_a_long_history_with_strange_messages_can_be_read_to_its_beginning(
    cluster: RunningCluster, people: tuple[Page, Page]
) -> None:
    alice, _ = people
    texts = [f"message {number}" for number in range(60)]
    payloads = [json.dumps({"type": 1, "content": text}).encode() for text in texts]

    def send(payload: bytes, sender: str) -> None:
        body = {"channel_id": "team", "channel_type": 2, "from_uid": sender}
        body |= {"payload": base64.b64encode(payload).decode(), "header": {"red_dot": 1}}
        post(cluster, "/message/send", body)

    members = {"channel_id": "team", "channel_type": 2, "subscribers": [me(alice), "Zoe"]}
    post(cluster, "/channel", members)
    for payload in payloads:
        send(payload, "Zoe")
    alice.wait("deep.querySelector('.unread')?.textContent.startsWith('60')")
    alice.reload()
    alice.click("text=team")
    wait_texts(alice, texts[-20:])
    for payload in STRANGE:
        send(payload, "")
    alice.wait_text("Message of type 77")
    # Each scroll to the top loads one more page.
    alice.wait(f"(deep.querySelector('#scroll').scrollTop = 0, {TEXTS}[0] === 'message 0')")
    assert alice.run(f"{TEXTS}.slice(0, 60)") == texts
    assert alice.errors == []


def post(cluster: RunningCluster, path: str, body: dict[str, Any]) -> None:
    """Make a call with the key of the cluster."""
    request = Request(cluster.http + path, json.dumps(body).encode(), {"token": cluster.api_key})
    urlopen(request, timeout=20).close()
