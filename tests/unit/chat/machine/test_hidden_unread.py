"""With the defaults of 0.7, only the messages that a person can open are unread."""

import json

import pytest
from helpers.cores.chat_partition import Partition
from helpers.hooks.examples import examples
from hypothesis import given, settings
from hypothesis import strategies as st

from zmqim.chat.codes import MessageFlag
from zmqim.chat.features.changes.model import RecallMessage
from zmqim.chat.features.controls.model import Expel
from zmqim.chat.features.conversations.model import HeadsQuery, HeadWanted
from zmqim.chat.features.deletions.model import DeleteMessages, Expire
from zmqim.chat.features.members.model import AddMembers
from zmqim.chat.features.messages.model import DELETED_FLAG, MessagesQuery, SendMessage, decode_send
from zmqim.chat.features.owners.model import BeginErasure
from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.chat.features.profiles.blocks import packed_blocks
from zmqim.chat.features.threads.model import FollowThread, ThreadsQuery
from zmqim.chat.features.unread import spans
from zmqim.chat.rules.replies import marked_if_reply
from zmqim.ids import ms_of

pytestmark = pytest.mark.promise("P30")
RED = int(MessageFlag.RED_DOT)
MENTION = b'{"mention": {"uids": ["bob"]}}'


class Group(Partition):
    """A group in which bob reads, and blocks eve."""

    def __init__(self, version=7):
        super().__init__()
        self.apply(RaiseVersion(version))
        self.apply(AddMembers(2, "g", ["bob"]))

    def say(self, uid, count=1, flags=RED, expire=0, payload=b"x"):
        for _ in range(count):
            number = str(len(self.log))
            send = SendMessage(2, "g", uid, number, payload, 0, flags, expire, backend=True)
            sent = self.apply(send)
        return sent

    def wait(self, seconds):
        self.hlc += seconds * 1_000 << 16
        self.wall_ms = ms_of(self.hlc)

    def restart(self):
        self.turn()
        self.open()

    def head(self, floor=0, blocked=(), is_new=True, counts_all=False, **wanted):
        query = HeadsQuery(
            "bob",
            [HeadWanted(2, "g", floor, **wanted)],
            counts_all,
            with_cards=True,
            blocked=packed_blocks(list(blocked)),
            only_openable=is_new,
        )
        self.view.work = 0
        return self.query(query).heads[0]

    def openable(self, blocked):
        """Return the flags of the messages that the history shows, by sequence."""
        now_ms, found = max(self.wall_ms, ms_of(self.hlc)), {}
        while page := self.query(
            MessagesQuery(2, "g", "bob", max(found, default=0) + 1, 0, 999, 1)
        ).messages:
            for one in page:
                send = decode_send(one.operation)
                has_expired = send.expire and ms_of(one.hlc) + 1_000 * send.expire <= now_ms
                is_hidden = has_expired or send.flags & DELETED_FLAG or send.from_uid in blocked
                found[one.sequence] = None if is_hidden else send.flags
        return {sequence: flags for sequence, flags in found.items() if flags is not None}


KINDS = "red red plain expiring many crowd wait delete clear recall erase expel retain seal restart"
STEP = st.tuples(st.sampled_from([*KINDS.split(), "upgrade"]), st.integers(0, 2))


def take_step(group, kind, number, log):
    uid = ("ann", "eve", "cy")[number]
    if kind in ("red", "plain", "expiring"):
        log.append(group.say(uid, 1, RED * (kind != "plain"), (kind == "expiring") * (5 + number)))
    elif kind == "many":
        log.append(group.say(uid, 130))
    elif kind == "crowd":
        log += [group.say(f"c{one}") for one in range(16)]
    elif kind == "wait":
        group.wait(3 + number)
    elif kind == "erase":
        group.apply(BeginErasure(uid, len(group.log)))
    elif kind == "expel":
        group.apply(Expel(2, "g", "", [uid], recall=True))
    elif kind == "upgrade":
        group.apply(RaiseVersion(7))
    elif kind in ("seal", "restart"):
        group.erase() if kind == "seal" else group.restart()
    elif log:
        sent = log[-1 - 2 * number % len(log)]
        operations = {
            "delete": DeleteMessages(2, "g", [sent.sequence]),
            "clear": DeleteMessages(2, "g", [], sent.sequence),
            "recall": RecallMessage(2, "g", sent.message_id, ""),
            "retain": Expire(((0, sent.hlc),)),
        }
        group.apply(operations[kind])


@settings(max_examples=examples(40), deadline=None)
@given(st.sampled_from([6, 7]), st.lists(STEP, max_size=25))
def test_the_count_is_that_of_the_messages_in_the_history(version, steps):
    group, log = Group(version), []
    for kind, number in steps:
        take_step(group, kind, number, log)
        last = log[-1].sequence if log else 0
        for blocked in ((), ("eve",)):
            shown = group.openable(blocked)
            for floor in (last // 2, 0):
                flags = [one for sequence, one in shown.items() if sequence > floor]
                assert group.head(floor, blocked).unread == sum(one & RED > 0 for one in flags)
                assert group.head(floor, blocked, counts_all=True).unread == len(flags)
            mark = group.head(0, blocked, leaving=2).read_to
            assert group.head(mark, blocked).unread == min(2, group.head(0, blocked).unread)
    group.turn()
    assert group.replayed().digest() == group.digest()


def test_without_the_defaults_deleted_cleared_and_expired_messages_stay_unread():
    group = Group()
    group.say("ann", 2)
    group.say("ann", expire=1)
    group.apply(DeleteMessages(2, "g", [2], 1))
    group.wait(2)
    assert (group.head(is_new=False).unread, group.head().unread) == (3, 0)


@pytest.mark.parametrize("version", [6, 7])
@pytest.mark.parametrize("cause", ["block", "expiry", "deletion", "erasure"])
def test_a_flood_of_hidden_messages_never_counts_and_costs_a_bounded_number_of_rows(
    cause, version, monkeypatch
):
    monkeypatch.setattr("zmqim.chat.reading.counting.COUNT_WORK_MAX", 400)
    group, flood = Group(version), 1_000
    group.say("ann")
    group.say("eve", flood, expire=60 * (cause == "expiry"))
    group.say("ann")
    if cause == "erasure":
        group.apply(BeginErasure("eve", 1))
    for first in range(2, flood + 2, 500) if cause == "deletion" else ():
        group.apply(DeleteMessages(2, "g", list(range(first, first + 500))))
    group.apply(RaiseVersion(7))
    group.wait(61)
    group.restart()
    blocked = ["eve"] * (cause == "block")
    assert group.head(0, blocked).unread == 1
    assert group.view.work < 600
    counts = [group.head(0, blocked).unread for _ in range(7)]
    assert counts == sorted(counts)
    assert counts[-1] == 2
    assert group.view.work < 50, "no message is read twice"


@pytest.mark.plain_source
@pytest.mark.parametrize("blocked", [(), ("eve",)])
def test_a_repeated_count_visits_no_single_message(monkeypatch, blocked):
    group = Group()
    for _ in range(200):
        group.say("eve", 2, expire=5)
        group.say("eve")
        group.say("ann", expire=60)
    group.wait(10)
    group.head(blocked=["cy"])
    visits = []
    places = spans._places
    monkeypatch.setattr(spans, "_places", lambda bits: visits.append(bits) or places(bits))
    assert group.head(blocked=blocked).unread == (200 if blocked else 400)
    assert not visits
    group.wait(60)
    assert group.head(blocked=blocked).unread == (0 if blocked else 200)


def test_a_block_finds_each_of_256_senders_in_a_span():
    group = Group()
    for number in range(520):
        group.say(f"u{number}")
    for number in (254, 255, 256, 509, 510):
        assert group.head(blocked=[f"u{number}"]).unread == 519
        assert group.head(floor=number + 1, blocked=[f"u{number}"]).unread == 519 - number


def test_a_count_reads_only_the_spans_with_hidden_messages():
    group = Group()
    group.say("ann", 1_500)
    group.say("ann", 500, expire=60)
    group.restart()
    group.head()
    rows = [(group.head(is_new=is_new).unread, group.view.work) for is_new in (False, True)]
    assert rows[0] == rows[1]
    group.apply(DeleteMessages(2, "g", [700]))
    assert group.head().unread == 1_999
    assert group.view.work < 300


def test_the_messages_of_0_6_cost_nothing_once_a_count_has_found_none_hidden():
    group = Group(6)
    group.say("ann", 600)
    group.apply(RaiseVersion(7))
    group.say("ann")
    group.head()
    rows = [(group.head(is_new=is_new).unread, group.view.work) for is_new in (False, True)]
    assert rows[0] == rows[1]


@pytest.mark.plain_source
def test_hidden_messages_beyond_the_last_span_do_not_count(monkeypatch):
    for module in ("reading.counting", "features.unread.gone"):
        monkeypatch.setattr(f"zmqim.chat.{module}.SPANS_MAX", 2)
    group = Group()
    group.say("ann", 1_000, expire=5)
    group.say("ann")
    group.wait(6)
    assert group.head().unread == 1


def test_a_row_says_when_its_count_falls():
    group = Group()
    late, early = group.say("ann", expire=9), group.say("ann", expire=5)
    assert group.head().card.falls_at_ms == ms_of(early.hlc) + 5_000
    group.wait(6)
    assert (group.head().unread, group.head().card.falls_at_ms) == (1, ms_of(late.hlc) + 9_000)
    group.wait(6)
    assert (group.head().unread, group.head().card.falls_at_ms) == (0, 0)


@pytest.mark.parametrize("is_new", [False, True])
def test_a_mention_ends_with_its_message(is_new):
    group = Group()
    group.say("ann", payload=MENTION)
    sent = group.say("ann", payload=MENTION, expire=5)
    card = group.head(is_new=is_new).card
    assert (card.mention, card.falls_at_ms) == (2, ms_of(sent.hlc) + 5_000)
    group.wait(6)
    assert group.head(is_new=is_new).card.mention == 1


def test_a_blocked_person_neither_moves_a_group_up_nor_lists_it_again():
    group = Group()
    kind, rude = group.say("ann"), group.say("eve")
    assert group.head(0, ["eve"], is_new=False).last_hlc == rude.hlc
    assert (group.head(0, ["eve"]).last_hlc, group.head(0, ["eve"]).last_sequence) == (kind.hlc, 2)
    assert group.head(1, ["eve"], above=1).last_sequence == 1
    group.say("ann")
    assert group.head(1, ["eve"], above=1).last_sequence == 3


def reply(group, uid, root, channel=(2, "g"), **fields):
    payload = json.dumps({"thread": root, **fields}).encode()
    send = SendMessage(*channel, uid, str(len(group.log)), payload, backend=True)
    return group.apply(marked_if_reply(send, 7)).sequence


def unread_threads(group, uid, channel=(2, "g"), joined=0):
    page = group.query(ThreadsQuery(*channel, uid, joined=joined))
    return {one.root: one.unread for one in page.threads}


@pytest.mark.parametrize("blocked", [[], ["eve"]])
def test_a_badge_reads_no_row_of_an_unchanged_thread(blocked):
    rows = []
    for count in (2, 60):
        group = Group()
        for _ in range(count):
            root = group.say("bob").sequence
            for uid in ("ann", "eve", "eve"):
                reply(group, uid, root, mention={"uids": ["bob"]})
        group.head(0, blocked)
        assert len(group.head(0, blocked).card.threads.mentioned) == count
        rows.append(group.view.work)
    assert rows[0] == rows[1]


def test_no_reply_from_before_a_join_is_unread():
    group = Group()
    root = group.say("bob").sequence
    joined = reply(group, "ann", root, mention={"uids": ["bob"]})
    assert group.head(joined, joined=joined).card.threads.unread == []
    reply(group, "ann", root)
    badges = group.head(joined, joined=joined).card.threads
    assert (badges.unread, badges.mentioned, badges.read) == ([root], [], {root: joined})
    assert unread_threads(group, "bob", joined=joined) == {root: 1}


@pytest.mark.parametrize(
    ("channel", "sender"),
    [((1, "ann@bob"), "ann"), ((11, "ann@bob"), "ann"), ((10, "bob"), "ann"), ((10, "ann"), "ann")],
)
def test_the_people_whom_a_channel_is_meant_for_follow_its_threads(channel, sender):
    group = Group(6)
    if channel[0] == 10:
        group.apply(AddMembers(*channel, [uid for uid in ("ann", "bob") if uid != channel[1]]))
    reply(group, sender, 0, channel)
    reply(group, sender, 1, channel)
    assert unread_threads(group, "bob", channel) == {}, "the log of 0.6 applies as it did"
    group.apply(RaiseVersion(7))
    reply(group, sender, 1, channel)
    assert unread_threads(group, "bob", channel) == {1: 1}
    group.apply(FollowThread(*channel, "bob", 1, False))
    reply(group, sender, 1, channel)
    assert unread_threads(group, "bob", channel) == {}, "bob can leave a thread"
    reply(group, sender, 1, channel, mention={"uids": ["bob"]})
    assert unread_threads(group, "bob", channel) == {1: 1}
