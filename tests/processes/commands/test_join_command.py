"""`zmqim join`: a new host needs nothing but zmqim and a token."""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

import pytest
from helpers.real.running_cluster import (
    ClusterMaker,
    RunningCluster,
    topology_text,
    wait_for,
    zmqim,
)

from tools.ports import free_port, free_ports
from zmqim.topology import load


def host(number: int) -> str:
    """Return the table of a host. All hosts are this machine, with an address of their own."""
    return f'[[host]]\nname = "host-{number}"\naddress = "127.0.0.{number}"\n'


def process(role: str, name: str, number: int, port: int, more: str = "") -> str:
    """Return the table of a process on the host `number`."""
    where = f'host = "host-{number}"\naddress = "127.0.0.{number}:{port}"\n'
    return f'[[{role}]]\nname = "{name}"\n{where}{more}'


def two_hosts() -> str:
    """Return a topology whose storages are all on the second host."""
    ports = free_ports(6)
    listeners = f'listeners = ["wkproto://127.0.0.1:{ports[0]}", "http://127.0.0.1:{ports[1]}"]\n'
    return (
        'cluster = "test"\nencrypt_bus = true\n[limits]\nreserve_file_bytes = 1_048_576\n'
        + host(1)
        + host(2)
        + process("gateway", "gateway-1", 1, ports[2], listeners)
        + process("router", "router-1", 1, ports[3])
        + process("storage", "storage-1", 2, ports[4])
        + process("storage", "storage-2", 2, ports[5])
    )


def done(words: Sequence[str]) -> str:
    """Run a command of zmqim that must succeed, and return its output."""
    ended = zmqim(*words)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


def refused(data: Path, *words: str) -> tuple[int, str]:
    """Return the exit code and the error of a `zmqim join` that must not write anything."""
    before = {path: path.stat().st_mtime_ns for path in data.parent.rglob("*")}
    ended = zmqim("join", *words, "--data", str(data))
    assert {path: path.stat().st_mtime_ns for path in data.parent.rglob("*")} == before
    return ended.returncode, ended.stderr


def started(joining: RunningCluster, token: str) -> None:
    """Join with a host, and let the command start its processes."""
    with (joining.folder / "up.out").open("ab") as output:
        joining.process = subprocess.Popen(
            [sys.executable, "-P", "-m", "zmqim.cli", "join", "-", "--data", str(joining.data)],
            stdin=subprocess.PIPE,
            stdout=output,
            stderr=output,
            start_new_session=True,
        )
    assert joining.process.stdin is not None
    joining.process.stdin.write(token.encode())
    joining.process.stdin.close()


@pytest.mark.promise("P10")
def test_hosts_join_with_a_token_and_bad_tokens_are_refused(
    new_cluster: ClusterMaker, tmp_path: Path
) -> None:
    text = two_hosts()
    first, second, third = [new_cluster(text, f"host-{number}") for number in (1, 2, 3)]
    for words in ("keys bus new", "keys new"):
        done([*words.split(), "--data", str(first.data)])
    first.up(wait=False)
    wait_for(lambda: first.pid("router-1"), 30, first.output)

    def token_for(name: str) -> str:
        return done(["join", "--make-token", name, "--data", str(first.data)])

    token = wait_for(
        lambda: zmqim("join", "--make-token", "host-2", "--data", str(first.data)).stdout, 30,
        first.output,
    )  # fmt: skip
    assert token.startswith("test.host-2.")
    assert token.count("\n") == 1
    started(second, token)
    wait_for(lambda: "Serving" in first.output(), 60, lambda: first.output() + second.output())
    for name in ("api_key", "bus_key"):
        brought = second.data / "secrets" / name
        assert brought.read_text() == (first.data / "secrets" / name).read_text()
        assert brought.stat().st_mode & 0o777 == 0o600

    # The first host has no storage, and changes the cluster all the same.
    port = free_ports(1)[0]
    first.topology.write_text(text + host(3) + process("storage", "storage-3", 3, port))
    out = done(["apply", str(first.topology), "--yes", "--data", str(first.data)])
    assert "storage-3 joins: 10 of 32 replicas move to it" in out
    assert "zmqim join --make-token host-3" in out
    token = token_for("host-3").strip()

    new = tmp_path / "new" / "data"
    new.parent.mkdir()
    for words, expected, reason in (
        ([token[:-9]], 2, "not complete"),
        ([token.replace("A", "B", 1).replace("a", "b", 1)], 2, "not complete"),
        ([token, "--host", "host-4"], 2, "has no host 'host-4' (did you mean"),
        ([token, "--host", "host-2"], 4, "host-2 of the cluster test runs already"),
    ):
        code, error = refused(new, *words)
        assert code == expected
        assert reason in error
    running_already = zmqim("join", token, "--data", str(second.data))
    assert running_already.returncode == 4
    assert "A cluster runs on" in running_already.stderr
    other = tmp_path / "other" / "data"
    (other / "run").mkdir(parents=True)
    (other / "run" / "topology.toml").write_text(text.replace('"test"', '"shop"'))
    assert "belongs to the cluster 'shop', not to 'test'" in refused(other, token)[1]

    started(third, token)

    def held() -> int:
        """Return the number of replicas on the new host: ten partitions and the meta group."""
        return len(third.status()["details"].get("storage-3", {}).get("partitions", ()))

    wait_for(lambda: third.pid("storage-3"), 40, third.output)
    wait_for(lambda: held() == 11, 60, lambda: f"{held()} replicas")
    # The first host has no storage, and knows the replicas of all hosts.
    wait_for(
        lambda: all(one["fully_replicated"] for one in first.status()["partitions"]), 30,
        lambda: str(first.status()["problems"]),
    )  # fmt: skip

    # A new bus key ends all tokens.
    done(["keys", "bus", "new", "--data", str(first.data)])
    for running in (second, third):
        shutil.copy(first.data / "secrets" / "bus_key", running.data / "secrets" / "bus_key")
    for step in ("use", "forget"):
        for running in (first, second, third):
            done(["keys", "bus", step, "--data", str(running.data)])
    code, error = refused(new, token)
    assert code == 8
    assert "refuse the bus key of this token" in error
    for running in (first, second, third):
        files = [path for path in (running.data / "logs").rglob("*") if path.is_file()]
        assert not any(token[12:60] in path.read_text() for path in files)
        assert token[12:60] not in running.output()
        running.down()
    code, error = refused(new, token)
    assert code == 7
    assert "No process of the cluster test answers at 127.0.0." in error


def test_a_changed_cluster_on_one_machine_gets_a_second_host(new_cluster):
    text = topology_text(extra=f"partitions = 4\nencrypt_bus = true\nbus_port = {free_port()}")
    text = re.sub(r"address = .*\n", "", text)
    first, second = new_cluster(text).up(), new_cluster(text, "host-3")
    apply = ["apply", str(first.topology), "--yes", "--data", str(first.data)]
    text = "replace_after = 60\n" + text
    first.topology.write_text(text)
    done(apply)
    first.down()

    text = re.sub(r"name = .*\n", r'\g<0>host = "host-2"\n', text) + host(2)
    first.topology.write_text(text)
    first.host = "host-2"
    first.up()
    assert load(first.data / "run" / "topology.toml").storages[0].bus_host == "127.0.0.2"

    first.topology.write_text(text + host(3) + '[[storage]]\nname = "storage-2"\nhost = "host-3"\n')
    done(apply)
    started(second, done(["join", "--make-token", "host-3", "--data", str(first.data)]))
    wait_for(lambda: "Serving" in second.output(), 60, second.output)
    done(apply)  # Waits for the moves.
    made = done(["backup", "create", str(second.folder / "backup"), "--data", str(second.data)])
    assert "has 2 of 4 partitions" in made
