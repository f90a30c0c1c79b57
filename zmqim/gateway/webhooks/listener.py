"""`webhook://HOST:PORT/PATH`: the plug-in that tells an application about events."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from functools import partial
from typing import Final

from zmqim.base.system.wall_clock import wall_ms
from zmqim.gateway.application.http_post import Poster
from zmqim.gateway.jobs.reminders.rounds import end_former_reminders, loops_of
from zmqim.gateway.jobs.reminders.tools import Tools
from zmqim.gateway.partitions.client import PartitionClient
from zmqim.gateway.plugin import GatewayPort
from zmqim.gateway.secret_files import watch_of
from zmqim.gateway.webhooks.check_socket import serve_checks
from zmqim.gateway.webhooks.consumer import WebhookConsumer, belongs_here, sharing_of
from zmqim.gateway.webhooks.delivery import Delivery
from zmqim.gateway.webhooks.letters import DeadLetters, letters_of
from zmqim.gateway.webhooks.online_file import OnlineFile
from zmqim.gateway.webhooks.posters import AnyPoster, new_poster
from zmqim.gateway.webhooks.redaction import keep_redacted, redacted
from zmqim.gateway.webhooks.stale_statuses import report_stale
from zmqim.gateway.webhooks.statuses import Statuses
from zmqim.gateway.webhooks.transients import Transients
from zmqim.gateway.workers.locks import WorkerLock
from zmqim.ids import gateway_of
from zmqim.topology.webhook_settings import (
    MESSAGE_OFFLINE,
    STATUSES_STALE,
    USER_ONLINE,
    USER_UNREAD,
    settings_of,
)

TAKE_OVER_SECONDS: Final = 0.2
"""Interval at which a worker checks whether the worker that posts stored messages has ended."""


class WebhookListener:
    """The plug-in for ``webhook://`` URLs. It posts events to an application, and accepts no
    connections."""

    def __init__(self, url: str, port: GatewayPort, settings: Mapping[str, str]) -> None:
        self._url = url
        self._port = port
        self._settings = settings_of(settings)
        self._poster: AnyPoster | None = None
        self._consumer: WebhookConsumer | None = None
        self._lock: WorkerLock | None = None
        self._is_stopping = False
        self._statuses: Statuses | None = None
        self._tasks: list[asyncio.Task[None]] = []
        self._last: list[asyncio.Task[None]] = []

    @property
    def bound(self) -> str:
        """The address ``host:port`` of the application."""
        assert self._poster is not None
        return self._poster.address

    async def start(self) -> None:
        """Start the tasks of the webhook. Raise UsageError if its secret is missing or too short.
        Each worker of a gateway posts its own online changes and `no_persist` messages, but only
        one posts the stored messages. A gateway without workers does that at once."""
        settings, context = self._settings, self._port.context
        behaviours = context.topology.behaviours
        poster = self._poster = new_poster(self._url, settings, behaviours)
        letters = letters_of(context.folder, settings.name)
        name, address = settings.name, poster.address
        redact = partial(redacted, self._port)
        delivery = Delivery(name, address, poster.post, letters, self._port, context.logger, redact)
        if isinstance(poster, Poster):
            secret = watch_of(settings, poster, self._port, context.logger)
            self._watch(asyncio.create_task(secret.run()))
            self._watch(
                asyncio.create_task(poster.authorization.follow(self._port, context.logger))
            )
        skips_blocked = behaviours.offline_skips_hidden and context.topology.me.hide_blocked
        if settings.follows_logs:
            sharing = sharing_of(context.topology, name)
            partitions = context.topology.partitions
            self._consumer = WebhookConsumer(
                self._port,
                settings,
                sharing,
                delivery,
                partitions,
                behaviours,
                skips_blocked=skips_blocked,
            )
        if MESSAGE_OFFLINE in settings.events:
            transients = Transients(
                delivery,
                self._port,
                skip_typing=settings.skip_typing,
                skips_muted=behaviours.offline_skips_muted,
                skips_blocked=skips_blocked,
            )
            self._port.watch_transients(transients.add)
            self._watch(asyncio.create_task(transients.run()))
        statuses = self._statuses = Statuses(delivery, self._port)
        if STATUSES_STALE in settings.events:
            reporting = report_stale(self._port, name, delivery, statuses, asyncio.sleep)
            self._watch(asyncio.create_task(reporting))
        if USER_ONLINE in settings.events:
            path = context.folder / "online" / f"{name}.{self._port.name}.jsonl"
            statuses.resume(OnlineFile(path, partial(self._port.report, f"webhook {name}, online")))
            self._port.watch_sessions(statuses.add)
            self._watch(asyncio.create_task(statuses.run()))
        if gateway_of(self._port.name) == self._port.name:
            self._take_over(delivery, letters)
        else:
            self._watch(asyncio.create_task(self._wait_for_turn(delivery, letters)))

    async def _wait_for_turn(self, delivery: Delivery, letters: DeadLetters) -> None:
        """Take over as soon as no other worker of this gateway posts the stored messages. A worker
        keeps this job until it ends, so the start of another worker repeats no event."""
        self._lock = WorkerLock(self._port.context, f"webhook-{self._settings.name}")
        while self._is_stopping or not self._lock.take():
            await asyncio.sleep(TAKE_OVER_SECONDS)
        self._take_over(delivery, letters)

    def _take_over(self, delivery: Delivery, letters: DeadLetters) -> None:
        """Begin to post the stored messages, and to look after their dead letters."""
        letters.take_over()
        self._watch(asyncio.create_task(serve_checks(self._port, self._settings.name)))
        self._watch(asyncio.create_task(keep_redacted(partial(redacted, self._port), letters)))
        self._watch(asyncio.create_task(delivery.watch_letters()))
        for task in self._consumer.tasks() if self._consumer is not None else ():
            self._watch(task)
        self._begin_reminders()

    def _begin_reminders(self) -> None:
        """Start the reminders if this webhook posts them. If the topology has no `[reminders]`,
        delete the plans of an earlier topology."""
        assert self._poster is not None
        port, name, topology = self._port, self._settings.name, self._port.context.topology
        if topology.reminders is None:
            self._watch(
                asyncio.create_task(
                    end_former_reminders(PartitionClient(port, topology.partitions))
                )
            )
        elif USER_UNREAD in self._settings.events:
            is_mine = partial(belongs_here, port, sharing_of(topology, name))
            for loop in loops_of(Tools(port, name, self._poster.post, wall_ms), is_mine):
                self._watch(asyncio.create_task(loop))

    def _watch(self, task: asyncio.Task[None]) -> None:
        """Keep a task for `close` to cancel, and let its failure end the process."""
        self._tasks.append(task)
        task.add_done_callback(_ended)

    def stop_accepting(self) -> None:
        """Read no more events, and begin to store how far the webhook has come."""
        self._is_stopping = True
        if self._consumer is not None:
            self._last = self._consumer.stop()

    async def close(self) -> None:
        """Report the sessions that the stop has ended. Then cancel the deliveries in progress. The
        gateway that takes over repeats those of stored messages."""
        if self._statuses is not None:
            await self._statuses.finish()
        for task in (*self._tasks, *self._last):
            task.cancel()
        await asyncio.gather(*self._tasks, *self._last, return_exceptions=True)
        if self._consumer is not None:
            await self._consumer.close()
        if self._lock is not None:
            self._lock.close()
        if self._poster is not None:
            await self._poster.close()


def _ended(task: asyncio.Task[None]) -> None:
    """Pass the exception of a failed task to the event loop's handler."""
    # The loop's handler ends the process.
    if not task.cancelled() and task.exception() is not None:
        context = {"message": "a webhook failed", "exception": task.exception()}
        task.get_loop().call_exception_handler(context)
