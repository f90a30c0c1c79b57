"""The simulated cluster, in which people watch each other come and go."""

from __future__ import annotations

from dataclasses import replace

import pytest
from helpers.cores.seeds import SMALL_PLAN, first_catch

from zmqim.gateway.presence import subscriptions
from zmqim.gateway.presence.people import People

pytestmark = pytest.mark.promise("P12")


PLAN = replace(
    SMALL_PLAN,
    routers=1,
    storages=1,
    replicas=1,
    readers=False,
    onlookers=10,
    faults=("kill_router",),
    fault_pause_ms=(1_000, 3_000),
)


@pytest.mark.slow
@pytest.mark.plain_source
def test_a_gateway_that_tells_a_new_router_no_users_is_found(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def begin_empty(people: People) -> None:
        people._query, people._follows = None, 0

    monkeypatch.setattr(People, "_begin_again", begin_empty)
    assert first_catch("who is online", PLAN)


@pytest.mark.slow
@pytest.mark.plain_source
def test_a_gateway_that_ignores_rights_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(subscriptions, "shows_presence", lambda kind, access: True)
    assert first_catch("after the removal", PLAN)
