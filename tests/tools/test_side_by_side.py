"""`tools.bench.side_by_side` measures two builds at the same time, and leaves no process behind."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from running_cluster import wait_for

from tools.bench.compare import ROOT
from tools.bench.side_by_side import Round, ratios_of
from zmqim.bench.sampling import pids_of, usages_of

COMMAND = (sys.executable, "-m", "tools.bench.side_by_side", "--one-storage", "--warmup=0")


def report(per_second: float, cores: float) -> dict[str, object]:
    return {"acknowledged_per_s": per_second, "processes": {"storage-1": {"cpu": cores}}}


def run(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*COMMAND, *words], capture_output=True, text=True, check=False)


def test_only_figures_of_the_same_round_are_compared() -> None:
    """The medians of the two builds would give 1,000 ÷ 1,600 messages/s."""
    rounds = [
        Round(report(500, 1.0), report(400, 1.0)),
        Round(report(1_000, 1.0), report(2_000, 1.0)),
        Round(report(3_200, 1.0), report(1_600, 1.0)),
    ]
    assert ratios_of(rounds) == {
        "acknowledged": {"median": 1.25, "lowest": 0.5, "highest": 2.0, "better": 2},
        "processor": {"median": 0.8, "lowest": 0.5, "highest": 2.0, "better": 2},
    }


def test_a_folder_without_a_build_is_refused(tmp_path: Path) -> None:
    done = run(str(tmp_path))
    assert done.returncode == 2
    assert f"there is no file {tmp_path}/zmqim/cli.py" in done.stderr


@pytest.mark.slow
def test_a_build_that_does_not_start_is_reported(tmp_path: Path) -> None:
    (tmp_path / "zmqim").mkdir()
    (tmp_path / "zmqim" / "__init__.py").touch()
    (tmp_path / "zmqim" / "cli.py").write_text("raise SystemExit('this build is broken')")
    done = run(str(tmp_path), "--json")
    assert done.returncode == 1
    assert "this build is broken" in done.stderr
    assert json.loads(done.stdout)["rounds"] == 0


@pytest.mark.slow
def test_both_builds_are_measured() -> None:
    done = run(str(ROOT), "--rounds=1", "--seconds=1")
    assert done.returncode == 0, done.stderr
    assert "this build: " in done.stderr
    assert "other build: " in done.stderr
    assert done.stdout.count(" of 1 rounds") == 2


@pytest.mark.slow
def test_after_ctrl_c_no_process_and_no_folder_is_left(tmp_path: Path) -> None:
    def pids() -> dict[str, int]:
        return {
            f"{data}/{name}": pid
            for data in tmp_path.glob("*/data")
            for name, pid in pids_of(data).items()
        }

    words = [*COMMAND, str(ROOT), "--seconds=600"]
    with subprocess.Popen(words, env=os.environ | {"TMPDIR": str(tmp_path)}) as tool:
        try:
            wait_for(lambda: sum(name.endswith("gateway-1") for name in pids()) == 2, 60, pids)
            running = pids()
        finally:
            tool.send_signal(signal.SIGINT)
        assert tool.wait(60) == 130
    assert not usages_of(running)
    assert not list(tmp_path.iterdir())
