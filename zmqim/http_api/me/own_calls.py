"""The calls that only users have. Their paths stand below /me, and their scope has no effect."""

from __future__ import annotations

from typing import Annotated, Final

from zmqim.http_api.calls.dependencies import Given, GivenCaller
from zmqim.http_api.calls.route import post
from zmqim.http_api.calls.shapes import Ok
from zmqim.http_api.document.example import DONE, TEAM, Example
from zmqim.http_api.me.access_tokens import AccessTokens, LoginAnswer, LoginRequest
from zmqim.http_api.me.presence import OnlineRequest, OnlineUsers, online_users
from zmqim.http_api.messages.expiry import wall_clock_ms
from zmqim.http_api.scopes import Scope
from zmqim.http_api.users.logout import log_out

PREFIX: Final = "/me"


@post(
    "/login",
    scope=Scope.READ,
    tag="me",
    example=Example(
        {"uid": "demo-alice", "token": "her token", "device_flag": 0},
        {
            "access_token": "…",
            "expires_in": 3_600,
            "uid": "demo-alice",
            "edit_seconds": 86_400,
            "recall_seconds": 86_400,
            "features": ["profiles", "groups"],
            "streams": "none",
        },
        "The access token, and the time limits for edits and recalls.",
    ),
)
async def login(data: LoginRequest, tokens: Annotated[AccessTokens, Given]) -> LoginAnswer:
    """Get an access token. Send the `uid`, `token` and `device_flag` of a CONNECT to a listener
    that serves /me/. The `access_token` works for `expires_in` seconds. After status 401, log in
    again."""
    return await tokens.log_in(data, wall_clock_ms())


@post(
    "/online",
    scope=Scope.READ,
    tag="me",
    example=Example(
        {"channels": [TEAM]},
        [{**TEAM, "uids": ["demo-bob"], "more": False}],
        "One row for each channel.",
    ),
)
async def online(data: OnlineRequest, caller: GivenCaller) -> list[OnlineUsers]:
    """See who is present in own chats. Return the other users who are online in each of the
    `channels`. `uids` is empty if the user may not see them. `more` is true if the call checked
    only some members."""
    return await online_users(caller, data)


@post("/logout", scope=Scope.MANAGE, tag="me", example=Example({}, DONE, "The user is logged out."))
async def logout(caller: GivenCaller) -> Ok:
    """End the own login. End the sessions and tokens of the user's device flag, as
    /user/device_quit does."""
    assert caller.user is not None
    await log_out(caller, caller.uid, caller.user.device_flag)
    return Ok()


OWN_ROUTES: Final = (login, online, logout)
"""The guard, the page /docs and the OpenAPI document of /me/ read this list. Each call is a
POST, and checks the user's rights itself."""
