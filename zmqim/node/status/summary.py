"""The whole answer of `zmqim status`, from the answers of all processes of this host.

The supervisor knows the pids, and which processes are starting or have failed. Gossip knows which
processes are alive, also on other hosts. The storage nodes know their replicas.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from collections.abc import Set as AbstractSet
from dataclasses import asdict
from types import MappingProxyType
from typing import Any

from zmqim.base.formats.words import amount, listed
from zmqim.node.changes.board import View
from zmqim.node.status import kinds, partition_problems
from zmqim.node.status.death_problems import death_problems, recent_deaths
from zmqim.node.status.load_problems import load_problems, loads_of
from zmqim.node.status.memory_problems import memory_problems
from zmqim.node.status.partition_problems import Surroundings
from zmqim.node.status.partitions import partitions_of, shares_of
from zmqim.node.status.problem import Problem, add_named, add_problems, of_kind
from zmqim.node.status.reach_problems import host_problems, reach_problems, silent_hosts
from zmqim.node.status.secret_problems import secret_problems
from zmqim.node.status.topology_problems import topology_problems
from zmqim.node.supervising.supervision import Condition
from zmqim.topology import Topology
from zmqim.topology.ring.document import ring_of

SEEN_DIFFERENTLY = "is seen differently"
"""Part of the description of a process that other processes see in different states."""
HOST_HAS_LEFT = (
    "This host has left the cluster, so it cannot see the other hosts. Run `zmqim down` here, and"
    " `zmqim status` on another host."
)
_READS_ITS_DISK = "it does not answer yet. If this stays, check its disk (see `dmesg`)."
_STATE_OF_CONDITION = {
    Condition.STARTING: "starting",
    Condition.READY: "alive",
    Condition.WAITING: "down",
    Condition.FAILED: "failed",
    Condition.GONE: "left",
}


def merged(
    topology: Topology,
    host: str,
    supervisor: Mapping[str, Any],
    answers: Mapping[str, Mapping[str, Any]],
    silent: Mapping[str, str],
    elsewhere: Mapping[str, Mapping[str, Any]] = MappingProxyType({}),
    board: View | None = None,
) -> dict[str, Any]:
    """Return the content of `zmqim status --json`, without the details.

    `answers` has the answers of this host's processes by name, and `silent` the reason for each
    process of this host that did not answer, also by name. `elsewhere` has the answers of storage
    nodes on other hosts, and `board` the reports of their supervisors.

    The set `explained` collects the processes that have a problem already, so that one cause is
    reported once.
    """
    views = _views(answers)
    rows = _processes(topology, supervisor, views, _versions(answers))
    refused = reach_problems(answers, "refused")
    explained = {name for answer in answers.values() for name in answer.get("strangers", ())}
    slow = load_problems(rows, loads_of(answers), host, topology.limits.disk_free_min_bytes)
    # The heartbeats of a slow process are late, so others suspect it, and its host can seem lost.
    late = {row["name"] for row in rows if row["name"] in slow and row["state"] != "down"}
    hosts = silent_hosts(rows, host) if answers and not refused and not explained else {}
    lost = {one: names for one, names in hosts.items() if late.isdisjoint(names)}
    explained.update(late, silent, *lost.values())
    problems = [*slow.values(), *host_problems(lost, rows, host)]
    problems += of_kind(kinds.UNREACHABLE, refused)
    if "problem" in supervisor:
        problems.append(Problem(kinds.SUPERVISOR_PROBLEM, supervisor["problem"]))
    problems += of_kind(kinds.SUPERVISOR_PROBLEM, supervisor.get("key_problems", ()))
    problems += of_kind(kinds.TOPOLOGY_DIFFERS, supervisor.get("rollout_problems", ()))
    problems += of_kind(kinds.TOPOLOGY_DIFFERS, topology_problems(topology, host, answers, board))
    problems += _process_problems(rows, supervisor, answers.keys(), views, explained, host)
    problems.sort(key=lambda problem: " failed: " not in problem.description)
    problems += [Problem(kinds.PROCESS_DOWN, text, (name,)) for name, text in silent.items()]
    storages = [storage.name for storage in topology.storages]
    everywhere = {**elsewhere, **answers}
    partitions = partitions_of(topology.partitions, storages, everywhere, _ended(supervisor))
    around = Surroundings(
        states={row["name"]: row["state"] for row in rows},
        storages=frozenset(storages),
        known=frozenset(
            one.name
            for one in topology.storages
            if not host or one.host == host or one.name in elsewhere
        ),
    )
    problems += partition_problems.problems(partitions, around)
    explained |= {row["name"] for row in rows if row["state"] not in ("alive", "suspect")}
    problems += of_kind(kinds.UNREACHABLE, reach_problems(answers, "unreached", explained))
    problems += memory_problems(everywhere)
    problems += death_problems(supervisor)
    problems += of_kind(kinds.SECRETS_DIFFER, secret_problems(topology, everywhere))
    problems += [Problem(kinds.KINDS[name], text) for name, text in supervisor.get("probed", ())]
    told = _told(everywhere, "problems")
    if host and not answers and all(row["host"] != host for row in rows):
        problems, told = [Problem(kinds.OTHER_PROBLEM, HOST_HAS_LEFT)], []
    homes = [owners[0] for owners in ring_of(topology).placement]
    found: dict[str, Any] = {
        "cluster": topology.cluster,
        "host": host,
        "feature_level": max((one.get("feature_level", 0) for one in answers.values()), default=0),
        "processes": rows,
        "recent_deaths": recent_deaths(supervisor),
        "storages": [asdict(share) for share in shares_of(partitions, storages, homes)],
        "partitions": [partition.to_json() for partition in partitions],
        "problems": [],
        "notes": [],
        "alerts": [],
    }
    add_problems(found, topology.behaviours, problems)
    add_named(found, "problems", told)
    found["notes"] += [*partition_problems.notes(partitions, around), *version_notes(rows)]
    found["notes"] += supervisor.get("alert_faults", ())
    for note in _told(everywhere, "notes"):
        if note.kind is kinds.OTHER_PROBLEM:
            found["notes"].append(note.description)  # A note without a name sends no alert.
        else:
            add_named(found, "notes", [note])
    return found


def warnings_of(found: Mapping[str, Any], supervisor: Mapping[str, Any]) -> list[str]:
    """Return the notes of a status which say that something is wrong: those that send an alert,
    and those about failing alerts."""
    wrong = {*(one["text"] for one in found["alerts"]), *supervisor.get("alert_faults", ())}
    return [note for note in found["notes"] if note in wrong]


def troubles(found: Mapping[str, Any]) -> str:
    """Return words such as "1 problem and 2 warnings", or "" if nothing is wrong."""
    counts = {"problem": len(found["problems"]), "warning": len(found.get("warnings", ()))}
    return " and ".join(amount(count, noun) for noun, count in counts.items() if count)


def findings(found: Mapping[str, Any]) -> list[str]:
    """Return a line for each problem, then for each warning, and then for each other note."""
    warnings = found.get("warnings", ())
    return [
        *(f"Problem: {one}" for one in found["problems"]),
        *(f"Warning: {one}" for one in warnings),
        *(f"Note: {one}" for one in found.get("notes", ()) if one not in warnings),
    ]


def reservation(found: Mapping[str, Any]) -> str:
    """Return the caveat that follows "nothing is wrong", such as ", as far as host-a sees". It is
    empty if this is the only host. Gateways and routers report their problems only on their own
    host."""
    host = found["host"]
    if not host or all(row["host"] == host for row in found["processes"]):
        return ""
    return f", as far as {host} sees"


def seen_alive(answers: Mapping[str, Mapping[str, Any]]) -> set[str]:
    """Return the processes that are alive in the view of most processes in `answers`."""
    return {name for name, seen in _views(answers).items() if _most_seen(seen) == "alive"}


def _processes(
    topology: Topology,
    supervisor: Mapping[str, Any],
    views: Mapping[str, Mapping[str, str]],
    versions: Mapping[str, str],
) -> list[dict[str, Any]]:
    """Return a row for each process of the topology. The state of a local process that is not ready
    comes from the supervisor. Otherwise it is the state that most processes see in `views`."""
    children = supervisor["processes"]
    rows: list[dict[str, Any]] = []
    for process in topology.processes():
        seen = views.get(process.name, {})
        child = children.get(process.name)
        if child is None:
            state = _most_seen(seen) or "down"
        else:
            state = _STATE_OF_CONDITION[Condition(child["condition"])]
            if state == "alive":
                state = _most_seen(seen) or state
        rows.append(
            {
                "name": process.name,
                "role": process.role.name.lower(),
                "pid": child["pid"] if child else None,
                "state": state,
                "host": process.host,
                "version": versions.get(process.name, ""),
            }
        )
    return rows


def _process_problems(
    rows: Iterable[Mapping[str, Any]],
    supervisor: Mapping[str, Any],
    answering: AbstractSet[str],
    views: Mapping[str, Mapping[str, str]],
    explained: AbstractSet[str],
    here: str,
) -> list[Problem]:
    """Return a problem for each process that is not alive, or on whose state the other processes
    (`views`) disagree.

    Skip the processes in `explained`, which have a problem already. `answering` has the processes
    that gave their status, and `here` is this host.
    """
    found = []
    for row in rows:
        name, state = row["name"], row["state"]
        if name in explained:
            continue
        seen = views.get(name, {})
        if len(set(seen.values())) > 1 and state in ("alive", "suspect"):
            found.append(Problem(kinds.UNREACHABLE, f"{name} {SEEN_DIFFERENTLY}: {_said(seen)}."))
        if state != "alive":
            child = supervisor["processes"].get(name, {})
            why = str(child.get("error" if state == "failed" else "end", ""))
            if state == "down" and here and row["host"] != here:
                why = f"`zmqim status` on host {row['host']} says why."
            if state == "starting" and row["role"] == "storage" and name not in answering:
                why = why or _READS_ITS_DISK
            found.append(Problem(kinds.PROCESS_DOWN, _describe_process(name, state, why), (name,)))
    return found


def _said(seen: Mapping[str, str]) -> str:
    """Describe which processes see one process in which state, for example ``alive by gateway-1 and
    router-1; down by storage-2``."""
    viewers: dict[str, list[str]] = {}
    for viewer, state in sorted(seen.items()):
        viewers.setdefault(state, []).append(viewer)
    return "; ".join(f"{state} by {listed(names)}" for state, names in sorted(viewers.items()))


def _told(answers: Mapping[str, Mapping[str, Any]], what: str) -> list[Problem]:
    """Return what the processes report under the key `what`, "problems" or "notes". Equal texts
    become one problem, which names all processes that report it."""
    tellers: dict[str, list[str]] = {}
    for name, answer in answers.items():
        for text in answer.get(what, ()):
            tellers.setdefault(text, []).append(name)
    return [
        Problem(kinds.kind_of_report(text), f"{', '.join(names)}: {text}", tuple(names))
        for text, names in tellers.items()
    ]


def _ended(supervisor: Mapping[str, Any]) -> frozenset[str]:
    """Return the processes of this host that do not run, as the supervisor knows without gossip."""
    runs = (Condition.STARTING, Condition.READY)
    children = supervisor["processes"].items()
    return frozenset(name for name, child in children if child["condition"] not in runs)


def _views(answers: Mapping[str, Mapping[str, Any]]) -> dict[str, dict[str, str]]:
    """Return, for each process, its state as each other process sees it."""
    views: dict[str, dict[str, str]] = {}
    for viewer, answer in answers.items():
        for member in answer.get("members", ()):
            if member["name"] != viewer:
                views.setdefault(member["name"], {})[viewer] = member["state"]
    return views


def _versions(answers: Mapping[str, Mapping[str, Any]]) -> dict[str, str]:
    """Return the build of each process. A process of this host tells its own. For another host,
    gossip tells it."""
    heard = {
        member["name"]: member["version"]
        for answer in answers.values()
        for member in answer.get("members", ())
        if member.get("version")
    }
    return {**heard, **{name: answer.get("version", "") for name, answer in answers.items()}}


def version_notes(rows: Iterable[Mapping[str, Any]]) -> list[str]:
    """Return a note if the running processes have different versions."""
    found: dict[str, list[str]] = {}
    for row in rows:
        if row["state"] in ("alive", "suspect"):
            found.setdefault(row["version"] or "an earlier version", []).append(row["name"])
    if len(found) < 2:
        return []
    versions = "; ".join(f"{version} on {listed(names)}" for version, names in found.items())
    return [
        f"The processes run different versions of zmqim: {versions}. `zmqim restart --all` restarts"
        " the processes of a host with the version that is installed there."
    ]


def _most_seen(seen: Mapping[str, str]) -> str:
    """Return the state that most other processes see, or an empty string if nobody
    sees the process."""
    states = sorted(seen.values())
    return max(states, key=states.count, default="")


def _describe_process(name: str, state: str, why: str) -> str:
    """Return the line in `zmqim status` for a process that is not alive. `why` may be empty."""
    match state:
        case "left":
            return f"{name} has left."
        case "failed":
            why = why or "it ended again and again before it was ready; see its log."
            return f"{name} failed: {why}"
        case _:
            return f"{name} is {state}: {why}" if why else f"{name} is {state}."
