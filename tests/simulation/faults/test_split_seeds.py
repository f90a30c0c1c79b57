"""The simulated cluster on three hosts whose network splits. Each session that stays open must get
every message, and each ban or logout must end its session.

To repeat a failure: ``python -m zmqim.sim --splits --seeds 1 --first SEED``.
"""

from __future__ import annotations

from dataclasses import replace
from random import Random
from typing import Any

import pytest
from helpers.cores.seeds import assert_promises_hold

from zmqim.bus.messages import BlindSpell
from zmqim.gateway.core import GatewayCore
from zmqim.gateway.outbound.pusher import Pusher
from zmqim.gateway.outbound.window import ChannelKey
from zmqim.gateway.sessions.rechecks import Rechecks
from zmqim.gateway.sessions.sessions import Session
from zmqim.ids import Milliseconds, NodeName
from zmqim.router.core import RouterCore
from zmqim.sim.cluster.faults import RECOVERY_MS, Plan, draw_splits
from zmqim.sim.cluster.nodes import Cores
from zmqim.sim.run import run
from zmqim.sim.users.people.clients import Manners
from zmqim.sim.world import MS, SECOND
from zmqim.storage.core import StorageCore
from zmqim.storage.outbound.dispatcher import Dispatcher

pytestmark = [
    pytest.mark.promise("P4"),
    pytest.mark.promise("P14"),
    pytest.mark.slow,
    pytest.mark.timeout(600),
]

SLOW_SEEDS = range(2)
SOAK_SEEDS = range(2, 100)
HUNTED_SEEDS = 30


def one_split(fault: str, seconds: int) -> Plan:
    """Return a plan with a single split."""
    cut_ms = seconds * 1_000
    return replace(
        draw_splits(Random(0)),
        routers=3,
        replicas=3,
        partitions=8,
        heal_spread_ms=500,
        rival_backends=0,
        transients=False,
        faults=(fault,),
        cut_ms=(cut_ms,),
        fault_pause_ms=(2 * cut_ms + RECOVERY_MS,) * 2,
        safety_us=(2 * RECOVERY_MS + cut_ms) * MS,
    )


SHORT = one_split("cut_host", 9)
LONG = one_split("cut_host", 40)
PARTIAL = one_split("cut_two_hosts", 40)
SLOW_HEALING = replace(
    one_split("cut_host", 6),
    people=20,
    heal_spread_ms=8_000,
    manners=Manners(think_ms=(4_000, 12_000)),
)
LOGINS_WHILE_HEALING = replace(
    one_split("cut_host", 20),
    people=24,
    heal_spread_ms=8_000,
    manners=Manners(think_ms=(2_000, 8_000), pause_ms=(2_000, 12_000)),
    safety_us=(RECOVERY_MS + 30_000) * MS,
)
WITH_KILLS = replace(
    SHORT,
    faults=("cut_host", "kill_router"),
    one_split=False,
    fault_pause_ms=(1_000, 3_000),
    safety_us=20 * SECOND,
)


@pytest.mark.compiled
@pytest.mark.parametrize(
    "seed", [*SLOW_SEEDS, *(pytest.param(seed, marks=pytest.mark.soak) for seed in SOAK_SEEDS)]
)
def test_sessions_miss_nothing(seed: int) -> None:
    assert_promises_hold("splits", seed)


class ForgetsAGatewayAtOnce(RouterCore):
    """Keeps nothing for a gateway whose link is down."""

    def peer_down(self, now: Milliseconds, name: NodeName) -> None:
        super().peer_down(now, name)
        self._gateway_gone(name)


class _UncaringDispatcher(Dispatcher):
    def note_reach(self, router: NodeName, reach: int) -> None:
        pass


class IgnoresTheReach(StorageCore):
    """Gives notices to a router that does not reach all gateways."""

    def __init__(self, *arguments: Any, **more: Any) -> None:
        super().__init__(*arguments, **more)
        self.dispatcher.__class__ = _UncaringDispatcher


class KeepsItsSessions(GatewayCore):
    """Closes no session, however long it is cut off."""

    def _cut_off(self) -> None:
        pass


class _NoRechecks(Rechecks):
    def check_all(self, now: int) -> None:
        pass


class TrustsTheRouters(GatewayCore):
    """Does not read the rows of its users again after a link was down."""

    def __init__(self, *arguments: Any, **more: Any) -> None:
        super().__init__(*arguments, **more)
        self._rechecks.__class__ = _NoRechecks


class _ForgivingPusher(Pusher):
    def _place_cursor(self, session: Session, key: ChannelKey, cursor: int) -> None:
        super()._place_cursor(session, key, cursor)
        session.outbound.starts[key] = 0


class DropsLateMarks(GatewayCore):
    """Ignores dirty marks from before the first push of a channel."""

    def __init__(self, *arguments: Any, **more: Any) -> None:
        super().__init__(*arguments, **more)
        self._pusher.__class__ = _ForgivingPusher


class KeepsUnknownSessions(GatewayCore):
    """Keeps the sessions that opened in a blind spell of a router."""

    def _end_unknown(self, now: Milliseconds, spell: BlindSpell) -> None:
        pass


@pytest.mark.parametrize(
    ("cores", "plan", "rule"),
    [
        pytest.param(Cores(router=ForgetsAGatewayAtOnce), SHORT, "I-9 ", id="forgets at once"),
        pytest.param(
            Cores(gateway=TrustsTheRouters), WITH_KILLS, "stale sessions", id="no recheck"
        ),
        # The same check finds the next mistakes, but only in longer runs.
        *(
            pytest.param(cores, plan, "I-9 ", id=name, marks=pytest.mark.soak)
            for name, cores, plan in (
                ("ignores the reach", Cores(storage=IgnoresTheReach), PARTIAL),
                ("keeps its sessions", Cores(gateway=KeepsItsSessions), LONG),
                ("drops late marks", Cores(gateway=DropsLateMarks), SLOW_HEALING),
                ("keeps unknown", Cores(gateway=KeepsUnknownSessions), LOGINS_WHILE_HEALING),
            )
        ),
    ],
)
def test_a_planted_mistake_is_found(
    cores: Cores, plan: Plan, rule: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    # So the splits of 40 s outlast the memory of the routers.
    monkeypatch.setattr("zmqim.router.core.GATEWAY_AWAY_MS_MAX", 30_000)

    def is_found(seed: int) -> bool:
        return any(rule in violation for violation in run(seed, cores, plan).violations)

    seed = next(filter(is_found, range(HUNTED_SEEDS)), None)
    assert seed is not None, "no seed found it"
    assert not run(seed, plan=plan).violations
