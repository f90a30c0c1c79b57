"""An application that deletes messages, clears channels and erases a user.

The user who is erased has no device and sends over HTTP. So the user can be erased again and again.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from tools.simulator.checks.history import ChannelKey, Deletion, History
from tools.simulator.cluster.nodes import GatewayNode
from tools.simulator.plan import Plan
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.applications.backend import Backend
from tools.simulator.users.applications.community_reuser import CommunityReuser
from tools.simulator.users.applications.group_reuser import GroupReuser
from tools.simulator.users.applications.pest import Pest
from tools.simulator.users.applications.purging import Purger
from tools.simulator.users.applications.uid_reuser import UidReuser, erase
from tools.simulator.users.calls import Steps, handling, partition_calls, writing
from tools.simulator.users.channels import GROUP
from tools.simulator.world import MS, World
from zmqim.chat.channels import route_key_of_channel
from zmqim.chat.codes import MessageFlag
from zmqim.chat.operations import DeleteMessages
from zmqim.chat.results import Done

ERASED: Final = "erased"
HOME: Final[ChannelKey] = (GROUP, "g0", False)
"""The group in which the erased user writes."""
WATCHER: Final = "watcher"
"""A member of HOME who only looks at the list of conversations. So the messages that are deleted or
removed are unread for somebody."""


class Deleter(ApiUser):
    """The application."""

    def __init__(
        self,
        world: World,
        history: History,
        backend: Backend,
        gateways: Sequence[GatewayNode],
        channels: Sequence[ChannelKey],
        plan: Plan,
    ) -> None:
        """Add ERASED and WATCHER to their group."""
        super().__init__(world, history, gateways)
        self._backend = backend
        self._channels = list(channels)
        self._partitions = plan.partitions
        self._plan = plan
        backend.add_members(GROUP, HOME[1], [ERASED, WATCHER])

    def live(self) -> None:
        """Delete something from time to time, until `is_quiet` is set."""
        self.calls.run(self._live())
        if self._plan.purges:
            purger = Purger(self._world, self._history, self._partitions)
            self.calls.run(purger.live(lambda: self.is_quiet))
        if self._plan.erases_strangers:
            reuser = UidReuser(self._history, self.calls, self._world.fork(), self._partitions)
            self.calls.run(reuser.live(lambda: self.is_quiet))
            pest = Pest(self._history, self._world.fork(), self._partitions)
            self.calls.run(pest.live(lambda: self.is_quiet))
        if self._plan.reuses_groups:
            shop = GroupReuser(self._history, self._world.fork(), self._partitions)
            self.calls.run(shop.live(lambda: self.is_quiet))
        if self._plan.reuses_communities:
            forum = CommunityReuser(self._history, self._world.fork(), self._partitions)
            self.calls.run(forum.live(lambda: self.is_quiet))

    def _live(self) -> Steps:
        while not self.is_quiet:
            yield self._random.randint(50, 600) * MS
            if self._history.added and self._random.random() < 0.3:
                yield from self._delete_stream()
            dice = self._random.random()
            if dice < 0.3:
                self._backend.post(ERASED, HOME, "forget this", flags=int(MessageFlag.RED_DOT))
            elif dice < 0.4:
                yield from self._erase()
            else:
                yield from self._delete(self._random.choice(self._channels), clears=dice < 0.6)

    def _delete(self, channel: ChannelKey, *, clears: bool) -> Steps:
        last = self._last(channel)
        if not last:
            return
        count = self._random.randint(1, min(3, last))
        # The newest messages are those that conversations show and count as unread.
        first = self._random.choice((1, last + 1 - count))
        sequences = [] if clears else self._random.sample(range(first, last + 1), count)
        yield from self._ask(channel, sequences, self._random.randint(1, last) if clears else 0)

    def _delete_stream(self) -> Steps:
        """Delete a message with a stream: one that is being written, or any earlier one."""
        added = self._history.added
        chosen = self._random.choice((added[-1], self._random.choice(added)))
        yield from self._ask(chosen.channel, [chosen.sequence], 0)

    def _ask(self, channel: ChannelKey, sequences: list[int], upto: int) -> Steps:
        request_id = self._random.randbytes(16)
        operation = DeleteMessages(channel[0], channel[1], sequences, upto, request_id)
        deletion = Deletion(self._world.now, channel, frozenset(sequences), upto)
        self._history.deletions.append(deletion)
        key = route_key_of_channel(channel[0], channel[1])
        if isinstance((yield from writing(key, lambda: operation)), Done):
            deletion.answered = self._world.now

    def _erase(self) -> Steps:
        deletion = Deletion(self._world.now, sender=ERASED)
        self._history.deletions.append(deletion)
        calls, leaves = partition_calls(self._random, self._partitions), self._random.random() < 0.5
        yield from handling(erase(calls, ERASED, leaves=leaves))
        deletion.answered = self._world.now
        self._backend.add_members(GROUP, HOME[1], [ERASED])

    def _last(self, channel: ChannelKey) -> int:
        """Return the last sequence of the channel that was acknowledged."""
        return max(
            [
                answer.sequence
                for sending in self._history.sendings
                if sending.channel == channel and not sending.transient
                if (answer := sending.first_acknowledged) is not None
            ],
            default=0,
        )
