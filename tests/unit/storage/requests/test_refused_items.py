"""Items of a gateway with bugs: a storage refuses what would break later reads or pushes."""

from __future__ import annotations

import pytest
from helpers.cores.storage_world import StorageWorld, message, ring
from msgspec.structs import replace

from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.encoding import encode
from zmqim.chat.operations import (
    DELETED_FLAG,
    AcknowledgeCommands,
    BindCommands,
    CommandPlace,
    DeriveConversations,
    MoveCursor,
    NoteCommands,
)

HELLO = replace(message("ada", "g", "1"), backend=True)


def refusal_of(value: object, kind: ItemKind = ItemKind.WRITE) -> str:
    """Return the sentence with which a storage refuses the value, or "" if it takes the value."""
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
