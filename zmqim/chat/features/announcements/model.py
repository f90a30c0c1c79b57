"""The operation that carries an event.

A log entry makes one notice, and a change of members needs it for the routers. So a rule puts its
events into the outbox. Each event becomes a log entry, which webhooks read too (ADR 0046).
"""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.channels import route_key_of_channel, route_key_of_user
from zmqim.chat.encoding import Done, Operation, encode
from zmqim.chat.features.partition.model import Derived
from zmqim.chat.schema.checks import no_check
from zmqim.chat.schema.feature import Content, Feature, OperationKind, Route, Sender

GROUP_UPDATED: Final = "group.updated"
CONVERSATION_UPDATED: Final = "conversation.updated"
USER_UPDATED: Final = "user.updated"
USER_ERASED: Final = "user.erased"
STREAM_STOPPED: Final = "stream.stopped"


class Announce(Operation[Done], tag=100, frozen=True):
    """Push the event `name` to the channel's members, or only to `uid`. `body` is a JSON object."""

    channel_type: int
    channel_id: str
    uid: str
    name: str
    body: bytes


def announcement(
    channel_type: int, channel_id: str, uid: str, name: str, body: dict[str, object]
) -> Derived:
    """Return the outbox row of an `Announce`."""
    key = route_key_of_user(uid) if uid else route_key_of_channel(channel_type, channel_id)
    event = Announce(channel_type, channel_id, uid, name, msgspec.json.encode(body))
    return Derived(key, encode(event))


FEATURE: Final = Feature(
    rows=[],
    operations=[
        OperationKind(Announce, Sender.PARTITION, Route.ANY, Content.NONE, no_check, log_version=4)
    ],
    queries=[],
    results=[],
)
