"""The web chat of examples/web-chat in Chromium."""

from __future__ import annotations

import json
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

import pytest
from helpers.real.chromium import Chromium, Page
from helpers.real.running_cluster import ClusterMaker, RunningCluster, wait_for
from helpers.repository import ROOT

from tools.ports import free_port, free_ports
from zmqim.client import BlockingBackend, text_payload

EXAMPLE = ROOT / "examples" / "web-chat"
PORTS = ("5100", "5200", "5001", "5002", "8000")


@dataclass
class WebChat:
    """The running example."""

    cluster: RunningCluster
    port: int

    def page(self, chromium: Chromium, host: str) -> Page:
        return chromium.open(f"http://{host}:{self.port}/")

    def is_online(self, uid: str) -> bool:
        return bool(BlockingBackend(self.cluster.http, self.cluster.api_key).online([uid]))


@pytest.fixture
def web_chat(new_cluster: ClusterMaker, tmp_path: Path, monkeypatch) -> Iterator[WebChat]:
    monkeypatch.setenv("CHAT_JWT_SECRET", "a secret of more than thirty-two bytes")
    folder = tmp_path / "web-chat"
    shutil.copytree(EXAMPLE, folder, ignore=shutil.ignore_patterns("zmqim-data"))
    ports = dict(zip(PORTS, free_ports(len(PORTS)), strict=True))
    text = (folder / "topology.toml").read_text()
    for wanted, free in ports.items():
        text = text.replace(f":{wanted}", f":{free}")
    bus = free_port()  # Each of the three processes takes two ports from here on.
    cluster = new_cluster(f"bus_port = {bus}\n[limits]\nreserve_file_bytes = 1_048_576\n")
    cluster.topology.write_text(f"bus_port = {bus}\n{text}")
    cluster.up(cwd=folder)
    output = tmp_path / "flask.out"
    script = folder / "static" / "chat.js"
    script.write_text(script.read_text().replace(":5002", f":{ports['5002']}"))
    with ExitStack() as stack, output.open("w") as file:
        flask = subprocess.Popen(
            [sys.executable, "-m", "flask", "run", "--port", str(ports["8000"])],
            cwd=folder,
            stdout=file,
            stderr=file,
        )
        stack.callback(flask.wait)
        stack.callback(flask.terminate)
        wait_for(lambda: "Running on" in output.read_text(), 30, output.read_text)
        yield WebChat(cluster, ports["8000"])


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
def test_two_people_chat_in_the_browser(web_chat: WebChat, chromium: Chromium, tmp_path) -> None:
    ada, second = (web_chat.page(chromium, "127.0.0.1") for _ in range(2))
    bob = web_chat.page(chromium, "localhost")
    for page, name in ((ada, "Ada"), (second, "Ada"), (bob, "Bob")):
        log_in(page, name)
    cy = web_chat.page(chromium, "127.0.0.1")  # Users reach only people who have logged in once.
    log_in(cy, "Cy")
    cy.close()
    ada.write("#find input", "Bob, Cy")
    ada.press("Enter")
    bob.click("text=Ada, Bob, Cy")
    bob.wait_text("Ada", "#members")
    say(ada, "hello <b>everybody</b>")
    bob.wait_text("hello <b>everybody</b>", "#messages")
    ada.click("#mute")
    second.click("text=Ada, Bob, Cy")
    second.wait("document.querySelector('#mute').checked")
    bob.click("#leave")
    bob.wait("!document.querySelector('#list button')")

    bob.write("#find input", "Ada")
    bob.press("Enter")
    say(bob, "only for you")
    for tab in (ada, second):
        tab.wait_text("Bob\nonly for you\n1", "#list")
    ada.screenshot(tmp_path / "example.png")
    second.click("text=Bob")
    ada.wait("!document.querySelector('#list b')")
    say(second, "I see")
    wait_messages(bob, "only for you", "I see")
    assert ada.errors == []

    supervisor = web_chat.cluster.pid("supervisor")
    os.kill(supervisor, signal.SIGSTOP)  # It would start the gateway again at once.
    try:
        web_chat.cluster.kill("gateway-1")
        bob.wait_text("no connection", "#status")
        say(bob, "while the gateway is away")
    finally:
        os.kill(supervisor, signal.SIGCONT)
    for tab in (second, bob):
        wait_messages(tab, "only for you", "I see", "while the gateway is away")
    wait_for(lambda: web_chat.is_online("ada"), 30, "Ada stays offline")
    second.close()
    ada.go("about:blank")
    wait_for(lambda: not web_chat.is_online("ada"), 30, "Ada stays online")


@pytest.mark.needs_chromium
def test_a_tab_says_that_another_tab_logged_out(web_chat: WebChat, chromium: Chromium) -> None:
    first = web_chat.page(chromium, "127.0.0.1")
    log_in(first, "Ada")
    second = web_chat.page(chromium, "127.0.0.1")
    log_in(second, "Ada")
    first.click("#logout")
    second.wait_text("the login was ended", "#status")


@pytest.mark.needs_chromium
def test_older_history_loads_and_a_refusal_shows(web_chat, chromium):
    texts = [str(number) for number in range(103)]
    backend = BlockingBackend(web_chat.cluster.http, web_chat.cluster.api_key)
    for text in texts:
        backend.send("bob", "ada", text_payload(text))
    page = web_chat.page(chromium, "127.0.0.1")
    log_in(page, "Ada")
    page.click("text=bob")
    page.wait_text("bob", "#list [aria-current]")
    for count in (40, 80):
        wait_messages(page, *texts[-count:])
        page.click("#older")
    wait_messages(page, *texts)
    assert page.run("document.querySelector('#older').hidden")
    page.run("document.querySelector('#find').noValidate = true")
    page.write("#find input", "a#b")
    page.press("Enter")
    page.wait_text("a#b", "#problem")
