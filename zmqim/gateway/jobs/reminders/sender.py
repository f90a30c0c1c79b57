"""Posts the reminders that are due in one partition. Each try reads the messages again. The module
`plans` explains the steps: claim, fix, post.

A reminder never becomes a dead letter, because its texts would be outdated at a replay.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import Final

from msgspec.structs import replace

from zmqim.chat.features.messages.model import MessageRow, decode_send
from zmqim.chat.features.reminders.model import (
    REMINDER_ITEMS_MAX,
    DueQuery,
    Plan,
    Reminded,
    ReminderSpan,
)
from zmqim.chat.features.users.model import UserQuery
from zmqim.chat.tenants import tenants_of
from zmqim.gateway.application.http_post import PostResult
from zmqim.gateway.jobs.reminders import plans
from zmqim.gateway.jobs.reminders.event import named_users, unread_body
from zmqim.gateway.jobs.reminders.plans import Found
from zmqim.gateway.jobs.reminders.reads import answered
from zmqim.gateway.jobs.reminders.tools import Tools
from zmqim.gateway.partitions.refusals import ApiProblem
from zmqim.gateway.webhooks.recipients import Unanswered

REMINDER_FRESH_SECONDS_MAX: Final = 3.0
"""Maximum time from the first read for a reminder to its POST. When reached: the gateway reads
again in its next round."""
BANNED_READS_MAX: Final = 20
"""Maximum number of reads per reminder that go back past the messages of banned senders. When
reached: the reminder lacks that conversation."""
_SILENT_PAUSE_MS: Final = 5_000


class Sender:
    """The reminders of the users of one partition."""

    def __init__(self, tools: Tools, partition: int) -> None:
        self._tools = tools
        self._reads = tools.reads
        self._partition = partition

    async def step(self) -> bool:
        """Handle one page of users whose reminders are due. Return True if the page was full, so
        that more may be due already."""
        query = DueQuery(self._tools.wall_ms()).at(self._partition)
        uids = answered(await self._reads.try_read(query)).uids
        await asyncio.gather(*map(self._try_user, uids))
        return len(uids) == REMINDER_ITEMS_MAX

    async def _try_user(self, uid: str) -> None:
        """Read a user's plan, and work on its reminder if it is still due. If a partition does not
        answer, a later round tries again."""
        async with self._tools.post_slots:
            with suppress(Unanswered):
                plan = await self._reads.plan(uid)
                if plan.due_ms <= self._tools.wall_ms():
                    await self._advance(uid, plan)

    async def _advance(self, uid: str, plan: Plan) -> None:
        """Take a due plan through its remaining steps. Postpone it if a partition does not answer.
        The steps are: claim the waiting conversations (they become `leaving`), fix the range of
        messages, and post."""
        if not plan.leaving:
            plan = await self._claim(uid, plan)
        try:
            if plan.leaving and not plans.is_fixed(plan):
                plan = await self._fix(uid, plan)
            if plans.is_fixed(plan):
                await self._post(uid, plan)
        except Unanswered:
            # The users of one silent channel must not fill the first page of due users.
            due_ms = self._tools.wall_ms() + _SILENT_PAUSE_MS
            await self._change(uid, plan, lambda stored: replace(stored, due_ms=due_ms))

    async def _claim(self, uid: str, plan: Plan) -> Plan:
        """Turn the plan's waiting conversations into a reminder with a new id, if they are due."""
        now_ms = self._tools.wall_ms()

        def claim(stored: Plan) -> Plan | None:
            if stored.leaving or stored.due_ms > now_ms:
                return None
            # After a restore, the log indexes begin again.
            return plans.claimed(stored, f"{now_ms:x}-{self._partition:x}-{stored.version:x}")

        return await self._reads.change(uid, plan, claim)

    async def _fix(self, uid: str, plan: Plan) -> Plan:
        """Store which messages the claimed reminder covers, so that each retry covers the same."""
        found = await self._found(uid, plan.leaving, with_messages=False)
        now_ms, after_ms = self._tools.wall_ms(), self._reads.after_ms
        rule = partial(plans.fixed, found=found, now_ms=now_ms, after_ms=after_ms)
        return await self._change(uid, plan, rule)

    async def _post(self, uid: str, plan: Plan) -> None:
        """Post the reminder, and store the outcome: sent, dropped or to be retried. If nothing is
        unread any more, end the reminder without a POST. Raise `Unanswered` if the reads took
        longer than REMINDER_FRESH_SECONDS_MAX."""
        tools, loop = self._tools, asyncio.get_running_loop()
        read_at = loop.time()
        found = await self._to_tell(uid, plan.leaving)
        if not found:
            tools.forget_failure(uid)
            await self._change(uid, plan, plans.ended)
            return
        uids = named_users(uid, found)
        profiles = zip(uids, await self._reads.profiles(uids), strict=True)
        names = {one: answered(row).profile.name for one, row in profiles}
        if loop.time() - read_at > REMINDER_FRESH_SECONDS_MAX:
            raise Unanswered
        tenants = tenants_of(tools.port.context.topology.chat)
        taken = await tools.post(uid, unread_body(uid, plan.reminder_id, found, names, tenants))
        now_ms = tools.wall_ms()
        if taken is PostResult.YES:
            tools.port.count("reminders_sent")
            reminded = [
                (
                    span.channel_type,
                    span.channel_id,
                    Reminded(one.first, one.last, now_ms, plan.reminder_id),
                )
                for span, one in found
            ]
            await self._change(uid, plan, plans.ended, reminded)
        elif taken is PostResult.NEVER or plan.failures + 1 >= plans.REMINDER_TRIES_MAX:
            tools.port.count("reminders_dropped")
            await self._change(uid, plan, plans.ended)
        else:
            await self._change(uid, plan, partial(plans.failed, now_ms=now_ms))

    async def _found(
        self, uid: str, spans: list[ReminderSpan], *, with_messages: bool
    ) -> list[Found]:
        """Return those spans (ranges of messages) that still need a reminder for the user. Raise
        `Unanswered` if a partition does not answer."""
        needed: list[Found] = []
        for start in range(0, len(spans), REMINDER_ITEMS_MAX):
            some = spans[start : start + REMINDER_ITEMS_MAX]
            found, _ = await self._reads.found({uid: some}, with_messages=with_messages)
            needed += answered(found.get(uid))[1]
        return needed

    async def _to_tell(self, uid: str, spans: list[ReminderSpan]) -> list[Found]:
        """Return the unread messages for the reminder. Leave out the messages of senders who are
        banned by now, as the notifier does. If that leaves a conversation without messages, read
        its older unread messages, up to BANNED_READS_MAX times."""
        kept: list[Found] = []
        for _ in range(BANNED_READS_MAX):
            found, spans = await self._found(uid, spans, with_messages=True), []
            banned = await self._banned_senders(found)
            for span, missed in found:
                oldest = missed.messages[0][0].sequence
                if messages := [one for one in missed.messages if _client_of(one[0]) not in banned]:
                    kept.append(Found(span, replace(missed, messages=messages)))
                elif oldest > missed.first:
                    spans.append(replace(span, last=oldest - 1))
            if not spans:
                break
        return sorted(kept, key=lambda one: one.missed.first_ms)

    async def _banned_senders(self, found: list[Found]) -> set[str]:
        uids = sorted({_client_of(row) for one in found for row, _ in one.missed.messages} - {""})
        try:
            users = await self._reads.read_all([UserQuery(one, 0) for one in uids])
        except ApiProblem:
            raise Unanswered from None
        return {uid for uid, user in zip(uids, users, strict=True) if user.ban}

    async def _change(
        self,
        uid: str,
        plan: Plan,
        rule: Callable[[Plan], Plan],
        reminded: Sequence[tuple[int, str, Reminded]] = (),
    ) -> Plan:
        """Store the result of `rule` for the user's plan, unless another gateway has advanced its
        reminder meanwhile. `reminded` records the sent reminder for each conversation. Return the
        stored plan."""

        def guarded(stored: Plan) -> Plan | None:
            is_same = (stored.reminder_id, stored.leaving) == (plan.reminder_id, plan.leaving)
            return rule(stored) if is_same else None

        return await self._reads.change(uid, plan, guarded, reminded)


def _client_of(message: MessageRow) -> str:
    """Return the sender's uid, or "" for a backend or privileged message, which no ban hides."""
    send = decode_send(message.operation)
    return "" if send.backend or send.privileged else send.from_uid
