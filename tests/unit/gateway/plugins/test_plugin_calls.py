"""Exceptions of plug-ins in the log of a gateway."""

from __future__ import annotations

import structlog
from structlog.testing import capture_logs

from zmqim.gateway.counters import Counters
from zmqim.gateway.plugin_calls import PluginCalls


class Broken:
    def deliver(self, packets: object) -> None:
        raise ValueError(packets)


def test_a_plugin_that_fails_again_and_again_does_not_fill_the_log() -> None:
    counters = Counters()
    with capture_logs() as records:
        calls = PluginCalls(structlog.get_logger(), counters.count)
        assert not any(calls.run(Broken().deliver, number) for number in range(1_000))
    assert [one["plugin"] for one in records] == [f"{__name__}.Broken"]
    assert counters.read()["plugin_faults"] == 1_000
