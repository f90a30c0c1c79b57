"""Measure whether costs grow with the past, and print each figure beside its target.

Usage:
  tools.bench.growth [ROW...] [options]

Rows (all of them, if you name none):
{rows}

Options:
  --build FOLDER  The build that the servers run, for example `.compiled` of another clone.
  --scale X       Multiply all sizes and durations. The targets are for 1 [default: 1].
  --json          Print one line of JSON instead of text.
  -h --help       Show this.

`make growth GROWTH="ROW..."` compiles zmqim first. The exit code is 1 if a row could not be
measured, 2 if an argument is wrong, and 130 after Ctrl-C. A missed target does not change it.
"""

from __future__ import annotations

import json
import math
from pathlib import Path

from tools.bench.growth import segments, syncs
from tools.bench.growth.row import Figure, Row, Setting
from tools.bench.parts.builds import THIS_BUILD, build_of
from tools.bench.parts.command_line import FAILURES, Arguments, run_tool, say, text_of
from zmqim.errors import EXIT_FAILED, EXIT_INTERRUPTED, EXIT_OK, UsageError

ROWS: dict[str, Row] = {
    "segments": segments.segments,
    "unchanged": syncs.unchanged,
    "acknowledged": syncs.acknowledged,
    "waiting": syncs.waiting,
    "beside": syncs.beside,
}
"""The measurements by name. `--help` shows the first line of each docstring."""


def main(arguments: Arguments) -> int:
    """Run the command and return its exit code."""
    names, scale = _names_of(arguments["ROW"]), _scale_of(arguments["--scale"])
    build = THIS_BUILD if arguments["--build"] is None else build_of(arguments, "--build")
    figures, code = _measure(names, build, scale)
    if arguments["--json"]:
        rows = [{"row": name, **one._asdict(), "is_met": one.is_met} for name, one in figures]
        print(json.dumps({"build": str(build), "scale": scale, "figures": rows}))
    else:
        for name, one in figures:
            verdict = "met" if one.is_met else "MISSED"
            print(f"{name}: {one.title}")
            print(f"  {one.value:.2f} {one.unit}, target {one.target:g}: {verdict} ({one.detail})")
    return code


def _usage() -> str:
    lines = [f"  {name:14}{(row.__doc__ or name).splitlines()[0]}" for name, row in ROWS.items()]
    return __doc__.format(rows="\n".join(lines))


def _names_of(given: list[str]) -> list[str]:
    for name in given:
        if name not in ROWS:
            raise UsageError(f"There is no row {name!r}. Use {', '.join(ROWS)}.")
    return given or list(ROWS)


def _scale_of(text: str) -> float:
    if not text.replace(".", "", 1).isdecimal() or not 0 < float(text) < math.inf:
        raise UsageError(f"--scale must be a number above 0, not {text!r}.")
    return float(text)


def _measure(names: list[str], build: Path, scale: float) -> tuple[list[tuple[str, Figure]], int]:
    """Return the figures with the names of their rows, and the exit code."""
    figures: list[tuple[str, Figure]] = []
    code = EXIT_OK
    for number, name in enumerate(names, 1):
        say(f"row {number} of {len(names)}: {name}")
        try:
            figures += [(name, one) for one in ROWS[name](Setting(build, scale))]
        except FAILURES as error:
            say(f"  could not measure: {text_of(error)}")
            code = EXIT_FAILED
        except KeyboardInterrupt:
            say("stopped")
            return figures, EXIT_INTERRUPTED
    return figures, code


if __name__ == "__main__":
    run_tool(_usage(), main)
