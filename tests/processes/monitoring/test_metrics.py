"""The metrics of all processes of a host, as Prometheus reads them."""

from __future__ import annotations

import json
import os
import re
import secrets
import signal
import subprocess
import sys
import urllib.error
import urllib.request
from typing import Any

import pytest
import structlog
from helpers.real.running_cluster import (
    ClusterMaker,
    RunningCluster,
    topology_text,
    wait_for,
    zmqim,
)
from helpers.repository import ROOT
from prometheus_client import Metric
from prometheus_client.parser import text_string_to_metric_families

from tools.ports import free_port
from tools.reference.parts.metrics import declared_metrics
from zmqim.base.telemetry.names import EVERY_PROCESS, HELP, HOST, LABELS, declared_name
from zmqim.node.backup_marks import mark_backup
from zmqim.node.cluster import running_cluster
from zmqim.node.folders import DataFolder
from zmqim.node.supervising.metrics_port import MetricsPort, metrics_of_host

pytestmark = pytest.mark.slow

NODES = {"gateway-1", "router-1", "storage-1"}


def metrics(cluster: RunningCluster) -> dict[str, Metric]:
    return parsed(metrics_of_host(running_cluster(cluster.data)).decode())


def parsed(text: str) -> dict[str, Metric]:
    found = list(text_string_to_metric_families(text))
    families = {family.name: family for family in found}
    assert len(families) == len(found), "each family stands there once"
    return families


def value(family: Metric, end: str = "", **labels: str) -> float:
    """The sum of the samples with these labels, whose names end with `end`."""
    return sum(
        sample.value
        for sample in family.samples
        if sample.name == family.name + end and labels.items() <= sample.labels.items()
    )


def send(cluster: RunningCluster) -> None:
    body = {
        "from_uid": secrets.token_hex(4),
        "channel_id": "ada",
        "channel_type": 1,
        "payload": "aGk=",
    }
    url, headers = f"{cluster.http}/message/send", {"token": cluster.api_key}
    request = urllib.request.Request(url, json.dumps(body).encode(), headers)
    with urllib.request.urlopen(request, timeout=10) as answer:
        assert answer.status == 200


def test_every_process_has_metrics_with_help_and_unit(cluster: RunningCluster) -> None:
    wait_for(lambda: value(metrics(cluster)["zmqim_process_up"]) == 3, 20, "all are up")
    found = metrics(cluster)
    for name, family in found.items():
        assert name.startswith(("zmqim_", "process_")), name
        assert family.documentation == HELP[declared_name(name.removeprefix("zmqim_"))]
    assert {sample.labels["node"] for sample in found["zmqim_build_info"].samples} == NODES
    assert {sample.labels["node"] for sample in found["zmqim_process_up"].samples} == NODES
    assert value(found["zmqim_storage_partitions_led"]) == value(found["zmqim_storage_partitions"])
    assert value(found["zmqim_gateway_partitions_leaderless"]) == 0


def test_the_reference_has_each_metric_of_the_processes_with_its_type_and_labels(
    new_cluster: ClusterMaker,
) -> None:
    cluster = new_cluster().up()
    mark_backup(DataFolder(cluster.data), is_whole=False)  # Only a first try gives an age.
    send(cluster)
    declared = {one.name: one for one in declared_metrics()}
    found = metrics(cluster)
    for name, family in found.items():
        metric = declared[f"{name}_total" if family.type == "counter" else name]
        assert family.type == metric.type, name
        labels = {*LABELS.get(name.removeprefix("zmqim_"), ())}
        labels |= set() if metric.process == HOST else {"node"}
        for sample in family.samples:
            assert sample.labels.keys() - {"le"} == labels, name
        if metric.process != HOST:
            publishers = NODES if metric.process == EVERY_PROCESS else {f"{metric.process}-1"}
            assert {sample.labels["node"] for sample in family.samples} <= publishers, name
    # A counter can appear with its first event. This cluster has no restic, push or search.
    missing = {name for name, one in declared.items() if one.type != "counter"} - found.keys()
    assert missing == {
        "zmqim_backup_off_site_age_seconds",
        "zmqim_notifier_active",
        "zmqim_notifier_devices_waiting",
        "zmqim_storage_searches_long",
        "zmqim_storage_searches_open",
    }


def test_a_message_is_counted_at_each_stage(cluster: RunningCluster) -> None:
    stages = ("gateway_write_seconds", "storage_commit_seconds", "storage_sync_seconds")
    before = metrics(cluster)
    send(cluster)
    after = metrics(cluster)
    for stage in stages:
        name = f"zmqim_{stage}"
        assert value(after[name], "_count") > value(before[name], "_count"), stage
        assert value(after[name], "_sum") >= value(before[name], "_sum"), stage
    sends = "zmqim_gateway_backend_sends"
    assert value(after[sends], "_total") == value(before[sends], "_total") + 1


def test_a_new_cluster_has_each_metric_of_the_alerts_and_the_dashboard(
    new_cluster: ClusterMaker,
) -> None:
    files = [one for one in (ROOT / "deploy").glob("*/*") if one.parent.name != "one_server"]
    texts = [path.read_text() for path in files if path.suffix != ".conf"]
    wanted = set(re.findall(r"\bzmqim_\w+", " ".join(texts)))
    cluster = new_cluster().up()
    mark_backup(DataFolder(cluster.data), is_whole=False)  # Only a first try gives an age.
    found = metrics(cluster).values()
    assert wanted
    assert wanted - {sample.name for family in found for sample in family.samples} == set()


def test_a_gateway_shows_the_load_of_every_process(cluster: RunningCluster) -> None:
    def load(name: str) -> dict[str, Any]:
        request = urllib.request.Request(
            f"{cluster.http}/cluster/metrics", headers={"token": cluster.api_key}
        )
        with urllib.request.urlopen(request, timeout=10) as answer:
            rows = {row["name"]: row for row in json.load(answer)["processes"]}
        assert set(rows) == NODES
        found: dict[str, Any] = rows[name]
        return found

    sends = load("gateway-1")["sends"]
    send(cluster)
    wait_for(lambda: load("gateway-1")["sends"] > sends, 10, "the message is counted")
    wait_for(lambda: load("storage-1")["disk_free_bytes"] > 0, 10, "the storage tells its load")


def test_top_shows_rates_and_the_busiest_channel(cluster: RunningCluster) -> None:
    def busy() -> dict[str, Any]:
        with subprocess.Popen(
            [sys.executable, "-P", "-m", "zmqim.cli", "top", "--json", "--data", str(cluster.data)],
            stdout=subprocess.PIPE,
        ) as command:
            while command.poll() is None:
                send(cluster)
            assert command.stdout is not None
            found: dict[str, Any] = json.loads(command.stdout.read())
        return found

    found = wait_for(
        lambda: (one := busy())["messages_per_second"] > 0 and one["channels"] and one,
        30,
        "there are messages",
    )
    assert {row["name"] for row in found["processes"]} == NODES
    assert any("ada" in one["channel_id"] for one in found["channels"])
    shown = zmqim("top", "--once", "--data", str(cluster.data)).stdout
    assert shown.startswith("test: ")
    assert "\x1b" not in shown


def test_the_port_answers_only_metrics_and_moves(cluster: RunningCluster) -> None:
    def get(address: str, path: str = "/metrics") -> str:
        with urllib.request.urlopen(f"http://{address}{path}", timeout=10) as answer:
            text: bytes = answer.read()
        return text.decode()

    def is_open(address: str) -> bool:
        try:
            return "zmqim_process_up" in get(address)
        except OSError:
            return False

    first, second = (f"127.0.0.1:{free_port(1)}" for _ in range(2))
    port = MetricsPort(DataFolder(cluster.data), structlog.get_logger())
    port.listen(first)
    wait_for(lambda: is_open(first), 10, "the port is open")
    assert set(parsed(get(first))) == set(metrics(cluster))
    with pytest.raises(urllib.error.HTTPError, match="404") as refused:
        get(first, "/")
    refused.value.close()
    port.listen(second)
    wait_for(lambda: is_open(second), 10, "the port has moved")
    assert not is_open(first)
    port.listen("")
    wait_for(lambda: not is_open(second), 10, "the port is closed")


def test_up_serves_metrics_while_a_process_is_paused(new_cluster: ClusterMaker) -> None:
    address = f"127.0.0.1:{free_port(1)}"
    cluster = new_cluster(topology_text(extra=f'metrics = "{address}"')).up()

    def value_of(name: str, **labels: str) -> float:
        with urllib.request.urlopen(f"http://{address}/metrics", timeout=10) as answer:
            return value(parsed(answer.read().decode())[name], **labels)

    assert value_of("zmqim_process_up") == 3
    os.kill(cluster.pid("router-1"), signal.SIGSTOP)
    wait_for(lambda: value_of("zmqim_process_up", node="router-1") == 0, 30, "it is down")
    assert value_of("zmqim_process_up") == 2
    assert value_of("zmqim_problems") > 0
    os.kill(cluster.pid("router-1"), signal.SIGCONT)
    wait_for(lambda: value_of("zmqim_process_up") == 3, 30, "it is up again")
