"""Names of channels and users (WuKongIM v2.2), and the route keys that decide which partition
stores them.

A *route key* is ``kind byte ‖ id``. The kind is 0 for users, else the channel type.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from zlib_ng.zlib_ng import crc32

from zmqim.base.formats.printable import is_printable
from zmqim.chat.codes import ChannelType
from zmqim.limits import UID_BYTES_MAX

COMMAND_SUFFIX: Final = "____cmd"
TEMPORARY_SUFFIX: Final = "@tmp"
SYSTEM_UID: Final = "____system"
SYSTEM_UIDS: Final = (0, SYSTEM_UID)
"""Type and id of the internal channel whose members are the system uids."""
NAMED_TYPE_MAX: Final = int(max(ChannelType))
"""Channels of higher types act as groups."""
_GROUP: Final = int(ChannelType.GROUP)
_TYPES_OF_TWO: Final = (int(ChannelType.PERSON), int(ChannelType.AGENT))
_VISITORS: Final = int(ChannelType.VISITORS)
_CUSTOMER_SERVICE: Final = int(ChannelType.CUSTOMER_SERVICE)
_TOPIC: Final = int(ChannelType.COMMUNITY_TOPIC)
CHANNEL_TYPE_MAX: Final = 255
"""A route key has one byte for the type of a channel."""
FORBIDDEN_UID_CHARACTERS: Final = frozenset("@#&")
TYPES_WITHOUT_CONVERSATION: Final = frozenset((ChannelType.LIVE,))
"""Types of channels whose members get no conversation when they join."""


def person_channel_id(one: str, other: str) -> str:
    """Return the id of the person channel between two uids, in any order."""
    # As in WuKongIM, the uid with the larger CRC-32 comes first.
    a, b = crc32(one.encode()), crc32(other.encode())
    if a > b or (a == b and one > other):
        return f"{one}@{other}"
    return f"{other}@{one}"


def peers_of(person_channel: str) -> tuple[str, str]:
    """Return the two uids in the id of a person channel."""
    first, _, second = person_channel.partition("@")
    return first, second


def peer_of(person_channel: str, uid: str) -> str:
    """Return the uid with whom `uid` talks in a person channel."""
    first, second = peers_of(person_channel)
    return second if uid == first else first


def shown_sender(uid: str) -> str:
    """Return the sender's uid as clients and applications see it: empty for the system account."""
    return "" if uid == SYSTEM_UID else uid


def is_topic(channel_type: int, channel_id: str) -> bool:
    """Return True for a topic that has the members of a community. With a plain id, a channel of
    this type has its own members."""
    return channel_type == _TOPIC and "@" in channel_id


def lacks_reports(channel_type: int, channel_id: str) -> bool:
    """Return True if a join or a removal in this channel does not update the member's conversation
    row. A live channel has no conversations, and a topic has the members of its community."""
    return channel_type in TYPES_WITHOUT_CONVERSATION or is_topic(channel_type, channel_id)


def named_in(channel_type: int, channel_id: str) -> tuple[str, ...]:
    """Return the uids that are part of a canonical channel id, for example both users of a person
    channel.

    These users belong to the channel without being in its member list.
    """
    if channel_type in _TYPES_OF_TWO:
        one, other = peers_of(channel_id)
        return (one, other) if one != other else (one,)
    if channel_type == _VISITORS:
        return (channel_id,)
    if channel_type == _CUSTOMER_SERVICE and "|" in channel_id:
        return (channel_id.partition("|")[0],)
    return ()


def addressee_of(channel_type: int, channel_id: str, sender: str) -> str:
    """Return the one user other than `sender` whose uid is part of the channel id, or "".

    A person channel has no addressee, because it stores its users' block and allow rules itself.
    """
    if channel_type <= _GROUP:
        return ""
    others = [uid for uid in named_in(channel_type, channel_id) if uid != sender]
    return others[0] if len(others) == 1 else ""


def members_channel(channel_type: int, channel_id: str) -> tuple[int, str]:
    """Return the channel whose members receive the messages of this channel. For a
    topic this is its community."""
    if is_topic(channel_type, channel_id):
        return int(ChannelType.COMMUNITY), channel_id.partition("@")[0]
    return channel_type, channel_id


def has_lives(channel_type: int, channel_id: str) -> bool:
    """Return True if the channel's id can have several generations: a new group or topic can reuse
    the id of a disbanded one."""
    return channel_type != ChannelType.TEMPORARY and not named_in(channel_type, channel_id)


def uid_list_id(uids: Iterable[str]) -> str:
    """Return the id of the temporary channel for a message to exactly these uids. No uid may
    occur twice."""
    # The 64-bit FNV-1a hash.
    number = 0xCBF29CE484222325
    for byte in ",".join(uids).encode():
        number = (number ^ byte) * 0x100000001B3 & 0xFFFFFFFFFFFFFFFF
    return str(number)


def canonical_channel_id(channel_type: int, channel_id: str, uid: str) -> str:
    """Return the canonical id of a channel that the client of `uid` calls `channel_id`.

    For a person or agent channel, a client may name the other side alone.
    """
    if channel_type == ChannelType.AGENT and "@" not in channel_id:
        return f"{uid}@{channel_id}"
    if channel_type != ChannelType.PERSON:
        return channel_id
    if "@" in channel_id:
        return person_channel_id(*peers_of(channel_id))
    return person_channel_id(uid, channel_id)


def is_valid_uid(uid: str) -> bool:
    """Return True if `uid` may name a user."""
    return (
        (uid.isprintable() or is_printable(uid))  # The first test saves a call for each message.
        and bool(uid.strip())
        and FORBIDDEN_UID_CHARACTERS.isdisjoint(uid)
        and len(uid.encode()) <= UID_BYTES_MAX
    )


_PLAIN: Final = f"printable characters without @ # &, at most {UID_BYTES_MAX} bytes"
_JOINED: Final = {
    int(ChannelType.PERSON): ("@", "two uids joined by @"),
    int(ChannelType.CUSTOMER_SERVICE): ("|", "a name, or the visitor's uid, | and a name"),
    int(ChannelType.COMMUNITY_TOPIC): (
        "@",
        "a name, or the community's id, @ and the topic's name",
    ),
    int(ChannelType.AGENT): ("@", "two uids joined by @"),
}
"""For ids with two parts: the character between the parts, and a description of the id."""


def has_optional_plain_id(channel_type: int, channel_id: str) -> bool:
    """Return True for a customer service channel or a topic whose id has only one part, without a
    visitor or a community."""
    may_be_plain = channel_type in (ChannelType.CUSTOMER_SERVICE, _TOPIC)
    return may_be_plain and _JOINED[channel_type][0] not in channel_id


def fault_of_name(channel_type: int, channel_id: str) -> str:
    """Return the reason why this canonical id is invalid for the channel type, or ""."""
    # A uid may end with the suffix, and the CRCs decide which uid comes last in a person channel.
    if channel_id.endswith(COMMAND_SUFFIX) and channel_type != ChannelType.PERSON:
        return f"a channel_id must not end with {COMMAND_SUFFIX}"
    joint, rule = _JOINED.get(channel_type, ("", _PLAIN))
    if joint and not has_optional_plain_id(channel_type, channel_id):
        first, found, second = channel_id.partition(joint)
        right = bool(found) and is_valid_uid(first) and is_valid_uid(second)
    else:
        is_temporary = channel_type == ChannelType.TEMPORARY
        name = channel_id.removesuffix(TEMPORARY_SUFFIX) if is_temporary else channel_id
        right = is_valid_uid(name)
    if right:
        return ""
    return f"channel_id {channel_id[:64]!r} is not valid for type {channel_type}: use {rule}"


def route_key_of_channel(channel_type: int, channel_id: str) -> bytes:
    """Return the route key of a channel. A topic has the route key of its community."""
    channel_id = channel_id.removesuffix(COMMAND_SUFFIX)
    if is_topic(channel_type, channel_id):
        return b"\x04" + channel_id.partition("@")[0].encode()
    return bytes((channel_type,)) + channel_id.encode()


def route_key_of_user(uid: str) -> bytes:
    """Return the route key of a user, which decides where the user's rows and presence are."""
    return b"\x00" + uid.encode()


def route_key_of_head(channel_type: int, channel_id: str) -> bytes:
    """Return the route key of a channel's head (its metadata row).

    A user's deny and allow lists are stored as the channel (PERSON, uid), in that user's partition.
    """
    if channel_type == ChannelType.PERSON and "@" not in channel_id:
        return route_key_of_user(channel_id)
    return route_key_of_channel(channel_type, channel_id)
