"""Refusals over HTTP have one format. Calls that are not built name an alternative."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from helpers.cores.http_rig import HttpRig
from helpers.repository import ROOT

from zmqim.gateway.partitions import refusals
from zmqim.http_api.calls import problems
from zmqim.http_api.calls.problems import REFUSALS
from zmqim.http_api.not_built import NOT_BUILT
from zmqim.limits import HTTP_BODY_BYTES_MAX

BELOW = {
    "/migrate": ("/result",),
    "/stress": ("/add", "/remove", "/start", "/stop", "/report", "/infoList", "/templates"),
    "/tag": ("/remove",),
    "/cluster": ("/nodes", "/slots/1/config", "/channels/g/2/subscribers"),
    "/plugins": ("/ai/chat",),
    "/plugin": ("/bind",),
    "/pluginconfig": ("/ai",),
    "/bench/v1/presence": ("/snapshot",),
    "/bench/v1/channel-runtime": ("/snapshot", "/probe", "/evict"),
    "/bench/v1/terminal-fence": ("/prepare",),
}
CALLS = [
    (path + end, words)
    for path, words in NOT_BUILT.items()
    for end in ("", "/nothing", *BELOW.get(path, ()))
]


@pytest.fixture(scope="module")
def rig() -> Iterator[HttpRig]:
    with HttpRig() as rig:
        yield rig


@pytest.mark.promise("P9")
@pytest.mark.parametrize(("path", "words"), CALLS)
def test_a_call_that_is_not_built_explains_what_to_use_instead(
    rig: HttpRig, path: str, words: str
) -> None:
    for status, answer in (rig.get(path), rig.post(path, {})):
        assert (status, answer["code"], answer["status"]) == (404, "not_built", 404)
        assert words in answer["msg"]
        assert "compatibility.md" in answer["hint"].lower()


@pytest.mark.promise("P9")
def test_a_channel_type_above_255_is_refused(rig: HttpRig) -> None:
    for path in ("/channel/whitelist", "/channel/last_message"):
        for channel_type in (2**31 + 1, -1, 0, 256):
            status, answer = rig.get(path, channel_id="g", channel_type=channel_type)
            assert (status, answer["code"]) == (400, "bad_request")


def test_the_table_of_codes_has_every_code() -> None:
    given = {code for code, _ in REFUSALS.values()} | {problems.OTHER}
    for module in (Path(refusals.__file__), *(ROOT / "zmqim" / "http_api").rglob("*.py")):
        given |= set(re.findall(r'Problem\(\s*\d+,\s*"([a-z_]+)"', module.read_text()))
    table = (ROOT / "docs/build/http.md").read_text()
    assert {code for code in given if f"`{code}`" not in table} == set()
    assert {"busy", "disk_full", "not_built", "no_key", "other_gateway"} <= given


def test_the_refusal_of_a_large_body_names_the_limit(rig: HttpRig) -> None:
    status, answer = rig.post("/user/token", {"uid": "ada", "token": HTTP_BODY_BYTES_MAX * "t"})
    assert (status, answer["code"]) == (413, "too_large")
    assert str(HTTP_BODY_BYTES_MAX) in answer["msg"]
    shown = rig.get("/docs/openapi.json")[1]["paths"]["/user/token"]["post"]["responses"]["413"]
    assert shown["content"]["application/json"]["example"] == answer


def test_an_unknown_path_is_a_plain_404(rig: HttpRig) -> None:
    for path in (
        "/nothing",
        "/nowhere",
        "/tagged",
        "/user",
        "/user/update",
        "/manager",
        "/clusters/x",
    ):
        status, answer = rig.get(path)
        assert (status, answer["code"]) == (404, "not_found")
