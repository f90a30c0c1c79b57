"""Links: which incarnation (run) of which process is at the other end of a connection, and whether
it is alive.

ZeroMQ reconnects silently, keeps the queues of dead processes, and reports no lost frames. So each
pair of processes agrees on a *link* by Hello and Welcome. The side that opened the connection
numbers the links. Every later frame names the incarnations of both ends and this number, and other
frames are dropped.

A link ends after silence, a Goodbye or a lost connection, or if the peer does not know the link
(WhoAreYou). Then the core gets a PeerDown, and the side that opens connections sends a Hello with
the next number.

This module does no input or output. `zmqim.bus.peers.link_table` has the whole state machine.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from msgspec.structs import replace

from zmqim.bus.effects import Peer
from zmqim.bus.frames.envelope import Header
from zmqim.bus.frames.frame_errors import LinkFault
from zmqim.bus.messages import (
    CommandQuery,
    Goodbye,
    Hello,
    JoinRefused,
    Member,
    MemberState,
    Message,
    Ping,
    Role,
    Welcome,
    WhoAreYou,
)
from zmqim.bus.peers.admission import Terms, difference_of, is_name, refusal_of, routing_id
from zmqim.bus.peers.link import NO_ANSWER, PeerLink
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
from zmqim.bus.peers.link_table import (
    OCCURRENCES,
    TRANSITIONS,
    Occurrence,
    PeerLinkAction,
    PeerLinkState,
)
from zmqim.ids import Milliseconds, NodeName
from zmqim.limits import LINK_PING_MS, LINK_SILENCE_MS_MAX, OUTSIDE_GATEWAYS_MAX

HELLO_RETRY_MS = 100
"""Pause before a Hello without a response is repeated."""
JOIN_GRACE_MS = 1_000
"""Maximum time for which more processes may disagree with this process about the topology than
agree. When reached: this process stops with exit code 8."""
JOIN_SETTLED_MS = 10_000
"""Time after which a process that agrees with others keeps running, even if processes with another
topology appear."""

PING_ALONG_MS: Final = LINK_PING_MS // 2
"""Silence from which a link gets its Ping together with the Ping of another link. So the links of
an idle process soon have their Pings at the same time, and the responses share a turn."""
ACCEPTED_PING_MS: Final = LINK_PING_MS + 250
"""Silence after which the accepting side sends a Ping. The dialling side usually comes first."""
LINKS_A_MS: Final = 16
"""Number of links for which `tick` waits one more millisecond, because it checks all of them."""


class _Arrival:
    """A message on its way through the table.

    This is a plain class for the same reason as `zmqim.bus.effects.BusSend`.
    """

    __slots__ = ("header", "link", "message", "now", "route")

    def __init__(
        self, now: Milliseconds, link: PeerLink, route: bytes, header: Header, message: Message
    ) -> None:
        self.now = now
        self.link = link
        self.route = route
        self.header = header
        self.message = message


class _Rejected(NamedTuple):
    """A process of the topology whose Hello was rejected: the first time, the last
    time, and the reason."""

    since: int
    last: int
    description: str
    reason: str
    """The reason in words that name no process."""


def dials(me: Peer | Place | Member, place: Peer | Place | Member) -> bool:
    """Return True if `me` opens the connection to `place`.

    Gateways connect to routers. Routers connect to storages and to routers with later names.
    Storages connect to storages with later names.
    """
    if me.role == Role.GATEWAY:
        return place.role == Role.ROUTER
    if me.role == Role.ROUTER and place.role == Role.STORAGE:
        return True
    return place.role == me.role and place.name > me.name


def are_linked(one: Peer | Place | Member, other: Peer | Place | Member) -> bool:
    """Return True if these two processes have a link."""
    return dials(one, other) or dials(other, one)


class PeerLinks:
    """All links of one process."""

    def __init__(
        self,
        me: Peer,
        home: Place,
        places: Iterable[Place],
        terms: Terms,
        now: Milliseconds,
        paces_all: bool = False,
    ) -> None:
        """Create the links. `home` is the place of `me`, and `places` are the other processes.

        Links between hosts are paced, and with `paces_all` the links within a host too.
        """
        self._paces_all = paces_all
        self._me = me
        self._terms = terms
        self._started = now
        self._places = {place.name: place for place in places}
        self._links = {
            place.name: PeerLink(place, PeerLinkState.CONNECTING, now)
            for place in self._places.values()
            if dials(me, place)
        }
        self._home = home
        self._hello, self._welcome = self._greetings()
        self._names: dict[bytes, NodeName] = {}
        """By routing id: the process whose link uses it."""
        self._rejected: dict[NodeName, _Rejected] = {}
        self._taken: dict[NodeName, int] = {}
        """By name: the last time at which a second process tried to use this name."""
        self._settled = False
        self._leaving = False
        self._due = now
        self._events: list[LinkEvent] = []
        self._actions = {
            PeerLinkAction.IGNORE: self._ignore,
            PeerLinkAction.FAULT: self._fault,
            PeerLinkAction.STALE: self._stale,
            PeerLinkAction.COME_UP: self._come_up,
            PeerLinkAction.NOTE_REFUSAL: self._note_refusal,
            PeerLinkAction.ADMIT: self._admit,
            PeerLinkAction.READMIT: self._readmit,
            PeerLinkAction.ASK: self._ask,
            PeerLinkAction.TAKE_PING: self._take_ping,
            PeerLinkAction.TAKE_DATA: self._take_data,
            PeerLinkAction.TAKE_GOODBYE: self._take_goodbye,
            PeerLinkAction.ANSWER_QUESTION: self._answer_question,
            PeerLinkAction.ANSWER_COMMAND: self._answer_command,
        }

    def _greetings(self) -> tuple[Hello, Welcome]:
        """Return the Hello and the Welcome with which this process introduces itself and its
        topology."""
        me, home, terms = self._me, self._home, self._terms
        hello = Hello(
            me.name,
            me.role,
            home.host,
            me.node_uuid,
            me.incarnation,
            home.pub_address,
            terms.ring_hash,
            dict(terms.key_digests),
            terms.version,
            can_pace=True,
        )
        identity = (me.name, me.role, me.node_uuid, me.incarnation)
        return hello, Welcome(*identity, terms.ring_hash, terms.ring_document)

    # ---- events ----------------------------------------------------------------------------

    def adopt(self, now: Milliseconds, places: Iterable[Place], terms: Terms) -> None:
        """Take over a new description of the cluster, which names the processes in `places`. Begin
        links to new processes, and give up those to removed processes that are not up. Forget
        earlier rejections."""
        self._terms = terms
        self._places = {place.name: place for place in places}
        self._hello, self._welcome = self._greetings()
        for name, place in self._places.items():
            if not dials(self._me, place):
                continue
            link = self._links.get(name)
            if link is not None and link.place.address != place.address:
                # The process has left the cluster, and another one has joined under its name.
                self._apply(now, link, Occurrence.DISCONNECT)
                link = None
            if link is None:
                self._links[name] = PeerLink(place, PeerLinkState.CONNECTING, now)
        for name, link in list(self._links.items()):
            if link.state is PeerLinkState.CONNECTING and name not in self._places:
                del self._links[name]
        self._rejected.clear()
        self._due = now

    def receive_dialed(
        self, now: Milliseconds, name: NodeName, header: Header, messages: Iterator[Message]
    ) -> None:
        """Handle a frame on the connection that this process opened to `name`.

        Raise `LinkFault` if the frame does not fit the link. Errors of `messages` are passed on.
        """
        link = self._links.get(name)
        if link is None:
            raise LinkFault("stale_frame", f"{name} does not belong to the cluster any more")
        self._receive(now, link, b"", header, next(messages), messages)

    def receive_accepted(
        self, now: Milliseconds, route: bytes, header: Header, messages: Iterator[Message]
    ) -> None:
        """Handle a frame on a connection that the peer opened. `route` is ZeroMQ's id of that peer.
        A sender without a link gets a temporary VACANT link, which a valid Hello brings up.

        Raise `LinkFault` if the frame does not fit the link. Errors of `messages` are passed on.
        """
        first = next(messages)
        if isinstance(first, Hello):
            name = self._name_in(first, route, header)
        else:
            name = self._names.get(route, NodeName(""))
        link = self._links.get(name)
        if link is None:
            role = self._terms.roles.get(name, Role.GATEWAY)
            link = PeerLink(Place(name, role, "", "", ""), PeerLinkState.VACANT, now)
        self._receive(now, link, route, header, first, messages)

    def _receive(
        self,
        now: Milliseconds,
        link: PeerLink,
        route: bytes,
        header: Header,
        first: Message,
        rest: Iterator[Message],
    ) -> None:
        """Handle the messages of one frame in order. Drop the rest of the frame if the link is down
        after a message."""
        action = self._act(_Arrival(now, link, route, header, first))
        name = link.place.name
        for message in rest:
            # The header was checked with the first message of data.
            if action is PeerLinkAction.TAKE_DATA and type(message) not in OCCURRENCES:
                self._events.append(ReceivedMessage(name, message))
                continue
            if not link.stands:
                return
            if isinstance(message, Hello):
                raise LinkFault("out_of_order", "a Hello that is not the first of its frame")
            action = self._act(_Arrival(now, link, route, header, message))

    def _act(self, arrival: _Arrival) -> PeerLinkAction:
        """Perform the action that the state table has for this message, and return the action."""
        occurrence = OCCURRENCES.get(type(arrival.message), Occurrence.DATA)
        action = TRANSITIONS[arrival.link.state][occurrence]
        self._actions[action](arrival)
        return action

    def connected(self, now: Milliseconds, name: NodeName) -> None:
        """Send a Hello at once, because the connection to `name` is up. A peer that has rejected
        this process keeps its slower retries."""
        link = self._links.get(name)
        if link is not None and link.state is PeerLinkState.CONNECTING and not link.refused_since:
            link.hello_due = self._due = now

    def disconnected(self, now: Milliseconds, name: NodeName) -> None:
        """Note that the connection to `name` is lost or cannot be written to."""
        self._apply(now, self._links.get(name), Occurrence.DISCONNECT)

    def disconnected_route(self, now: Milliseconds, route: bytes) -> None:
        """Note that the connection with the routing id `route` is lost."""
        name = self._names.get(route)
        if name is not None:
            self.disconnected(now, name)

    def differs(
        self, now: Milliseconds, name: NodeName, description: str, reason: str = ""
    ) -> None:
        """Note that `name` has another protocol version or bus key. If more peers differ than
        agree, this process stops.

        `reason` says the same without names. A name that the topology does not link to this process
        is ignored.
        """
        place = self._places.get(name)
        if place is not None and are_linked(self._me, place):
            self._reject(now, name, JoinRefused(description, []), reason)

    def tick(self, now: Milliseconds) -> None:
        """Send Hellos and Pings that are due, and end silent links."""
        if now < self._due:
            return
        self._due = Milliseconds(now + LINK_PING_MS)
        links = list(self._links.values())
        is_pinging = any(link.stands and now >= _ping_due(link) for link in links)
        for link in links:
            self._watch(now, link, is_pinging)
        self._judge_ourselves(now)
        # Each link has its own times. A process with many links checks several of them at once.
        self._due = Milliseconds(max(self._due, now + len(self._links) // LINKS_A_MS))

    def leave(self, now: Milliseconds) -> None:
        """Send a Goodbye on each link. No process is admitted from now on."""
        self._leaving = True
        for name, link in self._links.items():
            if link.stands:
                self._events.append(Transmit(name, Goodbye()))

    def take(self) -> list[LinkEvent]:
        """Return the events since the last call, in order."""
        events, self._events = self._events, []
        return events

    # ---- queries ---------------------------------------------------------------------------

    def next_wake(self) -> Milliseconds:
        return self._due

    def link_to(self, name: NodeName) -> PeerLink | None:
        """Return the link to `name` if it is up."""
        link = self._links.get(name)
        return link if link is not None and link.stands else None

    def can_pace(self, name: NodeName) -> bool:
        """Return True if the Hello of `name` has said that it knows the messages of pacing."""
        link = self._links.get(name)
        return link is not None and link.can_pace

    def member_of(self, name: NodeName) -> Member:
        """Return the process at the other end of a link, in the form that gossip uses."""
        link = self._links[name]
        assert link.peer is not None
        return live_member(link.peer, link.place)

    def is_forgotten(self, name: NodeName) -> bool:
        """Return True if the cluster has no process of this name any more, and no link to it."""
        return name not in self._places and name not in self._links

    def unlinked(self, now: Milliseconds) -> dict[str, str]:
        """Return the processes whose link has been down for LINK_SILENCE_MS_MAX, with the reasons.

        Only connections that this process opens count.
        """
        return {
            str(name): link.reason
            for name, link in self._links.items()
            if not link.stands
            and link.refused_since is None
            and now - link.since >= LINK_SILENCE_MS_MAX
        }

    def refused(self) -> dict[str, str]:
        """Return the processes that reject this one or are rejected, each with the reason."""
        found = {str(name): one.reason for name, one in self._rejected.items()}
        return found | {
            str(name): link.reason
            for name, link in self._links.items()
            if link.refused_since is not None
        }

    def problems(self) -> list[str]:
        """Return a warning for each name that two processes use."""
        return [f"a second process calls itself {name}" for name in sorted(self._taken)]

    # ---- time ------------------------------------------------------------------------------

    def _watch(self, now: Milliseconds, link: PeerLink, is_pinging: bool) -> None:
        """Do the due work of one link: repeat its Hello, send a Ping, or end the link after
        silence. `is_pinging` says that some link gets a Ping now. Then a dialled link that is half
        due sends its Ping too, so that an idle process wakes less often."""
        if link.state is PeerLinkState.CONNECTING:
            if now >= link.hello_due and not self._leaving:
                pause = LINK_PING_MS if link.refused_since else HELLO_RETRY_MS
                link.hello_due = now + pause
                self._events.append(SayHello(link.place.name, self._hello, link.number))
            self._wake_by(link.hello_due)
            return
        silence = now - link.heard
        if silence >= LINK_SILENCE_MS_MAX:
            self._apply(now, link, Occurrence.SILENCE)
            return
        quiet = now - max(link.heard, link.pinged)
        goes_along = is_pinging and link.state is PeerLinkState.UP and quiet >= PING_ALONG_MS
        if goes_along or now >= _ping_due(link):
            link.pinged = now
            self._events.append(Transmit(link.place.name, Ping(False)))
        self._wake_by(_ping_due(link))
        self._wake_by(link.heard + LINK_SILENCE_MS_MAX)

    def _wake_by(self, when: int) -> None:
        self._due = Milliseconds(min(self._due, when))

    def _judge_ourselves(self, now: Milliseconds) -> None:
        """Stop this process if more peers disagree with it about the topology than agree.

        The first disagreement must be JOIN_GRACE_MS old. A process that has run for JOIN_SETTLED_MS
        and has an agreeing peer never stops for this reason. First forget rejections and name
        conflicts that have not recurred.
        """
        stale = [n for n, one in self._rejected.items() if now - one.last >= LINK_SILENCE_MS_MAX]
        for name in stale:
            del self._rejected[name]
        silent = [n for n, when in self._taken.items() if now - when >= LINK_SILENCE_MS_MAX]
        for name in silent:
            del self._taken[name]
        agreeing = sum(link.stands and link.agrees for link in self._links.values())
        if agreeing and now - self._started >= JOIN_SETTLED_MS:
            # From now on, this process never stops for this reason.
            self._settled = True
        differing = {name: (one.since, one.description) for name, one in self._rejected.items()}
        differing |= {
            name: (link.refused_since, link.complaint)
            for name, link in self._links.items()
            if link.refused_since is not None
        }
        if self._settled or not differing:
            return
        self._wake_by(now + HELLO_RETRY_MS)
        since, description = min(differing.values())
        if len(differing) > agreeing and now - since >= JOIN_GRACE_MS:
            self._events.append(Refused(description))

    # ---- the actions of the table ------------------------------------------------------------

    def _ignore(self, arrival: _Arrival) -> None:
        """Do nothing, for example for a repeated Welcome or for a Goodbye without a link."""

    def _fault(self, arrival: _Arrival) -> None:
        """Raise `LinkFault` for a message that the link's state does not allow."""
        what = type(arrival.message).__name__
        raise LinkFault("out_of_order", f"{what} on a link that is {arrival.link.state.name}")

    def _stale(self, arrival: _Arrival) -> None:
        """Raise `LinkFault` for a frame that is left over from an earlier link or incarnation."""
        raise LinkFault("stale_frame", f"{type(arrival.message).__name__} of a link that is gone")

    def _take_data(self, arrival: _Arrival) -> None:
        self._check_incarnation(arrival)
        arrival.link.heard = arrival.now
        self._events.append(ReceivedMessage(arrival.link.place.name, arrival.message))

    def _take_ping(self, arrival: _Arrival) -> None:
        self._check_incarnation(arrival)
        arrival.link.heard = arrival.now
        assert isinstance(arrival.message, Ping)
        if not arrival.message.answer:
            self._events.append(Transmit(arrival.link.place.name, Ping(True)))

    def _take_goodbye(self, arrival: _Arrival) -> None:
        self._check_incarnation(arrival)
        self._events.append(Left(arrival.link.place.name))
        self._lose(arrival.now, arrival.link)

    def _answer_question(self, arrival: _Arrival) -> None:
        """Handle a WhoAreYou: end the link, because the peer does not know it. Raise `LinkFault` if
        the frame is about an earlier link."""
        header, link = arrival.header, arrival.link
        if header.link != link.number or not self._is_for_us(header):
            self._stale(arrival)
        self._lose(arrival.now, link)

    def _answer_command(self, arrival: _Arrival) -> None:
        """Pass the request of a CLI command on to the endpoint, which responds."""
        assert isinstance(arrival.message, CommandQuery)
        self._events.append(Asked(arrival.route, arrival.message, arrival.header))

    def _ask(self, arrival: _Arrival) -> None:
        """Reply with WhoAreYou to a frame without a link, so that the peer sends a new Hello."""
        self._events.append(Reply(arrival.route, WhoAreYou(), arrival.header))

    def _come_up(self, arrival: _Arrival) -> None:
        """Handle a Welcome: bring the link up if the expected process has answered our Hello.
        Otherwise raise `LinkFault`, as `_stale` does for the answer to an earlier Hello."""
        link, header, welcome = arrival.link, arrival.header, arrival.message
        assert isinstance(welcome, Welcome)
        if header.link != link.number or not self._is_for_us(header):
            self._stale(arrival)
        if welcome.name != link.place.name or welcome.role != link.place.role:
            link.complaint = f"{welcome.name} answers at {link.place.address}"
            link.reason = link.complaint
            raise LinkFault("wrong_name", link.complaint)
        if (welcome.node_uuid, welcome.incarnation) != header[:2]:
            raise LinkFault("bad_welcome", f"the Welcome of {welcome.name} is from another run")
        link.is_paced = welcome.is_paced
        self._stand(arrival.now, link, PeerLinkState.UP, header)

    def _note_refusal(self, arrival: _Arrival) -> None:
        """Record that the peer has rejected our Hello, and retry more slowly."""
        now, link, header, refusal = arrival.now, arrival.link, arrival.header, arrival.message
        assert isinstance(refusal, JoinRefused)
        if header.link != link.number or not self._is_for_us(header):
            self._stale(arrival)
        link.complaint = refusal.sentence
        link.reason = difference_of(refusal)
        if link.refused_since is None:
            link.refused_since = now
        link.hello_due = now + LINK_PING_MS
        self._wake_by(now)

    def _admit(self, arrival: _Arrival) -> None:
        """Handle a Hello: bring the link up and send a Welcome, or reply with JoinRefused. An
        outside gateway is one that the topology does not list; at most OUTSIDE_GATEWAYS_MAX may
        join. A link between two hosts gets flow control (`is_paced`) if the peer supports it."""
        now, link, route = arrival.now, arrival.link, arrival.route
        header, hello = arrival.header, arrival.message
        assert isinstance(hello, Hello)
        name = NodeName(hello.name)
        if self._leaving:
            raise LinkFault("leaving", f"{name} says Hello while we leave")
        refusal = refusal_of(hello, self._me, self._terms)
        is_outside = name not in self._terms.roles
        if (
            refusal is None
            and is_outside
            and self._count_outside_gateways() >= OUTSIDE_GATEWAYS_MAX
        ):
            description = f"{self._me.name} has {OUTSIDE_GATEWAYS_MAX} followers already"
            refusal = JoinRefused(description, [])
        if refusal is not None:
            if name in self._places:
                self._reject(now, name, refusal)
            self._events.append(Reply(route, refusal, header))
            return
        self._rejected.pop(name, None)
        self._taken.pop(name, None)
        link.place = self._places.get(name) or Place(
            name, hello.role, hello.host, "", hello.pub_address
        )
        link.route, link.number = route, header.link
        link.agrees = bool(hello.ring_hash)
        link.can_pace = hello.can_pace
        link.is_paced = hello.can_pace and (self._paces_all or hello.host != self._home.host)
        self._links[name] = link
        self._names[route] = name
        self._stand(now, link, PeerLinkState.ADMITTED, header)
        self._say_welcome(link)

    def _say_welcome(self, link: PeerLink) -> None:
        welcome = replace(self._welcome, is_paced=link.is_paced)
        self._events.append(Transmit(link.place.name, welcome))

    def _readmit(self, arrival: _Arrival) -> None:
        """Handle a Hello for a name that has a link: a repetition, the next link, or another
        incarnation.

        A repetition gets the Welcome again, and an older Hello raises `LinkFault`. So does another
        node with this name, while the present one is still heard. Any other Hello replaces the
        link.
        """
        now, link, header = arrival.now, arrival.link, arrival.header
        peer = link.peer
        assert peer is not None
        if header.from_node != peer.node_uuid:
            if now - link.heard < LINK_SILENCE_MS_MAX:
                self._taken[peer.name] = now
                raise LinkFault("name_taken", f"another process named {peer.name} still runs")
        elif header.from_incarnation < peer.incarnation:
            self._stale(arrival)
        elif header.from_incarnation == peer.incarnation:
            if header.link < link.number:
                self._stale(arrival)
            if header.link == link.number:
                link.heard = now
                self._say_welcome(link)
                return
        self._lose(now, link)
        self._admit(arrival)

    # ---- changes ---------------------------------------------------------------------------

    def _apply(self, now: Milliseconds, link: PeerLink | None, occurrence: Occurrence) -> None:
        """End the link if the state table says so for this silence or disconnect."""
        if link is not None and TRANSITIONS[link.state][occurrence] is PeerLinkAction.GO_DOWN:
            self._lose(now, link)

    def _stand(
        self, now: Milliseconds, link: PeerLink, state: PeerLinkState, header: Header
    ) -> None:
        """Bring the link up with the sender of `header`, and report PeerUp."""
        place = link.place
        link.state = state
        link.since = link.heard = link.pinged = now
        link.complaint = ""
        link.reason = NO_ANSWER
        link.refused_since = None
        link.peer = Peer(place.name, place.role, header.from_node, header.from_incarnation)
        identity = (header.from_node, header.from_incarnation)
        link.header = Header(*identity, self._me.node_uuid, self._me.incarnation, link.number)
        self._wake_by(now + LINK_PING_MS)
        self._events.append(PeerUp(link.peer))

    def _lose(self, now: Milliseconds, link: PeerLink) -> None:
        """End the link, and report PeerDown. If this process dials the peer, begin the next
        link."""
        name = link.place.name
        self._events.append(PeerDown(name))
        if link.state is PeerLinkState.UP and name not in self._places:
            del self._links[name]
        elif link.state is PeerLinkState.UP:
            link.state = PeerLinkState.CONNECTING
            link.number += 1
            link.hello_due = link.since = now
            link.peer = link.header = None
            self._wake_by(now)
        else:
            link.state = PeerLinkState.VACANT
            del self._names[link.route]
            del self._links[name]

    def _reject(
        self, now: Milliseconds, name: NodeName, refusal: JoinRefused, reason: str = ""
    ) -> None:
        """Record that a process of the topology disagrees with this one, for `_judge_ourselves` and
        the status."""
        since = self._rejected[name].since if name in self._rejected else now
        reason = reason or difference_of(refusal)
        self._rejected[name] = _Rejected(since, now, refusal.sentence, reason)
        self._wake_by(now)

    def _count_outside_gateways(self) -> int:
        """Return the number of linked processes that the topology does not list."""
        return sum(name not in self._terms.roles for name in self._links)

    def _name_in(self, hello: Hello, route: bytes, header: Header) -> NodeName:
        """Return the name in a Hello. Raise `LinkFault` if the name is invalid, or if the Hello
        contradicts its header or routing id."""
        identity = (hello.node_uuid, hello.incarnation)
        if (
            identity != header[:2]
            or route != routing_id(hello.name, *identity)
            or not is_name(hello.name)
        ):
            raise LinkFault("bad_hello", "the Hello's name, run and routing id do not agree")
        return NodeName(hello.name)

    def _is_for_us(self, header: Header) -> bool:
        return (header.to_node, header.to_incarnation) == (self._me.node_uuid, self._me.incarnation)

    def _check_incarnation(self, arrival: _Arrival) -> None:
        """Raise `LinkFault` unless the frame belongs to this link."""
        expected = arrival.link.header
        assert expected is not None
        if arrival.header != expected:
            self._stale(arrival)


def _ping_due(link: PeerLink) -> int:
    """Return the latest time for the next Ping on a link that is up. The accepting side waits a
    little longer, so that usually only the dialling side pings."""
    patience = LINK_PING_MS if link.state is PeerLinkState.UP else ACCEPTED_PING_MS
    return max(link.heard + patience, link.pinged + LINK_PING_MS)


def live_member(peer: Peer, place: Place) -> Member:
    """Return a process that is alive, in the form that gossip uses."""
    return Member(
        name=peer.name,
        role=peer.role,
        host=place.host,
        node_uuid=peer.node_uuid,
        incarnation=peer.incarnation,
        refute=0,
        state=MemberState.ALIVE,
        counter=0,
        address=place.address,
        pub_address=place.pub_address,
    )
