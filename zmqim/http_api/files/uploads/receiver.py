"""Stores one file: first its row, then its bytes, and then the confirmation in its row.

A *spool* is the temporary file that collects the bytes. `[public]` is the topology's table of
per-user quotas.
"""

from __future__ import annotations

import hashlib
from collections.abc import AsyncIterator, Iterator
from contextlib import aclosing, asynccontextmanager, contextmanager
from functools import partial
from typing import Final, cast

from zmqim.base.formats.names import plain_file_name
from zmqim.chat.features.files.model import CHARGED_BYTES_MIN, Attachment, FileInfo, FileRow
from zmqim.gateway.budgets.allowances import FILE_BYTES
from zmqim.gateway.plugin import GatewayPort
from zmqim.gateway.uploads.location.remover import may_keep_location
from zmqim.gateway.uploads.objects import thumbnail_key
from zmqim.gateway.uploads.spool import Spool
from zmqim.gateway.uploads.thumbnails import with_picture
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.files.addresses import THUMBNAIL, url_of
from zmqim.http_api.files.media_types import media_type_of
from zmqim.http_api.files.port import PortWithFiles
from zmqim.http_api.files.problems import file_too_large, settings_of, store_refusals, too_many
from zmqim.http_api.files.schemas import StoredFile
from zmqim.http_api.files.uploads.places import USER_UPLOADS_MAX, UploadPlaces
from zmqim.http_api.files.uploads.unfinished import free_quota
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.files import Upload, file_rows, quota_exceeded
from zmqim.http_api.serving.incoming import IncomingFile
from zmqim.limits import KB, MB

AVATAR_BYTES_MAX: Final = 10 * MB
"""Maximum size of the picture for an avatar. When reached: HTTP 413. Topic: files."""
_BYTES_PER_WORK: Final = KB
"""Price of an upload in its user's budget. A user who sends 25 MB a second still counts as a light
user."""


class Receiver:
    """Serves one request that stores a file for the message or avatar `to`. Each method can raise
    `ApiProblem`."""

    _user_uploads_max = USER_UPLOADS_MAX

    def __init__(
        self, caller: Caller, port: GatewayPort, places: UploadPlaces, to: Attachment
    ) -> None:
        self._settings = settings_of(port)
        self._port = cast(PortWithFiles, port)  # The topology has [files].
        self._caller = caller
        self._places = places
        self._to = to
        self._rows = file_rows(caller)
        self._counted = 0
        self._unpaid = 0

    async def store(self, incoming: IncomingFile, name: str) -> StoredFile:
        """Store the file of a message, and the thumbnail of a picture."""
        async with self._received(incoming, self._settings.file_bytes_max) as (upload, spool):
            return await self._finish(upload, spool, name or incoming.name, incoming.media_type)

    async def _finish(self, upload: Upload, spool: Spool, name: str, given_type: str) -> StoredFile:
        """Store a complete spool as the file of a message, with a thumbnail if it is a picture.
        Resumable uploads end here too."""
        files = self._port.files
        name = plain_file_name(name) or "file"
        media_type = media_type_of(given_type, name, spool.head)
        if self._settings.remove_location:
            await self._remove_location(spool, name, given_type)
        info = FileInfo(spool.size, name, media_type, spool.sha256)
        if picture := await self._port.thumbnails.of(spool, self._to.uid):
            _check_quota(upload, spool.size + len(picture.thumbnail))
            await files.put_bytes(thumbnail_key(upload.file_id), picture.thumbnail)
            info = with_picture(info, picture)
        await files.put(upload.file_id, spool)
        return await self._confirm(upload, info)

    @asynccontextmanager
    async def avatar(self, incoming: IncomingFile) -> AsyncIterator[StoredFile]:
        """Receive a picture, store its thumbnail as an avatar, and yield that file. The block must
        put it into a profile. If the block is rejected, the file is abandoned, unless the outcome
        is unknown.

        The original is not kept, because unknown users see an avatar, and a photo can tell where it
        was taken.
        """
        bytes_max = min(AVATAR_BYTES_MAX, self._settings.file_bytes_max)
        async with self._received(incoming, bytes_max) as (upload, spool):
            picture = await self._port.thumbnails.of(spool, self._to.uid)
            if picture is None:
                hint = "send a JPEG, PNG, GIF, WebP, AVIF, HEIC or BMP of a usual size"
                raise ApiProblem(400, "not_a_picture", "the picture cannot be read", hint=hint)
            content, media_type = picture.thumbnail, picture.thumbnail_type
            _check_quota(upload, len(content))
            await self._port.files.put_bytes(upload.file_id, content)
            name = media_type.replace("image/", "avatar.")
            info = FileInfo(len(content), name, media_type, hashlib.sha256(content).digest())
            stored = await self._confirm(upload, info)
        try:
            yield stored
        except ApiProblem as problem:
            if problem.code != "unknown_outcome":
                await self._rows.abandon(upload)
            raise

    async def copy(self, source: FileRow) -> StoredFile:
        """Store a copy of the file `source`, with its thumbnail, under a new id for this
        message."""
        files = self._port.files
        async with self._reserved(source.info.stored_size) as upload:
            await files.copy(source.file_id, upload.file_id)
            if source.info.thumbnail_size:
                await files.copy(thumbnail_key(source.file_id), thumbnail_key(upload.file_id))
            return await self._confirm(upload, source.info)

    @property
    def _quota(self) -> int:
        """The maximum bytes of all files of the uploader, or 0 for no limit."""
        return 0 if self._to.uid in self._port.system_uids else self._settings.user_bytes_max

    @contextmanager
    def _running(self) -> Iterator[None]:
        """Take an upload slot for the block. Turn store errors into `ApiProblem`, and count failed
        uploads."""
        try:
            with (
                self._places.taken_by(self._caller.uid, self._user_uploads_max),
                store_refusals(self._port),
            ):
                yield
        except ApiProblem:
            self._port.count("file_uploads_failed")
            raise

    @asynccontextmanager
    async def _reserved(self, size: int) -> AsyncIterator[Upload]:
        """Take an upload slot, reserve the file's row and `size` bytes of quota, and yield the
        upload."""
        is_user = bool(self._caller.uid)
        free = partial(free_quota, self._caller, self._to, "", size, self._quota)
        uploading = self._rows.uploading(
            self._to, size, quota=self._quota, as_client=is_user, free=free
        )
        with self._running():
            async with uploading as upload:
                await self._count(size)
                yield upload

    @asynccontextmanager
    async def _received(
        self, incoming: IncomingFile, bytes_max: int
    ) -> AsyncIterator[tuple[Upload, Spool]]:
        """Reserve the file's row, read the whole body into a spool, and yield both. Reject a file
        above `bytes_max`, if its declared size tells, before its first byte is read. Check the
        caller's permissions again after the body."""
        size = incoming.least_size
        if size > bytes_max:
            self._port.count("file_uploads_failed")
            raise file_too_large(bytes_max)
        async with self._reserved(size) as upload, self._port.files.spool(size) as spool:
            await self._read(incoming, bytes_max, upload, spool)
            if incoming.check_caller is not None:  # A slow body must not carry a file past a ban.
                await incoming.check_caller()
            yield upload, spool

    async def _read(
        self, incoming: IncomingFile, bytes_max: int, upload: Upload, spool: Spool
    ) -> None:
        """Copy the body into the spool. Reject the upload as soon as it exceeds the size limit or a
        quota."""
        async with aclosing(incoming.parts(self._settings.upload_idle_seconds)) as parts:
            async for part in parts:
                size = spool.size + len(part)
                if size > bytes_max:
                    raise file_too_large(bytes_max)
                _check_quota(upload, size)
                self._port.count("file_upload_bytes", len(part))
                if await self._write(spool, part):
                    await self._count(size)
        await spool.finish()

    async def _write(self, spool: Spool, content: bytes) -> bool:
        """Append bytes to the spool, taking turns with other uploads. After each MB, charge the
        user's budget and return True."""
        await self._places.wait_for_turn()
        await spool.write(content)
        self._unpaid += len(content)
        if self._unpaid < MB:
            return False
        work, self._unpaid = self._unpaid // _BYTES_PER_WORK, 0
        await self._caller.pause(work)
        return True

    async def _remove_location(self, spool: Spool, name: str, given_type: str) -> None:
        """Remove the GPS location from the file. If that fails, reject a picture, and with
        `strict_videos` a video too."""
        cleaned = await self._port.locations.clean(spool, self._to.uid, name, given_type)
        if cleaned is None:
            raise too_many("pictures to clean")
        behaviours = self._caller.topology.behaviours
        if cleaned.fault and not may_keep_location(spool, self._settings, behaviours):
            msg = f"the location cannot be removed from this file: {cleaned.fault}"
            hint = "save the file again as a JPEG, PNG or MP4, or send it in a ZIP file"
            raise ApiProblem(400, "location_not_removed", msg, hint=hint)

    async def _count(self, size: int) -> None:
        """Charge the user's `[public]` quota for the bytes up to `size`, the file's size so far,
        that are not charged yet. Each file counts as at least CHARGED_BYTES_MIN."""
        more = max(size, CHARGED_BYTES_MIN) - self._counted
        if more > 0 and self._caller.public is not None:
            await self._caller.public.claim(FILE_BYTES, more)
            self._counted += more

    async def _confirm(self, upload: Upload, info: FileInfo) -> StoredFile:
        """Mark the file's row as stored, count the upload, and return the response."""
        await self._count(info.stored_size)
        await self._rows.confirm(upload, info)
        self._port.count("file_uploads")
        self._port.budgets.note_use(self._to.uid, stored_bytes=info.size + info.thumbnail_size)
        return self._stored_file(upload.file_id, info)

    def _stored_file(self, file_id: str, info: FileInfo) -> StoredFile:
        url = url_of(self._settings, file_id)
        return StoredFile(
            file_id,
            url,
            info.name,
            info.size,
            info.media_type,
            info.width,
            info.height,
            url + THUMBNAIL if info.thumbnail_size else "",
        )


def _check_quota(upload: Upload, size: int) -> None:
    """Raise `ApiProblem` if a file of `size` bytes exceeds the rest of its user's storage quota.
    `quota_left` is None without a quota."""
    if upload.quota_left is not None and size > upload.quota_left:
        raise quota_exceeded(upload.quota)
