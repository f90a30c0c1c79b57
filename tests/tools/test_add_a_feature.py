"""Follows the page "Add a feature" in a copy of the source, and runs the tests that it names."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from shutil import copy, copytree, ignore_patterns

import pytest
from helpers.repository import ROOT

PAGE = (ROOT / "docs/internals/add-a-feature.md").read_text()
STEPS = re.findall(r"(Create|Add to) `(\S+)`:\n\n```\w+\n(.*?)```", PAGE, re.DOTALL)


def follow_page(root):
    for verb, name, block in STEPS:
        path = root / name
        if verb == "Create":
            path.parent.mkdir(exist_ok=True)
            path.write_text(block)
            continue
        for hunk in block.split("\n\n"):
            lines = hunk.splitlines()
            old = "\n".join(line[1:] for line in lines if line[0] != "+")
            new = "\n".join(line[1:] for line in lines if line[0] != "-")
            assert path.read_text().count(old) == 1, (name, old)
            path.write_text(path.read_text().replace(old, new))


def test_the_feature_takes_eight_source_files_and_none_of_the_servers_machinery():
    packages = [name.split("/")[1] for _, name, _ in STEPS if name.startswith("zmqim/")]
    assert len(packages) <= 8
    assert set(packages) == {"chat", "gateway", "http_api"}


@pytest.mark.slow
def test_the_feature_of_the_page_works(tmp_path):
    for folder in ("zmqim", "tests", "tools"):
        copytree(ROOT / folder, tmp_path / folder, ignore=ignore_patterns("node_modules"))
    copy(ROOT / "setup.cfg", tmp_path)
    follow_page(tmp_path)
    tests = re.findall(r"tests/\S+", re.search(r"```sh(.*?)```", PAGE, re.DOTALL)[1])
    done = subprocess.run(
        [sys.executable, "-m", "pytest", *tests],
        cwd=tmp_path,
        env=os.environ | {"PYTHONPATH": str(tmp_path)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
