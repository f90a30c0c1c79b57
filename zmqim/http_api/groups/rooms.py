"""Endpoints with which hosts ban the viewers of a live room. They change the room's blacklist."""

from __future__ import annotations

from typing import Annotated, Final

from msgspec import Meta

from zmqim.base.formats.json_reader import JsonObject
from zmqim.chat.features.rooms.model import ROOM_TYPE, BanViewers
from zmqim.gateway.partitions.client import request_id
from zmqim.http_api.calls.audit import Audit
from zmqim.http_api.calls.errors import GROUP_ERRORS, HOOK_ERRORS
from zmqim.http_api.calls.example import DONE, Example
from zmqim.http_api.calls.schemas import Flag, Ok, Text, about
from zmqim.http_api.groups.handlers import group_call, write_expulsion
from zmqim.http_api.groups.schemas import ActingUid
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.decisions import ask_application, check_bans
from zmqim.http_api.partitions.known_uids import check_known
from zmqim.http_api.partitions.names import check_group, check_uid, check_uids
from zmqim.http_api.serving.dependencies import GivenCaller
from zmqim.http_api.users.profile_fields import NamedUids
from zmqim.topology.user_settings import UserFeature

_CAROL: Final = {"channel_id": "demo-launch", "uids": ["demo-carol"]}


class ViewersRequest(JsonObject, kw_only=True):
    """Body of /room/unban."""

    channel_id: Annotated[Text, about("The room's id.")]
    channel_type: Annotated[int, Meta(ge=9, le=9, description="Always 9.")] = ROOM_TYPE
    login_uid: ActingUid = ""
    uids: NamedUids


class BanViewersRequest(ViewersRequest, kw_only=True):
    """Body of /room/ban."""

    recall: Annotated[Flag, about("1: also delete all their messages and files in the room.")] = (
        False
    )


@group_call(
    "/room/ban",
    audit=Audit("ban"),
    for_moderators=True,
    feature=UserFeature.REPORTS,
    tag="lists",
    task="Ban viewers of a live room | stream host",
    errors=[*GROUP_ERRORS, "too_many_banned"],
    user_errors=[*HOOK_ERRORS, "unknown_user"],
    example=Example(_CAROL, DONE, "The users are banned from the room."),
)
async def ban_viewers(data: BanViewersRequest, caller: GivenCaller) -> Ok:
    """Ban users from a live room, as a host. The request puts them on the room's blacklist. A retry
    is safe.

    - The users can no longer watch with their login, or write. Their watching sessions get
      `room.ended`.
    - A banned user can still watch as a guest, if the room admits guests.
    - A host cannot ban a host. Hosts can ban up to 2,000 users, and /group/info lists the bans.
    """
    await _admit(caller, "/room/ban", data)
    await check_known(caller, data.uids)
    room = ROOM_TYPE, data.channel_id, data.login_uid
    ban = BanViewers(*room, data.uids, True, bool(data.recall), request_id())
    await write_expulsion(caller, ban)
    return Ok()


@group_call(
    "/room/unban",
    audit=Audit("ban"),
    for_moderators=True,
    feature=UserFeature.REPORTS,
    tag="lists",
    task="Lift bans in a live room | stream host",
    example=Example(_CAROL, DONE, "The users may watch and write again."),
)
async def unban_viewers(data: ViewersRequest, caller: GivenCaller) -> Ok:
    """Lift bans in a live room, as a host. The request removes the users from the room's blacklist.
    Their deleted messages do not return. A retry is safe."""
    await _admit(caller, "/room/unban", data)
    room = ROOM_TYPE, data.channel_id, data.login_uid
    await caller.write(BanViewers(*room, data.uids, False, False, request_id()))
    return Ok()


async def _admit(caller: Caller, path: str, data: ViewersRequest) -> None:
    """Validate the request. Raise `ApiProblem` if the application's webhook or a ban stops the
    host's change."""
    check_group(ROOM_TYPE, data.channel_id)
    check_uids(data.uids)
    if data.login_uid:
        check_uid(data.login_uid)
        await ask_application(caller, (ROOM_TYPE, data.channel_id), path, data)
        await check_bans(caller, data.login_uid, reaches_others=False)
