"""A badge falls without a new message when unread messages are gone."""

import pytest
from helpers.scenarios.notifier_stage import RED_DOT, NotifierStage
from helpers.scenarios.push_stage import GROUP

from zmqim.chat.channels import canonical_channel_id
from zmqim.chat.codes import ChannelType, ListAction
from zmqim.chat.features.long_changes.model import MEMBERS, ChangeSet, Disband, RenewGroup
from zmqim.chat.features.owners.model import BeginErasure
from zmqim.chat.operations import AddMembers, MoveCursor, RemoveMembers, SendMessage, UpsertChannel

pytestmark = pytest.mark.promise("P11")


@pytest.fixture
def stage():
    made = NotifierStage(only_openable=True)
    made.register(made.near)
    yield made
    made.plugin.kill()


def test_each_expiry_lowers_the_badge(stage):
    for sender, kind, name, expire in [
        ("ann", GROUP, stage.group, 10),
        ("cy", 1, canonical_channel_id(1, stage.near, "cy"), 30),
    ]:
        stage.commit(
            SendMessage(kind, name, sender, "a", b"{}", 0, RED_DOT, expire=expire, backend=True)
        )
    assert max(badge for _, _, badge in stage.got()) == 2
    assert stage.got(18) == [("phone", "", 1)]
    assert stage.got(20) == [("phone", "", 0)]


def test_an_erasure_lowers_the_badge(stage):
    for sender in ("ann", "ann", "cy"):
        stage.say("hello", sender=sender)
    assert max(badge for _, _, badge in stage.got()) == 3
    stage.commit_everywhere(BeginErasure("ann", 1))
    assert stage.got(8) == [("phone", "", 1)]


def test_retention_lowers_the_badge(stage):
    stage.say("old")
    stage.say("stays", stage.near, ChannelType.PERSON)
    assert max(badge for _, _, badge in stage.got()) == 2
    for storage in stage.storages:
        planner = storage.core.sealer.planner
        planner._keep_ms, planner._day_ms, planner._steady_at = ((GROUP, 1_000),), 1_000, 0
    assert stage.got(15) == [("phone", "", 1)]


def renew(stage, kind, uids):
    stage.commit(Disband(kind, "town"))
    flags = UpsertChannel(kind, "town", reopens=True)
    stage.commit(
        RenewGroup(kind, "town", ChangeSet(kind, "town", MEMBERS, ListAction.ADD, uids, 0, flags))
    )


ENDINGS = {
    "renewal": lambda stage, kind: renew(stage, kind, ["kim"]),
    "renewal with the user": lambda stage, kind: renew(stage, kind, [stage.near]),
    "removal": lambda stage, kind: stage.commit(RemoveMembers(kind, "town", [stage.near])),
    "reset": lambda stage, kind: stage.commit(AddMembers(kind, "town", ["kim"], True)),
}


@pytest.mark.parametrize("ending", ENDINGS)
@pytest.mark.parametrize("kind", [ChannelType.GROUP, ChannelType.COMMUNITY, ChannelType.LIVE])
def test_the_end_of_a_membership_lowers_the_badge(stage, kind, ending):
    has_topic = kind == ChannelType.COMMUNITY
    name = (ChannelType.COMMUNITY_TOPIC, "town@news") if has_topic else (kind, "town")
    stage.commit(AddMembers(kind, "town", ["ann", stage.near]))
    stage.commit(MoveCursor(stage.near, *name, listed=True))
    stage.say("stays")
    stage.say("goes", name[1], name[0])
    assert max(badge for _, _, badge in stage.got()) == 2
    ENDINGS[ending](stage, kind)
    assert stage.got(8) == [("phone", "", 1)]
    assert [one.channel_id for one in stage.last[0][1].done] == [name[1]]
