"""The queue of a client's events."""

import asyncio

import pytest

from zmqim.client import Client, UsageError
from zmqim.client.events import EVENTS_WAITING_MAX, READY, Event, EventQueue, event_of
from zmqim.wkproto import packets


def test_a_full_queue_tells_the_application_to_catch_up():
    queue = EventQueue()
    for number in range(EVENTS_WAITING_MAX + 1):
        queue.put(Event(str(number), {}))
    queue.close()

    async def names():
        return [event.name async for event in queue]

    assert asyncio.run(names()) == [READY, str(EVENTS_WAITING_MAX)]


@pytest.mark.parametrize("data", [b"", b"[]", b'{"a":"\xff"}'])
def test_an_event_without_a_json_object_has_no_data(data):
    assert event_of(packets.Event("", "custom", 0, data)) == Event("custom", {})


def test_a_client_without_events_names_the_missing_argument():
    with pytest.raises(UsageError, match="events=True"):
        Client("a:1", "alice", "token").events()
