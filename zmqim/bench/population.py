"""The users of a run on their server. Each load adds its own connections and actions."""

from __future__ import annotations

import gc
import resource
import secrets
from collections.abc import Container, Iterable, Iterator
from contextlib import contextmanager
from random import Random

from zmqim.bench.clients import Backend
from zmqim.bench.messages import Arrivals, Texts
from zmqim.bench.pace import ACTION_SECONDS_MAX, SETUP_AT_ONCE, SETUP_HINT, Action, Pacer
from zmqim.bench.people import People
from zmqim.bench.target import Target
from zmqim.errors import UsageError
from zmqim.system.process_limits import raise_soft_limits

SPARE_FILES = 1_000
"""Open files for HTTP calls and for users who log in for a moment."""


class Population:
    """People with a backend and a token. The users in `online` must get their pushes."""

    def __init__(self, count: int, target: Target, random: Random, online: Container[str]) -> None:
        self.people = People(count, random)
        self.arrivals = Arrivals()
        self._target = target
        self._random = random
        self._online = online
        self._texts = Texts(random)
        self._token = secrets.token_hex(12)
        self._backend = Backend(target)

    def new_pacer(self) -> Pacer:
        """Return a pacer whose timeout follows the server's clock."""
        return Pacer(ACTION_SECONDS_MAX * self._target.slower)

    async def complete(self, actions: Iterable[Action], hint: str = SETUP_HINT) -> None:
        """Run a step of the set-up. Raise ZmqimError if an action fails."""
        await self.new_pacer().complete(actions, SETUP_AT_ONCE * int(self._target.size), hint)

    @contextmanager
    def _new_message(
        self, sender: str, members: Iterable[str], due: float, prefix: str = ""
    ) -> Iterator[tuple[str, bytes]]:
        """Yield a message, and await its pushes unless the send fails."""
        number, payload = self._texts.message_of(sender)
        number = prefix + number
        receivers = {uid for uid in members if uid != sender and uid in self._online}
        if receivers:
            self.arrivals.awaited[number] = due, receivers
        try:
            yield number, payload
        except BaseException:
            self.arrivals.awaited.pop(number, None)
            raise


def prepare_process(users: int, online: int) -> None:
    """Prepare this process for the connections of `online` users, or raise UsageError."""
    raise_soft_limits()
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
    needed = online + SPARE_FILES
    if files < needed:
        raise UsageError(
            f"{users:,} users need {needed:,} open files, but the limit is {files:,}.",
            hint=f"Lower --users, or run `ulimit -n {needed}` first.",
        )
    gc.set_threshold(50_000, 20, 100)  # A collection in the client would look like a slow server.
