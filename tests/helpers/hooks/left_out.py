"""Leaves out the tests that cannot run on this machine, and says how to run them.

A test that needs more than Python is marked `needs_…`. Such a test is also `slow`, so `make test`
runs the same tests on every machine. With ZMQIM_NOTHING_LEFT_OUT=1 (CI) a skipped test fails the
run, unless it only lacks the history of the repository, which no installation can provide.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from functools import cache
from importlib.util import find_spec
from pathlib import Path

import pytest
from helpers.disks.power_cut import PowerCutDisk
from helpers.notifications import receivers
from helpers.real import actionlint, chromium, firefox, seaweedfs, webkit
from helpers.real.restic_servers import newest_restic
from helpers.real.two_builds import NO_HISTORY
from helpers.repository import TESTS

from tools.chaos.cluster import clock_can_be_set
from zmqim.gateway.uploads.libheif import heic_fault

STRICT_VARIABLE = "ZMQIM_NOTHING_LEFT_OUT"
CLIENTS = TESTS / "clients"


def apply(items: list[pytest.Item]) -> None:
    """Mark tests that need more than Python as slow, and skip them where it is missing."""
    needs = {
        "needs_root": (root_is_here, "needs root: sudo make test-all"),
        "needs_iptables": (iptables_is_here, "needs iptables: sudo make test-all"),
        "needs_fuse": (
            fuse_is_here,
            "needs FUSE (a container needs /dev/fuse): sudo make test-all",
        ),
        "needs_faketime": (clock_can_be_set, "needs libfaketime: sudo make test-all"),
        "needs_node": (node_is_here, "needs Node.js with npm: sudo make test-all"),
        "needs_promtool": (promtool_is_here, "needs promtool: sudo make test-all"),
        "needs_libheif": (lambda: not heic_fault(), "needs libheif: sudo make test-all"),
        "needs_go": (lambda: bool(shutil.which("go")), "needs Go: sudo make test-all"),
        "needs_nginx": (lambda: bool(shutil.which("nginx")), "needs nginx: sudo make test-all"),
        "needs_caddy": (lambda: bool(shutil.which("caddy")), "needs Caddy: sudo make test-all"),
        "needs_coturn": (coturn_is_here, "needs coturn: sudo make test-all"),
        "needs_restic": (restic_is_here, "needs restic, rsync and jq: sudo make test-all"),
        "needs_newest_restic": (
            lambda: bool(newest_restic()),
            "needs the newest restic: make test-all, with micromamba",
        ),
        "needs_chromium": (chromium.is_here, "needs Chromium: sudo make test-all"),
        "needs_firefox": (firefox.is_here, "needs Firefox: sudo make test-all"),
        "needs_webkit": (webkit.is_here, "needs WebKitGTK: sudo make test-all"),
        "needs_seaweedfs": (seaweedfs.is_here, "needs SeaweedFS: make test-all, with micromamba"),
        "needs_receivers": (receivers.are_here, "needs Java and Node.js: sudo make test-all"),
        "needs_actionlint": (
            actionlint.is_here,
            "needs actionlint and ShellCheck: make test-all, with micromamba",
        ),
        "needs_twine": (twine_is_here, "needs build and twine: make test-all"),
        "needs_schemas": (
            schemas_are_here,
            "needs systemd-analyze, and schemas of Docker Compose and Kubernetes: "
            "sudo make test-all",
        ),
    }
    for item in items:
        for marker in sorted(needs.keys() & {one.name for one in item.iter_markers()}):
            is_here, reason = needs[marker]
            item.add_marker("slow")
            if not _is_true(is_here):
                item.add_marker(pytest.mark.skip(reason=reason))


@cache
def _is_true(is_here: Callable[[], bool]) -> bool:
    return is_here()


def summary(terminal: pytest.TerminalReporter) -> None:
    """Print which tests were skipped and why. The reasons say how to run them."""
    skipped = terminal.stats.get("skipped", [])
    if not skipped:
        return
    reasons: dict[str, int] = {}
    for report in skipped:
        reason = report.longrepr[2] if isinstance(report.longrepr, tuple) else "skipped"
        reasons[reason] = reasons.get(reason, 0) + 1
    terminal.section("left out", sep="-")
    for reason, count in sorted(reasons.items()):
        terminal.line(f"{count} × {reason.removeprefix('Skipped: ')}")


def fails_the_run(terminal: pytest.TerminalReporter) -> bool:
    """Return True if a test was skipped that had to run."""
    is_strict = os.environ.get(STRICT_VARIABLE, "") not in ("", "0")
    skipped = terminal.stats.get("skipped", [])
    return is_strict and any(NO_HISTORY not in str(report.longrepr) for report in skipped)


@cache
def root_is_here() -> bool:
    """Return True if this process is root and may create mounts and network namespaces. In a
    container root often may not."""
    if os.geteuid() != 0 or shutil.which("unshare") is None:
        return False
    probe = subprocess.run(
        ["unshare", "--mount", "--net", "true"], capture_output=True, check=False
    )
    return probe.returncode == 0


def iptables_is_here() -> bool:
    """Return True if the programs are installed that cut hosts off from each other
    (tools/chaos/network.py)."""
    return shutil.which("iptables") is not None and shutil.which("ip") is not None


@cache
def fuse_is_here() -> bool:
    """Return True if a FUSE file system can be mounted here. The first call mounts one to find
    out."""
    if not os.access("/dev/fuse", os.R_OK | os.W_OK) or shutil.which("fusermount3") is None:
        return False
    with tempfile.TemporaryDirectory() as folder:
        try:
            PowerCutDisk(Path(folder)).close()
        except OSError:
            return False
    return True


def promtool_is_here() -> bool:
    """Return True if the program is installed that checks the rules of Prometheus."""
    return shutil.which("promtool") is not None


def coturn_is_here() -> bool:
    """Return True if the server is installed that relays calls."""
    return shutil.which("turnserver") is not None


def restic_is_here() -> bool:
    """Return True if the programs are installed that send a backup away and bring it back."""
    return all(map(shutil.which, ("restic", "rsync", "jq")))


def node_is_here() -> bool:
    """Return True if Node.js and the modules that tools/setup.sh installs are here."""
    packages = json.loads((CLIENTS / "package.json").read_text())["dependencies"]
    is_installed = all((CLIENTS / "node_modules" / name).is_dir() for name in packages)
    has_tools = (CLIENTS.parents[1] / "javascript" / "node_modules").is_dir()
    return shutil.which("node") is not None and is_installed and has_tools


def twine_is_here() -> bool:
    """Return True if the tests can build the packages for PyPI, and check them."""
    return all(map(find_spec, ("build", "twine")))


def schemas_are_here() -> bool:
    """Return True if the tests can check files for systemd, Docker Compose and Kubernetes."""
    packages = ("check_jsonschema", "kubernetes_validate")
    return shutil.which("systemd-analyze") is not None and all(map(find_spec, packages))
