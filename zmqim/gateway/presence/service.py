"""The part of the gateway's core that tells apps who is online, or was last online (ADR 0054).

    Subscriptions   pushes to a session the presence of the users that the session subscribes to
    LastSeenWriter  stores when users were last online

The routers learn of this gateway's own sessions from `zmqim.gateway.sessions.presence`.
"""

from __future__ import annotations

from collections.abc import Sequence

from zmqim.bus.messages import (
    OnlineAnswer,
)
from zmqim.gateway.budgets.ledger import Budgets
from zmqim.gateway.counters import Counters
from zmqim.gateway.effects import Effect
from zmqim.gateway.gaps.recovery import GapRecovery
from zmqim.gateway.outbound.push_pipeline import PushPipeline
from zmqim.gateway.presence.last_seen_writer import LastSeenWriter
from zmqim.gateway.presence.subscriptions import Subscriptions
from zmqim.gateway.requests.cluster_client import ClusterClient
from zmqim.gateway.sessions.sessions import Sessions
from zmqim.gateway.wheel import Wheel
from zmqim.topology.ring.document import RingDocument


class PresenceService:
    """The presence subscriptions of all sessions, and the last-seen times of their users."""

    def __init__(
        self,
        sessions: Sessions,
        cluster: ClusterClient,
        pushing: PushPipeline,
        gaps: GapRecovery,
        budgets: Budgets,
        wheel: Wheel,
        counters: Counters,
        ring: RingDocument,
    ) -> None:
        self.subscriptions = Subscriptions(
            sessions,
            cluster.requests,
            cluster.routers,
            cluster.contact,
            cluster.system,
            wheel,
            cluster.numbers,
            budgets,
            counters,
            ring,
            gaps.positions,
        )
        pushing.fan_out.on_rights_changed = self.subscriptions.recheck
        self._last_seen_writer = LastSeenWriter(sessions, cluster.requests, cluster.routers, wheel)

    def gauges(self) -> dict[str, int]:
        """Return current sizes by name."""
        return {"presence_watched": self.subscriptions.size}

    def set_wall_offset(self, offset_ms: int) -> None:
        """Set the difference between the wall clock and `now`."""
        self.subscriptions.wall_offset_ms = offset_ms
        self._last_seen_writer.wall_offset_ms = offset_ms

    def offer(self, now: int, is_offered: bool, has_last_seen: bool) -> None:
        """Say whether sessions may subscribe to presence, and whether last seen is switched on."""
        self.subscriptions.offer(now, is_offered, has_last_seen)
        self._last_seen_writer.switch(now, has_last_seen)

    def change_ring(self, ring: RingDocument) -> None:
        """Use a newer placement of the partitions."""
        self.subscriptions.reads.ring = ring

    def online_answered(self, now: int, answer: OnlineAnswer) -> None:
        """Apply a router's answer about who is online."""
        self.subscriptions.people.answered(now, answer)

    def drain(self, now: int) -> None:
        """Store the last-seen times without further delay."""
        self._last_seen_writer.drain(now)

    def end_turn(self, now: int) -> None:
        """Note the last-seen times of the users whose sessions have ended in this turn."""
        self._last_seen_writer.end_turn(now)

    def flush(self) -> Sequence[Effect]:
        """Return this turn's queries to routers about who is online."""
        return self.subscriptions.people.flush()
