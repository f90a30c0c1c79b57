"""Conversations and unread counts are those of a simple model that keeps all messages and counts
them.

One partition has both the people and the channels. Its outbox rows are delivered late, in another
order and more than once. When all of them are delivered, each person must see the conversations of
the model. Messages that retention has removed do not count. Deleted ones count only without the
defaults of 0.7.
"""

from __future__ import annotations

from dataclasses import dataclass, field

import pytest
from helpers.cores.chat_partition import Partition, PartitionMachine
from helpers.hooks.examples import examples
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import initialize, precondition, rule

from zmqim.chat.channels import peers_of, person_channel_id
from zmqim.chat.codes import ChannelType, MessageFlag
from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.chat.operations import (
    AddMembers,
    DeleteMessages,
    EraseUser,
    Expire,
    MoveCursor,
    RemoveMembers,
    SendMessage,
    decode_operation,
)
from zmqim.chat.queries import ConversationsQuery, HeadsQuery
from zmqim.chat.results import ConversationsPage, HeadsPage, Sent
from zmqim.chat.views.conversation_list import (
    changed_at,
    head_wanted,
    is_listed,
    unread_of,
    with_deleted_as_read,
)
from zmqim.ids import HLC_COUNTER_BITS
from zmqim.releases import V0_7

GROUP, PERSON = int(ChannelType.GROUP), int(ChannelType.PERSON)
UIDS = ("a", "b", "c")
PAIR = person_channel_id("a", "b")
uids = st.sampled_from(UIDS)
names = st.sampled_from([(GROUP, "g"), (GROUP, "h"), (PERSON, PAIR)])
Name = tuple[int, str]


@dataclass
class Person:
    """One person in one channel."""

    member: bool = False
    joined: int = 0
    read: int = 0
    deleted: int = 0
    marked: int = 0


@dataclass
class Model:
    """One channel: (sender, True for a red dot) of each message, and the people in it."""

    messages: list[tuple[str, bool]] = field(default_factory=list)
    persons: dict[str, Person] = field(default_factory=dict)
    stamps: list[int] = field(default_factory=list)
    removed: int = 0
    """Number of messages that retention has removed."""

    gone: set[int] = field(default_factory=set)
    """The deleted messages that do not count."""

    def person(self, uid: str) -> Person:
        return self.persons.setdefault(uid, Person())

    def unread(self, uid: str) -> int:
        person = self.person(uid)
        counted = 0
        for number, (sender, red) in enumerate(self.messages, 1):
            if sender == uid:
                counted = 0
            elif number in self.gone:
                continue
            elif red and number > max(person.joined, person.read, person.deleted, self.removed):
                counted += 1
        return max(counted, person.marked)


class ConversationMachine(PartitionMachine):
    @initialize(only_openable=st.booleans())
    def begin(self, only_openable: bool) -> None:
        self.partition = Partition(heads_max=1)
        self.only_openable = only_openable
        if only_openable:
            self.partition.apply(RaiseVersion(V0_7.log_version))
        self.models: dict[Name, Model] = {}
        self.number = 0
        self.delivered: set[int] = set()
        self.promises: list[tuple[int, dict[tuple[str, Name], int]]] = []

    def model(self, name: Name) -> Model:
        return self.models.setdefault(name, Model())

    @rule(
        name=names, sender=uids, red=st.booleans(), command=st.booleans(), count=st.integers(1, 3)
    )
    def send(self, name: Name, sender: str, red: bool, command: bool, count: int) -> None:
        flags = (MessageFlag.RED_DOT if red else 0) | (MessageFlag.SYNC_ONCE if command else 0)
        for _ in range(count):
            self.number += 1
            sent = self.partition.apply(
                SendMessage(*name, sender, str(self.number), b"x", flags=flags)
            )
            model = self.model(name)
            if isinstance(sent, Sent) and not command:
                model.messages.append((sender, red))
                model.stamps.append(sent.hlc)
                assert sent.sequence == len(model.messages)
                if name[0] == PERSON:
                    for uid in peers_of(name[1]):
                        model.person(uid).member = True

    @rule(group=st.sampled_from("gh"), who=st.lists(uids, max_size=3), reset=st.booleans())
    def add(self, group: str, who: list[str], reset: bool) -> None:
        self.partition.apply(AddMembers(GROUP, group, who, reset=reset))
        model = self.model((GROUP, group))
        for uid in UIDS:
            person = model.person(uid)
            if uid in who:
                if not person.member:
                    person.member, person.joined = True, len(model.messages)
            elif reset:
                person.member = False

    @rule(group=st.sampled_from("gh"), who=st.lists(uids, max_size=3), everyone=st.booleans())
    def remove(self, group: str, who: list[str], everyone: bool) -> None:
        gone = [] if everyone else who
        self.partition.apply(RemoveMembers(GROUP, group, gone, everyone=everyone))
        for uid in UIDS if everyone else who:
            self.model((GROUP, group)).person(uid).member = False

    @rule(
        name=names,
        uid=uids,
        back=st.integers(0, 2),
        what=st.sampled_from("rdm"),
        count=st.integers(0, 3),
    )
    def move(self, name: Name, uid: str, back: int, what: str, count: int) -> None:
        model = self.model(name)
        person = model.person(uid)
        to = max(len(model.messages) - back, 0)
        match what:
            case "r":
                self.partition.apply(MoveCursor(uid, *name, read=to))
                if to > person.read:
                    person.read, person.marked = to, 0
            case "d":
                self.partition.apply(MoveCursor(uid, *name, deleted=to))
                if to > person.deleted:
                    person.deleted, person.marked = to, 0
            case _:
                self.partition.apply(MoveCursor(uid, *name, marked_count=count))
                person.marked = count

    @rule(name=names, back=st.integers(0, 2), clears=st.booleans())
    def delete_messages(self, name: Name, back: int, clears: bool) -> None:
        sequence = max(len(self.model(name).messages) - back, 0)
        self.partition.apply(DeleteMessages(*name, [sequence], sequence if clears else 0))
        if self.only_openable:
            self.model(name).gone |= set(range(1 if clears else sequence, sequence + 1))

    @precondition(lambda self: not self.only_openable)  # Only old logs have this operation.
    @rule(uid=uids)
    def erase(self, uid: str) -> None:
        """Erase a user whose conversations are in another partition."""
        self.partition.apply(EraseUser(uid))

    @rule(age_ms=st.integers(0, 30))
    def remove_old_messages(self, age_ms: int) -> None:
        bound = self.partition.hlc - (age_ms << HLC_COUNTER_BITS)
        self.partition.apply(Expire(((0, bound),)))
        for model in self.models.values():
            model.removed = max(model.removed, sum(stamp <= bound for stamp in model.stamps))

    @rule(count=st.integers(1, 4), backwards=st.booleans())
    def deliver(self, count: int, backwards: bool) -> None:
        """Deliver some outbox rows. Rows that were delivered before may come again."""
        rows = self.partition.state.outbox_after(0, 10_000)
        for number, row in (rows[::-1] if backwards else rows)[:count]:
            self.delivered.add(number)
            self.partition.apply(decode_operation(row.operation))

    @rule()
    def everybody_sees_what_is_so(self) -> None:
        for number, row in self.partition.state.outbox_after(0, 10_000):
            if number not in self.delivered:
                self.delivered.add(number)
                self.partition.apply(decode_operation(row.operation))
        for uid in UIDS:
            seen = {name: shown[0] for name, shown in self.shown(uid).items()}
            assert seen == {
                name: model.unread(uid)
                for name, model in self.models.items()
                if model.person(uid).member
                and len(model.messages) > max(model.person(uid).deleted, model.removed)
            }

    @rule()
    def remember_a_version(self) -> None:
        shown = {(uid, name): stamp for uid in UIDS for name, (_, stamp) in self.shown(uid).items()}
        self.promises.append((self.partition.state.applied.hlc, shown))

    @precondition(lambda self: self.promises)
    @rule()
    def nothing_changed_under_a_version_that_was_given(self) -> None:
        for promise, before in self.promises:
            for uid in UIDS:
                for name, (_, stamp) in self.shown(uid).items():
                    assert stamp > promise or before.get((uid, name)) == stamp

    def shown(self, uid: str) -> dict[Name, tuple[int, int]]:
        """Return (unread, stamp) of each conversation that `uid` sees. The pages have two rows
        each."""
        rows = []
        after = b""
        while True:
            page = self.partition.query(ConversationsQuery(uid, after, 2))
            assert isinstance(page, ConversationsPage)
            rows += map(with_deleted_as_read, page.rows)
            after = page.next
            if not after:
                break
        wanted = [head_wanted(row, 1) for row in rows]
        heads = self.partition.query(HeadsQuery(uid, wanted, only_openable=self.only_openable))
        assert isinstance(heads, HeadsPage)
        return {
            (row.channel_type, row.channel_id): (unread_of(row, head), changed_at(row, head))
            for row, head in zip(rows, heads.heads, strict=True)
            if is_listed(row, head)
        }

    def teardown(self) -> None:
        if hasattr(self, "partition"):
            self.everybody_sees_what_is_so()
        super().teardown()


ConversationMachine.TestCase.settings = settings(
    max_examples=examples(60), stateful_step_count=60, deadline=None
)
TestConversationModel = pytest.mark.promise("P11")(ConversationMachine.TestCase)
