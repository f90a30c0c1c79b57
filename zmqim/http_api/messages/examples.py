"""Examples of the calls about messages."""

from __future__ import annotations

from typing import Final

from zmqim.http_api.document.example import DONE, MESSAGE, PAYLOAD, SEEN_BY_ALICE, TEAM, Example

EXAMPLES: Final[dict[str, Example]] = {
    "POST /message/send": Example(
        {
            "from_uid": "demo-alice",
            "channel_id": "demo-bob",
            "channel_type": 1,
            "client_msg_no": "n-1",
            "header": {"red_dot": 1},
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
        "The message is committed.",
    ),
    "POST /message/sendbatch": Example(
        {"from_uid": "demo-alice", "subscribers": ["demo-bob", "demo-carol"], "payload": PAYLOAD},
        {
            "fail_uids": ["demo-carol"],
            "reason": ["this client_msg_no was used for another payload"],
        },
        "All users have the message, except those in fail_uids.",
    ),
    "POST /channel/messagesync": Example(
        {**SEEN_BY_ALICE, "limit": 20},
        {"start_message_seq": 0, "end_message_seq": 0, "more": 0, "messages": [MESSAGE]},
        "A page of messages in ascending order.",
    ),
    "POST /channel/messagesyncbatch": Example(
        {"login_uid": "demo-alice", "items": [{**TEAM, "limit": 20}]},
        {
            "items": [
                {
                    **TEAM,
                    "start_message_seq": 0,
                    "end_message_seq": 0,
                    "more": 0,
                    "messages": [MESSAGE],
                    "error": "",
                }
            ]
        },
        "For each channel a page of messages, or an error.",
    ),
    "GET /channel/max_message_seq": Example(
        SEEN_BY_ALICE, {"message_seq": 1}, "The last sequence. 0: the channel has no messages."
    ),
    "GET /channel/last_message": Example(
        SEEN_BY_ALICE, MESSAGE, "The message. With status 404 there is none."
    ),
    "POST /messages": Example(
        {**SEEN_BY_ALICE, "message_seqs": [1], "client_msg_nos": ["n-1"]},
        {"start_message_seq": 0, "end_message_seq": 0, "more": 0, "messages": [MESSAGE]},
        "The messages that exist, in ascending order.",
    ),
    "POST /message": Example(
        {**SEEN_BY_ALICE, "client_msg_no": "n-1"},
        MESSAGE,
        "The message. With status 404 it does not exist.",
    ),
    "GET /message/byclientmsgno": Example(
        {**TEAM, "client_msg_no": "n-1"}, MESSAGE, "The message. With status 404 it does not exist."
    ),
    "POST /message/delete": Example(
        {**TEAM, "message_seqs": [17]}, DONE, "The messages are deleted."
    ),
    "POST /channel/clear": Example(
        {**TEAM, "message_seq": 17}, DONE, "All messages up to there are deleted."
    ),
    "POST /user/erase": Example(
        {"uid": "demo-former-user"}, DONE, "The user's messages and data are deleted."
    ),
    "GET /user/erase": Example(
        {"uid": "demo-former-user"},
        {"is_erased": 1, "is_complete": 1, "partitions_left": 0},
        "Whether the content has left the disks.",
    ),
}
