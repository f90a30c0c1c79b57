"""A call never acts on its caller while it names another user."""

import pytest
from helpers.clients.group_rig import GroupRig
from helpers.clients.me_rig import outcome

pytestmark = pytest.mark.promise("P28")

REFUSED = (403, "backend_only")


@pytest.mark.parametrize("path", ["/user/erase", "/logout", "/group/leave"])
def test_each_way_to_name_another_user_is_refused(path):
    with GroupRig() as rig:
        token = rig.log_in("admin")
        entries = len(rig.port.partition.log)
        for name in ("uid", "UID", "login_uid", "target_uid"):
            assert outcome(rig.call(token, path, **rig.group, **{name: "member"})) == REFUSED
            assert outcome(rig.call(token, f"{path}?{name}=member", **rig.group)) == REFUSED
        assert outcome(rig.call(token, path, **rig.group, uids=["admin", "member"])) == REFUSED
        assert outcome(rig.call(token, path, **rig.group, uid=17)) == REFUSED
        headers = {"authorization": f"Bearer {token}"}
        for text in ("uid=member", '{"uid": "member"', '[{"uid": "member"}]'):
            assert rig.client.post(f"/me{path}", content=text, headers=headers).status_code == 400
        assert len(rig.port.partition.log) == entries
        own = {"uid": "admin", "login_uid": None, "uids": [], "target_uid": ""}
        assert outcome(rig.call(token, path, **rig.group, **own)) == 200


def test_a_logout_needs_no_body_and_a_reaction_may_repeat_the_sender_of_its_message():
    with GroupRig() as rig:
        message = {"message_id": rig.say("owner"), "from_uid": "owner"}
        assert rig.tries("member", "/message/react", **message, emoji="👍", on=True) == 200
        headers = {"authorization": f"Bearer {rig.log_in('member')}"}
        assert outcome(rig.client.post("/me/logout", headers=headers)) == 200


def test_an_app_can_pass_a_row_of_a_list_beside_an_explicit_target():
    with GroupRig() as rig:
        message = {"message_id": rig.say("member")}
        assert rig.tries("admin", "/report/create", **message, reason="spam") == 200
        (report,) = rig.ask("owner", "/report/list").json()["reports"]
        members = rig.ask("owner", "/channel/members").json()["members"]
        (member,) = (one for one in members if one["uid"] == report["target_uid"] == "member")
        for path, fields in (
            ("/report/resolve", report | {"outcome": "dismissed"}),
            ("/report/create", member | {"target_uid": "member", "reason": "spam"}),
            ("/message/react", report | message | {"emoji": "👍"}),
            ("/message/recall", report | message),
            ("/user/profiles", member | {"uids": ["member"]}),
            ("/user/block", report | {"uids": ["member"], "on": False}),
            ("/group/mute", report | member | {"uids": ["member"], "seconds": 60}),
            ("/group/set_role", member | {"uids": ["member"], "role": "admin"}),
            ("/channel/members", member),
            ("/channel/messagesync", member | {"channel_id": "member", "channel_type": 1}),
            ("/group/update", report | {"name": "Renamed"}),
        ):
            assert (path, rig.tries("owner", path, **fields)) == (path, 200)
        assert rig.roles() == {"owner": "owner", "admin": "admin", "member": "admin"}


def test_another_user_in_the_place_of_the_caller_or_of_a_missing_target_is_refused():
    with GroupRig() as rig:
        message, token = {"message_id": rig.say("owner")}, rig.log_in("owner")
        entries = len(rig.port.partition.log)
        for path, fields in (
            ("/report/create", {"uid": "member", "message_id": "0", "reason": "spam"}),
            ("/message/react", message | {"uid": "member", "emoji": "👍", "on": False}),
            ("/user/block", {"login_uid": "admin", "uids": ["member"]}),
            ("/group/leave", message | {"uids": ["member"], "report_id": "1"}),
            ("/user/erase", {"uid": "member", "channel_id": "member", "channel_type": 1}),
        ):
            assert (path, outcome(rig.call(token, path, **rig.group | fields))) == (path, REFUSED)
        assert len(rig.port.partition.log) == entries
