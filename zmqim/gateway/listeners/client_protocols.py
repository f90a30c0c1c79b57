"""Turn the bytes of a client into packets for the gateway, and the gateway's packets into frames
for the client.

A client speaks WKProto. Over WebSocket it may speak JSON-RPC instead. The listeners for TCP and
WebSocket receive and send the bytes, and close the connections.
"""

from __future__ import annotations

import asyncio
import os
import socket
from collections.abc import Sequence
from contextlib import suppress
from typing import Final

from zmqim.chat.codes import ChannelType, Reason
from zmqim.errors import WireError
from zmqim.gateway.budgets.addresses import AddressPlaces
from zmqim.gateway.jsonrpc.codec import JsonRpcServerCodec
from zmqim.gateway.jsonrpc.texts import received
from zmqim.gateway.listeners.client_address import plain_host
from zmqim.gateway.plugin import Connection, GatewayPort
from zmqim.limits import KB
from zmqim.wkproto.bodies import SEQUENCE_U32_MAX
from zmqim.wkproto.codec import ENTROPY_BYTES, WkProtoServerCodec
from zmqim.wkproto.encrypted import SharedRecv
from zmqim.wkproto.packets import FromServer, Recv, Recvack, Sendack

_PERSON: Final = int(ChannelType.PERSON)
_TCP_NOTSENT_LOWAT: Final = 25
"""Linux's number of this option. A Python that was built for an old glibc lacks the name."""
CLOSE_GRACE_SECONDS: Final = 3.0
"""Maximum time that a client has to read the last packets after the gateway closed its connection.
When reached: the gateway aborts the connection."""
VIEWER_BYTES_MAX: Final = 64 * KB
"""Maximum number of bytes that wait for the viewer of a live room in the gateway, and again in the
kernel. When reached: the viewer skips messages of its rooms. Its other messages still go out.
Topic: rooms."""


def bound_unsent_bytes(transport: asyncio.BaseTransport) -> None:
    """Limit the kernel's send buffer, so that a slow viewer's other messages do not wait behind
    megabytes of a live room."""
    connection = transport.get_extra_info("socket")
    if connection is not None:
        with suppress(OSError):
            connection.setsockopt(socket.IPPROTO_TCP, _TCP_NOTSENT_LOWAT, VIEWER_BYTES_MAX)


class Sharing:
    """Keeps the parts of a pushed message that are the same for all its receivers. So each listener
    makes these parts only once per turn of the event loop.

    Within one turn, the core gives the same `Recv` object to all receivers of a group message, but
    not to the sender's own devices. For WKProto, a `SharedRecv` holds the layout of the frame. For
    JSON-RPC, these receivers get the same text. A message in a person channel mostly has one
    receiver, so its frames share nothing.
    """

    __slots__ = ("_shared", "_texts", "handshakes")

    def __init__(self) -> None:
        self.handshakes: AddressPlaces | None = None
        """The `Places.handshakes` of the listener."""
        self._shared: dict[int, SharedRecv] = {}
        self._texts: dict[int, tuple[Recv, bytes]] = {}

    def of(self, packet: Recv) -> SharedRecv:
        """Return the shared parts of a WKProto frame.

        The parts are stored under `id(packet)` until the next iteration of the event loop. They
        refer to the packet, so Python gives no other object the same `id` in the meantime.
        """
        shared = self._shared.get(id(packet))
        if shared is None:
            if not self._shared:
                asyncio.get_running_loop().call_soon(self._shared.clear)
            shared = self._shared[id(packet)] = SharedRecv(packet)
        return shared

    def text_of(self, packet: Recv) -> bytes:
        """Return the JSON-RPC text that all receivers of a packet get."""
        shared = self._texts.get(id(packet))
        if shared is None:
            if not self._texts:
                asyncio.get_running_loop().call_soon(self._texts.clear)
            shared = self._texts[id(packet)] = (packet, received(packet))
        return shared[1]


class ConnectedClient:
    """The session of one connection."""

    __slots__ = ("_port", "_sharing", "session")

    def __init__(self, port: GatewayPort, sharing: Sharing) -> None:
        self._port = port
        self._sharing = sharing
        self.session = 0
        """The session's number; 0 before the session is open and after it has ended."""

    def open(self, connection: Connection, peer: tuple[object, ...] | None) -> bool:
        """Open the session for a connection from the address `peer`, which then leaves the
        per-address limit on handshakes. Return False if the gateway accepts no more sessions."""
        address = f"{plain_host(str(peer[0]))}:{peer[1]}" if peer else ""
        if peer and self._sharing.handshakes is not None:
            self._sharing.handshakes.free((plain_host(str(peer[0])), peer[1]))
        self.session = self._port.open_session(connection, address) or 0
        return bool(self.session)

    def writable(self, on: bool) -> None:
        """Report whether the listener can write to the client. `on` is False if too many bytes wait
        for the client, and True once they are written."""
        if self.session:
            self._port.writable(self.session, on)

    def leave(self) -> None:
        """Report that the connection is gone."""
        session, self.session = self.session, 0
        if session:
            self._port.close_session(session)

    def frames_of(self, packets: Sequence[FromServer]) -> list[bytes]:
        """Return one frame or message for each packet.

        Count a packet that the client's protocol version cannot express, and leave it out or
        replace it. Example: a sequence number above 2³² − 1 needs version 6.
        """
        raise AssertionError("each protocol has frames of its own")


class WkprotoClient(ConnectedClient):
    """A client that speaks WKProto: a stream of bytes, in pieces of any size."""

    __slots__ = ("_codec",)

    def __init__(self, port: GatewayPort, sharing: Sharing) -> None:
        super().__init__(port, sharing)
        self._codec = WkProtoServerCodec(os.urandom(ENTROPY_BYTES))

    def speaking_json(self) -> JsonClient:
        """Return a JSON-RPC client for the same session."""
        client = JsonClient(self._port, self._sharing)
        client.session = self.session
        return client

    def take(self, data: bytes) -> bool:
        """Read the client's packets from `data` and pass them to the gateway. If the bytes are not
        WKProto, end the session and return False."""
        if self.session:
            try:
                packets = self._codec.feed(data)
            except WireError:
                self._port.count("wire_errors")
                self.leave()
                return False
            if packets:
                self._port.packets(self.session, packets)
        return True

    def frames_of(self, packets: Sequence[FromServer]) -> list[bytes]:
        """Return at most one frame for each packet. A group message reuses the layout that its
        receivers share. Count a packet that the client's protocol version cannot express, and
        replace or drop it."""
        frames = []
        codec = self._codec
        for packet in packets:
            try:
                if type(packet) is Recv and packet.channel_type != _PERSON:
                    frames.append(codec.encode_shared(self._sharing.of(packet)))
                else:
                    frames.append(codec.encode_one(packet))
            except WireError:
                self._port.count("packets_without_form")
                frames += self._frames_without_sequence(packet)
        return frames

    def _frames_without_sequence(self, packet: FromServer) -> list[bytes]:
        """Handle a packet whose sequence number is too large for the client's protocol version.
        Return a SENDACK that asks for an upgrade in place of a SENDACK. Drop a RECV, and
        acknowledge it on the client's behalf."""
        if type(packet) is Sendack:
            reason = int(Reason.PROTOCOL_UPGRADE_REQUIRED)
            refusal = Sendack(packet.message_id, packet.client_seq, 0, reason, flags=packet.flags)
            return [self._codec.encode_one(refusal)]
        if type(packet) is Recv and packet.message_seq > SEQUENCE_U32_MAX and self.session:
            # Otherwise such messages fill the session's window, and stop all other channels.
            self._port.packets(self.session, (Recvack(packet.message_id, packet.message_seq),))
        return []


class JsonClient(ConnectedClient):
    """A client that speaks JSON-RPC: whole messages, which may come in fragments."""

    __slots__ = ("_codec", "_message")

    def __init__(self, port: GatewayPort, sharing: Sharing) -> None:
        super().__init__(port, sharing)
        self._codec = JsonRpcServerCodec()
        self._message = bytearray()
        """The fragments of the current message so far."""

    def take(self, fragment: bytes, is_last: bool) -> tuple[bytes, bool]:
        """Collect a WebSocket fragment, and pass a complete message to the gateway. Return the text
        to send back at once, which may be empty, and whether the connection stays open. It does not
        if a bad message has ended the session."""
        if not self.session:
            return b"", True
        if self._message or not is_last:
            self._message += fragment
            if not is_last and len(self._message) <= self._codec.message_bytes_max:
                return b"", True
            fragment = bytes(self._message)
            self._message.clear()
        packet, answer, is_over = self._codec.take(fragment)
        if packet is not None:
            self._port.packets(self.session, (packet,))
        if is_over:
            self._port.count("wire_errors")
            self.leave()
        return answer, not is_over

    def frames_of(self, packets: Sequence[FromServer]) -> list[bytes]:
        """Return at most one JSON-RPC message for each packet. All receivers of a group message
        share one text. Count and drop a packet that JSON-RPC cannot carry."""
        messages = []
        codec = self._codec
        for packet in packets:
            try:
                if type(packet) is Recv and packet.channel_type != _PERSON:
                    messages.append(self._sharing.text_of(packet))
                elif message := codec.text_of(packet):
                    messages.append(message)
            except WireError:
                self._port.count("packets_without_form")
        return messages
