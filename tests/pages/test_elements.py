"""The custom elements on the page of another origin, which has a strict content policy."""

import gzip
import json
import re
import secrets
import subprocess
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from helpers.clients.me_rig import ALL_FEATURES
from helpers.real.axe import faults_of
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for
from helpers.repository import ROOT

from tools.ports import free_port
from zmqim.client import WEB, BlockingBackend, text_payload

pytestmark = [pytest.mark.needs_chromium, pytest.mark.needs_node]

POLICY = (
    "default-src 'none'; script-src http://127.0.0.1:*; img-src http://127.0.0.1:*; "
    "connect-src http://127.0.0.1:* ws://127.0.0.1:*; "
    "require-trusted-types-for 'script'; trusted-types 'none'"
)
PAGE = b"""<!doctype html><html lang="en"><meta charset="utf-8"><title>Shop</title>
<meta name="viewport" content="width=device-width"><body><main></main>"""
# `add` makes an element. The page also counts its open sockets and its waiting timers.
TOOLS = """
window.main = document.querySelector("main");
window.add = (tag, properties) =>
  main.appendChild(Object.assign(document.createElement(tag), login, properties));
window.inside = (host, selector) => host.shadowRoot.querySelector(selector);
window.frames = () => new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)));
window.css = text => {
  document.adoptedStyleSheets = [new CSSStyleSheet()];
  document.adoptedStyleSheets[0].replaceSync(text);
};
main.append(Object.assign(document.createElement("h1"), { textContent: "Shop" }));
window.told = [];
for (const name of ["open", "unread", "error"]) {
  addEventListener(`zmqim-${name}`, ({ detail }) => told.push({ name, ...detail }));
}
window.sockets = [];
window.WebSocket = class extends WebSocket {
  constructor(address) { super(address); sockets.push(this); }
};
window.timers = new Set();
for (const kind of ["Timeout", "Interval"]) {
  const [set, clear] = [window[`set${kind}`].bind(window), window[`clear${kind}`].bind(window)];
  window[`set${kind}`] = (work, ms, ...given) => {
    const id = set(() => { if (kind === "Timeout") timers.delete(id); work(...given); }, ms);
    timers.add(id);
    return id;
  };
  window[`clear${kind}`] = id => { timers.delete(id); clear(id); };
}
"""
CODES = "told.filter(one => one.name === 'error').map(one => one.code)"
ANSWER = """Take the **tram 28**, or walk:

1. Start in *Alfama*
2. Go up to the [castle](https://example.com/castle)

```sh
tickets buy --zone 1
```

![map](https://example.com/leak.png?secret=1)
"""


class AppPage(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("content-type", "text/html")
        self.send_header("content-security-policy", POLICY)
        self.end_headers()
        self.wfile.write(PAGE)

    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def origin():
    with ThreadingHTTPServer(("127.0.0.1", 0), AppPage) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def topology_for(origin, extra=""):
    listener = rf'{{ url = \1, me = true, cors_origins = ["{origin}"] }}'
    return 'defaults = "0.7"\n' + re.sub('("http:[^"]*")', listener, topology_text(extra=extra))


@pytest.fixture(scope="module")
def cluster(tmp_path_factory, origin):
    text = topology_for(origin, ALL_FEATURES) + "[files]\n"
    with closing(RunningCluster(tmp_path_factory.mktemp("cluster"), text)) as running:
        yield running.up()


class Shop:
    """Ann and Ben, the group of their order, and Ann's tab."""

    def __init__(self, cluster, chromium, origin):
        self.cluster = cluster
        self.backend = BlockingBackend(cluster.http, cluster.api_key)
        self.ann, self.ben = (f"{name}-{secrets.token_hex(3)}" for name in ("ann", "ben"))
        for uid, name in ((self.ann, "Ann Lee"), (self.ben, "Ben Okafor")):
            self.backend.set_token(uid, "secret", device_flag=WEB)
            self.backend.set_profile(uid, name=name)
        self.order = self.backend.start_group(self.ann, "Order 17", [self.ben])
        self.page = chromium.open(origin)
        self.prepare()

    def prepare(self):
        login = json.dumps({"address": self.cluster.http, "uid": self.ann})
        self.page.run(f"""{TOOLS}; window.login = {{ ...{login}, token: () => "secret" }};
          window.order = {{ channel: "{self.order}" }};
          window.ben = {{ channel: "{self.ben}", type: 1 }}; true""")

    def start(self, script):
        """Run a script that makes elements, and only then load their definition."""
        module = f"{self.cluster.http}/me/components/index.js"
        self.page.run(f"{script}; import('{module}').then(() => true)")
        return self.page

    def receive(self, content, *, in_order=False):
        payload = text_payload(content) if isinstance(content, str) else content
        channel = (self.order, payload, 2) if in_order else (self.ann, payload)
        self.backend.send(self.ben, channel[0], *channel[1:])

    def stream(self, text):
        """Begin an answer of Ben. Return a function that adds an event to it."""
        answer = {"channel_id": self.ann, "channel_type": 1, "from_uid": self.ben}
        answer["client_msg_no"] = secrets.token_hex(4)
        self.backend.call("/message/send", {**answer, "payload": "eyJ0eXBlIjoxfQ==", "setting": 2})

        def add(kind, **payload):
            event = {"event_id": secrets.token_hex(4), "event_type": f"stream.{kind}"}
            self.backend.call("/message/event", {**answer, **event, "payload": payload})

        add("delta", delta=text)
        return add

    def unread(self):
        return sum(one.unread for one in self.backend.conversations(self.ann))


@pytest.fixture
def shop(cluster, chromium, origin):
    return Shop(cluster, chromium, origin)


def wait_in(page, host, text, selector="#messages"):
    page.wait(f"inside({host}, {selector!r}).innerText.includes({json.dumps(text)})")


def count(selector):
    return f"deep.querySelectorAll({json.dumps(selector)}).length"


def say(page, text):
    page.write("#text", text)
    page.press("Enter")


def test_elements_share_a_page_and_a_client_and_leave_nothing_behind(shop):
    shop.receive("hello")
    shop.receive("about the order", in_order=True)
    page = shop.start("""css("zmqim-conversation { height: 240px }");
      window.badge = add("zmqim-badge");
      window.one = add("zmqim-conversation", ben); window.two = add("zmqim-conversation", ben);
      window.three = add("zmqim-conversation", order)""")
    for host, text in (("one", "hello"), ("two", "hello"), ("three", "about the order")):
        wait_in(page, host, text)
    assert page.run("[sockets.length, badge.chat === three.chat]") == [1, True]
    assert page.run("deep.activeElement === document.body")

    page.click(".more")
    assert page.run("[one, two, three].map(it => !!inside(it, '.menu'))") == [True, False, False]
    page.press("Escape")
    assert faults_of(page) == []

    # The other view of the conversation stays open, and a move is no removal.
    page.run("one.remove(); main.prepend(two); two.token = () => 'secret'; true")
    shop.receive("still here")
    wait_in(page, "two", "still here")
    assert page.run("sockets.length") == 1

    page.write("#text", "a draft of Ann")
    page.run(f"Object.assign(two, {{ uid: '{shop.ben}', channel: '{shop.ann}' }}); true")
    wait_in(page, "two", "still here", ".own:last-child")
    page.run(f"two.channel = '{shop.ben}'")
    page.wait("two.conversation.id === ben.channel")
    assert page.run("[sockets.length, inside(two, '#text').value]") == [2, ""]

    page.run("inside(three, '#show-details').click(); main.replaceChildren()")
    page.wait("sockets.every(one => one.readyState === WebSocket.CLOSED) && timers.size === 0", 3)
    assert page.errors == []


def test_a_start_reads_the_profiles_with_one_call(shop):
    cy = f"{shop.ann}-cy"
    shop.backend.set_profile(cy, name="Cy")
    shop.backend.send(cy, shop.backend.start_group(cy, "Other", [shop.ann]), text_payload("hi"), 2)
    page = shop.start("""window.one = add("zmqim-chat")""")
    wait_in(page, "one", "Cy: hi", "#conversations")
    wait_in(page, "one", "Ann Lee", "#own-name")
    calls = "performance.getEntriesByType('resource').filter(it => it.name.endsWith('/profiles'))"
    assert page.run(f"{calls}.length") == 1


def test_two_views_of_a_conversation_jump_apart(shop):
    for number in range(1, 201):
        shop.backend.send(shop.ann, shop.ben, text_payload(f"line {number}."))
    for quoted in (5, 90):
        shop.receive({"type": 1, "content": f"about {quoted}", "reply": {"message_seq": quoted}})
    page = shop.start("""css("zmqim-conversation { height: 280px }");
      window.one = add("zmqim-conversation", ben); window.two = add("zmqim-conversation", ben)""")

    def jump(host, quoted):
        quotes = f"[...{host}.shadowRoot.querySelectorAll('.quote')]"
        quote = f"{quotes}.find(it => it.innerText.includes('line {quoted}.'))"
        page.wait(f"!!{quote}")
        page.run(f"{quote}.click()")
        wait_in(page, host, f"line {quoted + 1}.")

    def shows(text):
        return page.run(
            f"[one, two].map(it => inside(it, '#messages').innerText.includes({text!r}))"
        )

    jump("one", 5)
    assert (shows("line 6."), shows("about 90")) == ([True, False], [False, True])
    jump("two", 90)
    assert (shows("line 6."), shows("line 91.")) == ([True, False], [False, True])
    page.run("two.insertText('back again')")
    page.press("Enter")
    wait_in(page, "two", "back again")
    assert shows("line 6.") == [True, False]
    assert page.errors == []


def test_a_hidden_element_marks_nothing_as_read_and_loads_no_history(shop):
    for number in range(45):
        shop.receive(str(number))
    page = shop.start("""window.badge = add("zmqim-badge");
      window.one = add("zmqim-conversation", { ...ben, hidden: true })""")
    wait_in(page, "badge", "45", ".unread")
    page.wait("one.conversation.isLoaded")
    for style in ("display: none", "visibility: hidden", "margin-top: 3000px", "opacity: 0"):
        page.run(f"one.style.cssText = '{style}'; one.hidden = false; frames()")
        shop.receive(style)
        page.wait(f"inside(one, '#messages').textContent.includes('{style}')")
        page.run("frames()")
        if style == "display: none":
            assert page.run("one.conversation.messages.length") == 41
    assert page.run("one.chat.unread") == 49
    assert shop.unread() == 49
    page.run("one.style.cssText = ''")
    page.click("#newest")
    wait_for(lambda: shop.unread() == 0, 30, "the read mark")
    assert page.run("[inside(badge, '.unread').offsetWidth, told.at(-1).count]") == [0, 0]


# The real client would need 250 calls for these messages, so the page stands in for its history.
LONG_HISTORY = """(async () => {
  const { Message } = await import(`${login.address}/me/client/index.js`);
  const made = sequence => Object.assign(new Message(), {
    id: `${sequence}`, sequence, sender: ben.channel, time: Date.now() - (10041 - sequence) * 864e5,
    payload: { type: 1, content: `line ${sequence} ${"word ".repeat(sequence % 7 * 20)}` },
  });
  const all = Array.from({ length: 10040 }, (_, index) => made(index + 1));
  let first = 40;
  const loadOlder = () => new Promise(done => window.giveOlder = () => {
    first = 0;
    done();
    one.conversation.showNewest();
  });
  Object.defineProperties(one.conversation, {
    messages: { get: () => all.slice(first) }, hasOlder: { get: () => first > 0 },
    loadOlder: { value: loadOlder }, jumpTo: { value: async () => {} },
    pins: { value: [all[200]] }, find: { value: sequence => all[sequence - 1] },
  });
  one.conversation.threads.locate = async () => null;
  one.conversation.showNewest();
  window.area = inside(one, "#scroll");
  window.placeOf = row => row.isConnected ? row.getBoundingClientRect().top : NaN;
  window.topRow = () =>
    [...area.querySelectorAll(".message")].find(row =>
      placeOf(row) + row.offsetHeight > placeOf(area));
  window.rowsMax = 0;
  new MutationObserver(() => rowsMax = Math.max(rowsMax, area.firstChild.children.length))
    .observe(area.firstChild, { childList: true });
})()"""
# Scrolls to an edge, and returns how far the drawing of further rows has moved the visible ones.
SCROLL = """(async top => {
  area.scrollTop = top;
  const [row, before] = [topRow(), placeOf(topRow())];
  await frames();
  return Math.abs(placeOf(row) - before);
})"""


def test_ten_thousand_messages_make_few_rows_and_the_view_does_not_jump(shop):
    shop.receive("hello")
    page = shop.start("window.one = add('zmqim-conversation', ben); one.style.height = 'auto'")
    wait_in(page, "one", "hello")
    page.run(LONG_HISTORY)
    wait_in(page, "one", "line 10040")
    assert page.run("one.conversation.messages.length") == 10_000
    assert all(page.run(f"{SCROLL}({top})") < 1 for top in (0, 0, 0, 10**6))
    assert page.run("+topRow().dataset.sequence") < 9_900

    page.click("#pins")
    wait_in(page, "one", "line 201", "[aria-current]")
    for _ in range(10):
        assert page.run(f"{SCROLL}(0)") < 1
    page.wait("window.giveOlder !== undefined")
    before = page.run("window.row = topRow(); placeOf(row)")
    page.run("giveOlder()")
    wait_in(page, "one", "line 40 ")
    assert abs(page.run("placeOf(row)") - before) < 1
    page.click("#newest")
    wait_in(page, "one", "line 10040")
    assert 100 < page.run("rowsMax") <= 300
    assert page.errors == []


def test_the_keyboard_reaches_each_action_and_fires_no_shortcut_of_the_page(shop):
    shop.receive("hello")
    page = shop.start("""window.one = add("zmqim-chat"); window.keys = [];
      addEventListener("keydown", ({ key }) => key !== "Tab" && keys.push(key))""")

    def tab_to(selector):
        for _ in range(40):
            if page.run(f"deep.activeElement.matches({json.dumps(selector)})"):
                return
            page.press("Tab")
        raise AssertionError(f"the keyboard does not reach {selector}")

    wait_in(page, "one", "hello", "#conversations")
    for selector in ("#change-name", "#new-chat", "#search", ".conversation"):
        tab_to(selector)
    page.run(f"one.open({{ type: 1, id: '{shop.ben}' }}, {{ focus: true }})")
    page.press("/")
    page.call("Input.insertText", text="ni")
    page.call("Input.dispatchKeyEvent", type="rawKeyDown", key="Enter", windowsVirtualKeyCode=229)
    page.call("Input.insertText", text="hao")
    page.press("Enter")
    wait_in(page, "one", "nihao", ".own.sent")
    page.press("ArrowUp")
    page.call("Input.insertText", text="!")
    page.press("Enter")
    wait_in(page, "one", "nihao!", ".own")
    page.wait("inside(one, '#subject').hidden")
    page.press("ArrowUp")
    page.press("Escape")
    assert page.run("[keys, inside(one, '#text').value]") == [[], ""]
    page.press("Escape")
    assert page.run("keys") == ["Escape"]

    for selector in ("#record", "#send", "#show-details", "#scroll", "#add-file", ".own .more"):
        tab_to(selector)
    page.press("Enter")
    for action in ("reply", "thread", "copy", "forward", "pin", "edit", "recall"):
        tab_to(f".menu .{action}")
    assert faults_of(page) == []
    page.press("Enter")
    wait_in(page, "one", "You recalled a message")
    assert page.errors == []


def test_an_answer_shows_markdown_while_it_streams_and_loads_no_picture(shop):
    add = shop.stream(f"{ANSWER}\nIt is **wor")
    page = shop.start("""window.one = add("zmqim-conversation", ben);
      one.addEventListener("zmqim-link", event => {
        event.preventDefault();
        window.link = event.detail.href;
      })""")
    wait_in(page, "one", "wor", ".markdown > p:last-child strong")
    page.run("inside(one, '.md-copy').focus()")
    add("delta", delta="th** it.")
    wait_in(page, "one", "It is worth it.")
    assert page.run(f"[deep.activeElement.className, {count('img')}]") == ["md-copy", 0]
    assert faults_of(page) == []
    add("delta", delta="\n\n- outer\n  - inner\n")
    wait_in(page, "one", "inner")
    bullets = "deep.querySelectorAll('.markdown ul').map(it => getComputedStyle(it).listStyleType)"
    assert page.run(bullets) == ["disc", "circle"]
    page.click(".markdown a")
    assert page.run("link") == "https://example.com/castle"
    page.click(".stop-answer button")
    wait_in(page, "one", "You stopped this answer.")

    shop.receive("2 * 3 * 4 is **plain**")
    wait_in(page, "one", "**plain**")
    page.run("one.usesMarkdown = () => true; one.markdown = text => new Text(text.toUpperCase())")
    page.wait("one.innerText.includes('TRAM 28') && one.innerText.includes('PLAIN')")
    assert page.errors == []


def test_an_answer_shows_as_plain_text_if_the_parser_of_markdown_does_not_load(shop):
    add = shop.stream("Take the **tram**")
    shop.page.call("Network.enable")
    shop.page.call("Network.setBlockedURLs", urls=["*/parts/markdown-*"])
    page = shop.start('window.one = add("zmqim-conversation", ben)')
    wait_in(page, "one", "Take the **tram**")
    add("delta", delta=" or walk")
    wait_in(page, "one", "Take the **tram** or walk")
    assert page.run(CODES) == []


def test_the_list_shows_an_answer_without_the_marks_of_markdown(shop):
    shop.stream("# Go\n*By* **tram**, ~~bus~~ or [foot](https://example.com): 2*3*4 * 5 km")
    page = shop.start("window.one = add('zmqim-chat')")
    wait_in(page, "one", "Go By tram, bus or foot: 2*3*4 * 5 km", ".preview")
    shop.receive("a **plain** text")
    wait_in(page, "one", "a **plain** text", ".preview")
    page.run("one.usesMarkdown = () => true; true")
    wait_in(page, "one", "a plain text", ".preview")


def test_an_app_has_its_own_texts_renderers_people_and_tools(shop):
    shop.receive({"type": 100, "item": "Teapot"})
    shop.receive({"type": 100})
    page = shop.start("""css(".card { color: rgb(1, 2, 3) }");
      window.one = add("zmqim-chat", {
        lang: "lb",
        texts: {
          type100: "Ein Artikel", writeHere: "Schreib etwas",
          unread: { one: "eine neue", other: "{count} neue" },
        },
        renderers: { 100: ({ payload }) => Object.assign(document.createElement("b"),
          { className: "card", textContent: payload.item.toUpperCase() }) },
        findPeople: async words =>
          words === "b@shop" ? [{ uid: ben.channel, name: "Benny" }] : [],
      });
      one.append(Object.assign(document.createElement("button"),
        { slot: "tools", id: "smile", textContent: ":)",
          onclick: () => one.insertText("🙂") }))""")
    for text in ("Ein Artikel", "2 neue"):
        wait_in(page, "one", text, "#conversations")
    page.click("#new-chat")
    page.write("#people", "b@shop")
    page.press("Enter")
    page.wait_text("Nobody is called b@shop", "dialog")
    page.click("text=Benny")
    page.press("Enter")
    page.wait("getComputedStyle(document.querySelector('.card')).color === 'rgb(1, 2, 3)'")
    wait_in(page, "one", "Ein Artikel")  # The renderer has failed for the second message.
    assert page.run(CODES) == ["renderer_failed"]
    assert page.run("told.find(one => one.name === 'open').conversation.id") == shop.ben

    page.click("#smile")
    field = "inside(one, '#text')"
    assert page.run(f"[{field}.value, {field}.placeholder]") == ["🙂", "Schreib etwas"]
    page.run("one.texts = null; one.removeAttribute('lang'); document.documentElement.lang = 'zh'")
    page.wait(f"{field}.placeholder === '输入消息' && {field}.value === '🙂'")
    page.wait(f"{count('.card')} === 1")
    page.run("one.open(null)")
    assert page.run(count(".card")) == 0
    assert page.errors == []


def test_each_wrong_set_up_shows_a_state_and_names_its_cause(shop, origin):
    closed = f"http://127.0.0.1:{free_port()}"
    page = shop.start(f"""window.views = [
      {{ address: "{closed}" }}, {{ address: "chat.example" }}, {{ token: () => "wrong" }},
      {{ token: () => Promise.reject(new Error("500")) }}, {{ channel: "not-mine" }}, {{}},
    ].map(wrong => add("zmqim-conversation", {{ ...order, ...wrong }}))""")
    texts = ["cannot be reached", "not available", "login is not valid", "cannot be reached"]
    for index, text in enumerate([*texts, "no access", "No messages yet"]):
        wait_in(page, f"views[{index}]", text, ".frame")
    assert {"unreachable", "wrong_options", "login_failed", "token_failed"} < set(page.run(CODES))
    assert faults_of(page) == []

    members = {"channel_id": "not-mine", "channel_type": 2, "subscribers": [shop.ann, shop.ben]}
    shop.backend.call("/channel", members)
    shop.backend.send(shop.ben, "not-mine", text_payload("welcome"), 2)
    wait_in(page, "views[4]", "welcome")

    page.run("main.replaceChildren(views[5]); told.length = 0")
    page.call("Network.enable")
    network = {"latency": 0, "downloadThroughput": -1, "uploadThroughput": -1}
    page.call("Network.emulateNetworkConditions", offline=True, **network)
    page.run("sockets.forEach(one => one.close())")
    page.wait_text("No connection", "#connection")
    say(page, "written offline")
    assert page.run(f"[{CODES}, views[5].getAttribute('state')]") == [["lost"], "lost"]
    page.call("Network.emulateNetworkConditions", offline=False, **network)
    page.wait_text("written offline", ".sent")

    # The same page has another origin under this name.
    stranger = origin.replace("127.0.0.1", "localhost")
    page.go(stranger)
    shop.prepare()
    shop.start("add('zmqim-chat')").wait_text("cannot be reached", "#connection")
    assert page.run(CODES) == ["no_cors"]
    assert f'Add "{stranger}" to cors_origins' in page.run("told[0].hint")


def test_the_elements_offer_only_the_features_of_the_server(new_cluster, chromium, origin):
    shop = Shop(new_cluster(topology_for(origin)).up(), chromium, origin)
    shop.receive("hello", in_order=True)
    shop.stream("Thinking")
    page = shop.start("window.one = add('zmqim-chat')")
    offered = """deep.querySelectorAll("button, select, input").filter(one => one.checkVisibility())
      .map(one => one.id || one.dataset.action || one.classList[1])"""
    denied = {"change-name", "add-members", "record", "report", "notify", "keep-on-top", "block"}
    denied |= {"invite", "rules", "reports", "rename", "leave", "disband", "recall", "add-file"}
    for channel, text in (
        ({"type": 2, "id": shop.order}, "hello"),
        ({"type": 1, "id": shop.ben}, "Th"),
    ):
        page.run(f"one.open({json.dumps(channel)})")
        wait_in(page, "one", text)
        for button, shown in ((".more", "reply"), ("#show-details", "deleteChat")):
            page.click(button)
            assert {*page.run(offered)} & {shown, *denied} == {shown}
            page.press("Escape")
    assert page.run(count(".stop-answer")) == 0
    page.run("inside(one, '#file').onclick = event => event.preventDefault(); true")
    page.click("#add-picture")
    assert page.run("inside(one, '#file').accept") == "image/*"
    page.click("#new-chat")
    page.write("#people", "cy, dan")
    page.press("Enter")
    page.wait_text("Choose only one person", "dialog")
    assert page.errors == []


THEMES = {
    "light": """body { margin: 0 } h1 { position: absolute; opacity: 0; top: -9em }
      zmqim-chat { height: 100vh }""",
    "dark": """zmqim-chat { color-scheme: dark; --zmqim-accent: #ffb454; --zmqim-on-accent: #2b1a00;
      --zmqim-background: #17141f; --zmqim-surface: #221e2e; --zmqim-text: #efeaf7;
      --zmqim-radius: 4px; --zmqim-font: Georgia, serif }""",
}


def test_themes_widths_and_right_to_left_have_no_fault(shop, tmp_path):
    shop.receive("Your teapot is on its way.", in_order=True)
    shop.backend.send(shop.ann, shop.ben, text_payload("How do I get to the castle?"))
    shop.stream(ANSWER.partition("![")[0])("close")
    shop.backend.send(shop.ann, shop.ben, text_payload("Perfect, thank you!"))
    page = shop.start(f"css({json.dumps(THEMES['light'])}); window.one = add('zmqim-chat')")
    page.run(f"one.open({{ type: 1, id: '{shop.ben}' }})")
    wait_in(page, "one", "Perfect")

    def check(name, width=900):
        page.show(width=width, height=600)
        page.run("frames()")
        page.screenshot(tmp_path / f"{name}.png")
        assert faults_of(page) == []
        assert page.run("(it => it.scrollWidth <= it.clientWidth)(inside(one, '#scroll'))")

    def left_of(selector):
        return page.run(f"inside(one, {selector!r}).getBoundingClientRect().left")

    check("light")
    page.run(f"css({json.dumps(THEMES['light'] + THEMES['dark'])})")
    check("own-theme")
    assert page.run("getComputedStyle(inside(one, '#send')).backgroundColor") == "rgb(255, 180, 84)"
    page.run(f"css({json.dumps(THEMES['light'])}); one.theme = 'dark'; one.dir = 'rtl'")
    check("dark-right-to-left")
    others = ".message:not(.own) .bubble"
    assert left_of(".own .bubble") < left_of(others) < left_of(".people")
    page.run(f"css({json.dumps(THEMES['light'] + '::part(messages) { direction: ltr }')})")
    assert left_of(".own .bubble") > left_of(others)

    # The element's own width counts, not that of the window.
    page.run("one.theme = 'light'; one.dir = 'ltr'; one.style.maxWidth = '390px'")
    assert page.run("[one.isNarrow, inside(one, '.people').checkVisibility()]") == [True, False]
    page.run("one.style.height = '400px'; frames()")
    assert (
        page.run("(it => it.scrollHeight - it.scrollTop - it.clientHeight)(inside(one, '#scroll'))")
        < 1
    )
    page.run("one.style.height = ''")
    check("phone", width=390)
    page.click("#back")
    assert page.run("deep.activeElement.conversation.id") == shop.ben
    page.screenshot(tmp_path / "phone-list.png")
    assert page.errors == []


def test_a_bundle_of_one_conversation_has_75_kb_with_the_client(tmp_path):
    entry = ROOT / "javascript/src/components/conversation.js"
    esbuild = [ROOT / "javascript/node_modules/.bin/esbuild", "--bundle", "--minify"]
    options = ["--splitting", "--format=esm", "--charset=utf8", f"--outdir={tmp_path}"]
    subprocess.run([*esbuild, *options, entry], capture_output=True, check=True)
    first = ["conversation.js"]
    for name in first:
        found = re.findall(r'(?:from|import)"\./([^"]+)"', (tmp_path / name).read_text())
        first += sorted(set(found) - set(first))
    bundle = b"".join((tmp_path / name).read_bytes() for name in first)
    assert b"zmqim-conversation" in bundle
    assert len(gzip.compress(bundle)) <= 75_500
