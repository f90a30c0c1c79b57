"""Items of a gateway with bugs: a storage refuses what would break later reads or pushes."""

from __future__ import annotations

import msgspec
import pytest
from helpers.cores.storage_world import GROUP, PERSON, StorageWorld, message, ring
from msgspec.structs import replace

from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.codes import EventType, ListAction
from zmqim.chat.encoding import encode
from zmqim.chat.operations import (
    DELETED_FLAG,
    AcknowledgeCommands,
    AddMembers,
    AppendEvent,
    BindCommands,
    ChangeList,
    CommandPlace,
    DeriveConversations,
    DerivePersonRule,
    MoveCursor,
    NoteCommands,
    Operation,
    RemoveMembers,
    SetUser,
)
from zmqim.chat.queries import Probe
from zmqim.limits import PAYLOAD_BYTES_MAX

HELLO = replace(message("ada", "g", "1"), backend=True)


def refusal_of(value: object, kind: ItemKind = ItemKind.WRITE) -> str:
    """Return the reason with which a storage refuses the value, or "" if it takes the value."""
    world = StorageWorld(ring(1))
    log = world.core.partitions[0].raft
    last = log.last
    (outcome,) = world.outcomes(world.item(b"", kind, encode(value)))
    if outcome.code == OutcomeCode.DONE:
        return ""
    assert (outcome.code, log.last) == (OutcomeCode.BAD_REQUEST, last)
    return outcome.result.decode()


@pytest.mark.parametrize("kind", [ItemKind.WRITE, ItemKind.TRANSIENT])
@pytest.mark.parametrize("flags", [-1, DELETED_FLAG, 256, 2**64 - 256])
def test_a_message_with_flags_that_readers_cannot_show_is_refused(
    kind: ItemKind, flags: int
) -> None:
    assert refusal_of(replace(HELLO, flags=flags), kind).startswith(f"flags is {flags}:")
    assert not refusal_of(replace(HELLO, flags=15), kind)


@pytest.mark.parametrize(("number", "is_refused"), [(-1, True), (255, False), (256, True)])
def test_a_conversation_without_a_route_key_is_refused(number: int, is_refused: bool) -> None:
    places = [CommandPlace(number, "g", 1)]
    for operation in (
        MoveCursor("ada", number, "g", listed=True),
        BindCommands("ada", number, "g", True),
        DeriveConversations(number, "g", ["ada"], True, 1, 0),
        NoteCommands("ada", 0, places),
        AcknowledgeCommands("ada", 0, pushed=places),
    ):
        assert refusal_of(operation).startswith(f"channel_type {number} ") == is_refused


LONGEST_ID = "😀" * 512 + "@" + "😀" * 512
LONG_ID = "x" * 1_101
EVENT = AppendEvent(GROUP, "g", "ada", "1", 0, "e", EventType.OPEN, "main")


@pytest.mark.parametrize(
    ("operation", "field", "largest", "wrong"),
    [
        (HELLO, "payload", bytes(PAYLOAD_BYTES_MAX), bytes(PAYLOAD_BYTES_MAX + 1)),
        (HELLO, "from_uid", "x" * 512, LONG_ID),
        (HELLO, "channel_id", LONGEST_ID, LONG_ID),
        (AddMembers(GROUP, "g", []), "uids", ["😀" * 128], ["ada", "😀" * 129]),
        (ChangeList(GROUP, "g", 0, ListAction.SET, []), "uids", ["x" * 512], ["x" * 513]),
        (ChangeList(PERSON, "", 0, ListAction.ADD, ["bob"]), "channel_id", "x" * 512, LONG_ID),
        (MoveCursor("ada", GROUP, "", read=1), "channel_id", LONGEST_ID, LONG_ID),
        (SetUser("", False, False), "uid", "x" * 512, LONG_ID),
        (SetUser("ada", False, False), "request_id", bytes(16), LONG_ID.encode()),
        (EVENT, "visibility", "restricted", "x" * 513),
    ],
    ids=lambda value: value if isinstance(value, str) and len(value) < 12 else "",
)
def test_a_value_that_would_make_a_later_frame_too_large_is_refused(
    operation: Operation, field: str, largest: object, wrong: object
) -> None:
    assert field in refusal_of(replace(operation, **{field: wrong}))
    assert not refusal_of(replace(operation, **{field: largest}))


def test_a_command_with_a_long_channel_id_is_refused() -> None:
    assert "channel_id" in refusal_of(NoteCommands("ada", 0, [CommandPlace(GROUP, LONG_ID, 1)]))


def test_more_acknowledged_commands_than_a_gateway_gathers_are_refused() -> None:
    places = [CommandPlace(GROUP, "g", number) for number in range(1_001)]
    assert "more than 1000" in refusal_of(AcknowledgeCommands("ada", 0, pushed=places))
    assert not refusal_of(AcknowledgeCommands("ada", 0, pushed=places[1:]))


def test_long_ids_that_an_older_build_stored_can_be_reported_and_removed() -> None:
    for operation in (
        RemoveMembers(GROUP, "g", [LONG_ID]),
        ChangeList(GROUP, "g", 0, ListAction.REMOVE, [LONG_ID]),
        DeriveConversations(GROUP, LONG_ID, [LONG_ID], True, 1, 0),
        DerivePersonRule(f"ada@{LONG_ID}", "ada", 0, True, 1),
    ):
        assert not refusal_of(operation)


def with_unknown_field(value: object, depth: int, level: bytes = b"\x91") -> msgspec.Raw:
    """Return the encoded value with one more field, which is nested `depth` times."""
    body = encode(value)
    count = len(msgspec.msgpack.decode(body)) + 1
    head = encode([0] * count)[:-count]
    return msgspec.Raw(head + body[1:] + level * depth + b"\0")


@pytest.mark.parametrize(
    ("value", "kind"),
    [(HELLO, ItemKind.WRITE), (HELLO, ItemKind.TRANSIENT), (Probe(), ItemKind.READ)],
)
def test_an_item_that_is_too_deep_to_decode_is_refused(value: object, kind: ItemKind) -> None:
    # From Python 3.14 on, only the size of the stack limits the depth.
    assert refusal_of(with_unknown_field(value, 1_000_000), kind).startswith("not a")
    assert not refusal_of(with_unknown_field(value, 200), kind)


@pytest.mark.parametrize("level", [b"\x91", b"\x81\0"], ids=["arrays", "maps"])
def test_an_operation_that_a_deeper_caller_could_not_decode_is_refused(level: bytes) -> None:
    for operation in (HELLO, SetUser("ada", False, False)):
        assert "nested deeper" in refusal_of(with_unknown_field(operation, 300, level))


def test_an_unknown_field_with_a_map_as_a_key_is_refused() -> None:
    large = replace(HELLO, payload=bytes(300))
    assert refusal_of(with_unknown_field(large, 1, b"\x81\x80")).startswith("not an operation")


def test_a_deep_operation_that_is_in_the_log_already_is_applied() -> None:
    state = StorageWorld(ring(1)).core.partitions[0].state
    body = bytes(with_unknown_field(HELLO, 300))
    state.apply(state.applied.index + 1, 1, state.applied.hlc + 1, body, None)
    assert state.heads.find(GROUP, "g").head.last_sequence == 1
