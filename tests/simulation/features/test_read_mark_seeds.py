"""The simulated cluster, in which sessions send read marks. The seeds of `--edits` do so too."""

from dataclasses import replace
from random import Random

import pytest

from zmqim.chat.encoding import encode
from zmqim.chat.features.partition.model import Done
from zmqim.gateway.core import GatewayCore
from zmqim.gateway.marks.gatherer import MarkGatherer
from zmqim.gateway.marks.listeners import ReadListeners
from zmqim.gateway.requests.requests import DONE
from zmqim.sim.cluster.faults import CALM, draw_small
from zmqim.sim.cluster.nodes import Cores
from zmqim.sim.run import run
from zmqim.sim.world import SECOND

pytestmark = [pytest.mark.promise("P11"), pytest.mark.slow]


def violations(gateway=GatewayCore, faults=()):
    plan = replace(draw_small(Random(0)), faults=faults, weather=CALM, safety_us=6 * SECOND)
    plan = replace(plan, gateways=2, routers=1, storages=3, replicas=3, readers=False)
    plan = replace(plan, markers=2, fault_pause_ms=(1_000, 2_000))
    return run(0, Cores(gateway=gateway), plan).violations


def test_marks_outlast_dying_processes():
    assert not violations(faults=("kill_storage", "kill_gateway", "kill_router"))


class _TrustsTheClient(MarkGatherer):
    def _send_gathered(self, now, _):
        self._unstored += self._unchecked
        self._unchecked = []
        super()._send_gathered(now, None)


class _AnswersBeforeTheCommit(MarkGatherer):
    def _store(self, now, _):
        self._stored(now, self._unstored, DONE, encode(Done()))
        self._unstored = []


class _TellsEachMark(ReadListeners):
    def takes_other(self, session, channel, sequence, written):
        return True


@pytest.mark.plain_source
@pytest.mark.parametrize("mistake", [_TrustsTheClient, _AnswersBeforeTheCommit, _TellsEachMark])
def test_a_planted_mistake_is_noticed(mistake):
    class Gateway(GatewayCore):
        def __init__(self, *arguments, **more):
            super().__init__(*arguments, **more)
            part = self._marks if issubclass(mistake, MarkGatherer) else self._marks._listeners
            part.__class__ = mistake

    assert {one.split()[0] for one in violations(Gateway)} == {"I-75"}
