"""Writes the audit entry of each request (call) whose endpoint declares one.

An entry takes only ids, numbers and flags from a request, so it never has a user's text. With the
defaults of 0.8, the entry is stored as uncertain before the call runs, and *settled* (confirmed or
withdrawn) after it. So a gateway can die at any step. Without these defaults, the entry is written
after the call, and never makes it fail.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from http import HTTPStatus
from typing import Any, Final

import msgspec
from msgspec.structs import replace

from zmqim.chat.channels import canonical_channel_id, fault_of_name, has_lives, is_valid_uid
from zmqim.chat.codes import ChannelType
from zmqim.chat.features.audit.model import (
    AUDIT_LIST_MAX,
    Action,
    BeginAction,
    RecordAction,
    SettleAction,
)
from zmqim.chat.features.members.model import ChannelQuery
from zmqim.chat.features.messages.model import MessagesBy, decode_send
from zmqim.chat.features.users.model import UserQuery
from zmqim.gateway.partitions.client import request_id
from zmqim.gateway.partitions.refusals import Decided
from zmqim.gateway.plugin import GatewayPort
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.calls.route import BODY, HttpRoute
from zmqim.http_api.partitions.caller import Caller, Shared

ENTRY_WAIT_MS_MAX = 1_000
"""Maximum time for which a call waits for its audit entry. When reached: the call returns, and the
gateway keeps trying."""

BEFORE: Final = "before"
"""The key in an entry's stored details that has the flags before the request."""
ENDED: Final = "ended"
"""The key among those flags that is 1 if the request replaces a disbanded group instead of
reopening it."""

_CHOICES: Final = ("role",)
"""The fields whose text is one of a few fixed words."""
_MESSAGE_IDS: Final = ("message_id", "message_ids")
"""JavaScript rounds such numbers, so an entry has them as text."""


async def _finish(shared: Shared, write: Coroutine[None, None, None]) -> None:
    """Start the last write of an entry in the background, and wait at most ENTRY_WAIT_MS_MAX for
    it."""
    task = asyncio.create_task(write)
    shared.hints.add(task)
    task.add_done_callback(shared.hints.discard)
    await asyncio.wait([task], timeout=ENTRY_WAIT_MS_MAX / 1_000)


async def audited(
    caller: Caller,
    route: HttpRoute,
    values: Mapping[str, Any],
    run: Callable[[], Awaitable[object]],
    finish: Callable[[Shared, Coroutine[None, None, None]], Awaitable[None]] = _finish,
) -> object:
    """Run a handler (`run`) and return its result. Record the call in the audit log, unless it was
    rejected, or a user's call has changed nothing.

    With `is_first`, the entry is stored before the call, and `stamp` is its id. Otherwise `stamp`
    is 0. If the call may have had a partial or unknown effect, the entry stays uncertain. `finish`
    runs the last write. The simulator passes its own, because it has no event loop.
    """
    assert route.audit is not None
    data, is_first = values.get(BODY), caller.topology.behaviours.calls_need_audit_entry
    if route.audit.only_if is not None and not route.audit.only_if(data):
        or_if = route.audit.or_if if is_first else None
        if or_if is None or not await or_if(data, caller):
            return await run()
    if route.audit.completed is not None:
        data = route.audit.completed(data)
    fields = values if data is None else msgspec.structs.asdict(data)
    action = _action_of(caller, route.audit.action, route.path, fields)
    if fields.get("ban") is not None and (before := await _flags_of(caller, fields)):
        if route.path == "/channel" and before.get("disband"):
            name = action.channel_type, action.channel_id
            before[ENDED] = int(caller.topology.behaviours.names_begin_empty and has_lives(*name))
        details = msgspec.json.decode(action.details) | {BEFORE: before}
        action = replace(action, details=msgspec.json.encode(details))
    message_id = int(fields.get("message_id") or 0)
    if message_id and (author := await _author_of(caller, action, message_id)):
        if author == action.actor:
            return await run()  # A user who recalls their own message moderates nobody.
        action = replace(action, uids=[author], uid_count=1)
    shared, stamp = caller.shared, 0
    if is_first:
        stamp = await _begin(shared, action)
    try:
        answer = await run()
    except asyncio.CancelledError:
        if not stamp:
            _log(shared.port, replace(action, is_certain=False))
        raise
    except ApiProblem as problem:
        is_half_done = caller.has_written and not isinstance(problem, Decided)
        if is_half_done or problem.status == HTTPStatus.SERVICE_UNAVAILABLE:
            if not stamp:
                await finish(shared, _store(shared, replace(action, is_certain=False)))
        elif stamp:
            await finish(shared, _settle(shared, stamp, took_effect=False))
        raise
    took_effect = not (caller.uid and caller.changed_nothing)
    if stamp:
        await finish(shared, _settle(shared, stamp, took_effect=took_effect))
    elif took_effect:
        await finish(shared, _store(shared, action))
    return answer


def _action_of(caller: Caller, name: str, path: str, fields: Mapping[str, Any]) -> Action:
    """Build the audit entry from the fields of a request."""
    actor = caller.uid or fields.get("login_uid", "")
    kind, channel_id = fields.get("channel_type", 0), fields.get("channel_id", "")
    uids = fields.get("uids") or ([fields["uid"]] if fields.get("uid") else [])
    if kind == ChannelType.PERSON and not actor and "@" not in channel_id:
        kind, channel_id, uids = 0, "", [channel_id]  # The call is about the user's own flags.
    details = {key: _detail(key, value) for key, value in fields.items() if key != "channel_type"}
    return Action(
        name,
        path,
        caller.key_name,
        actor,
        kind,
        canonical_channel_id(kind, channel_id, actor),
        uids[:AUDIT_LIST_MAX],
        len(uids),
        msgspec.json.encode({key: value for key, value in details.items() if value is not None}),
    )


def _detail(name: str, value: object) -> object:
    """Return a request field as the entry's details show it, or None to leave it out. Numbers,
    flags, message ids and roles stay, also in lists of at most AUDIT_LIST_MAX items. Free text is
    left out."""
    if isinstance(value, list):
        shown = [_detail(name, one) for one in value[:AUDIT_LIST_MAX]]
        return shown if shown and None not in shown else None
    if name in _MESSAGE_IDS or name in _CHOICES:
        return str(value)
    return int(value) if isinstance(value, int) else None


async def _begin(shared: Shared, action: Action) -> int:
    """Store an uncertain entry, and return its timestamp, which is its id. Audit writes bypass the
    user's budget, so a user at a limit cannot act unrecorded."""
    try:
        return (await Caller(shared).write(BeginAction(action, request_id()))).stamp
    except ApiProblem as problem:
        if problem.status != HTTPStatus.SERVICE_UNAVAILABLE:
            raise
        msg = "the call was not made, because the partition of the audit log did not answer"
        raise ApiProblem(problem.status, "unavailable", msg, hint="try again") from None


async def _settle(shared: Shared, stamp: int, *, took_effect: bool) -> None:
    """Record whether the uncertain entry with the id `stamp` took effect."""
    await Caller(shared).try_write(SettleAction(stamp, took_effect))


async def _store(shared: Shared, action: Action) -> None:
    """Write an entry after its call. If that fails, write it to the gateway's log."""
    if await Caller(shared).try_write(RecordAction(action, request_id())) is None:
        _log(shared.port, action)


async def _author_of(caller: Caller, action: Action, message_id: int) -> str:
    """Return the sender of the message that the call concerns, or "" if it cannot be read."""
    channel = action.channel_type, action.channel_id
    query = MessagesBy(*channel, message_ids=[message_id])
    found = await caller.try_read(query, ENTRY_WAIT_MS_MAX)
    return decode_send(found.messages[0].operation).from_uid if found and found.messages else ""


async def _flags_of(caller: Caller, fields: Mapping[str, Any]) -> dict[str, int] | None:
    """Return the present flags of the request's user or channel, or None if they cannot be read.
    Only they show whether a request with three zeros lifts a ban or reopens a channel."""
    kind, name = fields["channel_type"], fields["channel_id"]
    if kind == ChannelType.PERSON:
        if is_valid_uid(name) and (
            user := await caller.try_read(UserQuery(name, 0), ENTRY_WAIT_MS_MAX)
        ):
            return {"ban": int(user.ban), "send_ban": int(user.send_ban)}
    elif not fault_of_name(kind, name) and (
        row := await caller.try_read(ChannelQuery(kind, name), ENTRY_WAIT_MS_MAX)
    ):
        return {"ban": int(row.ban), "send_ban": int(row.send_ban), "disband": int(row.disband)}
    return None


def _log(port: GatewayPort, action: Action) -> None:
    """Count and log an entry that the audit log may lack."""
    port.count("audit_entries_lost")
    fields = msgspec.structs.asdict(action) | {"details": action.details.decode()}
    port.context.logger.info("the audit log may lack this entry", entry=fields)
