"""A backend that disbands a group, and at once creates the next one with the same id.

Each group has one member of its own, and one who was in all of them. Some calls that create a group
lose their gateway, and are repeated.
"""

from __future__ import annotations

from collections.abc import Callable
from random import Random
from typing import Final

from tools.simulator.checks.history import History
from tools.simulator.users.calls import Steps, cut_short, handling, partition_calls
from tools.simulator.world import MS
from zmqim.chat.operations import SendMessage, decode_send
from zmqim.chat.queries import ConversationsQuery, MembersQuery, MessagesQuery
from zmqim.chat.roles import GROUP_TYPE
from zmqim.http_api.channels.handlers import create_channel, delete_channel
from zmqim.http_api.channels.schemas import ChannelCreateRequest, ChannelKey
from zmqim.http_api.messages.send import commit
from zmqim.http_api.partitions.outbox import wait_for_outbox
from zmqim.topology.behaviours import Behaviours

NAME: Final = "order"
SELLER: Final = "seller"
_GROUP: Final = (GROUP_TYPE, NAME)
CALLS_OF_RENEWAL: Final = 4


class ChannelReuser:
    """A backend that gives the id of a disbanded channel to a new channel."""

    def __init__(self, history: History, random: Random, partition_count: int) -> None:
        self._history = history
        self._random = random
        self._caller = partition_calls(random, partition_count, Behaviours(names_begin_empty=True))
        self._turn = 0


class GroupReuser(ChannelReuser):
    """The backend. It notes what each group shows, for check I-97."""

    def live(self, is_quiet: Callable[[], bool]) -> Steps:
        """Give the id to one group after the other."""
        while not is_quiet():
            self._turn += 1
            if self._random.random() < 0.5:
                yield from cut_short(self._create(), self._random.randint(1, CALLS_OF_RENEWAL))
            yield from self._create()
            yield from handling(self._use())
            yield self._random.choice((0, 500)) * MS
            yield from handling(delete_channel.fn(ChannelKey(NAME, GROUP_TYPE), self._caller))

    def _create(self) -> Steps:
        members = [f"buyer-{self._turn}", SELLER]
        request = ChannelCreateRequest(NAME, GROUP_TYPE, subscribers=members)
        yield from handling(create_channel.fn(request, self._caller))

    async def _use(self) -> None:
        turn, read = self._turn, self._caller.read
        buyer, former = f"buyer-{turn}", f"buyer-{turn - 1}"
        # Each group uses the same client_msg_no.
        await commit(self._caller, SendMessage(*_GROUP, SELLER, "welcome", b"%d" % turn))
        await wait_for_outbox(self._caller, _GROUP)
        found = [f"member {uid}" for uid in (await read(MembersQuery(*_GROUP))).uids]
        expected = [f"member {buyer}", f"member {SELLER}"]
        for uid in ("", buyer, SELLER, *([former] if turn > 1 else [])):
            for row in (await read(MessagesQuery(*_GROUP, uid))).messages:
                text = decode_send(row.operation).payload.decode()
                found.append(f"{uid} reads {text} at {row.sequence}")
            expected += [] if uid == former else [f"{uid} reads {turn} at {turn}"]
        for uid in (buyer, SELLER, former):
            rows = (await read(ConversationsQuery(uid))).rows
            found += [f"{uid} lists it after {row.joined}" for row in rows if row.present]
            expected += [] if uid == former else [f"{uid} lists it after {turn - 1}"]
        self._history.generation_views.append((sorted(expected), sorted(found)))
