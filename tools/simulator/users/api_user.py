"""The base of the applications and people that call the HTTP API."""

from __future__ import annotations

from collections.abc import Sequence

from tools.simulator.checks.history import History
from tools.simulator.cluster.nodes import GatewayNode
from tools.simulator.users.calls import Calls
from tools.simulator.world import World


class ApiUser:
    """An application or a person with its own calls and its own random numbers."""

    def __init__(self, world: World, history: History, gateways: Sequence[GatewayNode]) -> None:
        self.is_quiet = False
        self.calls = Calls(world, gateways)
        self._world = world
        self._history = history
        self._random = world.fork()

    @property
    def waiting(self) -> list[str]:
        """The calls that have no answer yet."""
        return self.calls.waiting
