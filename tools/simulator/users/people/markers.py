"""A group with one author, whose other members send their read marks as EVENTs."""

from __future__ import annotations

import json
from collections.abc import Sequence
from functools import partial
from random import Random
from typing import Final

from tools.simulator.checks.history import History
from tools.simulator.checks.read_marks import HeardMark, StoredMark
from tools.simulator.cluster.nodes import GatewayNode
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.calls import Steps, reading, storing
from tools.simulator.users.channels import GROUP
from tools.simulator.users.people.clients import CONNECT_PATIENCE, VERSION
from tools.simulator.users.people.connections import EventLink, Link
from tools.simulator.world import MS, World
from zmqim.chat.channels import route_key_of_channel, route_key_of_user
from zmqim.chat.features.receipts.model import (
    READ_EVENT,
    READ_EVENT_MEMBERS_MAX,
    Positions,
    PositionsQuery,
)
from zmqim.chat.operations import AddMembers, SendMessage, SetToken
from zmqim.gateway.marks.packets import MARK, MARKED
from zmqim.gateway.outbound.capabilities import ENABLE
from zmqim.gateway.sessions.tokens import token_hash
from zmqim.wkproto.packets import Connack, Connect, Event, FromServer, Recv, Recvack

_TOKEN: Final = "marks"
_CAPABILITIES: Final = b'{"enabled":true,"receipts":true,"details":true,"marks":true}'


class Markers(ApiUser):
    """The group and its devices. Every second group is too large for events to all members."""

    def __init__(
        self, world: World, history: History, gateways: Sequence[GatewayNode], number: int
    ) -> None:
        super().__init__(world, history, gateways)
        self.name = f"marked{number}"
        self.author = f"author-of-{self.name}"
        self.world = world
        self.history = history
        self.gateways = gateways
        self.stored = 0
        """The last message that surely exists. The next one may exist too."""
        self.marked: dict[str, int] = {}
        """The highest mark of each user."""
        self._uids = [self.author, *[f"reader{one}-of-{self.name}" for one in range(3)]]
        self._absent = [f"absent{one}" for one in range(READ_EVENT_MEMBERS_MAX * (number % 2))]

    def live(self) -> None:
        """Send and mark until `is_quiet` is set, and the author has then heard of a new mark."""
        self.calls.run(self._live())

    def most(self, uid: str) -> int:
        """Return the highest position that `uid` can have."""
        return min(self.marked.get(uid, 0), self.stored + 1)

    def _live(self) -> Steps:
        key, random = route_key_of_channel(GROUP, self.name), self._random
        for uid in self._uids:
            salt = random.randbytes(16)
            token = SetToken(uid, 0, 0, salt, token_hash(salt, _TOKEN))
            yield from storing(route_key_of_user(uid), token)
        yield from storing(key, AddMembers(GROUP, self.name, self._uids + self._absent))
        author, *readers = [_Device(self, uid, random) for uid in [*self._uids, self._uids[1]]]
        last_loud = 0
        while not self.is_quiet or author.tick <= last_loud:
            if not self.is_quiet:
                last_loud = self.stored + 1
            yield from storing(
                key, SendMessage(GROUP, self.name, self.author, f"{self.stored}", b".")
            )
            self.stored += 1
            for device in [author, *readers]:
                device.connect()
            for device in random.sample(readers, 3):
                yield random.choice((1, 30, 200)) * MS
                device.mark(random.choice((0, 0, 0, -2, 1_000)))
        for device in [author, *readers]:
            device.cut()


class _Device:
    def __init__(self, group: Markers, uid: str, random: Random) -> None:
        self.uid = uid
        self.history = History()  # The checks of pushes do not know this group.
        self.tick = 0
        """The highest mark of another user that the present session has heard of."""
        self._group = group
        self._random = random
        self._name = random.randbytes(4).hex()
        self._link: Link | None = None
        self._is_open = False
        self._existed: dict[int, int] = {}
        """For each marked sequence: the last message that existed before the first such mark."""

    def connect(self) -> None:
        if self._link is not None:
            return
        world, gateway = self._group.world, self._random.choice(self._group.gateways)
        link = EventLink(world, self._random, gateway, self)
        if link.is_open:
            gateway.core.offer_read_marks(True)
            self._link, self.tick = link, 0
            link.send(Connect(VERSION, 0, self._name, self.uid, _TOKEN, 0, ""))
            world.after(CONNECT_PATIENCE, partial(self._give_up, link))

    def _give_up(self, link: Link) -> None:
        if self._link is link and not self._is_open:
            self.cut()

    def cut(self) -> None:
        if self._link is not None:
            self._link.cut()
            self.lost(self._link)

    def lost(self, link: Link) -> None:
        if self._link is link:
            self._link, self._is_open = None, False

    def mark(self, offset: int) -> None:
        """Mark the message that lies `offset` after the last one."""
        group = self._group
        if self._link is None or not self._is_open:
            return
        sequence = max(1, group.stored + offset)
        group.marked[self.uid] = max(sequence, group.marked.get(self.uid, 0))
        self._existed.setdefault(sequence, group.stored)
        data = {"channel_id": group.name, "channel_type": GROUP, "read_seq": sequence}
        self._link.send(Event("", MARK, 0, json.dumps(data).encode()))

    def take(self, link: Link, packets: Sequence[FromServer]) -> None:
        for packet in packets if self._link is link else ():
            if isinstance(packet, Connack):
                self._is_open = True
                link.send(Event("", ENABLE, 0, _CAPABILITIES))
            elif isinstance(packet, Recv):
                link.send(Recvack(packet.message_id, packet.message_seq))
            elif isinstance(packet, Event):
                self._take_event(packet)

    def _take_event(self, event: Event) -> None:
        group, data = self._group, json.loads(event.data)
        if event.event_type == MARKED and data["stored"]:
            group.calls.run(self._check(min(data["read_seq"], self._existed[data["read_seq"]])))
        elif event.event_type == READ_EVENT:
            reader, sequence, is_author = data["uid"], data["read_seq"], self.uid == group.author
            heard = HeardMark(self.uid, is_author, reader, sequence, group.most(reader), self.tick)
            group.history.heard_marks.append(heard)
            if reader != self.uid:
                self.tick = max(self.tick, sequence)

    def _check(self, least: int) -> Steps:
        group, query = self._group, PositionsQuery(GROUP, self._group.name, [self.uid])
        found = (yield from reading(route_key_of_user(self.uid), query, Positions)).sequences[0]
        group.history.stored_marks.append(StoredMark(self.uid, found, least, group.most(self.uid)))
