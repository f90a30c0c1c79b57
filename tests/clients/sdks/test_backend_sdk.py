"""The backend's half of the Python SDK, `Backend` and `BlockingBackend`, against a real cluster."""

from __future__ import annotations

import asyncio
import inspect
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from helpers.clients.raw_client import fresh
from helpers.real.running_cluster import wait_for

from zmqim.client import (
    ALL_DEVICES,
    WEB,
    Backend,
    BlockingBackend,
    Client,
    RefusedByServer,
    UsageError,
)


@pytest.fixture(scope="module")
def backend(cluster: Any) -> BlockingBackend:
    return BlockingBackend(cluster.http, cluster.api_key)


def test_a_group_with_its_conversations_unread_counts_and_history(
    backend: BlockingBackend,
) -> None:
    ada, bob, cid, group = (fresh(name) for name in ("ada", "bob", "cid", "group"))
    backend.create_group(group, [ada, bob])
    backend.add_members(group, [cid])
    sent = [backend.send(ada, group, {"type": 1, "content": f"{n}"}, 2) for n in range(3)]
    assert [answer.message_seq for answer in sent] == [1, 2, 3]
    backend.send(ada, bob, "to bob alone")
    wait_for(lambda: [len(backend.conversations(uid)) for uid in (bob, cid)] == [2, 1], 30, "lists")
    found = {one.channel_id: one for one in backend.conversations(bob, messages=2)}
    assert {name: one.unread for name, one in found.items()} == {group: 3, ada: 1}
    assert [message.text for message in found[group].messages] == ["1", "2"]
    assert (found[group].last_message_seq, found[group].channel_type) == (3, 2)
    assert (backend.unread(bob), backend.unread(cid), backend.unread(ada)) == (4, 3, 0)
    backend.mark_read(bob, group, 2, upto=2)
    assert backend.unread(bob) == 2
    backend.mark_read(bob, group, 2)
    backend.delete_conversation(bob, ada)
    assert backend.unread(bob) == 0
    assert [one.channel_id for one in backend.conversations(bob)] == [group]
    history = backend.history(cid, group, 2, start=1, upwards=True, limit=2)
    assert [(one.message_seq, one.text) for one in history] == [(1, "0"), (2, "1")]
    backend.remove_members(group, [cid])
    with pytest.raises(RefusedByServer) as refusal:
        backend.send(cid, group, "still here?", 2)
    assert refusal.value.reason == 3
    backend.disband_group(group)
    with pytest.raises(RefusedByServer):
        backend.send(ada, group, "anybody?", 2)


def test_a_repeated_send_is_stored_once(backend: BlockingBackend) -> None:
    ada, bob = fresh("ada"), fresh("bob")
    first = backend.send(ada, bob, "hello", client_msg_no="n-1")
    assert backend.send(ada, bob, "hello", client_msg_no="n-1") == first
    assert len(backend.history(bob, ada)) == 1


def test_a_user_logs_in_with_the_token_until_the_logout(
    cluster: Any, backend: BlockingBackend
) -> None:
    ada = fresh("ada")
    backend.set_token(ada, "a long token", device_flag=WEB)

    async def log_in_and_out() -> None:
        client = Client(cluster.tcp, ada, "a long token", device_flag=WEB)
        async with client:
            assert await backend.backend.online([ada, fresh("nobody")]) == {ada}
            await backend.backend.log_out(ada, device_flag=ALL_DEVICES)
            with pytest.raises(RefusedByServer):
                await anext(client)
        with pytest.raises(RefusedByServer):
            await Client(cluster.tcp, ada, "a long token", device_flag=WEB).connect()

    asyncio.run(log_in_and_out())


def test_browsers_get_the_address_of_a_gateway(cluster: Any, backend: BlockingBackend) -> None:
    assert backend.websocket_address(fresh("ada")) == cluster.ws


def test_threads_can_share_a_backend(backend: BlockingBackend) -> None:
    ada, bob = fresh("ada"), fresh("bob")
    with ThreadPoolExecutor(4) as threads:
        sent = list(threads.map(lambda n: backend.send(ada, bob, f"{n}"), range(12)))
    assert sorted(one.message_seq for one in sent) == list(range(1, 13))


def test_a_wrong_key_and_a_wrong_range_are_clear_errors(cluster: Any) -> None:
    with pytest.raises(RefusedByServer, match="API key is missing or wrong"):
        BlockingBackend(cluster.http, "wrong").unread("ada")
    with pytest.raises(UsageError, match="upwards=True"):
        BlockingBackend(cluster.http, cluster.api_key).history("ada", "bob", start=1, end=9)


def test_a_blocking_call_inside_asyncio_names_the_right_class(backend: BlockingBackend) -> None:
    async def call() -> None:
        backend.unread("ada")

    with pytest.raises(UsageError, match=r"await backend\.unread"):
        asyncio.run(call())


def test_both_forms_have_the_same_methods() -> None:
    def methods(kind: type) -> set[str]:
        return {name for name, _ in inspect.getmembers(kind, callable) if name[0] != "_"}

    assert methods(Backend) == methods(BlockingBackend)


def test_history_keeps_its_limit_with_deleted_messages(backend: BlockingBackend) -> None:
    ada, group = fresh("ada"), fresh("group")
    backend.create_group(group, [ada])
    for number in range(5):
        backend.send(ada, group, f"{number}", 2)
    deleted = {"channel_id": group, "channel_type": 2, "message_seqs": [2, 4]}
    backend.call("/message/delete", deleted)
    newest = backend.history(ada, group, 2, limit=2)
    oldest = backend.history(ada, group, 2, limit=2, start=1, upwards=True)
    assert [one.message_seq for one in oldest + newest] == [1, 2, 4, 5]
    assert [one.message_seq for one in oldest + newest if one.is_deleted] == [2, 4]
