"""Sessions at several gateways and calls under /me/, with `[public]` and one real partition."""

import json
from itertools import count
from random import Random

from helpers.clients.group_rig import GroupRig
from helpers.clients.me_rig import ALL_FEATURES
from helpers.cores.gateway_rig import Rig, send_packet, to_client

from zmqim.bus.messages import ItemKind
from zmqim.chat.features.allowances.refusal import refusal_in
from zmqim.chat.tickets import split_ticket
from zmqim.wkproto.packets import Event, Sendack


class PublicRig(GroupRig):
    """`keys` go into `[public]`. The first of `gateways` also serves the calls."""

    def __init__(self, gateways=1, me="", **keys):
        table = ", ".join(f"{key} = {json.dumps(value)}" for key, value in keys.items())
        super().__init__(f"{ALL_FEATURES}{me}\npublic = {{ {table} }}")
        self.gateways = [self.gateway, *(Rig() for _ in range(gateways - 1))]
        self.writes = 0
        self._numbers = count(1)
        for seed, gateway in enumerate(self.gateways):
            gateway.core._random = Random(seed)  # Equal request ids would count as repeats.
            gateway.core.limit_users(self.port.context.topology)
            gateway.up()

    def connect(self, uid, gateway=0):
        """Return a new session of a user."""
        session = next(self._numbers)
        self.gateways[gateway].open_session(session, uid)
        return self.gateways[gateway], session

    def write(self, session, to, payload=b"hi", **fields):
        """Send a message. Return 1, another reason, or the `Refusal` that the client got."""
        gateway, number = session
        gateway.packets(number, send_packet(to, payload, next(self._numbers), **fields))
        *events, self.sendack = to_client(self._answer_all(gateway), number)
        assert isinstance(self.sendack, Sendack)
        if not events:
            return self.sendack.reason
        (event,) = events
        assert isinstance(event, Event)
        refusal = refusal_in(event.data)
        assert (refusal.reason, refusal.client_seq) == (
            self.sendack.reason,
            self.sendack.client_seq,
        )
        return refusal

    def accepted(self, session, receivers, **fields):
        """Write to each receiver, and return the number of accepted messages."""
        return [self.write(session, one, **fields) for one in receivers].count(1)

    def wait(self, seconds):
        """Let time pass, without any timer."""
        self.port.partition.hlc += int(seconds * 1_000) << 16
        for gateway in self.gateways:
            self._answer_all(gateway)
            gateway.now += int(seconds * 1_000)

    def _answer_all(self, gateway):
        effects = gateway.turn()
        while gateway.asked:
            item = gateway.asked[0]
            self.writes += item.kind == ItemKind.WRITE
            gateway.answer(item, self.port._result(item.kind, split_ticket(item.body)[1]))
            effects += gateway.turn()
        return effects
