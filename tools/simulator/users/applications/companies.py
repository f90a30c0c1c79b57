"""Three tenants with equal names and a shared bot. Their users and a careless backend name the
channels of all tenants. Check I-98 judges what gets through."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Final

from tools.simulator.checks.history import History
from tools.simulator.checks.tenants import SHARED_UID, Contact
from tools.simulator.cluster.nodes import GatewayNode
from tools.simulator.users.applications.backend import Backend
from tools.simulator.users.calls import Calls, Steps, handling, partition_calls
from tools.simulator.users.people.clients import CONNECT_PATIENCE
from tools.simulator.users.people.connections import EventLink, Link
from tools.simulator.world import MS, World
from zmqim.chat.channels import route_key_of_channel
from zmqim.chat.codes import ChannelType, Reason
from zmqim.chat.machine.rows.keys import MEMBER_TAG
from zmqim.chat.machine.state import ChatState
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.calls.route import BODY
from zmqim.http_api.channels.handlers import add_subscribers
from zmqim.http_api.channels.schemas import SubscribersRequest
from zmqim.http_api.partitions.tenants import check_request
from zmqim.topology.values import Topology
from zmqim.wkproto.packets import Connack, Connect, FromServer, Recv, Recvack, Send, Sendack

TOPOLOGY_LINE: Final = f'chat = {{ tenant_separator = ":", shared_uids = ["{SHARED_UID}"] }}'
_PREFIXES: Final = ("acme:", "globex:", "")
_UIDS: Final = [f"{prefix}{name}" for prefix in _PREFIXES for name in ("ada", "bob")]
_WITH_MEMBERS: Final = [
    (int(kind), f"{prefix}staff")
    for prefix in _PREFIXES
    for kind in (ChannelType.GROUP, ChannelType.INFO)
]
_CHANNELS: Final = [
    *_WITH_MEMBERS,
    *((int(kind), uid) for kind in (ChannelType.PERSON, ChannelType.AGENT) for uid in _UIDS),
    *((int(ChannelType.CUSTOMER_SERVICE), f"{uid}|{_PREFIXES[0]}shop") for uid in _UIDS),
    (int(ChannelType.PERSON), SHARED_UID),
]
_OWN_REASONS: Final = (Reason.CHANNEL_ID_ERROR, Reason.RATE_LIMITED)
"""The reasons that a gateway can give by itself. Any other could tell that a channel exists."""


class Companies:
    """The users and the backend of all tenants."""

    def __init__(
        self,
        world: World,
        history: History,
        gateways: Sequence[GatewayNode],
        backend: Backend,
        topology: Topology,
    ) -> None:
        self.is_quiet = False
        self.world, self.gateways, self.contacts = world, gateways, history.contacts
        self.random = world.fork()
        self.calls = Calls(world, gateways)
        self._caller = partition_calls(self.random, topology.partitions, chat=topology.chat)
        self._people = [_Employee(self, uid) for uid in (*_UIDS, SHARED_UID)]
        for one in self._people:
            backend.set_token(one.uid, 0, one.uid)
        for kind, name in _WITH_MEMBERS:
            backend.add_members(kind, name, [name.replace("staff", "ada"), SHARED_UID])

    def live(self) -> None:
        """Let everybody act until `is_quiet` is set."""
        self.calls.run(self._add_anybody())
        for one in self._people:
            self.calls.run(one.live())

    def note_members(self, state_of: Callable[[bytes], ChatState]) -> None:
        """Note the stored members of each channel."""
        for kind, name in _WITH_MEMBERS:
            state = state_of(route_key_of_channel(kind, name))
            for uid, _ in state.sets.rows(MEMBER_TAG, state.heads.find(kind, name), "", None):
                self.contacts.append(Contact("is a member", uid, (name,)))

    def _add_anybody(self) -> Steps:
        while not self.is_quiet:
            yield self.random.randint(100, 600) * MS
            (kind, name), uid = self.random.choice(_WITH_MEMBERS), self.random.choice(_UIDS)
            data = SubscribersRequest(channel_id=name, channel_type=kind, subscribers=[uid])
            with suppress(ApiProblem):
                check_request(self._caller, add_subscribers, {BODY: data})
                yield from handling(add_subscribers.fn(data, self._caller))


class _Employee:
    """A user who writes to any channel, and retries nothing."""

    def __init__(self, companies: Companies, uid: str) -> None:
        self.uid = uid
        self.history = History()
        """Takes the notes of the links. The other checks do not know these channels."""
        self._companies = companies
        self._link: Link | None = None
        self._is_logged_in = False
        self._named: list[str] = []

    def live(self) -> Steps:
        companies, random, patience = self._companies, self._companies.random, 0
        while not companies.is_quiet:
            if self._link is not None and self._is_logged_in:
                kind, name = random.choice(_CHANNELS)
                number = len(self._named)
                self._named.append(name)
                self._link.send(Send(number, f"t{number}", name, kind, b"hello, company"))
            elif self._link is None or companies.world.now > patience:
                self._leave()
                self._link = EventLink(
                    companies.world, random, random.choice(companies.gateways), self
                )
                self._link.send(Connect(5, 0, "phone", self.uid, self.uid, 0, ""))
                patience = companies.world.now + CONNECT_PATIENCE
            yield random.randint(50, 400) * MS
        self._leave()

    def take(self, link: Link, packets: Sequence[FromServer]) -> None:
        note = self._companies.contacts.append
        for one in packets:
            if isinstance(one, Connack) and link is self._link:
                self._is_logged_in = one.reason == Reason.SUCCESS
            elif isinstance(one, Recv):
                note(Contact("got a message", self.uid, (one.from_uid, one.channel_id)))
                link.send(Recvack(one.message_id, one.message_seq))
            elif isinstance(one, Sendack) and one.reason not in _OWN_REASONS:
                note(Contact(f"got reason {one.reason}", self.uid, (self._named[one.client_seq],)))

    def lost(self, link: Link) -> None:
        if link is self._link:
            self._leave()

    def _leave(self) -> None:
        if self._link is not None:
            self._link.cut()
        self._link, self._is_logged_in = None, False
