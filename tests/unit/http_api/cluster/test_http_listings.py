"""The lists of users and channels have each row once, and a page reads few rows."""

from dataclasses import replace
from itertools import count

import pytest
from helpers.cores.chat_partition import Partition
from helpers.cores.http_rig import HttpRig

from zmqim.chat import queries
from zmqim.chat.encoding import decoder_for
from zmqim.chat.features.listings.model import LISTING_ROWS_MAX, UsersQuery
from zmqim.chat.operations import SetUser
from zmqim.http_api.app import make_app
from zmqim.http_api.cluster import names
from zmqim.http_api.cluster.listings import SPARE_ROWS
from zmqim.topology.ring.partitions import partition_of


@pytest.fixture
def rig():
    """A rig in which each partition has rows of its own."""
    with HttpRig() as rig:
        rig.port.context.topology = replace(rig.port.context.topology, partitions=4)
        partitions, ask = [Partition() for _ in range(4)], rig.port.ask
        for number, one in enumerate(partitions):
            one.number, one.partitions = number, len(partitions)
            one.open()

        async def routed(kind, key, body, deadline_ms):
            rig.port.partition = partitions[partition_of(key, len(partitions))]
            rig.port.partition.turn()
            return await ask(kind, key, body, deadline_ms)

        rig.port.ask = routed
        rig.app = make_app(rig.gateway_port)
        yield rig


def all_of(rig, what, limit=50, **query):
    rows, cursor = [], ""
    while True:
        status, page = rig.get(f"/cluster/{what}", cursor=cursor, limit=limit, **query)
        assert status == 200, page
        assert len(page[what]) <= limit
        rows += page[what]
        if not (cursor := page["next_cursor"]):
            return rows


def test_users_come_in_order_also_after_many_erased_ones(rig):
    uids = [f"u{number:03}" for number in range(120)] + ["张三"]
    for uid in uids:
        rig.done("/user/token", uid=uid, token="t")
    for uid in uids[20:80]:
        rig.done("/user/erase", uid=uid)
    for limit in (7, 200):
        assert [one["uid"] for one in all_of(rig, "users", limit)] == uids[:20] + uids[80:]
    assert [one["uid"] for one in all_of(rig, "users", 3, prefix="u10")] == uids[100:110]
    assert all_of(rig, "users", prefix="张三") == [{"uid": "张三", "ban": 0, "send_ban": 0}]


def test_each_channel_is_listed_once_and_the_lists_of_users_are_not(rig):
    groups = [f"g{number:02}" for number in range(60)]
    for name in groups:
        rig.done("/channel", channel_id=name, channel_type=2, subscribers=["ada"])
    rig.sent("ada", "bob", "hi", channel_type=1)
    rig.done("/channel/blacklist_add", channel_id="ada", channel_type=1, uids=["eve"])
    rig.done("/user/systemuids_add", uids=["robot"])
    listed = all_of(rig, "channels", 7, channel_type=2)
    assert sorted(one["channel_id"] for one in listed) == groups
    assert {one["members_total"] for one in listed} == {1}
    others = [one for one in all_of(rig, "channels", 7) if one["last_message_seq"]]
    assert [set(one["channel_id"].split("@")) for one in others] == [{"ada", "bob"}]
    assert [one for one in all_of(rig, "channels") if one not in listed] == others


def test_a_partition_bounds_the_rows_that_it_reads():
    partition = Partition()
    for number in range(LISTING_ROWS_MAX + 1):
        partition.apply(SetUser(f"u{number}", False, False))
    listing = partition.query(UsersQuery(b"", 10**9))
    assert (len(listing.rows), listing.read_upto) == (LISTING_ROWS_MAX, listing.rows[-1].key)


@pytest.mark.parametrize("query", [{"cursor": "abc"}, {"cursor": "zz"}, {"limit": 2_000}])
def test_a_wrong_cursor_or_limit_is_refused(rig, query):
    assert rig.get("/cluster/users", **query)[0] == 400


def test_a_storage_that_lacks_the_query_is_named(rig, monkeypatch):
    known = [queries.Probe, queries.UserQuery]
    monkeypatch.setattr(queries, "QUERIES", known)
    monkeypatch.setattr(queries, "_query", decoder_for(known))
    status, refusal = rig.get("/cluster/channels")
    assert status == 503
    assert "still runs with an earlier version" in refusal["msg"]


def search_names(rig, text, **fields):
    """Return the ids that a whole search finds, and the number of its requests."""
    ids, cursor = [], ""
    for requests in count(1):
        page = rig.done("/cluster/name_search", text=text, cursor=cursor, **fields)
        ids += [one["channel_id"] for one in page["found"]]
        if not (cursor := page["next_cursor"]):
            return ids, requests


def test_a_search_by_name_reads_few_profiles_at_a_time_and_misses_nobody(rig, monkeypatch):
    monkeypatch.setattr(names, "SEARCHED_NAMES_MAX", 4)
    uids = [f"u{number:02}" for number in range(80)]
    for number, uid in enumerate(uids):
        rig.done("/user/profile_set", uid=uid, name="Bob" if number % 10 else "Zoë Quill")
    rig.done("/user/erase", uid="u30")
    found, requests = search_names(rig, "qu zo")
    assert found == [uid for uid in uids[::10] if uid != "u30"]
    assert requests >= len(uids) / (4 * (1 + SPARE_ROWS))
    assert search_names(rig, "bob", prefix="u7", limit=2)[0] == uids[71:]
    assert search_names(rig, "uill")[0] == search_names(rig, "?")[0] == []


def test_groups_are_found_by_name_and_their_names_are_read(rig):
    rig.done("/user/profile_set", uid="ada", name="Bike Ada")
    for name, title in (("a-1", "Bike sellers"), ("b-1", "Bike buyers"), ("b-2", "Cars")):
        rig.done("/channel", channel_id=name, channel_type=2)
        rig.done("/group/update", channel_id=name, name=title)
    assert sorted(search_names(rig, "bike", groups=1)[0]) == ["a-1", "b-1"]
    assert search_names(rig, "bike", groups=1, prefix="b-")[0] == ["b-1"]
    asked = [("b-2", 2), ("b-2", 4), ("ada", 1), ("no # id", 2), ("a-1", 2)]
    channels = [{"channel_id": name, "channel_type": kind} for name, kind in asked]
    rows = rig.done("/cluster/group_names", channels=channels)
    assert [one["name"] for one in rows] == ["Cars", "", "", "", "Bike sellers"]
