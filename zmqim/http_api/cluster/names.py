"""The endpoints that find users and groups by name, and read the names of groups.

No index has the names, so a search reads the profiles in order and stops at a bound, as the search
for members does. It keeps no copy that could outlast an erasure.
"""

from __future__ import annotations

from typing import Annotated, Final

from msgspec import Meta, Struct

from zmqim.base.formats.json_reader import JsonObject
from zmqim.chat.features.listings.model import NamesQuery
from zmqim.chat.features.profiles.model import NAMED_UIDS_MAX, TITLE_CHARACTERS_MAX
from zmqim.http_api.calls.example import TEAM, Example
from zmqim.http_api.calls.route import post
from zmqim.http_api.calls.schemas import Flag, about
from zmqim.http_api.channels.schemas import ChannelKey
from zmqim.http_api.cluster.listings import Cursor, NextCursor, PageSize, Prefix, page_of, share_of
from zmqim.http_api.partitions.group_reader import names_of_groups
from zmqim.http_api.scopes import Scope
from zmqim.http_api.serving.dependencies import GivenCaller
from zmqim.http_api.users.profile_fields import Name
from zmqim.storage.indexer.text import beginnings_of, matches

SEARCHED_NAMES_MAX: Final = 4_096
"""Maximum number of profiles that one `/cluster/name_search` examines, besides four per partition.
When reached: the response has a `next_cursor`. Topic: groups."""

_NAMED_TEAM: Final = {**TEAM, "name": "Team"}


class NameSearchRequest(JsonObject):
    """Body of /cluster/name_search."""

    text: Annotated[
        str, Meta(min_length=1, max_length=TITLE_CHARACTERS_MAX), about("The searched words.")
    ]
    groups: Annotated[Flag, about("1 finds groups and live rooms, and 0 finds users.")] = False
    prefix: Prefix = ""
    cursor: Cursor = ""
    limit: PageSize = 50


class GroupNamesRequest(JsonObject):
    """Body of /cluster/group_names."""

    channels: Annotated[list[ChannelKey], Meta(max_length=NAMED_UIDS_MAX), about("The groups.")]


class Named(Struct):
    """A user or a group with its name."""

    channel_id: Annotated[str, about("The channel's id. For channel_type 1, a user's uid.")]
    channel_type: int
    name: Name


class FoundNames(Struct):
    """Response of /cluster/name_search."""

    found: Annotated[list[Named], about("The users or groups whose names match.")]
    next_cursor: NextCursor


@post(
    "/cluster/name_search",
    scope=Scope.READ,
    tag="cluster",
    task="Find users or groups by name | nickname",
    example=Example(
        {"text": "tea", "groups": True},
        {"found": [_NAMED_TEAM], "next_cursor": ""},
        "The matches.",
    ),
)
async def find_names(data: NameSearchRequest, caller: GivenCaller) -> FoundNames:
    """Find users or groups by name. A name matches as in /channel/member_search.

    One request examines about 4,000 profiles. Send `next_cursor` as `cursor` until it is empty,
    even after an empty page. The request fails while a partition is down.
    """
    words, share = beginnings_of(data.text), share_of(caller, SEARCHED_NAMES_MAX)
    query = NamesQuery(bytes.fromhex(data.cursor), share, bool(data.groups), data.prefix)
    rows, cursor = await page_of(caller, query, data.limit, lambda row: matches(row.title, words))
    return FoundNames([Named(row.name, row.channel_type, row.title) for row in rows], cursor)


@post(
    "/cluster/group_names",
    name="get_group_names",
    scope=Scope.READ,
    tag="cluster",
    task="Get the names of groups",
    example=Example({"channels": [TEAM]}, [_NAMED_TEAM], "One row for each channel."),
)
async def group_names(data: GroupNamesRequest, caller: GivenCaller) -> list[Named]:
    """Return the names of groups and live rooms, in the order of `channels`. The name is empty for
    any other channel, and while the group's partition is down."""
    channels = [(one.channel_type, one.channel_id) for one in data.channels]
    names = await names_of_groups(caller, channels)
    return [Named(name, kind, names.get((kind, name), "")) for kind, name in channels]
