"""A group whose members reply, follow and read, while messages are recalled, cleared and erased.

One application makes all calls, one after the other. So it knows each state of the group without
the cluster. It asks the replicas and the restored backups the same questions as the leader.
"""

from __future__ import annotations

import json
from collections.abc import Generator, Sequence
from contextlib import suppress
from typing import Final

import msgspec
from msgspec.structs import replace

from tools.simulator.checks.history import History
from tools.simulator.checks.threads import BLOCKS, Discussion, Post, ThreadsSeen
from tools.simulator.cluster.nodes import GatewayNode, StorageNode
from tools.simulator.plan import Plan
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.applications.uid_reuser import erase
from tools.simulator.users.calls import (
    Call,
    Steps,
    handling,
    partition_calls,
    reading,
    run_on,
    storing,
    writing,
)
from tools.simulator.users.channels import GROUP
from tools.simulator.world import World
from zmqim.chat.channels import route_key_of_channel
from zmqim.chat.features.changes.model import RecallMessage
from zmqim.chat.features.history.rows import is_deleted
from zmqim.chat.features.profiles.blocks import packed_blocks
from zmqim.chat.features.threads.model import (
    FollowThread,
    ReadThread,
    ThreadBadges,
    ThreadsPage,
    ThreadsQuery,
    root_in,
)
from zmqim.chat.machine.state import ChatState
from zmqim.chat.operations import AddMembers, DeleteMessages, SendMessage, decode_send
from zmqim.chat.queries import HeadsQuery, HeadWanted, MessagesQuery
from zmqim.chat.results import Done, HeadsPage, MessagesPage, Result, Sent
from zmqim.errors import SegmentDamaged
from zmqim.topology.ring.partitions import partition_of

_GROUP: Final = (GROUP, "threads")
_KEY: Final = route_key_of_channel(*_GROUP)
_HISTORY: Final = MessagesQuery(*_GROUP, limit=1_000)
_CALLS: Final = 90
"""Number of calls in a run. So no thread reaches the bounds of counts, which the model lacks."""
_MENTIONS: Final = 4
"""Number of a user's mentions that a thread remembers."""


class Discussers(ApiUser):
    """The application. It begins at once to create the group, and makes a third of its calls. So
    the group has threads also if the faults let no call through."""

    def __init__(
        self,
        world: World,
        history: History,
        gateways: Sequence[GatewayNode],
        storages: Sequence[StorageNode],
        plan: Plan,
    ) -> None:
        super().__init__(world, history, gateways)
        self._storages = storages
        self._plan = plan
        self._partition = partition_of(_KEY, plan.partitions)
        self._group = Discussion()
        self._ids: dict[int, int] = {}
        """The id of each message, by sequence."""
        self._guest = ""
        """The member whom the next erasure removes."""
        self._note_state()
        self.calls.run(self._set_up())

    def live(self) -> None:
        """Make calls until `is_quiet` is set."""
        self.calls.run(self._live())

    def _set_up(self) -> Steps:
        yield from self._add_guest()
        yield from self._post(Post(self._guest), 0)
        while len(self._history.discussions) < _CALLS // 3:
            yield from self._call()

    def _live(self) -> Steps:
        while not self.is_quiet and len(self._history.discussions) < _CALLS:
            yield self._random.randrange(3 * self._plan.safety_us // _CALLS)
            yield from self._call()
            if self._random.random() < 0.4 and (replicas := list(self._replicas().items())):
                with suppress(SegmentDamaged):  # The storage will get the file again.
                    self.observe(*self._random.choice(replicas), 0)
        yield from self._observe("the leader", self._world.now + 1)

    def _note_state(self) -> None:
        self._history.discussions.append(self._group.copy_at(self._world.now))

    def _call(self) -> Steps:
        random, group = self._random, self._group
        dice, uid = random.random(), random.choice([*BLOCKS, self._guest])
        sequence = random.choice(list(self._ids)[-random.choice((5, _CALLS)) :])
        root = group.posts[sequence].root or sequence
        if dice < 0.15:
            yield from self._post(Post(uid), 0)
        elif dice < 0.62:
            other = random.choice([*BLOCKS, "", "", ""])
            count = sum((one.root, one.mentioned) == (root, other) for one in group.posts.values())
            yield from self._post(Post(uid, root, other if count < _MENTIONS else ""), sequence)
        elif dice < 0.72:
            yield from self._follow(uid, root)
        elif dice < 0.82:
            yield from self._mark(uid, random.choice((root, root, 0)), sequence)
        elif dice < 0.97:
            yield from self._delete(sequence)
        else:
            yield from self._erase_guest()

    def _post(self, post: Post, named: int) -> Steps:
        """Send a message whose payload names its root, or another reply to this root."""
        payload = json.dumps({"thread": named, "mention": {"uids": post.mentioned.split()}})
        send = SendMessage(*_GROUP, post.sender, self._random.randbytes(8).hex(), payload.encode())
        is_welcome = not named or self._group.takes_replies(post.root, named)
        sent = yield from writing(_KEY, lambda: send)
        if isinstance(sent, Sent):
            is_right = is_welcome
            last, self._ids[sent.sequence] = sent.sequence, sent.message_id
        else:
            page = yield from reading(_KEY, replace(_HISTORY, limit=1), MessagesPage)
            is_right = not is_welcome or 0 < post.root < page.first_sequence
            last = page.last_sequence
        if not is_right:
            self._history.wrong_replies.append(f"{post} wrongly got the answer {sent}")
        # A retry does not find an earlier copy that retention has removed.
        copies = last - len(self._group.posts) if self._history.keep_us else isinstance(sent, Sent)
        for _ in range(copies):
            self._group.add(post)
            self._note_state()

    def _follow(self, uid: str, root: int) -> Steps:
        on, request = (uid, root) not in self._group.marks, self._random.randbytes(16)
        result = yield from writing(_KEY, lambda: FollowThread(*_GROUP, uid, root, on, request))
        if not on:
            self._group.leave(uid, root)
        elif isinstance(result, Done):
            self._group.follow(uid, root, len(self._group.posts))
        self._note_state()

    def _mark(self, uid: str, root: int, upto: int) -> Steps:
        yield from storing(_KEY, ReadThread(*_GROUP, uid, root, upto))
        for (follower, followed), mark in self._group.marks.items():
            if follower == uid and root in (0, followed):
                self._group.marks[uid, followed] = max(mark, upto)
        self._note_state()

    def _delete(self, sequence: int) -> Steps:
        group, dice, request = self._group, self._random.random(), self._random.randbytes(16)
        if dice < 0.15:
            group.cleared = max(group.cleared, sequence // 3 + 1)
            yield from storing(_KEY, DeleteMessages(*_GROUP, [], group.cleared, request))
        else:
            group.deleted |= {sequence}
            recall = RecallMessage(*_GROUP, self._ids[sequence], next(iter(BLOCKS)), request)
            deletion = DeleteMessages(*_GROUP, [sequence], 0, request)
            yield from storing(_KEY, recall if dice < 0.7 else deletion)
        self._note_state()

    def _erase_guest(self) -> Steps:
        group, caller = self._group, partition_calls(self._random, self._plan.partitions)
        yield from handling(erase(caller, self._guest, leaves=True))
        group.deleted |= {one for one, post in group.posts.items() if post.sender == self._guest}
        self._note_state()
        yield from self._add_guest()

    def _add_guest(self) -> Steps:
        self._guest, request = f"guest-{len(self._history.discussions)}", self._random.randbytes(16)
        yield from storing(_KEY, AddMembers(*_GROUP, [*BLOCKS, self._guest], False, request))

    def _replicas(self) -> dict[str, ChatState]:
        running = [one for one in self._storages if one.is_alive]
        found = {one.name: one.core.partitions.get(self._partition) for one in running}
        return {name: one.state for name, one in found.items() if one and one.raft.has_rows}

    def replicas_are_alike(self) -> bool:
        """Return True if all replicas have applied their logs up to the same entry."""
        return len({state.applied.index for state in self._replicas().values()}) == 1

    def observe_replicas(self) -> None:
        """Note the threads on each replica, which must know all calls."""
        for name, state in self._replicas().items():
            self.observe(name, state, self._world.now)

    def observe(self, source: str, state: ChatState, until: int) -> None:
        """Note the threads in a state, if it belongs to the group's partition."""
        if state.partition == self._partition:
            run_on(state, self._observe(source, until))

    def _observe(self, source: str, until: int) -> Steps:
        page = yield from reading(_KEY, _HISTORY, MessagesPage)
        extras = {m.sequence: msgspec.msgpack.decode(m.extras) for m in page.messages if m.extras}
        replies: dict[int, list[int]] = {}
        view: dict[str, object] = {
            "messages": [one.sequence for one in page.messages if not is_deleted(one)],
            "counts": {
                root: (thread["count"], thread["last_message_seq"])
                for root, fields in extras.items()
                if (thread := fields.get("thread"))
            },
            "roots": (yield from self._pages(0)),
            "replies": replies,
        }
        for root in sorted({root_in(decode_send(one.operation).setting) for one in page.messages}):
            if root and (found := (yield from self._pages(root))):
                replies[root] = found
        for uid in BLOCKS:
            yield from _add_badges(view, uid)
        after = yield from reading(_KEY, replace(_HISTORY, limit=1), MessagesPage)
        if after.first_sequence == page.first_sequence:  # Retention has removed nothing meanwhile.
            seen = ThreadsSeen(source, until, page.first_sequence, page.last_sequence, view)
            self._history.threads_seen.append(seen)

    def _pages(self, root: int) -> Generator[Call | int, Result | None, list[int]]:
        """Page up or down through the replies to a root, or with 0 through the roots."""
        is_up, limit = self._random.randrange(2), self._random.choice((3, 50))
        query = MessagesQuery(*_GROUP, self._random.choice(list(BLOCKS)), is_up, 0, limit, is_up)
        query = replace(query, thread=root, roots_only=not root)
        found: list[int] = []
        while True:
            page = yield from reading(_KEY, query, MessagesPage)
            sequences = [one.sequence for one in page.messages]
            found = found + sequences if is_up else sequences + found
            if not page.more:
                return found
            query = replace(query, start=sequences[-1] + 1 if is_up else sequences[0] - 1)


def _add_badges(view: dict[str, object], uid: str) -> Steps:
    blocked = packed_blocks(BLOCKS[uid])
    query = HeadsQuery(uid, [HeadWanted(*_GROUP, 0)], with_cards=True, blocked=blocked)
    (head,) = (yield from reading(_KEY, query, HeadsPage)).heads
    assert head.card is not None
    badges = head.card.threads or ThreadBadges([], [], [])
    listed = yield from reading(_KEY, ThreadsQuery(*_GROUP, uid, 0, blocked), ThreadsPage)
    view[f"badges of {uid}"] = badges.followed, badges.unread, badges.mentioned
    view[f"list of {uid}"] = {one.root: one.unread for one in listed.threads}
    view[f"floor of {uid}"] = head.sent
