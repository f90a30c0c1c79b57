"""The live room of examples/live in Chromium: the element, and the client below it."""

from __future__ import annotations

import itertools
import json
import os
import re
import runpy
import shutil
import threading
import time
from base64 import b64decode, b64encode
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import httpx
import pytest
from helpers.clients.http_calls import Api
from helpers.real.axe import serious_faults_of
from helpers.real.chromium import Chromium, Page
from helpers.real.running_cluster import RunningCluster
from helpers.repository import ROOT
from helpers.signed_jwts import signed_jwt
from werkzeug.serving import make_server

from tools.ports import free_port, free_ports

pytestmark = pytest.mark.needs_chromium

PORTS = ("5200", "5001", "5002", "8000")
SECRET = "a secret of more than thirty-two bytes"
CROWD_SECONDS = float(os.environ.get("ZMQIM_LIVE_SECONDS", "2"))
"""How long the test of the memory watches 50 messages a second."""
PIXEL = "R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7"
NAMES = ("Mia", "Noah", "Léa", "Ravi", "Ming", "Olga", "Tomás", "Amara")
SAYINGS = (
    "Hello from Lisbon!",
    "wow",
    "Will there be a recording? I have to leave in ten minutes, and do not want to miss the end.",
    "Go go go",
    "The sound is fine here",
)
# The page gets these lines, to show its element and the frames that it sends.
PROBE = """
window.one = document.querySelector("zmqim-conversation");
window.sent = [];
const send = WebSocket.prototype.send;
WebSocket.prototype.send = function (text) {
  window.socket = this;
  sent.push(JSON.parse(text));
  send.call(this, text);
};
window.texts = () => [...one.shadowRoot.querySelectorAll("#messages .live-text")]
  .map((it) => it.textContent);
window.calls = () => performance.getEntriesByType("resource").map((it) => new URL(it.name).pathname)
  .filter((path) => /^\\/me\\/(?!client|components)/.test(path));
"""


class Site:
    """The running example. Each test opens a room of its own."""

    def __init__(self, cluster: RunningCluster, ports: dict[str, int]) -> None:
        self.cluster = cluster
        self.origin = f"http://127.0.0.1:{ports['8000']}"
        self.address = f"http://127.0.0.1:{ports['5002']}"
        self.api = Api(f"127.0.0.1:{ports['5001']}", cluster.api_key)
        self.api_port = ports["5001"]
        self.room = "launch"
        self._numbers = itertools.count()

    def call(self, path: str, **body: object) -> object:
        return self.api.done(path, channel_id=self.room, channel_type=9, **body)

    def open_room(self, room: str, **flags: int) -> None:
        self.room = room
        self.call("/channel", subscribers=["ada"], **{"open": 1, "watch_without_token": 1} | flags)
        self.call("/group/update", name="Launch day")

    def say(self, uid: str, text: str, **more: object) -> dict[str, object]:
        payload = json.dumps({"type": 1, "content": text})
        return self.api.sent(uid, self.room, payload, channel_type=9, **more)

    def chatter(self) -> None:
        number = next(self._numbers)
        self.say(f"fan{number % len(NAMES)}", f"{SAYINGS[number % len(SAYINGS)]} #{number}")

    def chatter_then(self, count: int, text: str) -> None:
        """Write `count` messages at the pace of a crowd, and then the text."""
        for _ in range(count):
            self.chatter()
            time.sleep(0.02)
        self.say("fan0", text)

    def visit(self, browser: Chromium, name: str = "", **options: object) -> Page:
        page = browser.open(f"{self.origin}/?name={name}", **options)
        page.wait("window.one?.chat?.state === 'online'")
        page.run(f"one.channel = {self.room!r}")
        page.run("one.chat.watch(one.channel).then((room) => void (window.room = room))")
        page.wait("room.state !== 'entering'")
        return page

    @contextmanager
    def crowd(self) -> Iterator[None]:
        """Write 50 messages a second."""
        ending = threading.Event()

        def write() -> None:
            due = time.monotonic()
            while not ending.wait((due := due + 0.02) - time.monotonic()):
                self.chatter()

        writer = threading.Thread(target=write)
        writer.start()
        try:
            yield
        finally:
            ending.set()
            writer.join()


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    folder = tmp_path_factory.mktemp("live")
    example = shutil.copytree(ROOT / "examples" / "live", folder / "example")
    ports = dict(zip(PORTS, free_ports(len(PORTS)), strict=True))
    for name in ("app.py", "topology.toml", "static/index.html"):
        text = (example / name).read_text()
        (example / name).write_text(re.sub(r"(?<=:)\d{4}\b", lambda one: str(ports[one[0]]), text))
    script = example / "static" / "live.js"
    script.write_text(script.read_text() + PROBE)
    if not os.environ.get("ZMQIM_SCREENSHOTS"):  # A video costs more than the chat.
        drawing = example / "static" / "drawn_stream.js"
        drawing.write_text(drawing.read_text().replace("FRAME_MS = 100", "FRAME_MS = 5_000"))
    topology = f"bus_port = {free_port()}\n{(example / 'topology.toml').read_text()}"
    topology += "[limits]\nreserve_file_bytes = 1_048_576\n[files]\n"
    app = runpy.run_path(str(example / "app.py"))["app"]
    with (
        pytest.MonkeyPatch.context() as patch,
        closing(RunningCluster(folder, topology)) as cluster,
        make_server("127.0.0.1", ports["8000"], app, threaded=True) as server,
    ):
        patch.setenv("CHAT_JWT_SECRET", SECRET)
        patch.setenv("CHAT_API_KEY", cluster.up().api_key)
        opened = app.test_cli_runner().invoke(args=["open"])
        assert opened.exit_code == 0, opened.exception
        threading.Thread(target=server.serve_forever, daemon=True).start()
        running = Site(cluster, ports)
        for number, name in enumerate(NAMES):
            running.api.done("/user/token", uid=f"fan{number}", token="t", device_flag=1)
            running.api.done("/user/profile_set", uid=f"fan{number}", name=name)
        yield running
        server.shutdown()


def write(page: Page, text: str) -> None:
    page.write("#text", text)
    page.press("Enter")


def wait_texts(texts: list[str], *pages: Page) -> None:
    for page in pages:
        page.wait(f"JSON.stringify(texts()) === JSON.stringify({json.dumps(texts)})")


def choose(page: Page, text: str, action: str, picture: Path | None = None) -> None:
    """Choose an entry in the menu of the message with this text."""
    place = page.wait(f"texts().indexOf({json.dumps(text)}) + 1")
    page.click(f"#messages li:nth-child({place}) .live-more")
    if picture:
        page.screenshot(picture)
    page.click(f"[data-action={action}]")


def test_a_guest_watches_a_viewer_writes_and_a_host_moderates(site, chromium, tmp_path: Path):
    markup = "<img src=x onerror=alert(1)> https://spam.example"
    site.say("fan0", markup)
    guest, bob, ada = (site.visit(chromium, name) for name in ("", "Bob", "Ada"))
    guest.wait_text("Log in to write.", "#restriction")
    guest.wait_text("Launch day", "#talk-name")
    write(bob, "first")
    wait_texts([markup, "first"], guest, bob, ada)
    write(ada, "Welcome!")
    wait_texts([markup, "first", "Welcome!"], guest, bob, ada)
    for selector, shown in (("#messages", "Mia"), ("#messages", "Bob"), (".of-host", "Host")):
        guest.wait_text(shown, selector)
    assert guest.run("deep.querySelectorAll('#messages :is(img, a, button)').length") == 0

    choose(ada, "Welcome!", "pin")
    guest.wait_text("Welcome!", "#pinned")
    guest.show(width=390, height=844, dark=True)
    guest.screenshot(tmp_path / "guest-dark.png")
    choose(bob, markup, "report")
    bob.click("dialog .primary")
    bob.wait_text("A moderator will look at it", ".toasts")
    choose(bob, markup, "block")
    wait_texts(["first", "Welcome!"], bob)
    bob.click("#room-settings")
    bob.click("text=Undo")
    bob.click(".close-panel")
    wait_texts([markup, "first", "Welcome!"], bob)
    ada.click("#room-settings")
    ada.click("text=Reports")
    ada.wait_text(markup, "blockquote")
    ada.screenshot(tmp_path / "host-reports.png")
    ada.click(".entry button")
    ada.screenshot(tmp_path / "host-menu.png")
    ada.click("[data-action=delete]")
    wait_texts(["first", "Welcome!"], guest, bob, ada)
    ada.click("text=Close as handled")
    ada.wait_text("There are no reports.", "dialog[aria-label=Reports]")
    ada.click("dialog[aria-label=Reports] .close-panel")
    ada.wait("!deep.querySelector('dialog[aria-label=Reports]')")
    ada.click(".close-panel")

    guest.run("for (let made = 0; made < 6; made++) deep.querySelector('#heart').click()")
    bob.wait("deep.querySelector('.hearts').childElementCount")
    hearts = (
        "sent.filter((it) => it.params?.type === 'room.react').map((it) => it.params.data.count)"
    )
    guest.wait(f"{hearts}.join() === '1,5'")

    ada.click("#room-settings")
    ada.wait("deep.querySelector('#slow-mode')")
    ada.run("deep.querySelector('#slow-mode').value = 300")
    ada.run("deep.querySelector('#slow-mode').dispatchEvent(new Event('change'))")
    bob.wait_text("Slow mode: wait", "#rule")
    assert bob.run("deep.querySelector('#send').disabled")
    bob.run("room.send('too soon')")
    bob.wait_text("Not sent", ".failure")
    assert serious_faults_of(bob) == []
    bob.screenshot(tmp_path / "slow-mode.png")
    bob.click("text=Delete")
    ada.click("#read-only")
    bob.wait_text("Only hosts can write now.", "#restriction")
    ada.click("#read-only")
    bob.wait("room.restriction === ''")
    ada.click(".close-panel")

    choose(ada, "first", "mute")
    ada.click("dialog .primary")
    bob.wait_text("You are muted until", "#restriction")
    choose(ada, "first", "ban")
    ada.click("#recall-all")
    ada.click("dialog .primary")
    bob.wait_text("You are banned from this chat.", "#room-state")
    wait_texts([], bob)
    wait_texts(["Welcome!"], guest, ada)
    ada.click("#room-settings")
    ada.wait_text("Banned from this chat", "dialog")
    ada.screenshot(tmp_path / "host-settings.png")
    ada.click("dialog .line:last-child button")
    ada.wait("room.measures().then(({ banned }) => !banned.length)")

    assert guest.run("calls()") == []
    assert [one for one in bob.run("calls()") if "conversation" in one or "profiles" in one] == []
    for page in (guest, bob, ada):
        assert "recvack" not in page.run("sent.map((it) => it.method)")
    site.call("/channel/info", open=0)
    guest.wait_text("This chat is not open.", "#room-state")
    wait_texts([], guest, ada)
    assert guest.errors == bob.errors == ada.errors == []


def test_a_client_watches_beside_its_chats_and_enters_again(site, chromium):
    site.open_room("beside", watch_without_token=0)
    page = site.visit(chromium)
    assert page.run("room.state") == "closed"
    now = int(time.time())
    claims = {"iss": "live", "aud": "chat", "iat": now, "exp": now + 600}
    guest, cy = (
        signed_jwt(claims | one, SECRET) for one in ({"sub": "g", "guest": True}, {"sub": "cy"})
    )
    site.say("fan0", "brief", expire=3)
    page.run(f"one.token = () => {guest!r}; 0")
    page.wait_text("Log in to write.", "#restriction")
    assert page.run("calls()") == []

    page.run(f"""import("{site.address}/me/client/index.js").then(async ({{ Chat }}) => {{
        one.remove();
        window.chat = new Chat({{ address: "{site.address}", token: () => {cy!r} }});
        window.room = await chat.watch("beside");
        window.said = () => room.messages.map((it) => it.text).join();
    }})""")
    page.wait("room.state === 'watching' && said() === ''")
    site.api.sent("fan1", "cy", "{}", header={"red_dot": 1})
    page.wait("chat.unread === 1")
    gone = site.say("fan1", "gone")
    page.wait("said() === 'gone'")
    page.run("chat.on('state', () => window.states = [...window.states ?? [], chat.state]); 0")
    page.run("socket.close(); window.own = room.send('mine'); 0")
    site.call("/message/delete", message_seqs=[gone["message_seq"]])
    page.wait("said() === 'mine' && own.state === 'sent'")
    assert page.run("room.messages[0] === own")
    assert page.run("[states, chat.conversations.length]") == [["lost", "online"], 1]

    page.run("room.close()")
    page.wait("sent.at(-1).method === 'unsubscribe' && room.state === 'ended'")
    page.run("chat.watch('beside').then((again) => void (room = again))")
    page.wait("said() === 'mine'")
    assert page.errors == []


def test_the_app_draws_messages_and_menus_and_a_click_shows_the_file_of_a_host(site, chromium):
    site.open_room("own")
    picture = {"type": 2, "url": f"data:image/gif;base64,{PIXEL}", "width": 1, "height": 1}
    for uid, payload in (("ada", picture), ("fan0", picture), ("fan0", {"type": 100, "bid": 7})):
        bid = site.api.sent(uid, "own", json.dumps(payload), channel_type=9)
    page = site.visit(chromium, "Bob")
    page.click(".live-file button")
    page.wait("deep.querySelector('.of-host .attachment img')?.naturalWidth")
    assert page.run("deep.querySelectorAll('.live-file').length") == 1
    page.run("""one.renderers = { 100: ({ payload }) => new Text(`Bid of ${payload.bid}`) };
        one.messageMenu = (entries, { message, conversation }) => [
            ...entries.filter(({ name }) => name !== "block"),
            { name: "mine", text: "Mine", run: () => (window.chosen = conversation.id) },
        ]; 0""")
    page.wait("one.textContent.includes('Bid of 7')")
    page.click("#messages li:last-child .live-more")
    actions = "[...deep.querySelectorAll('.menu-item')].map((it) => it.dataset.action).join()"
    page.wait(f"{actions} === 'report,mine'")
    page.click("[data-action=mine]")
    page.wait("window.chosen === 'own'")
    site.call("/message/delete", message_seqs=[bid["message_seq"]])
    page.wait("!one.textContent.includes('Bid of 7')")
    assert page.errors == []


def test_guests_open_the_private_picture_of_a_host(site, chromium):
    site.open_room("pictures")
    named = {"channel_id": "pictures", "channel_type": 9, "from_uid": "ada", "client_msg_no": "p"}
    stored = httpx.post(
        f"http://127.0.0.1:{site.api_port}/file/upload",
        params=named,
        content=b64decode(PIXEL),
        headers={"token": site.cluster.api_key},
        trust_env=False,
    ).json()
    picture = json.dumps({"type": 2, "url": stored["url"], "width": 1, "height": 1})
    site.api.done("/message/send", **named, payload=b64encode(picture.encode()).decode())
    page = site.visit(chromium)

    def open_picture():
        page.click(".live-file button")
        page.wait("deep.querySelector('.attachment img')?.naturalWidth")
        page.click(".picture")
        page.wait("[...deep.querySelectorAll('dialog img')].some((it) => it.naturalWidth)")
        page.press("Escape")
        return {one for one in page.run("calls()") if not one.startswith("/me/files/")}

    assert open_picture() == set()
    site.call("/channel/info", watch_without_token=0)
    page.wait_text("This chat is not open.", "#room-state")
    now = int(time.time())
    claims = {"iss": "live", "aud": "chat", "iat": now, "exp": now + 600, "sub": "gus"}
    page.run(f"one.token = () => {signed_jwt(claims | {'guest': True}, SECRET)!r}; 0")
    assert open_picture() == {"/me/login", "/me/file/sign"}
    site.api.done("/channel/info", channel_id="gus", channel_type=1, ban=1)
    page.wait("one.chat.state === 'ended'")
    assert page.errors == []


def test_a_reader_keeps_the_place_when_the_room_comes_again(site, chromium):
    site.open_room("again")
    for _ in range(40):
        site.chatter()
    page = site.visit(chromium)
    page.wait("texts().length === 40")
    scroll = "deep.querySelector('#scroll')"
    page.run(f"{scroll}.scrollTop = 100")
    page.wait("room.isPaused")
    held = page.run("texts()")
    page.run("socket.close()")
    site.call("/message/delete", message_seqs=[40])
    site.chatter()
    page.wait("room.state === 'watching' && room.missed === 1")
    wait_texts(held[:-1], page)
    assert page.run(f"{scroll}.scrollTop") == 100


def test_a_reader_keeps_the_place_below_the_stuck_message_of_a_host(site, chromium):
    site.open_room("stuck")
    page = site.visit(chromium)
    with site.crowd():
        page.wait("texts().length === 200")
    site.say("ada", "Listen")
    # The message must stay at the top, however slow this machine is.
    page.run("{ const now = Date.now(); Date.now = () => now; }")
    site.chatter_then(60, "Drawn")
    page.wait("texts().at(-1) === 'Drawn' && deep.querySelector('.stuck') !== null")

    # A busy phone gets further messages before its next frame. They push old rows out of the list.
    page.run("window.draws = []; window.nextFrame = requestAnimationFrame")
    page.run("void (requestAnimationFrame = (draw) => draws.push(draw))")
    site.chatter_then(30, "Not drawn")
    page.wait("room.messages.at(-1).payload.content === 'Not drawn'")
    page.run("deep.querySelector('#scroll').scrollTop -= 200")
    page.wait("room.isPaused")
    place = "deep.querySelector('#messages li:last-child').getBoundingClientRect().top"
    before = page.run(place)
    page.run("requestAnimationFrame = nextFrame; draws.forEach((it) => requestAnimationFrame(it))")
    page.wait("texts().length < 200")
    assert page.run(place) == pytest.approx(before, abs=1)
    assert page.run("room.isPaused && texts().at(-1)") == "Drawn"


def heap_of(page: Page) -> tuple[int, int]:
    """Return the bytes of the heap and the number of nodes, without garbage."""
    page.call("HeapProfiler.collectGarbage")
    return page.call("Runtime.getHeapUsage")["usedSize"], page.call("Memory.getDOMCounters")[
        "nodes"
    ]


@pytest.mark.own_browser
@pytest.mark.timeout(600 + CROWD_SECONDS)
def test_a_phone_keeps_its_rows_and_memory_and_holds_still_in_a_crowd(site, chromium, tmp_path):
    site.open_room("crowd")
    site.call("/message/pin", message_id=str(site.say("ada", "Questions at 6 pm")["message_id"]))
    page = site.visit(chromium, "Dee", width=390)
    page.show(width=390, height=844)
    page.call("Emulation.setTouchEmulationEnabled", enabled=True)
    scroll = "deep.querySelector('#scroll')"
    with site.crowd():
        page.wait("texts().length === 200")
        site.say("ada", "We start in a minute")
        page.wait("texts().slice(0, -30).includes('We start in a minute')")
        top = "deep.querySelector('{}').getBoundingClientRect().top".format
        assert page.run(f"{top('.stuck')} - {top('#scroll')}") == 0
        page.screenshot(tmp_path / "phone.png")
        began, samples = time.monotonic(), [heap_of(page)]
        while (left := began + CROWD_SECONDS - time.monotonic()) > 0:
            time.sleep(min(left, 30))
            samples.append(heap_of(page))
            print(f"{time.monotonic() - began:.0f} s: bytes and nodes {samples[-1]}")
        assert max(size for size, _ in samples) < samples[0][0] + 1_000_000
        assert max(nodes for _, nodes in samples) < samples[0][1] * 1.2
        assert page.run("texts().length") == 200

        page.run(f"{scroll}.scrollTop -= 1000")
        # The first frame of the pause drops the rows that have left the room since the last frame.
        page.wait("room.missed > 20 && texts().length === room.messages.length")
        held, top = page.run(f"[texts(), {scroll}.scrollTop]")
        last = page.run("room.messages.at(-1).sequence")
        page.wait("room.missed > 210")
        assert page.run(f"[texts(), {scroll}.scrollTop]") == [held, top]
        page.screenshot(tmp_path / "phone-held.png")
        site.call("/message/delete", message_seqs=[last])
        wait_texts(held[:-1], page)
        page.click("#newest")
        page.wait(f"!texts().includes({json.dumps(held[-2])})")
        page.show(width=390, height=844, dark=True)
        page.click("#scroll")
        last = page.wait("deep.querySelector('.menu') && texts().at(-1)")
        page.wait("room.missed > 30")
        assert page.run("texts().at(-1)") == last
        page.screenshot(tmp_path / "phone-dark-menu.png")
        page.press("Escape")
    site.say("ada", "The end")
    page.wait("texts().at(-1) === 'The end'")
    assert page.run(f"(it => it.scrollHeight - it.scrollTop - it.clientHeight)({scroll})") < 1
    assert page.errors == []


@pytest.mark.full_browser
def test_a_hidden_tab_draws_nothing_and_a_screen_reader_hears_little(site, chromium):
    site.open_room("hidden")
    site.say("fan0", "old")
    page = site.visit(chromium)
    wait_texts(["old"], page)
    site.say("fan0", "calm")
    page.wait("deep.querySelector('#spoken').textContent === 'Mia: calm'")
    other = chromium.open("about:blank")
    other.call("Page.bringToFront")
    page.wait("document.hidden")
    for _ in range(10):
        site.chatter()
    site.say("ada", "Listen")
    site.chatter()
    page.run("room.onReactions(() => (window.hasHeart = true)); room.react()")
    page.wait("room.messages.length === 14 && window.hasHeart")
    assert page.run("texts()") == ["old", "calm"]
    assert page.run("deep.querySelector('.hearts').childElementCount") == 0

    calm = {"name": "prefers-reduced-motion", "value": "reduce"}
    page.call("Emulation.setEmulatedMedia", features=[calm])
    page.call("Page.bringToFront")
    page.wait("texts().length === 14")
    page.wait("deep.querySelector('#spoken').textContent.endsWith(': Listen')")
    page.click("#heart")
    page.wait_text("1", "#heart-count")
    assert page.run("deep.querySelector('.hearts').childElementCount") == 0
    assert page.errors == []


def test_a_guest_sees_a_gap_and_returns_after_the_death_of_its_gateway(site, chromium, tmp_path):
    site.open_room("gaps")
    page = site.visit(chromium)
    page.run("one.lang = 'de'")
    for _ in range(6):
        site.say("fan0", "long " * 10_000)
    site.say("ada", "calm down")
    page.wait_text("Übersprungene Nachrichten", ".skipped")
    page.screenshot(tmp_path / "skipped.png")
    assert max(page.run("texts().map((it) => it.length)")) == 501

    site.cluster.kill("gateway-1")
    page.wait("room.state === 'entering' && texts().at(-1) === 'calm down'")
    site.cluster.wait_alive()
    site.say("fan1", "back")
    page.wait("texts().at(-1) === 'back'")


def test_a_reader_pages_back_and_a_host_reads_the_closed_room(site, chromium):
    site.open_room("questions")
    site.api.done("/user/profile_set", uid="early", name="Early Bird")
    for number in range(1, 121):
        site.say("early" if number == 1 else "fan0", f"question {number}")
    guest, bob, ada = (site.visit(chromium, name) for name in ("", "Bob", "Ada"))
    assert [page.run("room.hasOlder") for page in (guest, bob)] == [False, True]
    scroll = "deep.querySelector('#scroll')"
    place = "deep.querySelector('#messages li:nth-last-child(50)').getBoundingClientRect().y"
    bob.call("Page.bringToFront")
    bob.wait("texts().length === 50")
    before = bob.run(f"{scroll}.scrollTop = 0; {place}")
    bob.wait("texts().length === 100")
    assert abs(bob.run(place) - before) < 2
    bob.run(f"{scroll}.scrollTop = 0")
    bob.wait_text("Early Bird", "#messages li")
    assert bob.run("[texts().length, deep.querySelector('#older').hidden]") == [120, True]
    site.call("/message/delete", message_seqs=[1])
    bob.wait("texts()[0] === 'question 2'")

    site.call("/channel/info", open=0)
    bob.wait_text("This chat is not open.", "#room-state")
    ada.click("#older")
    ada.wait("texts().length === 50")
    ada = site.visit(chromium, "Ada")
    ada.wait("texts().at(-1) === 'question 120'")
    ada.wait_text("Only hosts can read it.", "#room-state")
    assert serious_faults_of(ada) == []
    ada.run("room.loadOlder()")
    assert ada.run("room.messages.length") == 100
    bob = site.visit(chromium, "Bob")
    bob.wait("calls().includes('/me/online')")
    assert bob.run("[texts(), room.isHost, room.hasOlder]") == [[], False, False]
    assert bob.errors == ada.errors == []
