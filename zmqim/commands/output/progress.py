"""Progress of long work, on stderr."""

from __future__ import annotations

import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from time import monotonic
from typing import Final

from zmqim.base.progress import ProgressMeter
from zmqim.commands.output.escaping import escaped, unescaped

_TERMINAL_SECONDS: Final = 0.2
_LOG_SECONDS: Final = 5.0
_STATUS_SECONDS: Final = 60.0
_MB: Final = 1_000_000


def redraw_line(text: str) -> None:
    """Replace the last line of the terminal on stderr."""
    print(f"\r{escaped(text)}\x1b[K", end="", file=unescaped(sys.stderr), flush=True)


def say_between(text: str) -> None:
    """Print a message on stderr. In a terminal it replaces a line of progress."""
    if sys.stderr.isatty():
        redraw_line("")
    print(text, file=sys.stderr, flush=True)


class ProgressLine:
    """Shows on stderr how many bytes a job has done, and how much time is left."""

    def __init__(self, verb: str, total: int = 0, weights: Sequence[float] = (1,)) -> None:
        """`verb` and `total` describe the first phase. `weights` has each phase's share of the
        time (`zmqim.base.progress`)."""
        self._meter = ProgressMeter(weights)
        self._verb = verb
        self.total = total
        """Expected number of bytes, or 0 if it is unknown."""
        self.done = 0
        self._is_terminal = sys.stderr.isatty()
        self._pause = _TERMINAL_SECONDS if self._is_terminal else _LOG_SECONDS
        self._next = monotonic() + self._pause
        self._is_shown = False

    def weigh(self, weights: Sequence[float]) -> None:
        """Set the weights of a job that learns its size after its start. Call this before `add`."""
        self._meter = ProgressMeter(weights)

    def extrapolate(self, parts_done: int, parts: int) -> None:
        """Estimate the total of a phase with `parts` similar parts, such as partitions."""
        self.total = self.done * parts // parts_done

    def next_phase(self, verb: str, total: int) -> None:
        """Count the present phase as finished, and begin a phase of `total` bytes."""
        self._meter.next_phase()
        self._verb, self.total, self.done = verb, total, 0

    def add(self, size: int) -> None:
        """Add `size` bytes, and show the progress from time to time."""
        is_first = not self.done
        self.done += size
        if monotonic() < self._next:
            if is_first:
                self._meter.measure(monotonic(), self.done, self.total)  # Starts the clock.
            return
        self._next = monotonic() + self._pause
        of = f" of {max(self.total, self.done) / _MB:,.1f}" if self.total else ""
        text = f"{self._verb} {self.done / _MB:,.1f}{of} MB" if self.done or of else self._verb
        text = self._meter.measure(monotonic(), self.done, self.total).after(text)
        if self._is_terminal:
            self._is_shown = True
            redraw_line(text)
        else:
            print(text, file=sys.stderr, flush=True)

    def clear(self) -> None:
        """Remove the line from a terminal, before something else is printed."""
        if self._is_shown:
            self._is_shown = False
            redraw_line("")


@contextmanager
def after_interruption(text: str) -> Iterator[None]:
    """Print `text` if Ctrl-C interrupts the work in the `with` block."""
    try:
        yield
    except KeyboardInterrupt:
        # `zmqim.cli` ends the line.
        print(f"\n{text}", end="", file=sys.stderr)
        raise


class StatusLine:
    """Shows a changing status line on stderr."""

    def __init__(self, pause_seconds: float = _STATUS_SECONDS) -> None:
        self._pause_seconds = pause_seconds
        self._is_terminal = sys.stderr.isatty()
        self._next = 0.0

    def show(self, text: str) -> None:
        """Show the present status. Outside of a terminal, print at most one line in
        `pause_seconds`."""
        if self._is_terminal:
            redraw_line(text)
        elif monotonic() >= self._next:
            self._next = monotonic() + self._pause_seconds
            print(text, file=sys.stderr, flush=True)

    def clear(self) -> None:
        """Remove the line from a terminal, before something else is printed."""
        if self._is_terminal:
            redraw_line("")
