"""A real gateway with workers. Each HTTP call has a new connection, and so reaches any worker."""

import json
import os
import re
import signal
import socket
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from pathlib import Path

import pytest
from helpers.clients.http_calls import Api
from helpers.clients.raw_client import RawClient, token_for
from helpers.machine.certificates import Authority
from helpers.real.chatting_people import ChattingPeople
from helpers.real.running_cluster import RunningCluster, wait_for, zmqim
from helpers.real.webhook_application import Application, hooked

from tools.ports import free_port, free_ports
from zmqim.errors import EXIT_PORT_IN_USE
from zmqim.wkproto.packets import Disconnect

pytestmark = pytest.mark.slow

WORKERS = ("gateway-1.1", "gateway-1.2")
MANY = 30
"""Number of connections that reach both workers, except in one of 500 million runs."""
TOPOLOGY = """
cluster = "test"
partitions = 4
bus_port = {bus}
[limits]
reserve_file_bytes = 1_048_576
[[gateway]]
name = "gateway-1"
workers = 2
listeners = [
    "wkproto://127.0.0.1:{0}",
    "ws://127.0.0.1:{1}",
    {{ url = "http://127.0.0.1:{2}", me = true }},
    {{ url = "wkproto+tls://127.0.0.1:{3}", tls_cert = "{4}", tls_key = "{5}" }},
]
[[router]]
name = "router-1"
[[storage]]
name = "storage-1"
"""


@pytest.fixture(scope="module")
def application():
    application = Application().start()
    yield application
    application.stop()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory, application):
    folder = tmp_path_factory.mktemp("workers")
    authority, ports = Authority(folder), free_ports(4)
    text = TOPOLOGY.format(*ports, *authority.issue("gateway"), bus=free_port(16))
    with closing(RunningCluster(folder, hooked(folder, application, text))) as cluster:
        cluster.secure = {"address": ("127.0.0.1", ports[3]), "tls": authority.client_context()}
        yield cluster.up()


@pytest.fixture
def api(cluster):
    return Api(cluster.http, cluster.api_key)


def run(cluster, *words):
    done = zmqim(*words, "--data", str(cluster.data), timeout=180)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def get(api, path):
    status, answer = api.call("GET", path)
    assert status == 200, answer
    return answer


def workers_in_metrics(api):
    return tuple(re.findall(r'zmqim_gateway_sessions\{node="(.*?)"', get(api, "/metrics")))


def test_each_worker_shows_and_kicks_the_clients_of_all(cluster, api):
    uids = [f"listed{number}" for number in range(MANY)]
    with ExitStack() as stack:
        clients = {uid: stack.enter_context(RawClient(**cluster.secure)) for uid in uids}
        assert {clients[uid].connect(uid, token_for(api, uid)).node_id for uid in uids} == {1}
        pages = [get(api, f"/connz?sort=idDesc&limit=7&offset={at}") for at in range(0, MANY, 7)]
        rows = [row for page in pages for row in page["connections"]]
        ids = [row["id"] for row in rows]
        assert sorted(row["uid"] for row in rows) == sorted(uids)
        assert ids == sorted(set(ids), reverse=True)
        assert {one % 100 for one in ids} == {1, 2}
        varz = get(api, "/varz")
        assert (varz["server_name"], varz["connections"]) == ("gateway-1", MANY)
        assert [one["node_id"] for one in api.call("POST", "/route/batch", uids)[1]] == [1]
        listed = api.done("/cluster/connections", uid="listed1", whole_uid=1)
        assert [one["gateway"] for one in listed["connections"]] == ["gateway-1"]
        assert workers_in_metrics(api) == WORKERS
        assert get(api, "/cluster/metrics/history")
        api.done("/channel", channel_id="all", channel_type=2, subscribers=uids)
        message_id = clients[uids[0]].send("all", b"hello", 2).message_id
        for uid in uids[1:]:
            clients[uid].receive()
        assert api.done("/cluster/message", message_id=message_id)["pushes_total"] == MANY - 1
        for row in rows:
            api.done("/conn/kick", uid=row["uid"], conn_id=row["id"], node_id=1)
            assert clients[row["uid"]].expect(Disconnect).reason == 12
    assert "1 gateway with 2 workers" in run(cluster, "status")
    assert re.findall(r"(?m)^gateway\S+", run(cluster, "top", "--once")) == ["gateway-1", *WORKERS]


def test_each_worker_knows_the_sender_of_a_stream(api):
    for number in range(MANY):
        stream = {"channel_id": "reader", "channel_type": 1, "client_msg_no": f"stream{number}"}
        api.sent("bot", text=f"stream{number}", setting=2, **stream)
        answer = api.done("/message/event", **stream, event_id="1", event_type="stream.finish")
        assert answer["data"]["from_uid"] == "bot"


def test_a_second_cluster_finds_the_port_in_use(cluster, tmp_path):
    text = re.sub(r"bus_port = \d+", f"bus_port = {free_port()}", cluster.topology.read_text())
    (tmp_path / "second.toml").write_text(text)
    done = zmqim("up", str(tmp_path / "second.toml"), "--data", str(tmp_path / "data"))
    assert done.returncode == EXIT_PORT_IN_USE
    assert done.stderr.count("the port is in use") == 4


def test_a_restart_refuses_no_connection_and_repeats_no_event(cluster, api, application):
    texts = [f"before{number}" for number in range(MANY)]
    for text in texts:
        api.sent("ann", text, text)
    wait_for(lambda: set(texts) <= set(application.texts()), 60, "the events")
    with ThreadPoolExecutor(1) as pool:
        restart = pool.submit(run, cluster, "restart", "gateway-1")

        def knock():
            # The kernel can reset a connection in the very moment in which a worker leaves.
            with suppress(ConnectionResetError, BrokenPipeError):
                socket.create_connection(cluster.tcp_address).close()
                get(api, "/readyz")
            return restart.done()

        wait_for(knock, 180, "the restart")
    assert restart.result().splitlines() == [f"{one} serves again." for one in WORKERS]
    for text in texts:
        api.sent("ann", text, f"not {text}")
    texts += [f"not {text}" for text in texts]
    wait_for(lambda: set(texts) <= set(application.texts()), 60, "the later events")
    counts = Counter(application.texts())
    assert {counts[text] for text in texts} == {1}


def test_people_chat_on_while_each_worker_is_killed(cluster, api, application):
    with ChattingPeople([cluster.tcp], cluster.http, cluster.api_key) as people:
        for worker in WORKERS:
            os.kill(cluster.process.pid, signal.SIGSTOP)  # So the worker stays away.
            try:
                cluster.kill(worker)
                goal = people.sent + MANY
                wait_for(lambda goal=goal: people.sent > goal, 60, "the other worker serves")
                assert set(workers_in_metrics(api)) == set(WORKERS) - {worker}
            finally:
                os.kill(cluster.process.pid, signal.SIGCONT)
            cluster.wait_alive(90)
    people.check()
    sent = {text for person in people.people for _, _, text in person.acknowledged}
    wait_for(lambda: all(one in str(application.texts()) for one in sent), 60, "all events")


def test_a_hanging_worker_loses_its_port_and_its_webhook(cluster, api, application):
    inode = (cluster.data / "run" / "gateway-1.webhook-im.lock").stat().st_ino
    pids = [cluster.pid(worker) for worker in WORKERS]
    holder = rf"WRITE ({pids[0]}|{pids[1]}) \S+:{inode} "
    found = wait_for(lambda: re.search(holder, Path("/proc/locks").read_text()), 30, "the lock")
    hanging = int(found[1])
    os.kill(hanging, signal.SIGSTOP)
    wait_for(lambda: not Path(f"/proc/{hanging}").exists(), 30, "the end of the worker")
    texts = {f"after the hang {number}" for number in range(MANY)}
    for text in texts:
        api.sent("ann", "bob", text)
    wait_for(lambda: texts <= set(application.texts()), 60, "the events")
    cluster.wait_alive(90)
    assert set(pids) - set(map(cluster.pid, WORKERS)) == {hanging}


def test_apply_changes_the_workers_and_keeps_the_dead_letters(cluster, api, application):
    application.status_of["msg.notify"] = 422
    api.sent("ann", "bob", "refused")
    (letter,) = wait_for(lambda: api.done("/cluster/dead_letters")["letters"], 90, "a letter")
    application.status_of.clear()

    def apply(count):
        text = re.sub(r"workers = \d+", f"workers = {count}", cluster.topology.read_text())
        cluster.topology.write_text(text)
        assert f"to {count}" in run(cluster, "apply", str(cluster.topology), "--yes")
        cluster.wait_alive(90)

    pids = [cluster.pid(one) for one in WORKERS]
    apply(3)
    assert workers_in_metrics(api) == (*WORKERS, "gateway-1.3")
    assert [cluster.pid(one) for one in WORKERS] == pids
    apply(1)
    assert workers_in_metrics(api) == ()
    apply(2)
    assert workers_in_metrics(api) == WORKERS
    assert len(json.loads(run(cluster, "webhooks", "list", "--json"))) == 1
    place = {key: letter[key] for key in ("gateway", "webhook", "name")}
    assert api.done("/cluster/dead_letters/replay", **place)["done"] == 1
    assert application.texts().count("refused") == 1
