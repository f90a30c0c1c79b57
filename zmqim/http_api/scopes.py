"""The scopes of named API keys.

A key with the scope `read` reads data, one with `send` sends messages, and one with `manage`
does everything else. Each call declares its scope.
"""

from __future__ import annotations

from enum import StrEnum


class Scope(StrEnum):
    """A group of calls that a named API key allows. A key can have several scopes."""

    READ = "read"
    SEND = "send"
    MANAGE = "manage"
