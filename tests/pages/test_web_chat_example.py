"""The web chats of examples/web-chat, of its guide and of the marketplace recipe in Chromium."""

from __future__ import annotations

import base64
import json
import os
import shutil
import signal
import subprocess
import sys
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest
from aiosmtpd.controller import Controller
from aiosmtpd.handlers import Message
from helpers.clients.http_calls import Api
from helpers.manual_examples import example, examples_of, steps_of
from helpers.real.chromium import Chromium, Page
from helpers.real.running_cluster import ClusterMaker, RunningCluster, wait_for
from helpers.repository import ROOT

from tools.ports import free_port, free_ports
from zmqim.client import BlockingBackend

EXAMPLE = ROOT / "examples" / "web-chat"
PORTS = ("5100", "5200", "5001", "5002", "8000")
GUIDE = "start/web-chat"
APP_WITH_LOGIN = """
from flask import Flask

app = Flask(__name__)
app.secret_key = "for the cookie"

@app.get("/as/<name>")
def log_in(name):
    session.update(uid=name.lower(), name=name)
    return app.send_static_file("index.html")
"""


class Mailbox(Message):
    """Keeps the mails of an SMTP server."""

    def __init__(self) -> None:
        super().__init__()
        self.mails = []

    def handle_message(self, message) -> None:
        self.mails.append(message)

    def texts_for(self, address: str) -> list[str]:
        mails = [one for one in self.mails if one["X-RcptTo"] == address]
        return [one.get_payload(decode=True).decode().strip() for one in mails]


@pytest.fixture
def mailbox(monkeypatch) -> Iterator[Mailbox]:
    box, port = Mailbox(), free_port()
    server = Controller(box, hostname="127.0.0.1", port=port, server_hostname="localhost")
    server.start()
    monkeypatch.setenv("CHAT_SMTP", f"127.0.0.1:{port}")
    yield box
    server.stop()


@dataclass
class WebChat:
    """The running example."""

    cluster: RunningCluster
    port: int
    me_port: int

    def page(self, chromium: Chromium, host: str) -> Page:
        return chromium.open(f"http://{host}:{self.port}/")

    def is_online(self, uid: str) -> bool:
        return bool(BlockingBackend(self.cluster.http, self.cluster.api_key).online([uid]))


@contextmanager
def running(folder: Path, new_cluster: ClusterMaker) -> Iterator[WebChat]:
    """Run the topology and the Flask app of a folder on free ports."""
    ports = dict(zip(PORTS, free_ports(len(PORTS)), strict=True))
    text = (
        (folder / "topology.toml").read_text().replace("after_seconds = 600", "after_seconds = 2")
    )
    for wanted, free in ports.items():
        text = text.replace(f":{wanted}", f":{free}")
    bus = free_port()  # Each of the three processes takes two ports from here on.
    cluster = new_cluster(f"bus_port = {bus}\n[limits]\nreserve_file_bytes = 1_048_576\n")
    cluster.topology.write_text(f"bus_port = {bus}\n{text}")
    cluster.up(cwd=folder)
    output = folder.parent / "flask.out"
    app = folder / "app.py"
    app.write_text(app.read_text().replace(":5001", f":{ports['5001']}"))
    page = folder / "static" / "index.html"
    page.write_text(page.read_text().replace(":5002", f":{ports['5002']}"))
    with ExitStack() as stack, output.open("w") as file:
        flask = subprocess.Popen(
            [sys.executable, "-m", "flask", "run", "--port", str(ports["8000"])],
            cwd=folder,
            env={**os.environ, "KEY": cluster.api_key},
            stdout=file,
            stderr=file,
        )
        stack.callback(flask.wait)
        stack.callback(flask.terminate)
        wait_for(lambda: "Running on" in output.read_text(), 30, output.read_text)
        yield WebChat(cluster, ports["8000"], ports["5002"])


@pytest.fixture(autouse=True)
def secret(monkeypatch) -> None:
    monkeypatch.setenv("CHAT_JWT_SECRET", "a secret of more than thirty-two bytes")


@pytest.fixture
def web_chat(new_cluster: ClusterMaker, tmp_path: Path, mailbox) -> Iterator[WebChat]:
    folder = tmp_path / "web-chat"
    shutil.copytree(EXAMPLE, folder, ignore=shutil.ignore_patterns("zmqim-data"))
    with running(folder, new_cluster) as started:
        yield started


def log_in(page: Page, name: str) -> None:
    page.write("[name=name]", name)
    page.press("Enter")
    page.wait("document.querySelector('zmqim-chat[state=online]') !== null")


def say(page: Page, text: str) -> None:
    page.write("#text", text)
    page.press("Enter")


def wait_messages(page: Page, *texts: str) -> None:
    """Wait until the page shows exactly these messages."""
    shown = "deep.querySelectorAll('#messages .message .text').map((one) => one.textContent)"
    page.wait(f"JSON.stringify({shown}) === JSON.stringify({json.dumps(texts)})", 60)


def start_chat(page: Page, names: str, title: str = "") -> None:
    page.click("#new-chat")
    page.write("#people", names)
    page.press("Enter")
    page.wait(f"deep.querySelector('#talk-name').textContent.includes({title or names[:3]!r})")
    page.wait("!deep.querySelector('dialog')")


def check_mail(web_chat: WebChat, mailbox: Mailbox, console: Page) -> None:
    payload = base64.b64encode('{"type": 1, "content": "Is the bike <b>还在</b>?"}'.encode())
    question = {"header": {"red_dot": 1}, "payload": payload.decode()}
    api = Api(web_chat.cluster.http, web_chat.cluster.api_key)
    sent = api.done("/message/send", from_uid="ada", channel_id="dan", channel_type=1, **question)
    wait_for(lambda: mailbox.texts_for("dan@example.com"), 30, "Dan gets no mail")
    assert mailbox.texts_for("dan@example.com") == ["Ada: Is the bike <b>还在</b>?"]
    way = {"message_id": sent["data"]["message_id"], "channel_id": "ada@dan", "channel_type": 1}
    wait_for(
        lambda: api.done("/cluster/message", **way)["reminders"][0]["state"] == "sent", 30, "sent"
    )
    console.go(f"{web_chat.cluster.http}/console/#key={web_chat.cluster.api_key}")
    console.wait("document.querySelector('.verdict') !== null")
    console.run(f"location.hash = '#/message/{way['message_id']}/1/ada@dan'")
    console.wait_text("The application accepted a reminder for dan", ".way")
    forged = {"X-Zmqim-Timestamp": "1", "X-Zmqim-Signature": "0" * 64}
    request = urllib.request.Request(f"http://127.0.0.1:{web_chat.port}/unread", b"{}", forged)
    with pytest.raises(urllib.error.HTTPError, match="403") as refusal:
        urllib.request.urlopen(request)
    refusal.value.close()


@pytest.mark.needs_chromium
def test_people_log_in_chat_get_mail_and_log_out(
    web_chat: WebChat, chromium: Chromium, mailbox: Mailbox, tmp_path
) -> None:
    ada, cy = (web_chat.page(chromium, "127.0.0.1") for _ in range(2))
    bob = web_chat.page(chromium, "localhost")
    for page, name in ((ada, "Ada"), (bob, "Bob"), (cy, "Cy")):
        log_in(page, name)
    cy.go("about:blank")
    wait_for(lambda: not web_chat.is_online("cy"), 30, "Cy stays online")
    start_chat(ada, "Bob, Cy")
    say(ada, "hello <b>everybody</b>")
    bob.wait_text("hello <b>everybody</b>", "#conversations")
    start_chat(bob, "Ada")
    say(bob, "only for you")
    ada.wait_text("only for you", "#conversations")
    ada.click("text=only for you")
    wait_messages(ada, "only for you")
    ada.screenshot(tmp_path / "example.png")
    assert ada.errors + bob.errors == []

    supervisor = web_chat.cluster.pid("supervisor")
    os.kill(supervisor, signal.SIGSTOP)  # It would start the gateway again at once.
    try:
        web_chat.cluster.kill("gateway-1")
        bob.wait("document.querySelector('zmqim-chat[state=lost]') !== null")
        say(bob, "while the gateway is away")
    finally:
        os.kill(supervisor, signal.SIGCONT)
    for tab in (ada, bob):
        wait_messages(tab, "only for you", "while the gateway is away")

    ada.click("#change-name")
    for _ in ("the wish", "the confirmation"):
        ada.click("text=Log out")
    ada.wait("document.querySelector('form').checkVisibility()")
    wait_for(lambda: not web_chat.is_online("ada"), 30, "Ada stays online")
    check_mail(web_chat, mailbox, cy)


@pytest.mark.needs_chromium
def test_the_three_steps_of_the_guide_give_an_app_a_chat(
    new_cluster: ClusterMaker, chromium: Chromium, tmp_path: Path
) -> None:
    folder = tmp_path / "app"
    (folder / "static").mkdir(parents=True)
    (folder / "topology.toml").write_text(example(GUIDE, "topology"))
    (folder / "app.py").write_text(APP_WITH_LOGIN + example(GUIDE, "backend"))
    (folder / "static/index.html").write_text(f"<!doctype html>{example(GUIDE, 'page')}")
    with running(folder, new_cluster) as app:
        pages = []
        for name in ("Ada", "Bob"):
            pages.append(chromium.open(f"http://localhost:{app.port}/as/{name}"))
            pages[-1].wait("document.querySelector('zmqim-chat[state=online]') !== null")
        ada, bob = pages
        start_chat(bob, "ada", "Ada")
        say(bob, "Hello")
        wait_messages(bob, "Hello")
        ada.wait_text("Hello", "#conversations")
        assert ada.errors == bob.errors == []


def run_requests(web_chat: WebChat, code: str) -> None:
    """Run an example of the manual, and check that each request succeeds."""
    variables = {**os.environ, "API": web_chat.cluster.http, "KEY": web_chat.cluster.api_key}
    for command, _ in steps_of(code):
        output = subprocess.check_output(["bash", "-c", command], env=variables)
        assert json.loads(output)["status"] == 200, output


@pytest.mark.needs_chromium
def test_a_buyer_reaches_a_seller_who_has_never_logged_in(
    web_chat: WebChat, chromium: Chromium, mailbox: Mailbox, tmp_path
) -> None:
    recipe = "build/marketplace"
    register, create, answer, close = (code for name, code in examples_of(recipe) if name == "try")
    run_requests(web_chat, register)
    run_requests(web_chat, create)
    listing = example(recipe, "listing-page").replace(":5002", f":{web_chat.me_port}")
    (tmp_path / "web-chat/static/listing.html").write_text(listing)
    ada = chromium.open(f"http://127.0.0.1:{web_chat.port}/static/listing.html")
    ada.wait("document.querySelectorAll('[address][state=online]').length === 2")
    ada.wait_text("Red bike (Ada)", "#talk-name")
    question = "Is it still available?"
    say(ada, question)
    wait_for(lambda: mailbox.texts_for("sam@example.com"), 30, "Sam gets no mail")
    assert mailbox.texts_for("sam@example.com") == [f"Ada: {question}"]

    sam = web_chat.page(chromium, "localhost")
    log_in(sam, "Sam")
    sam.wait_text(question, "#conversations")
    sam.click("text=Red bike (Ada)")
    sam.wait_text("€120", "#subject-card")
    wait_messages(sam, question)
    say(sam, "Let me look")
    wait_messages(ada, question, "Let me look")
    ada.wait_text("Sam Miller", "#messages")
    run_requests(web_chat, answer)
    wait_messages(ada, question, "Let me look", "Yes")

    run_requests(web_chat, close)
    ada.wait("!deep.querySelector('#text')?.checkVisibility()")
    wait_messages(ada, question, "Let me look", "Yes")
    ada.screenshot(tmp_path / "listing.png")


def test_the_route_of_the_recipe_opens_a_chat_unless_it_is_closed_or_the_buyer_is_blocked(
    new_cluster: ClusterMaker, tmp_path: Path
) -> None:
    recipe, folder = "build/marketplace", tmp_path / "web-chat"
    shutil.copytree(EXAMPLE, folder, ignore=shutil.ignore_patterns("zmqim-data"))
    with (folder / "app.py").open("a") as app:
        app.write(example(recipe, "ask-route"))
    register, _, _, close = (code for name, code in examples_of(recipe) if name == "try")
    with running(folder, new_cluster) as web_chat:

        def status_of_ask(listing: int) -> int:
            try:
                url = f"http://127.0.0.1:{web_chat.port}/ask/{listing}"
                with urllib.request.urlopen(url, b"", timeout=30) as response:
                    return response.status
            except urllib.error.HTTPError as error:
                with error:
                    return error.code

        backend = BlockingBackend(web_chat.cluster.http, web_chat.cluster.api_key)
        run_requests(web_chat, register)
        assert [status_of_ask(17), status_of_ask(17)] == [200, 200]
        members = backend.call("/channel/members", {"channel_id": "bike-17:ada"})["members"]
        assert sorted(one["uid"] for one in members) == ["ada", "sam"]
        run_requests(web_chat, close)
        assert status_of_ask(17) == 410
        backend.call("/user/token", {"uid": "ada", "token": "a token for the buyer"})
        backend.call("/user/block", {"uid": "sam", "uids": ["ada"], "on": True})
        assert status_of_ask(18) == 403
