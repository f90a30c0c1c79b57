"""Ends the unfinished uploads that a killed client has left, so that they block no new upload."""

from __future__ import annotations

from typing import Final

from zmqim.chat.features.files.model import (
    CHARGED_BYTES_MIN,
    Attachment,
    CancelUpload,
    ResumableQuery,
    Unfinished,
    UnfinishedQuery,
)
from zmqim.http_api.messages.expiry import wall_clock_ms
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.files import file_rows

FORSAKEN_MS: Final = 300_000
"""Time without new bytes after which an unfinished upload gives way to a new one that exceeds the
quota. Topic: files."""


async def unfinished_of(caller: Caller, to: Attachment, *, everywhere: bool = True) -> Unfinished:
    """Return the unfinished uploads of the sender of `to`, the stalest first. Without `everywhere`,
    read only the partition of its channel. A partition without a leader adds nothing."""
    own = caller.partition_of_channel((to.channel_type, to.channel_id))
    query = UnfinishedQuery(to.uid, to)
    answers = await caller.read_each(map(query.at, caller.partitions if everywhere else [own]))
    pages = [one for one in answers if isinstance(one, Unfinished)]
    uploads = sorted({one for page in pages for one in page.uploads})
    return Unfinished(uploads, tuple({one for page in pages for one in page.of_message}))


async def free_quota(caller: Caller, to: Attachment, name: str, size: int, quota: int) -> bool:
    """Cancel unfinished uploads until a new file of `size` bytes fits into the quota, and return
    True. Cancel nothing if that would not be enough.

    Earlier tries of this file go first, and then the uploads that have rested longest. A message
    can have several files, so `name` tells them apart if it is known.
    """
    found = await unfinished_of(caller, to)
    tries = [one.file_id for one in found.of_message if not name or one.name == name]
    rested = [file_id for ms, file_id in found.uploads if wall_clock_ms() - ms >= FORSAKEN_MS]
    if not tries and not rested:
        return False
    missing = await file_rows(caller).used_by(to.uid) + max(size, CHARGED_BYTES_MIN) - quota
    chosen: list[str] = []
    for file_id in dict.fromkeys(tries + rested):
        if missing > 0 and (rows := (await caller.read(ResumableQuery(file_id))).rows):
            chosen.append(file_id)
            missing -= max(rows[1].length, CHARGED_BYTES_MIN)
    if missing > 0:
        return False
    for file_id in chosen:
        await caller.write(CancelUpload(file_id))
    return True
