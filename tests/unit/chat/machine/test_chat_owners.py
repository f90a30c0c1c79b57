"""A partition keeps the owners of a uid apart, and still agrees with replicas of version 0.2."""

from __future__ import annotations

import msgspec
from helpers.cores.chat_partition import Partition

from zmqim.chat.channels import person_channel_id
from zmqim.chat.codes import Stranger
from zmqim.chat.features.access.model import AccessQuery
from zmqim.chat.features.owners.model import SENDER_ERASED, BeginErasure, ForgetUser
from zmqim.chat.operations import AddMembers, EraseUser, SendMessage
from zmqim.chat.results import Sent, Strangers

PAIR = (1, person_channel_id("ann", "bob"))


def from_ann(number, **more):
    return SendMessage(*PAIR, "ann", number, b"hi", **more)


def test_a_fence_outlasts_a_restart_and_stops_only_earlier_owners():
    partition = Partition()
    partition.apply(BeginErasure("ann", 7))
    partition = Partition.copy_of(partition.state)
    results = {one: partition.apply(from_ann(str(one), owner=one)) for one in (-1, 0, 6, 7)}
    assert [owner for owner, result in results.items() if result == SENDER_ERASED] == [0, 6]


def test_the_erasure_of_an_older_gateway_lifts_the_fence():
    partition = Partition()
    partition.apply(BeginErasure("ann", 7))
    partition.apply(EraseUser("ann"))
    assert isinstance(partition.apply(from_ann("1", owner=0)), Sent)


def test_the_next_owner_is_a_stranger_to_the_peer():
    partition = Partition()
    partition.apply(from_ann("1"))
    partition.apply(ForgetUser(*PAIR, "ann", 0))
    partition = Partition.copy_of(partition.state)
    assert partition.apply(from_ann("2", stranger=int(Stranger.ASK))) == Strangers()
    assert not partition.query(AccessQuery("bob", [PAIR])).channels[0].has_peer_written


def test_a_join_after_the_start_of_the_erasure_is_for_the_next_owner():
    partition, groups = Partition(), [(2, "before"), (2, "after")]
    partition.apply(AddMembers(*groups[0], ["ann"]))
    begun = partition.apply(BeginErasure("ann", 7))
    partition.apply(AddMembers(*groups[1], ["ann"]))
    for group in groups:
        partition.apply(ForgetUser(*group, "ann", begun.log_index))
    found = partition.query(AccessQuery("ann", groups)).channels
    assert [one.has_joined for one in found] == [False, True]


def test_heads_and_markers_have_only_the_fields_of_version_0_2():
    partition = Partition()
    partition.apply(from_ann("1", owner=0))
    partition.apply(EraseUser("ann"))
    channel = partition.state.heads.find(*PAIR)
    bodies = channel.head.encode(), partition.state.messages.get(channel, 1).operation
    assert [len(msgspec.msgpack.decode(body)) for body in bodies] == [16, 14]
