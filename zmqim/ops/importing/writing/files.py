"""Stores the files of imported messages, with thumbnails and metadata as for an upload.

The bytes go first, because a payload needs the size of its picture. The rows come with the
messages.
"""

from __future__ import annotations

import asyncio
import os
from collections.abc import Iterable, Iterator, Sequence
from contextlib import AsyncExitStack, contextmanager, suppress
from functools import partial
from itertools import islice
from pathlib import Path
from sqlite3 import Connection
from typing import Final, NamedTuple

import msgspec

from zmqim.base.formats.names import plain_file_name
from zmqim.chat.features.files.ids import RANDOM_BYTES, is_file_id, make_file_id, route_of
from zmqim.chat.features.files.model import (
    AVATARS,
    STORED,
    Attachment,
    FileInfo,
    FileRow,
    group_avatar,
    user_avatar,
)
from zmqim.chat.features.files.rows import bound_to
from zmqim.chat.features.groups.rows import group_of
from zmqim.chat.features.messages.model import SendMessage
from zmqim.chat.features.profiles.rows import profile_row_of
from zmqim.client.files.shapes import StoredFile
from zmqim.errors import ZmqimError
from zmqim.gateway.file_upkeep import open_store
from zmqim.gateway.uploads.location.remover import LocationRemover, may_keep_location
from zmqim.gateway.uploads.objects import CHUNK_BYTES, thumbnail_key
from zmqim.gateway.uploads.spool import Spool
from zmqim.gateway.uploads.store import FileStore
from zmqim.gateway.uploads.thumbnails import Thumbnails, with_picture
from zmqim.gateway.uploads.together import for_each
from zmqim.http_api.files.addresses import url_of
from zmqim.http_api.files.media_types import media_type_of
from zmqim.ids import Channel
from zmqim.ops.backup.files.restorer import FileRestorer
from zmqim.ops.importing.records import Attached, Message, State
from zmqim.ops.importing.report import Report
from zmqim.ops.importing.writing.channel_log import ChannelLog
from zmqim.ops.importing.writing.target import Target
from zmqim.topology import Topology
from zmqim.topology.file_settings import FileSettings

_SCHEMA: Final = """
    CREATE TABLE files (file_id PRIMARY KEY, type, channel, id, number, info);
    CREATE INDEX files_of_messages ON files (type, channel, id, number);
"""
_BATCH_RECORDS: Final = 256
"""Number of the records whose files one list in the store announces."""
_decode_info: Final = msgspec.msgpack.Decoder(FileInfo).decode

Stored = tuple[str, FileInfo]
"""The id and the description of a file."""
WithFiles = tuple[Channel, Message | State]


class _Unusable(Exception):
    """A file of the input cannot be imported."""


class _Tools(NamedTuple):
    store: FileStore
    thumbnails: Thumbnails
    locations: LocationRemover


class ImportedFiles:
    """The files of one import."""

    def __init__(
        self,
        topology: Topology,
        data: Path,
        scratch: Connection,
        report: Report,
        *,
        is_dry: bool,
        keeps_ids: bool,
        place: FileRestorer | None = None,
    ) -> None:
        """With `is_dry`, the store gets no file. Without `keeps_ids`, all files get new ids.
        `place` lists each id in the store before the upload, so that a killed import can be cleaned
        up."""
        self._place = place
        self.stored_bytes = 0
        self._topology = topology
        self._settings = topology.files or FileSettings()
        self._data = data
        self._scratch = scratch
        self._report = report
        self._is_dry = is_dry
        self._keeps_ids = keeps_ids
        scratch.executescript(_SCHEMA)

    @contextmanager
    def removed_on_failure(self) -> Iterator[None]:
        """Remove the stored files if the `with` block fails."""
        try:
            yield
        except BaseException:
            # If the store fails too, `zmqim files check --remove-unknown` removes the rest.
            with suppress(ZmqimError):
                if self._scratch.execute("SELECT 1 FROM files LIMIT 1").fetchone():
                    asyncio.run(self._remove_all())
            raise

    def store(self, messages: Iterable[WithFiles], target: Target) -> None:
        """Store the bytes of these messages' files."""
        asyncio.run(self._store_all(messages, target))

    def of(self, name: Channel, message: Message) -> list[Stored]:
        """Return the id and the metadata of each file that `store` has stored for this message."""
        return self._of(name, message.id)

    def _of(self, name: Channel, key: str | bytes) -> list[Stored]:
        """Return the id and the metadata of each stored file of a record. `key` is a message's id,
        or an avatar's key."""
        query = "SELECT file_id, info FROM files WHERE type = ? AND channel = ? AND id = ?"
        rows = self._scratch.execute(f"{query} ORDER BY number", (*name, key))
        return [(file_id, _decode_info(info)) for file_id, info in rows]

    def described(self, files: Sequence[Stored]) -> list[StoredFile]:
        """Return the files as the response to an upload describes them."""
        return [
            StoredFile(
                file_id=file_id,
                url=url_of(self._settings, file_id),
                name=info.name,
                size=info.size,
                content_type=info.media_type,
                width=info.width,
                height=info.height,
            )
            for file_id, info in files
        ]

    def bind(self, files: Sequence[Stored], log: ChannelLog, send: SendMessage, hlc: int) -> None:
        """Write the rows of the files of the channel's last message."""
        to = Attachment(send.channel_type, send.channel_id, send.from_uid, send.client_msg_no)
        for file_id, info in files:
            row = FileRow(file_id, STORED, to, info, hlc)
            log.tables.files.put(bound_to(row, send, log.channel.chan16, log.last_sequence, hlc))

    def bind_avatar(self, target: Target, record: State, address: str, to: Attachment) -> str:
        """Write the row of an avatar, and return its address in the new cluster."""
        name, old_id = _owner_of(record), record.files[0].file_id
        file_id, info = self._of(name, _key_of(record))[0]
        row = FileRow(file_id, STORED, to, info, target.hlc, bound=target.hlc)
        target.of_channel(name).files.put(row)
        self._report.counts["files"] += 1
        return address if file_id == old_id else url_of(self._settings, file_id)

    def has_avatar(self, target: Target, record: State) -> bool:
        """Return True if the owner's stored avatar has the bytes of the record's file. Its address
        can differ, because an import gives most files a new id."""
        if not record.files:
            return False
        name = _owner_of(record)
        tables, digest = target.of_channel(name), self._of(name, _key_of(record))[0][1].sha256
        if record.channel:
            group = group_of(tables, tables.heads.find(*name))
            address = group.profile.avatar if group else ""
        else:
            address = profile_row_of(tables, record.uid).profile.avatar
        rows = tables.files.listed(AVATARS, name)
        return any(one.file_id in address and one.info.sha256 == digest for one in rows)

    def drop_avatar(self, target: Target, record: State) -> None:
        """Discard the stored avatar of a record that is not imported, if it has one. Write a file
        row that belongs to no profile, so that the new cluster's clean-up deletes the file."""
        if record.files:
            name, hlc = _owner_of(record), target.hlc
            file_id, info = self._of(name, _key_of(record))[0]
            to = group_avatar(name[1], "") if record.channel else user_avatar(name[1])
            target.of_channel(name).files.put(FileRow(file_id, STORED, to, info, hlc, hlc))

    async def _store_all(self, messages: Iterable[WithFiles], target: Target) -> None:
        """Store the files of all records in batches. First list each batch's ids in the store, so
        that a killed import can be cleaned up."""
        async with AsyncExitStack() as opened:
            store = await opened.enter_async_context(self._open_store())
            tools = _Tools(store, Thumbnails(self._report.say), LocationRemover(self._report.say))
            opened.push_async_callback(tools.thumbnails.close)
            opened.push_async_callback(tools.locations.close)
            left = iter(messages)
            while batch := [self._with_ids(target, *one) for one in islice(left, _BATCH_RECORDS)]:
                if self._place is not None:
                    await self._place.announce(store, [one for _, ids in batch for one in ids])
                await for_each(batch, partial(self._store_message, tools))

    def _with_ids(
        self, target: Target, name: Channel, record: Message | State
    ) -> tuple[Message | State, list[str]]:
        """Choose and record an id for each file of a record. Return the record with these ids."""
        key: str | bytes = record.id
        if isinstance(record, State):
            name, key = _owner_of(record), _key_of(record)
        ids = []
        for number, file in enumerate(record.files):
            ids.append(self._id_for(target, name, file))
            row = (ids[-1], *name, key, number, msgspec.msgpack.encode(FileInfo(0)))
            self._scratch.execute("INSERT INTO files VALUES (?, ?, ?, ?, ?, ?)", row)
        return record, ids

    async def _store_message(self, tools: _Tools, item: tuple[Message | State, list[str]]) -> None:
        """Store the files of one record under their chosen ids, and save their metadata. Report an
        unusable file as a fault."""
        message, ids = item
        for file_id, file in zip(ids, message.files, strict=True):
            try:
                info = await self._store_file(tools, file_id, file)
            except _Unusable as error:
                self._report.fault(message.source, message.line, f"The file {file.path!r} {error}.")
                continue
            self.stored_bytes += info.stored_size
            update = "UPDATE files SET info = ? WHERE file_id = ?"
            self._scratch.execute(update, (msgspec.msgpack.encode(info), file_id))
        self._report.advance(every=1)

    def _id_for(self, target: Target, name: Channel, file: Attached) -> str:
        """Return the file's old id if it may be kept, fits the channel and is free, or else a new
        id."""
        old = file.file_id
        if self._keeps_ids and is_file_id(old) and old.endswith(route_of(*name)):
            is_taken = self._scratch.execute("SELECT 1 FROM files WHERE file_id = ?", (old,))
            if not is_taken.fetchone() and target.of_channel(name).files.get(old) is None:
                return old
        return make_file_id(os.urandom(RANDOM_BYTES), *name)

    async def _store_file(self, tools: _Tools, file_id: str, file: Attached) -> FileInfo:
        """Process a file like an upload, store it unless this is a dry run, and return its
        metadata."""
        async with tools.store.spool() as spool:
            await self._read(file, spool)
            name = plain_file_name(file.name or Path(file.path).name) or "file"
            media_type = media_type_of(file.content_type, name, spool.head)
            if self._settings.remove_location:
                await self._remove_location(tools, spool, name, file.content_type)
            info = FileInfo(spool.size, name, media_type, spool.sha256)
            picture = await tools.thumbnails.of(spool, file_id)
            if not self._is_dry:
                if picture:
                    await tools.store.put_bytes(thumbnail_key(file_id), picture.thumbnail)
                await tools.store.put(file_id, spool)
        return with_picture(info, picture) if picture else info

    async def _read(self, file: Attached, spool: Spool) -> None:
        """Copy a local file into the spool (the upload's temporary buffer). Raise `_Unusable` if it
        is unreadable or too large."""
        try:
            with open(file.path, "rb") as source:
                while chunk := source.read(CHUNK_BYTES):
                    await spool.write(chunk)
                    if spool.size > self._settings.file_bytes_max:
                        raise _Unusable("has grown above `file_bytes_max`")
        except OSError as error:
            raise _Unusable(f"cannot be read: {error.strerror}") from None
        await spool.finish()

    async def _remove_location(self, tools: _Tools, spool: Spool, name: str, declared: str) -> None:
        """Remove the location from a file's metadata. Raise `_Unusable` if this fails and the file
        may not keep its location."""
        cleaned = await tools.locations.clean(spool, "", name, declared)
        fault = "it takes too long" if cleaned is None else cleaned.fault
        may_stay = cleaned and may_keep_location(spool, self._settings, self._topology.behaviours)
        if fault and not may_stay:
            raise _Unusable(f"may keep its location despite `remove_location`: {fault}")

    async def _remove_all(self) -> None:
        """Delete each file of this import from the file store."""
        async with self._open_store() as store:
            rows = self._scratch.execute("SELECT file_id FROM files")
            await for_each((file_id for (file_id,) in rows), store.remove)

    def _open_store(self) -> FileStore:
        return open_store(self._topology, self._data, self._report.say)


def _owner_of(avatar: State) -> Channel:
    """Return the (channel type, id) of the group or the user to whom an avatar belongs."""
    to = group_avatar(avatar.channel, "") if avatar.channel else user_avatar(avatar.uid)
    return to.channel_type, to.channel_id


def _key_of(avatar: State) -> bytes:
    """Return the key under which an avatar's file is tracked. It is unique for its input line. It
    is bytes, so it never equals a message's id, which is text."""
    return f"{avatar.line} {avatar.source}".encode()
