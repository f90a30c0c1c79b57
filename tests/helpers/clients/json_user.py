"""A client of JSON-RPC over WebSocket. Its calls block, and each has a deadline."""

from __future__ import annotations

import json
from typing import Any

import pytest
from helpers.clients.raw_client import WEB
from helpers.schemas.watch import note
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import ClientConnection

DEADLINE_SECONDS = 10.0


class JsonUser:
    """One connection that speaks JSON."""

    def __init__(self, socket: ClientConnection) -> None:
        self.socket = socket
        self.received: list[dict[str, Any]] = []

    def put(self, method: str, request_id: str = "", **params: object) -> None:
        """Send a request, or a notification if there is no id."""
        outer = {"method": method, "params": params}
        self.socket.send(json.dumps({"id": request_id, **outer} if request_id else outer))

    def login(self, uid: str, token: str, device: str = "") -> None:
        """Connect, which must succeed."""
        self.put("connect", "c", uid=uid, token=token, deviceFlag=WEB, deviceId=device or uid)
        assert self.answer("c")["result"]["reasonCode"] == 1

    def answer(self, request_id: str) -> dict[str, Any]:
        """The response with this id."""
        return self._next("id", request_id)

    def told(self, method: str) -> Any:
        """The params of the next notification of this method."""
        return self._next("method", method)["params"]

    def _next(self, member: str, value: str) -> dict[str, Any]:
        while True:
            for index, message in enumerate(self.received):
                if message.get(member) == value:
                    return self.received.pop(index)
            text = self.socket.recv(DEADLINE_SECONDS)
            assert isinstance(text, str), "a binary message"
            self.received.append(json.loads(text))
            note("packet", self.received[-1].get("method", "response"), text)

    def close_code(self) -> int:
        """The code with which the server closes the connection, without another word."""
        with pytest.raises(ConnectionClosed) as closed:
            self.socket.recv(DEADLINE_SECONDS)
        assert closed.value.rcvd is not None, "no close frame"
        return closed.value.rcvd.code
