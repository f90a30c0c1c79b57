"""Queries to many partitions in few requests. Queries to partitions that the same storage leads
travel together, as one bundle.

A storage answers only queries for partitions that it leads. So the gateway learns from the answers
which partitions belong together. It bundles the remaining queries again, and after ROUNDS_TOGETHER
rounds it sends each remaining query separately.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, NamedTuple, TypeVar, cast

from zmqim.chat.features.partition.model import items_in
from zmqim.chat.features.profiles.model import Profiles, ProfilesQuery
from zmqim.chat.queries import CommandsQuery, HeadsQuery, PartQuery, Together
from zmqim.chat.results import Answers, CommandsPage, PackedHeads, decode_answer
from zmqim.http_api.calls.answer_room import AnswerRoom
from zmqim.http_api.calls.problems import Problem
from zmqim.http_api.partitions.caller import Caller
from zmqim.limits import HEADS_PER_QUERY_MAX, MB

PageT = TypeVar("PageT", PackedHeads, CommandsPage, Profiles)

ROUNDS_TOGETHER: Final = 3
"""Maximum number of rounds in which queries are bundled. When reached: each remaining query is sent
separately."""
LARGE_BYTES: Final = 1 * MB
"""Size of the answers so far from which a call expects further large answers."""
LARGE_AT_ONCE_MAX: Final = 2
"""Maximum number of separate queries that such a call has open, because each answer may have 4 MB.
When reached: the other queries wait for their turn."""
_UNKNOWN: Final = ""


class RoutedQuery(NamedTuple):
    """A query with its partition, and a route key in this partition."""

    partition: int
    key: bytes
    query: HeadsQuery | CommandsQuery | ProfilesQuery


class ProfileReads:
    """Queries for profiles that can travel in the bundles of another read, and then their pages."""

    def __init__(self, queries: list[RoutedQuery]) -> None:
        self.queries = queries
        self.pages: list[Profiles | Problem] = []

    async def read_with(
        self,
        caller: Caller,
        others: Sequence[RoutedQuery],
        expected: type[PageT],
        room: AnswerRoom | None,
    ) -> list[PageT | Problem]:
        """Read `others` as `read_bundled` does, together with the profiles if they are unread."""
        if len(self.pages) == len(self.queries):
            return await read_bundled(caller, others, expected, room)
        # The tag of a page decides its type, and each page answers the query at its position.
        either = cast("type[PageT]", expected | Profiles)
        pages = await read_bundled(caller, [*others, *self.queries], either, room)
        self.pages = [page for page in pages[len(others) :] if isinstance(page, Profiles | Problem)]
        return pages[: len(others)]


async def read_bundled(
    caller: Caller,
    queries: Sequence[RoutedQuery],
    expected: type[PageT],
    room: AnswerRoom | None = None,
) -> list[PageT | Problem]:
    """Return a page for each query, or a `Problem` if there is no answer. Raise
    `AnswerTooLarge` as soon as the pages do not fit into `room`."""
    found: dict[int, PageT | Problem] = {}
    left = list(range(len(queries)))
    alone: list[int] = []
    for _ in range(ROUNDS_TOGETHER):
        bundles = _bundles(caller.shared.homes, queries, left)
        if len(bundles) == len(left):
            break
        # If nobody answered a bundle, its other queries go alone: they waited long enough.
        alone += await _round(caller, queries, bundles, expected, found)
        _count(room, [found[number] for number in left if number in found])
        left = [number for number in left if number not in found and number not in alone]
    alone += left
    is_large = room is not None and room.used > LARGE_BYTES
    while alone:
        count = LARGE_AT_ONCE_MAX if is_large else len(alone)
        some, alone = alone[:count], alone[count:]
        routed = [(queries[number].key, queries[number].query) for number in some]
        pages = await caller.read_each(routed, expected)
        _count(room, pages)
        found.update(zip(some, pages, strict=True))
        if any(isinstance(page, Problem) for page in pages):
            is_large = False  # The timeouts of silent partitions must not add up.
    return [found[number] for number in range(len(queries))]


def _bundles(
    homes: dict[int, str], queries: Sequence[RoutedQuery], left: list[int]
) -> list[list[int]]:
    bundles: list[list[int]] = []
    open_bundles: dict[str, tuple[list[int], int]] = {}
    for number in left:
        one = queries[number]
        home = homes.get(one.partition, _UNKNOWN)
        bundle, count = open_bundles.get(home, ([], 0))
        count += items_in(one.query)
        if not bundle or count > HEADS_PER_QUERY_MAX:
            bundle, count = [], items_in(one.query)
            bundles.append(bundle)
        bundle.append(number)
        open_bundles[home] = bundle, count
    return bundles


async def _round(
    caller: Caller,
    queries: Sequence[RoutedQuery],
    bundles: list[list[int]],
    expected: type[PageT],
    found: dict[int, PageT | Problem],
) -> list[int]:
    """Send the bundles, and put the answers into `found` by position. Return the positions of
    queries that must be sent alone, because nobody answered their bundle."""
    together = [
        (
            queries[bundle[0]].key,
            Together([PartQuery(queries[one].partition, queries[one].query) for one in bundle]),
        )
        for bundle in bundles
    ]
    answers = await caller.read_each(together, Answers)
    homes = caller.shared.homes
    behind: list[int] = []
    for bundle, answer in zip(bundles, answers, strict=True):
        if isinstance(answer, Problem):
            found[bundle[0]] = answer
            behind += bundle[1:]
            continue
        home = answer.storage
        for number, body in zip(bundle, answer.results, strict=True):
            if body:
                page = decode_answer(body, expected)
                assert isinstance(page, expected)
                found[number] = page
                homes[queries[number].partition] = home
            else:
                homes.pop(queries[number].partition, None)
    return behind


def _count(
    room: AnswerRoom | None, pages: Sequence[PackedHeads | CommandsPage | Profiles | Problem]
) -> None:
    if room is None:
        return
    for page in pages:
        if isinstance(page, PackedHeads):
            room.take(sum(map(len, page.heads)))
        elif isinstance(page, CommandsPage):
            room.take(sum(len(one.operation) for of in page.channels for one in of.messages))
