"""Syncs park lists of receivers, and no command is lost on the way."""

from __future__ import annotations

import pytest
from helpers.cores.http_rig import HttpRig
from helpers.cores.sync_rig import SyncRig

from zmqim import limits
from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.features.conversations.model import LIST_TYPE, PARKED
from zmqim.chat.features.deletions.model import DropHashes, Expire
from zmqim.chat.features.parking.model import (
    LIST_STATE,
    QUEUED,
    WATCHER,
    ParkLists,
    WakeList,
    WatchLists,
)
from zmqim.chat.operations import AcknowledgeCommands, CommandPlace, decode_operation
from zmqim.chat.queries import ConversationsQuery
from zmqim.gateway.plugin import Answer

LISTS = 20
NAMES = [f"list{number}" for number in range(LISTS)]


@pytest.fixture
def rig():
    """Return a rig in which one command waits in each of ada's lists, as 0.2 has stored them."""
    with SyncRig() as rig:
        rig.fill(LISTS)
        rig.port.partition.apply(DropHashes())
        yield rig


def count_of(rig: HttpRig, kind) -> int:
    return len(rig.port.partition.state.rows.scan(kind, ("ada",), None))


def test_parked_commands_come_in_order_and_a_new_command_wakes_its_list(rig):
    assert rig.take_all(limit=3) == NAMES
    assert (count_of(rig, PARKED), count_of(rig, QUEUED)) == (LISTS, 0)
    rig.port.is_outbox_late = True
    body = {"channel_id": "list3", "channel_type": LIST_TYPE, "header": {"sync_once": 1}}
    rig.done("/message/send", **body, client_msg_no="new", payload="e30=")
    assert rig.take_all() == ["new"]


@pytest.mark.parametrize("is_report_late", [False, True])
@pytest.mark.parametrize("step", [WatchLists, ParkLists, AcknowledgeCommands])
def test_a_command_that_races_with_a_step_is_kept(rig, step, is_report_late):
    rig.port.is_outbox_late = is_report_late
    rig.before(step, lambda: [rig.command(name, f"{name} again") for name in NAMES])
    found = rig.take_all()
    rig.port.settle()
    assert found + rig.take_all() == NAMES + [f"{name} again" for name in NAMES]


def test_a_command_with_a_number_is_shown_again_before_its_report_arrives(rig):
    rig.done("/conversation/sync", uid="ada")
    rig.port.is_outbox_late = True
    rig.command("list0", "new")
    *_, last_old, _new = rig.done("/message/sync", uid="ada")
    rig.done("/message/syncack", uid="ada", last_message_seq=last_old["message_seq"])
    assert rig.take_all() == ["new"]


def test_late_copies_of_all_steps_hide_no_command(rig):
    rig.take_all()
    rig.command("list3", "new")
    partition = rig.port.partition
    for _, body in partition.log[::-1]:
        if isinstance(operation := decode_operation(body), WatchLists | ParkLists | WakeList):
            partition.apply(operation)
    assert rig.take_all() == ["new"]


def test_a_return_during_parking_keeps_the_list_awake(rig):
    member = {"channel_id": "list0", "uids": ["bob"]}
    rig.done("/tmpchannel/subscriber_set", **member)
    rig.before(ParkLists, lambda: rig.join("list0"))
    assert rig.take_all() == NAMES[1:]
    assert count_of(rig, PARKED) == LISTS - 1


def test_an_ordinary_message_makes_a_parked_list_a_conversation(rig):
    rig.take_all()
    rig.port.is_outbox_late = True
    rig.sent("ada", "list3", "hello", channel_type=LIST_TYPE)
    for name in NAMES:
        rig.command(name, "again")
    rig.port.settle()
    assert [row["channel_id"] for row in rig.done("/conversation/sync", uid="ada")] == ["list3"]
    assert count_of(rig, PARKED) == LISTS - 1


def test_an_acknowledged_push_leaves_the_queue(rig):
    rig.done("/conversation/sync", uid="ada")
    pushed = [CommandPlace(LIST_TYPE, "list0", 1)]
    rig.port.partition.apply(AcknowledgeCommands("ada", 0, pushed=pushed))
    assert count_of(rig, QUEUED) == LISTS - 1
    assert rig.take_all() == NAMES[1:]


def test_commands_that_retention_removed_leave_the_queue(rig):
    rig.done("/conversation/sync", uid="ada")
    rig.port.partition.apply(Expire(((0, rig.port.partition.hlc),)))
    assert rig.take_all() == []
    assert count_of(rig, QUEUED) == 0


def test_a_gateway_of_0_2_reads_the_parked_rows_too(rig):
    rig.take_all()
    rig.command("list3", "new")
    first = rig.port.partition.query(ConversationsQuery("ada", b"", 15))
    second = rig.port.partition.query(ConversationsQuery("ada", first.next, 15))
    assert sorted(row.channel_id for row in first.rows + second.rows) == sorted(NAMES)
    assert not second.next


def test_an_erasure_finds_the_parked_lists(rig):
    rig.done("/conversation/sync", uid="ada")
    rig.done("/user/erase", uid="ada")
    assert [count_of(rig, kind) for kind in (PARKED, QUEUED, LIST_STATE)] == [0, 0, 0]
    assert not rig.port.partition.state.rows.scan(WATCHER, (), None)
    assert not rig.port.partition.state.membership("ada", LIST_TYPE, "list0")


def test_a_sync_answers_although_it_cannot_park(rig, monkeypatch):
    ask = rig.port.ask

    async def with_full_disk(kind, *more):
        is_write = kind == ItemKind.WRITE
        return Answer(OutcomeCode.DISK_FULL, b"") if is_write else await ask(kind, *more)

    monkeypatch.setattr(rig.port, "ask", with_full_disk)
    assert rig.done("/conversation/sync", uid="ada") == []
    assert count_of(rig, PARKED) == 0


@pytest.mark.parametrize("is_upgraded", [False, True])
def test_no_user_is_refused_because_of_old_commands(is_upgraded, monkeypatch):
    monkeypatch.setattr(limits, "CONVERSATIONS_SHOWN_MAX", 5)
    monkeypatch.setattr(limits, "CONVERSATIONS_PAGE_MAX", 7)
    with SyncRig() as rig:
        rig.fill(LISTS)
        assert rig.take_all() == NAMES
        if is_upgraded:
            rig.port.partition.apply(DropHashes())
        assert rig.done("/conversation/sync", uid="ada") == rig.take_all() == []
        assert count_of(rig, PARKED) == (LISTS if is_upgraded else 0)


def test_acknowledged_commands_of_many_senders_refuse_nobody(rig, monkeypatch):
    monkeypatch.setattr(limits, "CONVERSATIONS_SHOWN_MAX", 2)
    rig.take_all()
    for sender in "vwxyz":
        rig.command(f"ada@{sender}", sender, 1)
        assert rig.take_all() == [sender]


@pytest.mark.parametrize("unbinds", [False, True])
def test_a_bound_person_who_joins_keeps_the_waiting_commands(rig, unbinds):
    group = {"channel_id": "g", "channel_type": 2}
    rig.done("/channel", **group)
    rig.command("g", "too early", 2)
    rig.done("/message/cmd/bind", uid="ada", **group)
    rig.command("g", "waiting", 2)
    rig.port.is_outbox_late = unbinds
    rig.join("g", 2)
    if unbinds:
        rig.done("/message/cmd/unbind", uid="ada", **group)
    rig.port.settle()
    assert rig.take_all() == [*NAMES, "waiting"]


def test_a_visitor_who_joins_acknowledges_one_command_at_a_time(rig):
    rig.take_all()
    for name in "abc":
        rig.command("ada", name, 10)
    rig.join("ada", 10)
    assert rig.take_all(limit=1) == ["a", "b", "c"]
