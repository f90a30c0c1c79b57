"""Requests whose caller can go on without an answer, for example because it retries later.

The notifier, the webhooks and the clean-up are jobs of the server. They have no identity and no
budget, so the gateway's port is their caller.
"""

from __future__ import annotations

from collections.abc import Awaitable
from typing import Protocol, TypeVar

from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.encoding import Operation, Query, Result, encode
from zmqim.chat.results import decode_result
from zmqim.errors import WireError
from zmqim.gateway.plugin import Answer
from zmqim.limits import READ_DEADLINE_MS, SEND_DEADLINE_MS

PageT = TypeVar("PageT", bound=Result)


class AnyCaller(Protocol):
    """A `GatewayPort`, or the `Caller` of an HTTP call."""

    def ask(self, kind: int, key: bytes, body: bytes, deadline_ms: int) -> Awaitable[Answer]: ...

    def count(self, counter: str) -> None: ...


async def try_read(
    caller: AnyCaller, key: bytes, query: Query, kind: type[PageT], ms: int = READ_DEADLINE_MS
) -> PageT | None:
    """Return the answer of the partition of `key`, or None if no such answer comes within `ms`."""
    page = result_of(caller, await caller.ask(ItemKind.READ, key, encode(query), ms))
    return page if isinstance(page, kind) else None


async def try_write(
    caller: AnyCaller, key: bytes, operation: Operation, ms: int = SEND_DEADLINE_MS
) -> Result | None:
    """Return the result of an operation, which may be a refusal. Return None without a result."""
    return result_of(caller, await caller.ask(ItemKind.WRITE, key, encode(operation), ms))


def result_of(caller: AnyCaller, answer: Answer) -> Result | None:
    """Return the result in an answer, or None if the request has failed."""
    try:
        return decode_result(answer.result) if answer.code == OutcomeCode.DONE else None
    except WireError:
        caller.count("wire_errors")
        return None
