"""Finds out how far the cluster has acknowledged each log.

A follower that catches up does not know how many entries it lacks, and its leader can be on another
host. So a backup asks all storages of the cluster before it says that it has everything.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from zmqim.errors import DeadlinePassed, NotRunning
from zmqim.node.cluster import Running
from zmqim.storage.cluster.status import GroupStatus


def ask_ends(running: Running) -> dict[int, int]:
    """Ask all storages, and return the same as `acknowledged_ends`."""
    topology = running.topology()
    answers = running.storages_elsewhere([one.name for one in topology.storages])
    for process in topology.processes(running.host):
        if process in topology.storages:
            with suppress(NotRunning, DeadlinePassed):
                answers[process.name] = running.status(process.name)
    return acknowledged_ends(answers)


def acknowledged_ends(answers: Mapping[str, Mapping[str, Any]]) -> dict[int, int]:
    """Return a log index for each partition. No later entry was acknowledged before the storages
    were asked. `answers` has the status of each storage that answered, by name.

    A partition is missing unless a majority of its voters confirms its leader.
    """
    replicas: dict[int, dict[str, GroupStatus]] = defaultdict(dict)
    for storage, answer in answers.items():
        for group in answer.get("partitions", ()):
            if isinstance(group["id"], int):
                replicas[group["id"]][storage] = group
    return {
        partition: leader["applied"]
        for partition, groups in replicas.items()
        for leader in groups.values()
        if leader.get("serving") and _is_confirmed(leader, groups)
    }


def _is_confirmed(leader: GroupStatus, groups: Mapping[str, GroupStatus]) -> bool:
    """Return True if a majority of the leader's voters is in the leader's term."""
    terms = [groups[one["name"]]["term"] for one in leader["voters"] if one["name"] in groups]
    return 2 * terms.count(leader["term"]) > len(leader["voters"])
