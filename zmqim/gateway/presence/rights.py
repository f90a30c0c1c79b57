"""Decides in which channels a user sees who is online. /me/online has the same rule."""

from __future__ import annotations

from typing import Final

from zmqim.chat.codes import ChannelType, Reason
from zmqim.chat.features.access.model import Access
from zmqim.topology.user_settings import UserFeature
from zmqim.topology.values import Topology

TYPES_OF_TWO: Final = (int(ChannelType.PERSON), int(ChannelType.AGENT))


def shows_presence(channel_type: int, access: Access) -> bool:
    """Return True if the user may see who is online in a channel. Anybody can start a conversation
    of two, so there the other user must have agreed."""
    if channel_type not in TYPES_OF_TWO:
        return access.is_member and channel_type != ChannelType.TEMPORARY
    is_blocked = access.send_reason in (Reason.IN_BLACKLIST, Reason.NOT_IN_WHITELIST)
    return (access.has_peer_written or access.is_friend) and not is_blocked


def offers_presence(topology: Topology) -> bool:
    """Return True if each user with a session could also call /me/online."""
    listeners = [one for gateway in topology.gateways for one in gateway.listeners]
    return topology.check_tokens and any(one.serves_users for one in listeners)


def keeps_last_seen(topology: Topology) -> bool:
    """Return True if the topology switches last seen on."""
    return UserFeature.LAST_SEEN in topology.me.features
