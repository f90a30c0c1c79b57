"""The state of a cluster in a few lines, made from what `zmqim status --json` prints."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Mapping, Sequence
from math import ceil
from typing import Any, Final

from rich.cells import cell_len

from zmqim.base.formats.words import amount, listed
from zmqim.ids import gateway_of
from zmqim.node.nightly.off_site import off_site_lines
from zmqim.node.status.partitions import META
from zmqim.node.status.summary import findings, reservation, troubles

NAMES_MAX: Final = 3
"""Maximum number of processes that a line names. When reached: it counts the others."""
_OTHER_ROWS: Final = 5
"""Rows of the screen for the command, two empty lines, the closing hint and the next prompt."""


def overview(found: Mapping[str, Any], screen: os.terminal_size | None) -> list[str]:
    """Return the lines of the short `zmqim status`: a verdict, the processes, the partitions, and
    then the problems and notes. Show only as many of these as fit on `screen`, but at least one.
    `screen` is None outside a terminal."""
    lines = [_verdict(found), _processes(found["processes"]), *_partitions(found["partitions"])]
    lines += off_site_lines(found.get("off_site"))
    remarks = findings(found)
    count = len(remarks)
    if screen is not None:
        count = max(1, _fitting([*lines, *remarks], screen) - len(lines))
    if remarks:
        lines += ["", *remarks[:count]]
    rest = len(remarks[count:])
    more = f"{rest:,} more of these" if rest else "each process"
    return [*lines, "", f"Add --details to see {more}."]


def _fitting(lines: Sequence[str], screen: os.terminal_size) -> int:
    """Return how many of the lines fit on the screen."""
    lines_left = screen.lines - _OTHER_ROWS
    for count, line in enumerate(lines):
        lines_left -= ceil(cell_len(line) / screen.columns)
        if lines_left < 0:
            return count
    return len(lines)


def _verdict(found: Mapping[str, Any]) -> str:
    """Return the first line: the number of problems and warnings, or that nothing is wrong."""
    if words := troubles(found):
        return f"{found['cluster']} has {words}."
    return f"Nothing is wrong with {found['cluster']}{reservation(found)}."


def _processes(rows: Sequence[Mapping[str, Any]]) -> str:
    """Return the line that says how many processes are alive, and names up to NAMES_MAX of the
    others."""
    others = [f"{row['name']} ({row['state']})" for row in rows if row["state"] != "alive"]
    if not others:
        return f"All {len(rows):,} processes are alive: {_kinds(rows)}."
    alive = len(rows) - len(others)
    if len(others) > NAMES_MAX:
        others[NAMES_MAX:] = [amount(len(others) - NAMES_MAX, "other")]
    return f"{alive:,} of {len(rows):,} processes {_are(alive)} alive, but not {listed(others)}."


def _kinds(rows: Sequence[Mapping[str, Any]]) -> str:
    """Count the processes by role, for example ``1 gateway with 4 workers, 1 router and 3
    storages``. Each worker has its own row, but the workers of a gateway count as one gateway."""
    roles = Counter({gateway_of(row["name"]): row["role"] for row in rows}.values())
    kinds = {role: amount(count, role) for role, count in sorted(roles.items())}
    gateways = sum(row["role"] == "gateway" for row in rows)
    if gateways > roles["gateway"]:
        kinds["gateway"] += f" with {gateways:,} workers"
    return listed(list(kinds.values()))


def _partitions(groups: Sequence[Mapping[str, Any]]) -> list[str]:
    """Return the lines that say how many partitions serve and are fully replicated. The meta group
    is left out. `fully_replicated` is None for a partition whose leader has not reported."""
    partitions = [one for one in groups if one["id"] != META]
    known = [one for one in partitions if one["fully_replicated"] is not None]
    serving = sum(bool(one["serving"]) for one in known)
    whole = sum(one["fully_replicated"] for one in known)
    lines = []
    if serving == whole == len(partitions) > 1:
        replicas = amount(min(one["replicas_wanted"] for one in known), "replica")
        lines.append(
            f"All {whole:,} partitions serve and are fully replicated, with {replicas} each."
        )
    elif known:
        serve = "serves" if serving == 1 else "serve"
        lines.append(
            f"Of {amount(len(partitions), 'partition')}, {serving:,} {serve}"
            f" and {whole:,} {_are(whole)} fully replicated."
        )
    if unknown := len(partitions) - len(known):
        lines.append(f"This host knows too little about {amount(unknown, 'partition')}.")
    return lines


def _are(count: int) -> str:
    return "is" if count == 1 else "are"
