"""The copy of the modules that a process has not imported yet."""

from __future__ import annotations

import shutil
import signal
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
import structlog
from structlog.testing import capture_logs

from zmqim.limits import DISK_FREE_MIN_BYTES
from zmqim.node.build_copy import CopyFinder, same_build

NAME = "zmqim.part.late"


@pytest.fixture
def module(tmp_path: Path) -> Path:
    """The file of an installed module."""
    file = tmp_path / "installed" / "zmqim" / "part" / "late.py"
    file.parent.mkdir(parents=True)
    file.write_text("BUILD = 1\n")
    return file


@pytest.fixture
def finder(module: Path, tmp_path: Path) -> CopyFinder:
    finder = CopyFinder(module.parents[2], tmp_path / "copy")
    finder.make_copy()
    return finder


def found_file(finder: CopyFinder) -> Path:
    spec = finder.find_spec(NAME, None)
    assert spec is not None
    return Path(str(spec.origin))


def test_an_unchanged_module_comes_from_the_installed_file(
    finder: CopyFinder, module: Path
) -> None:
    module.with_suffix(".so").write_bytes(b"A compiled build would come before the source.")
    assert found_file(finder) == module


def test_a_changed_module_comes_from_the_copy(finder: CopyFinder, module: Path) -> None:
    module.write_text("BUILD = 2\n")
    assert found_file(finder).read_text() == "BUILD = 1\n"


def test_a_removed_module_comes_from_the_copy(finder: CopyFinder, module: Path) -> None:
    shutil.rmtree(module.parents[1])
    assert found_file(finder).read_text() == "BUILD = 1\n"


@pytest.mark.parametrize("name", ["json", "zmqim_plugin", "zmqim.part", "zmqim.other.late"])
def test_other_modules_are_left_to_python(finder: CopyFinder, name: str) -> None:
    assert finder.find_spec(name, None) is None


def test_a_new_copy_replaces_the_copy_of_a_killed_process(finder: CopyFinder, module: Path) -> None:
    module.rename(module.with_name("moved.py"))
    finder.make_copy()
    assert finder.find_spec(NAME, None) is None


def test_a_nearly_full_disk_gets_no_copy(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=DISK_FREE_MIN_BYTES))
    finders = list(sys.meta_path)
    with capture_logs() as lines, same_build(tmp_path / "copy", structlog.get_logger()):
        assert list(tmp_path.iterdir()) == []
        assert sys.meta_path == finders
    assert [line["reason"] for line in lines] == ["the disk is nearly full"]


def test_ctrl_c_during_the_copying_leaves_no_copy(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(shutil, "copyfile", lambda *_: signal.raise_signal(signal.SIGINT))
    with pytest.raises(KeyboardInterrupt), same_build(tmp_path / "copy", structlog.get_logger()):
        pytest.fail("the block must not run")
    assert list(tmp_path.iterdir()) == []
