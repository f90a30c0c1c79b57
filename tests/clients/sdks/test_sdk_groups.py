"""The Python SDK manages a group in a real cluster, and the devices hear of it."""

import asyncio
import re

import pytest
from helpers.clients.json_user import JsonUser
from helpers.clients.me_rig import ALL_FEATURES
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for
from websockets.sync.client import connect

from zmqim.client import BlockingBackend, Client, Me, Member, RefusedByServer

pytestmark = pytest.mark.slow


@pytest.fixture
def cluster(tmp_path):
    text = re.sub('("http:[^"]*")', r"{ url = \1, me = true }", topology_text(extra=ALL_FEATURES))
    running = RunningCluster(tmp_path, text)
    try:
        yield running.up()
    finally:
        running.close()


async def hear(client, name, kind):
    async for event in client.events():
        if (event.name, event.data.get("kind")) == (name, kind):
            return event.channel_id
    raise AssertionError("the client has stopped")


def test_users_need_no_backend_for_their_group(cluster):
    backend = BlockingBackend(cluster.http, cluster.api_key)
    for uid in ("ann", "ben"):
        backend.set_token(uid, "token")
    ann = Me(cluster.http, "ann", "token")
    ben = Client(cluster.tcp, "ben", "token", api=cluster.http, events=True)

    async def play():
        async with asyncio.timeout(90), ben:
            await hear(ben, "message_updates.ready", None)
            await ann.set_profile(name="Ann")
            await ann.set_profile(avatar="/a.png")
            assert (await ben.me.profiles(["ann"]))[0].name == "Ann"
            group = await ann.start_group("Hikers", ["ben"])
            assert await hear(ben, "conversation.updated", "joined") == group
            await ann.set_role(group, ["ben"], "admin")
            await ben.me.update_group(group, name="Climbers")
            assert await hear(ben, "group.updated", "update") == group
            await ben.me.add_to_group(group, [f"u{number}" for number in range(200)])
            members = await ben.me.members(group)
            assert (members[0], len(members)) == (Member("ann", "Ann", "/a.png", "owner"), 202)

            await ben.send(
                group, b'{"type":1,"content":"hi","mention":{"uids":["ann"]}}', channel_type=2
            )
            await ann.set_conversation(group, 2, notify="mentions")
            (row,) = await ann.overview()
            assert (row.title, row.mentioned, row.notify) == ("Climbers", True, "mentions")
            await ann.recall(row.last_message)

            await ann.remove_from_group(group, ["ben"])
            assert await hear(ben, "conversation.updated", "left") == group
            await ben.me.block(["ann"])
            assert await hear(ben, "user.updated", "block") == "ben"
            assert await ben.me.blocked() == ["ann"]
            with pytest.raises(RefusedByServer, match="may not add ben"):
                await ann.add_to_group(group, ["ben"])
            await ann.end_group(group)
            await ann.leave_group(group)

    asyncio.run(play())
    assert backend.overview("ann") == backend.overview("ben") == []
    rows = wait_for(lambda: backend.overview("u1"), 30, "the list of a member")
    assert [one.disbanded for one in rows] == [True]


def test_users_join_by_a_link_and_admins_stop_a_troll(cluster):
    backend = BlockingBackend(cluster.http, cluster.api_key)
    for uid in ("ann", "ben"):
        backend.set_token(uid, "token")
    ann = Me(cluster.http, "ann", "token")
    ben = Client(cluster.tcp, "ben", "token", api=cluster.http, events=True)

    async def play():
        async with asyncio.timeout(90), ben:
            await hear(ben, "message_updates.ready", None)
            group = await ann.start_group("Hikers")
            await backend.backend.send("ann", group, "before", channel_type=2)
            await ann.update_group(group, rights={"pin": "admin"}, hide_history=True)
            link = await ann.create_link(group, needs_approval=True)
            assert await ann.links(group) == [link]
            assert (await ben.me.preview_group(link.code)).name == "Hikers"
            assert await ben.me.join_group(link.code) == (group, "asked")
            await ben.me.withdraw_request(link.code)
            assert await hear(ben, "user.updated", "withdrawn") == "ben"
            assert await ann.join_requests(group) == []
            assert await ben.me.join_group(link.code) == (group, "asked")
            assert [one.uid for one in await ann.join_requests(group)] == ["ben"]
            await ann.decide_requests(group, ["ben"], accept=True)
            assert await hear(ben, "conversation.updated", "joined") == group
            await ben.send(group, b"spam", channel_type=2)
            assert [one.payload for one in await ben.me.history(group, 2)] == [b"spam"]

            await ann.mute_in_group(group, ["ben"], 600)
            assert await hear(ben, "group.updated", "mute") == group
            info = await ben.me.group_info(group)
            assert (info.rights["pin"], info.muted) == ("admin", {"ben": info.muted_until})
            with pytest.raises(RefusedByServer) as refusal:
                await ben.send(group, b"more spam", channel_type=2)
            assert refusal.value.reason == 25
            await ann.remove_from_group(group, ["ben"], for_good=True, recall=True)
            assert [one.is_deleted for one in await ann.history(group, 2)] == [False, True]
            with pytest.raises(RefusedByServer, match="does not let this user join"):
                await ben.me.join_group(link.code)
            await ann.revoke_link(group, link.link_id)
            assert await ann.links(group) == []

            with connect(cluster.ws) as socket:
                await keep_order_in_a_room(backend.backend, ann, ben, JsonUser(socket))

    asyncio.run(play())


async def keep_order_in_a_room(backend, ann, ben, guest):
    async def refusal_of_ben():
        with pytest.raises(RefusedByServer) as refusal:
            await ben.send("launch", b"more", channel_type=9)
        return refusal.value.reason

    await backend.open_room("launch", ["ann"], watch_without_token=True)
    guest.login("", "guest", "page")
    guest.put("subscribe", "s", subNo="1", channelId="launch", channelType=9)
    assert guest.told("event")["type"] == "room.entered"
    await ben.send("launch", b"hello", channel_type=9)
    assert guest.told("recv")["fromUid"] == "ben"
    guest.put("send", "m", channelId="launch", channelType=9, payload="e30=")
    assert guest.answer("m")["error"]["code"] == 11
    await ann.update_room("launch", slow_seconds=600)
    assert await refusal_of_ben() == 11
    await ann.mute_in_room("launch", ["ben"], 600)
    assert await refusal_of_ben() == 25
    await ann.ban_from_room("launch", ["ben"], recall=True)
    assert await refusal_of_ben() == 4
    slow_seconds, muted, banned = await ann.room_measures("launch")
    assert (slow_seconds, list(muted), banned) == (600, ["ben"], ["ben"])
    await ann.unban_from_room("launch", ["ben"])
    assert [one.is_deleted for one in await ben.me.history("launch", 9)] == [True]
    await backend.close_room("launch")
    while guest.told("event")["type"] != "room.ended":
        pass
    assert await refusal_of_ben() == 3
