"""Reads tests/released.toml, which says why a test of the last release may fail today."""

from __future__ import annotations

import tomllib
from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple


class Reason(NamedTuple):
    """Why some tests fail."""

    text: str
    tests: list[str]
    """Each entry names a file, a test, or a test with its parameters."""
    is_correction: bool
    racing: Collection[str] = ()
    """Tests that fail for this reason only with some timings."""


def read_reasons(path: Path, release: str) -> list[Reason]:
    """Return the reasons in a file, or none if the file is about another release."""
    content = tomllib.loads(path.read_text())
    if content["release"] != release:
        return []
    return [
        *[Reason(one["reason"], one["tests"], False) for one in content.get("internal", [])],
        *[
            Reason(one["changelog"], one["tests"], True, one.get("racing", ()))
            for one in content.get("correction", [])
        ],
    ]


def unexplained(failed: Collection[str], reasons: list[Reason]) -> list[str]:
    """Return the failed tests that no reason names."""
    entries = [entry for reason in reasons for entry in (*reason.tests, *reason.racing)]
    return sorted(test for test in failed if not any(_names(entry, test) for entry in entries))


def needless(failed: Collection[str], reasons: list[Reason]) -> list[str]:
    """Return the entries that name no failed test. Such an entry could hide a later break."""
    entries = [entry for reason in reasons for entry in reason.tests]
    return [entry for entry in entries if not any(_names(entry, test) for test in failed)]


def _names(entry: str, test: str) -> bool:
    return test == entry or test.startswith((f"{entry}[", f"{entry}::"))
