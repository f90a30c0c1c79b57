"""Check and read the report of one load."""

from __future__ import annotations

import re
from typing import Any

from zmqim.errors import ZmqimError

FAULTS = ("refused", "unanswered", "lost_connections", "corrupt")
"""The counts in a report that are 0 if all went well."""


def checked(report: dict[str, Any]) -> dict[str, Any]:
    """Return the report, or raise ZmqimError if the report would mislead. A process that ended has
    no processor time in the report, so its server would look cheaper."""
    if report["ended"]:
        raise ZmqimError(f"{', '.join(report['ended'])} ended during the load.")
    if not report["acknowledged_per_s"]:
        raise ZmqimError("No message was acknowledged.")
    return report


def cost_of(report: dict[str, Any]) -> dict[str, float]:
    """Return the processor time for each acknowledged message in µs, by kind of process."""
    costs: dict[str, float] = {}
    for name, usage in report["processes"].items():
        kind = re.sub(r"-\d+$", "", name)
        if kind != "load":
            used = usage["cpu"] * 1e6 / max(report["acknowledged_per_s"], 1)
            costs[kind] = costs.get(kind, 0.0) + used
    return costs


def summary_of(report: dict[str, Any]) -> str:
    """Return the most important figures of one load, and all problems."""
    text = f"{report['acknowledged_per_s']:,.0f} messages/s, p99 {report['p99_ms']:.0f} ms"
    for name in FAULTS:
        if report[name]:
            text += f", {name.replace('_', ' ')}: {report[name]}"
    return text
