"""Examples of the calls about channels."""

from __future__ import annotations

from typing import Final

from zmqim.http_api.document.example import DONE, TEAM, Example

_LISTED: Final = {**TEAM, "uids": ["demo-bob"]}

EXAMPLES: Final[dict[str, Example]] = {
    "POST /tmpchannel/subscriber_set": Example(
        {"channel_id": "demo-today", "uids": ["demo-alice", "demo-bob"]},
        DONE,
        "These users are now the only members.",
    ),
    "POST /channel": Example(
        {**TEAM, "subscribers": ["demo-alice", "demo-bob"]},
        DONE,
        "The channel has these flags and members.",
    ),
    "POST /channel/info": Example({**TEAM, "send_ban": 0}, DONE, "The channel has these flags."),
    "POST /channel/delete": Example(
        {"channel_id": "demo-closed-team", "channel_type": 2}, DONE, "The channel is disbanded."
    ),
    "POST /channel/subscriber_add": Example(
        {**TEAM, "subscribers": ["demo-carol"]}, DONE, "The users are members."
    ),
    "POST /channel/subscriber_remove": Example(
        {**TEAM, "subscribers": ["demo-carol"]}, DONE, "The users are no longer members."
    ),
    "POST /channel/subscriber_remove_all": Example(
        {"channel_id": "demo-old-team", "channel_type": 2}, DONE, "The channel has no members."
    ),
    "POST /channel/blacklist_add": Example(_LISTED, DONE, "The users are on the blacklist."),
    "POST /channel/blacklist_set": Example(
        _LISTED, DONE, "The blacklist has these users and no others."
    ),
    "POST /channel/blacklist_remove": Example(
        _LISTED, DONE, "The users are no longer on the blacklist."
    ),
    "POST /channel/blacklist_remove_all": Example(TEAM, DONE, "The blacklist is empty."),
    "POST /channel/whitelist_add": Example(_LISTED, DONE, "The users are on the whitelist."),
    "POST /channel/whitelist_set": Example(
        _LISTED, DONE, "The whitelist has these users and no others."
    ),
    "POST /channel/whitelist_remove": Example(
        _LISTED, DONE, "The users are no longer on the whitelist."
    ),
    "POST /channel/whitelist_remove_all": Example(TEAM, DONE, "The whitelist is empty."),
    "GET /channel/whitelist": Example(
        TEAM, [{"id": 1, "uid": "demo-bob"}], "The users on the whitelist, in byte order."
    ),
}
