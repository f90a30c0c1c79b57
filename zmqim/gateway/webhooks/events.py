"""The JSON bodies of events for an application. Those of WuKongIM have its field names."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated, Final

import msgspec
from msgspec import Meta

from zmqim.chat.features.announcements.model import Announce
from zmqim.chat.features.followers.model import Removal
from zmqim.chat.operations import decode_send
from zmqim.chat.results import MessageRow
from zmqim.chat.schema.catalog import EVENTS
from zmqim.chat.schema.event_kinds import EventKind
from zmqim.gateway.jobs.reminders.event import UNREAD_KIND
from zmqim.gateway.plugin import SessionChanged
from zmqim.gateway.stored_message import StoredMessage, channel_shown, stored_message
from zmqim.ids import seconds_of
from zmqim.topology import webhook_settings as names

_encode = msgspec.json.Encoder().encode


class OfflineMessage(StoredMessage, kw_only=True):
    """The body of msg.offline: a message, and recipients who have no master device online."""

    to_uids: Annotated[list[str], Meta(description="The recipients who are offline.")]


class WebhookGap(msgspec.Struct):
    """The body of webhook.gap: the webhook skipped the entries `from` to `upto` of a partition's
    log."""

    webhook: Annotated[str, Meta(description="The webhook's name in the topology.")]
    partition: Annotated[int, Meta(description="The partition's number.")]
    first: Annotated[int, Meta(description="Start of the gap in the partition's log.")] = (
        msgspec.field(name="from")
    )
    upto: Annotated[int, Meta(description="End of the gap in the partition's log.")]


class StaleStatuses(msgspec.Struct):
    """The body of user.onlinestatus.stale."""

    webhook: Annotated[str, Meta(description="The webhook's name in the topology.")]


class RemovedMessages(msgspec.Struct):
    """A clear up to `message_seq`, or the erasure of the messages of `from_uid`."""

    kind: Annotated[str, Meta(description="Only for a removal: clear or erase.")]
    channel_id: str
    channel_type: int
    message_seq: int
    from_uid: str
    timestamp: int


STORED_KIND: Final = EventKind(names.MESSAGE_STORED, list[StoredMessage], "Messages were stored.")
"""The event reports each stored message, in arrays of up to {FOLLOWED_MESSAGES_MAX}. In a direct
chat, `channel_id` is the receiver's uid. The messages of your own backend are reported too, so a
bot must not answer its own messages.

```json
[{"header": {"no_persist": 0, "red_dot": 1, "sync_once": 0}, "setting": 0,
  "message_id": 251870183424, "message_idstr": "251870183424", "client_msg_no": "5f3a",
  "message_seq": 7, "from_uid": "ada", "channel_id": "bob", "channel_type": 1, "topic": "",
  "expire": 0, "timestamp": 1764209000, "payload": "eyJ0eXBlIjoxfQ=="}]
```
"""
REMOVED_KIND: Final = EventKind(
    names.MESSAGE_UPDATED,
    list[RemovedMessages],
    "Messages have changed, or many messages were deleted.",
)
"""The event reports a message after an edit, a recall, a reaction, a pin or `/message/delete`, in
the form of `msg.notify`. Each message has its present state, so quick changes can come as one. Keep
the state with the highest `change_seq`.

If many messages are deleted at once, the array has *removals* in place of messages. A removal has
only `kind`, `channel_id`, `channel_type`, `message_seq`, `from_uid` and `timestamp`. The id of a
direct chat has both uids there, such as `ada@bob`.

- `clear` follows `/channel/clear`, the erasure of a group's last reader, or the reuse of a
  disbanded group's id. Delete the channel's messages up to `message_seq` from your copy. The event
  replaces the waiting changes of these messages. When a community's id is reused, its topics get no
  `clear` of their own.
- `erase` with an empty `channel_id` follows the erasure of a user. Delete the messages of
  `from_uid` up to `timestamp`, and the user's reactions, in all channels.
- `erase` with a channel follows `/group/remove` with `recall`. Delete the same, but only in this
  channel.

Removals need the `defaults` of 0.7 or later. No event reports expiry or retention, so apply these
times to your copy yourself.

```json
[{"kind": "clear", "channel_id": "team", "channel_type": 2, "message_seq": 40, "from_uid": "",
  "timestamp": 1764209000}]
```
"""
OFFLINE_KIND: Final = EventKind(
    names.MESSAGE_OFFLINE, OfflineMessage, "Recipients of a message are offline."
)
"""A recipient is offline if no *master* device of the user is online when the gateway posts the
event. A master had `device_level` 1 at its login. So an open browser tab does not silence the
phone.

An event has one message and up to {WEBHOOK_OFFLINE_UIDS_MAX} uids. Here the `from_uid` of the
system account is `____system`. `to_uids` leaves out:

- the sender;
- users who have muted the conversation, even for a command or a message with `no_persist`;
- users whose `notify` is `mentions`, unless the message mentions them or everybody;
- users who have blocked the sender, and users from whom the message is hidden;
- for a reply, users who do not follow the thread, or whom only blocked people have added to it;
- in a live room, all viewers. A viewer's message names only the hosts whom it mentions.

Mutes count from the `defaults` of 0.7 on. Blocks, deletions and expiry count from those of 0.8 on.

Further rules:

- There is no event for agent channels, for channels with more than {WEBHOOK_OFFLINE_MEMBERS_MAX}
  members, or for a message that is deleted or has expired before its turn.
- A message with `no_persist`, such as a ringing call, has the `message_seq` 0.
- The webhook's key `skip_typing` leaves out typing indicators. These are messages with `no_persist`
  whose JSON payload has `"cmd": "typing"`.
- While a user's partition does not respond, the webhook waits up to {BLOCKS_WAIT_SECONDS_MAX} for
  the user's blocks. Then it goes on, and names the user in a late event when the partition is back.
  The event of a message with `no_persist` leaves the user out.

```json
{"header": {"no_persist": 0, "red_dot": 1, "sync_once": 0}, "setting": 0,
 "message_id": 251870183424, "message_idstr": "251870183424", "client_msg_no": "5f3a",
 "message_seq": 7, "from_uid": "ada", "channel_id": "bob", "channel_type": 1, "topic": "",
 "expire": 0, "timestamp": 1764209000, "payload": "eyJ0eXBlIjoxfQ==", "to_uids": ["bob"]}
```
"""
STATUSES_KIND: Final = EventKind(
    names.USER_ONLINE,
    list[str],
    "Sessions have begun or ended. Each entry is UID-DEVICEFLAG-ONLINE-SESSION-OFDEVICE-OFUSER.",
)
"""A uid may contain `-`, so split an entry from the right.

| part | meaning |
|---|---|
| UID, DEVICEFLAG | the user, and the device flag of the session |
| ONLINE | 1 connected, 0 disconnected |
| SESSION | the session's number, unique only within one run of one gateway |
| OFDEVICE | the user's sessions with this device flag, on all gateways |
| OFUSER | all sessions of the user; 0 means offline |

To keep a table of online users, store OFUSER of each user's last entry, in the order of arrival. Do
not use ONLINE or SESSION for this: when a login replaces a session, the end of the old session can
arrive last.

- Each gateway posts the entries of its own sessions. A retry counts the sessions on other gateways
  again, so its counts can differ from the first try.
- A gateway that restarts after a crash reports the end of its former sessions. It can repeat an end
  that it has already reported. After a power cut, it can miss the last half minute's logins.
- Entries can get lost, for example if a host never returns or the application is down. So also
  subscribe to [`user.onlinestatus.stale`](webhooks.md#useronlinestatusstale), which says when to
  correct your table.
- In a network partition, the users of an unreachable gateway count as offline, and no entry
  corrects this later. A gateway that reaches no leader posts its own entries when it is back.
- A gateway that stops waits up to {FINISH_MS_MAX} to report the end of its sessions.

```json
["ada-0-1-17-1-1", "bob-1-0-12-0-0"]
```
"""
STALE_KIND: Final = EventKind(
    names.STATUSES_STALE, StaleStatuses, "Your table of online users may be out of date."
)
"""Respond first. Then ask `/user/onlinestatus` about the users who are online in your table, and
mark the missing ones as offline. Retry if that request fails. If an entry of `user.onlinestatus`
arrives in the meantime, keep the entry. To find lost logins too, ask about your other users.

The event comes after each of these causes, usually within half a minute:

- A gateway process has died, stopped, started, or become unreachable or reachable. One live gateway
  with this webhook posts the event, so give the webhook to all gateways.
- The cluster has started, for example from a backup after the loss of its server.
- A gateway process has dropped entries, for example while your application was down. Each such
  process posts the event.

A process posts at most one event in {STALE_ROUND_SECONDS}. One cause can give several events, and
your table may have been right.

```json
{"webhook": "im"}
```
"""
GAP_KIND: Final = EventKind(names.GAP, WebhookGap, "The webhook has missed messages.")
"""The webhook will never report the messages in these entries of a partition's log. The history of
their channels still has them. Each webhook gets this event, whatever its `events` list.

- While the application is down, messages wait in the logs. When the logs of a storage node exceed
  {FOLLOWED_LOG_BYTES_MAX}, the node removes old entries, which causes a gap.
- A storage node that got a partition as a snapshot has no earlier log entries. If that node becomes
  the leader, the waiting messages become a gap too. A node gets a snapshot after a move, a lost
  disk, a long absence, or any absence during `zmqim segment seal`. So change a cluster only while
  the application accepts its events.
- An entry becomes a gap if it needs a corrupt segment that no storage node can repair.
- Nobody knows what lost entries contained, so a gap can be without any message.

```json
{"webhook": "im", "partition": 3, "from": 1200, "upto": 48000}
```
"""
_OWN_KINDS: Final = (STORED_KIND, REMOVED_KIND, OFFLINE_KIND, STATUSES_KIND, STALE_KIND, GAP_KIND)
_KINDS: Final = EVENTS | {one.name: one for one in (*_OWN_KINDS, UNREAD_KIND)}
WEBHOOK_KINDS: Final = [_KINDS[name] for name in (*names.ALL_EVENTS, names.GAP)]
"""All events that a topology can name. A name without a declaration fails the import."""


def message_of(row: MessageRow) -> StoredMessage:
    """Return the message as its sender sees it."""
    return stored_message(row, decode_send(row.operation).from_uid)


def stored_body(rows: Sequence[MessageRow]) -> bytes:
    """Return the body of msg.notify or msg.updated."""
    return STORED_KIND.encode([message_of(row) for row in rows])


def removals_body(removals: Sequence[Removal]) -> bytes:
    """Return the body of a msg.updated that reports clears and erasures."""
    return REMOVED_KIND.encode(
        [
            RemovedMessages(
                "erase" if one.from_uid else "clear",
                one.channel_id,
                one.channel_type,
                one.upto,
                one.from_uid,
                seconds_of(one.hlc),
            )
            for one in removals
        ]
    )


def offline_body(row: MessageRow, uids: Sequence[str]) -> bytes:
    """Return the body of msg.offline. For a message of the system account, `from_uid` is
    `____system` here, as in WuKongIM."""
    message = message_of(row)
    values = {name: getattr(message, name) for name in message.__struct_fields__}
    values["from_uid"] = decode_send(row.operation).from_uid
    return OFFLINE_KIND.encode(OfflineMessage(**values, to_uids=list(uids)))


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
    return GAP_KIND.encode(WebhookGap(webhook, partition, first, upto))


def status_of(change: SessionChanged) -> str:
    """Return the text for one change in user.onlinestatus: the uid and five numbers, joined by
    ``-``. The numbers are the device flag, 1 for online, the session's id, and the counts of the
    user's sessions with this device flag and in total."""
    return (
        f"{change.uid}-{change.device_flag}-{int(change.online)}-{change.session}"
        f"-{change.of_device}-{change.of_uid}"
    )


def statuses_body(statuses: Sequence[str]) -> bytes:
    """Return the body of user.onlinestatus."""
    return STATUSES_KIND.encode(list(statuses))
