"""The results of `tools.bench.apps`, their table, and the table of the sizing page."""

from __future__ import annotations

from msgspec import Struct

from tools.bench.figures.comparison import ONE, THIS, THREE, name_of
from tools.bench.parts.builds import label_of
from tools.bench.parts.output import markdown
from tools.bench.scale.plan import APPS
from tools.bench.scale.results import Results
from zmqim.bench.apps.report import AppsReport

PLANNED_SHARE = 0.5
"""The sizing page plans with this share of the users that a cluster held."""


class HeldApps(Struct):
    """The results of one `make apps`."""

    machine: str
    cores: int
    versions: dict[str, str]
    search: bool
    held: dict[str, AppsReport]
    """The report of each server."""


def apps_table(runs: list[HeldApps]) -> str:
    """Return a row for each server, and below the table its faults and other limits."""
    head = ["cluster", "build", "search", "users held", "p99 in ms", "cores used", "not held"]
    rows, notes = [], []
    for run in runs:
        for name, report in run.held.items():
            (build, size), found, actions = name.split(", "), report.found, report.actions
            assert found is not None
            label, p99_ms = label_of(run.versions, build), max(actions.p99_ms, actions.push_p99_ms)
            figures = [f"{found.users:,}", f"{p99_ms:.0f}", f"{report.cores:.2f}"]
            failed = f"{found.failed_users:,}" if found.failed_users else "–"
            rows.append([size, label, "on" if run.search else "off", *figures, failed])
            if found.limit != "cluster":
                notes.append(f"- {label}, {size}: {found}")
            notes += [
                f"- {label}, {size}, {level.users:,} users: {count:,} × {text}"
                for level in found.tries
                if level.holds or level.actions.has_losses
                for text, count in level.actions.faults.items()
            ]
    return "\n".join([markdown(head, rows), "", *notes]).strip()


def sizing_table(runs: list[HeldApps], scale: Results | None) -> str:
    """Return the users to plan for each core. More hosts get the factors of `scale`."""
    rows = []
    for run in runs:
        for size in (ONE, THREE):
            report = run.held.get(name_of(THIS, size))
            if report is None or report.found is None:
                continue
            planned = PLANNED_SHARE * report.found.users / run.cores
            rows.append((size, planned))
            if size == THREE and scale is not None:
                fewest = scale.sizes[0]
                for hosts in scale.sizes:
                    if gain := scale.gain_of(scale.series[0], hosts, APPS):
                        share = min(gain * fewest / hosts, 1)
                        rows.append((f"{size} on {hosts} hosts", planned * share))
    cells = [[name, f"**{users // 10 * 10:,.0f} users**"] for name, users in rows]
    return markdown(["cluster", "plan a core for"], cells)
