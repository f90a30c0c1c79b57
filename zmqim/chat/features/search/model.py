"""The query that searches a partition. The index is no replicated state, so it has no rows."""

from __future__ import annotations

from typing import Annotated, Final

from msgspec import Meta

from zmqim.chat.encoding import Query, Result, Value
from zmqim.chat.schema.checks import check_channels, check_count
from zmqim.chat.schema.feature import Feature, QueryKind, RequestRoute
from zmqim.ids import Channel

SEARCH_CHARACTERS_MAX: Final = 200
"""Maximum length of the searched text, per payload field. When reached: HTTP 400. Topic: search."""
SEARCH_DEPTH_MAX: Final = 1_000
"""Maximum number of hits on all pages of a search (`page` times `limit`). When reached: HTTP 400.
Topic: search."""
SEARCH_CHANNELS_MAX: Final = 500
"""Maximum number of channels per query to a partition. When reached: the gateway sends another
query."""
SEARCH_LIST_MAX: Final = 100
"""Maximum number of payload types or fields per search. When reached: HTTP 400. Topic: search."""

SearchedText = Annotated[str, Meta(max_length=SEARCH_CHARACTERS_MAX)]
Number = Annotated[int, Meta(ge=-(2**63), le=2**63 - 1)]


class Filters(Value, frozen=True):
    """The conditions that a message must meet. An empty value or 0 is no condition."""

    texts: dict[str, SearchedText]
    """The searched text by payload field. One matching field is enough."""
    payload_types: list[Number]
    from_uid: str = ""
    topic: str = ""
    start_time: Number = 0
    end_time: Number = 0
    channel_type: Number = 0
    tenant_prefix: str = ""
    """The start of the channel's id, or of the second name in an id such as `bot@acme:ada`."""


class SearchQuery(Query["Hits"], tag=110, frozen=True):
    """Find the newest `count` matching messages that `uid` may read.

    An empty `uid` may read everything, and may pass None for all channels.
    """

    uid: str
    channels: list[Channel] | None
    filters: Filters
    count: Annotated[int, Meta(ge=1, le=SEARCH_DEPTH_MAX)]
    past_removal: bool = False
    """As in `MessagesQuery`."""


class Hit(Value, frozen=True, order=True):
    """The place of a matching message. Newer messages sort higher."""

    stamp: int
    channel_type: int
    channel_id: str
    sequence: int


class Hits(Result, tag=110, frozen=True):
    """The newest matching messages, and the number of all."""

    newest: list[Hit]
    total: int
    is_complete: bool
    has_streams: bool = False
    """Always True in a complete answer. Gateways in other languages may read this field."""


NOT_SEARCHED: Final = Hits([], 0, False)


def _check(query: SearchQuery) -> None:
    check_count(query.filters.payload_types, SEARCH_LIST_MAX, "payload types")
    check_count(list(query.filters.texts), SEARCH_LIST_MAX, "payload fields")
    check_channels(query.channels or [], SEARCH_CHANNELS_MAX, "channels in one query")


FEATURE: Final = Feature(
    rows=[],
    operations=[],
    queries=[QueryKind(SearchQuery, RequestRoute.ANY, _check, is_small=True, reads_history=True)],
    results=[Hits],
)
