"""No operation or query that a storage accepts raises an exception, whatever its values are.

Plug-ins and gateways in other languages can send any value of a field's type. An exception in a
committed entry would stop every replica, again after each restart. The values come from the types
of the fields, so a new operation or field is covered too.
"""

from __future__ import annotations

from functools import cache
from random import Random
from typing import Any

import pytest
from helpers.cores.chat_partition import Partition
from msgspec import inspect

from zmqim.chat.codes import ChannelType, EventType
from zmqim.chat.encoding import encode
from zmqim.chat.machine.reading import answer
from zmqim.chat.operations import AppendEvent, SendMessage, SetToken, decode_operation
from zmqim.chat.queries import Together, decode_query
from zmqim.chat.results import EventAppended
from zmqim.chat.schema import catalog
from zmqim.errors import WireError
from zmqim.storage.requests.items import check_change, check_message, check_query

STEPS = 10_000
GROUP = int(ChannelType.GROUP)
NUMBERS = (-(2**63), -2, -1, 255, 256, 2**31, 2**32, 2**62, 2**63 - 1, 2**63, 2**64 - 1)
TEXTS = ("", " ", "\0", "@", "ada@bob", "ada|shop", "😀", "____system", "x" * 300)
BYTES = (b"", b"\xff" * 16, b'{"delta":"a"}', b'{"delta":7}', b"[" * 200)
USUAL = {
    "channel_type": GROUP,
    "channel_id": "family",
    "client_msg_no": "first",
    "event_key": "main",
    "message_id": 0,
    "request_id": b"",
}
"""The values with which a request finds the message that `partition_with_a_stream` stores."""
QUERIES = [kind for kind in catalog.QUERIES if kind is not Together]

type_of = cache(inspect.type_info)


def value_of(random: Random, kind: inspect.Type, name: str = "") -> Any:
    """Return a value of the type: mostly a usual one, and sometimes an extreme one."""
    is_usual = random.random() < 0.8
    if is_usual and name in USUAL:
        return USUAL[name]
    match kind:
        case inspect.StructType(cls=struct, fields=fields):
            return struct(**{one.name: value_of(random, one.type, one.name) for one in fields})
        case inspect.ListType(item_type=item):
            return [value_of(random, item) for _ in range(random.randrange(3))]
        case inspect.TupleType(item_types=items):
            return tuple(value_of(random, item) for item in items)
        case inspect.DictType(key_type=key, value_type=value):
            return {value_of(random, key): value_of(random, value)}
        case inspect.UnionType(types=choices):
            return value_of(random, random.choice(choices))
        case inspect.NoneType():
            return None
        case inspect.VarTupleType():
            return ()
        case inspect.BoolType():
            return not is_usual
        case inspect.IntType():
            return random.randrange(13) if random.random() < 0.5 else random.choice(NUMBERS)
        case inspect.StrType():
            return random.choice(("ada", "bob") if is_usual else TEXTS)
        case inspect.BytesType():
            return random.choice(BYTES)
        case _:
            raise AssertionError(f"this test cannot make a value of {kind}")


def partition_with_a_stream() -> Partition:
    partition = Partition()
    partition.apply(SetToken("ada", 0, 0, b"salt", b"hash"))
    partition.apply(SendMessage(GROUP, "family", "ada", "first", b"hi", backend=True))
    event = AppendEvent(
        GROUP, "family", "ada", "first", 0, "1", EventType.OPEN, "main", backend=True
    )
    assert isinstance(partition.apply(event), EventAppended)
    return partition


def is_accepted(request: Any, decode: Any, check: Any) -> bool:
    try:
        check(decode(encode(request)))
    except WireError:
        return False
    return True


@pytest.mark.slow
@pytest.mark.compiled
@pytest.mark.parametrize("seed", range(4))
def test_every_accepted_request_gets_an_answer(seed: int) -> None:
    random = Random(seed)
    partition = partition_with_a_stream()
    applied = answered = 0
    for step in range(STEPS):
        if step % 100 == 0:  # Some operations delete the stream.
            partition = partition_with_a_stream()
        operation = value_of(random, type_of(random.choice(list(catalog.OPERATIONS))))
        check = check_message if isinstance(operation, SendMessage) else check_change
        if is_accepted(operation, decode_operation, check):
            partition.apply(operation)
            partition.turn()
            applied += 1
        query = value_of(random, type_of(random.choice(QUERIES)))
        if is_accepted(query, decode_query, check_query):
            answered += bool(encode(answer(partition.state, query)))
    assert min(applied, answered) > STEPS // 2
