"""Finds workers that hang. Such a worker keeps its ports and its locks until it is killed.

Each worker sends a heartbeat a second from its event loop. The heartbeats of the gateway's other
workers serve as the clock. So a pause of the whole host, or of the supervisor, kills no worker.
"""

from __future__ import annotations

from collections import Counter
from typing import Final

from zmqim.ids import NodeName, gateway_of

MISSED_HEARTBEATS_MAX: Final = 10
"""Maximum number of heartbeats of one worker while another worker of its gateway sends none. When
reached: the supervisor kills the silent worker, and starts it again."""


class HangWatch:
    """Watches each worker of a host from its first heartbeat on."""

    def __init__(self) -> None:
        self._missed: dict[NodeName, Counter[NodeName]] = {}
        """By worker: the heartbeats of each other worker since its own last one."""

    def heartbeat(self, name: NodeName) -> list[NodeName]:
        """Note a heartbeat. Return the workers that hang, each only once."""
        self._missed[name] = Counter()
        hanging = []
        for other, missed in list(self._missed.items()):
            if other != name and gateway_of(other) == gateway_of(name):
                missed[name] += 1
                if missed[name] == MISSED_HEARTBEATS_MAX:
                    hanging.append(other)
                    self.forget(other)
        return hanging

    def forget(self, name: NodeName) -> None:
        """Stop watching a process that has ended."""
        self._missed.pop(name, None)
