"""Rules of followers. The storage adds the messages to a `FollowedPage`, because it has the log."""

from __future__ import annotations

from typing import Final

from zmqim.chat.encoding import Done
from zmqim.chat.features.followers.model import (
    Follow,
    FollowedPage,
    FollowerChange,
    FollowerMoved,
    FollowQuery,
    Unfollow,
)
from zmqim.chat.features.partition.model import Rejected
from zmqim.chat.machine.rules import Rules
from zmqim.chat.machine.tables import Tables


def _change(state: Tables, change: FollowerChange) -> Done | Rejected:
    return state.followers.apply(state.applied.index, change)


def _position_of_follower(state: Tables, query: FollowQuery, hlc: int) -> FollowedPage:
    position = state.followers.position(query.name)
    if position is None:
        return FollowedPage(-1)
    # Two gateways may follow under one name for a moment. If the other one moved the position, it
    # has handled all messages up to there, so none is missed.
    return FollowedPage(position, max(position, query.after))


RULES: Final[Rules] = Rules(
    operations={Follow: _change, FollowerMoved: _change, Unfollow: _change},
    queries={FollowQuery: _position_of_follower},
)
