"""The messages that the server sends in JSON-RPC: responses and notifications.

The messages suit the strictest SDK. So an id is never null, and results have each name in
camelCase and in snake_case.
"""

from __future__ import annotations

from typing import Final

import msgspec
from msgspec import Raw

from zmqim.chat.codes import MessageFlag
from zmqim.chat.features.allowances.refusal import Refusal
from zmqim.chat.features.threads.model import root_in
from zmqim.errors import WireError
from zmqim.gateway.jsonrpc.payloads import form_of
from zmqim.gateway.jsonrpc.sent_schemas import (
    ConnectResult,
    DisconnectParams,
    EventParams,
    LimitReached,
    PacketHeader,
    PacketSetting,
    RecvParams,
    RpcError,
    SendResult,
    SubscribeResult,
)
from zmqim.limits import FRAME_BYTES_MAX
from zmqim.wkproto.packets import Connack, Disconnect, Event, Recv, Sendack, Setting, Suback

VERSION: Final = "2.0"
_FLAGS_MASK: Final = 15
_TOPIC: Final = int(Setting.TOPIC)
_SHOWN_SETTINGS: Final = int(Setting.RECEIPT | Setting.SIGNAL | Setting.TOPIC | Setting.STREAM)
"""Setting bits that clients get, as a plain number: using an enumeration's member is slow."""

_encode: Final = msgspec.json.Encoder().encode


def result(request_id: Raw, value: ConnectResult | SendResult | SubscribeResult | None) -> bytes:
    """Return the response to a request that succeeded."""
    return _encode({"jsonrpc": VERSION, "id": request_id, "result": value})


def error(request_id: Raw, code: int, error_text: str) -> bytes:
    """Return the response to a request that failed. An unknown `request_id` is empty."""
    fault: RpcError = {"code": code, "message": error_text}
    return _encode({"jsonrpc": VERSION, "id": request_id, "error": fault})


def refused(request_id: Raw, refusal: Refusal) -> bytes:
    """Return the response to a rejected send whose cause is known."""
    data: LimitReached = {
        "code": refusal.code,
        "limit": refusal.limit,
        "retry_after": refusal.retry_after,
    }
    if refusal.hint:
        data["hint"] = refusal.hint
    fault: RpcError = {"code": refusal.reason, "message": refusal.msg, "data": data}
    return _encode({"jsonrpc": VERSION, "id": request_id, "error": fault})


def connected(request_id: Raw, packet: Connack, version: int, time_diff: int) -> bytes:
    """Return the response to connect. Nothing is encrypted, so the key and the salt are empty."""
    return result(
        request_id,
        {
            "reasonCode": packet.reason,
            "reason_code": packet.reason,
            "serverVersion": version,
            "server_version": version,
            "serverKey": "",
            "server_key": "",
            "salt": "",
            "timeDiff": time_diff,
            "time_diff": time_diff,
            "nodeId": packet.node_id,
            "node_id": packet.node_id,
        },
    )


def sent(request_id: Raw, packet: Sendack) -> bytes:
    """Return the response to a send that succeeded."""
    message_id = str(packet.message_id)
    return result(
        request_id,
        {
            "reasonCode": packet.reason,
            "reason_code": packet.reason,
            "messageId": message_id,
            "message_id": message_id,
            "messageSeq": packet.message_seq,
            "message_seq": packet.message_seq,
        },
    )


def subscribed(request_id: Raw, sub_no: str, packet: Suback) -> bytes:
    """Return the response to a subscribe or an unsubscribe that succeeded."""
    answer: SubscribeResult = {
        "reasonCode": packet.reason,
        "reason_code": packet.reason,
        "subNo": sub_no,
        "channelId": packet.channel_id,
        "channelType": packet.channel_type,
        "action": packet.action,
    }
    return result(request_id, answer)


def received(packet: Recv) -> bytes:
    """Return the `recv` notification of a message. All connections can share this text. In a reply,
    the bits of `setting` above the first byte hold the sequence number of the thread's root."""
    setting = packet.setting & _SHOWN_SETTINGS
    params: RecvParams = {
        "header": _HEADERS[packet.flags & _FLAGS_MASK],
        "messageId": str(packet.message_id),
        "messageSeq": packet.message_seq,
        "clientMsgNo": packet.client_msg_no,
        "timestamp": packet.timestamp,
        "channelId": packet.channel_id,
        "channelType": packet.channel_type,
        "fromUid": packet.from_uid,
        "payload": form_of(packet.payload),
    }
    if setting:
        params["setting"] = _setting_of(setting)
    if setting & _TOPIC:
        params["topic"] = packet.topic
    if packet.setting > 0xFF:
        params["threadSeq"] = root_in(packet.setting)
    if packet.expire:
        params["expire"] = packet.expire
    return _notification("recv", params)


def happened(packet: Event) -> bytes:
    """Return the notification of an event. Raise `WireError` if
    JSON-RPC cannot carry this event."""
    if not packet.event_id or not packet.event_type:
        raise WireError("an event without an id or a type")
    try:
        data = packet.data.decode()
    except UnicodeDecodeError:
        raise WireError("the data of an event is not UTF-8") from None
    return _notification(
        "event",
        {
            "header": _HEADERS[packet.flags & _FLAGS_MASK],
            "id": packet.event_id,
            "type": packet.event_type,
            "timestamp": packet.timestamp,
            "data": data,
        },
    )


def ended(packet: Disconnect) -> bytes:
    """Return the notification that the server is about to close the connection permanently."""
    reason = packet.reason
    return _notification(
        "disconnect", {"reasonCode": reason, "reason_code": reason, "reason": packet.text}
    )


def _notification(method: str, params: RecvParams | EventParams | DisconnectParams) -> bytes:
    """Return an encoded notification. Raise `WireError` if it exceeds FRAME_BYTES_MAX."""
    text = _encode({"jsonrpc": VERSION, "method": method, "params": params})
    if len(text) > FRAME_BYTES_MAX:
        raise WireError(f"a message of {len(text)} bytes exceeds the limit of {FRAME_BYTES_MAX}")
    return text


def _header_of(flags: int) -> Raw:
    """Return the encoded `header` object for a combination of message flags."""
    header: PacketHeader = {
        "noPersist": bool(flags & MessageFlag.NO_PERSIST),
        "redDot": bool(flags & MessageFlag.RED_DOT),
        "syncOnce": bool(flags & MessageFlag.SYNC_ONCE),
        "dup": bool(flags & MessageFlag.DUP),
    }
    return Raw(_encode(header))


def _setting_of(setting: int) -> PacketSetting:
    """Return the `setting` object for a message's setting bits."""
    return {
        "receipt": bool(setting & Setting.RECEIPT),
        "signal": bool(setting & Setting.SIGNAL),
        "topic": bool(setting & Setting.TOPIC),
        "stream": bool(setting & Setting.STREAM),
    }


_HEADERS: Final = tuple([_header_of(flags) for flags in range(_FLAGS_MASK + 1)])
"""The header for each combination of message flags."""
