"""Code for running processes of an earlier release names this release, and goes with it."""

import re

import pytest
from helpers.repository import ROOT

from zmqim.releases import PREVIOUS

MARK = re.compile(r"Fallback for (\d+\.\d+)")
EARLIER_PROCESS = re.compile(
    r"(?i:storage|gateway|router|supervisor|leader|indexer|command|process)(?:s|es)?"
    r" (?:of|runs?|that runs?)"
    r" (?:an earlier version|earlier (?:versions|builds)|(?:version )?0\.\d)"
)
SOURCES = [path for path in (ROOT / "zmqim").rglob("*") if path.suffix in (".py", ".js")]


def faults_in(line):
    """Return the reason why a line of the source must change, or an empty string."""
    if mark := MARK.search(line):
        return "" if mark[1] == PREVIOUS.name else f"delete this fallback for {mark[1]}"
    if EARLIER_PROCESS.search(line):
        return f'begin the comment with "Fallback for {PREVIOUS.name}:"'
    return ""


def test_each_fallback_is_marked_and_none_has_expired():
    found = [
        f"{path.relative_to(ROOT)}:{number}: {fault}"
        for path in SOURCES
        for number, line in enumerate(path.read_text().splitlines(), 1)
        if (fault := faults_in(line))
    ]
    assert found == []


@pytest.mark.parametrize(
    "line",
    [
        "# Fallback for 0.3: its storages send no code.",
        "# A gateway of 0.3 sends no code.",
    ],
)
def test_an_expired_or_unmarked_fallback_is_found(line):
    assert faults_in(line)
