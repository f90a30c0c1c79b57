"""The pure rules for a user's *plan*: the pending reminders, with a *span* of sequence numbers for
each conversation. A function returns None if the plan needs no change.

A conversation first *waits*, with a span that has no end. So its later messages need no write. When
the plan is due, a gateway *claims* the waiting spans, and only then reads their messages. A message
after the claim finds no waiting span and gets a new one, so no message falls between the two.

The gateway then *fixes* the end of each span that the reminder names. Each retry stays inside these
spans, so an application that drops a repeated `reminder_id` loses nothing.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from msgspec.structs import replace

from zmqim.base.backoff import growing_pause
from zmqim.chat.features.reminders.model import (
    REMINDED_CONVERSATIONS_MAX,
    WAITING_CONVERSATIONS_MAX,
    WAITING_IDS_BYTES_MAX,
    Missed,
    Plan,
    Reminded,
    ReminderSpan,
)

REMIND_AGAIN_MS = 24 * 60 * 60 * 1_000
"""Time after a reminder from which a new message reminds again, even if the user has not read."""
REMINDER_TRIES_MAX = 150
"""Maximum number of tries per unread reminder, which take about a day. When reached: the reminder
is dropped and counted. Topic: notifications."""
REMINDER_RETRY_MS_MAX: Final = 600_000
"""Maximum pause between two tries of a reminder. When reached: the pause grows no further."""
_RETRY_MS_MIN: Final = 1_000
_SKEW_MS: Final = 60_000
"""A message that is further in the future has the timestamp of a wrong clock, and counts as old."""
_WAITING_IN_0_8: Final = 100
"""Fallback for 0.8: the number of conversations that its gateways let wait. Its leaders accept
twice as many, which leaves room for claimed conversations that wait again."""


class Found(NamedTuple):
    """A span with messages that call for a reminder."""

    span: ReminderSpan
    missed: Missed


def calls_for_reminder(missed: Missed, reminded: Sequence[Reminded]) -> bool:
    """Return True if a span has unread messages, and the last reminder does not cover them.
    `reminded` has the conversation's earlier reminders, the newest first. A reminder covers later
    messages until the user reads what it named, or for REMIND_AGAIN_MS."""
    if not missed.first:
        return False
    if not reminded or missed.has_read_reminded:
        return True
    return missed.last_ms >= reminded[0].ms + REMIND_AGAIN_MS


def with_waiting(
    plan: Plan, found: Sequence[Found], now_ms: int, after_ms: int, may_be_large: bool = True
) -> Plan | None:
    """Add a waiting span for each found conversation. Each is due `after_ms` after its oldest
    unread message. While a reminder is under way (`plan.leaving`), the plan keeps that reminder and
    its due time. Skip the new conversations that do not fit into the plan."""
    spans = [_waiting(one, min(one.missed.first_ms, now_ms) + after_ms) for one in found]
    waiting = _merged(plan.waiting, spans)
    if not may_be_large:
        # Fallback for 0.8: it can neither change nor send a larger plan, even after a rollback.
        room = min(_WAITING_IN_0_8, 2 * _WAITING_IN_0_8 - len(plan.leaving))
        del waiting[max(room, len(plan.waiting)) :]
    while len(waiting) > len(plan.waiting) and not _fits(waiting + plan.leaving):
        waiting.pop()
    if waiting == plan.waiting:
        return None
    return replace(plan, waiting=waiting) if plan.leaving else _only_waiting(plan, waiting)


def skipped_count(plan: Plan, found: Sequence[Found]) -> int:
    """Return how many of the found conversations do not wait in the plan."""
    return len(_merged(plan.waiting, [one.span for one in found])) - len(plan.waiting)


def claimed(plan: Plan, reminder_id: str) -> Plan:
    """Begin a reminder: move all waiting spans to `leaving`, the spans of the reminder
    `reminder_id`."""
    return Plan(plan.version, plan.due_ms, [], plan.waiting, reminder_id)


def is_fixed(plan: Plan) -> bool:
    """Return True if the spans of the reminder have their ends."""
    return any(one.last for one in plan.leaving)


def fixed(plan: Plan, found: Sequence[Found], now_ms: int, after_ms: int) -> Plan:
    """Choose the conversations of a claimed reminder. If none is due yet, all wait again. Otherwise
    fix the ends of the REMINDED_CONVERSATIONS_MAX spans with the oldest unread messages, and let
    the others wait `after_ms` more."""
    dues = [_due_ms(one, now_ms, after_ms) for one in found]
    if not dues or min(dues) > now_ms:
        spans = [_waiting(one, due_ms) for one, due_ms in zip(found, dues, strict=True)]
        return _only_waiting(plan, _merged(spans, plan.waiting))
    ordered = sorted(found, key=lambda one: one.missed.first_ms)
    chosen, rest = ordered[:REMINDED_CONVERSATIONS_MAX], ordered[REMINDED_CONVERSATIONS_MAX:]
    leaving = [
        replace(span, first=missed.first, last=missed.last, was_small=missed.is_small)
        for span, missed in chosen
    ]
    later = [_waiting(one, now_ms + after_ms) for one in rest]
    return replace(plan, waiting=_merged(later, plan.waiting), leaving=leaving)


def failed(plan: Plan, now_ms: int) -> Plan:
    """Postpone a reminder after a failed POST, so that the reminders of other users go first."""
    pause_ms = growing_pause(plan.failures, _RETRY_MS_MIN, REMINDER_RETRY_MS_MAX)
    return replace(plan, due_ms=now_ms + pause_ms, failures=plan.failures + 1)


def ended(plan: Plan) -> Plan:
    """Return the plan without its reminder."""
    return _only_waiting(plan, plan.waiting)


def _due_ms(found: Found, now_ms: int, after_ms: int) -> int:
    """Return when a span is due. If the user has read a part of it, the delay counts from the
    oldest message that is still unread."""
    span, missed = found
    if missed.has_begun and missed.first_ms <= now_ms + _SKEW_MS:
        return missed.first_ms + after_ms
    return span.due_ms


def _waiting(found: Found, due_ms: int) -> ReminderSpan:
    """Return a span without an end that begins at the first unread message."""
    return replace(found.span, first=found.missed.first, last=0, due_ms=due_ms)


def _only_waiting(plan: Plan, waiting: list[ReminderSpan]) -> Plan:
    """Return a plan with only these waiting spans. It is due when its earliest span is."""
    return Plan(plan.version, min((one.due_ms for one in waiting), default=0), waiting)


def _fits(spans: list[ReminderSpan]) -> bool:
    """Return True if one plan can have all these spans."""
    size = sum([len(one.channel_id.encode()) for one in spans])
    return len(spans) <= WAITING_CONVERSATIONS_MAX and size <= WAITING_IDS_BYTES_MAX


def _merged(old: Iterable[ReminderSpan], new: Iterable[ReminderSpan]) -> list[ReminderSpan]:
    """Return the earliest span of each conversation."""
    spans: dict[tuple[int, str], ReminderSpan] = {}
    for span in (*old, *new):
        name = span.channel_type, span.channel_id
        if name not in spans or span.first < spans[name].first:
            spans[name] = span
    return list(spans.values())
