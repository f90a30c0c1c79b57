"""Sockets in the network namespaces of `tools.chaos.network`."""

from __future__ import annotations

import ctypes
import os
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path

CLONE_NEWNET = 0x40000000


@contextmanager
def namespace(inside: Sequence[str]) -> Iterator[None]:
    """Let this thread, and the threads that it starts, open their sockets in a namespace. `inside`
    is the prefix with which a command runs there."""
    libc = ctypes.CDLL(None, use_errno=True)
    with ExitStack() as stack:
        before = stack.enter_context(Path("/proc/thread-self/ns/net").open())
        there = stack.enter_context(Path("/run/netns", inside[-1]).open())
        assert libc.setns(there.fileno(), CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno())
        try:
            yield
        finally:
            libc.setns(before.fileno(), CLONE_NEWNET)
