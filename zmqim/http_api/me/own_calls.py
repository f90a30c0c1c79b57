"""The endpoints that only users have. Their paths are below /me, and their scope has no effect.

For the manual:

## Guests

A guest can only watch live rooms. With `guests` in [`[jwt]`](../topology.md#jwtguests), a JWT with
the claim `"guest": true` is a guest's. Without that key, such a JWT is an ordinary user's login.
The [server API](../server-api/users.md#jwts) has the rules for all JWTs.

- On its connection, a guest can ping, subscribe, unsubscribe and send `room.react`. A message gets
  reason 11.
- /me/login rejects a guest with `guest_only`, unless the request has `as_guest`. The access token
  then works only for /me/file/sign, and only for the files of open rooms that have not banned the
  guest.
- The server stores nothing about a guest. A guest has no presence, replaces no session, and gets no
  messages of a user with the same uid.
- A ban or a logout of the uid rejects the next login, and closes an open connection at once. A
  connection that watches no room can outlast a logout by about 3 minutes.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Annotated, Final

from msgspec import Meta

from zmqim.chat.features.users.rows import EVERY_FLAG
from zmqim.gateway.jobs.erasure.logout import end_logins
from zmqim.http_api.account.rates import AccountRates
from zmqim.http_api.calls.audit import Audit
from zmqim.http_api.calls.example import DONE, TEAM, Example
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.calls.route import post
from zmqim.http_api.calls.schemas import Ok, OptionalText, about
from zmqim.http_api.me.access_tokens import AccessTokens, LoginAnswer, LoginRequest
from zmqim.http_api.me.presence import OnlineRequest, OnlineUsers, online_users
from zmqim.http_api.messages.expiry import wall_clock_ms
from zmqim.http_api.notifications.renewal import RenewSubscriptionRequest, renew_subscription
from zmqim.http_api.scopes import Cost, Scope
from zmqim.http_api.serving.dependencies import Given, GivenCaller
from zmqim.http_api.users.logout import log_out
from zmqim.http_api.users.purge import GivenErasureJobs
from zmqim.topology.user_settings import UserFeature

PREFIX: Final = "/me"


@post(
    "/login",
    scope=Scope.READ,
    tag="me",
    errors=["login_failed"],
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
        "The access token, and the settings that an app needs.",
    ),
)
async def login(data: LoginRequest, tokens: Annotated[AccessTokens, Given]) -> LoginAnswer:
    """Get an access token. Send the `uid`, `token` and `device_flag` of a CONNECT. The token is a
    login token from /user/token, or a JWT.

    - The access token works on every gateway for `expires_in` seconds. That is `access_seconds` of
      `[me]`, or less if the JWT expires earlier. After status 401, log in again.
    - A login opens and closes no connection, so a retry is safe. Wrong tokens count towards
      `failed_logins_per_minute`.
    - If a JWT has a valid signature but a wrong claim, `msg` of the error names the claim.
    - If the JWT's key is unknown and its provider is down, the request gets status 503 after 8 s.
    - With the feature `profiles`, the claims `name` and `picture` of a JWT fill the user's profile,
      until /user/profile_set or /user/avatar changes it.
    """
    return await tokens.log_in(data, wall_clock_ms())


@post(
    "/online",
    name="list_online_users",
    scope=Scope.READ,
    tag="me",
    example=Example(
        {"channels": [TEAM]},
        [{**TEAM, "uids": ["demo-bob"], "more": False}],
        "One row for each channel.",
    ),
)
async def online(data: OnlineRequest, caller: GivenCaller) -> list[OnlineUsers]:
    """See who is online in the user's channels. The response has one row for each of up to 200
    channels, in the order of the request. To hear of changes without polling, send the event
    `presence.subscribe` on the connection instead.

    - The user sees the other members of the user's channels. In any other channel, and in a
      temporary channel, `uids` is empty.
    - In a direct chat, the other person is visible only after writing in it, or after putting the
      user on the whitelist.
    - Somebody who has blocked the user is invisible, even in a shared group. So is a member whose
      blocks the server cannot read at the moment.
    - The request checks up to 2,000 group members, in equal shares per group. With 4 groups, it
      checks the first 500 members of each.
    """
    return await online_users(caller, data)


@post(
    "/logout",
    scope=Scope.MANAGE,
    cost=Cost.FREE,
    tag="me",
    example=Example({}, DONE, "The user is logged out."),
)
async def logout(
    caller: GivenCaller,
    after_ms: Annotated[
        int,
        Meta(ge=0),
        about("For a late logout: its time, counted from the login's request."),
    ] = 0,
    device_id: Annotated[
        OptionalText, about("For a late logout: the start of the app's device ids.")
    ] = "",
) -> Ok:
    """Log out. The request logs out all devices with the device flag of this login, such as all
    browser tabs.

    - It deletes the flag's login token, and revokes its access tokens and its earlier JWTs. So a
      retry after a success gets status 401.
    - It closes the flag's sessions with DISCONNECT reason 12, and unregisters its devices for push
      notifications.
    - With `[jwt]`, the response takes up to 1.1 s longer. Get the next JWT after the response.

    An app without a network logs out late: it keeps the `logout_token` of /me/login, and sends that
    in place of the access token, with `after_ms` and `device_id`. A retry is safe.

    - A late logout unregisters the app's device, and the flag's devices from before the logout.
    - It revokes the login token and the earlier JWTs only if the server sees no later login. Signs
      of one are a new login token, a later registration, and any connection of another device.
    - Drop a waiting logout when the same user has logged in on the device again.
    - With `[jwt]`, it gets status 503 until an upgrade from 0.8 is complete. Retry it later.
    """
    assert caller.user is not None
    await log_out(caller, caller.uid, caller.user.device_flag)
    return Ok()


@post(
    "/user/erase",
    scope=Scope.MANAGE,
    feature=UserFeature.ACCOUNT,
    cost=Cost.FREE,
    audit=Audit("erase"),
    tag="me",
    example=Example({}, DONE, "The user is logged out, and the erasure has begun."),
)
async def erase_account(
    caller: GivenCaller,
    erasure_jobs: GivenErasureJobs,
    account_rates: Annotated[AccountRates, Given],
) -> Ok:
    """Erase the user's own account. Nothing can undo this, so ask the user first.

    The request logs the user out on all devices. After the response, the server deletes the user's
    messages, files and data, and ends all memberships. It resumes this work after a crash. Groups
    pass to their next owners.

    - A user with a ban or a send ban gets status 403, and must ask the operator for the erasure.
    - A user can request three erasures a day at each gateway.
    - Webhooks get the event `user.erased` at the end. Delete the login in your application then.
      Otherwise a new token or JWT gives the uid an empty account.

    A user must not escape a ban, a mute or a limit this way. So these records stay with the uid,
    even if they are made during or after the erasure:

    - A mute, and the wait of slow mode, until its time is over or an admin lifts it.
    - The use of the daily limits of `[public]`, and the counts of new groups and reports, for a
      day.
    - A ban or a send ban, until the backend lifts it.
    - The groups that the uid was in. Their admins can mute or remove the uid, and plain members
      cannot add it.
    - The invite links that have counted the uid as one use, until they expire or are revoked.
    - The groups that the uid created, for a purge, as long as they exist.
    - Blocks, blacklists, declines and permanent removals, until the other user or an admin lifts
      them.

    These records have the uid, channel ids, times and counts, but no text. They can stay on the
    disk after their effect is over. The backend's POST /user/erase deletes them, those of the last
    item only with `leave_blacklists`. So call it before you give the uid to another person. An open
    report can also keep its evidence for `evidence_days` of `[me]`.
    """
    assert caller.user is not None
    if caller.user.send_ban:
        hint = "ask the operator to erase the account"
        raise ApiProblem(403, "banned", "the user has a send ban", hint=hint)
    account_rates.admit_erasure(caller.uid)
    await erasure_jobs.start(caller, caller.uid, is_purge=False)
    with suppress(ApiProblem):  # The job logs the user out too, a moment later.
        await end_logins(caller, caller.topology, caller.uid, EVERY_FLAG)
    return Ok()


@post(
    "/notifications/renew",
    name="renew_subscription",
    scope=Scope.MANAGE,
    cost=Cost.BYTES,
    tag="me",
    errors=["login_failed", "refused"],
    example=Example(
        {
            "uid": "demo-alice",
            "old_token": "https://fcm.googleapis.com/fcm/send/old",
            "old_auth": "dGhlIG9sZCBzZWNyZXQuLg",
            "token": "https://fcm.googleapis.com/fcm/send/new",
            "p256dh": (
                "BGsX0fLhLEJH-Lzm5WOkQPJ3A32BLeszoPShOUXYmMKW"
                "T-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU"
            ),
            "auth": "dGhlIG5ldyBzZWNyZXQuLg",
        },
        DONE,
        "The new subscription has replaced the old one.",
    ),
)
async def renew(data: RenewSubscriptionRequest, caller: GivenCaller) -> Ok:
    """Replace a browser's Web Push subscription. A service worker sends this request after
    `pushsubscriptionchange`, as zmqim's own worker does. The device keeps its other settings.

    A service worker has no login, so the endpoint and the secret of the old subscription
    authenticate the request. Keep `auth` secret: with it and the endpoint, anybody can take over
    the device's notifications.

    A wrong or unregistered subscription gets `login_failed`, and counts towards
    `failed_logins_per_minute`. So does a retry after the endpoint was replaced. In that case, log
    in, and call /me/notifications/register.
    """
    await renew_subscription(caller, data)
    return Ok()


WITHOUT_ACCESS_TOKEN: Final = (login, renew)
OWN_ROUTES: Final = (login, renew, online, logout, erase_account)
"""The guard, the page /docs and the OpenAPI document of /me/ read this list. Each endpoint is a
POST, and checks the user's permissions itself."""
