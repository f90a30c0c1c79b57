"""Temporary channels (type 8).

A message to a list of uids goes to a temporary channel with these members. The channel's id is
computed from the list (`uid_list_id`), so later messages to the list use the channel again.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from zmqim.chat.channels import uid_list_id
from zmqim.chat.codes import ChannelType
from zmqim.chat.queries import MembersQuery
from zmqim.chat.results import MembersPage
from zmqim.http_api.calls.example import DONE, Example
from zmqim.http_api.calls.problems import bad_request
from zmqim.http_api.calls.route import post
from zmqim.http_api.calls.schemas import Ok
from zmqim.http_api.channels.schemas import TemporaryRequest
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.names import check_members, check_uids
from zmqim.http_api.partitions.set_changes import add_members
from zmqim.http_api.partitions.tenants import check_tenants
from zmqim.http_api.scopes import Scope
from zmqim.http_api.serving.dependencies import GivenCaller

SEND_UIDS_MAX = 10_000
"""Maximum number of receivers of a message to a list of uids. When reached: HTTP 400.
Topic: messages."""

TEMPORARY: Final = int(ChannelType.TEMPORARY)


@post(
    "/tmpchannel/subscriber_set",
    scope=Scope.MANAGE,
    of_wukongim=True,
    tag="channels",
    task="Set up a temporary channel",
    errors=["not_yet_everywhere"],
    example=Example(
        {"channel_id": "demo-today", "uids": ["demo-alice", "demo-bob"]},
        DONE,
        "These users are now the only members.",
    ),
)
async def set_temporary_subscribers(data: TemporaryRequest, caller: GivenCaller) -> Ok:
    """Replace the members of a temporary channel (type 8). A channel that does not exist is
    created. A retry is safe.

    A temporary channel does not expire. Under /me/, its members can read only its commands.
    /message/send with `subscribers` creates such a channel by itself, so it does not need this
    endpoint.
    """
    check_members(TEMPORARY, data.channel_id)
    check_uids(data.uids)
    await add_members(caller, TEMPORARY, data.channel_id, data.uids, True)
    return Ok()


async def make_list(caller: Caller, uids: Sequence[str]) -> str:
    """Make `uids` the members of their temporary channel, and return its id. Raise `ApiProblem` if
    the channel has other members, or if the list mixes tenants."""
    check_tenants(caller, uids)
    prefix = caller.tenants.prefix_for(uids)
    channel_id = prefix + uid_list_id(uids)
    check_members(TEMPORARY, channel_id)
    page = await _members_of(caller, channel_id)
    if "," in "".join(uids) and (page.more or set(page.uids) != set(uids)):
        # The lists ["a,b"] and ["a", "b"] have the same `uid_list_id`. So a list with a comma uses
        # this channel only if the channel already has exactly its members. No uid has a "#".
        channel_id = prefix + uid_list_id([uid.replace(",", "#") for uid in uids])
        page = await _members_of(caller, channel_id)
    members = set(page.uids)
    if page.more or not members <= set(uids):
        raise bad_request(
            f"the temporary channel {channel_id} for this list has other members",
            "list the uids in another order, which gives another channel",
        )
    missing = [uid for uid in uids if uid not in members]
    if missing:
        await add_members(caller, TEMPORARY, channel_id, missing, False)
    return channel_id


async def _members_of(caller: Caller, channel_id: str) -> MembersPage:
    """Return the first SEND_UIDS_MAX members of a temporary channel, which covers any allowed
    list."""
    return await caller.members(MembersQuery(TEMPORARY, channel_id, "", SEND_UIDS_MAX))
