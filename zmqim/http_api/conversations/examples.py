"""Examples of the calls about conversations and commands."""

from __future__ import annotations

from typing import Final

from zmqim.http_api.document.example import DONE, MESSAGE, TEAM, Example

_ALICE: Final = {"uid": "demo-alice"}
_IN_TEAM: Final = {**_ALICE, **TEAM}


_CONVERSATION: Final = {
    **TEAM,
    "unread": 1,
    "timestamp": 1767225600,
    "last_msg_seq": 1,
    "last_client_msg_no": "n-1",
    "offset_msg_seq": 0,
    "readed_to_msg_seq": 0,
    "version": 115816902819840000,
    "recents": [MESSAGE],
}
_LISTED: Final = {
    **TEAM,
    "active_at": 1767225600123,
    "read_seq": 0,
    "deleted_to_seq": 0,
    "unread": 1,
    "last_message": {
        "message_id": MESSAGE["message_id"],
        "message_idstr": MESSAGE["message_idstr"],
        "message_seq": 1,
        "from_uid": "demo-bob",
        "client_msg_no": "n-1",
        "server_timestamp_ms": 1767225600123,
        "payload": MESSAGE["payload"],
    },
}
_PAGE: Final = {
    "conversations": [_LISTED],
    "deletes": [],
    "unresolved": [],
    "next_cursor": "",
    "done": True,
    "coverage": "115816902819840000",
    "tombstones_retained_since": 0,
    "reset_required": False,
}
_CHANNELS: Final = {**_ALICE, "channels": [TEAM]}
EXAMPLES: Final[dict[str, Example]] = {
    "POST /conversations/clearUnread": Example(_IN_TEAM, DONE, "No message is unread."),
    "POST /conversations/setUnread": Example(
        {**_IN_TEAM, "unread": 1},
        DONE,
        "The conversation has this number of unread messages.",
    ),
    "POST /conversations/delete": Example(
        _IN_TEAM, DONE, "The conversation is hidden until a new message comes."
    ),
    "POST /conversation/sync": Example(
        {**_ALICE, "version": 0, "msg_count": 1},
        [_CONVERSATION],
        "The conversations that changed since `version`.",
    ),
    "POST /conversation/syncByChannels": Example(
        {**_CHANNELS, "msg_count": 1},
        [_CONVERSATION],
        "One row for each channel.",
    ),
    "POST /conversation/syncMessages": Example(
        {**_ALICE, "channels": [{**TEAM, "last_msg_seq": 0}], "msg_count": 15},
        [{**TEAM, "messages": [MESSAGE], "user_last_msg_seq": 0}],
        "Messages of each channel.",
    ),
    "POST /conversation/channels": Example(_ALICE, [TEAM], "The channels of all conversations."),
    "POST /conversation/list": Example(
        {**_ALICE, "limit": 100},
        _PAGE,
        "A page of conversations. `done` marks the last page.",
    ),
    "POST /conversation/retry": Example(
        _CHANNELS, {**_PAGE, "coverage": ""}, "The conversations of these channels."
    ),
    "POST /conversations/activate": Example(
        _CHANNELS, DONE, "The channels are among the person's conversations."
    ),
    "POST /message/sync": Example(
        {**_ALICE, "limit": 100},
        [{**MESSAGE, "header": {"no_persist": 0, "red_dot": 0, "sync_once": 1}}],
        "The oldest commands that the person has not acknowledged.",
    ),
    "POST /message/syncack": Example(
        {**_ALICE, "last_message_seq": 1}, DONE, "The commands are acknowledged."
    ),
    "POST /message/cmd/bind": Example(
        _IN_TEAM, DONE, "The person gets new commands of the channel."
    ),
    "POST /message/cmd/unbind": Example(
        _IN_TEAM, DONE, "The person no longer gets commands of the channel."
    ),
}
