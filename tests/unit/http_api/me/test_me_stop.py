"""A stop ends an answer for everybody, keeps its text, and needs no help from the bot."""

import base64
import json
from itertools import count

import pytest
from helpers.clients.me_rig import MeRig, outcome

from zmqim.chat.features.streams.events import OPEN_STREAMS_MAX
from zmqim.chat.notices import EventNotice, decode_pushed

GROUP = {"channel_id": "room", "channel_type": 2}
PAIR = {"channel_id": "ann@bot", "channel_type": 1}
FORBIDDEN = (403, "may_not_stop")
UNKNOWN = (404, "message_not_found")


class Answers(MeRig):
    """The bot answers a question of Ann."""

    def __init__(self, channel=GROUP, features=("stop", "groups")):
        super().__init__(f'me.stream_uids = ["bot"]\nme.features = {json.dumps(features)}\n')
        self.channel, self._numbers = channel, count()
        self.done("/channel", **GROUP, subscribers=["ann", "bob", "boss", "bot"])
        self.done("/group/set_role", **GROUP, uids=["boss"], role="owner")
        self.begin()

    def begin(self, setting=2):
        self.named = {**self.channel, "from_uid": "bot", "client_msg_no": str(next(self._numbers))}
        payload = base64.b64encode(b'{"type":1,"content":"","asker":"ann"}').decode()
        sent = self.done("/message/send", **self.named, payload=payload, setting=setting)
        self.target = {**self.channel, "message_id": str(sent["data"]["message_id"])}

    def add(self, kind, lane="main", **payload):
        event = {"event_id": str(next(self._numbers)), "event_type": f"stream.{kind}"}
        return self.post("/message/event", **self.named, **event, event_key=lane, payload=payload)[
            1
        ]

    def stop(self, uid):
        return outcome(self.call(self.log_in(uid), "/message/stop", **self.target))

    def row(self):
        return self.done("/channel/messagesync", **self.channel, login_uid="ann")["messages"][-1]

    def pushed(self):
        notices = [one for _, one in self.port.partition.notices if isinstance(one, EventNotice)]
        return [event for one in notices for event in decode_pushed(one.body).events]


def test_a_stop_keeps_each_lane_and_tells_the_readers_and_the_writer():
    with Answers() as rig:
        rig.add("delta", "status", delta="Searching")
        rig.add("close", "plan", snapshot={"text": "Done"})
        rig.add("delta", delta="Half")
        assert rig.stop("ann") == rig.stop("boss") == 200
        refusal = rig.add("delta", delta=" more")
        assert (refusal["code"], refusal["stopped_by"]) == ("stream_closed", "ann")
        meta = rig.row()["event_meta"]
        assert (meta["completed"], meta["stopped_by"], meta["event_count"]) == (True, "ann", 3)
        assert [(one["status"], one["snapshot"]["text"]) for one in meta["events"]] == [
            ("cancelled", "Searching"),
            ("closed", "Done"),
            ("cancelled", "Half"),
        ]
        assert [one.payload for one in rig.pushed()[3:]] == [b"", b"", b'{"stopped_by":"ann"}']


def test_a_stop_before_the_first_event_ends_the_answer():
    with Answers(PAIR) as rig:
        assert rig.stop("ann") == 200
        assert (rig.row()["end"], rig.add("open")["code"]) == (1, "stream_closed")
        events = rig.done("/message/eventsync", **rig.named)["data"]["events"]
        assert [one["event_key"] for one in events] == ["main", "__finish__"]


@pytest.mark.parametrize("end", ["close", "finish", "error", None])
def test_a_message_that_does_not_grow_stays_as_it_is(end):
    with Answers() as rig:
        if end:
            rig.add(end, stopped_by="bob")
        else:
            rig.begin(setting=0)
        before = rig.row(), rig.pushed()
        assert (rig.stop("ann"), rig.row(), rig.pushed()) == (200, *before)
        assert "stopped_by" not in rig.row().get("event_meta", {})


@pytest.mark.parametrize(
    ("features", "uid", "expected"),
    [
        (["stop"], "ann", 200),
        (["stop", "groups"], "boss", 200),
        (["stop"], "boss", FORBIDDEN),
        (["stop", "groups"], "bob", FORBIDDEN),
        (["stop"], "eve", (403, "channel_not_accessible")),
        (["groups"], "ann", (403, "feature_off")),
        ([], "bot", 200),
    ],
)
def test_who_may_stop_in_a_group(features, uid, expected):
    with Answers(features=features) as rig:
        assert (rig.stop(uid), "end" in rig.row()) == (expected, expected == 200)


def test_without_the_feature_a_bot_stops_only_its_own_messages():
    with Answers(PAIR, features=[]) as rig:
        sent = rig.done("/message/send", **PAIR, from_uid="ann", payload="e30=", setting=2)
        rig.target["message_id"] = str(sent["data"]["message_id"])
        assert rig.stop("bot") == FORBIDDEN


@pytest.mark.parametrize(("listed", "is_limited"), [("ann", False), ("*", True)])
def test_only_a_named_bot_stops_beyond_the_public_limits(listed, is_limited):
    with MeRig(f'me.stream_uids = ["{listed}"]\npublic.bytes_per_day = 1_000\n') as rig:
        rig.gateway.core.limit_users(rig.port.context.topology)
        sent = rig.done("/message/send", **PAIR, from_uid="ann", payload="e30=", setting=2)
        token, target = rig.log_in("ann"), {**PAIR, "message_id": str(sent["data"]["message_id"])}
        outcomes = [outcome(rig.call(token, "/message/stop", **target)) for _ in range(12)]
        assert (outcomes[0], (429, "limit_reached") in outcomes) == (200, is_limited)


def test_of_removed_members_only_the_sender_may_stop():
    with Answers() as rig:
        rig.done("/channel/subscriber_remove", **GROUP, subscribers=["ann", "bot"])
        assert (rig.stop("ann"), rig.stop("bot")) == (FORBIDDEN, 200)
        rig.begin()
        assert rig.stop("ann") == UNKNOWN


def test_a_backend_stops_any_message_that_exists():
    with Answers(features=[]) as rig:
        rig.done("/message/stop", **rig.target)
        assert rig.row()["event_meta"]["stopped_by"] == "____system"
        for name in ("room", "nowhere"):
            wrong = {**GROUP, "channel_id": name, "message_id": "7"}
            assert rig.post("/message/stop", **wrong)[0] == 404


def test_the_stop_of_a_recalled_answer_frees_its_place_and_pushes_nothing():
    with Answers() as rig:
        for _ in range(OPEN_STREAMS_MAX):
            rig.begin()
            rig.add("open")
        rig.done("/message/recall", **rig.target)
        assert rig.stop("bot") == rig.stop("bot") == UNKNOWN
        assert len(rig.pushed()) == OPEN_STREAMS_MAX
        rig.begin()
        assert rig.add("open")["status"] == 200
