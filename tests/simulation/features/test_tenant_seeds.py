"""Tenants stay apart while processes die and links break."""

from collections import Counter
from dataclasses import replace

import pytest
from helpers.cores.seeds import CALM_PLAN, TINY_PLAN, first_catch, seeds
from helpers.mutants.tenant_mutants import MISSES_SUBSCRIBERS, MISTAKES

from tools.simulator.cluster.nodes import Cores
from tools.simulator.mix import features_of, mix
from tools.simulator.run import Simulation, run
from zmqim.chat.tenants import Tenants
from zmqim.gateway.core import GatewayCore

pytestmark = pytest.mark.promise("P38")
KILLS = ("kill_gateway", "kill_router", "kill_storage")


def test_tenants_stay_apart_after_restarts():
    plan = replace(CALM_PLAN, tenants=True, faults=KILLS, fault_pause_ms=(500, 1_200))
    simulation = Simulation(1, Cores(), plan)
    report = simulation.run()
    assert not report.violations, report
    assert dict(report.faults).keys() == set(KILLS)
    done = Counter(one.how for one in simulation.history.contacts)
    assert min(done["got a message"], done["got reason 1"], done["is a member"]) > 10, done


@seeds(slow=[815], soak=range(1_000, 1_030))
def test_tenants_stay_apart_among_the_other_features(seed):
    report = run(seed, plan=mix(seed, [*features_of(seed), "tenants"]))
    assert not report.violations, report


@pytest.mark.plain_source
@pytest.mark.parametrize(
    ("mistake", "words"),
    [
        (MISTAKES["only the first name in an id counts"], "got a message across tenants"),
        (MISSES_SUBSCRIBERS, "is a member across tenants"),
    ],
)
def test_a_planted_mistake_is_found(monkeypatch, mistake, words):
    mistake.plant(monkeypatch)
    assert first_catch(words, replace(TINY_PLAN, tenants=True)) == {"I-98"}


class WithTenants(GatewayCore):
    def separate_tenants(self, tenants):
        super().separate_tenants(Tenants(":"))


@pytest.mark.plain_source
def test_a_run_within_one_tenant_has_the_same_frames_as_without_tenants():
    """The fingerprint covers each byte on the bus, and so each log entry and its rows."""
    assert run(0, Cores(gateway=WithTenants), TINY_PLAN) == run(0, Cores(), TINY_PLAN)
