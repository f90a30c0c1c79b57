"""A query that carries queries for several partitions. The storage splits it."""

from __future__ import annotations

from typing import Final

from zmqim.chat.encoding import Query, Result, Value
from zmqim.chat.features.access.model import AccessQuery
from zmqim.chat.features.changes.model import ChangesQuery
from zmqim.chat.features.commands.model import CommandsQuery
from zmqim.chat.features.contacts.model import ContactsQuery
from zmqim.chat.features.conversations.model import ConversationsQuery, HeadsQuery
from zmqim.chat.features.last_seen.model import LastSeenQuery
from zmqim.chat.features.messages.model import MessagesQuery
from zmqim.chat.features.overview.model import MutesQuery, SettingsQuery
from zmqim.chat.features.profiles.model import ProfilesQuery
from zmqim.chat.schema.feature import Feature, QueryKind, Route
from zmqim.errors import WireError
from zmqim.limits import HEADS_PER_QUERY_MAX

Bundled = (
    HeadsQuery
    | CommandsQuery
    | ProfilesQuery
    | AccessQuery
    | LastSeenQuery
    | ChangesQuery
    | MessagesQuery
    | ConversationsQuery
    | SettingsQuery
    | ContactsQuery
    | MutesQuery
)


class PartQuery(Value, frozen=True):
    """One part of a `Together`: a query about channels or users of one partition."""

    partition: int
    query: Bundled


def items_in(query: Bundled) -> int:
    """Return the number of channels or users in a part."""
    if isinstance(query, ChangesQuery | MessagesQuery | ConversationsQuery):
        return 1
    if isinstance(query, SettingsQuery):
        return max(len(query.channels), 1)
    if isinstance(query, ContactsQuery):
        return max(len(query.channels), len(query.uids))
    return len(query.uids if isinstance(query, ProfilesQuery | LastSeenQuery) else query.channels)


class Together(Query["Answers"], tag=24, frozen=True):
    """Queries for several partitions in one request to a storage.

    The storage answers the parts for partitions that it leads, in their order.
    """

    parts: list[PartQuery]


class Answers(Result, tag=24, frozen=True):
    """One encoded result for each part of a `Together`, or b"" for a part without an answer."""

    results: list[bytes]
    storage: str = ""
    """The name of the storage that has answered."""


def _check_parts(query: Together) -> None:
    counts = [items_in(part.query) for part in query.parts]
    # A part without channels would not count towards the maximum.
    if sum(counts) > HEADS_PER_QUERY_MAX or not all(counts):
        raise WireError(f"no channel in a part, or more than {HEADS_PER_QUERY_MAX} in all")


FEATURE: Final = Feature(
    rows=[],
    operations=[],
    queries=[QueryKind(Together, Route.ANY, _check_parts)],
    results=[Answers],
)
