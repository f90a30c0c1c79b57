"""Version 0.2 let a third user activate the agent channel of two others."""

from helpers.cores.http_rig import HttpRig

from zmqim.chat.operations import MoveCursor


def test_only_its_two_users_see_an_agent_conversation():
    with HttpRig() as rig:
        rig.sent("ann", "bot", "private", channel_type=11)
        for uid, count in (("ann", 1), ("eve", 0)):
            rig.port.partition.apply(MoveCursor(uid, 11, "ann@bot", listed=True))
            assert len(rig.done("/conversation/sync", uid=uid, msg_count=1)) == count
            assert len(rig.done("/conversation/channels", uid=uid)) == count
            assert len(rig.done("/conversation/list", uid=uid)["conversations"]) == count
