"""The steps of an import: read all nodes, write the new cluster, and compare the two."""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import closing
from pathlib import Path
from sqlite3 import Connection
from tempfile import TemporaryDirectory
from time import time
from typing import Final, TextIO

from zmqim.base.disk.files import disk_errors, sync_file
from zmqim.chat.channels import SYSTEM_UIDS
from zmqim.chat.codes import ListName
from zmqim.errors import UsageError
from zmqim.node.folders import DataFolder
from zmqim.ops.backup.restoring.new_storages import NewStorages
from zmqim.ops.backup.restoring.restore import move_in, restoring_into
from zmqim.ops.importing.scratch import open_scratch
from zmqim.ops.importing.writing.target import Target, is_valid_name
from zmqim.ops.wukongim.data.nodes import ROWS, Node, kept_stopped
from zmqim.ops.wukongim.data.records import Device, Flags, Lane, Member, Name, User
from zmqim.ops.wukongim.data.report import Finding, Report
from zmqim.ops.wukongim.data.source.directory import Directory
from zmqim.ops.wukongim.data.source.histories import Histories
from zmqim.ops.wukongim.data.source.lost_conversations import LostConversations
from zmqim.ops.wukongim.data.source.names import Names
from zmqim.ops.wukongim.data.source.rows import Kind
from zmqim.ops.wukongim.data.source.slots import Slots
from zmqim.ops.wukongim.data.writing.comparison import Comparison
from zmqim.ops.wukongim.data.writing.directory import DirectoryWriter
from zmqim.ops.wukongim.data.writing.messages import HistoryWriter
from zmqim.ops.wukongim.data.writing.streams import StreamWriter
from zmqim.topology import Topology

NOTES_NAME: Final = "wukongim-import.jsonl"
"""The file in the new data folder with all records that were changed or left out."""
_WORK: Final = ".import"

Progress = Callable[[str], None]


def import_cluster(
    nodes: Sequence[Node],
    topology: Topology,
    data: DataFolder,
    progress: Progress,
    ignored: Collection[str] = (),
) -> Report:
    """Write the folders of all storage nodes of the topology into `data`, or nothing at all.
    `ignored` lists the findings that the operator accepts although they give users more access."""
    check_outside(data.path, nodes)
    with kept_stopped(nodes), restoring_into(data) as place, disk_errors(data.path):
        (place / _WORK).mkdir(mode=0o700)
        notes = place / _WORK / NOTES_NAME
        with _private_file(notes) as file:
            report = Report(file, progress)
            _run(nodes, topology, place, report, is_dry=False, ignored=ignored)
        sync_file(notes)
        move_in(topology, data)
        notes.rename(data.path / NOTES_NAME)
    return report


def dry_run(
    nodes: Sequence[Node], topology: Topology, notes: Path | None, progress: Progress
) -> Report:
    """Return the report of an import, and leave nothing behind except the new file `notes`."""
    with kept_stopped(nodes), TemporaryDirectory(prefix="zmqim-") as temporary:
        place = Path(temporary)
        notes = notes or place / NOTES_NAME
        check_outside(notes, nodes)
        with disk_errors(notes), _private_file(notes) as file:
            (place / _WORK).mkdir()
            report = Report(file, progress)
            _run(nodes, topology, place, report, is_dry=True)
    return report


def check_outside(path: Path, nodes: Sequence[Node]) -> None:
    """Raise UsageError if `path` is in the data folder of a node."""
    for node in nodes:
        if path.resolve().is_relative_to(node.folder.resolve()):
            raise UsageError(
                f"{path} is inside of {node.folder}, and the import never writes there.",
                hint="Name a place outside of WuKongIM's data folder.",
            )


def _private_file(path: Path) -> TextIO:
    """Create a new text file that only its owner may read, and open it for writing."""
    return open(path, "x", encoding="ascii", opener=lambda name, flags: os.open(name, flags, 0o600))


def _run(
    nodes: Sequence[Node],
    topology: Topology,
    place: Path,
    report: Report,
    *,
    is_dry: bool,
    ignored: Collection[str] = (),
) -> None:
    """Read all nodes, and write the new cluster into `place`. Unless this is a dry run, compare the
    result with the source."""
    if days := [days for _, days in topology.retention_days if days]:
        report.note(Finding.RETENTION, f"the shortest retention is {min(days)} days")
    scratch_path = place / _WORK / "scratch.sqlite"
    with open_scratch(scratch_path) as scratch:
        lost = LostConversations(scratch, report)
        directory, histories = _read(nodes, scratch, lost, report)
        if not is_dry:  # Chat is down, so do not let the operator wait for an error.
            report.check_access(ignored)
        comparison = Comparison(scratch)
        with closing(NewStorages(place, topology)) as new:
            target = Target(new, int(time() * 1_000), drops_messages=is_dry)
            writer = DirectoryWriter(target, comparison, report)
            streams = StreamWriter(scratch, target, comparison, report)
            for name, lanes in directory.of_channels(Kind.LANE, Lane):
                streams.keep(name, lanes)
            report.cover(0.3, 0.7)
            report.begin("Writing messages", histories.message_count())
            for history in histories.read():
                name = history.name
                if is_valid_name(name.base):
                    messages = HistoryWriter(name, target, streams, report)
                    messages.write(lost.watched(history), comparison)
                    writer.add_named_users(name.base)
                    continue
                for message in history.messages:
                    subject = f"message {message.sequence} of {name}"
                    report.note(Finding.BAD_NAME, subject, [name, message])
            streams.note_the_rest()
            report.cover(0.7, 0.8)
            report.begin("Writing users, channels and conversations")
            _write_directory(directory, lost, writer)
            target.finish()
        scratch.commit()
        report.disk_bytes = target.disk_bytes + scratch_path.stat().st_size
        if is_dry:
            for uid in directory.uids_without_token():
                report.count_tokenless(uid)
        else:
            report.check_access(ignored)
            comparison.run(place, topology, report)


def _read(
    nodes: Sequence[Node], scratch: Connection, lost: LostConversations, report: Report
) -> tuple[Directory, Histories]:
    """Collect all records except messages into the scratch database, and survey the messages."""
    report.begin("Reading WuKongIM's data")
    names = Names(scratch, report)
    directory = Directory(scratch, Slots(nodes, report, lost.add_removal), names, report)
    histories = Histories(scratch, nodes, names, report)
    for number, node in enumerate(nodes):
        directory.collect_files(node)
        shards = node.shards(ROWS)
        for at, shard in enumerate(shards):
            report.cover(0, 0.3, number * len(shards) + at, len(nodes) * len(shards))
            report.begin(f"Reading {shard}")
            store = node.open(shard)
            if store.torn_log is not None:
                report.note(Finding.TORN_LOG, str(store.torn_log))
            directory.collect_shard(number, store)
            histories.survey_shard(number, store)
            del store  # Otherwise two shards would be in memory while the next one opens.
    return directory, histories


def _write_directory(
    directory: Directory, lost: LostConversations, writer: DirectoryWriter
) -> None:
    """Write users, tokens, channels, members, lists and conversations, in this order.

    If a node has lost unsaved conversations at its stop (`is_whole` is False), these are derived
    from the members' join times.
    """
    for user in directory.of_users(Kind.USER, User):
        writer.write_user(user)
    for device in directory.of_users(Kind.DEVICE, Device):
        writer.write_device(device)
    for name, records in directory.of_channels(Kind.CHANNEL, Flags):
        for flags in records:
            writer.write_flags(name, flags)
    writer.write_list(Name(*SYSTEM_UIDS), directory.of_users(Kind.SYSTEM_UID, User), None)
    for name, members in directory.of_channels(Kind.MEMBER, Member):
        writer.write_list(name, _joining(name, members, None if directory.is_whole else lost), None)
    for name, users in directory.of_channels(Kind.DENIED, User):
        writer.write_list(name, _denied(name, users, lost), ListName.DENY)
    for name, users in directory.of_channels(Kind.ALLOWED, User):
        writer.write_list(name, users, ListName.ALLOW)
    for conversation in directory.conversations():
        writer.write_conversation(conversation)
        name = Name(conversation.channel_type, conversation.channel_id)
        if is_valid_name(name.base):
            lost.settle(name, conversation.uid)
    for conversation in lost.derive(() if directory.is_whole else directory.uids()):
        writer.write_conversation(conversation)


def _joining(
    name: Name, members: Iterator[Member], lost: LostConversations | None
) -> Iterator[User]:
    """Yield the members as users. If `lost` is given, tell it when each member joined, so that it
    can derive the conversations that WuKongIM had not saved."""
    for uid, joined_ms in members:
        if lost is not None:
            lost.add_member(name, uid, joined_ms)
        yield User(uid)


def _denied(name: Name, users: Iterator[User], lost: LostConversations) -> Iterator[User]:
    """Yield the users of a deny list, and tell `lost` not to derive conversations for them.
    WuKongIM removes their conversations on purpose."""
    for user in users:
        lost.settle(name, user.uid)
        lost.settle(name.commands, user.uid)
        yield user
