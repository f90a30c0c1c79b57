"""Send single messages in new private chats, for the check of P4.

In a busy channel, the next message shows a gateway that it has missed a push. These chats have no
next message, so the gateway must find the loss itself.
"""

from __future__ import annotations

import asyncio
from itertools import combinations

from tools.chaos.users.person import Book, Person
from tools.chaos.users.plan import GUESTS_FROM, PERSON, ChannelPlan
from zmqim.chat.channels import person_channel_id

PAUSE_SECONDS = 0.15
"""Pause between two new chats. The 1,984 unused pairs of users last for five minutes."""


async def begin_chats(persons: list[Person], channels: list[ChannelPlan], book: Book) -> None:
    """Let one pair of users after the other begin a chat, and add each chat to `channels`."""
    used = {channel.members for channel in channels}
    pairs = [pair for pair in combinations(range(GUESTS_FROM), 2) if pair not in used]
    book.random.shuffle(pairs)
    for pair in pairs:
        sender, receiver = (persons[number] for number in pair)
        channels.append(ChannelPlan(PERSON, person_channel_id(sender.uid, receiver.uid), pair))
        sender.speak(channels[-1])
        await asyncio.sleep(PAUSE_SECONDS)
