"""A write with a wrong route key is refused, because no reader would find its result."""

from __future__ import annotations

import pytest
from helpers.cores.storage_world import GROUP, PERSON, StorageWorld, message, private, result_of
from msgspec.structs import replace

from zmqim.bus.messages import ItemKind, Outcome, OutcomeCode
from zmqim.chat.codes import ChannelType, EventType, ListAction, Reason
from zmqim.chat.encoding import encode
from zmqim.chat.operations import (
    AcknowledgeCommands,
    AddMembers,
    AppendEvent,
    BindCommands,
    ChangeList,
    ClearToken,
    DeleteMessages,
    EraseUser,
    Follow,
    MoveCursor,
    NoteCommands,
    Operation,
    RemoveMembers,
    SetToken,
    SetUser,
    UpsertChannel,
)
from zmqim.chat.results import Rejected

HELLO = replace(message("ada", "g", "1"), backend=True)
PRIVATE = private("ann", "bob", "1")


def in_each_partition(
    world: StorageWorld, operation: Operation, kind: ItemKind = ItemKind.WRITE
) -> list[Outcome]:
    items = [
        replace(world.item(b"", kind, encode(operation)), partition=partition)
        for partition in range(world.document.partitions)
    ]
    return world.outcomes(*items)


@pytest.mark.promise("P9")
@pytest.mark.parametrize(
    ("operation", "key"),
    [
        (HELLO, b"\x02g"),
        (PRIVATE, b"\x01bob@ann"),
        (replace(HELLO, channel_type=ChannelType.COMMUNITY_TOPIC, channel_id="g@news"), b"\x04g"),
        (AppendEvent(GROUP, "g", "ada", "1", 0, "e", EventType.OPEN, "main"), b"\x02g"),
        (DeleteMessages(GROUP, "g", [1]), b"\x02g"),
        (UpsertChannel(GROUP, "g"), b"\x02g"),
        (AddMembers(GROUP, "g", ["ada"]), b"\x02g"),
        (RemoveMembers(GROUP, "g", ["ada"]), b"\x02g"),
        (ChangeList(GROUP, "g", 0, ListAction.ADD, ["bob"]), b"\x02g"),
        (ChangeList(PERSON, "ada", 0, ListAction.ADD, ["bob"]), b"\x00ada"),
        (SetToken("ada", 0, 0, b"salt", b"hash"), b"\x00ada"),
        (ClearToken("ada", 0), b"\x00ada"),
        (SetUser("ada", True, False), b"\x00ada"),
        (MoveCursor("ada", GROUP, "g"), b"\x00ada"),
        (NoteCommands("ada", 0, []), b"\x00ada"),
        (AcknowledgeCommands("ada", 0), b"\x00ada"),
        (BindCommands("ada", GROUP, "g", True), b"\x00ada"),
    ],
    ids=lambda value: type(value).__name__,
)
def test_only_one_partition_takes_a_write_and_the_others_name_its_key(
    operation: Operation, key: bytes
) -> None:
    world = StorageWorld()
    before = {number: replica.raft.last for number, replica in world.core.partitions.items()}
    outcomes = in_each_partition(world, operation)
    assert outcomes.pop(world.partition(key)).code == OutcomeCode.DONE
    for outcome in outcomes:
        assert outcome.code == OutcomeCode.BAD_REQUEST
        assert outcome.result.decode().endswith(f"use the key {key!r}")
        assert world.core.partitions[outcome.partition].raft.last == before[outcome.partition]


@pytest.mark.parametrize("kind", [ItemKind.WRITE, ItemKind.TRANSIENT])
def test_later_messages_of_a_channel_are_checked_too(kind: ItemKind) -> None:
    world = StorageWorld()
    for number in "12":
        outcomes = in_each_partition(world, replace(HELLO, client_msg_no=number), kind)
        taken = [one.partition for one in outcomes if one.code == OutcomeCode.DONE]
        assert taken == [world.partition(b"\x02g")]


@pytest.mark.parametrize(
    ("channel_id", "advice"), [("ann@bob", "use 'bob@ann'"), ("bob", "both uids, joined by @")]
)
def test_a_person_channel_needs_its_canonical_id(channel_id: str, advice: str) -> None:
    for outcome in in_each_partition(StorageWorld(), replace(PRIVATE, channel_id=channel_id)):
        assert outcome.code == OutcomeCode.BAD_REQUEST
        assert outcome.result.decode().endswith(advice)


@pytest.mark.parametrize("operation", [EraseUser("ada"), Follow("webhook")])
def test_every_partition_takes_an_operation_about_all_its_messages(operation: Operation) -> None:
    assert {one.code for one in in_each_partition(StorageWorld(), operation)} == {OutcomeCode.DONE}


@pytest.mark.parametrize("channel_type", [-1, 256])
def test_a_channel_type_without_a_route_key_is_not_supported(channel_type: int) -> None:
    for outcome in in_each_partition(StorageWorld(), replace(HELLO, channel_type=channel_type)):
        result = result_of(outcome)
        assert isinstance(result, Rejected)
        assert result.reason == Reason.CHANNEL_TYPE_NOT_SUPPORTED


def test_refused_messages_do_not_fill_the_cache_of_heads(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("zmqim.storage.partition.replicas.HEADS_CACHED_MAX", 16)
    world = StorageWorld()
    for number in range(40):
        in_each_partition(world, replace(PRIVATE, channel_id=f"nobody-{number}"))
    assert max(len(one.state.heads._channels) for one in world.core.partitions.values()) <= 4
