"""The table of releases. All code for upgrades reads its numbers here (ADR 0040).

The last row is this version. The other rows never change. A cluster upgrades while it serves from
the row before the last. Data folders and backups of all rows open.

`make reference` writes docs/reference/versions.md from the rows and their docstrings.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final


@dataclass(frozen=True, kw_only=True)
class Release:
    """The versions that the processes of one release know. Each key of the topology names its
    release in its own declaration."""

    name: str
    commit: str = ""
    """The released commit. It is empty until the release is published."""
    log_version: int
    """Version of the log entries and rules of a partition."""
    feature_level: int
    """The level that each process names in its heartbeats."""
    disk_mark: int
    """The highest LevelDB layout that the release opens. A storage node marks its rows with this
    number once a partition has the release's log version, so earlier releases reject the folder."""
    backup_format: int
    """The format of a backup in which a partition has the release's log version. Earlier releases
    reject a higher format."""
    formats: Mapping[str, int] = field(default_factory=dict)
    """The versions of further formats that the release added or changed. The code of each format
    has today's number, and a test compares both."""
    topology_values: Mapping[str, str] = field(default_factory=dict)
    """The values that the release added to keys with a fixed choice, by ``table.key``."""
    optional_keys: Mapping[str, str] = field(default_factory=dict)
    """The keys that earlier releases require and this release does not, by table."""


# 0.1 cannot learn a topology, so its keys are declared as those of 0.2.
V0_1: Final = Release(
    name="0.1",
    commit="70d4072",
    log_version=0,
    feature_level=1,
    disk_mark=3,
    backup_format=1,
    formats={"bus protocol": 1, "data folder": 1},
)
"""This release has no log version and no backups."""
V0_2: Final = Release(
    name="0.2",
    commit="2592d968",
    log_version=2,
    feature_level=3,
    disk_mark=4,
    backup_format=1,
    formats={"bus protocol": 2, "segment file": 1},
    topology_values={"listeners.events": "msg.notify msg.offline user.onlinestatus"},
)
"""`zmqim --version` says 0.1.0, as for 0.1. If `zmqim --help` lists `backup`, you have 0.2. A
storage node keeps the disk mark 3 until it has segments."""
V0_3: Final = Release(
    name="0.3",
    commit="4b841698",
    log_version=3,
    feature_level=4,
    disk_mark=5,
    backup_format=1,
    formats={"search index": 1},
    topology_values={"listeners.events": "msg.updated"},
)
"""Programs must expect one change:

- Deleted messages do not count towards the `limit` of a page of history. With four deleted
  messages, `limit` 10 returns 14 rows. For the earlier behaviour, set `limit_counts_deleted`.
"""
V0_4: Final = Release(
    name="0.4",
    commit="607e415d",
    log_version=4,
    feature_level=5,
    disk_mark=6,
    backup_format=2,
    formats={"search index": 2},
    topology_values={
        "listeners.events": "group.updated conversation.updated user.updated",
        "me.features": "profiles groups members settings blocks",
    },
)
"""From this release on, the file store has uploaded files, and so has `files/` in backups."""
V0_5: Final = Release(
    name="0.5",
    commit="dc49fba9",
    log_version=5,
    feature_level=6,
    disk_mark=7,
    backup_format=3,
    topology_values={
        "me.features": "joining reports account last_seen",
        "listeners.events": "user.erased report.created report.resolved",
    },
)
V0_6: Final = Release(
    name="0.6",
    commit="2d9fc0e5",
    log_version=6,
    feature_level=7,
    disk_mark=8,
    backup_format=4,
    topology_values={"me.features": "stop", "listeners.events": "stream.stopped"},
)
"""Programs must expect these changes:

- A streamed `reply` or `send` of the Python SDK returns if a block or a mute stops it, instead of
  raising an error. Check `was_stopped`.
- `strangers_per_day` counts customer service and agent channels. Put bots that write first into
  `exempt_uids`.
- A report that only a group's admin has resolved stays open for API keys. Read `group_outcome` of
  the open reports.
- A user's own erasure keeps mutes and bans, so the next owner of the uid inherits them. Call
  `/user/erase` before you reuse the uid.
- `OverviewRow`, `Report` and `AuditEntry` of the Python SDK have further items. Read their fields
  by name.
"""
V0_7: Final = Release(
    name="0.7",
    commit="1c2835a3",
    log_version=7,
    feature_level=8,
    disk_mark=9,
    backup_format=5,
    formats={"exported history": 1},
)
"""Programs must expect these changes:

- The demo at `/chat/` is made of web components. Most ids of its page are gone, such as
  `#messages`, and so are most of its modules, such as `message_list.js`. Build on the web
  components, and style them with `::part()`.
- `/me/group/disband` ignores a field `uid` that names another user, and disbands the group. 0.6
  responded with 403. To remove one member, call `/me/group/remove`.
"""
V0_8: Final = Release(
    name="0.8",
    commit="36af6185",
    log_version=8,
    feature_level=9,
    disk_mark=10,
    backup_format=6,
    formats={"search index": 3, "exported history": 2},
    topology_values={
        "listeners.events": "user.unread",
        "alerts.format": "slack discord telegram ntfy feishu dingtalk json",
    },
)
"""Programs must expect one change:

- `zmqim up quickstart` exits with code 2 if its data folder has had data, and is empty now. In a
  script that deletes its test data, add `--allow-empty`. The same holds for the other topologies
  that come with zmqim, and for a topology with a `domain`.

`zmqim export` writes format 1, unless you add `--format 2`.

From this release on, a storage node's folder has the files `SYNCED` and `ORIGIN`, and a folder of
backups has `origins/`. Both can get files `FORKS`. Data without them opens too.
"""
V0_9: Final = Release(
    name="0.9",
    log_version=9,
    feature_level=10,
    disk_mark=11,
    backup_format=7,
    topology_values={"alerts.format": "wecom", "listeners.events": "user.onlinestatus.stale"},
)
"""In an export in format 2, the line `hidden` of a deleted account has the field `deleted`, and its
line `member` has `account_deleted`. 0.8 rejects such lines, so remove these fields before an import
with 0.8.
"""

RELEASES: Final = (
    V0_1,
    V0_2,
    V0_3,
    V0_4,
    V0_5,
    V0_6,
    V0_7,
    V0_8,
    V0_9,
)
CURRENT: Final = RELEASES[-1]
PREVIOUS: Final = RELEASES[-2]
"""The earliest release whose processes work together with this one."""
WITH_DEFAULTS: Final = RELEASES[RELEASES.index(V0_7) :]
"""The releases that the key `defaults` of a topology can name."""
FORMAT_COMMITS: Final = {
    "feature level": "d7e4958a",
    "log version": "d7e4958a",
    "disk mark": "d7e4958a",
    "backup format": "d7e4958a",
}
"""The commit of each format that is newer than the last published release."""


def release_of_log(log_version: int) -> Release:
    """Return the earliest release that can read this log version. `log_version` must not be higher
    than that of the current release."""
    return next(one for one in RELEASES if one.log_version >= log_version)
