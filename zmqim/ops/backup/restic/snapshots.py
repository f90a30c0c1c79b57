"""Assigns restic's snapshots to hosts, and chooses the expired ones. This module runs no program.

A container gets a new host name at each start, and so does a replaced server. So the *source* of a
snapshot comes from the topology, and restic stores it as the host. The script zmqim-backup uses the
machine's name. A host with `[backup]` takes over the script's snapshots of the same folder.

A *whole* snapshot has a backup folder. A *log snapshot* has only the changes since the last whole
one (`zmqim.ops.backup.nightly.log_batch`). Its tag differs, so the script ignores it.

With its first snapshot, each cluster epoch takes a *term*: one more than the cluster's highest. A
cluster epoch with a lower term must not send. Example: a server with term 1 is cut off, and the
operator restores it elsewhere. The new server takes term 2, so the old one stops when it returns.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta
from typing import Final, NamedTuple

import msgspec

from zmqim.errors import UsageError, ZmqimError
from zmqim.topology import Topology

TAG: Final = "zmqim"
LOG_TAG: Final = "zmqim-log"
_OF_SCRIPT: Final = "/.restic/copy"
_FOLLOWS: Final = "follows="
_AHEAD_MAX: Final = timedelta(hours=1)
"""A snapshot that is further in the future than this comes from a wrong clock."""


class Snapshot(msgspec.Struct, frozen=True):
    """A row of `restic snapshots --json`."""

    id: str
    time: datetime
    hostname: str = ""
    paths: tuple[str, ...] = ()
    tags: tuple[str, ...] | None = None

    @property
    def script_folder(self) -> str:
        """The backup folder if the script zmqim-backup has sent this snapshot, or else ""."""
        paths = (one for one in self.paths if one.endswith(_OF_SCRIPT))
        return next(paths, "").removesuffix(_OF_SCRIPT)

    @property
    def source(self) -> str:
        """The name of the host that has sent this snapshot. With the script, the folder tells the
        clusters of one machine apart."""
        return f"{self.hostname}:{self.script_folder}" if self.script_folder else self.hostname

    @property
    def cluster(self) -> str:
        """The part of `source` that the hosts of a cluster share."""
        return self.source if self.script_folder else self.hostname.partition("/")[0]

    @property
    def is_log(self) -> bool:
        """True for a log snapshot."""
        return LOG_TAG in (self.tags or ())

    @property
    def cluster_epoch(self) -> str:
        """Empty if the sender has no storage node, or is the script or an earlier release."""
        return self.tag("birth")

    @property
    def term(self) -> int:
        """The term of `cluster_epoch`, or 0."""
        return int(text) if (text := self.tag("term")).isdecimal() else 0

    def tag(self, name: str) -> str:
        """Return the value of the tag ``name=value``, or an empty string."""
        pairs = (one.partition("=") for one in self.tags or ())
        return next((value for key, _, value in pairs if key == name), "")


class Sender(NamedTuple):
    """A host with `[backup]`, as the repository knows it."""

    source: str
    id_tags: tuple[str, ...]
    """Tags that stay the same when the domain changes. New snapshots get the first one."""
    script_source: str

    def own(self, snapshots: Iterable[Snapshot]) -> list[Snapshot]:
        """Return the snapshots of this host."""
        sources = self.source, self.script_source
        return [
            one
            for one in snapshots
            if one.source in sources or set(self.id_tags) & set(one.tags or ())
        ]

    def term_of(
        self, snapshots: Sequence[Snapshot], cluster_epoch: str, known: int, is_forced: bool = False
    ) -> int:
        """Return the term for a new snapshot. `known` is the term that this host remembers, or 0.
        Raise `ZmqimError` if another cluster epoch has a higher term, unless `is_forced`."""
        if not cluster_epoch:
            return 0
        cluster = self.source.partition("/")[0]
        related = [*self.own(snapshots), *(one for one in snapshots if one.cluster == cluster)]
        term = max([known, *(one.term for one in related if one.cluster_epoch == cluster_epoch)])
        # The cluster epoch decides between two that took the same term at the same time.
        top = max(((one.term, one.cluster_epoch) for one in related), default=(0, ""))
        if term and top <= (term, cluster_epoch):
            return term
        if term and not is_forced:
            raise ZmqimError(
                f"A later birth of this cluster ({top[1][:8]}) sends to the repository, as after a"
                " restore on another server.",
                hint="Stop this old server. If it has the right data instead, stop the other one,"
                " and run `zmqim backup run --force` once.",
            )
        return top[0] + 1

    def options(
        self, own: Iterable[Snapshot], cluster_epoch: str = "", term: int = 0, kind: str = TAG
    ) -> list[str]:
        """Return the options of `restic backup` that mark a snapshot as this host's.

        `own` has the host's earlier snapshots. Each other source name among them becomes a
        `follows=` tag.
        """
        earlier = sorted({one.source for one in own} - {self.source})
        tags = [kind, self.id_tags[0], *[_FOLLOWS + one for one in earlier if "," not in one]]
        tags += [f"birth={cluster_epoch}", f"term={term}"] if term else []
        return [f"--host={self.source}", *[f"--tag={tag}" for tag in tags]]


def sender_of(topology: Topology, host: str, machine: str, folder: str) -> Sender:
    """Return the source name and the tags under which a host stores snapshots. A public server that
    is set up anew keeps only its domain."""
    cluster_id, suffix = topology.cluster_id.hex(), f"/{host}" if len(topology.hosts) > 1 else ""
    name = topology.domain or f"{topology.cluster}-{cluster_id[:8]}"
    # When a cluster grows from one host or shrinks to one, its first host keeps its snapshots.
    first = topology.hosts[0].name
    ends = (suffix, "", f"/{first}") if host in ("", first) else (suffix,)
    tags = tuple(dict.fromkeys(f"id={cluster_id}{end}" for end in ends))
    return Sender(name + suffix, tags, f"{machine}:{folder}")


def snapshots_in(output: str, now: datetime) -> list[Snapshot]:
    """Return the snapshots of zmqim in restic's list, the newest first, but future ones last."""
    try:
        rows = msgspec.json.decode(output.strip().rpartition("\n")[2], type=list[Snapshot] | None)
    except msgspec.MsgspecError:
        raise ZmqimError("zmqim cannot read restic's list of snapshots.") from None
    found = [
        one for one in rows or () if one.script_folder or one.is_log or TAG in (one.tags or ())
    ]
    return sorted(found, key=lambda one: (one.time <= now + _AHEAD_MAX, one.time), reverse=True)


def expired(own: Sequence[Snapshot], days: int) -> list[Snapshot]:
    """Return the snapshots that are more than `days` older than the newest whole snapshot in `own`,
    and the `replaced` ones. With 0 days, no snapshot expires."""
    newest = next((one for one in own if not one.is_log), None)
    if not days or newest is None:
        return []
    old = {one.id for one in replaced(own)}
    return [one for one in own if one.id in old or one.time < newest.time - timedelta(days=days)]


def replaced(own: Sequence[Snapshot]) -> list[Snapshot]:
    """Return the log snapshots that a later log snapshot of the same cluster epoch replaces.

    The last one stays even after a whole snapshot, because it may have begun during that upload.
    """
    last = {one.cluster_epoch: one for one in reversed(own) if one.is_log}
    return [one for one in own if one.is_log and one is not last[one.cluster_epoch]]


def without_stale(snapshots: Sequence[Snapshot]) -> list[Snapshot]:
    """Leave out the snapshots that an old server made after a higher term of its cluster began. The
    old server learns of that term only when the term's first upload has ended."""
    terms: dict[str, int] = {}
    found = []
    for one in reversed(snapshots):
        terms[one.cluster] = max(one.term, terms.get(one.cluster, 0))
        if one.term in (0, terms[one.cluster]):
            found.append(one)
    return found[::-1]


def parts_of(last: Snapshot, snapshots: Sequence[Snapshot]) -> list[Snapshot]:
    """Return the snapshots that together have a host's data as of `last`, the older one first: the
    last whole snapshot, and the last log snapshot if there is one. The list is empty if the whole
    snapshot is gone."""
    earlier = [
        one
        for one in snapshots[snapshots.index(last) :]
        if one.cluster_epoch == last.cluster_epoch
        and (one.source == last.source or _FOLLOWS + one.source in (last.tags or ()))
    ]
    whole = [one for one in earlier if not one.is_log][:1]
    log = [one for one in earlier if one.is_log][:1]
    return sorted(whole + log, key=lambda one: one.time) if whole else []


def latest_parts(own: Sequence[Snapshot]) -> list[Snapshot]:
    """Return the snapshots that together have a host's newest data, the older one first."""
    return next(filter(None, (parts_of(one, own) for one in without_stale(own))), [])


def newest_of_hosts(snapshots: Sequence[Snapshot], wanted: str) -> list[Snapshot]:
    """Return the newest snapshot of each host of one cluster. `wanted` is a cluster's name, or else
    means the same as for `chosen_snapshot`."""
    newest = [one for one in _newest(snapshots, "").values() if wanted in ("", one.cluster)]
    if len({one.cluster for one in newest}) == 1:
        return newest
    clusters = sorted({one.cluster for one in newest})
    if clusters:
        raise UsageError(
            "The repository has several clusters. Nothing was fetched.",
            hint="\n    ".join(["Choose one.", *(f"--from {name}" for name in clusters)]),
        )
    return [chosen_snapshot(snapshots, wanted)]


def chosen_snapshot(snapshots: Sequence[Snapshot], wanted: str) -> Snapshot:
    """Return the newest snapshot of the source `wanted`, or the snapshot with this id. Without
    `wanted`, the repository must have only one source.

    A source that a newer snapshot lists in a `follows=` tag is a former name of the same host. It
    counts only if `wanted` is given. Raise `UsageError` unless exactly one snapshot matches.
    """
    if not snapshots:
        raise UsageError(
            "The repository has no snapshot of zmqim.", hint="Check RESTIC_REPOSITORY."
        )
    newest = _newest(snapshots, wanted)
    found = [one for name, one in newest.items() if wanted in ("", name, one.hostname)]
    if not found and re.fullmatch(r"[0-9a-f]{8,}", wanted):
        found = [one for one in snapshots if one.id.startswith(wanted)]
    if len(found) == 1:
        return found[0]
    what = "several clusters or hosts" if found else f"no source or snapshot {wanted!r}"
    choices = [f"--from {name}   ({one.time:%Y-%m-%d %H:%M %z})" for name, one in newest.items()]
    raise UsageError(
        f"The repository has {what}. Nothing was fetched.",
        hint="\n    ".join(
            ["Choose one. For several hosts, fetch each into this folder.", *choices]
        ),
    )


def _newest(snapshots: Sequence[Snapshot], wanted: str) -> dict[str, Snapshot]:
    """Return the newest snapshot of each source. Former names count only with `wanted`."""
    newest: dict[str, Snapshot] = {}
    followed: set[str] = set()
    for one in without_stale(snapshots):
        if wanted or one.source not in followed:
            newest.setdefault(one.source, one)
        followed.update(tag.removeprefix(_FOLLOWS) for tag in one.tags or () if _FOLLOWS in tag)
    return newest
