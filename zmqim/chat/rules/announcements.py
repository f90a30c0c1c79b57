"""The rule that pushes an event."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.features.announcements.model import STREAM_STOPPED, USER_ERASED, Announce
from zmqim.chat.machine.rules import Change, Rules
from zmqim.chat.machine.tables import Tables


def _announce(state: Tables, event: Announce) -> Change | None:
    # Only webhooks learn of an erasure. A push would reach the next owner of the uid.
    # Readers learn of a stop by the events of its stream.
    if event.name in (USER_ERASED, STREAM_STOPPED) or not event.body.startswith(b"{"):
        return None
    channel = state.heads.find(event.channel_type, event.channel_id)
    return Change(state.event(channel, event.name, msgspec.Raw(event.body), event.uid))


RULES: Final[Rules] = Rules(operations={Announce: _announce})
