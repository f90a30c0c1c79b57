"""Compute the next layout of a cluster from a changed topology file.

The *layout* has the placement of replicas and the bus addresses. The next placement differs little
from the present one (`zmqim.topology.ring.placement`), unless the file turns `storage_teams` on. A
storage that the new file does not name stays in the layout as a leaving one, until it has given all
its replicas away. Processes keep their bus addresses.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from msgspec.structs import replace

from zmqim.errors import UsageError
from zmqim.ids import NodeName
from zmqim.replication.meta.record import meta_storages, meta_voters
from zmqim.topology import read_learned
from zmqim.topology.chat_settings import check_same_tenants
from zmqim.topology.layout import UNDONE, Layout, LeavingStorage, joined, parted
from zmqim.topology.ring.document import first_ring_hash_of, ring_of
from zmqim.topology.ring.placement import Placement, Share, changed
from zmqim.topology.ring.teams import changed_in_teams
from zmqim.topology.values import Process, Storage, Topology

MOVE_HOST_HINT = (
    "Change only the first host in the file. Then run `zmqim down`, and `zmqim up` with this file."
    ' See "From one machine to two" in docs/operate/hosts.md.'
)


def next_topology(present: Topology, text: str) -> Topology:
    """Return the description of the cluster after a change to the topology file `text`.

    The file may be a copy of `run/topology.toml`, whose layout does not count. Raise UsageError if
    a running cluster cannot make this change.

    `holding` are the storages that get replicas: all but the `replaced` ones, which are away,
    unless that leaves too few. With `storage_teams`, each storage shares its partitions with only a
    few others.
    """
    text = parted(text)[0]
    wanted = read_learned(text)
    _check(present, wanted)
    _check_hosts(present, wanted)
    here = {process.name for process in wanted.processes()}
    leaving = tuple(
        LeavingStorage(one.name, one.host, one.address)
        for one in present.storages
        if one.name not in here
    )
    replaced = () if present.layout is None else present.layout.replaced
    holding = [one for one in wanted.storages if one.name not in replaced]
    if len(holding) < wanted.replicas:
        holding = list(wanted.storages)
    placement = ring_of(present).placement
    before = (present.replicas, _shares(present.staying))
    if wanted.storage_teams and not present.storage_teams:
        placement = _in_new_teams(placement, wanted, holding)
    elif not present.storage_teams or before != (wanted.replicas, _shares(wanted.storages)):
        placement = _next_placement(placement, wanted.replicas, wanted, holding)
    staying = {*here, *[one.name for one in leaving]}
    layout = Layout(
        version=present.version + 1,
        birth=first_ring_hash_of(present),
        placement=placement,
        meta=_next_meta(present, holding),
        storages=tuple(sorted({*[s.name for s in wanted.storages], *[s.name for s in leaving]})),
        addresses=_addresses(one for one in present.processes() if one.name in staying),
        leaving=leaving,
        is_paused=present.layout is not None and present.layout.is_paused,
        before=parted(present.text)[0],
        replaced=tuple(one.name for one in wanted.storages if one not in holding),
    )
    # New processes get their ports here. Later changes of the file do not change these ports.
    described = read_learned(joined(text, layout))
    _check_addresses(present, described)
    layout = replace(layout, addresses=_addresses(described.processes()))
    return read_learned(joined(text, layout))


def undone(present: Topology) -> Topology:
    """Return the cluster's description with the topology file from before the last change.

    If the defaults of either file have `undo_is_final`, add the mark UNDONE, which forbids a second
    undo. So an undo of the change that brought these defaults is safe too.
    """
    assert present.layout is not None
    wanted = next_topology(present, present.layout.before)
    if not (present.behaviours.undo_is_final or wanted.behaviours.undo_is_final):
        return wanted
    text, layout = parted(wanted.text)
    assert layout is not None
    return read_learned(joined(text, replace(layout, before=layout.before + UNDONE)))


def with_replaced(present: Topology, names: Collection[NodeName]) -> Topology | None:
    """Return the description in which other storages hold the partitions of the storages `names`.

    Return None if too few storages are left for all replicas. A cluster that was never changed has
    no layout yet, so first build one from its present state.
    """
    holding = [one for one in present.staying if one.name not in names]
    ring = ring_of(present)
    copies = min(present.replicas, len(present.staying))
    if len(holding) < copies:
        return None
    text, layout = parted(present.text)
    if layout is None:
        layout = Layout(
            version=present.version,
            birth=first_ring_hash_of(present),
            placement=ring.placement,
            meta=meta_voters(present.storages),
            storages=tuple(sorted(one.name for one in present.storages)),
            addresses=_addresses(present.processes()),
            before=text,
        )
    after = replace(
        layout,
        version=present.version + 1,
        placement=_next_placement(ring.placement, copies, present, holding),
        meta=_next_meta(present, holding),
        replaced=tuple(sorted(names)),
    )
    return read_learned(joined(text, after))


def paused(present: Topology, *, is_paused: bool) -> Topology:
    """Return the description with all further moves of replicas paused or resumed."""
    assert present.layout is not None
    layout = replace(present.layout, version=present.version + 1, is_paused=is_paused)
    return read_learned(joined(parted(present.text)[0], layout))


def with_moved_host(present: Topology, wanted: Topology) -> Layout:
    """Return the layout of a stopped cluster whose only host gets the name and the address in the
    file `wanted`. The processes keep their ports.

    The version stays. The meta group learns the new addresses with the next change.
    """
    assert present.layout is not None
    if present.layout.leaving:
        # When the storage is empty, the meta group publishes its own copy with the old addresses.
        raise UsageError(
            f"The host cannot change while {present.layout.leaving[0].name} leaves the cluster.",
            hint="Start with the old name and address, and wait until the storage has left.",
        )
    addresses = [
        (one.name, f"tcp://{one.bus_host}:{present.process(one.name).bus_port}")
        for one in wanted.processes()
    ]
    return replace(present.layout, addresses=tuple(sorted(addresses)))


def _in_new_teams(previous: Placement, wanted: Topology, holding: Sequence[Storage]) -> Placement:
    """Return the placement for a file that turns `storage_teams` on. `holding` are the storages
    that can take replicas now. Raise UsageError if any other storage is in the file."""
    if away := [one.name for one in wanted.storages if one not in holding]:
        raise UsageError(
            f"The storages cannot form teams while {away[0]} is away.",
            hint=f"Start {away[0]}, or remove it from the file.",
        )
    return changed_in_teams(previous, wanted.replicas, _shares(holding), is_asked=True)


def _next_placement(
    previous: Placement, replicas: int, topology: Topology, holding: Sequence[Storage]
) -> Placement:
    """Return the placement on the storages `holding`. While another storage of `topology` is away,
    as few replicas move as possible, and all storages share the copying."""
    shares = _shares(holding)
    if topology.storage_teams and len(holding) == len(topology.staying):
        return changed_in_teams(previous, replicas, shares)
    return changed(previous, replicas, shares)


def _shares(storages: Iterable[Storage]) -> list[Share]:
    """Return the name, zone and weight of each storage, sorted: the input of a placement."""
    return sorted(Share(one.name, one.zone, one.weight) for one in storages)


def _addresses(processes: Iterable[Process]) -> tuple[tuple[NodeName, str], ...]:
    return tuple(sorted((one.name, one.address) for one in processes))


def _next_meta(present: Topology, storages: Sequence[Storage]) -> tuple[NodeName, ...]:
    """Return the storages that should hold the meta group, with few changes from the present
    ones."""
    # An earlier version may have chosen other first voters. Then one more replica may move.
    return meta_voters(storages, meta_storages(present))


def _check(present: Topology, wanted: Topology) -> None:
    """Raise UsageError if the file changes the cluster's id or its number of partitions, or has too
    few storages."""
    if wanted.cluster_id != present.cluster_id:
        if (wanted.cluster, wanted.id_line) == (present.cluster, present.id_line):
            check_same_tenants(present.chat.tenant_separator, wanted.chat, "The cluster")
        raise UsageError(
            f"This topology is for another cluster than {present.cluster!r}.",
            hint="`cluster` and `id` cannot change. Name the right data folder with --data.",
        )
    if wanted.partitions != present.partitions:
        raise UsageError(
            f"The cluster has {present.partitions} partitions, and the file wants "
            f"{wanted.partitions}.",
            hint=f"Set partitions = {present.partitions}. The number cannot change.",
        )
    copies = len(ring_of(present).placement[0])
    count = len(wanted.storages)
    # A cluster may be bootstrapped with fewer storages than `replicas`. Then it may keep this
    # number.
    needed = wanted.replicas if wanted.replicas > present.replicas else min(copies, wanted.replicas)
    if count < needed:
        raise UsageError(
            f"Too few storages: replicas = {wanted.replicas} needs {wanted.replicas} storages, and "
            f"the file has {count}.",
            hint=f"Add a storage to the file, or set replicas = {count}.",
        )


def _check_hosts(present: Topology, wanted: Topology) -> None:
    """Raise UsageError if the file moves a process by giving its host another name or address."""
    changed_hosts = {host.name for host in present.hosts if host not in wanted.hosts}
    known = {one.name: one for one in present.processes() if one.host in changed_hosts}
    for process in wanted.processes():
        old = known.get(process.name, process)
        if (old.host, old.bus_host) != (process.host, process.bus_host):
            raise UsageError(
                f"{process.name} cannot move from {old.host} ({old.bus_host}) to {process.host}"
                f" ({process.bus_host}) while the cluster runs.",
                hint=MOVE_HOST_HINT
                if len(present.hosts) == 1
                else "Add a new host, and give its processes new names.",
            )


def _check_addresses(present: Topology, after: Topology) -> None:
    """Raise UsageError if a process would change its kind, its host or its bus address."""
    known = {process.name: process for process in present.processes()}
    for process in after.processes():
        old = known.get(process.name, process)
        if (old.role, old.host) != (process.role, process.host):
            raise UsageError(
                f"{process.name} cannot change its kind or its host.",
                hint="Give the new process another name.",
            )
        if old.address != process.address:
            raise UsageError(
                f"{process.name} cannot change its address from {old.address} to "
                f"{process.address}.",
                hint="Restore the address, or give the process another name.",
            )
