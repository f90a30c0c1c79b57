"""Queries that list the users or the channels of a partition."""

from __future__ import annotations

from typing import Final

from zmqim.chat.encoding import Query, Result, Value
from zmqim.chat.schema.checks import no_check
from zmqim.chat.schema.feature import Feature, QueryKind, RequestRoute

LISTING_ROWS_MAX: Final = 256
"""Maximum number of rows that one query reads. When reached: the response has `read_upto`."""


class UsersQuery(Query["Listing"], tag=70, frozen=True):
    """Read `rows` rows after the key `after`, of users whose uids begin with `prefix`."""

    after: bytes
    rows: int
    prefix: str = ""


class ChannelsQuery(Query["Listing"], tag=71, frozen=True):
    """Read `rows` heads after the key `after`, and keep the channels of this type. Type 0 stands
    for all types."""

    after: bytes
    rows: int
    channel_type: int = 0


class NamesQuery(Query["Listing"], tag=72, frozen=True):
    """Read `rows` profiles of users or of groups after the key `after`. Keep those with a name
    whose ids begin with `prefix`."""

    after: bytes
    rows: int
    of_groups: bool = False
    prefix: str = ""


class Listed(Value, frozen=True):
    """A user or a channel. `key` is the uid or the `chan16`, and `name` is the id. A user has no
    further fields after the bans. A `NamesQuery` fills only the type and `title`."""

    key: bytes
    name: str
    ban: bool
    send_ban: bool
    channel_type: int = 0
    disband: bool = False
    members: int = 0
    last_sequence: int = 0
    title: str = ""
    """The name in the profile."""


class Listing(Result, tag=70, frozen=True):
    """Users or channels in the order of their keys. `read_upto` is the last key that the query
    read, or empty if no row follows."""

    rows: list[Listed]
    read_upto: bytes


FEATURE: Final = Feature(
    rows=[],
    operations=[],
    queries=[
        QueryKind(UsersQuery, RequestRoute.ANY, no_check),
        QueryKind(ChannelsQuery, RequestRoute.ANY, no_check),
        QueryKind(NamesQuery, RequestRoute.ANY, no_check),
    ],
    results=[Listing],
)
