"""The message field of the elements: waiting files, drafts, Enter, its height, emoji and
mentions. And what happens to a chat while its user writes."""

import re
from contextlib import closing

import pytest
from helpers.clients.me_rig import ALL_FEATURES
from helpers.real.axe import faults_of
from helpers.real.drawings import landscape
from helpers.real.running_cluster import RunningCluster, topology_text

from zmqim.client import BlockingBackend, text_payload

pytestmark = [pytest.mark.needs_chromium, pytest.mark.needs_node]

FIELD = "deep.querySelector('#text')"
FOCUSED = "deep.activeElement.textContent"
WARNS = "!dispatchEvent(new Event('beforeunload', { cancelable: true }))"
SUBJECT = "deep.querySelector('#subject')"
# Chromium then behaves as Firefox and WebKit do.
WITHOUT_FIELD_SIZING = """
const supports = CSS.supports;
CSS.supports = (...given) => !given[0].includes("field-sizing") && supports(...given);
const replace = CSSStyleSheet.prototype.replaceSync;
CSSStyleSheet.prototype.replaceSync = function (text) {
  replace.call(this, text.replaceAll("field-sizing", "unknown"));
};"""

# The page's clock is `window.ahead` milliseconds ahead.
MOVABLE_CLOCK = """
window.ahead = 0;
window.Date = class extends Date {
  constructor(...given) { super(...(given.length ? given : [Date.now()])); }
  static now() { return super.now() + ahead; }
};"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    text = re.sub('("http:[^"]*")', r"{ url = \1, me = true }", topology_text(extra=ALL_FEATURES))
    text += "[files]\nfile_bytes_max = 1_048_576\n[search]\n"
    with closing(RunningCluster(tmp_path_factory.mktemp("cluster"), text)) as running:
        yield running.up()


@pytest.fixture
def backend(cluster):
    return BlockingBackend(cluster.http, cluster.api_key)


def visit(chromium, cluster, uid, script=""):
    page = chromium.open("about:blank")
    page.call("Page.addScriptToEvaluateOnNewDocument", source=script)
    page.go(f"{cluster.http}/chat/#key={cluster.api_key}&as={uid}&with=demo-ben")
    page.wait_text("pizza", "#messages")
    return page


def choose(page, message, entry):
    page.click(f"{message} .more")
    page.click(f".menu {entry}")


def test_a_draft_keeps_its_question_and_files_wait_for_their_caption(
    cluster, backend, chromium, tmp_path
):
    backend.send("demo-cy", "demo-ann", text_payload("lunch?"))
    backend.send("demo-ben", "demo-ann", text_payload("delete the backups?"))
    backend.send("demo-ann", "demo-ben", text_payload("pizza"))
    page = visit(chromium, cluster, "demo-ann")
    choose(page, ".message", ".reply")
    page.write("#text", "no, see this")

    # Neither an edit, another chat nor a reload ends the answer.
    choose(page, ".own", ".edit")
    assert page.run("deep.querySelector('#add-file').hidden")
    page.call("Input.insertText", text=" at noon")
    assert page.run(WARNS)
    page.click("text=demo-cy")
    page.wait(f"{SUBJECT}.hidden && {FIELD}.value === ''")
    assert page.run(WARNS)
    page.click("text=demo-ben")
    page.wait(f"{FIELD}.value === 'pizza at noon' && deep.querySelector('#add-file').hidden")
    page.press("Escape")
    page.wait(f"{FIELD}.value === 'no, see this'")
    assert not page.run(WARNS)
    page.reload()
    page.wait_text("delete the backups?", "#subject")
    assert "backups" not in page.run("JSON.stringify(sessionStorage)")

    sizes = {"wrong.txt": 5, "film.mov": 2_000_000, "plan.pdf": 48_000}
    for name, size in sizes.items():
        (tmp_path / name).write_bytes(bytes(size))
    page.pick("#file", *(tmp_path / name for name in sizes))
    page.wait_text("film.mov · Not sent: a file can have at most 1 MB", ".toasts")
    page.click("#tray button")
    assert page.run(WARNS)
    assert faults_of(page) == []
    assert len(backend.history("demo-ann", "demo-ben")) == 2
    page.press("Enter")
    page.wait_text("no, see this", ".sent .caption")
    question, _, sent = backend.history("demo-ben", "demo-ann")
    assert (sent.json["name"], sent.json["content"]) == ("plan.pdf", "no, see this")
    assert sent.json["reply"]["message_seq"] == 1
    assert sent.json["reply"]["from_uid"] == "demo-ben"

    # The next draft answers nothing, and a recall takes the words out of a draft's quote.
    assert page.run(f"{SUBJECT}.hidden")
    choose(page, ".message", ".reply")
    backend.recall("demo-ben", question)
    page.wait_text("recalled", "#subject")
    page.click("#end-subject")
    (tmp_path / "hills.jpg").write_bytes(landscape())
    page.pick("#file", tmp_path / "plan.pdf", tmp_path / "hills.jpg")
    page.write("#text", "the view")
    page.click("#send")
    page.wait("deep.querySelectorAll('.own.sent').length === 4")
    later = [one.json for one in backend.history("demo-ann", "demo-ben")[-2:]]
    assert [(one.get("content"), "reply" in one) for one in later] == [
        (None, False),
        ("the view", False),
    ]
    assert page.errors == []
    page.close()


def test_the_field_grows_takes_emoji_and_makes_lines_on_a_phone(cluster, backend, chromium):
    backend.send("demo-ben", "demo-dan", text_payload("pizza"))
    page = visit(chromium, cluster, "demo-dan", WITHOUT_FIELD_SIZING)
    low = page.run(f"{FIELD}.offsetHeight")
    fits = f"{FIELD}.scrollHeight === {FIELD}.clientHeight && {FIELD}.offsetHeight"

    # The keyboard reaches each part of the picker.
    page.write("#text", "hi")
    page.click("#add-emoji")
    page.wait(f"{FOCUSED} === '😀'")
    assert faults_of(page) == []
    page.press("ArrowRight")
    page.press("Enter")
    page.wait(f"{FIELD}.value === 'hi😁' && deep.activeElement === {FIELD}")
    choose(page, ".message", "#more-emoji")
    page.wait(f"{FOCUSED} === '😀'")
    page.call(
        "Input.dispatchKeyEvent", type="keyDown", key="Tab", windowsVirtualKeyCode=9, modifiers=8
    )
    page.press("ArrowRight")
    page.wait_text("People", ".picker-head")
    page.run("""{ const tones = deep.querySelector('.picker select');
      tones.selectedIndex = 3; tones.dispatchEvent(new Event('change')); }""")
    page.press("Tab")
    emoji = page.run(FOCUSED)
    assert emoji[1:] == "\N{EMOJI MODIFIER FITZPATRICK TYPE-4}"
    page.press("Enter")
    page.wait_text(emoji, ".reactions")

    # A narrower field needs more lines for the same text.
    words = " and some more words"
    page.write("#text", words)
    assert page.run(fits) == low
    page.show(width=390)
    page.call("Emulation.setTouchEmulationEnabled", enabled=True)
    tall = page.wait(f"({fits}) > {low} && {FIELD}.offsetHeight")
    page.press("Enter")
    page.call("Input.insertText", text="eggs")
    assert page.run(fits) > tall
    page.reload()
    page.wait(f"{FIELD} && ({fits}) > {tall}")
    page.click("#send")
    page.wait(f"deep.querySelector('.own.sent') && ({fits}) === {low}")
    sent = backend.history("demo-dan", "demo-ben")[-1]
    assert sent.json["content"] == f"hi😁{words}\neggs"
    assert page.errors == []
    page.close()


def texts_of(page, selector):
    return page.run(f"[...deep.querySelectorAll('{selector}')].map(one => one.textContent)")


def test_a_text_mentions_only_the_people_whom_it_names(cluster, backend, chromium):
    names = {"m1": "Jörg", "m2": "Zo", "m3": "Ян", "m4": "Allie", "m5": "Vera", "m6": " Pad "}
    names |= {"m7": "小明", "m8": "Otto"}
    for uid, name in names.items():
        backend.set_profile(uid, name=name)
    group = backend.start_group("demo-ben", "Choir", ["demo-eve", *names])
    backend.send("demo-ben", "demo-eve", text_payload("pizza"))
    page = visit(chromium, cluster, "demo-eve")

    def open_group():
        page.click("text=Choir")
        page.wait_text("Jörg", "#talk-about")

    def mention_after_enter(text):
        page.press("Enter")
        page.wait(f"deep.querySelector('.own.sent:last-child')?.message.text === {text!r}")
        return backend.history("demo-ben", group, 2)[-1].json.get("mention")

    open_group()
    for text, uids in {
        "@Jörg, @allie/@Ян!": ["m1", "m4", "m3"],
        "请@小明看看 https://example.com/a。@Vera好": ["m7", "m5"],
        "@Zoë @Яна @Allègre chloé@vera.example": None,
        "https://example.com/@all example.com/?by=@vera http://blog/@ver": None,
    }.items():
        page.write("#text", text)
        assert mention_after_enter(text) == (uids and {"uids": uids})

    # A member who was taken from the list stays mentioned under the former name.
    for start in ("@Pa", "@Ver"):
        page.write("#text", start)
        page.press("Enter")
    backend.set_profile("m5", name="Nika")
    page.reload()
    open_group()
    page.wait_text("Nika", "#talk-about")
    page.click("#text")
    assert mention_after_enter("@ Pad  @Vera") == {"uids": ["m6", "m5"]}

    page.write("#text", "@Ott")
    page.wait_text("Otto", "#offers")
    backend.call("/group/remove", {"channel_id": group, "uids": ["m8"]})
    page.wait("deep.querySelector('#offers').hidden")

    # In a large group, the server finds a member whom the client has not loaded.
    backend.set_profile("z9", name="Ottilie")
    backend.add_members(group, [*(f"x{number}" for number in range(220)), "z9"])
    page.reload()
    open_group()
    page.click("#text")
    page.wait_text("Ottilie", "#offers")
    assert page.run("performance.getEntries().some(one => one.name.includes('member_search'))")
    assert page.errors == []
    page.close()


def test_an_open_chat_follows_recalls_an_erasure_and_the_date(cluster, backend, chromium, tmp_path):
    def send(sender, text, **fields):
        receiver = "demo-fay" if sender != "demo-fay" else "demo-ben"
        backend.send(sender, receiver, {"type": 1, "content": text, **fields})
        return backend.history(sender, receiver)[-1]

    def search(words, hits):
        page.run("deep.querySelector('#search').value = ''")
        page.write("#search", words)
        wait_for_hits(hits)

    def wait_for_hits(hits):
        shown = "[...deep.querySelectorAll('.hit-text')].map(one => one.textContent)"
        page.wait(f"{shown}.join('|') === {'|'.join(hits)!r}")

    send("demo-gus", "see https://a.example/wiki/tawny_owls")
    (tmp_path / "rent_2031.pdf").write_bytes(b"x")
    caption = {"content": "<b> &amp; more"}
    backend.send_file("demo-ben", "demo-fay", tmp_path / "rent_2031.pdf", fields=caption)
    question = send("demo-ben", "pizza?")
    backend.pin("demo-ben", question)
    send("demo-fay", "first")
    answer = send("demo-fay", "yes", reply={"message_seq": 2})
    page = visit(chromium, cluster, "demo-fay", MOVABLE_CLOCK)
    backend.edit("demo-ben", question, text_payload("pasta?"))
    page.wait_text("pasta?", "#pins")
    page.wait_text("pasta?", "#messages .quote")

    # Another device recalls the message during its edit.
    page.click("#text")
    page.press("ArrowUp")
    page.call("Input.insertText", text=", please")
    backend.recall("demo-fay", answer)
    page.wait_text("recalled", "#messages")
    assert texts_of(page, "#messages .quote") == []
    page.press("Enter")
    page.wait_text("This message is no longer in the history.", ".toasts")
    assert page.run(f"{FIELD}.value") == "yes, please"
    page.press("Escape")
    page.press("ArrowUp")
    assert page.run(f"{FIELD}.value") == "first"
    # After a reload, the text of an edit must not go out as a new message. The browser's
    # warning would block the tab, so it is switched off.
    page.run("BeforeUnloadEvent.prototype.preventDefault = () => {}")
    page.reload()
    page.wait_text("pasta?", "#messages")
    assert page.run(f"{FIELD}.value") == ""

    [day], times = texts_of(page, ".day")[-1:], texts_of(page, "#conversations time")
    page.run("ahead = 86_400_000")
    page.wait(f"[...deep.querySelectorAll('.day')].at(-1).textContent !== {day!r}")
    assert set(times).isdisjoint(texts_of(page, "#conversations time"))

    search("rent", ["rent_2031.pdf · <b> &amp; more"])
    search("a.example owls", ["see https://a.example/wiki/tawny_owls"])
    backend.call("/user/erase", {"uid": "demo-gus"})
    wait_for_hits([])
    page.close()
