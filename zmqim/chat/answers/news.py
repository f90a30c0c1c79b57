"""Answers the notifier. The storage completes a `NewsPage`, because it has the log."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.codes import ChannelType, MessageFlag
from zmqim.chat.features.devices.model import DEVICE_BYTES_MAX, DEVICES
from zmqim.chat.features.devices.rows import devices_of
from zmqim.chat.features.groups.rows import group_of
from zmqim.chat.features.history.rows import is_deleted
from zmqim.chat.features.messages.model import MessageRow, decode_send
from zmqim.chat.features.news.model import (
    NOTIFIER,
    NewsPage,
    NewsQuery,
    Receiver,
    Receivers,
    ReceiversQuery,
    Unread,
    UnreadPage,
    UnreadQuery,
    UnreadWanted,
)
from zmqim.chat.features.overview.mentions import is_member
from zmqim.chat.features.overview.model import SETTINGS, SETTINGS_MAX, Settings
from zmqim.chat.features.profiles.blocks import packed_blocks
from zmqim.chat.features.profiles.model import BLOCKED_MAX
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.rows.keys import DENY_TAG
from zmqim.chat.machine.rules import QueryRules
from zmqim.chat.machine.tables import Tables
from zmqim.chat.reading.blocked import blocks_in, last_shown
from zmqim.chat.reading.reader import Reader, message_at
from zmqim.chat.reading.threads import FollowedThreads
from zmqim.limits import CONVERSATIONS_PAGE_MAX, FOLLOWED_PAGE_BYTES_MAX

LOOK_BACK_MAX: Final = 64
"""Maximum number of a conversation's newest messages among which a partition looks for one that
notifies. When reached: only the badge changes."""
_PERSON: Final = int(ChannelType.PERSON)
_RED_DOT: Final = int(MessageFlag.RED_DOT)
_NOTHING: Final = Unread(0)
_NO_MEMBER: Final = Unread(0, False)
_decode_settings: Final = msgspec.msgpack.Decoder(Settings).decode


def _position(state: Tables, query: NewsQuery, hlc: int) -> NewsPage:
    position = state.followers.position(NOTIFIER)
    if position is None:
        return NewsPage(-1, should_move=bool(state.rows.scan(DEVICES, (), 1)))
    return NewsPage(position, max(position, query.after))


def _receivers(state: Tables, query: ReceiversQuery, hlc: int) -> Receivers:
    found: list[Receiver] = []
    size = 0
    for uid in query.uids:
        one = _receiver(state, uid, query.with_blocked)
        found.append(one)
        size += len(one.conversations) + len(one.blocked) + len(one.devices) * DEVICE_BYTES_MAX
        size += sum([len(name) for _, name, _ in one.quiet])
        if size >= FOLLOWED_PAGE_BYTES_MAX:
            break
    return Receivers(found)


def _receiver(state: Tables, uid: str, with_blocked: bool) -> Receiver:
    quiet: list[tuple[int, str, str]] = []
    for key, body in state.rows.scan(SETTINGS, (uid,), SETTINGS_MAX):
        notify = _decode_settings(body).notify
        if notify != "all":
            quiet.append((key[1], key[2], notify))
    rows, following = state.conversations.unparked_page(uid, b"", CONVERSATIONS_PAGE_MAX)
    user = state.users.find(uid)
    is_banned = user is not None and user.ban
    blocked = b""
    if with_blocked:
        lists = state.heads.find(_PERSON, uid)
        if lists.head.deny_count:
            blocked = packed_blocks(state.sets.page(DENY_TAG, lists, "", BLOCKED_MAX).uids)
    return Receiver(
        devices_of(state, uid), is_banned, quiet, msgspec.msgpack.encode(rows), following, blocked
    )


def _unread_page(state: Tables, query: UnreadQuery, hlc: int) -> UnreadPage:
    found: list[Unread] = []
    size = 0
    blocks = {wanted.uid: wanted.blocked for wanted in query.wanted if wanted.blocked}
    for wanted in query.wanted:
        blocked = blocks_in(wanted.channel_type, blocks.get(wanted.uid, b""))
        one = _unread(state, wanted, query.counts_all, blocked, hlc)
        if wanted.shown:
            one = _with_shown(state, wanted, one, hlc)
        if state.threads.are_used:
            one = _with_threads(state, wanted, one, blocked, hlc)
        found.append(one)
        if one.message is not None:
            size += len(one.message.operation) + len(one.message.extras)
            if size >= FOLLOWED_PAGE_BYTES_MAX:
                break
    return UnreadPage(found)


def _unread(
    state: Tables, wanted: UnreadWanted, counts_all: bool, blocked: bytes, hlc: int
) -> Unread:
    channel, uid = state.heads.find(wanted.channel_type, wanted.channel_id), wanted.uid
    last = channel.head.last_sequence
    if last <= wanted.floor and not wanted.marked_count:
        return _NOTHING
    reader = Reader(state, channel, uid, hlc, False, blocked)
    if last <= max(wanted.deleted, reader.hidden_upto):
        return _NOTHING
    if not is_member(state, channel, uid):
        return _NO_MEMBER
    floor = reader.read_upto(wanted.floor)
    seen = max(floor, wanted.deleted)
    first, last = max(wanted.first, seen + 1), min(wanted.last, last_shown(channel, blocked))
    if wanted.needs_mention:
        mention = reader.mention(seen)
        if not mention:
            return _NOTHING
        first, last = max(first, mention), min(last, mention)
    unread = reader.unread(floor, counts_all)
    count = max(unread, wanted.marked_count)
    message = _newest(reader, first, last, counts_all) if unread else None
    if message is None:
        return Unread(count)
    return Unread(
        count, True, state.with_extras(channel, [message], uid)[0], _title(state, channel)
    )


def _with_shown(state: Tables, wanted: UnreadWanted, unread: Unread, hlc: int) -> Unread:
    """Add the facts that say whether a device's notification is done."""
    channel = state.heads.find(wanted.channel_type, wanted.channel_id)
    last = channel.head.last_sequence
    if not last or not is_member(state, channel, wanted.uid):
        return unread
    seen = last
    if unread.count:
        seen = min(
            last, max(wanted.floor, wanted.deleted, state.threads.last_outside(channel, wanted.uid))
        )
    shown = max(1, min(wanted.shown, last))
    message = message_at(state, channel, shown, hlc)
    if message is None or not is_deleted(message):
        return Unread(unread.count, True, unread.message, unread.title, seen)
    return Unread(unread.count, True, unread.message, _title(state, channel), seen, shown)


def _with_threads(
    state: Tables, wanted: UnreadWanted, unread: Unread, blocked: bytes, hlc: int
) -> Unread:
    """Count each unread thread once, and let its newest reply notify."""
    channel, uid = state.heads.find(wanted.channel_type, wanted.channel_id), wanted.uid
    if not state.threads.may_have_replies(channel):
        return unread
    floor = wanted.deleted
    if not wanted.shows_threads:
        floor = max(floor, wanted.floor, state.threads.last_outside(channel, uid))
    followed = FollowedThreads(state, channel, uid, floor, blocked, hlc)
    badges = followed.badges()
    if badges is None or not badges.unread or not is_member(state, channel, uid):
        return unread
    roots = badges.mentioned if wanted.needs_mention else badges.unread
    message, title, seen = unread.message, unread.title, unread.seen
    newest = 0
    for root in roots:
        seen = min(seen, followed.read_upto(root))
        if wanted.last:
            last = (
                followed.last_mention(root)
                if wanted.needs_mention
                else followed.last_unread(root, wanted.last)
            )
            if wanted.first <= last <= wanted.last:
                newest = max(newest, last)
    if newest > (0 if message is None else message.sequence):
        message = state.with_extras(channel, [state.messages.get(channel, newest)], uid)[0]
        title = _title(state, channel)
    # An app without threads counts no reply, so it may never send the mark that ends such a badge.
    count = unread.count + (len(roots) if wanted.shows_threads else 0)
    return Unread(count, True, message, title, seen, unread.recalled)


def _title(state: Tables, channel: Channel) -> str:
    group = group_of(state, channel)
    return "" if group is None else group.profile.name


def _newest(reader: Reader, first: int, last: int, counts_all: bool) -> MessageRow | None:
    """Return the newest of these messages that has its content and counts as unread."""
    for sequence in range(last, max(first - 1, last - LOOK_BACK_MAX), -1):
        message = reader.news(sequence)
        if message and (counts_all or decode_send(message.operation).flags & _RED_DOT):
            return message
    return None


ANSWERS: Final[QueryRules] = {
    NewsQuery: _position,
    ReceiversQuery: _receivers,
    UnreadQuery: _unread_page,
}
