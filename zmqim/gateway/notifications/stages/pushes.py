"""Turns the plan of a device into its pushes, and notes their effect on the device's *screen*: the
notifications that the device shows."""

from __future__ import annotations

from dataclasses import replace
from itertools import islice
from typing import Final

from zmqim.base.formats.names import plain_line
from zmqim.chat.channels import shown_sender
from zmqim.chat.tenants import Tenants
from zmqim.gateway.notifications import telling
from zmqim.gateway.notifications.screens import DONE_PER_DEVICE_MAX, Screen, Shown
from zmqim.gateway.notifications.services.values import BadgeUpdate, Done, Notification
from zmqim.gateway.notifications.stages.plans import TYPES_OF_TWO, DevicePlan, Due
from zmqim.gateway.notifications.texts import hidden_text, recalled_text, shortened, text_of
from zmqim.gateway.notifications.work_items import Name, Payload, device_of
from zmqim.gateway.stored_message import channel_shown
from zmqim.ids import seconds_of

_GONE: Final = Shown(0, 0, has_text=False)


def alerts_of(plan: DevicePlan) -> list[Payload]:
    """Return the pushes that show something: replacements of recalled texts, and new messages. A
    new message comes last, because APNs stores only the last push for an offline device."""
    recalled = [Payload(name, one.recalled, True) for name, one in plan.recalled.items()]
    return recalled + [Payload(due.name, due.message.sequence) for due in plan.due]


def due_of(plan: DevicePlan, payload: Payload) -> Due | None:
    """Return the new message of a push, if it has one."""
    return next((due for due in plan.due if due.name == payload.name), None)


def push_of(
    plan: DevicePlan, payload: Payload, wall_ms: int, tenants: Tenants, *, with_content: bool
) -> Notification | BadgeUpdate:
    """Return the push for `payload`: a new message, a badge update, or the replacement of a
    recalled text.

    Each push lists in `done` the newest conversations whose notifications the device should remove.
    APNs stores one push for an offline device (`screen.stored`). A push without a new message may
    displace it only if it is no longer needed (`is_free`), or if the push replaces its text.
    """
    uid, name, screen = plan.target.uid, payload.name, plan.screen
    due = due_of(plan, payload)
    recent = {one: number for one, number in screen.done.items() if one not in plan.done}
    newest = islice(reversed((recent | plan.done).items()), DONE_PER_DEVICE_MAX)
    done = tuple(
        Done(channel_shown(*one, uid), one[0], sequence)
        for one, sequence in newest
        if due is None or one != name
    )
    if due is not None:
        return replace(_message(plan, due, tenants, with_content=with_content), done=done)
    is_free = not plan.badge or screen.stored in plan.done or screen.stored in screen.done
    if name is None:
        return BadgeUpdate(uid, plan.badge, done, is_free)
    may_be_stored = is_free or screen.stored == name
    replacement = _replacement(plan, name, wall_ms, tenants)
    return replace(replacement, done=done, may_be_stored=may_be_stored)


def screen_after(
    plan: DevicePlan, payload: Payload, push: Notification | BadgeUpdate, *, with_content: bool
) -> Screen:
    """Return the screen of a device that may have got this push.

    A notification becomes its conversation's shown message. `first_end` remembers which end of a
    streamed answer made the device ring. The notifications in `plan.done` count as removed after a
    badge update, or after any push to a browser.
    """
    screen = plan.screen.copy()
    if payload.name is not None and isinstance(push, Notification):
        has_text = with_content and not push.is_recalled
        due = due_of(plan, payload)
        was_read = due is not None and due.unread.is_read
        is_of_edit = due is not None and due.run.is_of_edit
        shown = Shown(push.message_seq, push.message_id, has_text, was_read, is_of_edit)
        if push.is_update:
            shown = shown._replace(first_end=screen.shown[payload.name].first_end)
        elif due is not None and due.run.end is not None and due.run.last == push.message_seq:
            shown = shown._replace(first_end=due.run.end.log_index)
        screen.show(payload.name, shown)
        if push.may_be_stored:
            screen.stored = payload.name
    assert plan.row is not None
    if isinstance(push, BadgeUpdate) or not device_of(plan.row).takes_badge_updates:
        # The others stay for the next push. A text that needs its replacement stays too.
        named = list(plan.done.items())[-DONE_PER_DEVICE_MAX:]
        kept = {name for name in plan.recalled if screen.shown.get(name, _GONE).has_text}
        screen.remove({name: sequence for name, sequence in named if name not in kept})
    return screen


def _message(plan: DevicePlan, due: Due, tenants: Tenants, *, with_content: bool) -> Notification:
    """Return the notification of a new message."""
    assert plan.row is not None
    uid, (kind, channel_id), language = plan.target.uid, due.name, plan.row.language
    sender = shown_sender(due.send.from_uid)
    title = name = plan.names.get(sender) or tenants.shown_to(uid, sender)
    body = hidden_text(language)
    if with_content:
        body = shortened(due.unread.answer) or text_of(due.send.payload, language)
    if kind not in TYPES_OF_TWO:
        group = due.unread.title or tenants.shown_to(uid, channel_id)
        title = f"{name} · {group}" if name else group
    return Notification(
        uid,
        plain_line(title) or hidden_text(language),
        body,
        plan.badge,
        channel_shown(kind, channel_id, uid),
        kind,
        due.message.message_id,
        due.message.sequence,
        sender,
        seconds_of(due.message.hlc),
        due.unread.count,
        is_update=telling.has_rung(due.run, due.message.sequence, plan.screen.shown.get(due.name)),
    )


def _replacement(plan: DevicePlan, name: Name, wall_ms: int, tenants: Tenants) -> Notification:
    """Return the silent notification that replaces the text of a recalled message."""
    assert plan.row is not None
    uid, unread, text = plan.target.uid, plan.recalled[name], recalled_text(plan.row.language)
    channel_id = channel_shown(*name, uid)
    title = plan.names.get(channel_id) if name[0] in TYPES_OF_TWO else unread.title
    shown = plan.screen.shown.get(name)
    return Notification(
        uid,
        plain_line(title or tenants.shown_to(uid, channel_id)) or text,
        text,
        plan.badge,
        channel_id,
        name[0],
        0 if shown is None else shown.message_id,
        unread.recalled,
        timestamp=wall_ms // 1_000,
        unread=unread.count,
        is_recalled=True,
    )
