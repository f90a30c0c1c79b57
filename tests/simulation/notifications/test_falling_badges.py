"""A badge falls without a new message when unread messages are gone."""

import pytest
from helpers.scenarios.notifier_stage import RED_DOT, NotifierStage
from helpers.scenarios.push_stage import GROUP

from zmqim.chat.channels import canonical_channel_id
from zmqim.chat.features.owners.model import BeginErasure
from zmqim.chat.operations import SendMessage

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
