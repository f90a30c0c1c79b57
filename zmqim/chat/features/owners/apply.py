"""Rules of the three steps of an erasure. `zmqim.http_api.users.eraser` takes them in order."""

from __future__ import annotations

from typing import Final

from zmqim.chat.channels import named_in
from zmqim.chat.encoding import encode
from zmqim.chat.features.conversations.model import (
    DeriveConversations,
    decode_conversation,
)
from zmqim.chat.features.deletions.apply import erase_messages, erase_rows
from zmqim.chat.features.deletions.model import EraseUser
from zmqim.chat.features.members.apply import forget_member
from zmqim.chat.features.owners.model import (
    OWNER,
    REUSED,
    BeginErasure,
    Begun,
    EndErasure,
    ForgetUser,
    OwnerRow,
)
from zmqim.chat.features.owners.rows import NO_FENCE, erased_upto
from zmqim.chat.features.parking.model import WATCHER
from zmqim.chat.machine.rules import Change, Rules
from zmqim.chat.machine.tables import Tables
from zmqim.limits import CONVERSATIONS_PAGE_MAX


def _begin(state: Tables, operation: BeginErasure) -> Begun:
    uid = operation.uid
    erase_messages(state, uid)
    _set_fence(state, uid, max(operation.number, state.owners.fence(uid), 0))
    return Begun(state.applied.index, state.applied.hlc)


def _lift_fence(state: Tables, operation: EraseUser) -> None:
    """Let every owner send, because the erasure of version 0.2 gives the next owner no number."""
    if state.owners.fence(operation.uid) != NO_FENCE:
        _set_fence(state, operation.uid, 0)


def _set_fence(state: Tables, uid: str, number: int) -> None:
    state.owners.set_fence(uid, number)
    state.rows.delete_one(REUSED, (uid,))


def _forget(state: Tables, operation: ForgetUser) -> Change | None:
    uid, kind, name = operation.uid, operation.channel_type, operation.channel_id
    channel = state.heads.find(kind, name)
    floor = channel.head.last_sequence, state.heads.find(kind, name, True).head.last_sequence
    if uid in named_in(kind, name) and floor != (0, 0):
        state.heads.changed(channel)
        channel.head.floors[uid] = floor
    member = state.sets.of_member(channel, uid)
    if member is None or (member.present and member.version > operation.begun_at):
        return None
    state.rows.delete_one(WATCHER, (channel.chan16, uid))
    return Change(forget_member(state, channel, uid))


def _end(state: Tables, operation: EndErasure) -> Change:
    uid = operation.uid
    owner = _latest(state.owners.owner(uid), operation)
    reports = _later_reports(state, uid, owner)
    notice = erase_rows(state, uid)
    state.rows.put(OWNER, (uid,), encode(owner))
    # No channel reports these changes again. The read positions must not return with them.
    for report in reports:
        state.conversations.derive(state.applied.hlc, report)
    return Change(notice)


def _latest(owner: OwnerRow, operation: EndErasure) -> OwnerRow:
    """Return the higher of all numbers, because two erasures at once can end in any order."""
    return OwnerRow(
        max(owner.number, operation.number),
        _higher(owner.begun_at, operation.begun_at),
        _higher(owner.stamps, operation.stamps),
    )


def _higher(old: tuple[int, ...], new: tuple[int, ...]) -> tuple[int, ...]:
    return tuple(map(max, old, new)) if len(old) == len(new) else new


def _later_reports(state: Tables, uid: str, owner: OwnerRow) -> list[DeriveConversations]:
    """Return the reports that have arrived for the next owner during the erasure."""
    reports: list[DeriveConversations] = []
    after = b""
    while True:
        bodies, after = state.conversations.page(uid, after, CONVERSATIONS_PAGE_MAX)
        for body in bodies:
            row = decode_conversation(body)
            kind, name = row.channel_type, row.channel_id
            if row.version > erased_upto(owner, kind, name):
                at = row.version, row.joined, row.joined_commands
                reports.append(DeriveConversations(kind, name, [uid], row.present, *at))
        if not after:
            return reports


RULES: Final[Rules] = Rules(
    operations={BeginErasure: _begin, ForgetUser: _forget, EndErasure: _end},
    queries={},
    before={EraseUser: _lift_fence},
)
