"""Examples of the calls about streams."""

from __future__ import annotations

from typing import Final

from zmqim.http_api.document.example import TEAM, Example

_OF_ALICE: Final = {**TEAM, "from_uid": "demo-alice", "client_msg_no": "n-1"}
_DELTA: Final = {"kind": "text", "delta": "Hello"}

EVENT_EXAMPLES: Final[dict[str, Example]] = {
    "POST /message/event": Example(
        {**_OF_ALICE, "event_id": "e-1", "event_type": "stream.delta", "payload": _DELTA},
        {
            "data": {
                **_OF_ALICE,
                "event_key": "main",
                "event_id": "e-1",
                "msg_event_seq": 1,
                "stream_status": "open",
            },
            "status": 200,
        },
        "The event is committed.",
    ),
    "POST /message/eventsync": Example(
        {**_OF_ALICE, "from_msg_event_seq": 0},
        {
            "data": {
                "client_msg_no": "n-1",
                "from_msg_event_seq": 0,
                "next_msg_event_seq": 1,
                "more": 0,
                "events": [
                    {
                        "msg_event_seq": 1,
                        "event_id": "e-1",
                        "event_key": "main",
                        "event_type": "stream.delta",
                        "visibility": "public",
                        "occurred_at": 0,
                        "payload": _DELTA,
                    }
                ],
                "filtered_by_event_key": "",
            },
            "status": 200,
        },
        "The events after from_msg_event_seq, in ascending order.",
    ),
}
