"""The day of apps at full load, with the calls of each build's own JavaScript client.

In a real day, a user acts every 30 s and checks the list every 60 s. At full load the users act
far more often. So periodic calls follow the actions here, not the clock: every second action brings
a check. An action then costs all the calls of 30 s of one user.
"""

from __future__ import annotations

import asyncio
import secrets
from collections import deque
from collections.abc import Awaitable, Callable
from functools import partial
from itertools import cycle
from random import Random
from typing import Any

import aiohttp

from zmqim.bench.apps.app import (
    CHECK_SECONDS,
    PAGE_MESSAGES,
    PING_SECONDS,
    WEB,
    App,
    Params,
    _fields_of,
    _Frame,
)
from zmqim.bench.apps.crowd import Crowd
from zmqim.bench.clients import GROUP, PERSON, Failure
from zmqim.bench.day.plan import ACTION_EVERY_SECONDS
from zmqim.bench.target import Target
from zmqim.ids import Channel

PRESENCE_SECONDS_OF_0_4 = 5
"""The page /chat/ of 0.4 asks this often who is online."""
Call = Callable[[], Awaitable[object]]


class AppOf04(App):
    """An app with the calls of the client of 0.4, which has no /channel/open and no events for
    presence and read marks. The calls that a push causes go to `due_calls`."""

    def __init__(
        self,
        http: aiohttp.ClientSession,
        address: str,
        uid: str,
        on_push: Callable[[str, Params], bool],
        due_calls: deque[Call],
    ) -> None:
        super().__init__(http, address, uid, on_push)
        self._due_calls = due_calls
        self._groups: list[Channel] = []
        self._cursors: dict[Channel, str] = {}

    async def start(self, token: str) -> None:
        """Log in and connect. The client reads the list before it is online, and again after."""
        login = await self._call("/login", uid=self.uid, token=token, device_flag=WEB)
        self._headers = {"authorization": f"Bearer {login['access_token']}"}
        await self.check()
        try:
            route = f"{self._address}/me/route"
            async with self._http.get(
                route, headers=self._headers, raise_for_status=True
            ) as answer:
                address = (await answer.json())["ws_addr"]
            self._socket = await self._http.ws_connect(address)
        except aiohttp.ClientError as error:
            raise Failure(f"no WebSocket: {type(error).__name__}") from None
        self._reader = asyncio.create_task(self._read(self._socket))
        device = secrets.token_hex(16)
        await self._request("connect", uid=self.uid, token=token, deviceId=device, deviceFlag=WEB)
        wishes = {"enabled": True, "receipts": True}
        await self._request("event", type="message_updates.enable", data=wishes)
        channels = [(row["channel_type"], row["channel_id"]) for row in await self.check()]
        self._people = [one for one in channels if one[0] == PERSON]
        self._groups = [one for one in channels if one[0] == GROUP]

    async def check(self) -> list[dict[str, Any]]:
        """Return the whole list."""
        return list((await self._call("/conversation/overview", cursor=""))["conversations"])

    async def read_presence(self) -> None:
        """Ask which people of the list are online."""
        if self._people:
            await self._call("/online", channels=[_fields_of(one) for one in self._people])

    async def open(self, channel: Channel) -> None:
        """Show a chat, and mark its messages as read."""
        fields = _fields_of(channel)
        await self._read_changes(channel, "")
        page = await self._call(
            "/channel/messagesync", **fields, start_message_seq=0, limit=PAGE_MESSAGES, pull_mode=0
        )
        await self._call("/channel/pins", **fields)
        if own := [one["message_idstr"] for one in page["messages"] if one["from_uid"] == self.uid]:
            await self._call("/message/receipts", **fields, message_id=own[-1], limit=1)
        if channel[0] == GROUP:
            await self._call("/channel/members", **fields, cursor="")
        if channel in self._unread:
            await self._mark(channel)

    async def _mark(self, channel: Channel) -> None:
        fields = {**_fields_of(channel), "message_seq": self._unread.pop(channel)}
        self._due_calls.append(partial(self._call, "/conversations/clearUnread", **fields))

    async def _take(self, frame: _Frame) -> None:
        await super()._take(frame)
        # Users react only in their one group.
        if frame.params is not None and frame.params.type == "message_updated":
            self._due_calls.extend(partial(self._follow_change, one) for one in self._groups)

    async def _follow_change(self, channel: Channel) -> None:
        if channel in self._cursors:
            await self._read_changes(channel, self._cursors[channel])
        else:
            await self._call("/conversation/overview", channels=[_fields_of(channel)], cursor="")

    async def _read_changes(self, channel: Channel, cursor: str) -> None:
        fields = _fields_of(channel)
        found = await self._call("/channel/messageupdates", **fields, update_cursor=cursor)
        self._cursors[channel] = found["next_update_cursor"]


class BusyCrowd(Crowd):
    """The users of a day of apps, who act without pauses."""

    def __init__(self, users: int, target: Target, *, is_0_4: bool) -> None:
        super().__init__(users, target, Random())
        self._is_0_4 = is_0_4
        self._due_calls: deque[Call] = deque()
        self._actions_count = 0
        periods = {"ping": PING_SECONDS, "check": CHECK_SECONDS}
        if is_0_4:
            periods["read_presence"] = PRESENCE_SECONDS_OF_0_4
        self._periodic = [
            (name, every, cycle(self.people.online)) for name, every in periods.items()
        ]

    async def act(self, due: float) -> None:
        """Take one action of the mix, and then make the calls that have become due."""
        self._actions_count += 1
        for name, every, uids in self._periodic:
            for _ in range(calls_due(self._actions_count, every)):
                self._due_calls.append(getattr(self.apps[next(uids)], name))
        await self.any_action(due)
        # Calls that become due meanwhile are left to the next actions, so that this action ends.
        for _ in range(len(self._due_calls)):
            if self._due_calls:
                await self._due_calls.popleft()()

    async def keep_open(self) -> None:
        """Ping each app in turn until cancelled, so that the apps outlast the other rows."""
        for uid in cycle(self.people.online):
            await asyncio.sleep(PING_SECONDS * self._target.slower / len(self.people.online))
            if uid in self.apps:
                await self._later(0, App.ping, self.apps[uid])

    def _new_app(self, uid: str) -> App:
        if not self._is_0_4:
            return super()._new_app(uid)
        return AppOf04(self._http, next(self._addresses), uid, self._note_push, self._due_calls)


def calls_due(action: int, every_seconds: int) -> int:
    """Return how many periodic calls the action with this number brings."""
    until = action * ACTION_EVERY_SECONDS
    return until // every_seconds - (until - ACTION_EVERY_SECONDS) // every_seconds
