"""Tables for people. They fit into the terminal, or into PIPE_WIDTH columns in a pipe."""

from __future__ import annotations

import sys
from collections.abc import Iterable
from datetime import UTC, datetime
from typing import Any, TextIO

from rich.console import Console, ConsoleOptions, RenderableType
from rich.segment import Segment
from rich.table import Table
from rich.text import Text

from zmqim.commands.output.escaping import CONTROL, escaped, unescaped

PIPE_WIDTH = 200


def print_table(table: Table) -> None:
    """Print a table on stdout."""
    stdout_console().print(table)


def utc_time(ms: int) -> str:
    """Return a time in milliseconds since 1970 as a table shows it, in UTC."""
    return f"{datetime.fromtimestamp(ms / 1000, UTC):%Y-%m-%d %H:%M:%S}"


def stdout_console() -> Console:
    """Return a console for stdout. It passes a BrokenPipeError of stdout on."""
    return console_of(sys.stdout)


def console_of(stream: TextIO) -> Console:
    """Return a console that shows each text as it is: without markup, and with escapes for control
    characters. A `Text` can have a colour."""
    width = None if stream.isatty() else PIPE_WIDTH
    return _Console(file=unescaped(stream), highlight=False, markup=False, emoji=False, width=width)


class _Console(Console):
    def render_str(self, text: str, **how: Any) -> Text:
        """Render a string with escapes for its control characters, which a client may have
        chosen."""
        return super().render_str(escaped(text), **how)

    def render(
        self, renderable: RenderableType, options: ConsoleOptions | None = None
    ) -> Iterable[Segment]:
        """Render as usual, but escape the control characters in a `Text`."""
        if isinstance(renderable, Text) and CONTROL.search(renderable.plain):
            renderable = renderable.blank_copy(escaped(renderable.plain))
        return super().render(renderable, options)

    def on_broken_pipe(self) -> None:
        raise BrokenPipeError  # `zmqim.cli` then ends the command.
