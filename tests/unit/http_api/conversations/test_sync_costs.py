"""The reads of a sync follow its answer, and not the past."""

from __future__ import annotations

import asyncio
from functools import partial

import pytest
from helpers.cores.sync_rig import SyncRig

from zmqim.chat.codes import EventType
from zmqim.chat.features.changes.model import React
from zmqim.chat.features.conversations.activity import Activity
from zmqim.chat.features.conversations.model import LIST_TYPE
from zmqim.chat.features.deletions.model import DropHashes, EraseUser
from zmqim.chat.operations import (
    STREAM_SETTING,
    AddMembers,
    AppendEvent,
    DeleteMessages,
    MoveCursor,
    SendMessage,
)
from zmqim.http_api.calls.slices import SLICE_ITEMS_MAX, Slices
from zmqim.http_api.conversations import directory

GROUP = 2


def test_ten_times_as_many_lists_cost_ten_times_as_much_to_read_and_then_nothing():
    reading, later = [], []
    for count in (100, 1_000):
        with SyncRig() as rig:
            rig.apply(DropHashes())
            rig.fill(count)
            reading.append(rig.reads_of(partial(rig.take_all, 20)))
            paths = ("/message/sync", "/conversation/sync", "/conversation/list")
            later.append([rig.reads_of(partial(rig.done, path, uid="ada")) for path in paths])
    assert reading[1] <= 12 * reading[0]
    assert later[0] == later[1]


@pytest.mark.parametrize("channel_type", [GROUP, LIST_TYPE])
def test_a_page_reads_few_of_the_commands_behind_it(channel_type):
    reads = []
    for depth in (4, 40):
        with SyncRig() as rig:
            rig.apply(DropHashes())
            rig.fill(20, channel_type)
            rig.take_all()
            names = [str(number) for number in range(20 * depth)]
            for name in names:
                rig.command(f"list{int(name) % 20}", name, channel_type)
            reads.append(rig.reads_of(partial(rig.done, "/message/sync", uid="ada", limit=40)))
            assert rig.take_all(150) == names
    assert reads[1] <= 1.5 * reads[0]


def test_a_sync_without_changes_reads_a_third_of_the_full_list():
    with SyncRig() as rig:
        for number in range(200):
            rig.apply(
                SendMessage(1, f"ada@u{number % 10}", "ada", str(number), b"hi", backend=True)
            )
        sync = partial(rig.done, "/conversation/sync", uid="ada", msg_count=20)
        version = max(row["version"] for row in sync()) + 1
        assert sync(version=version) == []
        assert 3 * rig.reads_of(partial(sync, version=version)) <= rig.reads_of(sync)


@pytest.mark.parametrize("is_restarted", [False, True])
def test_a_large_sync_reads_only_the_changed_channels(is_restarted, monkeypatch):
    monkeypatch.setattr(directory, "MANY_IN_PARTITION", 1)
    with SyncRig() as rig:
        partition = rig.port.partition
        rig.apply(DropHashes())
        for name in map(str, range(200)):
            rig.join(name, GROUP)
            rig.apply(SendMessage(GROUP, name, "ada", "stream", b"hi", STREAM_SETTING))
            rig.apply(SendMessage(GROUP, name, "ada", "plain", b"hi"))
        version, message_id = partition.hlc + 1, partition.state.applied.last_message_id
        rig.apply(SendMessage(GROUP, "1", "ada", "new", b"hi"))
        rig.apply(AppendEvent(GROUP, "2", "ada", "stream", 0, "a", EventType.OPEN, "main"))
        rig.apply(DeleteMessages(GROUP, "3", [1]))
        rig.apply(MoveCursor("ada", GROUP, "4", read=1))
        rig.apply(React(GROUP, "199", message_id, "ada", b"", "+1"))
        if is_restarted:
            partition.open()
        rows = rig.done("/conversation/sync", uid="ada", msg_count=2, version=version)
        assert {row["channel_id"] for row in rows} == {"1", "2", "3", "4", "199"}
        sync = partial(rig.done, "/conversation/sync", uid="ada", version=partition.hlc + 1)
        assert rig.reads_of(sync) < 210  # Only the user's own rows.


def test_a_large_sync_reports_that_an_erasure_has_removed_a_reaction(monkeypatch):
    monkeypatch.setattr(directory, "MANY_IN_PARTITION", 1)
    with SyncRig() as rig:
        partition = rig.port.partition
        for name in map(str, range(64)):
            rig.apply(AddMembers(GROUP, name, ["ada", "bob"]))
            rig.apply(SendMessage(GROUP, name, "ada", "plain", b"hi"))
        rig.apply(React(GROUP, "63", partition.state.applied.last_message_id, "bob", b"", "+1"))
        version = partition.hlc + 1
        rig.apply(EraseUser("bob"))
        rows = rig.done("/conversation/sync", uid="ada", msg_count=1, version=version)
        assert [row["channel_id"] for row in rows] == ["63"]


def test_a_partition_never_names_only_some_of_its_changed_channels():
    activity = Activity(0, 3)
    for stamp in range(1, 8):
        activity.note(GROUP, str(stamp), stamp)
    assert activity.since(3) is None
    assert activity.since(4) == [(GROUP, name) for name in "4567"]


def test_other_work_runs_between_any_two_slices_of_long_calls():
    order = []

    async def long_call(slices):
        async for some in slices.of(range(2 * SLICE_ITEMS_MAX)):
            order[-1] += len(some)

    async def other_work():
        slices = Slices()
        calls = asyncio.gather(*[long_call(slices) for _ in range(8)])
        while not calls.done():
            order.append(0)
            await asyncio.sleep(0)

    asyncio.run(other_work())
    assert [count for count in order if count] == [SLICE_ITEMS_MAX] * 16
