"""Erased messages are not unread."""

import pytest
from helpers.cores.chat_partition import Partition
from hypothesis import given, settings
from hypothesis import strategies as st

from zmqim.chat.codes import MessageFlag
from zmqim.chat.features.changes.model import RecallMessage
from zmqim.chat.features.conversations.model import HeadsQuery, HeadWanted
from zmqim.chat.features.deletions.model import DeleteMessages
from zmqim.chat.features.members.model import AddMembers
from zmqim.chat.features.messages.model import SendMessage
from zmqim.chat.features.owners.model import BeginErasure
from zmqim.chat.features.partition.model import RaiseVersion

pytestmark = pytest.mark.promise("P22")


class Group(Partition):
    def __init__(self, version=5):
        super().__init__()
        self.apply(RaiseVersion(version))
        self.apply(AddMembers(2, "g", ["bob"]))

    def say(self, uid, is_red=True):
        flags = int(MessageFlag.RED_DOT) * is_red
        number = str(len(self.log))
        return self.apply(SendMessage(2, "g", uid, number, b"x", flags=flags, backend=True))

    def erase_user(self, uid):
        self.apply(BeginErasure(uid, len(self.log)))

    def head(self, floor=0, counts_all=False, leaving=-1):
        wanted = HeadWanted(2, "g", floor, leaving=leaving)
        return self.query(HeadsQuery("bob", [wanted], counts_all)).heads[0]


STEP = st.tuples(
    st.sampled_from(["red", "red", "plain", "crowd", "erase", "recall", "delete", "seal", "open"]),
    st.integers(0, 2),
)


@settings(max_examples=40, deadline=None)
@given(st.lists(STEP, max_size=25))
def test_the_count_is_that_of_the_messages_which_nobody_erased_or_recalled(steps):
    group, log, gone, deleted = Group(), [], set(), set()
    for kind, number in steps:
        uid = f"u{number}"
        if kind in ("red", "plain", "crowd"):
            for sender in [f"c{one}" for one in range(16)] if kind == "crowd" else [uid]:
                log.append((sender, kind != "plain", group.say(sender, kind != "plain")))
        elif kind == "erase":
            group.erase_user(uid)
            gone |= {sent.sequence for sender, _, sent in log if sender == uid}
        elif kind == "recall" and log:
            sent = log[-1 - number % len(log)][2]
            group.apply(RecallMessage(2, "g", sent.message_id, ""))
            gone |= {sent.sequence} - deleted
        elif kind == "delete" and log:
            group.apply(DeleteMessages(2, "g", [len(log)]))
            deleted.add(len(log))
        elif kind in ("seal", "open"):
            group.turn()
            group.erase() if kind == "seal" else group.open()
        for floor in (0, len(log) // 2):
            left = [red for _, red, sent in log[floor:] if sent.sequence not in gone]
            assert (group.head(floor).unread, group.head(floor, True).unread) == (
                sum(left),
                len(left),
            )


def test_a_mark_as_unread_passes_over_erased_messages():
    group = Group()
    for uid in ("ann", "ann", "eve", "ann", "eve"):
        group.say(uid)
    group.erase_user("eve")
    assert group.head(leaving=2).read_to == 1


def test_a_count_reads_a_bounded_number_of_messages_and_the_next_one_reads_on(monkeypatch):
    monkeypatch.setattr("zmqim.chat.reading.counting.COUNT_WORK_MAX", 100)
    group = Group()
    for uid in ["eve"] * 600 + ["ann"]:
        group.say(uid)
    group.erase_user("eve")
    counts = [group.head().unread for _ in range(10)]
    assert counts[0] > counts[-1] == 1


def test_a_partition_of_0_4_counts_erased_messages_until_its_upgrade():
    group = Group(4)
    group.say("eve")
    group.erase_user("eve")
    assert group.head().unread == 1
    group.apply(RaiseVersion(5))
    assert group.head().unread == 0
