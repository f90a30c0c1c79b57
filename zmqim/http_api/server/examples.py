"""Examples of the calls about the server."""

from __future__ import annotations

from typing import Final

from zmqim.http_api.document.example import DONE, Example

_CONNECTION: Final = {
    "id": 7,
    "uid": "demo-alice",
    "ip": "203.0.113.9",
    "port": 40312,
    "last_activity": "2026-01-01T00:00:00Z",
    "uptime": "2h0m5s",
    "idle": "12s",
    "pending_bytes": 0,
    "in_msgs": 3,
    "out_msgs": 5,
    "in_msg_bytes": 412,
    "out_msg_bytes": 690,
    "in_packets": 12,
    "out_packets": 13,
    "device": "App(master)",
    "device_id": "phone",
    "version": 5,
    "node_id": 1,
}
_ROUTE: Final = {
    "tcp_addr": "chat.example.com:5100",
    "ws_addr": "ws://chat.example.com:5200",
    "wss_addr": "",
    "node_id": 1,
}

EXAMPLES: Final[dict[str, Example]] = {
    "POST /webhook/forget": Example(
        {"name": "old-app"},
        {"status": 200, "was_known": True},
        "The cluster stores nothing more for this webhook.",
    ),
    "GET /route": Example({"uid": "demo-alice"}, _ROUTE, "The addresses for this user."),
    "POST /route/batch": Example(
        ["demo-alice", "demo-bob"],
        [{**_ROUTE, "uids": ["demo-alice", "demo-bob"]}],
        "The addresses for these users, one row for each gateway.",
    ),
    "GET /health": Example(None, {"status": "ok"}, "The gateway serves."),
    "GET /healthz": Example(None, DONE, "The process runs."),
    "GET /readyz": Example(None, DONE, "The gateway serves."),
    "GET /metrics": Example(
        None,
        "# TYPE zmqim_gateway_sends_total counter\nzmqim_gateway_sends_total 3.0\n",
        "All metrics of the gateway.",
    ),
    "GET /connz": Example(
        {"sort": "inMsgDesc", "limit": 10},
        {
            "connections": [_CONNECTION],
            "now": "2026-01-01T00:00:12Z",
            "total": 1,
            "offset": 0,
            "limit": 10,
        },
        "The connections of this gateway.",
    ),
    "POST /conn/kick": Example(
        {"uid": "demo-alice", "conn_id": 7},
        DONE,
        "The client is told, and the connection is closed.",
    ),
    "POST /conn/remove": Example(
        {"uid": "demo-alice", "conn_id": 7}, DONE, "The connection is closed."
    ),
    "GET /varz": Example(
        {"show": "conn", "conn_limit": 1},
        {
            "server_id": "1",
            "server_name": "gateway-1",
            "version": "0.1.0",
            "connections": 1,
            "uptime": "1d0h3m7s",
            "mem": 91226112,
            "cpu": 1.7,
            "in_msgs": 3,
            "out_msgs": 5,
            "in_bytes": 412,
            "out_bytes": 690,
            "slow_clients": 0,
            "retry_queue": 0,
            "tcp_addr": "chat.example.com:5100",
            "ws_addr": "ws://chat.example.com:5200",
            "wss_addr": "",
            "api_url": "http://127.0.0.1:5001",
            "conns": [_CONNECTION],
        },
        "State and counters of the gateway.",
    ),
    "GET /varz/setting": Example(
        None,
        {"logger": {"trace_on": 0, "loki_on": 0}, "prometheus_on": 1, "stress_on": 0},
        "Which side systems exist.",
    ),
}
