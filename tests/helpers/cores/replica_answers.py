"""Made-up answers of storages about their replicas, as `zmqim status` gets them."""

from __future__ import annotations

from typing import Any

NAMES = ("storage-1", "storage-2", "storage-3")

Answers = dict[str, dict[str, Any]]


def voter(name: str, state: str = "replicating", lag: int = 0, **more: Any) -> dict[str, Any]:
    """Return the entry of a voter in the answer of its leader."""
    behind = {"match_lag": lag, "lag_bytes": None, "is_late": False}
    return {"name": name, "replica": 1, "state": state, **behind, **more}


def leads(partition: int | str, name: str, term: int = 1, **changes: Any) -> dict[str, Any]:
    """Return the answer of a leader with three healthy voters. `changes` replaces fields."""
    others = [voter(one) for one in NAMES if one != name]
    return {
        **follows(partition, name, term),
        "role": "leader",
        "voters": [voter(name, "leader"), *others],
        "learners": [],
        "serving": True,
        "replicas_wanted": 3,
        **changes,
    }


def follows(partition: int | str, leader: str = "", term: int = 1, **changes: Any) -> Any:
    """Return the answer of a follower. `changes` replaces fields."""
    return {
        "id": partition,
        "term": term,
        "role": "follower",
        "leader": leader,
        "last": 9,
        "commit": 9,
        "applied": 9,
        "conf_id": 0,
        **changes,
    }


def answers(**told: list[dict[str, Any]]) -> Answers:
    """Return the answers of several storages. Example: ``storage_1=[…]`` has those of storage-1."""
    return {name.replace("_", "-"): {"partitions": entries} for name, entries in told.items()}


def led_by_storage_1(*entries: dict[str, Any]) -> Answers:
    """Return answers in which storage-1 says `entries`, and the others follow its replicas."""
    heard = [follows(one["id"], "storage-1", one["term"]) for one in entries]
    return answers(storage_1=list(entries), storage_2=heard, storage_3=heard)
