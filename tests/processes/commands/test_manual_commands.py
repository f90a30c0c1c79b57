"""A newcomer types the commands of the manual into a shell, one page after the other."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.machine.certificates import Authority
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for
from helpers.repository import ROOT

from tools.ports import free_ports

pytestmark = pytest.mark.slow
PROGRAMS = Path(sys.executable).parent


class Reader:
    """Follows the manual, with the paths and ports of one cluster."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.environment = {**os.environ, "PATH": f"{PROGRAMS}:{os.environ['PATH']}"}
        self.own_words = {
            "/backup/zmqim": str(cluster.folder / "backup"),
            "/srv/zmqim": str(cluster.folder),
            "http://127.0.0.1:5001": cluster.http,
        }

    def page(self, name):
        text = (ROOT / "docs" / f"{name}.md").read_text()
        words = "|".join(map(re.escape, self.own_words))
        return re.sub(words, lambda found: self.own_words[found[0]], text)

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
        return done.stdout

    def follow(self, name):
        """Run the first example of a page, and return the output of its last command."""
        example = self.page(name).split("```console\n")[1].partition("```")[0]
        commands = re.findall(r"^ *\$ (.*(?:\n {4}.*)*)", example, re.MULTILINE)
        outputs = [self.run(command) for command in commands]
        return outputs[-1]


@pytest.fixture(scope="module")
def reader(tmp_path_factory):
    folder = tmp_path_factory.mktemp("manual")
    (folder / ".venv").symlink_to(PROGRAMS.parent)
    cluster = RunningCluster(folder, f'{topology_text()}\n[backup]\nfolder = "{folder}/backup"\n')
    cluster.data = folder / "zmqim-data"
    try:
        yield Reader(cluster.up())
    finally:
        cluster.close()


def test_a_first_message_is_unread_and_survives_a_backup(reader):
    assert json.loads(reader.follow("build/http")) == {"status": 200}
    assert json.loads(reader.follow("build/messages"))["data"]["message_seq"] == 1
    [chat] = wait_for(lambda: json.loads(reader.follow("build/conversations")), 30, "a chat")
    assert chat["unread"] == 1

    assert "1 message, and is verified" in reader.follow("operate/backup")
    assert "1 message" in reader.follow("operate/restore")


def test_tls_is_turned_on_and_stays_after_the_restart_of_an_upgrade(reader, tmp_path):
    authority = Authority(tmp_path)
    certificate, key = authority.issue("chat")
    websocket_port, http_port = free_ports(2)
    reader.environment["CURL_CA_BUNDLE"] = str(authority.path)
    reader.own_words |= {
        "/etc/zmqim/fullchain.pem": str(certificate),
        "/etc/zmqim/privkey.pem": str(key),
        "chat.example.com": "127.0.0.1",
        "0.0.0.0": "127.0.0.1",
        ":5443": f":{websocket_port}",
        ":5444": f":{http_port}",
        "127.0.0.1:5100": reader.cluster.tcp,
        "ws://127.0.0.1:5200": reader.cluster.ws,
    }
    listeners = reader.page("operate/secure").split("```toml\n")[1].partition("```")[0]
    topology = reader.cluster.topology
    topology.write_text(re.sub("listeners = .*", listeners, topology.read_text()))
    assert json.loads(reader.follow("operate/secure")) == {"status": "ok"}

    reader.follow("operate/upgrade")
    assert json.loads(reader.run(f"curl https://127.0.0.1:{http_port}/health")) == {"status": "ok"}
