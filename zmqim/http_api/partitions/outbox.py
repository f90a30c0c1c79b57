"""Waits until the outbox of a partition has brought a change to the other partitions."""

from __future__ import annotations

from typing import Final

from zmqim.chat.queries import OutboxQuery
from zmqim.chat.results import Done
from zmqim.gateway.partitions.asking import try_read
from zmqim.http_api.calls.problems import Problem
from zmqim.http_api.partitions.caller import Caller

WAKING_WAIT_MS: Final = 1_000
"""Maximum time that a stored send to a list waits until the receivers' partitions know of it. When
reached: the call answers, and a sync shows the message a little later."""


async def wait_for_waking(caller: Caller, key: bytes) -> None:
    """Wait until the next sync of each receiver finds a message that a list has just stored."""
    await try_read(caller, key, OutboxQuery(0), Done, WAKING_WAIT_MS)


async def wait_for_outbox(caller: Caller, key: bytes) -> None:
    """Wait until the changes in a partition have reached all others, or raise `Problem`."""
    try:
        await caller.read(key, OutboxQuery(0), Done)
    except Problem as problem:
        raise Problem(
            503,
            "not_yet_everywhere",
            "the list is stored, but does not yet act in every person channel",
            hint="it soon will, without another call",
        ) from problem
