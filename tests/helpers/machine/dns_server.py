"""A DNS server for tests, which can be silent. It has only records for IPv4."""

from __future__ import annotations

import socket
import struct
from socketserver import BaseRequestHandler, UDPServer
from threading import Thread

HEADER_BYTES = 12
FOUND, NO_SUCH_NAME = 0x8580, 0x8583
TYPE_A = CLASS_IN = 1
NAME_OF_THE_QUESTION = 0xC000 | HEADER_BYTES


class DnsServer(UDPServer):
    """Answers on port 53 of `address` until `close`."""

    def __init__(self, address: str) -> None:
        super().__init__((address, 53), _Query)
        self.records: dict[str, str] = {}
        self.is_silent = False
        Thread(target=self.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class _Query(BaseRequestHandler):
    def handle(self) -> None:
        query, port = self.request
        if self.server.is_silent:
            return
        labels, at = [], HEADER_BYTES
        while length := query[at]:
            labels.append(query[at + 1 : at + 1 + length].decode())
            at += 1 + length
        (kind,) = struct.unpack_from(">H", query, at + 1)
        address = self.server.records.get(".".join(labels))
        record = b""
        if address and kind == TYPE_A:
            fields = (NAME_OF_THE_QUESTION, TYPE_A, CLASS_IN, 30, 4, socket.inet_aton(address))
            record = struct.pack(">HHHIH4s", *fields)
        flags = FOUND if address else NO_SUCH_NAME
        header = query[:2] + struct.pack(">5H", flags, 1, bool(record), 0, 0)
        port.sendto(header + query[HEADER_BYTES : at + 5] + record, self.client_address)
