"""`zmqim apply` follows a change: it believes only replicas of the meta group that know the change,
and ends if the change makes a process fail."""

from __future__ import annotations

from pathlib import Path

import pytest

from zmqim.commands.parts.change_progress import ChangeProgress, moves_in
from zmqim.errors import ZmqimError
from zmqim.meta.next_layout import next_topology
from zmqim.node.bus_client import BusClient
from zmqim.node.cluster import Running
from zmqim.node.folders import DataFolder
from zmqim.topology import read_learned

GATEWAY = '[[gateway]]\nname = "gateway-{0}"\nlisteners = ["ws://127.0.0.1:520{0}"]\n'
TEXT = 'cluster = "grows"\n[[router]]\nname = "router-1"\n[[storage]]\nname = "storage-1"\n'
TEXT += GATEWAY.format(1)
ROUTER = {"error": "unknown question"}
OUTSIDER = {"version": 2, "moves_version": 0, "moves_left": None, "waits": {}}
BEHIND = {"version": 2, "moves_version": 1, "moves_left": 0, "waits": {}}
LEADER = {"version": 2, "moves_version": 2, "moves_left": 24, "waits": {"3": "waits for its turn"}}


def test_silence_of_the_meta_group_does_not_end_the_change() -> None:
    assert moves_in([], 2) == moves_in([ROUTER, OUTSIDER], 2) == (None, "")


def test_a_replica_that_has_not_applied_the_change_does_not_count() -> None:
    assert moves_in([BEHIND], 2) == (None, "")
    assert moves_in([BEHIND, LEADER], 2) == (24, "waits for its turn")


@pytest.mark.parametrize("failed", ["gateway-1", "gateway-2"])
def test_only_a_process_of_the_change_ends_the_command_when_it_fails(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, failed: str
) -> None:
    """gateway-2 joins. One gateway fails after the first answer of the supervisor."""
    present = next_topology(read_learned(TEXT), TEXT + GATEWAY.format(2))
    running = Running(DataFolder(tmp_path), "grows", "", (), "key")
    running.folder.create()
    running.folder.topology.write_text(present.text, encoding="utf-8")
    ready = {one.name: {"condition": "ready"} for one in present.processes()}
    answers = (
        {"processes": {**ready, failed: {"condition": one}}} for one in ("starting", "failed")
    )
    monkeypatch.setattr(Running, "supervisor", lambda _: next(answers))
    monkeypatch.setattr(BusClient, "ask", lambda *_: {"storage-1": {**LEADER, "moves_left": 0}})
    with BusClient(present.cluster_id, {}, ["none"]) as bus:
        progress = ChangeProgress(running, bus, present.version, is_quiet=True)
        if failed == "gateway-2":
            with pytest.raises(ZmqimError, match="because gateway-2 failed"):
                progress.watch()
        else:
            progress.watch()
    assert next(answers, None) is None, "the command waited while the gateway started"
