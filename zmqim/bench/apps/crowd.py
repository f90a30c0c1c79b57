"""The users of a day of apps, and their actions. They are the people of an ordinary day."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Iterable
from functools import partial
from itertools import count, cycle, islice
from random import Random
from time import perf_counter
from typing import Final

import aiohttp

from zmqim.bench.apps.app import CHECK_SECONDS, PING_SECONDS, WEB, App, Params
from zmqim.bench.clients import GROUP, PERSON, REUSE_SECONDS, Failure
from zmqim.bench.pace import Action
from zmqim.bench.population import Population
from zmqim.bench.target import Target
from zmqim.ids import Channel

SHARES: Final = {"message": 30, "read": 25, "open": 25, "group": 10, "react": 5, "start": 5}
"""Percent of the actions. Like the shares of an ordinary day, these are assumptions."""
GROUP_OPENS: Final = 0.2
"""Share of the group among the chats that a user opens."""
_NEEDS = "Apps need a ws:// listener, and an http:// listener with me = true."
_READ: Final = "read-"
"""Begins the `client_msg_no` of a message that its receivers read at once."""


class Crowd(Population):
    """All users of a run, with their apps and their backend."""

    def __init__(self, users: int, target: Target, random: Random) -> None:
        self.apps: dict[str, App] = {}
        super().__init__(users, target, random, self.apps)
        actions: dict[str, Action] = {
            "message": self._write_to_contact,
            "read": self._write_to_reader,
            "open": self._open_chat,
            "group": self._write_to_group,
            "react": self._react,
            "start": self._visit,
        }
        self._mix = [actions[name] for name, share in SHARES.items() for _ in range(share)]
        self._http = aiohttp.ClientSession(
            connector=aiohttp.TCPConnector(limit=0, keepalive_timeout=REUSE_SECONDS),
            headers={"content-type": "application/json"},
        )
        self._addresses = cycle(
            f"http://[{host}]:{port}" if ":" in host else f"http://{host}:{port}"
            for host, port in target.http
        )
        self._away = cycle(self.people.away)
        self._visitors: deque[App] = deque()

    async def set_up(self) -> None:
        """Register all users, and give them their groups and contacts."""
        people = self.people
        await self.complete(partial(self._register, uid) for uid in people.uids)
        await self.complete([self._try_an_app], _NEEDS)  # This must fail before the long part.
        await self.complete(partial(self._create_group, *group) for group in people.groups)
        pairs = islice(people.new_pairs(), people.contact_pairs_count)
        await self.complete(partial(self._introduce, *pair) for pair in pairs)

    async def come_online(self, uid: str, due: float) -> None:
        """Start a user's app for the rest of the run."""
        self.apps[uid] = await self._start(uid)

    async def stay_online(self) -> None:
        """Send the pings and the periodic checks of all apps, spread over time, until cancelled."""
        async with asyncio.TaskGroup() as group:
            for second in count():
                await asyncio.sleep(1)
                apps = list(self.apps.values())
                for work, seconds in ((App.ping, PING_SECONDS), (App.check, CHECK_SECONDS)):
                    some = apps[second % seconds :: seconds]
                    for number, app in enumerate(some):
                        group.create_task(self._later(number / len(some), work, app))

    async def close(self) -> None:
        """Close all connections."""
        self._backend.close()
        await asyncio.gather(*[app.close() for app in (*self.apps.values(), *self._visitors)])
        await self._http.close()

    def any_action(self, due: float) -> Awaitable[None]:
        """Take one action of the mix."""
        return self._random.choice(self._mix)(due)

    async def _later(
        self, seconds: float, work: Callable[[App], Awaitable[object]], app: App
    ) -> None:
        await asyncio.sleep(seconds)
        try:
            await work(app)
        except (Failure, OSError) as error:
            self.arrivals.faults[str(error)] += 1

    async def _register(self, uid: str, due: float) -> None:
        await self._backend.post("/user/token", uid=uid, token=self._token, device_flag=WEB)

    async def _try_an_app(self, due: float) -> None:
        app = await self._start(self.people.online[0])
        await app.close()

    async def _create_group(self, group: str, members: list[str], due: float) -> None:
        await self._backend.create_group(group, members, due)
        await self._post(members[0], (GROUP, group))

    async def _introduce(self, one: str, other: str, due: float) -> None:
        """Let two users write to each other, so that they see each other online."""
        await self._post(one, (PERSON, other))
        await self._post(other, (PERSON, one))

    async def _post(self, sender: str, channel: Channel) -> None:
        await self._backend.send(sender, channel, *self._texts.message_of(sender))

    def _new_app(self, uid: str) -> App:
        return App(self._http, next(self._addresses), uid, self._note_push)

    async def _start(self, uid: str) -> App:
        app = self._new_app(uid)
        try:
            await app.start(self._token)
        except BaseException:
            await app.close()
            raise
        return app

    async def _visit(self, due: float) -> None:
        # A visitor stays for a while, so that the contacts see the visitor come and leave.
        self._visitors.append(await self._start(next(self._away)))
        if len(self._visitors) > len(self.people.away) // 2:
            await self._visitors.popleft().close()

    async def _write_to_contact(self, due: float) -> None:
        sender, receiver = self.people.contacts()
        await self._write(sender, (PERSON, receiver), [receiver], "", due)

    async def _write_to_reader(self, due: float) -> None:
        sender, receiver = self.people.contacts()
        await self._write(sender, (PERSON, receiver), [receiver], _READ, due)

    async def _write_to_group(self, due: float) -> None:
        sender, group, members = self.people.group_member()
        await self._write(sender, (GROUP, group), members, _READ, due)

    async def _open_chat(self, due: float) -> None:
        if self._random.random() < GROUP_OPENS:
            uid, group, _ = self.people.group_member()
            await self.apps[uid].open((GROUP, group))
        else:
            uid, contact = self.people.contacts()
            await self.apps[uid].open((PERSON, contact))

    async def _react(self, due: float) -> None:
        uid, group, members = self.people.group_member()
        if (GROUP, group) in self.apps[uid].last_ids:
            await self.apps[uid].react((GROUP, group))
        else:
            await self._write(uid, (GROUP, group), members, _READ, due)

    async def _write(
        self, sender: str, channel: Channel, members: Iterable[str], prefix: str, due: float
    ) -> None:
        with self._new_message(sender, members, due, prefix) as (number, payload):
            await self.apps[sender].send(channel, number, payload)

    def _note_push(self, receiver: str, push: Params) -> bool:
        self.arrivals.check(push.client_msg_no, push.from_uid, bytes(push.payload))
        self.arrivals.note_push(push.client_msg_no, receiver, perf_counter())
        return push.client_msg_no.startswith(_READ)
