"""Post the events of a page, and retry the failed ones while the partition goes on (ADR 0092).

A task holds the failed events of a page, with the page's later events of the same channels. If they
belong to several channels, each failure splits them by channel into two tasks. So the innocent
channels of a batch soon get through, and a channel that fails alone is retried in order.

A refused msg.offline does not hold its channel, because many applications always answer 400 to a
message for which they cannot build a notification. It is retried *aside*, outside its channel's
order. Without the defaults of 0.8, so is a message that the application refuses while it accepts
others.

### Only one channel waits

While the gateway retries an event, the later events of its channel wait in the log. Other channels
go on within seconds, or after `timeout_ms` if a request gets no response. An event without a
channel, such as `user.erased`, holds up only such events of the same user. These numbers count for
each webhook of a gateway:

- After {FAILURES_MAX} failed requests of one event type in a row, the gateway slows down until one
  is accepted. It posts one new event of this type in {FIRST_TRY_PAUSE_SECONDS}, and one retry in
  {RETRY_PAUSE_SECONDS}. So all tries can take longer.
- An event that has waited behind a dead letter of its channel gets only one retry, if the
  application has accepted its type in the last minute.
- If {WEBHOOK_WAITING_CHANNELS_MAX} channels wait, or their failed events reach
  {WEBHOOK_HELD_BYTES_MAX}, all channels wait, and `zmqim status` says so. After
  {WEBHOOK_FULL_MS_MAX}, each failed event gets one last try.
- A gateway that takes over repeats the events of all channels of the partition, from the oldest
  event that waits.
- A waiting channel keeps its partition's log, up to the limit at which
  [`webhook.gap`](webhooks.md#webhookgap) comes.
"""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine, Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Final

from zmqim.base.system.tasks import raise_error_of
from zmqim.gateway.webhooks.delivery import WEBHOOK_TRIES_MAX, Aside, Delivery
from zmqim.gateway.webhooks.mutes import Unanswered
from zmqim.gateway.webhooks.page_events import PageEvent
from zmqim.gateway.webhooks.waiting import WaitingChannels
from zmqim.limits import MB
from zmqim.topology.webhook_settings import MESSAGE_OFFLINE

WEBHOOK_ASIDE_MAX = 1_000
"""Maximum number of refused events per webhook and gateway that are retried aside. When reached:
another refused event gets one more try, and then becomes a dead letter."""
WEBHOOK_WAITING_CHANNELS_MAX: Final = 10_000
"""Maximum number of channels that wait for a retry, per webhook and gateway. When reached: all
channels wait. Topic: webhooks."""
WEBHOOK_HELD_BYTES_MAX: Final = 32 * MB
"""Maximum size of the events that wait for a retry, per webhook and gateway. When reached: all
channels wait. Topic: webhooks."""
WEBHOOK_FULL_MS_MAX: Final = 600_000
"""Maximum time from reaching one of these two bounds until the webhook is below half of both. When
reached: each held event gets only one more try, so that the other channels go on."""


@dataclass(slots=True)
class Backlog:
    """The unfinished events of one partition, while the partition belongs to this gateway."""

    channels: WaitingChannels = field(default_factory=WaitingChannels)
    holding: set[asyncio.Task[None]] = field(default_factory=set)
    aside: dict[asyncio.Task[None], int] = field(default_factory=dict)
    """The tasks that retry events aside, each with the log index before its event."""
    put_off: dict[int, tuple[int, int]] = field(default_factory=dict)
    """By a partition that did not answer: its users lack msg.offline after the first log index, and
    up to the second."""

    def settled(self, upto: int) -> int:
        """Return the log index up to which no event needs a retry."""
        put_off = (after for after, _ in self.put_off.values())
        return min([self.channels.settled(upto), *self.aside.values(), *put_off])

    def note_put_off(self, partitions: Iterable[int], after: int, upto: int) -> None:
        """Note that the msg.offline of a page has left out the users of these partitions."""
        for partition in partitions:
            first, last = self.put_off.get(partition, (after, upto))
            self.put_off[partition] = min(first, after), max(last, upto)

    def cancel(self) -> list[asyncio.Task[None]]:
        """Cancel all retries, and return their tasks."""
        tasks = [*self.holding, *self.aside]
        for task in tasks:
            task.cancel()
        return tasks


class Retries:
    """The retries of one webhook of this gateway."""

    def __init__(self, delivery: Delivery, *, keeps_order: bool) -> None:
        self._delivery = delivery
        self._keeps_order = keeps_order
        self._aside_count = 0
        self.held_bytes = 0
        self._full_since: int | None = None

    @property
    def is_idle(self) -> bool:
        """True if no event is held, and no bound was reached lately."""
        return not self.held_bytes and self._full_since is None

    @property
    def has_free_bytes(self) -> bool:
        """True if more events may be held for channels that wait already."""
        return self.held_bytes < WEBHOOK_HELD_BYTES_MAX

    def has_capacity(self, waiting_channels: int, now: int) -> bool:
        """Return True if the events of another page may be held. `share` is the use of the fuller
        of the two bounds. The webhook counts as full from 100 % until it is below 50 %. After
        WEBHOOK_FULL_MS_MAX of that, it is *overrun*, and each held event gets one last try."""
        share = max(
            self.held_bytes / WEBHOOK_HELD_BYTES_MAX,
            waiting_channels / WEBHOOK_WAITING_CHANNELS_MAX,
        )
        if share >= 1 and self._full_since is None:
            self._full_since = now
        elif 2 * share < 1:
            self._full_since = None
        since = self._full_since
        self._delivery.throttle.is_overrun = (
            since is not None and now - since >= WEBHOOK_FULL_MS_MAX
        )
        return share < 1

    async def post(
        self, backlog: Backlog, after: int, events: Iterable[PageEvent[Any]], read_at: float
    ) -> None:
        """Try each event of the page after the log index `after`, and hold those that fail. Raise
        `Unanswered` if the caller must read the page again."""
        failed, is_late = await self._try_each(backlog, after, events, read_at=read_at)
        if failed:
            backlog.channels.hold(_channels_of(failed), after)
            self._split(backlog, after, failed, 1, is_late=is_late)

    async def post_late(
        self, backlog: Backlog, after: int, events: Iterable[PageEvent[Any]], read_at: float
    ) -> None:
        """Post events that have lost their place in their channel's order, and retry the failed
        ones aside, so that no channel waits for them. Raise `Unanswered` if the caller must read
        the page again, as when half of WEBHOOK_ASIDE_MAX is in use."""
        aside = partial(self._retry_aside, backlog, after)
        for event in events:
            if 2 * self._aside_count >= WEBHOOK_ASIDE_MAX:
                raise Unanswered
            left, _ = await self._delivery.try_once(
                event.name, event.body(), aside, read_at=read_at
            )
            if left:
                await aside(event.name, event.last(left).body())

    async def _try_each(
        self,
        backlog: Backlog,
        after: int,
        events: Iterable[PageEvent[Any]],
        *,
        read_at: float = 0.0,
        failures: int = 0,
    ) -> tuple[list[PageEvent[Any]], bool]:
        """Try each event once. Return the events that failed or stand behind a failed event of
        their channel, and whether a POST got no answer in time. After such a POST, return all
        further events untried, so that their timeouts do not add up."""
        aside = partial(self._retry_aside, backlog, after)
        failed: list[PageEvent[Any]] = []
        stopped: set[Hashable] = set()
        is_late = False
        for event in events:
            if is_late:
                failed.append(event)
                continue
            free = event
            if stopped:
                failed.append(event.only(stopped.__contains__))
                free = event.only(lambda channel: channel not in stopped)
            if free.items:
                left, is_late = await self._delivery.try_once(
                    free.name, free.body(), aside, read_at=read_at, failures=failures
                )
                if left:
                    failed.append(free.last(left))
                    stopped.update(failed[-1].channels())
        return [event for event in failed if event.items], is_late

    def _split(
        self,
        backlog: Backlog,
        after: int,
        events: list[PageEvent[Any]],
        failures: int,
        *,
        is_late: bool,
    ) -> None:
        """Start a retry task for each half of the failed events' channels. After a timeout, start
        one for each channel, because each further halving would cost the innocent channels another
        timeout."""
        channels = _channels_of(events)
        size = 1 if is_late else (len(channels) + 1) // 2
        for first in range(0, len(channels), size):
            some = channels[first : first + size]
            parts = [part for one in events if (part := one.only(set(some).__contains__)).items]
            if len(some) == 1:
                work = self._retry_channel(backlog, after, parts, some[0], failures)
            else:
                work = self._retry_channels(backlog, after, parts, failures)
            self._hold(backlog, work, sum(len(part.body()) for part in parts))

    def _hold(self, backlog: Backlog, work: Coroutine[None, None, None], size: int) -> None:
        """Run the retries of held events as a task, and count their `size` until the task ends."""

        def ended(task: asyncio.Task[None]) -> None:
            backlog.holding.discard(task)
            self.held_bytes -= size
            self._delivery.count_held(-1)
            raise_error_of(task)

        task = asyncio.create_task(work)
        backlog.holding.add(task)
        self.held_bytes += size
        self._delivery.count_held(1)
        task.add_done_callback(ended)

    async def _retry_channels(
        self, backlog: Backlog, after: int, events: list[PageEvent[Any]], failures: int
    ) -> None:
        """Retry the events of several channels once. Release the channels that succeed, and split
        the others again."""
        await self._delivery.pause_briefly()
        failed, is_late = await self._try_each(backlog, after, events, failures=failures)
        backlog.channels.release(set(_channels_of(events)).difference(_channels_of(failed)))
        if failed:
            self._split(backlog, after, failed, failures + 1, is_late=is_late)

    async def _retry_channel(
        self,
        backlog: Backlog,
        after: int,
        events: list[PageEvent[Any]],
        channel: Hashable,
        failures: int,
    ) -> None:
        """Retry the events of one channel in order, until each is accepted, set aside or a dead
        letter. Then release the channel. Once the channel has a dead letter while the application
        accepts other events, each further event gets only one try (`is_hopeless`)."""
        await self._delivery.pause_briefly()
        for event in events:
            aside: Aside | None = None
            if event.name == MESSAGE_OFFLINE or not self._keeps_order:
                aside = partial(self._retry_aside, backlog, after)
            # With ten minutes for each event, a channel whose events all fail would never catch up.
            is_hopeless = (
                self._keeps_order
                and backlog.channels.has_dead_letter(channel)
                and self._delivery.throttle.has_accepted_lately(event.name)
            )
            tries_max = 1 if is_hopeless else WEBHOOK_TRIES_MAX
            is_whole = await self._delivery.deliver(
                event.name, event.body(), tries_max, aside=aside, failures=failures
            )
            if not is_whole:
                backlog.channels.note_dead_letter(channel)
        backlog.channels.release([channel])

    async def _retry_aside(self, backlog: Backlog, after: int, event: str, body: bytes) -> None:
        """Retry an event in a task of its own, so that its channel does not wait. `after`, the log
        index before the event, holds back the stored position. At WEBHOOK_ASIDE_MAX such tasks, try
        only once more, at once."""

        async def retry() -> None:
            await self._delivery.deliver(event, body)

        def ended(task: asyncio.Task[None]) -> None:
            self._aside_count -= 1
            del backlog.aside[task]
            raise_error_of(task)

        if self._aside_count == WEBHOOK_ASIDE_MAX:
            await self._delivery.deliver(event, body, tries_max=1)
            return
        task = asyncio.create_task(retry())
        backlog.aside[task] = after
        self._aside_count += 1
        task.add_done_callback(ended)


def _channels_of(events: Sequence[PageEvent[Any]]) -> list[Hashable]:
    return list(dict.fromkeys(channel for event in events for channel in event.channels()))
