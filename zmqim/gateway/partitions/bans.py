"""Finds the banned users who would inherit a group. The group's partition knows no user's ban."""

from __future__ import annotations

from typing import Final

from zmqim.chat.features.groups.model import RolesQuery
from zmqim.chat.features.users.model import UserQuery, UserRow
from zmqim.chat.roles import GROUP_TYPE
from zmqim.gateway.partitions.asker import Asker
from zmqim.ids import Channel

_USERS_PER_TRIP: Final = 8


async def banned_heirs(asker: Asker, channel: Channel, uid: str) -> tuple[str, ...]:
    """Return the banned users who are first in line if `uid` goes. A user whose partition gives no
    answer counts as not banned, so that the owner can still go."""
    if channel[0] != GROUP_TYPE:
        return ()
    heirs = (await asker.read(RolesQuery(*channel, uid, with_heirs=True))).heirs
    for start in range(0, len(heirs), _USERS_PER_TRIP):
        queries = [UserQuery(one, 0) for one in heirs[start : start + _USERS_PER_TRIP]]
        for place, row in enumerate(await asker.read_each(queries), start):
            if not (isinstance(row, UserRow) and row.ban):
                return heirs[:place]
    return heirs
