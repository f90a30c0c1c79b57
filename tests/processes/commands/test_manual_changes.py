"""An operator changes a running cluster with the examples of the manual."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest
from helpers.machine.certificates import Authority
from helpers.manual_examples import example, steps_of
from helpers.real.running_cluster import RunningCluster, zmqim

from tools.ports import free_ports

pytestmark = pytest.mark.slow


class Operator:
    """Follows the manual, with the paths and ports of one cluster."""

    def __init__(self, cluster):
        self.cluster = cluster
        programs = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
        self.environment = {**os.environ, "PATH": programs}
        self.own_words = {}

    def read(self, page, name):
        text = example(page, name)
        for word, own in self.own_words.items():
            text = text.replace(word, own)
        return text

    def run(self, command):
        done = subprocess.run(
            ["sh", "-c", command],
            cwd=self.cluster.folder,
            env=self.environment,
            capture_output=True,
            text=True,
            timeout=120,
            check=False,
        )
        assert done.returncode == 0, (command, done.stdout, done.stderr)
        return done.stdout + done.stderr

    def follow(self, page, name):
        """Run the commands of an example. Each must print the lines that the page shows."""
        for command, shown in steps_of(self.read(page, name)):
            output = self.run(command)
            for line in shown.splitlines():
                assert line.removesuffix("…") in output


@pytest.fixture
def operator(tmp_path):
    with closing(RunningCluster(tmp_path)) as cluster:
        cluster.data = tmp_path / "zmqim-data"
        yield Operator(cluster.up())


def test_a_new_storage_node_takes_half_of_the_replicas(operator):
    topology = operator.cluster.topology
    topology.write_text(f"{topology.read_text()}\n{example('operate/resize', 'new-storage')}")
    operator.follow("operate/resize", "apply")
    assert operator.cluster.pid("storage-2")


def test_tls_is_turned_on_and_stays_after_the_restart_of_an_upgrade(operator, tmp_path):
    authority = Authority(tmp_path)
    certificate, key = authority.issue("chat")
    websocket_port, http_port = free_ports(2)
    operator.environment["CURL_CA_BUNDLE"] = str(authority.path)
    operator.own_words = {
        "/etc/zmqim/fullchain.pem": str(certificate),
        "/etc/zmqim/privkey.pem": str(key),
        "chat.example.com": "127.0.0.1",
        "0.0.0.0": "127.0.0.1",
        ":5443": f":{websocket_port}",
        ":5444": f":{http_port}",
        "127.0.0.1:5100": operator.cluster.tcp,
        "ws://127.0.0.1:5200": operator.cluster.ws,
        "http://127.0.0.1:5001": operator.cluster.http,
    }
    listeners = operator.read("operate/secure", "tls-listeners")
    topology = operator.cluster.topology
    topology.write_text(re.sub("listeners = .*", listeners, topology.read_text()))
    operator.follow("operate/secure", "tls-apply")

    operator.follow("operate/upgrade", "restart")
    assert operator.run(f"curl -sS https://127.0.0.1:{http_port}/health") == '{"status":"ok"}'


def test_the_settings_for_nginx_are_valid(tmp_path):
    settings = example("operate/secure", "behind-nginx")
    others = '[[router]]\nname = "router-1"\n[[storage]]\nname = "storage-1"\n'
    (file := tmp_path / "topology.toml").write_text(f'cluster = "shop"\n{settings}{others}')
    done = zmqim("check", str(file))
    assert done.returncode == 0, done.stderr
