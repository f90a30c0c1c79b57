"""Rules of deletion, erasure and retention. They also carry out the declared fates of all rows."""

from __future__ import annotations

from typing import Final

from zmqim.chat.channels import route_key_of_user
from zmqim.chat.features.changes.deleted import count_deletion
from zmqim.chat.features.deletions.model import (
    DeleteMessages,
    DropHashes,
    Erased,
    EraseUser,
    Erasure,
    ErasureQuery,
    Expire,
)
from zmqim.chat.features.users.model import ClearToken
from zmqim.chat.features.users.rows import EVERY_FLAG
from zmqim.chat.machine.rules import Change, Rules
from zmqim.chat.machine.tables import Tables
from zmqim.ring.partitions import partition_of


def _delete_messages(state: Tables, operation: DeleteMessages) -> Change:
    channel = state.heads.find(operation.channel_type, operation.channel_id)
    hlc, last = state.applied.hlc, channel.head.last_sequence
    sequences = [one for one in operation.sequences if 0 < one <= last]
    state.deletions.delete(hlc, channel.chan16, sequences)
    if min(operation.upto, last) > 0:
        state.deletions.delete_beginning(hlc, channel.chan16, min(operation.upto, last))
    channel.newest = None
    return Change(count_deletion(state, channel, operation))


def _erase_user(state: Tables, operation: EraseUser) -> Change | None:
    uid = operation.uid
    state.deletions.erase(state.applied.hlc, uid)
    state.heads.forget_newest()
    state.rows.delete_naming(uid)
    if partition_of(route_key_of_user(uid), state.partitions) != state.partition:
        return None
    notice = state.users.clear_token(state.applied.index, ClearToken(uid, EVERY_FLAG))
    state.users.forget(uid)
    state.rows.delete_of_user(uid)
    return Change(notice)


def _erased(state: Tables, operation: Erased) -> None:
    state.sealed.erase(operation.upto)
    for place in operation.streams:
        state.rows.delete_of_message(place)


def _expire(state: Tables, operation: Expire) -> None:
    state.retention.expire(operation.bounds)
    state.heads.forget_newest()


def _drop_hashes(state: Tables, operation: DropHashes) -> None:
    """Do nothing more, because each operation raises the partition to its declared version."""


def _erasure(state: Tables, query: ErasureQuery, hlc: int) -> Erasure:
    return Erasure(state.deletions.is_erasing(query.uid), state.users.was_erased(query.uid))


RULES: Final[Rules] = Rules(
    operations={
        DeleteMessages: _delete_messages,
        EraseUser: _erase_user,
        Erased: _erased,
        Expire: _expire,
        DropHashes: _drop_hashes,
    },
    queries={ErasureQuery: _erasure},
)
