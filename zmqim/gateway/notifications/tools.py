"""The objects that all parts of a notifier use. The simulator gives its own."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Final

from msgspec.structs import replace

from zmqim.chat.features.devices.model import DeviceRow, DropDevice
from zmqim.chat.features.news.model import Run
from zmqim.chat.tenants import tenants_of
from zmqim.gateway.notifications.port import NotifierPort
from zmqim.gateway.notifications.reads import Reads
from zmqim.gateway.notifications.records import NotificationState, Record, Records
from zmqim.gateway.notifications.senders import Senders
from zmqim.gateway.notifications.services.values import (
    Answer,
    BadgeUpdate,
    Device,
    Notification,
    Outcome,
)
from zmqim.gateway.notifications.work_items import Name, Target, device_of

Send = Callable[[Device, Notification | BadgeUpdate], Awaitable[Answer]]

_RESULTS: Final = {
    Outcome.SENT: (NotificationState.SENT, "notifications_sent"),
    Outcome.RETRY: (NotificationState.RETRYING, "notifications_failed"),
    Outcome.REFUSED: (NotificationState.REFUSED, "notifications_refused"),
    Outcome.DEAD: (NotificationState.DEAD, "notifications_dead_tokens"),
}


class Tools:
    """The gateway, the services and the clock."""

    def __init__(self, port: NotifierPort, send: Send, wall_ms: Callable[[], int]) -> None:
        settings = port.context.topology.notifications
        assert settings is not None
        self.port = port
        self.settings = settings
        self.tenants = tenants_of(port.context.topology.chat)
        self.wall_ms = wall_ms
        self.reads = Reads(port)
        self.senders = Senders(port, self.reads)
        self.records = Records()
        self._send = send
        for _, counter in _RESULTS.values():
            port.count(counter, 0)

    def record(
        self, target: Target, state: NotificationState, about: tuple[Name, Run] | None
    ) -> Record:
        """Return the record of a decision for a device. `about` is the channel and the range of
        messages, or None for a badge or a test."""
        place = () if about is None else (about[0], about[1].first, about[1].last)
        return Record(target.uid, target.key, state, self.wall_ms(), *place)

    def skip(self, target: Target, state: NotificationState, name: Name, run: Run) -> None:
        """Remember why a device gets no notification."""
        self.port.count("notifications_skipped")
        self.records.add(self.record(target, state, (name, run)))

    async def send(
        self,
        target: Target,
        row: DeviceRow,
        what: Notification | BadgeUpdate,
        about: tuple[Name, Run] | None = None,
    ) -> tuple[Answer, Record]:
        """Call the device's service once, and remove the device if its token is dead. Count and
        record the result. A device stays if it was registered again (`last_ms`) after the time at
        which its token died; `dead_since_ms` is 0 if the service names no time."""
        answer = await self._send(device_of(row), what)
        state, counter = _RESULTS[answer.outcome]
        record = replace(self.record(target, state, about), said=answer.said, badge=what.badge)
        if isinstance(what, Notification):
            record = replace(record, title=what.title, sequence=what.message_seq)
        elif answer.outcome is Outcome.SENT:
            counter = "notifications_badges"
        self.port.count(counter)
        self.records.add(record)
        if answer.outcome is Outcome.DEAD and not 0 < answer.dead_since_ms < row.last_ms:
            await self.drop(target, row)
        return answer, record

    async def drop(self, target: Target, row: DeviceRow) -> None:
        """Delete this registration of a device. After a failure, the next notification tries
        again."""
        await self.reads.try_write(DropDevice(target.uid, target.key, row.serial))
