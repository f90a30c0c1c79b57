"""The interface between the command and its measurements."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple


class Setting(NamedTuple):
    """The surroundings of one measurement."""

    build: Path
    """The folder with the package `zmqim` that the servers run."""
    scale: float

    def scaled(self, size: int) -> int:
        """Return a count or a duration at the scale of this run, at least 1."""
        return max(1, round(size * self.scale))


class Figure(NamedTuple):
    """A result. The target is met if `value` is at most `target`."""

    title: str
    value: float
    target: float
    unit: str
    detail: str
    """The measured numbers behind `value`."""

    @property
    def is_met(self) -> bool:
        return self.value <= self.target


Row = Callable[[Setting], list[Figure]]
"""Measures one kind of work. Raises `ZmqimError` if the figures would mislead."""
