"""What a host remembers of its alerts, and what it shows the other hosts.

The structs are a format in JSON, on the disk and on the routers' boards
(`zmqim.node.changes.board`): add fields only with a default.
"""

from __future__ import annotations

import msgspec

from zmqim.node.alerts.status_check import Observation


class Record(msgspec.Struct, frozen=True):
    """The last message that the receiver has accepted about one kind of problem."""

    serial: int
    """Grows with each message, whichever host sends it."""
    is_open: bool
    subjects: tuple[str, ...] = ()
    flaps: int = 0
    """Number of times in a row that the problem came back soon after its end."""
    wall_ms: int = 0
    """When this host sent the message, or heard of it. So the clocks of the hosts may differ."""
    effects: tuple[str, ...] = ()
    """The worse problems that the message has named too."""


class State(msgspec.Struct, frozen=True):
    """The state that must outlast a restart of `zmqim up`."""

    records: dict[str, Record] = {}
    is_running: bool = False
    """True until a clean stop. A start that finds True follows an unclean stop."""
    was_down: bool = False
    """True if nobody has heard of the last unclean stop yet."""


class Notice(msgspec.Struct, frozen=True):
    """The post of one host on the boards."""

    host: str
    observations: tuple[Observation, ...] = msgspec.field(default=(), name="sightings")
    records: dict[str, Record] = {}
    """The records of the cluster's problems."""
    claims: bool = False
    """True if the host wants to send a message for the cluster."""
