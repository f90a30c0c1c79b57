"""One public server, with the commands and the code of its page.

A visitor on a second machine sees only what the internet would. Caddy signs its own certificates,
and the visitor's browser trusts that authority.
"""

import re
import shutil
from contextlib import contextmanager

import pytest
from helpers.deployments.backend import history, send
from helpers.deployments.cache import CLONE, TODAY
from helpers.deployments.machine import LOWER_LIMITS
from helpers.deployments.manual import commands, examples, section, table_commands
from helpers.deployments.outside import reached_ports
from helpers.real.chromium import Chromium
from helpers.real.running_cluster import wait_for

PAGE = "start/one-server"
RUNNING, EMBEDDING = "Keep it running", "Put the chat on your page"
ADDRESS = "192.0.2.1"
HOSTS = f"{ADDRESS} chat.example.com www.example.com"
COMPOSE = "docker compose -p chat"
SITE_FILES = {
    "caddy/options.caddy": "local_certs\nskip_install_trust\n",
    "caddy/other-sites.caddy": "www.example.com {\n\treverse_proxy 127.0.0.1:8000\n}\n",
    "compose.override.yaml": LOWER_LIMITS
    + "    environment: {SSL_CERT_FILE: /etc/zmqim-topology/root.crt}\n",
}
APP = """
import os, time, jwt
from flask import Flask, request, session
app = Flask("shop")
app.secret_key = os.urandom(16)
@app.get("/")
def page():
    session.update(uid=request.args["uid"], name=request.args["uid"].title())
    return '<!doctype html><link rel="icon" href="data:,">' + {html!r}
{token}
app.run(port=8000)
"""
PUBLIC_CHECKS = ("public name", "certificate", "login", "socket", "upload", "backend's API")
BACKEND_PATHS = ("/", "/route", "/varz", "/console/", "/metrics", "/me/../varz", "/me/%2e%2e/varz")


@pytest.fixture
def new_server(new_machine):
    """A function that returns a bare server with the clone, and with the site's own files."""

    def make(name):
        server = new_machine(name, HOSTS)
        server.start_engine()
        server.environment["ZMQIM_IMAGE"] = TODAY  # A build needs the internet.
        (server.home / "zmqim").symlink_to(CLONE)
        for path, text in SITE_FILES.items():
            server.write(f"/srv/chat/{path}", text)
        return server

    return make


def checks_of(output):
    """Return the word of `zmqim doctor` for each check of the public address."""
    words = {name: word for word, name in re.findall(r"(?m)^(ok|change) +(.+?)  ", output)}
    return {name: words.get(name) for name in PUBLIC_CHECKS}


def trust_caddy(server, visitor):
    """Give the certificate of Caddy's authority to the container of zmqim, and to the visitor."""
    root = server.run(f"{COMPOSE} exec caddy cat /data/caddy/pki/authorities/local/root.crt")
    server.write("/srv/chat/topology/root.crt", root)
    (visitor.home / "root.crt").write_text(root)
    visitor.run("mkdir -p .pki/nssdb && certutil -d sql:.pki/nssdb -N --empty-password")
    visitor.run("certutil -d sql:.pki/nssdb -A -n caddy -t C,, -i root.crt")


def start_app(server, secret):
    (token,), (html,) = (examples(PAGE, EMBEDDING, kind) for kind in ("python", "html"))
    (server.home / "app.py").write_text(APP.format(token=token, html=html))
    output = server.start(f"{secret} exec python app.py")
    wait_for(lambda: "Running on" in output.read_text(), 30, output.read_text)


@contextmanager
def visit(visitor, uid):
    """Open the site as a user, in a new browser that has nothing stored."""
    folder = visitor.home / uid
    folder.mkdir()
    with visitor.network(), pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOME", str(visitor.home))
        browser = Chromium(folder, f"--host-resolver-rules=MAP *.example.com {ADDRESS}")
    with browser:
        page = browser.open(f"https://www.example.com/?uid={uid}")
        page.wait_text(uid.title(), ".me")
        yield page
        assert page.errors == []
    shutil.rmtree(folder)


def say(page, text):
    page.write("#text", text)
    page.press("Enter")


def open_chat(page, name):
    page.wait_text(name, "#conversations")
    page.click(".conversation")


def check_that_only_users_get_in(server, visitor, key):
    assert reached_ports(server, ADDRESS, visitor) == {443}
    # With HTTP/2, curl fails if a server answers before it has read the body.
    curl = f"curl -sS --http1.1 --path-as-is --cacert root.crt -H 'token: {key}'"
    status = f"{curl} -o body -w '%{{http_code}}'"
    for path in BACKEND_PATHS:
        assert visitor.run(f"{status} https://chat.example.com{path}") == "404", path
    token = """-d '{"uid": "ann", "token": "mine"}' https://chat.example.com/user/token"""
    assert visitor.run(f"{status} {token}") == "404"


def back_up_as_at_night(server):
    """End the sleep of the service `backup`, and wait for its backup."""
    backups = server.root / "var/backups/zmqim"
    before = set(backups.glob("*.backup.json"))
    assert before, "the installation makes the first backup"
    server.run(f"{COMPOSE} exec backup sh -c 'kill $(cat /proc/1/task/1/children)'")
    wait_for(
        lambda: set(backups.glob("*.backup.json")) - before,
        90,
        lambda: server.run(f"{COMPOSE} logs backup"),
    )


def test_two_users_chat_over_https_through_an_upgrade_and_each_loss(new_server, new_machine):
    server, visitor = new_server("server"), new_machine("visitor", HOSTS)
    server.connect(ADDRESS, visitor, "192.0.2.2")
    copy, log_in, install, doctor = commands(PAGE, "Install")
    assert (copy.split()[0], log_in.split()[0]) == ("scp", "ssh")  # `new_server` stands for these.
    secret = re.search(r"CHAT_JWT_SECRET=\w+", server.run(install))[0]
    assert checks_of(server.attempt(doctor)[1])["certificate"] == "change"
    trust_caddy(server, visitor)
    assert checks_of(server.attempt(doctor)[1]) == dict.fromkeys(PUBLIC_CHECKS, "ok")

    add_key = re.search("`(keys add .*?)`", section(PAGE, "What you get"))[1]
    key = server.run(f"{COMPOSE} exec zmqim zmqim {add_key} 2> /dev/null")
    assert send(server, key) == 1
    check_that_only_users_get_in(server, visitor, key)

    start_app(server, secret)
    with visit(visitor, "ann") as ann, visit(visitor, "ben") as ben:
        ann.click("#new-chat")
        ann.write("#people", "ben")
        ann.press("Enter")
        ann.wait("!deep.querySelector('.talk').hidden && !deep.querySelector('dialog[open]')")
        say(ann, "Is the shop open?")
        open_chat(ben, "Ann")
        ben.wait_text("Is the shop open?", "#messages")
        say(ben, "Until six.")
        ann.wait_text("Until six.", "#messages")

    (upgrade,) = table_commands(PAGE, RUNNING, "keep 30 backups")
    server.run(upgrade)
    back_up_as_at_night(server)

    _, restore = commands(PAGE, RUNNING)
    server.run(f"{COMPOSE} down && docker volume rm chat_data")
    server.run(restore)
    with visit(visitor, "ann") as ann, visit(visitor, "ben") as ben:
        open_chat(ann, "Ben")
        ann.wait_text("Until six.", "#messages")
        say(ann, "I am on my way.")
        open_chat(ben, "Ann")
        ben.wait_text("I am on my way.", "#messages")
    check_that_only_users_get_in(server, visitor, key)

    server.close()
    second = new_server("second")
    shutil.copytree(server.root / "var/backups/zmqim", second.root / "var/backups/zmqim")
    second.run(restore)
    assert history(second, key) == [1]
    assert secret.endswith(second.run(f"{COMPOSE} exec zmqim zmqim keys jwt 2> /dev/null"))
