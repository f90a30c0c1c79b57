"""Find free ports of 127.0.0.1 for the clusters of tests and tools, so that no two of them get the
same port.

Between the search for a free port and the start of the process that binds it, seconds pass. If two
tests chose their ports at random, they would sometimes choose the same port. So each process claims
a block of ports by binding the first port of the block, and then gives away the other ports one
after the other. The block is free again when the process has ended.
"""

from __future__ import annotations

import socket
from collections.abc import Iterator

BLOCK = 400
BLOCKS = range(10_400, 32_000, BLOCK)
"""The first port of each block. All blocks are below the ports that the kernel gives to outgoing
connections. They are above 10080, the highest port that browsers refuse."""


def free_ports(count: int) -> list[int]:
    """Return `count` free ports. The next higher port of each is free too."""
    return [free_port(2) for _ in range(count)]


def free_port(in_a_row: int = 10) -> int:
    """Return the first of `in_a_row` consecutive free ports. 10 ports are enough for a small
    topology. Raise OSError if the block has no such ports."""
    for _ in range(BLOCK):
        ports = [next(_own_block) for _ in range(in_a_row)]
        if ports[-1] - ports[0] == in_a_row - 1 and all(map(is_free, ports)):
            return ports[0]
    raise OSError(f"none of the {BLOCK} ports around {ports[0]} is free")


def is_free(port: int) -> bool:
    """Return True if no process listens on this port."""
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


def _ports_of_a_block() -> Iterator[int]:
    for first in BLOCKS:
        with socket.socket() as claim:
            try:
                claim.bind(("127.0.0.1", first))
            except OSError:
                continue
            while True:
                yield from range(first + 1, first + BLOCK)
    raise OSError(f"{len(BLOCKS)} processes have taken the ports from {BLOCKS[0]} on")


_own_block = _ports_of_a_block()
