"""Print the tables of the pages on performance and sizing, and draw the chart beside WuKongIM.

Usage:
  tools.bench.figures FILE... [--page PAGE]... [--chart SVG]

Options:
  --page PAGE  Also put each table into this page, between `<!-- NAME -->` and `<!-- end -->`.
  --chart SVG  Draw the chart into this file.
  -h --help    Show this.

Each FILE has the JSON of `make apps`, `make scale` or `make compare`. All files must be of one
version and one kind of machine. A page keeps the tables for which no file has results.

  apps, sizing  the medians of all files of `make apps`; sizing also has the factors of the hosts
  hosts         the first file of `make scale`
  peers         the first comparison with WuKongIM; such comparisons fill no other table
  rates, costs  the first comparison with one replica, and the first with three replicas
  capacity      the rows of all comparisons; `faults` has their faults
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import msgspec

from tools.bench.figures.apps import HeldApps, apps_table, sizing_table
from tools.bench.figures.chart import chart_of
from tools.bench.figures.comparison import ONE, THIS, THREE, Comparison, cost, name_of, rate
from tools.bench.figures.tables import (
    NO_FAULTS,
    capacity_table,
    faults_list,
    kinds_table,
    peers_section,
)
from tools.bench.parts.command_line import Arguments, run_tool
from tools.bench.scale.results import Results
from tools.bench.scale.tables import rates_table
from zmqim.errors import UsageError

END = "<!-- end -->"
Saved = HeldApps | Results | Comparison


def main(arguments: Arguments) -> None:
    """Print the tables, and write the pages and the chart."""
    saved = [results_in(Path(file)) for file in arguments["FILE"]]
    tables = tables_of(saved)
    print("\n\n".join(tables.values()))
    for page in map(Path, arguments["--page"]):
        page.write_text(with_tables(page.read_text(), tables))
    if arguments["--chart"]:
        comparison = next((one for one in _comparisons(saved) if one.peers_of(ONE)), None)
        if comparison is None:
            raise UsageError("The chart needs a file of `make compare` with one node of WuKongIM.")
        Path(arguments["--chart"]).write_text(chart_of(comparison))


def results_in(file: Path) -> Saved:
    """Return the results in a file. Raise UsageError if the file has other content."""
    for kind in (HeldApps, Results, Comparison):
        with suppress(msgspec.DecodeError):
            found = msgspec.json.decode(file.read_bytes(), type=kind)
            assert isinstance(found, Saved)
            return found
    raise UsageError(f"{file} has no results of `make apps`, `make scale` or `make compare`.")


def tables_of(saved: Sequence[Saved]) -> dict[str, str]:
    """Return the tables by name. Raise UsageError if the results do not belong together."""
    origins = sorted({f"{next(iter(one.versions.values()))} on {one.machine}" for one in saved})
    if len(origins) > 1:
        raise UsageError(f"The files differ in version or machine: {'; '.join(origins)}.")
    apps = [one for one in saved if isinstance(one, HeldApps)]
    scale = next((one for one in saved if isinstance(one, Results)), None)
    tables = {"apps": apps_table(apps), "sizing": sizing_table(apps, scale)}
    if scale is not None:
        tables["hosts"] = rates_table(scale)
    if with_peers := [one for one in _comparisons(saved) if one.peers_of(ONE, THREE)]:
        tables["peers"] = peers_section(with_peers[0])
    comparisons = [one for one in _comparisons(saved) if one not in with_peers]
    for name, size, figure in (("rates", ONE, rate), ("costs", THREE, cost)):
        if comparison := _first_with(size, comparisons):
            tables[name] = kinds_table(comparison, size, figure)
    if comparisons:
        tables["capacity"] = capacity_table(comparisons)
        tables["faults"] = faults_list(comparisons) or NO_FAULTS
    return {name: table for name, table in tables.items() if table}


def with_tables(page: str, tables: dict[str, str]) -> str:
    """Return the page with new tables. Raise UsageError if the page has a place for no table."""
    for name in [name for name in tables if f"<!-- {name} -->" in page] or tables:
        before, mark, rest = page.partition(f"<!-- {name} -->")
        if END not in rest:
            raise UsageError(f"The page needs the lines `<!-- {name} -->` and `{END}`.")
        page = f"{before}{mark}\n{tables[name]}\n{rest[rest.index(END) :]}"
    return page


def _comparisons(saved: Sequence[Saved]) -> list[Comparison]:
    return [one for one in saved if isinstance(one, Comparison)]


def _first_with(size: str, comparisons: list[Comparison]) -> Comparison | None:
    return next((one for one in comparisons if name_of(THIS, size) in one.reports), None)


if __name__ == "__main__":
    run_tool(__doc__, main)
