"""Checks the rules of docs/build/http.md for changes that failed (I-32)."""

from __future__ import annotations

from collections.abc import Iterator

from zmqim.bus.messages import OutcomeCode
from zmqim.sim.checks.history import History, TokenCall
from zmqim.sim.world import SECOND

LATE_US_MAX = 10 * SECOND
"""Maximum time after an unknown outcome in which a call can begin that a late copy undoes."""


def changes_stay(history: History) -> Iterator[str]:
    """A read finds the token of the last successful call, or of a call with an unknown outcome that
    ended at most LATE_US_MAX before this call began. A refused call stores nothing."""
    for uid, calls in history.token_calls.items():
        last = 0
        for number, call in enumerate(calls, 1):
            if call.code == OutcomeCode.DONE:
                last = number
            if call.found is None or call.found == last:
                continue
            found = calls[call.found - 1] if call.found else None
            since = calls[last - 1].began if last else 0
            if found is None or not _may_be_late(history, found, since):
                yield f"{uid} has the token of {found} after {call}"


def _may_be_late(history: History, call: TokenCall, since: int) -> bool:
    # A storage can refuse a frame, and accept its duplicate. TCP makes no duplicates.
    is_open = call.code == OutcomeCode.UNKNOWN or (
        call.code != OutcomeCode.DONE and history.has_duplicates
    )
    return is_open and since <= call.ended + LATE_US_MAX
