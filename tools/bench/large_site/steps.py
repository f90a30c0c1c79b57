"""The steps of the benchmark. Each step yields its rows as soon as it has measured them."""

from __future__ import annotations

import shutil
from collections.abc import Callable, Iterator
from functools import partial
from time import sleep

from tools.bench.large_site import usage
from tools.bench.large_site.calls import requests_of
from tools.bench.large_site.history import write_history
from tools.bench.large_site.meter import Figures, measure
from tools.bench.large_site.site import SEARCH, Site, wait_for
from tools.bench.parts.command_line import say, text_of
from zmqim.errors import ZmqimError

Rows = Iterator[tuple[str, Figures]]
_SENDS_BEFORE_KILL = 200
_IDLE_SECONDS = 2
_IDLE_CORES_MAX = 0.1


def import_history(site: Site) -> Rows:
    """Write the history, and import it. Only the import is measured."""
    history = site.folder / "history.jsonl"
    site.write_topology()
    try:
        write_history(history, site.size)
        words = ("import", history, "--topology", site.topology, "--data", site.data)
        yield "import", measure(site, partial(site.run, *words))
    finally:
        history.unlink(missing_ok=True)


def start(site: Site) -> Rows:
    """Start the cluster, until it has answered a send."""
    site.stop()
    yield "start", measure(site, partial(_start_and_send, site))


def index(site: Site) -> Rows:
    """Wait until search is complete."""
    site.start()
    yield "index", measure(site, partial(_wait_for_search, site))


def seal(site: Site) -> Rows:
    """Move the messages that are still rows into segments."""
    site.start()
    yield "seal", measure(site, partial(site.run, "segment", "seal", "--data", site.data))


def calls(site: Site) -> Rows:
    """Send, list, read a page and search, as an ordinary user and as the heavy user."""
    site.start()
    wait_for(_is_idle, "the end of the background jobs")
    failed = []
    for name, request, repetitions in requests_of(site):
        try:
            yield name, measure(site, request, repetitions)
        except ZmqimError as error:
            say(f"  {name}: {text_of(error)}")
            failed.append(f"{name}: {text_of(error)}")
    if failed:
        raise ZmqimError("; ".join(failed))


def kill(site: Site) -> Rows:
    """Kill all processes after some sends, start them, and wait until search is complete."""
    site.start()
    for number in range(min(_SENDS_BEFORE_KILL, site.size.users // 4)):
        site.send(number)
    site.kill()
    yield "start after a kill", measure(site, partial(_start_and_send, site))
    yield "index after a kill", measure(site, partial(_wait_for_search, site))


def backup(site: Site) -> Rows:
    """Create a first backup, and then a second one."""
    site.start()
    backups = site.folder / "backups"
    shutil.rmtree(backups, ignore_errors=True)
    create = partial(site.run, "backup", "create", backups, "--data", site.data)
    for name in ("first backup", "second backup"):
        yield name, measure(site, create, output=backups)


def restore(site: Site) -> Rows:
    """Stop the cluster, and restore the backup into a folder that is deleted afterwards."""
    site.stop()
    restored = site.folder / "restored"
    try:
        words = ("backup", "restore", site.folder / "backups", "--data", restored)
        yield "restore", measure(site, partial(site.run, *words), output=restored)
    finally:
        shutil.rmtree(restored, ignore_errors=True)


def replica(site: Site) -> Rows:
    """Add a storage node, and wait until it has a replica of each partition."""
    site.start()
    site.add_replica()
    words = ("apply", site.topology, "--yes", "--data", site.data)
    yield "new replica", measure(site, partial(site.run, *words))


STEPS: dict[str, Callable[[Site], Rows]] = {
    "import": import_history,
    "start": start,
    "index": index,
    "seal": seal,
    "calls": calls,
    "kill": kill,
    "backup": backup,
    "restore": restore,
    "replica": replica,
}
"""The steps in their usual order."""


def _start_and_send(site: Site) -> None:
    site.start()
    site.send(0)


def _is_idle() -> bool:
    """Return True if the cluster uses almost no CPU time. It seals and merges segments in its spare
    time, and that work would count for the requests."""
    before = usage.cpu_seconds()
    sleep(_IDLE_SECONDS)
    return usage.cpu_seconds() - before < _IDLE_SECONDS * _IDLE_CORES_MAX


def _wait_for_search(site: Site) -> None:
    def is_complete() -> bool:
        found = site.post(SEARCH + "search", payload={"content": "nowhere1"})
        return not found.get("incomplete")

    wait_for(is_complete, "the search index")
