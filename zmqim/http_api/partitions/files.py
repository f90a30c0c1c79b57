"""Reserves, confirms and looks up the rows that partitions store for uploaded files (ADR 0048).

A user's files count in the partitions of their channels. So an upload first reserves its size, and
then adds up all partitions. Of two uploads at the same time, at least one sees the other.
"""

from __future__ import annotations

import secrets
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass

from msgspec.structs import replace

from zmqim.chat.features.files.ids import RANDOM_BYTES, is_file_id, make_file_id
from zmqim.chat.features.files.model import (
    CHARGED_BYTES_MIN,
    AbandonFile,
    Attachment,
    ConfirmFile,
    FileInfo,
    FileQuery,
    FileRow,
    ReserveFile,
    Usage,
    UsageQuery,
)
from zmqim.chat.features.owners.model import SENDER_ERASED
from zmqim.chat.features.rooms.model import ANYBODY, ROOM_TYPE, WATCHER, RoomUsersQuery
from zmqim.chat.features.users.model import UserQuery
from zmqim.gateway.partitions.refusals import problem_of
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.partitions.caller import Caller

FreeQuota = Callable[[], Awaitable[bool]]


@dataclass
class Upload:
    """A file that has a row, so that its bytes may go into the store."""

    file_id: str
    uid: str
    quota: int
    reserved: int
    quota_left: int | None = None
    """The largest size that the quota allows for this file. None without a quota."""
    is_accepted: bool = False


class FileRows:
    """The rows of all files. Each method but `abandon` can raise `ApiProblem`."""

    def __init__(
        self,
        caller: Caller,
        wait_ms: int,
        random_bytes: Callable[[int], bytes] = secrets.token_bytes,
    ) -> None:
        """An upload may take `wait_ms`, and its message may take that long again."""
        self._caller = caller
        self._wait_ms = wait_ms
        self._random_bytes = random_bytes

    @asynccontextmanager
    async def uploading(
        self,
        to: Attachment,
        size: int,
        *,
        quota: int,
        as_client: bool,
        free: FreeQuota | None = None,
    ) -> AsyncIterator[Upload]:
        """Reserve a file, and abandon it unless the block confirms it."""
        upload = await self.reserve(to, size, quota=quota, as_client=as_client, free=free)
        try:
            yield upload
        finally:
            if not upload.is_accepted:
                await self.abandon(upload)

    async def reserve(
        self,
        to: Attachment,
        size: int,
        *,
        quota: int,
        as_client: bool,
        free: FreeQuota | None = None,
    ) -> Upload:
        """Store the row of a new file for the message or avatar `to`, and check its user's quota.
        `size` is 0 if unknown, and `quota` is 0 for no bound. With `as_client`, the partition
        applies the rules for a client's message. At the quota, try again if `free` returns True."""
        try:
            return await self._reserve(to, size, quota, as_client)
        except ApiProblem as problem:
            if problem.code != "quota_exceeded" or free is None or not await free():
                raise
        return await self._reserve(to, size, quota, as_client)

    async def _reserve(self, to: Attachment, size: int, quota: int, as_client: bool) -> Upload:
        file_id = self.new_id(to)
        upload = Upload(file_id, to.uid, quota, max(size, CHARGED_BYTES_MIN))
        reserve = ReserveFile(
            to.channel_type,
            to.channel_id,
            to.uid,
            to.client_msg_no,
            file_id,
            size,
            self._wait_ms,
            quota,
            privileged=as_client and to.uid in self._caller.system_uids,
            backend=not as_client,
        )
        try:
            await self._commit_as_owner(reserve)
        except ApiProblem as problem:
            raise (quota_exceeded(quota) if problem.code == "quota_exceeded" else problem) from None
        if quota:
            upload.quota_left = quota - await self.used_by(to.uid) + upload.reserved
            if upload.quota_left < upload.reserved:
                await self.abandon(upload)
                raise quota_exceeded(quota)
        return upload

    def new_id(self, to: Attachment) -> str:
        """Return an id for a file, or for a part of one."""
        return make_file_id(self._random_bytes(RANDOM_BYTES), to.channel_type, to.channel_id)

    async def confirm(self, upload: Upload, info: FileInfo) -> None:
        """Record that the file's bytes are durable in the store, so that its URL works. If the file
        is larger than its reservation, check the quota again, and raise `ApiProblem` if it is
        exceeded."""
        confirm = ConfirmFile(upload.file_id, info, self._wait_ms)
        await self._caller.write(confirm)
        has_grown = upload.quota > 0 and info.stored_size > upload.reserved
        if has_grown and await self.used_by(upload.uid) > upload.quota:
            raise quota_exceeded(upload.quota)
        upload.is_accepted = True

    async def abandon(self, upload: Upload) -> None:
        """Delete a file whose upload has failed. If that fails too, the file is deleted at its
        deadline or with its message."""
        with suppress(ApiProblem):
            await self._caller.write(AbandonFile(upload.file_id))

    async def look_up(
        self, file_id: str, reader: str = "", *, with_held: bool = False
    ) -> FileRow | None:
        """Return a stored file. Return None if it is deleted, or if `reader` may not read it.
        `with_held` also finds a deleted file that a report keeps as evidence."""
        if not is_file_id(file_id):
            return None
        query = FileQuery(file_id, reader, with_held)
        page = await self._caller.read(query)
        row = page.rows[0] if page.rows else None
        # The partition shows each reader the files of open rooms, and avatars.
        return row if row and self._may_reach(reader, row) else None

    async def look_up_for_guest(self, file_id: str, uid: str) -> FileRow | None:
        """Return a stored file if it belongs to an open live room that has not banned the guest
        `uid`, or else None. A guest has none of the permissions of a user with the same uid, so the
        read is made as an anonymous viewer."""
        row = await self.look_up(file_id, WATCHER)
        if row is None or row.attachment.channel_type != ROOM_TYPE or not self._may_reach(uid, row):
            return None
        users = await self._caller.read(RoomUsersQuery(ROOM_TYPE, row.attachment.channel_id, [uid]))
        return None if users.banned else row

    async def used_by(self, uid: str) -> int:
        """Return the bytes that count towards a user's quota. A partition without a leader counts
        nothing, so that it stops no uploads in the other partitions."""
        answers = await self._caller.read_each(map(UsageQuery(uid).at, self._caller.partitions))
        return sum(one.size for one in set(answers) if isinstance(one, Usage))

    def _may_reach(self, reader: str, row: FileRow) -> bool:
        """Return True unless the file belongs to another tenant than `reader`."""
        channel = row.attachment.channel_type, row.attachment.channel_id
        return reader in ("", WATCHER, ANYBODY) or self._caller.tenants.allows([reader], channel)

    async def _commit_as_owner(self, reserve: ReserveFile) -> None:
        """Commit the reservation. If the uid was erased before, retry with the number of that
        erasure."""
        try:
            await self._caller.write(reserve)
        except ApiProblem as problem:
            if problem.reason != SENDER_ERASED.reason:
                raise
            user = await self._caller.read(UserQuery(reserve.uid, 0))
            await self._caller.write(replace(reserve, owner=user.owner))


def file_rows(caller: Caller) -> FileRows:
    """Return the rows of files for a request. The topology must have the table [files]."""
    topology = caller.topology
    assert topology.files is not None
    return FileRows(caller, topology.files.unsent_seconds * 1000)


def quota_exceeded(quota: int) -> ApiProblem:
    """Return the error for a file that exceeds its user's quota."""
    return problem_of("quota_exceeded", f"the user's files would have more than {quota} bytes")
