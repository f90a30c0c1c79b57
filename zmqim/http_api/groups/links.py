"""Endpoints for invite links and join requests. The group's partition checks the permissions.

For the manual:

## Invite links

Everybody who has the `code` of an invite link can join its group, or ask to join if the link needs
approval. Put the code into the fragment of your URL, which browsers send to no server. Show
/group/preview first, and join only after the user confirms.

- Each user who joins or asks is one use, however often the user leaves and returns. A user who
  leaves, withdraws or is declined does not free that use.
- A link ends when it expires, is used up or is revoked. It also ends when its creator is no longer
  an owner or admin, and with /group/disband.
- A link lets nobody in while its creator is banned, has a send ban, is muted, or is on the group's
  blacklist. The same holds while the group is banned or disbanded.
- All these cases get `link_not_found`. A link that the backend itself created depends on no user.
- With tenants, a link works only in the tenant of its group. Other users get `link_not_found`.
- A user who was declined, was removed with `for_good`, or is on the group's blacklist gets
  `cannot_join`. /group/add by an admin lifts a decline or a removal.
- The server stores only a hash of the code. After a change of the cluster's API key, the links
  still work, but /group/links shows no `code` for them.
- The pre-send hook sees each join under /me/, without the code.
- An erasure deletes the user's links and join requests.
"""

from __future__ import annotations

import secrets
from functools import partial
from typing import Final, cast

from zmqim.chat.features.joining.model import (
    CreateLink,
    DecideRequests,
    JoinRequestsQuery,
    Link,
    LinksQuery,
    PreviewQuery,
    RevokeLink,
    UseLink,
    WithdrawRequest,
)
from zmqim.chat.roles import GROUP_TYPE
from zmqim.gateway.partitions.client import request_id
from zmqim.gateway.partitions.refusals import problem_of
from zmqim.http_api.calls.channel_fields import NO_CHANNEL
from zmqim.http_api.calls.errors import GROUP_ERRORS, ROLE_ERRORS
from zmqim.http_api.calls.example import DONE, TEAM, Example
from zmqim.http_api.calls.problems import bad_request
from zmqim.http_api.calls.schemas import Ok
from zmqim.http_api.groups.codes import Code, code_of, read_code
from zmqim.http_api.groups.handlers import admit, group_call, wait_for_lists
from zmqim.http_api.groups.link_bans import check_applicants, working_digest
from zmqim.http_api.groups.link_schemas import (
    CreateLinkRequest,
    DecideJoinsRequest,
    GroupLink,
    GroupLinks,
    GroupPreview,
    JoinAnswer,
    JoinRequest,
    JoinRequests,
    LinkCodeRequest,
    ListJoinsRequest,
    RevokeLinkRequest,
    Standing,
)
from zmqim.http_api.groups.schemas import GroupRequest
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.names import check_group, check_uids
from zmqim.http_api.partitions.tenants import check_tenants
from zmqim.http_api.partitions.user_reader import profiles_of
from zmqim.http_api.scopes import Cost, Right, Scope
from zmqim.http_api.serving.dependencies import GivenCaller, GivenSigner
from zmqim.http_api.serving.signer import Signer
from zmqim.topology.user_settings import UserFeature

_TEAM: Final = {"channel_id": TEAM["channel_id"]}
_LINK: Final = {
    "link_id": "9c1d7e5f0a2b4c6d",
    "code": "q1Zl0x3nT8uVb2Kc7RfYwGRlbW8tdGVhbQ",
    "creator": "demo-alice",
    "created_at": 1767225600123,
    "expires_at": 1767312000123,
    "uses": 0,
    "uses_max": 10,
    "needs_approval": False,
}
_HELD: Final = {"code": _LINK["code"], "login_uid": "demo-carol"}
_admin_call: Final = partial(group_call, feature=UserFeature.JOINING)
_holder_call: Final = partial(_admin_call, for_users=Right.OWN, channels=NO_CHANNEL)


@_admin_call(
    "/group/link_create",
    task="Create an invite link | group invitation QR code",
    errors=[*GROUP_ERRORS, "403 send_banned", "too_many_links"],
    example=Example({**_TEAM, "uses_max": 10, "seconds": 86_400}, _LINK, "The new link."),
)
async def create_link(
    data: CreateLinkRequest, caller: GivenCaller, signer: GivenSigner
) -> GroupLink:
    """Create an invite link, as an owner or an admin. Everybody who has its `code` can join the
    group, or ask to join.

    By default, the link never expires and has no limit of uses. A group has at most 50 working
    links. Each request creates a new link, so check /group/links before you retry.
    """
    await admit(caller, "/group/link_create", data, reaches_others=True)
    link_id = secrets.token_hex(8)
    create = CreateLink(
        *_named(data),
        link_id,
        code_of(signer, data.channel_id, link_id).digest,
        data.uses_max,
        data.seconds,
        bool(data.needs_approval),
        request_id(),
    )
    made = await caller.write(create)
    return _shown(signer, data.channel_id, made.links[0])


@_admin_call(
    "/group/links",
    cost=Cost.FREE,
    task="List invite links | group",
    errors=ROLE_ERRORS,
    user_errors=(),
    example=Example(_TEAM, {"links": [_LINK]}, "The group's invite links."),
)
async def list_links(data: GroupRequest, caller: GivenCaller, signer: GivenSigner) -> GroupLinks:
    """Return the invite links of a group with their codes, as an owner or an admin. Links that have
    ended are left out. The response has no pagination.

    A code lets users in, so the scope `read` does not allow this endpoint.
    """
    check_group(GROUP_TYPE, data.channel_id)
    found = await caller.read(LinksQuery(*_named(data)))
    return GroupLinks([_shown(signer, data.channel_id, one) for one in found.links])


@_admin_call(
    "/group/link_revoke",
    cost=Cost.BYTES,
    task="Revoke an invite link | group",
    example=Example({**_TEAM, "link_id": _LINK["link_id"]}, DONE, "The link no longer works."),
)
async def revoke_link(data: RevokeLinkRequest, caller: GivenCaller) -> Ok:
    """Revoke an invite link, as an owner or an admin. The open join requests that came through the
    link are deleted. Users who have joined stay.

    An unknown `link_id` is no error, so a retry is safe.
    """
    await admit(caller, "/group/link_revoke", data)
    await caller.write(RevokeLink(*_named(data), data.link_id, request_id()))
    return Ok()


@_holder_call(
    "/group/preview",
    scope=Scope.READ,
    task="Preview the group of an invite link",
    errors=["link_not_found", "cannot_join"],
    user_errors=(),
    example=Example(
        _HELD,
        {**TEAM, "state": "none", "name": "Team", "avatar": "", "member_count": 2}
        | {"needs_approval": False},
        "The group of the link.",
    ),
)
async def preview_group(data: LinkCodeRequest, caller: GivenCaller) -> GroupPreview:
    """Return the name, avatar and size of the group of an invite link. The request changes nothing,
    and does not count as a use.

    A user who is a member or has asked to join gets the preview even after the link has ended.
    """
    code = _code_in(data, caller)
    check_group(GROUP_TYPE, code.channel_id)
    digest = await working_digest(caller, code)
    seen = await caller.read(PreviewQuery(GROUP_TYPE, code.channel_id, data.login_uid, digest))
    return GroupPreview(
        code.channel_id,
        GROUP_TYPE,
        cast(Standing, seen.standing),  # The rule knows only these three.
        seen.name,
        seen.avatar,
        seen.member_count,
        seen.needs_approval,
    )


@_holder_call(
    "/group/join",
    task="Join a group through an invite link",
    errors=["link_not_found", "cannot_join", "group_full", "too_many_waiting", "403 banned"],
    example=Example(_HELD, {**TEAM, "state": "member"}, "The user has joined, or has asked."),
)
async def join_group(data: LinkCodeRequest, caller: GivenCaller) -> JoinAnswer:
    """Let the acting user join a group through an invite link, or ask to join. `state` is `member`,
    or `asked` if the link needs approval.

    - A backend must send `login_uid`.
    - A retry gets the same response, even if the first request has used up the link.
    - The admins learn of a join request through the event `conversation.updated`, and decide with
      /group/decide.
    - A group has at most 1,000 open join requests. A link adds nobody to a group that has 5,000
      members.
    """
    if not data.login_uid:
        raise bad_request("login_uid is missing", "name the user who joins")
    code = _code_in(data, caller)
    group = GroupRequest(channel_id=code.channel_id, login_uid=data.login_uid)
    await admit(caller, "/group/join", group)
    use = UseLink(*_named(group), await working_digest(caller, code), request_id())
    seen = await caller.write(use)
    if seen.standing == "member":
        await wait_for_lists(caller, code.channel_id)
    return JoinAnswer(code.channel_id, GROUP_TYPE, cast(Standing, seen.standing))


@_holder_call(
    "/group/withdraw",
    name="withdraw_join_request",
    cost=Cost.BYTES,
    task="Withdraw a join request | cancel",
    errors=["link_not_found", "403 banned"],
    example=Example(_HELD, DONE, "The user has no open request."),
)
async def withdraw_request(data: LinkCodeRequest, caller: GivenCaller) -> Ok:
    """Withdraw the acting user's request to join a group. The `code` identifies the group, even
    after its link has ended. The user can ask again later.

    Without an open request nothing changes, so a retry is safe. A backend must send `login_uid`.
    """
    if not data.login_uid:
        raise bad_request("login_uid is missing", "name the user who has asked to join")
    group = GroupRequest(channel_id=_code_in(data, caller).channel_id, login_uid=data.login_uid)
    await admit(caller, "/group/withdraw", group)
    await caller.write(WithdrawRequest(*_named(group), request_id()))
    return Ok()


@_admin_call(
    "/group/requests",
    name="list_join_requests",
    scope=Scope.READ,
    task="List join requests",
    errors=ROLE_ERRORS,
    user_errors=(),
    example=Example(
        _TEAM,
        {
            "requests": [
                {"uid": "demo-carol", "name": "Carol", "avatar": "", "link_id": _LINK["link_id"]}
                | {"asked_at": 1767225660123}
            ],
            "next_cursor": "",
        },
        "A page of the open requests.",
    ),
)
async def list_requests(data: ListJoinsRequest, caller: GivenCaller) -> JoinRequests:
    """Return a page of a group's open join requests, as an owner or an admin. Send `next_cursor` as
    `cursor` until it is empty.

    A request stays open after its link has ended, unless the link was revoked or /group/disband was
    called. The response has each user's name and avatar, even with `private_profiles`.
    """
    check_group(GROUP_TYPE, data.channel_id)
    query = JoinRequestsQuery(*_named(data), data.cursor, data.limit)
    page = await caller.read(query)
    applicants = {uid for uid, _ in page.requests}
    profiles = await profiles_of(caller, applicants, met=applicants)
    requests = [
        JoinRequest(uid, profiles[uid].name, profiles[uid].avatar, one.link_id, one.asked_at)
        for uid, one in page.requests
    ]
    return JoinRequests(requests, requests[-1].uid if page.more else "")


@_admin_call(
    "/group/decide",
    name="decide_join_requests",
    cost=Cost.BYTES,
    task="Accept or decline join requests | approve",
    errors=[*GROUP_ERRORS, "403 send_banned", "cannot_add", "group_full"],
    example=Example(
        {**_TEAM, "uids": ["demo-carol"], "accept": True}, DONE, "The join requests are closed."
    ),
)
async def decide_requests(data: DecideJoinsRequest, caller: GivenCaller) -> Ok:
    """Accept or decline join requests, as an owner or an admin. Users without an open request are
    skipped, so a retry is safe.

    - An accepted user becomes a member.
    - If an admin accepts a banned or blacklisted user, the error is `cannot_add`. Nobody is added
      then, and the requests stay open.
    - No invite link lets a declined user in, until an admin calls /group/add.
    """
    check_uids(data.uids)
    await admit(caller, "/group/decide", data, reaches_others=bool(data.accept))
    if data.accept and data.login_uid:
        await check_applicants(caller, data)
    decide = DecideRequests(*_named(data), data.uids, bool(data.accept), request_id())
    await caller.write(decide)
    if data.accept:
        await wait_for_lists(caller, data.channel_id)
    return Ok()


def _code_in(data: LinkCodeRequest, caller: Caller) -> Code:
    """Return the content of the request's code. For a user, another tenant's code is a wrong one,
    which an app already knows how to show."""
    code = read_code(data.code)
    group = GROUP_TYPE, code.channel_id
    if caller.user and not caller.tenants.allows([caller.uid], group):
        raise problem_of("link_not_found", "the code is for the users of another tenant")
    check_tenants(caller, [data.login_uid], group)
    return code


def _named(data: GroupRequest) -> tuple[int, str, str]:
    """Return the first fields of each operation on a group: channel type, channel id, and acting
    user."""
    return GROUP_TYPE, data.channel_id, data.login_uid


def _shown(signer: Signer, channel_id: str, link: Link) -> GroupLink:
    """Return a link for the response. Its code is empty if the API key has changed since the link
    was made."""
    code = code_of(signer, channel_id, link.link_id)
    return GroupLink(
        link.link_id,
        code.text if code.digest == link.digest else "",
        link.creator,
        link.created_at,
        link.expires_at,
        link.uses,
        link.uses_max,
        link.needs_approval,
    )
