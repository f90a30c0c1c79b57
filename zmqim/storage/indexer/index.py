"""The index of one partition: an SQLite file with a table of FTS5.

The file has tokens, but no copy of the text. A deleted or edited message leaves the table
`messages` at once, so no search finds it. Its tokens stay until `purge`. A *stamp* is the timestamp
of a log entry, and `chan16` is the hash of 16 bytes that identifies a channel.
"""

from __future__ import annotations

import sqlite3
import time
from collections import defaultdict
from collections.abc import Callable, Sequence
from contextlib import closing
from functools import lru_cache
from pathlib import Path
from typing import Final

import msgspec
from xxhash import xxh3_64_intdigest

from zmqim.chat.features.deletions.model import Bounds
from zmqim.chat.features.deletions.retention import OTHERS
from zmqim.chat.features.messages.model import MessageRow, decode_send
from zmqim.chat.features.search.model import Hit, Hits
from zmqim.chat.reading.expiry import end_of_send
from zmqim.ids import ERA_MS, HLC_COUNTER_BITS
from zmqim.storage.indexer import checksums
from zmqim.storage.indexer.payloads import add_streamed, content_of, text_in, type_of
from zmqim.storage.indexer.requests import (
    ChannelUpdate,
    Cursor,
    Deletion,
    Readable,
    Search,
    Streamed,
    Unfinished,
)
from zmqim.storage.indexer.text import phrases_of, tokenized

INDEX_VERSION: Final = 3
"""Version of the tables and tokens. The indexer replaces an index of any other version."""
_STEPS_PER_CHECK: Final = 500
"""Number of SQLite's steps after which a search asks whether it must stop. One step of FTS5 can
compare a phrase with a whole message, so the number is low."""
PREFIX_WORDS_MAX: Final = 100
"""Maximum number of words that a search looks up in the place of its prefixes. When reached: the
search of a prefix reads its matches in the whole partition."""
_WORD_BYTES_MAX: Final = 1_000
"""Maximum size of such a word, because FTS5 can cut a very long word inside of a character. When
reached: the search keeps the prefix."""
_CHANNEL_GROUPS: Final = 23
"""Number of groups into which `_visibility` sorts the channels: about the square root of 500."""
_MANY_CHANNELS: Final = 16
_LISTED_PER_CHANNEL: Final = 40
_PASSED_PER_CHANNEL: Final = 1_000
_SCHEMA: Final = """
PRAGMA synchronous = NORMAL;
PRAGMA journal_mode = WAL;
PRAGMA wal_autocheckpoint = 256;
PRAGMA journal_size_limit = 0;
BEGIN;
CREATE TABLE IF NOT EXISTS progress (id INTEGER PRIMARY KEY, body BLOB);
CREATE TABLE IF NOT EXISTS channels (
    id INTEGER PRIMARY KEY, chan16 BLOB UNIQUE, type INT, name TEXT, last INT, change INT,
    streams BLOB, gap_first INT, gap_last INT);
CREATE TABLE IF NOT EXISTS messages (
    id INTEGER PRIMARY KEY, channel INT, sequence INT, stamp INT, expiry INT, sender INT,
    topic INT, payload_type INT, written_at INT);
CREATE INDEX IF NOT EXISTS places ON messages (channel, sequence);
CREATE TABLE IF NOT EXISTS dead (
    id INTEGER PRIMARY KEY, channel INT, sequence INT, stamp INT, expiry INT, sender INT,
    topic INT, payload_type INT, written_at INT);
CREATE TRIGGER IF NOT EXISTS note_dead AFTER DELETE ON messages
    BEGIN INSERT INTO dead VALUES (old.id, old.channel, old.sequence, old.stamp, old.expiry,
        old.sender, old.topic, old.payload_type, old.written_at); END;
CREATE VIRTUAL TABLE IF NOT EXISTS words
    USING fts5({columns}, content = '', columnsize = 0, tokenize = 'ascii');
COMMIT;
"""
_DELETE: Final = """
DELETE FROM messages
WHERE channel = (SELECT id FROM channels WHERE chan16 = ?) AND sequence BETWEEN ? AND ?
"""
_DELETE_OF_SENDER: Final = """
DELETE FROM messages
WHERE channel = (SELECT id FROM channels WHERE chan16 = ?) AND sender = ? AND stamp < ?
"""
_CHECKS_WORDS_FROM: Final = (3, 34)
"""An earlier SQLite cannot check a table of FTS5 without content, and calls a sound one damaged."""
_CursorRow = tuple[bytes, int, int, bytes, int, int]
_NO_STREAM: Final = Streamed("", 0)
_decode_streams: Final = msgspec.msgpack.Decoder(tuple[Unfinished, ...]).decode
_CHANNEL_TYPE: Final = "(SELECT type FROM channels WHERE channels.id = channel)"
_SECONDS: Final = f"(stamp >> {HLC_COUNTER_BITS}) % {ERA_MS} / 1000"


class Progress(msgspec.Struct):
    """The progress of an index, which each transaction stores."""

    label: str = ""
    """The version, the fields and the rows from which the index is made."""
    applied: int = 0
    """The index may know of log entries up to this one."""
    last_id: int = 0
    deleted: int = 0
    """No search finds messages that were deleted up to this stamp."""
    purged: int = 0
    purged_bounds: Bounds = ()
    purged_at: float = 0.0
    """Seconds since 1970."""
    is_built: bool = False
    checksum: int = 0
    """The checksum of all other tables (`zmqim.storage.indexer.checksums`)."""
    own_checksum: int = 0
    """The checksum of the fields above."""

    def checksum_of_fields(self) -> int:
        return xxh3_64_intdigest(msgspec.json.encode(msgspec.structs.astuple(self)[:-1]))


class Index:
    """An open index. After an `sqlite3.Error` in a change, the caller must close it."""

    def __init__(
        self, path: Path | str, fields: Sequence[str], *, is_snapshot: bool = False
    ) -> None:
        """Open an index over the payload `fields`, and load its progress. Create missing tables. A
        snapshot sees no later change, and another thread may search it."""
        self.fields = fields
        # The last column has a token for the channel, so that FTS5 skips other people's messages.
        self._columns = [*[f"f{number}" for number in range(len(fields))], "place"]
        self._db = sqlite3.connect(path, check_same_thread=not is_snapshot)
        try:
            if is_snapshot:
                self._db.execute("BEGIN")
            else:
                self._db.executescript(_SCHEMA.format(columns=", ".join(self._columns)))
            row = self._db.execute("SELECT CAST(ifnull(body, 0) AS BLOB) FROM progress").fetchone()
            self.progress = msgspec.json.decode(row[0], type=Progress) if row else Progress()
        except BaseException:
            self._db.close()
            raise

    def close(self) -> None:
        self._db.close()

    def begin(self, progress: Progress) -> None:
        """Initialize a new index with `progress` and the checksum of its empty tables."""
        self.progress = progress
        self._count(checksums.of_schema(self._db))

    def check_progress(self) -> None:
        """Raise `sqlite3.DatabaseError` if the stored progress was damaged."""
        if self.progress.own_checksum != self.progress.checksum_of_fields():
            raise sqlite3.DatabaseError("the progress of the index fails its checksum")

    def _count(self, parts: int) -> None:
        """Add `parts`, the summed checksums of new content, to the running checksum of the
        index."""
        self.progress.checksum = (self.progress.checksum + parts) % checksums.MODULUS

    def commit(self) -> None:
        """Store all changes together with `progress`."""
        self.progress.own_checksum = self.progress.checksum_of_fields()
        self._db.execute(
            "REPLACE INTO progress VALUES (1, ?)", [msgspec.json.encode(self.progress)]
        )
        self._db.commit()

    def complete_upto(self) -> int:
        """Return the log entry up to which the index has all changes, or 0 if it is unknown."""
        select = "SELECT CAST(body AS BLOB) FROM progress WHERE id = 2"
        (body,) = self._db.execute(select).fetchone() or (b"",)
        entry = int.from_bytes((body or b"")[:8], "big")
        return entry if body == _with_checksum(entry) else 0

    def note_complete(self, entry: int) -> None:
        """Record that the index is built, and has all changes up to the log entry `entry`."""
        # The entry has a row of its own, because earlier releases check the fields of `Progress`.
        self._db.execute("REPLACE INTO progress VALUES (2, ?)", [_with_checksum(entry)])
        self.progress.is_built = True
        self.commit()

    def rest(self) -> None:
        """Checkpoint SQLite's write-ahead log, and truncate it to free its space."""
        self._db.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchall()

    def cursors(self, chan16s: Sequence[bytes]) -> list[Cursor]:
        """Return how far the index has read these channels: the last message, the last edit or
        deletion, the open streams, and a gap of unreadable messages. An unknown channel gets a
        cursor at 0."""
        columns = "chan16, last, change, streams, gap_first, gap_last"
        select = f"SELECT {columns} FROM channels WHERE chan16 IN ({_marks(chan16s)})"
        # A flipped bit can change the type of a value.
        rows = msgspec.convert(self._db.execute(select, chan16s).fetchall(), list[_CursorRow])
        known = {
            chan16: Cursor(chan16, last, change, _decode_streams(streams), (first, upto))
            for chan16, last, change, streams, first, upto in rows
        }
        return [known.get(one) or Cursor(one, 0, 0) for one in chan16s]

    def _numbers(self, chan16s: Sequence[bytes]) -> dict[bytes, int]:
        """Return the row id of each of these channels that the index knows, by chan16."""
        select = f"SELECT chan16, id FROM channels WHERE chan16 IN ({_marks(chan16s)})"
        return dict(self._db.execute(select, chan16s))

    def add(self, updates: Sequence[ChannelUpdate]) -> None:
        """Add new messages, replace changed ones, and move each channel's cursor (how far the index
        has read it). Update the running checksum, and commit.

        `streamed` is text that a stream has appended to a message. `written_at` is the log index of
        the message's last edit or stream event, or 0.
        """
        channels = [(*_columns_of(one.cursor), one.channel_type, one.channel_id) for one in updates]
        chan16s = [one.cursor.chan16 for one in updates]
        select = f"SELECT * FROM channels WHERE chan16 IN ({_marks(chan16s)})"
        before = checksums.of_rows(self._db.execute(select, chan16s))
        self._db.executemany(
            "INSERT INTO channels (chan16, last, change, streams, gap_first, gap_last, type, name) "
            "VALUES (?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (chan16) DO UPDATE "
            "SET last = excluded.last, change = excluded.change, streams = excluded.streams, "
            "gap_first = excluded.gap_first, gap_last = excluded.gap_last",
            channels,
        )
        stored = self._db.execute(select, chan16s).fetchall()
        self._count(checksums.of_rows(stored) - before)
        numbers = {chan16: number for number, chan16, *_ in stored}
        rows: list[tuple[int, MessageRow, str, int]] = []
        for one in updates:
            chan16 = one.cursor.chan16
            for row in one.changed:
                self._db.execute(_DELETE, (chan16, row.sequence, row.sequence))
            for row in one.changed + one.added:
                streamed = one.streamed.get(row.sequence, _NO_STREAM)
                written_at = max(streamed.log_index, one.edited_at.get(row.sequence, 0))
                rows.append((numbers[chan16], row, streamed.text, written_at))
        self._insert(rows)
        self.commit()

    def _insert(self, rows: list[tuple[int, MessageRow, str, int]]) -> None:
        """Index messages, given as (channel's row id, message, streamed text, log index of the last
        change). Skip messages without searchable content."""
        messages, words = [], []
        for channel, row, streamed, written_at in rows:
            send = decode_send(row.operation)
            content = content_of(send)
            if content is None:
                continue
            add_streamed(content, streamed)
            number = self.progress.last_id = self.progress.last_id + 1
            times = row.hlc, end_of_send(send, row.hlc)
            facts = _digest(send.from_uid), _digest(send.topic), type_of(content)
            messages.append((number, channel, row.sequence, *times, *facts, written_at))
            texts = [text_in(content, field) for field in self.fields]
            tokens = [*[text and tokenized(text) for text in texts], f"c{channel}"]
            words.append((number, *tokens))
            self._count(checksums.of_words(number, tokens))
        self._count(checksums.of_rows(messages))
        self._db.executemany("INSERT INTO messages VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)", messages)
        names, marks = ", ".join(self._columns), _marks(self._columns)
        self._db.executemany(f"INSERT INTO words (rowid, {names}) VALUES (?, {marks})", words)

    def delete(self, deletions: Sequence[Deletion], upto: int) -> None:
        """Hide deleted messages: those of one user in one channel, those of one user everywhere, or
        a range of sequence numbers in a channel. The index then knows all deletions up to the stamp
        `upto`. If no tokens of deleted messages are left, it counts as purged up to there too."""
        for one in deletions:
            if one.uid and one.chan16:
                self._db.execute(_DELETE_OF_SENDER, (one.chan16, _digest(one.uid), one.stamp))
            elif one.uid:
                erase = "DELETE FROM messages WHERE sender = ? AND stamp < ?"
                self._db.execute(erase, (_digest(one.uid), one.stamp))
            else:
                self._db.execute(_DELETE, (one.chan16, one.first, one.last))
        self.progress.deleted = upto
        if not self.has_dead():
            self.progress.purged = upto
        self.commit()

    def has_dead(self) -> bool:
        """Return True if the file has tokens of messages that were deleted or edited."""
        return self._db.execute("SELECT 1 FROM dead LIMIT 1").fetchone() is not None

    def purge(self, bounds: Bounds) -> None:
        """Check the whole file, and then remove each trace of deleted and too old messages.
        `bounds` has the stamp up to which the messages of each channel type are too old. Raise
        `sqlite3.DatabaseError` if the file is corrupt."""
        db = self._db
        if db.execute("PRAGMA integrity_check(1)").fetchall() != [("ok",)]:
            raise sqlite3.DatabaseError("the index fails SQLite's integrity check")
        if sqlite3.sqlite_version_info >= _CHECKS_WORDS_FROM:
            db.execute("INSERT INTO words (words) VALUES ('integrity-check')")
        self.check_progress()
        if checksums.of_file(db, self._columns) != self.progress.checksum:
            raise sqlite3.DatabaseError("the index fails its checksum")
        if bounds:
            db.execute(f"DELETE FROM messages WHERE stamp <= {_bound(bounds)}")
        if self.has_dead():
            self._remove_dead_tokens()
            self.progress.checksum = checksums.of_file(db, self._columns)
        db.execute("INSERT INTO words (words) VALUES ('optimize')")
        self.progress.purged, self.progress.purged_bounds = self.progress.deleted, bounds
        self.progress.purged_at = time.time()
        self.commit()
        db.execute("VACUUM")

    def _remove_dead_tokens(self) -> None:
        """Delete the tokens of deleted and edited messages, which the table `dead` lists, from the
        full-text table `words`. This needs the virtual table `tokens`, which `checksums.of_file`
        creates."""
        # FTS5 must be told the tokens of a row that it deletes, and only the index still has them.
        texts = [f"group_concat(CASE col WHEN '{one}' THEN term END, ' ')" for one in self._columns]
        self._db.executescript(f"""
            CREATE TABLE temp.gone AS
                SELECT doc, {", ".join(texts)} FROM tokens WHERE +doc IN (SELECT id FROM dead)
                GROUP BY doc;
            INSERT INTO words (words, rowid, {", ".join(self._columns)})
                SELECT 'delete', * FROM gone ORDER BY doc;
            DELETE FROM dead;
        """)

    def find(self, search: Search, must_stop: Callable[[], bool]) -> Hits | None:
        """Return the matching messages, or None as soon as `must_stop` returns True. `has_streams`
        is always True in a result. It exists for gateways in other languages, which may read it."""
        hits = self._find_in_all_versions(search, must_stop)
        return None if hits is None else msgspec.structs.replace(hits, has_streams=True)

    def _find_in_all_versions(self, search: Search, must_stop: Callable[[], bool]) -> Hits | None:
        """Search the index, and also the older versions of edited messages that a removed member
        still sees. These versions get a temporary index in memory."""
        hits = self._find(search, must_stop)
        updates = _older_versions(search.channels or [])
        if hits is None or not updates:
            return hits
        with closing(Index(":memory:", self.fields)) as index:
            index.add(updates)
            older = index.find(msgspec.structs.replace(search, channels=None), must_stop)
        if older is None:
            return None
        newest = sorted(hits.newest + older.newest, reverse=True)[: search.count]
        return Hits(newest, hits.total + older.total, hits.is_complete and older.is_complete)

    def _find(self, search: Search, must_stop: Callable[[], bool]) -> Hits | None:
        """Build the SQL for a search, and run it. Return None if `must_stop` interrupts it.

        `search.channels` limits the search to the user's channels; None means all. A text search
        usually gives this limit to FTS5, because each message has the token
        ``c<channel's row id>``.
        """
        conditions = _conditions(search)
        tables, places = "messages", ""
        if search.channels is not None:
            numbers = self._numbers([one.end.chan16 for one in search.channels])
            if not numbers:
                return Hits([], 0, search.is_complete)
            conditions.append(_visibility(search.channels, numbers))
            own = f"channel IN ({_listed(list(numbers.values()))})"
            if not search.filters.texts:
                conditions.append(own)
            elif self._are_many_and_short(search.channels):
                # The plus keeps SQLite from starting a search of FTS5 for each row id.
                conditions.append(f"+words.rowid IN (SELECT id FROM messages WHERE {own})")
            else:
                places = f" AND ({' OR '.join(f'c{one}' for one in numbers.values())})"
        values: list[object] = [search.wall_ms]
        if search.filters.texts:
            expression = self._expression(search.filters.texts, PREFIX_WORDS_MAX if places else 0)
            if not expression:
                return Hits([], 0, True)
            tables = "words CROSS JOIN messages ON messages.id = words.rowid"
            conditions.append("words MATCH ?")
            values.append(f"({expression}){places}")
        matching = f"FROM {tables} WHERE {' AND '.join(conditions)}"
        return self._select_until(matching, values, search, must_stop)

    def _are_many_and_short(self, channels: list[Readable]) -> bool:
        """Return True if a list of the channels' messages is cheaper than the channels' tokens.

        FTS5 looks up each token in each of its segments, and a larger index has more segments. That
        takes as long as listing 40 messages. Without the tokens, FTS5 passes the matches of all
        other channels, so these must not be too many.
        """
        count = len(channels)
        return (
            count >= _MANY_CHANNELS
            and sum([one.end.sequence for one in channels]) <= count * _LISTED_PER_CHANNEL
            and self.progress.last_id <= count * _PASSED_PER_CHANNEL
        )

    def _select_until(
        self, matching: str, values: list[object], search: Search, must_stop: Callable[[], bool]
    ) -> Hits | None:
        """Run `_select`, but interrupt SQLite and return None as soon as `must_stop` returns
        True."""
        is_stopped = False

        def check() -> bool:
            nonlocal is_stopped
            is_stopped = is_stopped or must_stop()
            return is_stopped

        self._db.set_progress_handler(check, _STEPS_PER_CHECK)
        try:
            hits = self._select(matching, values, search)
        except sqlite3.Error:
            # A stop inside of FTS5 must never count as corruption, whichever error it causes.
            if not is_stopped:
                raise
            return None
        else:
            return None if is_stopped else hits
        finally:
            self._db.set_progress_handler(None, 0)

    def _select(self, matching: str, values: list[object], search: Search) -> Hits:
        """Return the newest hits of the FROM and WHERE clauses in `matching`, and their total."""
        select = f"""
            WITH found AS (SELECT stamp, channel, sequence {matching})
            SELECT stamp, type, name, sequence, (SELECT count(*) FROM found)
            FROM found CROSS JOIN channels ON channels.id = channel
            ORDER BY stamp DESC, type DESC, name DESC, sequence DESC LIMIT ?
        """
        rows = self._db.execute(select, [*values, search.count]).fetchall()
        hits = msgspec.convert([row[:4] for row in rows], list[Hit])
        return Hits(hits, rows[0][4] if rows else 0, search.is_complete)

    def _expression(self, texts: dict[str, str], words_max: int) -> str:
        """Return the FTS5 query for `texts`, the searched text by field. A message matches if one
        field has all its phrases; an open phrase matches as a prefix. No token has a quote, so no
        text becomes syntax.

        FTS5 reads all matches of a prefix before it begins, but skips through those of a word. So
        up to `words_max` words replace the prefixes, for example "meet" and "meeting" for "meet".
        """
        choices = []
        for field, column in zip(self.fields, self._columns, strict=False):
            quoted = []
            for tokens, is_open in phrases_of(texts.get(field, "")):
                words = self._words(tokens, words_max) if is_open and " " not in tokens else []
                words_max -= len(words)
                either = " OR ".join(f'"{one}"' for one in words)
                quoted.append(f"({either})" if words else f'"{tokens}"{"*" if is_open else ""}')
            if quoted:
                choices.append(f"{column} : ({' AND '.join(quoted)})")
        return " OR ".join(choices)

    def _words(self, prefix: str, count_max: int) -> list[str]:
        """Return the words of the index that begin with `prefix`, or [] if they are too many."""
        self._db.execute(checksums.CREATE_TOKENS)
        select = "SELECT CAST(term AS BLOB) FROM tokens WHERE term >= ? LIMIT 1"
        words: list[str] = []
        while count_max:
            # With `>`, SQLite would pass each match of the last word.
            start = words[-1] + "\x01" if words else prefix
            (word,) = self._db.execute(select, [start]).fetchone() or (None,)
            if not word or not word.startswith(prefix.encode()):
                return words
            if len(words) == count_max or len(word) > _WORD_BYTES_MAX:
                break
            words.append(word.decode())
        return []


def _columns_of(cursor: Cursor) -> tuple[bytes, int, int, bytes, int, int]:
    """Return a cursor (how far a channel is indexed) as the columns chan16, last, change, streams,
    gap_first and gap_last of the table `channels`."""
    streams = msgspec.msgpack.encode(cursor.streams)
    return cursor.chan16, cursor.sequence, cursor.change, streams, *cursor.gap


def _older_versions(channels: list[Readable]) -> list[ChannelUpdate]:
    """Return the messages that were edited after the user's removal from a channel, in the versions
    that the user still sees. They come as updates for a temporary index."""
    updates = []
    for one in channels:
        if rows := one.older_versions:
            send = decode_send(rows[0].operation)
            updates.append(ChannelUpdate(one.end, send.channel_type, send.channel_id, [], rows))
    return updates


def _conditions(search: Search) -> list[str]:
    """Return the filters of a search as SQL conditions, and exclude expired and too old messages.
    An expiry of 0 means never, and a filter of 0 is not set. The present time is the one SQL
    parameter."""
    filters = search.filters
    conditions = ["expiry NOT BETWEEN 1 AND ?"]
    for comparison, value in (
        ("sender =", _digest(filters.from_uid)),
        ("topic =", _digest(filters.topic)),
        (f"{_SECONDS} >=", filters.start_time),
        (f"{_SECONDS} <=", filters.end_time),
        (f"{_CHANNEL_TYPE} =", filters.channel_type),
    ):
        if value:
            conditions.append(f"{comparison} {value:d}")
    if filters.payload_types:
        conditions.append(f"payload_type IN ({_listed(filters.payload_types)})")
    if filters.tenant_prefix:
        conditions.append(_of_tenant(filters.tenant_prefix))
    if search.position.bounds:
        conditions.append(f"stamp > {_bound(search.position.bounds)}")
    return conditions


def _of_tenant(prefix: str) -> str:
    """Return the SQL condition for the channels of one tenant. A shared uid can come first in the
    id of a direct chat (1), a customer service channel (3) or a chat with an agent (11)."""
    text = f"CAST(x'{prefix.encode().hex()}' AS TEXT)"
    joint = "CASE WHEN type IN (1, 11) THEN '@' WHEN type = 3 THEN '|' END"
    second = f"substr(name, instr(name, {joint}) + 1)"
    is_own = f"1 IN (instr(name, {text}), instr({second}, {text}))"
    return f"channel IN (SELECT id FROM channels WHERE {is_own})"


def _visibility(channels: list[Readable], numbers: dict[bytes, int]) -> str:
    """Return SQL that hides the messages that the user may not read. `numbers` has the row id of
    each channel.

    Hidden are messages after the user's readable end or in the hidden history, and texts written
    after the user's removal. So are messages of which the user sees an older version, which is
    searched separately.
    """
    # SQLite tries the cases one by one for each hit, so two short lists are faster than a long one.
    groups: dict[int, str] = defaultdict(str)
    for one in channels:
        if one.end.chan16 in numbers:
            case = f"WHEN {numbers[one.end.chan16]:d} THEN sequence <= {one.end.sequence:d}"
            if one.hidden_upto:
                case += f" AND sequence > {one.hidden_upto:d}"
            if one.removed_at:
                case += f" AND written_at <= {one.removed_at:d}"
            if older := [row.sequence for row in one.older_versions]:
                case += f" AND sequence NOT IN ({_listed(older)})"
            groups[numbers[one.end.chan16] % _CHANNEL_GROUPS] += f"{case} "
    outer = " ".join(
        f"WHEN {rest:d} THEN CASE channel {cases}END" for rest, cases in groups.items()
    )
    return f"CASE channel % {_CHANNEL_GROUPS} {outer} END"


def _bound(bounds: Bounds) -> str:
    """Return SQL for the stamp up to which the messages of a channel are too old. `bounds` has
    (channel type, stamp) pairs, and the type OTHERS stands for all types that are not listed."""
    cases = " ".join(f"WHEN {channel_type:d} THEN {stamp:d}" for channel_type, stamp in bounds)
    return f"CASE {_CHANNEL_TYPE} {cases} ELSE {dict(bounds).get(OTHERS, 0):d} END"


@lru_cache(maxsize=256)
def _digest(name: str) -> int:
    """Return the hash under which the index stores a uid or a topic; 0 for an empty name."""
    return xxh3_64_intdigest(name.encode()) >> 1 if name else 0


def _with_checksum(number: int) -> bytes:
    body = number.to_bytes(8, "big")
    return body + xxh3_64_intdigest(body).to_bytes(8, "big")


def _marks(values: Sequence[object]) -> str:
    """Return one SQL placeholder for each value."""
    return ", ".join("?" * len(values))


def _listed(numbers: list[int]) -> str:
    return ", ".join(f"{number:d}" for number in numbers)
