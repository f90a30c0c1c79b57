"""Counts the requests of a backend's calls, and checks the event that a read mark passes on."""

from __future__ import annotations

import json
from contextlib import closing

import pytest
from helpers.cores.served_cluster import ServedCluster

from zmqim.bus.messages import ItemKind
from zmqim.chat.encoding import encode
from zmqim.chat.features.receipts.model import PrepareMark
from zmqim.chat.queries import decode_query
from zmqim.http_api.conversations import marking
from zmqim.sim.cluster.nodes import Cores
from zmqim.wkproto.packets import Event

pytestmark = pytest.mark.slow

MARK = {"uid": "bob", "channel_id": "ann", "channel_type": 1}
WISH = Event("", "message_updates.enable", 0, b'{"enabled":true,"receipts":true,"details":true}')


class Chat(ServedCluster):
    """Ann has written three messages to Bob. Both are online."""

    def __init__(self) -> None:
        super().__init__(Cores())
        self.until(lambda: not self.simulation.routers[0].core.fanout.is_held)
        self.devices = [self.log_in("ann"), self.log_in("bob")]
        for device in self.devices:
            device.gateway.packets(device.session, [WISH])
        for _ in range(3):
            self.send("ann")

    def send(self, uid: str) -> None:
        self.done("/message/send", from_uid=uid, channel_id="bob", channel_type=1, payload="aGk=")

    def requests_of(self, path: str, **fields: object) -> list[str]:
        asked = []
        self.port.holds = asked.append
        self.done(path, **fields)
        self.go_on(200)
        return [
            type(decode_query(body)).__name__ if kind == ItemKind.READ else "write"
            for kind, _, body in asked
        ]

    def go_on(self, ms: int) -> None:
        end = self.simulation.world.now + ms * 1_000
        self.until(lambda: self.simulation.world.now > end)

    def heard(self) -> list[list[int]]:
        """Return the read positions in the events of Ann's and Bob's devices."""
        events = [device.got(Event) for device in self.devices]
        return [
            [json.loads(one.data)["read_seq"] for one in some if one.event_type == "message_read"]
            for some in events
        ]

    def heard_during_the_write(self) -> list[list[int]]:
        self.port.holds = lambda asked: asked[0] == ItemKind.WRITE
        call = self.begin("/conversations/clearUnread", **MARK)
        self.go_on(300)
        heard = self.heard()
        self.port.time_out()
        self.end(call, 503)
        self.go_on(200)
        return heard


@pytest.fixture
def chat():
    with closing(Chat()) as chat:
        yield chat


def test_a_mark_takes_two_requests_and_both_users_hear_of_it(chat: Chat) -> None:
    for upto in (2, 9):
        asked = chat.requests_of("/conversations/clearUnread", **MARK, message_seq=upto)
        assert asked == ["PrepareMark", "write"]
    assert chat.heard() == [[2, 3], [2, 3]]


def test_a_mark_that_is_not_stored_has_no_event(chat: Chat) -> None:
    assert chat.heard_during_the_write() == chat.heard() == [[], []]


def test_a_planted_mistake_is_found(chat: Chat, monkeypatch: pytest.MonkeyPatch) -> None:
    prepare = marking._prepare

    async def pass_on_early(directory, uid, channel, upto):
        prepared = await prepare(directory, uid, channel, upto)
        chat.port.pass_event(b"", prepared.notice)
        return prepared

    monkeypatch.setattr(marking, "_prepare", pass_on_early)
    assert chat.heard_during_the_write() == [[3], [3]]


def test_a_storage_without_the_query_gets_the_earlier_requests(chat: Chat) -> None:
    ask, known = chat.port.ask, encode(PrepareMark(1, "", ""))[:4]

    def with_unknown_tag(kind, key, body, deadline_ms):
        return ask(kind, key, body.replace(known, known[:2] + b"\xff\xff"), deadline_ms)

    chat.port.ask = with_unknown_tag
    chat.done("/conversations/clearUnread", **MARK)
    chat.go_on(200)
    assert chat.heard() == [[3], [3]]


def test_a_page_takes_one_request_and_a_list_one_more_for_each_storage(chat: Chat) -> None:
    page = {"login_uid": "bob", "channel_id": "ann", "channel_type": 1}
    assert chat.requests_of("/channel/messagesync", **page) == ["MessagesQuery"]
    for number in range(20):
        chat.send(f"user-{number}")
    chat.go_on(500)
    chat.done("/conversation/sync", uid="bob", msg_count=1)
    asked = chat.requests_of("/conversation/sync", uid="bob", msg_count=1)
    leaders = set(chat.simulation._leaders())
    assert asked == ["ConversationsQuery", *["Together"] * len(leaders)]
