"""Only its two users read a person or agent channel."""

from __future__ import annotations

from base64 import b64encode

import pytest
from helpers.cores.http_rig import HttpRig

SECRET = b64encode(b"my diagnosis").decode()
PERSON, AGENT, SERVICE, VISITORS = CHANNELS = [
    {"channel_type": channel_type, "channel_id": channel_id}
    for channel_type, channel_id in ((1, "ada@doc"), (11, "ada@doc"), (3, "ada|shop"), (10, "ada"))
]


@pytest.fixture
def rig():
    with HttpRig() as rig:
        for channel in (SERVICE, VISITORS):
            rig.done("/channel", **channel, subscribers=["doc"])
        for channel in CHANNELS:
            stream(rig, channel, "ada", "n")
        yield rig


def stream(rig, channel, sender, number):
    named = channel | {"from_uid": sender, "client_msg_no": number}
    rig.done("/message/send", **named, payload=SECRET, is_stream=1)
    delta = {"kind": "text", "delta": SECRET}
    rig.done("/message/event", **named, event_id="e", event_type="stream.delta", payload=delta)


def reads(rig, channel, uid):
    """Return for each reading call whether it shows the secret to `uid`."""
    asked = channel | {"login_uid": uid}
    answers = [
        rig.post("/channel/messagesync", **asked),
        rig.post("/channel/messagesyncbatch", login_uid=uid, items=[channel]),
        rig.get("/channel/last_message", **asked),
        rig.post("/messages", **asked, message_seqs=[1]),
        rig.post("/message", **asked, client_msg_no="n"),
        rig.get("/message/byclientmsgno", **asked, client_msg_no="n"),
        rig.post("/message/eventsync", **channel, from_uid=uid, client_msg_no="n"),
        rig.post("/conversation/syncMessages", uid=uid, channels=[channel], msg_count=5),
        rig.post("/conversation/syncByChannels", uid=uid, channels=[channel], msg_count=5),
    ]
    assert {status for status, _ in answers} <= {200, 400}
    return [SECRET in str(answer) for answer in answers]


@pytest.mark.parametrize("channel", [PERSON, AGENT])
def test_a_third_user_reads_and_deletes_nothing(rig, channel):
    asked = channel | {"login_uid": "cid"}
    assert not any(reads(rig, channel, "cid"))
    assert rig.get("/channel/max_message_seq", **asked)[0] == 400
    assert rig.post("/message/delete", **asked, message_seqs=[1])[0] == 400
    assert rig.post("/channel/clear", **asked, message_seq=1)[0] == 400
    rig.post("/conversations/setUnread", **channel, uid="cid", unread=1)
    assert rig.done("/conversation/sync", uid="cid", msg_count=5) == []
    assert all(reads(rig, channel, "ada"))
    assert all(reads(rig, channel, "doc"))
    assert SECRET in str(rig.done("/messages", **channel, message_seqs=[1]))


def test_a_third_user_cannot_subscribe_to_an_agent_channel(rig):
    assert rig.post("/conversations/activate", uid="cid", channels=[AGENT])[0] == 400
    assert rig.post("/message/cmd/bind", uid="cid", **AGENT)[0] == 400


@pytest.mark.parametrize("path", ["/channel/subscriber_remove", "/channel/subscriber_remove_all"])
def test_a_former_member_still_reads_the_earlier_messages(rig, path):
    rig.done(path, **VISITORS, subscribers=["doc"])
    assert SECRET in str(rig.done("/channel/messagesync", **VISITORS, login_uid="doc"))


@pytest.mark.parametrize("channel", [SERVICE, VISITORS])
def test_staff_reads_a_visitors_channel_without_being_a_member(rig, channel):
    assert all(reads(rig, channel, "cid"))


def test_a_robot_from_outside_streams_and_reads_only_its_own_events(rig):
    channel = AGENT
    stream(rig, channel, "robot", "own")
    events = rig.done("/message/eventsync", **channel, from_uid="robot", client_msg_no="own")
    assert SECRET in str(events)
    assert not any(reads(rig, channel, "robot"))
