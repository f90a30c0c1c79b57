"""Queries to many partitions, with profiles on the way."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple, TypeVar, cast

from zmqim.chat.features.profiles.model import Profiles, ProfilesQuery
from zmqim.chat.queries import CommandsQuery, HeadsQuery
from zmqim.chat.results import CommandsPage, PackedHeads
from zmqim.http_api.calls.answer_room import AnswerRoom
from zmqim.http_api.calls.problems import Problem
from zmqim.http_api.partitions.caller import Caller

PageT = TypeVar("PageT", PackedHeads, CommandsPage, Profiles)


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
    return await caller.read_each(
        [caller.keyed(one.key, one.query, expected) for one in queries], room
    )
