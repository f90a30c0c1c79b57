"""Replicas agree on new rules, whatever their versions and settings are."""

import pytest
from helpers.cores.chat_partition import Partition
from helpers.cores.storage_trio import ONE, Trio
from helpers.cores.storage_world import private, result_of

from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.codes import Reason
from zmqim.chat.later_rules import guarded
from zmqim.chat.operations import AddMembers, SendMessage, decode_operation
from zmqim.chat.results import Done, Rejected, Sent
from zmqim.errors import WireError
from zmqim.storage.sizes import Sizes

STRANGERS = private("eve", "bob", "1")
NO_FRIEND = Rejected(Reason.NOT_IN_WHITELIST)
KINDS = [ItemKind.WRITE, ItemKind.TRANSIENT]


def started(**sizes):
    trio = Trio(sizes=Sizes(rows_wait_ms=0, **sizes))
    trio.until(lambda: trio[ONE].core.multi_raft.know_log(0, 3))
    return trio


def outcome_of(trio, operation, kind=ItemKind.WRITE, friends_only=True):
    item = trio.item(kind, guarded(operation, friends_only, ()))
    trio.propose(ONE, item)
    return trio.answered(item)


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("at_gateway", [False, True])
def test_the_setting_of_the_gateway_or_of_the_leader_is_enough(kind, at_gateway):
    trio = started(friends_only=not at_gateway)
    assert result_of(outcome_of(trio, STRANGERS, kind, at_gateway)) == NO_FRIEND
    trio.until(trio.applied_alike)
    assert len(trio.digests()) == 1


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize(
    "message", [STRANGERS, *(SendMessage(one, "c", "eve", "1", b"") for one in (3, 5, 251))]
)
def test_nothing_is_logged_while_a_replica_is_old(kind, message):
    trio = started()
    for name, peer in trio[ONE].core.multi_raft.peers.by_name.items():
        trio.hold(name, ONE)
        peer.log_version = 2
    last = trio[ONE].last()
    assert outcome_of(trio, message, kind).code == OutcomeCode.UNAVAILABLE
    assert trio[ONE].last() == last


def test_a_plain_id_waits_for_old_routers():
    trio, members = started(), AddMembers(5, "c", ["ann"])
    old = ["router-1"]
    trio[ONE].core.proposals.rule_gate.outdated = lambda level: old
    assert outcome_of(trio, members).code == OutcomeCode.UNAVAILABLE
    old.clear()
    assert isinstance(result_of(outcome_of(trio, members)), Done)


@pytest.mark.parametrize("operation", [STRANGERS, AddMembers(3, "c", []), AddMembers(5, "c", [])])
def test_a_leader_that_knows_no_guard_cannot_read_the_operation(operation):
    with pytest.raises(WireError):
        decode_operation(guarded(operation, True, ()))


def test_an_unknown_type_is_served_but_stays_refused_in_an_old_log():
    message = SendMessage(251, "c", "ann", "1", b"", backend=True)
    assert isinstance(started().write(message), Sent)
    assert Partition().apply(message) == Rejected(Reason.CHANNEL_TYPE_NOT_SUPPORTED)
