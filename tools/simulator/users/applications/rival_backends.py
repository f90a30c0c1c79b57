"""Backends that change and read the same user or group at once, through different gateways.

Each call has a new request id, as over HTTP. After a failed call, a backend neither waits nor
repeats the call. A reset uploads each member as a part of its own, so that it is a long change.
"""

from __future__ import annotations

import math
from collections.abc import Generator, Sequence
from functools import partial
from typing import Final

from tools.simulator.checks.changing_calls import (
    GROUP_CHANGES,
    USER_CHANGES,
    Action,
    Request,
    Subject,
)
from tools.simulator.checks.history import History
from tools.simulator.checks.linearizable import Call
from tools.simulator.cluster.nodes import GatewayNode
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.calls import AGAIN_US, Steps
from tools.simulator.world import MS, World
from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.channels import route_key_of_channel, route_key_of_user
from zmqim.chat.codes import ChannelType, ListAction
from zmqim.chat.encoding import Value, encode
from zmqim.chat.features.long_changes import model as long_changes
from zmqim.chat.operations import ClearToken, SetToken, SetUser
from zmqim.chat.queries import MembersQuery, UserQuery
from zmqim.chat.results import Done, MembersPage, Rejected, Result, UserRow, decode_result

BACKENDS: Final = 2
MEMBERS: Final = ("rival-a", "rival-b", "rival-c", "rival-d")
DEADLINES_MS: Final = (30, 300, 1_200, 3_500)
"""The times for which a gateway tries a call. They are shorter than those of the HTTP API, so that
many calls fail."""
POLL_US: Final = 25 * MS
"""Interval at which a backend looks for the answer."""
ROUND_US: Final = 1_000 * MS
"""The backends wake at multiples of this time, so that their calls overlap."""

_GROUP: Final = int(ChannelType.GROUP)

_Requests = Generator[Value, Result, Result | None]
"""Yields the requests of a call, and returns its result, or None if the call does not count."""


class RivalBackends(ApiUser):
    """The backends of one subject: a user for an even `number`, and a group for an odd one."""

    def __init__(
        self, world: World, history: History, gateways: Sequence[GatewayNode], number: int
    ) -> None:
        super().__init__(world, history, gateways)
        self._gateways = gateways
        self._is_group = bool(number % 2)
        name = self._name = f"t{number}"
        self._key = route_key_of_channel(_GROUP, name) if number % 2 else route_key_of_user(name)
        self._made = history.changing_calls.setdefault(name, [])

    def live(self) -> None:
        """Change and read the subject, until `is_quiet` is set."""
        for _ in range(BACKENDS):
            self.calls.run(self._live())

    def begin(self, gateway: GatewayNode, request: Request, deadline_ms: int) -> Call[Request]:
        """Make a call, and return its record in the history."""
        call = Call(self._world.now, math.inf, False, request.action.is_change, request)
        self._made.append(call)
        requests = self._requests(request)
        self._ask(call, gateway, deadline_ms, requests, next(requests))
        return call

    def _live(self) -> Steps:
        random = self._random
        while not self.is_quiet:
            if self._is_group:
                change = Request(random.choice(GROUP_CHANGES), random.choice(MEMBERS))
                if change.action is Action.RESET:
                    uids = random.sample(MEMBERS, random.randint(0, len(MEMBERS) - 1))
                    change = Request(Action.RESET, " ".join(sorted(uids)))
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
        incarnation = gateway.incarnation
        call = self.begin(gateway, request, self._random.choice(DEADLINES_MS))
        while call.ended == math.inf:
            if not gateway.is_alive or gateway.incarnation != incarnation:
                call.ended = self._world.now
            yield POLL_US

    def _requests(self, request: Request) -> _Requests:
        if request.action is Action.RESET:
            return (yield from self._reset(request.name.split()))
        if request.action is Action.READ and self._is_group:
            return (yield from self._read_members())
        return (yield self._asked(request))

    def _reset(self, uids: list[str]) -> _Requests:
        """Decide a reset, and do not wait for its steps, as a gateway that dies at this moment."""
        group, upload = (_GROUP, self._name), 0
        for uid in uids[:-1]:
            request_id = self._random.randbytes(16)
            done = yield long_changes.UploadPart(*group, upload, [uid], True, request_id)
            if not isinstance(done, Done):
                return None
            upload = done.log_index
        which, request_id = long_changes.MEMBERS, self._random.randbytes(16)
        reset = long_changes.ChangeSet(
            *group, which, ListAction.SET, uids[-1:], upload, None, request_id
        )
        return (yield reset)

    def _read_members(self) -> _Requests:
        """Read the members, unless a reset may be between two of its steps."""
        work = yield long_changes.WorkQuery(_GROUP, self._name)
        page = yield MembersQuery(_GROUP, self._name, "", len(MEMBERS))
        assert isinstance(work, long_changes.OpenWork)
        assert isinstance(page, MembersPage)
        return None if work.begun or page.version > work.index else page

    def _asked(self, request: Request) -> Value:
        name, request_id = self._name, self._random.randbytes(16)
        match request.action:
            case Action.SET_TOKEN:
                return SetToken(name, 0, 0, request.name.encode(), b"hash", request_id)
            case Action.LOG_OUT:
                return ClearToken(name, 0, request_id)
            case Action.BAN | Action.LIFT_BAN:
                return SetUser(name, request.action is Action.BAN, False, request_id=request_id)
            case Action.ADD | Action.REMOVE:
                action = ListAction.ADD if request.action is Action.ADD else ListAction.REMOVE
                which, uids = long_changes.MEMBERS, [request.name]
                return long_changes.ChangeSet(
                    _GROUP, name, which, action, uids, 0, None, request_id
                )
            case _:
                return UserQuery(name, 0)

    def _ask(
        self,
        call: Call[Request],
        gateway: GatewayNode,
        deadline_ms: int,
        requests: _Requests,
        asked: Value,
    ) -> None:
        incarnation = gateway.incarnation

        def ask_next(following: Value) -> None:
            if gateway.is_alive and gateway.incarnation == incarnation:
                self._ask(call, gateway, deadline_ms, requests, following)

        def answered(code: int, body: bytes) -> None:
            if code != OutcomeCode.DONE:
                self._failed(call, code)
                return
            try:
                self._world.after(1, partial(ask_next, requests.send(decode_result(body))))
            except StopIteration as end:
                self._ended(call, end.value)

        kind = ItemKind.WRITE if call.is_change else ItemKind.READ
        gateway.ask(kind, self._key, encode(asked), deadline_ms, answered)

    def _ended(self, call: Call[Request], result: Result | None) -> None:
        call.ended = self._world.now
        if result is None or _is_busy(result):
            self._made.remove(call)
        else:
            call.is_known, call.answer = True, self._answer_in(result)

    def _answer_in(self, result: Result) -> object:
        if isinstance(result, UserRow):
            return Subject(result.salt.decode(), result.ban)
        if isinstance(result, MembersPage):
            return Subject(members=frozenset(result.uids))
        return isinstance(result, Done | long_changes.OpenWork)

    def _failed(self, call: Call[Request], code: int) -> None:
        call.ended = self._world.now
        # A storage can refuse a frame, and accept its duplicate. TCP makes no duplicates.
        if code != OutcomeCode.UNKNOWN and not self._history.has_duplicates:
            self._made.remove(call)  # The gateway says that nothing was stored.


def _is_busy(result: Result) -> bool:
    return isinstance(result, Rejected) and result.reason == long_changes.UNDER_WAY.reason
