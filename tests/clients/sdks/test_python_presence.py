"""The Python SDK watches who is online, against a real cluster."""

import asyncio
import re

import pytest
from helpers.real.running_cluster import topology_text

from zmqim.client import Backend, Client, UsageError


def test_a_client_sees_people_come_and_leave_also_after_a_reconnect(new_cluster):
    text = re.sub('("http:[^"]*")', r"{ url = \1, me = true }", topology_text())
    cluster = new_cluster(f'{text}[me]\nfeatures = ["last_seen"]\n').up()

    async def until(client, people, team):
        async with asyncio.timeout(90):
            async for _ in client.events():
                rows = client.presence("ben"), client.presence("team", 2)
                if all(rows) and [row.uids for row in rows] == [people, team]:
                    return

    async def play():
        backend = Backend(cluster.http, cluster.api_key)
        group = {"channel_id": "team", "channel_type": 2, "subscribers": ["ann", "ben"]}
        await backend.call("/channel", group)
        for uid in ("ann", "ben"):
            await backend.call("/user/token", {"uid": uid, "token": "t", "device_flag": 0})
        async with Client(cluster.tcp, "ann", "t", events=True) as ann:
            with pytest.raises(UsageError, match="not valid"):
                ann.watch_presence(["a#b"])
            ann.watch_presence(["ben"], ["team"])
            await until(ann, set(), set())
            await asyncio.to_thread(cluster.kill, "gateway-1")
            await asyncio.to_thread(cluster.wait_alive)
            async with Client(cluster.tcp, "ben", "t", api=cluster.http) as ben:
                await ben.me.hide_last_seen(on=False)
                await until(ann, set(), {"ben"})
                await ben.send("ann", "hello")
                await until(ann, {"ben"}, {"ben"})
            await until(ann, set(), set())
            assert ann.presence("ben").last_seen > 0

    asyncio.run(play())
