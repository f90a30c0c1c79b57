"""Calls of the HTTP API in a simulated cluster, written as programs that make one call after
another.

A program is a generator: it yields a `Call` and gets the result, or it yields a pause in
microseconds. `Calls.run` starts a program. With `handling`, a program runs a real handler of the
HTTP API.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Generator, Sequence
from contextlib import closing, suppress
from functools import partial
from random import Random
from types import SimpleNamespace, coroutine
from typing import NamedTuple, TypeVar, cast

from msgspec.structs import replace

from tools.simulator.cluster.nodes import GatewayNode
from tools.simulator.world import MS, World
from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.channels import SYSTEM_UID
from zmqim.chat.encoding import encode
from zmqim.chat.machine.reading import answer
from zmqim.chat.machine.state import ChatState
from zmqim.chat.operations import Operation, decode_operation
from zmqim.chat.queries import Query, decode_query
from zmqim.chat.results import Result, decode_result
from zmqim.gateway.plugin import Answer, GatewayPort
from zmqim.http_api.partitions.caller import Caller, Shared
from zmqim.topology.behaviours import NO_BEHAVIOURS, Behaviours
from zmqim.topology.chat_settings import ChatSettings

DEADLINE_MS = 5_000
POLL_US = 500 * MS
"""Interval at which a caller checks whether the gateway that it asked has died."""
AGAIN_US = 300 * MS
"""Pause before a call without a definite answer is repeated."""


class Call(NamedTuple):
    """A request to the partition of the route key `key`. `make` returns the operation or query for
    one attempt, so that a repeat can differ. `what` names the call in reports."""

    what: str
    kind: ItemKind
    key: bytes
    make: Callable[[], Operation | Query]


Steps = Generator["Call | int", "Result | None", None]
ResultT = TypeVar("ResultT", bound=Result)
AnswerT = TypeVar("AnswerT")


def reading(
    key: bytes, query: Query, kind: type[ResultT]
) -> Generator[Call | int, Result | None, ResultT]:
    """Send a query to the partition of `key`, and return the answer. A program calls this with
    `yield from`."""
    result = yield Call(type(query).__name__, ItemKind.READ, key, lambda: query)
    assert isinstance(result, kind), result
    return result


def writing(
    key: bytes, make: Callable[[], Operation]
) -> Generator[Call | int, Result | None, Result]:
    """Send an operation to the partition of `key`, and return the answer. A program calls this with
    `yield from`."""
    result = yield Call(type(make()).__name__, ItemKind.WRITE, key, make)
    assert result is not None
    return result


def storing(key: bytes, operation: Operation) -> Steps:
    """Send an operation whose answer does not matter."""
    yield from writing(key, lambda: operation)


def run_on(state: ChatState, steps: Steps) -> None:
    """Run a program that only reads, and answer its queries from `state`."""
    result = None
    with suppress(StopIteration):
        while True:
            call = steps.send(result)
            assert isinstance(call, Call)
            result = answer(state, decode_query(encode(call.make())))


def partition_calls(
    random: Random,
    partitions: int,
    behaviours: Behaviours = NO_BEHAVIOURS,
    chat: ChatSettings | None = None,
) -> Caller:
    """Return the caller for `handling`."""
    # These handlers use no other part of a gateway.
    return Caller(Shared(cast(GatewayPort, _Port(random, behaviours)), partitions, chat))


def handling(handler: Awaitable[AnswerT]) -> Generator[Call | int, Result | None, AnswerT]:
    """Run a handler of the HTTP API, and return its answer. Each request of the handler becomes a
    `Call`. A program calls this with `yield from`."""
    return (yield from handler.__await__())


def cut_short(steps: Steps, count: int) -> Steps:
    """Make only the first `count` calls of `steps`, as a handler does whose gateway dies."""
    result = None
    with closing(steps), suppress(StopIteration):
        for _ in range(count):
            result = yield steps.send(result)


class _Port:
    """The gateway of a handler. It sends one request after the other, each until it is done."""

    def __init__(self, random: Random, behaviours: Behaviours) -> None:
        self._random = random
        self.system_uids = frozenset((SYSTEM_UID,))
        self.context = SimpleNamespace(topology=SimpleNamespace(behaviours=behaviours))

    # A run can end before a handler awaits a request. With `async def`, Python would warn of that.
    @coroutine
    def ask(
        self, kind: ItemKind, key: bytes, body: bytes, deadline_ms: int
    ) -> Generator[Call, Result, Answer]:
        asked = decode_query(body) if kind == ItemKind.READ else decode_operation(body)
        if hasattr(asked, "request_id"):
            # The handler's id does not follow from the seed.
            asked = replace(asked, request_id=self._random.randbytes(16))
        result = yield Call(type(asked).__name__, kind, key, lambda: asked)
        return Answer(OutcomeCode.DONE, encode(result))

    def count(self, name: str) -> None:
        """Count nothing, because no check reads the counters of handlers."""


class _OpenCall:
    __slots__ = ("attempt", "call", "is_done", "then")

    def __init__(self, call: Call, then: Callable[[Result], None]) -> None:
        self.call = call
        self.then = then
        self.attempt = 0
        self.is_done = False


class Calls:
    """The calls of all programs."""

    def __init__(self, world: World, gateways: Sequence[GatewayNode]) -> None:
        self._world = world
        self._gateways = gateways
        self._random = world.fork()
        self._open: dict[int, str] = {}
        self._last = 0

    @property
    def waiting(self) -> list[str]:
        """For each running program, the name of the call that it waits for, or "time"."""
        return list(self._open.values())

    def run(self, steps: Steps) -> None:
        """Start a program."""
        self._last += 1
        self._go(self._last, steps, None)

    def _go(self, number: int, steps: Steps, result: Result | None) -> None:
        try:
            wanted = steps.send(result)
        except StopIteration:
            self._open.pop(number, None)
            return
        if isinstance(wanted, int):
            self._open[number] = "time"
            self._world.after(wanted, partial(self._go, number, steps, None))
        else:
            self._open[number] = wanted.what
            self._ask(_OpenCall(wanted, partial(self._go, number, steps)))

    def _ask(self, asked: _OpenCall) -> None:
        if asked.is_done:
            return
        asked.attempt += 1
        gateway = self._random.choice(self._gateways)
        if not gateway.is_alive or gateway.sockets.is_stopped:
            self._world.after(AGAIN_US, partial(self._ask, asked))
            return
        call, attempt = asked.call, asked.attempt
        then = partial(self._answered, asked, attempt)
        gateway.ask(call.kind, call.key, encode(call.make()), DEADLINE_MS, then)
        until = self._world.now + 2 * DEADLINE_MS * MS
        check = partial(self._repeat_if_lost, asked, attempt, gateway, gateway.incarnation, until)
        self._world.after(POLL_US, check)

    def _answered(self, asked: _OpenCall, attempt: int, code: int, result: bytes) -> None:
        if asked.is_done:
            return
        if code == OutcomeCode.DONE:
            asked.is_done = True
            asked.then(decode_result(result))
        elif attempt == asked.attempt:
            self._world.after(AGAIN_US, partial(self._ask, asked))

    def _repeat_if_lost(
        self, asked: _OpenCall, attempt: int, gateway: GatewayNode, incarnation: int, until: int
    ) -> None:
        if asked.is_done or attempt != asked.attempt:
            return
        if gateway.incarnation == incarnation and gateway.is_alive and self._world.now < until:
            check = partial(self._repeat_if_lost, asked, attempt, gateway, incarnation, until)
            self._world.after(POLL_US, check)
        else:
            self._ask(asked)
