"""Make the manual's table of limits from the constants of the source and their docstrings.

Usage:
  limits.py [--all | --write | --check]

Options:
  --all    Print all limits, also those inside the cluster.
  --write  Write docs/reference/limits.md.
  --check  Exit with 1 if that page is out of date.

Without an option, print the limits that a client or a backend can reach.
"""

from __future__ import annotations

import ast
import re
import sys
from collections.abc import Iterator
from importlib import import_module
from itertools import pairwise
from pathlib import Path
from typing import NamedTuple

from docopt import docopt

ROOT = Path(__file__).resolve().parents[1]
PAGE = ROOT / "docs/reference/limits.md"
REACHED = "When reached: "
SEEN_BY_USERS = re.compile(r"HTTP|CONNACK \d|reason \d|`more`|(connection|session) is closed")
"""The effects of a limit that a client or a backend sees."""
UNITS = {
    "BYTES": ((1 << 30, " GiB"), (1 << 20, " MiB"), (1 << 10, " KiB"), (1, " bytes")),
    "MS": ((1000, " s"), (1, " ms")),
    "SECONDS": ((1, " s"),),
}
HEAD = """# Limits

A client or a backend can reach these limits. The [topology](topology.md) can change some of them.
`make format` writes this page from the source. `.venv/bin/python tools/limits.py --all` also prints
the limits inside the cluster.

| limit | value | when reached |
|---|---|---|
"""


class Limit(NamedTuple):
    """A constant whose docstring says what happens when it is reached."""

    module: str
    name: str
    subject: str
    effect: str


def main() -> int:
    """Run the command and return its exit code."""
    arguments = docopt(__doc__)
    shown = [one for one in limits() if arguments["--all"] or SEEN_BY_USERS.search(one.effect)]
    rows = sorted(f"| {one.subject} | {value_of(one)} | {one.effect} |\n" for one in shown)
    page = HEAD + "".join(rows)
    if arguments["--write"]:
        PAGE.write_text(page)
    elif not arguments["--check"]:
        print(page, end="")
    elif PAGE.read_text() != page:
        print(f"{PAGE.relative_to(ROOT)} is out of date. Run `make format`.", file=sys.stderr)
        return 1
    return 0


def limits() -> Iterator[Limit]:
    """Yield the limits of all modules."""
    for file in (ROOT / "zmqim").rglob("*.py"):
        module = ".".join(file.relative_to(ROOT).with_suffix("").parts)
        for pair in pairwise(ast.parse(file.read_text()).body):
            match pair:
                case (
                    ast.Assign([ast.Name(name)]) | ast.AnnAssign(ast.Name(name)),
                    ast.Expr(ast.Constant(str(text))),
                ):
                    subject, _, effect = " ".join(text.split()).partition(REACHED)
                    if effect:
                        yield Limit(module, name, first_sentence(subject), first_sentence(effect))


def first_sentence(text: str) -> str:
    """Return the first sentence without its full stop."""
    return text.partition(". ")[0].removesuffix(".").removeprefix("Maximum ")


def value_of(limit: Limit) -> str:
    """Return the value in the largest unit that divides it."""
    value = getattr(import_module(limit.module), limit.name)
    for word in limit.name.split("_"):
        for size, unit in UNITS.get(word, ()):
            if isinstance(value, int) and value % size == 0:
                return f"{value // size:,}{unit}"
    return f"{value:,}" if isinstance(value, int) else str(value)


if __name__ == "__main__":
    sys.exit(main())
