"""One app. For each action it sends the calls and frames of the JavaScript client.

tests/clients/sdks/test_js_client.py compares the two.
"""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Callable
from contextlib import suppress
from typing import Any, Final

import aiohttp
import msgspec

from zmqim.bench.clients import GROUP, PERSON, Failure
from zmqim.ids import Channel

WEB: Final = 1
PAGE_MESSAGES: Final = 40
PING_SECONDS: Final = 25
CHECK_SECONDS: Final = 60
_WISHES: Final = dict.fromkeys(("enabled", "receipts", "presence", "details", "marks"), True)
_CLOSED: Final = "lost connection"


class Params(msgspec.Struct, rename="camel"):
    """The fields of a `recv`, an `event` and the answer to a `send` that an app uses."""

    header: dict[str, bool] = {}
    message_id: str = ""
    message_seq: int = 0
    client_msg_no: str = ""
    from_uid: str = ""
    channel_id: str = ""
    channel_type: int = 0
    payload: msgspec.Raw = msgspec.Raw(b"")
    type: str = ""


class _Frame(msgspec.Struct):
    id: str = ""
    method: str = ""
    params: Params | None = None
    result: Params | None = None
    error: dict[str, Any] | None = None


_decode: Final = msgspec.json.Decoder(_Frame).decode


class App:
    """The app of one user. `on_push` returns True if the user reads the message at once."""

    def __init__(
        self,
        http: aiohttp.ClientSession,
        address: str,
        uid: str,
        on_push: Callable[[str, Params], bool],
    ) -> None:
        self.uid = uid
        self.last_ids: dict[Channel, str] = {}
        """The id of the last message that the app has seen in each channel."""
        self.trace: list[tuple[str, dict[str, Any]]] | None = None
        """If this is a list, it gets the name and the fields of each call and frame."""
        self._http = http
        self._address = address
        self._on_push = on_push
        self._headers: dict[str, str] = {}
        self._has_members = False
        self._socket: aiohttp.ClientWebSocketResponse[Any] | None = None
        self._reader: asyncio.Task[None] | None = None
        self._waiting: dict[str, asyncio.Future[_Frame]] = {}
        self._requests = 0
        self._read_at = 0
        self._people: list[Channel] = []
        self._watched: list[Channel] = []
        self._unread: dict[Channel, int] = {}

    async def start(self, token: str) -> None:
        """Log in, connect, read the list, and subscribe to the people in it."""
        login = await self._call("/login", uid=self.uid, token=token, device_flag=WEB)
        self._headers = {"authorization": f"Bearer {login['access_token']}"}
        self._has_members = "members" in login["features"]
        if not login.get("ws_addr"):
            raise Failure("the gateway has no ws:// listener")
        try:
            self._socket = await self._http.ws_connect(login["ws_addr"])
        except aiohttp.ClientError as error:
            raise Failure(f"no WebSocket: {type(error).__name__}") from None
        self._reader = asyncio.create_task(self._read(self._socket))
        device = secrets.token_hex(16)
        await self._request("connect", uid=self.uid, token=token, deviceId=device, deviceFlag=WEB)
        await self._request("event", type="message_updates.enable", data=_WISHES)
        rows = await self.check()
        self._people = [
            (PERSON, row["channel_id"]) for row in rows if row["channel_type"] == PERSON
        ]
        await self._watch(self._people)

    async def close(self) -> None:
        """Close the socket."""
        if self._socket is not None:
            await self._socket.close()
        if self._reader is not None:
            await self._reader

    async def ping(self) -> None:
        """Keep the socket open."""
        await self._request("ping")

    async def check(self) -> list[dict[str, Any]]:
        """Return the rows of the list that have changed since the last read."""
        page = await self._call("/conversation/overview", since=self._read_at, cursor="")
        self._read_at = page["read_at"]
        return list(page["conversations"])

    async def open(self, channel: Channel) -> None:
        """Show a chat, and mark its messages as read."""
        is_group = channel[0] == GROUP
        await self._call(
            "/channel/open",
            **_fields_of(channel),
            update_cursor="",
            limit=PAGE_MESSAGES,
            with_members=is_group and self._has_members,
        )
        await self._watch([channel, *self._people] if is_group else self._people)
        if channel in self._unread:
            await self._mark(channel)

    async def send(self, channel: Channel, number: str, payload: bytes) -> None:
        """Send a message, and wait until it is stored."""
        frame = await self._request(
            "send",
            channelId=channel[1],
            channelType=channel[0],
            clientMsgNo=number,
            payload=msgspec.Raw(payload),
            header={"redDot": True},
        )
        self._unread.pop(channel, None)
        self.last_ids[channel] = frame.result.message_id if frame.result else ""

    async def react(self, channel: Channel) -> None:
        """React to the last message of a chat."""
        message_id = self.last_ids[channel]
        fields = _fields_of(channel)
        await self._call("/message/react", **fields, message_id=message_id, emoji="👍", on=True)

    async def _watch(self, channels: list[Channel]) -> None:
        if channels != self._watched:
            self._watched = channels
            data = {"channels": [_fields_of(one) for one in channels]}
            await self._request("event", type="presence.subscribe", data=data)

    async def _mark(self, channel: Channel) -> None:
        data = {**_fields_of(channel), "read_seq": self._unread.pop(channel)}
        await self._put("event", {"type": "message_read.set", "data": data})

    async def _call(self, path: str, **fields: object) -> Any:
        if self.trace is not None:
            self.trace.append((path, fields))
        url, body = f"{self._address}/me{path}", msgspec.json.encode(fields)
        try:
            async with self._http.post(url, data=body, headers=self._headers) as answer:
                if answer.status != 200:
                    raise Failure(f"/me{path} answered {answer.status}")
                return msgspec.json.decode(await answer.read())
        except aiohttp.ClientError:
            raise Failure(_CLOSED) from None

    async def _request(self, method: str, **params: object) -> _Frame:
        self._requests += 1
        number = str(self._requests)
        answer = self._waiting[number] = asyncio.get_running_loop().create_future()
        try:
            await self._put(method, params, id=number)
            frame: _Frame = await answer
        finally:
            del self._waiting[number]
        if frame.error is not None:
            raise Failure(f"{method} refused with reason {frame.error.get('code')}")
        return frame

    async def _put(self, method: str, params: dict[str, Any], **more: str) -> None:
        if self._socket is None or self._socket.closed:
            raise Failure(_CLOSED)
        if self.trace is not None:
            self.trace.append((method, params))
        frame = {"jsonrpc": "2.0", **more, "method": method, "params": params}
        await self._socket.send_frame(msgspec.json.encode(frame), aiohttp.WSMsgType.TEXT)

    async def _read(self, socket: aiohttp.ClientWebSocketResponse[Any]) -> None:
        with suppress(Failure, OSError):
            async for message in socket:
                if message.type is aiohttp.WSMsgType.TEXT:
                    await self._take(_decode(message.data))
        for answer in self._waiting.values():
            if not answer.done():
                answer.set_exception(Failure(_CLOSED))

    async def _take(self, frame: _Frame) -> None:
        answer, push = self._waiting.get(frame.id), frame.params
        if answer is not None and not answer.done():
            answer.set_result(frame)
        if frame.method != "recv" or push is None:
            return
        ack = {"header": push.header, "messageId": push.message_id, "messageSeq": push.message_seq}
        await self._put("recvack", ack)
        channel = push.channel_type, push.channel_id
        self.last_ids[channel], self._unread[channel] = push.message_id, push.message_seq
        if self._on_push(self.uid, push):
            await self._mark(channel)


def _fields_of(channel: Channel) -> dict[str, Any]:
    return {"channel_id": channel[1], "channel_type": channel[0]}
