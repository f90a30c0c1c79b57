"""Receives a file in several requests, at any gateways (ADR 0048).

The bytes so far are parts in the file store, and the upload's row lists them. The last bytes never
become a part: they are joined with all parts in one spool (a temporary file), which is stored like
a normal upload. So an offset equal to the length always means a stored file.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, suppress
from functools import partial
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from zmqim.base.formats.names import plain_file_name
from zmqim.chat.features.files.ids import is_file_id
from zmqim.chat.features.files.model import (
    CHARGED_BYTES_MIN,
    AddPart,
    CancelUpload,
    FilePart,
    FileRow,
    OpenUpload,
    ReservePart,
    Resumable,
    ResumableQuery,
)
from zmqim.gateway.partitions.refusals import problem_of
from zmqim.gateway.uploads.errors import ObjectMissing
from zmqim.gateway.uploads.spool import Spool
from zmqim.http_api.admission.rates import TooManyRequests
from zmqim.http_api.calls.problems import ApiProblem, refuse_if_pending
from zmqim.http_api.files.problems import file_too_large, upload_not_found
from zmqim.http_api.files.schemas import StoredFile
from zmqim.http_api.files.uploads.places import USER_RESUMABLE_UPLOADS_MAX
from zmqim.http_api.files.uploads.receiver import Receiver
from zmqim.http_api.files.uploads.unfinished import FORSAKEN_MS, free_quota, unfinished_of
from zmqim.http_api.messages.expiry import wall_clock_ms
from zmqim.http_api.partitions.files import Upload
from zmqim.http_api.serving.incoming import IncomingFile
from zmqim.ids import ms_of
from zmqim.limits import MB
from zmqim.topology.pending import Pending

UNFINISHED_UPLOADS_MAX: Final = 500
"""Maximum number of unfinished resumable uploads per user. When reached: a new upload replaces one
that has not grown for 5 minutes, or gets HTTP 429. Topic: files.

A browser creates the uploads of all picked files before it sends the first byte.
"""
PART_BYTES_MIN: Final = 4 * MB
"""Size of a full part, unless the file has more than _FULL_PARTS of them. A gateway that dies loses
less than one part of an upload."""
PAUSE_SECONDS: Final = 2
"""Time without bytes after which the gateway stores those that have come. A client whose network
has changed then finds them, although its old connection still seems open."""
_FULL_PARTS: Final = 64
_SMALL_PARTS: Final = 16
"""Number of small parts at the end of an upload that the next part joins."""


class UploadState(Struct):
    """An upload as its client may know it. `file` is None until the upload has finished."""

    upload_id: str
    length: int
    offset: int
    metadata: str
    expires_ms: int
    file: StoredFile | None = None
    is_sent: bool = False
    """True if the upload has finished, and its message is stored."""


class ResumableReceiver(Receiver):
    """Serves one request about a resumable upload. Each method can raise `ApiProblem`."""

    _user_uploads_max = USER_RESUMABLE_UPLOADS_MAX

    async def create(self, length: int, name: str, media_type: str, metadata: str) -> UploadState:
        """Begin a resumable upload of `length` bytes, and return its state. Run all checks that
        need no bytes, and store the upload's rows. An empty file is complete at once."""
        if length > self._settings.file_bytes_max:
            self._port.count("file_uploads_failed")
            raise file_too_large(self._settings.file_bytes_max)
        name = plain_file_name(name)
        free = partial(free_quota, self._caller, self._to, name, length, self._quota)
        with self._running():
            await self._check_store(length)
            upload = await self._rows.reserve(
                self._to, length, quota=self._quota, as_client=bool(self._caller.uid), free=free
            )
            try:
                await self._open(OpenUpload(upload.file_id, name, media_type, metadata), length)
                await self._count(length)
                row, found = await self._look_up(upload.file_id)
                if not length:
                    async with self._port.files.spool() as spool:
                        return await self._complete(row, found, spool)
            except ApiProblem:
                await self._rows.abandon(upload)
                raise
        return self._state_of(row, found)

    async def state(self, upload_id: str) -> UploadState:
        """Return the progress of an upload, with its file if it has finished."""
        return self._state_of(*await self._look_up(upload_id))

    async def cancel(self, upload_id: str) -> UploadState:
        """Cancel an upload. The file of a sent message stays, because it is deleted with its
        message."""
        state = await self.state(upload_id)
        await self._caller.write(CancelUpload(upload_id, unless_sent=True))
        return state

    async def append(self, upload_id: str, offset: int, incoming: IncomingFile) -> UploadState:
        """Add the body to the upload at `offset`, which must be the number of bytes stored so far,
        and return the new state. The last byte completes the file.

        If the body breaks off, keep the bytes that came. Raise the error only if none came, or if
        the body is too long.
        """
        row, upload = await self._look_up(upload_id)
        if row.attachment != self._to:  # The permission check was for another channel.
            raise upload_not_found()
        state = self._state_of(row, upload)
        if offset != state.offset:
            raise problem_of("wrong_offset", f"the upload has {state.offset} bytes")
        if offset + incoming.least_size > upload.length:
            raise _too_long(upload)
        if row.is_stored:
            return state
        with self._running():
            has_more = True
            while has_more:
                async with self._port.files.spool() as spool:
                    try:
                        has_more = await self._gather(incoming, upload, spool)
                    except ApiProblem as problem:
                        if problem.code == "file_too_large" or (
                            not spool.size and upload.offset == offset
                        ):
                            raise
                        has_more = False  # A client that still listens learns the offset.
                    if spool.size and incoming.check_caller is not None:
                        await incoming.check_caller()
                    if upload.offset + spool.size == upload.length:
                        return await self._complete(row, upload, spool)
                    if spool.size:
                        upload = await self._add_part(row, upload, spool)
        return self._state_of(row, upload)

    async def _check_store(self, length: int) -> None:
        """Reject the upload if the store is full or down. At its end an upload needs free space for
        the file and its parts. With a bucket, only the last part is on the local disk."""
        files = self._port.files
        async with files.spool(length):
            parts = min(length, _part_bytes(length)) if files.bucket else length
            if not await files.has_free_space(length + parts):
                raise _resuming_off("the disk has room for the file, but not also for its parts")

    async def _open(self, request: OpenUpload, length: int) -> None:
        """Register the upload, and cancel earlier tries of it. Above UNFINISHED_UPLOADS_MAX, cancel
        the user's stalest uploads, or reject this upload if they are still active.

        Count after the write, so that of two concurrent uploads at least one sees the other.
        """
        await self._caller.write(request)
        is_user = bool(self._caller.uid)
        found = await unfinished_of(self._caller, self._to, everywhere=is_user)
        # A message can have several files. Without a name, they could not be told from a retry.
        same = {
            one.file_id
            for one in found.of_message
            if one.name and (one.name, one.length) == (request.name, length)
        }
        # Of two concurrent tries, only the later one cancels the other.
        grown = {upload_id: grown_ms for grown_ms, upload_id in found.uploads}
        own_ms = grown.pop(request.file_id, 0)
        tries = [one for one in grown if one in same and grown[one] <= own_ms]
        for upload_id in tries:
            await self._caller.write(CancelUpload(upload_id))
        kept = [one for one in found.uploads if one[1] not in tries] if is_user else []
        for grown_ms, upload_id in kept[:-UNFINISHED_UPLOADS_MAX]:
            if wall_clock_ms() - grown_ms < FORSAKEN_MS:
                raise TooManyRequests("unfinished uploads of this user", 10)
            await self._caller.write(CancelUpload(upload_id))

    async def _look_up(self, upload_id: str) -> tuple[FileRow, Resumable]:
        """Return the file's row and the upload's progress. Raise a 404 error unless the upload
        belongs to this user."""
        if is_file_id(upload_id):
            rows = (await self._caller.read(ResumableQuery(upload_id))).rows
            if rows is not None and rows[0].attachment.uid == self._to.uid:
                return rows
        raise upload_not_found()

    def _state_of(self, row: FileRow, upload: Resumable) -> UploadState:
        """Return an upload's state for the client: the stored file if it has finished, or else its
        offset and its expiry time."""
        state = UploadState(row.file_id, upload.length, upload.length, upload.metadata, 0)
        if row.is_stored:
            file = self._stored_file(row.file_id, row.info)
            return replace(state, file=file, is_sent=bool(row.bound))
        return replace(state, offset=upload.offset, expires_ms=ms_of(row.ends))

    async def _gather(self, incoming: IncomingFile, upload: Resumable, spool: Spool) -> bool:
        """Read the body into `spool` until it has a full part, or until the client pauses for
        PAUSE_SECONDS. Return False at the end of the body, and True if more can follow. After the
        upload's last byte, read on to see that the body ends."""
        missing, full = upload.length - upload.offset, _part_bytes(upload.length)
        while spool.size < full or spool.size == missing:
            try:
                async with asyncio.timeout(PAUSE_SECONDS if spool.size else None):
                    content = await incoming.next_part(self._settings.upload_idle_seconds)
            except TimeoutError:
                break
            if not content:
                return False
            if spool.size + len(content) > missing:
                raise _too_long(upload)
            self._port.count("file_upload_bytes", len(content))
            await self._write(spool, content)
        return True

    async def _add_part(self, row: FileRow, upload: Resumable, new: Spool) -> Resumable:
        """Store the bytes in `new` as a part, and return the upload's new progress. Merge the small
        parts at the end into it if there are many, or if together they fill a part. So small
        requests make no long list."""
        full = _part_bytes(upload.length)
        small = [one for one in upload.parts if one.size < full]  # They are at the end.
        if len(small) < _SMALL_PARTS and sum(one.size for one in small) + new.size < full:
            small = []
        part_id = self._rows.new_id(self._to)
        async with self._joined(row, small, new) as spool:
            await self._caller.write(ReservePart(row.file_id, part_id, upload.offset))
            await self._port.files.put(part_id, spool)
        await self._caller.write(AddPart(row.file_id, part_id, spool.size, len(small)))
        kept = upload.parts[: len(upload.parts) - len(small)]
        return replace(upload, parts=(*kept, FilePart(part_id, spool.size)))

    async def _complete(self, row: FileRow, upload: Resumable, last: Spool) -> UploadState:
        """Join all parts and the `last` bytes, store them as the file, and return the final state.
        A permanent error ends the upload. After a temporary error (429 or 5xx), the client sends
        only the last bytes again."""
        self._counted = max(upload.length, CHARGED_BYTES_MIN)
        whole = Upload(row.file_id, self._to.uid, self._quota, self._counted)
        if whole.quota:
            whole.quota_left = whole.quota - await self._rows.used_by(whole.uid) + whole.reserved
        async with self._joined(row, upload.parts, last) as spool:
            try:
                stored = await self._finish(whole, spool, upload.name, upload.media_type)
            except ApiProblem as problem:
                if problem.code in ("message_gone", "quota_exceeded"):
                    await self._rows.abandon(whole)  # This request may have written its objects.
                elif problem.status < 500 and problem.status != 429:
                    await self._give_up(row)
                raise
        return UploadState(row.file_id, upload.length, upload.length, upload.metadata, 0, stored)

    @asynccontextmanager
    async def _joined(
        self, row: FileRow, parts: Sequence[FilePart], last: Spool
    ) -> AsyncIterator[Spool]:
        """Yield a finished spool with the bytes of `parts` and `last`."""
        await last.finish()
        if not parts:
            yield last
            return
        files = self._port.files
        async with files.spool(sum(one.size for one in parts) + last.size) as spool:
            for part in parts:
                await self._copy_part(row, part, spool)
            async for chunk in files.readers.chunks(last.file, 0, last.size):
                await self._write(spool, chunk)
            await spool.finish()
            yield spool

    async def _copy_part(self, row: FileRow, part: FilePart, spool: Spool) -> None:
        """Append a stored part to the spool. If the part is missing, raise `ApiProblem`: another
        request has replaced it, or it is lost and the upload is cancelled."""
        with suppress(ObjectMissing):
            async with self._port.files.open(part.part_id) as reading:
                if reading.size == part.size:
                    async for chunk in reading.chunks:
                        await self._write(spool, chunk)
                    return
        refuse_if_pending(self._port.context, Pending.STORE)
        if part not in (await self._look_up(row.file_id))[1].parts:
            raise problem_of("wrong_offset", "another request has changed the upload")
        await self._give_up(row)  # The store has lost the part.
        raise upload_not_found()

    async def _give_up(self, row: FileRow) -> None:
        """Cancel an upload that cannot finish, and ignore a failure to do so."""
        with suppress(ApiProblem):  # Then the upload expires at its deadline.
            await self._caller.write(CancelUpload(row.file_id))


def _part_bytes(length: int) -> int:
    """Return the size of a full part for a file of `length` bytes, so that the file has at most
    _FULL_PARTS of them."""
    return max(PART_BYTES_MIN, length // _FULL_PARTS + 1)


def _resuming_off(msg: str) -> ApiProblem:
    """Return the error that tells a client to use a plain upload instead of a resumable one."""
    return ApiProblem(404, "resuming_off", msg, hint="use /file/upload")


def _too_long(upload: Resumable) -> ApiProblem:
    msg = f"the body goes beyond the Upload-Length of {upload.length} bytes"
    return ApiProblem(413, "file_too_large", msg, hint="create an upload with the right length")
