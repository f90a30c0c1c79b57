"""The hash of a presence entry. Gateways and routers must compute the same hash.

A digest is the number of entries and the XOR of their hashes. So adding or removing an entry
updates the digest without reading the other entries (ADR 0001).
"""

from __future__ import annotations

from typing import Final

import msgspec
import xxhash

from zmqim.bus.messages import PresenceEntry

_encode: Final = msgspec.msgpack.Encoder().encode


def entry_hash(entry: PresenceEntry) -> int:
    """Return 64 bits of xxh3 over the entry's encoding on the bus."""
    return xxhash.xxh3_64_intdigest(_encode(entry))
