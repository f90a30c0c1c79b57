"""HTTP as ordinary clients write it on the wire, byte by byte, against a real gateway."""

from __future__ import annotations

import json
import socket
from collections.abc import Iterator
from contextlib import suppress
from typing import Any
from urllib.parse import urlsplit

import pytest
from helpers.clients.http_calls import Api

DEADLINE_SECONDS = 30
OFFER = b"""Connection: Upgrade, HTTP2-Settings\r
HTTP2-Settings: AAEAAEAAAAIAAAABAAMAAABkAAQBAAAAAAUAAEAA\r
Upgrade: h2c\r
"""
"""What the HttpClient of Java 17 sends with its requests."""
BODY = json.dumps({"uid": "java", "token": "choose-a-long-one", "device_flag": 0}).encode()
LENGTH = b"Content-Length: %d\r\n\r\n%b" % (len(BODY), BODY)
CHUNKS = b"Transfer-Encoding: chunked\r\n\r\n7\r\n%b\r\n%x\r\n%b\r\n0\r\n\r\n" % (
    BODY[:7],
    len(BODY) - 7,
    BODY[7:],
)


@pytest.fixture
def connection(cluster: Any) -> Iterator[socket.socket]:
    parts = urlsplit(cluster.http)
    address = (parts.hostname or "", parts.port or 0)
    with socket.create_connection(address, DEADLINE_SECONDS) as one:
        yield one


def request(cluster: Any, headers: bytes, end: bytes) -> bytes:
    """POST /user/token with these headers, and a body with its length or chunks."""
    start = b"POST /user/token HTTP/1.1\r\nHost: zmqim\r\ntoken: %b\r\n" % cluster.api_key.encode()
    return start + headers + end


def answers(connection: socket.socket, count: int) -> list[tuple[int, bytes]]:
    """(status, body) of the next answers on one connection."""
    found = []
    for _ in range(count):
        head = b""
        while not head.endswith(b"\r\n\r\n"):
            byte = connection.recv(1)
            assert byte, f"the connection ended behind {head!r}"
            head += byte
        length = int(head.lower().partition(b"content-length: ")[2].partition(b"\r\n")[0])
        body = b""
        while len(body) < length:
            body += connection.recv(length - len(body))
        found.append((int(head.split()[1]), body))
    return found


@pytest.mark.parametrize("end", [LENGTH, CHUNKS], ids=["length", "chunks"])
def test_an_offer_of_http_2_is_ignored(cluster: Any, connection: socket.socket, end: bytes) -> None:
    connection.sendall(request(cluster, OFFER, end))
    assert answers(connection, 1) == [(200, b'{"status":200}')]
    connection.sendall(request(cluster, OFFER, end) * 2 + request(cluster, b"", end))
    assert answers(connection, 3) == [(200, b'{"status":200}')] * 3


def test_an_offer_may_come_in_pieces(cluster: Any, connection: socket.socket) -> None:
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    text = request(cluster, OFFER, LENGTH)
    for start in range(0, len(text), 40):
        connection.sendall(text[start : start + 40])
    assert answers(connection, 1) == [(200, b'{"status":200}')]


def test_a_client_that_waits_for_100_gets_it_first(cluster: Any, connection: socket.socket) -> None:
    head, _, body = request(cluster, b"Expect: 100-continue\r\n", LENGTH).partition(b"\r\n\r\n")
    connection.sendall(head + b"\r\n\r\n")
    assert connection.recv(100) == b"HTTP/1.1 100 Continue\r\n\r\n"
    connection.sendall(body)
    assert answers(connection, 1) == [(200, b'{"status":200}')]


def test_a_tunnel_is_refused(connection: socket.socket) -> None:
    connection.sendall(b"CONNECT elsewhere:443 HTTP/1.1\r\nHost: elsewhere:443\r\n\r\n")
    assert answers(connection, 1)[0][0] == 400


def test_head_has_no_body(connection: socket.socket) -> None:
    """What would be left of the body would be in front of the next answer."""
    connection.sendall(b"HEAD /health HTTP/1.1\r\nHost: zmqim\r\n\r\n" * 2)
    connection.sendall(b"HEAD /health HTTP/1.0\r\n\r\n")
    text = b""
    while more := connection.recv(4096):
        text += more
    assert text.count(b"HTTP/1.1 200 OK") == 3
    assert text.count(b"content-length: 15") == 3
    assert b"status" not in text


@pytest.mark.promise("P9")
@pytest.mark.parametrize(
    ("start", "part"),
    [
        (b"GET /", b"x"),
        (b"GET /health HTTP/1.1\r\nCookie: ", b"x"),
        (b"GET /health HTTP/1.1\r\n", b"Via: proxy\r\n"),
        (b"POST /user/token HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\nVia: ", b"x"),
    ],
    ids=["path", "one header", "many headers", "trailer"],
)
def test_a_head_without_an_end_is_refused(
    connection: socket.socket, start: bytes, part: bytes
) -> None:
    with suppress(ConnectionError):
        connection.sendall(start + part * (1_000_000 // len(part)))
    status, text = answers(connection, 1)[0]
    if status == 401:  # The trailer comes after this answer.
        status, text = answers(connection, 1)[0]
    assert status == 400
    assert json.loads(text)["msg"] == "the head of the request is longer than 131072 bytes"


def test_the_bound_of_a_head_counts_no_body_and_no_earlier_head(
    cluster: Any, connection: socket.socket
) -> None:
    cookie = b"Cookie: %b\r\n" % (b"x" * 100_000)
    body = BODY + b" " * 1_000_000
    connection.sendall(b"GET /health HTTP/1.1\r\n%b\r\n" % cookie * 10)
    connection.sendall(request(cluster, cookie, b"Content-Length: %d\r\n\r\n" % len(body) + body))
    assert [status for status, _ in answers(connection, 11)] == [200] * 11


@pytest.mark.parametrize(
    "start",
    [b"HTTP/1.0\r\nConnection: upgrade", b"HTTP/1.1\r\nConnection: close, upgrade"],
    ids=["HTTP 1.0", "close"],
)
def test_an_offer_in_the_last_request_of_a_connection_is_ignored(
    connection: socket.socket, start: bytes
) -> None:
    connection.sendall(b"GET /health %b\r\nUpgrade: h2c\r\n\r\n" % start)
    assert answers(connection, 1)[0][0] == 200


def test_a_length_may_begin_with_many_zeros(cluster: Any, connection: socket.socket) -> None:
    connection.sendall(request(cluster, b"", LENGTH.replace(b" ", b" " + b"0" * 5_000, 1)))
    assert answers(connection, 1) == [(200, b'{"status":200}')]


def errors_after_leaving(cluster: Any, connection: socket.socket, text: bytes) -> list[Any]:
    """Send `text` and close the connection. Return the new errors in the gateway's log."""
    known = len(cluster.log("gateway-1"))
    connection.sendall(text)
    connection.close()
    api = Api(cluster.http, cluster.api_key)
    for _ in range(2):  # These writes end after the writes in `text`.
        api.done("/user/token", **json.loads(BODY))
    return [one for one in cluster.log("gateway-1")[known:] if one["level"] == "error"]


def test_a_caller_who_leaves_within_a_body_is_no_error(
    cluster: Any, connection: socket.socket
) -> None:
    text = request(cluster, b"", LENGTH[:-5]).replace(b"/user/token", b"/route/batch")
    assert errors_after_leaving(cluster, connection, text) == []


def test_a_caller_who_leaves_with_several_open_requests_is_no_error(
    cluster: Any, connection: socket.socket
) -> None:
    text = request(cluster, b"", LENGTH) * 3
    assert errors_after_leaving(cluster, connection, text) == []


def test_a_caller_who_leaves_after_the_first_of_several_answers_is_no_error(
    cluster: Any, connection: socket.socket
) -> None:
    connection.sendall(b"GET /health HTTP/1.1\r\n\r\n" + request(cluster, b"", LENGTH) * 20)
    assert answers(connection, 1)[0][0] == 200
    assert errors_after_leaving(cluster, connection, b"") == []
