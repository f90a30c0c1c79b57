"""Types for values that are only numbers, strings or bytes, so that mypy tells them apart."""

from __future__ import annotations

from typing import Final, NewType

NodeName = NewType("NodeName", str)
"""Name of a process in the topology, for example ``storage-1``."""
NodeUuid = NewType("NodeUuid", bytes)
"""16 bytes that identify a process. A storage keeps them in its NODE file for good."""
Incarnation = NewType("Incarnation", int)
"""Number of a process's life. Compare it only with other lives of the same `NodeUuid`."""
ClusterId = NewType("ClusterId", bytes)
"""16 bytes, computed from the cluster's name and id in the topology."""
PartitionId = NewType("PartitionId", int)

Milliseconds = NewType("Milliseconds", int)
"""A duration, or a time on the monotonic clock of one process."""
WallMilliseconds = NewType("WallMilliseconds", int)
"""Milliseconds since 1970 on the wall clock. Use them for time stamps, never for timeouts."""

Channel = tuple[int, str]
"""(channel type, canonical channel id). The canonical id of a person channel has the uids of both
users (`zmqim.chat.channels`)."""

HLC_COUNTER_BITS: Final = 16
"""Bits of the counter in an hlc (hybrid logical clock). Its other 48 bits are milliseconds since
1970."""


def worker_name(gateway: str, worker: int) -> NodeName:
    """Return the name of a gateway's worker, such as ``gateway-1.2``. The names in a topology file
    have no dot."""
    return NodeName(f"{gateway}.{worker}")


def gateway_of(name: str) -> NodeName:
    """Return the name of a worker's gateway. Return the name of any other process as it is."""
    return NodeName(name.partition(".")[0])


def seconds_of(hlc: int) -> int:
    """Return the Unix seconds of an hlc."""
    return (hlc >> HLC_COUNTER_BITS) // 1000


def expiry_of(hlc: int, expire: int) -> int:
    """Return the time at which a message expires, in milliseconds since 1970. `expire` is its
    lifetime in seconds. In both, 0 stands for ever."""
    return (hlc >> HLC_COUNTER_BITS) + expire * 1000 if expire else 0


def is_over(until_ms: int, wall_ms: int) -> bool:
    """Return True if the time `until_ms` has passed at the time `wall_ms`. 0 never passes."""
    return 0 < until_ms <= wall_ms
