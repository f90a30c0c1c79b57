"""The rows that threads read and write, and their pages compared with the flat history."""

from random import Random

import msgspec
import pytest
from helpers.cores.chat_partition import Partition

from zmqim.chat.features.controls.model import REACTIONS_LEFT, Expel
from zmqim.chat.features.deletions.model import DeleteMessages, Expire
from zmqim.chat.features.devices.model import DEVICES, DeviceRow, PutDevice
from zmqim.chat.features.members.model import AddMembers
from zmqim.chat.features.messages.model import MessagesQuery, SendMessage, decode_send
from zmqim.chat.features.owners.model import NOT_BEGUN, BeginErasure
from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.chat.features.threads.model import (
    REPLY,
    REPLY_RUN,
    ROOT_OF,
    THREAD,
    FollowThread,
    ThreadFollowersQuery,
    ThreadsQuery,
    root_in,
)
from zmqim.chat.rules.expulsion import RECALLED_REACTIONS_MAX
from zmqim.chat.rules.replies import marked_if_reply
from zmqim.releases import CURRENT, V0_5


class Group(Partition):
    def __init__(self):
        super().__init__()
        self.apply(RaiseVersion(CURRENT.log_version))
        self.apply(AddMembers(2, "g", ["ann", "bob"]))
        self.say(sender="ann")

    def say(self, root=0, sender="bob"):
        send = SendMessage(2, "g", sender, str(len(self.log)), b'{"thread": %d}' % root, flags=2)
        return self.apply(marked_if_reply(send, CURRENT.log_version))

    def page(self, **fields):
        return self.query(MessagesQuery(2, "g", "ann", **fields))

    def cost_of(self, step):
        """Return the numbers of rows that a step reads and writes, with empty caches."""
        self.turn()
        self.open()
        self.view.work = 0
        step()
        return self.view.work, len(self.view.changes)


def costs_of_pages(replies):
    group, costs = Group(), []
    for number in range(replies):
        group.say(1)
        if not number % 100:
            group.turn()
    group.say()

    def read_roots():
        for direction in ({}, {"pull_mode": 1, "start": 1}):
            page = group.page(roots_only=True, **direction)
            assert [one.sequence for one in page.messages] == [1, replies + 2]

    def read_thread():
        for direction in ({}, {"pull_mode": 1, "start": 1}):
            assert len(group.page(thread=1, **direction).messages) == 50

    for is_sealed in (False, True):
        if is_sealed:
            group.turn()
            group.seal(1 << 24)
            assert group.state.sealed.held[0].info.count > replies
        costs += [group.cost_of(read_roots)[0], group.cost_of(read_thread)[0]]
    return costs


@pytest.mark.slow
def test_a_page_reads_as_many_rows_with_10_000_replies_as_with_100():
    costs = costs_of_pages(100)
    assert costs_of_pages(10_000) == costs
    assert max(costs) < 500


def test_a_reply_touches_no_row_of_other_followers():
    group, uids = Group(), [f"user{number:03}" for number in range(150)]
    group.say(1)
    alone = group.cost_of(lambda: group.say(1))
    group.apply(AddMembers(2, "g", uids))
    for uid in uids:
        group.apply(FollowThread(2, "g", uid, 1, True))
    assert group.cost_of(lambda: group.say(1)) == alone
    assert group.query(ThreadsQuery(2, "g", uids[-1])).threads[0].unread == 1
    first = group.query(ThreadFollowersQuery(2, "g", [1]))
    second = group.query(ThreadFollowersQuery(2, "g", [1], first.next_after))
    assert (first.uids[1] + second.uids[1], second.next_after) == (["ann", "bob", *uids], "")


def test_a_message_outside_a_thread_touches_no_row_of_threads():
    group = Group()
    before = group.cost_of(group.say)
    group.say(1)
    assert group.cost_of(group.say) == before


@pytest.mark.parametrize("seed", range(3))
def test_each_page_is_a_part_of_the_flat_history(seed):
    dice, group = Random(seed), Group()
    sent = [group.say(dice.choice((0, last, dice.randint(1, last)))) for last in range(1, 60)]
    group.apply(Expire(((0, sent[10 * seed].hlc),)))
    flat = group.page(limit=100)
    roots = {one.sequence: root_in(decode_send(one.operation).setting) for one in flat.messages}
    for _ in range(150):
        low, high = sorted(dice.sample(range(1, 63), 2))
        limit, is_up, thread = dice.randint(1, 20), dice.randint(0, 1), roots.get(low, 0)
        named = [thread] if thread else range(flat.first_sequence)
        wanted = [one for one in roots if low <= one <= high and roots[one] in named]
        start, end = (low, high + 1) if is_up else (high, low - 1)
        page = group.page(
            start=start, end=end, limit=limit, pull_mode=is_up, thread=thread, roots_only=not thread
        )
        expected = wanted[:limit] if is_up else wanted[-limit:]
        assert [one.sequence for one in page.messages] == expected
        assert page.more == (len(wanted) > limit)


def test_a_removal_of_many_replies_takes_several_entries_and_ends_the_badge_at_once():
    group, removal = Group(), Expel(2, "g", "", ["bob"], False, True)
    for _ in range(RECALLED_REACTIONS_MAX + 1):
        group.say(1)
    assert group.apply(removal) == REACTIONS_LEFT
    assert group.query(ThreadsQuery(2, "g", "ann")).threads[0].unread == 0
    assert group.apply(removal) != REACTIONS_LEFT
    assert group.query(ThreadsQuery(2, "g", "ann")).threads == []


def test_the_rows_of_cleared_and_old_replies_go():
    group = Group()
    rows, last = group.state.rows, [group.say(1) for _ in range(3)][-1]
    group.apply(DeleteMessages(2, "g", [], 3))
    group.apply(Expire(((0, last.hlc),)))
    group.erase()
    assert not any(rows.scan(kind, (), None) for kind in (THREAD, REPLY, ROOT_OF))
    reply = group.say(group.say().sequence)
    assert [key[1] for key, _ in rows.scan(REPLY_RUN, (), None)] == [reply.sequence]


def test_a_step_of_an_erasure_costs_the_same_with_ten_times_the_replies():
    def cost_with(replies):
        group, step = Group(), BeginErasure("bob", 1, rows_max=5)
        for _ in range(replies):
            group.say(1)
        assert group.apply(step) == NOT_BEGUN
        return group.cost_of(lambda: group.apply(step))

    assert cost_with(200) == cost_with(20)


@pytest.mark.parametrize(("release", "field_count"), [(V0_5, 14), (CURRENT, 15)])
def test_a_device_with_threads_has_the_row_of_0_5_during_an_upgrade(release, field_count):
    partition = Partition()
    partition.apply(RaiseVersion(release.log_version))
    partition.apply(PutDevice("ann", DeviceRow("fcm", "token", shows_threads=True), 0))
    (stored,) = msgspec.msgpack.decode(partition.state.rows.get(DEVICES, ("ann",)))
    assert len(stored) == field_count
