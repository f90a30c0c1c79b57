"""Tells a client why a message or a request was rejected: by a rule of the topology's `[public]`
table, or because the receiver has no account.

A SENDACK has only a reason code. So an EVENT with the `Refusal` comes directly before it.
"""

from __future__ import annotations

from typing import Annotated, Final

import msgspec

from zmqim.chat.schema.event_kinds import EventKind

REFUSED_EVENT: Final = "send.refused"
LIMIT_REACHED: Final = "limit_reached"
CODES: Final = "limit_reached, channel_type_closed, forbidden_word, unknown_user or user_deleted."


class Refusal(msgspec.Struct, frozen=True, omit_defaults=True):
    """The cause of a rejected message. An HTTP error has the same fields."""

    reason: Annotated[int, msgspec.Meta(description="The reason code of the SENDACK.")]
    code: Annotated[str, msgspec.Meta(description=CODES)]
    msg: Annotated[str, msgspec.Meta(description="What is wrong, as a sentence.")]
    limit: Annotated[
        str, msgspec.Meta(description="The key of `[public]` that caused the error.")
    ] = ""
    retry_after: Annotated[
        int,
        msgspec.Meta(description="Seconds until a retry can succeed. 0 if waiting does not help."),
    ] = 0
    client_seq: Annotated[
        int, msgspec.Meta(description="The `client_seq` of the rejected SEND.")
    ] = 0
    hint: Annotated[str, msgspec.Meta(description="What the developer can do.")] = ""


REFUSED_KIND: Final = EventKind(
    REFUSED_EVENT,
    Refusal,
    "`[public]` has rejected a message, or its receiver has no account. Only for WKProto.",
)
"""The event comes directly before the SENDACK, which has only a reason code. A JSON-RPC client gets
the same facts in the `data` of its error.

```json
{"reason": 22, "code": "limit_reached", "msg": "…", "limit": "messages_per_minute",
 "retry_after": 1, "client_seq": 121}
```
"""
_decode: Final = msgspec.json.Decoder(Refusal).decode


def refusal_in(data: bytes) -> Refusal | None:
    """Return the rejection in the data of an EVENT, or None if it is invalid."""
    try:
        return _decode(data)
    except (msgspec.DecodeError, ValueError, RecursionError):
        return None
