"""The console in Chromium: each view shows what is there, and each action does what it says."""

from __future__ import annotations

import base64
import io
import json
import os
import signal
import wave
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any
from urllib.parse import urlencode
from urllib.request import Request, urlopen

import pytest
from helpers.clients.file_rig import photo
from helpers.real.axe import serious_faults_of
from helpers.real.chromium import Chromium, Page
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for, zmqim
from helpers.real.webhook_application import Application, hooked
from websockets.sync.client import ClientConnection, connect

from zmqim.gateway.webhooks.letters import letter_of, letters_of

pytestmark = pytest.mark.needs_chromium

HARMFUL = "<img src=x onerror='window.isHarmed = true'>"


@pytest.fixture(scope="module")
def application() -> Iterator[Application]:
    application = Application().start()
    yield application
    application.stop()


@pytest.fixture(scope="module")
def two_gateways(
    tmp_path_factory: pytest.TempPathFactory, application: Application
) -> Iterator[RunningCluster]:
    """Two gateways that must ask each other, with a webhook, search and files."""
    folder = tmp_path_factory.mktemp("cluster")
    topology = hooked(folder, application, topology_text(gateways=2, extra="chat.threads = true"))
    running = RunningCluster(folder, f"{topology}\n[search]\n[files]\nprivate = true\n")
    try:
        yield running.up()
    finally:
        running.close()


@pytest.fixture
def page(two_gateways: RunningCluster, chromium: Chromium) -> Iterator[Page]:
    """The console, where the operator has logged in."""
    page = chromium.open(f"{two_gateways.http}/console/#key={two_gateways.api_key}")
    page.wait_text("Everything works", ".verdict")
    yield page
    assert page.run("window.isHarmed") is None
    assert page.errors == []
    page.close()


def post(cluster: RunningCluster, path: str, **body: object) -> Any:
    headers = {"token": cluster.api_key}
    request = Request(cluster.http + path, json.dumps(body).encode(), headers)
    return json.load(urlopen(request))


def send(cluster: RunningCluster, sender: str, text: str) -> str:
    """Send a message to the group `team`, and return its id."""
    payload = base64.b64encode(json.dumps({"type": 1, "content": text}).encode()).decode()
    members = ["ada", "bob"]
    post(cluster, "/channel", channel_id="team", channel_type=2, subscribers=members)
    place = {"channel_id": "team", "channel_type": 2}
    answer = post(cluster, "/message/send", from_uid=sender, payload=payload, **place)
    return str(answer["data"]["message_id"])


@contextmanager
def session_of(cluster: RunningCluster, uid: str, gateway: int = 0) -> Iterator[ClientConnection]:
    """Log a user in over JSON-RPC."""
    post(cluster, "/user/token", uid=uid, token="secret", device_flag=0)
    with connect(cluster.gateways[gateway]["ws"]) as session:
        assert "result" in request(session, "connect", uid=uid, token="secret")
        yield session


def request(session: ClientConnection, method: str, **params: object) -> Any:
    session.send(json.dumps({"id": "1", "method": method, "params": params}))
    return json.loads(session.recv(20))


def show(page: Page, *words: str) -> None:
    page.run(f"location.hash = {json.dumps('#/' + '/'.join(words))}")


def confirm(page: Page, name: str) -> None:
    """Click the button `name`, and the one that says the same in the dialog."""
    page.click(f"text={name}")
    page.wait("document.querySelector('dialog[open]') !== null")
    page.click("dialog .row.end button:last-child")


def test_the_first_view_has_the_verdict_the_processes_and_the_partitions(page: Page) -> None:
    page.wait_text("gateway-2")
    page.wait("document.querySelectorAll('.partitions li').length === 33")
    page.wait("document.querySelectorAll('.chart .line[d]').length === 4")


def test_the_first_view_shows_the_last_backup_and_its_alert(two_gateways, page, tmp_path):
    values = "[...document.querySelectorAll('.overview dd')].map(one => one.textContent)"
    assert page.run(values)[:2] == ["none", "not set up"]
    made = zmqim("backup", "create", str(tmp_path / "backups"), "--data", str(two_gateways.data))
    try:
        assert made.returncode == 0, made
        page.reload()
        page.wait(f"Math.abs(Date.now() - Date.parse({values}[0])) < 600_000")
        page.wait_text("backup_on_data_disk", ".problems")
        assert "Everything works" not in page.run("document.body.innerText")
    finally:
        for mark in two_gateways.data.glob("run/backup.*"):
            mark.unlink()


def test_a_message_of_a_channel_leads_to_its_way(two_gateways: RunningCluster, page: Page) -> None:
    number = send(two_gateways, "ada", HARMFUL)
    show(page, "channel", "2", "team")
    page.wait_text(HARMFUL)
    page.wait_text("bob", ".section")
    page.run("document.querySelector('td a[href^=\"#/message/\"]').click()")
    page.wait_text("Stored at", ".way")
    page.wait_text("storage-1 leads", ".way")
    page.wait_text("No push is known", ".way")
    assert page.run("document.querySelector('#field-id').value") == number
    show(page, "message", number)
    page.wait_text("Write its channel too")


def test_an_operator_bans_a_user_and_lifts_the_ban(
    two_gateways: RunningCluster, page: Page
) -> None:
    post(two_gateways, "/user/token", uid="eve", token="secret", device_flag=1)
    show(page, "user", "eve")
    page.wait_text("offline", ".badge")
    confirm(page, "Ban")
    page.wait_text("banned")
    assert post(two_gateways, "/cluster/user", uid="eve")["ban"] == 1
    confirm(page, "Lift the ban")
    page.wait("![...document.querySelectorAll('.badge')].some(one => one.textContent === 'banned')")
    assert post(two_gateways, "/cluster/user", uid="eve")["ban"] == 0


def test_an_erased_user_is_shown_as_erased(two_gateways: RunningCluster, page: Page) -> None:
    show(page, "user", "ivy")
    page.wait_text("has never logged in")
    post(two_gateways, "/user/token", uid="joe", token="secret")
    post(two_gateways, "/user/erase", uid="joe")
    show(page, "user", "joe")
    page.wait_text("was erased")


def test_an_operator_deletes_a_message_disbands_a_group_and_erases_a_user(two_gateways, page):
    group = post(two_gateways, "/group/create", owner="una", name="Old club")
    post(two_gateways, "/user/token", uid="una", token="secret")
    payload = base64.b64encode(HARMFUL.encode()).decode()
    post(two_gateways, "/message/send", from_uid="una", payload=payload, **group)
    wait_for(lambda: post(two_gateways, "/conversation/sync", uid="una"), 30, "Una's list")
    show(page, "user", "una")
    page.click("text=Old club")
    page.click("text=Delete")
    page.wait_text(HARMFUL, "dialog")
    page.click("text=Cancel")
    [kept] = post(two_gateways, "/messages", message_seqs=[1], **group)["messages"]
    assert kept["payload"] == payload
    confirm(page, "Delete")
    page.wait_text("(deleted)", ".table")
    confirm(page, "Disband the group")
    page.wait_text("disband", ".facts")
    show(page, "user", "una")
    confirm(page, "Erase")
    page.wait_text("was erased")
    wait_for(lambda: not post(two_gateways, "/cluster/channel", **group)["members"], 30, "erasure")


@pytest.mark.parametrize(
    ("language", "gateway", "button", "done"),
    [("en-US", 0, "Ban and purge", "Purged at"), ("zh-CN", 1, "封禁并清除", "清除完毕")],
)
def test_an_operator_finds_a_spammer_and_purges_the_user(
    two_gateways, chromium, language, gateway, button, done
):
    uid, victim = f"spammer-{language}", f"victim-{language}"
    post(two_gateways, "/group/create", login_uid=uid, name=HARMFUL, members=[victim])
    with session_of(two_gateways, uid, gateway) as spammer:
        for number in range(3):
            place = {"channelId": f"{victim}|{number}", "channelType": 3}
            assert "result" in request(spammer, "send", payload={"content": "x" * 50_000}, **place)
    page = chromium.open(
        f"{two_gateways.http}/console/#key={two_gateways.api_key}", language=language
    )
    page.click("[data-view=usage]")
    page.click(f"text={uid}")
    page.wait_text(HARMFUL, "#view")
    page.wait_text("150.", ".facts")
    confirm(page, button)
    page.wait_text(done, ".purge")
    assert post(two_gateways, "/conversation/overview", uid=victim)["conversations"] == []
    assert post(two_gateways, "/cluster/user", uid=uid)["ban"] == 1
    assert (page.errors, page.run("window.isHarmed")) == ([], None)
    page.close()


def test_an_operator_finds_a_connection_and_ends_it(
    two_gateways: RunningCluster, page: Page, chromium: Chromium
) -> None:
    link = zmqim("keys", "link", "--data", str(two_gateways.data)).stdout.strip()
    person = chromium.open(link)
    name = person.wait("document.querySelector('#me strong')?.textContent")
    page.call("Page.bringToFront")  # A hidden page asks nothing.
    show(page, "connections")
    page.wait_text(name, ".table")
    count = "document.querySelector('#view [role=status]')"
    with page.pressing(f"text={name}"):  # The view reads the connections again during the click.
        page.run(f"{count}.textContent = ''")
        page.wait(f"{count}.textContent")
    page.wait_text("online", ".badge")
    confirm(page, "Log out on Web")
    page.wait_text("offline", ".badge")
    person.close()


def test_a_lookup_of_names_during_a_click_keeps_the_click(page: Page) -> None:
    show(page, "connections")
    page.run("""import("./tools.js").then(({ userLink }) => {
        const answer = new Promise(resolve => window.answer = resolve), send = fetch;
        window.fetch = (...all) => answer.then(() => send(...all));
        document.querySelector("#view").prepend(userLink("nameless"));
    })""")
    with page.pressing("#view .mono"):
        page.run('answer(), import("./names.js").then(names => names.namesRead())')
    page.wait("location.hash === '#/user/nameless'")


def test_an_operator_bans_a_channel_and_lifts_the_ban(
    two_gateways: RunningCluster, page: Page
) -> None:
    send(two_gateways, "ada", "hello")
    show(page, "channel", "2", "team")
    confirm(page, "Ban the channel")
    page.wait_text("ban", ".facts")
    confirm(page, "Lift the ban")
    page.wait("!document.querySelector('.facts').innerText.includes('ban')")


def test_a_live_room_shows_that_it_is_open_and_its_viewers(two_gateways, page):
    post(two_gateways, "/channel", channel_id="launch", channel_type=9, open=1)
    show(page, "channel", "9", "launch")
    page.wait_text("open to all users", ".facts")
    page.wait_text("Viewers", ".facts")
    confirm(page, "Ban the channel")
    page.wait_text("closed", ".facts")
    confirm(page, "Lift the ban")
    page.wait_text("open to all users", ".facts")
    post(two_gateways, "/channel/info", channel_id="launch", channel_type=9, open=1)
    show(page, "audit", "", "launch", "9")
    measures = "[...document.querySelectorAll('td:nth-child(3)')].map(one => one.innerText).join()"
    page.wait(f"{measures} === 'room opened,ban lifted,ban'")


def test_the_list_of_channels_is_sorted_as_a_whole_or_says_that_it_is_not(two_gateways, page):
    names = [f"listed-{number:02}" for number in range(52)]
    shown = "[...document.querySelectorAll('.table a')].map((one) => one.textContent)"
    for kind, ids in ((4, names[:8]), (5, names)):
        for name in ids:
            post(two_gateways, "/channel", channel_id=name, channel_type=kind)
    show(page, "channel", "5")
    page.wait_text("This list is not sorted")
    first = page.run(shown)
    assert first != sorted(first)
    show(page, "channel", "4")
    page.wait(f"{shown}.join() === {json.dumps(','.join(names[:8]))}")
    assert "not sorted" not in page.run("document.body.innerText")


def test_a_channel_shows_its_threads(two_gateways: RunningCluster, page: Page) -> None:
    for fields in ({}, {"thread": 1}):
        payload = base64.b64encode(json.dumps({"content": "hi", **fields}).encode()).decode()
        post(two_gateways, "/message/send", channel_id="talk", channel_type=2, payload=payload)
    show(page, "channel", "2", "talk")
    page.wait_text("(replies: 1)", ".table")
    page.wait_text("(reply to 1)", ".table")


def test_an_operator_sends_a_message_as_the_system(
    two_gateways: RunningCluster, page: Page
) -> None:
    send(two_gateways, "ada", "hello")
    show(page, "channel", "2", "team")
    page.click("text=Send a message")
    page.write("dialog textarea", "We restart at noon.")
    page.click("dialog .row.end button:last-child")
    page.wait_text("We restart at noon.", ".table")


def test_a_dead_letter_is_sent_again(
    two_gateways: RunningCluster, application: Application, page: Page
) -> None:
    letters = letters_of(two_gateways.data / "gateway-2", "im")
    event = b'[{"message_id": 7}]'
    assert letters.keep(letter_of("im", "msg.notify", "too late", 1_767_225_600_000, event))
    show(page, "letters")
    page.wait_text("too late")
    confirm(page, "Send again")
    page.wait_text("Your application accepted the event.")
    assert ("msg.notify", [{"message_id": 7}]) in application.told
    wait_for(lambda: not letters.names(), 5, "the letter stays")


def test_dead_letters_of_the_other_gateway_are_shown_and_deleted(
    two_gateways: RunningCluster, page: Page
) -> None:
    letters = letters_of(two_gateways.data / "gateway-2", "im")
    assert letters.keep(letter_of("im", "msg.notify", HARMFUL, 1_767_225_600_000, b"[]"))
    show(page, "letters")
    page.wait_text(HARMFUL)
    confirm(page, "Delete")
    page.wait_text("Nothing here.")
    wait_for(lambda: not letters.names(), 5, "the letter stays")


def test_a_ban_keeps_the_flags_that_changed_while_the_view_was_open(
    two_gateways: RunningCluster, page: Page
) -> None:
    post(two_gateways, "/channel", channel_id="club", channel_type=2)
    show(page, "channel", "2", "club")
    page.wait_text("Ban the channel")
    post(two_gateways, "/channel/delete", channel_id="club", channel_type=2)
    confirm(page, "Ban the channel")
    page.wait_text("Lift the ban")
    assert post(two_gateways, "/cluster/channel", channel_id="club")["disband"] == 1
    post(two_gateways, "/user/token", uid="mia", token="secret")
    show(page, "user", "mia")
    page.wait_text("offline", ".badge")
    post(two_gateways, "/channel/info", channel_id="mia", channel_type=1, send_ban=1)
    confirm(page, "Ban")
    page.wait_text("Lift the ban")
    assert post(two_gateways, "/cluster/user", uid="mia")["send_ban"] == 1


def test_a_second_search_for_the_same_user_reads_again(
    two_gateways: RunningCluster, page: Page
) -> None:
    show(page, "user", "max")
    page.wait_text("offline", ".badge")
    post(two_gateways, "/channel/info", channel_id="max", channel_type=1, ban=1)
    page.click("text=Show")
    page.wait_text("banned")


@pytest.mark.parametrize(
    ("words", "why"),
    [
        (("channel", "1", "ada"), "both uids joined by @"),
        (("user", "a@b"), "is not valid"),
        (("message", "n-1", "1", "ada"), "both uids joined by @"),
    ],
)
def test_a_view_that_cannot_read_says_why(page: Page, words: tuple[str, ...], why: str) -> None:
    show(page, *words)
    page.wait_text(why, "#view [role=alert]")
    assert "Nothing here." not in page.run("document.body.innerText")
    page.errors[:] = [one for one in page.errors if "status of 400" not in one]


def test_the_way_of_a_message_leaves_out_other_channels_with_the_same_number(
    two_gateways: RunningCluster,
) -> None:
    with session_of(two_gateways, "ian") as ian, session_of(two_gateways, "joe") as joe:
        message = {"clientMsgNo": "same", "payload": {"type": 1}}
        request(ian, "send", channelId="nowhere", channelType=2, **message)
        request(joe, "send", channelId="kim", channelType=1, **message)
    found = post(two_gateways, "/cluster/message", client_msg_no="same", channel_id="nowhere")
    assert [(one["uid"], one["reason"]) for one in found["sends"]] == [("ian", 5)]


def test_an_accepted_send_has_no_text_of_a_refusal(two_gateways: RunningCluster) -> None:
    with session_of(two_gateways, "ian") as ian:
        request(ian, "send", channelId="kim", channelType=1, clientMsgNo="ok", payload={"type": 1})
    [sent] = post(two_gateways, "/cluster/message", client_msg_no="ok")["sends"]
    assert (sent["reason"], sent["text"]) == (1, "")


@pytest.mark.parametrize("flag", ["syncOnce", "noPersist"])
def test_a_message_outside_the_history_is_not_shown_as_lost(
    two_gateways: RunningCluster, page: Page, flag: str
) -> None:
    with session_of(two_gateways, "ian") as ian, session_of(two_gateways, flag, 1) as receiver:
        message = {"clientMsgNo": flag, "payload": {"type": 99}, "header": {flag: True}}
        request(ian, "send", channelId=flag, channelType=1, **message)
        push = json.loads(receiver.recv(20))["params"]
        receiver.send(json.dumps({"method": "recvack", "params": push}))
        request(receiver, "ping")
        show(page, "message", flag)
        page.wait_text("Accepted, but not in the history", ".way")
        if flag == "syncOnce":
            page.wait_text("arrived", ".way .table")
        else:
            page.wait_text("Gateways do not remember", ".way")


def test_a_user_over_the_budget_is_listed_with_the_cause(
    two_gateways: RunningCluster, page: Page
) -> None:
    params = {"channelId": "ada", "channelType": 1, "payload": {"content": "x" * 60_000}}
    params["header"] = {"noPersist": True}
    with session_of(two_gateways, "flood", 1) as flood, session_of(two_gateways, "calm", 1) as calm:

        def is_slowed() -> bool:
            request(calm, "send", **params)
            for _ in range(60):
                flood.send(json.dumps({"id": "1", "method": "send", "params": params}))
            for _ in range(60):
                flood.recv(20)
            return bool(post(two_gateways, "/cluster/connections", uid="flood")["slowed"])

        wait_for(is_slowed, 60, "the gateway slows the sender down")
    show(page, "connections")
    page.wait_text("flood", ".slowed")
    page.wait_text("Many messages or receivers", ".slowed")


def test_the_way_of_a_message_claims_only_the_pushes_that_gateways_know(
    two_gateways: RunningCluster, page: Page
) -> None:
    with session_of(two_gateways, "bob") as bob:
        number = send(two_gateways, "ada", "hello")
        bob.recv(20)
        show(page, "message", number, "2", "team")
        page.wait_text("waits for the device", ".way")
        page.wait_text("Pushed to devices: 1", ".way")
    wait_for(lambda: not post(two_gateways, "/cluster/connections", uid="bob")["total"], 20, "bob")
    page.click(".search button")
    page.wait_text("No push is known", ".way")


def test_the_way_of_a_deleted_message_says_so(two_gateways: RunningCluster, page: Page) -> None:
    number = send(two_gateways, "ada", "a secret")
    post(two_gateways, "/message/delete", channel_id="team", channel_type=2, message_ids=[number])
    show(page, "message", number, "2", "team")
    page.wait_text("was deleted", ".way")


@pytest.mark.parametrize("number", ["1767225600000123", "9999999999999999999"])
def test_a_client_msg_no_that_looks_like_a_message_id_is_found(
    two_gateways: RunningCluster, page: Page, number: str
) -> None:
    place = {"channel_id": "kim", "channel_type": 1}
    post(
        two_gateways, "/message/send", from_uid="ian", client_msg_no=number, payload="e30=", **place
    )
    show(page, "message", number, "1", "ian@kim")
    page.wait_text("Stored at", ".way")


def test_the_views_name_a_gateway_that_does_not_answer(
    two_gateways: RunningCluster, page: Page
) -> None:
    supervisor = two_gateways.pid("supervisor")
    os.kill(supervisor, signal.SIGSTOP)  # It would start the gateway again at once.
    try:
        two_gateways.kill("gateway-2")
        show(page, "message", "unknown")
        page.wait_text("gateway-2 did not answer", "#view")
        show(page, "user", "ada")
        page.wait_text("perhaps online", ".badge")
        page.wait_text("gateway-2 did not answer", "#view")
    finally:
        os.kill(supervisor, signal.SIGCONT)
    two_gateways.wait_alive()


def test_the_first_view_shows_no_old_states_while_its_gateway_is_away(page: Page) -> None:
    page.wait_text("alive", ".table")
    page.call("Network.enable")
    page.call("Network.setBlockedURLs", urls=["*/cluster/*"])
    page.wait_text("The gateway of this page does not answer", "#view")
    page.wait("document.querySelector('.table') === null")
    page.errors[:] = [one for one in page.errors if "net::ERR" not in one]


def test_a_channel_shows_each_kind_of_payload_as_it_is(
    two_gateways: RunningCluster, page: Page
) -> None:
    place = {"channel_id": "odd", "channel_type": 2, "from_uid": "ada"}
    post(two_gateways, "/channel", subscribers=["ada"], **place)
    shown = {
        b"plain words": "plain words",
        b'{"order": 7277816997830721537}': '{"order": 7277816997830721537}',
        b"\xff\x00\x01": "(3 bytes that are no text)",
        b"x" * 60_000: "x" * 500 + " …",
    }
    for payload in shown:
        post(two_gateways, "/message/send", payload=base64.b64encode(payload).decode(), **place)
    post(two_gateways, "/message/send", payload="e30=", setting=2, client_msg_no="s", **place)
    event = {"event_id": "e", "event_type": "stream.delta", "client_msg_no": "s"}
    post(two_gateways, "/message/event", payload={"kind": "text", "delta": "Hi"}, **event, **place)
    show(page, "channel", "2", "odd")
    page.wait_text("Its way")
    texts = page.run("[...document.querySelectorAll('td .text')].map(one => one.textContent)")
    assert texts[::-1] == [*shown.values(), "Hi"]


@pytest.mark.parametrize("kind", ["2", "9"])
def test_a_channel_that_does_not_exist_cannot_be_banned(page: Page, kind: str) -> None:
    show(page, "channel", kind, "a typo")
    page.wait_text("does not exist", "#view")
    assert page.run("document.querySelector('#view .danger')") is None


def test_a_double_click_on_more_shows_no_member_twice(
    two_gateways: RunningCluster, page: Page
) -> None:
    members = [f"member {number:03}" for number in range(101)]
    post(two_gateways, "/channel", channel_id="many", channel_type=2, subscribers=members)
    show(page, "channel", "2", "many")
    page.wait_text("More", ".section")
    more = "document.querySelector('.section button')"
    # The second click comes before the answer to the first one.
    assert page.run(f"{more}.click(), {more}.disabled")
    page.wait(f"{more}.hidden")
    assert page.run("[...document.querySelectorAll('.badge')].map(one => one.innerText)") == members


def test_an_address_written_by_hand_shows_a_view(page: Page) -> None:
    show(page, "user", "100%")
    page.wait("document.querySelector('#field-uid')?.value === '100%'")
    show(page, "constructor")
    page.wait_text("Health", "h1")


def test_a_cut_list_of_dead_letters_says_how_many_there_are(
    two_gateways: RunningCluster, page: Page
) -> None:
    letters = letters_of(two_gateways.data / "gateway-2", "im")
    try:
        for number in range(101):
            event = b"[%d]" % number
            assert letters.keep(letter_of("im", "msg.notify", "no", 1_767_225_600_000, event))
        show(page, "letters")
        page.wait_text("The table shows 100 of 101.")
    finally:
        for name in letters.names():
            letters.drop(name)


def test_a_dead_storage_is_named(two_gateways: RunningCluster, page: Page) -> None:
    supervisor = two_gateways.pid("supervisor")
    os.kill(supervisor, signal.SIGSTOP)  # It would start the storage again at once.
    try:
        two_gateways.kill("storage-1")
        page.wait("document.querySelector('.verdict.bad') !== null", 30)
        page.wait_text("storage-1", ".problems")
        page.wait_text("process_down", ".problems")
        assert int(page.run("document.querySelectorAll('.overview dd')[2].textContent")) > 0
    finally:
        os.kill(supervisor, signal.SIGCONT)
    page.wait("document.querySelector('.verdict.bad') === null", 30)


def test_users_and_channels_are_listed_in_pages(two_gateways, page):
    uids = [f"listed-{number:02}" for number in range(52)]
    for uid in [*uids, HARMFUL]:
        post(two_gateways, "/user/token", uid=uid, token="secret")
    post(two_gateways, "/channel", channel_id=HARMFUL, channel_type=2, subscribers=uids[:3], ban=1)
    names = "[...document.querySelectorAll('td a')].map(one => one.textContent).join()"
    show(page, "user")
    page.wait_text(HARMFUL, "table")
    page.write("#field-uid", "listed-")
    page.wait(f"{names} === '{','.join(uids[:50])}'")
    page.click("text=Next")
    page.wait(f"{names} === '{','.join(uids[50:])}'")
    assert page.run("document.querySelector('.pager :last-child').disabled")
    page.click("text=Previous")
    page.wait_text("Page 1", ".pager")
    show(page, "channel", "2")
    page.wait_text("banned", "table")
    page.click("td a[href*='onerror']")
    page.wait_text("listed-02", ".section")


def test_the_charts_show_the_time_before_the_console_opened(two_gateways, page):
    page.wait("document.querySelector('.chart .line[d]')?.getAttribute('d').split('L').length > 2")
    page.reload()
    first_line = page.wait("document.querySelector('.chart .line[d]')?.getAttribute('d')")
    assert first_line.count("L") >= 2


def test_a_search_marks_its_words_and_shows_all_else_as_text(two_gateways, page):
    for number in range(20):
        send(two_gateways, "ada", f"明天开会 {number}")
    text = f"<mark>&lt;</mark> 下午开会吗 {HARMFUL}"
    payload = base64.b64encode(json.dumps({"content": text}).encode()).decode()
    pair = {"from_uid": "finder", "channel_id": "keeper", "channel_type": 1}
    post(two_gateways, "/message/send", payload=payload, **pair)
    search = "/plugins/wk.plugin.search/search"
    wait_for(
        lambda: post(two_gateways, search, payload={"content": "开会"})["total"] == 21, 30, "hits"
    )
    show(page, "search")
    page.write("#field-words", "开会")
    page.press("Enter")
    page.wait_text("Messages found: 21")
    hit = "document.querySelector('.hit')"
    assert page.run(f"{hit}.textContent") == text
    assert page.run(f"[...{hit}.children].map(one => one.outerHTML)") == ["<mark>开会</mark>"]
    page.click("text=Next")
    page.wait_text("明天开会 0", "table")
    page.write("#field-from", "finder")
    page.press("Enter")
    page.wait_text("Messages found: 1.")
    page.click(".to-way")
    page.wait_text("Stored at", ".way")


def test_lists_show_names_and_roles(two_gateways, page):
    post(two_gateways, "/user/token", uid="a-named", token="secret")
    post(two_gateways, "/user/profile_set", uid="a-named", name="<b>Ada</b>")
    post(two_gateways, "/channel", channel_id="named", channel_type=2, subscribers=["a-named"])
    post(two_gateways, "/group/set_role", channel_id="named", uids=["a-named"], role="owner")
    show(page, "user")
    page.wait_text("<b>Ada</b>", "table")
    show(page, "channel", "2", "named")
    page.wait_text("<b>Ada</b>", ".badge q")
    page.wait_text("owner", ".badge strong")


@pytest.mark.needs_node
def test_a_name_finds_its_user_or_group_and_passes_for_no_uid(two_gateways, page):
    name = f"u1001 {HARMFUL}"
    post(two_gateways, "/user/profile_set", uid="u1005", name=name)
    group = post(two_gateways, "/group/create", owner="u1005", name="Bike sellers")
    report = {"target_uid": "u1005", "login_uid": "bob", "reason": "spam"}
    report = post(two_gateways, "/report/create", **report)
    page.reload()
    page.wait("document.querySelector('.overview a')?.textContent === '1'")
    post(two_gateways, "/report/resolve", outcome="dismissed", **report)
    show(page, "user")
    page.write("#field-uid", "u1001")
    page.press("Enter")
    page.wait_text("Matching names: 1.")
    page.wait_text("No user has the uid u1001.")
    assert page.run("document.querySelector('#view .danger')") is None
    parts = "[...document.querySelector('{} .label').children].map(one => one.textContent)"
    assert page.run(parts.format(".matches")) == ["u1005", name]
    assert serious_faults_of(page) == []
    page.click(".matches a")
    page.click("text=Ban")
    page.wait_text(name, "dialog q")
    assert page.run(parts.format("dialog")) == ["u1005", name]
    show(page, "channel")
    page.write("#field-channel", "sell bi")
    page.click("text=Find by name")
    page.click(".matches a")
    page.wait_text("Bike sellers", "h2")
    assert page.run(parts.format("h2")) == [group["channel_id"], "Bike sellers"]


@pytest.mark.parametrize(
    ("language", "words"),
    [
        ("en-US", "Delete|Mute in the group|Remove from the group|Ban|Close as handled|Closed"),
        ("zh-CN", "删除|群内禁言|移出群组|封禁|标记为已处理|已处理"),
    ],
    ids=["en", "zh"],
)
def test_a_moderator_handles_a_report_and_sees_nothing_else(
    two_gateways, chromium, language, words
):
    *sanctions, resolve, closed = words.split("|")
    troll, name = f"troll-{language}", f"mods-{language}".lower()
    group = post(two_gateways, "/group/create", owner="ada", name="Cafe", members=["bob", troll])
    for sender, text in (("ada", "Good morning"), (troll, HARMFUL), ("bob", "Stop that")):
        payload = base64.b64encode(json.dumps({"type": 1, "content": text}).encode()).decode()
        sent = post(two_gateways, "/message/send", from_uid=sender, payload=payload, **group)
        if sender == troll:
            report = {"message_id": sent["data"]["message_id"], "comment": HARMFUL, **group}
            post(two_gateways, "/report/create", login_uid="bob", reason="harassment", **report)
    data = ("--data", str(two_gateways.data))
    key = zmqim("keys", "add", name, "--scope", "moderate", *data).stdout.strip()
    page = chromium.open(f"{two_gateways.http}/console/", language=language)
    page.wait(f"fetch('../key', {{headers: {{token: {key!r}}}}}).then(answer => answer.ok)")
    page.write("#api-key", key)
    page.press("Enter")
    page.wait_text("Stop that", ".neighbours")
    views = "[...document.querySelectorAll('.console a[href]')].map(one => one.hash)"
    assert page.run(views) == ["#/reports", "#/audit"]

    def audit():
        entries = post(two_gateways, "/audit/list")["entries"]
        return [one["action"] for one in reversed(entries) if one["key"] == name]

    for count, sanction in enumerate(sanctions, 1):
        page.run("document.querySelector('.neighbours').classList.add('old')")
        confirm(page, sanction)
        page.wait("document.querySelector('.neighbours:not(.old)') !== null")
        wait_for(lambda count=count: len(audit()) == count, 20, "the entry of the measure")
    assert audit() == ["delete", "mute", "remove", "ban"]
    assert HARMFUL not in page.run("document.querySelector('.neighbours').innerText")
    page.wait_text(HARMFUL, ".report blockquote")
    confirm(page, resolve)
    page.wait("document.querySelector('.empty') !== null")
    page.click(f"text={closed}")
    page.wait_text(name, ".report .facts")
    page.click("[data-view=audit]")
    page.wait_text("/group/mute seconds=3600", ".table")
    errors = [one for one in page.errors if "status of 401" not in one]
    assert (errors, page.run("window.isHarmed")) == ([], None)
    page.close()


def silence() -> bytes:
    """Return a sound of two seconds."""
    content = io.BytesIO()
    with wave.open(content, "wb") as sound:
        sound.setparams((1, 2, 8_000, 0, "NONE", ""))
        sound.writeframes(bytes(32_000))
    return content.getvalue()


def test_a_moderator_sees_and_hears_all_of_a_reported_message(two_gateways, page):
    group = post(two_gateways, "/group/create", owner="eve", name="Hikers", members=["bob"])
    text = "Hello" + " \n" * 500 + "What a nice day. " * 40 + "I know where you live"
    reports = []
    for number, (fields, content) in enumerate(
        [
            ({"type": 2, "content": "Your door"}, photo()),
            ({"type": 4, "timeTrad": 2}, silence()),
            ({"type": 1, "content": text, "title": HARMFUL}, b""),
        ]
    ):
        named = {**group, "from_uid": "eve", "client_msg_no": str(number)}
        if content:
            url = f"{two_gateways.http}/file/upload?{urlencode(named)}"
            upload = Request(url, content, {"token": two_gateways.api_key})
            fields["url"] = json.load(urlopen(upload))["url"]
        payload = base64.b64encode(json.dumps(fields).encode()).decode()
        sent = post(two_gateways, "/message/send", payload=payload, **named)["data"]
        report = {"message_id": sent["message_id"], "login_uid": "bob", "reason": "illegal"}
        reports.append(post(two_gateways, "/report/create", **group, **report))
    page.click("[data-view=reports]")
    page.wait_text("I know where you live", ".report blockquote")
    page.wait_text("Hikers", ".report .facts")
    for tag, is_loaded in (("img", "naturalWidth"), ("audio", "duration === 2")):
        found = f"[...document.querySelectorAll('.report {tag}')]"
        page.wait(f"{found}.filter(one => one.{is_loaded}).length === 3")
    assert HARMFUL in page.run("document.querySelector('.report details').textContent")
    for one in reports:
        post(two_gateways, "/report/resolve", outcome="dismissed", **one)
