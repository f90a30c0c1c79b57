"""The commands work, or say what is wrong, with the variables and paths of other machines."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path


def run(*words: str | Path, **variables: str) -> subprocess.CompletedProcess[bytes]:
    """Run a command in a new Python, which reads `variables` when it starts."""
    return subprocess.run(
        [sys.executable, "-P", "-m", "zmqim.cli", *words],
        env={**os.environ, **variables},
        capture_output=True,
        check=False,
        timeout=60,
    )


def test_a_command_works_with_pythonoptimize() -> None:
    ended = run("send", "--help", PYTHONOPTIMIZE="2")
    assert (ended.returncode, b"zmqim send --as UID" in ended.stdout) == (0, True)


def test_a_locale_with_only_ascii_does_not_destroy_chinese_words() -> None:
    ended = run("张三", LC_ALL="POSIX", PYTHONUTF8="0")
    assert "There is no command '张三'".encode() in ended.stderr
