"""Asks the operator before a change."""

from __future__ import annotations

import sys

from zmqim.errors import UsageError


def confirm(question: str) -> None:
    """Ask on the terminal. Raise UsageError unless the answer is yes."""
    if not sys.stdin.isatty():
        raise UsageError(
            "Nothing was changed: nobody confirmed it.",
            hint="Run this on a terminal, or add --yes.",
        )
    try:
        answer = input(f"{question} [y/N] ").strip().lower()
    except EOFError:
        answer = ""
    if answer not in ("y", "yes"):
        raise UsageError("Nothing was changed.")
