"""Run the last release's own tests against today's source.

These are the tests of HTTP calls, sockets, webhooks, notifications, commands, backups, imports,
pages and both SDKs. Each test that fails needs a reason in tests/released.toml. Exit code 1 says
that a reason is missing or needless.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Final

from tools.released_tests import failures, folders
from tools.released_tests.folders import ROOT
from tools.released_tests.reasons import needless, read_reasons, unexplained
from zmqim.releases import PREVIOUS

sys.path.insert(0, str(ROOT / "tests"))
from helpers.real.two_builds import RELEASES

PLACES: Final = (
    "tests/clients",
    "tests/pages",
    "tests/processes/backup",
    "tests/processes/commands",
    "tests/processes/files",
    "tests/processes/kinds/test_gateway_plugin.py",
    "tests/processes/kinds/test_websocket_listener.py",
    "tests/simulation/notifications",
    "tests/unit/background/notifications",
    "tests/unit/background/webhooks",
    "tests/unit/backup",
    "tests/unit/client",
    "tests/unit/commands",
    "tests/unit/exporting",
    "tests/unit/gateway",
    "tests/unit/http_api",
    "tests/unit/importing",
    "tests/unit/jsonrpc",
    "tests/unit/ops/backup",
    "tests/unit/ops/exporting",
    "tests/unit/ops/importing",
    "tests/unit/ops/render",
    "tests/unit/render",
    "tests/unit/test_topology.py",
    "tests/unit/topology/test_topology.py",
)
"""The tests of what programs see. A release has only some of these places."""
REASONS: Final = ROOT / "tests" / "released.toml"
_PLUG_IN: Final = "released_failures"
_LATER_WARNINGS: Final = (
    "-Wignore::DeprecationWarning",
    "-Wignore:It looks like `register_random`",
    "-Wignore:Implicitly cleaning up <HTTPError:ResourceWarning",
)
"""Python or a library can start to warn after the release, whose tests cannot change any more."""


def main() -> int:
    """Run the tests, and return the exit code."""
    given = _arguments()
    with tempfile.TemporaryDirectory(prefix="zmqim-released-") as place:
        folder = folders.export(RELEASES[given.release], Path(place) / "release")
        source = folders.export(given.source, Path(place) / "source") if given.source else ROOT
        folders.prepare(folder, source)
        folders.add_records(folder, given.release, RELEASES[given.release])
        shutil.copy(failures.__file__, folder / f"{_PLUG_IN}.py")
        places = given.tests or [one for one in PLACES if (folder / one).exists()]
        failed = _failures(folder, places, given.jobs, "--tb=no", "-rN")
        if failed:
            print(f"\nA second try of the {len(failed)} failures, with the later source's rigs:")
            folders.take_later_rigs(folder, source)
            # pytest cannot choose a test in a file that it cannot import, so it gets the files.
            files = sorted({test.partition("::")[0] for test in failed})
            (folder / "chosen.json").write_text(json.dumps(failed))
            failed = _failures(folder, files, given.jobs, "--tb=short", "--only=chosen.json")
    reasons = read_reasons(REASONS, given.release)
    missing = unexplained(failed, reasons)
    extra = [one for one in needless(failed, reasons) if one.startswith(tuple(places))]
    for test in missing:
        print(f"fails without a reason: {test}")
    for entry in extra:
        print(f"has a reason, but does not fail: {entry}")
    print(f"{len(failed)} tests of {given.release} fail, {len(missing)} of them without a reason.")
    if missing or extra:
        print(f"Mend each break, or correct {REASONS.relative_to(ROOT)}.")
    return int(bool(missing or extra))


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tools.released_tests", description=__doc__)
    parser.add_argument("tests", nargs="*", help="run only these files or folders of the release")
    parser.add_argument(
        "--release",
        choices=list(RELEASES)[list(RELEASES).index("0.5") :],
        default=PREVIOUS.name,
        help="the release whose tests run (default: %(default)s)",
    )
    parser.add_argument("--source", metavar="COMMIT", help="test this commit instead of the files")
    parser.add_argument("--jobs", type=int, default=2, help="workers (default: %(default)s)")
    return parser.parse_args()


def _failures(folder: Path, places: list[str], jobs: int, *options: str) -> list[str]:
    """Run pytest in the folder, and return the failed tests."""
    report = folder / "failures.json"
    report.unlink(missing_ok=True)
    words = [
        sys.executable, "-m", "pytest", "-p", _PLUG_IN, f"--failures={report}", *options,
        "-n", str(jobs), "--dist=loadfile", "--continue-on-collection-errors",
        *_LATER_WARNINGS, *places,
    ]  # fmt: skip
    done = subprocess.run(
        words, cwd=folder, env=os.environ | {"PYTHONPATH": str(folder)}, check=False
    )
    if done.returncode not in (0, 1):
        raise SystemExit(f"pytest did not run all tests: it ended with code {done.returncode}.")
    found: list[str] = json.loads(report.read_text())
    return found


if __name__ == "__main__":
    sys.exit(main())
