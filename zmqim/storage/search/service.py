"""Passes searches to the indexer and their hits back, and knows the state of the indexes."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from contextlib import closing, contextmanager
from functools import partial
from typing import Final

import msgspec
from msgspec.structs import replace

from zmqim.base.disk.names import SEARCH_NAME
from zmqim.base.progress import Countdown, Progress
from zmqim.bus.messages import OutcomeCode
from zmqim.chat.encoding import encode
from zmqim.chat.features.search.model import NOT_SEARCHED, SEARCH_CHANNELS_MAX, Hits, SearchQuery
from zmqim.limits import MB
from zmqim.process import ProcessContext
from zmqim.replication.raft.peers import NEVER
from zmqim.storage.clocks import wall_ms
from zmqim.storage.core import StorageCore
from zmqim.storage.indexer.requests import ListReplicas, Poll, Read, Report, Request, Search, Work
from zmqim.storage.partition.partition import PartitionReplica
from zmqim.storage.search.child import IndexerProcess
from zmqim.storage.search.open_searches import OpenSearches
from zmqim.storage.search.source import Source

SEARCH_MS_MAX: Final = 3_000
"""Maximum time for the search of one partition. When reached: the response says `incomplete`.
Topic: search."""
SEARCHES_WAITING_MAX = 2_048
"""Maximum number of open searches of partitions per storage. When reached: the user with the most
searches gets an incomplete response to the newest one."""
_decode_request: Final[msgspec.msgpack.Decoder[Request]] = msgspec.msgpack.Decoder(Request)


class SearchService:
    """The searches and indexes of one storage."""

    def __init__(self, core: StorageCore, process: IndexerProcess) -> None:
        """Tell the core that searches go to an indexer. `purged` 0 makes each replica keep its
        records of deletions until the index reports that their words are gone."""
        self.process = process
        self._core = core
        self.counters = {"searches": 0, "searches_incomplete": 0}
        self._open = OpenSearches()
        self._busy_users: tuple[str, ...] = ()
        self._poll_until = NEVER
        """Time at which the waiting indexer wants a response, even without searches."""
        self._was_sealing = False
        self._report = Report([], 0, "")
        self._countdown = Countdown()
        self._progress = Progress(None, None)
        """How far the indexes were built at the last report."""
        core.proposals.has_index = True
        for replica in core.partitions.values():
            replica.state.deletions.purged = 0

    def next_wake(self) -> int:
        oldest = next(iter(self._open.by_number.values()), None)
        return min(self._poll_until, NEVER if oldest is None else oldest.arrived + SEARCH_MS_MAX)

    def gauges(self) -> dict[str, float]:
        """Return the numbers of open searches and of long ones, which run in a thread of the
        indexer."""
        return {"searches_open": len(self._open.by_number), "searches_long": len(self._busy_users)}

    def serve(self, now: int) -> bool:
        """Handle one request of the indexer. Return True if the core needs a turn (an iteration of
        its loop), to send results.

        A `Poll` brings results and asks for work; `go_on` answers it later. Reads of replicas are
        answered at once, with None if the replica is gone.
        """
        body = self.process.take()
        request = None if body is None else _decode_request.decode(body)
        if isinstance(request, Poll):
            self._poll_until = now + request.wait_ms
            self._busy_users = request.busy_users
            for number, hits in request.results.items():
                self._finish(number, hits)
            if request.report is not None:
                self._note(now, request.report)
            return bool(request.results or request.report)
        if isinstance(request, ListReplicas):
            self.process.answer(encode([one.position() for one in self._sources()]))
        elif isinstance(request, Read):
            source = self._source(request.partition)
            self.process.answer(encode(None if source is None else source.read(request)))
        return False

    def go_on(self, now: int, *, is_sealing: bool) -> bool:
        """Take over new searches, and end late ones with an incomplete result. Return True if the
        core needs a turn, to send responses.

        If the indexer waits for work (`_poll_until` is set), respond when there are searches, its
        wait is over, or `is_sealing` has changed. That flag says that `zmqim segment seal` runs.
        """
        proposals = self._core.proposals
        self._take_new()
        while self._open.by_number:
            number, oldest = next(iter(self._open.by_number.items()))
            if now < oldest.arrived + SEARCH_MS_MAX:
                break
            self._finish(number, NOT_SEARCHED)
        if self._poll_until != NEVER:
            searches = self._next_searches(now)
            if searches or now >= self._poll_until or is_sealing != self._was_sealing:
                self._poll_until, self._was_sealing = NEVER, is_sealing
                self.process.answer(encode(Work(searches, is_sealing, not proposals.is_disk_full)))
        return bool(proposals.outcomes)

    def _take_new(self) -> None:
        """Take over the new searches of the core. Drop retries, and shed the newest search of the
        busiest user if too many wait."""
        proposals = self._core.proposals
        for read in proposals.searches:
            if read.key in self._open.keys:
                proposals.reads.drop_retry(read)
                continue
            self._open.add(read)
            if len(self._open.by_number) > SEARCHES_WAITING_MAX:
                self._finish(self._open.newest_of_busiest_user(), NOT_SEARCHED)
        proposals.searches.clear()

    def _next_searches(self, now: int) -> list[Search]:
        """Return the oldest searches of the next user, up to about SEARCH_CHANNELS_MAX channels
        together. They stay open, so a new indexer gets them again. A search without time or replica
        left ends as incomplete."""
        searches = []
        budget = SEARCH_CHANNELS_MAX
        for number, read in self._open.take_turn(self._busy_users).items():
            query, source = read.query, self._source(read.item.partition)
            assert isinstance(query, SearchQuery)
            left_ms = min(read.deadline, read.arrived + SEARCH_MS_MAX) - now
            if source is None or left_ms <= 0:
                self._finish(number, NOT_SEARCHED)
                continue
            search = source.search(number, query, wall_ms(), left_ms)
            searches.append(replace(search, user=read.user))
            budget -= 1 + len(query.channels or ())
            if budget <= 0 or source.is_full:
                break
        return searches

    def _finish(self, number: int, hits: Hits) -> None:
        """Respond to an open search with `hits`, and close it."""
        if read := self._open.pop(number):
            self.counters["searches"] += 1
            self.counters["searches_incomplete"] += not hits.is_complete
            self._core.proposals.answer_with(read.source, read.item, OutcomeCode.DONE, encode(hits))

    def _source(self, partition: int) -> Source | None:
        """Return a reader for a replica, or None if there is nothing to index."""
        core = self._core
        replica = core.partitions.get(partition)
        if replica is None or not replica.raft.has_rows:
            return None
        read_log = partial(self._read_log, replica)
        return Source(
            replica.state, core.me.node_uuid, replica.raft.serving, core.damages, read_log
        )

    def _read_log(self, replica: PartitionReplica, first: int, last: int) -> list[bytes]:
        if first < replica.raft.log.extent.first:
            return []
        return self._core.journal.read(replica.partition, first, last, MB)

    def _sources(self) -> list[Source]:
        return [one for one in map(self._source, self._core.partitions) if one is not None]

    def _note(self, now: int, report: Report) -> None:
        """Keep the indexer's report, and tell each replica which deletions have left its index.
        Then wake the sealer, which removes the records of such deletions."""
        self._report = report
        shares = {one.partition: one.share for one in report.indexes}
        pairs = zip(self._sources(), self._built(), strict=True)
        # A partition without its last step keeps the countdown above 0.
        left = sum(1.001 - shares.get(one.state.partition, 0) for one, built in pairs if not built)
        self._progress = self._countdown.measure(now / 1_000, left)
        for index in report.indexes:
            source = self._source(index.partition)
            if source is not None and source.note_purge(index):
                self._core.sealer.recheck()

    def is_purging(self) -> bool:
        """Return True if an index still has words of deleted or expired messages that have already
        left the segment files."""
        return self.purges_left() > 0

    def purges_left(self) -> int:
        """Return the number of indexes for which `is_purging` waits."""
        bounds = {one.partition: one.bounds for one in self._report.indexes}
        return sum(one.is_purge_due(bounds.get(one.state.partition, ())) for one in self._sources())

    def _built(self) -> list[bool]:
        """Return for each replica whether its index was built for the present copy of its rows
        (`origin`). A replica without messages needs no building."""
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
        if all(self._built()):
            return []
        read = f"the search index is being built: {self._report.read:,} messages are read"
        return [self._progress.after(read)]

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
