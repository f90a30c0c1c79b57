"""Check the uploaded files of a running cluster, or move them from a folder to S3.

Usage:
  zmqim files check [--quick] [--repair-from BACKUPS] [--remove-unknown] [--json] [--data DIR]
  zmqim files move [--json] [--data DIR]

Commands:
  check  Compare each file and thumbnail with the hash from its upload.
  move   Move all files from the folder to the bucket.

Options:
  --quick                Compare only the sizes.
  --repair-from BACKUPS  Replace missing and corrupt files with their copies in a backup folder.
  --remove-unknown       Delete the objects in this cluster's store that the cluster does not know.
  --json                 Print the result as JSON.
  --data DIR             The data folder of the cluster [default: zmqim-data].
  -h --help              Show this help.

Both commands work while clients chat. With S3, they need the keys of the bucket, as a gateway does.

Examples:
  zmqim files check --repair-from /var/backups/zmqim
  zmqim files move

Exit codes:
  0  Success.
  2  The topology has no [files], or the gateways do not use a bucket yet.
  3  No cluster runs on the data folder.
  4  Another `zmqim files move` runs.
  6  With `check`: a file is missing or corrupt.

Reference:

## Unknown objects

Unknown objects stay after `zmqim recover`, and after a restore with `--reuse-files`. Their messages
are gone, so no erasure finds them. Delete them with `--remove-unknown`, unless a second cluster has
the same `cluster`, `id` and store.

## Move files to S3

First add the bucket to `[files]`, run `zmqim apply`, and wait for its end. New uploads then go to
the bucket. `move` deletes each file from the folder once the bucket has returned the same bytes. If
the command is interrupted, run it again.

For any other move, copy the cluster's files with rclone or `rsync -aH`, before `zmqim apply` and
once more after it. Folders and buckets have the same layout. Then run `zmqim files check`.

JSON of `check`:
  store                   string        The folder or the bucket.
  files                   integer       The number of checked files.
  bytes                   integer       Their size.
  damaged                 list[object]  The objects that are missing or corrupt, and not repaired.
  damaged[].key           string        The key of the object in the store.
  damaged[].what          string        What is wrong.
  damaged[].name          string        The name of the file.
  damaged[].uid           string        The user who uploaded it.
  damaged[].channel_id    string        The channel of its message.
  damaged[].channel_type  integer       The type of that channel.
  damaged[].message_seq   integer       The sequence number of its message, or 0.
  repaired                list[string]  The keys of the repaired objects.
  unknown                 list[string]  The keys of the unknown objects that are left.
  removed                 list[string]  The keys of the unknown objects that were deleted.

JSON of `move`:
  store    string   The bucket.
  objects  integer  The number of moved objects.
  bytes    integer  Their size.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import Any, Final

from zmqim.base.disk.files import disk_errors
from zmqim.base.formats.words import amount
from zmqim.base.system.paths import absolute_path
from zmqim.commands.output.json_output import print_json
from zmqim.commands.output.progress import ProgressLine, after_interruption, say_between
from zmqim.errors import EXIT_DATA_DAMAGED, EXIT_OK, AlreadyRunning, UsageError
from zmqim.gateway.file_upkeep import open_store
from zmqim.gateway.uploads.objects import Listed
from zmqim.gateway.uploads.store import FileStore
from zmqim.gateway.uploads.together import for_each
from zmqim.node.cluster import Running, running_cluster
from zmqim.node.file_rows import CurrentFiles
from zmqim.ops.backup.files.copies import whole_copy
from zmqim.ops.backup.files.restorer import put_copy
from zmqim.ops.backup.folder import manifests
from zmqim.ops.backup.share_lock import share_lock
from zmqim.ops.repair.checks.uploads import Flaw, UploadCheck

_MB: Final = 1_000_000


def run(arguments: Mapping[str, Any]) -> int:
    """Run the command and return its exit code."""
    running = running_cluster(arguments["--data"])
    if running.topology().files is None:
        raise UsageError(
            "The topology of this cluster has no [files].", hint="See docs/operate/files.md."
        )
    with after_interruption("No file was lost. You can run the command again."):
        return asyncio.run(_run(running, arguments))


async def _run(running: Running, arguments: Mapping[str, Any]) -> int:
    """Open the file store, and run `check` or `move`."""
    async with open_store(running.topology(), running.data, say_between) as store:
        return await (_check if arguments["check"] else _move)(running, store, arguments)


async def _check(running: Running, store: FileStore, arguments: Mapping[str, Any]) -> int:
    """Run `zmqim files check`: verify the uploaded files, and repair or delete objects if asked."""
    backups = absolute_path(arguments["--repair-from"]) if arguments["--repair-from"] else None
    if backups:
        manifests(backups)  # Refuse a wrong folder before the long work.
    line = ProgressLine("checked")

    def count(size: int) -> None:
        line.total = check.listed_bytes
        line.add(size)

    check: UploadCheck = UploadCheck(store, count, arguments["--quick"])
    try:
        await check.run(running)
    finally:
        line.clear()
    repaired = await _repair(running, store, check.flaws, backups) if backups else set()
    unknown = [one.key for one in check.unknown]
    removed = unknown if arguments["--remove-unknown"] else []
    await for_each(removed, store.delete)
    facts: dict[str, Any] = {
        "store": store.title,
        "files": check.files,
        "bytes": check.bytes,
        "damaged": [_facts_of(one) for one in check.flaws if one.expected.key not in repaired],
        "repaired": sorted(repaired),
        "unknown": [] if removed else unknown,
        "removed": removed,
    }
    (print_json if arguments["--json"] else _print_check)(facts)
    return EXIT_DATA_DAMAGED if facts["damaged"] else EXIT_OK


async def _repair(running: Running, store: FileStore, flaws: list[Flaw], backups: Path) -> set[str]:
    """Replace the missing and corrupt objects (`flaws`) with intact copies from the backups. Return
    the keys of the repaired objects. A file whose message was deleted meanwhile is removed
    again."""
    repaired = []
    for flaw in flaws:
        if path := whole_copy([backups], flaw.expected):
            await put_copy(store, flaw.expected, path)
            repaired.append(flaw)
            if store.bucket:  # A damaged object in the folder would hide the new one.
                with disk_errors(store.folder.path):
                    store.folder.delete(flaw.expected.key)
    with running.bus() as bus:
        now = CurrentFiles(bus, running.topology())
        for flaw in repaired:
            if not now.is_in_use(flaw.row.file_id):  # The message was recalled meanwhile.
                await store.remove(flaw.row.file_id)
    return {flaw.expected.key for flaw in repaired}


def _facts_of(flaw: Flaw) -> dict[str, object]:
    """Describe a missing or corrupt object, with its file and its message, as --json shows it."""
    row = flaw.row
    return {
        "key": flaw.expected.key,
        "what": flaw.what,
        "name": row.info.name,
        "uid": row.attachment.uid,
        "channel_id": row.attachment.channel_id,
        "channel_type": row.attachment.channel_type,
        "message_seq": row.sequence,
    }


def _print_check(facts: Mapping[str, Any]) -> None:
    """Print the result of `check` for people. `facts` is what --json would print."""
    for key in facts["repaired"]:
        print(f"repaired: {key}")
    for one in facts["damaged"]:
        message = f", message {one['message_seq']}" if one["message_seq"] else ""
        print("{what}: {key}, {name!r} of {uid!r} in {channel_id!r}".format_map(one) + message)
    if facts["damaged"]:
        print("Repair these files with --repair-from, or delete their messages.")
    if count := len(facts["unknown"]):
        print(f"Found {amount(count, 'unknown object')}. --remove-unknown deletes such objects.")
    if count := len(facts["removed"]):
        print(f"Deleted {amount(count, 'unknown object')}.")
    print(
        f"{facts['store']}: {amount(facts['files'], 'file')} with {facts['bytes'] / _MB:,.1f} MB,"
        f" {'NOT whole' if facts['damaged'] else 'whole'}."
    )


async def _move(running: Running, store: FileStore, arguments: Mapping[str, Any]) -> int:
    """Run `zmqim files move`: move each object from the local folder into the bucket. Refuse while
    processes of this host still wait for their restart with new settings ("renewals")."""
    if store.bucket is None or running.supervisor().get("renewals"):
        raise UsageError(
            "The gateways do not use a bucket yet.",
            hint="Add bucket, endpoint and secret_file to [files]. Run `zmqim apply`, and wait for"
            " its end.",
        )
    await store.probe("move")
    line = ProgressLine("moved")

    async def move(one: Listed) -> None:
        await store.move(one.key)
        line.add(one.size)

    with _lock_of_move(store.folder.path), disk_errors(store.folder.path):
        objects = [one for page in store.folder.pages() for one in page]
        line.total = sum(one.size for one in objects)
        try:
            await for_each(objects, move)
        finally:
            line.clear()
    if arguments["--json"]:
        print_json({"store": store.title, "objects": len(objects), "bytes": line.total})
    else:
        size = f"{line.total / _MB:,.1f} MB"
        print(f"Moved {amount(len(objects), 'object')} with {size} to {store.title}.")
    return EXIT_OK


def _lock_of_move(folder: Path) -> ExitStack:
    """Take the lock that lets only one `zmqim files move` run, or raise AlreadyRunning."""
    try:
        return share_lock(folder / "move.lock")
    except AlreadyRunning:
        raise AlreadyRunning("`zmqim files move` runs already.", hint="Wait for its end.") from None
