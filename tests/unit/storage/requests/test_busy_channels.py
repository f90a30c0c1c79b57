"""A storage counts the messages of channels only while `zmqim top` asks."""

from __future__ import annotations

from zmqim.chat.operations import SendMessage
from zmqim.storage.requests import busy_channels
from zmqim.storage.requests.busy_channels import COUNTING_MS, BusyChannels


def message(channel: str) -> SendMessage:
    return SendMessage(2, channel, "ada", "no", b"hi")


def test_the_busiest_channels_since_the_last_question_come_first() -> None:
    channels = BusyChannels()
    assert channels.until == 0
    assert channels.take(1_000) == {"ms": 0, "channels": []}
    for name in ("quiet", "busy", "busy"):
        channels.note(message(name))
    assert channels.take(3_000) == {
        "ms": 2_000,
        "channels": [
            {"channel_type": 2, "channel_id": "busy", "count": 2},
            {"channel_type": 2, "channel_id": "quiet", "count": 1},
        ],
    }
    assert channels.take(4_000) == {"ms": 1_000, "channels": []}


def test_old_counts_are_worth_nothing() -> None:
    channels = BusyChannels()
    channels.take(0)
    channels.note(message("g"))
    assert channels.until == COUNTING_MS
    assert channels.take(COUNTING_MS) == {"ms": 0, "channels": []}


def test_the_number_of_counted_channels_has_a_bound() -> None:
    channels = BusyChannels()
    channels.take(0)
    for number in range(busy_channels.COUNTED_MAX + 5):
        channels.note(message(f"{number}"))
    assert len(channels._counts) == busy_channels.COUNTED_MAX
