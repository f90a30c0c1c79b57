"""Print the tables of the performance page, and draw its chart.

Usage:
  tools.bench.figures FILE... [--page PAGE] [--chart SVG]

Options:
  --page PAGE  Also put each table into this page, between `<!-- NAME -->` and `<!-- end -->`.
  --chart SVG  Draw the chart into this file.
  -h --help    Show this.

Each FILE comes from `make compare COMPARE="--save FILE"`. All files must be of one version and one
kind of machine. The first file with one node gives the rates and the chart. The first file with
three replicas gives the costs. Each file adds rows to the table of capacities.
"""

from __future__ import annotations

from pathlib import Path

import msgspec

from tools.bench.figures.chart import chart_of
from tools.bench.figures.comparison import ONE, THIS, THREE, Comparison, cost, name_of, rate
from tools.bench.figures.tables import capacity_table, faults_list, kinds_table
from tools.bench.parts.command_line import Arguments, path_of, run_tool
from zmqim.errors import UsageError

END = "<!-- end -->"


def main(arguments: Arguments) -> None:
    """Print the tables, and write the page and the chart."""
    comparisons = [comparison_in(Path(file)) for file in arguments["FILE"]]
    tables = tables_of(comparisons)
    print("\n\n".join(tables.values()))
    if arguments["--page"]:
        page = path_of(arguments, "--page")
        page.write_text(with_tables(page.read_text(), tables))
    if arguments["--chart"]:
        Path(arguments["--chart"]).write_text(chart_of(_first_with(ONE, comparisons)))


def comparison_in(file: Path) -> Comparison:
    """Return the results in a file. Raise UsageError if the file has other content."""
    try:
        return msgspec.json.decode(file.read_bytes(), type=Comparison)
    except msgspec.DecodeError as error:
        raise UsageError(f"{file} has no results of `make compare`: {error}") from None


def tables_of(comparisons: list[Comparison]) -> dict[str, str]:
    """Return the tables by name. Raise UsageError if the results do not belong together."""
    origins = sorted({f"{one.versions[THIS]} on {one.machine}" for one in comparisons})
    if len(origins) > 1:
        raise UsageError(f"The files differ in version or machine: {'; '.join(origins)}.")
    return {
        "capacity": capacity_table(comparisons),
        "rates": kinds_table(_first_with(ONE, comparisons), ONE, rate),
        "costs": kinds_table(_first_with(THREE, comparisons), THREE, cost),
        "faults": faults_list(comparisons) or "No action and no check failed.",
    }


def with_tables(page: str, tables: dict[str, str]) -> str:
    """Return the page with new tables. Raise UsageError if a table has no place."""
    for name, table in tables.items():
        before, mark, rest = page.partition(f"<!-- {name} -->")
        if END not in rest:
            raise UsageError(f"The page needs the lines `<!-- {name} -->` and `{END}`.")
        page = f"{before}{mark}\n{table}\n{rest[rest.index(END) :]}"
    return page


def _first_with(size: str, comparisons: list[Comparison]) -> Comparison:
    for comparison in comparisons:
        if name_of(THIS, size) in comparison.reports:
            return comparison
    raise UsageError(f"No file has results of this build with {size}.")


if __name__ == "__main__":
    run_tool(__doc__, main)
