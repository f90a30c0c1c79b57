"""`zmqim status` names a process that takes far too much memory."""

import pytest
from helpers.real.running_cluster import topology_text

from zmqim.limits import MB
from zmqim.node.status.summary import merged
from zmqim.topology import parse


@pytest.mark.parametrize(
    ("role", "megabytes", "sessions", "is_named"),
    [
        ("gateway", 300, 0, False),
        ("gateway", 1_500, 0, True),
        ("gateway", 1_500, 40_000, False),
        ("router", 900, 1_000, True),
        ("storage", 900, 0, False),
        ("storage", 1_400, 0, True),
    ],
)
def test_memory_counts_by_role_and_sessions(role, megabytes, sessions, is_named):
    name = f"{role}-1"
    me = {"name": name, "state": "alive", "load": {"sessions": sessions}}
    answer = {"role": role, "own_memory_bytes": megabytes * MB, "members": [me]}
    topology = parse(topology_text(), "t.toml", api_key_given=True)
    problems = merged(topology, "", {"processes": {}}, {name: answer}, {})["problems"]
    assert any(f"{name} takes {megabytes:,} MB" in one for one in problems) is is_named
