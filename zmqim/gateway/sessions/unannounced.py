"""Closes the sessions that a router did not know while it may have served their channels.

After a network split the links return one by one. A client can log in while a router is still
away. The storages let this router serve if no other router reaches more gateways. Then the session
misses pushes, and nobody keeps them. So the gateway closes the session when the router is back, and
the client reads the history.
"""

from __future__ import annotations

from typing import Final

from zmqim import limits
from zmqim.bus.effects import Peer
from zmqim.gateway.plugin import CloseReason
from zmqim.gateway.sessions.sessions import OPEN, Sessions
from zmqim.ids import NodeName

_REPORT_MS_MAX: Final = limits.REACH_RISE_MS // 2
"""Time after a router's return in which its first report says what it reached while it was away. A
router that reached no gateway reports later."""


class Unannounced:
    """The absences of the routers."""

    def __init__(self, sessions: Sessions) -> None:
        self._sessions = sessions
        self._lives: dict[NodeName, Peer] = {}
        self._away_since: dict[NodeName, int] = {}
        self._absences: dict[NodeName, tuple[int, int]] = {}
        """Start and end of the absence of each router that has returned and not yet reported."""

    def router_down(self, now: int, name: NodeName) -> None:
        self._absences.pop(name, None)
        self._away_since[name] = now

    def router_up(self, now: int, router: Peer) -> None:
        """Note the end of an absence. A router that has restarted served nothing meanwhile."""
        since = self._away_since.pop(router.name, None)
        if since is not None and self._lives.get(router.name) == router:
            self._absences[router.name] = (since, now)
        self._lives[router.name] = router

    def note_reach(self, now: int, name: NodeName, reach: int) -> None:
        """Take a router's report of how many gateways it reaches."""
        absence = self._absences.pop(name, None)
        if absence is None or not reach or now - absence[1] > _REPORT_MS_MAX:
            return
        since, until = absence
        for session in list(self._sessions.by_number.values()):
            was_unknown = session.phase is OPEN and since <= session.admitted_at <= until
            if was_unknown and session.reach <= reach:
                self._sessions.end(session, CloseReason.UNAVAILABLE)
