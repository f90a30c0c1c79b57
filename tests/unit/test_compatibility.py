"""docs/reference/compatibility.md is right: the tests that it relies on exist, and the HTTP API
serves exactly the calls that it should."""

from __future__ import annotations

import ast
import re
import tomllib
from collections.abc import Iterator
from pathlib import Path

import pytest
from helpers.cores.http_rig import HttpRig
from helpers.repository import ROOT, TESTS

DOCUMENT = (ROOT / "docs/reference/compatibility.md").read_text()
CALL = re.compile(r"`(GET|POST) (/[^`]*)`")
SHOWN_BY: dict[str, list[str]] = tomllib.loads((TESTS / "compatibility.toml").read_text())
UNLISTED = {"/docs", "/docs/openapi.json"}
"""The calls that serve the OpenAPI document. The document does not list them."""
FEATURES = 60


def rows_below(heading: str) -> list[list[str]]:
    """Return the cells of all tables below a heading, without their heads."""
    part = DOCUMENT.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    tables = re.findall(r"^\|.*\n\|[-|]+\n((?:\|.*\n)+)", part, re.MULTILINE)
    lines = [line for table in tables for line in table.splitlines()]
    return [[cell.strip() for cell in line.strip("|").split("|")] for line in lines]


CALLS = rows_below("HTTP calls")
STATES = {row[0].replace("`", ""): row[1] for row in CALLS} | {
    row[1]: row[2] for row in rows_below("Features")
}
"""The state of each call or feature in the tables, for example "yes" or "not built"."""


def named_tests() -> list[tuple[str, str]]:
    """Return (file, name without `test_`) of each test that tests/compatibility.toml names."""
    pairs = [name.split("::") for names in SHOWN_BY.values() for name in names]
    return [(path, name) for path, name in pairs]


def names_in(path: Path) -> set[str]:
    """Return the names of the tests and test classes in a module, without `test_`."""
    names = set()
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.FunctionDef | ast.ClassDef):
            names.add(node.name)
        elif isinstance(node, ast.Assign):
            names |= {target.id for target in node.targets if isinstance(target, ast.Name)}
    return {name.removeprefix("test_") for name in names if name.lower().startswith("test")}


@pytest.mark.parametrize("path", sorted({path for path, _ in named_tests()}))
def test_every_test_that_is_named_exists(path: str) -> None:
    named = {name for place, name in named_tests() if place == path}
    assert named - names_in(TESTS / path) == set()


def test_each_row_that_claims_something_names_its_tests_and_no_other_row_does() -> None:
    assert set(STATES.values()) <= {"yes", "not yet", "not built", "neither"}
    claimed = {row for row, state in STATES.items() if state in ("yes", "not built")}
    assert set(SHOWN_BY) == claimed
    assert all(SHOWN_BY.values())


def test_every_feature_has_a_row() -> None:
    assert [row[0] for row in rows_below("Features")] == [str(n) for n in range(1, FEATURES + 1)]


@pytest.fixture(scope="module")
def served() -> Iterator[set[tuple[str, str]]]:
    """The calls in the OpenAPI document, as (method, path)."""
    with HttpRig() as rig:
        paths = rig.document["paths"].items()
        yield {(method.upper(), path) for path, methods in paths for method in methods}


def test_the_calls_are_served_that_the_document_says(served: set[tuple[str, str]]) -> None:
    states = {call: row[1] for row in CALLS for call in CALL.findall(row[0])}
    claimed = {call for call, state in states.items() if state == "yes" and call[1] not in UNLISTED}
    assert claimed - served == set()
    assert {call for call in served if states.get(call, "yes") != "yes"} == set()
