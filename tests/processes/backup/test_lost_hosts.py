"""Three hosts are lost with all their files. The steps that `restore` prints bring them back."""

import json
import re
import shutil
import time
from pathlib import Path

import pytest
from helpers.clients.http_calls import Api
from helpers.real.running_cluster import on_hosts, topology_text, wait_for, zmqim
from helpers.signed_jwts import signed_jwt

JWT_SECRET = "j" * 32
TABLES = """
[jwt]
algorithms = ["HS256"]
issuer = "app"
audience = "chat"
secret_file = "keys/jwt"
[notifications.webpush]
contact = "mailto:ops@example.com"
"""


def done(*words):
    ended = zmqim(*map(str, words))
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


def start(hosts, cwd):
    before = [one.output().count("Serving") for one in hosts]
    for one in hosts:
        one.up(wait=False, cwd=cwd)
    for one, count in zip(hosts, before, strict=True):
        wait_for(lambda one=one, count=count: one.output().count("Serving") > count, 90, one.output)


@pytest.mark.slow
def test_old_keys_work_after_the_loss_of_three_hosts(new_cluster, tmp_path):
    text = topology_text(storages=2, replicas=2, extra="partitions = 2\nencrypt_bus = true")
    text = re.sub('("http:[^"]*")', r"{ url = \1, me = true }", text)
    names = {"front": ["gateway-1", "router-1"], "left": ["storage-1"], "right": ["storage-2"]}
    text = on_hosts(text, **names) + TABLES
    front, left, _ = hosts = [new_cluster(text, host) for host in names]
    machine, folder = tmp_path / "machine", tmp_path / "backups"
    (machine / "keys").mkdir(parents=True)
    (machine / "keys" / "jwt").write_text(JWT_SECRET)
    # The backups run without these variables and in another folder, as under cron.
    for one in hosts:
        one.api_key_given, one.bus_key_given = "k" * 32, "b" * 32
    start(hosts, machine)
    left.topology.write_text(text + "[retention]\ndays = 90\n")
    ended = zmqim("apply", str(left.topology), "--yes", "--data", str(left.data), api_key="k" * 32)
    assert ended.returncode == 0, ended
    api = Api(front.http, "k" * 32)
    api.sent("ann", "bob", "before the loss")
    vapid = api.done("/notifications/services")["vapid_public_key"]
    shop = done("keys", "add", "shop", "--scope", "read", "--data", front.data).strip()
    doctor = json.loads(zmqim("doctor", "--json", "--data", str(front.data)).stdout)
    assert {"name": "JWT secret", "found": "found", "change": ""} in doctor["checks"]
    for one in hosts:
        made = json.loads(
            done("backup", "create", folder, "--with-secrets", "--json", "--data", one.data)
        )
        assert (made["same_disk"], made["secrets_problems"]) == (True, [])
    assert all("[layout]" in path.read_text() for path in folder.glob("*.backup.json"))
    for one in hosts:
        one.kill_all()
        shutil.rmtree(one.data)
        one.topology.unlink()
    shutil.rmtree(machine / "keys")

    said = zmqim("backup", "restore", str(folder), "--data", "restored", cwd=machine)
    assert said.returncode == 0, said
    assert "lacks" not in said.stdout
    for one in hosts:
        one.data.mkdir()
        for path in re.findall(rf"(?m)^  {one.host}: (.*)", said.stdout):
            shutil.move(path, one.data)
        for path in map(
            Path, re.findall(r"(?m)^  (.*): into the data folder of each", said.stdout)
        ):
            (shutil.copytree if path.is_dir() else shutil.copy)(path, one.data / path.name)
        one.topology = one.data / "topology.toml"
        one.api_key_given = one.bus_key_given = ""
    assert "`zmqim up FOLDER/topology.toml --host HOST --data FOLDER`" in said.stdout
    start(hosts, machine)
    assert len(Api(front.http, shop).history("ann", "bob")) == 1
    assert api.done("/notifications/services")["vapid_public_key"] == vapid
    claims = {"sub": "ann", "iss": "app", "aud": "chat", "iat": 1, "exp": time.time() + 600}
    assert api.done("/me/login", uid="ann", token=signed_jwt(claims, JWT_SECRET))["uid"] == "ann"
    api.sent("ann", "bob", "after the restore")
