"""Rows, operations and queries of conversations."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.codes import ChannelType
from zmqim.chat.encoding import Directed, Done, Operation, Query, Result, Value
from zmqim.chat.features.messages.model import MessageRow, StreamView
from zmqim.chat.features.profiles.model import Profile
from zmqim.chat.features.threads.model import ThreadBadges
from zmqim.chat.roles import MEMBER
from zmqim.chat.schema.checks import check_channel_type, check_count, check_type_of, no_check
from zmqim.chat.schema.feature import (
    Content,
    Feature,
    OperationKind,
    OperationSender,
    QueryKind,
    RequestRoute,
)
from zmqim.chat.schema.row_kinds import Backup, KeyPart, Lines, Omitted, OnDelete, RowKind
from zmqim.limits import HEADS_PER_QUERY_MAX, MEMBERS_PER_ENTRY_MAX

CONVERSATION: Final = RowKind(
    b"N",
    (KeyPart.USER, KeyPart.CHANNEL),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.DELETED,
    export=Lines("read", "conversation", "no_conversation"),
)
LIST_TYPE: Final = int(ChannelType.TEMPORARY)
PARKED: Final = RowKind(
    b"kp",
    (KeyPart.USER, KeyPart.CHANNEL),
    Backup.CONVERTED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.DELETED,
    export=Lines("read", "conversation"),
)
"""A parked `ConversationRow`: that of an idle temporary channel, which a sync skips."""
FORGOT_AT: Final = RowKind(
    b"hf",
    (KeyPart.USER,),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.DELETED,
    export=Omitted.GONE,
)
"""The HLC timestamp of the user's last removal of a conversation whose row is deleted, in 8
bytes."""


class ConversationRow(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """Row `N`: a person in a channel (`zmqim.chat.features.conversations.rows`).

    - `joined`: last sequence number of the channel when the person joined.
    - `read` and `deleted`: sequence numbers up to which the person read and deleted the channel.
    - `marked_count`: number of messages that the person marked as unread when `read` was
      `marked_at`.
    - `version`: log index, in the channel's partition, of the entry by which the person last joined
      or left.
    - `hlc`: HLC timestamp of the last change of this row, except changes about commands.
    """

    channel_type: int
    channel_id: str
    present: bool = False
    version: int = 0
    joined: int = 0
    read: int = 0
    deleted: int = 0
    marked_count: int = 0
    marked_at: int = 0
    hlc: int = 0
    joined_commands: int = 0
    read_commands: int = 0
    bound: bool = False
    """True if the person gets the channel's commands without being a member."""
    taken: list[tuple[int, int]] = msgspec.field(default_factory=list)
    """Ranges (first, last) of received commands above `read_commands`, ascending."""
    ends_upto: int = 0
    """A log index in the channel's partition. A stream with a later end may have been unfinished
    when the person read it. Clocks cannot tell that, because the read mark and the end get their
    times on different hosts."""
    bound_generation: int = 0
    """The generation of the channel's id in which the person became `bound`."""
    listed_generation: int = 0
    """The generation of the channel's id in which the person last activated the conversation."""
    marks_generation: int = 0
    """The generation of the channel's id to which `marked_count` and the person's settings
    belong."""


decode_conversation: Final = msgspec.msgpack.Decoder(ConversationRow).decode


GROUP_ENDED: Final = -1


class DeriveConversations(Operation[Done], tag=40, frozen=True):
    """Record that `uids` joined or left the channel. All of these uids live in one partition.

    The channel's partition sends this operation. `version` is the log index there. An older or
    equal `version` changes nothing. `sequence` and `commands` are the last sequence numbers at the
    time of the change. With the `sequence` GROUP_ENDED, the users also forget the conversation.
    """

    channel_type: int
    channel_id: str
    uids: list[str]
    present: bool
    version: int
    sequence: int
    commands: int = 0
    life: int = 0
    """The present generation of the channel's id."""


class MoveCursor(Operation[Done], tag=41, frozen=True):
    """Move the positions up to which `uid` has read and deleted a
    channel. Positions never move back.

    `marked_count` marks that many messages as unread until the person reads further. -1
    leaves the mark as it is. `listed` adds the channel to the person's conversations,
    even if the person is not a member.
    """

    uid: str
    channel_type: int
    channel_id: str
    read: int = 0
    deleted: int = 0
    marked_count: int = -1
    listed: bool = False
    request_id: bytes = b""
    ends_upto: int = 0
    """From log version 8 on: as in `ConversationRow`."""
    life: int = 0
    """With `listed` or a `marked_count` above 0: the present generation of the channel's id."""


class ConversationsQuery(Query["ConversationsPage"], tag=20, frozen=True):
    """Read a page of the conversations of `uid`.

    `after` is `next` of the page before, or empty.
    """

    uid: str
    after: bytes = b""
    limit: int = 1_000
    skips_parked: bool = False
    """True if the reader needs no parked lists (`zmqim.chat.features.parking.model`)."""
    with_forgot_at: bool = False


class HeadWanted(Value, frozen=True):
    """One channel of a `HeadsQuery`.

    - `floor`: the answer counts the unread messages after this sequence number.
    - `above` and `messages`: the answer has the newest messages above the sequence number `above`,
      at most `messages` of them.
    - `leaving`: if it is not -1, the answer says up to which sequence number the person must read
      so that `leaving` messages stay unread.
    - `streams`: as in `MessagesQuery`.
    - `since`: if it is not 0, the answer can be an empty `HeadView` for a channel without a change
      from this HLC timestamp on.
    - `joined`: as in `ConversationRow`. No reply up to this sequence number is unread.
    - `life`: if it is not -1, only a member sees the channel in a later generation of its id.
    """

    channel_type: int
    channel_id: str
    floor: int
    above: int = 0
    messages: int = 0
    leaving: int = -1
    streams: int = 0
    since: int = 0
    joined: int = 0
    life: int = -1


class HeadsQuery(Query["HeadsPage"], tag=21, frozen=True):
    """Read the latest state of several channels as `uid` sees them."""

    uid: str
    channels: list[HeadWanted]
    counts_all: bool = False
    """True if messages without a red dot count as unread too."""
    past_removal: bool = False
    """As in `MessagesQuery`."""
    with_cards: bool = False
    bytes_each: int = 0
    """If it is not 0, a channel whose messages are larger gets a view without them."""
    blocked: bytes = b""
    """The blocked senders, whose messages the views leave out (`zmqim.chat.reading.blocked`)."""
    only_openable: bool = False
    """True if deleted, cleared and expired messages are not unread, and if the messages of blocked
    people neither move a conversation up nor list a deleted one again."""

    def packed(self, partition: int | None = None) -> Directed[PackedHeads]:
        """Return this query for a reader who wants the heads still encoded."""
        return Directed(self, partition, PackedHeads)


class ActivityQuery(Query["ActiveChannels"], tag=27, frozen=True):
    """Read the channels that may have changed from the HLC timestamp `since` on."""

    since: int
    limit: int


class ActiveChannels(Result, tag=27, frozen=True):
    """Types and ids, or None if the channels are more than the limit or no longer known.
    `promise` is as in `HeadsPage`."""

    channels: list[tuple[int, str]] | None
    promise: int


class ConversationsPage(Result, tag=20, frozen=True):
    """A page of a person's conversations. `next` is the place where the next page
    starts, or empty at the end.

    No later change of a conversation in this partition gets an `hlc` below `promise`.
    """

    rows: list[ConversationRow]
    next: bytes
    promise: int
    epoch: int = 0
    can_park: bool = False
    has_queue: bool = False
    """True if commands wait in parked lists. Only a query that `skips_parked` sets both flags."""
    forgot_at: int = 0
    """The HLC timestamp in `FORGOT_AT`, for a query that `skips_parked` and asks for it, or 0."""


class PackedConversations(Result, tag=20, frozen=True):
    """A `ConversationsPage` with the rows as they are stored."""

    rows: list[msgspec.Raw]
    next: bytes
    promise: int
    epoch: int = 0
    can_park: bool = False
    has_queue: bool = False
    forgot_at: int = 0


class Summary(Value, frozen=True):
    """The facts about a channel that a member's list shows beside its messages."""

    mention: int
    """Sequence number of the last unread message that mentions the member, or 0."""
    is_disbanded: bool
    version: int
    profile: Profile | None = None
    role: str = MEMBER
    """Empty if the user is no member."""
    member_count: int = 0
    threads: ThreadBadges | None = None
    falls_at_ms: int = 0
    """The first time at which an expiry may lower the unread count or end the mention, or 0."""
    first_kept: int = 1
    """Retention has removed the messages before this sequence number."""
    generation: int = 0
    """The number of former groups with the channel's id. In a person channel: the last sequence
    number before the other user's erasure."""


class HeadView(Value, frozen=True):
    """The latest state of a channel as a person sees it.

    `last_hlc` is the HLC timestamp of the channel's newest message. `sent` is the sequence number
    of the person's own last message that is no reply. `read_to` is the answer to
    `HeadWanted.leaving`.
    """

    last_sequence: int
    last_hlc: int
    unread: int
    sent: int
    messages: list[MessageRow]
    read_to: int = 0
    streams: list[StreamView] = msgspec.field(default_factory=list)
    """Streams of these messages, if the query asked for them."""
    streams_hlc: int = 0
    """HLC timestamp of the last event of these messages or of the newest message, if the query
    asked for streams."""
    change: int = 0
    """The channel's change counter."""
    change_hlc: int = 0
    """HLC timestamp of the last change, or of a later join that the person's row cannot know."""
    is_last_updated: bool = False
    """True if the newest message was edited or recalled."""
    is_removed: bool = False
    """True if the view is empty because the person was removed, or all messages of the channel are
    erased."""
    card: Summary | None = None
    """Only if the query is `with_cards`."""
    omits_messages: bool = False
    """True if the messages were larger than `HeadsQuery.bytes_each`, or are all hidden."""


EMPTY_HEAD: Final[HeadView] = HeadView(0, 0, 0, 0, [])
decode_head: Final = msgspec.msgpack.Decoder(HeadView).decode


class HeadsPage(Result, tag=21, frozen=True):
    """The answer for the first channels of a `HeadsQuery`, as many as fit.

    No later message in this partition gets an `hlc` below `promise`.
    """

    heads: list[HeadView]
    promise: int


class PackedHeads(Result, tag=21, frozen=True):
    """A `HeadsPage` whose heads are still encoded, so that a reader can skip known ones."""

    heads: list[msgspec.Raw]
    promise: int


def _check_report(operation: DeriveConversations) -> None:
    check_count(operation.uids, MEMBERS_PER_ENTRY_MAX, "uids in one operation")
    check_channel_type(operation.channel_type)


def _check_heads(query: HeadsQuery) -> None:
    check_count(query.channels, HEADS_PER_QUERY_MAX, "channels in one query")


class BindCommands(Operation[Done], tag=44, frozen=True):
    """Subscribe `uid` to the commands of a channel above `sequence`, or end this subscription.

    Members need no subscription. A subscription lasts only for the generation `life` of the
    channel's id.
    """

    uid: str
    channel_type: int
    channel_id: str
    bound: bool
    sequence: int = 0
    request_id: bytes = b""
    life: int = 0


FEATURE: Final = Feature(
    rows=[CONVERSATION, FORGOT_AT],
    operations=[
        OperationKind(
            DeriveConversations,
            OperationSender.PARTITION,
            RequestRoute.ANY,
            Content.NONE,
            _check_report,
            log_version=0,
        ),
        OperationKind(
            MoveCursor,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.NONE,
            check_type_of,
            log_version=0,
        ),
    ],
    queries=[
        QueryKind(ConversationsQuery, RequestRoute.USER, no_check, reads_clock=True),
        QueryKind(HeadsQuery, RequestRoute.CHANNELS, _check_heads, reads_clock=True),
        QueryKind(ActivityQuery, RequestRoute.ANY, no_check, reads_clock=True),
    ],
    results=[ConversationsPage, HeadsPage, ActiveChannels],
)
