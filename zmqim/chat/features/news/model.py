"""Queries and the one operation of the notifier, the gateway process that sends push notifications
(ADR 0049)."""

from __future__ import annotations

from typing import Final

import msgspec
from msgspec.structs import replace

from zmqim.chat.codes import ChannelType, MessageFlag
from zmqim.chat.encoding import Done, Operation, Query, Result, Value
from zmqim.chat.features.devices.model import DEVICE_USERS_MAX, DeviceRow
from zmqim.chat.features.messages.model import MessageRow, SendMessage
from zmqim.chat.features.threads.model import root_in
from zmqim.chat.schema.checks import check_channel_type, check_channels, check_count
from zmqim.chat.schema.feature import (
    Content,
    Feature,
    OperationKind,
    OperationSender,
    QueryKind,
    RequestRoute,
)
from zmqim.chat.schema.row_kinds import CHAN_BYTES, Backup, KeyPart, Omitted, OnDelete, RowKind
from zmqim.errors import WireError
from zmqim.limits import HEADS_PER_QUERY_MAX

NOTIFIER: Final = "zmqim-notifications"
"""The notifier's name as a log consumer."""
AWAITED_STREAMS_MAX = 1_000
"""Maximum number of streams per partition whose end the notifier waits for. When reached: the
oldest stream notifies with its text so far."""
FEED_STREAMS_MAX: Final = 256
"""Maximum number of streams per list in a request of the notifier. When reached: it sends another
request."""
NOTIFICATION_CHARACTERS_MAX: Final = 1_000
"""Maximum length of a notification's text. When reached: the text is cut. Topic: notifications."""

AWAITED_STREAM: Final = RowKind(
    b"nw",
    (KeyPart.REST,),
    Backup.LEFT_OUT,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.KEPT,
    export=Omitted.DELIVERY,
)
"""By its *place*, the channel hash (chan16) and the sequence number in 8 bytes: a stream whose end
must still notify."""
_PLACE_BYTES: Final = CHAN_BYTES + 8
_RED_DOT: Final = int(MessageFlag.RED_DOT)
_SYNC_ONCE: Final = int(MessageFlag.SYNC_ONCE)
_TEMPORARY: Final = int(ChannelType.TEMPORARY)


def may_notify(send: SendMessage, counts_all: bool) -> bool:
    """Return False if this message cannot be unread for anybody, so that the notifier need not ask.

    Commands and messages of temporary channels are never unread. Other messages need the red dot,
    the flag that makes a message count as unread, or must be replies in a thread. With
    `counts_all`, each message counts.
    """
    if send.flags & _SYNC_ONCE or send.channel_type == _TEMPORARY:
        return False
    return counts_all or send.flags & _RED_DOT > 0 or root_in(send.setting) > 0


class AwaitStreams(Operation[Done], tag=118, frozen=True):
    """Write the rows AWAITED_STREAM of the places `begun`, and delete those of `ended`."""

    begun: list[bytes]
    ended: list[bytes]


class NotificationFeedQuery(Query["NotificationFeedPage"], tag=120, frozen=True):
    """Read the log as a `FollowQuery` of NOTIFIER does, but no payloads."""

    after: int
    counts_all: bool = False
    """As in `HeadsQuery`."""
    hides_blocked: bool = False
    """True if a block changes unread counts."""
    streams: list[bytes] | None = None
    """The places of streams whose state the page should have. With None the notifier waits for no
    stream, so each stream notifies at its beginning."""


class StreamEnd(Value, frozen=True):
    """A device has seen the end of a stream if it got the event with the number `event`."""

    message_id: int
    event: int
    is_seen: bool = False
    """The notifier sets this if another device of the user got the event."""
    log_index: int = 0
    """The entry of the event, for `ConversationRow.ends_upto`. 0 if the stream has no end, and
    before log version 8."""


class Run(Value, frozen=True):
    """New messages of a channel: the sequence numbers and the times of the first and the last
    one."""

    first: int
    last: int
    first_ms: int
    last_ms: int
    sender: str = ""
    """The sender of the last message, for whom all these messages count as read."""
    is_of_one_client: bool = False
    """True if `sender` wrote all these messages, and is neither a backend nor a system uid."""
    has_replies: bool = False
    end: StreamEnd | None = None
    """Only if the last message notifies because its stream has ended, at `last_ms`."""
    is_acknowledged: bool = False
    """The notifier sets this if a device has all these messages."""
    is_of_edit: bool = False
    """True if an edit has made an earlier message mention the user."""
    is_only_mention: bool = False
    """True if a user who wants all notifications was notified of this message before."""


def joined(one: Run, other: Run) -> Run:
    """Merge two runs (ranges of new messages in one channel) into one run that covers both."""
    # The end of a stream comes after its message, and has the same sequence number.
    later = one if (one.last, bool(one.end)) > (other.last, bool(other.end)) else other
    return replace(
        later,
        first=min(one.first, other.first),
        first_ms=min(one.first_ms, other.first_ms),
        is_of_one_client=(
            one.is_of_one_client and other.is_of_one_client and one.sender == other.sender
        ),
        has_replies=one.has_replies or other.has_replies,
        is_acknowledged=one.is_acknowledged and other.is_acknowledged,
        is_of_edit=one.is_of_edit or other.is_of_edit,
        is_only_mention=one.is_only_mention and other.is_only_mention,
    )


class StreamProgress(Value, frozen=True):
    """The present state of a stream. `last_ms` is the time of its last event, or of its message."""

    place: bytes
    channel: tuple[int, str]
    run: Run | None
    """The notification for its end, or None if the message is gone."""
    has_ended: bool
    last_ms: int
    is_new: bool = False
    """True if the page has the entry of its message, or of a further end."""
    is_resting: bool = False
    """True if the stream has no lane `main` and no open lane, but is not finished."""


class MentionEdit(Value, frozen=True):
    """An edit has added or removed the mention of a member, or with None that of everybody."""

    channel: tuple[int, str]
    uid: str | None
    run: Run | None
    """The message, if it mentions these people for the first time."""


class Changed(Value, frozen=True):
    """The unread counts that some log entries may have changed."""

    channels: list[tuple[int, str]] = msgspec.field(default_factory=list)
    """The counts of all members."""
    rows: list[tuple[str, int, str]] = msgspec.field(default_factory=list)
    """The count of one user in one channel."""
    users: list[str] = msgspec.field(default_factory=list)
    """All counts of a user."""
    has_losses: bool = False
    """True if any count may have fallen, as after an erasure."""
    thinned: list[tuple[int, str]] = msgspec.field(default_factory=list)
    """Live channels that may have lost members whom the log does not list."""


class NotificationFeedPage(Result, tag=120, frozen=True):
    """The effects of some log entries on unread counts. The first fields are as in
    `FollowedPage`."""

    position: int
    upto: int = 0
    more: bool = False
    has_gap: bool = False
    should_move: bool = False
    """True if the notifier should store its position, or register as a consumer."""
    last_ms: int = 0
    """Time of the last entry, or 0."""
    runs: list[tuple[int, str, Run]] = msgspec.field(default_factory=list)
    channels: list[tuple[int, str]] = msgspec.field(default_factory=list)
    """Channels that may have lost unread messages."""
    uids: list[str] = msgspec.field(default_factory=list)
    """Users whose count may have changed without a new unread message."""
    conversations: list[tuple[str, int, str]] = msgspec.field(default_factory=list)
    """The conversations that some of these users have read, with the uid first."""
    changed: Changed | None = None
    """None if the notifier is no consumer of this partition."""
    streams: list[StreamProgress] = msgspec.field(default_factory=list)
    """The streams that may have begun or ended, and those that the query names."""
    awaited: list[StreamProgress] = msgspec.field(default_factory=list)
    """The streams with a row AWAITED_STREAM, if the page begins at the stored position."""
    edits: list[MentionEdit] = msgspec.field(default_factory=list)
    deleted_ms: int = 0
    """Time of the first entry that names one of `channels`, or 0."""


class ReceiversQuery(Query["Receivers"], tag=119, frozen=True):
    """Read users of one partition for their notifications."""

    uids: list[str]
    with_blocked: bool = False
    only: dict[str, list[tuple[int, str]]] = msgspec.field(default_factory=dict)
    """By uid: the only conversations whose rows and settings the notifier needs."""


class Receiver(Value, frozen=True):
    """A user with devices and conversations."""

    devices: list[DeviceRow]
    is_banned: bool
    quiet: list[tuple[int, str, str]]
    """The channels whose `notify` is not "all", with this setting."""
    conversations: bytes
    """An encoded list of the first `ConversationRow`s. `next` is as in `ConversationsPage`."""
    next: bytes
    blocked: bytes = b""
    """As in `HeadsQuery`, if the query is `with_blocked`."""
    is_partial: bool = False
    """True if `quiet` and `conversations` have only the conversations in the query's `only`."""


class Receivers(Result, tag=119, frozen=True):
    """The first users of the query, as many as fit."""

    rows: list[Receiver]


class Earlier(Value, frozen=True):
    """An earlier notifier may have notified a device of the messages from `first_ms` to `last_ms`.
    Only deletions from `deleted_ms` on are new to the device."""

    first_ms: int
    last_ms: int
    deleted_ms: int


class UnreadWanted(Value, frozen=True):
    """A conversation, with the positions of its row.

    If `last` is not 0, the answer has the newest message from `first` to `last` that notifies.
    """

    uid: str
    channel_type: int
    channel_id: str
    floor: int
    deleted: int
    marked_count: int
    needs_mention: bool
    first: int = 0
    last: int = 0
    blocked: bytes = b""
    """As in `HeadsQuery`. A query needs it only in the first conversation of each user."""
    shown: int = 0
    """If not 0: the message that a device shows. A number above the last sequence number stands for
    the last message."""
    shows_threads: bool = False
    """As in `DeviceRow`. If False, no reply counts, and the channel's read mark covers replies."""
    joined: int = 0
    """As in `ConversationRow`."""
    only_replies: bool = False
    """True if no other message notifies."""
    answer: int = 0
    """If not 0: a streamed message that notifies even if it is not unread."""
    earlier: Earlier | None = None
    """Only if the notifier does not know what the device shows."""


class UnreadQuery(Query["UnreadPage"], tag=118, frozen=True):
    """Count conversations of any users in channels of one partition."""

    wanted: list[UnreadWanted]
    counts_all: bool
    only_openable: bool = False
    """True if a message counts only if the user can open it."""


class Unread(Value, frozen=True):
    """The share of a conversation in the badge. `title` is the name of a group."""

    count: int
    is_member: bool = True
    message: MessageRow | None = None
    title: str = ""
    seen: int = 0
    """For a query with `shown`: no message up to this one is unread."""
    recalled: int = 0
    """The sequence number of the message `shown`, if it was recalled or deleted."""
    answer: str = ""
    """The beginning of the text in the stream of `message`."""
    is_read: bool = False
    """True if `message` notifies only as `UnreadWanted.answer`."""
    threads: int = 0
    """The number that an app with threads adds to the unread messages."""
    threads_in_count: int = 0
    """The part of `count` that stands for threads."""
    until_ms: int = 0
    """The time at which a count falls because a message expires, or 0."""
    told: tuple[int, int] | None = None
    """For a query with `earlier`: the sequence number and the id of a deleted message that the
    device probably shows."""


class UnreadPage(Result, tag=118, frozen=True):
    """The first conversations of the query, as many as fit."""

    rows: list[Unread]


def _check_places(places: list[bytes]) -> None:
    """Raise `WireError` if there are too many places, or one has a wrong size. A place names a
    stream by its channel's hash and its sequence number."""
    check_count(places, FEED_STREAMS_MAX, "streams in one list")
    if any(len(place) != _PLACE_BYTES for place in places):
        raise WireError(f"the place of a stream has {_PLACE_BYTES} bytes")


def _check_awaited(operation: AwaitStreams) -> None:
    _check_places(operation.begun)
    _check_places(operation.ended)


def _check_feed_query(query: NotificationFeedQuery) -> None:
    _check_places(query.streams or [])


def _check_receivers(query: ReceiversQuery) -> None:
    check_count(query.uids, DEVICE_USERS_MAX, "uids in one query")
    for names in query.only.values():
        check_channels(names, HEADS_PER_QUERY_MAX, "conversations of one user")


def _check_unread(query: UnreadQuery) -> None:
    check_count(query.wanted, DEVICE_USERS_MAX, "conversations in one query")
    for one in query.wanted:
        check_channel_type(one.channel_type)


FEATURE: Final = Feature(
    rows=[AWAITED_STREAM],
    operations=[
        OperationKind(
            AwaitStreams,
            OperationSender.GATEWAY,
            RequestRoute.ANY,
            Content.NONE,
            _check_awaited,
            log_version=7,
        )
    ],
    queries=[
        QueryKind(NotificationFeedQuery, RequestRoute.ANY, _check_feed_query, reads_log=True),
        QueryKind(ReceiversQuery, RequestRoute.USERS, _check_receivers),
        QueryKind(UnreadQuery, RequestRoute.CHANNELS, _check_unread),
    ],
    results=[NotificationFeedPage, Receivers, UnreadPage],
)
