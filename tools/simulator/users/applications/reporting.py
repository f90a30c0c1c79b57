"""Users who report a message while its sender recalls it or is erased, and moderators who disagree.

They run the real handlers, and pause between any two requests. Check I-70 judges the reports.
"""

from __future__ import annotations

from base64 import b64decode
from collections.abc import Sequence
from contextlib import closing, suppress
from typing import Final, Literal

from tools.simulator.checks.history import History
from tools.simulator.checks.reports import Incident, Listed
from tools.simulator.cluster.nodes import GatewayNode
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.applications.uid_reuser import erase
from tools.simulator.users.calls import Steps, handling, partition_calls
from tools.simulator.users.channels import GROUP
from tools.simulator.world import MS, World
from zmqim.chat.features.changes.model import RecallMessage
from zmqim.chat.operations import AddMembers, SendMessage
from zmqim.chat.results import Sent
from zmqim.gateway.partitions.refusals import Decided
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.messages.send import commit
from zmqim.http_api.moderation.reports import file_report, list_reports, resolve_report
from zmqim.http_api.moderation.schemas import (
    CreateReportRequest,
    ListReportsRequest,
    ResolveReportRequest,
)

_PAUSES_MS: Final = (0, 0, 20, 400)
_OUTCOMES: Final[tuple[Literal["action_taken", "dismissed"], ...]] = ("action_taken", "dismissed")


class Reporters(ApiUser):
    """All incidents. Each has its own troll, and a group with the troll's name."""

    def __init__(
        self, world: World, history: History, gateways: Sequence[GatewayNode], partitions: int
    ) -> None:
        super().__init__(world, history, gateways)
        self._keep_us = history.keep_us
        self._incidents = history.incidents
        self._caller = partition_calls(self._random, partitions)

    def live(self) -> None:
        """Begin incidents until `is_quiet` is set."""
        self.calls.run(self._live())

    def end(self) -> Steps:
        """Read the reports of each incident."""
        for troll, incident in self._incidents.items():
            request = ListReportsRequest(channel_id=troll)
            page = yield from handling(list_reports.fn(request, self._caller))
            incident.may_be_too_old = 0 < self._keep_us <= self._world.now - incident.began
            for one in page.reports:
                payload = one.message and b64decode(one.message.payload)
                incident.listed.append(Listed(one.report_id, one.reporter, payload, one.outcome))

    def _live(self) -> Steps:
        while not self.is_quiet:
            troll = f"troll-{len(self._incidents)}"
            self._incidents[troll] = Incident(f"insult of {troll}".encode(), began=self._world.now)
            yield from handling(self._begin(troll))
            yield self._random.randint(100, 600) * MS

    async def _begin(self, troll: str) -> None:
        readers = [f"{troll}-reader-{number}" for number in range(2)]
        payload = self._incidents[troll].payload
        await self._caller.write(AddMembers(GROUP, troll, [troll, *readers]))
        message = SendMessage(GROUP, troll, troll, "1", payload, backend=True, owner=0)
        sent = await commit(self._caller, message)
        assert isinstance(sent, Sent), sent
        for reader in readers * 2:  # Each reader reports on two devices at once.
            self.calls.run(self._with_pauses(handling(self._report(troll, reader, sent))))
        self.calls.run(self._vanish(troll, sent))

    async def _report(self, troll: str, reader: str, sent: Sent) -> None:
        incident, outcome = self._incidents[troll], self._random.choice(_OUTCOMES)
        request = CreateReportRequest(
            reason="spam", login_uid=reader, channel_id=troll, message_id=sent.message_id
        )
        with suppress(ApiProblem):  # The message is gone, or the report has another outcome.
            report_id = str((await file_report(self._caller, request))[0])
            incident.acknowledged.append((reader, report_id))
            decision = ResolveReportRequest(report_id=report_id, outcome=outcome)
            await resolve_report.fn(decision, self._caller)
            incident.outcomes.append((report_id, outcome))

    def _vanish(self, troll: str, sent: Sent) -> Steps:
        yield self._random.randint(0, 800) * MS
        if self._random.random() < 0.5:
            self._incidents[troll].is_erased = True
            yield from handling(erase(self._caller, troll, leaves=True))
        else:
            recall = RecallMessage(GROUP, troll, sent.message_id, troll)
            with suppress(Decided):
                yield from handling(self._caller.write(recall))

    def _with_pauses(self, steps: Steps) -> Steps:
        result = None
        with closing(steps), suppress(StopIteration):
            while True:
                call = steps.send(result)
                yield self._random.choice(_PAUSES_MS) * MS
                result = yield call
