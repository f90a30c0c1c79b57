"""How a storage handles the description of the cluster, which the meta group keeps.

The *description* is the topology file together with its layout (the placement of replicas). `zmqim
apply` sends the next description to any storage, which proposes it. Storages with a replica of the
meta group take over a description once the replica has applied it. All other processes get the
description from these storages (`zmqim.bus.endpoint`).
"""

from __future__ import annotations

from zmqim.base.progress import UNKNOWN, Progress
from zmqim.bus.endpoint import BusEndpoint
from zmqim.errors import TopologyError, WireError
from zmqim.ids import Milliseconds
from zmqim.replication.meta.operations import PublishLayout
from zmqim.storage.cluster.meta_group import MetaGroup, proposal_id
from zmqim.storage.core import StorageCore
from zmqim.topology import read_learned
from zmqim.topology.layout import LAYOUT_LEVEL, joined, parted
from zmqim.topology.released_topology import level_of


def adopt_published(core: StorageCore, endpoint: BusEndpoint, now: Milliseconds) -> None:
    """Take over what this storage's replica of the meta group has applied: the feature level (which
    features all processes support), and a newer description of the cluster.

    Also give the rule gate, which decides when partitions may use newer rules, the endpoint's
    functions that list outdated processes and processes that it has not heard from.
    """
    endpoint.note_cluster_level(core.registry.feature_level)
    core.proposals.rule_gate.outdated = endpoint.outdated
    core.proposals.rule_gate.unheard = endpoint.unheard
    published = core.registry.published
    if published is None or published.layout.version <= endpoint.topology.version:
        return
    endpoint.adopt(now, read_learned(joined(published.text, published.layout)))


def propose(
    core: StorageCore, endpoint: BusEndpoint, description: str, now: Milliseconds
) -> dict[str, object]:
    """Propose the next description to the meta group. Return the response for `zmqim apply`: the
    version and the id of the proposal, or an error.

    The description must be readable and have exactly the next version. No running process may be
    too old for the feature level that the description needs.
    """
    try:
        text, layout = parted(description)
        read_learned(joined(text, layout))
    except (WireError, TopologyError) as error:
        return {"error": f"The new description cannot be read: {error}"}
    known = endpoint.topology.version
    if layout is None or layout.version != known + 1:
        return {"error": f"The cluster has changed meanwhile: it is at version {known}. Try again."}
    level = level_of(layout, text)
    old = endpoint.outdated(level)
    if old and (endpoint.topology.layout is None or level > LAYOUT_LEVEL):
        return {
            "error": f"An older version of zmqim runs {', '.join(old)}, which cannot learn this"
            " topology. Restart these processes first."
        }
    operation = PublishLayout(text, layout)
    core.registry.propose_layout(now, operation)
    return {"version": layout.version, "proposal": proposal_id(operation)}


def moves_left(core: StorageCore) -> int:
    """Return the number of replicas that must still move, or 0 outside of the meta group."""
    return 0 if core.registry.group is None else core.registry.group.state.moves_left


def notes(core: StorageCore, moved: Progress = UNKNOWN) -> list[str]:
    """Return status lines about replaced storages and moving replicas, if this storage leads the
    meta group. `moved` is the progress of the moves."""
    group = core.registry.group
    if group is None or group.raft.lead is None or group.state.layout is None:
        return []
    replaced = [_replacement(group, name) for name in group.state.layout.layout.replaced]
    return replaced + _moves(core, group, moved)


def _replacement(group: MetaGroup, name: str) -> str:
    """Return a status line that says how far the replacement of the absent storage `name` is."""
    assert group.state.layout is not None
    cause = f"{name} has been away for too long (replace_after), so other storages"
    if not group.state.holds(name):
        return f"{cause} hold its share until it runs"
    work = "take over those of its partitions that have a majority"
    if group.state.layout.layout.is_paused:
        return f"{cause} {work} after `zmqim apply --resume`"
    return f"{cause} {work}; `zmqim apply --pause` stops the copies"


def _moves(core: StorageCore, group: MetaGroup, moved: Progress) -> list[str]:
    """Return a status line about the replicas that still have to move, if there are any."""
    assert group.state.layout is not None
    if not group.state.moves_left:
        return []
    description = (
        f"replicas that still move after a change of the topology: {group.state.moves_left}"
    )
    if group.state.layout.layout.is_paused:
        return [f"{description}; an operator paused them: `zmqim apply --resume` goes on"]
    description = moved.after(description)
    waits = next(iter(core.registry.waits.values()), "")
    return [f"{description}; one group: {waits}" if waits else description]


def progress(core: StorageCore, endpoint: BusEndpoint) -> dict[str, object]:
    """Return what `zmqim apply` and `zmqim status` show about changes that are under way: the
    topology's version, why proposals were rejected, how many replicas must still move for which
    version, why each group's next change waits, and how far this storage has sent its snapshots."""
    registry = core.registry
    published = registry.published
    return {
        "version": endpoint.topology.version,
        "refusal": registry.refusal,
        "refusals": dict(registry.refusals.items()),
        "moves_left": None if registry.group is None else registry.group.state.moves_left,
        "moves_version": 0 if published is None else published.layout.version,
        "waits": {str(number): why for number, why in sorted(registry.waits.items())},
        "copies": [
            {"partition": number, "share": round(share, 3)}
            for number, share in core.snapshot_sender.shares_sent()
        ],
    }
