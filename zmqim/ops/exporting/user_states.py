"""Exports the account state and settings of users. Only history format 2 has these lines."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, Final

from msgspec.msgpack import decode

from zmqim.chat.features.allowances.model import ALLOWANCE, AllowanceRow
from zmqim.chat.features.files.model import AVATARS, STORED
from zmqim.chat.features.groups.model import RESERVATIONS, Reservation
from zmqim.chat.features.last_seen.model import LAST_SEEN, LastSeen
from zmqim.chat.features.overview.model import SETTINGS, Settings
from zmqim.chat.features.profiles.model import PROFILE, ProfileRow
from zmqim.chat.features.users.endings import time_of_logout
from zmqim.chat.features.users.model import LOGOUT, USER
from zmqim.chat.machine.rows.declared import KeyValues
from zmqim.chat.machine.tables import Tables
from zmqim.chat.schema.row_kinds import RowKind
from zmqim.ops.exporting.output import Line, Output, place_of
from zmqim.ops.exporting.people import People
from zmqim.ops.exporting.selection import EVERYTHING, Selection
from zmqim.ops.importing import states

_PAGE_ROWS: Final = 1_000


def rows_of(state: Tables, kind: RowKind, *owner: bytes) -> Iterator[tuple[list[Any], bytes]]:
    """Yield the key parts and the body of each row of a kind. With `owner`, only those of one
    channel."""
    after: KeyValues = ()
    while rows := state.rows.scan(kind, owner, _PAGE_ROWS, after):
        yield from rows
        if len(rows) < _PAGE_ROWS:
            return
        after = tuple(rows[-1][0][len(owner) :])


def write_users(
    state: Tables, people: People, output: Output, selection: Selection = EVERYTHING
) -> None:
    """Write the state of each user of one partition: bans, chosen profile, avatar, last-seen time,
    conversation settings, logouts, use of rate limits, and the times of created groups.

    Profiles, last-seen times and settings of erased users are left out.
    """
    write = output.write_state

    def selected(kind: RowKind) -> Iterator[tuple[list[Any], bytes]]:
        return (one for one in rows_of(state, kind) if selection.has_user(one[0][0]))

    def current(kind: RowKind) -> Iterator[tuple[list[Any], bytes]]:
        found = selected(kind)
        return (one for one in found if not people.is_erased_after(one[0][0], state.applied.hlc))

    for (uid,), _ in selected(USER):
        if user := state.users.find(uid):
            write(states.Account(user.ban, user.send_ban, user.allow_stranger), {"uid": uid})
    for (uid,), body in current(PROFILE):
        row = decode(body, type=ProfileRow)
        if row.is_chosen:
            write(states.ChosenProfile(), {"uid": uid})
        write_avatar(state, output, (1, uid), row.profile.avatar, {"uid": uid})
    for (uid,), body in current(LAST_SEEN):
        seen = decode(body, type=LastSeen)
        write(states.LastSeen(seen.seconds, seen.is_hidden), {"uid": uid})
    for (uid, channel_type, channel_id), body in current(SETTINGS):
        if people.has_former_marks(state.conversations.get(uid, channel_type, channel_id)):
            continue
        settings: Any = decode(body, type=Settings)
        place = place_of(channel_type, channel_id, uid) | {"uid": uid}
        write(states.Settings(settings.notify, settings.pinned), place)
    for (uid, devices), _ in selected(LOGOUT):
        write(states.Logout(devices, time_of_logout(state, uid, devices)), {"uid": uid})
    for (uid,), body in selected(ALLOWANCE):
        spent = decode(body, type=AllowanceRow)
        write(states.Allowance(spent.at_ms, spent.waits_ms), {"uid": uid})
    for (uid,), body in selected(RESERVATIONS):
        times = [one.time_ms for one in decode(body, type=list[Reservation])]
        write(states.MadeGroups(times), {"uid": uid})


def write_avatar(
    state: Tables, output: Output, owner: tuple[int, str], address: str, place: Line
) -> None:
    """Copy the uploaded avatar that a profile refers to, and write its line.

    `owner` is (channel type, id), with the type 1 for a user. `address` is the avatar's URL, and
    `place` has the line's fields that identify the owner. Format 1 has no such line.
    """
    if not address or output.version < 2:
        return
    for row in state.files.listed(AVATARS, owner):
        is_shown = row.stage == STORED and not state.file_endings.has_ended(row, state.applied.hlc)
        if is_shown and row.file_id in address and (file := output.copy_file(row)):
            output.write_state(states.Avatar(address), place | {"files": [file]})
