"""The endpoint of a process on the bus: its sockets, links and membership, with a few methods.

All three kinds of process use the endpoint in the same way. A process with a poll loop (router,
storage) repeats these steps: ``wait`` → ``turn`` → `feed` its core → `perform_send` for its effects
→ ``flush``. A gateway uses asyncio: it registers `fds` as readers, and does the same steps at each
wake-up and at `next_wake`.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from random import Random
from typing import Final, NamedTuple, Protocol, assert_never

import msgspec

from zmqim.bus.arrivals import (
    Arrival,
    Buffer,
    Connected,
    FromAccepted,
    FromDialed,
    FromPublisher,
    KeyRefused,
    Lost,
    LostRoute,
    NameFaults,
)
from zmqim.bus.effects import BusSend, LinkState, Peer, ProcessSeen, SeenLeader, View
from zmqim.bus.frames.codes import MESSAGE_CODES
from zmqim.bus.frames.envelope import Codec, Header
from zmqim.bus.frames.frame_errors import BadVersion, ForeignFrame, FrameError, LinkFault
from zmqim.bus.frames.outbox import LinkOutbox
from zmqim.bus.gossip.membership import ClusterMembership, Expected
from zmqim.bus.messages import (
    CommandAnswer,
    CommandQuery,
    DeliverAck,
    Description,
    DescriptionQuery,
    Heartbeat,
    Hello,
    JoinRefused,
    Load,
    Mark,
    Member,
    MemberState,
    Message,
    NoticeAcks,
    Piece,
    PushPull,
    Receipt,
    Role,
    Underway,
)
from zmqim.bus.pacing.pacer import LinkPacer
from zmqim.bus.peers.admission import Terms, is_name, routing_id
from zmqim.bus.peers.claims import has_known_codes, valid_rows, with_valid_suspects
from zmqim.bus.peers.foreign_peers import (
    ANOTHER_CLUSTER,
    ANOTHER_KEY,
    KEYS_DIFFER,
    REFUSED_HINT,
    TOO_OLD,
    ForeignPeers,
    key_refusal,
    release_refusal,
    version_refusal,
)
from zmqim.bus.peers.link_events import (
    Asked,
    Left,
    LinkEvent,
    PeerDown,
    PeerUp,
    Place,
    ReceivedMessage,
    Refused,
    Reply,
    SayHello,
    Transmit,
)
from zmqim.bus.peers.links import PeerLinks, are_linked, dials, live_member
from zmqim.bus.sockets import HEARTBEAT_FRAME_BYTES_MAX, TOPIC, FrameSendResult, Sockets
from zmqim.errors import NotAdmitted, TopologyError
from zmqim.ids import HLC_COUNTER_BITS, ClusterId, Milliseconds, NodeName, WallMilliseconds
from zmqim.limits import HEAR_ALL_MAX, LINK_SILENCE_MS_MAX, OUTSIDE_GATEWAYS_MAX
from zmqim.releases import PREVIOUS
from zmqim.topology import read_learned
from zmqim.topology.layout import LAYOUT_LEVEL
from zmqim.topology.ring.document import RingDocument, first_ring_hash_of, key_digests, ring_of
from zmqim.topology.values import Topology

LEAVE_LINGER_MS = 200
"""Maximum time for writing the Goodbyes of a process that stops. When reached: its sockets are
closed."""
ACK_DELAY_MS_MAX = 25
"""Maximum time for which the acknowledgement of a push or a notice waits for another message to the
same process. When reached: the acknowledgement gets a frame of its own."""
FLUSH_RETRY_MS = 2
"""Pause before a process gives ZeroMQ a rejected frame again."""
DESCRIPTION_REPEAT_MS = 500
"""Time after which a process asks again for a newer description of the cluster."""
PACERS_TICK_MS = 200
"""Interval at which a process checks its links to other hosts. An idle process waits for the turn
of its next heartbeat."""

LAGS_KEPT: Final = 10
"""Number of seconds whose lags decide whether the process is overloaded."""
_OWN_MESSAGES: Final = frozenset((PushPull, DescriptionQuery, Description, Piece, Mark, Receipt))
"""Messages for the endpoint itself. All others are for the core."""
_DELAYED_MESSAGES: Final = frozenset((DeliverAck, NoticeAcks))
"""Messages that no client waits for. They travel in the frame of the next other message,
which saves their receiver a turn."""
_ANSWERED_CODES: Final = (MESSAGE_CODES[Hello], MESSAGE_CODES[CommandQuery])
"""Messages to which a foreign peer gets a response."""
TOPICS: Final = {Role.GATEWAY: TOPIC + b"g", Role.ROUTER: TOPIC + b"r", Role.STORAGE: TOPIC + b"s"}


class ViewChanged(NamedTuple):
    """Gossip sees other live processes than before."""

    view: View


class TopologyChanged(NamedTuple):
    """This process has learned a newer description of the cluster."""

    topology: Topology


class LinkChanged(NamedTuple):
    """A link to another host has a new state."""

    name: NodeName
    state: LinkState


CommandReply = Callable[[str], Mapping[str, object]]
"""Returns the response to a CLI command's request. The argument is the text of the request."""
BusEvent = PeerUp | PeerDown | LinkChanged | ViewChanged | TopologyChanged | ReceivedMessage


class BusCore(Protocol):
    """The methods of a core (zmqim.bus.effects) that the bus calls."""

    def peer_up(self, now: Milliseconds, peer: Peer) -> None: ...
    def peer_down(self, now: Milliseconds, name: NodeName) -> None: ...
    def link_changed(self, now: Milliseconds, name: NodeName, state: LinkState) -> None: ...
    def view_changed(self, now: Milliseconds, view: View) -> None: ...
    def topology_changed(self, now: Milliseconds, topology: Topology) -> None: ...
    def receive(self, now: Milliseconds, source: NodeName, message: Message) -> None: ...
    def undeliverable(self, now: Milliseconds, to: NodeName, message: Message) -> None: ...


class Wires(Protocol):
    """The methods of `zmqim.bus.sockets.Sockets` that the endpoint needs.

    The simulator has wires of its own.
    """

    counters: dict[str, int]

    def send_dialed(self, name: NodeName, frame: Buffer) -> FrameSendResult: ...
    def send_accepted(self, route: bytes, frame: Buffer) -> FrameSendResult: ...
    def publish(self, topic: bytes, frame: Buffer) -> None: ...
    def dial(self, name: NodeName, address: str) -> None: ...
    def hang_up(self, name: NodeName) -> None: ...
    def hear_only(self, addresses: Mapping[str, NodeName]) -> None: ...
    def mute(self, names: Collection[NodeName]) -> None: ...
    def receive(self) -> list[Arrival]: ...
    def wait(self, timeout_ms: int, extra_fds: Sequence[int] = ()) -> list[int]: ...
    def fds(self) -> tuple[int, ...]: ...
    def may_be_readable(self) -> bool: ...
    def close(self, linger_ms: int = 0) -> None: ...


def _tell_nobody(_text: str) -> None:
    """Write no log. Tests and the simulator have none."""


def _keep_nothing(_topology: Topology) -> None:
    """Keep no description for the next start. Tests and the simulator do not need it."""


class BusEndpoint:
    """The sockets, links and membership of one process.

    A new endpoint binds and connects at once.
    """

    def __init__(
        self,
        identity: Peer,
        topology: Topology,
        ring: RingDocument,
        random: Random,
        now: Milliseconds,
        open_wires: Callable[..., Wires] = Sockets,
        warn: Callable[[str], object] = _tell_nobody,
        keep: Callable[[Topology], object] = _keep_nothing,
        build: str = "",
        paces_all: bool = False,
    ) -> None:
        """Open the sockets. Raise `PortInUse` if another program uses an address.

        `identity` names this process and its incarnation. `warn` writes a warning to the log.
        `keep` gets each newer description of the cluster. `build` is the build of zmqim that the
        process runs. With `paces_all` each link counts as a link between hosts.
        """
        places = _places_of(topology)
        home = next(place for place in places if place.name == identity.name)
        others = [place for place in places if place.name != identity.name]
        heard = _heard_by(identity, others)
        self._topology = topology
        self._keep = keep
        self._ask_at = now
        self._dialed = {place.name: place.address for place in others if dials(identity, place)}
        self._me = identity
        self._started = self._now = now
        self._codec = Codec(topology.cluster_id, identity.node_uuid, identity.incarnation)
        self._topic = TOPICS[Role(identity.role)]
        self._links = PeerLinks(
            identity, home, others, _terms_of(topology, places, ring), now, paces_all
        )
        self._membership = ClusterMembership(
            live_member(identity, home),
            ring.version,
            first_ring_hash_of(topology),
            random,
            _expected(identity, others, heard),
            build,
        )
        self._publishers = {place.pub_address: place.name for place in heard}
        self._muted = self._membership.muted
        self._load = Load()
        self._lags: deque[int] = deque(maxlen=LAGS_KEPT)
        """The last values of `Load.loop_lag_ms`."""
        self._version = -1
        """Version of the last view that the core got."""
        self._events: list[BusEvent] = []
        self._outboxes: dict[NodeName, LinkOutbox] = {}
        """The send queue of each link that is up."""
        self._waiting: dict[NodeName, LinkOutbox] = {}
        """The queues that have messages. The queue that has waited longest comes first."""
        self._delayed: dict[NodeName, int] = {}
        """The queues with delayed acknowledgements, and when each is due, earliest first."""
        self._pacers: dict[NodeName, LinkPacer] = {}
        """The pacer of each link to another host."""
        self._pacers_due = now
        self._changed: dict[NodeName, LinkPacer] = {}
        """The pacers whose new state the core has not got yet."""
        self._joined: deque[Arrival] = deque()
        """Frames whose last piece has just arrived."""
        self._dropped: Counter[str] = Counter()
        """Counts of dropped frames by kind, and of rejected messages."""
        self._bad_description = ""
        self._foreign_peers = ForeignPeers()
        self._too_old: dict[NodeName, tuple[bytes, int]] = {}
        """By process of the topology: its last incarnation that ran a release before PREVIOUS."""
        self._name_faults: list[str] = []
        self._warn = warn
        self._wall_ms = 0
        self.hear_time: Callable[[int], object] = int
        """Gets the time in each heartbeat of a storage."""
        self.tells_time = True
        """False while the heartbeats of this process must carry 0 in place of its time."""
        self.doubts_time: Callable[[], bool] = bool
        """Returns True while this process needs these times. Then it mutes no storage."""
        self.answers: dict[str, CommandReply] = {"clock": lambda _: {"wall_ms": self._wall_ms}}
        """By name of the request: the function that responds to CLI commands, which may run on
        other hosts."""
        self._linger_ms = 0
        self._sockets = open_wires(
            routing_id(identity.name, identity.node_uuid, identity.incarnation),
            router=None if identity.role == Role.GATEWAY else home.address,
            publisher=home.pub_address,
            dialed={place.name: place.address for place in others if dials(identity, place)},
            heard=self._publishers,
            random=random,
        )

    # ---- the turn ----------------------------------------------------------------------------

    def turn(self, now: Milliseconds, wall_ms: WallMilliseconds) -> list[BusEvent]:
        """Receive a bounded batch, do what is due, and return the events.

        Raise `NotAdmitted` (exit code 8) if more processes disagree with this one about the
        topology than agree.
        """
        self._now = now
        self._wall_ms = wall_ms
        for arrival in self._sockets.receive():
            self._arrive(now, arrival)
            while self._joined:
                self._arrive(now, self._joined.popleft())
        for description in self._foreign_peers.lines_to_log(now):
            self._warn(description)
        self._links.tick(now)
        self._carry(now)
        self._run_membership(now, wall_ms)
        if self._pacers and now >= self._pacers_due:
            self._tick_pacers(now)
        self.flush(now)
        events, self._events = self._events, []
        while self._changed:
            name, pacer = self._changed.popitem()
            events.append(LinkChanged(name, pacer.state()))
        return events

    def _arrive(self, now: Milliseconds, arrival: Arrival) -> None:
        """Handle one event of the sockets. Count and drop an invalid frame."""
        try:
            self._take(now, arrival)
        except (FrameError, LinkFault) as fault:
            self._dropped[fault.kind] += 1
            if isinstance(fault, ForeignFrame):
                self._meet(now, fault, arrival)
        self._carry(now)

    def adopt(self, now: Milliseconds, topology: Topology) -> None:
        """Take over a newer description of the cluster. An older description changes nothing.
        Update the links, gossip and connections, and tell the core. A removed process keeps its
        connection while its link is up."""
        if topology.version <= self._topology.version:
            return
        self._topology = topology
        places = _places_of(topology)
        others = [place for place in places if place.name != self._me.name]
        self._links.adopt(now, others, _terms_of(topology, places, ring_of(topology)))
        heard = _heard_by(self._me, others)
        self._membership.adopt(topology.version, _expected(self._me, others, heard))
        self._publishers = {place.pub_address: place.name for place in heard}
        self._hear_outside_gateways()
        dialed = {place.name: place.address for place in others if dials(self._me, place)}
        for name, address in sorted(dialed.items()):
            if self._dialed.get(name) != address:
                self._sockets.dial(name, address)
        for name in sorted(self._dialed.keys() - dialed.keys()):
            if self._links.link_to(name) is None:
                self._sockets.hang_up(name)
        self._dialed = dialed
        self._keep(topology)
        self._events.append(TopologyChanged(topology))

    def _ask_for_description(self, now: Milliseconds) -> None:
        """Ask a linked process for the cluster's description, if the process knows a newer one."""
        if now < self._ask_at:
            return
        name = next((one for one in self._membership.ahead() if one in self._outboxes), None)
        if name is not None:
            self._ask_at = Milliseconds(now + DESCRIPTION_REPEAT_MS)
            self.send(now, name, DescriptionQuery())

    def _described(self, now: Milliseconds, source: NodeName, text: str) -> None:
        """Adopt the description of the cluster that `source` has sent, or warn if it is invalid."""
        try:
            topology = read_learned(text)
        except TopologyError as error:
            self._dropped["bad_descriptions"] += 1
            if text != self._bad_description:  # The next response may be the same.
                self._bad_description = text
                self._warn(f"{source} sent a description of the cluster that is not valid: {error}")
        else:
            self.adopt(now, topology)

    def _take(self, now: Milliseconds, arrival: Arrival) -> None:
        """Decode a frame, and give its messages to the links or to gossip. Pass other events of the
        sockets on to the links. Raise `FrameError` or `LinkFault` for an invalid frame."""
        match arrival:
            case FromDialed(name, frame):
                header, messages = self._codec.decode(frame)
                self._check_release(header)
                self._links.receive_dialed(now, name, header, messages)
            case FromAccepted(route, frame):
                header, messages = self._codec.decode(frame)
                self._check_release(header)
                self._links.receive_accepted(now, route, header, messages)
            case FromPublisher(frame):
                header, messages = self._codec.decode(frame)
                for message in messages:
                    if (
                        not isinstance(message, Heartbeat)
                        or header[:2] != (message.node_uuid, message.incarnation)
                        or not is_name(message.name)
                        or not has_known_codes(message)
                    ):
                        raise LinkFault("bad_heartbeat", "not a valid heartbeat of its sender")
                    if message.level < PREVIOUS.feature_level:
                        self._shut_out(now, message)
                    self._check_release(header)
                    self._membership.heartbeat_heard(now, with_valid_suspects(message))
                    if message.role == Role.STORAGE:
                        self.hear_time(message.hlc >> HLC_COUNTER_BITS)
            case Connected(name):
                self._links.connected(now, name)
            case Lost(name):
                self._links.disconnected(now, name)
            case LostRoute(route):
                self._links.disconnected_route(now, route)
            case KeyRefused(name):
                self._foreign_peers.note(now, name, ANOTHER_KEY)
                self._links.differs(now, name, key_refusal(name, self._me.name), KEYS_DIFFER)
            case NameFaults(descriptions):
                for description in descriptions:
                    if description not in self._name_faults:
                        self._warn(description)
                self._name_faults = descriptions
            case _:
                assert_never(arrival)

    def _shut_out(self, now: Milliseconds, heartbeat: Heartbeat) -> None:
        """End the link to a process of the topology whose release is too old, and remember its
        incarnation, so that its later frames are dropped. Only heartbeats show the release."""
        name = NodeName(heartbeat.name)
        if not heartbeat.build or name not in self._publishers.values():
            return  # A gateway in another language has no release.
        self._too_old[name] = heartbeat.node_uuid, heartbeat.incarnation
        self._foreign_peers.note(now, name, TOO_OLD)
        self._links.disconnected(now, name)
        self._links.differs(now, name, release_refusal(name))

    def _check_release(self, header: Header) -> None:
        """Raise `LinkFault` if the frame comes from a process whose release is too old."""
        if self._too_old and header[:2] in self._too_old.values():
            raise LinkFault("bad_version", "a frame of a release that is too old")

    def _meet(self, now: Milliseconds, foreign: ForeignFrame, arrival: Arrival) -> None:
        """Warn about a foreign peer (of another cluster or protocol version) in the log, and reject
        its Hello or command."""
        name, me = foreign.name, self._me
        kind = foreign.version if isinstance(foreign, BadVersion) else ANOTHER_CLUSTER
        self._foreign_peers.note(now, name, kind)
        if isinstance(foreign, BadVersion):
            refusal = JoinRefused(version_refusal(name, foreign.version, me.name), [])
            self._links.differs(now, NodeName(name), refusal.sentence)
        else:
            refusal = JoinRefused(f"{me.name} belongs to another cluster", ["cluster", "id"])
        if isinstance(arrival, FromAccepted) and foreign.code in _ANSWERED_CODES:
            cluster, header = ClusterId(foreign.cluster), foreign.header
            codec = Codec(cluster, me.node_uuid, me.incarnation, foreign.version)
            frame = codec.encode(refusal, header.from_node, header.from_incarnation, header.link)
            self._sockets.send_accepted(arrival.route, frame)

    def _carry(self, now: Milliseconds) -> None:
        """Take the pending events of the links. Queue ordinary messages for the core, and handle
        the other events here."""
        for event in self._links.take():
            if type(event) is ReceivedMessage and type(event.message) not in _OWN_MESSAGES:
                self._events.append(event)  # Nearly all events are messages for the core.
            else:
                self._carry_one(now, event)

    def _carry_one(self, now: Milliseconds, event: LinkEvent) -> None:
        """Handle an event of the links: a message for the endpoint itself, a link that came up or
        went down, or something to send.

        `PushPull` is gossip's exchange of member tables. `Asked` is a CLI command's request.
        `Refused` means that the cluster does not admit this process.
        """
        match event:
            case ReceivedMessage(source, message):
                if isinstance(message, PushPull):
                    rows = valid_rows(message.members)
                    if len(rows) < len(message.members):
                        self._dropped["bad_body"] += 1
                    self._membership.table_received(now, rows)
                    if not message.answer:
                        self.send(now, source, PushPull(True, self._table_for(source)))
                elif isinstance(message, DescriptionQuery):
                    self.send(now, source, Description(self._topology.text))
                elif isinstance(message, Description):
                    self._described(now, source, message.text)
                else:
                    self._give_to_pacer(now, source, message)
            case PeerUp(peer):
                self._open_outbox(now, peer)
                self._events.append(event)
            case PeerDown(name):
                self._drop_outbox(name)
                self._membership.link_down(now, name)
                self._events.append(event)
                if self._links.is_forgotten(name):
                    self._sockets.hang_up(name)
            case Left(name):
                self._membership.goodbye_heard(now, name)
            case Transmit(name, message):
                self.send(now, name, message)
            case SayHello(name, hello, number):
                self._sockets.send_dialed(name, self._codec.encode(hello, link=number))
            case Reply(route, message, header):
                frame = self._codec.encode(
                    message, header.from_node, header.from_incarnation, header.link
                )
                self._sockets.send_accepted(route, frame)
            case Asked(route, query, header):
                reply = self.answers.get(query.question)
                found = {"error": "unknown question"} if reply is None else reply(query.text)
                answer = CommandAnswer(msgspec.json.encode(found, enc_hook=str))
                self._carry_one(now, Reply(route, answer, header))
            case Refused(description):
                raise NotAdmitted(
                    f"{self._me.name} is not admitted: {description}.",
                    hint=REFUSED_HINT,
                )
            case _:
                assert_never(event)

    def _open_outbox(self, now: Milliseconds, peer: Peer) -> None:
        """Create the send queue of a new link, and its pacer if the link is paced. Tell gossip
        about the link."""
        link = self._links.link_to(peer.name)
        if link is not None:  # Otherwise the same frame also ended the link, and PeerDown follows.
            header = self._codec.header(peer.node_uuid, peer.incarnation, link.number)
            outbox = self._outboxes[peer.name] = LinkOutbox(header, link.route)
            if link.is_paced:
                self._pacers[peer.name] = self._changed[peer.name] = LinkPacer(outbox, header)
            self._membership.table_received(now, [self._links.member_of(peer.name)])
            self._membership.link_up(now, peer.name)

    def _drop_outbox(self, name: NodeName) -> None:
        """Discard the send queue and the pacer of a link that is down, and count the lost
        messages."""
        self._waiting.pop(name, None)
        self._delayed.pop(name, None)
        self._pacers.pop(name, None)
        self._changed.pop(name, None)
        outbox = self._outboxes.pop(name, None)
        if outbox is not None:
            self._dropped["messages_dropped_with_link"] += outbox.messages

    def _give_to_pacer(self, now: Milliseconds, name: NodeName, message: Message) -> None:
        """Give a Receipt, Mark or Piece to the link's pacer, which controls the flow between hosts.
        Queue a frame whose last piece has arrived."""
        pacer = self._pacers.get(name)
        if pacer is None:
            self._dropped["out_of_order"] += 1
            return
        outbox = self._waiting[name] = self._outboxes[name]
        if isinstance(message, Receipt):
            pacer.take_receipt(now, message)
            self._changed[name] = pacer
        elif isinstance(message, Mark) and pacer.take_mark(now, message):
            self._changed[name] = pacer
        elif isinstance(message, Piece):
            try:
                frame = pacer.joiner.take(message)
            except LinkFault as fault:
                self._dropped[fault.kind] += 1
                return
            if frame is not None and outbox.route:
                self._joined.append(FromAccepted(outbox.route, frame))
            elif frame is not None:
                self._joined.append(FromDialed(name, frame))

    def _tick_pacers(self, now: Milliseconds) -> None:
        """Run the timers of the pacers that are not idle, and have their links flushed."""
        self._pacers_due = Milliseconds(now + PACERS_TICK_MS)
        for name, pacer in self._pacers.items():
            if pacer.is_at_rest:
                continue
            self._waiting[name] = self._outboxes[name]
            if pacer.tick(now):
                self._changed[name] = pacer

    def _run_membership(self, now: Milliseconds, wall_ms: WallMilliseconds) -> None:
        """Do the due work of gossip: publish a heartbeat, exchange member tables, and report a
        changed view of the live processes."""
        self._membership.hear_all(self.doubts_time())
        hlc = wall_ms << HLC_COUNTER_BITS if self.tells_time else 0
        tick = self._membership.tick(now, self._load, hlc)
        if tick.publish is not None:
            self._publish(tick.publish)
        if self._membership.muted is not self._muted:
            self._muted = self._membership.muted
            self._sockets.mute(self._muted)
        self._ask_for_description(now)
        if tick.push_pull_with is not None:
            table = PushPull(False, self._table_for(tick.push_pull_with))
            self.send(now, tick.push_pull_with, table)
        if self._membership.version != self._version:
            self._version = self._membership.version
            self._events.append(ViewChanged(self._membership.view()))
            self._hear_outside_gateways()

    def _publish(self, heartbeat: Heartbeat) -> None:
        """Publish a heartbeat; without loads and probes if it would be too large."""
        frame = self._codec.encode(heartbeat)
        if len(frame) > HEARTBEAT_FRAME_BYTES_MAX:
            # Subscribers would drop the connection. They can do without loads and probes.
            relay = heartbeat.relay
            if relay is not None:
                relay = msgspec.structs.replace(relay, loads=[])
            frame = self._codec.encode(msgspec.structs.replace(heartbeat, relay=relay, probes=[]))
        self._sockets.publish(self._topic, frame)

    def _table_for(self, name: NodeName) -> list[Member]:
        """Return the table for a linked process: the members that the process hears, and itself. In
        a cluster of up to HEAR_ALL_MAX processes, that is the whole member table."""
        members = self._membership.members()
        link = self._links.link_to(name)
        if link is None or len(self._topology.processes()) <= HEAR_ALL_MAX:
            return members
        return [one for one in members if one.name == name or are_linked(one, link.place)]

    def _hear_outside_gateways(self) -> None:
        """Subscribe to gateways outside the topology, whose addresses are in the member table."""
        present = [
            (member.pub_address, NodeName(member.name))
            for member in self._membership.members()
            if member.pub_address
            and member.state <= MemberState.SUSPECT
            and member.name != self._me.name
            and member.pub_address not in self._publishers
        ]
        self._sockets.hear_only(dict(present[:OUTSIDE_GATEWAYS_MAX]) | self._publishers)

    # ---- sending -----------------------------------------------------------------------------

    def send(self, now: Milliseconds, to: NodeName, message: Message) -> bool:
        """Queue a message for a linked process.

        Return False if there is no link, or if the queue does not take the message. `Underway`, a
        hint that responses are on their way, is silently dropped for a peer that does not know it.
        An acknowledgement waits up to ACK_DELAY_MS_MAX to share a frame.
        """
        outbox = self._outboxes.get(to)
        if outbox is None:
            refusal = "sends_without_link"
        elif to in self._pacers:
            refusal = self._pacers[to].put(now, message)
        elif type(message) is Underway and not self._links.can_pace(to):
            return True
        else:
            refusal = outbox.put(message)
        if outbox is None or refusal:
            self._dropped[refusal] += 1
            return False
        if type(message) not in _DELAYED_MESSAGES:
            self._waiting[to] = outbox
        elif to not in self._delayed:
            self._delayed[to] = now + ACK_DELAY_MS_MAX
        return True

    def flush(self, now: Milliseconds) -> None:
        """Give the waiting frames of each process to ZeroMQ, without blocking. If ZeroMQ rejects a
        frame, the later frames for that process wait too."""
        for name, due in self._delayed.items():
            if due > now:
                break
            self._waiting[name] = self._outboxes[name]
        if not self._waiting:
            return
        for name, outbox in list(self._waiting.items()):
            self._delayed.pop(name, None)
            sent = self._empty(now, name, outbox)
            if sent is FrameSendResult.TAKEN:
                del self._waiting[name]
            elif sent is FrameSendResult.UNREACHABLE:
                self._links.disconnected(now, name)
        self._carry(now)

    def _empty(self, now: Milliseconds, name: NodeName, outbox: LinkOutbox) -> FrameSendResult:
        """Give the frames of one queue to ZeroMQ. Return TAKEN if it accepted all of them."""
        pacer = self._pacers.get(name)
        while pacer is not None and (frame := pacer.next_frame(now)) is not None:
            sent = self._transmit(name, outbox.route, frame)
            if sent is not FrameSendResult.TAKEN:
                return sent
            pacer.taken()
        while outbox.messages:
            sent = self._transmit(name, outbox.route, outbox.next_frame())
            if sent is not FrameSendResult.TAKEN:
                return sent
            outbox.taken()
        return FrameSendResult.TAKEN

    def _transmit(self, name: NodeName, route: bytes, frame: bytearray) -> FrameSendResult:
        """Give a frame to ZeroMQ: on the connection that the peer opened, if there is a `route`,
        and else on the one that this process opened to `name`."""
        if route:
            return self._sockets.send_accepted(route, frame)
        return self._sockets.send_dialed(name, frame)

    # ---- waiting -----------------------------------------------------------------------------

    def wait(self, timeout_ms: int, extra_fds: Sequence[int] = ()) -> list[int]:
        """Wait until the bus or one of `extra_fds` is readable, at most `timeout_ms`. Return the
        readable `extra_fds`."""
        if self._events:
            timeout_ms = 0
        elif self._waiting:
            timeout_ms = min(timeout_ms, FLUSH_RETRY_MS)
        return self._sockets.wait(timeout_ms, extra_fds)

    def fds(self) -> tuple[int, ...]:
        """Return the file descriptors for asyncio's add_reader. They never change.

        The descriptors are edge-triggered, so call `turn` at each wake-up and at `next_wake`.
        """
        return self._sockets.fds()

    def next_wake(self, now: Milliseconds) -> Milliseconds:
        """Return the latest time for the next `turn`. Call `flush` first."""
        if self._events or self._sockets.may_be_readable():
            return now
        wake = min(self._links.next_wake(), self._membership.next_wake())
        if self._waiting:
            wake = min(wake, now + FLUSH_RETRY_MS)
        if self._delayed:
            wake = min(wake, next(iter(self._delayed.values())))
        return Milliseconds(wake)

    # ---- queries -----------------------------------------------------------------------------

    @property
    def topology(self) -> Topology:
        return self._topology

    def outdated(self, level: int = LAYOUT_LEVEL) -> list[NodeName]:
        """Return the processes whose version of zmqim does not know this feature level. Without
        `level`, return those that do not know layouts (`zmqim apply`)."""
        too_old = map(NodeName, self._foreign_peers.too_old(self._now))
        return sorted({*self._membership.below(level), *too_old})

    def unheard(self) -> list[NodeName]:
        """Return the processes of the topology whose feature level is unknown."""
        return self._membership.unheard()

    def note_cluster_level(self, level: int) -> None:
        """Take over the feature level that the meta group has set, and tell the other processes."""
        self._membership.cluster_level = max(self._membership.cluster_level, level)

    def introduce(self, secrets: Mapping[str, object]) -> dict[str, object]:
        """Return what a new host must know, for `zmqim join`: the cluster's description, the hosts
        with live processes, and `secrets`."""
        hosts = {one.host for one in self.members() if one.state <= MemberState.SUSPECT}
        topology = self._topology
        return {
            "description": topology.text,
            "version": topology.version,
            "hosts": sorted(hosts),
            **secrets,
        }

    def members(self) -> list[Member]:
        return self._membership.members()

    def view(self) -> View:
        return self._membership.view()

    def set_load(self, load: Load) -> None:
        """Take the load of the last second for the next heartbeats. Add the median of the event
        loop's lag over LAGS_KEPT seconds, or 0 until there are enough values."""
        self._lags.append(load.loop_lag_ms)
        usual = sorted(self._lags)[LAGS_KEPT // 2] if len(self._lags) == LAGS_KEPT else 0
        self._load = msgspec.structs.replace(load, loop_lag_p50_ms=usual)

    def set_fingerprints(self, fingerprints: dict[str, bytes]) -> None:
        """Take the fingerprints of this host's secrets for the next heartbeats."""
        self._membership.fingerprints = fingerprints

    def publish_probes(self, answered: Mapping[int, SeenLeader]) -> None:
        """Publish in each further heartbeat what this router has seen of the partitions' leaders.
        `answered` is by partition, and the caller keeps updating it."""
        self._membership.own_probes = answered

    def seen_leaders(self) -> list[SeenLeader]:
        """Return what the live, linked routers have seen of the partitions' leaders through their
        probes, the oldest first."""
        return self._membership.seen_leaders()

    def problems(self) -> list[str]:
        """Return descriptions of problems with links and members, for the operator."""
        return [
            *self._name_faults,
            *self._foreign_peers.problems(self._now),
            *self._links.problems(),
            *self._membership.problems(),
        ]

    def seen(self) -> dict[str, object]:
        """Return what `zmqim status` shows about the other processes, as JSON.

        `members` has all processes that gossip knows. `strangers` has the foreign peers: processes
        of another cluster, protocol version or bus key. `refused` and `unreached` have a reason for
        each process.
        """
        foreign_peers = self._foreign_peers.names(self._now)
        differing = dict.fromkeys(map(str, self._membership.differing()), "their topologies differ")
        refused = differing | self._links.refused()
        is_new = self._now - self._started < LINK_SILENCE_MS_MAX
        missing = [] if is_new else map(str, self._membership.missing())
        unreached = dict.fromkeys(missing, "no heartbeat has come yet")
        unreached |= self._links.unlinked(self._now)
        return {
            "members": [
                {**one._asdict(), "load": msgspec.structs.asdict(one.load)}
                for one in self.processes()
            ],
            "feature_level": self._membership.cluster_level,
            "secrets_differ": self._membership.differing_secrets(),
            "strangers": sorted(foreign_peers),
            "refused": {name: why for name, why in refused.items() if name not in foreign_peers},
            "unreached": {
                name: why
                for name, why in unreached.items()
                if name not in foreign_peers and name not in refused
            },
        }

    def processes(self) -> list[ProcessSeen]:
        """Return all processes that gossip knows, with this one. Distant processes, which only the
        routers hear, have the incarnation 0 and no load."""
        builds, loads = self._membership.builds(), self._membership.loads()
        distant = [
            ProcessSeen(
                one.name,
                Role(one.role).name.lower(),
                "alive",
                one.host,
                0,
                builds[one.name],
                Load(),
            )
            for one in self._membership.distant()
        ]
        return distant + [
            ProcessSeen(
                member.name,
                Role(member.role).name.lower(),
                MemberState(member.state).name.lower(),
                member.host,
                member.incarnation,
                builds.get(member.name, ""),
                loads.get(member.name, Load()),
            )
            for member in self.members()
        ]

    def counters(self) -> dict[str, int]:
        return {**self._sockets.counters, **self._dropped}

    # ---- the end -----------------------------------------------------------------------------

    def leave(self, now: Milliseconds) -> None:
        """Send a Goodbye on each link, and publish that this process has left. Only
        `close` may follow."""
        self._links.leave(now)
        self._carry(now)
        self.flush(now)
        self._publish(self._membership.leave(now))
        self._linger_ms = LEAVE_LINGER_MS

    def close(self) -> None:
        """Close all sockets, after at most LEAVE_LINGER_MS."""
        self._sockets.close(self._linger_ms)


def feed(core: BusCore, now: Milliseconds, events: Iterable[BusEvent]) -> None:
    """Pass the events of the bus to a core."""
    for event in events:
        match event:
            case ReceivedMessage(source, message):
                core.receive(now, source, message)
            case PeerUp(peer):
                core.peer_up(now, peer)
            case PeerDown(name):
                core.peer_down(now, name)
            case LinkChanged(name, state):
                core.link_changed(now, name, state)
            case ViewChanged(view):
                core.view_changed(now, view)
            case TopologyChanged(topology):
                core.topology_changed(now, topology)
            case _:
                assert_never(event)


def perform_send(endpoint: BusEndpoint, core: BusCore, now: Milliseconds, effect: BusSend) -> bool:
    """Perform a `BusSend`, or give a rejected message back to the core as `undeliverable`.

    Return False after a rejection, because the core then needs another turn.
    """
    if endpoint.send(now, effect.to, effect.message):
        return True
    core.undeliverable(now, effect.to, effect.message)
    return False


def _places_of(topology: Topology) -> list[Place]:
    return [Place(p.name, p.role, p.host, p.address, p.pub_address) for p in topology.processes()]


def _terms_of(topology: Topology, places: Iterable[Place], ring: RingDocument) -> Terms:
    """Return the facts of the topology that two processes compare before they link."""
    return Terms(
        roles={place.name: place.role for place in places},
        ring_hash=first_ring_hash_of(topology),
        ring_document=ring.to_json(),
        key_digests=key_digests(topology),
        version=topology.version,
    )


def _heard_by(me: Peer, others: list[Place]) -> list[Place]:
    """Return the processes whose heartbeats this process gets: all in a small cluster, and
    otherwise only those with which it has a link."""
    if len(others) < HEAR_ALL_MAX:
        return others
    return [place for place in others if are_linked(me, place)]


def _expected(me: Peer, places: Iterable[Place], heard: Iterable[Place]) -> list[Expected]:
    """Return the other processes of the topology for gossip, each with whether this process hears
    it and links to it."""
    names = {place.name for place in heard}
    return [
        Expected(
            one.name,
            one.role,
            one.host,
            one.address,
            one.pub_address,
            is_heard=one.name in names,
            is_linked=are_linked(me, one),
        )
        for one in places
    ]
