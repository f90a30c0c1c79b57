"""Requests and answers of the calls about the whole cluster. Times are in milliseconds since 1970,
and 0 if nobody knows them."""

from __future__ import annotations

from typing import Annotated

import msgspec
from msgspec import Meta, Struct

from zmqim.formats.json_reader import JsonObject
from zmqim.gateway.plugin import PushState
from zmqim.http_api.calls.shapes import Flag, MessageId, OptionalText, Text, TypeNumber
from zmqim.limits import CONNECTIONS_PAGE_MAX

_Number = Annotated[int, Meta(ge=0, le=2**63 - 1)]


class ProcessMetrics(Struct):
    """A process in the answer of /cluster/metrics. A value that its role does not have is 0."""

    name: str
    role: str
    host: str
    state: str
    build: str
    sends: int
    pushes: int
    latency_p50_ms: float
    latency_p99_ms: float
    sync_p99_ms: float
    sessions: int
    queue: int
    loop_lag_ms: int
    disk_free_bytes: int
    memory_bytes: int
    partitions_led: int
    partitions: int
    uptime_ms: int


class ClusterMetrics(Struct):
    """Answer of /cluster/metrics."""

    now_ms: int
    processes: list[ProcessMetrics]


class ConnectionsRequest(JsonObject):
    """Body of /cluster/connections. `uid` can be a part of a uid."""

    uid: OptionalText = ""
    limit: Annotated[int, Meta(ge=1, le=CONNECTIONS_PAGE_MAX)] = 100
    only_here: Flag = False
    """1: only the connections of this gateway."""
    whole_uid: Flag = False
    """1: only the connections of the user `uid`."""


class GatewayConnection(Struct):
    """A client connection, with the gateway that has it. `idle_ms` is the time since the last
    packet of the client."""

    gateway: str
    conn_id: int
    uid: str
    device_flag: int
    device_level: int
    device_id: str
    address: str
    age_ms: int
    idle_ms: int
    sent: int
    received: int
    pending_bytes: int


class ClusterConnections(Struct):
    """Answer of /cluster/connections."""

    connections: list[GatewayConnection]
    total: int
    silent: list[str]


class TraceRequest(JsonObject):
    """Body of /cluster/message."""

    message_id: MessageId = 0
    client_msg_no: OptionalText = ""
    channel_id: OptionalText = ""
    channel_type: TypeNumber = 2
    login_uid: OptionalText = ""


class TraceHereRequest(JsonObject):
    """Body of /cluster/message/here, as `zmqim.gateway.plugin.TracedMessage`."""

    message_id: MessageId = 0
    client_msg_no: OptionalText = ""
    channel_type: Annotated[int, Meta(ge=0, le=255)] = 0
    channel_id: Annotated[str, Meta(max_length=1_024)] = ""
    sequence: _Number = 0
    age_ms: _Number = 0
    origin: Annotated[int, Meta(ge=0)] = 0


class GatewaySend(Struct):
    """A SEND of the message by a client. `reason` 1 means success."""

    gateway: str
    uid: str
    device_flag: int
    received_ms: int
    answered_ms: int
    reason: int
    text: str


class GatewayPush(Struct):
    """A push of the message to a connection. `repeated` counts the repetitions."""

    gateway: str
    uid: str
    device_flag: int
    state: PushState
    repeated: int
    pushed_ms: int
    acknowledged_ms: int


class TraceAnswer(Struct):
    """Answer of /cluster/message. `message_seq` is 0 if the message is not in the history."""

    message_idstr: str
    client_msg_no: str
    channel_id: str
    channel_type: int
    from_uid: str = ""
    message_seq: int = 0
    stored_ms: int = 0
    is_deleted: int = 0
    is_expired: int = 0
    partition: int = 0
    leader: str = ""
    storages: list[str] = msgspec.field(default_factory=list)
    """The storages with a replica of the partition."""
    storages_in_doubt: list[str] = msgspec.field(default_factory=list)
    """Those of `storages` that may lack the message."""
    sends: list[GatewaySend] = msgspec.field(default_factory=list)
    pushes: list[GatewayPush] = msgspec.field(default_factory=list)
    pushes_total: int = 0
    offline: list[str] = msgspec.field(default_factory=list)
    """The receiver of a person channel, if that user has no connection now."""
    silent: list[str] = msgspec.field(default_factory=list)
    """The gateways that did not answer."""


class UserKey(JsonObject):
    """Body of /cluster/user."""

    uid: Text


class UserState(Struct):
    """Answer of /cluster/user. `exists` is 0 if the user never had a token or a flag."""

    uid: str
    exists: int
    ban: int
    send_ban: int
    allow_stranger: int


class MembersRequest(JsonObject):
    """Body of /cluster/channel. `after_uid` is the last uid of the page before."""

    channel_id: Text
    channel_type: TypeNumber = 2
    after_uid: OptionalText = ""
    limit: Annotated[int, Meta(ge=1, le=1_000)] = 100


class ChannelState(Struct):
    """Answer of /cluster/channel: the flags of a channel, and a page of its members."""

    exists: int
    large: int
    ban: int
    disband: int
    send_ban: int
    allow_stranger: int
    last_message_seq: int
    members_total: int
    members: list[str]
    more: int


class LettersRequest(JsonObject):
    """Body of /cluster/dead_letters."""

    only_here: Flag = False
    """1: only the dead letters of this gateway."""


class DeadLetter(Struct):
    """An event that an application did not accept. `why` is the reason of the last try."""

    gateway: str
    webhook: str
    name: str
    event: str
    why: str
    at_ms: int
    bytes: int


class DeadLettersAnswer(Struct):
    """Answer of /cluster/dead_letters, newest first."""

    letters: list[DeadLetter]
    total: int
    silent: list[str]


class LetterRequest(JsonObject):
    """Body of /cluster/dead_letters/replay and /cluster/dead_letters/drop."""

    gateway: Text
    webhook: Text
    name: Text


class LetterAnswer(Struct):
    """Answer of /cluster/dead_letters/replay and /cluster/dead_letters/drop. `done` is 0 if the
    application did not accept the event, or if another call is posting the event. Then this call
    leaves the dead letter as it is."""

    done: int
    why: str = ""
