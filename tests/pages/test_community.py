"""Three tabs of /chat/ and the console run a community, in each language."""

import json
import re
from zipfile import ZipFile, is_zipfile

import pytest
from helpers.clients.http_calls import Api
from helpers.clients.me_rig import ALL_FEATURES
from helpers.real.axe import faults_of
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for

pytestmark = [pytest.mark.needs_chromium, pytest.mark.needs_node]

TOP = ".dialogs > dialog:last-of-type"
"""The dialog that was opened last."""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    text = re.sub('("http:[^"]*")', r"{ url = \1, me = true }", topology_text(extra=ALL_FEATURES))
    running = RunningCluster(tmp_path_factory.mktemp("cluster"), text)
    try:
        yield running.up()
    finally:
        running.close()


def said(page, name):
    """Return the beginning of a text of the page, in its language."""
    text = page.run(f"import('./texts.js').then(({{ say }}) => say('{name}'))")
    return max(text.split("undefined"), key=len).strip()


def see(page, name, selector="body"):
    page.wait_text(said(page, name), selector)


def press(page, action):
    page.click(f"{TOP} [data-action={action}]")


def submit(page):
    page.click(f"{TOP} form .primary")


def select(page, selector, value):
    control = f"deep.querySelector('{selector}')"
    page.wait(f"{control} !== null")
    page.run(f"{control}.value = '{value}'; {control}.dispatchEvent(new Event('change'))")


def wait_count(page, selector, count):
    page.wait(f"deep.querySelectorAll({json.dumps(selector)}).length === {count}")


def close_dialogs(page):
    page.call("Page.bringToFront")  # A hidden tab gets no event when a dialog closes.
    page.run("deep.querySelectorAll('dialog').forEach(one => one.close())")
    wait_count(page, "dialog", 0)


def send(page, text):
    page.write("#text", text)
    page.press("Enter")


def new_link(admin, *, needs_approval):
    count = admin.run("deep.querySelectorAll('.link').length")
    press(admin, "newLink")
    admin.write("#uses-max", "5")
    if needs_approval:
        admin.click("#needs-approval")
    submit(admin)
    wait_count(admin, ".link", count + 1)
    return admin.run("[...deep.querySelectorAll('.link')].at(-1).value")


def follow(page, link):
    page.run(f"location.href = {link!r}")


def report(page, text, comment):
    page.wait_text(text, "#messages")
    rows = "[...deep.querySelectorAll('[data-sequence]')]"
    sequence = page.run(f"{rows}.find(one => one.innerText.includes({text!r})).dataset.sequence")
    page.click(f'[data-sequence="{sequence}"] .more')
    page.click(".menu .report")
    select(page, "#reason", "harassment")
    page.write("#comment", comment)
    submit(page)
    wait_count(page, "dialog", 0)


@pytest.mark.parametrize(
    ("language", "resolve"), [("en-US", "Close as handled"), ("zh-CN", "标记为已处理")]
)
def test_a_community_runs_itself(cluster, chromium, tmp_path, language, resolve):
    uids = [f"demo-{name}-{language[:2]}" for name in ("ann", "ben", "troll")]
    start = f"{cluster.http}/chat/#key={cluster.api_key}&with=demo-nobody"
    ann, ben, troll = tabs = [chromium.open(f"{start}&as={uid}", language=language) for uid in uids]

    def shoot(page, name):
        page.screenshot(tmp_path / f"{name}-{language}.png")

    # Ann makes a group whose past is hidden. Ben joins by a link, and the troll must ask.
    ann.click("#new-chat")
    ann.write("#people", "x, y")
    ann.write("#group-name", "Hikers")
    ann.press("Enter")
    ann.wait_text("Hikers", "#talk-name")
    send(ann, "an early secret")
    ann.click("#show-details")
    press(ann, "rules")
    ann.click("#hide-history")
    wait_count(ann, "#hide-history[checked]", 1)
    select(ann, "#right-pin", "admin")
    wait_count(ann, "#right-pin [value=admin][selected]", 1)
    shoot(ann, "rules")
    ann.click(".close-panel")
    press(ann, "invite")
    link = new_link(ann, needs_approval=False)
    follow(ben, link)
    ben.wait_text("Hikers", TOP)
    shoot(ben, "preview")
    submit(ben)
    ben.wait_text("Hikers", "#talk-name")
    with_approval = new_link(ann, needs_approval=True)
    for answer in ("asked", "withdrawn", "asked"):
        troll.run("deep.querySelectorAll('.toast').forEach(one => one.remove())")
        follow(troll, with_approval)
        submit(troll)
        see(troll, answer)
    wait_count(ann, f"[data-uid={uids[2]}]", 1)
    shoot(ann, "invite")
    assert faults_of(ann, ".panel") == []
    press(ann, "accept")
    troll.click("text=Hikers")
    close_dialogs(ann)

    # Ben reports two messages. Ann answers the first report, and the operator the second.
    send(troll, "a <b>rude</b> word")
    send(troll, "a threat")
    report(ben, "rude", "Please look")
    see(ben, "reported")
    assert "secret" not in ben.run("deep.text(document.body)")
    ann.click("#show-details")
    press(ann, "reports")
    ann.wait_text("a <b>rude</b> word", TOP)
    shoot(ann, "reports")
    press(ann, "measures")
    press(ann, "mute")
    see(ann, "mutedUntil", TOP)
    shoot(ann, "measures")
    send(troll, "once more")
    see(troll, "refused25", "#messages")
    shoot(troll, "muted")
    report(ben, "a threat", "This is worse")
    console = chromium.open(f"{cluster.http}/console/#key={cluster.api_key}", language=language)
    console.click("[data-view=reports]")
    console.wait_text("This is worse")

    press(ann, "expel")
    ann.click("#recall-all")
    submit(ann)
    see(troll, "left")
    ben.wait("!deep.querySelector('#messages').innerText.includes('rude')")
    follow(troll, link)
    see(troll, "refused_cannot_join")
    wait_count(ann, ".panel", 1)
    ann.click(f"{TOP} .entry:last-child [data-action=dismissed]")
    wait_count(ann, ".entry", 1)
    close_dialogs(ann)
    console.reload()
    wait_count(console, ".report", 2)  # The group's answer closes nothing for the operator.
    console.wait_text("a threat", ".report blockquote")
    shoot(console, "console")
    console.wait_text(resolve, ".report > .row.end")
    console.click(".report > .row.end button:last-child")
    console.click("dialog .row.end button:last-child")
    wait_count(console, ".report", 1)

    # Ben learns both outcomes, takes the own data, and leaves for good.
    send(ben, "goodbye")
    ann.wait_text("goodbye", "#messages")
    ben.click("#change-name")
    shoot(ben, "account")
    press(ben, "myReports")
    see(ben, "outcome_action_taken", TOP)
    see(ben, "outcome_dismissed", TOP)
    ben.show(dark=True, width=390)
    shoot(ben, "outcomes")
    ben.click(".close-panel")
    chromium.call(
        "Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(tmp_path)}
    )
    press(ben, "exportData")
    wait_for(lambda: is_zipfile(tmp_path / "export.zip"), 30, "the download")
    with ZipFile(tmp_path / "export.zip") as archive:
        assert b"goodbye" in archive.read("messages.json")
    press(ben, "eraseAccount")
    submit(ben)
    see(ben, "erased", "body > dialog")
    ann.wait("!deep.querySelector('#messages').innerText.includes('goodbye')")
    api = Api(cluster.http, cluster.api_key)
    (left,) = api.done("/report/list", status="open")["reports"]
    api.done("/report/resolve", report_id=left["report_id"], outcome="dismissed")
    assert ann.errors == console.errors == []
    for page in (*tabs, console):
        page.close()
