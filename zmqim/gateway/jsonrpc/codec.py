"""The server's codec of one JSON-RPC connection: messages ↔ packets, without I/O. The methods are:

    connect, send           requests; their CONNACK and SENDACK become `result` or `error`
    ping                    a request; its PONG is ``"result":null``
    recvack                 a notification
    disconnect, event       a request or a notification; answered at once
    subscribe, unsubscribe  requests that begin and end the watch of a live room

After an `error` the connection stays open, except before connect has succeeded and after a message
that is too long.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Final, NamedTuple, TypeVar

import msgspec
from msgspec import Raw

from zmqim.base.formats.json_reader import plain_text
from zmqim.chat.codes import ChannelType, MessageFlag, Reason
from zmqim.chat.features.allowances.refusal import REFUSED_EVENT, refusal_in
from zmqim.chat.features.allowances.refusal import Refusal as PublicRefusal
from zmqim.chat.refusals import describe_reason
from zmqim.errors import WireError
from zmqim.gateway.jsonrpc import schemas, texts
from zmqim.gateway.jsonrpc.payloads import bytes_of
from zmqim.gateway.jsonrpc.refusal import (
    INVALID_PARAMS,
    INVALID_REQUEST,
    METHOD_NOT_FOUND,
    NO_ID,
    PARSE_ERROR,
    RpcRefusal,
)
from zmqim.gateway.jsonrpc.request_ids import id_for_answer, id_for_refusal
from zmqim.gateway.jsonrpc.spelling import usual_flags, usual_spelling
from zmqim.limits import (
    CONNECT_FRAME_BYTES_MAX,
    FRAME_BYTES_MAX,
    JSONRPC_REQUESTS_OPEN_MAX,
    STRING_BYTES_MAX,
)
from zmqim.wkproto.codec import LATEST_VERSION, negotiated
from zmqim.wkproto.packets import (
    Connack,
    Connect,
    Disconnect,
    Event,
    FromClient,
    FromServer,
    Ping,
    Pong,
    Recv,
    Recvack,
    Send,
    Sendack,
    Setting,
    Sub,
    Suback,
)

MESSAGE_ID_MAX: Final = 2**63 - 1
NAME_CHARACTERS_MAX: Final = 64
"""Maximum length of an unknown method's name in an error. When reached: the name is cut."""
_SUCCESS: Final = int(Reason.SUCCESS)
_TOPIC: Final = int(Setting.TOPIC)
_FLAGS: Final = (
    (int(MessageFlag.NO_PERSIST), "noPersist", "no_persist"),
    (int(MessageFlag.RED_DOT), "redDot", "red_dot"),
    (int(MessageFlag.SYNC_ONCE), "syncOnce", "sync_once"),
)
_SETTINGS: Final = (
    (int(Setting.RECEIPT), "receipt", "receipt"),
    (int(Setting.SIGNAL), "signal", "signal"),
    (_TOPIC, "topic", "topic"),
    (int(Setting.STREAM), "stream", "stream"),
)
_USUAL_FLAGS: Final = frozenset(["dup", *[name for one in _FLAGS + _SETTINGS for name in one[1:]]])
_LOGIN_ERRORS: Final[dict[int, str]] = {
    Reason.SYSTEM_ERROR: "the uid is empty, too long, or has a character that none may have",
    Reason.BANNED: "the user is banned",
}
_WATCH_ERRORS: Final[dict[int, str]] = {
    Reason.NOT_ALLOWED: "this channel is no open live room",
    Reason.IN_BLACKLIST: "the user is banned from this room",
    Reason.RATE_LIMITED: "too many rooms, or too many subscribes in a short time",
    Reason.SYSTEM_ERROR: "the room cannot be read now: try again",
}
_NEW: Final = 0
_CONNECTING: Final = 1
_OPEN: Final = 2

_REQUEST: Final = msgspec.json.Decoder(schemas.RpcRequest)
_NAMED: Final = msgspec.json.Decoder(schemas.Named)
_ENCODE: Final = msgspec.json.Encoder().encode
_START: Final = re.compile(
    rb'\s*\{(?:\s*"(?:jsonrpc|method)"\s*:\s*"[^"\\]*"\s*,)*\s*"id"\s*:\s*(?:"[^"\\]*"|-?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?)(?=\s*[,}])'
)
"""Matches the beginning of a message, up to its id."""
_ENABLE: Final = "message_updates.enable"
"""The only event that may come before the response to connect."""
_Schema = TypeVar("_Schema", bound=schemas.RpcParams)


class DecodedInput(NamedTuple):
    """The result of reading one message of the client."""

    packet: FromClient | None
    """The packet for the gateway, if there is one."""
    answer: bytes
    """The immediate answer to the client; empty if there is none."""
    is_over: bool
    """True if the connection closes after the answer."""


class JsonRpcServerCodec:
    """The server's end of one connection."""

    __slots__ = (
        "_connect_id",
        "_has_clock",
        "_phase",
        "_pings",
        "_refusal",
        "_sends",
        "_seq",
        "_subs",
        "_version",
    )

    def __init__(self) -> None:
        self._phase = _NEW
        self._refusal: PublicRefusal | None = None
        """The explanation of the next SENDACK."""
        self._connect_id = NO_ID
        self._has_clock = False
        """True if the client sent its time."""
        self._version = 0
        self._seq = 0
        self._sends: dict[int, Raw] = {}
        """Request ids of unanswered SENDs, by `client_seq`."""
        self._subs: dict[str, tuple[Raw | None, str]] = {}
        """Request ids and `subNo`s of unanswered SUBs, by a `sub_no` of the codec's own."""
        self._pings: list[Raw | None] = []
        """Request ids of unanswered PINGs; None: the PING had no id. An empty deque would cost each
        connection 760 bytes."""

    @property
    def message_bytes_max(self) -> int:
        """Maximum size of the client's next message. It is smaller until connect has succeeded."""
        return FRAME_BYTES_MAX if self._phase == _OPEN else CONNECT_FRAME_BYTES_MAX

    @property
    def requests_open(self) -> int:
        """Number of SENDs, SUBs and PINGs that wait for the gateway's answer."""
        return len(self._sends) + len(self._subs) + len(self._pings)

    # ---- from the client ---------------------------------------------------------------------

    def take(self, message: bytes, *, is_corrected: bool = False) -> DecodedInput:
        """Decode a client's message into a packet, an immediate response, or both. An invalid
        message gets an error response. Before that, correct its encoding and the capitals of its
        names once, and decode it again (`is_corrected`)."""
        request_id = None
        try:
            if len(message) > self.message_bytes_max:
                error_text = f"the message is longer than {self.message_bytes_max} bytes"
                raise RpcRefusal(INVALID_REQUEST, error_text, is_final=True)
            request = _request_in(message)
            request_id = id_for_answer(request.id)
            if request.method == "send" and self._phase == _OPEN:
                return DecodedInput(self._send(request, request_id), b"", False)
            return self._rare(request, request_id)
        except RpcRefusal as refusal:
            if not refusal.is_final and not is_corrected:
                plain = usual_spelling(plain_text(message))
                if plain != message:
                    return self.take(plain, is_corrected=True)
            known_id = refusal.request_id if request_id is None else request_id
            answer = texts.error(known_id, refusal.code, refusal.error_text)
            return DecodedInput(None, answer, refusal.is_final or self._phase != _OPEN)

    def _send(self, request: schemas.RpcRequest, given_id: Raw | None) -> Send:
        """Turn a send request into a SEND, and remember its id for the response."""
        request_id = _required(given_id, request)
        params = _params_of(schemas.Sending, request)
        payload = bytes_of(params.payload, request.params)
        client_msg_no = _short("clientMsgNo", params.client_msg_no or "")
        channel_id = _short("channelId", params.channel_id)
        topic = _short("topic", params.topic or "")
        setting = _bits(params.setting, _SETTINGS) if params.setting else 0
        flags = _bits(params.header, _FLAGS) if params.header else 0
        self._check_capacity()
        self._seq += 1
        self._sends[self._seq] = request_id
        return Send(
            self._seq,
            client_msg_no,
            channel_id,
            params.channel_type,
            payload,
            setting | _TOPIC if topic else setting,
            flags,
            params.expire or 0,
            topic,
        )

    def _rare(self, request: schemas.RpcRequest, request_id: Raw | None) -> DecodedInput:
        """Decode any request other than a send on an open connection."""
        method = request.method
        if method == "connect":
            return DecodedInput(self._connect(request, request_id), b"", False)
        is_early = self._phase == _CONNECTING and method == "event" and request_id is None
        if is_early and (early := _event_of(request)).event_type == _ENABLE:
            return DecodedInput(early, b"", False)
        if self._phase != _OPEN:
            raise RpcRefusal(INVALID_REQUEST, "send connect first, and wait for its answer")
        packet: FromClient
        match method:
            case "recvack":
                packet = _recvack_of(request)
            case "event":
                packet = _event_of(request)
            case "ping":
                self._check_capacity()
                self._pings.append(request_id)
                return DecodedInput(Ping(), b"", False)
            case "disconnect":
                leaving = _params_of(schemas.Leaving, request)
                packet = Disconnect(leaving.reason_code or 0, leaving.reason or "")
            case "subscribe" | "unsubscribe":
                return DecodedInput(self._sub(request, request_id), b"", False)
            case _:
                name = method[:NAME_CHARACTERS_MAX]
                raise RpcRefusal(METHOD_NOT_FOUND, f"unknown method {name!r}")
        return DecodedInput(
            packet, b"" if request_id is None else texts.result(request_id, None), False
        )

    def _sub(self, request: schemas.RpcRequest, request_id: Raw | None) -> Sub:
        """Turn a subscribe or unsubscribe into a SUB. Reject it unless the channel is a live
        room."""
        method = request.method
        try:
            params = _params_of(schemas.Subscribing, request)
        except RpcRefusal:
            params = None
        if params is None or params.channel_type != ChannelType.LIVE:
            error_text = f"{method} is not needed: members of a channel get its messages without it"
            raise RpcRefusal(Reason.NOT_ALLOWED, error_text)
        channel_id = _short("channelId", params.channel_id)
        sub_no = _short("subNo", params.sub_no or "")
        self._check_capacity()
        self._seq += 1
        self._subs[str(self._seq)] = (request_id, sub_no)
        return Sub(str(self._seq), channel_id, params.channel_type, int(method == "unsubscribe"))

    def _connect(self, request: schemas.RpcRequest, given_id: Raw | None) -> Connect:
        """Turn the connect request into a CONNECT, and remember its id and version for the
        response. Raise `RpcRefusal` for a second connect."""
        if self._phase != _NEW:
            raise RpcRefusal(INVALID_REQUEST, "this connection has sent connect already")
        request_id = _required(given_id, request)
        params = _params_of(schemas.Connecting, request)
        self._phase = _CONNECTING
        self._connect_id = request_id
        self._has_clock = bool(params.client_timestamp)
        self._version = negotiated(params.version or 0)
        # JSON messages are the same for every version that the client names.
        return Connect(
            LATEST_VERSION,
            params.device_flag or 0,
            params.device_id or "",
            params.uid,
            params.token or "",
            params.client_timestamp or 0,
            "",
        )

    def _check_capacity(self) -> None:
        """Raise `RpcRefusal` if too many requests of this connection wait for their responses."""
        if self.requests_open >= JSONRPC_REQUESTS_OPEN_MAX:
            raise RpcRefusal(Reason.RATE_LIMITED, "too many requests are waiting for answers")

    # ---- from the gateway --------------------------------------------------------------------

    def text_of(self, packet: FromServer) -> bytes:
        """Return the JSON-RPC message for `packet`, or an empty one if the client gets nothing. The
        event that explains a rejected SEND is kept, and becomes part of that SEND's error.

        Raise `WireError` if JSON-RPC has no message for the packet.
        """
        match packet:
            case Recv():
                return texts.received(packet)
            case Sendack():
                request_id = self._sends.pop(packet.client_seq, None)
                if request_id is None:
                    raise WireError(f"no SEND waits for the SENDACK {packet.client_seq}")
                if packet.reason == _SUCCESS:
                    return texts.sent(request_id, packet)
                refusal, self._refusal = self._refusal, None
                if refusal is not None and refusal.client_seq == packet.client_seq:
                    return texts.refused(request_id, refusal)
                return texts.error(request_id, packet.reason, describe_reason(packet.reason))
            case Pong():
                request_id = self._pings.pop(0) if self._pings else None
                return b"" if request_id is None else texts.result(request_id, None)
            case Connack():
                return self._text_of_connack(packet)
            case Disconnect():
                return texts.ended(packet)
            case Event():
                if packet.event_type == REFUSED_EVENT:
                    self._refusal = refusal_in(packet.data)
                    return b""
                return texts.happened(packet)
            case Suback():
                return self._text_of_suback(packet)

    def _text_of_suback(self, packet: Suback) -> bytes:
        """Return the response to the subscribe or unsubscribe that a SUBACK answers. A success is
        empty if the request had no id."""
        asked = self._subs.pop(packet.sub_no, None)
        if asked is None:
            raise WireError("no subscribe waits for this SUBACK")
        request_id, sub_no = asked
        if packet.reason != _SUCCESS:
            error_text = _WATCH_ERRORS.get(packet.reason) or describe_reason(packet.reason)
            return texts.error(
                NO_ID if request_id is None else request_id, packet.reason, error_text
            )
        return b"" if request_id is None else texts.subscribed(request_id, sub_no, packet)

    def _text_of_connack(self, packet: Connack) -> bytes:
        """Return the response to connect. After a success the connection accepts all other
        methods."""
        if packet.reason != _SUCCESS:
            error_text = _LOGIN_ERRORS.get(packet.reason) or describe_reason(packet.reason)
            return texts.error(self._connect_id, packet.reason, packet.detail or error_text)
        self._phase = _OPEN
        time_diff = packet.time_diff if self._has_clock else 0
        return texts.connected(self._connect_id, packet, self._version, time_diff)


def _request_in(message: bytes) -> schemas.RpcRequest:
    """Decode the outer object of a message. Raise `RpcRefusal`, with the message's id if found."""
    try:
        message.decode()
        return _REQUEST.decode(message)
    except UnicodeDecodeError:
        error_text = "the message is not UTF-8"
        raise RpcRefusal(PARSE_ERROR, error_text, request_id=_id_in(message)) from None
    except RecursionError:
        error_text = "the message is nested too deeply"
        raise RpcRefusal(PARSE_ERROR, error_text, request_id=_id_in(message)) from None
    except msgspec.ValidationError as error:
        if message.lstrip()[:1] == b"[":
            error_text = "batches are not supported: send each request in its own message"
        else:
            error_text = f"not a JSON-RPC request: {error}"
        raise RpcRefusal(INVALID_REQUEST, error_text, request_id=_id_in(message)) from None
    except msgspec.DecodeError as error:
        error_text = f"the message is not JSON: {error}"
        raise RpcRefusal(PARSE_ERROR, error_text, request_id=_id_in(message)) from None


def _id_in(message: bytes) -> Raw:
    """Return the id of an invalid message, or an empty string if no id is found."""
    # Most libraries write the id first, so it is found even if the rest is not JSON.
    start = _START.match(message)
    try:
        return id_for_refusal(_NAMED.decode(start[0] + b"}" if start else message).id)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError):
        return NO_ID


def _required(request_id: Raw | None, request: schemas.RpcRequest) -> Raw:
    """Return the request's id, or raise `RpcRefusal` if it has none."""
    if request_id is None:
        raise RpcRefusal(INVALID_REQUEST, f"{request.method} needs an id for its answer")
    return request_id


def _params_of(schema: type[_Schema], request: schemas.RpcRequest) -> _Schema:
    """Return the request's params as `schema`, or raise `RpcRefusal` if they do not fit."""
    try:
        return schemas.read(schema, request.params)
    except (msgspec.MsgspecError, WireError) as error:
        error_text = f"invalid params of {request.method}: {error}"
        raise RpcRefusal(INVALID_PARAMS, error_text) from None
    except RecursionError:
        raise RpcRefusal(INVALID_PARAMS, "the params are nested too deeply") from None


def _recvack_of(request: schemas.RpcRequest) -> Recvack:
    """Turn a recvack notification into a RECVACK. Raise `RpcRefusal` unless its message id is a
    decimal number of at most 63 bits."""
    params = _params_of(schemas.Acknowledging, request)
    text = str(params.message_id)
    message_id = int(text) if text.isascii() and text.isdecimal() and len(text) < 20 else -1
    if not 0 <= message_id <= MESSAGE_ID_MAX:
        raise RpcRefusal(
            INVALID_PARAMS, "invalid params of recvack: message_id is not a message id"
        )
    flags = _bits(params.header, _FLAGS) if params.header else 0
    return Recvack(message_id, params.message_seq, flags)


def _event_of(request: schemas.RpcRequest) -> Event:
    """Turn an event request into an EVENT without id and timestamp. Its data may be a JSON object
    or the text of one."""
    params = _params_of(schemas.Signalling, request)
    data = params.data
    return Event("", params.type, 0, data.encode() if isinstance(data, str) else _ENCODE(data))


def _short(name: str, text: str) -> str:
    """Return `text`, or raise `RpcRefusal` if it is too long for a string of WKProto."""
    # A receiver may use WKProto, which allows no longer strings.
    if len(text) > STRING_BYTES_MAX // 4 and len(text.encode()) > STRING_BYTES_MAX:
        raise RpcRefusal(INVALID_PARAMS, f"{name} is longer than {STRING_BYTES_MAX} bytes")
    return text


def _bits(given: Mapping[str, object], names: tuple[tuple[int, str, str], ...]) -> int:
    """Return the bit mask of the flags that are set in `given`, in any spelling. `names` has (bit,
    camelCase name, snake_case name) for each flag."""
    if not _USUAL_FLAGS.issuperset(given):
        given = usual_flags(given)
    found = 0
    for bit, camel, snake in names:
        if given.get(camel, given.get(snake)):
            found |= bit
    return found
