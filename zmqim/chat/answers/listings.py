"""Reads the lists of users and channels."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.channels import SYSTEM_UIDS
from zmqim.chat.codes import ChannelType
from zmqim.chat.features.groups.model import GROUP, GroupRow
from zmqim.chat.features.listings.model import (
    LISTING_ROWS_MAX,
    ChannelsQuery,
    Listed,
    Listing,
    NamesQuery,
    UsersQuery,
)
from zmqim.chat.features.members.model import HEAD, HeadRow, decode_head_row
from zmqim.chat.features.profiles.model import PROFILE, ProfileRow
from zmqim.chat.features.users.model import USER
from zmqim.chat.machine.rows.keys import key_above
from zmqim.chat.machine.rules import QueryRules
from zmqim.chat.machine.tables import Tables

_decode_profile: Final = msgspec.msgpack.Decoder(ProfileRow).decode
_decode_group: Final = msgspec.msgpack.Decoder(GroupRow).decode


def _scan(
    state: Tables, tag: bytes, prefix: bytes, after: bytes, count: int
) -> tuple[list[tuple[bytes, bytes]], bytes]:
    """Return (key after the tag, body) of the next `count` rows, and the cursor of the next page.
    The cursor is empty on the last page.

    `tag` selects the kind of row. Only keys that begin with `prefix` and lie after the cursor
    `after` count.
    """
    count = max(1, count)
    base = state.keys.prefix + tag
    start, stop = base + max(prefix, after + b"\0"), key_above(base + prefix)
    if start >= stop:
        return [], b""
    rows = [(key[len(base) :], body) for key, body in state.view.scan(start, stop, limit=count + 1)]
    return rows[:count], rows[count - 1][0] if len(rows) > count else b""


def _users(state: Tables, query: UsersQuery, hlc: int) -> Listing:
    """Return a page of the users whose uids begin with `query.prefix`, with their bans."""
    count = min(query.rows, LISTING_ROWS_MAX)
    rows, read_upto = _scan(state, USER.tag, query.prefix.encode(), query.after, count)
    listed = []
    for key, _ in rows:
        uid = key.decode()
        user = state.users.find(uid)
        if user is not None:  # An erased user keeps a row.
            listed.append(Listed(key, uid, user.ban, user.send_ban))
    return Listing(listed, read_upto)


def _is_internal(head: HeadRow) -> bool:
    """Return True for a head (metadata row) that is no real channel: that of a command channel, of
    a user's deny and allow lists, or of the system uids. A user's lists are stored as a person
    channel that has no message."""
    has_only_lists = head.channel_type == ChannelType.PERSON and not head.last_sequence
    return head.command or has_only_lists or (head.channel_type, head.channel_id) == SYSTEM_UIDS


def _channels(state: Tables, query: ChannelsQuery, hlc: int) -> Listing:
    """Return a page of the channels with their flags and counters. Keep only those of
    `query.channel_type` (0: any type)."""
    count = min(query.rows, LISTING_ROWS_MAX)
    rows, read_upto = _scan(state, HEAD.tag, b"", query.after, count)
    listed = []
    for key, body in rows:
        head = decode_head_row(body)
        if _is_internal(head) or query.channel_type not in (0, head.channel_type):
            continue
        listed.append(
            Listed(
                key,
                head.channel_id,
                head.ban,
                head.send_ban,
                head.channel_type,
                head.disband,
                head.member_count,
                head.last_sequence,
            )
        )
    return Listing(listed, read_upto)


def _names(state: Tables, query: NamesQuery, hlc: int) -> Listing:
    """Return a page of the users or groups that have a name."""
    count = min(query.rows, LISTING_ROWS_MAX)
    listed = []
    if query.of_groups:
        rows, read_upto = _scan(state, GROUP.tag, b"", query.after, count)
        for key, body in rows:
            if head_body := state.view.get(state.keys.prefix + HEAD.tag + key):
                head, title = decode_head_row(head_body), _decode_group(body).profile.name
                listed.append(_named(key, head.channel_type, head.channel_id, title))
    else:
        rows, read_upto = _scan(state, PROFILE.tag, query.prefix.encode(), query.after, count)
        for key, body in rows:
            title = _decode_profile(body).profile.name
            listed.append(_named(key, int(ChannelType.PERSON), key.decode(), title))
    kept = [one for one in listed if one.title and one.name.startswith(query.prefix)]
    return Listing(kept, read_upto)


def _named(key: bytes, channel_type: int, name: str, title: str) -> Listed:
    return Listed(key, name, False, False, channel_type, title=title)


ANSWERS: Final[QueryRules] = {UsersQuery: _users, ChannelsQuery: _channels, NamesQuery: _names}
