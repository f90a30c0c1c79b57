"""Answers the queries about conversations, and about the latest state of their channels.

A `HeadView` is one channel in a user's conversation list: last messages and unread count. A
*parked* conversation is an idle temporary channel that a sync may skip
(`zmqim.chat.features.parking`).
"""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from zmqim.chat.channels import named_in, peers_of
from zmqim.chat.codes import ChannelType
from zmqim.chat.features.conversations.model import (
    EMPTY_HEAD,
    ActiveChannels,
    ActivityQuery,
    ConversationsQuery,
    HeadsPage,
    HeadsQuery,
    HeadView,
    HeadWanted,
    PackedConversations,
)
from zmqim.chat.features.history.rows import announces_stream, size_of_messages
from zmqim.chat.features.leftovers.rows import forgot_at
from zmqim.chat.features.messages.model import StreamView
from zmqim.chat.features.owners.starts import is_dropped
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.rules import QueryRules
from zmqim.chat.machine.tables import Tables
from zmqim.chat.reading.blocked import (
    is_from_blocked,
    last_shown,
)
from zmqim.chat.reading.counting import Counting
from zmqim.chat.reading.leftovers import dead_channel
from zmqim.chat.reading.reader import MessageReader
from zmqim.chat.reading.streams import last_event_hlc, size_of
from zmqim.chat.reading.summaries import summary_of
from zmqim.chat.reading.unread import UnreadMessages
from zmqim.limits import CONVERSATIONS_PAGE_MAX, PULL_BYTES_MAX

_PERSON: Final = int(ChannelType.PERSON)
_AGENT: Final = int(ChannelType.AGENT)


def _conversations(state: Tables, query: ConversationsQuery, hlc: int) -> PackedConversations:
    """Return a page of the user's conversation rows, without the parked ones if the query skips
    them.

    The result also has the cursor of the next page, and the `promise`: a watermark below which no
    later change gets an HLC timestamp. `has_queue` says that commands wait in parked conversations.
    `forgot` is the time of the last removal that an incremental sync cannot report.
    """
    limit = max(1, min(query.limit, CONVERSATIONS_PAGE_MAX))
    promise, epoch = state.applied.hlc, state.changes.epoch
    can_park = state.version.rules.conversations_can_park
    if can_park and not query.skips_parked:
        rows, following = state.conversations.page(query.uid, query.after, limit)
        return PackedConversations(rows, following, promise, epoch)
    rows, following = state.conversations.unparked_page(query.uid, query.after, limit)
    has_queue = can_park and state.parking.first_stamp(query.uid) > 0
    forgot = forgot_at(state, query.uid) if query.with_forgot_at else 0
    return PackedConversations(rows, following, promise, epoch, can_park, has_queue, forgot)


def _activity(state: Tables, query: ActivityQuery, hlc: int) -> ActiveChannels:
    """Return the channels that may have changed since `query.since`. The result has None if they
    are unknown or too many."""
    state.note_activity()
    channels = state.activity.since(query.since)
    fits = channels is not None and len(channels) <= query.limit
    return ActiveChannels(channels if fits else None, state.applied.hlc)


def _heads(state: Tables, query: HeadsQuery, hlc: int) -> HeadsPage:
    """Return a `HeadView` for each channel of the query, for as many channels as fit.

    A channel without a change since `wanted.since` gets an empty view. A view whose messages exceed
    `bytes_each` loses them. `with_cards` adds the summary: mention, profile, role and threads.
    """
    heads: list[HeadView] = []
    bytes_left, rules = PULL_BYTES_MAX, Counting(query.counts_all, query.only_openable)
    for wanted in query.channels:
        joined_hlc = state.joined_hlc(query.uid, wanted.channel_type, wanted.channel_id)
        if wanted.since and _is_unchanged(state, wanted, joined_hlc):
            heads.append(EMPTY_HEAD)
            continue
        channel = state.heads.find(wanted.channel_type, wanted.channel_id)
        reader = MessageReader(state, channel, query.uid, hlc, query.past_removal, query.blocked)
        unread = UnreadMessages(reader, rules, wanted.floor, wanted.above, wanted.joined)
        view, size = _head(reader, unread, wanted, rules.only_openable)
        if joined_hlc > view.change_hlc and view.last_sequence:
            view = replace(view, change_hlc=joined_hlc)
        if 0 < query.bytes_each < size:
            view, size = replace(view, messages=[], streams=[], omits_messages=True), 0
        if query.with_cards:
            summary = summary_of(reader, unread)
            view = replace(view, card=summary)
            if summary.profile is not None:
                size += len(summary.profile.avatar) + len(summary.profile.extra)
        bytes_left -= size
        if bytes_left < 0 and heads:
            break
        heads.append(view)
    return HeadsPage(heads, state.applied.hlc)


def _is_unchanged(state: Tables, wanted: HeadWanted, joined_hlc: int) -> bool:
    """Return True if all HLC timestamps in the channel's `HeadView` are surely below
    `wanted.since`. The client then has the current view already.

    Check the newest message, the last edit or other change, and the join. A stream can still grow,
    so a stream among the wanted messages counts as a change.
    """
    channel, since = state.heads.find(wanted.channel_type, wanted.channel_id), wanted.since
    newest = state.messages.newest(channel)
    if newest is None or newest.hlc >= since or newest.announces_stream:
        return False
    if state.changes.counter(channel.chan16).hlc >= since or joined_hlc >= since:
        return False
    last = newest.sequence
    if last == 1 or wanted.messages <= 1:
        return True
    start, stop = state.keys.streams(channel.chan16, max(last - wanted.messages + 1, 1), last)
    return not state.view.scan(start, stop, limit=1)


def _head(
    reader: MessageReader, messages_unread: UnreadMessages, wanted: HeadWanted, only_openable: bool
) -> tuple[HeadView, int]:
    """Return the channel as the user's conversation list shows it, and the size of its messages and
    streams.

    The view is empty and `is_removed` in three cases: the user was removed, a new group has reused
    the id, or all messages are erased. The messages of blocked users are left out. With
    `only_openable`, they do not move the conversation up either.

    Unless `wanted.leaving` is -1, `read_to` is the read mark that leaves so many messages unread.
    `sent` is the user's own last message that is no reply.
    """
    state, channel, person = reader.state, reader.channel, reader.person
    if wanted.channel_type == _AGENT and person and person not in peers_of(wanted.channel_id):
        return EMPTY_HEAD, 0  # Version 0.2 let a third user activate this channel.
    last, sent = channel.head.last_sequence, messages_unread.sent
    uid, visible, hidden, blocked = reader.uid, reader.last, reader.hidden_upto, reader.blocks
    read_to = 0 if wanted.leaving < 0 else messages_unread.mark_leaving(wanted.leaving)
    generation = channel.head.generation
    is_over = (
        generation is not None and 0 <= wanted.life < generation.number and not reader.is_member
    )
    if is_over or visible < last or (state.owners.has_fences and _is_dead_for(state, channel, uid)):
        # The channel has left the list, but the person's own row may not know that.
        return HeadView(0, 0, 0, sent, [], read_to, is_removed=True), 0
    unread = messages_unread.count()
    newest = state.messages.newest(channel)
    if newest is None or last == hidden:
        return HeadView(0, 0, unread, sent, []), 0
    top = last_shown(channel, blocked)
    first, mode = max(wanted.above + 1, top - wanted.messages + 1, hidden + 1), wanted.streams
    if first == last:
        messages, size, announced = [newest.row], newest.size, newest.announces_stream
    else:
        messages = state.messages.run(channel, first, top, down=True, bytes_max=PULL_BYTES_MAX)
        size = size_of_messages(messages)
        announced = mode != 0 and any(announces_stream(message) for message in messages)
    if blocked:
        messages = [message for message in messages if not is_from_blocked(message, blocked)]
        size = size_of_messages(messages)
    shown = reader.changed(messages, True)
    if shown is not messages:
        messages, size = shown, size_of_messages(shown)
    streams: list[StreamView] = []
    streams_hlc = 0
    if mode != 0 and (announced or newest.announces_stream):
        streams_hlc = last_event_hlc(state, channel, messages or [newest.row])
        messages, streams = reader.with_streams(messages, mode, True)
        size = size_of_messages(messages) + sum([size_of(stream) for stream in streams])
    last_hlc = newest.hlc
    if top < last and only_openable:
        last_hlc = _hlc_of_last_shown(reader, top)
        if wanted.above and top <= wanted.above:
            last = min(last, wanted.above)  # The deleted conversation stays out of the list.
    view = HeadView(last, last_hlc, unread, sent, messages, read_to, streams, streams_hlc)
    if blocked and wanted.messages and not messages:
        view = replace(view, omits_messages=True)
    return _with_changes(reader, view), size


def _hlc_of_last_shown(reader: MessageReader, top: int) -> int:
    """Return the HLC timestamp of the message `top`, the last one before those of blocked users.
    Return 0 if the reader cannot see it."""
    return reader.state.messages.get(reader.channel, top).hlc if top >= reader.first else 0


def _is_dead_for(state: Tables, channel: Channel, uid: str) -> bool:
    """Return True if the channel has left the user's list because all its messages are erased. This
    applies only to channels whose id contains `uid`. A person channel leaves the list only if a
    purge has dropped it. A repeated outbox row can bring the user's row back for a moment."""
    head = channel.head
    if head.channel_type == _PERSON:
        if not is_dropped(head):
            return False
    elif uid not in named_in(head.channel_type, head.channel_id):
        return False
    return dead_channel(state, channel) is not None


def _with_changes(reader: MessageReader, view: HeadView) -> HeadView:
    """Add the channel's change counter to the view, and whether the last message was edited or
    recalled."""
    state, channel = reader.state, reader.channel
    counter = state.changes.counter(channel.chan16)
    if not counter.change or reader.is_removed:
        return view
    last = state.changes.state(channel.chan16, view.last_sequence)
    is_updated = last.edit_index > 0 or last.revoker is not None
    return replace(view, change=counter.change, change_hlc=counter.hlc, is_last_updated=is_updated)


ANSWERS: Final[QueryRules] = {
    ConversationsQuery: _conversations,
    HeadsQuery: _heads,
    ActivityQuery: _activity,
}
