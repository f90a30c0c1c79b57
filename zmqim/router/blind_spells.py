"""The times in which this router served partitions without hearing of a gateway's new sessions.

A router notices a cut only after some seconds. And after a split the links return one by one, so a
router may serve before it reaches a gateway again. Sessions that open in such a *blind spell* miss
pushes, and nobody keeps these for them. So the router names the spell when the gateway is back. The
gateway closes these sessions, and their clients read the history.
"""

from __future__ import annotations

from typing import Final

from zmqim.ids import Milliseconds, NodeName
from zmqim.limits import LINK_SILENCE_MS_MAX

_TRAVEL_MS: Final = 500
"""Time that the report may need until the gateway reads it."""


class BlindSpells:
    """The gateways that this router has lost and not yet heard from again."""

    def __init__(self) -> None:
        self.served_at: Milliseconds | None = None
        """Time at which the router last took notices of a leader."""
        self._since: dict[NodeName, int] = {}

    def begin(self, now: Milliseconds, gateway: NodeName) -> None:
        """Note that the link to a gateway is down. It may have been silent before."""
        self._since.setdefault(gateway, now - LINK_SILENCE_MS_MAX)

    def end(self, now: Milliseconds, gateway: NodeName) -> tuple[int, int] | None:
        """Note that the router knows the gateway's sessions again. Return how many milliseconds ago
        the blind spell began and ended, or None if the router has served nothing meanwhile."""
        since = self._since.pop(gateway, None)
        if since is None or self.served_at is None or self.served_at < since:
            return None
        return now - since + _TRAVEL_MS, now - self.served_at
