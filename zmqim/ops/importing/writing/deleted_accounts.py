"""Writes the deleted accounts that `member` lines and the `hidden` lines of direct chats mark."""

from __future__ import annotations

from zmqim.chat.encoding import encode
from zmqim.chat.features.owners.model import OWNER, OwnerRow
from zmqim.chat.features.profiles.model import PROFILE
from zmqim.chat.rules.sanctions import restore_bans
from zmqim.ops.importing.writing.channel_import import Job


def mark_deleted(job: Job, uid: str) -> None:
    """Remember that the input shows the account of `uid` as deleted."""
    job.scratch.execute("INSERT OR IGNORE INTO deleted_accounts VALUES (?)", (uid,))


def write_deleted_accounts(job: Job, old_index: int) -> None:
    """Give each marked uid the rows that an erasure leaves, unless it has a profile, or the cluster
    knew it at the log index `old_index`. This step comes last, because an import skips the records
    of an erased uid."""
    target = job.target
    for (uid,) in job.scratch.execute("SELECT uid FROM deleted_accounts"):
        home = target.of_user(uid)
        user = home.users.find(uid)
        if user is None or user.version <= old_index or home.rows.get(PROFILE, (uid,)):
            continue
        home.users.forget(uid)
        home.applied.index = target.index
        restore_bans(home, uid, user)
        home.rows.put(OWNER, (uid,), encode(OwnerRow(1)))
        for tables in target.partitions:  # As after a restore, a fence only marks the uid.
            tables.owners.set_fence(uid, 0)
            target.wrote()
