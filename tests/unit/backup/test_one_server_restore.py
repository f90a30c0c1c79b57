"""`deploy/one-server restore` passes the old data and its options to `zmqim backup restore`."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest
from helpers.repository import ROOT

FUNCTIONS = (ROOT / "deploy/one-server").read_text().partition("\ntarget=compose\n")[0]
STAND_INS = """
for name in prepare systemctl compose_tool systemd_tool compose_render systemd_render \\
    compose_start systemd_start sh; do eval "$name() { :; }"; done
docker() { echo "$*"; }
runuser() { echo "$*"; }
backups=. asides=$PWD/old- topology=a.backup.json
run_restore "$@"
"""


def restore(folder: Path, target: str, *words: str) -> subprocess.CompletedProcess[str]:
    (folder / "a.backup.json").touch()
    script = f"{FUNCTIONS}\ntarget={target} owner={os.getuid()}{STAND_INS}"
    command = ["sh", "-c", script, str(folder / "one-server"), *words]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("target", ["compose", "systemd"])
def test_the_restore_gets_the_options_and_all_old_folders(tmp_path: Path, target: str) -> None:
    (earlier := tmp_path / "old-1234").mkdir()
    done = restore(tmp_path, target, "--bring-back", "bob", "--name", "a", "--birth=3fa9")
    assert done.returncode == 0, done.stderr
    (line,) = [one for one in done.stdout.splitlines() if "backup restore" in one]
    assert "--bring-back=bob --name a --birth 3fa9" in line
    assert line.count(f"--try-old-data {tmp_path}/old-") == 2
    assert (f"-v {earlier}:{earlier} " in line) == (target == "compose")


@pytest.mark.parametrize("words", ["a a", "--birth", "--json", "--as-it-was --bring-back bob"])
def test_wrong_options_stop_nothing(tmp_path: Path, words: str) -> None:
    done = restore(tmp_path, "compose", *words.split())
    assert (done.returncode, done.stdout) == (2, "")
