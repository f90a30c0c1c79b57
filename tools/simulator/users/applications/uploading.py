"""Users who upload files and end their messages, while gateways clean up. Check I-35 judges them.

Uploads and clean-ups run the real code of a gateway. They die between any two steps, uploads write
late, and the store fails. The store is the flag `is_in_store` of each record.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from typing import Final

from tools.simulator.checks.files import FileRecord
from tools.simulator.checks.history import History
from tools.simulator.cluster.nodes import GatewayNode
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.applications.uid_reuser import erase
from tools.simulator.users.calls import Steps, cut_short, handling, partition_calls
from tools.simulator.users.channels import GROUP
from tools.simulator.world import MS, SECOND, World
from zmqim.chat.features.changes.model import RecallMessage
from zmqim.chat.features.files.model import (
    Attachment,
    CleanUp,
    CleanUpQuery,
    FileInfo,
    Removal,
    SweepFiles,
)
from zmqim.chat.operations import DeleteMessages, SendMessage
from zmqim.chat.results import Sent
from zmqim.gateway.jobs.clean_up.steps import clean_partition
from zmqim.gateway.partitions.refusals import Decided
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.messages.send import commit
from zmqim.http_api.partitions.files import FileRows

UNSENT_US: Final = 4 * SECOND
"""Time after which a file without a message ends."""
EXPIRE_SECONDS: Final = 2
CLEANERS: Final = 2
_SLACK_US: Final = 20 * MS
"""Error of a deadline, because the clocks count whole milliseconds."""
_ENDINGS: Final = ("stay", "stay", "unsent", "expire", "recall", "delete", "clear", "erase")


class Uploaders(ApiUser):
    """All users with files. Each has a group, so that only the user's own calls end a file."""

    def __init__(
        self,
        world: World,
        history: History,
        gateways: Sequence[GatewayNode],
        partitions: int,
        count: int,
    ) -> None:
        super().__init__(world, history, gateways)
        self._count = count
        self._partitions = partition_calls(self._random, partitions)
        self._rows = FileRows(self._partitions, UNSENT_US // MS, self._random.randbytes)

    def live(self) -> None:
        """Let the users upload, until `is_quiet` is set."""
        for number in range(self._count):
            self.calls.run(self._use(f"uploader-{number}"))
        for _ in range(CLEANERS):
            self.calls.run(self._clean_and_die())

    def end(self) -> Steps:
        """Wait for all deadlines, look at each file, and clean up."""
        yield UNSENT_US + SECOND
        for file_id in self._history.files:
            yield from handling(self._observe(file_id))
        for number in self._partitions.partitions:
            while (yield from handling(clean_partition(partial(self._ask, number), self._remove))):
                continue

    def _use(self, uid: str) -> Steps:
        earlier: list[FileRecord] = []
        while not self.is_quiet:
            yield self._random.randint(20, 400) * MS
            to, record = Attachment(GROUP, uid, uid, str(len(earlier))), FileRecord()
            earlier.append(record)
            ending = self._random.choice(_ENDINGS)
            yield from self._send_file(to, record, ending, earlier)
            file_ids = list(self._history.files)
            for file_id in file_ids[-2:] + self._random.sample(file_ids, min(2, len(file_ids))):
                yield from handling(self._observe(file_id))

    def _send_file(
        self, to: Attachment, record: FileRecord, ending: str, earlier: list[FileRecord]
    ) -> Steps:
        began, sent = self._world.now, None
        expire = EXPIRE_SECONDS if ending == "expire" else 0
        message = SendMessage(
            GROUP, to.uid, to.uid, to.client_msg_no, b"file", expire=expire, backend=True, owner=0
        )
        if ending != "unsent" and self._random.random() < 0.3:
            sent = yield from handling(commit(self._partitions, message))
        yield from self._upload(to, record)
        if ending != "unsent" and sent is None:
            sent = yield from handling(commit(self._partitions, message))
        now = self._world.now
        is_late = sent is None or now >= began + UNSENT_US - _SLACK_US
        lifetimes = (expire * SECOND, self._history.keep_us, UNSENT_US if is_late else 0)
        record.may_end = began + min(filter(None, lifetimes), default=math.inf) - _SLACK_US
        if not isinstance(sent, Sent) or expire:
            record.has_ended = now + max(UNSENT_US * is_late, expire * SECOND) + _SLACK_US
        elif ending != "stay":
            ended = earlier if ending in ("clear", "erase") else [record]
            for one in ended:
                one.may_end = min(one.may_end, now)
            yield from handling(self._end_message(to.uid, sent, ending))
            # A clear leaves the earlier files that have no message.
            for one in ended if ending == "erase" else [record]:
                one.has_ended = min(one.has_ended, self._world.now)

    def _upload(self, to: Attachment, record: FileRecord) -> Steps:
        began, dice = self._world.now, self._random.random()
        with suppress(ApiProblem):  # The message has expired.
            upload = yield from handling(self._rows.reserve(to, 1, quota=1 << 40, as_client=False))
            self._history.files[upload.file_id] = record
            if dice < 0.05:
                yield UNSENT_US + 2 * SECOND  # The clean-up comes before the bytes.
            record.is_in_store = True
            # The gateway dies. After a late write it may not, because a run is too short for the
            # second removal.
            if dice > 0.85 and self._world.now < began + SECOND and record.removed == math.inf:
                return
            try:
                yield from handling(self._rows.confirm(upload, FileInfo(1)))
                record.acknowledged = self._world.now
            except ApiProblem:
                yield from handling(self._rows.abandon(upload))

    async def _end_message(self, uid: str, sent: Sent, ending: str) -> None:
        partitions = self._partitions
        if ending == "erase":
            await erase(partitions, uid, leaves=True)
        elif ending == "recall":
            with suppress(Decided):
                await partitions.write(RecallMessage(GROUP, uid, sent.message_id, uid))
        elif ending == "delete":
            await partitions.write(DeleteMessages(GROUP, uid, [sent.sequence]))
        else:
            await partitions.write(DeleteMessages(GROUP, uid, [], sent.sequence))

    async def _observe(self, file_id: str) -> None:
        start = self._world.now
        row = await self._rows.look_up(file_id)
        self._history.files[file_id].observations.append((start, self._world.now, row is not None))

    def _clean_and_die(self) -> Steps:
        while not self.is_quiet:
            yield self._random.randint(50, 600) * MS
            number = self._random.choice(self._partitions.partitions)
            yield from cut_short(self._clean(number), self._random.randint(1, 4))

    def _clean(self, number: int) -> Steps:
        yield from handling(clean_partition(partial(self._ask, number), self._remove))

    async def _ask(self, number: int, request: CleanUpQuery | SweepFiles) -> CleanUp:
        if isinstance(request, SweepFiles):
            return await self._partitions.write(request.at(number))
        return await self._partitions.read(request.at(number))

    async def _remove(self, removals: list[Removal]) -> list[Removal]:
        removed = [one for one in removals if self.is_quiet or self._random.random() < 0.7]
        for one in removed:
            if record := self._history.files.get(one.file_id):
                record.is_in_store, record.removed = False, min(record.removed, self._world.now)
        return removed
