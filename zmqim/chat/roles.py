"""The roles in a group. Only channels of the type GROUP_TYPE have roles."""

from __future__ import annotations

from typing import Final

from zmqim.chat.codes import ChannelType
from zmqim.chat.encoding import Value
from zmqim.errors import WireError

GROUP_TYPE: Final = int(ChannelType.GROUP)
OWNER: Final = "owner"
ADMIN: Final = "admin"
MEMBER: Final = "member"


def check_group_type(request: Value) -> None:
    """Reject an operation or a query about another type of channel."""
    if getattr(request, "channel_type", 0) != GROUP_TYPE:
        raise WireError("a group has the channel_type 2")
