"""The query for the people with whom a user shares channels."""

from __future__ import annotations

from typing import Final

from zmqim.chat.encoding import Query, Result
from zmqim.chat.features.profiles.model import check_named
from zmqim.chat.schema.checks import check_channels
from zmqim.chat.schema.feature import Feature, QueryKind, RequestRoute
from zmqim.limits import HEADS_PER_QUERY_MAX


class ContactsQuery(Query["Contacts"], tag=310, frozen=True):
    """Ask which of `uids` share one of these channels with `uid`.

    A direct chat needs no `uids`, because its id names the other user.
    """

    uid: str
    channels: list[tuple[int, str]]
    uids: list[str]
    friends_only: bool = False
    needs_consent: bool = False
    """True if a person counts only after acting in the channel, or if the backend added the
    person."""
    of_deleted: bool = False
    """True if the other users of these direct chats are deleted accounts. Their erased messages
    count then."""


class Contacts(Result, tag=310, frozen=True):
    """The people who were found in the first `channel_count` channels, with `work` rows read."""

    uids: list[str]
    channel_count: int
    work: int


def _check(query: ContactsQuery) -> None:
    check_named(query.uids)
    check_channels(query.channels, HEADS_PER_QUERY_MAX, "channels in one query")


FEATURE: Final = Feature(
    rows=[],
    operations=[],
    queries=[QueryKind(ContactsQuery, RequestRoute.CHANNELS, _check)],
    results=[Contacts],
)
