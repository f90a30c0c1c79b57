"""An application that was written for WuKongIM: real servers for gRPC, webhook and datasource."""

import asyncio
import json
import socket

from aiohttp import web
from grpclib.const import Cardinality, Handler
from grpclib.encoding.base import CodecBase
from grpclib.server import Server
from helpers.schemas.watch import note

SUCCESS, ERROR = b"\x08\x01", b""


class EncodedMessages(CodecBase):
    """Lets grpclib pass protobuf messages as bytes."""

    __content_subtype__ = "proto"

    def encode(self, message, message_type):
        return message

    def decode(self, data, message_type):
        return data


class WukongimApplication:
    """Has its ports from the beginning, but refuses connections outside of `async with`."""

    def __init__(self, tls=None):
        self._tls = tls
        self._sockets = [socket.socket(), socket.socket()]
        for one in self._sockets:
            one.bind(("127.0.0.1", 0))
        self.grpc_port, self.http_port = (one.getsockname()[1] for one in self._sockets)
        self.answer = lambda body: SUCCESS
        """Returns the answer to a gRPC call: bytes, an error to raise, or None for silence."""
        self.calls = []
        """The name and the body of each event that it accepted over gRPC."""
        self.posts = []
        """The request and the body of each POST."""
        self.http_answer = 200, b"[]"

    def close(self):
        for one in self._sockets:
            one.close()

    def __mapping__(self):
        handler = Handler(self._call, Cardinality.UNARY_UNARY, bytes, bytes)
        return {"/wkhook.WebhookService/SendWebhook": handler}

    async def __aenter__(self):
        self._grpc = Server([self], codec=EncodedMessages())
        await self._grpc.start(sock=self._sockets[0], ssl=self._tls)
        self._http = web.ServerRunner(web.Server(self._post))
        await self._http.setup()
        await web.SockSite(self._http, self._sockets[1], ssl_context=self._tls).start()
        return self

    async def __aexit__(self, *_):
        self._grpc.close()
        await self._http.cleanup()
        await asyncio.sleep(0.01)  # The transports close their sockets.

    async def _call(self, stream):
        event, rest = _field(await stream.recv_message(), 0x0A)
        body, rest = _field(rest, 0x12)
        assert not rest
        note("webhook", event.decode(), body)
        answer = self.answer(body)
        if answer is None:
            await asyncio.Event().wait()
        if isinstance(answer, Exception):
            raise answer
        if answer == SUCCESS:
            self.calls.append((event.decode(), json.loads(body)))
        await stream.send_message(answer)

    async def _post(self, request):
        self.posts.append((request, await request.json()))
        status, body = self.http_answer
        return web.Response(status=status, body=body)


def _field(message, tag):
    assert message[0] == tag
    start = 1 + next(at for at in range(1, 6) if message[at] < 128)
    size = sum(byte % 128 * 128**at for at, byte in enumerate(message[1:start]))
    return message[start : start + size], message[start + size :]
