"""A user streams only with the operator's consent, into own streams, and through the filter."""

import pytest
from helpers.clients.me_rig import MeRig, outcome

from zmqim.errors import ZmqimError

GROUP = {"channel_id": "room", "channel_type": 2}
ALLOWED = 'me.stream_uids = ["ann"]\n'
FILTER = 'before_send = { url = "webhook://127.0.0.1:9/im", fail = "closed", secret_env = "S" }\n'
DELTA = {"event_type": "stream.delta", "payload": {"delta": "hi"}}


def append(rig, event, sender="ann", setting=2):
    message = {**GROUP, "client_msg_no": "n"}
    rig.done("/channel/subscriber_add", **GROUP, subscribers=["ann", "bob"])
    rig.done("/message/send", **message, from_uid=sender, payload="e30=", setting=setting)
    return outcome(rig.call(rig.log_in("ann"), "/message/event", **message, event_id="e", **event))


@pytest.mark.parametrize(
    ("settings", "sender", "setting", "expected"),
    [
        (ALLOWED, "ann", 2, 200),
        ("", "ann", 2, (403, "may_not_stream")),
        ('me.stream_uids = ["bob"]\n', "ann", 2, (403, "may_not_stream")),
        (ALLOWED, "bob", 2, (400, "message_not_found")),
        (ALLOWED, "ann", 0, (400, "message_not_found")),
    ],
)
def test_who_may_add_an_event(settings, sender, setting, expected):
    with MeRig(settings) as rig:
        assert append(rig, DELTA, sender, setting) == expected


def test_a_blocked_user_cannot_go_on():
    with MeRig(ALLOWED) as rig:
        assert append(rig, DELTA) == 200
        rig.done("/channel/blacklist_add", **GROUP, uids=["ann"])
        event = {**GROUP, **DELTA, "client_msg_no": "n", "event_id": "next"}
        assert rig.call(rig.log_in("ann"), "/message/event", **event).status_code == 403


@pytest.mark.parametrize(
    "event",
    [
        DELTA,
        {"event_type": "stream.open", "event_key": "some text"},
        {"event_type": "stream.snapshot", "payload": {"text": "a", "more": "text"}},
        {"event_type": "stream.close", "payload": {"snapshot": {"text": "text"}}},
        {"event_type": "stream.error", "payload": {"error": "text"}},
    ],
)
def test_no_text_goes_around_the_filter(event):
    with MeRig(ALLOWED + FILTER) as rig:
        assert append(rig, event) == (400, "needs_snapshot")


@pytest.mark.parametrize(("trusted", "expected"), [("ann", 200), ("bob", (400, "needs_snapshot"))])
def test_only_a_trusted_bot_writes_lanes_and_deltas_beside_the_filter(trusted, expected):
    with MeRig(f'me.stream_uids = ["*"]\nme.trusted_stream_uids = ["{trusted}"]\n{FILTER}') as rig:
        assert append(rig, {**DELTA, "event_key": "status"}) == expected
        mode = rig.try_login("ann", "secret").json()["streams"]
        assert mode == ("deltas" if trusted == "ann" else "snapshots")


@pytest.mark.parametrize("trusted", ['"*"', '"bob"', "7"])
def test_trust_is_for_single_users_who_may_stream(trusted):
    with pytest.raises(ZmqimError, match="trusted_stream_uids"):
        MeRig(f"{ALLOWED}me.trusted_stream_uids = [{trusted}]\n")
