"""Writes all sorted records: first the files, then the users, and then channel by channel."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby
from typing import Any

from zmqim.chat.channels import named_in
from zmqim.chat.roles import GROUP_TYPE
from zmqim.ids import Channel
from zmqim.ops.importing import notes
from zmqim.ops.importing.checks import OF_USERS
from zmqim.ops.importing.phases import Phase
from zmqim.ops.importing.records import Group, Member, Message, Reaction, Read, Record, State
from zmqim.ops.importing.report import Report
from zmqim.ops.importing.writing.changes import LaterChanges, Leavers
from zmqim.ops.importing.writing.channel_import import SCHEMA, ChannelImport, Job
from zmqim.ops.importing.writing.channel_states import StateWriter
from zmqim.ops.importing.writing.conversations import ConversationWriter
from zmqim.ops.importing.writing.deleted_accounts import write_deleted_accounts
from zmqim.ops.importing.writing.files import ImportedFiles
from zmqim.ops.importing.writing.held_messages import HeldMessages
from zmqim.ops.importing.writing.members import end_group, write_group, write_members
from zmqim.ops.importing.writing.messages import MessageWriter
from zmqim.ops.importing.writing.user_states import write_user_states


def write_history(job: Job, files: ImportedFiles) -> None:
    """Add the records to the target. The report gets each record that the target cannot take."""
    records, report = job.records, job.report
    job.scratch.executescript(SCHEMA)
    if records.file_count:
        report.begin(Phase.FILES, records.file_count)
        files.store(_new_with_files(job), job.target)
    report.begin(Phase.USERS, records.user_count)
    old_index = job.target.index
    job.target.index += 1  # So a user's version tells whether this import has added the user.
    job.users.write(records.users())
    report.begin(Phase.CHANNELS, records.count)
    held = HeldMessages(job.scratch)
    of_users: Iterator[Any] = iter(())
    for name, of_channel in records.channels():
        if name == OF_USERS:
            of_users = of_channel  # They come last.
            break
        _write_channel(ChannelImport(job, name), _counted(of_channel, report), files)
        job.target.end_channel(held)
    if held.size:
        report.begin(Phase.MESSAGES, held.size)
        job.target.store_held(held, report.add)
        report.disk_bytes += held.size
    write_user_states(job, of_users, files, old_index)
    write_deleted_accounts(job, old_index)


def _new_with_files(job: Job) -> Iterator[tuple[Channel, Message | State]]:
    """Yield the avatars, and the messages with files that the import will really add."""
    for name, message in job.records.with_files():
        if isinstance(message, State):
            yield name, message
            continue
        work = ChannelImport(job, name)
        if not (work.stored_sequence(message) or work.obstacle_of(message)):
            yield name, message
        job.target.wrote()  # This also empties the cache of heads.


def _counted(records: Iterator[Record], report: Report) -> Iterator[Record]:
    """Pass on the records, and advance the progress display for each."""
    for record in records:
        report.advance()
        yield record


def _write_channel(work: ChannelImport, records: Iterator[Any], files: ImportedFiles) -> None:
    """Write all records of one channel, which come sorted by their kind."""
    leavers, changes = Leavers(work), LaterChanges(work)
    messages = MessageWriter(work, files, leavers, changes)
    conversations = ConversationWriter(work)
    states: Iterator[State] = iter(())
    for kind, of_kind in groupby(records, type):
        some: Iterator[Any] = of_kind
        if kind in (Group, Member) and not work.is_new:
            some = leavers.listing(some)
        if kind is Group:
            write_group(work, some)
        elif kind is Member:
            write_members(work, some)
        elif kind is Message:
            messages.write(some)
        elif kind is Reaction:
            messages.react(some)
        elif kind is Read:
            conversations.keep_marks(some)
        else:
            states = some  # They come last, and correct what the other records have led to.
            break
    leavers.settle(has_new_data=False)
    changes.apply()
    end_group(work)
    conversations.write()
    StateWriter(work, files).write(states)
    _count_channel(work)
    work.job.target.wrote()


def _count_channel(work: ChannelImport) -> None:
    """Count the channel as a new or a known group or direct chat. Report a new group without
    members."""
    report, channel = work.job.report, work.log.channel
    if not channel.exists:
        return
    kind = "direct chats" if named_in(*work.name) else "groups"
    (report.counts if work.is_new else report.known)[kind] += 1
    if work.is_new and work.name[0] == GROUP_TYPE and not channel.head.member_count:
        report.note(notes.NO_MEMBERS, "", 0, f"The group {work.name[1]!r}.")
