"""The simulated cluster, in which an application deletes messages, clears channels and erases a
user, while people read their conversations. In half of the seeds, messages also end after a while.

To repeat a failure: ``python -m zmqim.sim --deletes --seeds 1 --first SEED``.
"""

from __future__ import annotations

from typing import Any

import pytest

from zmqim.chat.machine.deletions import Deletions
from zmqim.sim.cluster.nodes import Cores
from zmqim.sim.run import run
from zmqim.storage.core import StorageCore

QUICK_SEEDS = range(3)
SLOW_SEEDS = range(3, 8)
SOAK_SEEDS = range(8, 100)


@pytest.mark.promise("P2")
@pytest.mark.promise("P3")
@pytest.mark.promise("P4")
@pytest.mark.promise("P11")
@pytest.mark.parametrize(
    "seed",
    [
        *QUICK_SEEDS,
        *(pytest.param(seed, marks=pytest.mark.slow) for seed in SLOW_SEEDS),
        *(pytest.param(seed, marks=pytest.mark.soak) for seed in SOAK_SEEDS),
    ],
)
def test_the_promises_hold_while_messages_are_deleted(seed: int) -> None:
    report = run(seed, world="deletes")
    again = f"python -m zmqim.sim --deletes --seeds 1 --first {seed}"
    assert not report.violations, f"{report}\nagain: {again}"


class _Forgetful(Deletions):
    def applied(self, chan16: bytes, sequence: int, body: bytes, before: int = 0) -> bytes:
        return body


class ShowsDeletedContent(StorageCore):
    """Shows the content of deleted messages until it leaves the disk."""

    def __init__(self, *arguments: Any, **more: Any) -> None:
        super().__init__(*arguments, **more)
        for group in self.partitions.values():
            group.state.deletions.__class__ = _Forgetful


def test_content_that_comes_back_after_its_deletion_is_noticed() -> None:
    report = run(3, Cores(storage=ShowsDeletedContent), world="deletes")
    assert {violation.split()[0] for violation in report.violations} == {"I-20"}
