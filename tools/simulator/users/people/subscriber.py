"""A person who gets the commands of some groups: as a member, with `/message/cmd/bind`, or both.

The backend of this person runs the handlers of the HTTP API, one call after the other. The groups
are in several partitions, so `/message/sync` reads them in bundles (`Together`).
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from tools.simulator.checks.history import History, SubscriberCall, SubscriberStep
from tools.simulator.cluster.nodes import Cluster, GatewayNode
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.calls import Steps, handling, partition_calls
from tools.simulator.users.channels import GROUP
from tools.simulator.world import MS
from zmqim.chat.codes import MessageFlag
from zmqim.chat.operations import SendMessage
from zmqim.chat.queries import OutboxQuery
from zmqim.gateway.stored_message import StoredMessage
from zmqim.http_api.channels.handlers import add_subscribers, remove_subscribers
from zmqim.http_api.channels.schemas import SubscribersRequest
from zmqim.http_api.conversations.commands import (
    bind,
    commands_acknowledged,
    commands_sync,
    unbind,
)
from zmqim.http_api.conversations.schemas import (
    CommandChannelRequest,
    CommandsAckRequest,
    CommandsRequest,
)
from zmqim.http_api.messages.send import commit

UIDS: Final = ("b0", "b1", "b2")
GROUPS_EACH: Final = 6
_CHANGES: Final[tuple[SubscriberCall, ...]] = ("bind", "bind", "unbind", "join", "join", "leave")
_COMMAND: Final = int(MessageFlag.SYNC_ONCE)


class Subscriber(ApiUser):
    """The backend of this person."""

    def __init__(
        self, cluster: Cluster, history: History, gateways: Sequence[GatewayNode], uid: str
    ) -> None:
        """Prepare the calls for `uid`, whose groups nobody else uses."""
        super().__init__(cluster.world, history, gateways)
        self._uid = uid
        self._groups = [f"{uid}-group{number}" for number in range(GROUPS_EACH)]
        self._steps = history.subscriber_steps
        self._partitions = partition_calls(self._random, cluster.ring.partitions)
        self._unreported: set[str] = set()
        """The groups whose outbox may still have a change of members."""

    def live(self) -> None:
        """Make calls until `is_quiet` is set."""
        self.calls.run(self._live())

    def _live(self) -> Steps:
        random = self._random
        for group in self._groups[1:]:
            yield from self._change(group, random.choice(("bind", "join")))
        while not self.is_quiet:
            # Calls without a pause are the most likely ones to meet an old row.
            group = random.choice(self._groups)
            for _ in range(random.randint(1, 8)):
                if random.random() < 0.4:
                    yield from self._send(group)
                else:
                    yield from self._change(group, random.choice(_CHANGES))
            if random.random() < 0.7:
                yield from self._sync()
            yield random.randint(10, 200) * MS
        yield from self._sync()

    def _send(self, group: str) -> Steps:
        name, began = f"command-{len(self._steps)}", self._world.now
        command = SendMessage(GROUP, group, "bot", name, b"do", flags=_COMMAND, backend=True)
        yield from handling(commit(self._partitions, command))
        self._steps.append(SubscriberStep("send", group, self._world.now, frozenset([name]), began))

    def _change(self, group: str, what: SubscriberCall) -> Steps:
        if what in ("bind", "unbind"):
            route = bind if what == "bind" else unbind
            data = CommandChannelRequest(self._uid, group, GROUP)
            yield from handling(route.fn(data, self._partitions))
        else:
            route = add_subscribers if what == "join" else remove_subscribers
            yield from handling(route.fn(SubscribersRequest(group, [self._uid]), self._partitions))
            self._unreported.add(group)
        self._steps.append(SubscriberStep(what, group, self._world.now))

    def _sync(self) -> Steps:
        """Read the commands, and acknowledge the first ones."""
        for group in sorted(self._unreported):
            partition = self._partitions.partition_of_channel((GROUP, group))
            yield from handling(self._partitions.read(OutboxQuery(0).at(partition)))
        self._unreported.clear()
        shown = yield from handling(commands_sync.fn(CommandsRequest(self._uid), self._partitions))
        self._note("sync", shown)
        if taken := shown[: self._random.randint(0, len(shown))]:
            data = CommandsAckRequest(self._uid, taken[-1].message_seq)
            yield from handling(commands_acknowledged.fn(data, self._partitions))
            self._note("syncack", taken)

    def _note(self, what: SubscriberCall, commands: list[StoredMessage]) -> None:
        for group in self._groups:
            names = frozenset(one.client_msg_no for one in commands if one.channel_id == group)
            self._steps.append(SubscriberStep(what, group, self._world.now, names))
