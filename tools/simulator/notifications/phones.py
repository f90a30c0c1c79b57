"""Users whose phones are closed. They get messages, and read and reply on another device.

A bot streams some of the messages. The user may read such a message while the bot still thinks,
and the notifier may crash meanwhile.

Each user keeps an own count of the unread messages, which the check compares with the phone. The
services are slow, fail, lose answers, fail for single payloads, and stay away for seconds.
"""

from __future__ import annotations

import asyncio
from collections.abc import Generator, Sequence
from typing import Final

from msgspec.structs import replace

from tools.simulator.checks.history import History, Phone
from tools.simulator.cluster.nodes import GatewayNode
from tools.simulator.notifications.plugin import SimulatedPlugin
from tools.simulator.plan import Plan
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.calls import Call, Steps, handling, partition_calls, writing
from tools.simulator.world import MS, SECOND, World
from zmqim.chat.channels import canonical_channel_id
from zmqim.chat.codes import ChannelType, EventType, MessageFlag
from zmqim.chat.encoding import Operation
from zmqim.chat.features.changes.model import RecallMessage
from zmqim.chat.features.devices.model import DeviceRow
from zmqim.chat.features.messages.model import STREAM_SETTING
from zmqim.chat.features.overview.model import ChangeSettings
from zmqim.chat.features.streams.model import MAIN_KEY, AppendEvent, StopStream
from zmqim.chat.operations import AddMembers, SendMessage, UpsertChannel
from zmqim.chat.results import Result, Sent
from zmqim.chat.schema.catalog import route_key_of
from zmqim.gateway.notifications.services.values import (
    Answer,
    BadgeUpdate,
    Device,
    Notification,
    Outcome,
)
from zmqim.gateway.notifications.shift import MARK_SECONDS, Shift
from zmqim.http_api.conversations.marking import store_read
from zmqim.http_api.notifications.registration import register_device
from zmqim.limits import WEBHOOK_BOOK_MS
from zmqim.topology.notification_settings import NotificationSettings

SERVICES: Final = ("apns", "fcm")
FRIEND: Final = "phone-friend"
_PERSON: Final = int(ChannelType.PERSON)
_GROUP: Final = int(ChannelType.GROUP)
_ANSWER: Final = "the answer"
_ENDS: Final = (EventType.CLOSE, EventType.ERROR, EventType.FINISH, None)
"""None stands for a stop."""


def committing(operation: Operation) -> Generator[Call | int, Result | None, Result]:
    """Send an operation to its partition."""
    key = route_key_of(operation)
    assert key is not None
    return (yield from writing(key, lambda: operation))


class Phones(ApiUser):
    """The users, their services, and the notifier of each gateway."""

    def __init__(
        self, world: World, history: History, gateways: Sequence[GatewayNode], plan: Plan
    ) -> None:
        super().__init__(world, history, gateways)
        self._count = plan.phones
        self._partitions = gateways[0].topology.partitions
        self._away_until = dict.fromkeys(SERVICES, 0)
        settings = NotificationSettings(replace_recalled=True)
        self._plugins = [SimulatedPlugin(one, settings, self._serve) for one in gateways]
        self._shifts: list[Shift | None] = []
        self._stored: dict[str, tuple[str, int]] = {}
        """The notification that APNs would keep for each phone."""
        self._unreachable = ""
        """The phone for which its service fails until the notifier has crashed."""
        self._watch_notifiers()

    def live(self) -> None:
        for number in range(self._count):
            self.calls.run(self._live(f"phone-{number}", SERVICES[number % len(SERVICES)]))

    def end(self) -> None:
        for plugin in self._plugins:
            plugin.end()
        self._plugins = []

    def _watch_notifiers(self) -> None:
        """A new notifier does not know the screens, so the check forgets them too."""
        if not self._plugins:
            return
        shifts = [one.notifier.shift for one in self._plugins]
        if shifts != self._shifts or sum(one is not None for one in shifts) > 1:
            self._shifts, self._stored = shifts, {}
            for phone in self._history.phones.values():
                phone.screen, phone.displaced = {}, None
        self._world.after(100 * MS, self._watch_notifiers)

    def _receive(self, token: str, what: Notification | BadgeUpdate) -> None:
        phone = self._history.phones[token]
        phone.badge = what.badge
        if isinstance(what, Notification):
            phone.screen[what.channel_id] = what.message_seq, not what.is_recalled
        else:  # Only a badge update wakes the app.
            for channel, _, sequence in what.done:
                if phone.screen.get(channel, (0,))[0] <= sequence:
                    phone.screen.pop(channel, None)
        if isinstance(what, Notification) and not what.is_recalled:
            phone.shown.append((what.uid, what.channel_id, what.message_seq))
            if what.body == _ANSWER:
                phone.answered.add((what.channel_id, what.message_seq))
            self._stored[token], phone.displaced = (what.channel_id, what.message_seq), None
        elif what.may_be_stored:
            phone.displaced = self._stored.get(token)

    async def _serve(self, device: Device, what: Notification | BadgeUpdate) -> Answer:
        dice, now = 1.0 if self.is_quiet else self._random.random(), self._world.now
        if dice < 0.03 and now >= self._away_until[device.service]:
            self._away_until[device.service] = now + self._random.randint(1, 12) * SECOND
            # A crash is worst while notifications wait.
            delay = self._random.randint(2 * SECOND, 8 * SECOND)
            for plugin in self._plugins:
                self._world.after(delay, plugin.crash)
        is_away = now < self._away_until[device.service] or device.token == self._unreachable
        fails_alone = not is_away and 0.1 <= dice < 0.15
        if not (is_away or fails_alone):
            self._receive(device.token, what)
        await asyncio.sleep(self._random.choice((0.01, 0.01, 0.1, 1.5)))
        if fails_alone:
            return Answer(Outcome.RETRY, "500", retry_after_ms=4_000, concerns_payload=True)
        if is_away or dice < 0.1:
            return Answer(Outcome.RETRY, "", is_in_doubt=not is_away)
        return Answer(Outcome.SENT, "")

    def _live(self, uid: str, service: str) -> Steps:
        random, phone = self._random, Phone()
        self._history.phones[uid] = phone
        seller, group, muted = f"{uid}-seller", f"{uid}-group", f"{uid}-muted"
        for name in (group, muted):
            yield from committing(UpsertChannel(_GROUP, name))
            yield from committing(AddMembers(_GROUP, name, [uid, seller, FRIEND]))
        yield from committing(ChangeSettings(uid, _GROUP, muted, "none"))
        for owner in (seller, uid):
            calls, device = partition_calls(random, self._partitions), DeviceRow(service, uid)
            yield from handling(register_device(calls, owner, device, 0))
        if uid == "phone-0":
            yield from self._wait_through_crash(uid)
            yield from self._recall_shown(uid)
        # A user's last message is the one that a lost notification cannot hide behind.
        for number in range(random.choice((2, 4, 8, 25))):
            if self.is_quiet:
                return
            kind, shown = random.choice(((_PERSON, FRIEND), (_GROUP, group), (_GROUP, muted)))
            name = canonical_channel_id(kind, shown, uid)
            sender = uid if random.randrange(6) == 0 else FRIEND
            send = SendMessage(kind, name, sender, str(number), b"{}", 0, int(MessageFlag.RED_DOT))
            is_stream = sender == FRIEND and shown != muted and random.randrange(3) == 0
            if is_stream:
                send = replace(send, payload=b"", setting=STREAM_SETTING)
            phone.answers.pop(shown, None)  # The newer message may take the notification.
            sent = yield from committing(send)
            assert isinstance(sent, Sent), sent
            unread = phone.unread.setdefault(shown, [])
            if sender == uid:
                phone.read(shown)
            elif shown != muted:
                unread.append(sent.sequence)
                phone.allowed.add((uid, shown, sent.sequence))
            if is_stream:
                yield from self._stream(uid, shown, send, sent)
            yield random.choice((0, 300, 1_500, 3_000)) * MS
            dice = random.random()
            if dice < 0.25:
                yield from self._read(uid, (kind, name), sent.sequence)
                phone.read(shown)
            elif dice < 0.4 and unread:
                yield from committing(
                    RecallMessage(kind, name, uid=sender, message_id=sent.message_id)
                )
                phone.recalled.add((shown, unread.pop()))
                phone.answers.pop(shown, None)
            elif dice < 0.7:
                kind, other = (_GROUP, group) if shown == FRIEND else (_PERSON, FRIEND)
                if earlier := phone.unread.get(other):
                    name = canonical_channel_id(kind, other, uid)
                    yield from self._read(uid, (kind, name), earlier[-1])
                    phone.read(other)

    def _read(self, uid: str, channel: tuple[int, str], upto: int) -> Steps:
        calls = partition_calls(self._random, self._partitions)
        yield from handling(store_read(calls, uid, channel, upto))

    def _crash(self) -> None:
        for plugin in self._plugins:
            plugin.crash()

    def _wait_through_crash(self, uid: str) -> Steps:
        """Let an answer and a notification wait while the notifier crashes. That happens after it
        could store its position, and before the device's row notes the debt."""
        bot = f"{uid}-bot"
        answer, sent = yield from self._send_only(uid, bot, b"", STREAM_SETTING)
        yield 2 * WEBHOOK_BOOK_MS * MS
        self._unreachable = uid
        yield from self._send_only(uid, f"{uid}-seller", b"{}", 0)
        yield self._random.randint(3 * WEBHOOK_BOOK_MS, int(MARK_SECONDS * 1_000)) * MS
        self._crash()
        self._unreachable = ""
        yield from self._answer(uid, bot, answer, sent)

    def _recall_shown(self, uid: str) -> Steps:
        """Recall a message that the phone shows, while an earlier one stays unread."""
        phone, sender = self._history.phones[uid], f"{uid}-buyer"
        first, _ = yield from self._send_only(uid, sender, b"{}", 0)
        sent = yield from committing(replace(first, client_msg_no="2"))
        assert isinstance(sent, Sent), sent
        phone.allowed.add((uid, sender, sent.sequence))
        yield 3 * SECOND
        yield from committing(RecallMessage(_PERSON, first.channel_id, sent.message_id, sender))
        phone.recalled.add((sender, sent.sequence))

    def _send_only(
        self, uid: str, sender: str, payload: bytes, setting: int
    ) -> Generator[Call | int, Result | None, tuple[SendMessage, Sent]]:
        """Send the only message of a conversation, so that no later one hides its loss."""
        phone, name = self._history.phones[uid], canonical_channel_id(_PERSON, sender, uid)
        send = SendMessage(_PERSON, name, sender, "1", payload, setting, int(MessageFlag.RED_DOT))
        sent = yield from committing(send)
        assert isinstance(sent, Sent), sent
        phone.unread[sender] = [sent.sequence]
        phone.allowed.add((uid, sender, sent.sequence))
        return send, sent

    def _stream(self, uid: str, shown: str, send: SendMessage, sent: Sent) -> Steps:
        """Let the bot think, and then answer. The user may read the empty message meanwhile."""
        random, phone = self._random, self._history.phones[uid]
        channel = send.channel_type, send.channel_id
        if random.randrange(2):
            yield from self._read(uid, channel, sent.sequence)
            phone.read(shown)
            phone.read_early.add((shown, sent.sequence))
        yield random.choice((300, 3_000)) * MS
        if random.randrange(8) == 0 and not self.is_quiet:
            self._crash()
        yield from self._answer(uid, shown, send, sent)

    def _answer(self, uid: str, shown: str, send: SendMessage, sent: Sent) -> Steps:
        """Write the answer, and end it in one of the ways in which a stream can end."""
        random, bot, channel = self._random, send.from_uid, (send.channel_type, send.channel_id)
        lane = random.choice((MAIN_KEY, MAIN_KEY, "answer"))
        words = b'{"delta":"%s"}' % _ANSWER.encode()
        delta = AppendEvent(*channel, bot, "", sent.message_id, "1", EventType.DELTA, lane)
        yield from committing(replace(delta, payload=words))
        if end := random.choice(_ENDS):
            yield from committing(replace(delta, event_id="2", event_type=end))
        else:
            yield from committing(StopStream(*channel, bot, sent.message_id))
        self._history.phones[uid].answers[shown] = sent.sequence
