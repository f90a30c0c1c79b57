"""Each call about reports and the audit log, as each kind of user."""

import pytest
from helpers.clients.group_rig import GroupRig
from helpers.clients.report_rig import ReportRig

from zmqim.http_api.routes import ROUTES

USERS = ("owner", "admin", "member", "muted", "stranger", "removed", "denied", "banned")
"""The last three were admins. A stranger stands for a user who only holds a link too."""
OK, LOW, OUT, BAN = 200, "role_too_low", "channel_not_accessible", "banned"
CASES = {
    "/report/create": (OK, OK, OK, OK, OUT, OK, OK, BAN),
    "/report/list": (OK, OK, LOW, LOW, OUT, LOW, LOW, BAN),
    "/report/resolve": (OK, OK, LOW, LOW, OUT, LOW, LOW, BAN),
    "/audit/list": (OK, OK, LOW, LOW, OUT, OUT, LOW, BAN),
}


@pytest.fixture
def rig():
    with ReportRig() as rig:
        yield rig


@pytest.mark.parametrize("path", CASES)
def test_each_call_as_each_kind_of_user(rig, path):
    rig.done("/group/add", **rig.group, uids=["muted", *USERS[5:]])
    rig.done("/group/set_role", **rig.group, uids=USERS[5:], role="admin")
    rig.done("/group/remove", **rig.group, uids=["removed"])
    rig.done("/channel/blacklist_add", **rig.group, uids=["denied"])
    rig.done("/group/mute", **rig.group, uids=["muted"], seconds=600)
    rig.done("/user/send_ban", uid="muted", send_ban=1)
    assert rig.rows("banned")
    rig.done("/channel/info", channel_id="banned", channel_type=1, ban=1)
    fields = {"reason": "spam", "message_id": rig.insult, "outcome": "dismissed"}
    fields["report_id"] = rig.report()
    for user, wanted in reversed(list(zip(USERS, CASES[path], strict=True))):
        before = rig.reports()
        assert rig.tries(user, path, **fields) == wanted, user
        assert wanted == OK or rig.reports() == before
    assert rig.tries("member", path, **fields, login_uid="owner") == "backend_only"


def test_the_table_has_each_call_that_users_have():
    assert {one.path for one in ROUTES if one.tag == "moderation" and one.for_users} == set(CASES)


@pytest.mark.parametrize("path", CASES)
def test_users_need_the_feature(path):
    with GroupRig('me.features = ["groups"]') as rig:
        fields = {"reason": "spam", "outcome": "dismissed", "report_id": "1"}
        assert rig.tries("owner", path, **fields) == "feature_off"


def test_hidden_history_cannot_be_reported(rig):
    rig.done("/group/update", **rig.group, hide_history=True)
    rig.done("/group/add", **rig.group, uids=["late"])
    report = {"reason": "spam", "message_id": rig.insult}
    assert rig.tries("late", "/report/create", **report) == "message_not_found"


def test_a_new_admin_gets_no_copy_or_quotation_of_the_hidden_history(rig):
    rig.done("/group/update", **rig.group, hide_history=True)
    rig.report(comment="it says insult")
    rig.done("/group/add", **rig.group, uids=["late"])
    rig.done("/group/set_role", **rig.group, uids=["late"], role="admin")
    rig.report(message_id=rig.write("troll", "new"), comment="again")

    def seen_by(user):
        reports = rig.ask(user, "/report/list").json()["reports"]
        return [(bool(one["message"]), one["comment"]) for one in reports]

    assert seen_by("late") == [(True, "again"), (False, "")]
    assert seen_by("admin") == [(True, "again"), (True, "it says insult")]


def test_an_admin_gets_no_report_about_the_admin_the_group_or_another_channel(rig):
    other = rig.done("/group/create", owner="troll", name="Other", members=["member", "admin"])
    private = rig.sent("troll", "member", "private", channel_type=1)["message_idstr"]
    shown = rig.report()
    hidden = [
        rig.report(message_id=rig.write("admin", "rude")),
        rig.report(target_uid="admin"),
        rig.report(message_id=0),
        rig.report(**other, target_uid="troll"),
        rig.report(channel_id="", target_uid="troll"),
        rig.report(channel_id="troll", channel_type=1, message_id=private),
    ]
    page = rig.ask("admin", "/report/list", limit=1).json()
    assert [(one["report_id"], one["reporter"]) for one in page["reports"]] == [(shown, "")]
    assert page["next_cursor"] == ""
    assert len(rig.ask("owner", "/report/list").json()["reports"]) == 3
    for report_id in hidden:
        resolve = {"report_id": report_id, "outcome": "dismissed"}
        assert rig.tries("admin", "/report/resolve", **resolve) == "report_not_found"
        assert rig.tries("admin", "/report/resolve", **resolve, channel_id="") == LOW
    assert rig.tries("admin", "/audit/list", channel_id="") == LOW
    assert rig.tries("member", "/report/list", channel_id="troll", channel_type=1) == LOW
