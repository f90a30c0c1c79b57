"""The encoding of operations, queries, results and notices: a msgpack array `[tag, field, …]`.
Types that occur only inside of others have no tag.

Other versions and stored data use this encoding. So new fields go at the end, and a tag is never
used again (docs/internals/bus.md, docs/internals/storage.md).
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import reduce
from operator import or_
from typing import Final, TypeVar

import msgspec


class Value(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """Base class of operations, queries, results and notices."""


encode: Final = msgspec.msgpack.Encoder().encode


class Operation(Value, frozen=True):
    """The payload of a log entry."""


class Query(Value, frozen=True):
    """A read of a partition's state."""


class Result(Value, frozen=True):
    """The result of an operation, or the answer to a query."""


_ValueT = TypeVar("_ValueT", bound=Value)


def decoder_for(structs: Iterable[type[_ValueT]]) -> msgspec.msgpack.Decoder[_ValueT]:
    """Return a decoder for any of these structs. Raise `TypeError` if two have the same tag."""
    return msgspec.msgpack.Decoder(reduce(or_, structs))
