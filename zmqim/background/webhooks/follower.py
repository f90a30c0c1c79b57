"""Deliver the messages of all partitions to the application of a webhook, with one task for each
partition.

The partition's own log stores how far the webhook has come, but at most every WEBHOOK_BOOK_MS.
After a crash, the gateway that takes over repeats the events since then.

If the application refuses a message while it accepts others, the gateway retries that message
*aside*: in a task of its own, while the partition continues. A refused msg.offline is retried aside
at once, because many applications always answer 400 to a message for which they cannot build a
notification.

Gateways with the same webhook share the partitions, by rendezvous hashing. While two gateways
disagree about which gateways are live, both may deliver the same events, or neither does until they
agree again.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from functools import partial
from time import monotonic

from zmqim.background.log_cursor import BEHIND_THE_LOG, LogCursor, poll_pause_ms, wait_for_poll
from zmqim.background.webhooks.delivery import Delivery
from zmqim.background.webhooks.events import (
    announced_body,
    gap_body,
    offline_body,
    removals_body,
    stored_body,
)
from zmqim.background.webhooks.mutes import MuteReader
from zmqim.background.webhooks.recipients import Unanswered, offline_of
from zmqim.backoff import growing_pause
from zmqim.chat.queries import FollowQuery
from zmqim.chat.results import FollowedPage, MessageRow
from zmqim.gateway.partitions.asker import Asker
from zmqim.gateway.plugin import GatewayPort
from zmqim.ids import NodeName, PartitionId, gateway_of
from zmqim.limits import FOLLOWED_MESSAGES_MAX, WEBHOOK_BOOK_MS, WEBHOOK_POLL_MS, WEBHOOK_POSTS_MAX
from zmqim.ring.routers import owner_of
from zmqim.topology.behaviours import Behaviours
from zmqim.topology.webhook_settings import (
    ANNOUNCED,
    GAP,
    MESSAGE_OFFLINE,
    MESSAGE_STORED,
    MESSAGE_UPDATED,
    WebhookSettings,
)

WEBHOOK_ASIDE_MAX = 1_000
"""Maximum number of refused events per webhook that are retried while the webhook continues with
later events. When reached: another refused event gets one more try, and then becomes a dead
letter."""


class Cursor(LogCursor):
    """The webhook's position in one partition, while the partition belongs to this gateway."""

    def __init__(self, asker: Asker, name: str, partition: int) -> None:
        super().__init__(asker, name, partition)
        self.is_dirty = False
        """True if the application has got events that come after the stored position, or if the
        log no longer reaches back to this position."""
        self.booked_at = 0
        self.aside: dict[asyncio.Task[None], int] = {}
        """The tasks that retry events aside. The stored position must not pass the log index of an
        unfinished task."""

    @property
    def settled(self) -> int:
        """The log index up to which no event needs a retry."""
        return min([self.upto, *self.aside.values()])


class WebhookFollower:
    """The partitions of one webhook that belong to this gateway."""

    def __init__(
        self,
        port: GatewayPort,
        settings: WebhookSettings,
        sharing: Sequence[NodeName],
        delivery: Delivery,
        partitions: int,
        behaviours: Behaviours | None = None,
    ) -> None:
        """`sharing` names all gateways of the topology that have the webhook, this one included."""
        self._port = port
        self._settings = settings
        self._behaviours = behaviours or Behaviours()
        self._mutes = MuteReader() if self._behaviours.offline_skips_muted else None
        self._sharing = sharing
        self._delivery = delivery
        self._asker = Asker(port, partitions)
        self._cursors = [Cursor(self._asker, settings.name, one) for one in range(partitions)]
        self._unfollowed = set(range(partitions))
        self._working = asyncio.Semaphore(WEBHOOK_POSTS_MAX)
        self._is_stopping = False
        self._aside_count = 0

    def tasks(self) -> list[asyncio.Task[None]]:
        """Start one task for each partition, and return the tasks. They run until they are
        cancelled."""
        self._report()
        return [asyncio.create_task(self._follow(cursor)) for cursor in self._cursors]

    def stop(self) -> list[asyncio.Task[None]]:
        """Read no more pages. Return the tasks that store how far the webhook has come."""
        self._is_stopping = True
        return [
            asyncio.create_task(self._book(cursor)) for cursor in self._cursors if cursor.is_dirty
        ]

    async def close(self) -> None:
        """Cancel the events that are retried aside. The gateway that takes over repeats them."""
        tasks = [task for cursor in self._cursors for task in cursor.aside]
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    def is_mine(self, partition: int) -> bool:
        """Return True if the partition belongs to this gateway now."""
        live = set(map(gateway_of, self._port.view().gateways))
        me = gateway_of(self._port.name)
        able = [name for name in self._sharing if name in live or name == me]
        return owner_of(PartitionId(partition), able) == me

    async def _follow(self, cursor: Cursor) -> None:
        loop = asyncio.get_running_loop()
        await self._register(cursor)
        while True:
            more = False
            if not self.is_mine(cursor.partition):
                self._let_go(cursor)
            elif not self._is_stopping:
                async with self._working:
                    more = await self.step(cursor, int(loop.time() * 1_000))
            if not more:
                await wait_for_poll(self._pause_ms())

    async def _register(self, cursor: Cursor) -> None:
        """Register a new webhook in a partition at once, without waiting for a turn or a poll. The
        webhook never reports the messages from before its registration."""
        query = FollowQuery(self._settings.name, BEHIND_THE_LOG, 1)
        retries = 0
        while self.is_mine(cursor.partition) and not self._is_stopping:
            page = await self._asker.try_read(query.at(cursor.partition))
            if page is not None and (page.position >= 0 or await self._begin(cursor)):
                return
            await asyncio.sleep(growing_pause(retries, WEBHOOK_POLL_MS, self._pause_ms()) / 1_000)
            retries += 1

    async def step(self, cursor: Cursor, now: int) -> bool:
        """Deliver the next page of a partition. Return True if more messages are there already."""
        with_changes = MESSAGE_UPDATED in self._settings.events
        with_events = any(event in ANNOUNCED for event in self._settings.events)
        with_removals = with_changes and self._behaviours.updated_tells_removals
        wanted = with_changes, with_events, with_removals
        query = FollowQuery(self._settings.name, cursor.upto, FOLLOWED_MESSAGES_MAX, *wanted)
        page = await self._asker.try_read(query.at(cursor.partition))
        if page is None:
            return False
        if page.position < 0:
            cursor.upto = -1
            await self._begin(cursor)
            return False
        self._followed(cursor.partition)
        try:
            await self._tell(cursor, page)
        except Unanswered:
            return False
        cursor.advance(page.upto, page.position)
        has_news = bool(page.messages or page.changed or page.events or page.removals)
        cursor.is_dirty |= has_news or bool(page.lost_upto) or page.is_cut
        settled = cursor.settled
        is_worth_it = (cursor.is_dirty and settled > page.position) or cursor.holds_log(settled)
        if is_worth_it and now - cursor.booked_at >= WEBHOOK_BOOK_MS:
            cursor.booked_at = now
            await self._book(cursor)
        return page.more

    async def _begin(self, cursor: Cursor) -> bool:
        """Register the webhook as a follower of the partition. Return False if no answer comes."""
        refusal = await cursor.register()
        if refusal:
            name = self._settings.name
            self._port.report(f"webhook {name}, following", f"webhook {name}: {refusal}")
        return refusal is not None

    async def _tell(self, cursor: Cursor, page: FollowedPage) -> None:
        name, events = self._settings.name, self._settings.events
        deliver = partial(self._delivery.deliver, read_at=monotonic())
        rows: list[MessageRow] = page.messages
        wants_offline = MESSAGE_OFFLINE in events
        offline = await offline_of(self._port, rows, self._mutes) if wants_offline else None
        if page.lost_upto:
            self._port.count("webhook_gaps")
            await deliver(GAP, gap_body(name, cursor.partition, page.lost_from, page.lost_upto))
        aside = partial(self._retry_aside, cursor, max(cursor.upto, page.position))
        # The page's messages have their present state, so no removal of the page may follow them.
        if page.removals:
            await deliver(MESSAGE_UPDATED, removals_body(page.removals), aside=aside)
        if rows and MESSAGE_STORED in events:
            await deliver(MESSAGE_STORED, stored_body(rows), aside=aside)
        if offline is not None:
            for row in rows:
                for uids in offline.slices(row):
                    await deliver(MESSAGE_OFFLINE, offline_body(row, uids), aside=aside)
        if page.changed:
            await deliver(MESSAGE_UPDATED, stored_body(page.changed), aside=aside)
        for event in events:
            if announced := [one for one in page.events if one.name == event]:
                await deliver(event, announced_body(announced), aside=aside)

    async def _retry_aside(self, cursor: Cursor, before: int, event: str, body: bytes) -> None:
        # If too many events are retried aside already, this one gets only one more try.
        if self._aside_count == WEBHOOK_ASIDE_MAX:
            await self._delivery.deliver(event, body, tries_max=1)
            return
        task = asyncio.create_task(self._delivery.deliver(event, body))
        cursor.aside[task] = before
        self._aside_count += 1
        task.add_done_callback(partial(self._settled, cursor))

    def _settled(self, cursor: Cursor, task: asyncio.Task[None]) -> None:
        self._aside_count -= 1
        cursor.aside.pop(task, None)
        if not task.cancelled():
            task.result()  # Raises an internal error, which ends the process.

    async def _book(self, cursor: Cursor) -> None:
        """Store the webhook's position in the partition's log."""
        upto = cursor.settled
        if await cursor.store(upto):
            cursor.is_dirty = cursor.is_dirty and cursor.upto > upto

    def _let_go(self, cursor: Cursor) -> None:
        """Stop working for a partition that now belongs to another gateway."""
        cursor.upto = -1
        cursor.is_dirty = False
        for task in cursor.aside:
            task.cancel()
        self._followed(cursor.partition)

    def _followed(self, partition: int) -> None:
        if partition not in self._unfollowed:
            return
        self._unfollowed.discard(partition)
        self._report()

    def _report(self) -> None:
        name, left = self._settings.name, len(self._unfollowed)
        text = f"webhook {name}: {left} partitions are not followed yet" if left else ""
        self._port.report(f"webhook {name}, following", text)

    def _pause_ms(self) -> int:
        return poll_pause_ms(len(self._cursors))
