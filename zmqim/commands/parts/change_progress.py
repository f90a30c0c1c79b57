"""Follow a change that the cluster has accepted, and show what is left. `zmqim apply` uses it."""

from __future__ import annotations

import sys
import time
from collections.abc import Iterable, Mapping
from contextlib import suppress
from functools import cached_property
from itertools import count
from typing import Any

from zmqim.commands.output.progress import redraw_line
from zmqim.errors import NotRunning, ZmqimError
from zmqim.limits import HOST_TURN_MS
from zmqim.node.bus_client import BusClient
from zmqim.node.changes.process_changes import host_changes, hosts_before
from zmqim.node.cluster import Running
from zmqim.node.supervising.supervision import Condition
from zmqim.topology import Topology, read_learned, without_layout

LOOK_SECONDS = 0.3
SLOW_LOOK_SECONDS = 1.0
"""Pause between two looks once a change has taken QUICK_LOOKS looks. Each look costs all storages
some time."""
QUICK_LOOKS = 15
_SETTLED = (Condition.READY, Condition.FAILED)
"""Conditions in which a process stays. A process may have failed for another reason."""


def topology_before(present: Topology) -> Topology:
    """Return the topology before the last change, or `present` if there was no change."""
    layout = present.layout
    return read_learned(layout.before) if layout is not None and layout.before else present


def about_other_hosts(present: Topology, here: str) -> list[str]:
    """Return lines about the processes that the last change starts or restarts on other hosts.

    Only the supervisor of a host knows whether its processes have the new settings.
    """
    before, after = topology_before(present), without_layout(present)
    lines = []
    for host in [one.name for one in after.hosts if here and one.name != here]:
        changes = host_changes(before, after, host)
        if changes.started:
            lines.append(f"  {host} starts {', '.join(one.name for one in changes.started)}")
        if changes.restarted:
            seconds = hosts_before(before, after, host) * HOST_TURN_MS // 1_000
            when = f"about {seconds} s" if seconds else "right"
            names = ", ".join(changes.restarted)
            lines.append(f"  {host} restarts {names}, beginning {when} after the change")
    if not lines:
        return []
    return [
        "Other hosts follow the last change by themselves. This command does not check them:",
        *lines,
        "A restart takes some seconds. Then run `zmqim status` on each of these hosts.",
    ]


def moves_in(answers: Iterable[Mapping[str, Any]], version: int) -> tuple[int | None, str]:
    """Return the number of replicas that must still move, and what the first one waits for.

    The number is None if no answer comes from a replica of the meta group that has applied the
    description with this `version`.
    """
    moves, waits = [], ""
    for changes in answers:
        if changes.get("moves_left") is not None and changes["moves_version"] >= version:
            moves.append(int(changes["moves_left"]))
        waits = waits or next(iter(changes.get("waits", {}).values()), "")
    return min(moves, default=None), waits


class ChangeProgress:
    """Shows the progress of a change until the replicas have moved and this host is done."""

    def __init__(self, running: Running, bus: BusClient, version: int, *, is_quiet: bool) -> None:
        self._running = running
        self._bus = bus
        self._version = version
        self._is_quiet = is_quiet
        self._is_terminal = sys.stderr.isatty()
        self._said = ""

    def has_rest(self) -> bool:
        """Return True if replicas must still move, or processes must still get new settings. Raise
        ZmqimError if the change has made a process here fail."""
        supervisor = self._running.supervisor()
        self._check_processes(supervisor)
        if supervisor.get("renewals") or supervisor.get("renewed"):
            return True
        is_leaving = any(one.is_leaving for one in self._running.topology().storages)
        return is_leaving or bool(self._moves()[0])

    def watch(self) -> None:
        """Return when nothing is left to do here. Raise the same error as `has_rest`."""
        try:
            for looks in count():
                left = self._left()
                if not left:
                    break
                self._say(left)
                time.sleep(LOOK_SECONDS if looks < QUICK_LOOKS else SLOW_LOOK_SECONDS)
        except KeyboardInterrupt:
            self._clear()
            print("The cluster goes on with the change. `zmqim status` shows it.", file=sys.stderr)
            raise
        self._clear()
        if not self._is_quiet:
            host = self._running.host
            others = about_other_hosts(self._running.topology(), host)
            print(f"Done on {host}." if others else "Done.", *others, sep="\n")

    def _left(self) -> str:
        """Return what is left to do; empty if everything is done."""
        supervisor = self._running.supervisor()
        self._check_processes(supervisor)
        moves, waits = self._moves()
        if moves:
            why = f" ({waits})" if waits else ""
            return f"{moves} replica{'' if moves == 1 else 's'} left to move{why}"
        # Reading the topology takes processor time from the cluster, so it waits for the moves.
        topology = self._running.topology()
        names = [process.name for process in topology.processes(self._running.host)]
        conditions = {name: child["condition"] for name, child in supervisor["processes"].items()}
        if topology.layout is not None and topology.layout.leaving:
            return f"{', '.join(one.name for one in topology.layout.leaving)} leaves"
        if awaited := supervisor.get("awaited"):
            return f"no storage restarts until these storages are back: {', '.join(awaited)}"
        pending = [
            *[name for name in names if conditions.get(name) not in _SETTLED],
            *[name for name in conditions if name not in names],
            *supervisor.get("renewals", ()),
        ]
        if moves is None and not pending:
            return "waits for an answer of the meta group; `zmqim status` shows the storages"
        return f"waits for {', '.join(dict.fromkeys(pending))}" if pending else ""

    def _check_processes(self, supervisor: Mapping[str, Any]) -> None:
        """Raise ZmqimError if a process of this host has failed with the settings of a change."""
        for name, child in supervisor["processes"].items():
            if child["condition"] != Condition.FAILED or name in supervisor.get("renewals", ()):
                continue
            if name != supervisor.get("renewed") and name not in self._joining:
                continue
            self._clear()
            why = child.get("error") or "it ended again and again before it was ready."
            raise ZmqimError(
                f"The change cannot finish, because {name} failed: {why}",
                hint=f"Remove the cause and run `zmqim restart {name}`, apply a corrected file, or"
                " go back with `zmqim apply --undo`.",
            )

    @cached_property
    def _joining(self) -> set[str]:
        """The processes that the change adds to this host."""
        present = self._running.topology()
        changes = host_changes(
            topology_before(present), without_layout(present), self._running.host
        )
        return {process.name for process in changes.started}

    def _moves(self) -> tuple[int | None, str]:
        """Ask the cluster, and return the same as `moves_in`."""
        moves, waits = moves_in(self._bus.ask("changes").values(), self._version)
        if moves is None:
            # The meta group may have moved to storages that came with this change.
            with suppress(NotRunning), self._running.bus() as bus:
                return moves_in(bus.ask("changes").values(), self._version)
        return moves, waits

    def _say(self, text: str) -> None:
        if self._is_quiet or text == self._said:
            return
        self._said = text
        if self._is_terminal:
            redraw_line(text)
        else:
            print(text, file=sys.stderr, flush=True)

    def _clear(self) -> None:
        if self._is_terminal and self._said:
            redraw_line("")
