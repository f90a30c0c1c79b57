"""Answers queries from the applied state of a partition."""

from __future__ import annotations

from typing import Final, assert_never

from zmqim import limits
from zmqim.chat.channels import named_in
from zmqim.chat.codes import ChannelType, ListName
from zmqim.chat.machine.channel_changes import list_tag
from zmqim.chat.machine.look_up import messages_by, streams_named
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.rows.keys import MEMBER_TAG
from zmqim.chat.machine.rows.messages import announces_stream
from zmqim.chat.machine.state import ChatState
from zmqim.chat.machine.streams.views import events_of, last_event_hlc, size_of, with_streams
from zmqim.chat.machine.unread import floor_leaving, unread_behind
from zmqim.chat.operations import DELETED_FLAG, decode_send
from zmqim.chat.queries import (
    ChannelQuery,
    CommandsQuery,
    CommandsWanted,
    ConversationsQuery,
    ErasureQuery,
    EventsQuery,
    FollowQuery,
    HeadsQuery,
    HeadWanted,
    ListQuery,
    MembershipQuery,
    MembersQuery,
    MessagesBy,
    MessagesQuery,
    OutboxQuery,
    PendingQuery,
    Probe,
    Query,
    Together,
    UserQuery,
)
from zmqim.chat.results import (
    ChannelRow,
    CommandsOf,
    CommandsPage,
    Done,
    Erasure,
    EventsPage,
    FollowedPage,
    HeadsPage,
    HeadView,
    MembersPage,
    MessageRow,
    MessagesPage,
    PackedConversations,
    PendingCommands,
    Result,
    StreamView,
)
from zmqim.ids import HLC_COUNTER_BITS, expiry_of, is_over
from zmqim.limits import CONVERSATIONS_PAGE_MAX, MEMBERS_PAGE_MAX, PULL_BYTES_MAX, PULL_MESSAGES_MAX

_UPWARDS: Final = 1
_TOPIC: Final = int(ChannelType.COMMUNITY_TOPIC)


def answer(state: ChatState, query: Query, wall_ms: int = 0) -> Result | PackedConversations:
    """Return the answer to `query` from the applied state.

    `wall_ms` is the time in milliseconds since 1970. It tells which streams are silent, also in a
    partition whose last entry is old.

    The storage completes the answers to `OutboxQuery` and `FollowQuery`, and passes each
    part of a `Together` separately.
    """
    hlc = max(state.applied.hlc, wall_ms << HLC_COUNTER_BITS)
    match query:
        case HeadsQuery():
            return _heads(state, query, hlc)
        case Probe() | OutboxQuery():
            return Done(state.applied.index)
        case UserQuery():
            return state.users.row(query.uid, query.device_flag)
        case ErasureQuery():
            uid = query.uid
            return Erasure(state.deletions.is_erasing(uid), state.users.was_erased(uid))
        case ChannelQuery():
            return _channel(state.heads.find(query.channel_type, query.channel_id))
        case MembersQuery():
            return _members(state, query)
        case MembershipQuery():
            change = state.membership(query.uid, query.channel_type, query.channel_id)
            return Done(0 if change is None else change.version)
        case ListQuery():
            return _list(state, query)
        case MessagesQuery():
            return _messages(state, query, hlc)
        case ConversationsQuery():
            return _conversations(state, query)
        case CommandsQuery():
            return _commands(state, query)
        case PendingQuery():
            row = state.commands.pending(query.uid)
            return PendingCommands(row.last_number, row.commands)
        case MessagesBy():
            channel = state.heads.find(query.channel_type, query.channel_id)
            return messages_by(state, channel, query, _visible(state, query, channel), hlc)
        case FollowQuery():
            return _position_of_follower(state, query)
        case EventsQuery():
            return _events(state, query, hlc)
        case Together():
            raise AssertionError("the caller must ask for each part separately")
        case _:
            assert_never(query)


def _channel(channel: Channel) -> ChannelRow:
    head = channel.head
    return ChannelRow(
        channel.exists,
        head.large,
        head.ban,
        head.disband,
        head.send_ban,
        head.allow_stranger,
        head.last_sequence,
        head.member_count,
        head.member_version,
    )


def _position_of_follower(state: ChatState, query: FollowQuery) -> FollowedPage:
    position = state.followers.position(query.name)
    if position is None:
        return FollowedPage(-1)
    # Two gateways may follow under one name for a moment. If the other one moved the position, it
    # has handled all messages up to there, so none is missed.
    return FollowedPage(position, max(position, query.after))


def _page_limit(limit: int) -> int:
    return max(1, min(limit, MEMBERS_PAGE_MAX))


def _members(state: ChatState, query: MembersQuery) -> MembersPage:
    channel = state.heads.find(query.channel_type, query.channel_id)
    head = channel.head
    limit = _page_limit(query.limit)
    if query.channel_type in (ChannelType.PERSON, ChannelType.AGENT):
        both = sorted(named_in(query.channel_type, query.channel_id), key=str.encode)
        after = query.after_uid.encode()
        left = [uid for uid in both if uid.encode() > after]
        return MembersPage(head.member_version, len(both), left[:limit], len(left) > limit)
    is_past = 0 <= query.as_of < head.member_version
    undone = state.sets.recent.since(channel, query.as_of) if is_past else None
    rows_max = limits.MEMBER_ROWS_MAX if query.may_be_short else 0
    page = state.sets.page(MEMBER_TAG, channel, query.after_uid, limit, undone or (), rows_max)
    version = head.member_version if undone is None else query.as_of
    has_many_former = page.tombstones >= limits.MEMBER_ROWS_MAX
    count = head.member_count
    return MembersPage(version, count, page.uids, page.more, page.read_upto, has_many_former)


def _list(state: ChatState, query: ListQuery) -> MembersPage:
    channel = state.heads.find(query.channel_type, query.channel_id)
    head = channel.head
    count = head.deny_count if query.which == ListName.DENY else head.allow_count
    tag = list_tag(query.which)
    page = state.sets.page(tag, channel, query.after_uid, _page_limit(query.limit))
    return MembersPage(head.member_version, count, page.uids, page.more)


def _messages(state: ChatState, query: MessagesQuery, hlc: int) -> MessagesPage:
    channel = state.heads.find(query.channel_type, query.channel_id, query.command)
    visible = _visible(state, query, channel)
    limit = max(1, min(query.limit, PULL_MESSAGES_MAX))
    start, end = max(query.start, 0), max(query.end, 0)
    kept = state.messages.first_kept(channel)
    upwards = query.pull_mode == _UPWARDS and (start or end)
    if upwards:
        first = max(start, kept)
        bound = min(visible, end - 1) if end else visible
        last = min(bound, first + limit - 1)
    else:
        last = min(start, visible) if start else visible
        bound = max(end + 1, kept)
        first = max(bound, last - limit + 1)
    found = state.messages.run(channel, first, last, down=not upwards, bytes_max=PULL_BYTES_MAX)
    if not found:
        return MessagesPage([], False, visible, first_sequence=kept)
    streams: list[StreamView] = []
    if query.streams and not query.command:
        uid, mode = query.login_uid, query.streams
        found, streams = with_streams(state, channel, found, uid, mode, hlc, down=not upwards)
    more = found[-1].sequence < bound if upwards else found[0].sequence > bound
    return MessagesPage(found, more, visible, streams, kept)


def _events(state: ChatState, query: EventsQuery, hlc: int) -> EventsPage:
    """Return the events of the first message with this client_msg_no that the reader can see."""
    channel = state.heads.find(query.channel_type, query.channel_id)
    visible, messages = _visible_to(state, query.uid, channel), state.messages
    for stream in streams_named(state, channel, query):
        if messages.first_kept(channel) <= stream.sequence <= visible:
            message = messages.get(channel, stream.sequence)
            send = decode_send(message.operation)
            until_ms = expiry_of(message.hlc, send.expire)
            if not send.flags & DELETED_FLAG and not is_over(until_ms, hlc >> HLC_COUNTER_BITS):
                return events_of(state, channel, stream, query, hlc, until_ms)
    return EventsPage([], False)


def _conversations(state: ChatState, query: ConversationsQuery) -> PackedConversations:
    limit = max(1, min(query.limit, CONVERSATIONS_PAGE_MAX))
    rows, following = state.conversations.page(query.uid, query.after, limit)
    return PackedConversations(rows, following, state.applied.hlc)


def _heads(state: ChatState, query: HeadsQuery, hlc: int) -> HeadsPage:
    heads: list[HeadView] = []
    room = PULL_BYTES_MAX
    for wanted in query.channels:
        view, size = _head(state, query.uid, wanted, hlc)
        room -= size
        if room < 0 and heads:
            break
        heads.append(view)
    return HeadsPage(heads, state.applied.hlc)


def _head(state: ChatState, uid: str, wanted: HeadWanted, hlc: int) -> tuple[HeadView, int]:
    """Return the channel as `uid` sees it, and the size of the answer's messages and streams."""
    channel = state.heads.find(wanted.channel_type, wanted.channel_id)
    last = channel.head.last_sequence
    sent = state.senders.last(channel, uid)
    visible, leaving = _visible_to(state, uid, channel), wanted.leaving
    read_to = floor_leaving(state.messages, channel, leaving, visible) if leaving >= 0 else 0
    if visible < last:
        # The person was removed, but the person's own row may still list the channel.
        return HeadView(0, 0, 0, sent, [], read_to), 0
    floor = max(wanted.floor, sent)
    unread = unread_behind(state.messages, channel, floor)
    newest = state.messages.newest(channel)
    if newest is None:
        return HeadView(0, 0, unread, sent, []), 0
    first, mode = max(wanted.above + 1, last - wanted.messages + 1, 1), wanted.streams
    if first == last:
        messages, size, announced = [newest.row], newest.size, newest.announces_stream
    else:
        messages = state.messages.run(channel, first, last, down=True, bytes_max=PULL_BYTES_MAX)
        size = _size(messages)
        announced = mode != 0 and any(announces_stream(message) for message in messages)
    streams: list[StreamView] = []
    streams_hlc = 0
    if mode != 0 and (announced or newest.announces_stream):
        streams_hlc = last_event_hlc(state, channel, messages or [newest.row])
        messages, streams = with_streams(state, channel, messages, uid, mode, hlc, down=True)
        size = _size(messages) + sum([size_of(stream) for stream in streams])
    return HeadView(last, newest.hlc, unread, sent, messages, read_to, streams, streams_hlc), size


def _size(messages: list[MessageRow]) -> int:
    return sum([len(message.operation) for message in messages])


def _commands(state: ChatState, query: CommandsQuery) -> CommandsPage:
    found: list[CommandsOf] = []
    room = PULL_BYTES_MAX
    for wanted in query.channels:
        channel = state.heads.find(wanted.channel_type, wanted.channel_id, command=True)
        last = channel.head.last_sequence
        messages = _commands_of(state, channel, wanted, max(1, min(query.limit, PULL_MESSAGES_MAX)))
        room -= _size(messages)
        if room < 0 and found:
            break
        found.append(CommandsOf(last, messages))
    return CommandsPage(found)


def _commands_of(
    state: ChatState, channel: Channel, wanted: CommandsWanted, limit: int
) -> list[MessageRow]:
    membership = state.membership(wanted.uid, wanted.channel_type, wanted.channel_id)
    if membership is not None and not membership.present:
        return []  # A removed member gets no commands, not even earlier ones.
    end = channel.head.last_sequence
    found: list[MessageRow] = []
    start = max(wanted.above + 1, state.messages.first_kept(channel))
    room = PULL_BYTES_MAX
    for first, last in (*wanted.taken, (end + 1, end)):
        stop = min(first - 1, end, start + limit - len(found) - 1)
        if start <= stop:
            messages = state.messages.run(channel, start, stop, down=False, bytes_max=room)
            found += messages
            room -= _size(messages)
            if len(messages) <= stop - start or room <= 0:
                break
        start = max(start, last + 1)
    return found


def _visible(state: ChatState, query: MessagesQuery | MessagesBy, channel: Channel) -> int:
    return _visible_to(state, query.login_uid, channel)


def _visible_to(state: ChatState, uid: str, channel: Channel) -> int:
    """Return the last sequence of the channel that `uid` may see.

    A removed member sees no message from after the removal (promise P5). An
    empty `uid` sees everything.
    """
    head = channel.head
    last, channel_type, channel_id = head.last_sequence, head.channel_type, head.channel_id
    if not head.member_version and channel_type != _TOPIC and not head.command:
        return last  # The channel never had members.
    membership = state.membership(uid, channel_type, channel_id)
    if membership is None or membership.present:
        return last
    # The removal stores only the last sequence of the community itself, so nobody knows which
    # messages of the topics are older.
    if channel_type == _TOPIC:
        return 0
    removed = membership.last_command if channel.head.command else membership.last_sequence
    return min(last, removed)
