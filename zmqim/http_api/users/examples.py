"""Examples of the calls about users."""

from __future__ import annotations

from typing import Final

from zmqim.http_api.document.example import DONE, Example

EXAMPLES: Final[dict[str, Example]] = {
    "POST /user/token": Example(
        {"uid": "demo-alice", "token": "a long random text", "device_flag": 0, "device_level": 1},
        DONE,
        "The token is stored. With status 19 it is not, because the user is banned.",
    ),
    "POST /user/device_quit": Example(
        {"uid": "demo-alice", "device_flag": -1},
        DONE,
        "The tokens are removed, and the sessions end.",
    ),
    "POST /user/onlinestatus": Example(
        ["demo-alice", "demo-bob"],
        [{"uid": "demo-alice", "device_flag": 0, "online": 1}],
        "The devices that are online.",
    ),
    "POST /user/systemuids_add": Example(
        {"uids": ["demo-robot"]}, DONE, "The users are system uids."
    ),
    "POST /user/systemuids_remove": Example(
        {"uids": ["demo-old-robot"]}, DONE, "The users are no longer system uids."
    ),
    "GET /user/systemuids": Example(None, ["demo-robot"], "The system uids."),
}
