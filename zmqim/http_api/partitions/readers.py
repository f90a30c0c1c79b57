"""Who may read a visitor's channel: the visitor, present and former members, and system uids.

Anybody can guess the id of such a channel from the visitor's uid. `channel_of` guards person and
agent channels, whose ids name all their users.
"""

from __future__ import annotations

from typing import Final

from zmqim.chat.channels import SYSTEM_UID, named_in, route_key_of_channel
from zmqim.chat.codes import ChannelType
from zmqim.chat.queries import MembershipQuery
from zmqim.chat.results import Done
from zmqim.http_api.calls.problems import bad_request
from zmqim.http_api.partitions.requests import PartitionCalls

_VISITOR_TYPES: Final = frozenset((ChannelType.CUSTOMER_SERVICE, ChannelType.VISITORS))


async def may_read(
    partitions: PartitionCalls, channel_type: int, channel_id: str, uid: str
) -> bool:
    """Return False if the channel is a visitor's, and `uid` has nothing to do with it. `channel_id`
    is canonical. An empty `uid` stands for the backend."""
    if channel_type not in _VISITOR_TYPES or uid in named_in(channel_type, channel_id):
        return True
    if uid in ("", SYSTEM_UID) or uid in partitions.port.system_uids:
        return True
    key = route_key_of_channel(channel_type, channel_id)
    last_change = await partitions.read(key, MembershipQuery(channel_type, channel_id, uid), Done)
    return last_change.log_index > 0


async def check_reader(
    partitions: PartitionCalls, channel_type: int, channel_id: str, uid: str
) -> None:
    """Raise `Problem` unless `may_read` allows the user."""
    if not await may_read(partitions, channel_type, channel_id, uid):
        raise bad_request(
            f"{uid[:64]!r} is neither the visitor nor a member of {channel_id[:64]!r}",
            "add the user with /channel/subscriber_add, or read as the visitor",
        )
