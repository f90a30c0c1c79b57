"""The checks of a run: each one compares the run's history with a promise.

`CHECKS` gives each check a number (I-1, I-2 …). A check yields a description of each violation.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from itertools import product
from operator import attrgetter

from tools.simulator.checks.audit import audit_complaints
from tools.simulator.checks.changes import stale_messages
from tools.simulator.checks.cluster.backups import backups_are_whole
from tools.simulator.checks.deletions import (
    complete_means_gone,
    deleted_is_gone,
    deleted_streams_are_gone,
    erased_stays_erased,
    excuse_reused_numbers,
    groups_begin_empty,
    is_excused,
    is_same,
    jobs_leave_nothing,
    may_be_too_old,
    owners_stay_apart,
    seal_leaves_nothing,
    strangers_do_no_harm,
)
from tools.simulator.checks.files import file_complaints
from tools.simulator.checks.history import (
    MARKER,
    Acknowledged,
    ChannelKey,
    History,
    Push,
    Seen,
    Sending,
    SessionKey,
)
from tools.simulator.checks.late_copies import changes_stay
from tools.simulator.checks.lists import lists_are_in_force
from tools.simulator.checks.logins import later_login_wins
from tools.simulator.checks.notifications import phones_are_notified
from tools.simulator.checks.read_marks import wrong_marks
from tools.simulator.checks.reading import (
    commands_are_shown_until_taken,
    counted_as_the_formula_says,
    streams_are_whole,
)
from tools.simulator.checks.reminders import absent_users_are_reminded
from tools.simulator.checks.reports import report_complaints
from tools.simulator.checks.rooms import (
    bars_keep_viewers_out,
    messages_come_in_order,
    screens_show_the_log,
    watches_cost_nothing,
)
from tools.simulator.checks.tenants import tenants_stay_apart
from tools.simulator.checks.threads import wrong_threads
from tools.simulator.checks.unfinished_uploads import unfinished_complaints
from tools.simulator.checks.webhooks import only_own_channel_waits, webhook_reports_everything
from tools.simulator.world import MS, SECOND
from zmqim.limits import REDELIVERY_PAUSES_MS

OVERTAKEN_WAIT = 1_000 * MS
"""The extra pause of a push after the RECVACK of a later push."""
REDELIVERY_SLACK = 2 * SECOND
"""Maximum delay of a repetition beyond its pause, because the gateway was stopped or slow."""

Complaints = Iterator[str]


def check(history: History) -> list[str]:
    """Return all violations, each with the number of its check."""
    excuse_reused_numbers(history)
    return [f"{number} {violation}" for number, ask in CHECKS.items() for violation in ask(history)]


def acknowledged_is_stored(history: History) -> Complaints:
    """P1: each acknowledged message is in the log, at the acknowledged sequence. A deleted message
    has left a marker there."""
    at = {(seen.channel, seen.sequence): seen for seen in _stored(history)}
    for sending, answer in _acknowledged(history):
        found = at.get((sending.channel, answer.sequence))
        expected = sending.as_seen(answer)
        if found != expected and not is_excused(history, expected, found, sending):
            yield f"{expected} was acknowledged, the log holds {found}"


def reports_stay(history: History) -> Complaints:
    """An acknowledged report is stored once, and keeps its first outcome. It has the reported
    version until the sender is erased, and no longer."""
    return report_complaints(history.incidents)


def calls_have_audit_entries(history: History) -> Complaints:
    """No ban takes effect without its audit entry, and a certain entry is true."""
    return audit_complaints(history.audited)


def unfinished_uploads_end(history: History) -> Complaints:
    """An unfinished upload keeps the quota, and ends by its deadline or its user's erasure."""
    return unfinished_complaints(history.unfinished)


def files_live_with_messages(history: History) -> Complaints:
    """P19: an acknowledged file stays until its message ends, and then leaves the store."""
    return file_complaints(history.files)


def stored_was_sent(history: History) -> Complaints:
    """P1: each message in the log was sent, and at least one attempt to send it was not refused.

    The check excuses a message that was refused for the client_msg_no of an old message. The
    gateway's retry may arrive after the old message has ended.
    """
    sent = defaultdict(list)
    originals = _originals(history)
    for sending in history.sendings:
        for payload in (sending.payload, MARKER):
            sent[_identity(sending.channel, sending.uid, sending.client_msg_no, payload)].append(
                sending
            )
    for seen in _stored(history):
        found = sent.get(_identity(seen.channel, seen.from_uid, seen.client_msg_no, seen.payload))
        if not found:
            yield f"{seen} is in the log, and nobody sent it"
        elif all(sending.is_refused or sending.transient for sending in found):
            original = originals.get((seen.channel, seen.from_uid, seen.client_msg_no), found[0])
            is_reuse = original not in found and not all(one.transient for one in found)
            if not is_reuse or not may_be_too_old(history, original, history.ended):
                yield f"{seen} is in the log, and every attempt was refused"


def _originals(history: History) -> dict[tuple[ChannelKey, str, str], Sending]:
    """Return the first message that was sent under each (channel, sender, client_msg_no)."""
    sent = [one for one in reversed(history.sendings) if one.attempts]
    return {(one.channel, one.uid, one.client_msg_no): one for one in sent}


def one_sequence_per_message(history: History) -> Complaints:
    """P3: a sender's client_msg_no is stored once in a channel, and all its successes have the same
    sequence and message id, until the message is too old."""
    places: dict[tuple[ChannelKey, str, str], set[int]] = defaultdict(set)
    for seen in _stored(history):
        places[seen.channel, seen.from_uid, seen.client_msg_no].add(seen.sequence)
    for key, sequences in places.items():
        if len(sequences) > 1:
            yield f"{key} is stored at {sorted(sequences)}"
    answers: dict[tuple[ChannelKey, str, str], list[tuple[int, int, int]]] = defaultdict(list)
    oldest: dict[tuple[ChannelKey, str, str], Sending] = {}
    for sending, answer in _acknowledged(history):
        key = (sending.channel, sending.uid, sending.client_msg_no)
        answers[key].append((answer.at, answer.sequence, answer.message_id))
        oldest.setdefault(key, sending)
    for key, told in answers.items():
        _, *first = min(told)
        others = [at for at, *place in told if place != first]
        if any(not may_be_too_old(history, oldest[key], at) for at in others):
            yield f"{key} was acknowledged as {sorted(told)}"


def sequences_have_no_gaps(history: History) -> Complaints:
    """P2: the sequences of a channel are 1, 2, 3 … If the first messages were too old, the rest
    begins with a higher number."""
    for channel, stored in history.stored.items():
        sequences = [seen.sequence for seen in stored]
        first = history.firsts.get(channel, 1)
        if sequences != list(range(first, first + len(sequences))):
            yield f"{channel} holds {sequences}"


def observations_agree(history: History) -> Complaints:
    """P2: a sequence stands for the same message for every reader, at any time."""
    known: dict[tuple[ChannelKey, int], Seen] = {}
    for seen in _observed(history):
        before = known.setdefault((seen.channel, seen.sequence), seen)
        if not is_same(before, seen):
            yield f"seen as {before} and as {seen}"
        if before.payload == MARKER:
            known[seen.channel, seen.sequence] = seen
    for sending, answer in _acknowledged(history):
        found = known.get((sending.channel, answer.sequence))
        if found is not None and found.message_id != answer.message_id:
            yield f"acknowledged with message id {answer.message_id}, seen as {found}"


def acknowledged_comes_first(history: History) -> Complaints:
    """P2: a message that was acknowledged before another one was sent has the lower sequence."""
    by_channel: dict[ChannelKey, list[Sending]] = defaultdict(list)
    for sending, _ in _acknowledged(history):
        if sending not in by_channel[sending.channel][-1:]:
            by_channel[sending.channel].append(sending)
    for channel, sendings in by_channel.items():
        ends = sorted(
            (answer.at, answer.sequence)
            for answer in map(attrgetter("first_acknowledged"), sendings)
            if answer is not None
        )
        highest, place = 0, 0
        for sending in sorted(sendings, key=lambda each: each.attempts[0].began):
            while place < len(ends) and ends[place][0] < sending.attempts[0].began:
                highest = max(highest, ends[place][1])
                place += 1
            answer = sending.first_acknowledged
            assert answer is not None
            if answer.sequence < highest:
                yield f"{channel}: {answer.sequence} was sent after {highest} was acknowledged"


def pulls_are_complete(history: History) -> Complaints:
    """P4: a pull has all messages of its range that were acknowledged before it began, and no
    reader sees an older state later. Only messages that are too old are missing."""
    by_channel: dict[ChannelKey, list[tuple[Sending, Acknowledged]]] = defaultdict(list)
    for sending, answer in _acknowledged(history):
        by_channel[sending.channel].append((sending, answer))
    newest: dict[tuple[SessionKey, ChannelKey], tuple[int, int]] = {}
    for pull in sorted(history.pulls, key=attrgetter("began")):
        held = {seen.sequence for seen in pull.rows}
        top = max(held, default=0) if pull.more else pull.last_sequence
        for sending, answer in by_channel[pull.channel]:
            if answer.sequence < pull.first_sequence:
                if not may_be_too_old(history, sending, pull.ended):
                    yield f"{pull.channel}: {answer.sequence} is not too old, and a pull lacks it"
                continue
            due = answer.at < pull.began and pull.start <= answer.sequence
            if due and (answer.sequence not in held) and (not pull.more or answer.sequence <= top):
                yield f"{pull.channel}: {answer.sequence} was acknowledged, a later pull lacks it"
        reader = (pull.reader, pull.channel)
        ended, before = newest.get(reader, (0, 0))
        if pull.last_sequence < before and ended <= pull.began:
            yield f"{pull.channel}: a reader saw {before}, then {pull.last_sequence}"
        newest[reader] = max((ended, before), (pull.ended, pull.last_sequence))


def order_of_sending_is_kept(history: History) -> Complaints:
    """P2: the messages of one session in one channel are stored in the order of sending."""
    sequence_of = {
        (seen.channel, seen.from_uid, seen.client_msg_no, seen.payload): seen.sequence
        for seen in _stored(history)
    }
    send_queues: dict[tuple[SessionKey, ChannelKey], list[tuple[int, int]]] = defaultdict(list)
    originals = _originals(history)
    for number, sending in enumerate(history.sendings):
        if not sending.attempts:
            continue
        key = (sending.channel, sending.uid, sending.client_msg_no, sending.payload)
        # A message that was sent again after its end is stored again, behind later ones. So is a
        # message that reuses its client_msg_no, if the gateway retries after a lost refusal.
        original = originals[key[:3]]
        is_again = len(sending.attempts) > 1 or original is not sending
        may_be_late = is_again and may_be_too_old(history, original, history.ended)
        if key in sequence_of and not may_be_late:
            first = sending.attempts[0]
            if first.session[0] != "http":
                send_queues[first.session, sending.channel].append((first.began, number))
    for (_, channel), send_queue in send_queues.items():
        sequences = []
        for _, number in sorted(send_queue):
            sending = history.sendings[number]
            sequences.append(
                sequence_of[channel, sending.uid, sending.client_msg_no, sending.payload]
            )
        if sequences != sorted(sequences):
            yield f"{channel}: one session's messages are stored as {sequences}"


def pushes_are_complete(history: History) -> Complaints:
    """P4: a session gets the messages of a channel in the order of their sequences.

    A session that stays open to the end gets all messages that others sent after its CONNACK.
    A session that closes earlier skips no message between its first and last push of a channel.
    """
    yield from _disorder(history)
    began: dict[object, int] = {}
    senders: dict[object, set[SessionKey]] = defaultdict(set)
    for sending in history.sendings:
        identity = _identity(sending.channel, sending.uid, sending.client_msg_no, sending.payload)
        senders[identity].update(attempt.session for attempt in sending.attempts)
        began[identity] = sending.attempts[0].began if sending.attempts else 0
    pushed = {(push.session, push.seen) for push in history.pushes}
    sequences: dict[tuple[SessionKey, ChannelKey], list[int]] = defaultdict(list)
    for key, seen in pushed:
        if seen.sequence:
            sequences[key, seen.channel].append(seen.sequence)
    for session, channel in product(history.sessions, history.stored):
        if session.uid not in history.members.get(channel, ()):
            continue
        due = history.stored[channel]
        if session.closed < history.ended:
            got = sequences.get((session.key, channel), [0])
            first, last = min(got), max(got)
            due = [seen for seen in due if first < seen.sequence < last]
        for seen in due:
            identity = _identity(seen.channel, seen.from_uid, seen.client_msg_no, seen.payload)
            if (
                session.key not in senders[identity]
                and began.get(identity, 0) > session.opened
                and (session.key, seen) not in pushed
            ):
                yield f"{session} was online and did not get {seen}"


def _disorder(history: History) -> Complaints:
    newest: dict[tuple[SessionKey, ChannelKey], int] = {}
    for push in history.pushes:
        place = (push.session, push.seen.channel)
        if push.repeated or push.seen.sequence == 0:
            continue
        if push.seen.sequence <= newest.get(place, 0):
            yield f"{push.session} got {push.seen} behind {newest[place]}"
        newest[place] = max(newest.get(place, 0), push.seen.sequence)


def pushed_until_received(history: History) -> Complaints:
    """P4: a push without a RECVACK is repeated, at most five times. After the RECVACK it is not
    repeated. A deletion of the message may end the repeats. The RECVACK of an earlier push
    restarts the pause."""
    received = {(one.session, one.message_id): one.at for one in reversed(history.received)}
    closed = {session.key: session.closed for session in history.sessions}
    tries: dict[tuple[SessionKey, int], list[Push]] = defaultdict(list)
    for push in history.pushes:
        if push.seen.sequence:
            tries[push.session, push.seen.message_id].append(push)
    earlier_recvacks: dict[SessionKey, list[int]] = defaultdict(list)
    for (session, message_id), pushes in tries.items():
        done = received.get((session, message_id))
        if done is not None and pushes[-1].at > done:
            yield f"{session} got {pushes[-1].seen} again after its RECVACK"
        if len(pushes) > 1 + len(REDELIVERY_PAUSES_MS):
            yield f"{session} got {pushes[-1].seen} {len(pushes)} times"
        until = min(closed.get(session, history.ended), history.ended if done is None else done)
        if len(pushes) <= len(REDELIVERY_PAUSES_MS) and session not in history.deaf:
            pause = REDELIVERY_PAUSES_MS[len(pushes) - 1] * MS
            due = pushes[-1].at + pause + OVERTAKEN_WAIT + REDELIVERY_SLACK
            if until > due:
                for at in sorted(earlier_recvacks[session]):
                    if at <= due:
                        due = max(due, at + pause + OVERTAKEN_WAIT + REDELIVERY_SLACK)
            earlier = (one for one in history.deletions if one.began <= due)
            if until > due and not any(one.may_cover(pushes[-1].seen) for one in earlier):
                yield f"{session} did not get {pushes[-1].seen} again by {due}"
        if done is not None:
            earlier_recvacks[session].append(done)


def removed_hear_nothing(history: History) -> Complaints:
    """P5: a removed member gets no message that was sent after the removal.

    A member who has returned does not get the messages of the time between either.
    """
    sendings = {
        _identity(sending.channel, sending.uid, sending.client_msg_no, sending.payload): sending
        for sending in history.sendings
        if sending.attempts
    }
    for absence in history.absences:
        for push in history.pushes:
            seen = push.seen
            if push.uid != absence.uid or seen.channel[:2] != absence.channel[:2]:
                continue
            identity = _identity(seen.channel, seen.from_uid, seen.client_msg_no, seen.payload)
            sending = sendings.get(identity)
            if sending is None or sending.attempts[0].began <= absence.since:
                continue
            answer = sending.first_acknowledged
            # A retry gets another id if the message has `no_persist`, or after its retention.
            is_same_message = answer is not None and answer.message_id == seen.message_id
            is_from_then = answer is not None and is_same_message and answer.at < absence.until
            if push.at < absence.until or is_from_then:
                yield f"{absence} got {seen}"


def bounds_are_kept(history: History) -> Complaints:
    """P9: no measured size is above its limit."""
    for gauge in history.gauges:
        if gauge.value > gauge.bound:
            yield f"{gauge.name} of {gauge.node} is {gauge.value}, its bound {gauge.bound}"


def one_clock_is_outvoted(history: History) -> Complaints:
    """No stamp is further ahead than the clocks of two storages ever were."""
    for stamp in history.stamps:
        if stamp.value > stamp.bound:
            yield f"{stamp.name} on {stamp.node} is {stamp.value} ms ahead, at most {stamp.bound}"


def leaps_leave_no_trace(history: History) -> Complaints:
    """P21: no partition takes the time of a leap, unless a process started during a leap of days.
    After the operator's confirmation, no partition is ahead."""
    for time in history.times:
        if time.value > time.bound:
            yield f"{time.name} on {time.node} is {time.value} ms ahead, at most {time.bound}"


def replicas_are_equal(history: History) -> Complaints:
    """P1: replicas that applied the same log have the same state."""
    yield from history.differing


def everything_came_about(history: History) -> Complaints:
    """P6, P12: after everything has healed, each request gets its answer and all views agree."""
    yield from history.missing


def moves_keep_the_copies(history: History) -> Complaints:
    """P1: while replicas move, each partition keeps as many voters as the topology wants, and no
    storage leaves before it has given all its votes away."""
    yield from history.thinned


def replaced_only_in_time(history: History) -> Complaints:
    """The cluster replaces a storage only after `replace_after` has passed."""
    yield from history.replaced_early


def one_zone_may_fail(history: History) -> Complaints:
    """If the zones allow it, each group keeps a majority and a leader without any one zone."""
    yield from history.zone_failures


def marks_are_true(history: History) -> Complaints:
    """P11: an answered read mark is stored, passes no message, and reaches only its audience."""
    yield from wrong_marks(history.stored_marks, history.heard_marks)


def devices_catch_up(history: History) -> Complaints:
    """P15: after catching up, every device shows the same state of each message."""
    yield from stale_messages(history.caught_up)


def apps_hear_of_changes(history: History) -> Complaints:
    """P29: an app that reads only when it is told to shows the truth in the end."""
    yield from history.stale_facts


def threads_are_right(history: History) -> Complaints:
    """P30: on each replica and after a restore, the counts, pages and badges of threads have
    exactly the replies that still exist."""
    yield from history.wrong_replies
    yield from wrong_threads(history.discussions, history.threads_seen)


CHECKS: dict[str, Callable[[History], Iterable[str]]] = {
    "I-1": acknowledged_is_stored,
    "I-2": stored_was_sent,
    "I-3": one_sequence_per_message,
    "I-4": sequences_have_no_gaps,
    "I-5": observations_agree,
    "I-6": acknowledged_comes_first,
    "I-7": pulls_are_complete,
    "I-8": order_of_sending_is_kept,
    "I-9": pushes_are_complete,
    "I-10": pushed_until_received,
    "I-11": removed_hear_nothing,
    "I-13": replicas_are_equal,
    "I-15": counted_as_the_formula_says,
    "I-16": bounds_are_kept,
    "I-17": everything_came_about,
    "I-18": streams_are_whole,
    "I-19": commands_are_shown_until_taken,
    "I-20": deleted_is_gone,
    "I-21": moves_keep_the_copies,
    "I-22": later_login_wins,
    "I-23": one_clock_is_outvoted,
    "I-24": deleted_streams_are_gone,
    "I-25": seal_leaves_nothing,
    "I-26": webhook_reports_everything,
    "I-27": lists_are_in_force,
    "I-28": backups_are_whole,
    "I-29": replaced_only_in_time,
    "I-30": complete_means_gone,
    "I-31": one_zone_may_fail,
    "I-32": changes_stay,
    "I-33": erased_stays_erased,
    "I-35": files_live_with_messages,
    "I-36": leaps_leave_no_trace,
    "I-50": owners_stay_apart,
    "I-51": strangers_do_no_harm,
    "I-53": jobs_leave_nothing,
    "I-34": devices_catch_up,
    "I-75": marks_are_true,
    "I-60": phones_are_notified,
    "I-61": absent_users_are_reminded,
    "I-70": reports_stay,
    "I-71": calls_have_audit_entries,
    "I-37": unfinished_uploads_end,
    "I-80": apps_hear_of_changes,
    "I-81": threads_are_right,
    "I-85": lambda history: messages_come_in_order(history.room),
    "I-86": lambda history: screens_show_the_log(history.room),
    "I-87": lambda history: bars_keep_viewers_out(history.room),
    "I-88": lambda history: watches_cost_nothing(history.room),
    "I-92": only_own_channel_waits,
    "I-97": groups_begin_empty,
    "I-98": lambda history: tenants_stay_apart(history.contacts),
}


def _stored(history: History) -> Iterator[Seen]:
    for stored in history.stored.values():
        yield from stored


def _observed(history: History) -> Iterator[Seen]:
    yield from _stored(history)
    for push in history.pushes:
        if push.seen.sequence:
            yield push.seen
    for pull in history.pulls:
        yield from pull.rows


def _acknowledged(history: History) -> Iterator[tuple[Sending, Acknowledged]]:
    for sending in history.sendings:
        if not sending.transient:
            for attempt in sending.attempts:
                if isinstance(attempt.answer, Acknowledged):
                    yield sending, attempt.answer


def _identity(channel: ChannelKey, uid: str, client_msg_no: str, payload: bytes) -> object:
    return channel, uid, client_msg_no, payload
