"""Completes a logout that an app could not send at once, and leaves later logins alone.

A logout ends all logins of a device flag, and most logins leave no trace on the server. So a late
logout revokes only the tokens from before its time, and none if a later login may exist.

For example, Bob logs out at 10:00 without a network, and logs in on a new phone at 10:05. At 10:30
the old phone sends its logout. The server unregisters the old phone, and the new phone stays.

The server cannot see an offline device that has reused the registered token. That device loses its
login, as it would have with a prompt logout.
"""

from __future__ import annotations

from zmqim.chat.features.devices.model import DevicesQuery, DropDevice, key_of
from zmqim.chat.features.users.model import ClearToken, LogOut, UserQuery
from zmqim.chat.log_rules import rules_of
from zmqim.gateway.partitions.client import request_id
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.me.access_tokens import AccessTokens, LogoutClaims
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.users.logout import wait_for_new_jwts


async def complete_logout(
    caller: Caller, tokens: AccessTokens, login: LogoutClaims, at_ms: int, device_id: str
) -> None:
    """End the `login` as of `at_ms`. The ids of the app's connections begin with `device_id`."""
    uid, flag = login.uid, login.device_flag
    sessions = [one for one in await caller.online_sessions([uid]) if one.device_flag == flag]
    page = await caller.read(DevicesQuery([uid]))
    devices = [one for one in page.rows[0] if one.device_flag == flag]
    row = await caller.read(UserQuery(uid, flag, with_log_version=True))
    own = [one for one in devices if one.device_id == device_id]
    if row.endings != login.endings:
        # A ban ends a login, and keeps its devices. But an old token must not reach other devices.
        ended = [one for one in own if one.last_ms <= at_ms]
    else:
        # The clock of a storage can be ahead, so the time alone could miss the app's own device.
        ended = [one for one in devices if one.last_ms <= at_ms or (device_id and one in own)]
    is_alone = all(device_id and one.device_id.startswith(device_id) for one in sessions)
    # `LogOut` would replace the time of another flag's later logout.
    is_last = tokens.is_current(login, row) and row.any_logout_ms <= at_ms
    revokes = is_last and is_alone and ended == devices
    # Fallback for 0.8: its leaders replace `at_ms` by their own time, which revokes later JWTs.
    keeps_time = rules_of(row.log_version).late_logouts_keep_their_time
    must_wait = revokes and caller.topology.jwt is not None and not keeps_time
    if must_wait or not revokes:
        for one in ended:
            key = key_of(one.service, one.token)
            await caller.write(DropDevice(uid, key, one.serial, request_id()))
        if must_wait:
            msg = "a late logout cannot revoke JWTs until the cluster's upgrade is complete"
            raise ApiProblem(503, "unavailable", msg, hint="try again later")
    elif caller.topology.jwt is None:
        await caller.write(ClearToken(uid, flag, request_id()))
    else:
        await caller.write(LogOut(uid, flag, request_id(), at_ms))
        await wait_for_new_jwts(caller, uid)
