"""Hosts whose topologies differ fail `zmqim status --check`."""

from dataclasses import replace

import pytest

from zmqim.node.changes.board import Entry, HostReport, View
from zmqim.node.status.topology_problems import topology_problems
from zmqim.topology import read_learned, shipped


def problems(ours, theirs):
    taken = replace(read_learned(shipped("two-hosts.toml").read_text()), defaults=ours)
    report = HostReport("right", taken.version, "", defaults=theirs)
    return topology_problems(taken, "left", {}, View({"right": Entry(report, 1, {})}, frozenset()))


@pytest.mark.parametrize("defaults", ["", "0.7"])
def test_equal_defaults_are_no_problem(defaults):
    assert problems(defaults, defaults) == []


def test_a_host_that_started_with_other_defaults_is_named():
    (problem,) = problems("0.7", "")
    assert problem.startswith('Host right has no defaults, but this host has defaults = "0.7"')
    assert len(problems("", "0.7")) == 1
