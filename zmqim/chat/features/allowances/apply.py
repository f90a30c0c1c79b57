"""Rules for the limits of `[public]`."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.codes import MessageFlag, Reason
from zmqim.chat.encoding import Done, encode
from zmqim.chat.features.allowances.model import (
    ALLOWANCE,
    WAIT_MS_END,
    AllowanceRow,
    FirstAnswerQuery,
    Spend,
    Spent,
)
from zmqim.chat.features.messages.model import DELETED_FLAG, Sent, decode_send
from zmqim.chat.features.partition.model import Rejected
from zmqim.chat.machine.rules import Rules
from zmqim.chat.machine.tables import Tables
from zmqim.ids import ms_of

_SYNC_ONCE: Final = int(MessageFlag.SYNC_ONCE)
_decode: Final = msgspec.msgpack.Decoder(AllowanceRow).decode


def _spend(state: Tables, spend: Spend) -> Spent:
    now_ms, waits = ms_of(state.applied.hlc), list(spend.used_ms)
    body = state.rows.get(ALLOWANCE, (spend.uid,))
    if body is not None:
        row = _decode(body)
        passed_ms = max(0, now_ms - row.at_ms)
        for limit, wait in enumerate(row.waits_ms[: len(waits)]):
            waits[limit] = min(waits[limit] + max(0, wait - passed_ms), WAIT_MS_END)
    is_granted = waits[spend.limit] + spend.wanted_ms <= spend.period_ms
    if is_granted:
        waits[spend.limit] += spend.wanted_ms
    state.rows.put(ALLOWANCE, (spend.uid,), encode(AllowanceRow(now_ms, waits)))
    return Spent(waits, is_granted)


def _first_answer(state: Tables, query: FirstAnswerQuery, hlc: int) -> Sent | Rejected | Done:
    send, messages = query.send, state.messages
    channel = state.heads.find(send.channel_type, send.channel_id, bool(send.flags & _SYNC_ONCE))
    if not channel.exists:
        return Done()
    first = messages.first(channel, messages.first_key(channel, send.from_uid, send.client_msg_no))
    if first is None or state.owners.frees_number(send, first):
        return Done()
    is_deleted = bool(decode_send(first.operation).flags & DELETED_FLAG)
    if is_deleted or messages.has_payload(channel, first.sequence, send.payload):
        return Sent(first.sequence, first.message_id, first.hlc, True)
    return Rejected(Reason.IDEMPOTENCY_CONFLICT)


RULES: Final[Rules] = Rules(operations={Spend: _spend}, queries={FirstAnswerQuery: _first_answer})
