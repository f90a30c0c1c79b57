"""A backend that changes blacklists, whitelists and the flags of a group, and sends as a client.

The backend sends the requests of `zmqim.http_api.channels.handlers`, and those of `/message/send`
with `as_client`. Its people and channels are its own, so no other user meets a refusal. The rules
of one person or group get one change at a time.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Final

from zmqim.chat.channels import person_channel_id, route_key_of_channel, route_key_of_user
from zmqim.chat.codes import ChannelType, ListAction, ListName, Reason, Stranger
from zmqim.chat.encoding import encode
from zmqim.chat.machine.reading import answer
from zmqim.chat.machine.state import ChatState
from zmqim.chat.operations import AddMembers, ChangeList, SendMessage, UpsertChannel
from zmqim.chat.queries import ListQuery, MessagesQuery, OutboxQuery
from zmqim.chat.results import Done, MembersPage, MessagesPage, Rejected, Sent, Strangers
from zmqim.sim.checks.history import (
    DerivedRule,
    History,
    ListOwner,
    RuleChange,
    RuledSend,
    Rules,
)
from zmqim.sim.cluster.nodes import Cluster, GatewayNode
from zmqim.sim.users.calls import Calls, Steps, reading, writing
from zmqim.sim.users.connections import seen_in
from zmqim.sim.world import MS

PEOPLE: Final = ("l0", "l1", "l2")
"""The people who have lists, stand on lists, and are the members of the group."""
GROUP_ID: Final = "listed"
PAUSE_US: Final = (50 * MS, 1_500 * MS)
STORED_MAX: Final = 10_000
"""Maximum number of messages that the backend reads from one channel at the end."""
_ACTIONS: Final = (*ListAction, ListAction.ADD, ListAction.REMOVE)


class ListKeeper:
    """Two programs for each person and for the group: one changes the rules, and one sends."""

    def __init__(self, cluster: Cluster, history: History, gateways: Sequence[GatewayNode]) -> None:
        """Begin to create the group."""
        self.is_quiet = False
        world = self._world = cluster.world
        self._arrivals = cluster.arrivals
        self._requests: list[tuple[RuledSend, bytes]] = []
        self._calls = Calls(world, gateways)
        self._random = world.fork()
        self._owners = history.list_owners
        self._owners += [ListOwner(uid, is_person=True) for uid in PEOPLE]
        self._owners.append(ListOwner(GROUP_ID, is_person=False))
        self._sent = 0
        self._calls.run(self._create_group())

    @property
    def waiting(self) -> list[str]:
        """The calls that have no answer yet."""
        return self._calls.waiting

    def live(self) -> None:
        """Change rules and send messages, until `is_quiet` is set."""
        for owner in self._owners:
            self._calls.run(self._keep_changing(owner))
            self._calls.run(self._keep_sending(owner))

    def note_end(self, state_of: Callable[[bytes], ChatState]) -> None:
        """Note the stored lists, rules and messages. `state_of` returns the leader's state for a
        route key."""
        for send, body in self._requests:
            send.copies += self._arrivals[body] - 1
        for owner in self._owners:
            for which, uids in ((ListName.DENY, owner.deny), (ListName.ALLOW, owner.allow)):
                query = ListQuery(_type_of(owner), owner.name, which)
                listed = answer(state_of(_key_of(owner)), query)
                assert isinstance(listed, MembersPage), listed
                uids.update(listed.uids)
            for uid in PEOPLE:
                name = _channel_of(owner, uid)
                state = state_of(route_key_of_channel(*name))
                page = answer(state, MessagesQuery(*name, "", 1, 0, STORED_MAX, 1))
                assert isinstance(page, MessagesPage), page
                owner.stored.update(one.client_msg_no for one in seen_in((*name, False), page))
                for rule in state.heads.find(*name).head.rules:
                    if rule.owner == owner.name:
                        owner.derived[uid] = DerivedRule(rule.deny, rule.allow, rule.restricts)

    def _create_group(self) -> Steps:
        kind = int(ChannelType.GROUP)
        operation = AddMembers(kind, GROUP_ID, list(PEOPLE), False, self._random.randbytes(16))
        yield from writing(route_key_of_channel(kind, GROUP_ID), lambda: operation)

    def _keep_changing(self, owner: ListOwner) -> Steps:
        while not self.is_quiet:
            if not owner.is_person and self._random.random() < 0.3:
                yield from self._change_flags(owner)
            else:
                yield from self._change_list(owner)
            # A send right after the answer is the most likely one to meet an old rule.
            for uid in PEOPLE:
                self._calls.run(self._send(owner, uid))
            yield self._random.randint(*PAUSE_US)

    def _keep_sending(self, owner: ListOwner) -> Steps:
        while not self.is_quiet:
            yield from self._send(owner, self._random.choice(PEOPLE))
            yield self._random.randint(*PAUSE_US)

    def _change_flags(self, owner: ListOwner) -> Steps:
        """Set the flags of the group, as `/channel/info` does."""
        ban, disband, send_ban = (self._random.random() < 0.2 for _ in range(3))
        rules = replace(owner.rules, ban=ban, disband=disband, send_ban=send_ban)
        change = RuleChange(rules, self._world.now)
        owner.changes.append(change)
        operation = UpsertChannel(
            _type_of(owner),
            owner.name,
            ban=ban,
            disband=disband,
            send_ban=send_ban,
            request_id=self._random.randbytes(16),
            reopens=True,
        )
        done = yield from writing(_key_of(owner), lambda: operation)
        assert isinstance(done, Done), done
        change.answered = self._world.now

    def _change_list(self, owner: ListOwner) -> Steps:
        """Change a list, as `/channel/blacklist_add` and the like do.

        Sometimes the first call ends after its write, as if its gateway had died. The second call
        then changes nothing, and must wait for the outbox rows of the first call.
        """
        which, action = self._random.choice(list(ListName)), self._random.choice(_ACTIONS)
        count = 0 if action is ListAction.REMOVE_ALL else self._random.randint(1, 2)
        uids = self._random.sample(PEOPLE, count)
        change = RuleChange(_changed(owner.rules, which, action, frozenset(uids)), self._world.now)
        owner.changes.append(change)
        make = partial(ChangeList, _type_of(owner), owner.name, which, action, uids)
        for _ in range(self._random.choice((1, 1, 2))):
            done = yield from writing(_key_of(owner), partial(make, self._random.randbytes(16)))
        assert isinstance(done, Done), done
        if owner.is_person:
            yield from reading(_key_of(owner), OutboxQuery(done.outbox_upto), Done)
        change.answered = self._world.now

    def _send(self, owner: ListOwner, uid: str) -> Steps:
        """Send a message to the person or the group. Everybody welcomes strangers."""
        self._sent += 1
        send = RuledSend(uid, f"ruled-{self._sent}", self._world.now)
        owner.sends.append(send)
        name = _channel_of(owner, uid)
        make = partial(SendMessage, *name, uid, send.client_msg_no, b"may I?")
        for stranger in (Stranger.ASK, Stranger.WELCOME) if owner.is_person else (0,):
            attempt = partial(make, stranger=int(stranger))
            body = encode(attempt())
            self._arrivals[body] = 0
            self._requests.append((send, body))
            result = yield from writing(route_key_of_channel(*name), attempt)
            if not isinstance(result, Strangers):
                break
        assert isinstance(result, Sent | Rejected), result
        send.reason = result.reason if isinstance(result, Rejected) else int(Reason.SUCCESS)
        send.answered = self._world.now


def _changed(rules: Rules, which: ListName, action: ListAction, uids: frozenset[str]) -> Rules:
    """Return the rules after a change of a list."""
    old = rules.deny if which is ListName.DENY else rules.allow
    new = {ListAction.ADD: old | uids, ListAction.REMOVE: old - uids}.get(action, uids)
    if which is ListName.DENY:
        return replace(rules, deny=new)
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
