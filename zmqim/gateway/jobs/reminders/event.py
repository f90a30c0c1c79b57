"""The JSON body of user.unread."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Annotated, Final

import msgspec
from msgspec import Meta

from zmqim.chat.codes import ChannelType
from zmqim.chat.features.messages.model import MessageRow, decode_send
from zmqim.chat.schema.event_kinds import EventKind
from zmqim.chat.tenants import Tenants
from zmqim.gateway.jobs.reminders.plans import Found
from zmqim.gateway.notifications.texts import shortened, text_of
from zmqim.gateway.stored_message import StoredMessage, channel_shown, stored_message
from zmqim.topology.webhook_settings import USER_UNREAD

_TYPES_OF_TWO: Final = (ChannelType.PERSON, ChannelType.AGENT)


class UnreadMessage(StoredMessage, kw_only=True):
    """A message of a reminder, with the sender's name and a text for an email."""

    from_name: Annotated[str, Meta(description="The name in the sender's profile, or the uid.")]
    text: Annotated[str, Meta(description="The plain text, as in a notification.")]


class UnreadConversation(msgspec.Struct):
    """A conversation of a reminder."""

    channel_id: Annotated[
        str, Meta(description="The channel's id. In a direct chat, the other user's uid.")
    ]
    channel_type: Annotated[
        int, Meta(description="The channel's type, such as 1 for a direct chat, or 2 for a group.")
    ]
    title: Annotated[str, Meta(description="The name of the group or the person, or the id.")]
    unread: Annotated[int, Meta(description="Number of unread messages and threads.")]
    upto_seq: Annotated[
        int, Meta(description="The sequence number of the last message that this reminder covers.")
    ]
    messages: Annotated[
        list[UnreadMessage], Meta(description="The newest unread messages, oldest first.")
    ]


class UserUnread(msgspec.Struct):
    """The body of user.unread: a user, and what the user has missed."""

    uid: Annotated[str, Meta(description="The user to remind.")]
    reminder_id: Annotated[str, Meta(description="The same in each retry of this reminder.")]
    conversations: Annotated[
        list[UnreadConversation], Meta(description="The conversations, the longest wait first.")
    ]


UNREAD_KIND: Final = EventKind(
    USER_UNREAD, UserUnread, "A user has not read messages in time, and needs a reminder."
)
"""Your application can send this reminder by email. The event needs `[reminders]` in the topology,
and exactly one webhook that lists it.

An event has up to {REMINDED_CONVERSATIONS_MAX} conversations, each with up to
{REMINDED_MESSAGES_MAX} of its newest unread messages. Further conversations follow `after_seconds`
later. Up to {WAITING_CONVERSATIONS_MAX} conversations of a user can wait, and the metric
`zmqim_gateway_reminders_skipped_total` counts further ones. While a rollback to 0.8 is possible,
only 100 can wait. `text` is plain text, so escape it in HTML. An id in `title` or `from_name` lacks
the prefix of the user's tenant.

**Who is reminded.** The unread messages decide, whether or not the user is online. `after_seconds`
counts from the oldest unread message.

- A user gets no reminder of a conversation that the user has read, muted or left, or of a direct
  chat with a blocked person. A banned user gets none at all.
- A reminder leaves out recalled, deleted and expired messages, and those whose sender is banned or
  hidden by a block.
- If `notify` is `mentions`, or the channel has more than `members_max` members, the reminder is of
  the last mention. An edit can add that mention.
- The followers of a thread are reminded of its last reply, unless they have read the channel past
  it.
- After a reminder, an unread conversation causes the next one only with a new message
  {REMIND_AGAIN_MS} later.
- Messages from before `[reminders]`, from an import or from a backup cause no reminder.
- The erasure of a user deletes the user's reminders. If you remove `[reminders]`, the gateways drop
  all waiting reminders.

**Retries.** Respond with 2xx, even if the user has no address or wants no email. After another
status, the gateway retries for about a day, with pauses of up to {REMINDER_RETRY_MS_MAX}. Status
413 or 422 drops the reminder at once. A reminder never becomes a dead letter. Each try reads the
messages again and has the same `reminder_id`, so ignore an id that you have already sent.

```json
{"uid": "bob", "reminder_id": "19b7a3c1f40-3-2a1", "conversations": [
  {"channel_id": "ada", "channel_type": 1, "title": "Ada", "unread": 1, "upto_seq": 7,
   "messages": [
    {"header": {"no_persist": 0, "red_dot": 1, "sync_once": 0}, "setting": 0,
     "message_id": 251870183424, "message_idstr": "251870183424", "client_msg_no": "5f3a",
     "message_seq": 7, "from_uid": "ada", "channel_id": "ada", "channel_type": 1, "topic": "",
     "expire": 0, "timestamp": 1764209000, "payload": "SGk=",
     "from_name": "Ada", "text": "Hi"}]}]}
```
"""


def named_users(uid: str, found: Sequence[Found]) -> list[str]:
    """Return the users whose names a reminder for `uid` shows."""
    uids = {decode_send(row.operation).from_uid for one in found for row, _ in one.missed.messages}
    for span, _ in found:
        if span.channel_type in _TYPES_OF_TWO:
            uids.add(channel_shown(span.channel_type, span.channel_id, uid))
    return sorted(uids)


def unread_body(
    uid: str, reminder_id: str, found: Sequence[Found], names: Mapping[str, str], tenants: Tenants
) -> bytes:
    """Return the body of user.unread. `names` has the names of the `named_users`."""
    conversations: list[UnreadConversation] = []
    for span, missed in found:
        kind = span.channel_type
        shown = channel_shown(kind, span.channel_id, uid)
        title = names.get(shown) if kind in _TYPES_OF_TWO else missed.title
        title = title or tenants.shown_to(uid, shown)
        messages = [_message(uid, row, answer, names, tenants) for row, answer in missed.messages]
        conversations.append(
            UnreadConversation(shown, kind, title, missed.unread, missed.last, messages)
        )
    return UNREAD_KIND.encode(UserUnread(uid, reminder_id, conversations))


def _message(
    uid: str, row: MessageRow, answer: str, names: Mapping[str, str], tenants: Tenants
) -> UnreadMessage:
    """Return a message for the reminder of `uid`, with its sender's name and a plain text. `answer`
    is the text of the message's stream, or ""."""
    message, send = stored_message(row, uid), decode_send(row.operation)
    return UnreadMessage(
        **msgspec.structs.asdict(message),
        from_name=names.get(send.from_uid) or tenants.shown_to(uid, message.from_uid),
        text=shortened(answer) or text_of(send.payload, ""),
    )
