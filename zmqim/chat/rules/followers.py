"""Rules of followers. The storage adds the messages to a `FollowedPage`, because it has the log."""

from __future__ import annotations

from typing import Final

from zmqim.chat.encoding import Done
from zmqim.chat.features.followers.model import (
    Follow,
    FollowerChange,
    FollowerMoved,
    Unfollow,
)
from zmqim.chat.features.partition.model import Rejected
from zmqim.chat.machine.rules import Rules
from zmqim.chat.machine.tables import Tables


def _change(state: Tables, change: FollowerChange) -> Done | Rejected:
    return state.followers.apply(state.applied.index, change)


RULES: Final[Rules] = Rules(operations={Follow: _change, FollowerMoved: _change, Unfollow: _change})
