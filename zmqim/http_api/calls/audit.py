"""The declaration with which a call gets an entry in the audit log:

    @post("/group/mute", ..., audit=Audit("mute"))

`zmqim.http_api.serving.recorder` makes the entry from the fields of the request.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any, Literal

ActionName = Literal["delete", "ban", "mute", "remove", "erase", "role", "disband"]


@dataclass(frozen=True)
class Audit:
    """The action of a call, in the words of the audit log."""

    action: ActionName
    only_if: Callable[[Any], object] | None = None
    """Takes the request, and returns whether this call gets an entry."""
    completed: Callable[[Any], Any] | None = None
    """Takes the request, and returns it with the values that the call gives to missing fields."""
    or_if: Callable[[Any, Any], Awaitable[bool]] | None = None
    """Takes a request that fails `only_if`, and the caller. It reads whether the call gets an entry
    all the same. Only the defaults of 0.8 ask this."""
