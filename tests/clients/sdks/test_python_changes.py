"""The Python SDK changes messages through /me/, and gets the events."""

import asyncio

import pytest
from helpers.clients.raw_client import fresh
from helpers.real.running_cluster import wait_for

from zmqim.client import BlockingBackend, Client, Me, Reaction, RefusedByServer, text_payload


@pytest.fixture
def backend(full_cluster):
    return BlockingBackend(full_cluster.http, full_cluster.api_key)


@pytest.fixture
def uids(backend):
    uids = fresh("ann"), fresh("ben")
    for uid in uids:
        backend.set_token(uid, "token")
    backend.send(*uids, text_payload("hello"))
    wait_for(lambda: all(map(backend.conversations, uids)), 30, "the lists")
    return uids


async def code_of(call):
    with pytest.raises(RefusedByServer) as refusal:
        await call
    return refusal.value.code


def test_each_change_reaches_the_other_user(full_cluster, uids):
    ann = Me(full_cluster.http, uids[0], "token")
    ben = Client(full_cluster.tcp, uids[1], "token", api=full_cluster.http, events=True)

    async def play():
        async with asyncio.timeout(60), ben:
            assert (await anext(ben.events())).name == "message_updates.ready"
            start = await ben.me.changes(ann.uid)
            assert start.needs_reload
            first = await ann.message(ben.uid, 1)
            assert await ann.message(ben.uid, 2) is None
            assert (await ann.receipts(first)).read_count == 0
            await ben.me.mark_read(ann.uid)
            assert (await anext(ben.events())).name == "message_read"
            assert (await ann.receipts(first)).readers == [ben.uid]

            edited = await ann.edit(await ann.edit(first, {"mention": {"all": 1}}), "third")
            assert edited.json["mention"] == {"all": 1}
            assert await code_of(ann.edit(first, "late")) == "version_conflict"
            event = await anext(ben.events())
            assert (event.name, event.channel_id) == ("message_updated", ann.uid)
            (seen,) = (await ben.me.changes(ann.uid, cursor=start.cursor)).messages
            assert (seen.text, seen.version) == ("third", 2)

            await ben.me.react(seen, "👍")
            await ben.me.pin(seen)
            (pinned,) = await ann.pins(ben.uid)
            assert (pinned.is_pinned, pinned.reactions) == (True, (Reaction("👍", 1, False),))
            assert await code_of(ben.me.recall(seen)) == "not_own_message"
            await ann.recall(edited)
            assert [one.is_recalled for one in await ben.me.history(ann.uid)] == [True]

    asyncio.run(play())


def test_me_logs_in_again_until_the_token_is_gone(full_cluster, backend, uids):
    ben = Me(full_cluster.http, uids[1], "token")
    assert asyncio.run(ben.unread()) == 1
    backend.log_out(ben.uid)
    assert asyncio.run(code_of(ben.unread())) == "login_failed"
    backend.set_token(ben.uid, "token")
    assert asyncio.run(ben.unread()) == 1


def test_a_user_finds_only_own_messages(full_cluster, backend, uids):
    backend.send(uids[0], fresh("eve"), text_payload("hello"))
    wait_for(lambda: backend.search(uids[0], "hello").total == 2, 30, "the index lacks a message")
    assert backend.search(uids[0], "hello", uids[1]).total == 1
    hits = asyncio.run(Me(full_cluster.http, uids[1], "token").search("HELLO"))
    assert [(one.channel_id, one.text) for one in hits.messages] == [(uids[0], "hello")]


def test_a_client_with_details_gets_the_change_and_the_first_reader(full_cluster, uids):
    ben = Me(full_cluster.http, uids[1], "token")
    ann = Client(full_cluster.tcp, uids[0], "token", details=True)

    async def play():
        async with asyncio.timeout(60), ann:
            assert (await anext(ann.events())).data["details"] is True
            await ben.react(await ben.message(ann.uid, 1), "👍")
            assert (await anext(ann.events())).change["reactions"] == [{"emoji": "👍", "count": 1}]
            await ben.mark_read(ann.uid)
            read = await anext(ann.events())
            assert (read.name, read.data["read_seq"], read.change) == ("message_read", 1, None)

    asyncio.run(play())
