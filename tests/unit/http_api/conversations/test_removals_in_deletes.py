"""A list of changes reports each conversation that a removal hides."""

import pytest
from helpers.cores.http_rig import HttpRig


@pytest.mark.parametrize(
    ("kind", "name", "kind_of_members"), [(9, "c", 9), (5, "c@topic", 4), (2, "c", 2)]
)
def test_an_activated_conversation_of_a_removed_member_is_in_deletes(kind, name, kind_of_members):
    channel = {"channel_id": name, "channel_type": kind}
    members = {"channel_id": "c", "channel_type": kind_of_members}
    with HttpRig() as rig:
        rig.done("/channel", **members, subscribers=["ann", "bob"])
        rig.done("/channel/subscriber_remove", **members, subscribers=["bob"])
        rig.done("/conversations/activate", uid="bob", channels=[channel])
        rig.sent("ann", name, "later", channel_type=kind)
        after_all_stamps = str(1 << 58)
        page = rig.done("/conversation/list", uid="bob", completed_coverage=after_all_stamps)
        assert (page["conversations"], page["deletes"]) == ([], [channel])
