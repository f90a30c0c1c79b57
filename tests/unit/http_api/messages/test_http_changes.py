"""Edits, recalls, reactions and pins, and the feed from which devices catch up."""

import base64

import pytest
from helpers.cores.http_rig import KEY, HttpRig

from zmqim.chat.features.changes import model
from zmqim.chat.features.changes.rows import body_of_number
from zmqim.chat.operations import decode_logged
from zmqim.http_api.app import make_app

GROUP = {"channel_id": "g", "channel_type": 2}


def coded(text):
    return base64.b64encode(text.encode()).decode()


class Group:
    """A group of ann, bob and cid, in which ann has sent three messages."""

    def __init__(self, rig):
        self.rig = rig
        self.partition = rig.port.partition
        self.done("/channel", subscribers=["ann", "bob", "cid"])
        self.ids = [0]
        self.cursor = ""
        for number in (1, 2, 3):
            self.send(f"text {number}", client_msg_no=str(number))

    def done(self, path, **fields):
        return self.rig.done(path, **GROUP, **fields)

    def send(self, text, **fields):
        fields = {"from_uid": "ann", "header": {"red_dot": 1}, "payload": coded(text), **fields}
        self.ids.append(self.done("/message/send", **fields)["data"]["message_id"])

    def change(self, call, number, uid="ann", **fields):
        """Return the `data` of the answer, or the status and the code of a refusal."""
        named = {**GROUP, "login_uid": uid, "message_id": str(self.ids[number])}
        status, answer = self.rig.post(f"/message/{call}", **named, **fields)
        return answer["data"] if status == 200 else (status, answer["code"])

    def edit(self, number, text, version=0, **fields):
        fields = {"expected_version": str(version), "request_id": text, **fields}
        return self.change("update", number, payload=coded(text), **fields)

    def history(self, uid="bob"):
        return self.done("/channel/messagesync", login_uid=uid)["messages"]

    def feed(self, **fields):
        fields = {"login_uid": "bob", "update_cursor": self.cursor, **fields}
        page = self.done("/channel/messageupdates", **fields)
        self.cursor = page["next_update_cursor"]
        return page

    def pins(self, uid="bob"):
        return [one["message_seq"] for one in self.done("/channel/pins", login_uid=uid)["messages"]]

    def conversations(self, **fields):
        return self.rig.done("/conversation/sync", uid="bob", msg_count=1, **fields)


@pytest.fixture
def group():
    with HttpRig() as rig:
        yield Group(rig)


@pytest.mark.parametrize("is_sealed", [False, True])
def test_each_read_shows_an_edit(group, is_sealed):
    if is_sealed:
        group.partition.seal(1 << 20)
    (before,) = group.conversations()
    assert "change_seq" not in before
    assert group.conversations(last_msg_seqs="g:2:3") == []
    group.edit(1, "new")
    (changed,) = group.conversations(last_msg_seqs="g:2:3")
    assert (changed["change_seq"], changed["recents"]) == (1, [])
    assert group.edit(3, "new")["version"] == "1"
    (after,) = group.conversations(last_msg_seqs="g:2:3")
    (listed,) = group.rig.done("/conversation/list", uid="bob")["conversations"]
    found = group.done("/messages", login_uid="bob", message_seqs=[1])["messages"]
    for message in (group.history()[0], found[0], after["recents"][0], listed["last_message"]):
        assert (message["payload"], message["version"]) == (coded("new"), "1")
        assert message["updated_at_ms"]
    assert "version" not in group.history()[1]
    assert (after["unread"], after["change_seq"], listed["change_seq"]) == (3, 2, 2)


def test_a_repeated_edit_gets_its_first_answer(group):
    first = group.edit(1, "a")
    group.edit(1, "b", 1)
    assert group.edit(1, "a") == first
    assert group.edit(1, "c") == (409, "version_conflict")
    assert group.edit(1, "c", request_id="a") == (409, "idempotency_conflict")
    assert group.edit(1, "a", 2) == (409, "idempotency_conflict")
    assert group.history()[0]["payload"] == coded("b")
    group.change("recall", 1)
    assert group.edit(1, "a") == (404, "message_not_found")


def test_a_retry_of_a_send_is_compared_with_the_first_payload(group):
    group.edit(1, "new")
    group.send("text 1", client_msg_no="1")
    assert group.ids[-1] == group.ids[1]
    retry = {**GROUP, "from_uid": "ann", "client_msg_no": "1", "payload": coded("new")}
    assert group.rig.post("/message/send", **retry)[1]["code"] == "idempotency_conflict"


def test_commands_and_streams_cannot_be_edited(group):
    group.send("command", header={"sync_once": 1})
    group.send("stream", is_stream=1)
    assert group.edit(4, "a") == group.edit(5, "a") == (422, "message_not_updatable")


def test_a_recalled_message_is_not_unread(group):
    group.send("quiet", header={})
    group.change("recall", 4)
    assert group.change("recall", 2) == group.change("recall", 2, "bob")
    marker = group.history()[1]
    assert (marker["is_deleted"], marker["revoke"], marker["revoker"]) == (1, 1, "ann")
    assert group.conversations()[0]["unread"] == 2
    group.done("/conversations/setUnread", uid="bob", unread=1)
    assert group.conversations()[0]["readed_to_msg_seq"] == 1
    group.done("/conversations/clearUnread", uid="bob", message_seq=2)
    assert group.conversations()[0]["unread"] == 1


def test_reactions_are_set_and_unset(group):
    for uid, emoji in [("ann", "👍"), ("bob", "👍"), ("bob", "👍"), ("ann", "👩‍💻")]:
        group.change("react", 1, uid, emoji=emoji, on=True)
    assert group.history()[0]["reactions"] == [
        {"emoji": "👍", "count": 2, "mine": True},
        {"emoji": "👩‍💻", "count": 1, "mine": False},
    ]
    group.change("react", 1, emoji="👩‍💻", on=False)
    group.feed()
    group.change("react", 1, emoji="👩‍💻", on=False)
    group.change("react", 2, "cid", emoji="x")
    assert [one["message_seq"] for one in group.feed()["updates"]] == ["2"]
    group.rig.done("/user/erase", uid="cid")
    (row,) = group.feed()["updates"]
    assert "reactions" not in row


def test_bounds_have_clear_refusals(group):
    for emoji in ("", " ", "\x1b[2J", "👍" * 17):
        assert group.change("react", 1, emoji=emoji) == (400, "bad_request")
    assert group.change("react", 1, "", emoji="x") == (400, "bad_request")
    assert group.edit(1, "x" * 700_000, request_id="a") == (400, "bad_request")
    for number in range(model.EMOJIS_MAX):
        group.change("react", 1, f"u{number // model.OWN_EMOJIS_MAX}", emoji=str(number))
    assert group.change("react", 1, "u0", emoji="30") == (409, "too_many_reactions")
    assert group.change("react", 1, emoji="new") == (409, "too_many_reactions")
    assert "version" in group.change("react", 1, emoji="30")
    for number in range(1, model.PINS_MAX + 1):
        group.send("more")
        group.change("pin", number)
    assert group.change("pin", -1) == (409, "too_many_pins")
    group.change("recall", 1)
    group.change("pin", -1)
    group.change("pin", 2, on=False)
    assert group.pins() == [*range(3, model.PINS_MAX + 1), model.PINS_MAX + 3]


@pytest.mark.promise("P15")
@pytest.mark.parametrize(
    ("path", "fields"),
    [("/message/delete", {"message_seqs": [1]}), ("/channel/clear", {"message_seq": 1})],
)
def test_a_deleted_message_frees_its_pin(group, path, fields):
    for number in range(1, model.PINS_MAX + 1):
        group.send("more")
        group.change("pin", number)
    group.done(path, **fields)
    group.change("pin", -1)
    assert group.pins() == [*range(2, model.PINS_MAX + 1), model.PINS_MAX + 3]


def test_the_feed_has_one_row_for_each_changed_message(group):
    assert group.feed()["reset_required"] is True
    group.edit(1, "a")
    group.change("pin", 2)
    group.done("/message/delete", message_seqs=[3])
    group.edit(1, "b", 1)
    group.done("/message/delete", message_seqs=[3])
    first, second = group.feed(limit=2), group.feed(limit=2)
    assert (first["more"], second["more"], second["reset_required"]) == (True, False, False)
    rows = first["updates"] + second["updates"]
    assert [(one["message_seq"], one["version"]) for one in rows] == [
        ("2", "0"),
        ("3", "1"),
        ("1", "2"),
    ]
    assert (rows[0]["is_pinned"], rows[1]["is_deleted"], rows[2]["payload"]) == (1, 1, coded("b"))
    assert group.feed()["updates"] == []
    for uid, cursor in [("ann", group.cursor), ("bob", group.cursor + "9" * 30), ("bob", "x")]:
        fields = {**GROUP, "login_uid": uid, "update_cursor": cursor}
        assert group.rig.post("/channel/messageupdates", **fields)[0] == 400


@pytest.mark.parametrize(
    ("path", "fields", "resets"),
    [
        ("/message/delete", {"message_seqs": [1]}, False),
        ("/channel/clear", {"message_seq": 2}, True),
        ("/user/erase", {"uid": "ann"}, True),
    ],
)
def test_the_feed_and_the_conversations_show_a_deletion(group, path, fields, resets):
    group.feed()
    version = group.conversations()[0]["version"] + (1 << 16)
    assert group.conversations(version=version) == []
    group.done(path, **fields)
    assert group.conversations(version=version)[0]["change_seq"] == 1
    assert group.feed()["reset_required"] is resets
    assert group.feed()["reset_required"] is False


def test_a_removed_member_sees_nothing_later(group):
    group.feed()
    group.edit(3, "before")
    group.done("/channel/subscriber_remove", subscribers=["bob"])
    before = group.history()
    group.edit(3, "after", 1)
    group.edit(3, "later", 2)
    group.edit(2, "after")
    group.change("react", 1, emoji="x")
    group.change("pin", 1)
    assert group.history() == before
    assert before[2]["payload"] == coded("before")
    assert group.pins() == []
    assert group.rig.post("/channel/messageupdates", **GROUP, login_uid="bob")[0] == 403
    group.done("/channel/subscriber_add", subscribers=["bob"])
    assert group.feed()["reset_required"] is True


@pytest.mark.parametrize(
    "path",
    [
        "/channel/messagesync",
        "/channel/messageupdates",
        "/messages",
        "/conversation/sync",
        "/conversation/list",
        "/conversation/overview",
    ],
)
def test_a_new_content_epoch_is_in_the_header_and_ends_cursors(group, path):
    def epoch():
        body = {**GROUP, "uid": "bob", "login_uid": "bob", "message_seqs": [1]}
        answer = group.rig.client.post(path, json=body, headers={"token": KEY})
        return answer.headers["X-WK-Content-Epoch"]

    group.feed()
    assert epoch() == "0"
    group.partition.state.rows.put(model.CONTENT_EPOCH, (), body_of_number(7))
    group.partition.turn()
    group.partition.open()
    assert epoch() == "7"
    assert group.feed()["reset_required"] is True
    assert group.edit(1, "a", expected_content_epoch="0") == (409, "content_epoch_conflict")
    assert group.edit(1, "a", expected_content_epoch="7")["version"] == "1"


def test_the_first_call_of_a_gateway_shows_the_content_epoch_of_named_conversations(group):
    group.partition.state.rows.put(model.CONTENT_EPOCH, (), body_of_number(7))
    group.partition.turn()
    group.partition.open()
    group.rig.app = make_app(group.rig.gateway_port)
    body = {"uid": "bob", "channels": [GROUP]}
    answer = group.rig.client.post("/conversation/overview", json=body, headers={"token": KEY})
    assert answer.headers["X-WK-Content-Epoch"] == "7"


def test_a_deletion_by_sequence_has_the_id_for_its_event(group):
    group.done("/message/delete", message_seqs=[3, 1])
    # The last entry is that of the audit log.
    assert decode_logged(group.partition.log[-2][-1]).last_id == group.ids[3]
