"""A backend that gives a user one new token after the other, also right after a call that failed.

Each call has a new request id, as over HTTP. So a late copy of a failed call can undo a later call.
A token stands for all changes, because gateways, routers and leaders pass all of them on alike.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Final

from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.channels import route_key_of_user
from zmqim.chat.encoding import encode
from zmqim.chat.operations import SetToken
from zmqim.chat.queries import UserQuery
from zmqim.chat.results import UserRow
from zmqim.sim.checks.history import History, TokenCall
from zmqim.sim.cluster.nodes import GatewayNode
from zmqim.sim.users.calls import AGAIN_US, Calls, Steps, reading
from zmqim.sim.world import MS, World

DEADLINES_MS: Final = (30, 300, 1_200, 3_500)
"""The times for which a gateway tries a call. They are shorter than those of the HTTP API, so that
many calls fail."""
LOOK_US: Final = 25 * MS
"""Interval at which the backend looks for the answer."""
PAUSE_US: Final = (100 * MS, 2_000 * MS)
"""Time from a call to the read of the token. A late copy that arrives in this time is seen."""


class TokenSetter:
    """The calls for one user, one at a time. The salt of a token is the number of its call."""

    def __init__(
        self, world: World, history: History, gateways: Sequence[GatewayNode], uid: str
    ) -> None:
        self.is_quiet = False
        self._world = world
        self._gateways = gateways
        self._uid = uid
        self._key = route_key_of_user(uid)
        self._made = history.token_calls.setdefault(uid, [])
        self._calls = Calls(world, gateways)
        self._random = world.fork()

    def live(self) -> None:
        """Set tokens and read them, until `is_quiet` is set."""
        self._calls.run(self._live())

    def _live(self) -> Steps:
        while not self.is_quiet:
            gateway = self._random.choice(self._gateways)
            if not gateway.is_alive or gateway.sockets.is_stopped:
                yield AGAIN_US
                continue
            call = TokenCall(self._world.now)
            self._made.append(call)
            yield from self._set(call, gateway)
            if self._random.random() < (0.6 if call.code == OutcomeCode.DONE else 0.1):
                yield self._random.randint(*PAUSE_US)
                row = yield from reading(self._key, UserQuery(self._uid, 0), UserRow)
                call.found = int(row.salt or 0)

    def _set(self, call: TokenCall, gateway: GatewayNode) -> Steps:
        """Make one call, and wait until the gateway answers or dies."""
        salt, life = b"%d" % len(self._made), gateway.life
        body = encode(SetToken(self._uid, 0, 0, salt, b"hash", self._random.randbytes(16)))
        deadline_ms = self._random.choice(DEADLINES_MS)
        gateway.ask(ItemKind.WRITE, self._key, body, deadline_ms, partial(self._answered, call))
        while not call.ended and gateway.is_alive and gateway.life == life:
            yield LOOK_US
        call.ended = call.ended or self._world.now

    def _answered(self, call: TokenCall, code: int, result: bytes) -> None:
        call.ended, call.code = self._world.now, OutcomeCode(code)
