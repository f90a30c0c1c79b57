"""Reading in the elements: the divider, scrolling, links, the gallery, the menu and buttons."""

import asyncio
import json
import re
import secrets
import threading
from contextlib import closing
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import quote

import pytest
from helpers.clients.me_rig import ALL_FEATURES
from helpers.real.axe import faults_of
from helpers.real.drawings import landscape, portrait
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for

from zmqim.client import WEB, BlockingBackend, Button, Client, text_payload

pytestmark = [pytest.mark.needs_chromium, pytest.mark.needs_node]

PAGE = """<!doctype html><html lang="en"><meta charset="utf-8"><title>Shop</title>
<meta name="viewport" content="width=device-width"><link rel="icon" href="data:,">
<body style="margin: 0"><main><h1 style="position: absolute; top: -99px">Shop</h1>
<zmqim-conversation style="height: 100dvh" theme="auto"></zmqim-conversation></main>"""
TOOLS = """
window.one = document.querySelector("zmqim-conversation");
window.all = selector => [...one.shadowRoot?.querySelectorAll(selector) ?? []];
window.area = () => all("#scroll")[0];
window.frames = () => new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)));
window.inView = selector => all(selector).filter(row => {
  const [own, view] = [row, area()].map(it => it.getBoundingClientRect());
  return own.top >= view.top - 1 && own.bottom <= view.bottom + 1;
});
window.seen = () => inView(".message").map(row => +row.dataset.sequence);
"""


@pytest.fixture(scope="module")
def origin(tmp_path_factory):
    folder = tmp_path_factory.mktemp("site")
    (folder / "index.html").write_text(PAGE)
    files = partial(SimpleHTTPRequestHandler, directory=folder)
    with ThreadingHTTPServer(("127.0.0.1", 0), files) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory, origin):
    listener = rf'{{ url = \1, me = true, cors_origins = ["{origin}"] }}'
    text = topology_text(extra=f"{ALL_FEATURES}me.calls_per_second = 10_000\n")
    # A fast machine sends the 10,000 lines above the usual rate of a session.
    text = text.replace("[limits]\n", "[limits]\nsend_burst = 20_000\n")
    text = 'defaults = "0.7"\n' + re.sub('("http:[^"]*")', listener, text) + "[files]\n"
    with closing(RunningCluster(tmp_path_factory.mktemp("cluster"), text)) as running:
        yield running.up()


class Order:
    """The group of Ann and Ben. Its sequences are the numbers of its lines."""

    def __init__(self, cluster, chromium, origin):
        self.cluster, self.chromium, self.origin = cluster, chromium, origin
        self.backend = BlockingBackend(cluster.http, cluster.api_key)
        self.ann, self.ben, self.id = (f"{one}-{secrets.token_hex(3)}" for one in "abg")
        for uid, name in ((self.ann, "Ann Lee"), (self.ben, "Ben Okafor")):
            self.backend.set_token(uid, "secret", device_flag=WEB)
            self.backend.set_profile(uid, name=name)
        self.channel = {"channel_id": self.id, "channel_type": 2}
        self.backend.call("/channel", {**self.channel, "subscribers": [self.ann, self.ben]})

    def say(self, text, **more):
        payload = {"type": 1, "content": text, **more} if isinstance(text, str) else text
        return self.backend.send(self.ben, self.id, payload, 2)

    def say_lines(self, first, last, **more):
        async def send_all():
            async with Client(self.cluster.tcp, self.ben, "secret", device_flag=WEB) as ben:
                for start in range(first, last + 1, 100):
                    numbers = range(start, min(start + 100, last + 1))
                    lines = [{"type": 1, "content": f"line {one}", **more} for one in numbers]
                    await asyncio.gather(*(ben.send(self.id, one, 2) for one in lines))

        asyncio.run(send_all())

    def read(self, sequence):
        body = {**self.channel, "uid": self.ann, "message_seq": sequence}
        self.backend.call("/conversations/clearUnread", body)

    def unread(self):
        return sum(one.unread for one in self.backend.conversations(self.ann))

    def open(self):
        page = self.page = self.chromium.open(self.origin)
        page.show(width=900, height=600)
        login = json.dumps({"address": self.cluster.http, "uid": self.ann, "channel": self.id})
        page.run(f"""{TOOLS}; Object.assign(one, {login}, {{ token: () => "secret" }});
          import("{self.cluster.http}/me/components/index.js").then(() => true)""")
        page.wait("all('.message').length > 0")
        return page

    def tab_to(self, selector):
        for _ in range(40):
            if self.page.run(f"deep.activeElement.matches({json.dumps(selector)})"):
                return
            self.page.press("Tab")
        raise AssertionError(f"the keyboard does not reach {selector}")

    def save_screenshot(self, folder, name):
        """Check a desktop and a phone, light and dark, and both directions."""
        for width, dark, direction in ((390, True, "rtl"), (900, False, "ltr")):
            self.page.show(width=width, height=600, dark=dark)
            self.page.run(f"one.dir = '{direction}'; frames()")
            self.page.screenshot(folder / f"{name}-{width}.png")
            assert faults_of(self.page) == []
            assert self.page.run("area().scrollWidth <= area().clientWidth")


@pytest.fixture
def order(cluster, chromium, origin):
    return Order(cluster, chromium, origin)


def test_a_chat_opens_at_its_divider_and_only_seen_messages_count_as_read(order, tmp_path):
    order.say_lines(1, 80)
    wait_for(lambda: order.unread() == 80, 30, "the conversation")
    order.read(20)
    page = order.open()
    page.wait("inView('.divider')[0]?.nextSibling.dataset.sequence === '21'")

    def wait_for_mark(newest):
        last = page.run("frames().then(() => seen().at(-1))")
        assert last < newest
        wait_for(lambda: order.unread() == newest - last, 30, "the mark of the seen messages")
        page.wait_text(f"{newest - last} new", "#newest")

    wait_for_mark(80)
    page.run("area().scrollTop += 300")
    wait_for_mark(80)
    page.run("area().scrollTop -= 300")
    order.save_screenshot(tmp_path, "divider")
    page.click("#newest")
    wait_for(lambda: order.unread() == 0, 30, "the mark of all messages")

    # The messages that come during an absence wait as well.
    page.run("one.style.visibility = 'hidden'")
    order.say_lines(81, 110)
    page.wait("one.conversation.unread === 30")
    page.run("one.style.visibility = ''")
    page.wait("inView('.divider')[0]?.nextSibling.dataset.sequence === '81'")
    wait_for_mark(110)
    assert page.errors == []


def test_a_thread_opens_at_its_first_unread_reply(order):
    root = order.backend.send(order.ann, order.id, text_payload("Any news?"), 2).message_seq
    order.say_lines(2, 71, thread=root)
    page = order.open()
    page.wait("one.conversation.thread(1).isUnread")
    page.click(".thread-link")
    page.wait("inView('.divider')[0]?.nextSibling.dataset.sequence === '2'")
    page.wait("one.conversation.thread(1).firstUnread === seen().at(-1) + 1")
    page.click("#newest")
    page.wait("!one.conversation.thread(1).isUnread")


def test_the_smallest_move_up_stops_following_and_a_move_down_follows_again(order):
    order.say_lines(1, 30)
    wait_for(lambda: order.unread() == 30, 30, "the conversation")
    order.read(30)
    page = order.open()
    top = page.run("frames().then(() => { area().scrollTop -= 5; return area().scrollTop })")
    order.say("one more")
    page.wait_text("one more", "#messages")
    assert page.run("frames().then(() => area().scrollTop)") == top
    page.run("area().scrollTop += 10; frames()")
    order.say("the last")
    page.wait("seen().includes(32)")


# Scrolls to the oldest message, and returns how many it has drawn, and the most nodes at a time.
THROUGH_ALL = """(async () => {
  const drawn = new Set();
  let nodesMax = 0;
  while (!drawn.has(1)) {
    area().scrollTop = 0;
    await new Promise(requestAnimationFrame);
    for (const row of all(".message")) drawn.add(+row.dataset.sequence);
    nodesMax = Math.max(nodesMax, all("*").length);
  }
  window.result = [drawn.size, nodesMax];
})(); true"""


@pytest.mark.own_browser
def test_scrolling_through_ten_thousand_real_messages_keeps_few_nodes(order):
    order.say_lines(1, 10_000)
    wait_for(lambda: order.unread() == 10_000, 30, "the conversation")
    order.read(10_000)
    page = order.open()
    page.run(THROUGH_ALL)
    count, nodes_max = page.wait("window.result", 180)
    assert count == 10_000
    assert nodes_max < 2_000
    # The browser also counts the nodes that have left the page, but that a script still holds.
    page.call("HeapProfiler.collectGarbage")
    assert page.call("Memory.getDOMCounters")["nodes"] < 10_000
    assert page.errors == []


LINKS = {
    "(see https://a.example/wiki/A_(b)), or": "https://a.example/wiki/A_(b)",
    "www.shop.example/a?b=1.": "https://www.shop.example/a?b=1",
    "请看https://a.example/x，然后": "https://a.example/x",
    "发给ann@a.example吧": "mailto:ann@a.example",
    "'https://a.example/y'": "https://a.example/y",
    "main.py javascript:alert(1) ftp://a.example //a.example @Ann": None,
}
LINKS_IN_SCRIPTS = {
    "「https://a.example/佐々木〆」": "https://a.example/" + quote("佐々木〆"),
    "https://a.example/\uff21\uff11。": "https://a.example/" + quote("\uff21\uff11"),
    "https://a.example/می\u200cروم": "https://a.example/" + quote("می\u200cروم"),
    **{
        f"https://a.example/ジ{sign}я{sign}": "https://a.example/" + quote(f"ジ{sign}я")
        for sign in "・·་״\u2019\u2013\uff1d"
    },
    "https://a.example/사진icon@2x.png": f"https://a.example/{quote('사진')}icon@2x.png",
    "여기https://a.example/k": "https://a.example/k",
    "ดูที่www.a.example에서": "https://www.a.example/",
    "https://www.abc中文.com/a": "https://www.xn--abc-x68do18h.com/a",
    "https://shop.abc中文.com你好": "https://shop.xn--abc-x68do18h.com/",
    "https://shop.jr東日本.jpです": "https://shop.xn--jr-7t7du0c2j.jp/",
    "https://example.jpです.Thanks": "https://example.jp/",
    "https://example.com你好.Thanks": "https://example.com/",
}


def test_a_link_has_whole_words_and_the_right_host_in_each_script(order):
    order.say("\n".join(LINKS_IN_SCRIPTS))
    page = order.open()
    page.wait("all('.text a').length > 0")
    assert page.run("all('.text a').map(it => it.href)") == list(LINKS_IN_SCRIPTS.values())


def test_links_buttons_reactions_and_the_apps_entries_of_the_menu(order, tmp_path):
    text = "\n".join(LINKS)
    order.say(text)
    order.say(text_payload("Did that help?", buttons=[Button("Yes", "good"), "<b>No</b>"]))
    question = order.backend.history(order.ben, order.id, 2)[-1]
    for uid, emoji in ((order.ben, "👍"), (order.ben, "🎉"), (order.ann, "👍")):
        order.backend.react(uid, question, emoji)
    assert order.backend.reactors(order.ann, question).emojis[order.ben] == ["👍", "🎉"]
    page = order.open()
    page.wait("all('.text a').length > 0")
    assert page.run("all('.text a').map(it => it.href)") == list(filter(None, LINKS.values()))
    assert page.run("all('.text')[0].textContent") == text
    assert page.run("all('.answers button').map(it => it.textContent)") == ["Yes", "<b>No</b>"]

    order.tab_to(".answers button")
    page.press("Enter")
    page.wait_text("Yes", ".own.sent")
    answer = order.backend.history(order.ben, order.id, 2)[-1]
    assert (answer.text, answer.pressed, answer.reply_to) == ("Yes", "good", question.message_seq)
    assert page.run("one.conversation.last.pressed") == "good"
    order.save_screenshot(tmp_path, "buttons")
    page.wait("seen().includes(3) && all('#newest')[0].hidden")

    page.run("""one.messageMenu = (entries, { message }) => [
      ...entries.filter(({ name }) => ["reply", "reactors"].includes(name)),
      { text: "Make a ticket", run: () => window.ticket = message.text },
    ]; true""")
    menu = ".message:has(.answers) .more"
    order.tab_to(menu)
    page.press("Enter")
    entries = page.run("all('.menu > *').map(it => it.textContent)")
    assert entries == ["Reply", "Who reacted", "Make a ticket"]
    order.save_screenshot(tmp_path, "menu")
    order.tab_to(".of-app")
    page.press("Enter")
    assert page.run("window.ticket") == "Did that help?"

    page.wait("!all('.menu').length")
    page.click(menu)
    order.tab_to(".menu-item.reactors")
    page.press("Enter")
    page.wait_text("Ben Okafor", ".reactor-list")
    people = page.run("all('.reactor-list bdi').map(it => it.innerText + it.nextSibling.innerText)")
    assert people == ["You👍", "Ben Okafor👍 🎉"]
    order.save_screenshot(tmp_path, "reactors")
    assert page.errors == []


def test_markdown_links_addresses_without_a_scheme_but_not_in_code(order):
    order.say(
        "**www.a.example**, ann_lee@b.example `www.c.example` [www.d.example](https://e.example)"
    )
    page = order.open()
    page.run("one.usesMarkdown = () => true; true")
    page.wait("all('.markdown a').length > 1")
    links = ["https://www.a.example/", "mailto:ann_lee@b.example", "https://e.example/"]
    assert page.run("all('.markdown a').map(it => it.href)") == links


def test_the_gallery_moves_between_pictures_also_to_those_that_are_not_loaded(order, tmp_path):
    def send(name, picture):
        fields = {"content": name}
        order.backend.send_file(order.ben, order.id, picture, 2, name=name, fields=fields)

    send("old", landscape())
    order.say_lines(2, 130)
    send("middle", portrait())
    send("new", landscape(900, 700))
    wait_for(lambda: order.unread() == 132, 30, "the conversation")
    order.read(132)
    page = order.open()

    def wait_for_picture(caption, ends):
        page.wait_text(caption, ".viewer-caption")
        page.wait("all('.viewer img')[0]?.naturalWidth > 0")
        assert page.run("all('.viewer > .icon-button').map(it => it.ariaDisabled)") == ends

    page.click("[data-sequence='132'] .picture")
    wait_for_picture("new", ["false", "true"])
    page.press("ArrowLeft")
    wait_for_picture("middle", ["false", "false"])
    order.save_screenshot(tmp_path, "gallery")
    order.tab_to(".viewer-previous")
    page.press("Enter")
    wait_for_picture("old", ["true", "false"])
    for kind, places in (("Start", [500]), ("Move", [400]), ("Move", [300]), ("End", [])):
        points = [{"x": x, "y": 200} for x in places]
        page.call("Input.dispatchTouchEvent", type=f"touch{kind}", touchPoints=points)
    wait_for_picture("middle", ["false", "false"])
    page.run("one.dir = 'rtl'")
    page.press("ArrowLeft")
    wait_for_picture("new", ["false", "true"])
    order.backend.recall(order.ben, order.backend.history(order.ben, order.id, 2)[-1])
    page.wait("!all('.viewer').length")
    assert page.errors == []
