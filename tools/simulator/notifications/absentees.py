"""Users who seldom look at their messages, and the application that gets their reminders.

The application is slow, fails, loses its answers and stays away. The reminders of a gateway lose
their memory at bad moments, in addition to the faults of the plan.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import Final

import msgspec

from tools.simulator.checks.history import Absentee, History, Mail
from tools.simulator.cluster.nodes import GatewayNode
from tools.simulator.notifications.phones import committing
from tools.simulator.notifications.plugin import SimulatedReminders
from tools.simulator.plan import Plan
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.calls import Steps, handling, partition_calls
from tools.simulator.world import MS, SECOND, World
from zmqim.chat.channels import canonical_channel_id
from zmqim.chat.codes import ChannelType, MessageFlag
from zmqim.chat.features.changes.model import RecallMessage
from zmqim.chat.features.followers.model import Follow
from zmqim.chat.features.overview.model import ChangeSettings
from zmqim.chat.features.reminders.model import REMINDERS
from zmqim.chat.operations import AddMembers, MoveCursor, SendMessage, UpsertChannel
from zmqim.chat.results import Sent
from zmqim.gateway.application.http_post import NO_CONNECTION, TOO_LATE, PostResult, PostVerdict
from zmqim.gateway.jobs.reminders.event import UserUnread
from zmqim.topology.reminder_settings import ReminderSettings

SETTINGS: Final = ReminderSettings(after_seconds=3, members_max=3)
_BUYER: Final = "absent-buyer"
_PERSON: Final = int(ChannelType.PERSON)
_GROUP: Final = int(ChannelType.GROUP)
_RED_DOT: Final = int(MessageFlag.RED_DOT)
_decode: Final = msgspec.json.Decoder(UserUnread).decode


class Absentees(ApiUser):
    """The users, the application, and the reminders of each gateway."""

    def __init__(
        self, world: World, history: History, gateways: Sequence[GatewayNode], plan: Plan
    ) -> None:
        super().__init__(world, history, gateways)
        self._count = plan.absentees
        self._partitions = gateways[0].topology.partitions
        self._away_until = 0
        names = [one.name for one in gateways]
        self._plugins = [SimulatedReminders(one, SETTINGS, names, self._serve) for one in gateways]

    def live(self) -> None:
        self.calls.run(self._begin())

    def end(self) -> None:
        for plugin in self._plugins:
            plugin.end()

    def _crash(self) -> None:
        for plugin in self._plugins:
            plugin.crash()

    async def _serve(self, event: str, body: bytes) -> PostVerdict:
        dice, now = 1.0 if self.is_quiet else self._random.random(), self._world.now
        if dice < 0.05:
            self._away_until = now + self._random.randint(1, 6) * SECOND
        if now < self._away_until:
            return NO_CONNECTION
        reminder, is_kept = _decode(body), dice >= 0.35
        named = [
            (one.channel_id, one.upto_seq, [message.message_seq for message in one.messages])
            for one in reminder.conversations
        ]
        if absentee := self._history.absentees.get(reminder.uid):
            absentee.mails.append(Mail(now, reminder.reminder_id, named, is_kept))
        if 0.3 <= dice < 0.45:
            self._world.after(5 * MS, self._crash)
        await asyncio.sleep(self._random.choice((0.01, 0.01, 0.5)))
        if not is_kept:
            return PostVerdict(PostResult.LATER, "HTTP status 500")
        return TOO_LATE if dice < 0.55 else PostVerdict(PostResult.YES)

    def _begin(self) -> Steps:
        # The promise begins with the registration, which a fault can delay.
        for partition in range(self._partitions):
            caller = partition_calls(self._random, self._partitions)
            yield from handling(caller.write(Follow(REMINDERS).at(partition)))
        for number in range(self._count):
            self.calls.run(self._live(f"absent-{number}"))

    def _live(self, uid: str) -> Steps:
        random, absentee = self._random, Absentee(SETTINGS.after_seconds * SECOND)
        self._history.absentees[uid] = absentee
        small, muted, large = f"{uid}-small", f"{uid}-muted", f"{uid}-large"
        for name in (small, muted, large):
            others = ["absent-a", "absent-b"] if name == large else []
            yield from committing(UpsertChannel(_GROUP, name))
            yield from committing(AddMembers(_GROUP, name, [uid, _BUYER, *others]))
        yield from committing(ChangeSettings(uid, _GROUP, muted, "none"))
        for number in range(random.choice((1, 3, 6, 12))):
            if self.is_quiet:
                return
            shown = random.choice((_BUYER, _BUYER, small, muted, large))
            kind = _PERSON if shown == _BUYER else _GROUP
            name, mentions = canonical_channel_id(kind, shown, uid), random.randrange(2)
            payload = b'{"mention":{"uids":["%s"]}}' % uid.encode() if mentions else b"{}"
            send = SendMessage(kind, name, _BUYER, str(number), payload, 0, _RED_DOT)
            begun = self._world.now
            sent = yield from committing(send)
            assert isinstance(sent, Sent), sent
            if shown != muted and (mentions or shown != large):
                absentee.sent[shown, sent.sequence] = begun
            if random.randrange(25) == 0:
                self._world.after(random.randint(0, 1_500) * MS, self._crash)
            yield random.choice((0, 300, 2_000, 3_500, 6_000)) * MS
            dice = random.random()
            if dice < 0.3:
                yield from committing(MoveCursor(uid, kind, name, sent.sequence))
                absentee.reads.append((shown, sent.sequence, self._world.now))
            elif dice < 0.45:
                yield from committing(
                    RecallMessage(kind, name, uid=_BUYER, message_id=sent.message_id)
                )
                absentee.recalls[shown, sent.sequence] = self._world.now
