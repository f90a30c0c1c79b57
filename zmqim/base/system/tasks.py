"""Makes the error of a background task visible, although nobody awaits the task."""

from __future__ import annotations

import asyncio


def raise_error_of(task: asyncio.Task[None]) -> None:
    """Raise the exception that ended the task, so that the loop reports the bug."""
    if not task.cancelled():
        task.result()
