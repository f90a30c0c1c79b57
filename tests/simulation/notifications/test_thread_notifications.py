"""Replies notify only the followers of their thread."""

import pytest
from helpers.scenarios.notifier_stage import NotifierStage
from helpers.scenarios.push_stage import GROUP, Phone

from zmqim.chat.features.changes.model import RecallMessage
from zmqim.chat.features.conversations.model import MoveCursor
from zmqim.chat.features.overview.model import ChangeSettings
from zmqim.chat.features.threads.model import ReadThread

pytestmark = pytest.mark.promise("P30")


@pytest.fixture
def stage():
    made = NotifierStage(threads=True)
    yield made
    made.plugin.kill()


def test_a_reply_notifies_followers_until_they_read_its_thread(stage):
    author, other, group = stage.near, stage.far, (GROUP, stage.group)
    root = stage.say("root", sender=author, flags=0).sequence
    stage.register(author, "author", shows_threads=True)
    stage.register(other, "other", shows_threads=True)
    stage.got()
    reply = stage.say("reply", thread=root).sequence
    assert stage.got() == [("author", "reply", 1)]
    stage.commit(MoveCursor(author, *group, reply))
    assert stage.got(10) == []
    stage.commit(ReadThread(*group, author, root, reply))
    assert stage.got(10) == [("author", "", 0)]

    for uid in (author, other):
        stage.commit(ChangeSettings(uid, *group, "mentions"))
    stage.got(10)
    sent = stage.say("look", thread=root, mention={"uids": [other]})
    assert stage.got(10) == [("other", "look", 1)]
    stage.commit(RecallMessage(*group, sent.message_id, "ann"))
    assert stage.got(10) == [("other", "", 0)]


def test_a_device_without_threads_gets_no_badge_and_ends_a_notification_with_the_channel(stage):
    author = stage.near
    root = stage.say("root", sender=author, flags=0).sequence
    stage.register(author, "flat")
    stage.register(author, "threads", shows_threads=True)
    stage.got()
    for read in (
        lambda reply: stage.commit(MoveCursor(author, GROUP, stage.group, reply)),
        lambda _: stage.say("thanks", sender=author),
    ):
        reply = stage.say("reply", thread=root).sequence
        assert sorted(stage.got(10)) == [("flat", "reply", 0), ("threads", "reply", 1)]
        read(reply)
        assert stage.got(10) == [("flat", "", 0)]


def test_an_own_reply_does_not_swallow_the_notification_of_the_message_before(stage):
    root = stage.say("root", flags=0).sequence
    stage.register(stage.near)
    stage.got()
    stage.say("news")
    stage.say("reply", sender=stage.near, thread=root)
    assert [text for _, text, _ in stage.got() if text] == ["news"]


def test_an_open_app_without_threads_is_notified_of_a_reply_that_it_does_not_read(stage):
    author = stage.near
    root = stage.say("root", sender=author, flags=0).sequence
    other_root = stage.say("other root", flags=0).sequence
    stage.register(author, "flat")
    stage.register(author, "threads", shows_threads=True)
    Phone(stage, author).link._note_event = lambda _: None  # The history knows only streams.
    stage.say("reply", thread=root)
    stage.say("plain")
    assert stage.got(5) == [("flat", "reply", 1)]
    unfollowed = stage.say("not for the author", thread=other_root)
    assert (stage.got(5), stage.why(author, unfollowed)) == ([], ["acknowledged"] * 2)
    reply = stage.say("seen", thread=root).sequence
    stage.wait(1)
    stage.commit(MoveCursor(author, GROUP, stage.group, reply))
    assert [text for _, text, _ in stage.got(5) if text] == []
