"""The web chat of examples/web-chat in Chromium, with the unmodified SDK from npm."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from urllib.request import Request, urlopen

import pytest
from conftest import ClusterMaker
from helpers.real.chromium import Chromium, Page
from helpers.real.running_cluster import RunningCluster, wait_for
from helpers.repository import ROOT, TESTS

from tools.ports import free_port, free_ports
from zmqim.client import BlockingBackend

EXAMPLE = ROOT / "examples" / "web-chat"
MODULES = TESTS / "clients" / "node_modules"
PORTS = ("5100", "5200", "5001", "5002", "8000")


@dataclass
class WebChat:
    """The running example. Each of its two addresses has cookies of its own in the browser."""

    cluster: RunningCluster
    output: Path
    port: int

    def page(self, chromium: Chromium, host: str) -> Page:
        return chromium.open(f"http://{host}:{self.port}/")

    def is_online(self, uid: str) -> bool:
        url, headers = f"{self.cluster.http}/user/onlinestatus", {"token": self.cluster.api_key}
        with urlopen(Request(url, json.dumps([uid]).encode(), headers), timeout=20) as answer:
            return bool(json.load(answer))


@pytest.fixture
def web_chat(new_cluster: ClusterMaker, tmp_path: Path) -> Iterator[WebChat]:
    folder = tmp_path / "web-chat"
    shutil.copytree(EXAMPLE, folder, ignore=shutil.ignore_patterns("node_modules", "zmqim-data"))
    (folder / "node_modules").symlink_to(MODULES)
    (folder / "webhook.secret").write_text("a-secret-for-the-webhook\n")
    ports = dict(zip(PORTS, free_ports(len(PORTS)), strict=True))
    text = (folder / "topology.toml").read_text()
    for wanted, free in ports.items():
        text = text.replace(f":{wanted}", f":{free}")
    bus = free_port()  # Each of the three processes takes two ports from here on.
    cluster = new_cluster(f"bus_port = {bus}\n[limits]\nreserve_file_bytes = 1_048_576\n")
    cluster.topology.write_text(f"bus_port = {bus}\n{text}")
    cluster.up(cwd=folder)
    output = tmp_path / "flask.out"
    environment = {**os.environ, "ZMQIM_API_KEY": cluster.api_key, "ZMQIM_API": cluster.http}
    environment["ZMQIM_PAGE_API"] = f"http://127.0.0.1:{ports['5002']}"
    with ExitStack() as stack, output.open("w") as file:
        flask = subprocess.Popen(
            [sys.executable, "-m", "flask", "run", "--port", str(ports["8000"])],
            cwd=folder,
            env={**environment, "PYTHONPATH": str(ROOT)},
            stdout=file,
            stderr=file,
        )
        stack.callback(flask.wait)
        stack.callback(flask.terminate)
        wait_for(lambda: "Running on" in output.read_text(), 30, output.read_text)
        yield WebChat(cluster, output, ports["8000"])


def log_in(page: Page, name: str) -> None:
    page.write("[name=name]", name)
    page.press("Enter")
    page.wait_text("online", "#status")


def say(page: Page, text: str) -> None:
    page.write("#write [name=text]", text)
    page.press("Enter")


def wait_messages(page: Page, *texts: str) -> None:
    """Wait until the page shows exactly these messages."""
    shown = "[...document.querySelectorAll('#messages p')].map((one) => one.lastChild.data)"
    page.wait(f"JSON.stringify({shown}) === JSON.stringify({json.dumps(texts)})", 60)


@pytest.mark.needs_chromium
@pytest.mark.needs_node
def test_two_people_chat_in_the_browser(web_chat: WebChat, chromium: Chromium) -> None:
    ada = web_chat.page(chromium, "127.0.0.1")
    log_in(ada, "Ada")
    bob = web_chat.page(chromium, "localhost")
    log_in(bob, "Bob")
    say(ada, "hello <b>everybody</b>")
    bob.wait_text("hello <b>everybody</b>", "#messages")

    second = web_chat.page(chromium, "127.0.0.1")  # The same cookie, so nobody logs in.
    second.wait_text("hello <b>everybody</b>", "#messages")
    bob.write("#find [name=uid]", "ada@example.com")
    assert bob.run("document.querySelector('#find').checkValidity()") is False
    bob.run("document.querySelector('#find').reset()")
    bob.write("#find [name=uid]", "ada")
    bob.press("Enter")
    say(bob, "only for you")
    for tab in (ada, second):
        tab.wait_text("bob\nonly for you\n1", "#list")
        tab.wait_text("online", "#status")
    second.click("text=bob")
    second.wait_text("only for you", "#messages")
    second.wait("!document.querySelector('#list b')")

    say(second, "I see")
    wait_messages(bob, "only for you", "I see")
    assert bob.errors == []
    asked = "callAsMe('/channel/messagesync', { channel_id: 'another-group', channel_type: 2 })"
    assert bob.run(f"{asked}.catch((error) => error.cause)") == 403

    web_chat.cluster.kill("gateway-1")
    bob.wait_text("connecting", "#status")
    say(bob, "while the gateway is away")
    for tab in (second, bob):
        wait_messages(tab, "only for you", "I see", "while the gateway is away")
    assert web_chat.is_online("ada")
    second.close()
    ada.go("about:blank")
    wait_for(lambda: not web_chat.is_online("ada"), 30, "Ada stays online")
    say(bob, "are you there?")
    wait_for(
        lambda: "ada is away: mail about a message of bob" in web_chat.output.read_text(),
        30,
        web_chat.output.read_text,
    )


@pytest.mark.needs_chromium
@pytest.mark.needs_node
def test_a_tab_says_that_another_tab_logged_out(web_chat: WebChat, chromium: Chromium) -> None:
    first = web_chat.page(chromium, "127.0.0.1")
    log_in(first, "Ada")
    second = web_chat.page(chromium, "127.0.0.1")
    second.wait_text("online", "#status")
    first.click("#logout")
    second.wait("wk.WKSDK.shared().connectManager.status === wk.ConnectStatus.Disconnect")
    assert second.run("document.querySelector('#status').textContent") == "logged out elsewhere"


@pytest.mark.needs_chromium
@pytest.mark.needs_node
def test_the_empty_lobby_stays_and_older_history_loads(web_chat, chromium):
    texts = [str(number) for number in range(103)]
    backend = BlockingBackend(web_chat.cluster.http, web_chat.cluster.api_key)
    for text in texts:
        backend.send("bob", "ada", text)
    page = web_chat.page(chromium, "127.0.0.1")
    log_in(page, "Ada")
    page.click("text=bob")
    page.wait_text("bob", "#list [aria-current]")
    page.wait_text("lobby", "#list")
    for count in (50, 100):
        wait_messages(page, *texts[-count:])
        page.click("#older")
    wait_messages(page, *texts)
    assert page.run("document.querySelector('#older').hidden")
    page.run("void show({ id: 'a#b', type: 1 })")
    page.wait_text("a#b", "#problem")
