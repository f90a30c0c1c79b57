"""Backends that change and read the same user or group at once, through different gateways.

Each call has a new request id, as over HTTP. After a failed call, a backend neither waits nor
repeats the call.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import partial
from typing import Final

from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.channels import route_key_of_channel, route_key_of_user
from zmqim.chat.codes import ChannelType
from zmqim.chat.encoding import Value, encode
from zmqim.chat.operations import AddMembers, ClearToken, RemoveMembers, SetToken, SetUser
from zmqim.chat.queries import MembersQuery, UserQuery
from zmqim.chat.results import Done, MembersPage, UserRow, decode_result
from zmqim.sim.checks.changing_calls import GROUP_CHANGES, USER_CHANGES, Action, Request, Subject
from zmqim.sim.checks.history import History
from zmqim.sim.checks.linearizable import Call
from zmqim.sim.cluster.nodes import GatewayNode
from zmqim.sim.users.calls import AGAIN_US, Calls, Steps
from zmqim.sim.world import MS, World

BACKENDS: Final = 2
MEMBERS: Final = ("rival-a", "rival-b")
DEADLINES_MS: Final = (30, 300, 1_200, 3_500)
"""The times for which a gateway tries a call. They are shorter than those of the HTTP API, so that
many calls fail."""
LOOK_US: Final = 25 * MS
"""Interval at which a backend looks for the answer."""
ROUND_US: Final = 1_000 * MS
"""The backends wake at multiples of this time, so that their calls overlap."""

_GROUP: Final = int(ChannelType.GROUP)


class RivalBackends:
    """The backends of one subject: a user for an even `number`, and a group for an odd one."""

    def __init__(
        self, world: World, history: History, gateways: Sequence[GatewayNode], number: int
    ) -> None:
        self.is_quiet = False
        self._world = world
        self._history = history
        self._gateways = gateways
        self._is_group = bool(number % 2)
        name = self._name = f"t{number}"
        self._key = route_key_of_channel(_GROUP, name) if number % 2 else route_key_of_user(name)
        self._made = history.changing_calls.setdefault(name, [])
        self._calls = Calls(world, gateways)
        self._random = world.fork()

    def live(self) -> None:
        """Change and read the subject, until `is_quiet` is set."""
        for _ in range(BACKENDS):
            self._calls.run(self._live())

    def begin(self, gateway: GatewayNode, request: Request, deadline_ms: int) -> Call[Request]:
        """Make a call, and return its record in the history."""
        call = Call(self._world.now, math.inf, False, request.action.is_change, request)
        self._made.append(call)
        kind = ItemKind.WRITE if call.is_change else ItemKind.READ
        body = encode(self._asked(request))
        gateway.ask(kind, self._key, body, deadline_ms, partial(self._answered, call))
        return call

    def _live(self) -> Steps:
        random = self._random
        while not self.is_quiet:
            if self._is_group:
                change = Request(random.choice(GROUP_CHANGES), random.choice(MEMBERS))
            else:
                change = Request(random.choice(USER_CHANGES), random.randbytes(4).hex())
            yield from self._call(change)
            if random.random() < 0.6:
                yield random.randint(1, 2) * ROUND_US - self._world.now % ROUND_US
                yield from self._call(Request(Action.READ))

    def _call(self, request: Request) -> Steps:
        """Make one call, and wait until the gateway answers or dies."""
        gateway = self._random.choice(self._gateways)
        if not gateway.is_alive or gateway.sockets.is_stopped:
            yield AGAIN_US
            return
        life = gateway.life
        call = self.begin(gateway, request, self._random.choice(DEADLINES_MS))
        while call.ended == math.inf:
            if not gateway.is_alive or gateway.life != life:
                call.ended = self._world.now
            yield LOOK_US

    def _asked(self, request: Request) -> Value:
        name, request_id = self._name, self._random.randbytes(16)
        match request.action:
            case Action.SET_TOKEN:
                return SetToken(name, 0, 0, request.name.encode(), b"hash", request_id)
            case Action.LOG_OUT:
                return ClearToken(name, 0, request_id)
            case Action.BAN | Action.LIFT_BAN:
                return SetUser(name, request.action is Action.BAN, False, request_id=request_id)
            case Action.ADD:
                return AddMembers(_GROUP, name, [request.name], False, request_id)
            case Action.REMOVE:
                return RemoveMembers(_GROUP, name, [request.name], False, request_id)
            case _:
                members = MembersQuery(_GROUP, name, "", len(MEMBERS))
                return members if self._is_group else UserQuery(name, 0)

    def _answered(self, call: Call[Request], code: int, body: bytes) -> None:
        call.ended = self._world.now
        if code == OutcomeCode.DONE:
            call.is_known, call.answer = True, _answer_in(body)
        # A storage can refuse a frame, and accept its duplicate. TCP makes no duplicates.
        elif code != OutcomeCode.UNKNOWN and not self._history.has_duplicates:
            self._made.remove(call)  # The gateway says that nothing was stored.


def _answer_in(body: bytes) -> object:
    result = decode_result(body)
    if isinstance(result, UserRow):
        return Subject(result.salt.decode(), result.ban)
    if isinstance(result, MembersPage):
        return Subject(members=frozenset(result.uids))
    return isinstance(result, Done)
