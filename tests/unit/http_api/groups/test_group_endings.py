"""Nobody is left with a group, and a group without members keeps nothing."""

import pytest
from helpers.clients.group_rig import GroupRig

from zmqim.chat.features.groups.model import SUCCESSION

EVERYBODY = ("owner", "admin", "member")


@pytest.fixture
def rig():
    with GroupRig() as rig:
        yield rig


def has_name(rig):
    state = rig.port.partition.state
    return any(b"Team" in body for _, body in state.view.scan(*state.keys.tagged(b"gg")))


def deleted_messages(rig):
    page = rig.done("/channel/messagesync", **rig.group, login_uid="auditor")
    return [one.get("is_deleted", 0) for one in page["messages"]]


def test_each_heir_leaves_with_one_call(rig):
    rig.done("/user/erase", uid="owner", leave_channels=1)
    assert rig.tries("admin", "/group/leave") == 200
    assert rig.roles() == {"member": "owner"}


def test_an_owner_whom_a_user_named_leaves_with_one_call(rig):
    assert rig.tries("owner", "/group/set_role", uids=["member"], role="owner") == 200
    assert [rig.tries(uid, "/group/leave") for uid in ("owner", "member")] == [200, 200]
    assert rig.roles() == {"admin": "owner"}


def test_the_creator_still_names_another_owner(rig):
    rig.done("/user/erase", uid="member", leave_channels=1)
    assert rig.tries("owner", "/group/leave") == "last_owner"


def test_the_heir_of_a_group_without_a_record_leaves_too(rig):
    state = rig.port.partition.state
    state.rows.delete(SUCCESSION, ())
    assert rig.tries("owner", "/group/leave") == "last_owner"
    rig.done("/user/erase", uid="owner", leave_channels=1)
    state.rows.delete(SUCCESSION, ())
    assert rig.tries("admin", "/group/leave") == 200


def test_a_group_whose_members_are_all_erased_keeps_nothing(rig):
    rig.done("/message/send", **rig.group, payload="eA==")
    for uid in EVERYBODY:
        assert has_name(rig)
        rig.done("/user/erase", uid=uid, leave_channels=1)
    assert not has_name(rig)
    assert deleted_messages(rig) == [1]
    assert rig.post("/group/add", **rig.group, uids=["eve"])[1]["code"] == "group_closed"


@pytest.mark.parametrize("is_erased", [False, True])
def test_an_ended_group_keeps_only_the_messages_that_former_members_read(rig, is_erased):
    rig.say("member")
    assert [rig.tries(uid, "/group/leave") for uid in ("member", "admin")] == [200, 200]
    if is_erased:
        rig.done("/user/erase", uid="owner", leave_channels=1)
    else:
        assert rig.tries("owner", "/group/leave") == 200
    assert not has_name(rig)
    assert deleted_messages(rig) == [0]


def test_a_backend_ends_a_group_only_if_it_is_disbanded(rig):
    rig.done("/channel/subscriber_remove_all", **rig.group)
    assert has_name(rig)
    rig.done("/channel/subscriber_add", **rig.group, subscribers=["abe"])
    rig.done("/channel/delete", **rig.group)
    rig.done("/channel/subscriber_remove_all", **rig.group)
    assert not has_name(rig)
