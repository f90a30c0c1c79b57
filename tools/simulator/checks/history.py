"""The history of a run. `tools.simulator.checks.promises` judges it at the end.

A *sending* is a message that a client wants to send. It has one *attempt* for each time that it was
written to a connection or sent over HTTP. An attempt without an answer may have succeeded. Times
are in microseconds of the simulated world.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from tools.simulator.checks.audit import AuditedBan
from tools.simulator.checks.changes import CaughtUp
from tools.simulator.checks.changing_calls import Request
from tools.simulator.checks.files import FileRecord
from tools.simulator.checks.linearizable import Call
from tools.simulator.checks.read_marks import HeardMark, StoredMark
from tools.simulator.checks.reports import Incident
from tools.simulator.checks.rooms import RoomRecord
from tools.simulator.checks.tenants import Contact
from tools.simulator.checks.threads import Discussion, ThreadsSeen
from tools.simulator.checks.unfinished_uploads import UnfinishedUpload
from zmqim.chat.channels import canonical_channel_id

ChannelKey = tuple[int, str, bool]
"""(channel type, canonical id, True for the command channel)."""
SessionKey = tuple[str, int, int]
"""(gateway, its incarnation, session number). For HTTP: ("http", number of the call, 0)."""


def channel_key(channel_type: int, wire_id: str, uid: str, command: bool = False) -> ChannelKey:
    """Return the key of a channel. `wire_id` is the channel's id in the packets of `uid`."""
    return channel_type, canonical_channel_id(channel_type, wire_id, uid), command


class Acknowledged(NamedTuple):
    """The answer to a successful attempt: a SENDACK, or a result over HTTP."""

    at: int
    sequence: int
    message_id: int


class Refused(NamedTuple):
    """The answer to an attempt that stored no message."""

    at: int
    reason: int


@dataclass
class Attempt:
    """One try to send a message, on a connection or over HTTP."""

    session: SessionKey
    began: int
    answer: Acknowledged | Refused | None = None


@dataclass
class Sending:
    """A message to send, with all its attempts."""

    uid: str
    channel: ChannelKey
    client_msg_no: str
    payload: bytes
    transient: bool = False
    attempts: list[Attempt] = field(default_factory=list)
    has_red_dot: bool = False

    @property
    def first_acknowledged(self) -> Acknowledged | None:
        """The earliest success, or None."""
        given = [each.answer for each in self.attempts if isinstance(each.answer, Acknowledged)]
        return min(given, default=None)

    @property
    def is_refused(self) -> bool:
        """True if the message was certainly not stored, because each attempt was refused."""
        return bool(self.attempts) and all(
            isinstance(attempt.answer, Refused) for attempt in self.attempts
        )

    def as_seen(self, answer: Acknowledged) -> Seen:
        """Return the message that the log must have after this answer."""
        sequence, message_id = answer.sequence, answer.message_id
        return Seen(self.channel, sequence, message_id, self.uid, self.client_msg_no, self.payload)


class Seen(NamedTuple):
    """A message as a client received it, or as a log has it. The sequence is 0 if the message is
    not stored."""

    channel: ChannelKey
    sequence: int
    message_id: int
    from_uid: str
    client_msg_no: str
    payload: bytes


class Push(NamedTuple):
    """A RECV that the gateway wrote to a connection."""

    at: int
    session: SessionKey
    uid: str
    seen: Seen
    repeated: bool
    """True if the DUP flag is set."""


class Received(NamedTuple):
    """A RECVACK that reached the gateway."""

    at: int
    session: SessionKey
    message_id: int


class Session(NamedTuple):
    """A session from CONNACK to its end, as its gateway saw it."""

    key: SessionKey
    uid: str
    opened: int
    closed: int


@dataclass
class SignIn:
    """A login of a master device, as the device saw it. `answered` is the time of the CONNACK, or
    of the end of a connection without a CONNACK. `kicked` is the time of the DISCONNECT. Both are 0
    until then."""

    uid: str
    device: str
    began: int
    answered: int = 0
    kicked: int = 0


class Pull(NamedTuple):
    """A page of a channel's history that a client read, upwards from `start`."""

    began: int
    ended: int
    reader: SessionKey
    channel: ChannelKey
    start: int
    rows: tuple[Seen, ...]
    more: bool
    last_sequence: int
    first_sequence: int = 1
    """The oldest message that existed."""


MARKER = b"{}"
"""The payload of a deleted message. No client sends it."""


@dataclass
class Deletion:
    """A request to delete messages: `sequences` of a channel and all messages up to `upto`, or all
    messages that `sender` has sent. `answered` is 0 until there is an answer."""

    began: int
    channel: ChannelKey | None = None
    sequences: frozenset[int] = frozenset()
    upto: int = 0
    sender: str = ""
    answered: int = 0

    def may_cover(self, seen: Seen) -> bool:
        """Return True if the request can concern this message."""
        if self.channel is None:
            return seen.from_uid == self.sender
        is_named = seen.sequence in self.sequences or seen.sequence <= self.upto
        return seen.channel == self.channel and is_named


class Completed(NamedTuple):
    """The answer of a partition that the erasure of a user is complete."""

    began: int
    leader: str
    contents: frozenset[int]
    """The ids of all messages whose content the leader had after the answer."""


class ErasureSeen(NamedTuple):
    """The answer of the user's own partition whether the user was erased."""

    began: int
    ended: int
    was_erased: bool


class Absence(NamedTuple):
    """A time in which a person is certainly no member of a channel."""

    uid: str
    channel: ChannelKey
    since: int
    until: int


class Gauge(NamedTuple):
    """A measured size, and its limit."""

    at: int
    node: str
    name: str
    value: int
    bound: int


@dataclass
class Added:
    """An event that an application sent for the stream of a message.

    `number` is the number of the event in the answer, and `repeated` the number in the answer to a
    repetition. Both are 0 without such an answer. `repeated` is -1 if the repetition was refused.
    """

    event_id: str
    channel: ChannelKey
    sequence: int
    lane: str
    word: str
    began: int
    answered: int = 0
    number: int = 0
    repeated: int = 0
    ends: bool = False
    finishes: bool = False
    """True for `stream.finish`, which clients see in a lane of its own."""
    not_found: int = 0
    """Time at which the event or its repetition was refused with `message_not_found`, or 0."""


class Stopped(NamedTuple):
    """A stop of a stream that has succeeded."""

    channel: ChannelKey
    sequence: int
    answered: int


class Heard(NamedTuple):
    """An EVENT that the gateway wrote to a connection."""

    at: int
    session: SessionKey
    message_id: int
    event_id: str
    number: int
    lane: str
    word: str


class Told(NamedTuple):
    """The stream of a message, as a reader saw it. At the end of a run the reader is a storage."""

    channel: ChannelKey
    sequence: int
    reader: str
    began: int
    ended: int
    lanes: tuple[tuple[str, bool, str], ...]
    """(lane, True if it is open, its words)."""
    is_deleted: bool = False
    """True if the reader got the marker of the message."""


class Served(NamedTuple):
    """A request that found the stream of a message. `what` names the request in reports."""

    what: str
    channel: ChannelKey
    sequence: int
    began: int


class Place(NamedTuple):
    """A person's position in a channel: the sequences up to which messages are read and deleted,
    and the number of messages that the person marked as unread."""

    read: int = 0
    deleted: int = 0
    marked: int = 0


class Viewed(NamedTuple):
    """A conversation, as a person saw it. `place` is the position in the answer, and `expected` the
    position after the person's last acknowledged change."""

    uid: str
    channel: ChannelKey
    began: int
    last_sequence: int
    place: Place
    expected: Place
    unread: int
    read_to: int
    ended: int = 0
    kept: tuple[Seen, ...] | None = None
    """In a run with retention: all messages that the channel had at the moment of the count."""
    only_openable: bool = False
    """True for a count with the defaults of 0.7."""


class Command(NamedTuple):
    """A command that a person is shown, with the number that it has for this person."""

    number: int
    channel: ChannelKey
    sequence: int
    message_id: int


class Shown(NamedTuple):
    """An answer of /message/sync with at most `limit` commands. `present` has the channels (type,
    id) that the person had then."""

    uid: str
    began: int
    ended: int
    limit: int
    commands: tuple[Command, ...]
    present: frozenset[tuple[int, str]]
    is_last: bool = False
    """True if the devices had time to acknowledge all commands that they received."""


@dataclass
class Taken:
    """A /message/syncack for all commands up to the number `upto`. `answered` is 0 until there is
    an answer."""

    uid: str
    upto: int
    began: int
    answered: int = 0


SubscriberCall = Literal["bind", "unbind", "join", "leave", "send", "sync", "syncack"]


class ReceiverCall(NamedTuple):
    """An answered call about the commands to the lists of one person."""

    what: Literal["send", "sync", "syncack"]
    began: int
    ended: int
    commands: frozenset[str]
    is_full: bool = False
    """True if a sync has as many commands as its limit allows."""


class SubscriberStep(NamedTuple):
    """A call for a person who binds to commands. Each call begins after the answer to the call
    before for this person. `commands` has the client_msg_no of each command that was sent, shown or
    acknowledged in `group`."""

    what: SubscriberCall
    group: str
    ended: int
    commands: frozenset[str] = frozenset()
    began: int = 0
    """The start of a send."""


class Reported(NamedTuple):
    """A page of messages that a webhook asked for at the time `began`."""

    partition: int
    began: int
    messages: tuple[Seen, ...]
    lost_upto: int = 0
    """The last index of the entries that the log lacked before these messages, or 0."""


@dataclass
class Posts:
    """The messages that a webhook has read for an application which fails for some of them."""

    read: dict[int, tuple[Seen, int, int]] = field(default_factory=dict)
    """By message id: the message, its partition, and the log index before its page."""
    accepted: list[Seen] = field(default_factory=list)
    stuck: list[Seen] = field(default_factory=list)
    """The messages for which the application fails until it is repaired, at the end of the run."""
    accepted_before_recovery: int | None = None
    lost_upto: dict[int, int] = field(default_factory=dict)
    """By partition: the last log index of its gaps."""

    def note_gap(self, partition: int, lost_upto: int) -> None:
        self.lost_upto[partition] = max(self.lost_upto.get(partition, 0), lost_upto)


@dataclass(frozen=True)
class Rules:
    """The lists and flags of a person or a group, as the backend has set them."""

    deny: frozenset[str] = frozenset()
    allow: frozenset[str] = frozenset()
    once_allowed: frozenset[str] = frozenset()
    """All uids that the allow list has or once had."""
    once_denied: frozenset[str] = frozenset()
    members: frozenset[str] = frozenset()
    ban: bool = False
    disband: bool = False
    send_ban: bool = False
    allow_stranger: bool = True


@dataclass
class RuleChange:
    """A call after which `rules` are in force. `answered` is 0 until there is an answer."""

    rules: Rules
    began: int
    answered: int = 0


@dataclass
class RuledSend:
    """A message of `uid` under the rules for clients. `answered` is 0 until there is an answer."""

    uid: str
    client_msg_no: str
    began: int
    answered: int = 0
    reason: int = 0
    copies: int = 1
    """Number of times that the message has reached a storage. Each retry makes a copy."""
    is_stranger: bool = False
    """True if the sender and the receiver have exchanged no message before."""


class DerivedRule(NamedTuple):
    """The copy that a person channel has of one person's rules for the other person."""

    deny: bool = False
    allow: bool = False
    restricts: bool = False


@dataclass
class ListOwner:
    """A person or a group with lists. The last five fields hold the stored data at the end."""

    name: str
    is_person: bool
    changes: list[RuleChange] = field(default_factory=list)
    sends: list[RuledSend] = field(default_factory=list)
    """The messages to this person or group."""
    friends_only: bool = False
    deny: set[str] = field(default_factory=set)
    allow: set[str] = field(default_factory=set)
    members: set[str] = field(default_factory=set)
    derived: dict[str, DerivedRule] = field(default_factory=dict)
    """By the uid of the other person."""
    stored: set[str] = field(default_factory=set)
    """The client_msg_no of each message in the owner's channels."""

    @property
    def rules(self) -> Rules:
        """The rules after the last change."""
        return self.changes[-1].rules if self.changes else Rules()


class Restored(NamedTuple):
    """A partition that was restored from a backup, or from a backup and the archived log. It must
    have each change that was acknowledged before the time `until`."""

    name: str
    partition: int
    until: int
    messages: tuple[Seen, ...]
    firsts: dict[ChannelKey, int]
    """The oldest message that exists in each channel."""
    differences: tuple[str, ...] = ()
    """The parts that differ from the state that the log alone gives at the same index."""
    skipping: tuple[str, ...] = ()
    """The webhooks that would pass an unconfirmed entry, and report no gap in its place."""
    gaps: tuple[tuple[str, int], ...] = ()
    """The webhooks that would report a gap, each with the gap's last log index."""


@dataclass
class Phone:
    """A closed app. A notification is a uid, a channel as this user sees it, and a sequence."""

    shown: list[tuple[str, str, int]] = field(default_factory=list)
    allowed: set[tuple[str, str, int]] = field(default_factory=set)
    badge: int = 0
    unread: dict[str, list[int]] = field(default_factory=dict)
    """The sequences that the user has not read, without muted channels."""
    recalled: set[tuple[str, int]] = field(default_factory=set)
    answers: dict[str, int] = field(default_factory=dict)
    """By channel: a last message whose stream has ended since the user last read the channel."""
    answered: set[tuple[str, int]] = field(default_factory=set)
    """The messages whose notifications had the text of their streams."""
    read_early: set[tuple[str, int]] = field(default_factory=set)
    """The messages that the user marked as read before their streams ended."""
    screen: dict[str, tuple[int, bool]] = field(default_factory=dict)
    """By channel: the sequence that the phone still shows, and True if it shows its text."""
    displaced: tuple[str, int] | None = None
    """The last notification, if a push without a new message has taken its place at APNs. This and
    `screen` cover only the notifications since the last change of the notifier."""

    def read(self, channel: str) -> None:
        """Note that the user has read a channel on another device."""
        self.unread[channel].clear()
        self.answers.pop(channel, None)


class Mail(NamedTuple):
    """A reminder that has reached the application. `conversations` has the channel, the last
    sequence and the messages of each conversation."""

    at: int
    reminder_id: str
    conversations: list[tuple[str, int, list[int]]]
    is_kept: bool


@dataclass
class Absentee:
    """The messages of a user who seldom reads, and the user's reminders."""

    after_us: int
    sent: dict[tuple[str, int], int] = field(default_factory=dict)
    """By channel and sequence: the time before the send, for each message that may remind."""
    reads: list[tuple[str, int, int]] = field(default_factory=list)
    """The channel, the sequence and the time of each acknowledged read mark."""
    recalls: dict[tuple[str, int], int] = field(default_factory=dict)
    mails: list[Mail] = field(default_factory=list)


@dataclass
class History:
    """Everything from one run that the checks need."""

    sendings: list[Sending] = field(default_factory=list)
    pushes: list[Push] = field(default_factory=list)
    received: list[Received] = field(default_factory=list)
    sessions: list[Session] = field(default_factory=list)
    sign_ins: list[SignIn] = field(default_factory=list)
    changing_calls: dict[str, list[Call[Request]]] = field(default_factory=dict)
    """By user or group. A call that has certainly stored nothing is left out."""
    pulls: list[Pull] = field(default_factory=list)
    absences: list[Absence] = field(default_factory=list)
    gauges: list[Gauge] = field(default_factory=list)
    stamps: list[Gauge] = field(default_factory=list)
    """How many milliseconds the last stamp of a log was ahead of the right time, and how many the
    clocks allow."""
    times: list[Gauge] = field(default_factory=list)
    """The same in a run whose clocks leap."""
    stored: dict[ChannelKey, list[Seen]] = field(default_factory=dict)
    """The log of each channel at the end."""
    deaf: set[SessionKey] = field(default_factory=set)
    """Sessions whose client did not read for a while, or whose gateway was paused."""
    members: dict[ChannelKey, list[str]] = field(default_factory=dict)
    """The permanent members of each channel. A command channel has the members of its channel."""
    may_delay_pushes: bool = True
    """True if a push can be on its way for long, so that it arrives after its deletion."""
    has_duplicates: bool = False
    """True if the network delivers some frames twice."""
    missing: list[str] = field(default_factory=list)
    """The conditions that should have become true and did not, as descriptions."""
    differing: list[str] = field(default_factory=list)
    """Complaints about replicas that have different state after the same log."""
    thinned: list[str] = field(default_factory=list)
    """Complaints about groups that had too few voters while replicas moved, and about storages that
    left while they voted."""
    replaced_early: list[str] = field(default_factory=list)
    """Complaints about storages that the cluster replaced before `replace_after` had passed."""
    zone_failures: list[str] = field(default_factory=list)
    """Complaints about groups that do not survive the loss of a zone, although they could."""
    stopped: list[Stopped] = field(default_factory=list)
    added: list[Added] = field(default_factory=list)
    told: list[Told] = field(default_factory=list)
    served: list[Served] = field(default_factory=list)
    heard: list[Heard] = field(default_factory=list)
    viewed: list[Viewed] = field(default_factory=list)
    shown: list[Shown] = field(default_factory=list)
    taken: list[Taken] = field(default_factory=list)
    receiver_calls: list[ReceiverCall] = field(default_factory=list)
    subscriber_steps: list[SubscriberStep] = field(default_factory=list)
    deletions: list[Deletion] = field(default_factory=list)
    caught_up: list[CaughtUp] = field(default_factory=list)
    stored_marks: list[StoredMark] = field(default_factory=list)
    heard_marks: list[HeardMark] = field(default_factory=list)
    stale_facts: list[str] = field(default_factory=list)
    """Complaints about tracked apps that still show an old state after the faults."""
    room: RoomRecord = field(default_factory=RoomRecord)
    discussions: list[Discussion] = field(default_factory=list)
    wrong_replies: list[str] = field(default_factory=list)
    """Complaints about replies that were stored without a root, or refused despite their root."""
    threads_seen: list[ThreadsSeen] = field(default_factory=list)
    completed: list[Completed] = field(default_factory=list)
    owner_views: list[tuple[list[str], list[str]]] = field(default_factory=list)
    """The conversations and messages that a reused uid must have, and those that it has."""
    generation_views: list[tuple[list[str], list[str]]] = field(default_factory=list)
    """The members, messages and lists that a group with a reused id must have, and those it has."""
    victim_views: list[tuple[str, object, object]] = field(default_factory=list)
    """A thing that a stranger may have harmed, as it must be, and as it is."""
    purge_views: list[tuple[list[str], list[str]]] = field(default_factory=list)
    """The expected and the real traces of a user after an erasure job."""
    files: dict[str, FileRecord] = field(default_factory=dict)
    unfinished: dict[str, UnfinishedUpload] = field(default_factory=dict)
    audited: list[AuditedBan] = field(default_factory=list)
    incidents: dict[str, Incident] = field(default_factory=dict)
    contacts: list[Contact] = field(default_factory=list)
    erasures_seen: list[ErasureSeen] = field(default_factory=list)
    contents: dict[int, str] = field(default_factory=dict)
    """By message id: a storage that has the content at the end, and plans to remove nothing."""
    words: dict[str, str] = field(default_factory=dict)
    """As `contents`, for the words of streams, by the client_msg_no of their message."""
    sealed: dict[str, dict[str, bytes]] = field(default_factory=dict)
    """By storage and place: the bytes on the disk after the last `zmqim segment seal`."""
    reported: list[Reported] | None = None
    """The pages of the webhook, or None if the run has no webhook at its end."""
    posts: Posts | None = None
    absentees: dict[str, Absentee] = field(default_factory=dict)
    phones: dict[str, Phone] = field(default_factory=dict)
    may_have_gaps: bool = False
    """True if the webhook may lose log entries."""
    snapshots: set[tuple[int, int]] = field(default_factory=set)
    """The partition and the log index of each snapshot that has replaced a replica's log."""
    partitions: dict[ChannelKey, int] = field(default_factory=dict)
    """The partition of each channel in `stored`."""
    list_owners: list[ListOwner] = field(default_factory=list)
    restored: list[Restored] = field(default_factory=list)
    backup_failures: list[str] = field(default_factory=list)
    """Complaints about backups that failed although their storage ran and answered, and about
    archived entries that the cluster has not committed."""
    firsts: dict[ChannelKey, int] = field(default_factory=dict)
    """The oldest message that exists in each channel at the end."""
    keep_us: int = 0
    """Time for which messages are kept; 0: for ever."""
    healed: int = 0
    """Time at which the faults had ended and all groups were complete again."""
    ended: int = 0
