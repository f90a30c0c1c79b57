"""A webhook that is behind reports the messages of a former group or owner as deleted."""

from __future__ import annotations

import base64

import pytest
from helpers.cores.storage_world import message
from helpers.cores.webhook_gateway import Gateway
from msgspec.structs import replace

from zmqim.chat.channels import route_key_of_channel
from zmqim.chat.codes import ListAction, MessageFlag
from zmqim.chat.features.long_changes.model import MEMBERS, ChangeSet, Disband, RenewGroup
from zmqim.chat.features.owners.model import BeginErasure
from zmqim.chat.operations import SendMessage, UpsertChannel
from zmqim.topology.behaviours import Behaviours

pytestmark = pytest.mark.promise("P32")


def _renew(gateway: Gateway, *uids: str) -> None:
    flags = UpsertChannel(2, "g", reopens=True)
    change = ChangeSet(2, "g", MEMBERS, ListAction.ADD, list(uids), flags=flags)
    for operation in (Disband(2, "g"), RenewGroup(2, "g", change)):
        gateway.world.write(route_key_of_channel(2, "g"), operation)
    for _ in range(20):
        gateway.world.turn(100)
    assert not gateway.world.core.partitions[0].state.long_changes.under_way


def _send(gateway: Gateway, send: SendMessage) -> int:
    """Return the id of the message."""
    gateway.world.send(send)
    return gateway.world.core.partitions[0].state.applied.last_message_id


def _stored(gateway: Gateway) -> list[tuple[int, int, bytes, int]]:
    return [
        (
            one["message_id"],
            one["message_seq"],
            base64.b64decode(one["payload"]),
            one.get("is_deleted", 0),
        )
        for event, body in gateway.told
        if event == "msg.notify"
        for one in body
    ]


@pytest.mark.parametrize("flags", [0, int(MessageFlag.SYNC_ONCE)], ids=["message", "command"])
@pytest.mark.parametrize("skips_hidden", [False, True])
def test_the_messages_of_former_groups_arrive_once_as_deleted_and_ring_for_nobody(
    skips_hidden: bool, flags: int
) -> None:
    gateway = Gateway(behaviours=Behaviours(offline_skips_hidden=skips_hidden))
    gateway.world.add("g", "ada", "bob")
    gateway.step()
    ids = []
    for text in (b"first", b"second", b"present"):
        if ids:
            _renew(gateway, "ada", "bob", "kim")
        # Each group uses the same client_msg_no, and has a retry and a rejected message.
        send = replace(message("ada", "g", "welcome", text), flags=flags)
        gateway.world.send(replace(send, from_uid="stranger"))
        ids.append(_send(gateway, send))
        gateway.world.send(send)
    gateway.step()
    assert _stored(gateway) == [
        (ids[0], 1, b"{}", 1),
        (ids[1], 2, b"{}", 1),
        (ids[2], 3, b"present", 0),
    ]
    assert [body["message_seq"] for event, body in gateway.told if event == "msg.offline"] == [3]


def test_retention_also_removes_the_messages_of_a_former_group() -> None:
    gateway = Gateway()
    state = gateway.world.core.partitions[0].state
    gateway.world.add("g", "ada")
    gateway.step()
    _send(gateway, message("ada", "g", "1"))
    too_old = state.applied.hlc
    kept = _send(gateway, message("ada", "g", "2"))
    _renew(gateway, "ada")
    state.retention.expire(((2, too_old),))
    gateway.step()
    assert _stored(gateway) == [(kept, 2, b"{}", 1)]


def test_an_erased_message_arrives_although_the_next_owner_has_used_its_number() -> None:
    gateway = Gateway()
    gateway.world.add("g", "ada")
    gateway.step()
    send = message("ada", "g", "1", b"erased")
    erased = _send(gateway, send)
    gateway.world.send(send)
    gateway.world.write(route_key_of_channel(2, "g"), BeginErasure("ada", 1))
    present = _send(gateway, replace(send, payload=b"present", owner=1))
    gateway.step()
    assert _stored(gateway) == [(erased, 1, b"{}", 1), (present, 2, b"present", 0)]


def test_a_renewal_clears_the_copy_of_the_former_group() -> None:
    gateway = Gateway(events=("msg.updated",), behaviours=Behaviours(updated_tells_removals=True))
    gateway.world.add("g", "ada")
    gateway.step()
    for number in "12":
        _send(gateway, message("ada", "g", number))
    _renew(gateway, "ada")
    _send(gateway, message("ada", "g", "3"))
    # The group is not disbanded now, so this only adds a member.
    flags = UpsertChannel(2, "g", reopens=True)
    adding = RenewGroup(2, "g", ChangeSet(2, "g", MEMBERS, ListAction.ADD, ["bob"], flags=flags))
    gateway.world.write(route_key_of_channel(2, "g"), adding)
    gateway.step()
    told = [one for event, body in gateway.told if event == "msg.updated" for one in body]
    assert [(one["kind"], one["channel_id"], one["message_seq"]) for one in told] == [
        ("clear", "g", 2)
    ]
