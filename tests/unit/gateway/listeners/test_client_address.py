"""PROXY headers and HTTP headers that name the client behind a proxy."""

from __future__ import annotations

import socket
import struct

import pytest
from hypothesis import given
from hypothesis import strategies as st

from zmqim.errors import WireError
from zmqim.gateway.listeners.client_address import (
    ProxyHeader,
    TrustedProxies,
    read_proxy_header,
)
from zmqim.limits import PROXY_HEADER_BYTES_MAX

SIGNATURE = b"\r\n\r\n\x00\r\nQUIT\n"


def binary(command: int, form: int, content: bytes) -> bytes:
    return SIGNATURE + struct.pack("!BBH", command, form, len(content)) + content


IPV4 = (
    socket.inet_aton("203.0.113.7") + socket.inet_aton("10.0.0.1") + struct.pack("!HH", 4711, 443)
)
IPV6 = (
    socket.inet_pton(socket.AF_INET6, "2001:db8::7")
    + socket.inet_pton(socket.AF_INET6, "2001:db8::1")
    + struct.pack("!HH", 4711, 443)
)
EXTENSION = b"\x04\x00\x02ab"
HEADERS = [
    (b"PROXY TCP4 203.0.113.7 10.0.0.1 4711 443\r\n", ("203.0.113.7", 4711)),
    (b"PROXY TCP6 2001:db8::7 2001:db8::1 4711 443\r\n", ("2001:db8::7", 4711)),
    (b"PROXY UNKNOWN\r\n", None),
    (b"PROXY UNKNOWN ffff::1 ffff::2 65535 65535\r\n", None),
    (binary(0x21, 0x11, IPV4), ("203.0.113.7", 4711)),
    (binary(0x21, 0x21, IPV6 + EXTENSION), ("2001:db8::7", 4711)),
    (binary(0x20, 0x00, b""), None),
    (binary(0x21, 0x31, b"\x00" * 216), None),
]


@pytest.mark.parametrize(("header", "client"), HEADERS)
@pytest.mark.parametrize("rest", [b"", b"\x10\x00", b"GET / HTTP/1.1\r\n\r\n"])
def test_a_header_of_either_version_names_the_client(
    header: bytes, client: tuple[str, int] | None, rest: bytes
) -> None:
    assert read_proxy_header(header + rest) == ProxyHeader(len(header), client)
    for size in range(len(header)):
        assert read_proxy_header(header[:size]) is None, size


@pytest.mark.parametrize(
    "data", [b"\x10\x26\x00", b"\x16\x03\x01", b"GET /", b"POST /", b"{", b"PUT"]
)
def test_a_client_without_a_header_keeps_its_bytes(data: bytes) -> None:
    assert read_proxy_header(data) == ProxyHeader(0, None)


@pytest.mark.parametrize(
    "data",
    [
        b"PROXY TCP4 203.0.113.7 10.0.0.1 4711\r\n",
        b"PROXY TCP4 client.example 10.0.0.1 4711 443\r\n",
        b"PROXY UDP4 203.0.113.7 10.0.0.1 4711 443\r\n",
        b"PROXY " + b"x" * 107,
        binary(0x31, 0x11, IPV4),
        binary(0x21, 0x11, IPV4[:-1]),
        binary(0x21, 0x11, IPV4 + b"\x00" * PROXY_HEADER_BYTES_MAX)[:200],
    ],
)
def test_a_wrong_header_is_refused(data: bytes) -> None:
    with pytest.raises(WireError):
        read_proxy_header(data)


@given(st.binary(max_size=300), st.sampled_from([b"", b"PROXY ", b"PROXY TCP4 ", SIGNATURE]))
def test_any_bytes_are_a_header_or_none_or_refused(data: bytes, start: bytes) -> None:
    try:
        found = read_proxy_header(start + data)
    except WireError:
        return
    assert found is None or 0 <= found.size <= len(start + data)


TRUSTED = TrustedProxies(["10.0.0.0/8", "2001:db8::1", "127.0.0.1"])


@pytest.mark.parametrize(
    ("peer", "headers", "client"),
    [
        ("203.0.113.9", [("X-Forwarded-For", "198.51.100.1")], ("203.0.113.9", 1)),
        ("10.0.0.1", [], ("10.0.0.1", 1)),
        ("10.0.0.1", [("X-Forwarded-For", "203.0.113.7")], ("203.0.113.7", 0)),
        ("::ffff:10.0.0.1", [("X-Forwarded-For", "203.0.113.7:80")], ("203.0.113.7", 80)),
        # The client wrote the first address itself.
        ("10.0.0.1", [("x-forwarded-for", "1.1.1.1, 203.0.113.7, 10.0.0.2")], ("203.0.113.7", 0)),
        (
            "10.0.0.1",
            [("X-Forwarded-For", "1.1.1.1"), ("X-Forwarded-For", "203.0.113.7")],
            ("203.0.113.7", 0),
        ),
        ("10.0.0.1", [("X-Forwarded-For", "unknown")], ("10.0.0.1", 1)),
        ("10.0.0.1", [("X-Forwarded-For", "10.0.0.3, 10.0.0.2")], ("10.0.0.3", 0)),
        ("10.0.0.1", [("X-Forwarded-For", "2001:db8::7")], ("2001:db8::7", 0)),
        ("10.0.0.1", [("X-Forwarded-For", "fe80::7%\udcd6")], ("fe80::7", 0)),
        ("10.0.0.1", [("X-Forwarded-For", "203.0.113.7:" + "1" * 5_000)], ("203.0.113.7", 0)),
        (
            "2001:db8::1",
            [("Forwarded", 'for=1.1.1.1, proto=https; For="[2001:db8::7]:4711";by=10.0.0.1')],
            ("2001:db8::7", 4711),
        ),
        # A proxy that adds only X-Forwarded-For passes on the other header of the client.
        (
            "10.0.0.1",
            [("Forwarded", "for=1.1.1.1"), ("X-Forwarded-For", "203.0.113.7")],
            ("203.0.113.7", 0),
        ),
    ],
)
def test_the_client_is_the_last_address_that_is_no_trusted_proxy(
    peer: str, headers: list[tuple[str, str]], client: tuple[str, int]
) -> None:
    assert TRUSTED.client_of((peer, 1), headers) == client


def test_nobody_is_trusted_by_default() -> None:
    nobody = TrustedProxies([])
    assert not nobody
    assert nobody.client_of(("127.0.0.1", 1), [("X-Forwarded-For", "1.1.1.1")]) == ("127.0.0.1", 1)
