"""Sending over HTTP: names of the sender, and one message to many users."""

from __future__ import annotations

import asyncio
import base64
from collections.abc import Iterator
from itertools import accumulate
from typing import Any

import pytest
from helpers.cores.http_rig import TOPOLOGY, HttpRig

from zmqim import limits
from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.channels import uid_list_id
from zmqim.chat.codes import Reason
from zmqim.gateway.plugin import Answer, Draft, HookVerdict
from zmqim.topology import parse

PAYLOAD = base64.b64encode(b"hi").decode()


@pytest.fixture
def rig() -> Iterator[HttpRig]:
    with HttpRig() as rig:
        yield rig


def last(rig: HttpRig, uid: str, sender: str = "ada") -> dict[str, Any]:
    """Return the last message between the two users, or the answer that there is none."""
    channel = {"channel_id": sender, "channel_type": 1, "login_uid": uid}
    answer: dict[str, Any] = rig.get("/channel/last_message", **channel)[1]
    return answer


def batch(rig: HttpRig, *uids: str, **fields: object) -> tuple[int, Any]:
    body: dict[str, object] = {"from_uid": "ada", "subscribers": list(uids), "payload": PAYLOAD}
    return rig.post("/message/sendbatch", body | fields)


def test_the_sender_may_be_called_sender_uid_and_name_a_device(rig: HttpRig) -> None:
    body = {"channel_id": "bob", "channel_type": 1, "payload": PAYLOAD}
    rig.done("/message/send", sender_uid="ada", device_id="phone", **body)
    assert last(rig, "bob")["from_uid"] == "ada"
    rig.done("/message/send", sender_uid="ada", from_uid="ada", **body)
    status, answer = rig.post("/message/send", sender_uid="ada", from_uid="bob", **body)
    assert (status, answer["code"]) == (400, "bad_request")
    assert last(rig, "bob")["message_seq"] == 2


def test_is_stream_announces_a_stream_as_in_wukongim(rig: HttpRig) -> None:
    body = {"from_uid": "ada", "channel_id": "bob", "channel_type": 1, "payload": PAYLOAD}
    for said, setting in (({"is_stream": 1}, 2), ({"is_stream": 1, "setting": 0x80}, 0x82)):
        rig.done("/message/send", **body, **said)
        assert last(rig, "bob")["setting"] == setting
    rig.done("/message/send", **body, is_stream=0)
    assert last(rig, "bob")["setting"] == 0


def test_a_message_without_a_payload_is_refused_and_nothing_is_stored(rig: HttpRig) -> None:
    body = {"from_uid": "ada", "channel_id": "bob", "channel_type": 1, "payload": ""}
    assert rig.post("/message/send", body)[0] == 400
    assert batch(rig, "bob", payload="")[0] == 400
    assert last(rig, "bob") == {"status": 404}


def test_each_of_many_gets_a_message_of_its_own(rig: HttpRig) -> None:
    uids = [f"u{number}" for number in range(600)]
    assert batch(rig, *uids, uids[0]) == (200, {"fail_uids": [], "reason": []})
    for uid in (uids[0], uids[-1]):
        message = last(rig, uid)
        assert (message["message_seq"], message["payload"]) == (1, PAYLOAD)
    everybody = rig.done("/message/sendbatch", subscribers=["u1"], payload=PAYLOAD)
    assert everybody == {"fail_uids": [], "reason": []}
    assert last(rig, "u1", "____system")["from_uid"] == ""


@pytest.mark.promise("P3")
def test_a_repeated_batch_sends_only_what_is_missing(rig: HttpRig) -> None:
    batch(rig, "bob", client_msg_no="n1")
    assert batch(rig, "bob", "cid", client_msg_no="n1") == (200, {"fail_uids": [], "reason": []})
    for uid in ("bob", "cid"):
        message = last(rig, uid)
        assert (message["message_seq"], message["client_msg_no"]) == (1, f"n1:{uid}")
    batch(rig, "bob")
    batch(rig, "bob")
    assert last(rig, "bob")["message_seq"] == 3


@pytest.mark.promise("P9")
def test_the_answer_lists_users_without_the_message_and_the_reasons(rig: HttpRig) -> None:
    batch(rig, "bob", client_msg_no="n1", payload="eA==")
    status, answer = batch(rig, "cid", "bob", "dan", client_msg_no="n1")
    assert (status, answer["fail_uids"]) == (200, ["bob"])
    assert answer["reason"] == ["this client_msg_no was used for another payload"]
    assert last(rig, "dan")["message_seq"] == 1


def test_an_invalid_uid_does_not_stop_the_others(rig: HttpRig) -> None:
    status, answer = batch(rig, "bob", "a@b", "cid")
    assert (status, answer["fail_uids"]) == (200, ["a@b"])
    assert answer["reason"] == ["uid 'a@b' is not valid"]
    assert last(rig, "cid")["message_seq"] == 1


def test_without_an_answer_the_reason_says_so(rig: HttpRig) -> None:
    rig.port.code = OutcomeCode.UNKNOWN
    body = {"subscribers": ["bob", "cid"], "payload": PAYLOAD}
    answer = rig.done("/message/sendbatch", body)
    assert answer["fail_uids"] == ["bob", "cid"]
    assert all("may or may not" in reason for reason in answer["reason"])


@pytest.mark.parametrize("code", [OutcomeCode.UNKNOWN, OutcomeCode.UNAVAILABLE, OutcomeCode.BUSY])
def test_a_batch_that_is_repeated_as_its_reason_says_stores_no_message_twice(
    rig: HttpRig, monkeypatch: pytest.MonkeyPatch, code: OutcomeCode
) -> None:
    ask = rig.port.ask

    async def without_cid(kind: int, key: bytes, body: bytes, deadline_ms: int) -> Answer:
        return Answer(code, b"") if b"cid" in body else await ask(kind, key, body, deadline_ms)

    with monkeypatch.context() as patch:
        patch.setattr(rig.port, "ask", without_cid)
        (reason,) = batch(rig, "bob", "cid")[1]["reason"]
    batch(rig, "bob", "cid", client_msg_no=reason.partition("client_msg_no, ")[2])
    assert [last(rig, uid)["message_seq"] for uid in ("bob", "cid")] == [1, 1]


def test_a_call_that_takes_too_long_lists_the_remaining_users(
    rig: HttpRig, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(limits, "SEND_BATCH_MS_MAX", -1)
    asked = len(rig.port.asked)
    _, answer = batch(rig, "bob")
    assert (answer["fail_uids"], "not sent" in answer["reason"][0]) == (["bob"], True)
    assert rig.port.asked[asked:] == []


def test_the_application_is_asked_for_each_of_many(rig: HttpRig) -> None:
    batch(rig, "bob", "cid")
    assert [(draft.from_uid, draft.channel_id) for draft in rig.port.drafts] == [
        ("ada", "bob"),
        ("ada", "cid"),
    ]
    rig.port.verdict = HookVerdict(Reason.NOT_ALLOWED, text="not these words")
    assert batch(rig, "dan") == (200, {"fail_uids": ["dan"], "reason": ["not these words"]})


def test_the_application_gets_the_temporary_channel_of_a_list_of_users(rig: HttpRig) -> None:
    body = {"subscribers": ["bob", "cid"], "header": {"sync_once": 1}, "payload": PAYLOAD}
    rig.done("/message/send", body)
    asked = [(draft.channel_type, draft.channel_id) for draft in rig.port.drafts]
    assert asked == [(8, uid_list_id(["bob", "cid"]))]


def test_a_batch_asks_no_more_questions_at_once_than_the_application_gets(
    rig: HttpRig, monkeypatch: pytest.MonkeyPatch
) -> None:
    hook = (
        '[before_send]\nurl = "webhook://127.0.0.1:9000/ask"\nfail = "open"\nsecret_env = "SECRET"'
    )
    rig.port.context.topology = parse(TOPOLOGY + hook, "http.toml", api_key_given=True)
    changes: list[int] = []

    async def before_send(_draft: Draft) -> HookVerdict:
        changes.append(1)
        await asyncio.sleep(0)
        changes.append(-1)
        return rig.port.verdict

    monkeypatch.setattr(rig.port, "before_send", before_send)
    uids = [f"user-{number}" for number in range(2 * limits.HOOK_ASKED_MAX)]
    assert batch(rig, *uids) == (200, {"fail_uids": [], "reason": []})
    assert max(accumulate(changes)) == limits.HOOK_ASKED_MAX


@pytest.mark.parametrize(
    ("verdict", "code", "hint"),
    [
        (HookVerdict(11, text="not here"), "not_allowed", "the application of [before_send]"),
        (HookVerdict(100), "refused", "the application of [before_send]"),
        (HookVerdict(15, text="no answer"), "system_error", "try again later"),
    ],
)
def test_a_refusal_by_the_application_says_so(
    rig: HttpRig, verdict: HookVerdict, code: str, hint: str
) -> None:
    rig.port.verdict = verdict
    body = {"from_uid": "ada", "channel_id": "bob", "channel_type": 1, "payload": PAYLOAD}
    status, answer = rig.post("/message/send", body)
    assert (status, answer["code"], answer["reason"]) == (400, code, verdict.reason)
    assert answer["msg"]
    assert hint in answer["hint"]


def test_a_batch_with_no_persist_is_not_logged(rig: HttpRig) -> None:
    asked = len(rig.port.asked)
    batch(rig, "bob", header={"no_persist": 1})
    assert rig.port.asked[asked:] == [ItemKind.TRANSIENT]


@pytest.mark.promise("P9")
def test_a_backend_may_ask_for_the_rules_of_clients(rig: HttpRig) -> None:
    body = {"channel_id": "g", "channel_type": 2, "payload": PAYLOAD, "as_client": 1}

    def code(sender: str) -> str:
        answer = rig.post("/message/send", from_uid=sender, **body)[1]
        return str(answer.get("code", ""))

    assert code("ada") == "channel_not_found"
    rig.done("/channel", channel_id="g", channel_type=2, subscribers=["ada"])
    assert (code("ada"), code("bob"), code("____system")) == ("", "not_subscriber", "")
    rig.done("/channel/info", channel_id="g", channel_type=2, ban=1)
    assert code("ada") == "banned"


@pytest.mark.promise("P9")
@pytest.mark.parametrize(("channel_id", "channel_type"), [("a#b", 2), ("a#b", 1), ("bob@eve", 1)])
def test_a_wrong_channel_id_has_the_reason_that_a_client_gets(
    rig: HttpRig, channel_id: str, channel_type: int
) -> None:
    body = {"channel_id": channel_id, "channel_type": channel_type, "payload": PAYLOAD}
    for as_client, reason in ((1, Reason.CHANNEL_ID_ERROR), (0, None)):
        status, answer = rig.post("/message/send", from_uid="ada", as_client=as_client, **body)
        assert (status, answer["code"], answer.get("reason")) == (400, "bad_request", reason)


@pytest.mark.parametrize("ban", ["ban", "send_ban"])
def test_a_backend_sends_in_the_name_of_a_banned_user(rig: HttpRig, ban: str) -> None:
    rig.done("/channel/info", channel_id="ada", channel_type=1, **{ban: 1})
    assert batch(rig, "bob") == (200, {"fail_uids": [], "reason": []})
    assert last(rig, "bob")["message_seq"] == 1


@pytest.mark.promise("P9")
@pytest.mark.parametrize(
    "fields",
    [
        {"subscribers": []},
        {"subscribers": "bob"},
        {"subscribers": ["u"] * (limits.HTTP_LIST_MAX + 1)},
        {"payload": "no base64!"},
        {"payload": "\u009bäöü"},
        {"payload": base64.b64encode(bytes(limits.PAYLOAD_BYTES_MAX + 1)).decode()},
        {"from_uid": "a@b"},
    ],
    ids=str,
)
def test_an_invalid_batch_stores_nothing(rig: HttpRig, fields: dict[str, Any]) -> None:
    status, answer = batch(rig, "bob", **fields)
    assert (status, answer["code"]) == (400, "bad_request")
    assert rig.port.asked == []


def command_to(rig: HttpRig, uids: list[str], number: str) -> None:
    body = {"subscribers": uids, "header": {"sync_once": 1}, "payload": PAYLOAD}
    rig.done("/message/send", body | {"client_msg_no": number})


def commands_of(rig: HttpRig, uid: str) -> list[tuple[str, str]]:
    """Return the channel id and the client_msg_no of each command for `uid`."""
    return [(one["channel_id"], one["client_msg_no"]) for one in rig.done("/message/sync", uid=uid)]


@pytest.mark.parametrize("order", [("one", "two"), ("two", "one")])
def test_a_uid_with_a_comma_is_no_list_of_two_uids(rig: HttpRig, order: tuple[str, str]) -> None:
    lists = {"one": ["a,b"], "two": ["a", "b"]}
    for number in order * 2:
        command_to(rig, lists[number], number)
    assert commands_of(rig, "a") == commands_of(rig, "b") == [(uid_list_id(["a", "b"]), "two")]
    assert [number for _, number in commands_of(rig, "a,b")] == ["one"]


def test_a_list_with_a_comma_keeps_the_channel_that_it_has(rig: HttpRig) -> None:
    channel_id = uid_list_id(["a,b"])
    rig.done("/tmpchannel/subscriber_set", channel_id=channel_id, uids=["a,b"])
    command_to(rig, ["a,b"], "one")
    assert commands_of(rig, "a,b") == [(channel_id, "one")]


@pytest.mark.parametrize(
    ("uid", "flags", "reason"),
    [("ada", {"ban": 1}, 19), ("ada", {"send_ban": 1}, 25), ("bob", {"allow_stranger": 0}, 11)],
)
def test_the_rules_of_clients_include_those_of_the_two_users(
    rig: HttpRig, uid: str, flags: dict[str, int], reason: int
) -> None:
    body = {"from_uid": "ada", "channel_id": "bob", "channel_type": 1, "payload": PAYLOAD}
    rig.done("/channel/info", channel_id=uid, channel_type=1, **flags)
    status, answer = rig.post("/message/send", **body, as_client=1)
    assert (status, answer.get("reason")) == (400, reason)
    batch(rig, "bob", as_client=1)
    assert last(rig, "bob") == {"status": 404}
    rig.done("/channel/info", channel_id=uid, channel_type=1)
    assert rig.done("/message/send", **body, as_client=1)["data"]["message_seq"] == 1


def test_a_command_as_a_client_may_go_to_subscribers_without_the_sender(rig: HttpRig) -> None:
    body = {"from_uid": "ada", "payload": PAYLOAD, "header": {"sync_once": 1}, "as_client": 1}
    assert rig.done("/message/send", **body, subscribers=["bob"])["data"]["reason"] == 1
