"""Rules of uploads, look-ups and the clean-up."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from zmqim.chat.codes import Reason
from zmqim.chat.features.files.holds import hold_files
from zmqim.chat.features.files.model import (
    CHARGED_BYTES_MIN,
    FILES_PAGE_MAX,
    FILES_PER_MESSAGE_MAX,
    STORED,
    UPLOADING,
    AbandonFile,
    Attachment,
    CleanUp,
    ConfirmFile,
    FileInfo,
    FileRow,
    HoldFiles,
    ReserveFile,
    SweepFiles,
)
from zmqim.chat.features.files.rows import bound_to, place_of
from zmqim.chat.features.groups.rows import group_of, moderates
from zmqim.chat.features.history.rows import is_deleted
from zmqim.chat.features.messages.model import MessageRow, SendMessage, decode_send
from zmqim.chat.features.messages.permissions import judge
from zmqim.chat.features.owners.model import SENDER_ERASED
from zmqim.chat.features.partition.model import Rejected
from zmqim.chat.features.profiles.model import ACCEPTED, Decision
from zmqim.chat.machine.rules import Rules
from zmqim.chat.machine.tables import Tables
from zmqim.chat.roles import GROUP_TYPE
from zmqim.ids import HLC_COUNTER_BITS, era_of, stamp_in_era, without_era
from zmqim.releases import V0_5

_GONE: Final = Decision("message_gone", "the file's message is gone, or the upload took too long")


def _reserve(state: Tables, reserve: ReserveFile) -> Decision | Rejected:
    files, hlc = state.files, state.applied.hlc
    if files.get(reserve.file_id) is not None:
        return ACCEPTED
    refusal = _missing_right(state, reserve)
    if refusal is not None:
        return refusal
    to = Attachment(reserve.channel_type, reserve.channel_id, reserve.uid, reserve.client_msg_no)
    deadline = without_era(hlc) + (reserve.wait_ms << HLC_COUNTER_BITS)
    row = FileRow(reserve.file_id, UPLOADING, to, FileInfo(reserve.size), hlc, deadline)
    message, chan16 = _earlier_message(state, reserve)
    if message is not None:
        send = decode_send(message.operation)
        row = bound_to(row, send, chan16, message.sequence, message.hlc)
        if is_deleted(message) or state.file_endings.has_ended(row, hlc):
            return _GONE
    index, place = place_of(row)
    if len(state.rows.scan(index, place, FILES_PER_MESSAGE_MAX)) == FILES_PER_MESSAGE_MAX:
        owner = "a profile" if row.is_avatar else "a message"
        return Decision("too_many_files", f"{owner} has at most {FILES_PER_MESSAGE_MAX} files")
    if 0 < reserve.quota < files.usage(reserve.uid) + max(reserve.size, CHARGED_BYTES_MIN):
        return Decision("quota_exceeded", "the user's files would pass the quota")
    files.put(row)
    return ACCEPTED


def _as_message(reserve: ReserveFile) -> SendMessage:
    return SendMessage(
        reserve.channel_type,
        reserve.channel_id,
        reserve.uid,
        reserve.client_msg_no,
        b"",
        privileged=reserve.privileged,
        backend=reserve.backend,
        owner=reserve.owner,
    )


def _missing_right(state: Tables, reserve: ReserveFile) -> Decision | Rejected | None:
    if 0 <= reserve.owner < state.owners.fence(reserve.uid):
        return SENDER_ERASED
    channel = state.heads.find(reserve.channel_type, reserve.channel_id)
    if reserve.client_msg_no:
        reason = judge(state.heads, channel, _as_message(reserve), state.sets)
        return None if reason is Reason.SUCCESS else Rejected(reason)
    if reserve.channel_type == GROUP_TYPE and not reserve.backend:
        group = group_of(state, channel)
        if group is None or not moderates(state, channel, group, reserve.uid, state.applied.hlc):
            return Decision("role_too_low", "only an owner or an admin of the group may do this")
    return None


def _earlier_message(state: Tables, reserve: ReserveFile) -> tuple[MessageRow | None, bytes]:
    """Return the message if it came before its file, with its `chan16`."""
    messages = state.messages
    for is_command in (False, True):
        channel = state.heads.find(reserve.channel_type, reserve.channel_id, is_command)
        if channel.exists and reserve.client_msg_no:
            key = messages.first_key(channel, reserve.uid, reserve.client_msg_no)
            message = messages.first(channel, key)
            if message is not None and not state.owners.frees_number(_as_message(reserve), message):
                return message, channel.chan16
    return None, b""


def _confirm(state: Tables, confirm: ConfirmFile) -> Decision:
    row, hlc = state.files.get(confirm.file_id), state.applied.hlc
    if row is None or state.file_endings.has_ended(row, hlc):
        return _GONE
    if not row.is_stored:
        deadline = without_era(hlc) + (confirm.wait_ms << HLC_COUNTER_BITS)
        state.files.put(replace(row, stage=STORED, info=confirm.info, deadline=deadline))
    return ACCEPTED


def _abandon(state: Tables, abandon: AbandonFile) -> None:
    # The row may be gone, if the gateway was paused for long before it wrote the bytes.
    state.file_endings.end(FileRow(abandon.file_id, UPLOADING), state.applied.hlc)


def _sweep(state: Tables, sweep: SweepFiles) -> CleanUp:
    for removal in sweep.removed:
        row = state.files.get(removal.file_id)
        if row is None or not row.removals or row.removals[0] != removal.due:
            continue
        if len(row.removals) > 1:
            state.files.put(replace(row, removals=row.removals[1:]))
        else:
            state.files.delete(row.file_id)
    endings, hlc = state.file_endings, state.applied.hlc
    ended_by = hlc
    if sweep.until_ms and state.version.number >= V0_5.log_version:
        ended_by = min(hlc, stamp_in_era(era_of(hlc), sweep.until_ms + 1) - 1)
    endings.sweep(ended_by)
    return CleanUp(endings.removals(hlc, FILES_PAGE_MAX), endings.needs_sweep(ended_by))


RULES: Final[Rules] = Rules(
    operations={
        ReserveFile: _reserve,
        ConfirmFile: _confirm,
        AbandonFile: _abandon,
        SweepFiles: _sweep,
        HoldFiles: hold_files,
    },
    look_ahead={ReserveFile: _earlier_message},
)
