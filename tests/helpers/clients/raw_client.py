"""A client of the raw protocol over TCP, for tests. Its calls block, and each has a deadline."""

from __future__ import annotations

import secrets
import socket
import ssl
import time
from contextlib import ExitStack
from types import TracebackType
from typing import Any, Self, TypeVar

from helpers.clients.http_calls import Api
from helpers.schemas.watch import note_event

from zmqim.wkproto.codec import LATEST_VERSION, ClientCodec
from zmqim.wkproto.crypto import KEY_BYTES
from zmqim.wkproto.packets import (
    Connack,
    Connect,
    Event,
    FromServer,
    Packet,
    Recv,
    Recvack,
    Send,
    Sendack,
)

DEADLINE_SECONDS = 10.0
APP, WEB = 0, 1
_Kind = TypeVar("_Kind", bound=FromServer)


def fresh(name: str) -> str:
    """Return a uid or channel id that no other test uses."""
    return f"{name}-{secrets.token_hex(4)}"


def token_for(api: Api, uid: str, flag: int = APP, level: int = 0) -> str:
    """Register a new login token for a user, and return it."""
    token = secrets.token_hex(16)
    api.done("/user/token", uid=uid, token=token, device_flag=flag, device_level=level)
    return token


def reason_for(
    cluster: Any, api: Api, uid: str, channel_id: str, text: str, channel_type: int = 1
) -> int:
    """Log in, send one message, and return the reason in the SENDACK. The login is that of a
    browser, so that the token of the user's app stays valid."""
    with RawClient.login(cluster, api, uid, flag=WEB) as client:
        return client.send(channel_id, text.encode(), channel_type).reason


class RawClient:
    """One TCP connection and its codec."""

    def __init__(
        self,
        address: tuple[str, int],
        version: int = LATEST_VERSION,
        *,
        source: str = "",
        opening: bytes = b"",
        tls: ssl.SSLContext | None = None,
    ) -> None:
        """Connect from the address `source`, and send `opening` before everything else."""
        plain = socket.create_connection(address, DEADLINE_SECONDS, (source, 0))
        plain.sendall(opening)
        self.socket = tls.wrap_socket(plain, server_hostname="localhost") if tls else plain
        self.codec = ClientCodec(secrets.token_bytes(KEY_BYTES), version)
        self.version = version
        self.seq = 0
        self._received: list[FromServer] = []

    @classmethod
    def login(
        cls,
        cluster: Any,
        api: Api,
        uid: str,
        *,
        version: int = LATEST_VERSION,
        flag: int = APP,
        level: int = 0,
        device_id: str = "",
    ) -> Self:
        """Return a connection that is logged in as `uid`, with a new token."""
        token = token_for(api, uid, flag, level)
        client = cls(cluster.tcp_address, version)
        with ExitStack() as stack:
            stack.push(client)
            answer = client.connect(uid, token, flag, device_id)
            assert answer.reason == 1, answer
            stack.pop_all()
        return client

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.socket.close()

    def put(self, *packets: Packet) -> None:
        """Send packets."""
        self.socket.sendall(self.codec.encode(packets))

    def connect(self, uid: str, token: str, flag: int = APP, device_id: str = "") -> Connack:
        """Send a CONNECT, and return the CONNACK."""
        self.put(self.connect_packet(uid, token, flag, device_id))
        return self.expect(Connack)

    def connect_packet(self, uid: str, token: str, flag: int = APP, device_id: str = "") -> Connect:
        """Return the CONNECT for this connection."""
        device = device_id or secrets.token_hex(8)
        stamp = int(time.time() * 1000)
        return Connect(self.version, flag, device, uid, token, stamp, self.codec.client_key)

    def send(self, channel_id: str, payload: bytes, channel_type: int = 1, **more: Any) -> Sendack:
        """Send a message, and return the SENDACK. Keep other packets that come before it."""
        self.seq += 1
        number = more.pop("client_msg_no", "") or secrets.token_hex(16)
        self.put(Send(self.seq, number, channel_id, channel_type, payload, **more))
        return self.expect(Sendack)

    def receive(self, count: int = 1, acknowledge: bool = True) -> list[Recv]:
        """Return the next `count` messages. Send a RECVACK for each of them if `acknowledge` is
        True."""
        messages = [self.expect(Recv) for _ in range(count)]
        if acknowledge:
            self.put(*(Recvack(one.message_id, one.message_seq, one.flags & 7) for one in messages))
        return messages

    def expect(self, kind: type[_Kind], seconds: float = DEADLINE_SECONDS) -> _Kind:
        """Wait for the next packet of this kind, and keep the others. Raise EOFError if the
        connection is closed."""
        deadline = time.monotonic() + seconds
        while True:
            for index, packet in enumerate(self._received):
                if isinstance(packet, kind):
                    del self._received[index]
                    return packet
            left = deadline - time.monotonic()
            assert left > 0, f"no {kind.__name__} within {seconds} s, only {self._received}"
            self.socket.settimeout(left)
            try:
                data = self.socket.recv(1 << 16)
            except TimeoutError:
                continue
            if not data:
                raise EOFError(f"closed, waiting for {kind.__name__}; got {self._received}")
            self._keep(data)

    def take(self, seconds: float) -> list[FromServer]:
        """Return all packets that have come. If there are none, wait up to `seconds` for the first
        one. Raise EOFError if the connection is closed."""
        deadline = time.monotonic() + seconds
        while not self._received and (left := deadline - time.monotonic()) > 0:
            self.socket.settimeout(left)
            try:
                data = self.socket.recv(1 << 16)
            except TimeoutError:
                break
            if not data:
                raise EOFError("closed")
            self._keep(data)
        taken, self._received = self._received, []
        return taken

    def _keep(self, data: bytes) -> None:
        for packet in self.codec.feed(data):
            self._received.append(packet)
            if isinstance(packet, Event):
                note_event(packet)

    def is_closed(self, seconds: float = DEADLINE_SECONDS) -> bool:
        """Return True if the server closes the connection without sending anything."""
        self.socket.settimeout(seconds)
        try:
            return self.socket.recv(1) == b""
        except ConnectionError:
            return True
        except TimeoutError:
            return False
