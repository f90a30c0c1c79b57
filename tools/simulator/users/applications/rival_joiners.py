"""Two people who want the only seat of a link at once, through different gateways."""

from __future__ import annotations

from itertools import count
from typing import Final

from tools.simulator.checks.changing_calls import Action, Request
from tools.simulator.users.applications.rival_admins import BYSTANDER, RivalAdmins
from tools.simulator.users.calls import Steps
from tools.simulator.world import MS
from zmqim.chat.encoding import Result, Value
from zmqim.chat.features.joining.model import CreateLink, Links, Preview, UseLink
from zmqim.chat.roles import GROUP_TYPE

ROUND_US: Final = 400 * MS
ROUNDS_MAX: Final = 40
"""Maximum number of links in a group, which stays below the bound of the rules."""


class RivalJoiners(RivalAdmins):
    """In each round a backend makes a link with one seat. Then two new people each try it twice."""

    def live(self) -> None:
        self.calls.run(self._make_links())
        for person in "ab":
            self.calls.run(self._join(person))

    def _make_links(self) -> Steps:
        for _ in range(ROUNDS_MAX):
            link = self._link(ahead=1)
            yield from self._call(Request(Action.MANAGE, f"host create {BYSTANDER}"))
            yield from self._call(Request(Action.MANAGE, f"backend link {link}"))
            yield ROUND_US - self._world.now % ROUND_US
            if self.is_quiet:
                return

    def _join(self, person: str) -> Steps:
        for number in count():
            yield ROUND_US - self._world.now % ROUND_US
            if self.is_quiet:
                return
            uid, link = f"{person}{number}", self._link(ahead=0)
            for _ in range(2):
                yield from self._call(Request(Action.MANAGE, f"{uid} join {link}"))
            yield from self._call(Request(Action.READ_ROLES, uid))

    def _link(self, ahead: int) -> str:
        return str(self._world.now // ROUND_US + ahead)

    def _asked(self, request: Request) -> Value:
        match request.name.split():
            case [_, "link", link]:
                terms = link, link.encode(), 1, 0, False
                return CreateLink(GROUP_TYPE, self._name, "", *terms, self._random.randbytes(16))
            case [uid, "join", link]:
                request_id = self._random.randbytes(16)
                return UseLink(GROUP_TYPE, self._name, uid, link.encode(), request_id)
            case _:
                return super()._asked(request)

    def _answer_in(self, result: Result) -> object:
        return isinstance(result, Links | Preview) or super()._answer_in(result)
