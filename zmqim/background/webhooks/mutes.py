"""Leaves users out of msg.offline who have muted the conversation, as notifications do."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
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

Muted = Mapping[str, str]
"""The users who have muted one conversation, each with the setting "none" or "mentions"."""


async def mutes_of(asker: Asker, uids: Mapping[Channel, Sequence[str]]) -> dict[Channel, Muted]:
    """Return the users who have muted each channel.

    A user whose partition is silent counts as not muted. Otherwise one partition without a leader
    would stop the events of all other partitions.
    """
    wanted = [MuteWanted(uid, *channel) for channel, some in uids.items() for uid in some]
    found: dict[Channel, dict[str, str]] = {channel: {} for channel in uids}
    silent: set[int] = set()
    for first in range(0, len(wanted), MUTES_PER_TRIP_MAX):
        some = wanted[first : first + MUTES_PER_TRIP_MAX]
        parts = split_by_user(some, lambda one: one.uid, asker.partition_count, HEADS_PER_QUERY_MAX)
        # The timeouts of a silent partition must not add up.
        parts = [part for part in parts if asker.partition_of_user(part[0].uid) not in silent]
        for part, page in zip(parts, await asker.read_each(map(MutesQuery, parts)), strict=True):
            if not isinstance(page, Mutes):
                silent.add(asker.partition_of_user(part[0].uid))
                continue
            for one, notify in zip(part, page.notify, strict=True):
                if notify != DEFAULT_SETTINGS.notify:
                    found[one.channel_type, one.channel_id][one.uid] = notify
    return dict(found)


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
