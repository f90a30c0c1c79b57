"""Remembers the sessions that a webhook has reported as online, for the process after a crash.

Each line of the file is a JSON list of sessions. A POST appends at most one line, and never waits
for the disk to sync it. So a login causes no write of its own. Ended sessions stay in the file
until its next rewrite. After a crash, the application can therefore hear of their end twice.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable
from contextlib import suppress
from pathlib import Path
from typing import Final

import msgspec

from zmqim.base.disk.files import create_folder, disk_errors, write_file
from zmqim.errors import DiskError
from zmqim.gateway.plugin import SessionChanged

ONLINE_REWRITE_SECONDS: Final = 60
"""Minimum pause between two rewrites of the file."""

_Session = tuple[str, int, int]
"""A uid, a device flag and a session's number."""
_decode: Final = msgspec.json.Decoder(list[_Session]).decode


class OnlineFile:
    """The file of one webhook and one gateway process. `report` gets the text of a disk's error, or
    "" after a write has succeeded."""

    def __init__(self, path: Path, report: Callable[[str], None]) -> None:
        self._path = path
        self._report = report
        self._sessions: set[_Session] = set()
        self._is_outdated = False
        self._rewritten_at = 0.0

    def read_former(self) -> list[SessionChanged]:
        """Return an end for each session that the former process has left in the file."""
        with suppress(OSError):
            for line in self._path.read_bytes().splitlines():
                with suppress(ValueError):  # A crash can cut a line.
                    self._sessions.update(_decode(line))
        return [
            SessionChanged(uid, flag, False, number, 0, 0) for uid, flag, number in self._sessions
        ]

    async def add(self, changes: Iterable[SessionChanged]) -> None:
        """Append the sessions that have opened. Call this before their POST."""
        if opened := [_session_of(one) for one in changes if one.online]:
            self._sessions.update(opened)
            await self._write(_append, opened)

    def settle(self, change: SessionChanged) -> None:
        """Note a change that needs no further POST. Call this in the order of the changes, because
        a new process uses the numbers of former sessions again."""
        if change.online:
            self._sessions.add(_session_of(change))
        else:
            self._sessions.discard(_session_of(change))
            self._is_outdated = True

    async def rewrite(self, now: float, *, is_last: bool = False) -> None:
        """Remove the ended sessions from the file, if that is due or the gateway stops."""
        if self._is_outdated and (is_last or now - self._rewritten_at >= ONLINE_REWRITE_SECONDS):
            self._is_outdated, self._rewritten_at = False, now
            await self._write(write_file, list(self._sessions))

    async def _write(self, write: Callable[[Path, bytes], None], sessions: list[_Session]) -> None:
        """Write a line in a thread. A disk's error must not stop the webhook."""
        try:
            await asyncio.to_thread(write, self._path, b"\n" + msgspec.json.encode(sessions))
        except DiskError as error:
            self._is_outdated = True
            self._report(f"a webhook cannot store its online users: {error}")
        else:
            self._report("")


def _append(path: Path, line: bytes) -> None:
    create_folder(path.parent)
    with disk_errors(path), path.open("ab") as file:
        file.write(line)


def _session_of(change: SessionChanged) -> _Session:
    return change.uid, change.device_flag, change.session
