"""The JSON bodies of events for an application. Events that WuKongIM also has use its field names.

docs/build/webhooks.md shows an example of each event.
"""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from zmqim.chat.features.announcements.model import Announce
from zmqim.chat.features.followers.model import Removal
from zmqim.chat.operations import decode_send
from zmqim.chat.results import MessageRow
from zmqim.gateway.plugin import SessionChanged
from zmqim.gateway.stored_message import StoredMessage, channel_shown, stored_message
from zmqim.ids import seconds_of

_encode = msgspec.json.Encoder().encode


class OfflineMessage(StoredMessage, kw_only=True):
    """The body of msg.offline: a message, and recipients who have no master device online."""

    to_uids: list[str]


class Gap(msgspec.Struct):
    """The body of webhook.gap: the webhook skipped the entries `from` to `upto` of a partition's
    log."""

    webhook: str
    partition: int
    first: int = msgspec.field(name="from")
    upto: int = 0


def message_of(row: MessageRow) -> StoredMessage:
    """Return the message as its sender sees it."""
    return stored_message(row, decode_send(row.operation).from_uid)


def stored_body(rows: Sequence[MessageRow]) -> bytes:
    """Return the body of msg.notify or msg.updated."""
    return _encode([message_of(row) for row in rows])


def removals_body(removals: Sequence[Removal]) -> bytes:
    """Return the body of a msg.updated that reports clears and erasures."""
    return _encode(
        [
            {
                "kind": "erase" if one.from_uid else "clear",
                "channel_id": one.channel_id,
                "channel_type": one.channel_type,
                "message_seq": one.upto,
                "from_uid": one.from_uid,
                "timestamp": seconds_of(one.hlc),
            }
            for one in removals
        ]
    )


def offline_body(row: MessageRow, uids: Sequence[str]) -> bytes:
    """Return the body of msg.offline. For a message of the system account, `from_uid` is
    `____system` here, as in WuKongIM."""
    message = message_of(row)
    values = {name: getattr(message, name) for name in message.__struct_fields__}
    values["from_uid"] = decode_send(row.operation).from_uid
    return _encode(OfflineMessage(**values, to_uids=list(uids)))


def announced_body(events: Sequence[Announce]) -> bytes:
    """Return the body of an event that a rule has announced, such as group.updated."""
    return _encode(
        [
            {
                "channel_id": channel_shown(one.channel_type, one.channel_id, one.uid),
                "channel_type": one.channel_type,
                **msgspec.json.decode(one.body),
            }
            for one in events
        ]
    )


def gap_body(webhook: str, partition: int, first: int, upto: int) -> bytes:
    """Return the body of webhook.gap."""
    return _encode(Gap(webhook, partition, first, upto))


def status_of(change: SessionChanged) -> str:
    """Return the text for one change in user.onlinestatus: the uid and five numbers, joined by
    ``-``."""
    return (
        f"{change.uid}-{change.device_flag}-{int(change.online)}-{change.session}"
        f"-{change.of_device}-{change.of_uid}"
    )


def statuses_body(statuses: Sequence[str]) -> bytes:
    """Return the body of user.onlinestatus."""
    return _encode(list(statuses))
