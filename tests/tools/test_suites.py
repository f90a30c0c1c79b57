"""The lists that sort the tests into suites name real tests, and pytest finds these tests."""

from __future__ import annotations

from pathlib import Path

import pytest
from helpers.hooks import suites
from helpers.hooks.measuring import MEASURED
from helpers.repository import ROOT


def exists(place: str) -> bool:
    path, _, function = place.partition("::")
    file = ROOT / path
    return file.exists() and (not function or f"def {function}" in file.read_text())


def test_each_listed_place_exists() -> None:
    places = suites.QUICK + suites.NOT_QUICK + suites.USING_COMPILED + MEASURED
    places += suites.WITH_SERVERS + suites.WITH_PLAIN_SERVERS + suites.PURE
    assert [place for place in places if not exists(place)] == []


@pytest.mark.parametrize("suite", suites.PLACES)
def test_pytest_enters_each_folder_on_the_way_to_the_tests_of_a_suite(suite: str) -> None:
    files = [str(file.relative_to(ROOT)) for file in ROOT.glob("tests/*/*/test_*.py")]
    wanted = [Path(file) for file in files if file.startswith(suites.PLACES[suite])]
    paths = {str(path) for file in wanted for path in (file, *file.parents[:-1])}
    assert paths
    assert [path for path in paths if not suites.may_have(suite, path)] == []
    assert not suites.may_have(suite, "tests/processes/hosts/test_pods.py")


def test_a_file_with_the_marker_compiled_is_collected_wherever_it_is() -> None:
    path = Path("tests/processes/chaos/test_chaos.py")
    assert all(suites.may_have("compiled", str(one)) for one in (path, *path.parents))
