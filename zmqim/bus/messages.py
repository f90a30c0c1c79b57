"""The typed messages of the bus: the body of each frame between two processes.

Each message is a msgpack array of its fields, in order. The `type` byte in the frame says which
message it is (`zmqim.bus.frames.codes`). New fields are only added at the end.
docs/internals/bus-messages.md is generated from this module.

For the manual:

The senders and receivers:

    gateway → router   Submit, Login, Announce, Withdraw, PresenceDigest, PresenceShard,
                       DeliverAck, OnlineQuery, MissingPlan, GatewayCall, PassEvent, Watching
    router → gateway   Answers, LeaderMoved, LoginAck, Kick, Deliver, Dirty, Plan, PresenceDiffers,
                       OnlineAnswer, UserChanged, GatewayCall, PushReport, Audience
    router → storage   Propose, NoticeAcks, Answers (to a Submit of the storage)
    storage → router   Outcomes, NoticeBatches, Submit (outbox: operations for other partitions),
                       Leading (in zmqim.bus.replication)
    storage ↔ storage  zmqim.bus.replication
    all processes      Hello, Welcome, JoinRefused, WhoAreYou, Ping, Goodbye, PushPull,
                       DescriptionQuery, Description; Heartbeat (PUB)
    between hosts      Piece, Mark, Receipt, Underway
    command → router   CommandQuery; the response is CommandAnswer
              storage

A router drops and counts a message of a gateway that this list does not allow. Piece, Mark, Receipt
and Underway come only after a Hello with `can_pace`.
"""

from __future__ import annotations

from enum import IntEnum

import msgspec

from zmqim.ids import Role as Role  # Plug-ins import it from here.


class ItemKind(IntEnum):
    """The kind of a submitted item, which says what its body is."""

    WRITE = 0
    """An encoded operation: the storage logs, commits and applies it."""
    READ = 1
    """An encoded query."""
    TRANSIENT = 2
    """An encoded SendMessage with NO_PERSIST: the leader checks and pushes it, and
    never logs it."""


class OutcomeCode(IntEnum):
    """The result of an item."""

    DONE = 0
    """The item was applied or read. `result` is an encoded `chat.results.Result`."""
    NOT_LEADER = 1
    """Not proposed or read, because this storage is not the leader. `result` is the
    leader's name if known."""
    BUSY = 2
    """Not proposed, because a limit was reached."""
    DISK_FULL = 3
    """Not proposed, because the disk has too little free space."""
    UNAVAILABLE = 4
    """Not proposed or read, because of trouble that can pass. For example, no storage leads the
    partition, or there is no link to its leader."""
    UNKNOWN = 5
    """The item may or may not be applied."""
    BAD_REQUEST = 6
    """Not proposed or read, because the item is invalid. `result` is a text that says why."""


STOPPED = b"stopped"
"""The `result` of UNAVAILABLE if no replica of the partition can apply the next log entry. A retry
does not help before an operator has acted."""


class Body(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """Base of all messages: an immutable msgpack array."""


# ---- links and membership -----------------------------------------------------------------------


class Hello(Body, frozen=True):
    """The first frame of a DEALER on each connection and reconnection.

    `key_digests` has a digest for each topology key that decides the ring, so that a
    rejection can name the keys that differ. An outside gateway (one that the topology does not
    list) sends an empty `ring_hash`. `version` is the version of the cluster's description that the
    sender knows; 0 for none. `can_pace`: the sender knows Piece, Mark, Receipt and Underway.
    """

    name: str
    role: int
    host: str
    node_uuid: bytes
    incarnation: int
    pub_address: str
    ring_hash: bytes
    key_digests: dict[str, str]
    version: int = 0
    can_pace: bool = False


class Welcome(Body, frozen=True):
    """The response to a Hello: the identity of the process that admits the sender of the Hello.

    `ring_document` is the JSON of zmqim.topology.ring, for outside gateways. `is_paced`: both sides
    fit their frames to the rate of the link (`zmqim.bus.pacing`).
    """

    name: str
    role: int
    node_uuid: bytes
    incarnation: int
    ring_hash: bytes
    ring_document: bytes
    is_paced: bool = False


class JoinRefused(Body, frozen=True):
    """The response to a Hello from a process that must not join.

    `sentence` is the reason, and `keys` are the topology keys that differ.
    """

    sentence: str
    keys: list[str]


class WhoAreYou(Body, frozen=True):
    """The response to a frame that belongs to no link of the receiver.

    The sender of the frame then sends a new Hello.
    """


class Ping(Body, frozen=True):
    """A keep-alive on a silent link. The response is a Ping with `answer` true."""

    answer: bool


class Goodbye(Body, frozen=True):
    """The sender is shutting down on purpose. The receiver stops routing messages to it at once."""


class Piece(Body, frozen=True):
    """A part of a frame of `size` bytes. The pieces of one traffic class (`lane`) come in order."""

    lane: int
    offset: int
    size: int
    part: bytes


class Mark(Body, frozen=True):
    """Asks for a Receipt. `queued_at` is the sender's monotonic time, in milliseconds, at which the
    bytes before this Mark began to wait."""

    position: int
    queued_at: int


class Receipt(Body, frozen=True):
    """The Mark with this position has arrived, and so have all frames before the Mark."""

    position: int


class Underway(Body, frozen=True):
    """The responses to these reads wait for a link, so a retry is useless.

    `reads` has items (origin, request). For a gateway the origin is 0. Without items, a router says
    that all responses may be late, because its link to a storage is congested.
    """

    reads: list[tuple[int, int]]


class MemberState(IntEnum):
    """The state of a member. If two reports about a process have the same incarnation and the same
    `refute`, the higher state is right."""

    ALIVE = 0
    SUSPECT = 1
    DOWN = 2
    LEFT = 3


class Member(Body, frozen=True):
    """One process, as the sender sees it.

    `counter` is the number of its last heartbeat. `refute` rises each time the process contradicts
    a claim that it is not alive.
    """

    name: str
    role: int
    host: str
    node_uuid: bytes
    incarnation: int
    refute: int
    state: int
    counter: int
    address: str
    pub_address: str


class PushPull(Body, frozen=True):
    """The sender's whole table of members. The response is a PushPull with `answer` true."""

    answer: bool
    members: list[Member]


class DescriptionQuery(Body, frozen=True):
    """A request for the cluster's description, because the receiver knows a newer one.

    The response is a `Description`.
    """


class Description(Body, frozen=True):
    """The newest description of the cluster that the sender knows: the topology file with its
    layout (`zmqim.topology.layout`)."""

    text: str


class CommandQuery(Body, frozen=True):
    """A request of a command such as `zmqim apply`, which has no link (`zmqim.node.bus_client`).

    The response is a `CommandAnswer`.
    """

    question: str
    text: str


class CommandAnswer(Body, frozen=True):
    """The response to a `CommandQuery`: a JSON object."""

    content: bytes


class Load(Body, frozen=True):
    """The load of a process, in each of its heartbeats.

    `messages` and `pushes` count since the start of a gateway, and `uptime_ms` is the time since
    the start of the process. The latencies are those of the last second: from SEND to SENDACK in a
    gateway, and from the arrival of a change until it is applied in a storage. `loop_lag_ms` is the
    longest lag of the last second, and `loop_lag_p50_ms` the median of the last ten such values.
    `fsync_p50_us` is 0 if there were too few writes to judge the disk.
    """

    loop_lag_ms: int = 0
    fsync_p99_us: int = 0
    queue_depth: int = 0
    disk_free_mb: int = 0
    rss_mb: int = 0
    sessions: int = 0
    groups_led: int = 0
    groups_total: int = 0
    messages: int = 0
    pushes: int = 0
    latency_p50_us: int = 0
    latency_p99_us: int = 0
    uptime_ms: int = 0
    fsync_p50_us: int = 0
    loop_lag_p50_ms: int = 0


class Suspicion(Body, frozen=True):
    """A process that the heartbeat's sender sees as SUSPECT, or hears again although it was DOWN.

    If the process is alive, it contradicts: its next heartbeat has `refute` + 1.
    """

    node_uuid: bytes
    incarnation: int
    refute: int


class Census(Body, frozen=True):
    """The processes that a router hears, of those that run one build (`zmqim.bus.gossip.census`).

    `roster` is a hash of the names of all processes. `processes` has a bit for each of them, in the
    order of their names. The lowest bit of the first byte is the first process.
    """

    roster: int
    build: str
    level: int
    processes: bytes


class Relay(Body, frozen=True):
    """The gateways and storages that a router hears, by the ids of their incarnations
    (`zmqim.bus.gossip.relay`).

    The `silent` ones are SUSPECT or DOWN. `loads` has this router's share of the loads.
    """

    alive: list[int]
    silent: list[int]
    left: list[int]
    loads: list[tuple[int, Load]]


class Heartbeat(Body, frozen=True):
    """The heartbeat that each process's main loop publishes (`zmqim.bus.gossip.pace` says when).

    Its topic is ``hb.`` and a letter for the role. `ring_version` is the version of the cluster's
    description, and `level` the highest feature level that the process knows. `cluster_level` is
    the level that the meta group has set, as far as the process has heard. `build` is the build of
    zmqim that the process runs. The routers of large clusters send a `census`, and other routers a
    `relay`. Only the gateways of a cluster with named hosts send `fingerprints`
    (`zmqim.bus.gossip.fingerprints`). `flags` says whether the heartbeat before this one was
    skipped (`zmqim.bus.gossip.pace`). `probes` has the leaders that have answered a router: the
    partition, the index of its last applied entry, and the milliseconds since the router asked.
    """

    name: str
    role: int
    host: str
    node_uuid: bytes
    incarnation: int
    refute: int
    counter: int
    state: int
    flags: int
    hlc: int
    ring_version: int
    ring_hash: bytes
    load: Load
    suspects: list[Suspicion] = []
    level: int = 0
    cluster_level: int = 0
    build: str = ""
    census: list[Census] = []
    fingerprints: dict[str, bytes] = {}
    relay: Relay | None = None
    probes: list[tuple[int, int, int]] = []


# ---- items and notices --------------------------------------------------------------------------


class Item(Body, frozen=True):
    """One operation or query for a partition. The route key `key` decides the partition.

    A read can say how long its sender still waits (`left_ms`), and for which `user`. A sender that
    sets `left_ms` must confirm large responses (docs/internals/reads.md).
    """

    request: int
    key: bytes
    kind: int
    body: bytes
    left_ms: int = 0
    user: str = ""


class Submit(Body, frozen=True):
    """The items that a gateway or a storage sends to a router in one turn.

    The sender finds the item of each response by `request`, and retries items without a response.
    """

    items: list[Item]


class Answer(Body, frozen=True):
    """The result of the item with the number `request`. `code` is an `OutcomeCode`."""

    request: int
    code: int
    result: bytes


class Answers(Body, frozen=True):
    """Responses to items from one or several Submits of the receiver."""

    items: list[Answer]


class LeaderMoved(Body, frozen=True):
    """The router now sends items of these partitions to another storage, or to one that has just
    begun to serve.

    Earlier items may stay unanswered, so the gateway should retry them at once.
    """

    partitions: list[int]


class RoutedItem(Body, frozen=True):
    """An item on its way to the leader.

    `origin` is the router's number for the process that submitted the item.
    """

    origin: int
    request: int
    partition: int
    kind: int
    body: bytes
    left_ms: int = 0
    user: str = ""


class Propose(Body, frozen=True):
    """The items that a router sends to a storage in one turn."""

    items: list[RoutedItem]


class Outcome(Body, frozen=True):
    """The result of a `RoutedItem`. `code` is an `OutcomeCode`."""

    origin: int
    request: int
    partition: int
    code: int
    result: bytes


class Outcomes(Body, frozen=True):
    """The results of items, from a storage to the router that sent them in a `Propose`."""

    items: list[Outcome]


class NoticeItem(Body, frozen=True):
    """One notice: a leader's report of an applied change, for the fan-out.

    `index` is the log index of its entry, and `body` an encoded `chat.notices.Notice`.
    """

    index: int
    body: bytes


class Notices(Body, frozen=True):
    """Committed notices of one partition in log order, each sent at least once.

    `previous` is the index of the notice before the first of these, or 0 if all earlier notices are
    acknowledged. A router that lacks the notice `previous` repeats its last acknowledgement. The
    leader repeats the notices from there after a second without progress. An item with `index` 0 is
    transient (NO_PERSIST): it is never repeated and never acknowledged.

    With `previous` 0, no notice lies between the index `after` and the first of these notices.
    """

    partition: int
    term: int
    previous: int
    items: list[NoticeItem]
    after: int = -1


class NoticeAck(Body, frozen=True):
    """The leader may forget all notices of the partition up to `index`.

    Each gateway concerned acknowledged them, is gone, or could not take them (see `Dirty`).
    """

    partition: int
    term: int
    index: int


class NoticeBatches(Body, frozen=True):
    """The notices that a storage sends to a router in one turn, in a `Notices` per partition."""

    items: list[Notices]


class NoticeAcks(Body, frozen=True):
    """The acknowledgements of notices that a router sends to a storage in one turn.

    `reach` is the number of gateways that the router reaches. When the reach changes, the router
    also sends this message without items.
    """

    items: list[NoticeAck]
    reach: int = 0


# ---- presence and fan-out -----------------------------------------------------------------------


DETACHED_LEVEL = -1
"""The `device_level` of a detached session, whose client is away. It gets deliveries, but is
offline."""


class PresenceEntry(Body, frozen=True):
    """A session, as routers know it.

    `login_no` orders the logins with the same (uid, device flag).
    """

    session: int
    uid: str
    device_flag: int
    device_level: int
    device_id: str
    login_no: int


class Login(Body, frozen=True):
    """A request to admit a session, for the router that owns the user's partition.

    The entry has the `login_no` of the `UserRow`. If that is 0, the router chooses a number. The
    response is a `LoginAck`.
    """

    request: int
    entry: PresenceEntry


class LoginAck(Body, frozen=True):
    """The router admitted the session with the login number `login_no`.

    If the session replaces earlier sessions, their gateways get a `Kick`.
    """

    request: int
    login_no: int


class Announce(Body, frozen=True):
    """New sessions, for the routers that did not admit them.

    If this message is lost, the routers find the difference with the next `PresenceDigest`.
    """

    entries: list[PresenceEntry]


class Withdraw(Body, frozen=True):
    """Sessions that ended. With `may_return` their gateway stops, so their apps will reconnect."""

    sessions: list[int]
    may_return: bool = False


class Kick(Body, frozen=True):
    """Close these sessions after a DISCONNECT with `reason` and `text`.

    `reason` 0: close them without a DISCONNECT, because the same device is back on a new
    connection.
    """

    sessions: list[int]
    reason: int
    text: str


class ShardDigest(Body, frozen=True):
    """The number of sessions that the users of one partition have at a gateway, and the XOR of the
    hashes of these sessions."""

    partition: int
    count: int
    digest: int


class PresenceDigest(Body, frozen=True):
    """A gateway's digests of its sessions, one for each partition whose users have sessions there.

    The gateway sends them every PRESENCE_DIGEST_MS. With `wants_reports` the router sends
    `PushReport`s on this link, and names no `BlindSpell`. With `wants_hints` it also sends hints.
    """

    shards: list[ShardDigest]
    wants_reports: bool = False
    wants_hints: bool = False


class BlindSpell(Body, frozen=True):
    """A time in which a router served without knowing these `sessions` of a gateway. `began` and
    `ended` count the milliseconds until now (`zmqim.router.blind_spells`)."""

    began: int
    ended: int
    sessions: list[int]


class PresenceDiffers(Body, frozen=True):
    """The router may know other sessions of the gateway in these partitions than the gateway has.

    The gateway answers with a `PresenceShard` for each of them. `reach` is as in `NoticeAcks`. When
    the reach changes, the router also sends this message without partitions. `can_report` says that
    the router sends `PushReport`s.
    """

    partitions: list[int]
    reach: int = 0
    blind: BlindSpell | None = None
    can_report: bool = False


class PresenceShard(Body, frozen=True):
    """All sessions that the users of one partition have at the sending gateway.

    They replace the sessions of this gateway and partition that the router knows, except sessions
    that the router has just admitted. The gateway also sends this message for a partition without
    sessions.
    """

    partition: int
    entries: list[PresenceEntry]


class OnlineQuery(Body, frozen=True):
    """A request for the open sessions of these users. The response is an `OnlineAnswer`.

    With `follows` 0 the gateway begins to watch `uids`. With the `request` of its last query, it
    adds `uids` to this watch and removes `dropped` (`zmqim.router.watches`).
    """

    request: int
    uids: list[str]
    follows: int = -1
    dropped: list[str] = []


class OnlineSession(Body, frozen=True):
    """An open session of a user. `device_level` 1 is a master device."""

    uid: str
    device_flag: int
    device_level: int
    gateway: str
    device_id: str = ""


class OnlineState(Body, frozen=True):
    """A watched user. `left_ms` is the time since the user left, or -1 if that is unknown."""

    uid: str
    is_online: bool
    left_ms: int


class OnlineAnswer(Body, frozen=True):
    """The open sessions of the users in an `OnlineQuery`, at all gateways linked to the router.

    The response for a watch has `states` instead: of these users, and of those who have changed.
    """

    request: int
    sessions: list[OnlineSession]
    states: list[OnlineState] | None = None


class CallKind(IntEnum):
    """The content of a `GatewayCall`."""

    ANSWER = 0
    RECEIPTS = 1
    """The notifier asks whether devices have acknowledged messages."""
    NOTIFIER = 2
    """The HTTP API asks the notifier."""
    CLAIM = 3
    """A client resumes, and its new gateway asks for the changes."""
    PART = 4
    """Some of these changes."""


class GatewayCall(Body, frozen=True):
    """A request between two gateways, or its response. On the way to the router `gateway` is the
    receiver, and from there on the sender."""

    request: int
    gateway: str
    kind: int
    body: bytes


class Delivery(Body, frozen=True):
    """A message, or events of a stream, for sessions of one gateway.

    The sessions are in `sessions`. If `plan` is not 0, they are on the fan-out list `plan`, at
    `plan_version` or later. `member_version` is that of the notice.

    With an empty `operation` this is a hint (`zmqim.chat.hints`), and `hlc` is its `upto`.

    A delivery of a live channel without sessions and plan is for the viewers of that room. With an
    empty `operation` it says that the gateway must read the room again.
    """

    channel_type: int
    channel_id: str
    sequence: int
    message_id: int
    hlc: int
    operation: bytes
    sessions: list[int]
    plan: int = 0
    plan_version: int = 0
    member_version: int = 0


class Deliver(Body, frozen=True):
    """Deliveries that a router sends to a gateway in one turn.

    `frame` numbers the Deliver, Dirty, UserChanged and PushReport messages of a link, from 1 on.
    A repeated frame `has_newer_lists` if its fan-out lists have changed. Only a gateway that wants
    hints is told so.
    """

    frame: int
    items: list[Delivery]
    has_newer_lists: bool = False


class DeliverAck(Body, frozen=True):
    """The gateway has received all frames up to `frame`."""

    frame: int


class DirtyChannel(Body, frozen=True):
    """The router did not send the messages `first` to `last` of this channel.

    The gateway reads them from the log for `sessions`. `command` is true if the messages are in the
    command channel. `member_version` is that of the first message.
    """

    channel_type: int
    channel_id: str
    command: bool
    first: int
    last: int
    sessions: list[int]
    member_version: int = 0


class Dirty(Body, frozen=True):
    """Messages that the router did not send, so that the gateway reads them from the log.

    The router skips messages while the gateway is too slow or not linked. `frame` is
    numbered as in `Deliver`.
    """

    frame: int
    channels: list[DirtyChannel]


class Plan(Body, frozen=True):
    """A fan-out list: the sessions of a large channel's members at this gateway.

    With `reset`, `added` is the whole list. Otherwise `added` and `removed` are the changes since
    version `version` - 1. The router sends the plan before the deliveries that name it, on the same
    link.

    `joined` has a member version for each added session whose user joined while the list existed.
    A repeated delivery with a lower member version is not for this session.
    """

    plan: int
    version: int
    reset: bool
    added: list[int]
    removed: list[int]
    joined: list[tuple[int, int]] = []


class MissingPlan(Body, frozen=True):
    """The gateway does not have version `version` of the fan-out list `plan`.

    The router sends the whole list and repeats all frames from `frame` on. With plan 0 it only
    repeats the frames, because the gateway misses `frame`.
    """

    plan: int
    version: int
    frame: int


class UserChanged(Body, frozen=True):
    """A person's bans or tokens changed. `frame` is numbered as in `Deliver`.

    This message does not apply to sessions that were admitted with a `UserRow` of `version` or
    later.
    """

    frame: int
    uid: str
    ban: bool
    send_ban: bool
    kick_flag: int | None
    kick_reason: int
    version: int = 0


class PassEvent(Body, frozen=True):
    """The notice of an event. Only gateways in other languages send this message. The router fans
    the notice out, and does not answer."""

    partition: int
    notice: bytes


class Span(Body, frozen=True):
    """The router has fanned out all notices after the log index `after`, up to `upto`. Their
    messages have the ids after `after_id`, up to `upto_id`. Both ids are 0 without a message."""

    partition: int
    after: int
    upto: int
    after_id: int
    upto_id: int


class PushReport(Body, frozen=True):
    """The router's work since its last report on this link. `frame` is numbered as in `Deliver`.

    `spans` has the spans that changed, or is nil while dirty marks wait. The router has `forgotten`
    some sessions without a `Withdraw`, and has then `learned` of others. `has_losses` is true if it
    has dropped dirty marks, and `lacks_events` if it has left out events. `user_changes` has the
    partitions in which it has fanned out a change of any user's bans or tokens; nil means unknown.
    """

    frame: int
    spans: list[Span] | None
    learned: list[int]
    forgotten: list[int]
    has_losses: bool
    lacks_events: bool
    user_changes: list[int] | None = None


class RoomCount(Body, frozen=True):
    """The viewers of a live room, and their new reactions by emoji."""

    channel_id: str
    viewers: int
    reactions: dict[str, int] = {}


class Watching(Body, frozen=True):
    """Rooms that have viewers at this gateway. A room with 0 viewers has just lost its last one.

    Each router gets a new room at once, and all rooms about every second. Only one router gets a
    reaction. With a `request` the gateway only asks for the sums. The response is an `Audience`.
    """

    rooms: list[RoomCount]
    request: int = 0


class Audience(Body, frozen=True):
    """The sums over all gateways for the rooms of a `Watching`, with the same `request`."""

    rooms: list[RoomCount]
    request: int = 0


Message = Body
"""A message of a frame: a `Body` that has a number in `zmqim.bus.frames.codes`."""
