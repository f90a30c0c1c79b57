"""A webhook that follows the logs of all partitions.

The real webhook needs asyncio and HTTP. This one sends the same requests
(`zmqim.gateway.webhooks.consumer`). Sometimes it forgets its place, as after the death of its
gateway, and sometimes its application is slow. A picky application also fails for chosen messages.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Final

from tools.simulator.checks.history import History, Posts, Reported, Seen, channel_key
from tools.simulator.cluster.nodes import GatewayNode
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.applications.picky import FAILING_US, Held, PickyApplication
from tools.simulator.users.calls import Steps, reading, writing
from tools.simulator.world import MS, SECOND, World
from zmqim.chat.codes import MessageFlag
from zmqim.chat.operations import Follow, FollowerMoved, Unfollow, decode_send
from zmqim.chat.queries import FollowQuery
from zmqim.chat.results import FollowedPage, MessageRow
from zmqim.chat.schema.routing import keys_of_partitions
from zmqim.limits import FOLLOWED_MESSAGES_MAX, WEBHOOK_BOOK_MS, WEBHOOK_POLL_MS

NAME: Final = "im"
AWAY_US: Final = (SECOND, 6 * SECOND)
"""The time for which a slow application takes no event."""
RECOVERY_US: Final = FAILING_US[1] + 4 * SECOND
"""Time after the end of a run at which a picky application accepts all messages. Before that, the
webhook has had the time for all channels that do not have to wait."""


class Webhook(ApiUser):
    """One program for each partition."""

    def __init__(
        self, world: World, history: History, gateways: Sequence[GatewayNode], partitions: int
    ) -> None:
        """Register the webhook in all partitions."""
        super().__init__(world, history, gateways)
        self._keys = sorted(keys_of_partitions(partitions).items())
        self._is_ending = False
        self._is_removed = False
        self._picky: PickyApplication | None = None
        history.reported = []
        for _, key in self._keys:
            self.calls.run(self._register(key))

    def live(self, *, is_picky: bool = False) -> None:
        """Report the messages of all partitions."""
        if is_picky:
            self._history.posts = Posts()
            self._picky = PickyApplication(self._world, self._history.posts)
        for partition, key in self._keys:
            self.calls.run((self._follow_picky if is_picky else self._follow)(partition, key))

    def end(self) -> None:
        """Report the messages that are stored by now, and then stop."""
        self._is_ending = True
        if self._picky is not None:
            self._picky.chooses = False
            self._world.after(RECOVERY_US, self._picky.recover)

    def remove(self) -> None:
        """Stop at once. Later, make the cluster forget the webhook, as `POST /webhook/forget` does.
        Requests of the webhook may still be on their way then."""
        self._is_removed = True
        self._history.reported = None
        self.calls.run(self._forget())

    def _forget(self) -> Steps:
        yield self._random.choice((0, self._random.randint(*AWAY_US)))
        for _, key in self._keys:
            yield from writing(key, partial(Unfollow, NAME))

    def _register(self, key: bytes) -> Steps:
        yield from writing(key, partial(Follow, NAME))

    def _follow(self, partition: int, key: bytes) -> Steps:
        random, reported = self._random, self._history.reported
        assert reported is not None
        upto, booked_at, is_dirty = -1, 0, False
        while True:
            began, is_last = self._world.now, self._is_ending
            query = FollowQuery(NAME, upto, random.choice((3, FOLLOWED_MESSAGES_MAX)))
            page = yield from reading(key, query, FollowedPage)
            if self._is_removed:
                return
            assert page.position >= 0, f"partition {partition} has forgotten the webhook"
            messages = tuple(map(_seen_of, page.messages))
            reported.append(Reported(partition, began, messages, page.lost_upto))
            upto, is_dirty = page.upto, is_dirty or bool(page.messages or page.is_cut)
            if is_dirty and self._world.now - booked_at >= WEBHOOK_BOOK_MS * MS:
                booked_at, is_dirty = self._world.now, False
                yield from writing(key, partial(FollowerMoved, NAME, upto))
            if is_last and not page.more:
                return
            dice = random.random()
            if dice < 0.02:
                upto = -1
            elif dice < 0.04 and not self._is_ending:
                yield random.randint(*AWAY_US)
            elif not page.more:
                yield WEBHOOK_POLL_MS * MS

    def _follow_picky(self, partition: int, key: bytes) -> Steps:
        random, reported, posts = self._random, self._history.reported, self._history.posts
        assert reported is not None
        assert posts is not None
        assert self._picky is not None
        upto, booked_at, held = -1, 0, Held(self._picky)
        while True:
            held.retry()
            if catch_up := held.channels.next_catch_up():
                query = FollowQuery(NAME, catch_up.after, self._limit(), until=catch_up.until)
                page = yield from reading(key, query, FollowedPage)
                posts.note_gap(partition, page.lost_upto)
                again = map(_seen_of, page.messages)
                held.post([one for one in again if one.channel in catch_up.channels], query.after)
                held.channels.advance(catch_up, page.upto)
            began, is_last = self._world.now, self._is_ending
            page = yield from reading(key, FollowQuery(NAME, upto, self._limit()), FollowedPage)
            messages, after = tuple(map(_seen_of, page.messages)), max(upto, page.position)
            reported.append(Reported(partition, began, messages, page.lost_upto))
            posts.note_gap(partition, page.lost_upto)
            posts.read.update({one.message_id: (one, partition, after) for one in messages})
            upto = page.upto
            held.post([m for m in messages if held.channels.admit(m.channel, after, upto)], after)
            settled = held.channels.settled(upto)
            is_due = self._world.now - booked_at >= WEBHOOK_BOOK_MS * MS
            if is_due and settled > page.position + 1:  # The last entry may be the last move.
                booked_at = self._world.now
                yield from writing(key, partial(FollowerMoved, NAME, settled))
            if is_last and not page.more and not held.channels:
                return
            if random.random() < 0.02 and not self._is_ending:
                upto, held = -1, Held(self._picky)
            elif not page.more and not catch_up:
                yield WEBHOOK_POLL_MS * MS

    def _limit(self) -> int:
        return self._random.choice((3, FOLLOWED_MESSAGES_MAX))


def _seen_of(row: MessageRow) -> Seen:
    send = decode_send(row.operation)
    is_command = bool(send.flags & MessageFlag.SYNC_ONCE)
    channel = channel_key(send.channel_type, send.channel_id, send.from_uid, is_command)
    return Seen(
        channel, row.sequence, row.message_id, send.from_uid, send.client_msg_no, send.payload
    )
