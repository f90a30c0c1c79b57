"""A list of changes reports each conversation that a removal hides, and each return."""

import pytest
from helpers.clients.group_rig import GroupRig
from helpers.cores.http_rig import HttpRig

from zmqim.http_api.conversations import directory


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


@pytest.mark.parametrize("many", [0, 1_000], ids=["by activity", "by each channel"])
@pytest.mark.parametrize(("kind", "name", "kind_of_members"), [(9, "c", 9), (5, "c@topic", 4)])
def test_a_return_is_a_change(monkeypatch, kind, name, kind_of_members, many):
    monkeypatch.setattr(directory, "MANY_IN_PARTITION", many)
    channel = {"channel_id": name, "channel_type": kind}
    members = {"channel_id": "c", "channel_type": kind_of_members}
    with GroupRig() as rig:
        rig.done("/channel", **members, subscribers=["ann", "bob"])
        rig.done("/conversations/activate", uid="bob", channels=[channel])
        for number in range(3):  # A partition names no more active channels than a user has.
            rig.sent(f"pal-{number}", "bob", "hi", channel_type=1)
        rig.done("/channel/subscriber_remove", **members, subscribers=["bob"])
        rig.sent("ann", name, "missed", channel_type=kind)

        def changed(version):
            rows = rig.done("/conversation/sync", uid="bob", version=version)
            return name in [one["channel_id"] for one in rows]

        def version_now():
            rig.wait(1)
            rig.sent("pal-0", "bob", "again", channel_type=1)
            return rig.done("/conversation/sync", uid="bob")[0]["version"]

        version = version_now()
        assert not changed(version)
        rig.done("/channel/subscriber_add", **members, subscribers=["bob"])
        assert changed(version)
        page = rig.done("/conversation/list", uid="bob", completed_coverage=str(version))
        assert name in [one["channel_id"] for one in page["conversations"]]
        assert not changed(version_now())
