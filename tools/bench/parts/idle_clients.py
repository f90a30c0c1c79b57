"""Many clients in one process, which only log in, send PINGs, and connect again.

The server does all the work of a login. The clients save theirs: they share one key pair, never
compute the session's key, and use epoll directly.
"""

from __future__ import annotations

import ctypes
import heapq
import os
import random
import select
import signal
import socket
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from time import monotonic

from zmqim.chat.codes import Reason
from zmqim.wkproto.bodies import read_connack
from zmqim.wkproto.codec import ClientCodec
from zmqim.wkproto.packets import Connect, Ping

VERSION = 5
PING_SECONDS = 60
PAUSES = (1, 2, 4)
"""Seconds before a client's first, second and later tries. A pause is up to twice as long."""
TCP_TIMEOUT_MS = 10_000
"""Time after which a client gives up if the full queue of the port drops its packets."""
TURN_SECONDS = 0.02
CONNECTS_PER_TURN = 200
IP_BIND_ADDRESS_NO_PORT = 24
"""A socket option of Linux. Without it, `bind` searches all ports in use for each connection."""


class Counts(ctypes.Structure):
    """The figures of one process, in shared memory."""

    _fields_ = (
        ("online", ctypes.c_long),
        ("logins", ctypes.c_long),
        ("refused", ctypes.c_long),
        ("closed_before_login", ctypes.c_long),
        ("last_login", ctypes.c_double),
    )


@dataclass(slots=True)
class _Client:
    number: int
    connect: bytes
    received: bytes = b""
    failures: int = 0
    is_online: bool = False


class IdleClients:
    """Keeps users online. Each user is a uid and a token."""

    def __init__(
        self, users: Sequence[tuple[str, str]], source: str, server: tuple[str, int], counts: Counts
    ) -> None:
        codec = ClientCodec(os.urandom(32), VERSION)
        key = codec.client_key
        self._clients = [
            _Client(number, codec.encode_one(Connect(VERSION, 0, "bench", uid, token, 0, key)))
            for number, (uid, token) in enumerate(users)
        ]
        self._ping = codec.encode_one(Ping())
        self._source = source
        self._server = server
        self._counts = counts
        self._epoll = select.epoll()
        self._open: dict[int, tuple[socket.socket, _Client]] = {}
        self._due = [(0.0, one.number) for one in self._clients]

    def run(self) -> None:
        """Run until the process or its parent ends."""
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        parent, second = os.getppid(), int(monotonic())
        while os.getppid() == parent:
            for _ in range(CONNECTS_PER_TURN):
                if not self._due or self._due[0][0] > monotonic():
                    break
                self._connect(self._clients[heapq.heappop(self._due)[1]])
            for descriptor, events in self._epoll.poll(TURN_SECONDS):
                self._serve(descriptor, events)
            if second < monotonic():
                second += 1
                self._send_pings(second % PING_SECONDS)

    def _connect(self, client: _Client) -> None:
        connection = socket.socket(socket.AF_INET, socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        connection.setsockopt(socket.IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, TCP_TIMEOUT_MS)
        connection.bind((self._source, 0))
        connection.connect_ex(self._server)
        self._open[connection.fileno()] = connection, client
        self._epoll.register(connection, select.EPOLLOUT)

    def _serve(self, descriptor: int, events: int) -> None:
        connection, client = self._open[descriptor]
        try:
            if events & select.EPOLLOUT:
                connection.send(client.connect)
                self._epoll.modify(descriptor, select.EPOLLIN)
            elif not (data := connection.recv(4_096)):
                self._close(descriptor)
            elif not client.is_online:
                self._read_connack(client, data)
        except OSError as error:
            self._close(descriptor, is_refused=isinstance(error, ConnectionRefusedError))

    def _read_connack(self, client: _Client, data: bytes) -> None:
        frame = client.received = client.received + data
        if len(frame) < 2 or len(frame) < 2 + frame[1]:  # A CONNACK has fewer than 128 bytes.
            return
        reason = read_connack(frame[0] & 15, frame[2:], VERSION).reason
        assert reason == Reason.SUCCESS, f"the server refused a login with reason {reason}"
        client.is_online, client.failures = True, 0
        self._counts.last_login = monotonic()
        self._counts.logins += 1
        self._counts.online += 1

    def _close(self, descriptor: int, *, is_refused: bool = False) -> None:
        connection, client = self._open.pop(descriptor)
        connection.close()
        if client.is_online:
            self._counts.online -= 1
        else:
            self._counts.refused += is_refused
            self._counts.closed_before_login += not is_refused
            client.failures += 1
        client.is_online, client.received = False, b""
        pause = PAUSES[min(client.failures, len(PAUSES) - 1)] * random.uniform(1, 2)
        heapq.heappush(self._due, (monotonic() + pause, client.number))

    def _send_pings(self, share: int) -> None:
        for connection, client in self._open.values():
            if client.number % PING_SECONDS == share and client.is_online:
                with suppress(OSError):  # epoll reports the error too.
                    connection.send(self._ping)


def keep_online(
    users: Sequence[tuple[str, str]], source: str, server: tuple[str, int], counts: Counts
) -> None:
    """Run the clients of one process."""
    IdleClients(users, source, server, counts).run()
