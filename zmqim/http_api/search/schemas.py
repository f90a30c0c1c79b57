"""Requests and responses of searches, with the fields of WuKongIM's search plug-in."""

from __future__ import annotations

from typing import Annotated, Final

from msgspec import Meta, Struct, field

from zmqim.base.formats.json_reader import AMOUNT, JsonObject
from zmqim.chat.features.search.model import SEARCH_LIST_MAX, Number, SearchedText
from zmqim.gateway.stored_message import StoredMessage
from zmqim.http_api.calls.schemas import InChannel, OptionalText, Text, about
from zmqim.limits import HTTP_LIST_MAX

HITS_PER_PAGE_MAX: Final = 100
"""Maximum number of hits per page of a search. When reached: the gateway lowers `limit` to this
maximum. Topic: search."""
_FEW: Final = Meta(max_length=SEARCH_LIST_MAX)
_Amount = Annotated[int, Meta(ge=0, le=2**63 - 1, extra=AMOUNT)]


class SearchRequest(JsonObject, kw_only=True):
    """The filters and the page of a search."""

    payload: Annotated[
        dict[str, SearchedText | None],
        _FEW,
        about(
            "The words to find, by payload field, such as `content`. One field must match. Fields "
            "that `[search]` does not index are ignored, but at least one must be indexed."
        ),
    ] = field(default_factory=dict)
    payload_types: Annotated[
        list[Number], _FEW, about("Only payloads whose `type` is one of these.")
    ] = field(default_factory=list)
    from_uid: Annotated[OptionalText, about("Only messages of this sender.")] = ""
    channel_id: Annotated[OptionalText, about("Only messages of this channel.")] = ""
    channel_type: Annotated[int, Meta(ge=0, le=255), about("Only channels of this type.")] = 0
    topic: Annotated[OptionalText, about("Only messages with this topic.")] = ""
    start_time: Annotated[_Amount, about("Only messages from this time on, in Unix seconds.")] = 0
    end_time: Annotated[_Amount, about("Only messages up to and including this Unix second.")] = 0
    page: Annotated[_Amount, about("The number of the page, from 1.")] = 1
    limit: Annotated[
        int, Meta(ge=1, le=HITS_PER_PAGE_MAX, extra=AMOUNT), about("Messages per page.")
    ] = 20
    highlights: Annotated[
        list[Text],
        _FEW,
        about("Fields such as `payload.content` to return as HTML, with marked matches."),
    ] = field(default_factory=list)


class UserSearchRequest(SearchRequest, kw_only=True):
    """A search in the channels of one user."""

    uid: Text


class SearchedChannel(InChannel):
    """A channel to search. The id of a direct chat has both uids, joined by @."""


class ChannelSearchRequest(SearchRequest, kw_only=True):
    """A search in some or all channels."""

    channels: Annotated[
        list[SearchedChannel], Meta(max_length=HTTP_LIST_MAX), about("Empty for all channels.")
    ] = field(default_factory=list)
    tenant: Annotated[
        OptionalText, about("With `tenant_separator`: only channels of this tenant.")
    ] = ""


class FoundMessage(StoredMessage, kw_only=True):
    """A message that matches the search, in its present state."""

    payload: Annotated[str, about("The payload in base64, with the highlights.")]
    payload_json: Annotated[str, about("The payload as text, without highlights.")]
    score: Annotated[int, about("Always 1, because the newest message comes first.")]


class SearchAnswer(Struct):
    """A page of matching messages."""

    total: Annotated[int, about("Number of matches on all pages. An estimate if `incomplete`.")]
    page: Annotated[int, about("The number of this page.")]
    limit: Annotated[int, about("Messages per page.")]
    cost: Annotated[int, about("Milliseconds that the search took.")]
    incomplete: Annotated[bool, about("True if messages may be missing. Try again later.")]
    messages: Annotated[list[FoundMessage], about("The newest message comes first.")]
    not_searched: Annotated[
        list[str],
        about(
            "The content that this search leaves out: `live_channels` and `topics` that are not "
            "among the user's conversations."
        ),
    ]
