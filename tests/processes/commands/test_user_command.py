"""`zmqim user` finds a spammer, shows the user, and undoes the damage."""

import json

from helpers.real.running_cluster import zmqim

from zmqim.client import BlockingBackend


def test_an_operator_finds_shows_and_purges_a_user(cluster):
    def user(*words, code=0):
        done = zmqim("user", *words, "--data", str(cluster.data))
        assert done.returncode == code, done.stderr
        return done.stderr if code else done.stdout

    backend, uid = BlockingBackend(cluster.http, cluster.api_key), "spammer+1"
    backend.call("/group/create", {"login_uid": uid, "name": "Buy", "members": ["prey"]})
    backend.send(uid, "prey", b"x" * 60_000)
    assert uid in user("top", "--limit", "100").partition("Stored most")[2]
    assert uid in [one["uid"] for one in json.loads(user("top", "--limit=100", "--json"))["users"]]
    assert "from 1 to 1440" in user("top", "--minutes", "0", code=2)
    shown = json.loads(user("show", uid, "--json"))
    assert shown["last_day"] == {"sent": 1, "stored_bytes": 60_000, "refused": 0}
    assert [(one["title"], one["role"]) for one in shown["groups"]] == [("Buy", "owner")]
    assert "add --yes" in user("purge", uid, code=2)
    assert backend.purge_progress(uid).step == "none"
    assert json.loads(user("purge", uid, "--yes", "--json"))["groups"] == 1
    assert backend.conversations("prey") == []
    assert user("show", uid).startswith(f"{uid} is banned.\nPurge: done; 1 group ended")
    assert backend.purge(uid).step == "waiting"
