"""The scopes of named API keys, and the rights of users.

A key with the scope `read` reads data, one with `send` sends messages, and one with `manage`
does everything else. Each call declares its scope. `moderate` allows a few calls of these scopes.
"""

from __future__ import annotations

from enum import StrEnum
from typing import Final, NamedTuple


class Scope(StrEnum):
    """A group of calls that a named API key allows. A key can have several scopes."""

    READ = "read"
    SEND = "send"
    MANAGE = "manage"
    MODERATE = "moderate"


FULL_SCOPES: Final = (Scope.READ, Scope.SEND, Scope.MANAGE)
"""The scopes that together allow each call."""


class ApiKey(NamedTuple):
    """The key with which a backend makes a call. Only built-in names have a ``_``."""

    name: str
    scopes: tuple[Scope, ...] = tuple(Scope)


class Right(StrEnum):
    """The right that a user needs for a call under /me/. `me.policy` checks it."""

    OWN = "own"
    """The call is about the user's own data. A channel in the request needs HISTORY."""
    HISTORY = "history"
    """The user is or was a member."""
    MEMBER = "member"
    WRITE = "write"
    """The user is a member who may send."""
    SEND = "send"
    """The user may send. Some types of channels allow that without a membership."""
    STREAM = "stream"
    """As WRITE, and `stream_uids` in `[me]` has the user."""
    EDIT = "edit"
    RECALL = "recall"


class Cost(StrEnum):
    """The limits of `[public]` that a user's call counts towards."""

    FREE = "free"
    """The call stores nothing, or ends the user's login."""
    BYTES = "bytes"
    """The writes of the call count as stored bytes."""
    MESSAGE = "message"
    """Other people see the change, so the call also counts as one message."""
