"""Fixtures and hooks for all tests. pytest puts the folder of this file on the import path, so
tests in every folder can import from `helpers`."""

from __future__ import annotations

import gc
import os
import re
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from coverage import Coverage
from helpers.hooks import dealing, left_out, suites, surroundings
from helpers.hooks.measuring import Measuring
from helpers.hooks.starting import Starting
from helpers.real.chromium import ONE_RENDERER, Chromium
from helpers.real.file_stores import file_place, seaweed  # noqa: F401 - fixtures
from helpers.real.running_cluster import ClusterMaker, RunningCluster, topology_text
from helpers.schemas import watch
from hypothesis import HealthCheck, settings
from hypothesis.internal.conjecture import providers

from zmqim.base.disk.stat_errors import raise_stat_errors
from zmqim.base.version import is_compiled

collect_ignore = ["deployments"]  # Only `make test-deploy` names this folder.

MEMORY = Path("/dev/shm")
MEMORY_BYTES_MIN = 1 << 30
"""Free memory for files that unit tests need at the same time, with some to spare."""
GC_THRESHOLDS = (50_000, 10, 10)
"""With Python's own thresholds, a worker spends a tenth of its time in the garbage collector."""

# Without bytecode on disk, each of the thousands of processes here compiles the whole source again.
sys.dont_write_bytecode = False
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--suite", choices=list(suites.SUITES), help="see helpers/hooks/suites.py")


def pytest_configure(config: pytest.Config) -> None:
    surroundings.reset()
    raise_stat_errors()  # as in each process of zmqim
    gc.set_threshold(*GC_THRESHOLDS)
    _configure_hypothesis()
    if os.environ.get("ZMQIM_COMPILED") == "1":  # make test-compiled
        assert is_compiled(), "the tests found the plain source instead of .compiled"
    config.pluginmanager.register(Starting())
    config.pluginmanager.register(watch)
    if (coverage := Coverage.current()) is not None:
        config.pluginmanager.register(Measuring(coverage))
    # A shell that starts the tests in the background makes them, and all their children, deaf to
    # Ctrl-C; the tests of Ctrl-C need it.
    if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
        signal.signal(signal.SIGINT, signal.default_int_handler)
    # `nohup make test` does the same with SIGHUP. The tests of `nohup` ignore it themselves.
    signal.signal(signal.SIGHUP, signal.SIG_DFL)


def _configure_hypothesis() -> None:
    """Try the same examples in each run. With ZMQIM_EXAMPLES, as in `make soak`, try new ones."""
    is_fixed = "ZMQIM_EXAMPLES" not in os.environ
    settings.register_profile(
        "zmqim",
        derandomize=is_fixed,
        deadline=None,  # How long an example takes says how busy the machine is.
        suppress_health_check=[HealthCheck.too_slow],
        print_blob=True,
    )
    settings.load_profile("zmqim")
    if is_fixed:
        # Hypothesis also draws the constants of all imported modules, and has no setting for this.
        # The examples would depend on the earlier tests of a worker.
        providers._get_local_constants = lambda: providers._local_constants


def pytest_runtest_teardown() -> None:
    os.umask(0o022)  # Some commands set their own umask, also if a test runs them in this process.


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    suite = config.getoption("suite")
    if suite is None or suites.may_have(suite, os.path.relpath(collection_path, config.rootpath)):
        return None
    return True


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(
    config: pytest.Config, items: list[pytest.Item]
) -> Iterator[None]:
    for item in items:
        if isinstance(item, pytest.Function) and "new_cluster" in item.fixturenames:
            item.add_marker("slow")
    left_out.apply(items)
    if is_compiled():
        _keep(config, items, lambda item: not suites.needs_plain_source(item))
    if suite := config.getoption("suite"):
        _keep(config, items, suites.SUITES[suite])
    yield  # pytest chooses the tests by their markers.
    items.sort(key=dealing.rank_of)


def _keep(
    config: pytest.Config, items: list[pytest.Item], is_chosen: Callable[[pytest.Item], bool]
) -> None:
    chosen, others = [], []
    for item in items:
        (chosen if is_chosen(item) else others).append(item)
    config.hook.pytest_deselected(items=others)
    items[:] = chosen


def pytest_collection_finish() -> None:
    gc.freeze()  # The modules and the collected tests stay until the end.


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_make_scheduler(config: pytest.Config, log: Any) -> dealing.ByFile:
    return dealing.ByFile(config, log)


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    left_out.summary(terminalreporter)


def pytest_sessionfinish(session: pytest.Session) -> None:
    reporter = session.config.pluginmanager.get_plugin("terminalreporter")
    if reporter is not None and left_out.fails_the_run(reporter):
        session.exitstatus = pytest.ExitCode.TESTS_FAILED


@pytest.fixture
def tmp_path(request: pytest.FixtureRequest) -> Iterator[Path]:
    """A new folder. Unit tests get one in memory, if the machine has enough free space.

    Stores sync each write, which takes some milliseconds on a disk. Unit tests at most kill
    processes, which does not test syncs.
    """
    is_unit = request.node.nodeid.startswith("tests/unit/")
    if not is_unit or not MEMORY.is_dir() or shutil.disk_usage(MEMORY).free < MEMORY_BYTES_MIN:
        yield request.getfixturevalue("tmp_path")  # pytest's own fixture
        return
    with tempfile.TemporaryDirectory(dir=MEMORY, prefix="zmqim-test-") as folder:
        yield Path(folder)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RunningCluster]:
    """A cluster for the tests of a module, with one process of each kind."""
    with closing(RunningCluster(tmp_path_factory.mktemp("cluster"))) as running:
        yield running.up()


@pytest.fixture(scope="module")
def full_cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RunningCluster]:
    """A cluster for the tests of a module, which serves all that quickstart serves."""
    text = re.sub('("http:[^"]*")', r"{ url = \1, me = true }", topology_text()) + "[search]\n"
    with closing(RunningCluster(tmp_path_factory.mktemp("cluster"), text)) as running:
        yield running.up()


@pytest.fixture(scope="module")
def browsers(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callable[[bool], Chromium]]:
    """A function that returns the module's full browser, or its headless shell."""
    with ExitStack() as stack:

        @cache
        def browser(is_full: bool) -> Chromium:
            folder = tmp_path_factory.mktemp("chromium")
            options = () if is_full else ONE_RENDERER
            return stack.enter_context(Chromium(folder, *options, is_full=is_full))

        yield browser


@pytest.fixture
def chromium(
    request: pytest.FixtureRequest,
    browsers: Callable[[bool], Chromium],
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[Chromium]:
    """A browser that the tests of a module share. The tabs of a test close at its end."""
    if request.node.get_closest_marker("own_browser"):
        with Chromium(tmp_path_factory.mktemp("chromium")) as browser:
            yield browser
        return
    browser = browsers(request.node.get_closest_marker("full_browser") is not None)
    yield browser
    browser.close_tabs()


@pytest.fixture
def new_cluster(tmp_path: Path) -> Iterator[ClusterMaker]:
    """A function that makes clusters for one test: `new_cluster(text=None, host="")`. The test
    starts them with `up`."""
    made: list[RunningCluster] = []

    def make(text: str | None = None, host: str = "") -> RunningCluster:
        folder = tmp_path / f"cluster-{len(made)}"
        folder.mkdir()
        made.append(RunningCluster(folder, text, host))
        return made[-1]

    yield make
    for running in made:
        running.close()
