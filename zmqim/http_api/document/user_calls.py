"""The calls that only users have, for the page /docs. The OpenAPI document is for backends."""

from __future__ import annotations

from typing import Any, Final

from zmqim.http_api.document.example import DONE, TEAM, Example

WITH_ACCESS_TOKEN: Final = [{"access_token": [""]}]
"""The `security` of a call that needs a user's access token, and no scope."""


def _call(summary: str, description: str, example: Example, security: object) -> dict[str, Any]:
    def content(value: object) -> dict[str, object]:
        return {"content": {"application/json": {"schema": {}, "example": value}}}

    return {
        "summary": summary,
        "description": description,
        "security": security,
        "requestBody": content(example.request),
        "responses": {"200": {"description": example.says, **content(example.answer)}},
    }


USER_CALLS: Final = {
    "/me/login": _call(
        "Get an access token",
        "Send the `uid`, `token` and `device_flag` of a CONNECT to a listener that serves /me/. "
        "The `access_token` works for `expires_in` seconds. After status 401, log in again.",
        Example(
            {"uid": "demo-alice", "token": "her token", "device_flag": 0},
            {
                "access_token": "…",
                "expires_in": 3_600,
                "uid": "demo-alice",
                "edit_seconds": 86_400,
                "recall_seconds": 86_400,
            },
            "The access token, and the time limits for edits and recalls.",
        ),
        [{}],
    ),
    "/me/online": _call(
        "See who is present in own chats",
        "Return the other users who are online in each of the `channels`. `uids` is empty if the "
        "user may not see them. `more` is true if the call checked only some members.",
        Example(
            {"channels": [TEAM]},
            [{**TEAM, "uids": ["demo-bob"], "more": False}],
            "One row for each channel.",
        ),
        WITH_ACCESS_TOKEN,
    ),
    "/me/logout": _call(
        "End the own login",
        "End the sessions and tokens of the user's device flag, as /user/device_quit does.",
        Example({}, DONE, "The user is logged out."),
        WITH_ACCESS_TOKEN,
    ),
}
"""By path: each POST in the form of an OpenAPI operation."""
