"""The answers of a partition about members who have left or returned."""

from __future__ import annotations

import pytest
from helpers.cores.chat_partition import Partition

from zmqim.chat.codes import ChannelType, MessageFlag
from zmqim.chat.operations import AddMembers, RemoveMembers, SendMessage
from zmqim.chat.queries import (
    CommandsQuery,
    CommandsWanted,
    HeadsQuery,
    HeadWanted,
    MembershipQuery,
    MembersQuery,
)
from zmqim.chat.results import CommandsPage, Done, HeadsPage, MembersPage, Sent

pytestmark = pytest.mark.promise("P5")
GROUP, LIVE = int(ChannelType.GROUP), int(ChannelType.LIVE)


def changed(partition: Partition, operation: AddMembers | RemoveMembers) -> int:
    done = partition.apply(operation)
    assert isinstance(done, Done)
    return done.log_index


def say(partition: Partition, text: str) -> None:
    """Let Ann send a message and a command to the live channel."""
    for flags in (0, MessageFlag.SYNC_ONCE):
        message = SendMessage(LIVE, "c", "ann", text, text.encode(), flags=flags)
        assert isinstance(partition.apply(message), Sent)


def seen_by(partition: Partition, uid: str) -> tuple[list[int], list[int]]:
    """Return the sequences of the messages in the user's conversation, and of the commands."""
    heads = partition.query(HeadsQuery(uid, [HeadWanted(LIVE, "c", 0, messages=9)]))
    commands = partition.query(CommandsQuery([CommandsWanted(LIVE, "c", 0, uid=uid)]))
    assert isinstance(heads, HeadsPage)
    assert isinstance(commands, CommandsPage)
    return (
        [one.sequence for one in heads.heads[0].messages],
        [one.sequence for one in commands.channels[0].messages],
    )


def test_a_removed_member_sees_nothing_later_until_the_return() -> None:
    partition = Partition()
    changed(partition, AddMembers(LIVE, "c", ["ann", "bob"]))
    say(partition, "before")
    assert seen_by(partition, "bob") == ([1], [1])
    changed(partition, RemoveMembers(LIVE, "c", ["bob"]))
    say(partition, "after")
    assert seen_by(partition, "bob") == ([], [])
    assert seen_by(partition, "ann") == seen_by(partition, "") == ([1, 2], [1, 2])
    changed(partition, AddMembers(LIVE, "c", ["bob"]))
    assert seen_by(partition, "bob") == ([1, 2], [1, 2])


@pytest.mark.promise("P4")
def test_the_members_can_be_read_as_of_an_earlier_version() -> None:
    partition = Partition()
    first = changed(partition, AddMembers(GROUP, "g", ["ann", "bob"]))
    second = changed(partition, RemoveMembers(GROUP, "g", ["bob"]))
    third = changed(partition, AddMembers(GROUP, "g", ["cid"]))
    pages = [partition.query(MembersQuery(GROUP, "g", as_of=n)) for n in (first, second, third, -1)]
    assert [(one.version, one.uids) for one in pages if isinstance(one, MembersPage)] == [
        (first, ["ann", "bob"]),
        (second, ["ann"]),
        (third, ["ann", "cid"]),
        (third, ["ann", "cid"]),
    ]


def members_as_of(partition: Partition, version: int) -> tuple[int, list[str]]:
    page = partition.query(MembersQuery(GROUP, "g", as_of=version))
    assert isinstance(page, MembersPage)
    return page.version, page.uids


def test_the_earlier_members_are_right_after_several_changes_of_one_uid() -> None:
    partition = Partition()
    first = changed(partition, AddMembers(GROUP, "g", ["ann", "bob"]))
    changed(partition, AddMembers(GROUP, "g", ["cid"], reset=True))
    changed(partition, AddMembers(GROUP, "other", ["bob"]))
    changed(partition, AddMembers(GROUP, "g", ["bob"], reset=True))
    assert members_as_of(partition, first) == (first, ["ann", "bob"])


@pytest.mark.parametrize("leaving", [2, 3, 4])
def test_no_later_member_is_in_the_answer_if_a_change_is_forgotten(leaving: int) -> None:
    partition = Partition(heads_max=3)
    first = changed(partition, AddMembers(GROUP, "g", [f"u{n}" for n in range(leaving)]))
    changed(partition, AddMembers(GROUP, "g", ["ann", "bob"], reset=True))
    assert members_as_of(partition, first) == (first, [])


def test_a_restart_forgets_the_changes() -> None:
    partition = Partition()
    first = changed(partition, AddMembers(GROUP, "g", ["ann", "bob"]))
    changed(partition, RemoveMembers(GROUP, "g", ["bob"]))
    partition.turn()
    partition.open()
    changed(partition, AddMembers(GROUP, "g", ["cid"]))
    assert members_as_of(partition, first) == (first, ["ann"])


def test_the_last_change_of_a_member_of_a_community_counts_for_its_topics() -> None:
    partition = Partition()
    joined = changed(partition, AddMembers(ChannelType.COMMUNITY, "town", ["ann", "bob"]))
    left = changed(partition, RemoveMembers(ChannelType.COMMUNITY, "town", ["bob"]))
    assert [
        partition.query(MembershipQuery(ChannelType.COMMUNITY_TOPIC, "town@square", uid))
        for uid in ("ann", "bob", "cid")
    ] == [Done(joined), Done(left), Done(0)]
