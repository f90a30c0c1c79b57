"""The fast path of a call gives the same answers as the path through Litestar."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from dataclasses import replace
from typing import Any, cast

import pytest
from helpers.cores.http_rig import KEY, HttpRig
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from litestar.types import HTTPScope, Scope
from structlog.testing import capture_logs

from zmqim.bus.messages import OutcomeCode
from zmqim.http_api.app import make_app, problem_of
from zmqim.http_api.calls.route import BENCH_PATH
from zmqim.http_api.document.examples import EXAMPLES
from zmqim.http_api.fast_path import has_key
from zmqim.limits import HTTP_BODY_BYTES_MAX

BODIES = {
    name.removeprefix("POST "): example.request
    for name, example in EXAMPLES.items()
    if name.startswith("POST ")
}
QUERIES = {
    name.removeprefix("GET "): example.request
    for name, example in EXAMPLES.items()
    if name.startswith("GET ")
}
CHANCE = {"client_msg_no", "last_client_msg_no", "now", "now_ms", "uptime", "cpu", "mem"}
VALUES = st.one_of(
    st.none(),
    st.booleans(),
    st.integers(-2, 3),
    st.integers(min_value=-(1 << 70), max_value=1 << 70),
    st.floats(allow_nan=False),
    st.sampled_from(["", "1", "0", "true", "ada", "a@b", "é", "\x00", "x" * 300]),
    st.lists(st.sampled_from(["ada", "", 1, None]), max_size=3),
    st.dictionaries(st.sampled_from(["uid", "red_dot"]), st.integers(-1, 2), max_size=2),
)


@pytest.fixture(scope="module")
def rigs() -> Iterator[tuple[HttpRig, HttpRig]]:
    """Return two equal gateways. The first uses the fast path, the second uses Litestar for all
    calls."""
    with HttpRig() as short, HttpRig() as framework:
        calls = framework.entrance._calls.items()
        framework.entrance._calls = {place: call._replace(handler=None) for place, call in calls}
        yield short, framework


def answers(rigs: tuple[HttpRig, HttpRig], path: str, body: bytes) -> list[tuple[int, Any, str]]:
    """Return (status, JSON, content type) of each gateway's answer."""
    found = []
    for rig in rigs:
        answer = rig.client.post(path, content=body, headers={"token": KEY})
        kind = answer.headers["content-type"]
        found.append((answer.status_code, without_chance(answer.json()), kind))
    return found


def without_chance(answer: Any) -> Any:
    """Return the answer without the time, measured values, and numbers that the server drew."""
    if isinstance(answer, list):
        return [without_chance(value) for value in answer]
    if isinstance(answer, dict):
        kept = answer.keys() - CHANCE
        return {key: without_chance(answer[key]) for key in kept}
    return answer


def test_only_a_few_calls_need_litestar() -> None:
    rig = HttpRig()
    calls = rig.entrance._calls
    assert {f"{method} {path}" for method, path in calls} == EXAMPLES.keys()
    others = {path for (_, path), call in calls.items() if call.handler is None}
    assert {path for path in others if not path.startswith(BENCH_PATH)} == {"/route/batch"}
    for path in ("/health", "/healthz", "/readyz", "/metrics", "/route?uid=ada", "/varz"):
        assert rig.client.get(path, headers={"token": KEY}).status_code == 200
    assert rig.client.get("/varz").status_code == 401
    assert rig.entrance._app is None
    assert rig.client.get("/docs/openapi.json").status_code == 200
    assert rig.entrance._app is not None


@pytest.mark.parametrize("path", QUERIES)
def test_both_paths_give_the_same_answer_to_each_query(
    rigs: tuple[HttpRig, HttpRig], path: str
) -> None:
    good: Any = QUERIES[path] or {}
    faulty = [{**good, name: value} for name in good for value in ("", "x", "-1", "é" * 600)]
    lacking = [{one: good[one] for one in good if one != name} for name in good]
    for query in (good, {**good, "unknown": 1}, *faulty, *lacking):
        found = []
        for rig in rigs:
            answer = rig.client.get(path, params=query, headers={"token": KEY})
            is_json = answer.headers["content-type"] == "application/json"
            content = without_chance(answer.json()) if is_json else answer.text.count("\n")
            found.append((answer.status_code, answer.headers["content-type"], content))
        assert found[0] == found[1], query


@pytest.mark.parametrize("path", BODIES)
def test_both_paths_give_the_same_answer_to_each_example(
    rigs: tuple[HttpRig, HttpRig], path: str
) -> None:
    short, framework = answers(rigs, path, json.dumps(BODIES[path]).encode())
    assert short == framework


@given(data=st.data())
@settings(
    max_examples=100, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture]
)
def test_both_paths_give_the_same_answer_to_any_values(
    rigs: tuple[HttpRig, HttpRig], data: st.DataObject
) -> None:
    path = data.draw(st.sampled_from(sorted(BODIES)))
    body = BODIES[path]
    if isinstance(body, dict):
        body = dict(body)
        for key in data.draw(st.lists(st.sampled_from(sorted(body)), max_size=2)):
            body[key] = data.draw(VALUES)
        for key in data.draw(st.lists(st.sampled_from(sorted(body)), max_size=1, unique=True)):
            del body[key]
    else:
        body = data.draw(VALUES)
    short, framework = answers(rigs, path, json.dumps(body).encode())
    assert short == framework


@pytest.mark.parametrize(
    "body",
    [b"{", b"null", b"[]", b"\xff", b'{"uid": "\xff"}', b"[" * 100_000, b'"' + b"x" * 70_000],
    ids=["cut", "null", "list", "bytes", "no-utf8", "deep", "open-string"],
)
def test_both_paths_refuse_invalid_json_in_the_same_way(
    rigs: tuple[HttpRig, HttpRig], body: bytes
) -> None:
    short, framework = answers(rigs, "/user/token", body)
    assert short[0] == 400
    assert short == framework


def test_a_wrong_key_is_refused_before_the_body_is_read(
    rigs: tuple[HttpRig, HttpRig],
) -> None:
    answer = rigs[0].client.post("/message/send", content=b"{", headers={"token": "wrong"})
    assert (answer.status_code, answer.json()["code"]) == (401, "no_key")


def test_a_body_above_the_bound_is_refused(rigs: tuple[HttpRig, HttpRig]) -> None:
    body = b" " * (HTTP_BODY_BYTES_MAX + 1)
    answer = rigs[0].client.post("/message/send", content=body, headers={"token": KEY})
    assert (answer.status_code, answer.json()["code"]) == (413, "too_large")


def test_both_paths_give_the_same_refusal_if_the_partition_does_not_answer(
    rigs: tuple[HttpRig, HttpRig],
) -> None:
    for code in (OutcomeCode.BUSY, OutcomeCode.UNAVAILABLE, OutcomeCode.UNKNOWN):
        for rig in rigs:
            rig.port.code = code
        short, framework = answers(rigs, "/channel", json.dumps(BODIES["/channel"]).encode())
        assert short == framework
    for rig in rigs:
        rig.port.code = OutcomeCode.DONE


def test_a_bug_is_answered_without_details_and_closes_the_connection() -> None:
    rig = HttpRig()
    rig.port.before_send = None  # type: ignore[assignment,method-assign]
    body = json.dumps(BODIES["/message/send"]).encode()
    headers = [(b"token", KEY.encode()), (b"content-length", b"%d" % len(body))]
    scope = {"type": "http", "method": "POST", "path": "/message/send", "headers": headers}
    sent: list[Any] = []

    async def receive() -> Any:
        return {"type": "http.request", "body": body, "more_body": False}

    async def send(message: Any) -> None:
        sent.append(message)

    with pytest.raises(TypeError):  # The server ends a connection whose application raised.
        asyncio.run(make_app(rig.gateway_port)(cast(Scope, scope), receive, send))
    assert sent[0]["status"] == 500
    assert json.loads(sent[1]["body"])["code"] == "internal"


@pytest.mark.parametrize(("trusted", "logged"), [((), "10.0.0.1"), (("10.0.0.1",), "203.0.113.7")])
def test_the_log_names_the_caller_that_met_a_bug(trusted: tuple[str, ...], logged: str) -> None:
    rig = HttpRig()
    context = rig.port.context
    context.topology = replace(context.topology, trusted_proxies=trusted)
    headers = [(b"x-forwarded-for", b"203.0.113.7")]
    scope = {"type": "http", "path": "/message", "headers": headers, "client": ("10.0.0.1", 5)}
    with capture_logs() as records:
        problem_of(rig.gateway_port, cast(HTTPScope, scope), ValueError())
    assert [(one["path"], one["client"]) for one in records] == [("/message", logged)]


@pytest.mark.parametrize(
    ("headers", "shown"),
    [
        ([(b"token", b"key")], True),
        ([(b"authorization", b"Bearer key")], True),
        ([(b"authorization", b"bearer key")], True),
        ([(b"authorization", b"Basic key")], False),
        ([(b"authorization", b"key")], False),
        ([(b"token", b"")], False),
        ([(b"token", b""), (b"authorization", b"Bearer key")], True),
        ([(b"token", b"wrong"), (b"authorization", b"Bearer key")], False),
        ([], False),
    ],
)
def test_either_header_can_have_the_key(headers: list[tuple[bytes, bytes]], shown: bool) -> None:
    assert has_key(headers, b"key") is shown
    assert not has_key(headers, b"")
