"""The elements on a site with its own login: tokens, logouts, browsers, languages and the page."""

import json
import re
import secrets
import threading
import time
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from helpers.real.axe import faults_of
from helpers.real.drawings import landscape
from helpers.real.running_cluster import RunningCluster, topology_text
from helpers.real.webkit import WebKit
from helpers.signed_jwts import signed_jwt

from zmqim.client import BlockingBackend, text_payload

pytestmark = [pytest.mark.needs_chromium, pytest.mark.needs_node]

SECRET = "a secret of more than thirty-two bytes"
PAGE = """<!doctype html><html lang="en"><meta charset="utf-8"><title>Shop</title>
<meta name="viewport" content="width=device-width"><link rel="icon" href="data:,">
<body style="margin: 0"><main><h1 style="margin: 0">Shop</h1>
<zmqim-chat id="chat" address="{address}" {attributes}></zmqim-chat></main>
<script>
window.inside = (selector) => chat.shadowRoot.querySelector(selector);
window.sockets = [];
window.WebSocket = class extends WebSocket {{
  constructor(address) {{ super(address); sockets.push(this); }}
}};
{script}
</script>
<script type="module" src="{address}/me/components/index.js"></script>"""
UNCHECKED = "chat.token = () => fetch('/token').then((answer) => answer.text())"
OWN_BUBBLE = "getComputedStyle(inside('.own .bubble')).backgroundColor"
LIGHT, DARK = "rgb(11, 110, 95)", "rgb(20, 88, 76)"


class Pages(BaseHTTPRequestHandler):
    def do_GET(self):
        site, now = self.server.site, int(time.time())
        status, text = 200, site.page
        if self.path == "/token":
            claims = {"iss": "app", "aud": "chat", "sub": site.user, "iat": now, "exp": now + 600}
            signed = (200, signed_jwt(claims, SECRET)) if site.user else (401, "")
            status, text = site.failures.pop(0) if site.failures else signed
        self.send_response(status)
        self.send_header("content-type", "text/html")
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def server():
    with ThreadingHTTPServer(("127.0.0.1", 0), Pages) as running:
        running.origin = f"http://127.0.0.1:{running.server_port}"
        threading.Thread(target=running.serve_forever, daemon=True).start()
        yield running
        running.shutdown()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory, server):
    folder = tmp_path_factory.mktemp("cluster")
    (folder / "secret").write_text(SECRET)
    listener = rf'{{ url = \1, me = true, cors_origins = ["{server.origin}"] }}'
    text = topology_text(extra='defaults = "0.7"\npartitions = 2')
    text = re.sub('("http:[^"]*")', listener, text) + (
        '[files]\n[jwt]\nalgorithms = ["HS256"]\nissuer = "app"\naudience = "chat"\n'
        f'secret_file = "{folder}/secret"\n'
    )
    with closing(RunningCluster(folder, text)) as running:
        yield running.up()


class Site:
    """Ann is logged in, and has a message from the doctor."""

    def __init__(self, cluster, origin):
        self.address, self.origin = cluster.http, origin
        self.backend = BlockingBackend(cluster.http, cluster.api_key)
        self.ann, self.ben = (f"{name}-{secrets.token_hex(3)}" for name in ("ann", "ben"))
        self.user, self.failures, self.page = self.ann, [], ""
        self.tell("Your result is here.")

    def tell(self, text, uid=None):
        self.backend.send("doctor", uid or self.ann, text_payload(text))

    def serve(self, attributes='token-url="/token"', script=""):
        self.page = PAGE.format(address=self.address, attributes=attributes, script=script)
        return self.origin + "/"


@pytest.fixture
def site(cluster, server):
    server.site = Site(cluster, server.origin)
    return server.site


def shows(text, selector=".frame"):
    return f"inside({selector!r}).innerText.includes({json.dumps(text)})"


def lacks(text):
    return f"!chat.shadowRoot.innerHTML.includes({json.dumps(text)})"


def answer(tab, text):
    tab.click(".conversation")
    tab.write("#text", text)
    tab.press("Enter")
    tab.wait(shows(text, ".own"))


def test_the_element_outlasts_error_pages_and_follows_the_user(site, chromium, tmp_path):
    site.failures = [(502, "<html><h1>Bad Gateway</h1></html>"), (503, "no healthy upstream")]
    page = chromium.open(site.serve("", UNCHECKED))
    page.click(".conversation")
    page.wait(shows("Your result", "#messages"))

    page.run("window.first = chat.chat; window.asked = 0; true")
    page.run(f"{UNCHECKED}.finally(() => asked++); true")
    page.wait("asked === 1")
    site.tell("Still the same socket.")
    page.wait(shows("Still the same"))
    assert page.run("[chat.chat === first, sockets.length]") == [True, 1]

    site.user = site.ben
    site.tell("Welcome, Ben.", site.ben)
    page.run(f"{UNCHECKED}; true")
    page.wait(f"{shows('Welcome, Ben')} && {lacks('Your result')} && first.state === 'ended'")

    page.click(".conversation")
    page.write("#text", "Half a thought")
    has_draft = "Object.values(sessionStorage).includes('Half a thought')"
    page.wait(has_draft)
    page.write("#search", "doc")
    page.run("chat.chat.logOut()")
    assert not page.run(has_draft)
    page.wait(f"{shows('logged out')} && {lacks('Welcome')} && {lacks('doctor')}")
    assert page.run(lacks(site.ben))
    page.run("chat.dir = 'rtl'")
    assert page.run("getComputedStyle(inside('#connection').firstChild).direction") == "ltr"
    page.screenshot(tmp_path / "logged-out.png")
    assert faults_of(page) == []

    # The same function now gives the tokens of another user.
    site.user = site.ann
    page.click("text=Try again")
    page.wait(f"{shows('Still the same')} && {lacks('Welcome')}")


def test_the_profiles_logout_removes_the_copy_before_the_page_can_leave(site, chromium):
    script = f"""import("{site.address}/me/client/offline.js").then(({{ offlineCopy }}) => {{
      window.kept = new Map();
      const store = {{ getItem: (key) => kept.get(key), setItem: (key, text) => kept.set(key, text),
        removeItem: (key) => kept.delete(key), getAllKeys: () => [...kept.keys()] }};
      Object.assign(chat, {{ uid: "{site.ann}", options: {{ offline: offlineCopy(store) }},
        tokenUrl: "/token", logOut: () => void (window.left = [...kept.keys()]) }});
    }})"""
    page = chromium.open(site.serve("", script))
    page.wait("[...kept.values()].join().includes('doctor')")
    page.click("#change-name")
    page.click("text=Log out")
    page.click("dialog:last-of-type .primary")
    page.wait("window.left && chat.getAttribute('state') === 'ended'")
    assert page.run("[left, kept.size]") == [[], 0]


def test_the_address_of_the_token_needs_no_script(site, chromium):
    site.user, site.failures = None, [(502, "")]
    page = chromium.open(site.serve())
    page.wait(shows("Your login is not valid"))
    site.user = site.ann
    page.click("text=Try again")
    page.wait(shows("Your result"))
    # A page that also imports the client gets the same one.
    client = f"import('{site.address}/me/client/index.js')"
    assert page.run(f"{client}.then(({{ Chat }}) => chat.chat instanceof Chat)")


def test_a_browser_without_light_dark_has_the_same_colours(site, chromium):
    old = "CSS.supports = (_, value) => !String(value).includes('light-dark')"
    page = chromium.open(site.serve(script=old))
    answer(page, "Thank you")
    rules = "chat.shadowRoot.adoptedStyleSheets.flatMap((one) => [...one.cssRules])"
    assert page.run(f"{rules}.filter((one) => one.cssText.includes('light-dark')).length") == 0
    assert page.run(OWN_BUBBLE) == LIGHT
    page.run("document.documentElement.style.colorScheme = 'dark'")
    page.wait(f"{OWN_BUBBLE} === '{DARK}'")
    page.run("chat.theme = 'light'")
    page.wait(f"{OWN_BUBBLE} === '{LIGHT}'")


def test_the_back_button_leaves_a_picture_a_thread_and_a_conversation(site, chromium, tmp_path):
    router = "history.replaceState(history.state ?? { route: 7 }, '')"
    page = chromium.open(site.serve('token-url="/token" back-button', router), width=390)
    page.click(".conversation")
    page.wait("history.state.zmqim?.layers.length === 1")
    page.run("chat.open(chat.conversation, { thread: 1 })")
    (tmp_path / "a.jpg").write_bytes(landscape(120, 60))
    page.pick("#file", tmp_path / "a.jpg")
    page.wait("inside('#tray').children.length > 0")
    page.click("#send")
    page.wait("inside('.sent') && inside('.attachment img')?.naturalWidth > 0")
    page.click(".attachment img")
    page.wait("history.state.zmqim.layers.length === 3")
    assert page.run("history.state.route") == 7

    in_thread = "inside('#talk').hasAttribute('data-thread')"
    page.run("history.back()")
    page.wait(f"!inside('.viewer') && {in_thread}")
    page.reload()
    page.wait(in_thread)
    page.run("history.back()")
    page.wait(f"!{in_thread} && chat.conversation !== null")
    page.run("history.back()")
    page.wait("chat.conversation === null")
    page.run("history.forward()")
    page.wait("chat.conversation?.id === 'doctor'")
    page.click("#back")
    page.wait("chat.conversation === null && !history.state.zmqim")
    assert (page.run("history.state"), page.errors) == ({"route": 7}, [])


def test_the_title_counts_and_only_a_hidden_tab_sounds(site, chromium):
    notes = """window.notes = 0; const { start } = OscillatorNode.prototype;
      OscillatorNode.prototype.start = function (time) { notes++; start.call(this, time); }"""
    page = chromium.open(site.serve(script=notes))
    page.wait(shows("Your result"))
    assert page.run("document.title") == "Shop"
    page.run("chat.titleCount = chat.sound = true")
    page.wait("document.title === '(1) Shop'")
    page.click("h1")
    site.tell("A second one.")
    page.wait("document.title === '(2) Shop'")
    assert page.run("notes") == 0

    # All tabs of the headless shell count as visible.
    page.run("Object.defineProperty(document, 'hidden', { value: true }); document.title = 'Cart'")
    page.wait("document.title === '(2) Cart'")
    site.tell("A third one.")
    page.wait("document.title === '(3) Cart' && notes === 2")
    page.run("chat.remove()")
    page.wait("document.title === 'Cart'")


def test_a_language_loads_on_demand_and_arabic_runs_from_the_right(site, chromium, tmp_path):
    early = """customElements.whenDefined("zmqim-chat").then(() =>
      chat.open({ type: 1, id: "doctor" }))"""
    page = chromium.open(site.serve('token-url="/token" lang="de-AT"', early))
    page.wait("inside('#text').placeholder === 'Nachricht schreiben' && !inside('#talk').hidden")
    loaded = "performance.getEntriesByType('resource').map((one) => one.name).join(' ')"
    assert re.findall(r"parts/(\w\w)-", page.run(loaded)) == ["de"]

    page.run("chat.lang = 'ar'")
    page.wait("inside('#text').placeholder === 'اكتب رسالة' && !inside('#talk').hidden")
    page.write("#text", "شكرًا جزيلًا")
    page.press("Enter")
    page.wait(shows("شكرًا", ".own.sent, .own:has(.is-sent)"))
    left = "inside({!r}).getBoundingClientRect().left".format
    assert page.run(f"{left('.own .bubble')} < {left('.people')}")
    page.screenshot(tmp_path / "arabic.png")
    page.run("chat.theme = 'dark'")
    page.show(width=390)
    assert page.run("getComputedStyle(inside('#back svg')).scale") == "-1 1"
    page.screenshot(tmp_path / "arabic-dark-phone.png")
    assert (faults_of(page), page.errors) == ([], [])


@pytest.mark.needs_webkit
def test_a_user_reads_and_writes_in_webkit(site, tmp_path):
    with WebKit(tmp_path) as tab:
        tab.go(site.serve())
        answer(tab, "Thank you")
        middle = "(({ x, y }) => [x + 30, y + 20])(inside('#text').getBoundingClientRect())"
        assert tab.run(f"chat.shadowRoot.elementFromPoint(...{middle}).id") == "text"
        assert tab.run(OWN_BUBBLE) == LIGHT
        site.tell("You are welcome.")
        tab.wait(f"{shows('You are welcome', '#messages')} && chat.chat.unread === 0")

        height = "inside('#text').offsetHeight"
        one_line = tab.run(height)
        for key in ("one", "Shift+Enter", "two", "Shift+Enter", "three"):
            tab.press(key)
        tab.wait(f"{height} > {one_line} + 40")
        tab.press("Enter")
        tab.wait(f"{height} === {one_line} && {shows('three', '#messages')}")
