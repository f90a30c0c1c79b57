"""The checksum of an index's content. SQLite checks only the structure of its file.

The checksum is a sum with one term, a *part*, for each row and each token. So a write adds its own
parts, and only a purge reads everything. A changed row's part is subtracted as the row is read from
the file, so no write covers up corruption.
"""

from __future__ import annotations

import re
import sqlite3
from collections.abc import Iterable, Sequence
from itertools import count
from operator import mul
from typing import Final
from zlib import crc32

import msgspec
from xxhash import xxh3_64_intdigest

MODULUS: Final = (1 << 61) - 1
CREATE_TOKENS: Final = (
    "CREATE VIRTUAL TABLE IF NOT EXISTS temp.tokens USING fts5vocab(main, words, instance)"
)
"""SQL for a view of the table `words`, with a row for each token of each message."""
_PRIME: Final = 1_048_573
"""The weight of a text is a cube modulo this number. With plain row ids, corruption that turns the
rows 118 and 122 into twice 120 would keep the sum."""
_COLUMN_STEP: Final = 7_919
_TOKENS: Final = re.compile(rb"([0-9a-z\x80-\xff]{1,32768})[0-9a-z\x80-\xff]*")
"""The tokens of FTS5's tokenizer `ascii`, which cuts long ones."""
_encode: Final = msgspec.msgpack.Encoder().encode


def of_rows(rows: Iterable[Sequence[object]]) -> int:
    """Return the sum of the checksum parts of some rows of a plain table."""
    return sum(map(xxh3_64_intdigest, map(_encode, rows)))


def of_words(row_id: int, texts: Sequence[str]) -> int:
    """Return the checksum part of one row of the full-text table `words`. Each token's CRC is
    multiplied by its position, and by a weight that depends on the row and the column. `of_file`
    must compute the same sum in SQL."""
    total = 0
    for column, text in enumerate(texts):
        if text:
            weight = 1 + pow(row_id + column * _COLUMN_STEP, 3, _PRIME)
            tokens = _TOKENS.findall(text.encode().lower())
            total += weight * sum(map(mul, map(crc32, tokens), count(1)))
    return total


def of_schema(db: sqlite3.Connection) -> int:
    """Return the sum of the checksum parts of the statements that created the tables."""
    return of_rows(db.execute("SELECT name, sql FROM sqlite_master"))


def of_file(db: sqlite3.Connection, columns: Sequence[str]) -> int:
    """Read a whole index, and return its checksum: the schema, the plain tables, and the tokens in
    the `columns` of the full-text table. Each token counts with its CRC, times its position, times
    a weight for its row and column, as in `of_words`."""
    total = of_schema(db)
    for table in ("channels", "messages", "dead"):
        total += of_rows(db.execute(f"SELECT * FROM {table}"))
    numbers = " ".join(f"WHEN '{name}' THEN {number}" for number, name in enumerate(columns))
    db.execute(CREATE_TOKENS)
    select = f"""
        SELECT CAST(term AS BLOB), sum((1 + text * text * text % {_PRIME}) * (1 + offset))
        FROM (
            SELECT term, offset, (doc + CASE col {numbers} END * {_COLUMN_STEP}) % {_PRIME} AS text
            FROM tokens)
        GROUP BY term
    """
    total += sum(crc32(term or b"") * (places or 0) for term, places in db.execute(select))
    return total % MODULUS
