"""Rows, operations and queries of reminders (ADR 0098).

A reminder is a webhook event about messages that have stayed unread. A user's *plan* lists the
conversations that may need one. Gateways compute the plans. A partition only replaces a plan if
nobody has changed it since.
"""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.encoding import Done, Operation, Query, Result, Value
from zmqim.chat.features.followers.model import AddedMention
from zmqim.chat.features.messages.model import MessageRow
from zmqim.chat.schema.checks import check_channel_type, check_count, check_name, no_check
from zmqim.chat.schema.feature import (
    Content,
    Feature,
    OperationKind,
    OperationSender,
    QueryKind,
    RequestRoute,
)
from zmqim.chat.schema.row_kinds import Backup, KeyPart, Omitted, OnDelete, RowKind
from zmqim.errors import WireError
from zmqim.limits import FOLLOWED_PAGE_BYTES_MAX

REMINDERS: Final = "zmqim-reminders"
"""The name under which gateways consume the logs for reminders."""
WAITING_CONVERSATIONS_MAX: Final = 2_000
"""Maximum number of a user's conversations that wait for a reminder. When reached: the gateway
counts a further conversation as skipped. It can wait again from its next message. Topic:
notifications."""
WAITING_IDS_BYTES_MAX: Final = FOLLOWED_PAGE_BYTES_MAX
"""Maximum total size of the ids of a user's conversations that wait for a reminder. When reached:
the gateway counts a further conversation as skipped."""
REMINDED_CONVERSATIONS_MAX: Final = 10
"""Maximum number of conversations per unread reminder. When reached: the others go into the next
reminder. Topic: notifications."""
REMINDED_MESSAGES_MAX: Final = 5
"""Maximum number of messages per conversation in an unread reminder. When reached: the reminder has
the newest. Topic: notifications."""
REMINDER_ITEMS_MAX: Final = 200
"""Maximum number of users or conversations per request about reminders. When reached: the gateway
sends another request."""
_ID_BYTES_MAX: Final = 64

PLAN: Final = RowKind(
    b"rp",
    (KeyPart.USER,),
    Backup.LEFT_OUT,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.DELETED,
    export=Omitted.DELIVERY,
)
"""The user's `Plan`, unless it is empty."""
PLAN_DUE: Final = RowKind(
    b"rd",
    (KeyPart.NUMBER, KeyPart.USER),
    Backup.LEFT_OUT,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.DELETED,
    export=Omitted.DELIVERY,
)
"""By `Plan.due_ms`: the users with a plan."""
REMINDED: Final = RowKind(
    b"rs",
    (KeyPart.USER, KeyPart.CHANNEL),
    Backup.LEFT_OUT,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.DELETED,
    export=Omitted.DELIVERY,
)
"""The last `Reminded`s of a conversation, newest first."""
PLANNED: Final = RowKind(
    b"ru",
    (),
    Backup.LEFT_OUT,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.KEPT,
    export=Omitted.DELIVERY,
)
"""The HLC timestamp up to which the partition's messages need no further plan. It stands in for the
position of REMINDERS when the log has a gap."""


class ReminderSpan(Value, frozen=True):
    """The messages `first` to `last` of a conversation. With `last` 0, the span has no end."""

    channel_type: int
    channel_id: str
    first: int
    last: int
    due_ms: int
    was_small: bool = False
    """True if the channel was small when the reminder began. Its retries count it as small."""


class Plan(Value, frozen=True):
    """The conversations of which a user may need a reminder."""

    version: int = 0
    """The log index of the last change. Without a row it is 0 or negative."""
    due_ms: int = 0
    """The time at which a gateway must check the plan."""
    waiting: list[ReminderSpan] = msgspec.field(default_factory=list)
    leaving: list[ReminderSpan] = msgspec.field(default_factory=list)
    """The conversations of the reminder `reminder_id`."""
    reminder_id: str = ""
    failures: int = 0


class Reminded(Value, frozen=True):
    """At the time `ms`, the application accepted a reminder of the messages `first` to `last`."""

    first: int
    last: int
    ms: int
    reminder_id: str


class ChangePlan(Operation[Done], tag=350, frozen=True):
    """Store `plan` if the stored plan still has its `version`. Then also store `reminded`, by
    channel type and id.

    Result: `Done` with the new version, or with 0 if nothing has changed.
    """

    uid: str
    plan: Plan
    reminded: list[tuple[int, str, Reminded]] = msgspec.field(default_factory=list)


class EndReminders(Operation[Done], tag=351, frozen=True):
    """Delete some plans. After the last one, remove the log consumer REMINDERS."""


class MovePlanner(Operation[Done], tag=352, frozen=True):
    """Do the same as `FollowerMoved` for REMINDERS. `hlc` is the HLC timestamp of the last message
    up to the index `upto`, or 0."""

    upto: int
    hlc: int


class UnplannedQuery(Query["Unplanned"], tag=353, frozen=True):
    """Find the messages after the HLC timestamp PLANNED, and the mentions that edits have added
    since. Scan the next rows after the key `after`."""

    after: bytes


class Unplanned(Result, tag=353, frozen=True):
    """A span for each channel with such messages. `next` is the `after` of the next page, or empty
    at the end."""

    spans: list[ReminderSpan]
    next: bytes
    mentions: list[AddedMention] = msgspec.field(default_factory=list)


class PlansQuery(Query["Plans"], tag=350, frozen=True):
    """Read the plans of users of one partition, each with the reminders of some conversations."""

    users: list[tuple[str, list[tuple[int, str]]]]


class UserPlan(Value, frozen=True):
    """`reminded` has a row REMINDED for each conversation of the query."""

    plan: Plan
    reminded: list[list[Reminded]]


class Plans(Result, tag=350, frozen=True):
    """The first users of the query, as many as fit."""

    rows: list[UserPlan]


class DueQuery(Query["DueUsers"], tag=351, frozen=True):
    """Find the users whose plans are due at the time `ms`."""

    ms: int


class DueUsers(Result, tag=351, frozen=True):
    """The first REMINDER_ITEMS_MAX users, in the order of their due times."""

    uids: list[str]


class MissedWanted(Value, frozen=True):
    """A span of a user. The fields `floor` to `blocked` are as in `UnreadWanted`, and each
    conversation has the blocks. `reminded` is the last message of the last reminder, or 0."""

    uid: str
    span: ReminderSpan
    reminded: int
    floor: int
    deleted: int
    joined: int
    needs_mention: bool
    blocked: bytes


class MissedQuery(Query["MissedPage"], tag=352, frozen=True):
    """Find the unread messages in spans of channels of one partition. In a channel with more than
    `members_max` members, only mentions count."""

    wanted: list[MissedWanted]
    counts_all: bool
    only_openable: bool
    members_max: int
    with_messages: bool


class Missed(Value, frozen=True):
    """The oldest and the newest unread message of a span, with their times. `first` is 0 if the
    span has none."""

    first: int = 0
    last: int = 0
    first_ms: int = 0
    last_ms: int = 0
    has_begun: bool = False
    """True if the user has read the span's first message."""
    has_read_reminded: bool = False
    unread: int = 0
    """The number of all unread messages and threads of the conversation."""
    is_small: bool = False
    """True if the channel has at most `members_max` members."""
    title: str = ""
    messages: list[tuple[MessageRow, str]] = msgspec.field(default_factory=list)
    """The newest messages in ascending order, each with the text of its stream."""


class MissedPage(Result, tag=352, frozen=True):
    """The first conversations of the query, as many as fit."""

    rows: list[Missed]


def _check_change(change: ChangePlan) -> None:
    """Raise `WireError` if the plan has too many conversations, too long ids, or an invalid due
    time. An empty reminder id is valid."""
    plan = change.plan
    check_count(plan.waiting + plan.leaving, WAITING_CONVERSATIONS_MAX, "conversations of a plan")
    check_count(change.reminded, REMINDED_CONVERSATIONS_MAX, "reminded conversations")
    for reminder_id in [plan.reminder_id] + [one[2].reminder_id for one in change.reminded]:
        check_name(reminder_id or "-", _ID_BYTES_MAX, "the id of a reminder")
    if not 0 <= plan.due_ms < 1 << 63:
        raise WireError(f"{plan.due_ms} is no due time")
    if sum([len(one.channel_id) for one in plan.waiting + plan.leaving]) > WAITING_IDS_BYTES_MAX:
        raise WireError("the channel ids of a plan are too long")


def _check_plans(query: PlansQuery) -> None:
    check_count(query.users, REMINDER_ITEMS_MAX, "users in one query")
    for _, names in query.users:
        check_count(names, REMINDER_ITEMS_MAX, "conversations of one user")


def _check_missed(query: MissedQuery) -> None:
    check_count(query.wanted, REMINDER_ITEMS_MAX, "conversations in one query")
    for one in query.wanted:
        check_channel_type(one.span.channel_type)


FEATURE: Final = Feature(
    rows=[PLAN, PLAN_DUE, REMINDED, PLANNED],
    operations=[
        OperationKind(
            ChangePlan,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.NONE,
            _check_change,
            log_version=8,
            may_be_late=True,
        ),
        OperationKind(
            EndReminders,
            OperationSender.GATEWAY,
            RequestRoute.ANY,
            Content.NONE,
            no_check,
            log_version=8,
        ),
        OperationKind(
            MovePlanner,
            OperationSender.GATEWAY,
            RequestRoute.ANY,
            Content.NONE,
            no_check,
            log_version=8,
            may_be_late=True,
        ),
    ],
    queries=[
        QueryKind(PlansQuery, RequestRoute.ANY, _check_plans),
        QueryKind(DueQuery, RequestRoute.ANY, no_check),
        QueryKind(MissedQuery, RequestRoute.ANY, _check_missed),
        QueryKind(UnplannedQuery, RequestRoute.ANY, no_check),
    ],
    results=[Plans, DueUsers, MissedPage, Unplanned],
)
