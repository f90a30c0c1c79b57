"""A user whose two devices begin resumable uploads, and finish none. Check I-37 judges them.

The gateway dies after any request. The parts count as files, so the clean-up of `Uploaders` must
remove them, and check I-35 judges that.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from contextlib import suppress
from typing import Final

from tools.simulator.checks.files import FileRecord
from tools.simulator.checks.history import History
from tools.simulator.checks.unfinished_uploads import QUOTA_UPLOADS, UnfinishedUpload
from tools.simulator.cluster.nodes import GatewayNode
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.applications.uid_reuser import erase
from tools.simulator.users.applications.uploading import UNSENT_US
from tools.simulator.users.calls import Steps, cut_short, handling, partition_calls
from tools.simulator.users.channels import GROUP
from tools.simulator.world import MS, World
from zmqim.chat.features.files.model import (
    AddPart,
    Attachment,
    CancelUpload,
    OpenUpload,
    ReservePart,
    ResumableQuery,
)
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.partitions.files import FileRows
from zmqim.limits import MB

_UID: Final = "breaker"
_SLACK_US: Final = 20 * MS
_ENDINGS: Final = ("deadline", "deadline", "deadline", "cancellation", "erasure")


class Breaker(ApiUser):
    """The user. The uploads go to several groups, so that several partitions count the quota."""

    def __init__(self, world: World, history: History, gateways: Sequence[GatewayNode]) -> None:
        super().__init__(world, history, gateways)
        self._partitions = partition_calls(self._random, gateways[0].cluster.ring.partitions)
        self._rows = FileRows(self._partitions, UNSENT_US // MS, self._random.randbytes)

    def live(self) -> None:
        """Let the devices upload, until `is_quiet` is set. Only one of them erases the user."""
        self.calls.run(self._use(_ENDINGS))
        self.calls.run(self._use(_ENDINGS[:-1]))

    def _use(self, endings: Sequence[str]) -> Steps:
        random = self._random
        while not self.is_quiet:
            yield random.randint(20, 400) * MS
            to = Attachment(GROUP, f"broken{random.randrange(4)}", _UID, random.randbytes(4).hex())
            with suppress(ApiProblem):  # The quota is used up, or the upload has ended.
                yield from self._begin(to, random.choice(endings))
            yield from handling(self._check(2 * QUOTA_UPLOADS))
        yield UNSENT_US + 2 * _SLACK_US
        yield from handling(self._check(2 * QUOTA_UPLOADS))

    def _begin(self, to: Attachment, ending: str) -> Steps:
        world, uploads = self._world, self._history.unfinished
        reserve = self._rows.reserve(to, MB, quota=QUOTA_UPLOADS * MB, as_client=False)
        file_id = (yield from handling(reserve)).file_id
        uploads[file_id] = UnfinishedUpload(world.now, world.now + UNSENT_US + _SLACK_US)
        yield from handling(self._partitions.write(OpenUpload(file_id, "a", "", "")))
        for _ in range(2):  # Another gateway goes on.
            yield from cut_short(handling(self._append(to, file_id)), self._random.randint(1, 5))
        ended = list(uploads.values()) if ending == "erasure" else [uploads[file_id]]
        if ending == "erasure":
            yield from handling(erase(self._partitions, _UID, leaves=True))
        elif ending == "cancellation":
            yield from handling(self._partitions.write(CancelUpload(file_id)))
        for one in ended if ending != "deadline" else ():
            if world.now < one.has_ended:
                one.has_ended, one.cause = world.now, ending

    async def _append(self, to: Attachment, file_id: str) -> None:
        rows = (await self._partitions.read(ResumableQuery(file_id))).rows
        offset = rows[1].offset if rows else 0
        for size in range(offset, offset + 2):
            part_id, record = self._rows.new_id(to), FileRecord(may_end=0)
            self._history.files[part_id] = record
            await self._partitions.write(ReservePart(file_id, part_id, size))
            record.is_in_store = record.removed == math.inf
            await self._partitions.write(AddPart(file_id, part_id, 1, 0))

    async def _check(self, count: int) -> None:
        for file_id, one in list(self._history.unfinished.items())[-count:]:
            start = self._world.now
            if (await self._partitions.read(ResumableQuery(file_id))).rows:
                one.last_seen = max(one.last_seen, start)
