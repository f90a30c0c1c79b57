"""Passes searches to the indexer and their hits back, and knows the state of the indexes."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from typing import Final

import msgspec

from zmqim.bus.messages import OutcomeCode, RoutedItem
from zmqim.chat.encoding import encode
from zmqim.chat.features.search.model import NOT_SEARCHED, SEARCH_CHANNELS_MAX, Hits, SearchQuery
from zmqim.ids import NodeName
from zmqim.process import ProcessContext
from zmqim.raft.peers import NEVER
from zmqim.search.requests import ListReplicas, Poll, Read, Report, Request, Search, Work
from zmqim.storage.clocks import wall_ms
from zmqim.storage.core import StorageCore
from zmqim.storage.search.child import IndexerProcess
from zmqim.storage.search.source import Source
from zmqim.store.folder.names import SEARCH_NAME

SEARCH_MS_MAX: Final = 3_000
"""Maximum time for the search of a partition. When reached: the answer says it is incomplete."""
SEARCHES_WAITING_MAX: Final = 2_048
"""Maximum number of open searches of partitions per storage. When reached: as for SEARCH_MS_MAX."""
_decode_request: Final[msgspec.msgpack.Decoder[Request]] = msgspec.msgpack.Decoder(Request)


@dataclass
class _OpenSearch:
    query: SearchQuery
    deadline: int
    router: NodeName
    item: RoutedItem


class SearchService:
    """The searches and indexes of one storage."""

    def __init__(self, core: StorageCore, process: IndexerProcess) -> None:
        self.process = process
        self._core = core
        self._open: dict[int, _OpenSearch] = {}
        self._last_number = 0
        self._poll_until = NEVER
        """Time at which the waiting indexer wants an answer, even without searches."""
        self._was_sealing = False
        self._report = Report([], 0, "")
        core.proposals.has_index = True
        for replica in core.partitions.values():
            replica.state.deletions.purged = 0

    def next_wake(self) -> int:
        oldest = next(iter(self._open.values()), None)
        return min(self._poll_until, NEVER if oldest is None else oldest.deadline)

    def serve(self, now: int) -> bool:
        """Take a request of the indexer. Return True if the core needs a turn."""
        body = self.process.take()
        request = None if body is None else _decode_request.decode(body)
        if isinstance(request, Poll):
            self._poll_until = now + request.wait_ms
            for number, hits in request.results.items():
                self._finish(number, hits)
            if request.report is not None:
                self._note(request.report)
            return bool(request.results or request.report)
        if isinstance(request, ListReplicas):
            self.process.answer(encode([one.position() for one in self._sources()]))
        elif isinstance(request, Read):
            source = self._source(request.partition)
            self.process.answer(encode(None if source is None else source.read(request)))
        return False

    def go_on(self, now: int, *, is_sealing: bool) -> bool:
        """Give new searches to the indexer, and end late ones. Return True if the core needs a
        turn."""
        proposals = self._core.proposals
        for router, item, query in proposals.searches:
            self._last_number += 1
            self._open[self._last_number] = _OpenSearch(query, now + SEARCH_MS_MAX, router, item)
            if len(self._open) > SEARCHES_WAITING_MAX:
                self._finish(self._last_number, NOT_SEARCHED)
        proposals.searches.clear()
        while self._open and self._open[oldest := next(iter(self._open))].deadline <= now:
            self._finish(oldest, NOT_SEARCHED)
        has_work = self._open or is_sealing != self._was_sealing
        if now >= self._poll_until or (has_work and self._poll_until != NEVER):
            self._poll_until, self._was_sealing = NEVER, is_sealing
            work = Work(self._next_searches(now), is_sealing, not proposals.is_disk_full)
            self.process.answer(encode(work))
        return bool(proposals.outcomes)

    def _next_searches(self, now: int) -> list[Search]:
        """Return the oldest open searches. They stay open, so a new indexer gets them again."""
        searches = []
        room = SEARCH_CHANNELS_MAX
        for number, one in list(self._open.items()):
            source = self._source(one.item.partition)
            if source is None:
                self._finish(number, NOT_SEARCHED)
                continue
            searches.append(source.search(number, one.query, wall_ms(), one.deadline - now))
            room -= 1 + len(one.query.channels or ())
            if room <= 0 or source.is_full:
                break
        return searches

    def _finish(self, number: int, hits: Hits) -> None:
        if one := self._open.pop(number, None):
            self._core.proposals.answer_with(one.router, one.item, OutcomeCode.DONE, encode(hits))

    def _source(self, partition: int) -> Source | None:
        """Return a reader for a replica, or None if there is nothing to index."""
        core = self._core
        replica = core.partitions.get(partition)
        if replica is None or not replica.raft.has_rows:
            return None
        return Source(replica.state, core.me.node_uuid, replica.raft.serving, core.damages)

    def _sources(self) -> list[Source]:
        return [one for one in map(self._source, self._core.partitions) if one is not None]

    def _note(self, report: Report) -> None:
        self._report = report
        for index in report.indexes:
            source = self._source(index.partition)
            if source is not None and source.note_purge(index):
                self._core.sealer.look_again()

    def is_purging(self) -> bool:
        """Return True if an index still has words that have left the segments."""
        bounds = {one.partition: one.bounds for one in self._report.indexes}
        return any(one.is_purge_due(bounds.get(one.state.partition, ())) for one in self._sources())

    def _built(self) -> list[bool]:
        """Return for each replica whether its index was built, or needs no building."""
        built = {(one.partition, one.origin) for one in self._report.indexes if one.is_built}
        return [
            (one.state.partition, one.origin) in built or not one.state.applied.last_message_id
            for one in self._sources()
        ]

    def status(self) -> dict[str, int]:
        built = self._built()
        return {
            "pid": self.process.pid,
            "partitions": len(built),
            "partitions_built": sum(built),
            "messages_read": self._report.read,
        }

    def notes(self) -> list[str]:
        built = self._built()
        if all(built):
            return []
        return [
            f"the search index is being built: {sum(built)} of {len(built)} partitions are done, "
            f"and {self._report.read:,} messages are read"
        ]

    def problems(self) -> list[str]:
        problem = self.process.problem or self._report.problem
        return [f"searches may be incomplete: {problem}"] if problem else []


@contextmanager
def search_service(context: ProcessContext, core: StorageCore) -> Iterator[SearchService | None]:
    """Run the indexer. If search is off, delete an old index, because no erasure would reach it."""
    folder, fields = context.folder / SEARCH_NAME, context.topology.search_fields
    if fields:
        with closing(IndexerProcess(folder, fields, context.logger)) as process:
            yield SearchService(core, process)
    else:
        shutil.rmtree(folder, ignore_errors=True)
        yield None
