"""Refusals over HTTP, with a code, a sentence and a hint:

    {"msg": "…", "status": 400, "code": "not_subscriber", "reason": 3, "hint": "…"}

`code` never changes between versions. docs/build/http.md lists all codes. `reason` is a reason code
of WKProto, if there is one.
"""

from __future__ import annotations

from typing import Any, Final

from zmqim.chat.codes import Reason
from zmqim.chat.refusals import sentence_of
from zmqim.limits import HTTP_BODY_BYTES_MAX
from zmqim.process import ProcessContext
from zmqim.topology.pending import Pending


class Problem(Exception):
    """A refusal of a call. The caller gets it as JSON (`body`)."""

    def __init__(
        self, status: int, code: str, msg: str, *, hint: str = "", reason: int | None = None
    ) -> None:
        super().__init__(msg)
        self.status = status
        self.code = code
        self.msg = msg
        self.hint = hint
        self.reason = reason

    def body(self) -> dict[str, Any]:
        """Return the JSON object for the caller."""
        answer: dict[str, Any] = {"msg": self.msg, "status": self.status, "code": self.code}
        if self.reason is not None:
            answer["reason"] = self.reason
        answer["hint"] = self.hint
        return answer


def refuse_if_pending(context: ProcessContext, change: Pending) -> None:
    """Raise a temporary refusal if other gateways may have a change that this gateway lacks."""
    if change in context.pending:
        msg = f"this gateway restarts soon with {change.value}"
        raise Problem(503, "unavailable", msg, hint="try again")


REFUSALS: Final[dict[int, tuple[str, str]]] = {
    Reason.NOT_SUBSCRIBER: ("not_subscriber", "add the sender with /channel/subscriber_add"),
    Reason.IN_BLACKLIST: ("in_blacklist", "remove the sender with /channel/blacklist_remove"),
    Reason.CHANNEL_NOT_FOUND: ("channel_not_found", "create it with /channel"),
    Reason.PAYLOAD_DECODE_ERROR: ("bad_payload", ""),
    Reason.NOT_ALLOWED: (
        "not_allowed",
        "the channel is between two other users, or the receiver accepts no messages from "
        "strangers",
    ),
    Reason.NOT_IN_WHITELIST: ("not_in_whitelist", "add the sender with /channel/whitelist_add"),
    Reason.SYSTEM_ERROR: ("system_error", "try again later"),
    Reason.CHANNEL_ID_ERROR: (
        "bad_channel_id",
        "docs/build/channels.md lists the ids of each type",
    ),
    Reason.BANNED: ("banned", "/channel/info with ban 0 ends the ban"),
    Reason.RATE_LIMITED: ("busy", "try again"),
    Reason.CHANNEL_TYPE_NOT_SUPPORTED: (
        "channel_type_not_supported",
        "docs/build/channels.md lists the types",
    ),
    Reason.DISBANDED: ("disbanded", "/channel/info with disband 0 opens it again"),
    Reason.SEND_BANNED: (
        "send_banned",
        "/channel/info with send_ban 0 ends the ban; for a user, set channel_type 1",
    ),
    Reason.IDEMPOTENCY_CONFLICT: (
        "idempotency_conflict",
        "use a new client_msg_no for a new message",
    ),
    Reason.SEQUENCE_EXHAUSTED: ("sequence_exhausted", "use another channel_id"),
}
"""Code and hint for each reason. `zmqim.chat.refusals` has the sentences."""
OTHER: Final = "refused"
"""Code for all other reasons, which only the application of [before_send] uses."""


def refused(reason: int, text: str = "", hint: str | None = None) -> Problem:
    """Return the problem for a WKProto reason code. `text` and `hint` replace the usual sentence
    and hint."""
    code, usual = REFUSALS.get(reason, (OTHER, ""))
    hint = usual if hint is None else hint
    return Problem(400, code, text or sentence_of(reason), hint=hint, reason=reason)


def forbidden(reason: int) -> Problem:
    """Return the refusal for a user whose message would get this `Reason`."""
    code, _ = REFUSALS.get(reason, (OTHER, ""))
    return Problem(403, code, sentence_of(reason), reason=reason)


def bad_request(msg: str, hint: str = "") -> Problem:
    """Return the problem for a request that is not valid."""
    return Problem(400, "bad_request", msg, hint=hint)


def too_large(bytes_max: int = HTTP_BODY_BYTES_MAX) -> Problem:
    """Return the problem for a body that is too large."""
    msg = f"the body is larger than {bytes_max} bytes"
    return Problem(413, "too_large", msg, hint="split a long list over several calls")


def stopped(hint: str = "send the same call again") -> Problem:
    """Return the problem for a change that the gateway ends because it stops."""
    msg = "the gateway stopped during the call: all, some or none of it may have been done"
    return Problem(503, "unknown_outcome", msg, hint=hint)


def stopped_reading() -> Problem:
    """Return the problem for a read that the gateway ends because it stops."""
    return Problem(503, "unavailable", "the gateway stopped during the call", hint="try again")
