"""Decide when `zmqim apply` believes a failure that is older than the command. This is pure."""

from __future__ import annotations

from typing import Final

from zmqim.node.changes.board import HostReport

NEXT_TRY_SECONDS_MAX: Final = 30.0
"""Maximum wait of `zmqim apply` for the next try of a host that had failed before the command. When
reached: the command ends with the old cause."""


class OldFailures:
    """The operator may just have removed the cause, so only a later try counts."""

    def __init__(self, now: float) -> None:
        self._deadline = now + NEXT_TRY_SECONDS_MAX
        self._tries: dict[str, int] = {}
        """By host: the number of its last try before the command, or -1 once it had no failure."""

    def is_old(self, now: float, report: HostReport) -> bool:
        """Take each report. Return True if it has a failure that no new try has confirmed."""
        if not report.failure:
            self._tries[report.host] = -1
        before = self._tries.setdefault(report.host, report.tries)
        return report.failed_try <= before and now < self._deadline
