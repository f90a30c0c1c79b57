"""The commands that /message/sync shows a person. The caller reads the partitions.

The person's partition has the conversations and the commands that were shown before.
`commands_wanted` turns the conversations into a query to the channels' partitions, which answer
with the oldest commands that the person has not received. `chosen` combines both.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from zmqim.chat.channels import members_channel
from zmqim.chat.features.commands.model import CommandPlace, CommandsWanted, PendingCommands
from zmqim.chat.features.conversations.model import ConversationRow
from zmqim.chat.features.messages.model import MessageRow

Found = tuple[CommandsWanted, MessageRow]
"""The part of a `CommandsQuery` for one channel, and a command that it found."""


class Chosen(NamedTuple):
    """The commands to show, and the new ones among them."""

    shown: list[tuple[int, MessageRow]]
    """(number, command), ascending by number."""
    new: list[CommandPlace]
    """Commands that were never shown. Write them to the person's partition (`NoteCommands`)
    before any command is shown."""


def commands_wanted(uid: str, rows: Sequence[ConversationRow]) -> list[CommandsWanted]:
    """Return the query for the channels' partitions, without channels that the person has left."""
    left = {(row.channel_type, row.channel_id) for row in rows if row.version and not row.present}
    return [
        CommandsWanted(
            row.channel_type,
            row.channel_id,
            max(row.read_commands, row.joined_commands),
            row.taken,
            "" if row.bound else uid,
        )
        for row in rows
        if row.bound
        or (row.present and members_channel(row.channel_type, row.channel_id) not in left)
    ]


def chosen(pending: PendingCommands, found: Sequence[Found], limit: int) -> Chosen:
    """Choose the oldest of the commands that were found, at most `limit`.

    Commands that were shown before keep their numbers.
    """
    wanted = sorted(found, key=lambda one: (one[1].hlc, one[1].message_id))
    numbers = {
        CommandPlace(one.channel_type, one.channel_id, one.sequence): one.number
        for one in pending.commands
    }
    new = [place for one in wanted if (place := _place_of(one)) not in numbers]
    new = new[: max(0, limit - (len(wanted) - len(new)))]
    numbers.update((place, number) for number, place in enumerate(new, pending.last_number + 1))
    shown = [(numbers[place], one[1]) for one in wanted if (place := _place_of(one)) in numbers]
    shown.sort(key=lambda one: one[0])
    return Chosen(shown[:limit], new)


def _place_of(found: Found) -> CommandPlace:
    wanted, message = found
    return CommandPlace(wanted.channel_type, wanted.channel_id, message.sequence)
