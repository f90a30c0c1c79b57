"""Answers the queries about files.

A file has *ended* when it is deleted or expired, even if its bytes are still in the store. A *held*
file is kept as evidence for a report, and only moderators may read it.
"""

from __future__ import annotations

from typing import Final

from msgspec.structs import astuple

from zmqim.chat.codes import ChannelType
from zmqim.chat.features.files.holds import is_held
from zmqim.chat.features.files.model import (
    BY_MESSAGE,
    BY_UPLOADER,
    FILE,
    FILES_PAGE_MAX,
    UNFINISHED,
    UNFINISHED_LISTED_MAX,
    WAITING,
    BegunFile,
    CleanUp,
    CleanUpQuery,
    FileQuery,
    FileRow,
    FilesPage,
    FilesQuery,
    MessageFilesQuery,
    ResumablePage,
    ResumableQuery,
    Unfinished,
    UnfinishedQuery,
    UploadsQuery,
    Usage,
    UsageQuery,
    decode_file,
)
from zmqim.chat.features.files.rows import number_in
from zmqim.chat.features.rooms.model import ANYBODY, WATCHER
from zmqim.chat.machine.rules import QueryRules
from zmqim.chat.machine.tables import Tables
from zmqim.chat.reading.reader import MessageReader


def _clean_up(state: Tables, query: CleanUpQuery, hlc: int) -> CleanUp:
    """Return the files whose bytes are due for removal, and whether a sweep would find more. A
    sweep finds the files that have ended, and schedules the removal of their bytes from the file
    store."""
    endings = state.file_endings
    return CleanUp(endings.removals(hlc, FILES_PAGE_MAX), endings.needs_sweep(hlc))


def _file(state: Tables, query: FileQuery, hlc: int) -> FilesPage:
    """Return a page with the file, or an empty page if it has ended or the caller may not read
    it."""
    row = state.files.get(query.file_id)
    if row is None or not _is_served(state, row, hlc):
        return FilesPage([])
    if is_held(row, hlc) and not query.with_held:
        return FilesPage([])
    return FilesPage([row] if not query.uid or _may_read(state, query.uid, row, hlc) else [])


def _of_message(state: Tables, query: MessageFilesQuery, hlc: int) -> FilesPage:
    """Return the files of one message that are completely uploaded and have not ended, including
    the held ones."""
    chan16 = state.heads.find(query.channel_type, query.channel_id).chan16
    rows = state.files.listed(BY_MESSAGE, (chan16, query.sequence))
    return FilesPage([row for row in rows if _is_served(state, row, hlc)])


def _is_served(state: Tables, row: FileRow, hlc: int) -> bool:
    """Return True if the file is completely uploaded, and has not ended at the time `hlc`."""
    return row.is_stored and not state.file_endings.has_ended(row, hlc)


def _may_read(state: Tables, uid: str, row: FileRow, hlc: int) -> bool:
    """Return True if `uid` may read the file: an avatar, their own upload, or the file of a message
    that they can see.

    If the file's channel hash is not that of the channel, the file belongs to a command. ANYBODY
    stands for a caller without a login, who may read only in a live room that needs no token. A
    user who never belonged to the channel (`is_stranger`) must be a viewer of that room.
    """
    to = row.attachment
    if row.is_avatar or uid == to.uid:
        return True
    channel = state.heads.find(to.channel_type, to.channel_id)
    if channel.chan16 != row.chan16:
        channel = state.heads.find(to.channel_type, to.channel_id, True)
    elif to.channel_type == ChannelType.TEMPORARY:
        return False  # Users get only the commands of such a channel.
    if uid == ANYBODY and not channel.head.is_watched_without_token:
        return False
    reader = MessageReader(state, channel, WATCHER if uid == ANYBODY else uid, hlc)
    return (reader.is_watcher or not reader.is_stranger) and reader.reaches(row.sequence)


def _files(state: Tables, query: FilesQuery, hlc: int) -> FilesPage:
    """Return a page of the partition's files by id, and the id after which the next page begins.
    Without `query.every`, leave out unfinished uploads and ended files."""
    limit = max(1, min(query.limit, FILES_PAGE_MAX))
    rows = [decode_file(body) for _, body in state.rows.scan(FILE, (), limit, (query.after,))]
    shown = [row for row in rows if query.every or _is_served(state, row, hlc)]
    return FilesPage(shown, rows[-1].file_id if len(rows) == limit else "")


def _uploads(state: Tables, query: UploadsQuery, hlc: int) -> FilesPage:
    """Return a page of the user's stored files, oldest first, without the held ones. A cursor has
    the form "creation time:file id", and is empty on the last page."""
    created, _, file_id = query.after.partition(":")
    after = (int(created), file_id) if query.after else ()
    keys = [key for key, _ in state.rows.scan(BY_UPLOADER, (query.uid,), FILES_PAGE_MAX, after)]
    rows = [state.files.get(key[2]) for key in keys]
    shown = [row for row in rows if row is not None and _is_served(state, row, hlc)]
    shown = [row for row in shown if not is_held(row, hlc)]
    return FilesPage(shown, f"{keys[-1][1]}:{keys[-1][2]}" if len(keys) == FILES_PAGE_MAX else "")


def _resumable(state: Tables, query: ResumableQuery, hlc: int) -> ResumablePage:
    """Return the file's row and the progress of its resumable upload. The page has None if the file
    is unknown, was not uploaded in parts, has ended or is held."""
    row, upload = state.files.get(query.file_id), state.files.resumable(query.file_id)
    if row is None or upload is None or state.file_endings.has_ended(row, hlc) or is_held(row, hlc):
        return ResumablePage(None)
    return ResumablePage((row, upload))


def _unfinished(state: Tables, query: UnfinishedQuery, hlc: int) -> Unfinished:
    """Return the resumable uploads that the user has begun in this partition and has not completed,
    at most UNFINISHED_LISTED_MAX. Each is a pair: the time in milliseconds at which the upload last
    grew, and the file's id."""
    found = state.rows.scan(UNFINISHED, (query.uid,), UNFINISHED_LISTED_MAX)
    waiting = state.files.listed(WAITING, astuple(query.to)) if found and query.to else []
    of_message = [
        BegunFile(row.file_id, upload.name, upload.length)
        for row in waiting
        if not row.is_stored and (upload := state.files.resumable(row.file_id))
    ]
    return Unfinished([(number_in(body), key[1]) for key, body in found], tuple(of_message))


def _usage(state: Tables, query: UsageQuery, hlc: int) -> Usage:
    """Return the bytes that the user's files in this partition count towards the user's quota."""
    return Usage(state.partition, state.files.usage(query.uid))


ANSWERS: Final[QueryRules] = {
    FileQuery: _file,
    FilesQuery: _files,
    UploadsQuery: _uploads,
    UsageQuery: _usage,
    ResumableQuery: _resumable,
    UnfinishedQuery: _unfinished,
    CleanUpQuery: _clean_up,
    MessageFilesQuery: _of_message,
}
