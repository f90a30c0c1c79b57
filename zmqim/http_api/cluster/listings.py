"""The endpoints that list all users and all channels in pages.

Each partition reads a few rows after the cursor, and the gateway merges them by key. So the cost of
a page does not grow with the number of users and channels.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Annotated, Final

from msgspec import Meta, Struct

from zmqim.chat.encoding import Query
from zmqim.chat.features.listings.model import ChannelsQuery, Listed, Listing, UsersQuery
from zmqim.gateway.budgets.prices import ROW_WORK
from zmqim.http_api.calls.example import TEAM, Example
from zmqim.http_api.calls.route import get
from zmqim.http_api.calls.schemas import OptionalText, about
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.scopes import Scope
from zmqim.http_api.serving.dependencies import GivenCaller

FILTERED_ROWS: Final = 2_048
"""Number of channel rows that all partitions together read to find the channels of one type or
tenant."""
SPARE_ROWS: Final = 4
"""Rows that a partition reads beyond its share, because keys are not spread evenly."""

Cursor = Annotated[
    str,
    Meta(
        max_length=8_800,
        pattern="^([0-9a-f]{2})*$",
        description="`next_cursor` of the page before. Leave it out for the first page.",
    ),
]
NextCursor = Annotated[
    str, about("`cursor` of the next page, or empty at the end. A short page need not be the last.")
]
PageSize = Annotated[int, Meta(ge=1, le=200, description="Maximum number of rows in the page.")]
Prefix = Annotated[OptionalText, about("Only ids that begin with this text.")]
Tenant = Annotated[OptionalText, about("With `tenant_separator`: only channels of this tenant.")]
TypeFilter = Annotated[int, Meta(ge=0, le=255, description="Only this type. 0 means all types.")]


class ListedUser(Struct):
    """A user with the bans."""

    uid: str
    ban: Annotated[int, about("1: the user cannot log in or send.")]
    send_ban: Annotated[int, about("1: the user cannot send.")]


class UserList(Struct):
    """Response of /cluster/users."""

    users: Annotated[list[ListedUser], about("The users, in the byte order of their uids.")]
    next_cursor: NextCursor


class ListedChannel(Struct):
    """A channel with its flags and counters."""

    channel_id: Annotated[str, about("The channel's id.")]
    channel_type: int
    ban: Annotated[int, about("1: the channel is banned.")]
    send_ban: Annotated[int, about("1: members cannot send to the channel.")]
    disband: Annotated[int, about("1: the channel is disbanded.")]
    members_total: Annotated[int, about("Number of members. A direct chat has none.")]
    last_message_seq: Annotated[int, about("Sequence number of the newest message.")]


class ChannelList(Struct):
    """Response of /cluster/channels."""

    channels: Annotated[list[ListedChannel], about("The channels, in a fixed but random order.")]
    next_cursor: NextCursor


@get(
    "/cluster/users",
    scope=Scope.READ,
    tag="cluster",
    example=Example(
        {"prefix": "demo-", "limit": 50},
        {"users": [{"uid": "demo-alice", "ban": 0, "send_ban": 0}], "next_cursor": ""},
        "A page of users.",
    ),
)
async def list_users(
    caller: GivenCaller, prefix: Prefix = "", cursor: Cursor = "", limit: PageSize = 50
) -> UserList:
    """List all users. The list has each user who ever got a login token or a ban, or logged in with
    a JWT, and was not erased.

    For the next page, send `next_cursor` as `cursor`, until it is empty. The request fails while a
    partition is down.
    """
    query = UsersQuery(bytes.fromhex(cursor), share_of(caller, 2 * limit), prefix)
    rows, next_cursor = await page_of(caller, query, limit)
    users = [ListedUser(row.name, int(row.ban), int(row.send_ban)) for row in rows]
    return UserList(users, next_cursor)


_FLAGS: Final = {"ban": 0, "send_ban": 0, "disband": 0}


@get(
    "/cluster/channels",
    scope=Scope.READ,
    tag="cluster",
    task="List channels | groups",
    example=Example(
        {"channel_type": 2, "limit": 50},
        {
            "channels": [{**TEAM, **_FLAGS, "members_total": 2, "last_message_seq": 1}],
            "next_cursor": "",
        },
        "A page of channels.",
    ),
)
async def list_channels(
    caller: GivenCaller,
    channel_type: TypeFilter = 0,
    cursor: Cursor = "",
    limit: PageSize = 50,
    tenant: Tenant = "",
) -> ChannelList:
    """List all channels, or those of one type. The id of a direct chat has both uids, joined by
    `@`.

    For the next page, send `next_cursor` as `cursor`, until it is empty. If few channels have the
    wanted type and tenant, a page can be short or empty although further pages follow. The request
    fails while a partition is down.
    """
    share = share_of(caller, FILTERED_ROWS if channel_type or tenant else 4 * limit)
    query = ChannelsQuery(bytes.fromhex(cursor), share, channel_type)

    def is_wanted(row: Listed) -> bool:
        return not tenant or caller.tenants.of_channel((row.channel_type, row.name)) == {tenant}

    rows, next_cursor = await page_of(caller, query, limit, is_wanted)
    return ChannelList([_channel_of(row) for row in rows], next_cursor)


def _channel_of(row: Listed) -> ListedChannel:
    flags = int(row.ban), int(row.send_ban), int(row.disband)
    return ListedChannel(row.name, row.channel_type, *flags, row.members, row.last_sequence)


def share_of(caller: Caller, rows: int) -> int:
    """Return the number of rows that each partition reads, so that all together read a few more
    than `rows`."""
    return rows // caller.partition_count + SPARE_ROWS


async def page_of(
    caller: Caller, query: Query[Listing], limit: int, is_wanted: Callable[[Listed], bool] = bool
) -> tuple[list[Listed], str]:
    """Run `query` in all partitions, and merge their wanted rows by key. Return at most `limit`
    rows, and the next cursor, which is empty at the end. Raise `ApiProblem` if a partition does not
    answer."""
    listings = await caller.read_all(map(query.at, caller.partitions))
    # The page ends where the first partition stopped reading, or it would skip that partition's
    # rows.
    end = min((one.read_upto for one in listings if one.read_upto), default=b"")
    rows: list[Listed] = []
    for one in listings:
        rows += [row for row in one.rows if (not end or row.key <= end) and is_wanted(row)]
        await caller.pause(len(one.rows) * ROW_WORK)
    rows.sort(key=lambda row: row.key)
    if len(rows) > limit:
        end = rows[limit - 1].key
    return rows[:limit], end.hex()
