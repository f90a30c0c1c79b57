"""The whole cluster in virtual time. Each seed has its own mix of features and faults.

To repeat a failure: ``python -m tools.simulator --seeds 1 --first SEED``.
"""

from __future__ import annotations

import os
import random
import subprocess
import sys
from dataclasses import replace
from itertools import combinations
from math import comb

import pytest
from helpers.cores.seeds import SMALL_PLAN, seeds
from helpers.repository import ROOT

from tools.simulator.mix import APART, FEATURES, features_of, mix
from tools.simulator.plan import ALL_FAULTS, Plan
from tools.simulator.run import run
from tools.simulator.world import MS, SECOND

QUICK_SEEDS = (815, 920)
SLOW_SEEDS = (
    16,
    34,
    176,
    341,
    407,
    458,
    468,
    473,
    535,
    574,
    686,
    747,
    763,
    788,
    812,
    838,
    925,
    938,
    991,
)
"""Cheap seeds that have each feature and each fault among them. A plan does not depend on the
product, so only a change of the mix calls for other seeds."""


@pytest.mark.promise("P1")
@pytest.mark.promise("P2")
@pytest.mark.promise("P3")
@pytest.mark.promise("P4")
@pytest.mark.promise("P5")
@pytest.mark.promise("P6")
@pytest.mark.promise("P7")
@pytest.mark.promise("P8")
@pytest.mark.promise("P9")
@pytest.mark.promise("P11")
@pytest.mark.promise("P12")
@pytest.mark.promise("P13")
@pytest.mark.promise("P14")
@pytest.mark.promise("P15")
@pytest.mark.promise("P22")
@pytest.mark.promise("P29")
@pytest.mark.promise("P30")
@pytest.mark.promise("P32")
@pytest.mark.promise("P37")
@seeds(quick=QUICK_SEEDS, slow=SLOW_SEEDS)
def test_the_promises_hold_whatever_the_seed_does(seed: int, monkeypatch) -> None:
    with monkeypatch.context() as patch:
        # With random bytes of the system, nobody could repeat a failure.
        for module, name in ((os, "urandom"), (random, "_urandom")):
            patch.setattr(module, name, lambda _: pytest.fail("These bytes ignore the seed."))
        report = run(seed)
    again = f"python -m tools.simulator --seeds 1 --first {seed}"
    assert not report.violations, f"{report}\nagain: {again}"
    # A run in which nothing happens would keep every promise.
    plan = mix(seed)
    assert min(report.acknowledged, report.pushed) > 10
    assert report.observations or not plan.readers
    assert sure_faults(plan) <= dict(report.faults).keys()


def sure_faults(plan: Plan) -> set[str]:
    """Return the faults that strike even if each pause is as long as it can be."""
    return set(plan.faults[: plan.safety_us // (plan.fault_pause_ms[1] * MS)])


def test_the_fixed_seeds_have_each_feature_and_each_fault() -> None:
    """The feature `large` takes hours, and `many_hosts` a minute. `test_large_clusters.py`
    runs such clusters, and `test_tenant_seeds.py` adds `tenants` to a seed."""
    plans = [mix(seed) for seed in (*QUICK_SEEDS, *SLOW_SEEDS)]
    plans.append(mix(QUICK_SEEDS[0], ["tenants"]))
    cheap = FEATURES.keys() - {"large", "many_hosts"}
    assert {name for plan in plans for name in plan.features} == cheap
    assert {fault for plan in plans for fault in sure_faults(plan)} == set(ALL_FAULTS)
    for values in (plans, [plan.weather for plan in plans], [plan.manners for plan in plans]):
        used = {name for one in values for name, value in vars(one).items() if value}
        assert used == vars(values[0]).keys()
    assert {plan.replicas for plan in plans} == {1, 2, 3, 5}


def test_most_pairs_of_features_meet_within_300_seeds() -> None:
    met = {frozenset(pair) for seed in range(300) for pair in combinations(features_of(seed), 2)}
    apart = {frozenset((name, other)) for name, others, _ in APART for other in others}
    assert set().union(*apart) <= FEATURES.keys()
    assert not met & apart
    assert len(met) > 0.7 * comb(len(FEATURES), 2)


def test_no_plan_repeats_frames_whose_copies_can_be_refused() -> None:
    """A refusal of the only try is final, because the real bus delivers a frame at most once."""
    repeating = [plan for plan in map(mix, range(300)) if plan.weather.duplicate]
    assert repeating
    assert not [plan for plan in repeating if plan.weather.refuse or "disk_full" in plan.faults]


def test_a_seed_keeps_the_rest_of_its_plan_without_a_feature() -> None:
    without = mix(7, ["moves", "deletes"])
    whole = mix(7, ["moves", "refusals", "deletes"])
    assert replace(whole, weather=without.weather, features=without.features) == without


@pytest.mark.slow
def test_the_same_seed_is_the_same_run_and_changes_the_cluster() -> None:
    plan = replace(SMALL_PLAN, changes=3, faults=("reset",), safety_us=5 * SECOND)
    first = run(3, plan=plan)
    assert run(3, plan=plan) == first
    assert first.changes


@pytest.mark.slow
def test_a_seed_has_the_same_fingerprint_in_each_process() -> None:
    """No order may depend on a set or on `hash`, and no byte on the system's random numbers. In
    seed 3, HTTP handlers make request ids."""
    chosen = (3, *QUICK_SEEDS)
    script = f"from tools.simulator.run import run; print(*(run(n).fingerprint for n in {chosen}))"
    printed = [
        subprocess.run(
            [sys.executable, "-c", script],
            env={**os.environ, "PYTHONHASHSEED": hash_seed},
            cwd=ROOT,
            capture_output=True,
            text=True,
            check=True,
        ).stdout
        for hash_seed in ("1", "2")
    ]
    assert printed[0] == printed[1]
    assert len(set(printed[0].split())) == len(chosen)
