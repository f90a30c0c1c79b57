"""A person who gets commands through so many lists of receivers that the syncs park them.

Several senders and two devices run the handlers of the HTTP API at the same time. So new commands
race with parking and with acknowledgements.
"""

from __future__ import annotations

from collections.abc import Generator, Sequence
from typing import Final

from tools.simulator.checks.history import History, ReceiverCall
from tools.simulator.cluster.nodes import Cluster, GatewayNode
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.calls import Call, Steps, handling, partition_calls
from tools.simulator.world import MS
from zmqim.chat.codes import MessageFlag
from zmqim.chat.operations import SendMessage
from zmqim.chat.results import Result
from zmqim.gateway.stored_message import StoredMessage
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.channels.temporary import TEMPORARY, make_list
from zmqim.http_api.conversations.commands import commands_acknowledged, commands_sync
from zmqim.http_api.conversations.parking import UNPARKED_LISTS_MAX
from zmqim.http_api.conversations.schemas import CommandsAckRequest, CommandsRequest
from zmqim.http_api.messages.send import commit
from zmqim.limits import COMMANDS_SHOWN_MAX

UID: Final = "receiver"
SENDERS: Final = 4
LISTS_EACH: Final = UNPARKED_LISTS_MAX // 2
DEVICES: Final = 2
_COMMAND: Final = int(MessageFlag.SYNC_ONCE)


class ListReceiver(ApiUser):
    """The devices of this person, and the backend that sends the commands."""

    def __init__(self, cluster: Cluster, history: History, gateways: Sequence[GatewayNode]) -> None:
        super().__init__(cluster.world, history, gateways)
        self._noted = history.receiver_calls
        self._partitions = partition_calls(self._random, cluster.ring.partitions)
        self._senders = SENDERS
        self._sent = 0

    def live(self) -> None:
        """Make calls until `is_quiet` is set. Then read all commands that are left."""
        for sender in range(SENDERS):
            self.calls.run(self._send_in_turn(sender))
        for _ in range(DEVICES):
            self.calls.run(self._read())

    def _send_in_turn(self, sender: int) -> Steps:
        lists: list[str] = []
        while not self.is_quiet:
            if len(lists) < LISTS_EACH:
                uids = [UID, f"other-{sender}-{len(lists)}"]
                lists.append((yield from handling(make_list(self._partitions, uids))))
                yield from self._send(lists[-1])
            else:
                yield self._random.randint(1, 500) * MS
                yield from self._send(self._random.choice(lists))
        self._senders -= 1

    def _send(self, channel_id: str) -> Steps:
        self._sent += 1
        name, began = f"command-{self._sent}", self._world.now
        send = SendMessage(TEMPORARY, channel_id, "bot", name, b"do", flags=_COMMAND, backend=True)
        yield from handling(commit(self._partitions, send))
        self._noted.append(ReceiverCall("send", began, self._world.now, frozenset([name])))

    def _read(self) -> Steps:
        while self._senders:
            yield self._random.randint(1, 800) * MS
            shown = yield from self._sync(self._random.choice((3, COMMANDS_SHOWN_MAX)))
            if taken := shown[: self._random.randint(0, len(shown))]:
                data, began = CommandsAckRequest(UID, taken[-1].message_seq), self._world.now
                yield from handling(commands_acknowledged.fn(data, self._partitions))
                self._noted.append(ReceiverCall("syncack", began, self._world.now, _names(taken)))
        yield from self._sync(COMMANDS_SHOWN_MAX)

    def _sync(self, limit: int) -> Generator[Call | int, Result | None, list[StoredMessage]]:
        began, data = self._world.now, CommandsRequest(UID, limit=limit)
        try:
            shown: list[StoredMessage] = yield from handling(
                commands_sync.fn(data, self._partitions)
            )
        except ApiProblem as problem:
            if problem.code != "unavailable":
                raise
            return []  # The other device was faster at each try.
        is_full = len(shown) == limit
        self._noted.append(ReceiverCall("sync", began, self._world.now, _names(shown), is_full))
        return shown


def _names(commands: list[StoredMessage]) -> frozenset[str]:
    return frozenset(one.client_msg_no for one in commands)
