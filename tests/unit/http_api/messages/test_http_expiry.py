"""Pages of history without expired messages are full and in order, and `more` is right."""

from __future__ import annotations

import asyncio
from typing import cast

import pytest
from helpers.cores.chat_partition import HLC, Partition

from zmqim.bus.messages import OutcomeCode
from zmqim.chat.encoding import encode
from zmqim.chat.operations import AddMembers, SendMessage
from zmqim.chat.queries import MessagesQuery, decode_query
from zmqim.gateway.plugin import Answer, GatewayPort
from zmqim.http_api.messages import paging
from zmqim.http_api.partitions.caller import Caller, Shared
from zmqim.http_api.partitions.json_cache import JsonCache

LATER = (HLC >> 16) + 60_000
"""A time when messages that expire after 10 s have expired."""


class Port:
    """A gateway with one partition. Group "g" has the messages 1 to 30, and some expire after 10
    s."""

    def __init__(self, expiring: range) -> None:
        self.partition = Partition()
        self.partition.apply(AddMembers(2, "g", ["ann"]))
        for number in range(1, 31):
            expire = 10 if number in expiring else 0
            self.partition.apply(SendMessage(2, "g", "ann", str(number), b"x", expire=expire))
        self.asked: list[MessagesQuery] = []

    async def ask(self, kind: int, key: bytes, body: bytes, deadline_ms: int) -> Answer:
        query = decode_query(body)
        assert isinstance(query, MessagesQuery)
        self.asked.append(query)
        return Answer(OutcomeCode.DONE, encode(self.partition.query(query)))


def read(port: Port, wall_ms: int = LATER, **fields: int) -> tuple[list[int], bool]:
    """Return (sequences, more) of a page."""
    query = MessagesQuery(2, "g", "ann", **fields)  # type: ignore[arg-type]
    partitions = Caller(Shared(cast(GatewayPort, port), 1))
    page = asyncio.run(paging.read_page(partitions, JsonCache(), query, "g", wall_ms))
    assert page.last_sequence == 30
    return [row.sequence for row in page.messages], page.more


def test_no_message_is_left_out_before_it_expires() -> None:
    assert read(Port(range(1, 31)), LATER - 60_000, limit=3) == ([28, 29, 30], True)


@pytest.mark.parametrize(
    ("fields", "expected", "more"),
    [
        ({"limit": 3}, [4, 5, 30], True),
        ({"limit": 9}, [1, 2, 3, 4, 5, 30], False),
        ({"limit": 3, "start": 20}, [3, 4, 5], True),
        ({"limit": 3, "start": 20, "end": 4}, [5], False),
        ({"limit": 3, "start": 20, "end": 6}, [], False),
        ({"limit": 4, "start": 3, "pull_mode": 1}, [3, 4, 5, 30], False),
        ({"limit": 3, "start": 4, "pull_mode": 1}, [4, 5, 30], False),
        ({"limit": 2, "start": 4, "pull_mode": 1}, [4, 5], True),
        ({"limit": 3, "start": 4, "end": 30, "pull_mode": 1}, [4, 5], False),
        ({"limit": 3, "pull_mode": 1}, [4, 5, 30], True),
        ({"limit": 3, "start": 31, "pull_mode": 1}, [], False),
    ],
)
def test_a_page_is_filled_with_the_messages_after_expired_ones(
    fields: dict[str, int], expected: list[int], more: bool
) -> None:
    assert read(Port(range(6, 30)), **fields) == (expected, more)


def test_a_reader_who_reads_all_pages_sees_each_message_once() -> None:
    port = Port(range(2, 29, 2))
    seen: list[int] = []
    start, more = 0, True
    while more:
        page, more = read(port, limit=4, start=start)
        seen = page + seen
        start = page[0] - 1
    assert seen == [n for n in range(1, 31) if n % 2 or n in (30,)]


def test_without_expired_messages_a_page_needs_one_query() -> None:
    port = Port(range(0))
    assert read(port, limit=5) == ([26, 27, 28, 29, 30], True)
    assert len(port.asked) == 1


@pytest.mark.promise("P9")
def test_the_reads_through_expired_messages_are_bounded(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(paging, "READ_MESSAGES_MAX", 2)
    monkeypatch.setattr(paging, "READS_MAX", 3)
    port = Port(range(5, 30))
    assert read(port, limit=2) == ([30], True)
    assert len(port.asked) == 3
    assert read(port, limit=2, start=29) == ([], False)
