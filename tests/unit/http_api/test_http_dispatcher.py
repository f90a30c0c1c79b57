"""The dispatcher answers any request, and refuses faulty ones with a code."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import pytest
from helpers.clients.http_examples import EXAMPLES
from helpers.cores.http_rig import KEY, HttpRig
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from structlog.testing import capture_logs

from zmqim.http_api.dispatcher import has_key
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
VALUES = st.one_of(
    st.none(),
    st.booleans(),
    st.integers(-2, 3),
    st.integers(min_value=-(1 << 70), max_value=1 << 70),
    st.floats(allow_nan=False, allow_infinity=False),
    st.sampled_from(["", "1", "0", "true", "ada", "a@b", "é", "\x00", "x" * 300]),
    st.lists(st.sampled_from(["ada", "", 1, None]), max_size=3),
    st.dictionaries(st.sampled_from(["uid", "red_dot"]), st.integers(-1, 2), max_size=2),
)


@pytest.fixture(scope="module")
def rig() -> Iterator[HttpRig]:
    with HttpRig() as rig:
        yield rig


@pytest.mark.parametrize("path", QUERIES)
def test_the_refusal_of_a_query_names_the_parameter(rig: HttpRig, path: str) -> None:
    good: Any = QUERIES[path] or {}
    assert rig.status_of(path, **good, unknown=1) == rig.status_of(path, **good)
    for name in good:
        for value in ("", "x", "-1", "é" * 600):
            status, answer = rig.get(path, **{**good, name: value})
            assert status in (200, 404) or (status == 400 and name in answer["msg"]), answer


def test_options_names_the_methods_of_a_path(rig: HttpRig) -> None:
    answer = rig.client.options("/user/erase", headers={"token": KEY})
    assert (answer.status_code, answer.headers["allow"]) == (204, "GET, OPTIONS, POST")
    assert rig.client.options("/user/erase").status_code == 204


@given(data=st.data())
@settings(
    max_examples=100, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture]
)
def test_no_value_is_a_fault_of_the_server(rig: HttpRig, data: st.DataObject) -> None:
    path = data.draw(st.sampled_from(sorted(BODIES)))
    body = BODIES[path]
    if isinstance(body, dict) and body:
        body = dict(body)
        for key in data.draw(st.lists(st.sampled_from(sorted(body)), max_size=2)):
            body[key] = data.draw(VALUES)
        for key in data.draw(st.lists(st.sampled_from(sorted(body)), max_size=1, unique=True)):
            del body[key]
    else:
        body = data.draw(VALUES)
    content = {} if body is None else body
    assert rig.client.post(path, json=content, headers={"token": KEY}).status_code != 500


@pytest.mark.parametrize(
    "body",
    [b"{", b"null", b"[]", b"\xff", b'{"uid": "\xff"}', b"[" * 100_000, b'"' + b"x" * 70_000],
    ids=["cut", "null", "list", "bytes", "no-utf8", "deep", "open-string"],
)
def test_invalid_json_is_refused(rig: HttpRig, body: bytes) -> None:
    answer = rig.client.post("/user/token", content=body, headers={"token": KEY})
    assert (answer.status_code, answer.json()["code"]) == (400, "bad_request")


def test_a_wrong_key_is_refused_before_the_body_is_read(
    rig: HttpRig,
) -> None:
    answer = rig.client.post("/message/send", content=b"{", headers={"token": "wrong"})
    assert (answer.status_code, answer.json()["code"]) == (401, "no_key")


def test_a_body_above_the_bound_is_refused(rig: HttpRig) -> None:
    body = b" " * (HTTP_BODY_BYTES_MAX + 1)
    answer = rig.client.post("/message/send", content=body, headers={"token": KEY})
    assert (answer.status_code, answer.json()["code"]) == (413, "too_large")


@pytest.mark.parametrize(("trusted", "logged"), [((), "10.0.0.1"), (("10.0.0.1",), "203.0.113.7")])
def test_the_log_names_the_caller_that_met_a_bug(trusted: tuple[str, ...], logged: str) -> None:
    rig = HttpRig()
    context = rig.port.context
    context.topology = replace(context.topology, trusted_proxies=trusted)
    rig.port.before_send = None  # type: ignore[assignment,method-assign]
    headers = {"token": KEY, "x-forwarded-for": "203.0.113.7"}
    with capture_logs() as records:
        answer = rig.client.post("/message/send", json=BODIES["/message/send"], headers=headers)
    assert (answer.status_code, answer.json()["msg"]) == (500, "a fault in the server")
    assert [(one["path"], one["client"]) for one in records] == [("/message/send", logged)]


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
