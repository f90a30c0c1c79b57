"""The pages that the calls for changes, receipts and search return."""

from __future__ import annotations

from typing import NamedTuple

from zmqim.client.messages import Message


class Changes(NamedTuple):
    """A page of the feed of a channel's changes."""

    messages: list[Message]
    """The newest state of each changed message."""
    cursor: str
    """The cursor for the next call."""
    has_more: bool
    needs_reload: bool
    """True if the feed begins anew. Keep the cursor, then read the history again."""


class Receipts(NamedTuple):
    """The readers of a message. The sender does not count."""

    read_count: int
    unread_count: int
    readers: list[str]
    """A page of the readers."""
    cursor: str
    """The cursor for the next page."""
    has_more: bool


class Hits(NamedTuple):
    """A page of the messages that a search has found, newest first."""

    messages: list[Message]
    total: int
    is_incomplete: bool
    """True if messages may be missing, for example while the cluster builds an index."""
