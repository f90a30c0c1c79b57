"""The requests for each kind of receiver, and what counts as a failure."""

import json
import socket
from contextlib import closing

import pytest
from helpers.real.alert_receiver import AlertReceiver

from zmqim.node.alerts import calls
from zmqim.node.alerts.calls import call_heartbeat, post_message
from zmqim.node.alerts.core import EFFECTS_MAX, SUBJECTS_MAX, Message, Stage
from zmqim.node.alerts.messages import Receiver, refusal_in, request_of, text_of
from zmqim.node.status.kinds import KINDS, PROCESS_DOWN
from zmqim.topology.alert_settings import FORMATS

MESSAGE = Message(PROCESS_DOWN, Stage.BEGAN, ("storage-1",))
TEXT = (
    "zmqim shop on host-1: process_down (storage-1) has begun. A process does not serve.\n"
    f"Next step: {PROCESS_DOWN.step}"
)


@pytest.fixture
def server():
    with closing(AlertReceiver()) as one:
        yield one


def post(chosen, url):
    return post_message(Receiver(chosen, url, "", "shop", "host-1"), MESSAGE)


@pytest.mark.parametrize(
    ("chosen", "path", "body", "answer"),
    [
        ("slack", "", {"text": TEXT}, b"ok"),
        ("discord", "", {"content": TEXT}, b""),
        ("telegram", "", {"chat_id": "-5", "text": TEXT}, b'{"ok":true}'),
        ("ntfy", "/?chat_id=-5", {"topic": "key", "message": TEXT}, b'{"id":"1"}'),
        ("feishu", "", {"msg_type": "text", "content": {"text": TEXT}}, b'{"code":0}'),
        ("dingtalk", "", {"msgtype": "text", "text": {"content": TEXT}}, b'{"errcode":0}'),
        ("wecom", "", {"msgtype": "text", "text": {"content": TEXT}}, b'{"errcode":0}'),
        (
            "json",
            "",
            {"text": TEXT, "name": "process_down", "state": "began", "host": "host-1"},
            b"",
        ),
    ],
)
def test_each_format_has_its_body(server, chosen, path, body, answer):
    server.answer = 200, answer
    assert post(chosen, f"{server.url}/key?chat_id=-5") == ""
    assert server.posts == [(path or "/key?chat_id=-5", body)]


@pytest.mark.parametrize(
    ("chosen", "status", "answer"),
    [
        ("feishu", 200, b'{"code":19021,"msg":"SECRET"}'),
        ("feishu", 200, b"<p>SECRET"),
        ("dingtalk", 200, b'{"errcode":"SECRET"}'),
        ("telegram", 200, b"[" * 100_000),
        ("slack", 200, b'{"ok":false}'),
        ("slack", 302, b""),
        ("json", 500, b"SECRET"),
    ],
    ids=range(7),
)
def test_a_refusal_is_a_failure_whose_words_have_no_secret(server, chosen, status, answer):
    server.answer = status, answer
    fault = post(chosen, f"{server.url}/SECRET?chat_id=1")
    assert fault.startswith(f"the answer has status {status}")
    assert "SECRET" not in fault


@pytest.mark.parametrize("chosen", [*FORMATS, ""])
def test_a_code_in_the_body_decides_in_each_format(chosen):
    def fault(**answer):
        return refusal_in(chosen, 200, json.dumps({"ok": True, **answer}).encode())

    for key in ("errcode", "code"):
        assert [fault(**{key: code}) for code in (0, "0", 200, 204, "OK")] == [""] * 5
        for code in (40008, "19002", -1, 500):
            assert fault(**{key: code}).endswith(f"a refusal with the code {code}")
        assert fault(**{key: "SECRET"}).endswith("a refusal")
    assert fault(errcode=0, code=1)


@pytest.mark.parametrize("url", ["SECRET", "ftp://SECRET", "http://[SECRET", "http://a:SECRET/"])
def test_a_wrong_address_is_not_repeated(url):
    assert post("slack", url) == call_heartbeat(url)
    assert post("slack", url) == "the address is no http:// or https:// address"


def test_a_silent_or_closed_receiver_is_a_failure(monkeypatch):
    monkeypatch.setattr(calls, "CALL_SECONDS_MAX", 0.1)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        url = f"http://127.0.0.1:{silent.getsockname()[1]}/SECRET"
        assert post("slack", url) == "no answer came within 0.1 s"
    monkeypatch.undo()
    assert post("slack", url) == "the name has no address, or the connection fails"


def test_a_monitor_that_does_not_know_the_check_is_a_failure(server):
    assert call_heartbeat(server.url) == ""
    server.answer = 200, b"OK (not found)"
    assert "refusal" in call_heartbeat(server.url)


def test_signatures_follow_the_time_and_the_secret():
    def signed(chosen):
        receiver = Receiver(chosen, "https://h.example/send?access_token=t", "s", "shop", "host-1")
        return request_of(receiver, MESSAGE, 1_700_000_000_000)

    # Computed with `openssl dgst -sha256 -hmac`.
    assert dict(signed("dingtalk")[0].query) == {
        "access_token": "t",
        "timestamp": "1700000000000",
        "sign": "izNUYw3bO0KxsDYzYMDR365t+vMgZSe8PyS8sv7esqs=",
    }
    body = signed("feishu")[1]
    assert (body["timestamp"], body["sign"]) == (
        "1700000000",
        "+z1fiKH1w9xoRwSUZju5W5ZBj/d5cwS4H+5mTClDOl4=",
    )


def test_the_longest_message_fits_discord_and_wecom():
    subjects = ("x" * 35,) * SUBJECTS_MAX
    effects = sorted(KINDS.values(), key=lambda one: len(one.name + one.what))[-EFFECTS_MAX:]
    for kind in KINDS.values():
        message = Message(kind, Stage.LASTS, subjects, tuple(effects))
        assert len(text_of(message, "c" * 32, "h" * 253).encode()) < 2_000
