"""Each call about groups, profiles and settings, as each kind of user."""

import json

import pytest
from helpers.clients.group_rig import GroupRig
from helpers.clients.me_rig import ALL_FEATURES

from zmqim.chat.features.changes.model import Actor, RecallMessage, Refusal
from zmqim.gateway.plugin import HookVerdict
from zmqim.http_api.routes import ROUTES

USERS = ("owner", "admin", "member", "holder", "removed", "blocked", "denied", "muted", "banned")
"""The holder has only the code of a link. The last five were admins. "new" has blocked one, and one
is on the group's blacklist."""
OK, LOW, OUT, NO, BAN = 200, "role_too_low", "channel_not_accessible", "cannot_add", "banned"
OWN, MUTE = "not_own_message", "muted"
EVERYBODY = (OK,) * 8 + (BAN,)
MEMBERS = (OK, OK, OK, OUT, OUT, OK, OK, OK, BAN)
ADMINS = (OK, OK, LOW, OUT, OUT, OK, LOW, MUTE, BAN)
ADMINS_READ = (OK, OK, LOW, OUT, OUT, OK, LOW, OK, BAN)
OWNERS = (OK, LOW, LOW, OUT, OUT, LOW, LOW, MUTE, BAN)
CODE = {"code": "fRYAAAAAAAAAAAAAAAAAAGc"}
CASES = {
    "/group/create": ({"name": "N", "members": ["new"]}, (OK, OK, OK, OK, OK, NO, OK, OK, BAN)),
    "/group/add": ({"uids": ["new"]}, (OK, OK, LOW, OUT, OUT, NO, LOW, MUTE, BAN)),
    "/group/remove": ({"uids": ["other"]}, ADMINS),
    "/group/remove for good": ({"uids": ["other"], "for_good": True, "recall": True}, ADMINS),
    "/group/update": ({"name": "N"}, ADMINS),
    "/group/update of rules": ({"rights": {"pin": "admin"}, "hide_history": True}, ADMINS),
    "/group/mute": ({"uids": ["other"], "seconds": 1}, ADMINS),
    "/group/info": ({}, MEMBERS),
    "/group/link_create": ({}, ADMINS),
    "/group/links": ({}, ADMINS_READ),
    "/group/link_revoke": ({"link_id": "1"}, ADMINS),
    "/group/requests": ({}, ADMINS_READ),
    "/group/decide": ({"uids": ["holder"], "accept": False}, ADMINS),
    "/group/preview": (CODE, EVERYBODY),
    "/group/join": (CODE, EVERYBODY),
    "/group/withdraw": (CODE, EVERYBODY),
    "/group/set_role": ({"uids": ["other"], "role": "admin"}, OWNERS),
    "/group/disband": ({}, OWNERS),
    "/group/leave": ({}, ("last_owner", OK, OK, OUT, OK, OK, OK, OK, BAN)),
    "/channel/members": ({}, MEMBERS),
    "/channel/member_search": ({"text": "a"}, MEMBERS),
    "/conversations/settings": ({"pinned": True}, (OK, OK, OK, OUT, OK, OK, OK, OK, BAN)),
    "/user/profile_set": ({"name": "N"}, EVERYBODY),
    "/user/profiles": ({"uids": ["owner"]}, EVERYBODY),
    "/user/block": ({"uids": ["other"]}, EVERYBODY),
    "/user/blocked": ({}, EVERYBODY),
    "/user/last_seen": ({}, EVERYBODY),
    "/user/last_seen_hide": ({}, EVERYBODY),
    "/conversation/overview": ({}, EVERYBODY),
    "/message/recall": ({}, (OK, OK, OWN, OUT, OUT, OK, OWN, OWN, BAN)),
}
READS = (
    "/channel/members",
    "/channel/member_search",
    "/group/info",
    "/group/links",
    "/group/requests",
    "/group/preview",
)
SWITCHED = [one for one in ROUTES if one.feature and one.path in CASES]


@pytest.fixture
def rig():
    with GroupRig() as rig:
        yield rig


@pytest.mark.parametrize("case", CASES)
def test_each_call_as_each_kind_of_user(rig, case):
    rig.done("/group/add", **rig.group, uids=[*USERS[4:], "other"])
    rig.done("/group/set_role", **rig.group, uids=USERS[4:], role="admin")
    rig.done("/group/remove", **rig.group, uids=["removed"])
    rig.done("/user/block", uid="new", uids=["blocked"])
    rig.done("/channel/blacklist_add", **rig.group, uids=["denied"])
    assert rig.rows("banned")
    rig.done("/channel/info", channel_id="banned", channel_type=1, ban=1)
    rig.done("/group/mute", **rig.group, uids=["muted"], seconds=600)
    code = rig.link(needs_approval=True)
    assert rig.tries("holder", "/group/join", code=code) == OK
    path, (fields, expected) = case.split()[0], CASES[case]
    fields = {"code": code} if fields is CODE else fields
    for user, wanted in reversed(list(zip(USERS, expected, strict=True))):
        message_id = str(rig.say("other"))
        rig.events()
        assert rig.tries(user, path, **fields, message_id=message_id) == wanted, user
        if wanted != OK and path.startswith(("/group", "/channel")) and path != "/group/leave":
            # No policy stands before a backend's call in the name of the user.
            _, answer = rig.post(path, **rig.group, **fields, login_uid=user)
            assert answer.get("code") == wanted or (user == BAN and path in READS)
        assert wanted == OK or not rig.events()


def test_the_table_has_each_call_about_groups():
    assert {one.path for one in ROUTES if one.tag == "groups"} <= set(CASES)


def test_a_topology_without_features_gives_users_no_new_right():
    rig = GroupRig("")
    for path in (one.path for one in SWITCHED):
        assert rig.tries("owner", path, **CASES[path][0]) == "feature_off"
    assert rig.tries("owner", "/message/recall", message_id=str(rig.say("member"))) == OWN
    rig.done("/user/profile_set", uid="bob", name="Bob")
    rig.sent("owner", "bob", "hi", channel_type=1)
    assert set(rig.rows("owner")) == {"Team", ""}


def test_a_user_acts_for_nobody_else(rig):
    assert rig.tries("member", "/user/profile_set", uid="owner", name="x") == "backend_only"
    assert rig.tries("member", "/group/create", owner="owner", name="x") == "backend_only"
    assert rig.tries("member", "/group/disband", login_uid="owner") == "backend_only"
    assert rig.tries("admin", "/group/remove", uids=["owner"]) == LOW


def test_the_late_calls_of_a_former_admin_do_nothing(rig):
    recall = RecallMessage(2, rig.group["channel_id"], rig.say("owner"), "admin", actor=Actor.USER)
    rig.done("/channel/subscriber_remove", **rig.group, subscribers=["admin"])
    rig.done("/channel/subscriber_add", **rig.group, subscribers=["admin"])
    assert rig.port.partition.apply(recall).refusal == Refusal.NOT_ACCESSIBLE
    assert rig.tries("admin", "/group/remove", uids=["member"]) == LOW


def test_users_manage_a_backends_group_only_after_it_has_an_owner(rig):
    rig.group["channel_id"] = "plain"
    assert rig.post("/group/disband", **rig.group)[0] == 404
    rig.done("/channel", **rig.group, subscribers=["ann", "bob"])
    for kind in ("add", "remove", "update", "set_role", "disband", "leave"):
        assert rig.tries("ann", f"/group/{kind}", **CASES[f"/group/{kind}"][0]) == LOW
    assert rig.post("/group/set_role", **rig.group, uids=["ann"], role="admin")[0] == 409
    rig.done("/group/set_role", **rig.group, uids=["ann"], role="owner")
    assert rig.tries("ann", "/group/remove", uids=["bob"]) == OK


def test_bans_and_friends_only_hold_for_groups():
    rig = GroupRig(f"{ALL_FEATURES}chat.friends_only = true")
    assert rig.tries("owner", "/group/add", uids=["ann"]) == NO
    for uid in ("ann", "bob", "cy"):
        rig.done("/channel/whitelist_add", channel_id=uid, channel_type=1, uids=["owner"])
    rig.done("/channel/info", channel_id="bob", channel_type=1, ban=1)
    rig.done("/channel/blacklist_add", **rig.group, uids=["cy"])
    added = [rig.tries("owner", "/group/add", uids=[uid]) for uid in ("ann", "bob", "cy")]
    assert added == [OK, NO, NO]
    rig.done("/channel/info", channel_id="admin", channel_type=1, send_ban=1)
    for path in ("/group/update", "/group/create", "/user/profile_set"):
        assert rig.tries("admin", path, name="spam") == "send_banned"
    rig.done("/channel/info", **rig.group, ban=1)
    assert rig.tries("owner", "/group/update", name="x") == "group_closed"
    assert rig.tries("owner", "/group/leave") == OK


def test_the_application_can_refuse_each_change_of_a_user(rig):
    rig.port.verdict = HookVerdict(200, text="not today")
    rig.events()
    for path in (one.path for one in SWITCHED if one.scope == "manage" and one.path not in READS):
        assert rig.ask("owner", path, **CASES[path][0]).json()["msg"] == "not today"
        assert json.loads(rig.port.drafts[-1].payload)["call"] == path
    rig.port.verdict = HookVerdict(1, b'{"type": 1, "content": "***"}')
    assert rig.tries("owner", "/group/update", name="rude") == "not_allowed"
    assert not rig.events()
    rig.done("/group/update", **rig.group, name="by the backend")


def test_the_heir_of_a_disbanded_group_recalls_only_own_messages(rig):
    own, other = rig.say("member"), rig.say("owner")
    assert rig.tries("owner", "/group/disband") == OK
    assert [rig.tries(uid, "/group/leave") for uid in ("admin", "owner")] == [OK, OK]
    assert rig.tries("member", "/message/recall", message_id=str(other)) == OWN
    late = RecallMessage(2, rig.group["channel_id"], other, "member", actor=Actor.USER)
    assert rig.port.partition.apply(late).refusal == Refusal.NOT_ACCESSIBLE
    assert rig.tries("member", "/message/recall", message_id=str(own)) == OK


def test_a_suspended_admin_has_the_time_limit_of_a_member():
    rig = GroupRig(f"{ALL_FEATURES}me.recall_seconds = 0")
    first, second = str(rig.say("admin")), str(rig.say("admin"))
    assert rig.tries("admin", "/message/recall", message_id=first) == OK
    rig.done("/channel/blacklist_add", **rig.group, uids=["admin"])
    assert rig.tries("admin", "/message/recall", message_id=second) == "too_late"


@pytest.mark.parametrize("kind", [1, 11])
def test_the_list_of_members_gives_no_name_of_a_stranger(kind):
    rig = GroupRig('me.features = ["members"]')
    rig.done("/user/profile_set", uid="owner", name="Olga")
    page = rig.ask("eve", "/channel/members", channel_id="owner", channel_type=kind).json()
    assert [one["name"] for one in page["members"]] == ["", ""]
    assert rig.ask("member", "/channel/members").json()["members"][-1]["name"] == "Olga"
