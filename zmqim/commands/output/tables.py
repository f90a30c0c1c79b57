"""Tables for people. They fit into the terminal, or into PIPE_WIDTH columns in a pipe."""

from __future__ import annotations

import sys

from rich.console import Console
from rich.table import Table

PIPE_WIDTH = 200


def print_table(table: Table) -> None:
    """Print a table on stdout."""
    stdout_console().print(table)


def stdout_console() -> Console:
    """Return a console for stdout. It passes a BrokenPipeError of stdout on."""
    width = None if sys.stdout.isatty() else PIPE_WIDTH
    return _Console(highlight=False, width=width)


class _Console(Console):
    def on_broken_pipe(self) -> None:
        raise BrokenPipeError  # `zmqim.cli` then ends the command.
