"""Rules of the audit log."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.encoding import encode
from zmqim.chat.features.audit import model
from zmqim.chat.features.audit.model import (
    BY_KEY,
    BY_USER,
    ENTRY,
    Action,
    AuditPage,
    AuditQuery,
    RecordAction,
)
from zmqim.chat.features.reports.model import MODERATION, PAGE_ROWS_MAX
from zmqim.chat.machine.rules import Rules
from zmqim.chat.machine.tables import Tables
from zmqim.limits import PULL_BYTES_MAX

SEARCHED_ENTRIES_MAX = 1_000
"""Maximum number of audit entries that one page with a filter looks through. When reached: the page
is short, and its cursor leads on."""

_decode: Final = msgspec.msgpack.Decoder(tuple[int, Action]).decode


def _record(state: Tables, record: RecordAction) -> None:
    sort = MODERATION, BY_KEY if record.action.key else BY_USER
    number = 1
    for _, body in state.rows.last(ENTRY, sort, 1):
        number += _decode(body)[0]
    if number > model.AUDIT_ENTRIES_MAX:
        for values, body in state.rows.scan(ENTRY, sort, 1):
            if number - _decode(body)[0] >= model.AUDIT_ENTRIES_MAX:
                state.rows.delete_one(ENTRY, tuple(values))
    state.rows.put(ENTRY, (*sort, state.applied.hlc), encode((number, record.action)))


def _page(state: Tables, query: AuditQuery, hlc: int) -> AuditPage:
    limit = max(1, min(query.limit, PAGE_ROWS_MAX))
    wanted = max(SEARCHED_ENTRIES_MAX, limit + 1) if query.uid or query.channel_id else limit + 1
    rows: list[tuple[int, bytes]] = []
    for sort in (BY_KEY, BY_USER):
        last = state.rows.last(ENTRY, (MODERATION, sort), wanted, query.before)
        rows += [(values[-1], body) for values, body in last]
    rows = sorted(rows, reverse=True)[:wanted]
    entries: list[tuple[int, Action]] = []
    size = 0
    for stamp, body in rows:
        action: Action = _decode(body)[1]
        if _matches(query, action):
            if len(entries) == limit or size > PULL_BYTES_MAX // 2:
                return AuditPage(entries, entries[-1][0])
            entries.append((stamp, action))
            size += len(body)
    return AuditPage(entries, rows[-1][0] if len(rows) == wanted else 0)


def _matches(query: AuditQuery, action: Action) -> bool:
    if query.uid and query.uid != action.actor and query.uid not in action.uids:
        return False
    is_there = action.channel_type == query.channel_type and action.channel_id == query.channel_id
    return is_there or not query.channel_id


RULES: Final[Rules] = Rules(operations={RecordAction: _record}, queries={AuditQuery: _page})
