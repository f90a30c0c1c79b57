"""The elements behind a network that is slow or breaks: round trips, and what a person intends."""

import json
import re
import secrets
import threading
import time
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

import httpx
import pytest
from helpers.clients.me_rig import ALL_FEATURES
from helpers.real.line import Line
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for
from helpers.signed_jwts import signed_jwt

from tools.ports import free_port
from zmqim.client import BlockingBackend, text_payload

pytestmark = pytest.mark.needs_chromium

SECRET = "a secret of more than thirty-two bytes"
# The page's clock can jump, so that no test waits for the client's 30 s of patience.
PAGE = """<!doctype html><html lang="en"><meta charset="utf-8"><title>Shop</title>
<link rel="icon" href="data:,"><script>
const now = performance.now.bind(performance);
window.skipped = 0;
performance.now = () => now() + skipped;
</script><script type="module" src="{address}/me/components/index.js"></script>{element}"""
WARNS = "!dispatchEvent(new Event('beforeunload', { cancelable: true }))"
CUTS = ("before", "at the request", "at the response", "after")
QUIET_SECONDS = 0.25


class Pages(BaseHTTPRequestHandler):
    def do_GET(self):
        site = self.server.site
        self.send_response(200)
        self.send_header("content-type", "text/html")
        self.end_headers()
        self.wfile.write((site.jwt() if self.path == "/token" else site.page).encode())

    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    folder = tmp_path_factory.mktemp("cluster")
    (folder / "secret").write_text(SECRET)
    with closing(Line()) as line, ThreadingHTTPServer(("127.0.0.1", 0), Pages) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        server.origin = f"http://127.0.0.1:{line.add(server.server_port)}"
        socket_port = free_port()
        text = topology_text(extra=f'defaults = "0.8"\npartitions = 2\n{ALL_FEATURES}')
        http = rf'{{ url = \1, me = true, cors_origins = ["{server.origin}"] }}'
        line.add(int(re.search(r'"ws:[^"]*:(\d+)"', text)[1]), socket_port)
        ws = rf'{{ url = \1, advertise = "ws://127.0.0.1:{socket_port}" }}'
        text = re.sub('("ws:[^"]*")', ws, re.sub('("http:[^"]*")', http, text)) + (
            '[jwt]\nalgorithms = ["HS256"]\nissuer = "app"\naudience = "chat"\n'
            f'secret_file = "{folder}/secret"\n[files]\n[notifications.webhook]\n'
            f'url = "http://127.0.0.1:{free_port()}"\nsecret_file = "{folder}/secret"\n'
        )
        with closing(RunningCluster(folder, text)) as cluster:
            server.cluster, server.line = cluster.up(), line
            server.address = f"http://127.0.0.1:{line.add(urlsplit(cluster.http).port)}"
            yield server
        server.shutdown()


class Site:
    """Ann has a chat with Ben, and is a member of his group."""

    def __init__(self, world, chromium):
        world.site, self.world, self.line, self.chromium = self, world, world.line, chromium
        self.line.mend()
        self.backend = BlockingBackend(world.cluster.http, world.cluster.api_key)
        self.ann, self.ben = (f"{name}-{secrets.token_hex(3)}" for name in ("ann", "ben"))
        for uid, name in ((self.ann, "Ann Lee"), (self.ben, "Ben Okafor")):
            self.backend.set_profile(uid, name=name)
        self.backend.send(self.ann, self.ben, text_payload("Is the bike there?"))
        self.backend.send(self.ben, self.ann, text_payload("Yes, it is"))
        self.group = self.backend.start_group(self.ben, "Riders", [self.ann])
        self.backend.send(self.ben, self.group, text_payload("We ride at noon"), 2)
        self.room = {"channel_id": f"live-{self.ann}", "channel_type": 9}
        wait_for(lambda: len(self.backend.conversations(self.ann)) == 2, 30, "the list")

    def jwt(self):
        now = int(time.time())
        claims = {"iss": "app", "aud": "chat", "sub": self.ann, "iat": now, "exp": now + 600}
        return signed_jwt(claims, SECRET)

    def serve(self, tag="zmqim-chat", more=""):
        address = self.world.address
        element = f'<{tag} id="one" address="{address}" token-url="/token" {more}></{tag}>'
        self.page = PAGE.replace("{address}", address).replace("{element}", element if tag else "")
        return self.world.origin + "/"

    def visit(self, *element):
        page = self.chromium.open(self.serve(*element))
        page.wait("one.chat.state === 'online'")
        return page

    def open_room(self):
        self.backend.call("/channel", {**self.room, "open": 1, "subscribers": [self.ben]})
        self.backend.send(self.ben, self.room["channel_id"], text_payload("Welcome"), 9)
        return "zmqim-conversation", f'channel="{self.room["channel_id"]}" type="9" watch'

    def logs_in(self, token):
        body = {"uid": self.ann, "token": token, "device_flag": 1}
        return httpx.post(f"{self.world.cluster.http}/me/login", json=body).is_success

    def devices(self):
        return self.backend.call("/notifications/devices", {"uid": self.ann})["devices"]


@pytest.fixture
def site(world, chromium):
    return Site(world, chromium)


# ---- round trips ----


def trips_until(site, url, text):
    """Return how often the browser waits for the servers until the page shows `text`.

    The line holds all responses until both sides are quiet, and then delivers them together. It
    adds nothing for the handshakes of TCP and TLS.
    """
    page, line = site.chromium.open("about:blank"), site.line
    page.call("Network.clearBrowserCache")
    page.call("Network.enable")
    line.hold()
    page.begin("Page.navigate", url=url)
    trips, shows = 0, f"deep.text(document.body).includes({text!r})"
    try:
        while trips < 30:
            pieces = -1
            while pieces != (pieces := line.pieces):
                time.sleep(QUIET_SECONDS)
            # The tab answers no command while it waits for its page.
            if trips and page.run(shows):
                break
            trips += line.step()
    finally:
        line.step(is_last=True)
    page.close()
    return trips


@pytest.mark.parametrize("shown", ["list", "direct chat", "group", "live room"])
def test_a_first_visit_needs_nine_round_trips(site, shown):
    element, text = {
        "list": (("zmqim-chat",), "Ben Okafor"),
        "direct chat": (("zmqim-conversation", f'channel="{site.ben}" type="1"'), "Yes, it is"),
        "group": (("zmqim-conversation", f'channel="{site.group}"'), "We ride at noon"),
        "live room": (site.open_room(), "Welcome"),
    }[shown]
    # On a slow machine, a response can miss its step.
    counts = []
    while len(counts) < 3 and min(counts, default=10) > 9:
        site.line.requests.clear()
        counts.append(trips_until(site, site.serve(*element), text))
    assert min(counts) <= 9, [one.partition(b"\r")[0] for one in site.line.requests]


# ---- actions that end something ----


def open_details(page, channel):
    page.run(f"one.open({json.dumps(channel)})")
    page.click("#show-details")


def confirm(page):
    page.click("dialog:last-of-type .primary")


def block(site, page):
    open_details(page, {"type": 1, "id": site.ben})
    yield "/me/user/block ", lambda: site.backend.blocked(site.ann) == [site.ben]
    page.click("#block")
    yield


def leave(site, page):
    open_details(page, {"type": 2, "id": site.group})
    page.click("#leave")
    yield "/me/group/leave", lambda: len(site.backend.conversations(site.ann)) == 1
    confirm(page)
    yield


def delete(site, page):
    open_details(page, {"type": 1, "id": site.ben})
    page.click("[data-action=deleteChat]")
    yield "/me/conversations/delete", lambda: len(site.backend.conversations(site.ann)) == 1
    confirm(page)
    yield


def recall(site, page):
    page.run(f"one.open({{ type: 1, id: '{site.ben}' }})")
    page.wait_text("Is the bike", "#messages")
    page.run("deep.querySelector('.own .more').click()")
    yield "/me/message/recall", lambda: site.backend.history(site.ann, site.ben)[0].is_deleted
    page.click("text=Recall")
    yield


def act_with_a_cut(site, steps, cut):
    """Run an action's last step with a cut network. Return the check of its effect."""
    path, is_done = next(steps)
    if cut == "before":
        site.line.cut()
    elif cut != "after":
        site.line.cut_at(f"POST {path}".encode(), passes=cut == "at the response")
    next(steps)
    if cut == "after":
        wait_for(is_done, 30, "the effect")
        site.line.cut()
    wait_for(lambda: site.line.is_cut, 30, "the cut")
    return is_done


def mend(site, page):
    site.line.mend()
    page.run("dispatchEvent(new Event('online'))")


ACTIONS = [block, leave, delete, recall]
FAILURE = "deep.querySelector('.toast.bad')?.textContent"


@pytest.mark.parametrize("cut", CUTS)
@pytest.mark.parametrize("action", ACTIONS)
def test_an_action_takes_effect_after_a_short_cut(site, action, cut):
    page = site.visit()
    is_done = act_with_a_cut(site, action(site, page), cut)
    if cut != "after":
        page.wait(WARNS)
    mend(site, page)
    wait_for(is_done, 30, "the effect")
    page.wait(f"one.chat.state === 'online' && !({WARNS})")
    shown = {
        block: "one.chat.blocked.length === 1",
        recall: "!deep.text(document.body).includes('Is the bike')",
    }
    page.wait(shown.get(action, "deep.querySelectorAll('#conversations li').length === 1"))
    assert page.run(FAILURE) is None


@pytest.mark.parametrize("action", ACTIONS)
def test_a_person_sees_that_an_action_has_failed_after_a_long_cut(site, action):
    page = site.visit()
    is_done = act_with_a_cut(site, action(site, page), "before")
    page.run("deep.querySelectorAll('dialog').forEach((it) => it.close()); skipped = 30_000")
    assert "did not confirm" in page.wait(FAILURE)
    mend(site, page)
    page.wait("one.chat.state === 'online' && !one.chat.blocked.length")
    assert (is_done(), page.run("one.chat.conversations.length")) == (False, 2)


def log_out(site, page):
    device = "{ service: 'webhook', token: one.chat.uid, device_id: await one.chat.deviceId() }"
    page.run(f"(async () => one.chat.call('/notifications/register', {device}))()")
    token = site.jwt()
    page.run("one.logOut = () => one.chat.logOut(); 0")
    page.click("#change-name")
    page.click("[data-action=logOut]")
    yield "/me/logout", lambda: not site.devices() and not site.logs_in(token)
    confirm(page)
    page.wait("one.getAttribute('state') === 'ended' && !deep.text(document.body).includes('Ben')")
    yield


@pytest.mark.parametrize("cut", CUTS)
def test_a_logout_ends_the_page_at_once_and_the_login_when_the_network_is_back(site, cut):
    page = site.visit()
    is_done = act_with_a_cut(site, log_out(site, page), cut)
    mend(site, page)
    wait_for(is_done, 30, "the logout")
    page.wait("!localStorage['zmqim logins'].includes(one.chat.uid)")
    assert page.run(f"[one.chat.state, {FAILURE}]") == ["ended", None]


def test_a_logout_ends_other_tabs_and_outlives_its_own(site):
    other, page = site.visit(), site.visit()
    is_done = act_with_a_cut(site, log_out(site, page), "before")
    other.wait("one.chat.state === 'ended' && !deep.text(document.body).includes('Ben')")
    page.run("skipped = 30_000")
    assert "did not confirm" in page.wait(FAILURE)
    page.close()
    other.close()
    site.line.mend()
    assert not is_done()
    site.chromium.open(site.serve(""))
    wait_for(is_done, 30, "the logout")


def test_a_waiting_logout_leaves_the_next_login_alone(site):
    page = site.visit()
    act_with_a_cut(site, log_out(site, page), "before")
    page.close()
    site.line.mend()
    site.line.requests.clear()
    page = site.visit()
    page.wait("!localStorage['zmqim logins'].includes(one.chat.uid)")
    assert [one for one in site.line.requests if b"/logout" in one] == []


@pytest.mark.parametrize("place", ["chat", "live room"])
def test_the_browser_warns_while_a_text_waits(site, place):
    direct = ("zmqim-conversation", f'channel="{site.ben}" type="1"')
    page = site.visit(*(direct if place == "chat" else site.open_room()))
    page.write("#text", "I take it")
    assert not page.run(WARNS)
    site.line.cut()
    page.press("Enter")
    assert page.run(WARNS)
    mend(site, page)
    page.wait(f"!({WARNS}) && deep.text(document.body).includes('I take it')")
    page.wait("!deep.querySelector('.sending, .failed')")
