"""The number filter of a segment: a Bloom filter of the hashes in its number index.

Nearly every new message repeats none of the stored ones. The filter shows this without a read of
the file, except for about 15 % of the new messages.

The product of a hash and the number of bits fits into an `i64` for up to 2²⁹ messages. The 65,536
blocks of the largest segment have room for less than a third of that number.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from mypy_extensions import i64  # With `int`, compiled code multiplies slow big integers.

BITS_FOR_MESSAGE: Final = 4
"""Size of the filter. All filters of a storage stay in memory. With 5 bits, 9 % of the new messages
need a read."""
_HASH_BITS: Final = 32
_HASH_MASK: Final = (1 << _HASH_BITS) - 1
_FACTOR: Final = 0x9E3779B1 - (1 << _HASH_BITS)
"""An odd number that spreads the bits of one hash over the filter. Only its lowest 32 bits count.
The number is negative so that its product with a hash fits into an `i64`."""


def empty_filter(count: int) -> bytearray:
    """Return an empty filter for `count` hashes."""
    return bytearray((count * BITS_FOR_MESSAGE + 7) // 8)


def add_hash(number_filter: bytearray, number_hash: int) -> None:
    """Add a hash to the filter."""
    bits: i64 = len(number_filter) * 8
    for probe in _probes(number_hash):
        place = probe * bits >> _HASH_BITS
        number_filter[place >> 3] |= 1 << (place & 7)


def filters_with(filters: list[bytes], number_hash: int) -> list[int]:
    """Return the places of the filters to which the hash may have been added, the last one first.

    An empty filter counts as one that has every hash.
    """
    found: list[int] = []
    probes = _probes(number_hash)
    for at in range(len(filters) - 1, -1, -1):
        number_filter = filters[at]
        bits: i64 = len(number_filter) * 8
        for probe in probes:
            place = probe * bits >> _HASH_BITS
            if bits and not number_filter[place >> 3] >> (place & 7) & 1:
                break
        else:
            found.append(at)
    return found


def _probes(number_hash: i64) -> list[int]:
    """Return the numbers that give the places of the hash in a filter of any size."""
    second = number_hash * _FACTOR & _HASH_MASK
    return [number_hash, second, second * _FACTOR & _HASH_MASK]
