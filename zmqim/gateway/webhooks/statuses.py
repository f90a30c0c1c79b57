"""Tell an application which users come and go on this gateway (user.onlinestatus).

Each change waits for WEBHOOK_STATUSES_MS before the gateway asks a router for the user's sessions
on other gateways. Otherwise, if a user's sessions on two gateways end at the same moment, each
gateway could still count the session on the other.

The gateway asks again for each retry of a post. Otherwise a retry with old counts could arrive
after a newer entry of another gateway, and the application would keep the old counts.

After a crash, the next process first posts the end of each session that the application may still
count (`online_file`). A change can still get lost, for example if the application is down. The
application can then query the current presence over HTTP (`stale_statuses`).
"""

from __future__ import annotations

import asyncio
import time
from collections import Counter, deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Final, Protocol

from zmqim.bus.messages import OnlineSession
from zmqim.errors import DeadlinePassed
from zmqim.gateway.application.reporter import Reporter
from zmqim.gateway.plugin import SessionChanged
from zmqim.gateway.webhooks.batch import Batch
from zmqim.gateway.webhooks.delivery import Delivery
from zmqim.gateway.webhooks.events import status_of, statuses_body
from zmqim.gateway.webhooks.online_file import OnlineFile
from zmqim.limits import WEBHOOK_STATUSES_BATCH_MAX, WEBHOOK_STATUSES_MAX
from zmqim.topology.webhook_settings import USER_ONLINE

WEBHOOK_STATUSES_MS = 500
"""Time for which user.onlinestatus events are collected for one POST."""

FINISH_MS_MAX: Final = 2 * WEBHOOK_STATUSES_MS
"""Maximum time for which a gateway that stops posts its last changes, per webhook. When reached:
the other changes are lost."""
_FINISH_PAUSE_MS: Final = 20
_FORMER_PAUSE_MS: Final = 2_000
"""Time for the routers to drop the sessions of other processes that have crashed with this one."""


class Presence(Reporter, Protocol):
    """The methods of `GatewayPort` that this module needs."""

    @property
    def name(self) -> str:
        """Name of this gateway."""

    async def online_sessions(self, uids: Sequence[str]) -> list[OnlineSession]:
        """Return the open sessions of `uids` on all gateways."""


class Statuses:
    """Queues the changes of users' online status for one webhook, and posts them."""

    def __init__(
        self, delivery: Delivery, port: Presence, clock: Callable[[], float] = time.monotonic
    ) -> None:
        self._delivery = delivery
        self._port = port
        self._clock = clock
        self._waiting: deque[tuple[float, SessionChanged]] = deque()
        """Each change with the time from which it may be posted."""
        self._posting = asyncio.Lock()
        """Lets only one batch be on its way, so that the changes stay in order."""
        self._file: OnlineFile | None = None
        self._capacity = WEBHOOK_STATUSES_MAX
        self.has_dropped = False
        """True if a change was dropped. `report_stale` resets this flag."""

    def resume(self, file: OnlineFile) -> None:
        """Queue the end of the former process's sessions, and keep the new sessions in `file`. Call
        this before `add`."""
        due = self._clock() + _FORMER_PAUSE_MS / 1_000
        self._waiting.extend((due, change) for change in file.read_former())
        self._capacity += len(self._waiting)
        self._file = file

    def add(self, change: SessionChanged) -> None:
        """Queue the change that a session opened or ended. When the queue is full, drop the oldest
        change."""
        self._waiting.append((self._clock() + WEBHOOK_STATUSES_MS / 1_000, change))
        while len(self._waiting) > self._capacity:
            self._settle([self._waiting.popleft()[1]])
            self._port.count("webhook_statuses_dropped")
            self.has_dropped = True

    async def run(self) -> None:
        """Post the queued changes, until cancelled."""
        while True:
            if not await self.tell():
                await asyncio.sleep(WEBHOOK_STATUSES_MS / 1_000)

    async def finish(self, ms_max: int = FINISH_MS_MAX) -> None:
        """Post the last changes of a gateway that stops, for at most `ms_max`."""
        with suppress(TimeoutError):
            async with asyncio.timeout(ms_max / 1_000):
                while self._waiting or self._posting.locked():
                    if not await self.tell():
                        await asyncio.sleep(_FINISH_PAUSE_MS / 1_000)
                if self._file is not None:
                    async with self._posting:
                        await self._file.rewrite(self._clock(), is_last=True)

    async def tell(self) -> bool:
        """Post the oldest changes in one batch. Return False if no change can be posted now."""
        async with self._posting:
            if self._file is not None:
                await self._file.rewrite(self._clock())
            return await self._post_batch()

    async def _post_batch(self) -> bool:
        """Post the changes that are due. If no router answers, put the unposted changes back."""
        now = self._clock()
        batch: list[tuple[float, SessionChanged]] = []
        while self._waiting and self._waiting[0][0] <= now:
            if len(batch) == WEBHOOK_STATUSES_BATCH_MAX:
                break
            batch.append(self._waiting.popleft())
        if not batch:
            return False
        changes = Batch([change for _, change in batch])
        if self._file is not None:
            await self._file.add(changes.waiting)
        try:
            await self._delivery.offer(USER_ONLINE, changes, self._body_of)
        except DeadlinePassed:
            self._waiting.extendleft((now, change) for change in reversed(changes.waiting))
            return False
        finally:
            self._settle([change for _, change in batch[: len(batch) - len(changes.waiting)]])
            if changes.failed:
                self._port.count("webhook_statuses_dropped", len(changes.failed))
                self.has_dropped = True
        return True

    def _settle(self, changes: list[SessionChanged]) -> None:
        """Tell the file that these changes were posted or dropped."""
        if self._file is not None:
            for change in changes:
                self._file.settle(change)

    async def _body_of(self, changes: Sequence[SessionChanged]) -> bytes:
        """Return the body of an event, with the sessions that other gateways have now."""
        sessions = await self._port.online_sessions([change.uid for change in changes])
        elsewhere = [one for one in sessions if one.gateway != self._port.name]
        of_device = Counter((one.uid, one.device_flag) for one in elsewhere)
        of_uid = Counter(one.uid for one in elsewhere)
        statuses = [
            status_of(
                change._replace(
                    of_device=change.of_device + of_device[change.uid, change.device_flag],
                    of_uid=change.of_uid + of_uid[change.uid],
                )
            )
            for change in changes
        ]
        return statuses_body(statuses)
