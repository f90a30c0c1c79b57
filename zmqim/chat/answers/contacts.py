"""Finds the users with whom a user shares a channel.

Only the channel's own rows count. A user's conversation row proves nothing, because a user can
create such a row alone, for example by marking a conversation with any uid.
"""

from __future__ import annotations

from typing import Final

from zmqim.chat.channels import members_channel, named_in, peer_of
from zmqim.chat.codes import ChannelType
from zmqim.chat.features.contacts.model import Contacts, ContactsQuery
from zmqim.chat.features.groups.rows import group_of, is_invited
from zmqim.chat.features.members.rows import earlier_owners_upto
from zmqim.chat.features.messages.permissions import MEMBER_TYPES, is_friend
from zmqim.chat.features.owners.rows import NO_FENCE
from zmqim.chat.features.owners.starts import own_start
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.rows.keys import MEMBER_TAG
from zmqim.chat.machine.rules import QueryRules
from zmqim.chat.machine.tables import Tables
from zmqim.chat.reading.reader import MessageReader

CONTACT_ROWS_MAX: Final = 1_000
"""Number of rows after which one query for shared channels begins no further channel. When reached:
the gateway asks again about the other channels."""


def _contacts(state: Tables, query: ContactsQuery, hlc: int) -> Contacts:
    """Return the users who share one of the query's channels with the user. Stop after the channel
    in which the work reaches CONTACT_ROWS_MAX. The result also has the number of checked channels,
    and the work in rows."""
    found: list[str] = []
    wanted, count, work_before = set(query.uids), 0, state.view.work
    for kind, name in query.channels:
        channel = state.heads.find(kind, name)
        if kind in MEMBER_TYPES:
            some = _in_group(state, channel, query, wanted, hlc)
        else:
            some = {peer_of(name, query.uid)} if _is_chat(state, channel, query) else set()
        found += sorted(some)
        wanted -= some
        count += 1
        if state.view.work - work_before >= CONTACT_ROWS_MAX:
            break
    return Contacts(found, count, state.view.work - work_before)


def _is_chat(state: Tables, channel: Channel, query: ContactsQuery) -> bool:
    """Return True if a direct chat makes its two users contacts. That needs a stored message, or
    the other user must have this user on the allow list.

    With `needs_consent`, only a message of the other user counts. Messages from before the erasure
    of either user never count. With `of_deleted`, only the asking user's own erasure matters.
    """
    head, uid = channel.head, query.uid
    if uid not in named_in(head.channel_type, head.channel_id):
        return False
    last = head.last_sequence
    # `friends_only` rejects no message to an agent, so the user's own message proves nothing there.
    if query.needs_consent or (head.channel_type == ChannelType.AGENT and query.friends_only):
        last = state.senders.last(channel, peer_of(head.channel_id, uid))
    if query.of_deleted:
        return last > own_start(head, uid)
    return last > earlier_owners_upto(head) or is_friend(head, uid)


def _in_group(
    state: Tables, channel: Channel, query: ContactsQuery, wanted: set[str], hlc: int
) -> set[str]:
    """Return the members and the authors among `wanted`, if the user belongs to the channel.

    An author is a user with a message that the asking user may see. With `needs_consent`, leave out
    the members whom somebody else has added and who have not written.
    """
    kind, name, uid = channel.head.channel_type, channel.head.channel_id, query.uid
    if not wanted or kind == ChannelType.TEMPORARY:  # Its members must not learn of each other.
        return set()
    audience, named = state.heads.find(*members_channel(kind, name)), named_in(kind, name)
    if uid not in named and not state.sets.is_member(audience, uid):
        return set()
    found = _members_among(state, audience, wanted) | wanted.intersection(named)
    if query.needs_consent and group_of(state, channel) is not None:
        found = {other for other in found if _has_consented(state, channel, other)}
    first = MessageReader(state, channel, uid, hlc).first
    for other in wanted - found:
        # After an erasure the uid can have a new owner, who has not written the old messages.
        if state.senders.last(channel, other) >= first and state.owners.fence(other) == NO_FENCE:
            found.add(other)
    return found


def _has_consented(state: Tables, channel: Channel, uid: str) -> bool:
    """Return False for a member whom another user has added, and who has not written here."""
    if not is_invited(state, channel, uid):
        return True
    last = state.senders.last(channel, uid)
    if last <= channel.former_upto:
        return False
    # After an erasure, the message can be from the uid's former owner.
    return state.owners.fence(uid) == NO_FENCE or not state.erased.has_all_of(channel, uid, last)


def _members_among(state: Tables, channel: Channel, wanted: set[str]) -> set[str]:
    """Return the members among `wanted`. A small channel costs only its own rows."""
    if not channel.head.member_count:
        return set()
    if channel.head.member_count < len(wanted):
        rows = state.sets.rows(MEMBER_TAG, channel, "", len(wanted))
        if len(rows) < len(wanted):  # Otherwise former members have filled the page.
            return {uid for uid, is_present in rows if is_present and uid in wanted}
    return {uid for uid in wanted if state.sets.holds(MEMBER_TAG, channel, uid)}


ANSWERS: Final[QueryRules] = {ContactsQuery: _contacts}
