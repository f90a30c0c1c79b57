"""In each kind of channel, no message from before a member's join is unread."""

import pytest
from helpers.clients.group_rig import GroupRig

MESSAGE = {"from_uid": "ann", "payload": "e30=", "header": {"red_dot": 1}}


@pytest.mark.parametrize(
    ("kind", "name", "kind_of_members"), [(2, "c", 2), (9, "c", 9), (5, "c@topic", 4)]
)
def test_each_list_counts_from_the_last_join(kind, name, kind_of_members):
    channel = {"channel_id": name, "channel_type": kind}
    members = {"channel_id": "c", "channel_type": kind_of_members}
    with GroupRig() as rig:

        def send(count):
            for _ in range(count):
                rig.done("/message/send", **channel, **MESSAGE)

        def counts():
            lists = [
                rig.done("/conversation/sync", uid="bob"),
                rig.done("/conversation/list", uid="bob")["conversations"],
                rig.done("/conversation/overview", uid="bob")["conversations"],
            ]
            return {row["unread"] for (row,) in lists}

        rig.done("/channel", **members, subscribers=["ann"])
        send(3)
        rig.done("/channel/subscriber_add", **members, subscribers=["bob"])
        send(2)
        rig.done("/conversations/activate", uid="bob", channels=[channel])
        assert counts() == {2}
        rig.done("/channel/subscriber_add", **members, subscribers=["bob"])
        assert counts() == {2}
        rig.done("/channel/subscriber_remove", **members, subscribers=["bob"])
        send(4)
        rig.done("/channel/subscriber_add", **members, subscribers=["bob"])
        assert counts() == {0}
        send(3)
        assert counts() == {3}
        rig.done("/conversations/setUnread", uid="bob", **channel, unread=1)
        assert counts() == {1}
