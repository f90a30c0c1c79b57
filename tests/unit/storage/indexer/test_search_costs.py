"""The work of a search follows the user's channels, and not the size of the index."""

from contextlib import closing

import pytest
from msgspec.structs import replace

from zmqim.chat.encoding import encode
from zmqim.chat.features.messages.model import MessageRow, SendMessage
from zmqim.chat.features.search.model import Filters
from zmqim.storage.indexer.index import PREFIX_WORDS_MAX, Index
from zmqim.storage.indexer.requests import ChannelUpdate, Cursor, Position, Readable, Search

CHANNELS, MESSAGES = 400, 3


def cursor_of(number):
    return Cursor(number.to_bytes(16, "big"), MESSAGES, 0)


def update_of(number):
    send = encode(SendMessage(2, f"g{number}", "ann", "1", b'{"content":"hello"}'))
    rows = [MessageRow(one, one, number * 10 + one, 0, send) for one in range(1, MESSAGES + 1)]
    return ChannelUpdate(cursor_of(number), 2, f"g{number}", rows, [])


@pytest.fixture
def index():
    with closing(Index(":memory:", ["content"])) as made:
        for first in range(0, CHANNELS, 140):  # Each commit adds a segment.
            made.add([update_of(one) for one in range(first, min(first + 140, CHANNELS))])
        yield made


def search_in(index, channels):
    """Return the hits, and the number of look-ups of a token in a segment."""
    statements = []
    index._db.set_trace_callback(statements.append)
    position, filters = Position(0, "", 0, True, 0, 0, ()), Filters({"content": "hello"}, [])
    hits = index.find(Search(1, position, channels, True, filters, 1_000, 1, 1_000), lambda: False)
    return hits, sum("words_idx" in one for one in statements)


def test_ten_times_the_channels_need_no_further_look_ups(index):
    few, few_count = search_in(index, [Readable(cursor_of(one), []) for one in range(30)])
    many, many_count = search_in(index, [Readable(cursor_of(one), []) for one in range(300)])
    assert (few.total, many.total) == (30 * MESSAGES, 300 * MESSAGES)
    assert 0 < many_count == few_count < 30


def test_many_channels_give_the_same_hits_as_each_channel_alone(index):
    channels = [Readable(cursor_of(one), [], hidden_upto=one % 3) for one in range(0, 100, 2)]
    channels[0] = replace(channels[0], end=replace(channels[0].end, sequence=1))
    alone = [hit for one in channels for hit in search_in(index, [one])[0].newest]
    assert len(alone) == 98
    assert search_in(index, channels)[0].newest == sorted(alone, reverse=True)


def index_of(texts):
    """Return an index with one message in each channel."""
    index = Index(":memory:", ["content"])
    updates = []
    for number, text in enumerate(texts):
        send = encode(SendMessage(2, f"g{number}", "ann", "1", text.encode()))
        row = MessageRow(1, 1, number + 1, 0, send)
        updates.append(ChannelUpdate(cursor_of(number), 2, f"g{number}", [row], []))
    for first in range(0, len(updates), 500):
        index.add(updates[first : first + 500])
    index._db.execute("INSERT INTO words (words) VALUES ('optimize')")
    return closing(index)


def total_and_steps(index, text, numbers):
    """Return the number of hits, and how often the search has asked whether it must stop."""
    checks = []
    position, filters = Position(0, "", 0, True, 0, 0, ()), Filters({"content": text}, [])
    channels = [Readable(cursor_of(one), []) for one in numbers]
    search = Search(1, position, channels, True, filters, 1_000, 1, 1_000)
    return index.find(search, lambda: bool(checks.append(1))).total, len(checks)


def test_ten_times_the_matches_in_other_channels_need_no_further_steps(monkeypatch):
    monkeypatch.setattr("zmqim.storage.indexer.index._STEPS_PER_CHECK", 1)
    with index_of(["meeting " * 200] * 400) as small, index_of(["meeting " * 200] * 4_000) as large:
        few, many = (total_and_steps(one, "meet", [3, 350]) for one in (small, large))
        monkeypatch.setattr("zmqim.storage.indexer.index.PREFIX_WORDS_MAX", 0)
        with_prefix = total_and_steps(large, "meet", [3, 350])
    assert few[0] == many[0] == with_prefix[0] == 2
    assert many[1] < 1.2 * few[1] < with_prefix[1] / 2


@pytest.mark.parametrize("others", [0, PREFIX_WORDS_MAX - 3, PREFIX_WORDS_MAX])
def test_a_prefix_finds_each_word_however_many_there_are(others):
    more = " ".join(f"meet{'x' * (one + 1)}" for one in range(others))
    with index_of(["mees", "meet", "meeting", "meetü", "meeu", more]) as index:
        assert total_and_steps(index, "meet", range(5))[0] == 3


def test_a_prefix_finds_a_word_that_fts5_has_cut_inside_of_a_character():
    with index_of(["abc" + "я" * 20_000, "abd"]) as index:
        assert total_and_steps(index, "ab", [0, 1])[0] == 2
