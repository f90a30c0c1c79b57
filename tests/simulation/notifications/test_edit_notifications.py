"""A mention that an edit adds rings only a phone that the message has not rung."""

import json
from itertools import count

import pytest
from helpers.scenarios.notifier_stage import NotifierStage
from helpers.scenarios.push_stage import GROUP

from zmqim.chat.features.changes.model import EditMessage
from zmqim.chat.features.overview.model import ChangeSettings

pytestmark = pytest.mark.promise("P11", "P20")


@pytest.fixture
def stage():
    """The phone `quiet` of the member `near` wants only mentions."""
    made = NotifierStage(threads=True)
    made.register(made.near, "quiet", shows_threads=True)
    made.register(made.far, "loud", shows_threads=True)
    made.commit(ChangeSettings(made.near, GROUP, made.group, "mentions"))
    made.got()
    yield made
    made.plugin.kill()


def editor(stage, sent):
    versions = count()

    def edit(**mention):
        version = next(versions)
        payload = json.dumps({"type": 1, "content": "edited", "mention": mention}).encode()
        named = GROUP, stage.group, sent.message_id, "ann", b""
        stage.commit(EditMessage(*named, payload, version, str(version), moves_mentions=True))

    return edit


def rung(stage, seconds=2):
    return [token for token, text, _ in stage.got(seconds) if text]


@pytest.mark.parametrize("of_all", [False, True])
def test_a_first_mention_rings_once_and_the_badge_follows_each_edit(stage, of_all):
    mention = {"all": 1} if of_all else {"uids": [stage.near, stage.far]}
    edit = editor(stage, stage.say("hello"))
    assert rung(stage) == ["loud"]
    edit(**mention)
    assert stage.got() == [("quiet", "edited", 1)]
    edit(**mention)
    assert stage.got() == []
    edit()
    assert stage.got() == [("quiet", "", 0)]
    assert len(stage.last[0][1].done) == 1
    stage.plugin.crash()
    edit(uids=[stage.near])
    assert stage.got() == [("quiet", "", 1)]
    edit(all=1)
    assert rung(stage) == []


def test_a_message_that_has_mentioned_all_rings_no_more(stage):
    edit = editor(stage, stage.say("hello", mention={"all": 1}))
    assert rung(stage) == ["loud", "quiet"]
    stage.wait(2)
    stage.plugin.crash()
    edit(uids=[stage.near, stage.far])
    assert rung(stage) == []


def test_an_edit_before_the_turn_of_its_message_rings_once(stage):
    stage.plugin.kill()
    editor(stage, stage.say("hello"))(uids=[stage.near, stage.far])
    stage.plugin.start()
    assert rung(stage, 4) == ["loud", "quiet"]


def test_replies_ring_a_new_follower_and_with_a_mention_of_all_each_follower(stage):
    root = stage.say("root", sender=stage.near, flags=0).sequence
    edit = editor(stage, stage.say("reply", thread=root))
    assert rung(stage) == []
    edit(uids=[stage.far])
    assert rung(stage) == ["loud"]
    stage.say("all", thread=root, mention={"all": 1})
    assert stage.got() == [("loud", "all", 1), ("quiet", "all", 1)]
