"""Seeds of the simulated cluster as tests."""

from __future__ import annotations

from collections.abc import Iterable

import pytest

from zmqim.sim.run import run


def seeds(
    quick: Iterable[int] = (), slow: Iterable[int] = (), soak: Iterable[int] = ()
) -> pytest.MarkDecorator:
    """Run a test with each `seed`. CI runs the quick seeds on the plain source, and the slow seeds
    on the compiled packages, where they take a third less time. `make soak` runs the others."""
    return pytest.mark.parametrize(
        "seed",
        [
            *quick,
            *(pytest.param(seed, marks=[pytest.mark.slow, pytest.mark.compiled]) for seed in slow),
            *(pytest.param(seed, marks=pytest.mark.soak) for seed in soak),
        ],
    )


def assert_promises_hold(world: str, seed: int) -> None:
    """Run a seed of one kind of run. If it fails, name the command that repeats it."""
    report = run(seed, world=world)
    again = f"python -m zmqim.sim --{world} --seeds 1 --first {seed}"
    assert not report.violations, f"{report}\nagain: {again}"
