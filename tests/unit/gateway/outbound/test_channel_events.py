"""The events of features reach sessions, and do no harm to gateways that do not know them."""

from __future__ import annotations

import json

import msgspec
from helpers.cores.gateway_rig import Rig, to_client
from msgspec.structs import replace

from zmqim.bus.messages import Delivery
from zmqim.chat.channels import person_channel_id
from zmqim.chat.encoding import encode
from zmqim.chat.features.messages.model import SendMessage
from zmqim.chat.notices import ChannelEvent, PushedEvents

CHANNEL = (1, person_channel_id("ada", "bob"))
STARRED = ChannelEvent(*CHANNEL, [], "starred", 7 << 16, b'{"count":2}')


def received(event):
    """Return the data of the packets for ada, for bob, and for an old client of bob."""
    rig = Rig()
    rig.up()
    rig.open_session(1, "ada")
    rig.open_session(2, "bob")
    rig.open_session(3, "bob", version=4)
    rig.deliver(Delivery(*CHANNEL, 0, 0, 0, encode(event), [1, 2, 3, 99]))
    effects = rig.turn()
    return [[json.loads(one.data) for one in to_client(effects, number)] for number in (1, 2, 3)]


def test_each_member_gets_the_body_with_the_channel_as_this_member_knows_it():
    data = {"count": 2, "channel_type": 1}
    assert received(STARRED) == [[data | {"channel_id": "bob"}], [data | {"channel_id": "ada"}], []]


def test_an_event_for_one_user_reaches_nobody_else():
    assert [len(one) for one in received(replace(STARRED, only="bob"))] == [0, 1, 0]


def test_a_body_that_is_no_json_object_is_dropped():
    assert received(replace(STARRED, body=b"[")) == [[], [], []]


def test_a_gateway_of_version_0_2_reads_an_empty_list_of_stream_events():
    read = msgspec.msgpack.decode(encode(STARRED), type=SendMessage | PushedEvents)
    assert read == PushedEvents(*CHANNEL, [])
