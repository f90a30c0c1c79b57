"""Examples of the calls about the whole cluster."""

from __future__ import annotations

from typing import Final

from zmqim.http_api.document.example import Example

_STATUS: Final = {
    "cluster": "quickstart",
    "host": "",
    "feature_level": 1,
    "processes": [
        {
            "name": "gateway-1",
            "role": "gateway",
            "pid": 4711,
            "state": "alive",
            "host": "localhost",
            "version": "0.1.0+3f2a9c1d",
        }
    ],
    "storages": [],
    "partitions": [],
    "problems": [],
    "notes": [],
    "details": {},
}
_NOON: Final = 1767225600000
_LETTER: Final = {
    "gateway": "gateway-1",
    "webhook": "shop",
    "name": "1767225600000-000001",
}

EXAMPLES: Final[dict[str, Example]] = {
    "GET /cluster/status": Example(None, _STATUS, "The status of the cluster."),
    "GET /cluster/metrics": Example(
        None,
        {
            "now_ms": 1767225600000,
            "processes": [
                {
                    "name": "gateway-1",
                    "role": "gateway",
                    "host": "localhost",
                    "state": "alive",
                    "build": "0.1.0+3f2a9c1d",
                    "sends": 52310,
                    "pushes": 104211,
                    "latency_p50_ms": 3.4,
                    "latency_p99_ms": 9.1,
                    "sync_p99_ms": 0.0,
                    "sessions": 812,
                    "queue": 2,
                    "loop_lag_ms": 1,
                    "disk_free_bytes": 0,
                    "memory_bytes": 93323264,
                    "partitions_led": 0,
                    "partitions": 0,
                    "uptime_ms": 93521000,
                }
            ],
        },
        "The load of each process.",
    ),
    "POST /cluster/connections": Example(
        {"uid": "demo-alice", "limit": 50},
        {
            "connections": [
                {
                    "gateway": "gateway-1",
                    "conn_id": 7,
                    "uid": "demo-alice",
                    "device_flag": 1,
                    "device_level": 1,
                    "device_id": "browser",
                    "address": "203.0.113.9:40312",
                    "age_ms": 7205000,
                    "idle_ms": 12000,
                    "sent": 3,
                    "received": 5,
                    "pending_bytes": 0,
                }
            ],
            "total": 1,
            "silent": [],
        },
        "The connections, newest first.",
    ),
    "POST /cluster/message": Example(
        {"client_msg_no": "n-1", "channel_id": "demo-team", "channel_type": 2},
        {
            "message_idstr": "268435456000001024",
            "client_msg_no": "n-1",
            "channel_id": "demo-team",
            "channel_type": 2,
            "from_uid": "demo-alice",
            "message_seq": 1,
            "stored_ms": _NOON,
            "is_deleted": 0,
            "is_expired": 0,
            "partition": 12,
            "leader": "storage-1",
            "storages": ["storage-1", "storage-2", "storage-3"],
            "storages_in_doubt": [],
            "sends": [
                {
                    "gateway": "gateway-1",
                    "uid": "demo-alice",
                    "device_flag": 0,
                    "received_ms": _NOON,
                    "answered_ms": _NOON + 4,
                    "reason": 1,
                    "text": "",
                }
            ],
            "pushes": [
                {
                    "gateway": "gateway-2",
                    "uid": "demo-bob",
                    "device_flag": 1,
                    "state": "acknowledged",
                    "repeated": 0,
                    "pushed_ms": _NOON + 5,
                    "acknowledged_ms": _NOON + 31,
                }
            ],
            "pushes_total": 1,
            "offline": [],
            "silent": [],
        },
        "The way of the message. `message_seq` 0 means that it is not in the history, which "
        "also holds for commands.",
    ),
    "POST /cluster/message/here": Example(
        {"client_msg_no": "n-1"},
        {"sends": [], "pushes": [], "pushes_total": 0},
        "The sessions of this gateway that sent or got the message.",
    ),
    "POST /cluster/user": Example(
        {"uid": "demo-alice"},
        {"uid": "demo-alice", "exists": 1, "ban": 0, "send_ban": 0, "allow_stranger": 1},
        "The bans of the user.",
    ),
    "POST /cluster/channel": Example(
        {"channel_id": "demo-team", "channel_type": 2},
        {
            "exists": 1,
            "large": 0,
            "ban": 0,
            "disband": 0,
            "send_ban": 0,
            "allow_stranger": 1,
            "last_message_seq": 1,
            "members_total": 2,
            "members": ["demo-alice", "demo-bob"],
            "more": 0,
        },
        "The channel and its first members.",
    ),
    "POST /cluster/dead_letters": Example(
        {"only_here": 0},
        {
            "letters": [
                {
                    **_LETTER,
                    "event": "msg.notify",
                    "why": "HTTP status 400",
                    "at_ms": _NOON,
                    "bytes": 412,
                }
            ],
            "total": 1,
            "silent": [],
        },
        "The newest dead letters.",
    ),
    "POST /cluster/dead_letters/replay": Example(
        _LETTER, {"done": 1, "why": ""}, "The application accepted the event, or said why not."
    ),
    "POST /cluster/dead_letters/drop": Example(
        _LETTER, {"done": 1, "why": ""}, "The dead letter is deleted."
    ),
}
