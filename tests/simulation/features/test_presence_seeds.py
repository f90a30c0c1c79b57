"""The simulated cluster, in which people watch each other come and go.

To repeat a failure: ``python -m zmqim.sim --presence --seeds 1 --first SEED``.
"""

from __future__ import annotations

from dataclasses import replace
from random import Random
from typing import Any

import pytest
from helpers.cores.seeds import assert_promises_hold, seeds

from zmqim.bus.messages import OnlineQuery, OnlineState
from zmqim.gateway.presence import subscriptions
from zmqim.ids import NodeName
from zmqim.router.core import RouterCore
from zmqim.router.watches import Watches
from zmqim.sim.cluster.faults import Plan, draw_presence
from zmqim.sim.cluster.nodes import Cores
from zmqim.sim.run import run

pytestmark = pytest.mark.promise("P12")

HUNTED_SEEDS = 10


def plan_with(fault: str) -> Plan:
    plan = draw_presence(Random(0))
    return replace(plan, gateways=2, routers=1, faults=(fault,), fault_pause_ms=(1_000, 3_000))


@seeds(quick=[], slow=range(3), soak=range(3, 100))
def test_watchers_see_who_is_online_after_faults(seed: int) -> None:
    assert_promises_hold("presence", seed)


class _ForgetfulWatches(Watches):
    def answer(self, now: int, gateway: NodeName, query: OnlineQuery) -> list[OnlineState] | None:
        return super().answer(now, gateway, query) or []


class HidesALostWatch(RouterCore):
    """Answers "no changes" for a watch that it does not have, for example after its restart."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.watches = _ForgetfulWatches(self._is_connected)


def is_found(text: str, cores: Cores, fault: str) -> bool:
    reports = (run(seed, cores, plan_with(fault)) for seed in range(HUNTED_SEEDS))
    return any(text in violation for report in reports for violation in report.violations)


@pytest.mark.slow
@pytest.mark.plain_source
def test_a_router_that_hides_a_lost_watch_is_found() -> None:
    assert is_found("who is online", Cores(router=HidesALostWatch), "kill_router")


@pytest.mark.slow
@pytest.mark.plain_source
def test_a_gateway_that_ignores_rights_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(subscriptions, "shows_presence", lambda kind, access: True)
    assert is_found("after the removal", Cores(), "kill_router")
