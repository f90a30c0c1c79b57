"""Hosts whose topologies differ fail `zmqim status --check`."""

from dataclasses import replace

import pytest

from zmqim.node.changes.board import Entry, HostReport, View
from zmqim.node.changes.rollout import Rollout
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


@pytest.mark.parametrize(
    ("before", "after", "differs"),
    [
        ("", "[retention]\ndays = 3\n", True),
        ("check_tokens = false\n", "", True),
        ("# A comment\n", "", False),
        ('metrics = "10.0.0.2:5300"\n', '[backup]\nfolder = "/srv/backups"\n', False),
    ],
)
def test_a_host_that_started_with_another_file_is_named(before, after, differs):
    text = shipped("two-hosts.toml").read_text()
    report = Rollout(read_learned(before + text + after), "right").report(0)
    board = View({"right": Entry(report, 1, {})}, frozenset())
    found = topology_problems(read_learned(text), "left", {}, board)
    assert [one.startswith("Host right has started with other") for one in found] == [
        True
    ] * differs
