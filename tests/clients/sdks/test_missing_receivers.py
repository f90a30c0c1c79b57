"""The Python SDK tells why a receiver without an account gets no message."""

import asyncio

import pytest
from helpers.real.running_cluster import topology_text

from zmqim.client import BlockingBackend, Client, RefusedByServer


def test_the_error_has_the_cause_and_the_cure(new_cluster):
    async def refusal(uid):
        async with Client(cluster.tcp, "ada", "token") as ada:
            with pytest.raises(RefusedByServer) as caught:
                await ada.send(uid, "hello")
        return caught.value.reason, caught.value.code, "token" in caught.value.hint

    text = topology_text(extra='defaults = "0.9"\npartitions = 2') + "[public]\n"
    cluster = new_cluster(text).up()
    backend = BlockingBackend(cluster.http, cluster.api_key)
    for uid in ("ada", "bob"):
        backend.set_token(uid, "token")
    backend.call("/user/erase", {"uid": "bob"})
    assert [one.is_deleted for one in backend.profiles("ada", ["ada", "bob"])] == [False, True]
    assert asyncio.run(refusal("bob")) == (11, "user_deleted", True)
    assert asyncio.run(refusal("kim")) == (11, "unknown_user", True)
