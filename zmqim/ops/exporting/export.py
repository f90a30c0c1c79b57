"""The steps of an export: read all users, then the channels of one partition after the other.

For the manual:

After an import of format 2, each user sees, counts and may do the same as before, except that more
uids are known. If you export that cluster again, the two exports differ in three ways:

| what differs | why |
|---|---|
| further `account` lines | Each `uid` and `to` in a line of format 1 becomes a known user. |
| ids such as `deleted 126` | The id of a deleted message has its sequence number. |
| the numbers in `order` | They only sort the edits and removals of one channel. |

So users can reach a member who has never logged in, even with `known_uids_only`. In format 1, an
erased uid can become known too, through a membership or the other user's side of a direct chat. The
uid has no profile and no messages, but it accepts messages, and the list of users shows it. Erase
it again.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from shutil import rmtree
from typing import Final

from zmqim.base.disk.files import create_folder, disk_errors, locked_folder, sync_folder
from zmqim.base.disk.names import is_litter
from zmqim.chat.features.members.model import HEAD, decode_head_row
from zmqim.chat.machine.rows.declared import KeyValues
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.tables import Tables
from zmqim.chat.segments.segment import BlockCache
from zmqim.errors import DamagedData, UsageError
from zmqim.ids import stamp_from
from zmqim.ops.backup.folder import BackupSet, Source, damaged_file
from zmqim.ops.backup.rows_file import read_rows
from zmqim.ops.backup.segment_file import open_segment
from zmqim.ops.exporting.channels import ChannelExport
from zmqim.ops.exporting.message_ids import MessageIds
from zmqim.ops.exporting.output import Output, Summary
from zmqim.ops.exporting.people import People
from zmqim.ops.exporting.selection import EVERYTHING, selection_of, source_of_system_uids
from zmqim.ops.exporting.user_states import write_users
from zmqim.ops.importing.report import Steps
from zmqim.ops.importing.scratch import open_scratch
from zmqim.replication.state.applied import Applied
from zmqim.replication.state.view import RowView
from zmqim.storage.disk.rows import open_rows
from zmqim.storage.snapshots.backup_state import BackupLoader
from zmqim.topology.ring.partitions import ranges

LINES_NAME: Final = "history.jsonl"
_WORK: Final = ".exporting"
_FILES: Final = "files"
_PAGE_ROWS: Final = 1_000


def export_history(
    found: BackupSet, folder: Path, now_ms: int, steps: Steps, version: int = 1, tenant: str = ""
) -> Summary:
    """Write the lines and the files into an empty folder, or nothing. Leave out the messages that
    have expired at `now_ms`. Raise `DamagedData` if the backup is corrupt or lacks partitions. With
    `tenant`, write only its users and channels, and raise UsageError if it has none."""
    if found.missing:
        raise DamagedData(
            f"No backup has partitions {ranges(found.missing)}. Nothing was exported.",
            path=str(found.sources[0].folder) if found.sources else "",
            hint="Name the folder with the backups of the other hosts with --also.",
        )
    with _exporting_into(folder) as work, open_scratch(work / "scratch") as scratch:
        backups = list(dict.fromkeys([source.folder for source in found.sources]))
        selection = EVERYTHING
        if tenant:
            source = source_of_system_uids(found)
            with _state_of(source, len(found.sources), work / "rows") as state:
                selection = selection_of(tenant, found, state)
        with (work / LINES_NAME).open("wb") as file:
            output = Output(file, folder / _FILES, backups, version)
            people, ids = People(scratch), MessageIds(scratch)
            steps.begin("Reading the users")
            for source in found.sources:
                people.read(source)
            for uid, profile in people.profiles():
                if selection.has_user(uid):
                    output.write_profile({"kind": "user", "uid": uid}, profile)
            steps.begin("Exporting the messages")
            for number, source in enumerate(found.sources):
                steps.cover(0, 1, number, len(found.sources))
                hlc = stamp_from(source.partition.clock, now_ms)
                with _state_of(source, len(found.sources), work / "rows") as state:
                    write_users(state, people, output, selection)
                    for channel in _channels_of(state):
                        head = channel.head
                        if selection.has_channel((head.channel_type, head.channel_id)):
                            ChannelExport(state, channel, hlc, people, ids, output).write(steps)
            if tenant and not any(output.summary.counts.values()):
                raise UsageError(
                    f"The backup has nothing of the tenant {tenant!r}.", hint="Check its spelling."
                )
            if version > 1 and people.report_count and not tenant:
                output.summary.left_out["reports to moderators"] = people.report_count
            output.finish()
        # The lines get their name last, so a file with this name is always complete.
        (work / LINES_NAME).rename(folder / LINES_NAME)
    return output.summary


@contextmanager
def _exporting_into(folder: Path) -> Iterator[Path]:
    """Lock an empty folder, and yield a folder for temporary files in it. If the `with` block
    fails, remove all that it wrote."""
    is_new, work = not folder.exists(), folder / _WORK
    if not is_new and not folder.is_dir():
        raise UsageError(f"{str(folder)!r} is no folder.", hint="Name a new or empty folder.")
    create_folder(folder)
    with locked_folder(folder), disk_errors(folder):
        names = {one.name for one in folder.iterdir() if one == work or not is_litter(one.name)}
        # A killed export leaves only these.
        if strange := sorted(names - {_WORK, _FILES} if _WORK in names else names):
            raise UsageError(
                f"The folder {str(folder)!r} is not empty: it has {', '.join(strange[:3])}.",
                hint="Name a new or empty folder.",
            )
        _remove(folder)
        create_folder(work)
        try:
            yield work
        except BaseException:
            with suppress(OSError):
                _remove(folder)
                if is_new:
                    folder.rmdir()
            raise
        rmtree(work)
        sync_folder(folder)


def _remove(folder: Path) -> None:
    """Remove the copied files and the temporary folder of an unfinished export."""
    for name in (_FILES, _WORK):
        if (folder / name).exists():
            rmtree(folder / name)


@contextmanager
def _state_of(source: Source, partitions: int, place: Path) -> Iterator[Tables]:
    """Yield one partition as its storage node had it. The rows go to the disk, and the segments
    stay in the backup."""
    old = source.partition
    with ExitStack() as opened:
        opened.callback(rmtree, place, ignore_errors=True)
        store = open_rows(place, create=True)
        opened.callback(store.close)
        view = RowView(store)
        loader, cache = BackupLoader(old.id, view), BlockCache()
        for stored in old.segments:
            path = source.folder / stored.file
            segment = opened.enter_context(open_segment(path, cache=cache))
            if segment.info.digest.hex() != stored.digest:
                raise damaged_file(path, "has other messages than the manifest says")
            loader.add_segment(segment)
        for rows in read_rows(source.folder, old.rows):
            loader.add_rows(rows)
            store.write(list(view.changes.items()))
            view.forget()
        applied = Applied(old.applied, 0, old.clock, old.last_message_id)
        yield loader.finish(applied.encode(), partitions)


def _channels_of(state: Tables) -> Iterator[Channel]:
    """Yield each channel of a partition, reading the heads (the rows with their state) page by
    page."""
    after: KeyValues = ()
    while rows := state.rows.scan(HEAD, (), _PAGE_ROWS, after):
        for _, body in rows:
            head = decode_head_row(body)
            yield state.heads.find(head.channel_type, head.channel_id, head.command)
        state.heads.trim()
        after = tuple(rows[-1][0])
