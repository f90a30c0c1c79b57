"""The profiles, read positions and erasures of all users, on the disk.

These rows lie in the user's partition, but the export needs them in the partitions of channels.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache
from sqlite3 import Connection
from typing import Final

import msgspec

from zmqim.chat.channels import canonical_channel_id
from zmqim.chat.features.conversations.model import (
    CONVERSATION,
    PARKED,
    ConversationRow,
    decode_conversation,
)
from zmqim.chat.features.erasure_jobs.model import OPEN_JOB
from zmqim.chat.features.members.model import HEAD, decode_head_row
from zmqim.chat.features.owners.model import OWNER
from zmqim.chat.features.owners.rows import decode_owner
from zmqim.chat.features.postponed.model import POSTPONED, postponed_in
from zmqim.chat.features.profiles.model import NO_PROFILE, PROFILE, Profile, ProfileRow
from zmqim.chat.features.reports.model import REPORT
from zmqim.chat.features.users.model import USER, UserBans
from zmqim.chat.schema.catalog import kind_of_row
from zmqim.ops.backup.folder import Source
from zmqim.ops.backup.rows_file import read_rows

_CACHED_UIDS: Final = 10_000
_UNDER_WAY: Final = (1 << 64) - 1
_STAMP_BYTES: Final = 8
"""SQLite has no integers without a sign."""
_SCHEMA: Final = """
    CREATE TABLE profiles (uid PRIMARY KEY, body) WITHOUT ROWID;
    CREATE TABLE positions (uid, type, channel, sequence, body, PRIMARY KEY (type, channel, uid))
        WITHOUT ROWID;
    CREATE TABLE postponed (
        type, channel, sequence, uid, PRIMARY KEY (type, channel, sequence, uid)
    ) WITHOUT ROWID;
    CREATE TABLE lives (type, channel, number, PRIMARY KEY (type, channel)) WITHOUT ROWID;
    CREATE TABLE erasures (uid, stamp, PRIMARY KEY (uid, stamp)) WITHOUT ROWID;
    CREATE TABLE next_owners (uid PRIMARY KEY) WITHOUT ROWID;
"""
_decode_profile: Final = msgspec.msgpack.Decoder(ProfileRow).decode
_decode_user: Final = msgspec.msgpack.Decoder(UserBans).decode


class People:
    """The users of one backup. Read all partitions before the first lookup."""

    def __init__(self, scratch: Connection) -> None:
        self.report_count = 0
        self._scratch = scratch
        self._erased_at = lru_cache(_CACHED_UIDS)(self._read_erasure)
        scratch.executescript(_SCHEMA)

    def read(self, source: Source) -> None:
        """Store the user data of one partition in the scratch database.

        This covers read positions, postponed messages, profiles and erasures, and the generation of
        each reused group id. An unfinished erasure gets the highest possible timestamp. Reports to
        moderators are only counted.
        """
        execute = self._scratch.execute
        for rows in read_rows(source.folder, source.partition.rows):
            for key, body in rows:
                kind = kind_of_row(key)
                if kind is CONVERSATION or kind is PARKED:
                    row = decode_conversation(body)
                    name = kind.uid_in(key), row.channel_type, row.channel_id
                    read = max(row.read, row.joined, row.deleted)
                    execute(
                        "INSERT OR REPLACE INTO positions VALUES (?, ?, ?, ?, ?)",
                        (*name, read, body),
                    )
                elif kind is POSTPONED:
                    uid = kind.uid_in(key)
                    for one in postponed_in(body):
                        channel = canonical_channel_id(one.channel_type, one.channel_id, uid)
                        place = one.channel_type, channel, one.sequence, uid
                        execute("INSERT OR IGNORE INTO postponed VALUES (?, ?, ?, ?)", place)
                elif kind is HEAD:
                    head = decode_head_row(body)
                    if head.generation is not None and not head.command:
                        generation = head.channel_type, head.channel_id, head.generation.number
                        execute("INSERT INTO lives VALUES (?, ?, ?)", generation)
                elif kind is REPORT:
                    self.report_count += 1
                elif kind is PROFILE:
                    execute("INSERT INTO profiles VALUES (?, ?)", (kind.uid_in(key), body))
                elif kind is USER:
                    user = _decode_user(body)
                    if user.erased and user.version and not (user.ban or user.send_ban):
                        execute("INSERT INTO next_owners VALUES (?)", (kind.uid_in(key),))
                elif kind is OWNER or kind is OPEN_JOB:
                    stamps = decode_owner(body).stamps if kind is OWNER else (_UNDER_WAY,)
                    stamp = min(stamps, default=0).to_bytes(_STAMP_BYTES, "big")
                    execute("INSERT INTO erasures VALUES (?, ?)", (kind.uid_in(key), stamp))

    def profiles(self) -> Iterator[tuple[str, Profile]]:
        """Yield each user who has a profile, by uid."""
        for uid, body in self._scratch.execute("SELECT uid, body FROM profiles ORDER BY uid"):
            profile = _decode_profile(body).profile
            if profile != NO_PROFILE and self._erased_at(uid) != _UNDER_WAY:
                yield uid, profile

    def position(self, uid: str, channel_type: int, channel_id: str) -> int | None:
        """Return the sequence number up to which a user has read, or None without a
        conversation."""
        query = "SELECT sequence FROM positions WHERE uid = ? AND type = ? AND channel = ?"
        row = self._scratch.execute(query, (uid, channel_type, channel_id)).fetchone()
        return None if row is None else int(row[0])

    def conversations(self, channel_type: int, name: str) -> Iterator[tuple[str, ConversationRow]]:
        """Yield the rows that users have for a channel."""
        query = "SELECT uid, body FROM positions WHERE type = ? AND channel = ? ORDER BY uid"
        for uid, body in self._scratch.execute(query, (channel_type, name)):
            yield uid, decode_conversation(body)

    def generation_of(self, channel_type: int, name: str) -> int:
        """Return how many former groups have had the id of a channel."""
        query = "SELECT number FROM lives WHERE type = ? AND channel = ?"
        row = self._scratch.execute(query, (channel_type, name)).fetchone()
        return 0 if row is None else int(row[0])

    def has_former_marks(self, row: ConversationRow) -> bool:
        """Return True if the settings and the unread mark of a non-member are for a former group
        with the same id. The end of a group reaches only its members."""
        is_member = row.present and row.version
        return not is_member and row.marks_generation < self.generation_of(
            row.channel_type, row.channel_id
        )

    def postponed(self, channel_type: int, name: str) -> Iterator[tuple[str, int]]:
        """Return the uid and the sequence number of each postponed message in a channel."""
        query = "SELECT uid, sequence FROM postponed WHERE type = ? AND channel = ?"
        return self._scratch.execute(query, (channel_type, name))

    def is_erased_after(self, uid: str, hlc: int) -> bool:
        """Return True if an erasure of `uid` is under way, or has come after the timestamp `hlc`.

        A partition may not know of it yet: each host makes its backup at its own time.
        """
        return hlc < self._erased_at(uid)

    def is_deleted(self, uid: str) -> bool:
        """Return True if the uid was erased, and has no new owner. An export has no logins, so a
        row with a ban proves no new owner."""
        query = """
            SELECT 1 FROM erasures WHERE uid = ?1
            AND NOT EXISTS (SELECT 1 FROM next_owners WHERE uid = ?1)
            AND NOT EXISTS (SELECT 1 FROM profiles WHERE uid = ?1)
        """
        is_under_way = self._erased_at(uid) == _UNDER_WAY
        return is_under_way or self._scratch.execute(query, (uid,)).fetchone() is not None

    def _read_erasure(self, uid: str) -> int:
        """Return the timestamp of the user's erasure: 0 if there is none, and `_UNDER_WAY` if it is
        unfinished."""
        query = "SELECT max(stamp) FROM erasures WHERE uid = ?"
        return int.from_bytes(self._scratch.execute(query, (uid,)).fetchone()[0] or b"", "big")
