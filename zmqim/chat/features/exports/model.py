"""The queries of a user's export. They search, because an index of senders would slow each send."""

from __future__ import annotations

from typing import Final

from zmqim.chat.encoding import Query, Result, Value
from zmqim.chat.features.reports.model import Report
from zmqim.chat.schema.checks import check_ids, check_type_of
from zmqim.chat.schema.feature import Feature, QueryKind, RequestRoute

SEARCHED_ROWS_MAX: Final = 500
"""Maximum number of channels or messages that one query of an export searches. When reached: the
response has a cursor."""
FOUND_ROWS_MAX: Final = 100
"""Maximum number of reactions or reports per response. When reached: the response has
`next_after`."""


class SentRangesQuery(Query["SentRanges"], tag=210, frozen=True):
    """Find the channels after the `chan16` `after` that may have messages or commands of `uid`."""

    uid: str
    after: bytes = b""


class SentRange(Value, frozen=True):
    """A channel that has no message of the user after the sequence number `last`."""

    channel_type: int
    channel_id: str
    command: bool
    last: int


class SentRanges(Result, tag=210, frozen=True):
    """A page of channels. As in the other pages here, `next_after` is empty on the last."""

    rows: list[SentRange]
    next_after: bytes


class NextSentQuery(Query["NextSent"], tag=211, frozen=True):
    """Skip the messages of other senders, from the sequence number `start` on."""

    channel_type: int
    channel_id: str
    uid: str
    command: bool
    start: int


class NextSent(Result, tag=211, frozen=True):
    """The sequence number of the user's next message, or else the first sequence number that was
    not searched."""

    sequence: int
    is_found: bool


class OwnReactionsQuery(Query["OwnReactions"], tag=212, frozen=True):
    """Read the reactions of `uid` in one partition."""

    uid: str
    after: bytes = b""


class OwnReaction(Value, frozen=True):
    """The emojis that the user has given one message."""

    channel_type: int
    channel_id: str
    message_id: int
    sequence: int
    emojis: list[str]


class OwnReactions(Result, tag=212, frozen=True):
    """A page of reactions."""

    rows: list[OwnReaction]
    next_after: bytes


class OwnOutcomesQuery(Query["OwnOutcomes"], tag=213, frozen=True):
    """Read the reports that the admin `uid` has resolved."""

    uid: str
    after: bytes = b""


class OwnOutcomes(Result, tag=213, frozen=True):
    """A page of reports with their ids."""

    rows: list[tuple[int, Report]]
    next_after: bytes


FEATURE: Final = Feature(
    rows=[],
    operations=[],
    queries=[
        QueryKind(SentRangesQuery, RequestRoute.ANY, check_ids),
        QueryKind(NextSentQuery, RequestRoute.CHANNEL, check_type_of),
        QueryKind(OwnReactionsQuery, RequestRoute.ANY, check_ids),
        QueryKind(OwnOutcomesQuery, RequestRoute.REPORTS, check_ids),
    ],
    results=[SentRanges, NextSent, OwnReactions, OwnOutcomes],
)
