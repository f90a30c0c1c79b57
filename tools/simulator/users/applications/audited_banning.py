"""A moderator who bans users, while the gateway dies after any request of a call.

The calls pass the real recorder of a gateway. Check I-71 judges their audit entries.
"""

from __future__ import annotations

from collections.abc import Coroutine, Sequence
from functools import partial
from itertools import count
from typing import Final

from tools.simulator.checks.audit import AuditedBan
from tools.simulator.checks.history import History
from tools.simulator.cluster.nodes import GatewayNode
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.calls import Steps, cut_short, handling, partition_calls
from tools.simulator.users.channels import GROUP
from tools.simulator.world import MS, World
from zmqim.chat.codes import ListAction, ListName
from zmqim.chat.features.audit.model import AuditQuery
from zmqim.chat.operations import ChangeList
from zmqim.chat.queries import ListQuery
from zmqim.http_api.calls.route import BODY
from zmqim.http_api.channels.lists import LIST_CHANGES
from zmqim.http_api.channels.schemas import ListRequest
from zmqim.http_api.partitions.caller import Shared
from zmqim.http_api.serving.recorder import audited
from zmqim.topology.behaviours import Behaviours

_ROUTE: Final = next(one for one in LIST_CHANGES if one.path == "/channel/blacklist_add")


class Moderator(ApiUser):
    """The moderator. Each ban has its own group, so that the bans reach all partitions."""

    def __init__(self, world: World, history: History, gateways: Sequence[GatewayNode]) -> None:
        super().__init__(world, history, gateways)
        behaviours = Behaviours(calls_need_audit_entry=True)
        self._caller = partition_calls(
            world.fork(), gateways[0].cluster.ring.partitions, behaviours
        )
        self._answered: set[str] = set()

    def live(self) -> None:
        """Ban users, until `is_quiet` is set. Then read what each call has left."""
        self.calls.run(self._moderate())

    def _moderate(self) -> Steps:
        uids = []
        for number in count():
            if self.is_quiet:
                break
            yield self._random.randint(50, 600) * MS
            uids.append(f"audited{number}")
            yield from cut_short(handling(self._ban(uids[-1])), self._random.randint(1, 4))
        for uid in uids:
            yield from handling(self._check(uid))

    async def _ban(self, uid: str) -> None:
        data = ListRequest(channel_id=uid, channel_type=GROUP, uids=[uid])
        ban = ChangeList(GROUP, uid, int(ListName.DENY), int(ListAction.ADD), [uid])
        run = partial(self._caller.write, ban)
        await audited(self._caller, _ROUTE, {BODY: data}, run, _without_a_task)
        self._answered.add(uid)

    async def _check(self, uid: str) -> None:
        listed = await self._caller.read(ListQuery(GROUP, uid, ListName.DENY, "", 1))
        page = await self._caller.read(AuditQuery(uid))
        entries = tuple(action.is_certain for _, action in page.entries)
        ban = AuditedBan(uid, uid in self._answered, uid in listed.uids, entries)
        self._history.audited.append(ban)


async def _without_a_task(_: Shared, write: Coroutine[None, None, None]) -> None:
    await write
