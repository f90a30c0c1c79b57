"""How long the HTTP listener waits for clients, with real connections."""

from __future__ import annotations

import asyncio
import json
import socket
import ssl
import struct
from collections.abc import AsyncIterator
from contextlib import ExitStack, asynccontextmanager, closing, suppress
from http.client import HTTPConnection, IncompleteRead
from pathlib import Path
from typing import Any

import httpx
import pytest
from helpers.cores.http_rig import KEY, HttpRig
from helpers.machine.certificates import Authority

from zmqim.base.system.process_limits import FileShares
from zmqim.gateway.listeners import bounded_socket, entrance
from zmqim.gateway.plugin import Answer
from zmqim.gateway.plugin_calls import CLOSE_SECONDS_MAX
from zmqim.http_api import listener as http_listener
from zmqim.http_api.admission import memory
from zmqim.http_api.listener import HttpListener
from zmqim.http_api.wire import connection as wire
from zmqim.http_api.wire.exchange import (
    HttpRequest,
    RequestOrigin,
    Response,
    StreamedBody,
)
from zmqim.http_api.wire.request_reader import RequestReader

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
    rig: HttpRig, **settings: str
) -> AsyncIterator[tuple[asyncio.StreamReader, asyncio.StreamWriter]]:
    """Open a connection to a new listener."""
    listener = HttpListener("http://127.0.0.1:0", rig.gateway_port, settings)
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
    monkeypatch.setattr(wire, "HTTP_PAUSE_MS_MAX", 100)

    async def received() -> bytes:
        async with connection(HttpRig(), idle_seconds="1") as (reader, writer):
            reading = asyncio.create_task(read_until_closed(reader))
            for part in parts:
                writer.write(part)
                await asyncio.sleep(0.01)
            return await reading

    assert asyncio.run(received()).count(b"HTTP/1.1 ") == answers


def test_a_call_may_take_longer_than_a_client_may_wait(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(wire, "HTTP_PAUSE_MS_MAX", 1_000)
    rig = HttpRig()
    ask = rig.port.ask

    async def ask_slowly(kind: int, key: bytes, body: bytes, deadline_ms: int) -> Answer:
        await asyncio.sleep(1.2)
        return await ask(kind, key, body, deadline_ms)

    async def received() -> bytes:
        async with connection(rig, idle_seconds="1") as (reader, writer):
            writer.write(REQUEST)
            first = await reader.readuntil(ANSWER)
            rig.port.ask = ask_slowly  # type: ignore[method-assign]
            writer.write(HEAD)
            await asyncio.sleep(0.01)
            writer.write(BODY)
            return first + await reader.readuntil(ANSWER)

    assert asyncio.run(received()).count(b"HTTP/1.1 200 OK") == 2


def test_a_change_goes_on_when_its_client_has_left(monkeypatch) -> None:
    rig = HttpRig()
    asked: asyncio.Queue[asyncio.Future[Answer]] = asyncio.Queue()

    def ask(kind: int, key: bytes, body: bytes, deadline_ms: int) -> asyncio.Future[Answer]:
        asked.put_nowait(future := asyncio.get_running_loop().create_future())
        return future

    async def is_still_waiting() -> bool:
        async with connection(rig) as (_, writer):
            monkeypatch.setattr(rig.port, "ask", ask)
            writer.write(REQUEST)
            change = await asked.get()
            writer.close()
            await asyncio.wait([change], timeout=0.1)
            return change.cancel()

    assert asyncio.run(is_still_waiting())


@pytest.mark.promise("P9")
@pytest.mark.parametrize("limit", ["DRAIN_SECONDS", "LAST_SECONDS"])
def test_calls_that_a_stop_ends_say_how_to_repeat_them(
    limit: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(http_listener, limit, 0.01)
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
    monkeypatch.setattr(http_listener, "LAST_SECONDS", 0.01)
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


LARGE = 30_000_000
"""Size of an answer that does not fit into the buffers of the kernel."""


async def answer_at_length(request: HttpRequest) -> Response:
    """Give a large answer to any request."""
    return Response(200, (), bytes(LARGE))


def test_a_client_with_tls_has_time_to_read_a_large_answer(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(entrance, "CLOSE_GRACE_SECONDS", 0.1)
    monkeypatch.setattr(http_listener, "make_app", lambda *_, **__: answer_at_length)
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


def test_a_client_that_reads_nothing_is_disconnected(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(wire, "HTTP_PAUSE_MS_MAX", 200)
    monkeypatch.setattr(http_listener, "make_app", lambda *_, **__: answer_at_length)

    async def received() -> bytes:
        listener = HttpListener("http://127.0.0.1:0", HttpRig().gateway_port, {})
        await listener.start()
        host, number = listener.bound.split(":")
        reader, writer = await asyncio.open_connection(host, int(number))
        writer.write(b"GET /large HTTP/1.1\r\nconnection: close\r\n\r\n")
        found = b""
        async with asyncio.timeout(DEADLINE_SECONDS):
            connections = listener._connections.open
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
    monkeypatch.setattr(http_listener, "LAST_SECONDS", 0.01)
    monkeypatch.setattr(http_listener, "DRAIN_SECONDS", 2 * DEADLINE_SECONDS)
    monkeypatch.setattr(http_listener, "make_app", lambda *_, **__: answer_at_length)

    async def left_open() -> set[Any]:
        listener = HttpListener("http://127.0.0.1:0", HttpRig().gateway_port, {})
        await listener.start()
        host, number = listener.bound.split(":")
        with socket.create_connection((host, int(number))) as client:
            client.sendall(b"GET /large HTTP/1.1\r\n\r\n" * requests)
            async with asyncio.timeout(DEADLINE_SECONDS):
                connections = listener._connections.open
                while not any(one._transport.get_write_buffer_size() for one in connections):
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
                connections = listener._connections.open
                while not connections:
                    await asyncio.sleep(0.01)
                [served] = connections
                client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                client.close()
                while connections:
                    await asyncio.sleep(0.01)
        await listener.close()
        return served._timer

    assert asyncio.run(timer()) is None


@pytest.mark.parametrize("sent", [b"", b"POST /us", b"GET /healthz HTTP/1.1\r\n\r\n"])
def test_the_oldest_idle_connection_is_evicted(sent, monkeypatch):
    monkeypatch.setattr(http_listener, "file_shares", lambda _: FileShares(1, 8, 1))
    rig = HttpRig()

    async def run():
        async with connection(rig) as (reader, writer):
            idle = []
            for _ in range(30):
                idle.append(await asyncio.open_connection(*writer.get_extra_info("peername")))
                idle[-1][1].write(sent)
                writer.write(REQUEST)  # A connection in use keeps its place.
                await reader.readuntil(ANSWER)
            await read_until_closed(idle[0][0])
            assert not idle[-1][0].at_eof()
            for _, one in idle:
                one.close()

    asyncio.run(run())
    assert rig.port.counters()["http_turned_away"] == 0


def test_a_call_above_the_bound_of_open_calls_is_refused_with_a_code(monkeypatch):
    monkeypatch.setattr(http_listener, "file_shares", lambda _: FileShares(1, 8, 1))
    rig = HttpRig()

    async def received():
        async with connection(rig) as (reader, writer):
            address = writer.get_extra_info("peername")
            busy = [await asyncio.open_connection(*address) for _ in range(7)]
            for answers, requests in busy:
                requests.write(HEAD[:-2] + b"expect: 100-continue\r\n\r\n")
                await answers.readuntil(b"100 Continue")
            writer.write(REQUEST)
            found = await reader.read()
            for answers, requests in busy:
                requests.write(BODY)
                await answers.readuntil(ANSWER)
                requests.close()
            return json.loads(found.partition(b"\r\n\r\n")[2])

    answer = asyncio.run(received())
    assert (answer["status"], answer["code"]) == (503, "unavailable")
    assert rig.port.counters()["http_turned_away"] == 1


@pytest.mark.parametrize("ending", ["close", "keep-alive"])
@pytest.mark.parametrize(("key", "code"), [(KEY, "too_large"), ("wrong", "no_key")])
def test_a_refusal_reaches_a_client_that_sends_its_whole_body_first(ending, key, code):
    def post(address):
        with closing(HTTPConnection(*address)) as client:
            client.request("POST", "/channel", bytes(LARGE), {"token": key, "connection": ending})
            return json.load(client.getresponse())

    async def received():
        async with connection(HttpRig()) as (_, writer):
            return await asyncio.to_thread(post, writer.get_extra_info("peername"))

    assert asyncio.run(received())["code"] == code


@pytest.mark.slow
@pytest.mark.compiled
@pytest.mark.parametrize("has_tls", [False, True])
def test_a_connection_goes_on_after_a_large_answer(has_tls, tmp_path, monkeypatch):
    monkeypatch.setattr(http_listener, "make_app", lambda *_, **__: answer_at_length)
    authority = Authority(tmp_path)
    cert, key = authority.issue("server")
    files = {"tls_cert": str(cert), "tls_key": str(key)} if has_tls else {}
    tls = authority.client_context() if has_tls else None

    async def received():
        listener = HttpListener("http://127.0.0.1:0", HttpRig().gateway_port, files)
        await listener.start()
        reader, writer = await asyncio.open_connection(*listener.bound.split(":"), ssl=tls)
        writer.write(b"GET /large HTTP/1.1\r\n\r\nHEAD /large HTTP/1.0\r\n\r\n")
        found = await asyncio.wait_for(reader.read(), DEADLINE_SECONDS)
        writer.close()
        await listener.close()
        return found

    assert asyncio.run(received()).count(b"200 OK") == 2


def test_connections_that_begin_no_tls_handshake_are_evicted(tmp_path, monkeypatch):
    monkeypatch.setattr(http_listener, "file_shares", lambda _: FileShares(1, 8, 1))
    monkeypatch.setattr(bounded_socket, "STALLED_SECONDS", 0)
    authority = Authority(tmp_path)
    cert, key = authority.issue("server")

    async def received():
        files = {"tls_cert": str(cert), "tls_key": str(key)}
        listener = HttpListener("https://127.0.0.1:0", HttpRig().gateway_port, files)
        await listener.start()
        address, tls = listener.bound.split(":"), authority.client_context()
        opened, found = [], []
        for _ in range(2):
            opened += [await asyncio.open_connection(*address) for _ in range(10)]
            opened.append(await asyncio.open_connection(*address, ssl=tls))
            for reader, writer in opened[10::11]:
                writer.write(REQUEST)
                found.append(await reader.readuntil(ANSWER))
        for _, writer in opened:
            writer.close()
        await listener.close()
        return found

    assert [one[9:12] for one in asyncio.run(received())] == [b"200"] * 3


@pytest.mark.parametrize(
    ("sent", "expected", "times"),
    [
        (REQUEST, ANSWER, 1),
        (REQUEST * 3, ANSWER, 3),
        (REQUEST[:-1], ANSWER, 0),
        (b"OPTIONS / HTTP/1.0\r\n\r\n", b" 204 ", 1),
        (b"OPTIONS * HTTP/1.1\r\n\r\n", b" 204 ", 1),
        (b"OPTIONS /route HTTP/1.1\r\n\r\n", b" 204 ", 1),
        (b"GET /cluster/status HTTP/1.1\r\n\r\n", b"\nwww-authenticate: Bearer", 1),
        (b"GET /message/send HTTP/1.1\r\n\r\n", b"\nallow: OPTIONS, POST\r", 1),
    ],
)
def test_a_client_that_closes_its_sending_side_gets_its_answers(sent, expected, times) -> None:
    rig = HttpRig()
    ask = rig.port.ask

    async def ask_slowly(*arguments, **options):
        await asyncio.sleep(0.02)
        return await ask(*arguments, **options)

    async def received() -> bytes:
        rig.port.ask = ask_slowly
        async with connection(rig) as (reader, writer):
            writer.write(sent)
            writer.write_eof()
            return await read_until_closed(reader)

    assert asyncio.run(received()).count(expected) == times


@pytest.mark.parametrize("padding", [0, 8_000_000], ids=["small", "large"])
@pytest.mark.parametrize("notifies", [True, False], ids=["with close_notify", "without"])
@pytest.mark.parametrize(
    ("sent", "answers"),
    [(REQUEST, 1), (REQUEST * 2, 2), (REQUEST.replace(b"HTTP/1.1", b"HTTP/1.0"), 1)],
    ids=["one request", "two requests", "the last request"],
)
def test_a_client_with_tls_may_close_its_sending_side(
    sent, answers, notifies, padding, tmp_path, monkeypatch
):
    async def answer_slowly(_):
        await asyncio.sleep(0.02)
        return Response(200, (), bytes(padding) + ANSWER)

    monkeypatch.setattr(http_listener, "make_app", lambda *_, **__: answer_slowly)
    authority = Authority(tmp_path)
    cert, key = authority.issue("server")

    def call(host, number):
        incoming, outgoing, found = ssl.MemoryBIO(), ssl.MemoryBIO(), bytearray()
        tls = authority.client_context().wrap_bio(incoming, outgoing, server_hostname=host)
        with socket.create_connection((host, int(number)), DEADLINE_SECONDS) as client:
            while tls.version() is None:
                try:
                    tls.do_handshake()
                except ssl.SSLWantReadError:
                    client.sendall(outgoing.read())
                    incoming.write(client.recv(65_536))
            tls.write(sent)
            if notifies:
                with suppress(ssl.SSLWantReadError):
                    tls.unwrap()
            client.sendall(outgoing.read())
            client.shutdown(socket.SHUT_WR)
            while more := client.recv(65_536):
                incoming.write(more)
        with suppress(ssl.SSLWantReadError, ssl.SSLZeroReturnError):
            while more := tls.read(65_536):
                found += more
        return found

    async def received():
        files = {"tls_cert": str(cert), "tls_key": str(key)}
        listener = HttpListener("http://127.0.0.1:0", HttpRig().gateway_port, files)
        await listener.start()
        try:
            return await asyncio.to_thread(call, *listener.bound.split(":"))
        finally:
            await listener.close()

    assert asyncio.run(received()).count(ANSWER) == answers


@pytest.mark.parametrize("read_size", [1, 2, 3, 7, 1_000])
def test_a_query_may_have_unescaped_letters(read_size) -> None:
    body = "GET /?群".encode()
    head = f"POST /群?uid=群%20a HTTP/1.1\r\nnote: /群\r\ncontent-length: {len(body)}\r\n\r\n"
    sent = (head.encode() + body) * 2
    reader = RequestReader(RequestOrigin(("", 0), "http", ""), lambda: None)
    for start in range(0, len(sent), read_size):
        reader.feed(sent[start : start + read_size])
    found = [
        (one.path, one.query, one.headers[0][1].decode(), asyncio.run(one.body.take()))
        for one in reader.requests
    ]
    assert found == [("/群", b"uid=%E7%BE%A4%20a", "/群", body)] * 2


def test_backends_that_take_no_answers_lose_the_oldest(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(memory, "BACKLOG_BYTES_MAX", 300_000)
    rig = HttpRig()
    for _ in range(4):
        rig.done("/message/sendbatch", from_uid="ada", subscribers=["bob"], payload="A" * 60_000)
    asked = json.dumps({"login_uid": "ada", "channel_id": "bob", "channel_type": 1, "limit": 9})

    def whole_answers(address: tuple[str, int]) -> list[int]:
        answers, whole = [], []
        with ExitStack() as stack:
            for _ in range(5):
                client = stack.enter_context(closing(HTTPConnection(*address)))
                client.sock = socket.socket()
                client.sock.settimeout(DEADLINE_SECONDS)
                client.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16_384)
                client.sock.connect(address)
                client.request("POST", "/channel/messagesync", asked, {"token": KEY})
                answers.append(client.getresponse())
            for number, answer in reversed(list(enumerate(answers))):
                with suppress(IncompleteRead, ConnectionError):
                    assert len(json.loads(answer.read())["messages"]) == 4
                    whole.append(number)
        return whole

    async def serve() -> list[int]:
        listener = HttpListener("http://127.0.0.1:0", rig.gateway_port, {})
        await listener.start()
        (listening,) = listener._entrance.sockets
        listening.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 16_384)
        try:
            return await asyncio.to_thread(whole_answers, listening.getsockname())
        finally:
            await listener.close()

    with rig:
        assert asyncio.run(serve()) == [4, 3]


@pytest.mark.parametrize("is_streamed", [False, True])
def test_a_bug_outside_a_handler_is_logged_and_ends_only_its_request(monkeypatch, is_streamed):
    async def parts():
        yield b"half"
        raise KeyError("bug")

    async def app(_):
        if is_streamed:
            return Response(200, (), stream=StreamedBody(8, parts()))
        raise KeyError("bug")

    monkeypatch.setattr(http_listener, "make_app", lambda *_, **__: app)
    port, logged = HttpRig().gateway_port, []
    monkeypatch.setattr(port.context.logger, "error", lambda event, **_: logged.append(event))

    async def received():
        listener = HttpListener("http://127.0.0.1:0", port, {})
        await listener.start()
        reader, writer = await asyncio.open_connection(*listener.bound.split(":"))
        writer.write(b"GET /chat/ HTTP/1.1\r\nconnection: close\r\n\r\n")
        async with asyncio.timeout(DEADLINE_SECONDS):
            found = await reader.read()
        writer.close()
        await listener.close()
        return found

    status = asyncio.run(received()).split()[1]
    assert (status, logged) == (b"200" if is_streamed else b"500", ["http_bug"])
