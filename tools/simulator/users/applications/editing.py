"""A group whose messages change, and devices that are away for a while and then catch up.

One application makes all changes of its group, one after the other. So it knows without the
cluster what each message must show after each change.
"""

from __future__ import annotations

from base64 import b64decode
from collections.abc import Sequence
from typing import Final

import msgspec

from tools.simulator.checks.changes import CaughtUp, Displayed, Intended
from tools.simulator.checks.history import MARKER, History
from tools.simulator.cluster.nodes import GatewayNode
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.calls import Steps, handling, partition_calls, reading, writing
from tools.simulator.users.channels import GROUP
from tools.simulator.world import MS, World
from zmqim.chat.channels import route_key_of_channel
from zmqim.chat.features.changes.model import PINS_MAX, EditMessage, Pin, React, RecallMessage
from zmqim.chat.operations import AddMembers, DeleteMessages, EraseUser, Operation, SendMessage
from zmqim.chat.queries import HeadsQuery, HeadWanted, MessagesQuery
from zmqim.chat.results import HeadsPage, MessagesPage, Sent
from zmqim.gateway.stored_message import Reaction, StoredMessage, stored_messages
from zmqim.http_api.messages.changes.feed import message_updates
from zmqim.http_api.messages.changes.schemas import UpdatesRequest

DEVICES: Final = (("ann", 300), ("ann", 4_000), ("bob", 1_000))
"""The user of each device, and the longest time in milliseconds for which the device is away."""
WEIGHTS: Final = {"send": 8, "edit": 8, "react": 10, "pin": 4, "recall": 2, "delete": 2}
RESETS: Final = {"clear": 1, "erase": 1}
"""Changes of every second group only, because a reset repairs a device that has missed a change."""
_DELETED: Final = Intended(MARKER)


class Editor(ApiUser):
    """The application of one group, with the devices of the members."""

    def __init__(
        self, world: World, history: History, gateways: Sequence[GatewayNode], number: int
    ) -> None:
        super().__init__(world, history, gateways)
        self._name = name = f"edited{number}"
        self._weights = WEIGHTS if number % 2 else WEIGHTS | RESETS
        self._key = route_key_of_channel(GROUP, name)
        self._guest = f"guest-of-{name}"
        self._uids = ["ann", "bob", self._guest]
        self._partitions = partition_calls(world.fork(), gateways[0].cluster.ring.partitions)
        self._sent: dict[int, tuple[int, str]] = {}
        """The id and the sender of each message, by sequence."""
        self._states: list[dict[int, Intended]] = [{}]
        """All messages after each change. The last change may have no answer yet."""
        self._answered = 0
        """The place in `_states` of the last change with an answer."""
        self._has_ended = False

    def live(self) -> None:
        """Change messages until `is_quiet` is set. Then each device catches up once more."""
        self.calls.run(self._live())

    def _live(self) -> Steps:
        yield from self._write(AddMembers(GROUP, self._name, self._uids))
        for uid, away_ms in DEVICES:
            self.calls.run(self._device(_Device(uid), away_ms))
        while not self.is_quiet:
            yield self._random.randint(10, 150) * MS
            state = dict(self._states[-1])
            self._states.append(state)
            (kind,) = self._random.choices(list(self._weights), list(self._weights.values()))
            whole = [sequence for sequence, one in state.items() if one != _DELETED]
            if kind == "send" or not whole:
                yield from self._send(state)
            elif kind == "erase":
                yield from self._erase(state)
            else:
                yield from self._write(self._change(state, kind, self._random.choice(whole)))
            self._answered += 1
        self._has_ended = True

    def _write(self, operation: Operation) -> Steps:
        yield from writing(self._key, lambda: operation)

    def _send(self, state: dict[int, Intended]) -> Steps:
        uid, text = self._random.choice(self._uids), f"draft {self._answered}"
        send = SendMessage(GROUP, self._name, uid, text, text.encode())
        sent = yield from writing(self._key, lambda: send)
        assert isinstance(sent, Sent), sent
        self._sent[sent.sequence] = sent.message_id, uid
        state[sent.sequence] = Intended(send.payload)

    def _erase(self, state: dict[int, Intended]) -> Steps:
        for sequence, one in state.items():
            kept = frozenset(pair for pair in one.reactions if pair[0] != self._guest)
            is_own = self._sent[sequence][1] == self._guest
            state[sequence] = _DELETED if is_own else one._replace(reactions=kept)
        yield from self._write(EraseUser(self._guest, self._random.randbytes(16)))
        yield from self._write(DeleteMessages(GROUP, self._name, [], erased_uid=self._guest))

    def _change(self, state: dict[int, Intended], kind: str, sequence: int) -> Operation:
        """Make a change in `state`, and return the operation that makes it in the cluster."""
        old, uid, on = state[sequence], self._random.choice(self._uids), self._random.random() < 0.7
        named = (GROUP, self._name, self._sent[sequence][0], uid, self._random.randbytes(16))
        if kind == "edit":
            text = f"edit {self._answered}"
            state[sequence] = old._replace(payload=text.encode(), version=old.version + 1)
            return EditMessage(*named, text.encode(), old.version, text)
        if kind == "react":
            emoji = self._random.choice("+-")
            reactions = old.reactions | {(uid, emoji)} if on else old.reactions - {(uid, emoji)}
            state[sequence] = old._replace(reactions=reactions)
            return React(*named, emoji, on)
        if kind == "pin":
            on = on and sum(one.is_pinned for one in state.values()) < PINS_MAX
            state[sequence] = old._replace(is_pinned=on)
            return Pin(*named, on)
        if kind == "clear":
            state.update({one: _DELETED for one in state if one <= sequence})
            return DeleteMessages(GROUP, self._name, [], sequence)
        state[sequence] = _DELETED
        if kind == "recall":
            return RecallMessage(*named)
        return DeleteMessages(GROUP, self._name, [sequence])

    def _device(self, device: _Device, away_ms: int) -> Steps:
        is_last = False
        while not is_last:
            yield self._random.randint(1, away_ms) * MS
            is_last, began = self._has_ended, self._answered
            query = HeadsQuery(device.uid, [HeadWanted(GROUP, self._name, 0)])
            change = (yield from reading(self._key, query, HeadsPage)).heads[0].change
            if change != device.change:
                yield from self._read_feed(device)
                device.change = change
            yield from self._read_history(device)
            self._history.caught_up.append(
                CaughtUp(
                    self._name, device.uid, dict(device.shown), device.first, self._states[began:]
                )
            )

    def _read_feed(self, device: _Device) -> Steps:
        more = True
        while more:
            limit = self._random.choice((2, 100))
            request = UpdatesRequest(self._name, GROUP, device.uid, device.cursor, limit)
            page = yield from handling(message_updates.fn(request, self._partitions))
            if page.reset_required:
                device.shown.clear()
            for message in page.updates:
                if int(message.message_seq) in device.shown:
                    device.take(message)
            device.cursor, more = page.next_update_cursor, page.more

    def _read_history(self, device: _Device) -> Steps:
        """Read only the messages that the device lacks."""
        more = True
        while more:
            start = max(device.shown, default=0) + 1
            query = MessagesQuery(GROUP, self._name, device.uid, start, 0, 20, 1)
            page = yield from reading(self._key, query, MessagesPage)
            for message in stored_messages(page.messages, [], self._name, basic=True):
                device.take(message)
            device.first, more = page.first_sequence, page.more


class _Device:
    """The data that a device keeps of its group."""

    def __init__(self, uid: str) -> None:
        self.uid = uid
        self.cursor = ""
        self.change = -1
        self.first = 1
        self.shown: dict[int, Displayed] = {}

    def take(self, message: StoredMessage) -> None:
        reactions = msgspec.convert(message.reactions or [], list[Reaction])
        self.shown[int(message.message_seq)] = Displayed(
            b64decode(message.payload),
            0 if message.is_deleted else int(message.version or 0),
            sorted((one.emoji, one.count, one.mine) for one in reactions),
            bool(message.is_pinned),
        )
