"""Long lists of uids, split into log entries of at most MEMBERS_PER_ENTRY_MAX uids.

One entry with 100,000 members would stop every replica for seconds.

`change_in_parts` serves partitions that still have the log version of 0.2. Other calls can get
between its entries, and if an entry fails, the changes of the entries before it stay.
"""

from __future__ import annotations

import secrets
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from zmqim import limits
from zmqim.chat.codes import ListAction
from zmqim.chat.features.long_changes.model import MEMBERS, ChangeSet, has_flags_last
from zmqim.chat.operations import AddMembers, ChangeList, RemoveMembers
from zmqim.chat.queries import ListQuery, MembersQuery
from zmqim.chat.results import MembersPage
from zmqim.http_api.calls.answer_room import AnswerRoom
from zmqim.http_api.calls.problems import Problem
from zmqim.http_api.partitions.requests import REQUEST_ID_BYTES, PartitionCalls


def request_id() -> bytes:
    """Return a new request id. A write that is repeated with the same id is done only once."""
    return secrets.token_bytes(REQUEST_ID_BYTES)


def slices(uids: Sequence[str]) -> Iterator[list[str]]:
    """Yield `uids` without repeats, in lists that fit into a log entry. If there are no uids, yield
    one empty list."""
    unique = list(dict.fromkeys(uids))
    size = limits.MEMBERS_PER_ENTRY_MAX
    for start in range(0, max(len(unique), 1), size):
        yield unique[start : start + size]


async def read_list(partitions: PartitionCalls, key: bytes, query: ListQuery) -> list[str]:
    """Return all uids of a blacklist or whitelist."""
    uids: list[str] = []
    room = AnswerRoom()
    while True:
        page = await partitions.read(key, query, MembersPage)
        room.take(sum(len(uid.encode()) for uid in page.uids))
        uids.extend(page.uids)
        if not page.more:
            return uids
        query = replace(query, after_uid=uids[-1])


async def change_in_parts(partitions: PartitionCalls, key: bytes, change: ChangeSet) -> None:
    """Make a change with the operations that version 0.2 knows."""
    name = change.channel_type, change.channel_id
    flags, is_reset = change.flags, change.action == ListAction.SET
    if flags is not None and not has_flags_last(flags, is_reset):
        await partitions.write(key, flags)
    if change.which != MEMBERS:
        await _change_list(partitions, key, change)
    elif change.action == ListAction.REMOVE:
        await _remove_members(partitions, key, *name, change.uids)
    elif change.action == ListAction.REMOVE_ALL:
        await _remove_all(partitions, key, *name)
    else:
        await _add_members(partitions, key, *name, change.uids, is_reset)
    if flags is not None and has_flags_last(flags, is_reset):
        await partitions.write(key, flags)


async def _change_list(partitions: PartitionCalls, key: bytes, change: ChangeSet) -> None:
    name = change.channel_type, change.channel_id, change.which

    async def write(action: int, uids: Sequence[str]) -> None:
        operations = [ChangeList(*name, action, part, request_id()) for part in slices(uids)]
        await _write_all(partitions, key, operations, len(uids))

    wanted = frozenset(change.uids)
    if change.action != ListAction.SET or len(wanted) <= limits.MEMBERS_PER_ENTRY_MAX:
        await write(change.action, change.uids)
        return
    # A SET with the first part would remove the uids of the later parts for a moment.
    old = await read_list(partitions, key, ListQuery(*name))
    await write(ListAction.ADD, change.uids)
    if leaving := [uid for uid in old if uid not in wanted]:
        await write(ListAction.REMOVE, leaving)


async def _add_members(
    partitions: PartitionCalls,
    key: bytes,
    channel_type: int,
    channel_id: str,
    uids: Sequence[str],
    reset: bool,
) -> None:
    """Add members, and create the channel if it does not exist. With `reset`, remove all other
    members.

    If the lists are too long for one log entry, readers may see some of the changes before the
    rest.
    """
    portions = list(slices(uids))
    first = await _members(partitions, key, channel_type, channel_id) if reset else None
    at_once = first is not None and _fits_one_entry(first) and len(portions) == 1
    operations = [
        AddMembers(channel_type, channel_id, part, at_once, request_id(), closed_too=True)
        for part in portions
    ]
    await _write_all(partitions, key, operations, len(uids))
    if reset and not at_once:
        await _remove_others(partitions, key, channel_type, channel_id, frozenset(uids))


async def _remove_all(
    partitions: PartitionCalls, key: bytes, channel_type: int, channel_id: str
) -> None:
    """Remove all members."""
    while not _fits_one_entry(page := await _members(partitions, key, channel_type, channel_id)):
        await _remove(partitions, key, RemoveMembers(channel_type, channel_id, page.uids))
        if not page.more:
            return
    await _remove(partitions, key, RemoveMembers(channel_type, channel_id, [], everyone=True))


def _fits_one_entry(first: MembersPage) -> bool:
    """Return True if one entry may look at all members. Such an entry also reads the rows of all
    former members."""
    return not first.more and not first.has_many_former


async def _remove_others(
    partitions: PartitionCalls,
    key: bytes,
    channel_type: int,
    channel_id: str,
    stays: frozenset[str],
) -> None:
    page = await _members(partitions, key, channel_type, channel_id)
    while page.uids:
        leaving = [uid for uid in page.uids if uid not in stays]
        if leaving:
            await _remove(partitions, key, RemoveMembers(channel_type, channel_id, leaving))
        if not page.more:
            return
        page = await _members(partitions, key, channel_type, channel_id, page.uids[-1])


async def _remove(partitions: PartitionCalls, key: bytes, operation: RemoveMembers) -> None:
    try:
        await partitions.write(key, replace(operation, request_id=request_id()))
    except Problem as problem:
        raise Problem(
            problem.status,
            problem.code,
            f"not all members were removed: {problem.msg}",
            hint="send the same call again",
            reason=problem.reason,
        ) from problem


async def _members(
    partitions: PartitionCalls, key: bytes, channel_type: int, channel_id: str, after: str = ""
) -> MembersPage:
    query = MembersQuery(channel_type, channel_id, after, limits.MEMBERS_PER_ENTRY_MAX)
    return await partitions.members(key, query)


async def _remove_members(
    partitions: PartitionCalls, key: bytes, channel_type: int, channel_id: str, uids: Sequence[str]
) -> None:
    """Remove `uids` from the members of a channel."""
    operations = [
        RemoveMembers(channel_type, channel_id, part, False, request_id()) for part in slices(uids)
    ]
    await _write_all(partitions, key, operations, len(uids))


async def _write_all(
    partitions: PartitionCalls,
    key: bytes,
    operations: Sequence[AddMembers | RemoveMembers | ChangeList],
    total: int,
) -> None:
    """Commit the operations one after the other. If an operation after the first one fails, the
    `Problem` says how many uids were applied."""
    for number, operation in enumerate(operations):
        try:
            await partitions.write(key, operation)
        except Problem as problem:
            if number == 0:
                raise
            applied = number * limits.MEMBERS_PER_ENTRY_MAX
            problem_here = Problem(
                problem.status,
                problem.code,
                f"stopped after {applied} of {total} uids: {problem.msg}",
                hint="send the same call again",
                reason=problem.reason,
            )
            raise problem_here from problem
