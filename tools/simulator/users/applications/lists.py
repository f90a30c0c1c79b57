"""A backend that changes blacklists, whitelists and the flags of a group, and sends as a client.

The backend runs the handlers of `zmqim.http_api.channels`, and sends as `/message/send`
does with `as_client`. Its people and channels are its own, so no other user meets a refusal. The
rules of one person or group get one change at a time.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from itertools import combinations
from typing import Final

from tools.simulator.checks.history import (
    DerivedRule,
    History,
    ListOwner,
    RuleChange,
    RuledSend,
    Rules,
)
from tools.simulator.cluster.nodes import Cluster, GatewayNode
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.calls import Steps, cut_short, handling, partition_calls
from tools.simulator.users.people.connections import seen_in
from tools.simulator.world import MS
from zmqim.chat.channels import person_channel_id, route_key_of_channel, route_key_of_user
from zmqim.chat.codes import ChannelType, ListAction, ListName, MessageFlag, Reason, Stranger
from zmqim.chat.encoding import encode
from zmqim.chat.machine.reading import answer
from zmqim.chat.machine.state import ChatState
from zmqim.chat.operations import SendMessage
from zmqim.chat.queries import ListQuery, MembersQuery, MessagesQuery
from zmqim.chat.results import MembersPage, MessagesPage
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.calls.route import Handler
from zmqim.http_api.channels.handlers import add_subscribers, channel_info
from zmqim.http_api.channels.lists import LIST_CHANGES
from zmqim.http_api.channels.schemas import ChannelRequest, ListRequest, SubscribersRequest
from zmqim.http_api.messages.send import commit
from zmqim.limits import MEMBERS_PER_ENTRY_MAX

PEOPLE: Final = ("l0", "l1", "l2")
"""The people who have lists, stand on lists, and are always members of the group. They know each
other."""
CROWD: Final = tuple([f"c{number}" for number in range(MEMBERS_PER_ENTRY_MAX * 3 // 2)])
"""The uids that make a list too long for one log entry. They never send."""
LONG_CHANGES_MAX: Final = 3
"""Maximum number of calls with a long list, for the first person and for the group."""
GROUP_ID: Final = "listed"
PAUSE_US: Final = (50 * MS, 1_500 * MS)
STORED_MAX: Final = 10_000
"""Maximum number of messages that the backend reads from one channel at the end."""
_ACTIONS: Final = (*ListAction, ListAction.ADD, ListAction.REMOVE)
_HANDLERS: Final = {route.path: route.fn for route in LIST_CHANGES}
_PERSON: Final = int(ChannelType.PERSON)


class ListKeeper(ApiUser):
    """Two programs for each person and for the group: one changes the rules, and one sends."""

    def __init__(
        self,
        cluster: Cluster,
        history: History,
        gateways: Sequence[GatewayNode],
        *,
        is_long: bool,
        friends_only: bool,
    ) -> None:
        """Begin to create the group. With `is_long`, some calls have more uids than a log entry."""
        super().__init__(cluster.world, history, gateways)
        self._arrivals = cluster.arrivals
        self._requests: list[tuple[RuledSend, bytes]] = []
        self._partitions = partition_calls(self._random, cluster.ring.partitions)
        self._long_left = dict.fromkeys((PEOPLE[0], GROUP_ID), LONG_CHANGES_MAX) if is_long else {}
        self._owners = history.list_owners
        self._owners += [
            ListOwner(uid, is_person=True, friends_only=friends_only) for uid in PEOPLE
        ]
        self._owners.append(ListOwner(GROUP_ID, is_person=False))
        self._sent = 0
        self._friends_only = friends_only
        self.calls.run(self._set_up())

    def live(self) -> None:
        """Change rules and send messages, until `is_quiet` is set."""
        for owner in self._owners:
            self.calls.run(self._keep_changing(owner))
            self.calls.run(self._keep_sending(owner))

    def note_end(self, state_of: Callable[[bytes], ChatState]) -> None:
        """Note the stored lists, rules and messages. `state_of` returns the leader's state for a
        route key."""
        for send, body in self._requests:
            send.copies += max(self._arrivals[body] - 1, 0)
        for owner in self._owners:
            own, rules = (_type_of(owner), owner.name), owner.rules
            for query, uids in (
                (ListQuery(*own, ListName.DENY), owner.deny),
                (ListQuery(*own, ListName.ALLOW), owner.allow),
                *(() if owner.is_person else [(MembersQuery(*own), owner.members)]),
            ):
                listed = answer(state_of(_key_of(owner)), query)
                assert isinstance(listed, MembersPage), listed
                uids.update(listed.uids)
            senders = {send.uid for send in owner.sends}
            for uid in sorted({*senders, *rules.once_allowed, *rules.once_denied}):
                name = _channel_of(owner, uid)
                state = state_of(route_key_of_channel(*name))
                if uid in senders:
                    page = answer(state, MessagesQuery(*name, "", 1, 0, STORED_MAX, 1))
                    assert isinstance(page, MessagesPage), page
                    owner.stored.update(one.client_msg_no for one in seen_in((*name, False), page))
                for rule in state.heads.find(*name).head.rules:
                    if rule.owner == owner.name:
                        owner.derived[uid] = DerivedRule(rule.deny, rule.allow, rule.restricts)

    def _set_up(self) -> Steps:
        yield from self._set_members(self._owners[-1], list(PEOPLE))
        for one, other in combinations(PEOPLE, 2):
            yield from self._greet(one, other, 0)

    def _keep_changing(self, owner: ListOwner) -> Steps:
        random = self._random
        while not self.is_quiet:
            dice = random.random()
            if dice < 0.3:
                yield from self._change_flags(owner)
            elif dice < 0.7 and self._long_left.get(owner.name):
                self._long_left[owner.name] -= 1
                yield from self._change_many(owner)
            else:
                which, action = random.choice(list(ListName)), random.choice(_ACTIONS)
                count = 0 if action is ListAction.REMOVE_ALL else random.randint(1, 2)
                yield from self._change_list(owner, which, action, random.sample(PEOPLE, count))
            # A send right after the answer is the most likely one to meet an old rule.
            for uid in PEOPLE:
                self.calls.run(self._send(owner, uid))
            if owner.is_person and random.random() < 0.5:
                yield from self._meet(owner)
            yield random.randint(*PAUSE_US)

    def _keep_sending(self, owner: ListOwner) -> Steps:
        while not self.is_quiet:
            yield from self._send(owner, self._random.choice(PEOPLE))
            yield self._random.randint(*PAUSE_US)

    # ---- changes -----------------------------------------------------------------------------

    def _change_flags(self, owner: ListOwner) -> Steps:
        """Let a person refuse or welcome strangers, or set the flags of the group."""
        ban, disband, send_ban = (
            not owner.is_person and self._random.random() < 0.2 for _ in range(3)
        )
        welcomes = not owner.is_person or self._random.random() < 0.3
        rules = replace(
            owner.rules, ban=ban, disband=disband, send_ban=send_ban, allow_stranger=welcomes
        )
        data = ChannelRequest(owner.name, _type_of(owner), False, ban, disband, send_ban, welcomes)
        yield from self._change(owner, rules, channel_info.fn, data)

    def _change_many(self, owner: ListOwner) -> Steps:
        """Change a list or the members with a call that needs several log entries."""
        random = self._random
        uids = random.sample(CROWD, random.randint(MEMBERS_PER_ENTRY_MAX + 1, len(CROWD)))
        are_members = not owner.is_person and random.random() < 0.5
        for uid in PEOPLE if are_members else random.sample(PEOPLE, 2):
            uids.insert(random.choice((0, len(uids))), uid)  # Into the first or the last part.
        if are_members:
            yield from self._set_members(owner, uids)
            return
        which = random.choice(list(ListName))
        action = random.choice((ListAction.SET, ListAction.SET, ListAction.ADD, ListAction.REMOVE))
        yield from self._change_list(owner, which, action, uids)

    def _set_members(self, owner: ListOwner, uids: list[str]) -> Steps:
        rules = replace(owner.rules, members=frozenset(uids))
        data = SubscribersRequest(owner.name, uids, _type_of(owner), reset=True)
        yield from self._change(owner, rules, add_subscribers.fn, data)

    def _change_list(
        self, owner: ListOwner, which: ListName, action: ListAction, uids: list[str]
    ) -> Steps:
        new = _changed(owner.rules, which, action, frozenset(uids))
        name = "blacklist" if which is ListName.DENY else "whitelist"
        handler = _HANDLERS[f"/channel/{name}_{action.name.lower()}"]
        yield from self._change(owner, new, handler, ListRequest(owner.name, _type_of(owner), uids))

    def _change(self, owner: ListOwner, rules: Rules, handler: Handler, data: object) -> Steps:
        """Make a call after which `rules` are in force.

        Sometimes a first call ends after some requests. The second call may then change nothing,
        and must wait for the outbox rows of the first call.
        """
        change = RuleChange(rules, self._world.now)
        owner.changes.append(change)
        if count := self._random.choice((0, 0, 0, 0, 1, 1, 2, 3)):
            yield from cut_short(handling(handler(data, self._partitions)), count)
        yield from handling(handler(data, self._partitions))
        change.answered = self._world.now

    # ---- messages ----------------------------------------------------------------------------

    def _meet(self, owner: ListOwner) -> Steps:
        """Let a new user write to a person. Before that, the person may put the user on the
        whitelist, or send the user a message or a command."""
        uid, before = f"{owner.name}-new{len(owner.sends)}", self._random.randrange(6)
        if before == 0:
            yield from self._change_list(owner, ListName.ALLOW, ListAction.ADD, [uid])
        elif before in (1, 2):
            yield from self._greet(owner.name, uid, MessageFlag.SYNC_ONCE if before == 2 else 0)
        self.calls.run(self._send(owner, uid, is_stranger=before != 1))

    def _greet(self, sender: str, receiver: str, flags: int) -> Steps:
        channel_id = person_channel_id(sender, receiver)
        message = SendMessage(
            _PERSON,
            channel_id,
            sender,
            "hello",
            b"hello",
            flags=int(flags),
            backend=self._friends_only,
        )
        yield from handling(commit(self._partitions, message))

    def _send(self, owner: ListOwner, uid: str, *, is_stranger: bool = False) -> Steps:
        """Send a message to the person or the group."""
        self._sent += 1
        send = RuledSend(uid, f"ruled-{self._sent}", self._world.now, is_stranger=is_stranger)
        owner.sends.append(send)
        make = partial(SendMessage, *_channel_of(owner, uid), uid, send.client_msg_no, b"may I?")
        for stranger in map(int, Stranger):
            body = encode(make(stranger=stranger))
            self._arrivals[body] = 0
            self._requests.append((send, body))
        try:
            yield from handling(commit(self._partitions, make()))
            send.reason = int(Reason.SUCCESS)
        except ApiProblem as refusal:
            send.reason = refusal.reason or 0
        send.answered = self._world.now


def _changed(rules: Rules, which: ListName, action: ListAction, uids: frozenset[str]) -> Rules:
    """Return the rules after a change of a list."""
    old = rules.deny if which is ListName.DENY else rules.allow
    new = {ListAction.ADD: old | uids, ListAction.REMOVE: old - uids}.get(action, uids)
    if which is ListName.DENY:
        return replace(rules, deny=new, once_denied=rules.once_denied | new)
    return replace(rules, allow=new, once_allowed=rules.once_allowed | new)


def _type_of(owner: ListOwner) -> int:
    return int(ChannelType.PERSON if owner.is_person else ChannelType.GROUP)


def _key_of(owner: ListOwner) -> bytes:
    """Return the route key of the partition that stores the owner's lists."""
    if owner.is_person:
        return route_key_of_user(owner.name)
    return route_key_of_channel(_type_of(owner), owner.name)


def _channel_of(owner: ListOwner, sender: str) -> tuple[int, str]:
    """Return the type and the id of the channel in which `sender` writes to the owner."""
    return _type_of(owner), person_channel_id(owner.name, sender) if owner.is_person else owner.name
