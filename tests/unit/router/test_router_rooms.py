"""The router's part of live rooms."""

from helpers.cores.router_rig import GATEWAY_1, GATEWAY_2, Rig, operation, to

from zmqim.bus.messages import Audience, Deliver, DeliverAck, RoomCount, Watching
from zmqim.chat.notices import MessageNotice
from zmqim.router import credits
from zmqim.router.rooms import ROOM_SILENCE_MS_MAX


def push(rig, sequence):
    """Return the sequences that each gateway gets. A doubt has the sequence 0."""
    body = operation(9, "launch", payload=b"x" * 1_000)
    rig.core.fanout.rooms.push(MessageNotice(9, "launch", sequence, sequence, 0, 0, body), None, 0)
    sends = rig.turn()
    return [
        [item.sequence for frame in to(sends, gateway, Deliver) for item in frame.items]
        for gateway in (GATEWAY_1, GATEWAY_2)
    ]


def sums(rig, gateway, viewers, request=0, **reactions):
    sends = rig.say(gateway, Watching([RoomCount("launch", viewers, reactions)], request))
    (answer,) = to(sends, gateway, Audience)
    return answer.rooms[0].viewers, answer.rooms[0].reactions


def test_each_gateway_gets_each_reaction_once_and_silence_ends_its_watch():
    rig = Rig()
    assert sums(rig, GATEWAY_1, 5) == (5, {})
    assert sums(rig, GATEWAY_2, 0, request=7) == (5, {})
    assert push(rig, 1) == [[1], []]
    assert sums(rig, GATEWAY_2, 2, fire=3) == (7, {"fire": 3})
    assert sums(rig, GATEWAY_1, 5, fire=1) == (7, {"fire": 4})
    rig.wait(ROOM_SILENCE_MS_MAX - 1_000)
    assert sums(rig, GATEWAY_2, 2) == (7, {"fire": 1})
    rig.wait(1_000)
    assert sums(rig, GATEWAY_2, 2) == (2, {})
    assert push(rig, 2) == [[], [2]]


def test_a_room_leaves_credit_to_other_chats_and_a_doubt_follows_its_loss(monkeypatch):
    monkeypatch.setattr(credits, "GATEWAY_CREDIT_BYTES", 4_000)
    rig = Rig()
    sums(rig, GATEWAY_1, 1)
    assert [push(rig, number)[0] for number in (1, 2, 3)] == [[1], [2], []]
    rig.say(GATEWAY_1, DeliverAck(3))
    assert push(rig, 4)[0] == [0, 4]
