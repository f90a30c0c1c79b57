"""Each supported Python accepts the same ids."""

import subprocess
import sys
from pathlib import Path

import pytest

import zmqim

COUNT = """
from zmqim.base.formats.printable import is_printable
print(sum(is_printable(chr(code)) for code in range(0x110000)))
"""
UID = """
import sys, zlib
sys.modules["zlib_ng.zlib_ng"] = zlib  # The system's Python has no libraries.
from zmqim.chat.channels import is_valid_uid
print(is_valid_uid("ann\\U0001fae8"), is_valid_uid("ann\\U0001fae8\\n"))
"""
PYTHONS = [one for one in (sys.executable, "/usr/bin/python3") if Path(one).exists()]


def printed(python, program):
    if subprocess.call([python, "-c", "import tomllib"], stderr=subprocess.DEVNULL):
        pytest.skip("this Python is older than 3.11")
    root = Path(zmqim.__file__).parent.parent
    return subprocess.check_output([python, "-B", "-c", program], cwd=root, text=True).split()


@pytest.mark.parametrize("python", PYTHONS)
def test_each_python_finds_the_printable_characters_of_unicode_17(python):
    assert printed(python, COUNT) == ["159613"]


@pytest.mark.parametrize("python", PYTHONS)
def test_each_python_accepts_a_uid_with_an_emoji_of_unicode_15(python):
    assert printed(python, UID) == ["True", "False"]
