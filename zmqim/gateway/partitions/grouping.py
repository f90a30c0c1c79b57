"""Groups users, channels and other items by their partitions."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable
from typing import TypeVar

from zmqim.ring.partitions import partition_of

T = TypeVar("T")


def by_partition(items: Iterable[T], partition_of_item: Callable[[T], int]) -> dict[int, list[T]]:
    """Return the items of each partition, in their order."""
    groups: dict[int, list[T]] = defaultdict(list)
    for item in items:
        groups[partition_of_item(item)].append(item)
    return groups


def portions(
    items: Iterable[T], key_of: Callable[[T], bytes], partitions: int, size: int
) -> list[tuple[bytes, list[T]]]:
    """Return a route key and at most `size` items of its partition for each request."""
    groups = by_partition(items, lambda item: partition_of(key_of(item), partitions))
    return [
        (key_of(group[first]), group[first : first + size])
        for group in groups.values()
        for first in range(0, len(group), size)
    ]
