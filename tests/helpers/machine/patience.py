"""Lets tests wait longer while the machine has more work than cores."""

from __future__ import annotations

import os

FACTOR_MAX = 4.0


def stretched(seconds: float) -> float:
    """Return the bound of a wait at the present load. On a quiet machine it is `seconds`."""
    load = os.getloadavg()[0] / len(os.sched_getaffinity(0))
    return seconds * min(max(load, 1.0), FACTOR_MAX)
