"""The two companies of examples/tenants and of their guide, in Chromium."""

import json
import os
import shutil
import subprocess
import sys
from contextlib import ExitStack, contextmanager

import pytest
from helpers.clients.http_calls import Api
from helpers.manual_examples import example
from helpers.real.running_cluster import wait_for
from helpers.repository import ROOT

from tools.ports import free_port, free_ports

pytestmark = [pytest.mark.needs_chromium, pytest.mark.promise("P38")]
PORTS = ("5100", "5200", "5001", "5002", "8000")
GUIDE, WEB_CHAT = "build/tenants", "start/web-chat"
APP_WITH_LOGIN = """
from flask import Flask

app = Flask(__name__)
app.secret_key = "for the cookie"

@app.get("/as/<company>/<name>")
def log_in(company, name):
    session.update(company=company, uid=name.lower(), name=name)
    return app.send_static_file("index.html")
"""


@contextmanager
def running(folder, new_cluster, monkeypatch, bot_token=""):
    """Run the topology, the bot and the Flask app of a folder. Yield the app's URL and the API."""
    monkeypatch.setenv("CHAT_JWT_SECRET", "a secret of more than thirty-two bytes")
    ports = dict(zip(PORTS, free_ports(len(PORTS)), strict=True))
    for name in ("topology.toml", "bot.py", "static/index.html"):
        text = (folder / name).read_text()
        for wanted, free in ports.items():
            text = text.replace(f":{wanted}", f":{free}")
        (folder / name).write_text(text)
    bus = f"bus_port = {free_port()}\n"  # Each of the three processes takes two ports from here on.
    cluster = new_cluster(bus)
    cluster.topology.write_text(bus + (folder / "topology.toml").read_text())
    cluster.up(cwd=folder)
    api = Api(cluster.http, cluster.api_key)
    if bot_token:
        api.done("/user/token", uid="support-bot", token=bot_token)
    output = folder.parent / "programs.out"
    with ExitStack() as stack, output.open("w") as file:
        for words in (["bot.py"], ["-m", "flask", "run", "--port", str(ports["8000"])]):
            program = subprocess.Popen(
                [sys.executable, *words], cwd=folder, env=os.environ, stdout=file, stderr=file
            )
            stack.callback(program.wait)
            stack.callback(program.terminate)
        wait_for(lambda: "Running on" in output.read_text(), 30, output.read_text)
        wait_for(lambda: api.call("POST", "/user/onlinestatus", ["support-bot"])[1], 30, "the bot")
        yield f"http://localhost:{ports['8000']}", api


def online(chromium, url):
    page = chromium.open(url)
    page.wait("document.querySelector('zmqim-chat[state=online]') !== null")
    return page


def write_to(page, names, title, text):
    page.click("#new-chat")
    page.write("#people", names)
    page.press("Enter")
    page.wait(f"deep.querySelector('#talk-name').textContent === {json.dumps(title)}")
    page.wait("!deep.querySelector('dialog')")
    page.write("#text", text)
    page.press("Enter")
    page.wait_text(text, "#messages")


def text_of(page):
    return page.run("document.querySelector('zmqim-chat').shadowRoot.firstChild.innerText")


def test_two_companies_share_only_their_support_bot(new_cluster, chromium, tmp_path, monkeypatch):
    folder = tmp_path / "tenants"
    shutil.copytree(ROOT / "examples/tenants", folder, ignore=shutil.ignore_patterns("zmqim-data"))
    with running(folder, new_cluster, monkeypatch) as (url, api):
        people = ("acme", "Ada"), ("acme", "Bob"), ("globex", "Bob")
        ada, bob, rival = (online(chromium, f"{url}/?company={c}&name={n}") for c, n in people)
        write_to(ada, "Bob", "Bob", "for our Bob")
        bob.wait_text("for our Bob", "#conversations")

        # Cy has never logged in, and the backend's group has no name, so the page shows their ids.
        write_to(ada, "bob, cy, support-bot", "bob, cy, and support-bot", "hello, group")
        bob.wait_text("hello, group", "#conversations")
        ada.wait_text("You wrote: hello, group", "#messages")
        answers = ada.run("deep.querySelector('#messages').innerText").count("You wrote")
        assert answers == 1  # The bot has ignored the notice of the new group.
        api.done("/channel", channel_id="acme:lobby", channel_type=2, subscribers=["acme:ada"])
        api.sent("acme:cy", "acme:lobby", '{"type": 1, "content": "welcome"}', channel_type=2)
        ada.wait_text("lobby", "#conversations")
        ada.click("#new-chat")
        ada.wait_text("cy", ".people-offers")
        assert "acme:" not in text_of(ada)
        ada.press("Escape")

        write_to(rival, "acme:ada", "acme:ada", "from the rival")  # This means globex:acme:ada.
        for page, company in ((ada, "acme"), (rival, "globex")):
            write_to(page, "support-bot", "Support", "help")
            page.wait_text(f"Support for {company} here. You wrote: help", "#messages")
        assert "from the rival" not in text_of(ada)
        assert "for our Bob" not in text_of(rival)
        assert "hello, group" not in text_of(rival)
        ada.screenshot(tmp_path / "tenants.png")
        assert ada.errors + bob.errors + rival.errors == []


def test_the_guide_gives_the_web_chat_tenants_and_a_bot(
    new_cluster, chromium, tmp_path, monkeypatch
):
    folder, listener = tmp_path / "app", '"wkproto://127.0.0.1:5100"'
    (folder / "static").mkdir(parents=True)
    topology = example(WEB_CHAT, "topology").replace("listeners = [", f"listeners = [{listener},")
    (folder / "topology.toml").write_text(topology + example(GUIDE, "try-config"))
    route = example(WEB_CHAT, "backend")
    (line,) = (one.strip() for one in route.splitlines() if "user = " in one)
    route = route.replace(line, example(GUIDE, "backend").strip())
    (folder / "app.py").write_text(APP_WITH_LOGIN + route)
    (folder / "bot.py").write_text(example(GUIDE, "bot"))
    (folder / "static/index.html").write_text(f"<!doctype html>{example(WEB_CHAT, 'page')}")
    with running(folder, new_cluster, monkeypatch, "choose-a-long-one") as (url, api):
        ada = online(chromium, f"{url}/as/acme/Ada")
        write_to(ada, "bob", "bob", "hello")
        wait_for(lambda: api.history("acme:bob", "acme:ada"), 30, "Bob gets no message")
        write_to(ada, "support-bot", "support-bot", "help")
        ada.wait_text("Support for acme here. You wrote: help", "#messages")
        assert ada.errors == []
