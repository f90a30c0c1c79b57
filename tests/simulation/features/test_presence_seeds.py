"""The simulated cluster, in which people watch each other come and go.

To repeat a failure: ``python -m zmqim.sim --presence --seeds 1 --first SEED``.
"""

from __future__ import annotations

from dataclasses import replace
from random import Random

import pytest
from helpers.cores.seeds import assert_promises_hold, seeds

from zmqim.gateway.presence import subscriptions
from zmqim.gateway.presence.people import People
from zmqim.sim.cluster.faults import Plan, draw_presence
from zmqim.sim.run import run

pytestmark = pytest.mark.promise("P12")

HUNTED_SEEDS = 4


def plan_with(fault: str) -> Plan:
    plan = draw_presence(Random(0))
    return replace(plan, gateways=2, routers=1, faults=(fault,), fault_pause_ms=(1_000, 3_000))


@seeds(quick=[], slow=range(2), soak=range(2, 100))
def test_watchers_see_who_is_online_after_faults(seed: int) -> None:
    assert_promises_hold("presence", seed)


def is_found(text: str) -> bool:
    reports = (run(seed, plan=plan_with("kill_router")) for seed in range(HUNTED_SEEDS))
    return any(text in violation for report in reports for violation in report.violations)


@pytest.mark.slow
@pytest.mark.plain_source
def test_a_gateway_that_tells_a_new_router_no_users_is_found(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def begin_empty(people: People) -> None:
        people._query, people._follows = None, 0

    monkeypatch.setattr(People, "_begin_again", begin_empty)
    assert is_found("who is online")


@pytest.mark.slow
@pytest.mark.plain_source
def test_a_gateway_that_ignores_rights_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(subscriptions, "shows_presence", lambda kind, access: True)
    assert is_found("after the removal")
