"""The bootstrap (first start) of a cluster, and the check whether the cluster exists already.

docs/internals/replication.md, section 2, describes the steps. Each storage writes and syncs the
bootstrap record (the file `BIRTH`) before it tells the others that it has the record. Once all
storages are known to have the record, the record is marked as `complete` on disk. After that a
restart waits for nobody.

**Why there is never a second bootstrap.** The *founder*, the storage with the lowest name, needs
the response "empty" from every other storage, over links of its present incarnation. If disks are
lost in the middle of a bootstrap, there may be two records. But neither of them can become
complete, because each record needs a storage that has the other record.

**After a recovery** (`zmqim recover`) the record of the new cluster epoch lists the earlier disks
and cluster epochs. If an earlier disk comes back, the storages of the cluster ignore it and send it
their record, so that it stops.

A storage that loses its disk before the bootstrap is complete is replaced later, if every group
keeps a majority without it.
"""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum
from typing import NamedTuple

from msgspec.structs import replace

from zmqim.base.formats.words import listed
from zmqim.bus.effects import BusSend
from zmqim.bus.messages import Message
from zmqim.bus.replication import BootstrapOffer, BootstrapStatus
from zmqim.errors import NotAdmitted, WireError
from zmqim.ids import NodeName, NodeUuid
from zmqim.limits import BOOTSTRAP_REPEAT_MS
from zmqim.replication.meta.record import BootstrapRecord, new_bootstrap_record
from zmqim.replication.raft.config import GroupConfig
from zmqim.topology.ring.document import RingDocument, StorageLike

SET_ASIDE = b"-"
"""Value of `BootstrapStatus.digest` from an empty storage that can join a cluster, but never helps
to found one, because there may have been data. For example, its damaged data was moved to
`quarantine/`, or its host has lost the data folder."""


FORMER = "its data is from before `zmqim recover`, and the cluster went on without it"


class Phase(Enum):
    """The progress of the bootstrap on a storage."""

    WAITING = "waiting"
    """No group may run. `wait_reason` says what the storage waits for."""
    READY = "ready"
    """The cluster is bootstrapped, and the record names this folder. The replicas in the record may
    run."""
    JOINING = "joining"
    """The cluster was bootstrapped without this folder. The leaders of the groups give this
    storage replicas."""


class WriteBootstrapRecord(NamedTuple):
    """Write the record durably. The folder has none yet."""

    record: BootstrapRecord


class CompleteBootstrap(NamedTuple):
    """Mark the record as complete, durably."""

    record: BootstrapRecord


Effect = BusSend | WriteBootstrapRecord | CompleteBootstrap


class _Peer:
    """A linked storage and its status on this link. `told` is None until a status arrives."""

    __slots__ = ("complete", "log_version", "node_uuid", "told")

    def __init__(self, node_uuid: bytes) -> None:
        self.node_uuid = node_uuid
        self.told: bytes | None = None
        self.complete = False
        self.log_version = 0


class BootstrapCore:
    """The bootstrap of the cluster, as one storage sees it."""

    def __init__(
        self,
        name: NodeName,
        node_uuid: NodeUuid,
        cluster_id: bytes,
        ring: RingDocument,
        storages: Iterable[StorageLike],
        record: BootstrapRecord | None,
        *,
        was_set_aside: bool = False,
        log_version: int = 0,
    ) -> None:
        """Begin with the `record` of the folder, if there is one.

        `was_set_aside` is True if this storage must not help to found a cluster (`SET_ASIDE`).
        `log_version` is the version of the log with which it can begin a new cluster.
        """
        self._log_version = log_version
        self._empty = SET_ASIDE if was_set_aside else b""
        self.record = record
        self.refused = 0
        """Number of messages that break the protocol."""
        self.former: set[NodeName] = set()
        """Linked storages with data from before a recovery. Only their messages about
        the bootstrap count."""
        self._name = name
        self._node_uuid = node_uuid
        self._cluster_id = cluster_id
        self._ring = ring
        self._storages = tuple(storages)
        self._others = tuple(sorted(one.name for one in self._storages if one.name != name))
        self._peers: dict[NodeName, _Peer] = {}
        self._effects: list[Effect] = []
        self._ask_at = 0
        self._changed = True
        """True if something arrived since the last turn."""
        self._foreign: set[NodeName] = set()
        """Storages that offered the record of another topology."""

    # ---- events ----------------------------------------------------------------------------------

    def linked(self, name: NodeName, node_uuid: NodeUuid) -> None:
        """Register a newly linked storage, send it our status, and ask for its status. Until the
        bootstrap is complete, ignore a storage that the topology does not list."""
        if name in self._others or self.phase is not Phase.WAITING:
            self._peers[name] = _Peer(node_uuid)
            self._foreign.discard(name)
            self.former.discard(name)
            self._check_for_former(name, node_uuid)
            self._tell(name, asks=True)
            self._changed = True

    def unlinked(self, name: NodeName) -> None:
        self._peers.pop(name, None)
        self.former.discard(name)

    def receive(self, source: NodeName, message: Message) -> None:
        """Handle a message from the storage `source`.

        Raise `NotAdmitted` if the cluster was recovered without this storage. A status has the
        digest of the sender's record; an empty sender may then get ours. An offer has the record
        itself.
        """
        peer = self._peers.get(source)
        if peer is None:
            return
        self._changed = True
        match message:
            case BootstrapStatus(
                digest=told, complete=complete, asks=asks, log_version=log_version
            ):
                peer.log_version = log_version
                self._told(peer, told, complete)
                self._check_for_former(source, told)
                if asks:
                    self._tell(source, asks=False)
                self._offer(source, peer)
            case BootstrapOffer(record=body):
                try:
                    record = BootstrapRecord.decode(body)
                except WireError:
                    self.refused += 1
                    return
                self._told(peer, record.digest, record.complete)
                self._offered(source, record)
            case _:
                self.refused += 1

    # ---- state -----------------------------------------------------------------------------------

    @property
    def phase(self) -> Phase:
        record = self.record
        if record is None or not record.complete:
            return Phase.WAITING
        return Phase.READY if record.names(self._name, self._node_uuid) else Phase.JOINING

    def next_wake(self) -> int | None:
        """Return the latest time for the next `turn`, or None if the core waits for an event."""
        if self._effects or self._changed:
            return 0
        return self._ask_at if self.phase is Phase.WAITING and self._others else None

    def turn(self, now: int) -> list[Effect]:
        """Return the effects to perform now, in order. First write the record, if this storage is
        the founder, or mark it as complete, if that is possible now. While waiting, ask all linked
        storages again at intervals."""
        self._changed = False
        if self.record is None:
            self._found()
        if self.record is not None and not self.record.complete:
            self._check_for_all_records(self.record)
        if self.phase is Phase.WAITING and now >= self._ask_at:
            self._ask_at = now + BOOTSTRAP_REPEAT_MS
            for name in self._peers:
                self._tell(name, asks=True)
        effects, self._effects = self._effects, []
        return effects

    @property
    def wait_reason(self) -> str:
        """The reason why the storage waits, for the operator; empty if it does not wait."""
        if self.phase is not Phase.WAITING:
            return ""
        if self._foreign:
            return (
                f"{_listed(self._foreign)} holds the birth record of another topology;"
                " start it on the folder that belongs to this cluster"
            )
        if self.record is None:
            return self._describe_empty()
        return self._describe_unfinished(self.record)

    @property
    def needs_operator(self) -> bool:
        """True if all storages are empty, and one of them may have had data (SET_ASIDE). Then no
        new cluster is founded until an operator acts."""
        told = {self._empty, *map(self._told_by, self._others)}
        return self.record is None and SET_ASIDE in told and told <= {b"", SET_ASIDE}

    def _describe_empty(self) -> str:
        """Return what a storage without a bootstrap record waits for. A storage's report is None
        before it has answered, b"" if it is empty, SET_ASIDE if it is empty but may have had data,
        and else its record's digest."""
        silent = [name for name in self._others if self._told_by(name) is None]
        if silent:
            return (
                f"waits for {_listed(silent)}: a new cluster is born only when every storage is up."
                " If the cluster exists already, this storage joins as soon as it reaches a storage"
                " of the cluster"
            )
        aside = [name for name in self._others if self._told_by(name) == SET_ASIDE]
        if self._empty:
            aside.append(self._name)
        holders = [name for name in self._others if self._told_by(name) not in (b"", SET_ASIDE)]
        if self.needs_operator:
            return (
                f"{_listed(aside)} lost data or set damaged data aside, and no other storage has"
                " data of the cluster, so no new cluster is born. Mount the volumes, or restore a"
                " backup. docs/operate/lost-data.md also says how to start with nothing"
            )
        if holders:
            return f"waits for {_listed(holders)} to finish the birth of the cluster"
        return f"waits for {self._founder} to write the birth record"

    def _describe_unfinished(self, record: BootstrapRecord) -> str:
        """Return why the bootstrap record of this storage is not complete yet."""
        missing, lost = self._missing_and_lost(record)
        other = [name for name in missing if self._told_by(name)]
        if any(self._peers[name].complete for name in other):
            return (
                f"{_listed(other)} belongs to a cluster that was founded anew without this storage."
                " Nothing was ever stored here: empty the data folder of this storage, and it joins"
            )
        if other:
            return (
                f"{_listed(other)} has another birth record than this storage, and neither has"
                " finished its first start. Nothing was ever stored: empty the data folders of all"
                " storages and start again"
            )
        if missing:
            return f"waits for {_listed(missing)} to write the birth record"
        return (
            f"{_listed(lost)} lost the data folder before the first start was done, and too"
            " few storages are left. Nothing was ever stored: empty the data folders of all"
            " storages and start again"
        )

    # ---- private ---------------------------------------------------------------------------------

    @property
    def _founder(self) -> NodeName:
        return min(self._name, *self._others) if self._others else self._name

    def _told_by(self, name: NodeName) -> bytes | None:
        """Return the digest that the storage `name` has reported: b"" or SET_ASIDE if the storage
        is empty, and None if it has not reported."""
        peer = self._peers.get(name)
        return None if peer is None else peer.told

    def _told(self, peer: _Peer, told: bytes, complete: bool) -> None:
        """Record a peer's report: the digest of its record, and whether the record is complete."""
        # No storage loses a record, so an empty status after a record is an old message.
        if told or peer.told is None:
            peer.told = told
            peer.complete = peer.complete or complete

    def _found(self) -> None:
        """Write the bootstrap record if this storage is the founder and all storages are empty."""
        if self._founder != self._name or self._empty:
            return
        if any(self._told_by(name) != b"" for name in self._others):
            return
        uuids: dict[str, bytes] = {name: peer.node_uuid for name, peer in self._peers.items()}
        uuids[self._name] = self._node_uuid
        log_version = min([self._log_version, *(peer.log_version for peer in self._peers.values())])
        record = new_bootstrap_record(
            self._cluster_id, self._ring, self._storages, uuids, log_version
        )
        self._write(record.with_complete(not self._others))

    def _write(self, record: BootstrapRecord) -> None:
        """Write the record, tell all storages, and offer the record to empty storages."""
        self.record = record
        self._effects.append(WriteBootstrapRecord(record))
        self._tell_all()

    def _tell_all(self) -> None:
        """Send our status to all linked storages, and offer the record to the empty ones."""
        for name, peer in self._peers.items():
            self._tell(name, asks=False)
            self._offer(name, peer)

    def _tell(self, name: NodeName, *, asks: bool) -> None:
        """Send our status to `name`. With `asks`, request its status in return."""
        record = self.record
        status = (
            BootstrapStatus(self._empty, False, asks, self._log_version)
            if record is None
            else BootstrapStatus(record.digest, record.complete, asks)
        )
        self._effects.append(BusSend(name, status))

    def _offer(self, name: NodeName, peer: _Peer) -> None:
        """Send our record to an empty storage, if the record lists that storage's disk or is
        complete."""
        record = self.record
        if record is None or peer.told not in (b"", SET_ASIDE):
            return
        if record.complete or record.names(name, peer.node_uuid):
            self._effects.append(BusSend(name, BootstrapOffer(record.encode())))

    def _check_for_former(self, name: NodeName, known: bytes) -> None:
        """Tell the storage `name` to stop if it comes from before a recovery.

        `known` is the uuid of its disk, or the digest of its bootstrap record.
        """
        record = self.record
        if record is not None and known in record.former and name not in self.former:
            self.former.add(name)
            self._effects.append(BusSend(name, BootstrapOffer(record.encode())))

    def _offered(self, source: NodeName, record: BootstrapRecord) -> None:
        """Adopt an offered record if this storage has none, and the record fits. Raise
        `NotAdmitted` if the record shows that the cluster was recovered without this storage.

        A record fits if it names this disk and matches our topology, or if it is complete without
        this disk, which then joins. `_foreign` collects the senders of records of another cluster
        or topology.
        """
        if record.cluster_id != self._cluster_id:
            self._foreign.add(source)
        elif self._node_uuid in record.former or (
            self.record is not None and self.record.digest in record.former
        ):
            raise NotAdmitted(
                f"{self._name} must not run: {FORMER}.",
                hint="Move its data folder away, and start it on an empty one or on the one that"
                " `zmqim recover` made for it.",
            )
        elif self.record is not None:
            return
        elif record.names(self._name, self._node_uuid):
            if self._fits_topology(record):
                self._write(record)
            else:
                self._foreign.add(source)
        elif record.complete:
            self._write(record)

    def _fits_topology(self, record: BootstrapRecord) -> bool:
        """Return True if this storage would write the same record, apart from the meta voters.

        A founder of another version may choose other voters for the meta group. The digest covers
        these voters, so a bootstrap is complete only if all storages have the founder's choice.
        """
        own = new_bootstrap_record(self._cluster_id, self._ring, self._storages, record.node_uuids)
        voters = record.genesis[-1].config.voters
        if not voters or not all(own.names(place.name, place.node_uuid) for place in voters):
            return False
        meta = replace(own.genesis[-1], config=GroupConfig(voters))
        return replace(own, genesis=(*own.genesis[:-1], meta)).digest == record.digest

    def _check_for_all_records(self, record: BootstrapRecord) -> None:
        """Complete the bootstrap if all storages that kept their disks have the record, or if
        another storage says that the bootstrap is complete. In the first case, every group must
        keep a majority without the lost disks."""
        digest = record.digest
        if not any(peer.complete and peer.told == digest for peer in self._peers.values()):
            missing, lost = self._missing_and_lost(record)
            if missing or not _survives(record, lost):
                return
        self.record = record.with_complete(True)
        self._effects.append(CompleteBootstrap(self.record))
        self._tell_all()

    def _missing_and_lost(self, record: BootstrapRecord) -> tuple[list[NodeName], list[NodeName]]:
        """Return two lists of the other storages. The *missing* ones have not reported this
        record's digest, or have not answered. The *lost* ones now run on an empty disk that the
        record does not name."""
        missing: list[NodeName] = []
        lost: list[NodeName] = []
        for name in self._others:
            peer = self._peers.get(name)
            if peer is None or peer.told is None:
                missing.append(name)
            elif not record.names(name, peer.node_uuid):
                (lost if peer.told in (b"", SET_ASIDE) else missing).append(name)
            elif peer.told != record.digest:
                missing.append(name)
        return missing, lost


def _survives(record: BootstrapRecord, lost: Iterable[str]) -> bool:
    """Return True if every group keeps a majority of its voters without these storages."""
    gone = set(lost)
    for genesis in record.genesis:
        voters = genesis.config.voters
        kept = sum(place.name not in gone for place in voters)
        if 2 * kept <= len(voters):
            return False
    return True


def _listed(names: Iterable[str]) -> str:
    return listed(sorted(names))
