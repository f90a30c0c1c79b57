"""With `known_uids_only`, a user leaves no row about an invented uid."""

import pytest
from helpers.clients.public_rig import PublicRig

from zmqim.chat.codes import Reason

pytestmark = pytest.mark.promise("P27")

CHAT = {"channel_id": "ghost", "channel_type": 1}
CALLS = {
    "/group/create": {"name": "Ghosts", "members": ["ghost"]},
    "/group/add": {"uids": ["ghost"]},
    "/user/block": {"uids": ["ghost"]},
    "/report/create": {"channel_id": "", "target_uid": "ghost", "reason": "spam"},
    "/conversations/activate": {"channels": [CHAT]},
    "/conversations/clearUnread": CHAT,
    "/conversations/setUnread": {**CHAT, "unread": 1},
    "/conversations/delete": CHAT,
    "/conversations/settings": {**CHAT, "pinned": True},
}


def outcomes(rig):
    calls = {rig.tries("owner", path, **fields) for path, fields in CALLS.items()}
    return calls, rig.write(rig.connect("owner"), "ghost")


def test_no_call_and_no_message_stores_an_invented_uid():
    types = ["person", "group", "customer_service", "agent"]
    with PublicRig(known_uids_only=True, channel_types=types) as rig:
        calls, why = outcomes(rig)
        assert (calls, why.code, why.reason) == (
            {"unknown_user"},
            "unknown_user",
            Reason.NOT_ALLOWED,
        )
        assert "/user/token" in why.hint
        for name, kind in (("ghost|shop", 3), ("owner@ghost", 11)):
            assert rig.write(rig.connect("owner"), name, channel_type=kind).code == why.code
        rig.port.partition.turn()
        rows = rig.port.partition.store.scan(b"", b"\xff" * 8)
        assert [key for key, body in rows if b"ghost" in key + body] == []


@pytest.mark.parametrize("why", ["token", "erased", "has written", "exempt", "switched off"])
def test_users_still_reach_a_uid_that_is_not_invented(why):
    exempt = ["owner"] if why == "exempt" else []
    with PublicRig(known_uids_only=why != "switched off", exempt_uids=exempt) as rig:
        if why in ("token", "erased"):
            rig.log_in("ghost")
        if why == "erased":
            rig.done("/user/erase", uid="ghost")
        if why == "has written":
            rig.sent("ghost", "owner", "hi", channel_type=1)
        assert outcomes(rig) == ({200}, Reason.SUCCESS)


def test_a_user_can_undo_what_a_backend_did_with_an_unknown_uid():
    with PublicRig(known_uids_only=True) as rig:
        rig.done("/group/add", **rig.group, login_uid="owner", uids=["ghost"])
        rig.done("/user/block", uid="owner", uids=["ghost"])
        assert rig.tries("owner", "/group/remove", uids=["ghost"]) == 200
        assert rig.tries("owner", "/user/block", uids=["ghost"], on=False) == 200
