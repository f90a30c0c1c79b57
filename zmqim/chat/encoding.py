"""The encoding of operations, queries, results and notices: a msgpack array `[tag, field, …]`.
Types that occur only inside of others have no tag.

Other versions and stored data use this encoding. So new fields go at the end, and a tag is never
used again (docs/internals/bus.md, docs/internals/storage.md).
"""

from __future__ import annotations

from typing import Final

import msgspec


class Value(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """Base class of operations, queries, results and notices."""


encode: Final = msgspec.msgpack.Encoder().encode
