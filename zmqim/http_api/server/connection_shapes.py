"""Requests and answers of the calls about connections and the gateway, with the names of WuKongIM
v2.2. Values that a gateway does not count are left out."""

from __future__ import annotations

from datetime import datetime
from typing import Annotated, Literal

import msgspec
from msgspec import Meta, Struct

from zmqim.formats.json_reader import JsonObject
from zmqim.http_api.calls.shapes import Text
from zmqim.limits import CONNECTIONS_PAGE_MAX

ConnectionSort = Annotated[
    Literal[
        "id", "idDesc", "inMsg", "inMsgDesc", "inMsgBytes", "inMsgBytesDesc", "outMsg",
        "outMsgDesc", "outMsgBytes", "outMsgBytesDesc", "inPacket", "inPacketDesc", "outPacket",
        "outPacketDesc", "inPacketBytes", "inPacketBytesDesc", "outPacketBytes",
        "outPacketBytesDesc", "pendingBytes", "pendingBytesDesc", "uptime", "uptimeDesc", "idle",
        "idleDesc", "protoVersion", "protoVersionDesc",
    ],
    Meta(
        description="Field to sort by, in ascending order. With `Desc` at the end: in descending "
        "order."
    ),
]  # fmt: skip
PageOffset = Annotated[int, Meta(description="Number of rows to leave out at the start.")]
PageLimit = Annotated[
    int,
    Meta(description=f"Maximum number of rows, at most {CONNECTIONS_PAGE_MAX}. 0 stands for 20."),
]
UidPart = Annotated[
    str, Meta(max_length=512, description="Return only connections whose uid contains this.")
]
NodeId = Annotated[
    int,
    Meta(
        ge=0,
        le=2**31 - 1,
        description="node_id of this gateway, or 0. The node_id of another gateway is refused.",
    ),
]
ShowConnections = Annotated[Literal["", "conn"], Meta(description="`conn`: also list connections.")]


class ConnRequest(JsonObject):
    """Body of /conn/kick and /conn/remove: a connection from /connz."""

    uid: Text
    conn_id: Annotated[int, Meta(ge=0, le=2**63 - 1)] = 0
    node_id: Annotated[int, Meta(ge=0, le=2**31 - 1)] = 0
    op_node_id: Annotated[int, Meta(ge=0, le=2**31 - 1)] = 0
    """Accepted, but without effect."""


class ConnectionAnswer(Struct):
    """A client connection. Repeated messages count once. `in_` fields count what the client sends,
    `out_` fields what it receives."""

    id: int
    uid: str
    ip: str
    port: int
    last_activity: Annotated[datetime, Meta(tz=True)]
    uptime: str
    idle: str
    pending_bytes: int
    """Bytes of pushed messages that the client has not acknowledged."""
    in_msgs: int
    out_msgs: int
    in_msg_bytes: int
    out_msg_bytes: int
    in_packets: int
    out_packets: int
    device: str
    device_id: str
    version: int
    node_id: int


class ConnectionsAnswer(Struct):
    """Answer of /connz."""

    connections: list[ConnectionAnswer]
    now: Annotated[datetime, Meta(tz=True)]
    total: int
    offset: int
    limit: int


class VarzAnswer(Struct, omit_defaults=True):
    """Answer of /varz."""

    server_id: str
    server_name: str
    version: str
    connections: int
    uptime: str
    mem: int
    """Resident memory in bytes."""
    cpu: float
    """Average use since the start, in percent of one core."""
    in_msgs: int
    out_msgs: int
    in_bytes: int
    out_bytes: int
    slow_clients: int
    retry_queue: int
    tcp_addr: str
    ws_addr: str
    wss_addr: str
    api_url: str
    conns: list[ConnectionAnswer] | None = None


class LoggerSetting(Struct):
    """Destinations of logs, as part of /varz/setting."""

    trace_on: int = 0
    loki_on: int = 0


class SettingAnswer(Struct):
    """Answer of /varz/setting."""

    logger: LoggerSetting = msgspec.field(default_factory=LoggerSetting)
    prometheus_on: int = 1
    stress_on: int = 0
