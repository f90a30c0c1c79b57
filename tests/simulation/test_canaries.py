"""The checks accept a valid history, and each of them finds the violation that a test puts into
it."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from tools.simulator.checks.audit import AuditedBan
from tools.simulator.checks.changes import CaughtUp, Intended
from tools.simulator.checks.changing_calls import Action, Request, Subject
from tools.simulator.checks.files import FileRecord
from tools.simulator.checks.history import (
    MARKER,
    Absence,
    Absentee,
    Acknowledged,
    Added,
    Attempt,
    Command,
    Completed,
    Deletion,
    DerivedRule,
    ErasureSeen,
    Gauge,
    Heard,
    History,
    ListOwner,
    Phone,
    Place,
    Posts,
    Pull,
    Push,
    Received,
    ReceiverCall,
    Refused,
    Reported,
    Restored,
    RuleChange,
    RuledSend,
    Rules,
    Seen,
    Sending,
    Served,
    Session,
    Shown,
    SignIn,
    Stopped,
    SubscriberStep,
    Taken,
    Told,
    Viewed,
)
from tools.simulator.checks.linearizable import Call
from tools.simulator.checks.promises import CHECKS, check
from tools.simulator.checks.read_marks import StoredMark
from tools.simulator.checks.reports import Incident
from tools.simulator.checks.rooms import EVERYBODY, Bar, RoomRecord, Said, Step, Watch
from tools.simulator.checks.tenants import Contact
from tools.simulator.checks.threads import Discussion, Post, ThreadsSeen
from tools.simulator.checks.unfinished_uploads import UnfinishedUpload
from tools.simulator.world import SECOND
from zmqim.chat.codes import Reason

GROUP = (2, "g", False)
ADA = ("gateway-1", 1, 1)
BOB = ("gateway-1", 1, 2)
LATE = ("gateway-2", 1, 1)


def seen(sequence: int) -> Seen:
    return Seen(GROUP, sequence, 100 + sequence, "ada", f"n{sequence}", b"m%d" % sequence)


def valid() -> History:
    """Return a valid history. Ada sends five messages: three are stored, one is refused, and one
    has no answer. Bob gets three and acknowledges two."""
    history = History(ended=30 * SECOND)
    history.stored[GROUP] = [seen(1), seen(2), seen(3)]
    for number in (1, 2, 3):
        answer = Acknowledged(number * SECOND + 10, number, 100 + number)
        attempt = Attempt(ADA, number * SECOND, answer)
        history.sendings.append(
            Sending("ada", GROUP, f"n{number}", b"m%d" % number, attempts=[attempt])
        )
        history.pushes.append(Push(number * SECOND + 20, BOB, "bob", seen(number), False))
    history.sendings.append(
        Sending("ada", GROUP, "n4", b"m4", attempts=[Attempt(ADA, 4 * SECOND, Refused(1, 15))])
    )
    history.sendings.append(Sending("ada", GROUP, "n5", b"m5", attempts=[Attempt(ADA, 5 * SECOND)]))
    history.received += [Received(2 * SECOND, BOB, 101), Received(3 * SECOND, BOB, 102)]
    history.pushes.append(Push(8 * SECOND + 30, BOB, "bob", seen(3), True))
    history.sessions += [Session(ADA, "ada", 0, 30 * SECOND), Session(BOB, "bob", 0, 9 * SECOND)]
    rows = (seen(1), seen(2), seen(3))
    history.pulls.append(Pull(6 * SECOND, 7 * SECOND, LATE, GROUP, 1, rows[:2], True, 3))
    history.pulls.append(Pull(7 * SECOND, 8 * SECOND, LATE, GROUP, 3, rows[2:], False, 3))
    history.gauges.append(Gauge(1, "gateway-1", "window", 256, 256))
    history.absences.append(Absence("bob", (2, "left", False), 0, 9 * SECOND))
    history.absences.append(Absence("bob", GROUP, 9 * SECOND, 10 * SECOND))
    history.members[GROUP] = ["ada", "bob"]
    history.may_delay_pushes = False
    add_readers(history)
    return history


COMMANDS = (2, "g", True)
CID = ("gateway-1", 1, 3)


def command(number: int) -> Seen:
    return Seen(COMMANDS, number, 200 + number, "ada", f"c{number}", b"do")


def shown(began: int, *numbers: int, limit: int = 9, is_last: bool = False) -> Shown:
    """Return an answer that shows these commands, each under its sequence as number."""
    commands = tuple(Command(number, COMMANDS, number, 200 + number) for number in numbers)
    ended = began * SECOND + 9
    return Shown("cid", began * SECOND, ended, limit, commands, frozenset({(2, "g")}), is_last)


def add_readers(history: History) -> None:
    """Add readers to the history. Ada streams an answer and sends three commands. Cid reads all of
    it: he acknowledges the first command, and his device the others."""
    for number, word in enumerate(("An ", "answer."), 1):
        began = number * SECOND
        history.added.append(
            Added(f"e{number}", GROUP, 1, "main", word, began, began + 10, number, number)
        )
        history.heard.append(Heard(began + 5, BOB, 101, f"e{number}", number, "main", word))
    history.added.append(Added("e3", GROUP, 1, "main", "lost", 3 * SECOND, 3 * SECOND + 10))
    history.added.append(
        Added("e4", GROUP, 1, "main", "", 4 * SECOND, 4 * SECOND + 10, 3, ends=True)
    )
    for at, is_open, words in ((1, True, "An "), (2, True, "An answer."), (5, False, "An answer.")):
        lanes = (("main", is_open, words),)
        history.told.append(Told(GROUP, 1, "cid", at * SECOND + 20, at * SECOND + 30, lanes))
    history.sendings[0].has_red_dot = history.sendings[2].has_red_dot = True
    for at, last, place, unread, read in (
        (2, 2, Place(), 1, 0),
        (4, 3, Place(read=2), 1, 2),
        (5, 3, Place(read=2, marked=4), 4, 2),
        (6, 3, Place(read=3), 0, 3),
    ):
        history.viewed.append(Viewed("cid", GROUP, at * SECOND, last, place, place, unread, read))
    for number in (1, 2, 3):
        answer = Acknowledged(number * SECOND, number, 200 + number)
        sending = Sending("ada", COMMANDS, f"c{number}", b"do")
        sending.attempts.append(Attempt(ADA, number * SECOND - 5, answer))
        history.sendings.append(sending)
    history.stored[COMMANDS] = [command(number) for number in (1, 2, 3)]
    history.members[COMMANDS] = ["cid"]
    history.taken.append(Taken("cid", 1, 5 * SECOND, 5 * SECOND + 20))
    history.sessions.append(Session(CID, "cid", 5 * SECOND, 30 * SECOND))
    for number in (2, 3):
        at = 6 * SECOND + number
        history.pushes.append(Push(at, CID, "cid", command(number), False))
    history.received += [Received(7 * SECOND, CID, 202), Received(11 * SECOND, CID, 203)]
    history.healed = 6 * SECOND
    history.shown += [shown(4, 1, 2, 3), shown(4, 1, limit=1), shown(6, 2, 3)]
    history.shown.append(shown(10, 3, is_last=True))


def lose_an_acknowledged_message(history: History) -> None:
    history.stored[GROUP].pop()


def store_other_bytes(history: History) -> None:
    history.stored[GROUP][0] = seen(1)._replace(payload=b"other")


def store_what_nobody_sent(history: History) -> None:
    history.stored[GROUP].append(seen(4)._replace(client_msg_no="n9"))


def store_what_was_refused(history: History) -> None:
    history.stored[GROUP].append(seen(4))


def store_a_retry_twice(history: History) -> None:
    history.stored[GROUP].append(seen(1)._replace(sequence=4, message_id=104))


def answer_a_retry_otherwise(history: History) -> None:
    history.sendings[0].attempts.append(Attempt(ADA, SECOND, Acknowledged(2 * SECOND, 3, 103)))


def leave_a_gap(history: History) -> None:
    history.stored[GROUP][2] = seen(3)._replace(sequence=4)


def push_another_message_id(history: History) -> None:
    history.pushes[0] = history.pushes[0]._replace(seen=seen(1)._replace(message_id=7))


def acknowledge_another_message_id(history: History) -> None:
    history.sendings[0].attempts[0].answer = Acknowledged(SECOND + 10, 1, 7)


def send_after_a_later_one_was_acknowledged(history: History) -> None:
    history.sendings[0].attempts[0].began = 4 * SECOND
    history.sendings[0].attempts[0].answer = Acknowledged(5 * SECOND, 1, 101)


def pull_without_an_acknowledged_message(history: History) -> None:
    history.pulls[1] = history.pulls[1]._replace(rows=())


def pull_with_a_hole(history: History) -> None:
    history.pulls[0] = history.pulls[0]._replace(rows=(seen(2),))


def read_backwards(history: History) -> None:
    history.pulls.append(Pull(9 * SECOND, 9 * SECOND, LATE, (2, "h", False), 1, (), False, 5))
    history.pulls.append(Pull(10 * SECOND, 10 * SECOND, LATE, (2, "h", False), 1, (), False, 4))


def store_in_another_order_than_sent(history: History) -> None:
    first, second = history.sendings[:2]
    first.attempts[0].began, second.attempts[0].began = 2 * SECOND, SECOND


def push_out_of_order(history: History) -> None:
    history.pushes[0], history.pushes[1] = history.pushes[1], history.pushes[0]


def push_twice_without_saying_so(history: History) -> None:
    history.pushes.insert(1, history.pushes[0])


def leave_somebody_out(history: History) -> None:
    history.ended = 9 * SECOND
    history.pushes = [push for push in history.pushes if push.seen.sequence != 2]


def skip_a_push_and_close_later(history: History) -> None:
    history.pushes = [push for push in history.pushes if push.seen.sequence != 2]


def push_after_the_recvack(history: History) -> None:
    history.pushes.append(Push(9 * SECOND, BOB, "bob", seen(1), True))


def forget_to_push_again(history: History) -> None:
    history.pushes = [push for push in history.pushes if not push.repeated]
    history.sessions[1] = history.sessions[1]._replace(closed=20 * SECOND)


def push_too_often(history: History) -> None:
    history.pushes += [Push(9 * SECOND, BOB, "bob", seen(3), True)] * 5


def push_to_who_was_removed(history: History) -> None:
    history.absences[1] = Absence("bob", GROUP, 2 * SECOND, 10 * SECOND)


def push_the_time_between_to_a_returned_member(history: History) -> None:
    history.absences[1] = Absence("bob", GROUP, 2 * SECOND - 5, 2 * SECOND + 15)


def stamp_with_a_wrong_clock(history: History) -> None:
    history.stamps.append(Gauge(SECOND, "storage-1", "partition 0", 3_600_000, 5_000))


def follow_a_leap_of_the_clock(history: History) -> None:
    history.times.append(Gauge(SECOND, "storage-1", "partition 0", 86_400_000, 60_000))


def grow_beyond_a_bound(history: History) -> None:
    history.gauges.append(Gauge(1, "gateway-1", "window", 257, 256))


def differ_from_the_other_replicas(history: History) -> None:
    history.differing.append("storage-1 and storage-2 differ in partition 0 at entry 9")


def show_a_word_twice(history: History) -> None:
    history.told[1] = history.told[1]._replace(lanes=(("main", True, "An An answer."),))


def show_words_in_another_order(history: History) -> None:
    history.told[1] = history.told[1]._replace(lanes=(("main", True, "answer.An "),))


def show_less_than_was_acknowledged(history: History) -> None:
    history.told[1] = history.told[1]._replace(lanes=(("main", True, "An "),))


def show_a_word_that_was_refused(history: History) -> None:
    history.told[2] = history.told[2]._replace(lanes=(("main", False, "An answer.lost"),))


def lose_a_stream(history: History) -> None:
    history.told[2] = history.told[2]._replace(lanes=())


def go_on_after_a_stop(history: History) -> None:
    history.stopped.append(Stopped(GROUP, 1, 0))


def leave_a_lane_open(history: History) -> None:
    history.told[2] = history.told[2]._replace(lanes=(("main", True, "An answer."),))


def number_an_event_twice(history: History) -> None:
    history.added[1].number = 1


def view(history: History, number: int, **changes: object) -> None:
    history.viewed[number] = history.viewed[number]._replace(**changes)  # type: ignore[arg-type]


def answer_an_event_otherwise(history: History) -> None:
    history.added[0].repeated = 2


def push_an_event_under_another_number(history: History) -> None:
    history.heard[1] = history.heard[1]._replace(number=3)


def push_an_event_that_was_refused(history: History) -> None:
    history.heard.append(Heard(4 * SECOND, BOB, 101, "e3", 3, "main", "lost"))


def push_an_event_that_nobody_added(history: History) -> None:
    history.heard.append(Heard(4 * SECOND, BOB, 101, "e9", 4, "main", "more"))


def push_an_event_twice(history: History) -> None:
    history.heard.append(history.heard[-1])


def push_events_in_another_order(history: History) -> None:
    history.heard.reverse()


def forget_how_far_somebody_read(history: History) -> None:
    view(history, 1, place=Place(read=1))


def read_positions_go_back(history: History) -> None:
    view(history, 3, place=Place(read=1), expected=Place(read=1), unread=1, read_to=1)


def count_a_message_without_a_red_dot(history: History) -> None:
    view(history, 0, unread=2)


def forget_a_mark(history: History) -> None:
    view(history, 2, unread=1)


def view_an_old_state(history: History) -> None:
    view(history, 3, last_sequence=2)


def skip_a_command(history: History) -> None:
    history.shown[0] = shown(4, 1, 3)


def skip_the_oldest_command_of_a_short_page(history: History) -> None:
    history.shown[2] = shown(6, 3)


def show_a_command_that_was_acknowledged(history: History) -> None:
    history.shown[2] = shown(6, 1, 2, 3)


def show_a_command_that_a_device_acknowledged(history: History) -> None:
    history.shown[3] = shown(10, 2, 3, is_last=True)


def show_a_command_under_another_number(history: History) -> None:
    other = history.shown[2].commands[0]._replace(number=4)
    history.shown[2] = history.shown[2]._replace(commands=(other,))


def show_commands_out_of_order(history: History) -> None:
    history.shown[0] = shown(4, 1, 3, 2)


def show_a_command_that_nobody_sent(history: History) -> None:
    history.shown[0] = shown(4, 1, 2, 3, 4)


def wait_for_ever(history: History) -> None:
    history.missing.append("n5 gets its answer")


def read_a_deleted_message(history: History) -> None:
    deletion = Deletion(4 * SECOND, GROUP, frozenset({1}), answered=5 * SECOND)
    history.deletions.append(deletion)


def keep_deleted_content(history: History) -> None:
    history.stored[GROUP][2] = seen(3)._replace(payload=MARKER)
    history.deletions.append(Deletion(3 * SECOND + 50, GROUP, frozenset({3})))
    history.contents[seen(3).message_id] = "storage-2"


def push_a_deleted_message(history: History) -> None:
    deletion = Deletion(9 * SECOND, GROUP, upto=3, answered=10 * SECOND)
    history.deletions.append(deletion)
    history.pushes.append(Push(13 * SECOND, LATE, "bob", seen(3), False))


def delete_the_stream(history: History, at: int = 9 * SECOND) -> None:
    history.deletions.append(Deletion(at - 10, GROUP, frozenset({1}), answered=at))


def add_an_event_to_a_deleted_message(history: History) -> None:
    delete_the_stream(history)
    history.added.append(Added("e5", GROUP, 1, "plan", "late", 10 * SECOND, 11 * SECOND, 4))


def read_a_deleted_stream(history: History) -> None:
    delete_the_stream(history, 5 * SECOND)


def sync_a_deleted_stream(history: History) -> None:
    delete_the_stream(history)
    history.served.append(Served("/message/eventsync", GROUP, 1, 10 * SECOND))


def show_a_stream_beside_a_marker(history: History) -> None:
    history.told[-1] = history.told[-1]._replace(is_deleted=True)


def push_a_word_long_after_the_deletion(history: History) -> None:
    delete_the_stream(history)
    history.heard[-1] = history.heard[-1]._replace(at=12 * SECOND)


def push_a_word_after_the_marker(history: History) -> None:
    history.pushes[0] = history.pushes[0]._replace(seen=seen(1)._replace(payload=MARKER))


def keep_deleted_words(history: History) -> None:
    delete_the_stream(history)
    history.words["n1"] = "storage-2"


def keep_a_deleted_message_after_a_seal(history: History) -> None:
    history.deletions.append(Deletion(9 * SECOND, GROUP, frozenset({3}), answered=10 * SECOND))
    history.sealed["storage-2"] = {"the rows": b"... " + seen(3).payload}


def keep_deleted_words_after_a_seal(history: History) -> None:
    delete_the_stream(history)
    history.sealed["storage-2"] = {"the log of partition 0": b"... <n1> ..."}


def report(history: History, *pages: tuple[Seen, ...], gap_at: int = -1) -> None:
    """Let a webhook report these pages of GROUP, and all messages of the other channels."""
    others = [channel for channel in history.stored if channel != GROUP]
    history.partitions = {channel: number for number, channel in enumerate([GROUP, *others])}
    history.reported = [
        *(Reported(0, 20 * SECOND, page, number == gap_at) for number, page in enumerate(pages)),
        *(Reported(history.partitions[one], 0, tuple(history.stored[one])) for one in others),
    ]


def accept(history: History, *sequences: int, before_recovery: int = 3) -> None:
    """Let a picky application accept these messages of GROUP."""
    read = {one.message_id: (one, 0, 0) for one in history.stored[GROUP]}
    history.posts = Posts(read, [seen(one) for one in sequences], [], before_recovery)


def overtake_a_failed_message(history: History) -> None:
    accept(history, 1, 3, 2)


def forget_a_failed_message(history: History) -> None:
    accept(history, 1, 3)


def wait_for_another_channel(history: History) -> None:
    accept(history, 1, 2, 3, before_recovery=2)


def hide_a_message_from_the_webhook(history: History) -> None:
    report(history, (seen(1), seen(3)))


def hide_a_message_before_a_gap(history: History) -> None:
    history.may_have_gaps = True
    report(history, (seen(2),), (seen(3),), gap_at=1)


def report_a_gap_without_a_reason(history: History) -> None:
    report(history, (seen(1),), (seen(3),), gap_at=1)


def report_out_of_order(history: History) -> None:
    report(history, (seen(1), seen(3)), (seen(2),))


def report_other_content(history: History) -> None:
    report(history, (seen(1), seen(2)._replace(payload=b"other"), seen(3)))


def report_deleted_content(history: History) -> None:
    history.deletions.append(Deletion(9 * SECOND, GROUP, frozenset({3}), answered=10 * SECOND))
    report(history, (seen(1), seen(2), seen(3)))


def keep_lists(history: History) -> ListOwner:
    """Let ada put bob on her blacklist from time 10 to 20, and remove him from time 30 to 40."""
    ada = ListOwner("ada", is_person=True, stored={"before", "during", "after"})
    ada.changes = [RuleChange(Rules(deny=frozenset({"bob"})), 10, 20), RuleChange(Rules(), 30, 40)]
    ada.sends = [
        RuledSend("bob", "before", 1, 2, Reason.SUCCESS),
        RuledSend("bob", "during", 15, 25, Reason.SUCCESS),
        RuledSend("bob", "between", 21, 29, Reason.IN_BLACKLIST),
        RuledSend("bob", "after", 41, 42, Reason.SUCCESS),
    ]
    history.list_owners.append(ada)
    return ada


def accept_a_sender_on_the_blacklist(history: History) -> None:
    keep_lists(history).sends[1].began = 21


def refuse_a_sender_who_left_the_blacklist(history: History) -> None:
    keep_lists(history).sends.append(RuledSend("bob", "late", 41, 42, Reason.IN_BLACKLIST))


def refuse_with_another_reason(history: History) -> None:
    keep_lists(history).sends[2].reason = Reason.NOT_IN_WHITELIST


def accept_a_message_to_a_disbanded_group(history: History) -> None:
    changes = [RuleChange(Rules(disband=True), 10, 20)]
    sends = [RuledSend("bob", "n", 21, 22, Reason.SUCCESS)]
    history.list_owners.append(ListOwner("g", False, changes, sends, stored={"n"}))


def store_a_message_that_a_list_refused(history: History) -> None:
    keep_lists(history).stored.add("between")


def lose_a_message_that_the_lists_accepted(history: History) -> None:
    keep_lists(history).stored.remove("after")


def keep_a_removed_uid_on_the_list(history: History) -> None:
    keep_lists(history).deny.add("bob")


def keep_an_old_rule_in_a_person_channel(history: History) -> None:
    keep_lists(history).derived["bob"] = DerivedRule(deny=True)


def restore(history: History, *messages: Seen, differences: tuple[str, ...] = ()) -> None:
    """Add a backup from the end of the run that has these messages."""
    history.partitions[GROUP] = 0
    history.restored.append(Restored("a backup", 0, history.ended, messages, {}, differences))


def lose_a_message_in_a_backup(history: History) -> None:
    restore(history, seen(1), seen(2))


def change_a_message_in_a_backup(history: History) -> None:
    restore(history, seen(1), seen(2)._replace(payload=b"other"), seen(3))


def restore_deleted_content(history: History) -> None:
    history.deletions.append(Deletion(9 * SECOND, GROUP, frozenset({2}), answered=10 * SECOND))
    restore(history, seen(1), seen(2), seen(3))


def restore_rows_of_another_moment(history: History) -> None:
    restore(history, seen(1), seen(2), seen(3), differences=("a row",))


def restore_a_webhook_too_far_ahead(history: History) -> None:
    restore(history, seen(1), seen(2), seen(3))
    history.restored[0] = history.restored[0]._replace(skipping=("im",))
    history.may_have_gaps = True


def restore_a_gap_without_a_reason(history: History) -> None:
    restore(history, seen(1), seen(2), seen(3))
    history.restored[0] = history.restored[0]._replace(gaps=(("im", 7),))
    history.snapshots = {(0, 6), (1, 7)}


def fail_a_backup_without_a_reason(history: History) -> None:
    history.backup_failures.append("storage-1 removed a segment while a command read the backup")


def miss_a_message_that_nobody_deleted(history: History) -> None:
    history.added[2].not_found = history.added[2].answered


def remove_a_voter_too_early(history: History) -> None:
    history.thinned.append("group 3 has 2 voters, and never needed less than 3")


def replace_a_storage_too_early(history: History) -> None:
    history.replaced_early.append("version 2 replaces storage-1 too early")


def put_most_voters_into_one_zone(history: History) -> None:
    history.zone_failures.append("version 2 puts 2 of the 3 voters of group 1 into zone a")


def keep_content_after_a_complete_erasure(history: History) -> None:
    history.deletions.append(Deletion(9 * SECOND, sender=seen(1).from_uid, answered=10 * SECOND))
    history.completed.append(Completed(11 * SECOND, "storage-1", frozenset({seen(1).message_id})))


def report_an_erasure_that_nobody_asked_for(history: History) -> None:
    history.erasures_seen.append(ErasureSeen(1 * SECOND, 2 * SECOND, was_erased=True))


def miss_an_edit(history: History) -> None:
    shown = {1: Intended(b"old").seen_by("bob")}
    history.caught_up.append(CaughtUp("g", "bob", shown, 1, [{1: Intended(b"new", 1)}]))


def leave_an_app_behind(history: History) -> None:
    history.stale_facts.append("app1 shows chat-0 as [1], not as [1, 2]")


def watch_a_room(history: History) -> Watch:
    """Add a valid watch. It skips message 2, a host writes 3, and 4 is deleted."""
    said = {n: Said(n, "host" if n == 3 else "fan", f"r{n}", "text") for n in range(1, 5)}
    steps = [
        Step(SECOND, "entered", (said[1],), ()),
        Step(2 * SECOND, "skipped", skipped=1),
        Step(3 * SECOND, "message", (said[3],)),
        Step(4 * SECOND, "message", (said[4],)),
        Step(5 * SECOND, "changed", deleted=(4,)),
    ]
    watch = Watch("vic", "vic", SECOND, steps=steps, compared=9)
    sent = {one.client_msg_no: n * SECOND - 9 for n, one in said.items()}
    del said[4]
    history.room = RoomRecord(frozenset({"host"}), [watch], sent=sent, log=said, last=max(said))
    assert check(history) == []
    return watch


def show_a_viewer_a_message_twice(history: History) -> None:
    steps = watch_a_room(history).steps
    steps.insert(2, steps[2])


def keep_an_older_message_from_a_short_entry(history: History) -> None:
    steps = watch_a_room(history).steps
    steps[:2] = [Step(2 * SECOND, "entered", (history.room.log[2],), ())]


def skip_without_a_word(history: History) -> None:
    del watch_a_room(history).steps[1]


def skip_the_message_of_a_host(history: History) -> None:
    watch_a_room(history).steps[2] = Step(3 * SECOND, "skipped", skipped=1)


def keep_the_last_message_from_a_viewer(history: History) -> None:
    watch_a_room(history)
    history.room.log[5] = Said(5, "fan", "r5", "text")


def keep_a_deleted_message_on_a_screen(history: History) -> None:
    watch_a_room(history).steps.pop()


def let_messages_overtake_a_deletion(history: History) -> None:
    watch_a_room(history).compared = None
    history.room.deleted[1] = 2 * SECOND


def keep_a_pin_from_a_viewer(history: History) -> None:
    watch_a_room(history)
    history.room.pins = (history.room.log[1],)


def keep_a_mute_from_a_viewer(history: History) -> None:
    watch_a_room(history)
    history.room.muted = frozenset({"vic"})


def let_a_banned_viewer_stay(history: History) -> None:
    watch_a_room(history)
    history.room.bars.append(Bar("vic", 6 * SECOND))


def show_a_message_of_a_closed_room(history: History) -> None:
    watch_a_room(history)
    history.room.bars.append(Bar(EVERYBODY, 2 * SECOND, 6 * SECOND))


def let_a_guest_into_a_room_for_users(history: History) -> None:
    watch_a_room(history)
    history.room.bars.append(Bar("", 6 * SECOND, 20 * SECOND))
    history.room.watches.append(Watch("guest", "", 9 * SECOND, steps=[Step(9 * SECOND, "entered")]))


def store_a_watch(history: History) -> None:
    history.room.traces.append(b"still-room")


def write_to_a_full_connection(history: History) -> None:
    steps = watch_a_room(history).steps
    steps[2] = steps[2]._replace(is_unread=True)


def restore_a_recalled_reply(history: History) -> None:
    before = Discussion(posts={1: Post("tia"), 2: Post("tom", 1)})
    history.discussions += [before, Discussion(SECOND, before.posts, frozenset({2}))]
    history.threads_seen.append(ThreadsSeen("a backup", 2 * SECOND, 1, 2, before.view(1)))


def lose_a_read_mark(history: History) -> None:
    history.stored_marks.append(StoredMark("bob", found=1, least=2, most=2))


def leave_a_conversation_to_the_next_owner(history: History) -> None:
    history.owner_views.append(([], ["g0"]))


def leave_a_member_to_the_next_group(history: History) -> None:
    history.generation_views.append(([], ["member ada"]))


def leave_erased_messages_unread(history: History) -> None:
    history.victim_views.append(("the unread count", 0, 2))


def lift_the_ban_of_a_purge(history: History) -> None:
    history.purge_views.append((["ban"], []))


def lose_a_report(history: History) -> None:
    history.incidents["eve"] = Incident(b"insult", acknowledged=[("bob", "1")])


def keep_an_unfinished_upload(history: History) -> None:
    history.unfinished["a"] = UnfinishedUpload(1, 2, last_seen=3)


def exceed_the_quota(history: History) -> None:
    history.unfinished = {name: UnfinishedUpload(1, 3, last_seen=2) for name in "abcd"}


def ban_without_an_entry(history: History) -> None:
    history.audited.append(AuditedBan("bob", is_answered=False, is_banned=True, entries=()))


def lose_a_file(history: History) -> None:
    history.files["a"] = FileRecord(acknowledged=1, observations=[(2, 3, False)])


def notify_of_a_muted_message(history: History) -> None:
    history.phones["bob"] = Phone(shown=[("bob", "g0", 1)])


def miss_a_notification(history: History) -> None:
    history.phones["bob"] = Phone(unread={"g0": [1]}, badge=1)


def miss_a_reminder(history: History) -> None:
    history.absentees["bob"] = Absentee(SECOND, sent={("g0", 1): 0})


def leave_a_badge_stuck(history: History) -> None:
    history.phones["bob"] = Phone(badge=1)


def forget_an_erasure(history: History) -> None:
    history.deletions.append(Deletion(9 * SECOND, sender="cid", answered=10 * SECOND))
    history.erasures_seen.append(ErasureSeen(11 * SECOND, 12 * SECOND, was_erased=False))


def undo_a_token(history: History, ended: int, *, is_known: bool) -> None:
    """Let a call that `ended` undo a call that began at the time 5."""
    history.changing_calls["ada"] = [
        Call(0, ended, is_known, True, Request(Action.SET_TOKEN, "old"), True),
        Call(5, 6, True, True, Request(Action.SET_TOKEN, "new"), True),
        Call(8, 9, True, False, Request(Action.READ), Subject("old")),
    ]


def store_a_copy_too_late(history: History) -> None:
    undo_a_token(history, 4, is_known=False)


def store_a_refused_token(history: History) -> None:
    undo_a_token(history, 7, is_known=False)
    del history.changing_calls["ada"][0]


def store_a_token_twice(history: History) -> None:
    undo_a_token(history, 4, is_known=True)


def end_the_later_login(history: History) -> None:
    history.sign_ins.append(SignIn("ada", "old phone", 1 * SECOND, answered=2 * SECOND))
    history.sign_ins.append(SignIn("ada", "new phone", 3 * SECOND, 4 * SECOND, kicked=5 * SECOND))


def push_across_tenants(history: History) -> None:
    history.contacts.append(Contact("got a message", "acme:ada", ("bot", "acme:ada|globex:shop")))


CANARIES: list[tuple[str, Callable[[History], None]]] = [
    ("I-1", lose_an_acknowledged_message),
    ("I-1", store_other_bytes),
    ("I-2", store_what_nobody_sent),
    ("I-2", store_what_was_refused),
    ("I-3", store_a_retry_twice),
    ("I-3", answer_a_retry_otherwise),
    ("I-4", leave_a_gap),
    ("I-5", push_another_message_id),
    ("I-5", acknowledge_another_message_id),
    ("I-6", send_after_a_later_one_was_acknowledged),
    ("I-7", pull_without_an_acknowledged_message),
    ("I-7", pull_with_a_hole),
    ("I-7", read_backwards),
    ("I-8", store_in_another_order_than_sent),
    ("I-9", push_out_of_order),
    ("I-9", push_twice_without_saying_so),
    ("I-9", leave_somebody_out),
    ("I-9", skip_a_push_and_close_later),
    ("I-10", push_after_the_recvack),
    ("I-10", forget_to_push_again),
    ("I-10", push_too_often),
    ("I-11", push_to_who_was_removed),
    ("I-11", push_the_time_between_to_a_returned_member),
    ("I-13", differ_from_the_other_replicas),
    ("I-16", grow_beyond_a_bound),
    ("I-17", wait_for_ever),
    ("I-18", show_a_word_twice),
    ("I-18", show_words_in_another_order),
    ("I-18", show_less_than_was_acknowledged),
    ("I-18", show_a_word_that_was_refused),
    ("I-18", lose_a_stream),
    ("I-18", leave_a_lane_open),
    ("I-18", go_on_after_a_stop),
    ("I-18", number_an_event_twice),
    ("I-18", answer_an_event_otherwise),
    ("I-18", push_an_event_under_another_number),
    ("I-18", push_an_event_that_was_refused),
    ("I-18", push_an_event_that_nobody_added),
    ("I-18", push_an_event_twice),
    ("I-18", push_events_in_another_order),
    ("I-15", forget_how_far_somebody_read),
    ("I-15", read_positions_go_back),
    ("I-15", count_a_message_without_a_red_dot),
    ("I-15", forget_a_mark),
    ("I-15", view_an_old_state),
    ("I-19", skip_a_command),
    ("I-19", skip_the_oldest_command_of_a_short_page),
    ("I-19", show_a_command_that_was_acknowledged),
    ("I-19", show_a_command_that_a_device_acknowledged),
    ("I-19", show_a_command_under_another_number),
    ("I-19", show_commands_out_of_order),
    ("I-19", show_a_command_that_nobody_sent),
    ("I-20", read_a_deleted_message),
    ("I-20", push_a_deleted_message),
    ("I-20", keep_deleted_content),
    ("I-21", remove_a_voter_too_early),
    ("I-22", end_the_later_login),
    ("I-23", stamp_with_a_wrong_clock),
    ("I-24", add_an_event_to_a_deleted_message),
    ("I-24", read_a_deleted_stream),
    ("I-24", sync_a_deleted_stream),
    ("I-24", show_a_stream_beside_a_marker),
    ("I-24", push_a_word_long_after_the_deletion),
    ("I-24", push_a_word_after_the_marker),
    ("I-24", keep_deleted_words),
    ("I-24", miss_a_message_that_nobody_deleted),
    ("I-25", keep_a_deleted_message_after_a_seal),
    ("I-25", keep_deleted_words_after_a_seal),
    ("I-92", overtake_a_failed_message),
    ("I-92", forget_a_failed_message),
    ("I-92", wait_for_another_channel),
    ("I-26", hide_a_message_from_the_webhook),
    ("I-26", hide_a_message_before_a_gap),
    ("I-26", report_a_gap_without_a_reason),
    ("I-26", report_out_of_order),
    ("I-26", report_other_content),
    ("I-26", report_deleted_content),
    ("I-27", accept_a_sender_on_the_blacklist),
    ("I-27", refuse_a_sender_who_left_the_blacklist),
    ("I-27", refuse_with_another_reason),
    ("I-27", accept_a_message_to_a_disbanded_group),
    ("I-27", store_a_message_that_a_list_refused),
    ("I-27", lose_a_message_that_the_lists_accepted),
    ("I-27", keep_a_removed_uid_on_the_list),
    ("I-27", keep_an_old_rule_in_a_person_channel),
    ("I-28", lose_a_message_in_a_backup),
    ("I-28", change_a_message_in_a_backup),
    ("I-28", restore_deleted_content),
    ("I-28", restore_rows_of_another_moment),
    ("I-28", restore_a_webhook_too_far_ahead),
    ("I-28", restore_a_gap_without_a_reason),
    ("I-28", fail_a_backup_without_a_reason),
    ("I-29", replace_a_storage_too_early),
    ("I-30", keep_content_after_a_complete_erasure),
    ("I-31", put_most_voters_into_one_zone),
    ("I-32", store_a_copy_too_late),
    ("I-32", store_a_refused_token),
    ("I-32", store_a_token_twice),
    ("I-33", report_an_erasure_that_nobody_asked_for),
    ("I-33", forget_an_erasure),
    ("I-35", lose_a_file),
    ("I-70", lose_a_report),
    ("I-71", ban_without_an_entry),
    ("I-37", keep_an_unfinished_upload),
    ("I-37", exceed_the_quota),
    ("I-36", follow_a_leap_of_the_clock),
    ("I-97", leave_a_member_to_the_next_group),
    ("I-50", leave_a_conversation_to_the_next_owner),
    ("I-51", leave_erased_messages_unread),
    ("I-53", lift_the_ban_of_a_purge),
    ("I-34", miss_an_edit),
    ("I-75", lose_a_read_mark),
    ("I-80", leave_an_app_behind),
    ("I-85", show_a_viewer_a_message_twice),
    ("I-85", skip_without_a_word),
    ("I-85", keep_an_older_message_from_a_short_entry),
    ("I-85", skip_the_message_of_a_host),
    ("I-85", keep_the_last_message_from_a_viewer),
    ("I-86", keep_a_deleted_message_on_a_screen),
    ("I-86", let_messages_overtake_a_deletion),
    ("I-86", keep_a_pin_from_a_viewer),
    ("I-86", keep_a_mute_from_a_viewer),
    ("I-87", let_a_banned_viewer_stay),
    ("I-87", show_a_message_of_a_closed_room),
    ("I-87", let_a_guest_into_a_room_for_users),
    ("I-98", push_across_tenants),
    ("I-88", store_a_watch),
    ("I-88", write_to_a_full_connection),
    ("I-81", restore_a_recalled_reply),
    ("I-60", notify_of_a_muted_message),
    ("I-60", miss_a_notification),
    ("I-60", leave_a_badge_stuck),
    ("I-61", miss_a_reminder),
]


def test_a_valid_history_passes() -> None:
    assert check(valid()) == []


@pytest.mark.parametrize(("number", "harm"), CANARIES, ids=[harm.__name__ for _, harm in CANARIES])
def test_a_violation_is_named(number: str, harm: Callable[[History], None]) -> None:
    history = valid()
    harm(history)
    assert number in {complaint.split()[0] for complaint in check(history)}


def test_a_call_may_undo_a_call_that_began_before_its_end() -> None:
    history = valid()
    undo_a_token(history, 7, is_known=False)
    assert check(history) == []


def test_a_whole_backup_passes() -> None:
    history = valid()
    restore(history, seen(1), seen(2), seen(3))
    assert check(history) == []


def test_every_check_has_a_canary() -> None:
    assert {number for number, _ in CANARIES} == set(CHECKS)


def test_a_deleted_message_leaves_a_marker_and_an_old_one_nothing() -> None:
    history = valid()
    marker = seen(2)._replace(payload=MARKER)
    history.stored[GROUP] = [marker, seen(3)]
    assert {complaint.split()[0] for complaint in check(history)} == {"I-1", "I-4", "I-15"}
    deletion = Deletion(9 * SECOND, GROUP, frozenset({2}), answered=10 * SECOND)
    history.deletions.append(deletion)
    history.keep_us, history.firsts[GROUP] = 20 * SECOND, 2
    history.viewed.clear()
    assert check(history) == []


def test_a_deleted_stream_may_refuse_an_event_that_it_added_before() -> None:
    history = valid()
    delete_the_stream(history)
    history.added[0].repeated, history.added[0].not_found = -1, 10 * SECOND
    history.added.append(Added("e5", GROUP, 1, "plan", "a", 8 * SECOND, 10 * SECOND))
    history.added[-1].not_found = 10 * SECOND
    history.heard.append(Heard(8 * SECOND + 5, BOB, 101, "e5", 4, "plan", "a"))
    history.told.append(Told(GROUP, 1, "cid", 10 * SECOND, 11 * SECOND, (), is_deleted=True))
    assert check(history) == []


def test_a_webhook_may_repeat_messages_and_report_a_gap_in_place_of_others() -> None:
    history = valid()
    history.may_have_gaps = True
    report(history, (seen(1),), (seen(1),), (seen(3),), gap_at=2)
    assert check(history) == []


def test_a_send_during_a_change_may_meet_the_old_list_and_a_late_copy_the_next_one() -> None:
    history = valid()
    ada = keep_lists(history)
    assert check(history) == []
    ada.sends[2].copies = 2
    ada.stored.add("between")
    assert check(history) == []


def test_a_deleted_message_stays_unread() -> None:
    history = valid()
    history.stored[GROUP][2] = seen(3)._replace(payload=MARKER)
    history.deletions.append(Deletion(3 * SECOND + 50, GROUP, frozenset({3})))
    assert check(history) == []
    view(history, 1, unread=0)
    assert {complaint.split()[0] for complaint in check(history)} == {"I-15"}


@pytest.mark.parametrize(
    ("at", "unread", "read_to", "is_right"),
    [
        pytest.param(25, 1, 0, True, id="a removed message is not unread"),
        pytest.param(25, 2, 0, False, id="a removed message is still unread"),
        pytest.param(15, 1, 0, False, id="a message is removed too early"),
        pytest.param(25, 1, 1, False, id="a removed message moves the position"),
    ],
)
def test_only_an_old_message_may_be_missing_from_a_count(
    at: int, unread: int, read_to: int, is_right: bool
) -> None:
    history = valid()
    history.keep_us, now, kept = 20 * SECOND, at * SECOND, (seen(2), seen(3))
    history.viewed = [Viewed("cid", GROUP, now, 3, Place(), Place(), unread, read_to, now, kept)]
    assert {complaint.split()[0] for complaint in check(history)} == (
        set() if is_right else {"I-15"}
    )


@pytest.mark.parametrize(
    ("keep", "age", "is_shown", "is_right"),
    [
        pytest.param(20, 20, False, True, id="an old command is removed"),
        pytest.param(20, 20, True, True, id="an old command is not yet removed"),
        pytest.param(20, 19, False, False, id="a command is removed too early"),
        pytest.param(0, 20, False, False, id="a command is removed without retention"),
    ],
)
def test_only_an_old_command_may_be_missing_from_a_sync(
    keep: int, age: int, is_shown: bool, is_right: bool
) -> None:
    history = History(keep_us=keep * SECOND)
    began, now, sent = 5 * SECOND, (5 + age) * SECOND, frozenset({"c1"})
    found = sent if is_shown else frozenset()
    history.subscriber_steps = [
        SubscriberStep("bind", "g", SECOND),
        SubscriberStep("send", "g", began + SECOND, sent, began),
        SubscriberStep("sync", "g", now, found),
    ]
    history.receiver_calls = [
        ReceiverCall("send", began, began + SECOND, sent),
        ReceiverCall("sync", now - SECOND, now, found),
    ]
    numbers = [complaint.split()[0] for complaint in check(history)]
    assert numbers == ([] if is_right else ["I-19", "I-19"])


def test_an_unanswered_attempt_may_have_happened_or_not() -> None:
    history = valid()
    history.stored[GROUP].append(Seen(GROUP, 4, 104, "ada", "n5", b"m5"))
    assert check(history) == []
    history = valid()
    history.sendings[3].attempts.append(Attempt(ADA, 5 * SECOND))
    history.stored[GROUP].append(seen(4))
    assert check(history) == []
