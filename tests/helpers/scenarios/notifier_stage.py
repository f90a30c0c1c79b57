"""A calm simulated cluster with the real notifier, and services whose answers a test chooses."""

import asyncio
import json
from dataclasses import replace
from itertools import count
from random import Random

from helpers.scenarios.push_stage import GROUP, Stage

from tools.simulator.notifications.phones import committing
from tools.simulator.notifications.plugin import SimulatedPlugin
from tools.simulator.users.calls import Calls, handling, partition_calls
from tools.simulator.world import SECOND
from zmqim.chat.channels import canonical_channel_id, route_key_of_user
from zmqim.chat.features.devices.model import DeviceRow
from zmqim.chat.features.devices.rows import devices_of
from zmqim.chat.operations import SendMessage
from zmqim.gateway.notifications.records import RecordsCall
from zmqim.gateway.notifications.services.values import Answer, Outcome
from zmqim.http_api.conversations.marking import store_read
from zmqim.http_api.notifications.registration import register_device
from zmqim.topology.notification_settings import NotificationSettings
from zmqim.topology.ring.partitions import partition_of

RED_DOT = 2


class NotifierStage(Stage):
    """The clients are at gateway-1, and gateway-2 notifies."""

    def __init__(
        self, hide_blocked=False, threads=False, only_openable=False, separator="", **settings
    ):
        super().__init__(threads=threads)
        self.accepted = []
        self.answers = {}
        self.seconds = {}
        """`answers` and `seconds` say by service what it answers, and how slowly."""
        self._calls = Calls(self.world, self.gateways[:1])
        self._numbers, self._random = count(), Random(0)
        self.gateways[0].core.remember_receipts()
        topology = self.gateways[1].topology
        me = replace(topology.me, hide_blocked=hide_blocked)
        chat = replace(topology.chat, threads=threads, tenant_separator=separator)
        behaviours = replace(topology.behaviours, badges_lead_to_messages=only_openable)
        self.gateways[1].topology = replace(topology, me=me, chat=chat, behaviours=behaviours)
        chosen = NotificationSettings(gateways=(self.gateways[1].name,), **settings)
        self.plugin = SimulatedPlugin(self.gateways[1], chosen, self._serve)

    async def _serve(self, device, what):
        await asyncio.sleep(self.seconds.get(device.service, 0.01))
        answer = self.answers.get(device.service, Answer(Outcome.SENT, "200"))
        if answer.outcome is Outcome.SENT:
            self.accepted.append((device.token, what))
        return answer

    def _finish(self, steps):
        results = []

        def program():
            results.append((yield from steps))

        self._calls.run(program())
        assert self.world.run_until(self.world.now + 20 * SECOND, lambda: bool(results))
        return results[0]

    def commit(self, operation):
        return self._finish(committing(operation))

    def commit_everywhere(self, operation):
        calls = partition_calls(self._random, self.plan.partitions)
        for partition in range(self.plan.partitions):
            self._finish(handling(calls.write(operation.at(partition))))

    def register(self, uid, token="phone", service="apns", **fields):
        calls, device = (
            partition_calls(self._random, self.plan.partitions),
            DeviceRow(service, token, **fields),
        )
        self._finish(handling(register_device(calls, uid, device, 0)))

    def read(self, uid, upto):
        calls = partition_calls(self._random, self.plan.partitions)
        self._finish(handling(store_read(calls, uid, (GROUP, self.group), upto)))

    def conversation(self, uid):
        state = self.state(partition_of(route_key_of_user(uid), self.plan.partitions))
        return state.conversations.get(uid, GROUP, self.group)

    def say(self, text, to="", kind=GROUP, sender="ann", flags=RED_DOT, **more):
        name = canonical_channel_id(kind, to or self.group, sender)
        payload = json.dumps({"type": 1, "content": text, **more}).encode()
        number = str(next(self._numbers))
        return self.commit(SendMessage(kind, name, sender, number, payload, 0, flags, backend=True))

    def lose_logs(self):
        """Cut the logs as a storage does whose bound is reached."""
        self.wait(3)
        for storage in self.storages:
            for replica in storage.core.partitions.values():
                replica._cut(storage.disk.journal, replica.durable, 0, past_consumers=True)

    def got(self, seconds=2):
        """Return (token, text, badge) of the new calls after this time. A badge has no text."""
        self.wait(seconds)
        self.last, self.accepted = self.accepted, []
        return sorted((token, getattr(one, "body", ""), one.badge) for token, one in self.last)

    def why(self, uid, sent):
        call = RecordsCall([uid], (GROUP, self.group), sent.sequence)
        return [one.state for one in self.plugin.notifier.records(call)]

    def state(self, partition):
        return self._leader_of(partition).core.partitions[partition].state

    def devices(self, uid):
        return devices_of(
            self.state(partition_of(route_key_of_user(uid), self.plan.partitions)), uid
        )
