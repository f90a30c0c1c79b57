"""Each make target of a release still exists, and `make bench` keeps its results."""

import json
import re

import pytest
from helpers.repository import ROOT

from tools.bench import loads

RELEASED_TARGETS = """
    help docs setup compiled wheel test-compiled test-plain up format lint lint-client test test-all
    sim processes check coverage bench apps compare side-by-side scale growth soak chaos pins clean
"""


def test_no_target_of_a_release_is_lost():
    present = re.findall(r"(?m)^([a-z-]+):", (ROOT / "Makefile").read_text())
    assert set(RELEASED_TARGETS.split()) - set(present) == set()


@pytest.mark.slow
def test_bench_measures_a_new_cluster_and_keeps_the_result(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(loads, "RESULTS", tmp_path)
    assert loads.main({"WORD": ["--connections=2", "--seconds=1", "--warmup=0"]}) == 0
    (file,) = tmp_path.iterdir()
    assert file.read_text() == capsys.readouterr().out
    assert {"commit", "at", "shape"} <= set(json.loads(file.read_text()))
