"""The number of examples that hypothesis tries in a state machine."""

from __future__ import annotations

import os


def examples(few: int) -> int:
    """Return `few` for `make test`, and ZMQIM_EXAMPLES times as many for `make soak`."""
    return few * int(os.environ.get("ZMQIM_EXAMPLES", "1"))
