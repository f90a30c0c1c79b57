"""The way of a change of a group, a profile or a setting: the application, bans, and the rule."""

from __future__ import annotations

from typing import Final, cast

import msgspec
from msgspec.structs import replace
from xxhash import xxh3_64_intdigest

from zmqim.chat.channels import route_key_of_user
from zmqim.chat.codes import Reason
from zmqim.chat.encoding import Operation, Query
from zmqim.chat.features.messages.model import SendMessage
from zmqim.chat.features.profiles.model import Decision
from zmqim.chat.features.users.model import UserQuery, UserRow
from zmqim.gateway.partitions.refusals import problem_of as problem_of
from zmqim.gateway.plugin import Draft, GatewayPort
from zmqim.http_api.calls.problems import Problem, forbidden, refused
from zmqim.http_api.partitions.caller import Caller, ResultT
from zmqim.search.payloads import content_of, text_in
from zmqim.topology.user_settings import UserFeature

_BY_APPLICATION: Final = "the application of [before_send] refused the message"


async def granted_change(
    caller: Caller, key: bytes, operation: Operation, expected: type[ResultT]
) -> ResultT:
    """Commit a change, and return its result. Raise `Problem` if the result is a `Decision`."""
    return _granted(await caller.change(key, operation, _or_decision(expected)))


async def granted_read(
    caller: Caller, key: bytes, query: Query, expected: type[ResultT]
) -> ResultT:
    """Return the answer to a query. Raise `Problem` if the answer is a `Decision`."""
    return _granted(await caller.read(key, query, _or_decision(expected)))


def _or_decision(expected: type[ResultT]) -> type[ResultT]:
    return cast(type[ResultT], expected | Decision)  # The decoder takes a union like a class.


def _granted(result: ResultT) -> ResultT:
    if isinstance(result, Decision):
        raise problem_of(result.code, result.text)
    return result


async def commit(caller: Caller, key: bytes, operation: Operation) -> None:
    """Commit a change whose result is a `Decision`. Raise `Problem` if the rule refuses it."""
    decision = await caller.change(key, operation, Decision)
    if decision.code:
        raise problem_of(decision.code, decision.text)


def check_feature(caller: Caller, feature: UserFeature) -> None:
    """Raise `Problem` if a user sends a field whose feature is switched off."""
    if not caller.has(feature):
        hint = f'add "{feature}" to `features` in the table [me] of the topology'
        raise Problem(403, "feature_off", "a field of this call is switched off", hint=hint)


async def check_bans(caller: Caller, uid: str, *, reaches_others: bool) -> None:
    """Raise `Problem` for a banned user. A send ban stops changes that can carry text to others.
    The empty uid of a backend has no bans."""
    if not uid:
        return
    row = await caller.read(route_key_of_user(uid), UserQuery(uid, 0), UserRow)
    if row.ban:
        raise Problem(403, "banned", "the user is banned", reason=Reason.BANNED)
    if row.send_ban and reaches_others:
        raise Problem(403, "send_banned", "the user may not send", reason=Reason.SEND_BANNED)


async def check_bans_again(caller: Caller) -> None:
    """Raise `Problem` if a user was banned during the call. [before_send] can take seconds."""
    row = await caller.read(route_key_of_user(caller.uid), UserQuery(caller.uid, 0), UserRow)
    if row.ban or row.send_ban:
        raise forbidden(Reason.BANNED if row.ban else Reason.SEND_BANNED)


async def ask_application(
    caller: Caller, channel: tuple[int, str], call: str, data: msgspec.Struct
) -> None:
    """Raise `Problem` if the application of [before_send] refuses a user's own call. The question
    looks like a text message with the new name, so that a filter of words needs no change."""
    if not caller.uid:
        return
    name = getattr(data, "name", None) or ""
    payload = msgspec.json.encode({"type": 1, "content": name, "call": call, "request": data})
    # Each payload has its own number, because an application may remember its verdicts by number.
    draft = SendMessage(*channel, caller.uid, f"call:{xxh3_64_intdigest(payload):x}", payload)
    allowed = await approved(caller.port, draft, channel[1])
    if (
        name
        and allowed.payload != payload
        and text_in(content_of(allowed) or {}, "content") != name
    ):
        raise refused(Reason.NOT_ALLOWED, "the application does not allow this name", "")


async def approved(port: GatewayPort, message: SendMessage, channel_id: str) -> SendMessage:
    """Ask the application of [before_send], if there is one. Return the message with the payload
    that the application allows. Raise `Problem` if the application refuses the message."""
    draft = Draft(
        message.from_uid,
        message.channel_type,
        channel_id,
        message.client_msg_no,
        message.payload,
        message.flags,
        message.setting,
        message.topic,
        message.expire,
    )
    verdict = await port.before_send(draft)
    if verdict.reason != Reason.SUCCESS:
        gave_none = verdict.reason == Reason.SYSTEM_ERROR
        raise refused(verdict.reason, verdict.text, None if gave_none else _BY_APPLICATION)
    if verdict.payload is None:
        return message
    return replace(message, payload=verdict.payload)
