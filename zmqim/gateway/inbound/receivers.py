"""The rejections of a message whose receiver has no account."""

from __future__ import annotations

from typing import Final

from zmqim.chat.codes import Reason
from zmqim.chat.features.allowances.refusal import Refusal
from zmqim.gateway.partitions.refusals import ApiProblem

USER_DELETED: Final = Refusal(
    int(Reason.NOT_ALLOWED),
    "user_deleted",
    "the receiver's account is deleted",
    hint="the uid accepts messages again once it has a token or a login",
)
UNKNOWN_USER: Final = Refusal(
    int(Reason.NOT_ALLOWED),
    "unknown_user",
    "the receiver has never logged in",
    "known_uids_only",
    hint="check the uid, and call /user/token for each person whom users must reach before the "
    "first login, or set known_uids_only = false in [public]",
)


def user_deleted(status: int) -> ApiProblem:
    """Return USER_DELETED as an HTTP error."""
    why = USER_DELETED
    return ApiProblem(status, why.code, why.msg, hint=why.hint, reason=why.reason)
