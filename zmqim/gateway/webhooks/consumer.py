"""Deliver the messages of all partitions to the application of a webhook, with one task for each
partition.

The partition's own log stores how far the webhook has come, but at most every WEBHOOK_BOOK_MS.
After a crash, the gateway that takes over repeats the events since then.

If an event fails, only its channel waits (`zmqim.gateway.webhooks.retries`). The stored position
stays before that event, so the gateway that takes over finds it in the log.

Gateways with the same webhook share the partitions, by rendezvous hashing. While two gateways
disagree about which gateways are live, both may deliver the same events, or neither does until they
agree again.

## Delivery guarantees

| event | guarantee |
|---|---|
| `user.onlinestatus` | best effort: {WEBHOOK_STATUS_TRIES_MAX} tries |
| `user.onlinestatus.stale` | a retry every {STALE_ROUND_SECONDS}, except after status 413 or 422 |
| `msg.offline` of a message with `no_persist` | best effort: one try |
| `user.unread` | its [own retries](webhooks.md#userunread) |
| all other events | at least once, whichever processes die |

An event that is not delivered at least once becomes a [dead letter](webhooks.md#dead-letters), or
falls into a `webhook.gap`. Only a rejected `msg.offline` is dropped if there is no room for its
dead letter. A message with `no_persist` has its event only if the gateway that received the message
has the webhook.

**Start.** A new webhook, or one with a new name, reports only what is stored after its start. It
starts about a second after its gateway is ready.

**Duplicates.** An event can arrive twice after a fault, or when another gateway takes over.
Recognise a repeated message by its `message_id`. For `msg.offline` use the uid too, because the
uids of one message can come in several events.

**Order.** The events of a channel arrive in order, and earlier events can be repeated. Only these
events can arrive after later events of their channel:

- a replayed dead letter;
- a late `msg.offline` for the users of a partition that did not respond;
- an `msg.offline` that the application rejected with a status 3xx or 4xx, except 408 and 429;
- with `defaults` before 0.8, any message that the application rejected while it accepted others.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from time import monotonic

from zmqim.base.backoff import growing_pause
from zmqim.chat.queries import FollowQuery
from zmqim.chat.results import FollowedPage
from zmqim.gateway.jobs.log_cursor import BEHIND_THE_LOG, LogCursor, poll_pause_ms, wait_for_poll
from zmqim.gateway.partitions.client import PartitionClient
from zmqim.gateway.plugin import GatewayPort
from zmqim.gateway.webhooks.delivery import Delivery
from zmqim.gateway.webhooks.mutes import MuteReader
from zmqim.gateway.webhooks.page_events import events_of, page_with
from zmqim.gateway.webhooks.recipients import Offline, Unanswered, offline_of
from zmqim.gateway.webhooks.retries import Backlog, Retries
from zmqim.ids import NodeName, PartitionId, gateway_of
from zmqim.limits import FOLLOWED_MESSAGES_MAX, WEBHOOK_BOOK_MS, WEBHOOK_POLL_MS, WEBHOOK_POSTS_MAX
from zmqim.topology.behaviours import Behaviours
from zmqim.topology.ring.routers import owner_of
from zmqim.topology.values import Topology
from zmqim.topology.webhook_settings import (
    ANNOUNCED,
    GAP,
    MESSAGE_OFFLINE,
    MESSAGE_UPDATED,
    WebhookSettings,
)


def sharing_of(topology: Topology, name: str) -> list[NodeName]:
    """Return the gateways that have the webhook of this name."""
    return [
        gateway.name
        for gateway in topology.gateways
        if any(dict(one.settings).get("name") == name for one in gateway.listeners)
    ]


def belongs_here(port: GatewayPort, sharing: Sequence[NodeName], partition: int) -> bool:
    """Return True if, among the gateways `sharing`, this one works for the partition now."""
    live = set(map(gateway_of, port.view().gateways))
    me = gateway_of(port.name)
    able = [name for name in sharing if name in live or name == me]
    return owner_of(PartitionId(partition), able) == me


class Cursor(LogCursor):
    """The webhook's position in one partition, while the partition belongs to this gateway."""

    def __init__(self, client: PartitionClient, name: str, partition: int) -> None:
        super().__init__(client, name, partition)
        self.is_dirty = False
        """True if the application has got events that come after the stored position, or if the
        log no longer reaches back to this position."""
        self.booked_at = 0
        self.backlog = Backlog()

    @property
    def settled(self) -> int:
        """The log index up to which no event needs a retry."""
        return self.backlog.settled(self.upto)


class WebhookConsumer:
    """The partitions of one webhook that belong to this gateway."""

    def __init__(
        self,
        port: GatewayPort,
        settings: WebhookSettings,
        sharing: Sequence[NodeName],
        delivery: Delivery,
        partitions: int,
        behaviours: Behaviours | None = None,
        *,
        skips_blocked: bool = False,
    ) -> None:
        """`sharing` names all gateways of the topology that have the webhook, this one included."""
        self._port = port
        self._settings = settings
        self._behaviours = behaviours or Behaviours()
        reads_mutes = self._behaviours.offline_skips_muted
        self._mutes = MuteReader(with_blocked=skips_blocked) if reads_mutes else None
        self._sharing = sharing
        self._retries = Retries(delivery, keeps_order=self._behaviours.refused_events_keep_order)
        self._client = PartitionClient(port, partitions)
        self._cursors = [Cursor(self._client, settings.name, one) for one in range(partitions)]
        self._unfollowed = set(range(partitions))
        self._working = asyncio.Semaphore(WEBHOOK_POSTS_MAX)
        self._is_stopping = False

    def tasks(self) -> list[asyncio.Task[None]]:
        """Start one task for each partition, and return the tasks. They run until they are
        cancelled."""
        self._report()
        return [asyncio.create_task(self._follow(cursor)) for cursor in self._cursors]

    def stop(self) -> list[asyncio.Task[None]]:
        """Read no more pages. Return the tasks that store how far the webhook has come."""
        self._is_stopping = True
        return [
            asyncio.create_task(self._store_position(cursor))
            for cursor in self._cursors
            if cursor.is_dirty
        ]

    async def close(self) -> None:
        """Cancel the retries of events. The gateway that takes over repeats them."""
        tasks = [task for cursor in self._cursors for task in cursor.backlog.cancel()]
        await asyncio.gather(*tasks, return_exceptions=True)

    def is_mine(self, partition: int) -> bool:
        """Return True if the partition belongs to this gateway now."""
        return belongs_here(self._port, self._sharing, partition)

    async def _follow(self, cursor: Cursor) -> None:
        """Deliver the events of one partition whenever it belongs to this gateway, until
        cancelled."""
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
        """Register a new webhook in a partition at once, without waiting for a free slot or a poll.
        The webhook never reports the messages from before its registration. `BEHIND_THE_LOG` reads
        only the stored position, which is negative for an unregistered webhook."""
        query = FollowQuery(self._settings.name, BEHIND_THE_LOG, 1)
        retries = 0
        while self.is_mine(cursor.partition) and not self._is_stopping:
            page = await self._client.try_read(query.at(cursor.partition))
            if page is not None and (page.position >= 0 or await self._begin(cursor)):
                return
            await asyncio.sleep(growing_pause(retries, WEBHOOK_POLL_MS, self._pause_ms()) / 1_000)
            retries += 1

    async def step(self, cursor: Cursor, now: int) -> bool:
        """Do one round for a partition. Return True if more events are there already.

        Deliver a page of the events that were skipped while their channels waited for a retry, then
        the next page of the log, then postponed msg.offline events (`put_off`). Finally store the
        position, if that is due.
        """
        more = False
        with suppress(Unanswered):
            if cursor.backlog.channels and self._retries.has_free_bytes:
                more = await self._catch_up(cursor)
            if self._has_capacity(now):
                more |= await self._read_on(cursor)
            for partition in list(cursor.backlog.put_off):
                with suppress(Unanswered):
                    more |= await self._tell_put_off(cursor, partition)
            settled = cursor.settled
            is_worth_it = (cursor.is_dirty and settled > cursor.stored) or cursor.holds_log(settled)
            if is_worth_it and now - cursor.booked_at >= WEBHOOK_BOOK_MS:
                cursor.booked_at = now
                await self._store_position(cursor)
        return more

    async def _read_on(self, cursor: Cursor) -> bool:
        """Deliver the next page, without the events of the channels that wait for a retry. Return
        True if more follows.

        A negative `page.position` means that the partition does not know the webhook. Then register
        it, and read from the stored position (-1) next time.
        """
        page = await self._read(cursor, cursor.upto)
        if page.position < 0:
            cursor.upto = -1
            await self._begin(cursor)
            return False
        self._followed(cursor.partition)
        has_changes = bool(page.messages or page.changed or page.events or page.removals)
        after = max(cursor.upto, page.position)
        if waiting := cursor.backlog.channels:
            page = page_with(page, partial(waiting.admit, after=after, upto=page.upto))
        await self._tell(cursor, after, page)
        cursor.advance(page.upto, page.position)
        cursor.is_dirty |= has_changes or bool(page.lost_upto) or page.is_cut
        return page.more

    async def _catch_up(self, cursor: Cursor) -> bool:
        """Deliver a page of the events that were skipped while their channels waited for a retry.
        Return True if that made progress."""
        catch_up = cursor.backlog.channels.next_catch_up()
        if catch_up is None:
            return False
        page = await self._read(cursor, catch_up.after, catch_up.until)
        if page.upto <= catch_up.after:  # A new leader has not written these rows yet.
            return False
        await self._tell(cursor, catch_up.after, page_with(page, catch_up.channels.__contains__))
        cursor.backlog.channels.advance(catch_up, page.upto)
        return True

    async def _tell_put_off(self, cursor: Cursor, partition: int) -> bool:
        """Deliver a page of the msg.offline that were postponed, because the partition with the
        recipients' blocks did not answer. Return True if the page was delivered.

        `partition` is that partition. `put_off` has the range of this cursor's log that its users
        still lack.
        """
        assert self._mutes is not None
        if self._mutes.is_left_out(partition):
            return False
        put_off = cursor.backlog.put_off
        after, until = put_off[partition]
        page = await self._read(cursor, after, until)
        read_at, offline = monotonic(), await self._offline_of(page, partition)
        if offline.put_off or page.upto <= after:
            return False
        events = events_of(self._settings, cursor.partition, page, offline)
        wanted = (one for one in events if one.name in (MESSAGE_OFFLINE, GAP))
        await self._retries.post_late(cursor.backlog, after, wanted, read_at)
        put_off[partition] = page.upto, until
        if page.upto >= until:
            del put_off[partition]
        return True

    async def _offline_of(self, page: FollowedPage, partition: int | None = None) -> Offline:
        """Return the offline recipients of a page's messages, for msg.offline. With `partition`,
        return only the users of that partition."""
        return await offline_of(
            self._port,
            page.messages,
            self._mutes,
            set(page.narrowed),
            skips_gone=self._behaviours.offline_skips_hidden,
            only_partition=partition,
            from_viewers=set(page.from_viewers),
        )

    async def _read(self, cursor: Cursor, after: int, until: int = 0) -> FollowedPage:
        """Return the log's page after the index `after`, with the kinds of changes that this
        webhook wants. Raise `Unanswered` if the read fails. `until` is the last index to read, or 0
        for no bound."""
        with_changes = MESSAGE_UPDATED in self._settings.events
        with_events = any(event in ANNOUNCED for event in self._settings.events)
        with_removals = with_changes and self._behaviours.updated_tells_removals
        wanted = with_changes, with_events, with_removals
        name, with_narrowed = self._settings.name, MESSAGE_OFFLINE in self._settings.events
        query = FollowQuery(name, after, FOLLOWED_MESSAGES_MAX, *wanted, until, with_narrowed)
        page = await self._client.try_read(query.at(cursor.partition))
        if page is None:
            raise Unanswered
        return page

    def _has_capacity(self, now: int) -> bool:
        """Return True if the limits on failed events that wait for a retry allow reading another
        page. Otherwise say so in `zmqim status`."""
        if self._retries.is_idle:
            return True
        count = sum(len(cursor.backlog.channels) for cursor in self._cursors)
        has_capacity, name = self._retries.has_capacity(count, now), self._settings.name
        text = f"webhook {name}: too many events wait for a retry, so all channels wait"
        self._port.report(f"webhook {name}, waiting", "" if has_capacity else text)
        return has_capacity

    async def _begin(self, cursor: Cursor) -> bool:
        """Register the webhook as a log consumer of the partition. Return False if no answer comes.
        If the partition rejects the webhook, show the reason in `zmqim status`, and return True."""
        refusal = await cursor.register()
        if refusal:
            name = self._settings.name
            self._port.report(f"webhook {name}, following", f"webhook {name}: {refusal}")
        return refusal is not None

    async def _tell(self, cursor: Cursor, after: int, page: FollowedPage) -> None:
        """Post the events of the page after the log index `after`. `Retries` keeps the failed
        ones."""
        read_at, offline = monotonic(), None
        if MESSAGE_OFFLINE in self._settings.events:
            offline = await self._offline_of(page)
            cursor.backlog.note_put_off(offline.put_off, after, page.upto)
        if page.lost_upto:
            self._port.count("webhook_gaps")
        events = events_of(self._settings, cursor.partition, page, offline)
        await self._retries.post(cursor.backlog, after, events, read_at)

    async def _store_position(self, cursor: Cursor) -> None:
        """Store the webhook's position in the partition's log. The position stays before the first
        event that still needs a retry."""
        upto = cursor.settled
        if await cursor.store(upto):
            cursor.is_dirty = cursor.is_dirty and cursor.upto > upto

    def _let_go(self, cursor: Cursor) -> None:
        """Stop working for a partition that now belongs to another gateway: cancel its retries, and
        reset the cursor to the stored position (-1)."""
        cursor.upto = -1
        cursor.is_dirty = False
        if cursor.backlog.cancel() or cursor.backlog.channels or cursor.backlog.put_off:
            cursor.backlog = Backlog()
        self._followed(cursor.partition)

    def _followed(self, partition: int) -> None:
        """Remove a partition from those that `zmqim status` shows as not followed yet."""
        if partition not in self._unfollowed:
            return
        self._unfollowed.discard(partition)
        self._report()

    def _report(self) -> None:
        """Show in `zmqim status` how many partitions the webhook does not read yet, or clear that
        problem."""
        name, left = self._settings.name, len(self._unfollowed)
        text = f"webhook {name}: {left} partitions are not followed yet" if left else ""
        self._port.report(f"webhook {name}, following", text)

    def _pause_ms(self) -> int:
        return poll_pause_ms(len(self._cursors))
