"""Removes the content of deleted messages from events that have waited.

An event is a copy of its messages, which no deletion, recall, erasure or retention reaches. So the
gateway asks the partitions again before it posts an old event, and regularly for its dead letters.
A replay arrives after later events, so it also follows edits and the expiry of messages.

## Deleted messages in events

A deleted, recalled or erased message has the payload `{}` and `is_deleted` 1. The gateway checks
this again before each retry and replay, and if an event has waited for more than
{WEBHOOK_FRESH_MS_MAX}. A replay also treats an expired message as deleted, and has the present
payload of an edited message. If the check needs a corrupt segment, the try counts as failed, so the
event can become a dead letter.

The gateway also removes such content from its dead letters. It checks them every
{REDACTION_PAUSE_MS_MIN}, and with thousands of letters after pauses of up to
{REDACTION_PAUSE_MS_MAX}.

When a new group takes the id of a disbanded group, the waiting messages of the former group arrive
as deleted messages. They cause no `msg.offline`.

`zmqim webhooks replay` lets the gateway that stored a letter make the check. While that gateway is
down:

- With `--strict`, the command replays no letter that contains messages.
- Without `--strict`, the command warns, and checks with the HTTP API of its own host. This check
  misses edits, expired messages and erased commands. If the cluster is stopped, or the host has no
  HTTP API, the command posts the letter unchecked.
"""

from __future__ import annotations

import asyncio
from base64 import b64encode
from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial
from time import monotonic
from typing import Any, Final, NamedTuple

import msgspec

from zmqim.base.system.wall_clock import wall_ms
from zmqim.chat.channels import SYSTEM_UID, canonical_channel_id
from zmqim.chat.features.history.rows import is_deleted
from zmqim.chat.features.long_changes.model import WorkQuery
from zmqim.chat.features.messages.model import (
    STREAM_SETTING,
    MessageRow,
    MessagesPage,
    MessagesQuery,
)
from zmqim.chat.reading.expiry import has_expired
from zmqim.errors import ZmqimError
from zmqim.gateway.partitions.client import PartitionClient
from zmqim.gateway.plugin import GatewayPort
from zmqim.gateway.stored_message import StoredHeader
from zmqim.gateway.webhooks.events import message_of
from zmqim.gateway.webhooks.letters import DeadLetters, letter_of
from zmqim.gateway.webhooks.recipients import Unanswered

REDACTION_PAUSE_MS_MIN: Final = 5_000
"""Minimum pause between two checks of all dead letters of a webhook."""
REDACTION_PAUSE_MS_MAX: Final = 600_000
"""Maximum pause between two checks of all dead letters of a webhook. When reached: the pause grows
no further."""
_PAUSE_FACTOR: Final = 20
"""The pause is so many times as long as the check, so that many letters cause little load."""
UNCHECKED: Final = "the cluster did not say whether its messages are deleted"
"""The reason why an event was not posted."""
_WITHOUT_CONTENT: Final = {"payload": b64encode(b"{}").decode(), "topic": "", "is_deleted": 1}


class Unreadable(Unanswered):
    """A partition answers, but cannot read the messages, for example from a corrupt segment."""


class History(NamedTuple):
    """The messages or the commands of a channel. `channel_id` is canonical."""

    channel_type: int
    channel_id: str
    has_commands: bool


Redact = Callable[[bytes], Awaitable[bytes]]
"""Returns the body of an event without deleted content, or raises `Unanswered`."""
FindRows = Callable[[History, set[int]], Awaitable[dict[int, MessageRow | None]]]
"""Returns messages by their sequence number, with None for a deleted one. It may leave out the
others."""


class _Message(msgspec.Struct):
    """The fields of an event that the check of its message needs."""

    header: StoredHeader
    message_id: int
    message_seq: int
    from_uid: str
    channel_id: str
    channel_type: int
    setting: int
    payload: msgspec.Raw
    is_deleted: int = 0

    @property
    def history(self) -> History:
        """The channel that stores this message, and whether the message is among its commands."""
        name = canonical_channel_id(self.channel_type, self.channel_id, self.from_uid or SYSTEM_UID)
        return History(self.channel_type, name, bool(self.header.sync_once))


_decode: Final[Callable[[bytes], list[_Message] | _Message]] = msgspec.json.Decoder(
    list[_Message] | _Message
).decode


def has_content(body: bytes) -> bool:
    """Return True if the body of an event has a message that can still be deleted."""
    return not all(one.is_deleted for one in _messages_in(body))


async def redacted(port: GatewayPort, body: bytes, *, is_replay: bool = False) -> bytes:
    """Return the body of an event without deleted content. Raise `Unanswered` if a partition does
    not answer."""
    return await redacted_by(partial(_rows_of, port), body, is_replay=is_replay)


async def redacted_by(find_rows: FindRows, body: bytes, *, is_replay: bool = False) -> bytes:
    """Return the body of an event without the content of deleted messages. `find_rows` reads their
    present state. With `is_replay`, also apply later edits and expiry. An unchanged body is
    returned as it is."""
    messages = _messages_in(body)
    wanted: dict[History, set[int]] = {}
    for message in messages:
        if not message.is_deleted:
            wanted.setdefault(message.history, set()).add(message.message_seq)
    if not wanted:
        return body
    rows = {history: await find_rows(history, wanted[history]) for history in wanted}
    event = msgspec.json.decode(body)
    items = event if isinstance(event, list) else [event]
    before = [dict(fields) for fields in items]
    for message, fields in zip(messages, items, strict=True):
        if message.is_deleted or message.message_seq not in rows[message.history]:
            continue
        row = rows[message.history][message.message_seq]
        if row is None:
            _remove_content(fields)
        elif (
            is_replay and row.message_id == message.message_id
        ):  # A restore reuses sequence numbers.
            _bring_up_to_date(fields, row)
    return body if items == before else msgspec.json.encode(event)


async def keep_redacted(redact: Redact, letters: DeadLetters) -> None:
    """Check the dead letters again and again, until cancelled."""
    while True:
        began = monotonic()
        await redact_letters(redact, letters)
        pause_ms = max((monotonic() - began) * 1_000 * _PAUSE_FACTOR, REDACTION_PAUSE_MS_MIN)
        await asyncio.sleep(min(pause_ms, REDACTION_PAUSE_MS_MAX) / 1_000)


async def redact_letters(redact: Redact, letters: DeadLetters) -> None:
    """Remove deleted content from all dead letters. A letter that fails waits for the next call."""
    with suppress(OSError):  # `zmqim status` already names a folder that cannot be read.
        for name in await asyncio.to_thread(letters.names):
            with suppress(Unanswered, ZmqimError, ValueError):
                letter = await asyncio.to_thread(letters.read, name)
                body = await redact(letter.content)
                if body != letter.content:
                    await asyncio.to_thread(_replace, letters, name, letter.content, body)


def _messages_in(body: bytes) -> list[_Message]:
    """Return the messages in the body of an event, or [] for an event without messages."""
    try:
        found = _decode(body)
    except msgspec.DecodeError:
        return []
    return found if isinstance(found, list) else [found]


async def _rows_of(
    port: GatewayPort, history: History, sequences: set[int]
) -> dict[int, MessageRow | None]:
    """Return messages by their sequence number. None stands for a deleted or too old message. Each
    query reads one run of consecutive numbers."""
    rows: dict[int, MessageRow | None] = {}
    left = set(sequences)
    while left:
        first, count = min(left), 1
        while first + count in left:
            count += 1
        page = await _read(port, history, first, count)
        rows |= {one: None for one in left if one < page.first_sequence}
        rows |= {row.sequence: None if is_deleted(row) else row for row in page.messages}
        last = page.messages[-1].sequence if page.more else first + count - 1
        left = {one for one in left if one > last}
    return rows


def _bring_up_to_date(fields: dict[str, Any], row: MessageRow) -> None:
    """Apply a later edit or the expiry of a message to its copy in an event."""
    present = message_of(row)
    if has_expired(row, wall_ms()):
        _remove_content(fields)
    elif present.payload != fields["payload"]:
        fields.update(
            payload=present.payload, version=present.version, updated_at_ms=present.updated_at_ms
        )


def _remove_content(fields: dict[str, Any]) -> None:
    """Make the JSON of a message look deleted: no payload, topic, stream flag, reactions or pin."""
    fields.update(_WITHOUT_CONTENT, setting=fields["setting"] & ~STREAM_SETTING)
    fields.pop("reactions", None)
    fields.pop("is_pinned", None)


async def _read(port: GatewayPort, history: History, first: int, count: int) -> MessagesPage:
    """Read `count` messages from the sequence number `first` upwards (`pull_mode=1`). Raise
    `Unanswered` if the read fails."""
    name = history.channel_type, history.channel_id
    query = MessagesQuery(
        *name,
        start=first,
        end=first + count,
        limit=count,
        pull_mode=1,
        command=history.has_commands,
    )
    client = PartitionClient(port, port.context.topology.partitions)
    page = await client.try_read(query)
    if page is None:
        # Both faults get the same response, but this query needs no segment.
        raise Unanswered if await client.try_read(WorkQuery(*name)) is None else Unreadable
    return page


def _replace(letters: DeadLetters, name: str, old: bytes, new: bytes) -> None:
    """Give a letter a new body, unless a replay posts the letter or has changed it."""
    lock = letters.lock(name)
    if lock is None:
        return
    try:
        letter = letters.read(name)
        if letter.content == old:
            rest = letter_of(letter.webhook, letter.event, letter.why, letter.at, new)
            letters.replace(name, rest)
    finally:
        lock.release()
