"""`tools.bench.growth` prints figures with their targets, and explains wrong arguments."""

from __future__ import annotations

import json
import subprocess
import sys

import pytest

from tools.bench.growth.__main__ import main


@pytest.mark.parametrize(
    ("word", "sentence"),
    [
        ("nothing", "There is no row 'nothing'"),
        ("--scale=0", "--scale must be a number above 0"),
        ("--build=nowhere", "--build: there is no file"),
        ("--fast", "An argument is unknown"),
    ],
)
def test_a_wrong_argument_is_explained(word, sentence, monkeypatch, capsys):
    monkeypatch.setattr(sys, "argv", ["growth", word])
    assert main() == 2
    assert sentence in capsys.readouterr().err


@pytest.mark.slow
def test_a_row_is_measured_on_a_real_cluster():
    words = [sys.executable, "-m", "tools.bench.growth", "waiting", "--scale=0.01", "--json"]
    (figure,) = json.loads(subprocess.run(words, capture_output=True, check=True).stdout)["figures"]
    assert (figure["row"], figure["target"]) == ("waiting", 12)
    assert figure["value"] > 0
