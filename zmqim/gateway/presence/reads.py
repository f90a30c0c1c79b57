"""Reads rights, blocks and last seen for all subscriptions, with one request for each storage.

A partition takes part in one request at a time. So a partition without a leader delays only its
own reads, and thousands of new subscriptions leave room for logins.
"""

from __future__ import annotations

from collections import deque
from typing import Any, Final

from zmqim import limits
from zmqim.chat.channels import route_key_of_channel, route_key_of_user
from zmqim.chat.features.access.model import AccessPage, AccessQuery
from zmqim.chat.features.last_seen.model import LastSeenPage, LastSeenQuery
from zmqim.chat.features.partition.model import Answers
from zmqim.chat.schema.routing import Routed, routed
from zmqim.gateway.partitions.bundles import in_bundles, pack
from zmqim.gateway.partitions.refusals import Problem, outcome_of
from zmqim.gateway.requests.requests import DONE, Requests
from zmqim.gateway.wheel import Callback, Wheel
from zmqim.ids import Channel
from zmqim.ring.document import RingDocument
from zmqim.ring.partitions import partition_of

GATHER_MS: Final = 60
"""Time for which a gateway gathers the reads of subscriptions."""
APART_MS: Final = 30_000
"""Time for which a partition gets requests of its own, after its usual leader did not answer."""
_READER: Final = "@presence"
"""The name under which these reads get their share of a storage. No uid has an @."""


class _Part:
    """Reads of one kind in one partition: the rights of `uid`, the blocks against `watcher`, or
    without these two names last seen."""

    __slots__ = ("answers", "items", "partition", "uid", "watcher")

    def __init__(self, partition: int, uid: str, watcher: str) -> None:
        self.partition = partition
        self.uid = uid
        self.watcher = watcher
        self.items: list[Any] = []
        """Channels, or uids."""
        self.answers: list[Callback] = []

    def query(self) -> AccessQuery | LastSeenQuery:
        if self.uid:
            return AccessQuery(self.uid, self.items)
        return LastSeenQuery(self.items, self.watcher)


class Reads:
    """The reads that wait or run. Each `answer` gets `now` and its row, or None after a failure."""

    def __init__(self, requests: Requests, wheel: Wheel, ring: RingDocument) -> None:
        self.ring = ring
        self._requests = requests
        self._wheel = wheel
        self._queues: dict[int, deque[_Part]] = {}
        self._busy: set[int] = set()
        self._apart_until: dict[int, int] = {}
        self._is_due = False

    def access(self, now: int, uid: str, channel: Channel, answer: Callback) -> None:
        """Read the `Access` of a user in a channel."""
        self._add(now, route_key_of_channel(channel[0], channel[1]), uid, channel, answer)

    def last_seen(self, now: int, uid: str, answer: Callback) -> None:
        """Read the `LastSeen` of a user."""
        self._add(now, route_key_of_user(uid), "", uid, answer)

    def block(self, now: int, uid: str, watcher: str, answer: Callback) -> None:
        """Read whether a user has blocked `watcher`."""
        self._add(now, route_key_of_user(uid), "", uid, answer, watcher)

    def _add(
        self, now: int, key: bytes, uid: str, item: object, answer: Callback, watcher: str = ""
    ) -> None:
        partition = partition_of(key, self.ring.partitions)
        queue = self._queues.setdefault(partition, deque())
        is_other_kind = not queue or queue[-1].uid != uid or queue[-1].watcher != watcher
        if is_other_kind or len(queue[-1].items) >= limits.HEADS_PER_QUERY_MAX:
            queue.append(_Part(partition, uid, watcher))
        queue[-1].items.append(item)
        queue[-1].answers.append(answer)
        self._send_at(now + GATHER_MS)

    def _send_at(self, due: int) -> None:
        if self._queues and not self._is_due:
            self._is_due = True
            self._wheel.add(due, self._send, None)

    def _send(self, now: int, _: None) -> None:
        self._is_due = False
        ready: list[tuple[str, int, list[_Part]]] = []
        for partition in [one for one in self._queues if one not in self._busy]:
            queue = self._queues[partition]
            parts: list[_Part] = []
            count = 0
            while queue and count + len(queue[0].items) <= limits.HEADS_PER_QUERY_MAX:
                count += len(queue[0].items)
                parts.append(queue.popleft())
            if not queue:
                del self._queues[partition]
            self._busy.add(partition)
            is_apart = now < self._apart_until.get(partition, 0)
            home = f"@{partition}" if is_apart else str(self.ring.placement[partition][0])
            ready.append((home, count, parts))
        for bundle in in_bundles(ready):
            parts = [part for some in bundle for part in some]
            query = pack([self._routed(part) for part in parts]).at(parts[0].partition)
            deadline_ms = limits.READ_DEADLINE_MS
            self._requests.send(now, query, deadline_ms, self._answered, parts, True, _READER)

    def _routed(self, part: _Part) -> Routed:
        return routed(part.query(), self.ring.partitions)

    def _answered(self, now: int, parts: list[_Part], found: Answers | Problem) -> None:
        bodies = found.results if isinstance(found, Answers) else []
        failed: dict[int, None] = {}
        for number, part in enumerate(parts):
            partition = part.partition
            self._busy.discard(partition)
            body = bodies[number] if number < len(bodies) else b""
            if body and _take(now, part, outcome_of(self._routed(part), DONE, body)):
                continue
            self._queues.setdefault(partition, deque()).append(part)
            self._apart_until[partition] = now + APART_MS
            if partition == parts[0].partition:
                failed[partition] = None
        for partition in failed:
            self._fail(now, partition)
        self._send_at(now)

    def _fail(self, now: int, partition: int) -> None:
        """End all reads of a partition that does not answer, so that its queue stays short."""
        for part in self._queues.pop(partition):
            for answer in part.answers:
                answer(now, None)


def _take(now: int, part: _Part, page: object) -> bool:
    """Hand out the rows of a page. Return False if the page does not answer the part."""
    rows: list[Any] = []
    if isinstance(page, AccessPage):
        rows = page.channels
    elif isinstance(page, LastSeenPage) and part.watcher:
        rows = [uid in page.blockers for uid in part.items]
    elif isinstance(page, LastSeenPage):
        rows = page.rows
    if len(rows) != len(part.items):
        return False
    for answer, row in zip(part.answers, rows, strict=True):
        answer(now, row)
    return True
