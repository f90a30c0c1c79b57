"""The cipher in C reads the bytes of clients, so it is fuzzed under ASan and UBSan."""

import os
import platform
import subprocess
import sys
import sysconfig

import pytest
from helpers.machine import cipher_fuzzer
from helpers.repository import ROOT

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(platform.machine() != "x86_64", reason="the cipher in C needs x86-64"),
]

SOURCE = (ROOT / "zmqim/wkproto/native_cipher.c").read_text()
OPTIONS = ("-O1", "-shared", "-fPIC", "-fsanitize=address,undefined", "-fno-sanitize-recover=all")
ROUNDS = 20_000


def fuzzed(source, folder):
    (folder / "cipher.c").write_text(source)
    headers = "-I" + sysconfig.get_path("include")
    command = ["gcc", *OPTIONS, headers, "cipher.c", "-o", "native_cipher.so", "-lm"]
    subprocess.run(command, cwd=folder, check=True)
    library = subprocess.check_output(["gcc", "-print-file-name=libasan.so"], text=True).strip()
    # Python's own allocator would hide the end of each object from the sanitizer.
    settings = {"LD_PRELOAD": library, "PYTHONMALLOC": "malloc", "ASAN_OPTIONS": "detect_leaks=0"}
    return subprocess.run(
        [sys.executable, "-P", cipher_fuzzer.__file__, folder, str(ROUNDS)],
        env=os.environ | settings,
        capture_output=True,
        text=True,
        check=False,
    )


def test_random_input_causes_no_wrong_access_and_no_wrong_result(tmp_path):
    done = fuzzed(SOURCE, tmp_path)
    assert (done.returncode, done.stderr) == (0, "")


def test_the_sanitizer_finds_a_table_that_is_too_short(tmp_path):
    done = fuzzed(SOURCE.replace("value_of_letter[256]", "value_of_letter[128]"), tmp_path)
    assert "out of bounds" in done.stderr
