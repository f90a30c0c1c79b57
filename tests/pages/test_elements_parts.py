"""The cards, marks and keys of the web components, and which buttons each kind of chat offers.

All tests share one cluster. Each test has its own users.
"""

import itertools
import json
import re
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from helpers.clients.me_rig import ALL_FEATURES
from helpers.real.axe import faults_of
from helpers.real.drawings import landscape, silence
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for
from helpers.repository import TESTS

from zmqim.client import WEB, BlockingBackend, text_payload

pytestmark = [pytest.mark.needs_chromium, pytest.mark.needs_node]

PAGE = b"""<!doctype html><html lang="en"><meta charset="utf-8"><title>Shop</title>
<meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark">
<link rel="icon" href="data:,"><body style="margin: 0">
<main><h1 style="position: absolute; top: -9em">Shop</h1></main>"""
TOOLS = """
window.all = selector => [...one.shadowRoot.querySelectorAll(selector)];
window.texts = selector => all(selector).map(it => it.textContent);
window.errors = [];
addEventListener("zmqim-error", ({ detail }) => errors.push([detail.code, detail.hint]));
"""
MARKUP = "<img src=x onerror=alert(1)>"
NAMES = {"ann": "Ann Lee", "ben": "Ben Okafor", "cy": "Cy Novak"}
NUMBERS = itertools.count(1)
ANYWHERE = {"copy", "forward", "recall", "keep-on-top", "markUnread", "deleteChat"}
WRITING = {"send", "reply", "thread", "edit", "react", "reactors", "pin", "answer"}
ABOUT_OTHERS = {"report", "card-block", "card-report"}
READER = ANYWHERE | ABOUT_OTHERS | {"card-write", "leave"}
ADMIN = (
    READER | WRITING | {"add-members", "invite", "rules", "reports", "rename", "measures", "remove"}
)
BUTTONS = {
    "direct": ANYWHERE | WRITING | ABOUT_OTHERS | {"block"},
    "blocked": ANYWHERE | WRITING | ABOUT_OTHERS | {"block", "unblock"},
    "deleted": ANYWHERE,
    "system": ANYWHERE | WRITING - {"answer"} | {"report"},
    "owner": ADMIN | {"disband"},
    "admin": ADMIN,
    "member": READER | WRITING,
    "ownerless": READER - {"leave"} | WRITING,
    "restricted": READER | WRITING - {"pin"} | {"add-members"},
    "announcements": READER,
    "muted": READER,
    "disbanded": READER,
}


class ShopPage(BaseHTTPRequestHandler):
    def do_GET(self):
        is_picture = self.path.endswith(".jpg")
        self.send_response(200)
        self.send_header("content-type", "image/jpeg" if is_picture else "text/html")
        self.end_headers()
        self.wfile.write(landscape(200, 200) if is_picture else PAGE)

    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def origin():
    with ThreadingHTTPServer(("127.0.0.1", 0), ShopPage) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory, origin):
    listener = rf'{{ url = \1, me = true, cors_origins = ["{origin}"] }}'
    extra = f'defaults = "0.9"\n{ALL_FEATURES}me.calls_per_second = 1000\n'
    text = re.sub('("http:[^"]*")', listener, topology_text(extra=extra))
    text += "[files]\n[search]\n[public]\nmessages_per_minute = 10000\n"
    with closing(RunningCluster(tmp_path_factory.mktemp("cluster"), text)) as running:
        yield running.up()


@pytest.fixture
def tab(cluster, chromium, origin):
    page = chromium.open(origin)
    crawler = (TESTS / "helpers/real/each_button.js").read_text()
    module = f"{cluster.http}/me/components/index.js"
    page.run(f"{TOOLS}; {{ {crawler} }}; import('{module}').then(() => true)")
    return page


class Shop:
    """Ann, Ben and Cy, and the tab in which Ann chats."""

    def __init__(self, cluster, page, folder):
        self.cluster, self.page, self.folder = cluster, page, folder
        self.backend = BlockingBackend(cluster.http, cluster.api_key)
        self.ann, self.ben, self.cy = (self.user(*one) for one in NAMES.items())

    def user(self, short, name=""):
        uid = f"{short}-{next(NUMBERS)}"
        self.backend.set_token(uid, "secret", device_flag=WEB)
        if name:
            self.backend.set_profile(uid, name=name)
        return uid

    def group(self, owner=None):
        members = [uid for uid in (self.ann, self.ben, self.cy) if uid != (owner or self.ben)]
        return {"type": 2, "id": self.backend.start_group(owner or self.ben, "Bike club", members)}

    def manage(self, action, group, **fields):
        self.backend.call(f"/group/{action}", {"channel_id": group["id"], **fields})

    def say(self, sender, channel, content, **fields):
        payload = {"type": 1, "content": content, **fields}
        target = self.ann if channel["type"] == 1 and sender != self.ann else channel["id"]
        return self.backend.send(sender, target, payload, channel["type"])

    def start(self, channel=None, tag="zmqim-chat", **properties):
        """Replace the element by a new one."""
        given = json.dumps({"address": self.cluster.http, "uid": self.ann, **properties})
        self.page.run(f"""window.one?.remove(); errors.length = 0;
          window.one = Object.assign(document.createElement("{tag}"), {given});
          one.token = () => "secret"; one.style.height = "100vh";
          document.querySelector("main").append(one); true""")
        self.page.wait("one.chat.state === 'online'")
        if channel:
            self.open(channel)
        return self.page

    def open(self, channel):
        self.page.run(f"one.open({json.dumps(channel)})")

    def check(self, name):
        """Check a wide, light window, and a phone's dark one."""
        for width, dark in ((390, True), (1000, False)):
            self.page.show(width=width, height=700, dark=dark)
            assert faults_of(self.page) == []
            self.page.screenshot(self.folder / f"{name}-{width}.png")


@pytest.fixture
def shop(cluster, tab, tmp_path):
    return Shop(cluster, tab, tmp_path)


def person(uid):
    return {"type": 1, "id": uid}


def test_a_button_is_there_only_if_it_works(shop, chromium):
    chromium.call(
        "Browser.grantPermissions",
        {"permissions": ["clipboardReadWrite", "clipboardSanitizedWrite"]},
    )
    ann, backend = shop.ann, shop.backend
    blocked, gone = shop.user("dan", "Dan"), shop.user("eve", "Eve")
    chats = {"direct": person(shop.ben), "blocked": person(blocked), "deleted": person(gone)}
    chats |= {"owner": shop.group(ann), "ownerless": {"type": 2, "id": f"order-{ann}"}}
    for name in ("admin", "member", "restricted", "announcements", "muted", "disbanded"):
        chats[name] = shop.group()
    backend.create_group(chats["ownerless"]["id"], [ann, shop.ben, shop.cy])
    for chat in chats.values():
        sender = chat["id"] if chat["type"] == 1 else shop.cy
        shop.say(ann, chat, "mine")
        shop.say(sender, chat, "theirs", buttons=[{"text": "Yes"}])
    shop.manage("set_role", chats["admin"], uids=[ann], role="admin")
    shop.manage("update", chats["restricted"], rights={"pin": "admin", "add": "member"})
    shop.manage("update", chats["announcements"], rights={"send": "admin"})
    shop.manage("mute", chats["muted"], uids=[ann], seconds=600)
    shop.manage("disband", chats["disbanded"])
    backend.call("/user/block", {"uid": ann, "uids": [blocked], "on": True})
    backend.call("/user/erase", {"uid": gone})
    chats["system"] = person("____system")
    backend.send("____system", ann, text_payload("welcome"))

    page = shop.start()
    page.run(f"window.newcomer = '{shop.user('new')}'")
    page.wait(f"one.chat.profile('{gone}').isDeleted && all('.conversation').length === 12")
    endings = ["deleteChat", "disband", "leave"]
    offered, problems = {}, []

    def press(name, opener, **options):
        done = page.run(f"pressEach(...{json.dumps([chats[name], opener, options])})")
        offered.setdefault(name, set()).update(done["pressed"])
        problems.extend(f"{name}, {one}" for one in done["problems"])

    for name in chats:
        press(name, None)
        press(name, ".message:not(.own) .more", later=["recall"])
        press(name, ".own .more", later=["recall", "copy", "forward", "pin", "reply", "thread"])
        press(name, "#talk-face" if chats[name]["type"] == 1 else ".sender")
        press(name, "#show-details", later=endings)
        for opener in (".own .more", ".message:not(.own) .more"):
            press(name, opener, only="recall")
        if name != "disbanded":
            press(name, "#show-details", only="deleteChat")
        if "leave" in offered[name] and name != "disbanded":
            shop.say(shop.cy if name == "owner" else shop.ben, chats[name], "listed again")
            group = f"one.chat.group('{chats[name]['id']}')"
            page.wait(f"{group}.memberCount && {group}.last?.text === 'listed again'")
        for ending in endings[1:]:
            press(name, "#show-details", only=ending)
    assert problems == []
    assert offered == BUTTONS


def test_the_card_behind_a_name_blocks_reports_and_writes(shop):
    group = shop.group()
    shop.backend.set_profile(shop.cy, name=f"Cy {MARKUP}")
    shop.say(shop.cy, group, "you are all idiots")
    page = shop.start(group)
    page.wait_text(MARKUP, ".sender")
    page.click(".sender")
    page.wait_text(f"Cy {MARKUP}", "#card-name")
    page.click("#card-report")
    page.click("form .primary")
    page.wait_text("Thank you", ".toasts")
    (report,) = shop.backend.call("/report/list", {"reporter_uid": shop.ann})["reports"][:1]
    assert (report["target_uid"], report["channel_id"]) == (shop.cy, group["id"])
    page.click("#card-block")
    page.wait_text("Unblock", "#card-block")
    shop.check("card")

    page.click("#card-write")
    page.wait_text(f"You have blocked Cy {MARKUP}.", "#notice")
    shop.check("blocked")
    page.click("#unblock")
    page.wait("all('#notice')[0].hidden && !one.chat.blocked.length")

    # The list of members has the card too, and an app can show its own.
    shop.open(group)
    page.click("#show-details")
    page.click(f"#member-{shop.ann}")
    assert page.run("texts('.person-card :is(h2, .button)')") == ["Ann Lee"]
    page.press("Escape")
    page.run("""one.addEventListener("zmqim-person", event => {
      window.asked = event.detail.uid; event.preventDefault(); })""")
    page.click(f"#member-{shop.ben}")
    assert page.run("[asked, all('.person-card[open]').length]") == [shop.ben, 0]
    assert page.errors == []


def test_the_page_says_whom_a_message_cannot_reach(shop):
    page = shop.start(tag="zmqim-conversation")
    page.run("Object.assign(one, { channel: 'never-here', type: 1 }); true")
    page.write("#text", "Is the bike still there?")
    page.press("Enter")
    page.wait_text("Not sent: this person does not use the chat yet", ".failure")
    ((code, hint),) = page.run("errors")
    assert (code, "/user/token" in hint) == ("unknown_user", True)

    shop.say(shop.ann, person(shop.ben), "hello")
    page.run(f"one.channel = '{shop.ben}'")
    page.wait_text("Ben Okafor", "#talk-name")
    shop.backend.call("/user/erase", {"uid": shop.ben})
    page.wait_text("This account was deleted.", "#notice")
    assert page.run("[texts('#talk-name'), all('#composer')[0].hidden]") == [
        ["Deleted account"],
        True,
    ]
    shop.backend.set_token(shop.ben, "new owner")
    shop.backend.set_profile(shop.ben, name="Another Ben")
    shop.start(person(shop.ben))
    page.wait_text("Another Ben", "#talk-name")
    assert not page.run("all('#composer')[0].hidden")


def test_found_people_and_the_authors_of_hits_have_names(shop):
    group, seller = shop.group(), shop.user("shop")
    shop.say(shop.ann, person(shop.ben), "I pay 100")
    shop.say(shop.cy, group, "I pay 150")
    page = shop.start()
    page.run(f"one.findPeople = () => [{{ uid: '{seller}', name: 'Bikes and Boards' }}]; true")
    page.click("#new-chat")
    page.write("#people", "Bikes and")
    page.click("text=Bikes and Boards")
    page.click("form .primary")
    page.wait_text("Bikes and Boards", "#talk-name")
    shop.start(person(seller))
    page.wait_text("Bikes and Boards", "#talk-name")
    shop.backend.set_profile(seller, name="Boards")
    shop.say(seller, person(seller), "hello")
    page.wait("texts('#talk-name')[0] === 'Boards'")

    wait_for(lambda: shop.backend.search(shop.ann, "pay").total == 2, 30, "the index")
    page.write("#search", "pay")
    page.wait("texts('.hit-line').sort().join() === 'Cy Novak: I pay 150,You: I pay 100'")


def test_a_subject_card_shows_only_texts_and_safe_addresses(shop, origin):
    group = shop.group()
    card = """(it => it && [it.querySelector("strong").textContent, it.href ?? null,
      it.querySelector("img")?.src ?? null, texts(".subject-host")])(all("#subject-card")[0])"""
    page = shop.start(group, subjectPictures="/listings/")

    def show(title, **subject):
        shop.manage("update", group, extra={"subject": {"title": title, **subject}})
        page.wait_text(title, "#subject-card")
        return page.run(card)[1:]

    assert show(MARKUP, link="javascript:alert(1)", picture=f"{origin}/a.jpg") == [None, None, []]
    for number, path in enumerate(("/listings/../a.jpg", "/listings/..%2fa.jpg", "data:,")):
        assert show(f"Trick {number}", link="/17", picture=path) == [f"{origin}/17", None, []]
    link, picture = "https://shop.example/17", f"{origin}/listings/17.jpg"
    assert show("Red bike", text="€120", link=link, picture=picture) == [
        link,
        picture,
        ["shop.example"],
    ]
    shop.check("subject")

    # A user's own profile is no subject, and the page's subject comes first.
    shop.backend.set_profile(shop.ben, extra={"subject": {"title": "Pay here"}})
    shop.say(shop.ben, person(shop.ben), "hello")
    shop.open(person(shop.ben))
    page.wait(f"one.conversation.extra.subject && !{card}")
    page.run("one.subject = ({ id }) => ({ title: id, picture: '/a.jpg' }); true")
    assert page.wait(card) == [shop.ben, None, f"{origin}/a.jpg", []]
    assert page.errors == []


def test_mentions_forwards_and_voice_notes_show_as_such(shop):
    group = shop.group()
    text = "@Ann Lee and @ben okafor, not @Cy Novak, @all or a@b.example"
    shop.say(shop.cy, group, text, mention={"uids": [shop.ann, shop.ben]})
    note = {"name": "Sprachnachricht.wav", "fields": {"recorded": True}}
    shop.backend.send_file(shop.ben, group["id"], silence(30), 2, **note)
    shop.backend.forward(
        shop.ben, group["id"], shop.backend.history(shop.ann, group["id"], 2)[0], 2
    )
    page = shop.start(group)
    page.wait("texts('.mention').join() === '@Ann Lee,@ben okafor' && all('.text a').length === 2")
    assert page.run("texts('.for-me .text')") == [text]
    page.click("[data-sequence='2'] .more")
    page.click(".menu .forward")
    page.click("form .primary")
    page.wait("all('.own.sent .player').length")
    assert page.run("texts('.forwarded')") == ["Forwarded", "Forwarded"]
    assert "Sprachnachricht" not in page.run("texts('#messages')[0]")

    page.click(".player .play")
    page.wait("all('audio')[0].currentTime > 0 && all('[aria-label=Pause]').length === 1")
    page.click(".player .speed")
    page.click(".player input")
    page.wait("all('audio')[0].currentTime > 12 && all('audio')[0].playbackRate === 1.5")
    page.click(".own .play")
    page.wait("all('audio').map(it => it.paused).join() === 'true,false'")
    page.click(".own .play")
    shop.check("marks")
    assert page.errors == []


def test_a_forward_says_where_it_cannot_go_and_what_became_of_it(shop):
    news, club = shop.group(), shop.group()
    shop.manage("update", news, name="News", rights={"send": "admin"})
    for channel in (news, club, person(shop.ben)):
        shop.say(shop.ben, channel, "hello")
    page = shop.start(tag="zmqim-conversation")
    page.run(f"Object.assign(one, {{ channel: '{shop.ben}', type: 1 }}); true")
    page.wait("one.chat.conversations.length === 3 && all('.message').length")

    def choose(name):
        page.run(f"""all('#target')[0].value = '{name}';
          all('#target')[0].dispatchEvent(new Event('change'))""")

    def open_dialog():
        page.click(".message .more")
        page.click(".menu .forward")
        page.wait("all('#target-problem').length")

    open_dialog()
    choose("News")
    page.wait_text("Only admins may write here.", "#target-problem")
    assert page.run("all('form .primary')[0].disabled")
    choose("Bike club")
    page.click("form .primary")
    page.wait_text("Forwarded to Bike club", ".toast")

    open_dialog()
    choose("Bike club")
    shop.backend.call("/user/send_ban", {"uid": shop.ann, "send_ban": 1})
    page.click("form .primary")
    page.wait_text("Bike club · Not sent", ".toast.bad")
    assert page.run("texts('.toast:not(.bad)').length") <= 1


def test_a_message_that_fails_before_its_chat_opens_stands_last(shop):
    news = shop.group()
    shop.manage("update", news, rights={"send": "admin"})
    shop.say(shop.ben, news, "hello")
    page = shop.start()
    page.wait("one.chat.conversations[0]?.last")
    page.run("one.chat.conversations[0].send('mine'); true")
    page.wait_text("Not sent", ".toast")
    shop.open(news)
    page.wait("texts('.message .text').join() === 'hello,mine'")


def test_a_muted_user_cannot_edit_and_sends_the_draft_after_the_mute(shop):
    group = shop.group()
    shop.say(shop.ann, group, "mine")
    shop.manage("mute", group, uids=[shop.ann], seconds=600)
    page = shop.start(group)
    page.wait_text("You cannot write", "#notice")
    page.click("#text")
    page.press("ArrowUp")
    assert page.run("all('#text')[0].value") == ""
    page.write("#text", "later")
    shop.manage("mute", group, uids=[shop.ann], seconds=0)
    page.wait("!all('#send')[0].hidden")
    page.press("Enter")
    page.wait("texts('.own.sent .text').join() === 'mine,later'")


def test_the_picker_searches_in_the_language_of_the_user(shop):
    group = shop.group()
    page = shop.start(group, lang="de")
    for words, emoji in (("SCHNEEFLO", "❄️"), ("hot beverage", "☕"), ("xyzzy", None)):
        page.click("#add-emoji")
        page.write("#emoji-search", words)
        if emoji:
            page.wait(f"texts('.picker-emoji button')[0] === '{emoji}'")
            page.press("Enter")
    page.wait_text("Kein Emoji gefunden", ".picker")
    assert faults_of(page) == []
    page.click("#close-picker")

    # The word for everybody is translated too.
    page.write("#text", " @alle")
    page.click("#send")
    page.wait_text("@alle", ".sent .mention")
    (message,) = shop.backend.history(shop.ben, group["id"], 2)
    assert (message.text, message.json["mention"]) == ("❄️☕ @alle", {"all": 1})


def test_each_list_is_one_tab_stop_with_arrow_keys(shop):
    group = shop.group()
    for number in range(1, 21):
        shop.say(shop.ben if number % 2 else shop.cy, group, f"www.example.com/{number}")
    shop.backend.mark_read(shop.ann, group["id"], 2)
    for uid in (shop.ben, shop.cy):
        shop.say(uid, person(uid), "hello")
    page = shop.start(group)
    page.wait("all('.text a').length === 20 && all('#notice').length")
    row = "deep.activeElement.closest('li')?.dataset.sequence"
    page.run("all('#search')[0].focus()")
    stops = []
    while not page.run("deep.activeElement.id === 'text'"):
        page.press("Tab")
        stops.append(page.run(f"{row} ?? deep.activeElement.className"))
    assert stops.count("conversation") == 1
    assert [one for one in stops if one.isdigit()] == ["20", "20", "20"]

    page.run("all('#scroll')[0].focus()")
    for key, sequence in (("ArrowUp", "20"), ("ArrowUp", "19"), ("ArrowUp", "18"), ("Tab", "18")):
        page.press(key)
        assert page.run(row) == sequence
    page.press("ArrowDown")
    page.press("Enter")
    page.click(".menu .reply")
    page.wait_text("example.com/19", "#subject-text")
    page.run("all('.conversation')[0].focus()")
    page.press("ArrowDown")
    assert page.run("deep.activeElement === all('.conversation')[1]")


def test_a_long_press_opens_menus_and_a_chat_stays_unread_until_it_opens(shop):
    shop.say(shop.ben, person(shop.ben), "hello")
    page = shop.start(person(shop.ben))
    page.wait("all('.message').length && !one.chat.unread")
    page.click("#show-details")
    page.click("[data-action=markUnread]")
    page.wait("one.chat.unread === 1 && !one.conversation")
    assert shop.backend.unread(shop.ann) == 1

    def hold(selector, *, shift=0):
        point = page.run(f"""(({{ x, y }}) => ({{ x: x + 20, y: y + 20 }}))(
          all({selector!r})[0].getBoundingClientRect())""")
        page.call("Input.dispatchTouchEvent", type="touchStart", touchPoints=[point])
        if shift:
            moved = [{**point, "x": point["x"] + shift}]
            page.call("Input.dispatchTouchEvent", type="touchMove", touchPoints=moved)
            page.run("new Promise(done => setTimeout(done, 600))")
        else:
            page.wait("all('.menu[open]').length")
        page.call("Input.dispatchTouchEvent", type="touchEnd", touchPoints=[])
        return page.run("settled().then(() => texts('.menu[open] .menu-item'))")

    page.show(width=390, height=700)
    page.call("Emulation.setTouchEmulationEnabled", enabled=True)
    assert hold(".conversation") == ["Mark as read", "Pin"]
    page.click("[data-action=markRead]")
    wait_for(lambda: shop.backend.unread(shop.ann) == 0, 30, "the read mark")
    assert hold(".conversation") == ["Mark as unread", "Pin"]
    page.click("[data-action=markUnread]")
    page.wait("one.chat.unread === 1")
    page.click(".conversation")
    wait_for(lambda: shop.backend.unread(shop.ann) == 0, 30, "the read mark")
    assert hold(".bubble", shift=40) == []
    assert "Reply" in hold(".bubble")
    assert page.errors == []
