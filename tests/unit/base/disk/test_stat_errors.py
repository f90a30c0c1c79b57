"""A path that cannot be read is not missing, on any version of Python."""

import subprocess
import sys

import pytest

from zmqim.base.disk.stat_errors import raise_stat_errors

METHODS = ("exists", "is_dir", "is_file")


def test_each_method_tells_files_folders_and_missing_paths_apart(tmp_path):
    raise_stat_errors()
    (tmp_path / "file").touch()
    (tmp_path / "loop").symlink_to("loop")

    def answers(name):
        return [getattr(tmp_path / name, method)() for method in METHODS]

    assert answers(".") == [True, True, False]
    assert answers("file") == [True, False, True]
    for name in ("missing", "file/below", "loop", "null\0"):
        assert answers(name) == [False, False, False]
    assert (tmp_path / "loop").exists(follow_symlinks=False)


@pytest.mark.parametrize("method", METHODS)
def test_any_other_error_is_raised(tmp_path, method):
    raise_stat_errors()
    with pytest.raises(OSError, match="too long"):
        getattr(tmp_path / ("x" * 300), method)()


@pytest.mark.slow
@pytest.mark.parametrize(
    "module", ["zmqim.cli", "zmqim.node.main", "zmqim.ops.backup.nightly.main"]
)
def test_each_program_with_data_asks_for_the_errors_first(module):
    program = f"""
import inspect, sys, {module} as program
program.raise_stat_errors = lambda: sys.exit(42)
program.main(*[[]] * len(inspect.signature(program.main).parameters))
"""
    assert subprocess.run([sys.executable, "-c", program], check=False).returncode == 42
