"""The part of the gateway's core that takes a SEND from its session to its partition.

A SEND passes these stages in order:

    BacklogPacer   admits the packets of a session within the budget of its user
    Approvals      asks the application, if the gateway uses a hook
    MessageSender  checks the SEND, proposes it to its partition, and writes the SENDACK

The core calls the stages directly for each packet, which saves a call for each SEND.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from zmqim.gateway.budgets.allowances import Allowances
from zmqim.gateway.budgets.ledger import Budgets
from zmqim.gateway.budgets.pacer import BacklogPacer
from zmqim.gateway.counters import Counters
from zmqim.gateway.exchange_bound import bound_packet
from zmqim.gateway.inbound.approvals import Approvals
from zmqim.gateway.inbound.public_sends import PublicSends
from zmqim.gateway.inbound.sender import MessageSender
from zmqim.gateway.plugin import (
    TransientSent,
)
from zmqim.gateway.requests.cluster_client import ClusterClient
from zmqim.gateway.sessions.sessions import GatewaySession, Sessions
from zmqim.gateway.trail import Trail
from zmqim.gateway.wheel import Wheel
from zmqim.topology.values import Topology
from zmqim.wkproto.packets import (
    FromClient,
)

if TYPE_CHECKING:
    from random import Random


class SendPipeline:
    """The stages of the SENDs of all sessions, and the limits that apply to these SENDs."""

    def __init__(
        self,
        sessions: Sessions,
        cluster: ClusterClient,
        budgets: Budgets,
        wheel: Wheel,
        counters: Counters,
        random: Random,
        serve: Callable[[int, GatewaySession, FromClient], None],
        friends_only: bool,
    ) -> None:
        """`serve` gets each packet that has waited for its user's budget."""
        self._sessions = sessions
        self._requests = cluster.requests
        self._budgets = budgets
        self.trail = Trail()
        self.sender = MessageSender(
            sessions,
            cluster.requests,
            cluster.system,
            budgets,
            cluster.routers,
            wheel,
            cluster.numbers,
            random,
            counters,
            self.trail,
            budgets.usage,
            friends_only,
        )
        self.pacer = BacklogPacer(budgets, sessions, self.sender, wheel, serve)
        self.approvals = Approvals(sessions, self.sender)
        self.uses_hook = False
        """True if each SEND goes to `approvals` first."""
        self.transients: list[TransientSent] = []
        """This turn's effects of `watch_transients`. The core empties the list."""
        self._exchange_messages_max = 0
        self._wall_offset_ms = 0

    @property
    def in_flight(self) -> int:
        """Number of unanswered SENDs and backlogs in all stages. A graceful stop waits for them."""
        return len(self.sender) + len(self.approvals) + len(self.pacer)

    def gauges(self) -> dict[str, int]:
        """Return current sizes by name."""
        return {"sends_waiting": len(self.sender)}

    def set_wall_offset(self, offset_ms: int) -> None:
        """Set the difference between the wall clock and `now`."""
        self._wall_offset_ms = offset_ms
        self.sender.wall_offset_ms = offset_ms

    def limit_users(self, topology: Topology, random: Random) -> None:
        """Store how many messages bots may exchange with each other, and whether deleted
        accounts get messages. Apply the quotas of `[public]` if that table exists."""
        self.sender.deleted_accounts_refuse = topology.behaviours.deleted_accounts_refuse
        self.sender.private_profiles = topology.me.private_profiles
        self._exchange_messages_max = topology.me.exchange_messages_max
        if topology.public is not None:
            allowances = Allowances(topology.public, self._requests, self._budgets.slowed, random)
            self._budgets.allowances = allowances
            self.sender.public = PublicSends(
                allowances, self._sessions, self._requests, self.sender.refuse, self.sender.explain
            )

    def tell_exchange_bound(self, now: int, session: GatewaySession) -> None:
        """Answer a client that asks for the limit on exchanges between bots."""
        wall_ms = now + self._wall_offset_ms
        self._sessions.tell(session, bound_packet(self._exchange_messages_max, wall_ms))

    def watch_transients(self) -> None:
        """From now on, add an effect to `transients` for each accepted SEND with `no_persist`,
        which is pushed but not stored."""
        self.sender.on_transient = self.transients.append

    def end_turn(self, now: int) -> None:
        """Serve the waiting packets that the budgets now admit, and count the turn."""
        self.pacer.advance(now)
        self.sender.turn += 1
