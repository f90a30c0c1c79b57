"""Writes a channel with its profile, its members and their roles."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from itertools import islice, pairwise

from zmqim.chat.features.groups.model import ChangeGroup, GroupRow
from zmqim.chat.features.groups.rows import group_of, put_group
from zmqim.chat.features.members.model import AddMembers, UpsertChannel
from zmqim.chat.features.profiles.model import NO_PATCH, NO_PROFILE, Decision
from zmqim.chat.machine.rows.keys import DENY_TAG, MEMBER_TAG
from zmqim.chat.roles import GROUP_TYPE, MEMBER
from zmqim.limits import MEMBERS_PER_ENTRY_MAX
from zmqim.ops.importing import notes
from zmqim.ops.importing.checks import patch_of
from zmqim.ops.importing.records import Group, Member
from zmqim.ops.importing.sorter import note_repeat
from zmqim.ops.importing.writing.channel_import import ChannelImport
from zmqim.ops.importing.writing.deleted_accounts import mark_deleted
from zmqim.ops.importing.writing.target import RECORD_BYTES


def write_group(work: ChannelImport, groups: Iterator[Group]) -> None:
    """Create the channel from the first group record, and report the other records as repeats. An
    archived group gets a send ban. A channel keeps a profile that it already has."""
    first, target, tables = next(groups), work.job.target, work.tables
    for repeat in groups:
        note_repeat(work.job.report, first, repeat, f"The group {repeat.channel!r}")
    if work.is_new:
        target.apply(tables, UpsertChannel(*work.name, send_ban=first.is_archived))
    if problem := _write_profile(work, first):
        work.note(problem, first, "The profile")
    elif not _has_same_state(work, first):
        work.note(notes.CHANGED_SINCE, first, "The right to write")
    else:
        work.job.report.took(first)


def write_members(work: ChannelImport, members: Iterator[Member]) -> None:
    """Add the members whom the channel never had. Owners come first, and then admins.

    If two input files list different members or roles for the channel, add a warning. `digests`
    sums up each file's list for this comparison.
    """
    target, tables = work.job.target, work.tables
    digests: Counter[str] = Counter()
    while batch := list(islice(members, MEMBERS_PER_ENTRY_MAX)):
        new: dict[str, Member] = {}
        for member in batch:
            digests[member.source] += hash((member.uid, member.role))
            if member.uid in new:
                work.note(notes.REPEAT, member, f"The member {member.uid!r}")
            elif _is_addable(work, member):
                new[member.uid] = member
        if not new:
            continue
        target.apply(tables, AddMembers(*work.name, list(new)))
        work.job.report.counts["members"] += len(new)
        target.wrote(RECORD_BYTES * len(new))
        for member in new.values():
            if work.old_last:  # Another customer's group may have the same id.
                work.note(notes.NEW_READERS, member, f"The member {member.uid!r}")
            if member.role != MEMBER:
                _set_role(work, member)
            if member.is_account_deleted:
                mark_deleted(work.job, member.uid)
            work.job.report.took(member)
    # One list may be older, and have a person who has left since.
    for first, other in pairwise(digests):
        if digests[first] != digests[other]:
            text = f"{work.name[1]!r} has other members or roles in {first}."
            work.job.report.tell(notes.JOINED_LISTS, other, 0, text)


def end_group(work: ChannelImport) -> None:
    """Give a new group its row, without which lists of conversations show no member count."""
    channel = work.log.channel
    if work.is_new and work.name[0] == GROUP_TYPE and channel.exists:
        put_group(work.tables, channel, group_of(work.tables, channel) or GroupRow())


def _write_profile(work: ChannelImport, record: Group) -> notes.Reason | None:
    """Store the profile, or return why the channel does not take it."""
    patch = patch_of(record)
    if patch == NO_PATCH:
        return None
    if obstacle := work.obstacle(""):
        return obstacle
    group = group_of(work.tables, work.log.channel) or GroupRow()
    if group.profile == NO_PROFILE and not group.version:  # A change may have emptied it.
        work.job.target.apply(work.tables, ChangeGroup(*work.name, "", "update", patch=patch))
        return None
    return None if patch.applied_to(group.profile) == group.profile else notes.CHANGED_SINCE


def _has_same_state(work: ChannelImport, record: Group) -> bool:
    """Return False if only the input has the channel as archived. With --apply-changes, archive the
    channel and return True."""
    channel = work.log.channel
    if channel.head.send_ban or not record.is_archived:
        return True
    if work.job.applies_changes:
        work.tables.heads.changed(channel)
        channel.head.send_ban = True
        work.note(notes.APPLIED, record, "The right to write")
    return work.job.applies_changes


def _is_addable(work: ChannelImport, member: Member) -> bool:
    """Return True for a new member. Count or report any other member record.

    These are a repeat within this import, a stored member, an erased user or disbanded group, and a
    user whom the cluster has removed or blacklisted.
    """
    tables, channel, uid = work.tables, work.log.channel, member.uid
    subject = f"The member {uid!r}"
    old = tables.sets.get(MEMBER_TAG, channel, uid)
    if old is not None and old.version > work.old_index:
        work.note(notes.REPEAT, member, subject)
    elif old is not None and old.present:
        work.job.report.known["members"] += 1
        if member.role != (group_of(tables, channel) or GroupRow()).roles.get(uid, MEMBER):
            work.note(notes.CHANGED_SINCE, member, f"The role of {uid!r}")
        else:
            work.job.report.took(member)
    elif obstacle := work.obstacle(uid):
        work.note(obstacle, member, subject)
    elif old is not None or (not work.is_new and tables.sets.holds(DENY_TAG, channel, uid)):
        work.note(notes.REMOVED, member, subject)
    else:
        return True
    return False


def _set_role(work: ChannelImport, member: Member) -> None:
    """Make a new member an owner or admin. If the group rejects that, report that the user stays a
    plain member."""
    change = ChangeGroup(*work.name, "", "set_role", [member.uid], role=member.role)
    result = work.job.target.apply(work.tables, change).result
    if isinstance(result, Decision) and result.code:
        work.note(notes.NO_ROLE, member, f"{member.uid!r} is no {member.role}, as {result.text},")
