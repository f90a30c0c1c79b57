"""The declarations of operations, queries and features. A leader checks each request by them."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any, Generic, TypeVar

from zmqim.chat.encoding import Operation, Query, Result
from zmqim.chat.schema.row_kinds import RowKind


class Sender(Enum):
    """The sender of an operation."""

    GATEWAY = auto()
    PARTITION = auto()
    """The outbox of another partition. The operation can arrive twice, and has no result."""
    LEADER = auto()
    """The partition's own leader. A storage rejects the operation from anybody else."""


class Route(Enum):
    """Which partition takes an operation. The value names the fields that decide."""

    CHANNEL = ("channel_type", "channel_id")
    USER = ("uid",)
    ANY = None


class Content(Enum):
    """The effect of an operation on content that users wrote."""

    NONE = auto()
    CARRIES = auto()
    """`zmqim segment seal` reports each reader that keeps such an entry in the log."""
    DELETES = auto()
    """The partition is busy for such an operation while too many deletions are unfinished."""


_OperationT = TypeVar("_OperationT", bound=Operation)
_QueryT = TypeVar("_QueryT", bound=Query)


@dataclass(frozen=True)
class OperationKind(Generic[_OperationT]):
    """The declaration of an operation."""

    struct: type[_OperationT]
    sender: Sender
    route: Route
    content: Content
    check: Callable[[_OperationT], None]
    """Raises `WireError` if a field is out of bounds."""
    log_version: int
    """A leader logs the operation only when the partition has this version of the log
    (`zmqim.releases`)."""
    has_fallback: bool = False
    """True if a gateway can serve its call with earlier operations too. Until the version has
    risen, the leader then always refuses the operation as unknown, and never asks for a retry."""
    may_be_late: bool = False
    """True if a late copy undoes nothing, as with a message. For each other operation of a gateway,
    the leader refuses a copy that follows a later change with the same route key
    (`zmqim.chat.tickets`). `Route.ANY` counts as all route keys of the partition."""

    def __post_init__(self) -> None:
        for field in self.route.value or ():
            if field not in self.struct.__struct_fields__:
                raise ValueError(f"{self.struct.__name__} needs the field {field} for its route")


@dataclass(frozen=True)
class QueryKind(Generic[_QueryT]):
    """The declaration of a query."""

    struct: type[_QueryT]
    check: Callable[[_QueryT], None]
    """Raises `WireError` if the query would read too much."""
    is_small: bool = False
    """True if the answer has no messages and no long lists. A user's budget then reserves no large
    read."""
    reads_history: bool = False
    """True if a gateway sets the field `past_removal` where removed members may read all."""
    reads_log: bool = False
    """True if the answer comes from the log, and needs no confirmed leadership."""
    reads_clock: bool = False
    """True if the answer has a watermark. An idle leader then logs an entry with a new stamp."""


@dataclass(frozen=True, kw_only=True)
class Feature:
    """All declarations of one folder in `zmqim.chat.features`."""

    rows: list[RowKind]
    operations: list[OperationKind[Any]]
    queries: list[QueryKind[Any]]
    results: list[type[Result]]
