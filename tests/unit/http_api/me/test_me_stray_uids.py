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
