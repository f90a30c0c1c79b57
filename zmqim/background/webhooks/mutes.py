"""Leaves users out of msg.offline who have muted the conversation, as notifications do."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from time import monotonic
from typing import Final

from zmqim.chat.features.overview.mentions import MENTION_MARK, MENTIONED_MAX, mention_in
from zmqim.chat.features.overview.model import DEFAULT_SETTINGS, Mutes, MutesQuery, MuteWanted
from zmqim.gateway.partitions.asker import Asker
from zmqim.gateway.partitions.grouping import split_by_user
from zmqim.ids import Channel
from zmqim.limits import HEADS_PER_QUERY_MAX

MUTES_PER_TRIP_MAX: Final = 5_000
"""Maximum number of recipients whose settings a webhook reads at a time. When reached: the others
follow in another trip."""
_PAUSE_PER_WAIT: Final = 3
"""A partition that gave no answer is left out for this many times the wait. So its timeouts take
only a quarter of a webhook's time, and a quick refusal costs few mutes."""

Muted = Mapping[str, str]
"""The users who have muted one conversation, each with the setting "none" or "mentions"."""


class MuteReader:
    """Reads the mutes for one webhook.

    A user whose partition is silent counts as not muted. Otherwise one partition without a leader
    would stop the events of all other partitions.
    """

    def __init__(self, clock: Callable[[], float] = monotonic) -> None:
        self._clock = clock
        self._silent_until: dict[int, float] = {}

    async def read(
        self, asker: Asker, uids: Mapping[Channel, Sequence[str]]
    ) -> dict[Channel, Muted]:
        """Return the users who have muted each channel."""
        wanted = [MuteWanted(uid, *channel) for channel, some in uids.items() for uid in some]
        found: dict[Channel, dict[str, str]] = {channel: {} for channel in uids}
        for first in range(0, len(wanted), MUTES_PER_TRIP_MAX):
            for one, notify in await self._trip(asker, wanted[first : first + MUTES_PER_TRIP_MAX]):
                if notify != DEFAULT_SETTINGS.notify:
                    found[one.channel_type, one.channel_id][one.uid] = notify
        return dict(found)

    async def _trip(self, asker: Asker, wanted: list[MuteWanted]) -> list[tuple[MuteWanted, str]]:
        began = self._clock()
        silent = {partition for partition, until in self._silent_until.items() if began < until}
        parts = split_by_user(
            wanted, lambda one: one.uid, asker.partition_count, HEADS_PER_QUERY_MAX
        )
        parts = [part for part in parts if asker.partition_of_user(part[0].uid) not in silent]
        found: list[tuple[MuteWanted, str]] = []
        for part, page in zip(parts, await asker.read_each(map(MutesQuery, parts)), strict=True):
            if isinstance(page, Mutes):
                found += zip(part, page.notify, strict=True)
            else:
                now, partition = self._clock(), asker.partition_of_user(part[0].uid)
                self._silent_until[partition] = now + _PAUSE_PER_WAIT * (now - began)
        return found


def without_muted(uids: Sequence[str], muted: Muted, payload: bytes) -> list[str]:
    """Return the users who want to hear of a message with this payload."""
    mention = mention_in(payload) if MENTION_MARK in payload else None
    named = set((mention.uids or [])[:MENTIONED_MAX]) if mention else set()
    names_all = bool(mention and mention.all)
    return [
        uid
        for uid in uids
        if uid not in muted or (muted[uid] == "mentions" and (names_all or uid in named))
    ]
