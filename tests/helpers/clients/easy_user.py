"""A user of the unmodified Python Easy SDK, who keeps the events of the SDK for a test."""

from __future__ import annotations

import asyncio
from contextlib import AsyncExitStack
from typing import Any, Self

from helpers.clients.http_calls import Api
from helpers.clients.raw_client import token_for
from wukong_easy_sdk import WKIM, AuthOptions, WKIMDeviceFlag, WKIMEvent, WKIMOptions

PC = int(WKIMDeviceFlag.DESKTOP)


class User:
    """A user of the SDK who notes everything that happens to him."""

    def __init__(self, url: str, uid: str, token: str, device_id: str = "") -> None:
        auth = AuthOptions(uid, token, device_id)
        self.uid = uid
        self.sdk = WKIM(url, auth, WKIMOptions(reconnect_delay=0.5))
        self._happened: dict[str, asyncio.Queue[Any]] = {}
        for event in WKIMEvent:
            queue = self._happened[event] = asyncio.Queue()
            self.sdk.on(event, queue.put_nowait)

    @classmethod
    async def online(cls, stack: AsyncExitStack, cluster: Any, api: Api, uid: str) -> Self:
        """A user who is connected, until the stack ends."""
        user = cls(cluster.ws, uid, token_for(api, uid, PC))
        stack.push_async_callback(user.sdk.destroy)
        assert (await user.sdk.connect())["reasonCode"] == 1
        return user

    async def next(self, event: WKIMEvent) -> Any:
        """The next event of a kind."""
        return await self._happened[event].get()

    async def messages(self, count: int) -> list[Any]:
        """The next messages."""
        return [await self.next(WKIMEvent.MESSAGE) for _ in range(count)]

    def nothing_of(self, event: WKIMEvent) -> bool:
        """Whether no event of a kind waits."""
        return self._happened[event].empty()
