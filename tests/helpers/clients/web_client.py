"""A client of the raw protocol over WebSocket. Its calls block, and each has a deadline."""

from __future__ import annotations

import secrets
from typing import Any

from helpers.clients.raw_client import WEB
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import ClientConnection

from zmqim.wkproto.codec import ClientCodec
from zmqim.wkproto.packets import Connack, Connect, FromServer

DEADLINE_SECONDS = 10.0


class WebClient:
    """One WebSocket connection and its codec; remembers how many frames each message had."""

    def __init__(self, socket: ClientConnection) -> None:
        self.socket = socket
        self.codec = ClientCodec(secrets.token_bytes(32))
        self.frames_per_message: list[int] = []
        self.received: list[FromServer] = []

    def login(self, uid: str, token: str) -> None:
        packet = Connect(6, WEB, secrets.token_hex(8), uid, token, 0, self.codec.client_key)
        self.socket.send(self.codec.encode_one(packet))
        assert self.next(Connack).reason == 1

    def next(self, kind: type) -> Any:
        """The next packet of this kind; others wait their turn."""
        while True:
            for index, packet in enumerate(self.received):
                if isinstance(packet, kind):
                    return self.received.pop(index)
            data = self.socket.recv(DEADLINE_SECONDS)
            assert isinstance(data, bytes), "a text message"
            packets = self.codec.feed(data)
            assert self.codec.pending_bytes == 0, "part of a frame"
            self.frames_per_message.append(len(packets))
            self.received += packets

    def is_closed(self) -> bool:
        """Whether the server closes the connection without another word."""
        try:
            self.socket.recv(DEADLINE_SECONDS)
        except ConnectionClosed:
            return True
        except TimeoutError:
            pass
        return False
