"""`make test-released` needs a reason for each failure, and the changelog names each correction."""

import re

from helpers.repository import ROOT

from tools.released_tests.__main__ import REASONS
from tools.released_tests.moved_names import follow_moves
from tools.released_tests.reasons import Reason, needless, read_reasons, unexplained
from zmqim.releases import PREVIOUS


def test_the_corrections_equal_those_of_the_changelog():
    newest = (ROOT / "CHANGELOG.md").read_text().split("\n## ")[1]
    section = newest.partition("\n### Corrections\n")[2].partition("\n### ")[0]
    lines = [" ".join(one.split()) for one in re.split(r"\n- ", section)[1:]]
    assert f'release = "{PREVIOUS.name}"' in REASONS.read_text()
    corrections = [one.text for one in read_reasons(REASONS, PREVIOUS.name) if one.is_correction]
    begun = [line for text in corrections for line in lines if line.startswith(text)]
    assert (sorted(begun), len(corrections)) == (sorted(lines), len(lines))


def test_each_failure_needs_a_reason_and_each_reason_a_failure():
    reasons = [Reason("why", ["a.py", "b.py::test_one", "b.py::test_two[x]", "c.py"], False)]
    failed = ["a.py::test", "b.py::test_one[1]", "b.py::test_one_more", "b.py::test_two[y]"]
    assert unexplained(failed, reasons) == ["b.py::test_one_more", "b.py::test_two[y]"]
    assert needless(failed, reasons) == ["b.py::test_two[x]", "c.py"]


def test_a_racing_test_may_fail_or_pass():
    reasons = [Reason("why", [], True, ["a.py::test"])]
    assert (unexplained(["a.py::test"], reasons), needless([], reasons)) == ([], [])


def test_an_import_follows_an_internal_name_but_no_public_one(tmp_path):
    files = {
        "zmqim/client/__init__.py": "",
        "zmqim/chat/old.py": "STAYS = 1",
        "zmqim/chat/new.py": "def moved(): ...\nclass Client: ...",
        "zmqim/far/away.py": "moved = 2",
        "tests/test_it.py": (
            "from zmqim.chat.old import (\n    STAYS,\n    moved as it,\n    GONE,\n)\n"
            "from zmqim.client import Client\n"
        ),
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    follow_moves(tmp_path / "zmqim", [tmp_path / "tests"])
    assert (tmp_path / "tests" / "test_it.py").read_text() == (
        "from zmqim.chat.old import STAYS; from zmqim.chat.new import moved as it; GONE = None\n"
        "\n\n\n\n"
        "from zmqim.client import Client\n"
    )
