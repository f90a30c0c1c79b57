"""Rules of read marks and receipts."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from zmqim.chat.encoding import Operation
from zmqim.chat.features.conversations.model import ConversationRow, MoveCursor
from zmqim.chat.features.receipts.model import (
    Marked,
    MarkRead,
    NoteRead,
    ReadMark,
)
from zmqim.chat.features.receipts.ticks import is_news, note_read, read_reports
from zmqim.chat.machine.rules import Change, Rules
from zmqim.chat.machine.tables import Tables


def moves_nothing(
    state: Tables, operation: Operation, pending: Iterable[Operation], has_ticket: bool
) -> bool:
    """Return True for read marks that need no log entry. `pending` are the unapplied entries."""
    if isinstance(operation, NoteRead):
        return not is_news(state, operation)
    if isinstance(operation, MarkRead):
        for mark in operation.marks:
            markable = _markable_row(state, mark)
            if markable is None or markable.read < mark.sequence:
                return False
        return True
    if not isinstance(operation, MoveCursor) or operation.listed or operation.deleted:
        return False
    # Without an entry nobody remembers the request id, so a late copy could end a later "mark as
    # unread". Only the ticket of /conversations/clearUnread rules that out.
    if operation.marked_count == 0 and not (has_ticket and operation.read):
        return False
    row = state.conversations.get(operation.uid, operation.channel_type, operation.channel_id)
    if operation.read > row.read or operation.marked_count > 0 or row.marked_count:
        return False
    uid = operation.uid
    return not any(isinstance(one, MoveCursor) and one.uid == uid for one in pending)


def _markable_row(state: Tables, mark: ReadMark) -> ConversationRow | None:
    if 0 <= mark.owner < state.owners.fence(mark.uid):
        return None
    row = state.conversations.stored(mark.uid, mark.channel_type, mark.channel_id)
    return None if row is None or row.marked_count else row


def _mark(state: Tables, operation: MarkRead) -> Change:
    moves: list[MoveCursor] = []
    refused: list[int] = []
    for place, mark in enumerate(operation.marks):
        row = _markable_row(state, mark)
        if row is None:
            refused.append(place)
        elif mark.sequence > row.read:
            move = MoveCursor(mark.uid, mark.channel_type, mark.channel_id, mark.sequence)
            state.conversations.move(state.applied.hlc, move)
            moves.append(move)
    return Change(None, read_reports(state, moves), Marked(refused))


RULES: Final[Rules] = Rules(operations={MarkRead: _mark, NoteRead: note_read})
