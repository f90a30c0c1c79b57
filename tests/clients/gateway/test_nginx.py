"""With the shipped file, nginx finds a running gateway at each moment of a rolling restart."""

import asyncio
import json
import re
import socket
import subprocess
from base64 import b64encode
from contextlib import contextmanager
from urllib.request import Request, urlopen

import pytest
from helpers.machine.certificates import Authority
from helpers.real.running_cluster import on_hosts, topology_text, wait_for
from helpers.repository import ROOT
from websockets.asyncio.client import connect

from tools.ports import free_port
from zmqim.client import BlockingBackend

MAIN = """
daemon off;
master_process off;
pid nginx.pid;
events {}
http {
    access_log off;
    client_body_temp_path spool;
    proxy_temp_path spool;
    fastcgi_temp_path spool;
    scgi_temp_path spool;
    uwsgi_temp_path spool;
    include zmqim.conf;
}
"""
ANN = {"uid": "ann", "token": "token"}


@contextmanager
def nginx(folder, authority, hosts):
    """Run nginx with the shipped file and our own addresses and certificate. Yield its port."""
    port, (certificate, key) = free_port(), authority.issue("nginx")
    text = (ROOT / "deploy/nginx/zmqim.conf").read_text()
    text = text.replace("listen 443", f"listen 127.0.0.1:{port}")
    text = re.sub(r"\S+/fullchain.pem", str(certificate), text)
    text = re.sub(r"\S+/privkey.pem", str(key), text)
    for number, host in enumerate(hosts, 1):
        text = text.replace(f"10.0.0.{number}:5200", host.ws.removeprefix("ws://"))
        text = text.replace(f"10.0.0.{number}:5002", host.http.removeprefix("http://"))
    assert "10.0.0." not in text
    (folder / "zmqim.conf").write_text(text)
    (folder / "nginx.conf").write_text(MAIN)

    def listens():
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    with subprocess.Popen(["nginx", "-p", folder, "-c", "nginx.conf", "-e", "stderr"]) as process:
        try:
            wait_for(listens, 10, "nginx listens")
            yield port
        finally:
            process.terminate()


async def visit(port, tls):
    """Log in over HTTP and over a new socket, without a retry. Return the sequence of a message."""
    login = Request(f"https://localhost:{port}/me/login", json.dumps(ANN).encode())
    with urlopen(login, context=tls, timeout=30) as answer:
        assert json.load(answer)["access_token"]
    message = {"channelId": "ben", "channelType": 1, "payload": b64encode(b"hi").decode()}
    # The blocking client uses its TLS socket in two threads at once, and so it sometimes hangs.
    async with asyncio.timeout(60), connect(f"wss://localhost:{port}/im", ssl=tls) as client:
        for method, params in (("connect", ANN | {"deviceFlag": 0}), ("send", message)):
            await client.send(json.dumps({"id": method, "method": method, "params": params}))
            while (answer := json.loads(await client.recv())).get("id") != method:
                pass
            assert "result" in answer, answer
    return answer["result"]["messageSeq"]


@pytest.mark.needs_nginx
def test_no_visit_fails_while_one_host_after_the_other_restarts(new_cluster, tmp_path):
    text = topology_text(
        3, extra='partitions = 2\ninsecure_bus = true\ntrusted_proxies = ["127.0.0.1"]'
    )
    text = re.sub('("http:[^"]*")', r"{ url = \1, me = true }", text)
    places = {f"host-{number}": [f"gateway-{number}"] for number in (1, 2, 3)}
    text = on_hosts(text, back=["router-1", "storage-1"], **places)
    back, *hosts = [new_cluster(text, name) for name in ("back", *places)]
    for host in (back, *hosts):
        host.api_key_given = "one-key-for-all-hosts-of-this-test"
        host.up()
    BlockingBackend(hosts[0].http, back.api_key_given).set_token("ann", "token")
    authority, sequences = Authority(tmp_path), []
    with nginx(tmp_path, authority, hosts) as port:
        for host in hosts:
            host.down()
            sequences += [asyncio.run(visit(port, authority.client_context())) for _ in hosts]
            host.up()
    assert sequences == list(range(1, 10))
