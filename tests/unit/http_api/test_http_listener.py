"""How long the HTTP listener waits for clients, with real connections."""

from __future__ import annotations

import asyncio
import json
import socket
import struct
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from typing import Any

import httpx
import pytest
from helpers.cores.http_rig import KEY, HttpRig
from helpers.machine.certificates import Authority

from zmqim.gateway.listeners import entrance
from zmqim.gateway.plugin import Answer
from zmqim.gateway.plugin_calls import CLOSE_SECONDS_MAX
from zmqim.http_api import http_server
from zmqim.http_api.listener import HttpListener, _family_of

DEADLINE_SECONDS = 30
BODY = json.dumps({"uid": "ada", "token": "choose-a-long-one", "device_flag": 0}).encode()
HEAD = b"POST /user/token HTTP/1.1\r\ntoken: %b\r\ncontent-length: %d\r\n\r\n" % (
    KEY.encode(),
    len(BODY),
)
REQUEST = HEAD + BODY
ANSWER = b'{"status":200}'


@asynccontextmanager
async def connection(
    rig: HttpRig, port: int = 0
) -> AsyncIterator[tuple[asyncio.StreamReader, asyncio.StreamWriter]]:
    """Open a connection to a new listener."""
    listener = HttpListener(f"http://127.0.0.1:{port}", rig.gateway_port, {})
    await listener.start()
    host, number = listener.bound.split(":")
    reader, writer = await asyncio.open_connection(host, int(number))
    try:
        async with asyncio.timeout(DEADLINE_SECONDS):
            yield reader, writer
    finally:
        writer.close()
        await listener.close()


async def read_until_closed(reader: asyncio.StreamReader) -> bytes:
    """Return all bytes until the connection ends. The end is a reset if the listener closes the
    connection before it has read the client's last bytes."""
    found = b""
    with suppress(ConnectionError):
        while more := await reader.read(4_096):
            found += more
    return found


@pytest.mark.parametrize(
    ("parts", "answers"),
    [
        ([], 0),
        ([REQUEST], 1),
        ([b"POST /us", b"er"], 0),
        ([REQUEST, b"POST"], 1),
        ([REQUEST, b"\r\n"], 1),
        ([HEAD, BODY[:9]], 0),
        ([REQUEST + HEAD], 1),
        ([HEAD.replace(KEY.encode(), b"wrong"), BODY[:9]], 1),
    ],
    ids=[
        "nothing",
        "no second request",
        "half a head",
        "half a second head",
        "an empty line",
        "half a body",
        "no second body",
        "half a body without a key",
    ],
)
def test_a_client_that_stops_sending_is_disconnected(
    parts: list[bytes], answers: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("zmqim.http_api.http_server.HTTP_IDLE_MS_MAX", 1_000)
    monkeypatch.setattr("zmqim.http_api.http_server.HTTP_PAUSE_MS_MAX", 100)

    async def received() -> bytes:
        async with connection(HttpRig()) as (reader, writer):
            reading = asyncio.create_task(read_until_closed(reader))
            for part in parts:
                writer.write(part)
                await asyncio.sleep(0.01)
            return await reading

    assert asyncio.run(received()).count(b"HTTP/1.1 ") == answers


def test_a_call_may_take_longer_than_a_client_may_wait(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("zmqim.http_api.http_server.HTTP_IDLE_MS_MAX", 1_000)
    monkeypatch.setattr("zmqim.http_api.http_server.HTTP_PAUSE_MS_MAX", 1_000)
    rig = HttpRig()
    ask = rig.port.ask

    async def ask_slowly(kind: int, key: bytes, body: bytes, deadline_ms: int) -> Answer:
        await asyncio.sleep(1.2)
        return await ask(kind, key, body, deadline_ms)

    async def received() -> bytes:
        async with connection(rig) as (reader, writer):
            writer.write(REQUEST)
            first = await reader.readuntil(ANSWER)
            rig.port.ask = ask_slowly  # type: ignore[method-assign]
            writer.write(HEAD)
            await asyncio.sleep(0.01)
            writer.write(BODY)
            return first + await reader.readuntil(ANSWER)

    assert asyncio.run(received()).count(b"HTTP/1.1 200 OK") == 2


@pytest.mark.promise("P9")
@pytest.mark.parametrize("limit", ["DRAIN_SECONDS", "LAST_SECONDS"])
def test_calls_that_a_stop_ends_say_how_to_repeat_them(
    limit: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(http_server, limit, 0.01)
    rig = HttpRig()
    waiting = asyncio.Semaphore(0)
    message = {"from_uid": "ada", "client_msg_no": "n1", "payload": "aGk="}
    group = {"channel_id": "g", "channel_type": 2}
    bodies = {
        "/message/sendbatch": {**message, "subscribers": ["bob"]},
        "/message/send": {**message, **group},
        "/channel/subscriber_add": {**group, "subscribers": ["bob"]},
        "/channel/messagesync": {**group, "login_uid": "bob"},
    }

    async def ask_for_ever(kind: int, key: bytes, body: bytes, deadline_ms: int) -> Answer:
        waiting.release()
        return await asyncio.Future[Answer]()

    async def answers() -> list[httpx.Response]:
        rig.port.ask = ask_for_ever  # type: ignore[method-assign]
        listener = HttpListener("http://127.0.0.1:0", rig.gateway_port, {})
        await listener.start()
        client = httpx.AsyncClient(
            base_url=f"http://{listener.bound}", headers={"token": KEY}, timeout=None
        )
        async with asyncio.timeout(DEADLINE_SECONDS), client:
            calls = asyncio.gather(*(client.post(path, json=one) for path, one in bodies.items()))
            for _ in bodies:
                await waiting.acquire()
            await asyncio.wait_for(listener.close(), CLOSE_SECONDS_MAX)
            return await calls

    found = asyncio.run(answers())
    assert [answer.status_code for answer in found] == [503] * 4
    assert [(answer.json()["code"], answer.json()["hint"]) for answer in found] == [
        ("unknown_outcome", "send again with the same client_msg_no, n1"),
        ("unknown_outcome", "send again with the same client_msg_no, n1"),
        ("unknown_outcome", "send the same call again"),
        ("unavailable", "try again"),
    ]
    assert found[-1].json()["msg"] == "the gateway stopped during the call"


def test_no_waiting_request_begins_behind_a_call_that_a_stop_ends(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(http_server, "LAST_SECONDS", 0.01)
    rig = HttpRig()
    ask, is_asked = rig.port.ask, asyncio.Event()

    async def ask_for_ever(kind: int, key: bytes, body: bytes, deadline_ms: int) -> Answer:
        rig.port.ask = ask  # type: ignore[method-assign]
        is_asked.set()
        return await asyncio.Future[Answer]()

    async def received() -> bytes:
        rig.port.ask = ask_for_ever  # type: ignore[method-assign]
        listener = HttpListener("http://127.0.0.1:0", rig.gateway_port, {})
        await listener.start()
        host, number = listener.bound.split(":")
        reader, writer = await asyncio.open_connection(host, int(number))
        writer.write(REQUEST * 2)
        async with asyncio.timeout(DEADLINE_SECONDS):
            await is_asked.wait()
            await listener.close()
            found = await reader.read()
        writer.close()
        return found

    assert [one[:3] for one in asyncio.run(received()).split(b"HTTP/1.1 ")[1:]] == [b"503"]


def test_a_port_that_another_program_has_bound_is_served() -> None:
    """Two programs can bind a port, but only one can listen."""
    with socket.socket() as other:
        other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        other.bind(("127.0.0.1", 0))

        def listen() -> None:
            with suppress(OSError):
                other.listen()

        async def received() -> bytes:
            # The other program listens as soon as the listener waits for the first time.
            asyncio.get_running_loop().call_soon(listen)
            async with connection(HttpRig(), other.getsockname()[1]) as (reader, writer):
                writer.write(REQUEST)
                return await reader.readuntil(ANSWER)

        assert asyncio.run(received()).startswith(b"HTTP/1.1 200 OK")


LARGE = 30_000_000
"""Size of an answer that does not fit into the buffers of the kernel."""


async def answer_at_length(
    scope: object, receive: object, send: Callable[[dict[str, Any]], Awaitable[None]]
) -> None:
    """Give a large answer to any request."""
    length = (b"content-length", str(LARGE).encode())
    await send({"type": "http.response.start", "status": 200, "headers": [length]})
    await send({"type": "http.response.body", "body": bytes(LARGE)})


def test_a_client_with_tls_has_time_to_read_a_large_answer(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(entrance, "CLOSE_GRACE_SECONDS", 0.1)
    monkeypatch.setattr(http_server, "make_app", lambda *_, **__: answer_at_length)
    authority = Authority(tmp_path)
    cert, key = authority.issue("server")

    async def received() -> bytes:
        files = {"tls_cert": str(cert), "tls_key": str(key)}
        listener = HttpListener("https://127.0.0.1:0", HttpRig().gateway_port, files)
        await listener.start()
        host, number = listener.bound.split(":")
        reader, writer = await asyncio.open_connection(
            host, int(number), ssl=authority.client_context()
        )
        writer.write(b"GET /large HTTP/1.1\r\nconnection: close\r\n\r\n")
        await asyncio.sleep(0.5)
        async with asyncio.timeout(DEADLINE_SECONDS):
            found = await reader.read()
        writer.close()
        await listener.close()
        return found

    assert len(asyncio.run(received()).partition(b"\r\n\r\n")[2]) == LARGE


async def connections_of(listener: HttpListener) -> set[Any]:
    """Return the open connections of a listener that a client has connected to."""
    while listener._server is None:
        await asyncio.sleep(0.01)
    return listener._server._server.server_state.connections


def test_a_client_that_reads_nothing_is_disconnected(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("zmqim.http_api.http_server.HTTP_PAUSE_MS_MAX", 200)
    monkeypatch.setattr(http_server, "make_app", lambda *_, **__: answer_at_length)

    async def received() -> bytes:
        listener = HttpListener("http://127.0.0.1:0", HttpRig().gateway_port, {})
        await listener.start()
        host, number = listener.bound.split(":")
        reader, writer = await asyncio.open_connection(host, int(number))
        writer.write(b"GET /large HTTP/1.1\r\nconnection: close\r\n\r\n")
        found = b""
        async with asyncio.timeout(DEADLINE_SECONDS):
            connections = await connections_of(listener)
            while not connections:
                await asyncio.sleep(0.01)
            while connections:
                await asyncio.sleep(0.01)
            with suppress(ConnectionResetError):
                found = await reader.read()
        writer.close()
        await listener.close()
        return found

    assert len(asyncio.run(received())) < LARGE


@pytest.mark.parametrize("requests", [1, 2])
def test_a_client_that_reads_nothing_does_not_delay_a_stop(
    requests: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(http_server, "LAST_SECONDS", 0.01)
    monkeypatch.setattr(http_server, "DRAIN_SECONDS", 2 * DEADLINE_SECONDS)
    monkeypatch.setattr(http_server, "make_app", lambda *_, **__: answer_at_length)

    async def left_open() -> set[Any]:
        listener = HttpListener("http://127.0.0.1:0", HttpRig().gateway_port, {})
        await listener.start()
        host, number = listener.bound.split(":")
        with socket.create_connection((host, int(number))) as client:
            client.sendall(b"GET /large HTTP/1.1\r\n\r\n" * requests)
            async with asyncio.timeout(DEADLINE_SECONDS):
                connections = await connections_of(listener)
                while not any(one.transport.get_write_buffer_size() for one in connections):
                    await asyncio.sleep(0.01)
                await listener.close()
            return set(connections)

    assert asyncio.run(left_open()) == set()


def test_nothing_is_left_of_a_connection_that_was_reset() -> None:
    async def timer() -> object:
        listener = HttpListener("http://127.0.0.1:0", HttpRig().gateway_port, {})
        await listener.start()
        host, number = listener.bound.split(":")
        with socket.create_connection((host, int(number))) as client:
            async with asyncio.timeout(DEADLINE_SECONDS):
                connections = await connections_of(listener)
                while not connections:
                    await asyncio.sleep(0.01)
                [served] = connections
                client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                client.close()
                while connections:
                    await asyncio.sleep(0.01)
        await listener.close()
        return served.timeout_keep_alive_task  # type: ignore[union-attr]

    assert asyncio.run(timer()) is None


@pytest.mark.parametrize(
    ("addresses", "family"),
    [(["::1"], socket.AF_INET6), (["::1", "127.0.0.1"], socket.AF_INET), ([], socket.AF_INET)],
)
def test_a_host_name_with_only_ipv6_addresses_is_bound_with_ipv6(
    monkeypatch: pytest.MonkeyPatch, addresses: list[str], family: socket.AddressFamily
) -> None:
    found = [socket.getaddrinfo(one, 0, type=socket.SOCK_STREAM)[0] for one in addresses]
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_, **__: found)
    assert _family_of("localhost") == family
