"""Tests the server's part for bots: silent writers, postponed messages, and bounded exchanges."""

import base64
import json

import pytest
from helpers.clients.me_rig import MeRig, outcome

from zmqim.chat.features.postponed.model import POSTPONED_MESSAGES_MAX
from zmqim.chat.features.streams.model import WRITER_SILENT

GROUP = {"channel_id": "g", "channel_type": 2}


def stream(rig, **fields):
    """Begin a stream. Return a function that adds an event, and one that reads its lanes."""
    rig.done("/channel", **GROUP, subscribers=["ann", "bot"])
    payload = base64.b64encode(json.dumps({"type": 1, "content": "", **fields}).encode()).decode()
    named = {**GROUP, "from_uid": "bot", "client_msg_no": "n"}
    rig.done("/message/send", **named, payload=payload, setting=2)

    def add(kind, event_id, **more):
        rig.done("/message/event", **named, event_id=event_id, event_type=f"stream.{kind}", **more)

    def lanes_after(seconds):
        partition = rig.port.partition
        partition.hlc += seconds * 1_000 << 16
        partition.wall_ms = partition.hlc >> 16
        (row,) = rig.done("/channel/messagesync", **GROUP, login_uid="ann")["messages"]
        lanes = row.get("event_meta", {}).get("events", ())
        return {one["event_key"]: one["error"] or one["status"] for one in lanes}

    return add, lanes_after


@pytest.mark.promise("P33")
def test_a_stream_breaks_off_after_the_promised_silence_and_an_event_revives_it():
    add, lanes_after = stream(MeRig(), silence_seconds=20)
    assert [lanes_after(15), lanes_after(10)] == [{}, {"main": WRITER_SILENT}]
    add("snapshot", "1", event_key="status", payload={"text": "Thinking"})
    assert lanes_after(15) == {"status": "open"}
    add("delta", "2", payload={"delta": ""})
    assert lanes_after(15) == {"status": "open", "main": "open"}
    assert lanes_after(10) == {"status": WRITER_SILENT, "main": WRITER_SILENT}
    add("finish", "3")
    assert lanes_after(60) == {"status": "closed", "main": "closed"}


@pytest.mark.parametrize(
    "fields", [{}, {"content": "silence_seconds"}, *({"silence_seconds": one} for one in (0, "1"))]
)
def test_a_stream_without_a_valid_promise_stays_open(fields):
    add, lanes_after = stream(MeRig(), **fields)
    add("delta", "1", payload={"delta": "slow"})
    assert lanes_after(1_700) == {"main": "open"}


def test_a_user_keeps_the_newest_postponed_messages_of_own_channels():
    rig = MeRig()
    rig.done("/channel", **GROUP, subscribers=["bot"])
    bot, eve = rig.log_in("bot"), rig.log_in("eve")
    for sequence in [*range(1, POSTPONED_MESSAGES_MAX + 2), 2]:
        rig.done("/conversations/postpone", **GROUP, login_uid="bot", message_seq=sequence)
    removal = rig.call(bot, "/conversations/postpone", **GROUP, message_seq=3, on=False)
    assert outcome(removal) == 200
    rows = rig.call(bot, "/conversations/postponed").json()
    assert rows == [{**GROUP, "message_seq": one} for one in (2, *range(4, 130))]
    assert rig.call(eve, "/conversations/postpone", **GROUP, message_seq=1).status_code == 403
    assert rig.call(eve, "/conversations/postponed").json() == []
    long_name = {"channel_id": "x" * 70_000, "channel_type": 2, "message_seq": 1}
    assert rig.post("/conversations/postpone", **long_name, login_uid="bot")[0] == 400


@pytest.mark.parametrize(
    ("settings", "bound"),
    [
        ('defaults = "0.7"\n', 0),
        ('defaults = "0.8"\n', 10),
        ('defaults = "0.8"\nme.exchange_messages_max = 0\n', 0),
    ],
)
def test_a_login_names_the_bound_on_exchanges(settings, bound):
    rig = MeRig(settings)
    rig.log_in("bot")
    assert rig.try_login("bot", "secret").json()["exchange_messages_max"] == bound
