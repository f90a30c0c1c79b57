"""Events of streams over HTTP, as backends for WuKongIM add and read them."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
from helpers.cores.http_rig import HttpRig

from zmqim import limits

GROUP = {"channel_id": "g", "channel_type": 2}
TO_BOB = {"channel_id": "bob", "channel_type": 1}


@pytest.fixture
def rig() -> Iterator[HttpRig]:
    with HttpRig() as rig:
        yield rig


def start(rig: HttpRig, channel: dict[str, Any], number: str, **more: object) -> None:
    rig.done("/message/send", **channel, client_msg_no=number, payload="e30=", **more)


def add(rig: HttpRig, channel: dict[str, Any], number: str, kind: str, **more: object) -> Any:
    """Add an event without from_uid. Return the status and the answer."""
    event = {"event_id": f"{number}-{kind}", "event_type": f"stream.{kind}"}
    return rig.post("/message/event", **channel, client_msg_no=number, **event, **more)


@pytest.mark.parametrize("channel", [GROUP, TO_BOB], ids=["group", "person"])
def test_an_event_without_a_sender_has_the_sender_of_the_message(
    rig: HttpRig, channel: dict[str, Any]
) -> None:
    start(rig, channel, "n1", from_uid="bot", is_stream=1)
    start(rig, channel, "n2", is_stream=1)
    for number, sender in (("n1", "bot"), ("n2", "____system")):
        status, answer = add(rig, channel, number, "delta", payload={"delta": "a"})
        assert (status, answer["data"]["from_uid"]) == (200, sender)


def test_blanks_are_part_of_the_uid_of_a_sender(rig: HttpRig) -> None:
    senders = ("bot", "bot ", " bot")
    for sender in senders:
        start(rig, TO_BOB, "n1", from_uid=sender, is_stream=1)
    for sender in senders:
        assert add(rig, TO_BOB, "n1", "delta", from_uid=sender, payload={"delta": sender})[0] == 200
    for sender in senders:
        data = rig.done("/message/eventsync", **TO_BOB, from_uid=sender, client_msg_no="n1")["data"]
        assert [one["payload"]["delta"] for one in data["events"]] == [sender]


def test_the_sender_of_a_message_that_another_gateway_sent_is_read(
    request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("zmqim.http_api.messages.streams.senders.STREAM_SENDERS_MAX", 1)
    rig: HttpRig = request.getfixturevalue("rig")  # The rig's cache takes the bound at its start.
    for number in ("n1", "n2"):
        start(rig, GROUP, number, from_uid=f"bot-{number}", is_stream=1)
    for number in ("n1", "n2", "n1"):
        status, answer = add(rig, GROUP, number, "delta", payload={"delta": "a"})
        assert (status, answer["data"]["from_uid"]) == (200, f"bot-{number}")
    assert add(rig, GROUP, "never", "delta")[1]["code"] == "message_not_found"


def test_the_end_of_a_message_has_a_key_of_its_own(rig: HttpRig) -> None:
    start(rig, GROUP, "n1", from_uid="bot", is_stream=1)
    add(rig, GROUP, "n1", "delta", payload={"delta": "ab"})
    add(rig, GROUP, "n1", "close", payload={"end_reason": 0})
    assert add(rig, GROUP, "n1", "finish")[1]["data"]["event_key"] == "__finish__"
    data = rig.done("/message/eventsync", **GROUP, client_msg_no="n1")["data"]
    whole = {"kind": "text", "text": "ab"}
    assert [(one["event_key"], one["payload"]) for one in data["events"]] == [
        ("main", {"end_reason": 0, **whole, "snapshot": whole}),
        ("__finish__", None),
    ]
    for key in ("main", "__finish__"):
        data = rig.done("/message/eventsync", **GROUP, client_msg_no="n1", event_key=key)["data"]
        assert [one["event_key"] for one in data["events"]] == [key]


@pytest.mark.parametrize(
    ("payload", "end_reason", "error"),
    [
        ({"end_reason": 0, "snapshot": None}, 0, ""),
        ({"end_reason": 2.0, "error": None}, 2, ""),
        ({"end_reason": "2", "error": "", "snapshot": []}, 2, ""),
        ({"end_reason": None}, 0, ""),
        ({"end_reason": -1, "snapshot": ""}, 0, ""),
        ({"end_reason": 1, "error": "x" * 1_001}, 1, "x" * 1_000),
    ],
    ids=lambda value: str(value)[:50],
)
def test_a_stream_ends_however_the_backend_writes_what_is_not_set(
    rig: HttpRig, payload: dict[str, Any], end_reason: int, error: str
) -> None:
    for kind in ("close", "error", "cancel", "finish"):
        start(rig, GROUP, kind, from_uid="bot", is_stream=1)
        add(rig, GROUP, kind, "delta", payload={"delta": "ab"})
        status, answer = add(rig, GROUP, kind, kind, payload=payload)
        assert status == 200, answer
        _, message = rig.get("/message/byclientmsgno", **GROUP, client_msg_no=kind)
        assert message["event_meta"]["open_event_count"] == 0
        assert (message.get("end_reason", 0), message.get("error", "")) == (end_reason, error)
        assert message["stream_data"] == "YWI="


def test_null_in_the_payload_of_a_delta_counts_as_left_out(rig: HttpRig) -> None:
    start(rig, GROUP, "n1", from_uid="bot", is_stream=1)
    for number, payload in enumerate(
        ({"kind": None, "delta": "a"}, {"kind": "text", "delta": None}, {"delta": "b", "x": None})
    ):
        event = {"event_id": str(number), "event_type": "stream.delta", "payload": payload}
        rig.done("/message/event", **GROUP, client_msg_no="n1", **event)
    event = {"event_id": "end", "event_type": "stream.close"}
    rig.done("/message/event", **GROUP, client_msg_no="n1", **event)
    [last] = rig.done("/message/eventsync", **GROUP, client_msg_no="n1")["data"]["events"]
    assert last["payload"]["snapshot"] == {"kind": "text", "text": "ab"}


def synced(rig: HttpRig, uid: str) -> list[tuple[str, Any]]:
    """Return the key and the payload of each event of the message "n1" that `uid` sees."""
    data = rig.done("/message/eventsync", **GROUP, client_msg_no="n1", from_uid=uid)["data"]
    return [(one["event_key"], one["payload"]) for one in data["events"]]


@pytest.mark.parametrize(
    ("earlier", "visibility"),
    [("", "private"), ("open", "private"), ("close", "private"), ("open", "")],
)
def test_other_readers_see_a_private_finish_without_its_payload(
    rig: HttpRig, earlier: str, visibility: str
) -> None:
    start(rig, GROUP, "n1", from_uid="bot", is_stream=1)
    if earlier:
        add(rig, GROUP, "n1", earlier, event_key="plan", visibility="private")
    payload = {"snapshot": {"text": "secret"}}
    finish = {"event_key": "plan", "visibility": visibility, "payload": payload}
    first = add(rig, GROUP, "n1", "finish", **finish)
    assert first[0] == 200
    assert add(rig, GROUP, "n1", "finish", **finish) == first
    assert synced(rig, "ann") == [("__finish__", None)]
    assert synced(rig, "bot")[-1] == ("__finish__", payload)
    assert "secret" not in str(rig.done("/channel/messagesync", **GROUP, login_uid="ann"))


def test_a_private_finish_of_a_public_lane_is_refused(rig: HttpRig) -> None:
    start(rig, GROUP, "n1", from_uid="bot", is_stream=1)
    add(rig, GROUP, "n1", "open")
    assert add(rig, GROUP, "n1", "finish", visibility="private")[1]["code"] == "bad_event"
    assert synced(rig, "ann") == [("main", None)]


@pytest.mark.parametrize(("expire", "count"), [(1, 0), (limits.EXPIRE_SECONDS_MAX, 1)])
def test_the_events_of_a_message_expire_with_it(rig: HttpRig, expire: int, count: int) -> None:
    # The clock of the partition stands in the year 2025.
    start(rig, GROUP, "n1", from_uid="bot", is_stream=1, expire=expire)
    assert add(rig, GROUP, "n1", "open")[0] == 200
    assert len(synced(rig, "ann")) == count


def test_an_event_may_ask_for_the_rules_of_clients(rig: HttpRig) -> None:
    rig.done("/channel", **GROUP, subscribers=["ada"])
    start(rig, GROUP, "n1", from_uid="bot", is_stream=1)
    status, answer = add(rig, GROUP, "n1", "open", as_client=1)
    assert (status, answer.get("code")) == (400, "not_subscriber")
    assert add(rig, GROUP, "n1", "open")[0] == 200
