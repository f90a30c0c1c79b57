"""Asks the partitions what users have missed, and changes their plans: the stored lists of pending
reminders."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping, Sequence
from itertools import accumulate
from typing import Final, TypeVar

import msgspec
from msgspec.structs import replace

from zmqim.chat.channels import TYPES_WITHOUT_CONVERSATION, is_topic
from zmqim.chat.features.conversations.model import ConversationRow
from zmqim.chat.features.news.model import Receiver
from zmqim.chat.features.reminders.model import (
    REMINDER_ITEMS_MAX,
    ChangePlan,
    Missed,
    MissedQuery,
    MissedWanted,
    Plan,
    PlansQuery,
    Reminded,
    ReminderSpan,
    UserPlan,
)
from zmqim.chat.features.users.model import UserQuery
from zmqim.chat.log_rules import rules_of
from zmqim.chat.reading.recipients import chat_rings_for
from zmqim.chat.views.conversation_list import corrected_for_named_user, with_deleted_as_read
from zmqim.gateway.jobs.reminders.plans import Found, calls_for_reminder
from zmqim.gateway.notifications import telling
from zmqim.gateway.notifications.reads import Reads
from zmqim.gateway.plugin import GatewayPort
from zmqim.gateway.webhooks.recipients import Unanswered

PLAN_CHANGES_MAX: Final = 8
"""Maximum number of tries to change a plan that others change too. When reached: the gateway tries
again in its next round."""
_NAMES: Final = 500
"""Number of conversations at which a `PlansQuery` ends. The next query takes the rest."""
_BLOCKED_BYTES: Final = 64_000
"""Size of the users' blocks at which a `MissedQuery` ends. The next query takes the rest."""

_RowT = TypeVar("_RowT")
_decode_rows: Final = msgspec.msgpack.Decoder(list[ConversationRow]).decode


class ReminderReads(Reads):
    """The requests of reminders. A method raises `Unanswered` if a partition does not answer."""

    def __init__(self, port: GatewayPort) -> None:
        super().__init__(port)
        topology = port.context.topology
        assert topology.reminders is not None
        self.members_max = topology.reminders.members_max
        self.after_ms = topology.reminders.after_seconds * 1_000
        self._deleting_marks_read = topology.chat.deleting_marks_read
        self._may_be_large = False

    async def may_be_large(self, uid: str) -> bool:
        """Return True if the user's plan may be larger than in 0.8."""
        # Fallback for 0.8: once any partition has a later log version, all processes are upgraded
        # and no rollback is possible. So True is final.
        if not self._may_be_large:
            row = answered(await self.try_read(UserQuery(uid, 0, with_log_version=True)))
            self._may_be_large |= rules_of(row.log_version).plans_can_be_large
        return self._may_be_large

    async def plan(self, uid: str) -> Plan:
        """Return the user's stored plan."""
        (stored,) = await self._plans({uid: []})
        return answered(stored).plan

    async def found(
        self, spans: Mapping[str, Sequence[ReminderSpan]], *, with_messages: bool = False
    ) -> tuple[dict[str, tuple[Plan, list[Found]]], list[str]]:
        """Return for each user the plan, and the spans of messages that need a reminder. The second
        result lists the users for whom a partition did not answer."""
        names = {uid: [(one.channel_type, one.channel_id) for one in spans[uid]] for uid in spans}
        uids = list(names)
        receivers, plans = await asyncio.gather(self.receivers(uids, names), self._plans(names))
        found: dict[str, tuple[Plan, list[Found]]] = {}
        asked: list[tuple[MissedWanted, list[Reminded]]] = []
        for uid, receiver, stored in zip(uids, receivers, plans, strict=True):
            if receiver is not None and stored is not None:
                found[uid] = stored.plan, []
                asked += self._questions(uid, spans[uid], receiver, stored)
        answers = await self._missed([one for one, _ in asked], with_messages)
        for (wanted, reminded), missed in zip(asked, answers, strict=True):
            if missed is None:
                found.pop(wanted.uid, None)
            elif wanted.uid in found and calls_for_reminder(missed, reminded):
                found[wanted.uid][1].append(Found(wanted.span, missed))
        return found, [uid for uid in uids if uid not in found]

    async def change(
        self,
        uid: str,
        plan: Plan,
        rule: Callable[[Plan], Plan | None],
        reminded: Sequence[tuple[int, str, Reminded]] = (),
    ) -> Plan:
        """Store the result of `rule` for the user's plan, which was `plan` at the last read. Retry
        if another gateway has changed the plan. Return the stored plan.

        `rule` returns None for no change. A write with `log_index` 0 has lost against another
        change. `reminded` records sent reminders by channel type and id.
        """
        for _ in range(PLAN_CHANGES_MAX):
            new = rule(plan)
            if new is None:
                return plan
            done = answered(await self.try_write(ChangePlan(uid, new, list(reminded))))
            if done.log_index:
                return replace(new, version=done.log_index)
            plan = await self.plan(uid)
        raise Unanswered

    def _questions(
        self, uid: str, spans: Sequence[ReminderSpan], receiver: Receiver, stored: UserPlan
    ) -> list[tuple[MissedWanted, list[Reminded]]]:
        """Return a query for the unread messages of each span, with the conversation's earlier
        reminders. Skip the conversations that must not notify the user.

        These are muted conversations, chats with blocked users, and all of a banned user's. `quiet`
        has the `notify` settings other than "all", so there only mentions count.
        """
        quiet = {(kind, name): notify for kind, name, notify in receiver.quiet}
        blocked = receiver.blocked if self.hides_blocked else b""
        rows = _decode_rows(receiver.conversations)
        asked: list[tuple[MissedWanted, list[Reminded]]] = []
        for span, stored_row, reminded in zip(spans, rows, stored.reminded, strict=True):
            name = span.channel_type, span.channel_id
            row = corrected_for_named_user(uid, stored_row)
            if telling.before_count(quiet.get(name, "all"), is_banned=receiver.is_banned):
                continue
            if not chat_rings_for(uid, *name, receiver.blocked):
                continue
            # For other channels the row may be on its way, and the channel knows its members.
            if not row.present and (name[0] in TYPES_WITHOUT_CONVERSATION or is_topic(*name)):
                continue
            if self._deleting_marks_read:
                row = with_deleted_as_read(row)
            marks = max(row.joined, row.read), row.deleted, row.joined
            last = reminded[0].last if reminded else 0
            wanted = MissedWanted(uid, span, last, *marks, name in quiet, blocked)
            asked.append((wanted, reminded))
        return asked

    async def _plans(self, names: Mapping[str, list[tuple[int, str]]]) -> list[UserPlan | None]:
        """Read each user's stored plan, with the earlier reminders of the listed conversations. The
        result is None where the read fails."""
        return await self._each(
            list(names.items()),
            lambda one: self.partition_of_user(one[0]),
            lambda some: PlansQuery(_fitting(some, [len(one[1]) for one in some], _NAMES)),
            lambda page: page.rows,
        )

    async def _missed(self, wanted: list[MissedWanted], with_messages: bool) -> list[Missed | None]:
        """Read the unread messages of each span. The result is None where the read fails."""

        def query_of(some: list[MissedWanted]) -> MissedQuery:
            first = _fitting(some, [len(one.blocked) for one in some], _BLOCKED_BYTES)
            rules = self.counts_all, self._only_openable, self.members_max
            return MissedQuery(first, *rules, with_messages)

        return await self._each(
            wanted,
            lambda one: self.partition_of_channel((one.span.channel_type, one.span.channel_id)),
            query_of,
            lambda page: page.rows,
        )


def answered(answer: _RowT | None) -> _RowT:
    """Return the answer of a partition. Raise `Unanswered` if there is none."""
    if answer is None:
        raise Unanswered
    return answer


def _fitting(items: list[_RowT], sizes: list[int], size_max: int) -> list[_RowT]:
    """Return the first items that fit into one query, by their number and their `sizes`."""
    before = accumulate(sizes[: REMINDER_ITEMS_MAX - 1], initial=0)
    return [one for one, size in zip(items, before, strict=False) if size < size_max]
