"""A storage, its search service and a real indexer serve several users."""

import os
from contextlib import closing
from itertools import count
from threading import Event

import msgspec
import pytest
from helpers.cores.storage_world import GROUP, StorageWorld, message, outcomes_in, result_of, ring

from zmqim.bus.messages import ItemKind, Propose
from zmqim.chat.encoding import encode
from zmqim.chat.features.search.model import NOT_SEARCHED, Filters, SearchQuery
from zmqim.limits import BACKGROUND_NICENESS
from zmqim.storage.indexer.index import Index
from zmqim.storage.indexer.indexer import Indexer
from zmqim.storage.indexer.long_searches import LongSearches
from zmqim.storage.requests.repeats import NO_ORIGIN
from zmqim.storage.search.service import SEARCH_MS_MAX, SearchService
from zmqim.storage.search.source import Source

LONG = "0," * 50
NOTES = 30


class Searched(StorageWorld):
    """This class also stands between the service and the indexer, in place of their socket."""

    def __init__(self, folder):
        super().__init__(ring(1))
        self.add("ann", "ann")
        self.add("bob", "bob")
        numbers = b'{"content":"%s"}' % (b"0," * 2_000)
        self.send(*[message("ann", "ann", str(n), numbers) for n in range(NOTES)])
        self.send(message("bob", "bob", "1", b'{"content":"tomorrow"}'))
        self.service = SearchService(self.core, self)
        self.indexer = Indexer(folder, ["content"], self)
        self.indexer.begin_round()
        while self.indexer.step():
            pass
        self.found = {}

    def take(self):
        return self._request

    def answer(self, body):
        self._answer = body

    def ask(self, request, expected):
        if hasattr(request, "wait_ms"):
            request = msgspec.structs.replace(request, wait_ms=0)
        self._request = encode(request)
        self.service.serve(self.now)
        self.service.go_on(self.now, is_sealing=False)
        return msgspec.msgpack.decode(self._answer, type=expected)

    def search(self, uid, text):
        item = self.item(b"", ItemKind.READ, encode(query_of(uid, text)))
        self.receive(Propose([item]))
        self.turn(0)
        return item

    def result(self, item):
        while item.request not in self.found:
            self.indexer.turn()
            told = [one for one in outcomes_in(self.turn(0)) if one.origin != NO_ORIGIN]
            self.found |= {one.request: result_of(one) for one in told}
        return self.found[item.request]


def query_of(uid, text):
    return SearchQuery(uid, [(GROUP, uid)], Filters({"content": text}, []), 1)


@pytest.fixture
def world(tmp_path, monkeypatch):
    # A long search has a low priority, so on a busy machine it could miss its real deadline.
    start = LongSearches.start
    monkeypatch.setattr(LongSearches, "start", lambda *given: start(*given[:-1], given[-1] + 600))
    world = Searched(tmp_path)
    with closing(world.indexer):
        yield world


def test_a_short_search_passes_long_searches_and_they_still_end(world, monkeypatch):
    monkeypatch.setattr("zmqim.storage.indexer.indexer.TRIAL_SECONDS", 0)
    released, find = Event(), Index.find

    def find_slowly(index, search, must_stop):
        while search.user == "ann" and not released.wait(0.001):
            if must_stop():
                return None
        return find(index, search, must_stop)

    monkeypatch.setattr(Index, "find", find_slowly)
    long = [world.search("ann", LONG) for _ in range(3)]
    assert world.result(world.search("bob", "tomorrow")).total == 1
    assert world.service.gauges() == {"searches_open": 3, "searches_long": 1}
    released.set()
    assert [world.result(one).total for one in long] == [NOTES] * 3


def test_only_a_long_search_has_a_lower_priority(world, monkeypatch):
    own, found, find = os.nice(0), [], Index.find

    def find_and_check(index, search, must_stop):
        found.append(os.nice(0))
        return find(index, search, must_stop) if len(found) > 1 else None

    monkeypatch.setattr(Index, "find", find_and_check)
    assert world.result(world.search("ann", LONG)).total == NOTES
    assert found == [own, min(own + BACKGROUND_NICENESS, 19)]


@pytest.mark.parametrize("text", [LONG, LONG + "00"], ids=["matching", "not matching"])
def test_a_search_stops_in_the_middle_and_leaves_the_index_whole(world, tmp_path, text):
    source = Source(world.core.partitions[0].state, b"", True, [])
    search = source.search(1, query_of("ann", text), world.wall_ms, 1)
    with closing(Index(tmp_path / "0.sqlite", ["content"])) as index:
        checks = count()
        whole = index.find(search, lambda: next(checks) < 0)
        assert next(checks) >= 5
        for before in range(4):
            assert index.find(search, iter([False] * before + [True]).__next__) is None
        assert index.find(search, lambda: False) == whole


def test_a_retry_is_no_second_search(world):
    item = world.search("bob", "tomorrow")
    world.receive(Propose([item]))
    world.turn(0)
    assert world.result(item).total == 1
    assert (world.service.counters["searches"], world.core.counters["reads_repeated"]) == (1, 1)


def test_a_search_whose_time_is_up_does_not_begin(world):
    item = world.search("bob", "tomorrow")
    world.turn(SEARCH_MS_MAX)
    assert world.result(item) == NOT_SEARCHED


def test_a_full_queue_costs_the_user_who_filled_it(world, monkeypatch):
    monkeypatch.setattr("zmqim.storage.search.service.SEARCHES_WAITING_MAX", 3)
    items = [*[world.search("ann", "0") for _ in range(3)], world.search("bob", "tomorrow")]
    assert [world.result(one).total for one in items] == [NOTES, NOTES, 0, 1]


def test_a_search_waits_for_few_long_messages_of_another_user(tmp_path, monkeypatch):
    world, added, add = Searched(tmp_path), [], Index.add

    def add_and_count(index, updates):
        added.append(sum(len(one.added) for one in updates))
        add(index, updates)

    monkeypatch.setattr(Index, "add", add_and_count)
    text = b'{"content":"%s"}' % (b"x" * 60_000)
    world.send(*[message("ann", "ann", f"long-{n}", text) for n in range(3)])
    with closing(world.indexer):
        world.indexer.begin_round()
        while world.indexer.step():
            pass
    assert added == [1, 1, 1]
