"""Send one event to an application over gRPC, as WuKongIM does. grpclib does the HTTP/2.

The request is a protobuf with the event's name in field 1, and its JSON in field 2. Field 1 of the
answer is 1 for success. Each call has a connection to itself, so that a call which hangs or gets a
wrong answer can close its connection without harm to other calls.
"""

from __future__ import annotations

import asyncio
import ssl
from contextlib import suppress
from typing import Any, Final
from urllib.parse import urlsplit

from grpclib.client import Channel, Handler, UnaryUnaryMethod
from grpclib.const import Status
from grpclib.encoding.base import CodecBase
from grpclib.exceptions import GRPCError, StreamTerminatedError
from grpclib.protocol import H2Protocol

from zmqim.gateway.webhooks.calls.http_post import BAD_TLS, NO_CONNECTION, TOO_LATE, Taken, Verdict
from zmqim.limits import WEBHOOK_ANSWER_BYTES_MAX, WEBHOOK_POSTS_MAX
from zmqim.system.http_resolver import addresses_of
from zmqim.topology.webhook_settings import WebhookSettings

METHOD: Final = "/wkhook.WebhookService/SendWebhook"
_SUCCESS: Final = b"\x08\x01"
"""Field 1 with the value 1. Libraries write the fields in the order of their numbers."""
_ASKED_TO_WAIT: Final = (
    Status.UNAVAILABLE,
    Status.RESOURCE_EXHAUSTED,
    Status.DEADLINE_EXCEEDED,
    Status.CANCELLED,
    Status.ABORTED,
    Status.INTERNAL,
)
"""The statuses that count like HTTP 5xx. All others count like HTTP 400."""


class GrpcPoster:
    """The connections to one application."""

    def __init__(self, url: str, settings: WebhookSettings) -> None:
        """`url` is the URL in the topology: ``webhook://HOST:PORT``."""
        parts = urlsplit(url)
        self.address = parts.netloc
        self._host, self._port = parts.hostname or "", parts.port or 0
        self._seconds = settings.timeout_ms / 1_000
        self._tls = ssl.create_default_context() if settings.tls else None
        if self._tls is not None:
            self._tls.set_alpn_protocols(["h2"])
        self._idle: list[_Connection] = []
        self._places = asyncio.Semaphore(WEBHOOK_POSTS_MAX + 1)

    async def post(self, event: str, body: bytes) -> Verdict:
        """Send an event to the application, and return the verdict."""
        try:
            async with self._places, asyncio.timeout(self._seconds):
                return await self._post(_field(1, event.encode()) + _field(2, body))
        except _NotConnected as error:
            return BAD_TLS if isinstance(error.__cause__, ssl.SSLError) else NO_CONNECTION
        except TimeoutError:
            return TOO_LATE
        except Exception as error:  # noqa: BLE001 (grpclib has no common error for a bad answer)
            return Verdict(Taken.LATER, f"no gRPC answer ({type(error).__name__})")

    async def _post(self, request: bytes) -> Verdict:
        if self._idle:
            # The application may close an idle connection just when the gateway uses it.
            with suppress(StreamTerminatedError):
                return await self._call(self._idle.pop(), request)
        connection = _Connection(self._host, self._port, self._tls, self._seconds / 2)
        return await self._call(connection, request)

    async def _call(self, connection: _Connection, request: bytes) -> Verdict:
        try:
            verdict = await connection.call(request)
        except BaseException:
            connection.close()
            raise
        self._idle.append(connection)
        return verdict

    async def close(self) -> None:
        """Close the connections."""
        while self._idle:
            self._idle.pop().close()


def _field(number: int, content: bytes) -> bytes:
    """Return a protobuf field of the type string or bytes."""
    head, size = bytearray([number << 3 | 2]), len(content)
    while size >= 0x80:
        head.append(size & 0x7F | 0x80)
        size >>= 7
    head.append(size)
    return bytes(head) + content


class _NotConnected(Exception):
    """The application did not get the event."""


class EncodedMessages(CodecBase):
    """Lets grpclib pass protobuf messages as bytes."""

    __content_subtype__ = "proto"

    def encode(self, message: bytes, message_type: Any) -> bytes:
        """Return the message as it is."""
        return message

    def decode(self, data: bytes, message_type: Any) -> bytes:
        """Return the message as it is."""
        return data


class _BoundedProtocol(H2Protocol):
    """Closes the connection if an answer is too large. grpclib would read up to 4 GB."""

    received = 0
    """Number of bytes since the last call began."""

    def data_received(self, data: bytes) -> None:
        self.received += len(data)
        if self.received > WEBHOOK_ANSWER_BYTES_MAX:
            self.processor.close("the answer is too large")
        else:
            super().data_received(data)


class _Connection(Channel):
    """A connection that takes its address from the resolver of the process."""

    def __init__(self, host: str, port: int, tls: ssl.SSLContext | None, seconds: float) -> None:
        """`seconds` is the maximum time to connect."""
        super().__init__(host, port, codec=EncodedMessages(), ssl=tls)
        self._target = host, port, tls
        self._connect_seconds = seconds

    async def call(self, request: bytes) -> Verdict:
        if isinstance(self._protocol, _BoundedProtocol):
            self._protocol.received = 0
        try:
            answer = await UnaryUnaryMethod(self, METHOD, bytes, bytes)(request)
        except GRPCError as error:
            taken = Taken.LATER if error.status in _ASKED_TO_WAIT else Taken.REFUSED
            return Verdict(taken, f"gRPC status {error.status.name}")
        if answer.startswith(_SUCCESS):
            return Verdict(Taken.YES)
        return Verdict(Taken.REFUSED, "its answer has the status Error")

    def _protocol_factory(self) -> H2Protocol:
        return _BoundedProtocol(Handler(), self._config, self._h2_config)

    async def _create_connection(self) -> H2Protocol:
        try:
            async with asyncio.timeout(self._connect_seconds):
                addresses = await addresses_of(self._target[0])
                for address in addresses[:-1]:
                    try:
                        async with asyncio.timeout(self._connect_seconds / len(addresses)):
                            return await self._connect_to(address)
                    except ssl.SSLError:
                        raise
                    except OSError:
                        continue
                return await self._connect_to(addresses[-1])
        except OSError as error:
            raise _NotConnected from error

    async def _connect_to(self, address: str) -> H2Protocol:
        host, port, tls = self._target
        _, protocol = await asyncio.get_running_loop().create_connection(
            self._protocol_factory, address, port, ssl=tls, server_hostname=host if tls else None
        )
        return protocol
