"""The rules for the changes that users make to messages."""

import pytest
from helpers.clients.me_rig import MeRig, outcome

from zmqim.bus.messages import ItemKind
from zmqim.chat.codes import ListAction, ListName, Reason
from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.chat.operations import ChangeList, RemoveMembers, SetUser
from zmqim.gateway.plugin import HookVerdict
from zmqim.http_api.me import guard

GROUP = {"channel_id": "g", "channel_type": 2}
FIELDS = {"expected_version": "0", "request_id": "e", "payload": "ZWRpdGVk", "emoji": "x", "on": 1}
NOT_OWN, TOO_LATE = (403, "not_own_message"), (403, "too_late")


def with_message(settings="", channel=GROUP):
    """Return a rig, and a body for all changes of a message of ann."""
    rig = MeRig(settings)
    rig.done("/channel", **GROUP, subscribers=["ann", "bob"])
    sent = rig.sent("ann", channel["channel_id"], "first", "n", channel["channel_type"])
    return rig, {**channel, **FIELDS, "message_id": sent["message_idstr"]}


def outcomes(rig, uid, body):
    token, calls = rig.log_in(uid), ("react", "pin", "update", "recall")
    return [outcome(rig.call(token, f"/message/{call}", **body)) for call in calls]


def test_only_the_sender_edits_and_recalls():
    rig, body = with_message()
    assert outcomes(rig, "bob", body) == [200, 200, NOT_OWN, NOT_OWN]
    assert outcomes(rig, "ann", body) == [200] * 4
    assert outcomes(rig, "ann", body | {"message_id": "5"}) == [(404, "message_not_found")] * 4


@pytest.mark.parametrize(
    "wrong", ["9" * 19, "9" * 20, "9" * 5_000, "-1", "x", "", "1\n", "²"], ids=len
)
def test_a_wrong_id_is_refused(wrong):
    rig, body = with_message()
    assert {one[0] for one in outcomes(rig, "ann", body | {"message_id": wrong})} <= {400, 404}


def test_the_topology_sets_the_times_and_a_recall_can_be_repeated_later(monkeypatch):
    rig, body = with_message("me.edit_seconds = 100\nme.recall_seconds = 1_000")
    now = guard.wall_clock_ms()
    monkeypatch.setattr(guard, "wall_clock_ms", lambda: now + 2_000_000)
    assert outcomes(rig, "ann", body) == [200, 200, TOO_LATE, TOO_LATE]
    now -= 1_500_000
    assert outcomes(rig, "ann", body) == [200, 200, TOO_LATE, 200]
    now += 1_500_000
    assert outcomes(rig, "ann", body)[-1] == 200


@pytest.mark.parametrize(
    ("path", "fields", "code"),
    [
        ("/channel/blacklist_add", {"uids": ["ann"]}, "in_blacklist"),
        ("/channel/whitelist_add", {"uids": ["bob"]}, "not_in_whitelist"),
        ("/channel/info", {"disband": 1}, "disbanded"),
        ("/channel/send_ban", {"send_ban": 1}, "send_banned"),
        ("/user/send_ban", {"uid": "ann", "send_ban": 1}, "send_banned"),
    ],
)
def test_a_member_who_may_not_send_can_only_recall(path, fields, code):
    rig, body = with_message()
    rig.done(path, **GROUP, **fields)
    assert outcomes(rig, "ann", body) == [(403, code)] * 3 + [200]


def test_an_edit_can_be_repeated_after_its_time(monkeypatch):
    rig, body = with_message("me.edit_seconds = 100")
    ann = rig.log_in("ann")
    first = rig.call(ann, "/message/update", **body).json()
    now = guard.wall_clock_ms()
    monkeypatch.setattr(guard, "wall_clock_ms", lambda: now + 200_000)
    assert rig.call(ann, "/message/update", **body).json() == first
    others = [body | {"request_id": "f", "expected_version": version} for version in "01"]
    found = [outcome(rig.call(ann, "/message/update", **one)) for one in others]
    assert found == [(409, "version_conflict"), TOO_LATE]


@pytest.mark.parametrize("call", ["react", "pin", "update", "recall"])
@pytest.mark.parametrize(
    "overtaking",
    [RemoveMembers(2, "g", ["ann"]), ChangeList(2, "g", ListName.DENY, ListAction.ADD, ["ann"])],
)
def test_a_right_that_ends_while_a_change_is_under_way_stops_the_change(call, overtaking):
    rig, body = with_message()
    ann, ask = rig.log_in("ann"), rig.port.ask

    def ask_late(kind, *more):
        if kind == ItemKind.WRITE:
            rig.port.partition.apply(overtaking)
        return ask(kind, *more)

    rig.port.ask = ask_late
    keeps_right = call == "recall" and isinstance(overtaking, ChangeList)
    expected = 200 if keeps_right else (403, "channel_not_accessible")
    assert outcome(rig.call(ann, f"/message/{call}", **body)) == expected


def test_a_ban_while_the_application_judges_an_edit_stops_the_edit():
    rig, body = with_message()
    ann, judge = rig.log_in("ann"), rig.port.before_send

    def ban_and_judge(draft):
        rig.port.partition.apply(SetUser("ann", True, False))
        return judge(draft)

    rig.port.before_send = ban_and_judge
    assert outcome(rig.call(ann, "/message/update", **body)) == (403, "banned")


def test_friends_only_holds_for_changes():
    with_bob = {"channel_id": "bob", "channel_type": 1}
    rig, body = with_message("chat.friends_only = true", with_bob)
    ann = rig.log_in("ann")
    assert outcome(rig.call(ann, "/message/update", **body)) == (403, "not_in_whitelist")
    rig.done("/channel/whitelist_add", **with_bob, uids=["ann"])
    assert outcomes(rig, "ann", body) == [200] * 4


def test_a_removed_member_sees_no_later_change():
    rig, body = with_message("chat.removed_members_read_all = true")
    rig.done("/channel/subscriber_remove", **GROUP, subscribers=["bob"])
    bob = rig.log_in("bob")

    def seen():
        paths = ["/channel/messagesync", "/message", "/channel/pins", "/conversation/sync"]
        paths += ["/conversation/syncByChannels", "/conversation/syncMessages"]
        return [rig.call(bob, path, **body, channels=[GROUP]).json() for path in paths]

    before = seen()
    for call in ("update", "react", "pin"):
        rig.done(f"/message/{call}", **body, login_uid="ann")
    assert FIELDS["payload"] in str(rig.done("/channel/messagesync", **GROUP, login_uid="bob"))
    assert seen() == before
    assert "x-wk-content-epoch" in rig.call(bob, "/channel/messagesync", **GROUP).headers


def test_receipts_of_a_large_group_count_as_several_calls(monkeypatch):
    monkeypatch.setattr(guard, "monotonic", lambda: 0.0)
    rig, body = with_message("me.calls_per_second = 1")
    rig.done("/channel/subscriber_add", **GROUP, subscribers=[f"u{n}" for n in range(2_000)])
    ann = rig.log_in("ann")
    found = [outcome(rig.call(ann, "/message/receipts", **body)) for _ in range(3)]
    assert found == [200, 200, (429, "too_many_requests")]


def react(rig, body, uid, emoji, on=1):
    return outcome(rig.call(rig.log_in(uid), "/message/react", **body | {"emoji": emoji, "on": on}))


def reactions(rig, uid):
    (message,) = rig.done("/channel/messagesync", **GROUP, login_uid=uid)["messages"]
    return [(one["emoji"], one["count"]) for one in message.get("reactions", [])]


def test_the_spellings_of_an_emoji_are_one_reaction():
    rig, body = with_message()
    react(rig, body, "ann", "👍\ufe0f")
    react(rig, body, "ann", "👍", on=0)  # The rule of log version 3 compares exactly.
    rig.port.partition.apply(RaiseVersion(4))
    for emoji in ("👍", "👍\ufe0f", "👍🏽"):
        react(rig, body, "bob", emoji)
    assert reactions(rig, "ann") == [("👍\ufe0f", 2), ("👍🏽", 1)]
    assert reactions(rig, "bob") == [("👍", 2), ("👍🏽", 1)]
    react(rig, body, "ann", "👍", on=0)
    assert reactions(rig, "ann") == [("👍", 1), ("👍🏽", 1)]


def test_before_send_judges_each_reaction_that_is_text():
    rig, body = with_message()
    rig.port.verdict = HookVerdict(Reason.NOT_ALLOWED)
    for text in ("buy now", "👍 buy", "\U0001f171\u200d\U0001f170"):
        assert react(rig, body, "bob", text) != 200
        assert text.encode() in rig.port.drafts[-1].payload
    assert react(rig, body, "bob", "👍🏽") == react(rig, body, "bob", "buy now", on=0) == 200
    rig.port.verdict = HookVerdict(Reason.SUCCESS, b"")
    assert react(rig, body, "bob", "buy now") != 200
    rig.port.verdict = HookVerdict(Reason.SUCCESS, b'{"content":"***"}')
    assert react(rig, body, "bob", "buy now") == 200
    assert reactions(rig, "ann") == [("👍🏽", 1), ("***", 1)]


def test_the_next_owner_of_a_uid_changes_no_message_to_the_first_owner():
    rig, body = with_message(channel={"channel_id": "bob", "channel_type": 1})
    rig.port.partition.apply(RaiseVersion(4))
    rig.done("/user/erase", uid="bob")
    assert outcomes(rig, "bob", body | {"channel_id": "ann"}) == [(404, "message_not_found")] * 4
    assert outcomes(rig, "ann", body) == [200] * 4


@pytest.mark.parametrize("leaves", [0, 1])
def test_the_next_owner_of_a_uid_is_a_stranger_to_its_live_channels(monkeypatch, leaves):
    rig, _ = with_message()
    left, joined = [{"channel_id": name, "channel_type": 9} for name in ("left", "joined")]
    for live in left, joined:
        rig.done("/channel", **live, subscribers=["ann", "bob"])
    rig.done("/channel/subscriber_remove", **left, subscribers=["bob"])
    rig.port.partition.turn()
    rig.done("/user/erase", uid="bob", leave_channels=leaves)
    token = rig.log_in("bob")
    found = [rig.call(token, "/channel/messagesync", **one).status_code for one in (left, joined)]
    assert found == [403, 403 if leaves else 200]
