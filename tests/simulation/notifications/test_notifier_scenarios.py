"""The notifier's rules, one by one, in virtual time."""

import pytest
from helpers.scenarios.notifier_stage import RED_DOT, NotifierStage
from helpers.scenarios.push_stage import GROUP, Phone

from zmqim.chat.features.changes.model import RecallMessage
from zmqim.chat.features.controls.model import Expel
from zmqim.chat.features.groups.model import ChangeGroup
from zmqim.chat.features.news.model import NOTIFIER
from zmqim.chat.features.overview.model import ChangeSettings
from zmqim.chat.features.profiles.model import Block, ProfilePatch, SetProfile
from zmqim.chat.features.rooms.model import SetRoom
from zmqim.chat.operations import AddMembers, ClearToken, MoveCursor, RemoveMembers, SetUser
from zmqim.gateway.notifications.services.values import Answer, Outcome
from zmqim.gateway.notifications.stages import audience, delivery, plans

PERSON, COMMAND = 1, 4
AWAY = Answer(Outcome.RETRY, "503")


@pytest.fixture
def stage(request):
    made = NotifierStage(**getattr(request, "param", {}))
    yield made
    made.plugin.kill()


def test_an_absent_device_gets_names_and_the_real_badge_within_two_seconds(stage):
    bob = stage.near
    stage.say("before the first device")
    assert stage.got() == []
    assert not stage.state(stage.partition).consumers.positions
    assert stage.plugin.notifier.shift is None
    stage.commit(SetProfile("ann", ProfilePatch("Ann")))
    stage.commit(ChangeGroup(GROUP, stage.group, "", "update", [], patch=ProfilePatch("Team")))
    stage.register(bob)
    stage.say("hello", bob, PERSON)
    assert stage.got() == [("phone", "hello", 2)]
    assert (stage.last[0][1].title, stage.last[0][1].channel_id) == ("Ann", "ann")
    stage.register(bob, "https://push.example/1", "webpush")
    sent = stage.say("all")
    assert stage.got() == [("https://push.example/1", "all", 3), ("phone", "all", 3)]
    assert stage.last[0][1].title == "Ann · Team"
    stage.commit(MoveCursor(bob, GROUP, stage.group, sent.sequence))
    assert stage.got() == [("phone", "", 1)]
    stage.say("a reply reads too", "ann", PERSON, sender=bob)
    assert stage.got() == [("phone", "", 0)]
    stage.commit(MoveCursor(bob, GROUP, stage.group, marked_count=5))
    assert stage.got() == [("phone", "", 5)]


@pytest.mark.parametrize("stage", [{"hide_blocked": True}], indirect=True)
def test_a_blocked_person_causes_no_notification_and_leaves_the_badge(stage):
    bob = stage.near
    stage.register(bob)
    stage.say("from a backend", sender="cy")
    assert stage.got() == [("phone", "from a backend", 1)]
    stage.say("rude")
    assert stage.got() == [("phone", "rude", 2)]
    stage.commit(Block(PERSON, bob, ["ann"], True, b"1"))
    assert stage.got() == [("phone", "", 1)]
    stage.say("again", mention={"all": 1})
    assert [one for one in stage.got() if one != ("phone", "", 1)] == []
    stage.say("kind", sender="cy")
    stage.say("and again")
    assert [one for one in stage.got() if one[1]] == [("phone", "kind", 2)]
    stage.commit(Block(PERSON, bob, ["ann"], False, b"2"))
    assert stage.got() == [("phone", "", 5)]


def test_only_the_acknowledgement_of_the_same_device_counts(stage):
    bob = stage.near
    stage.register(bob, device_id="phone-")
    stage.register(bob, "tablet", device_id="tablet")
    phone = Phone(stage, bob)
    stage.say("awake")
    assert stage.got(5) == [("tablet", "awake", 1)]
    phone.acknowledges = False
    sent = stage.say("asleep")
    assert stage.got() == [("tablet", "asleep", 2)]
    assert stage.why(bob, sent) == ["sent", "waiting"]
    assert stage.got() == [("phone", "asleep", 2)]
    phone.acknowledges = True
    stage.wait(2)
    sent = stage.say("and gone")
    stage.wait(0.05)
    phone.link.cut()
    assert stage.got(5) == [("tablet", "and gone", 3)]
    assert stage.why(bob, sent) == ["acknowledged", "sent"]


def test_nothing_goes_out_for_messages_that_need_no_attention(stage):
    bob, group = stage.near, (GROUP, stage.group)
    stage.register(bob, "https://push.example/1", "webpush")
    phone = Phone(stage, bob)
    phone.link.received = lambda packets: None  # The app is suspended.
    stage.say("own", sender=bob)
    stage.say("command", flags=RED_DOT | COMMAND)
    stage.say("no red dot", flags=0)
    for change, reason in [
        (lambda sent: RecallMessage(*group, uid="ann", message_id=sent.message_id), "read"),
        (lambda sent: MoveCursor(bob, *group, sent.sequence), "read"),
        (lambda sent: RemoveMembers(*group, [bob]), "not_member"),
        (lambda sent: ChangeSettings(bob, *group, "none"), "muted"),
        (lambda sent: SetUser(bob, True, False), "banned"),
    ]:
        stage.commit(AddMembers(*group, [bob]))
        sent = stage.say(reason)
        stage.wait(1.5)
        stage.commit(change(sent))
        assert (stage.got(2.5), stage.why(bob, sent)) == ([], [reason])


def test_with_mentions_only_a_mention_notifies_and_counts(stage):
    bob = stage.near
    stage.commit(ChangeSettings(bob, GROUP, stage.group, "mentions"))
    stage.register(bob)
    stage.say("other", mention={"uids": [stage.far]})
    assert stage.got() == []
    stage.say("you", mention={"uids": [bob]})
    stage.say("more")
    assert stage.got() == [("phone", "you", 3)]
    stage.say("still more")
    assert stage.got() == [("phone", "", 4)]
    stage.say("all", mention={"all": 1})
    assert stage.got() == [("phone", "all", 5)]


@pytest.mark.parametrize("stage", [{"content": False, "ttl_seconds": 5}], indirect=True)
def test_the_settings_hide_the_content_and_drop_old_messages(stage):
    stage.register(stage.near)
    stage.say("secret")
    assert stage.got() == [("phone", "New message", 1)]
    stage.gateways[1].kill()
    stage.say("old")
    stage.wait(5)
    stage.gateways[1].start()
    assert stage.got(5) == [("phone", "", 2)]


def test_a_token_ends_with_its_next_user_a_logout_or_the_word_of_its_service(stage):
    stage.register(stage.near)
    stage.register(stage.far)
    stage.say("one")
    assert stage.got() == [("phone", "one", 1)]
    assert (stage.last[0][1].uid, stage.devices(stage.near)) == (stage.far, [])
    stage.commit(ClearToken(stage.far, 0))
    stage.register(stage.near, "dead", "fcm")
    stage.register(stage.near, "installed again")
    stage.register(stage.near, "wrong app", "webhook")
    stage.answers = {
        "fcm": Answer(Outcome.DEAD, "404"),
        "apns": Answer(Outcome.DEAD, "410", dead_since_ms=1),
        "webhook": Answer(Outcome.REFUSED, "403"),
    }
    stage.say("two")
    stage.wait(2)
    left = stage.devices(stage.near) + stage.devices(stage.far)
    assert [one.token for one in left] == ["installed again", "wrong app"]


@pytest.mark.promise("P20")
def test_a_dead_service_holds_neither_others_nor_the_log_and_a_crash_loses_nothing(stage):
    stage.register(stage.near)
    stage.register(stage.near, "android", "fcm")
    stage.answers["apns"], stage.seconds["apns"] = AWAY, 10
    for number in (1, 2):
        stage.say(str(number))
        assert stage.got() == [("android", str(number), number)]
    stage.say("3")
    index = stage.state(stage.partition).applied.index
    assert stage.got(6) == [("android", "3", 3)]
    assert stage.state(stage.partition).consumers.position(NOTIFIER) >= index
    stage.restart(stage.gateways[1])
    stage.answers, stage.seconds = {}, {}
    assert stage.got(8) == [("phone", "3", 3)]
    assert [one.owed_ms for one in stage.devices(stage.near)] == [0, 0]


@pytest.mark.slow
def test_a_retry_waits_as_long_as_the_service_asks(stage):
    stage.register(stage.near)
    stage.answers["apns"] = Answer(Outcome.RETRY, "429", retry_after_ms=8_000)
    stage.say("one")
    stage.wait(2)
    stage.answers = {}
    stage.say("two")
    assert (stage.got(5), stage.got(4)) == ([], [("phone", "two", 2)])


@pytest.mark.slow
@pytest.mark.parametrize("is_log_cut", [False, True])
def test_after_an_outage_each_conversation_gets_one_notification(stage, is_log_cut):
    stage.say("older than the device", stage.near, PERSON, sender="cid")
    stage.register(stage.near)
    stage.gateways[1].kill()
    for number in range(300):
        stage.say(f"group {number}")
    stage.say("person", stage.near, PERSON)
    if is_log_cut:
        stage.lose_logs()
    stage.gateways[1].start()
    assert stage.got(8) == [("phone", "group 299", 302), ("phone", "person", 302)]
    assert ("notifications_gaps" in stage.gateways[1].core.counters.by_name) == is_log_cut


def crowd_of(stage, size):
    uids = [f"member-{number}" for number in range(size)]
    stage.commit(AddMembers(GROUP, "crowd", uids))
    for uid in uids:
        stage.register(uid, uid)
    return sorted((uid, "crowd", 1) for uid in uids)


@pytest.mark.slow
def test_a_large_group_gives_way(stage):
    expected = crowd_of(stage, 2 * audience.BULK_MEMBERS_MIN)
    stage.register(stage.near)
    stage.seconds["apns"] = 1
    stage.say("crowd", "crowd")
    stage.wait(1.5)
    stage.say("small")
    first = stage.got()
    assert ("phone", "small", 1) in first
    assert len(first) < len(expected) / 2
    assert sorted(first + stage.got(15)) == [*expected, ("phone", "small", 1)]


@pytest.mark.slow
def test_devices_that_find_no_capacity_are_notified_later(stage, monkeypatch):
    monkeypatch.setattr(delivery, "DESTINATION_DEVICES_MAX", 16)
    expected = crowd_of(stage, 40)
    stage.say("crowd", "crowd")
    assert sorted(set(stage.got(10))) == expected
    assert stage.got(3) == []


@pytest.mark.slow
@pytest.mark.parametrize("bound", [1_000, pytest.param(5_000, marks=pytest.mark.soak)])
def test_a_user_with_several_pages_of_conversations_gets_each_notification(
    stage, monkeypatch, bound
):
    monkeypatch.setattr(plans, "BADGE_CONVERSATIONS_MAX", bound)
    for first in range(1_200):
        stage.commit(MoveCursor(stage.near, GROUP, f"empty-{first}", listed=True))
    stage.register(stage.near)
    for number in range(30):
        stage.say(str(number), stage.near, PERSON, sender=f"friend-{number}")
    assert len([text for _, text, _ in stage.got(3) if text]) == 30
    assert stage.last[-1][1].badge == 30 or bound == 1_000


def test_a_removal_with_recall_lowers_the_badge(stage):
    stage.register(stage.near)
    stage.say("spam")
    assert stage.got() == [("phone", "spam", 1)]
    stage.commit(Expel(GROUP, stage.group, "", ["ann"], recall=True))
    assert stage.got() == [("phone", "", 0)]


def test_a_room_notifies_only_a_host_who_has_activated_it(stage):
    host, room = stage.near, (9, "launch")

    def rung(**more):
        stage.say("wow", "launch", 9, "vic", **more)
        return [token for token, text, _ in stage.got() if text]

    stage.register(host)
    stage.register("bob", "viewer")
    stage.commit(AddMembers(*room, [host]))
    stage.commit(SetRoom(*room, True))
    assert rung() == rung(mention={"uids": [host, "bob"]}) == []
    stage.commit(MoveCursor(host, *room, listed=True))
    assert rung() == ["phone"]
    stage.commit(ChangeSettings(host, *room, "mentions"))
    assert (rung(), rung(mention={"uids": [host]})) == ([], ["phone"])


@pytest.mark.parametrize("stage", [{"separator": ":"}], indirect=True)
def test_a_title_lacks_the_prefix_of_the_tenant(stage):
    stage.register("acme:bob")
    stage.commit(AddMembers(GROUP, "acme:team", ["acme:ann", "acme:bob"]))
    for to, kind, title in (("acme:bob", PERSON, "ann"), ("acme:team", GROUP, "ann · team")):
        stage.say("hello", to, kind, "acme:ann")
        stage.got()
        assert stage.last[-1][1].title == title
