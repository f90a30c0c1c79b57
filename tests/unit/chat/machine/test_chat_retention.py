"""Messages that are too old to exist: unread counts, searches, streams and retries."""

from __future__ import annotations

import pytest
from helpers.cores.chat_partition import Partition

from zmqim.chat.codes import EventType, MessageFlag
from zmqim.chat.encoding import encode
from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.chat.features.unread import gone
from zmqim.chat.features.unread.model import GONE_FROM
from zmqim.chat.operations import (
    STREAM_SETTING,
    AddMembers,
    AppendEvent,
    DeleteMessages,
    Erased,
    Expire,
    SendMessage,
)
from zmqim.chat.queries import (
    CommandsQuery,
    CommandsWanted,
    EventsQuery,
    HeadsQuery,
    HeadWanted,
    MessagesBy,
    MessagesQuery,
)
from zmqim.chat.results import (
    CommandsPage,
    EventRefused,
    EventsPage,
    HeadsPage,
    HeadView,
    MessagesFound,
    MessagesPage,
    Sent,
)
from zmqim.releases import CURRENT, V0_7

GROUP = 2


@pytest.fixture(params=["in rows", "in a segment", "gone from the disk"])
def group(request: pytest.FixtureRequest) -> Partition:
    """Return a partition with six messages of ann in group "g". The first three have ended, and so
    has the first of two commands."""
    partition = Partition()
    partition.apply(AddMembers(GROUP, "g", ["ann", "bob"]))
    for number in range(1, 7):
        sent(partition, number)
        if number in (3, 6):
            flags = int(MessageFlag.SYNC_ONCE)
            partition.apply(SendMessage(GROUP, "g", "ann", f"c{number}", b"c", flags=flags))
        if number == 3:
            bound = partition.hlc
    partition.turn()
    if request.param != "in rows":
        partition.seal(1 << 20)
    partition.apply(Expire(((0, 0), (GROUP, bound))))
    if request.param == "gone from the disk":
        partition.turn()
        partition.merge((1,))
        (segment,) = partition.state.sealed.held
        assert segment.info.count == 4
    return partition


def sent(partition: Partition, number: int) -> Sent:
    message = SendMessage(GROUP, "g", "ann", f"n{number}", b"x", flags=int(MessageFlag.RED_DOT))
    result = partition.apply(message)
    assert isinstance(result, Sent)
    return result


def head(partition: Partition, floor: int = 0, leaving: int = -1) -> HeadView:
    wanted = HeadWanted(GROUP, "g", floor=floor, messages=9, leaving=leaving)
    page = partition.query(HeadsQuery("bob", [wanted]))
    assert isinstance(page, HeadsPage)
    return page.heads[0]


@pytest.mark.promise("P11")
def test_messages_that_have_ended_are_not_unread(group: Partition) -> None:
    assert [head(group, floor).unread for floor in range(7)] == [3, 3, 3, 3, 2, 1, 0]
    assert [row.sequence for row in head(group).messages] == [4, 5, 6]


@pytest.mark.promise("P11")
def test_messages_that_still_exist_can_all_be_marked_as_unread(group: Partition) -> None:
    assert [head(group, leaving=count).read_to for count in (1, 2, 3, 5, 6)] == [5, 4, 3, 3, 0]


@pytest.mark.promise("P2")
def test_pages_begin_with_the_first_message_that_exists(group: Partition) -> None:
    for start, end, mode, expected, more in (
        (0, 0, 0, [5, 6], True),
        (5, 0, 0, [4, 5], False),
        (3, 0, 0, [], False),
        (1, 0, 1, [4, 5], True),
        (5, 0, 1, [5, 6], False),
    ):
        page = group.query(MessagesQuery(GROUP, "g", "bob", start, end, 2, mode))
        assert isinstance(page, MessagesPage)
        assert ([row.sequence for row in page.messages], page.more) == (expected, more)
        assert page.first_sequence == 4
    wanted = [CommandsWanted(GROUP, "g", 0)]
    commands = group.query(CommandsQuery(wanted, limit=9))
    assert isinstance(commands, CommandsPage)
    assert [row.sequence for row in commands.channels[0].messages] == [2]


@pytest.mark.promise("P3")
def test_a_retry_of_a_message_that_has_ended_is_a_new_message(group: Partition) -> None:
    assert (sent(group, 5).sequence, sent(group, 2).sequence) == (5, 7)
    assert sent(group, 2).duplicate
    group.turn()
    group.seal(1 << 20)
    again = sent(group, 2)
    assert (again.sequence, again.duplicate) == (7, True)


def test_a_search_finds_no_message_that_has_ended(group: Partition) -> None:
    found = group.query(MessagesBy(GROUP, "g", "", [1, 4], [], ["n2", "n5"]))
    assert isinstance(found, MessagesFound)
    assert [row.sequence for row in found.messages] == [4, 5]
    group.apply(DeleteMessages(GROUP, "g", [1, 2], upto=4))
    assert [row.sequence for row in head(group).messages] == [4, 5, 6]


def test_a_channel_whose_messages_have_all_ended_is_empty(group: Partition) -> None:
    group.apply(Expire(((0, group.hlc),)))
    assert head(group) == HeadView(0, 0, 0, 0, [])
    page = group.query(MessagesQuery(GROUP, "g", "bob", limit=9))
    assert page == MessagesPage([], False, 6, first_sequence=7)
    assert sent(group, 1).sequence == 7
    assert head(group).unread == 1


def test_the_stream_of_a_message_that_has_ended_is_gone() -> None:
    partition = Partition()
    partition.apply(AddMembers(GROUP, "g", ["ann"]))
    partition.apply(SendMessage(GROUP, "g", "ann", "s", b"x", STREAM_SETTING))
    delta = AppendEvent(GROUP, "g", "ann", "s", 0, "e1", EventType.DELTA, "main", b'{"delta":"a"}')
    partition.apply(delta)
    partition.apply(Expire(((0, partition.hlc),)))
    assert partition.query(EventsQuery(GROUP, "g", "ann", "s")) == EventsPage([], False)
    assert isinstance(partition.apply(delta), EventRefused)


@pytest.fixture
def reused() -> Partition:
    """Return a partition in which bob has used the client_msg_no "s" again for message 2. The
    stream of his removed message 1 was erased after the event "new" of message 2."""
    partition = Partition()
    partition.apply(AddMembers(GROUP, "g", ["ann", "bob"]))
    for event_id in ("old", "new"):
        partition.apply(Expire(((0, partition.hlc),)))
        start_stream(partition, "bob", event_id)
    old, _ = partition.state.streams.rows.after(b"", 9)
    partition.apply(Erased(0, [old.place]))
    return partition


def start_stream(partition: Partition, sender: str, event_id: str) -> None:
    partition.apply(SendMessage(GROUP, "g", sender, "s", b"x", STREAM_SETTING))
    partition.apply(AppendEvent(GROUP, "g", sender, "s", 0, event_id, EventType.OPEN, "main"))


def event_ids(partition: Partition) -> list[str]:
    page = partition.query(EventsQuery(GROUP, "g", "cat", "s"))
    assert isinstance(page, EventsPage)
    return [one.event_id for one in page.events]


def test_a_stream_may_have_the_client_msg_no_of_a_message_that_has_ended(reused: Partition) -> None:
    assert event_ids(reused) == ["new"]


def test_a_deleted_message_hides_no_stream_with_a_reused_client_msg_no(reused: Partition) -> None:
    start_stream(reused, "ann", "deleted")
    reused.apply(DeleteMessages(GROUP, "g", [3]))
    assert event_ids(reused) == ["new"]


def test_an_event_under_a_reused_client_msg_no_is_in_a_repeated_notice(reused: Partition) -> None:
    index, notice = reused.notices[-1]
    reused.apply(DeleteMessages(GROUP, "g", [1]))
    assert reused.notice_again(index) == encode(notice)


@pytest.mark.parametrize(("release", "left"), [(CURRENT, [3, 1, 0]), (V0_7, [3, 3, 3])])
def test_the_notes_of_deleted_messages_go_with_retention(monkeypatch, release, left):
    monkeypatch.setattr(gone, "SWEPT_ROWS", 2)
    partition = Partition()
    partition.apply(RaiseVersion(release.log_version))

    def send_and_delete(name, sequence):
        partition.apply(SendMessage(GROUP, name, "ann", str(sequence), b"x", backend=True))
        partition.apply(DeleteMessages(GROUP, name, [sequence]))

    def notes_after_a_round(bound):
        for _ in range(2):
            partition.turn()
            partition.apply(Expire(((0, 1), (GROUP, bound))))
        return len(partition.state.rows.scan(GONE_FROM, (), None))

    for name in "abc":
        partition.apply(AddMembers(GROUP, name, ["ann"]))
        send_and_delete(name, 1)
    counts = [notes_after_a_round(1)]
    before_second_message = partition.hlc
    send_and_delete("b", 2)
    counts.append(notes_after_a_round(before_second_message))
    counts.append(notes_after_a_round(partition.hlc))
    assert counts == left
