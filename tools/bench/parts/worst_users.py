"""Ten users who do their worst within the stated limits, and who ignore `Retry-After`.

Seven of them keep 32 large calls open under /me/. One floods a group with messages, one floods it
with typing, and one reconnects all the time. They run in a process of their own, so that their
work does not delay the clients that a caller measures.
"""

from __future__ import annotations

import asyncio
import json
import multiprocessing
from base64 import b64encode
from collections.abc import Coroutine, Iterator
from contextlib import contextmanager, suppress
from multiprocessing.synchronize import Event
from typing import Any, NamedTuple

import aiohttp

from zmqim.errors import ZmqimError
from zmqim.http_api.me.gate import OPEN_CALLS_MAX

SEARCH = "/plugins/wk.plugin.search/usersearch"
TOKEN = "token"
UIDS = [f"worst-{number}" for number in range(10)]
OPEN_SENDS = 2_000


class Target(NamedTuple):
    """The addresses of a gateway that serves /me/, and its API key."""

    http: str
    ws: str
    api_key: str


class Sizes(NamedTuple):
    """The data on which the users work."""

    short_messages: int = 3_000
    long_messages: int = 60
    members: int = 5_000
    online: int = 100


@contextmanager
def worst_users(target: Target, sizes: Sizes) -> Iterator[None]:
    """Store the users' data, and let the users work until the context ends."""
    context = multiprocessing.get_context("spawn")
    has_begun = context.Event()
    process = context.Process(target=_run, args=(target, sizes, has_begun), daemon=True)
    process.start()
    try:
        while process.is_alive() and not has_begun.is_set():
            has_begun.wait(0.1)
        if process.is_alive():
            yield
        if not process.is_alive():
            raise ZmqimError("The worst users have ended early.", hint="See the error above.")
    finally:
        process.kill()
        process.join()


def group(name: str) -> dict[str, Any]:
    """Return the fields that name a group."""
    return {"channel_id": name, "channel_type": 2}


class Caller:
    """Makes the calls of a backend and of users."""

    def __init__(self, target: Target, http: aiohttp.ClientSession) -> None:
        self.target = target
        self.http = http

    async def post(self, path: str, key: str = "", **body: object) -> Any:
        """Return the answer to a call with an access token, or else with the API key."""
        headers = {"authorization": f"Bearer {key or self.target.api_key}"}
        async with self.http.post(self.target.http + path, json=body, headers=headers) as answer:
            answer.raise_for_status()
            return await answer.json()

    async def log_in(self, uid: str) -> str:
        """Register a user, and return an access token."""
        await self.post("/user/token", uid=uid, token=TOKEN)
        return str((await self.post("/me/login", uid=uid, token=TOKEN))["access_token"])

    async def fill(self, name: str, members: list[str], text: str, count: int) -> int:
        """Create a group with messages, and return the id of the last message."""
        await self.post("/channel", **group(name), subscribers=members)
        payload = b64encode(json.dumps({"type": 1, "content": text}).encode()).decode()
        body = {**group(name), "from_uid": members[0], "payload": payload}
        for first in range(0, count, 50):
            sends = [self.post("/message/send", **body) for _ in range(min(50, count - first))]
            answers = await asyncio.gather(*sends)
        return int(answers[-1]["data"]["message_id"])

    async def connect(self, uid: str, device: str = "phone") -> aiohttp.ClientWebSocketResponse:
        """Return a JSON-RPC connection after the answer to its login."""
        socket = await self.http.ws_connect(self.target.ws)
        login = {"uid": uid, "token": TOKEN, "deviceId": device, "deviceFlag": 0}
        await socket.send_json({"id": "login", "method": "connect", "params": login})
        await socket.receive()
        return socket


def _run(target: Target, sizes: Sizes, has_begun: Event) -> None:
    async def run() -> None:
        async with aiohttp.ClientSession(connector=aiohttp.TCPConnector(limit=0)) as http:
            loads = await _prepare(Caller(target, http), sizes)
            has_begun.set()
            await asyncio.gather(*loads)

    asyncio.run(run())


async def _prepare(caller: Caller, sizes: Sizes) -> list[Coroutine[Any, Any, None]]:
    members = [f"member-{number}" for number in range(sizes.members)]
    keys = [await caller.log_in(uid) for uid in UIDS + members[: sizes.online]]
    await caller.fill("short", UIDS, "x" * 100, sizes.short_messages)
    await caller.fill("long", UIDS, "0," * 30_000, sizes.long_messages)
    message_id = await caller.fill("crowd", UIDS[:-1] + members, "hello", 1)
    calls: list[tuple[str, object]] = [
        ("/channel/messagesyncbatch", {"items": [{**group("short"), "limit": 10_000}] * 16}),
        ("/channel/messagesyncbatch", {"items": [{**group("long"), "limit": 10_000}] * 16}),
        ("/channel/messagesync", {**group("short"), "limit": 10_000}),
        ("/conversation/sync", {"msg_count": 1_000}),
        (SEARCH, {"payload": {"content": "0," * 100}, "limit": 100, "highlights": ["content"]}),
        ("/message/receipts", {**group("crowd"), "message_id": message_id, "limit": 10_000}),
        ("/online", {"channels": [group("crowd")] * 200}),
    ]
    loads = [
        _call(caller, key, *call)
        for key, call in zip(keys, calls, strict=False)
        for _ in range(OPEN_CALLS_MAX)
    ]
    loads += [_chat(caller, uid, 0) for uid in members[: sizes.online]]
    loads.append(_chat(caller, UIDS[7], OPEN_SENDS))
    loads.append(_chat(caller, UIDS[8], OPEN_SENDS, is_typing=True))
    return loads + [_reconnect(caller, UIDS[9], f"d{one}") for one in range(OPEN_CALLS_MAX)]


async def _call(caller: Caller, key: str, path: str, body: object) -> None:
    url, headers = f"{caller.target.http}/me{path}", {"authorization": f"Bearer {key}"}
    data = json.dumps(body).encode()
    while True:
        async with caller.http.post(url, data=data, headers=headers) as answer:
            if answer.status not in (200, 429, 503):
                raise ZmqimError(f"/me{path} answered {await answer.text()}")
            while await answer.content.readany():
                pass


async def _chat(caller: Caller, uid: str, open_sends: int, *, is_typing: bool = False) -> None:
    """Keep SENDs to the crowd open, and acknowledge each stored message."""
    params = {"channelId": "crowd", "channelType": 2, "header": {"noPersist": is_typing}}
    send = {"id": "send", "method": "send", "params": {**params, "payload": {"type": 99}}}
    while True:
        with suppress(ConnectionError):
            async with await caller.connect(uid) as socket:
                for _ in range(open_sends):
                    await socket.send_json(send)
                async for frame in socket:
                    packet = frame.json()
                    if packet.get("id") == "send":
                        await socket.send_json(send)
                    elif packet.get("method") == "recv" and packet["params"]["messageSeq"]:
                        ids = {one: packet["params"][one] for one in ("messageId", "messageSeq")}
                        await socket.send_json({"method": "recvack", "params": ids})


async def _reconnect(caller: Caller, uid: str, device: str) -> None:
    while True:
        await (await caller.connect(uid, device)).close()
