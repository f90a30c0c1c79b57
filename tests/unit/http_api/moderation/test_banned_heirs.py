"""A banned user inherits a group only if nobody else can."""

import pytest
from helpers.clients.group_rig import GroupRig

from zmqim.releases import V0_5, V0_6


def ban(rig, *uids):
    for uid in uids:
        rig.done("/channel/info", channel_id=uid, channel_type=1, ban=1)


def owners(rig):
    return [uid for uid, role in rig.roles().items() if role == "owner"]


@pytest.mark.parametrize("leaves", [False, True])
@pytest.mark.parametrize(
    ("banned", "heir"), [(["admin"], "member"), (["admin", "member"], "admin")]
)
def test_an_erasure_passes_over_banned_users(leaves, banned, heir):
    rig = GroupRig()
    ban(rig, *banned)
    rig.done("/user/erase", uid="owner", leave_channels=leaves)
    assert owners(rig) == [heir]


@pytest.mark.parametrize(("release", "heir"), [(V0_5, "admin"), (V0_6, "member")])
def test_a_departure_passes_over_banned_users_from_log_version_6(release, heir):
    rig, trolls = GroupRig(release=release), [f"a{number}" for number in range(10)]
    rig.done("/group/add", **rig.group, uids=["zoe", *trolls])
    assert rig.tries("owner", "/group/set_role", uids=["zoe"], role="owner") == 200
    ban(rig, "admin", *trolls)
    assert [rig.tries(uid, "/group/leave") for uid in ("owner", "zoe")] == [200, 200]
    assert owners(rig) == [heir]
