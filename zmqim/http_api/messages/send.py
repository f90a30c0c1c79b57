"""The endpoint that sends a message.

Without `as_client`, a backend may write to every channel in the name of every user, unless the
channel is banned or disbanded (`zmqim.chat.features.messages.permissions`).
"""

from __future__ import annotations

import asyncio
import secrets
from typing import Final

from msgspec import UNSET
from msgspec.structs import replace

from zmqim import limits
from zmqim.base.formats.base64_text import base64_bytes
from zmqim.bus.messages import ItemKind
from zmqim.chat.channels import SYSTEM_UID, peer_of
from zmqim.chat.codes import ChannelType, MessageFlag, Reason, Stranger
from zmqim.chat.features.messages.model import SentBeforeErasure
from zmqim.chat.features.owners.deleted import marked_with_owner
from zmqim.chat.features.owners.model import SENDER_ERASED
from zmqim.chat.operations import STREAM_SETTING, SendMessage
from zmqim.chat.queries import UserQuery
from zmqim.chat.results import Rejected, Sent, Strangers, UserRow
from zmqim.gateway.inbound.receivers import user_deleted
from zmqim.gateway.partitions.refusals import send_again
from zmqim.http_api.calls.errors import HOOK_ERRORS, SEND_ERRORS
from zmqim.http_api.calls.example import PAYLOAD, Example
from zmqim.http_api.calls.problems import ApiProblem, bad_request, refused, stopped
from zmqim.http_api.calls.route import post
from zmqim.http_api.channels.temporary import SEND_UIDS_MAX, TEMPORARY, make_list
from zmqim.http_api.messages.schemas import MessageHeader, SendAnswer, SendData, SendRequest
from zmqim.http_api.messages.streams.senders import GivenStreamSenders
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.decisions import approved
from zmqim.http_api.partitions.names import channel_written_by, check_group, check_uid, check_uids
from zmqim.http_api.partitions.outbox import wait_for_waking
from zmqim.http_api.partitions.user_reader import addressee_in, takes_no_messages
from zmqim.http_api.scopes import Scope
from zmqim.http_api.serving.dependencies import GivenCaller

_END_ERASURE: Final = "wait until /user/erase has answered, and repeat that call if it has failed"
_BY_CONTROLS: Final = (Reason.NOT_ALLOWED, Reason.NOT_IN_WHITELIST, Reason.SEND_BANNED)
"""The reasons that come with an explanation if a group's permissions, slow mode or mutes reject a
message."""
_CLOSED: Final = frozenset((Reason.BANNED, Reason.DISBANDED))
"""Rejections that a backend gets with HTTP status 200, as in WuKongIM."""


@post(
    "/message/send",
    scope=Scope.SEND,
    of_wukongim=True,
    tag="messages",
    task="Send a message | publish 发送",
    errors=[
        *SEND_ERRORS,
        "user_deleted",
        "400 idempotency_conflict",
        "bad_thread",
        *HOOK_ERRORS,
        "not_yet_everywhere",
    ],
    example=Example(
        {
            "from_uid": "demo-alice",
            "channel_id": "demo-bob",
            "channel_type": 1,
            "client_msg_no": "n-1",
            "header": {"red_dot": True},
            "payload": PAYLOAD,
        },
        {
            "data": {
                "message_id": 268435456000001024,
                "message_idstr": "268435456000001024",
                "client_msg_no": "n-1",
                "message_seq": 1,
                "reason": 1,
            },
            "status": 200,
        },
        "The message is accepted if `data.reason` is 1.",
    ),
)
async def send_message(
    data: SendRequest, caller: GivenCaller, stream_senders: GivenStreamSenders
) -> SendAnswer:
    """Send a message to a channel, in the name of `from_uid`. The response comes when the message
    is stored.

    A backend may send to any channel in any user's name. Members, blacklists, whitelists, send bans
    and the rules of a group do not apply, and the channel need not exist. Only a banned or
    disbanded channel rejects the message, as does such a community for its topics. The response
    then has status 200, `message_id` 0, and `reason` 19 or 24. Commands pass even then, and so do
    all messages to the types 3, 6, 10 and 11.

    - A retry is safe if you choose the `client_msg_no`. The sender's same number in the same
      channel gets the first response, even if the message was edited or deleted since. Another
      payload gets `idempotency_conflict`.
    - Only a message with `header.red_dot` 1 counts as unread and causes a push notification, unless
      `unread_needs_red_dot` is false in `[chat]`.
    - A message gets the time at which the cluster stores it, so the endpoint ignores a `timestamp`.
      Use `zmqim import` for old messages.
    - With `as_client` 1, all rules apply as if a client had sent the message. A rejected message
      then gets status 400 with a `code` and a `reason`. An invalid channel id has reason 16 and the
      code `bad_request`. The bans of a user do not stop a system uid.
    - The pre-send hook, `[before_send]`, can change or reject the message.
    - With `subscribers`, `header.sync_once` 1 and no `channel_id`, the message is a command to
      exactly these users, at most 10,000. The sender need not be among them. Each different list
      creates a temporary channel with these members, and this channel stays.
    - After a message to a temporary channel, the response waits up to a second until the members
      can find the message.

    A retry has two exceptions. After `[retention]` has removed a message, its retry is a new
    message. After the sender's erasure, a retry stores nothing, and gets the first response with
    `is_deleted` 1. Once the erased uid has a token again, that retry gets `idempotency_conflict`.
    """
    operation = _operation_of(data, caller.system_uids)
    try:
        if data.as_client:
            await check_bans(caller, operation.from_uid)
        if data.subscribers:
            operation = replace(operation, channel_id=await make_list(caller, uids_of(data)))
        operation = await approved(caller, operation, data.channel_id or operation.channel_id)
        result = await commit(caller, operation)
    except asyncio.CancelledError:
        raise stopped(send_again(operation)) from None
    if isinstance(result, Rejected):
        return SendAnswer(SendData(0, "0", operation.client_msg_no, 0, result.reason))
    note_sent(caller, operation)
    if operation.setting & STREAM_SETTING:
        number, sender = operation.client_msg_no, operation.from_uid
        stream_senders.note(data.channel_type, data.channel_id, number, sender)
    return SendAnswer(
        SendData(
            result.message_id,
            str(result.message_id),
            operation.client_msg_no,
            result.sequence,
            int(Reason.SUCCESS),
            1 if isinstance(result, SentBeforeErasure) else UNSET,
        )
    )


def note_sent(caller: Caller, message: SendMessage) -> None:
    """Count a backend's message, and its stored bytes, in the usage statistics of the user in whose
    name it was sent. The system account has none."""
    if message.from_uid != SYSTEM_UID:
        is_stored = not message.flags & MessageFlag.NO_PERSIST
        caller.note_sent(message.from_uid, len(message.payload) if is_stored else 0)


async def check_bans(caller: Caller, uid: str) -> None:
    """Raise `ApiProblem` if the user is banned or may not send. System uids have no bans."""
    if uid in caller.system_uids:
        return
    user = await _user(caller, uid)
    if user.ban or user.send_ban:
        raise refused(Reason.BANNED if user.ban else Reason.SEND_BANNED)


async def _user(caller: Caller, uid: str) -> UserRow:
    """Read the user's row, which has the bans. Its login token is not needed, so the device flag
    (0) does not matter."""
    return await caller.read(UserQuery(uid, 0))


async def commit(caller: Caller, operation: SendMessage) -> Sent | SentBeforeErasure | Rejected:
    """Send a message to its partition, and return `Sent` if the partition accepted the message.

    Return `Rejected` if a backend's message is rejected because the channel is banned or disbanded.
    Return `SentBeforeErasure` for the retry of an erased message. Raise `ApiProblem` for other
    rejections. For a message under the rules for clients, the partition must know whether the
    receiver accepts strangers (people who never exchanged a message). Only the receiver's row says
    so. A direct chat first tries without that fact (`Stranger.ASK`), and sends again with it if the
    two are `Strangers`. The same row tells of a deleted account.
    """
    channel = operation.channel_type, operation.channel_id
    transient = operation.flags & MessageFlag.NO_PERSIST
    kind = ItemKind.TRANSIENT if transient else ItemKind.WRITE
    is_deleted = False
    if operation.channel_type == ChannelType.PERSON and not operation.backend:
        as_friend = caller.topology.behaviours.deleted_accounts_refuse and caller.chat.friends_only
        asks = Stranger.ASK_AS_FRIEND if as_friend else Stranger.ASK
        operation = replace(operation, stranger=int(asks))
    elif not operation.backend and (
        addressee := await addressee_in(caller, channel, operation.from_uid)
    ):
        # The partition rejects the message, because only it knows the retry of a stored one.
        is_deleted = takes_no_messages(caller, addressee)
        welcome = int(Stranger.BLOCKED) if is_deleted else addressee.welcome
        operation = _for_receiver(caller, operation, welcome, addressee)
    result = await caller.send(operation, kind)
    if isinstance(result, Rejected) and result.reason == SENDER_ERASED.reason:
        # The uid was erased once. Retry with the number of that erasure. Only a request that
        # is still open learns that number, so a delayed copy is never stored.
        operation = replace(operation, owner=(await _user(caller, operation.from_uid)).owner)
        result = await caller.send(operation, kind)
    if isinstance(result, Strangers):
        receiver = await _user(caller, peer_of(operation.channel_id, operation.from_uid))
        if takes_no_messages(caller, receiver):
            raise user_deleted(400)
        says = Stranger.WELCOME if receiver.allow_stranger else Stranger.UNWELCOME
        result = await caller.send(_for_receiver(caller, operation, int(says), receiver), kind)
    if isinstance(result, Rejected):
        if operation.backend and result.reason in _CLOSED:
            return result
        if is_deleted and result.reason == Reason.IN_BLACKLIST:
            raise user_deleted(400)
        hint = _END_ERASURE if result.reason == SENDER_ERASED.reason else None
        if result.text and result.reason in _BY_CONTROLS:
            hint = "/group/info shows the rights, the slow mode and the mutes of the group"
        raise refused(result.reason, result.text, hint)
    if isinstance(result, SentBeforeErasure):
        await _check_uid_is_unused(caller, operation.from_uid)
        return result
    assert isinstance(result, Sent)
    caller.count("backend_sends")
    if operation.channel_type == TEMPORARY and not transient:
        await wait_for_waking(caller, channel)
    return result


def _for_receiver(caller: Caller, send: SendMessage, says: int, receiver: UserRow) -> SendMessage:
    """Return the message with the receiver's answer `says`. The leader rejects it if this owner of
    the uid is erased meanwhile."""
    is_checked = caller.topology.behaviours.deleted_accounts_refuse and not receiver.is_deleted
    return marked_with_owner(send, says, receiver.owner if is_checked else -1)


async def _check_uid_is_unused(caller: Caller, uid: str) -> None:
    """Raise `ApiProblem` if an erased uid has a new user. A request with an old client_msg_no can
    then be a retry or a new message, and nothing of the erased payload is left to compare."""
    user = await _user(caller, uid)
    # A backend can ban an erased uid just to keep it unused.
    if user.owner and user.exists and not user.ban:
        raise refused(
            Reason.IDEMPOTENCY_CONFLICT,
            "an erased user with this uid has used this client_msg_no; nothing was stored",
            "give a new message another client_msg_no, and do not retry an erased message",
        )


def _operation_of(data: SendRequest, system_uids: frozenset[str]) -> SendMessage:
    """Validate a send request, and return its operation. The id of a list of subscribers is filled
    in later."""
    if data.from_uid and data.sender_uid and data.from_uid != data.sender_uid:
        raise bad_request("from_uid and sender_uid are not the same", "send only one of them")
    sender = sender_of(data.from_uid or data.sender_uid)
    channel_type, channel_id = _channel_of(data, sender)
    return SendMessage(
        channel_type,
        channel_id,
        sender,
        data.client_msg_no or secrets.token_hex(16),
        payload_of(data.payload),
        data.setting | (STREAM_SETTING if data.is_stream else 0),
        flags_of(data.header),
        data.expire,
        data.topic,
        # The sender need not be among the subscribers.
        privileged=bool(data.subscribers) or sender in system_uids,
        backend=not data.as_client,
        owner=0,
    )


def _channel_of(data: SendRequest, sender: str) -> tuple[int, str]:
    """Return the type and the canonical id of the channel to which the request sends. For a list of
    subscribers the id is still empty. With `as_client`, an invalid id gets the reason code that a
    client would get."""
    if data.subscribers:
        return TEMPORARY, ""  # `make_list` chooses the id.
    if not data.channel_id or not data.channel_type:
        raise bad_request(
            "channel_id or channel_type is missing",
            "send both, or a command (sync_once) with subscribers",
        )
    try:
        channel_id = channel_written_by(data.channel_type, data.channel_id, sender)
        if data.channel_type != ChannelType.PERSON:
            check_group(data.channel_type, channel_id)
    except ApiProblem as problem:
        if data.as_client:
            problem.reason = int(Reason.CHANNEL_ID_ERROR)
        raise
    return data.channel_type, channel_id


def sender_of(uid: str) -> str:
    """Return `uid`, or the system account if `uid` is empty. Raise `ApiProblem` if `uid` is not
    valid."""
    if not uid.strip() or uid == SYSTEM_UID:
        return SYSTEM_UID
    check_uid(uid)
    return uid


def payload_of(text: str) -> bytes:
    """Decode a base64 payload. Raise `ApiProblem` if the text is not base64, or the payload is too
    long."""
    try:
        payload = base64_bytes(text)
    except ValueError:
        raise bad_request("payload is not base64", "encode the message body as base64") from None
    if len(payload) > limits.PAYLOAD_BYTES_MAX:
        raise bad_request(
            f"payload is larger than {limits.PAYLOAD_BYTES_MAX} bytes",
            "store large content with /file/upload or elsewhere, and send its address",
        )
    return payload


def flags_of(header: MessageHeader) -> int:
    """Return the `MessageFlag`s for a header."""
    return (
        (MessageFlag.NO_PERSIST if header.no_persist else 0)
        | (MessageFlag.RED_DOT if header.red_dot else 0)
        | (MessageFlag.SYNC_ONCE if header.sync_once else 0)
    )


def uids_of(data: SendRequest) -> list[str]:
    """Return the receivers of a message to a list of uids, each once. Raise `ApiProblem` if the
    request is not valid."""
    if data.channel_id:
        raise bad_request(
            "the message has both a channel_id and subscribers",
            "leave out one of them",
        )
    if not data.header.sync_once:
        raise bad_request(
            "only commands can be sent to a list of subscribers",
            "set header.sync_once to 1, or create a group and send to it",
        )
    uids = list(dict.fromkeys(data.subscribers))
    if len(uids) > SEND_UIDS_MAX:
        raise bad_request(
            f"{len(uids)} subscribers are more than {SEND_UIDS_MAX}",
            "create a group and send to it",
        )
    check_uids(uids)
    return uids
