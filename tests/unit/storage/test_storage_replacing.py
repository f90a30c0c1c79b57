"""The meta group in three storages grants starts and replaces lost disks.

A storage with an empty disk comes back under its old name. The meta group registers the new disk.
Every group, also the meta group, removes the dead replica and adds one with a new id. Then the
cluster is whole again, even if any process dies during the replacement.
"""

from __future__ import annotations

from collections.abc import Callable

import pytest
from helpers.cores import storage_world
from helpers.cores.storage_trio import NAMES, ONE, THREE, TWO, Trio
from helpers.cores.storage_world import (
    ROUTER,
    StorageWorld,
    ack_of,
    message,
    record_of,
    ring,
    storage_peer,
    uuid_of,
)
from msgspec.structs import replace as replace_fields

from zmqim.bus.effects import BusSend
from zmqim.bus.messages import Message
from zmqim.bus.replication import (
    Append,
    Appends,
    BootCode,
    BootRequest,
    BootResult,
    ChangeCode,
    ChangeGroup,
    ChangeResult,
    GroupReports,
    LayoutProposal,
    LayoutRefused,
    RemovedReplicas,
    VoteRequest,
    VoteResult,
)
from zmqim.chat.encoding import encode
from zmqim.chat.results import Sent
from zmqim.errors import NotAdmitted
from zmqim.ids import NodeName
from zmqim.limits import FOLLOWER_APPLY_MS, LEADER_SILENCE_MS, REPORT_MS, SETTLED_MS
from zmqim.replication.meta.boot import VOTE_WITHOUT_GRANT_MS
from zmqim.replication.meta.operations import PublishLayout
from zmqim.replication.meta.rows import NodeState
from zmqim.replication.meta.state import MetaState
from zmqim.replication.raft.config import StepKind
from zmqim.replication.raft.log import LogExtent
from zmqim.replication.raft.replica_meta import ReplicaMeta, ReplicaStatus
from zmqim.storage.cluster.meta_group import BOOT_REQUESTS_MAX, REFUSALS_MAX, proposal_id
from zmqim.storage.disk.memory import MemoryRowStore
from zmqim.storage.sizes import Sizes
from zmqim.topology.layout import Layout

pytestmark = [pytest.mark.slow, pytest.mark.compiled]

META = 2
"""Number of the meta group in a cluster with two partitions."""
GROUPS = (0, 1, META)
INITIAL_REPLICAS = 9
"""Replica ids that were assigned at the bootstrap of the cluster."""


@pytest.fixture
def trio() -> Trio:
    """Two partitions with messages in them. The starts of all storages are granted."""
    trio = Trio(2)
    trio.until(lambda: is_whole(trio))
    trio.add(trio.channel(), "alice")
    trio.write(message("alice", trio.channel(), "1"))
    return trio


def wait_reasons(trio: Trio) -> list[str]:
    """Return the reasons why the starts of storages still wait."""
    living = [member.core for member in trio.members.values() if member.is_alive]
    return [core.registry.wait_reason for core in living if core.registry.wait_reason]


def meta_leader(trio: Trio) -> NodeName | None:
    """Return the living storage that leads and serves the meta group."""
    found = []
    for name, member in trio.members.items():
        group = member.core.registry.group
        if member.is_alive and group is not None and group.raft.serving:
            found.append((group.raft.term, name))
    return max(found)[1] if found else None


def state_of(trio: Trio) -> MetaState:
    """Return the state of the meta group on its leader."""
    leader = meta_leader(trio)
    assert leader is not None
    group = trio[leader].core.registry.group
    assert group is not None
    return group.state


def is_whole(trio: Trio) -> bool:
    """Return True if every group has three up-to-date voters on the present disks, and
    the driver has no task."""
    if meta_leader(trio) is None or wait_reasons(trio):
        return False
    disks = {name: trio[name].peer.node_uuid for name in NAMES}
    for number in GROUPS:
        cores = [trio[name].core.multi_raft.cores.get(number) for name in NAMES]
        for core in cores:
            if core is None or core.config.learners:
                return False
            if {place.name: place.node_uuid for place in core.config.voters} != disks:
                return False
        if len({(core.last, core.commit, core.applied) for core in cores if core}) != 1:
            return False
    return not state_of(trio).replacing


def replica_of(trio: Trio, name: NodeName, number: int) -> int:
    """Return the id of the storage's replica of the group; 0 if the storage has none."""
    core = trio[name].core.multi_raft.cores.get(number)
    return 0 if core is None else core.replica


def replace(trio: Trio, name: NodeName) -> None:
    """Lose the disk of that name, and start a storage with an empty disk under the same name."""
    trio.lose_disk(name)
    trio.run(1_000)
    trio.boot(name)


def tell(trio: Trio, name: NodeName, source: NodeName, message: Message) -> list[Message]:
    """Send a message from `source` to `name`, and return the answers of the next turn."""
    trio[name].core.receive(trio.now, source, message)
    return [
        effect.message
        for effect in trio.turn(name)
        if isinstance(effect, BusSend) and effect.to == source
    ]


# ---- starts --------------------------------------------------------------------------------------


def test_the_meta_group_grants_and_records_every_start(trio: Trio) -> None:
    for incarnation in (1, 2):
        nodes = {node.name: node for node in state_of(trio).nodes.values()}
        granted = {name: node.incarnation for name, node in nodes.items()}
        assert granted == {ONE: 1, TWO: 1, THREE: incarnation}
        assert {node.state for node in nodes.values()} == {NodeState.MEMBER}
        if incarnation == 1:
            trio.crash(THREE)
            trio.boot(THREE)
            trio.until(lambda: is_whole(trio))


@pytest.mark.promise("P1")
def test_a_storage_without_a_grant_neither_votes_nor_starts_elections(trio: Trio) -> None:
    trio.run(100)
    before = {name: trio.group(name).raft.term for name in (TWO, THREE)}
    for name in NAMES:
        trio.crash(name)
    trio.boot(TWO)
    trio.boot(THREE)
    # Only the messages of the meta group pass, so it elects a leader but grants no start.
    pass_on = trio._put

    def put(name: NodeName, to: NodeName, message: Message, effect: BusSend) -> None:
        if not isinstance(message, BootRequest | BootResult):
            pass_on(name, to, message, effect)

    trio._put = put  # type: ignore[method-assign]
    for name in (TWO, THREE):
        trio[name].core.registry._storages = ()
        trio[name].core.registry._boot._storages = [ONE]
    trio.run(VOTE_WITHOUT_GRANT_MS - 1)
    votes = [
        effect.message
        for name in (TWO, THREE)
        for effects in trio[name].turns
        for effect in effects
        if isinstance(effect, BusSend) and isinstance(effect.message, VoteRequest | VoteResult)
    ]
    assert {vote.partition for vote in votes} == {META}
    assert {name: trio.group(name).raft.term for name in (TWO, THREE)} == before
    trio.until(lambda: trio.leader() is not None)


def test_a_storage_whose_incarnation_was_granted_before_is_a_copy_and_ends(trio: Trio) -> None:
    trio.crash(THREE)
    trio.boot(THREE)
    trio.until(lambda: is_whole(trio))
    trio.crash(THREE)
    trio[THREE].incarnation = 0  # The folder is reset to before the first incarnation.
    trio.boot(THREE)
    with pytest.raises(NotAdmitted, match="incarnation 1 of storage-3 was granted before"):
        trio.until(lambda: trio[THREE].core.multi_raft.may_vote)
    assert not trio[THREE].core.multi_raft.may_vote


def test_a_disk_whose_name_belongs_to_another_disk_now_is_refused(trio: Trio) -> None:
    trio.crash(THREE)
    old = trio[THREE]
    kept = (old.journal, old.rows, old.incarnation)
    replace(trio, THREE)
    trio.until(lambda: is_whole(trio))
    trio.crash(THREE)
    old.journal, old.rows, old.incarnation = kept
    old.node_uuid = None
    trio.boot(THREE)
    with pytest.raises(NotAdmitted, match="was given to a new disk"):
        trio.until(lambda: trio[THREE].core.multi_raft.may_vote)


def test_a_storage_with_an_older_incarnation_than_the_last_one_gets_no_link(trio: Trio) -> None:
    core = trio[ONE].core
    core.peer_down(trio.now, THREE)
    core.peer_up(trio.now, storage_peer(THREE, 3))
    core.peer_down(trio.now, THREE)
    core.peer_up(trio.now, storage_peer(THREE, 2))
    assert core.counters["stale_lives"] == 1
    assert THREE not in core.multi_raft.peers.disks()
    trio.turn(ONE)
    trio.crash(ONE)
    trio.boot(ONE)
    core = trio[ONE].core
    assert core.counters["stale_lives"] == 1, "the journal remembers the third life"
    assert THREE not in core.multi_raft.peers.disks()
    assert TWO in core.multi_raft.peers.disks()


def test_a_follower_of_the_meta_group_names_the_leader(trio: Trio) -> None:
    leader = meta_leader(trio)
    follower = next(name for name in NAMES if name != leader)
    asked = BootRequest("storage-9", b"9" * 16, 1, b"start", "zone", 1)
    assert BootResult(b"start", BootCode.NOT_LEADER, str(leader)) in tell(
        trio, follower, ONE if follower != ONE else TWO, asked
    )


def test_an_unknown_storage_name_is_refused_for_good(trio: Trio) -> None:
    leader = meta_leader(trio)
    assert leader is not None
    requester = next(name for name in NAMES if name != leader)
    results: list[BootResult] = []
    pass_on = trio._put

    def put(name: NodeName, to: NodeName, message: Message, effect: BusSend) -> None:
        if isinstance(message, BootResult):
            results.append(message)
        pass_on(name, to, message, effect)

    trio._put = put  # type: ignore[method-assign]
    asked = BootRequest("storage-9", b"9" * 16, 1, b"start", "zone", 1)
    trio[leader].core.receive(trio.now, requester, asked)
    trio.until(lambda: bool(results))
    assert (results[0].code, results[0].start) == (BootCode.REFUSED, b"start")
    assert "no storage of this cluster is named storage-9" in results[0].text


def test_the_number_of_waiting_start_requests_is_limited(trio: Trio) -> None:
    leader = meta_leader(trio)
    assert leader is not None
    trio.cut(leader)
    group = trio[leader].core.registry.group
    assert group is not None
    before = group.raft.last
    for number in range(2 * BOOT_REQUESTS_MAX):
        start = number.to_bytes(16, "big")
        asked = BootRequest(leader, trio[leader].peer.node_uuid, number + 2, start, "zone", 1)
        trio[leader].core.receive(trio.now, TWO if leader != TWO else ONE, asked)
    trio.turn(leader)
    assert group.raft.last == before + 2 * BOOT_REQUESTS_MAX, "two entries for each that waits"


# ---- replacing a lost disk -----------------------------------------------------------------------


@pytest.mark.promise("P1")
@pytest.mark.promise("P7")
@pytest.mark.parametrize("name", NAMES)
def test_an_empty_disk_under_an_old_name_gets_a_replica_of_every_group(
    trio: Trio, name: NodeName
) -> None:
    old = {number: replica_of(trio, name, number) for number in GROUPS}
    replace(trio, name)
    trio.until(lambda: is_whole(trio))
    assert len({one.core.held_replicas.heads_max for one in trio.members.values()}) == 1
    assert len(trio.digests()) == 1
    fresh = {number: replica_of(trio, name, number) for number in GROUPS}
    assert sorted(fresh.values()) == [INITIAL_REPLICAS + n for n in (1, 2, 3)]
    assert set(old.values()).isdisjoint(fresh.values())
    # The new replicas are full voters: each of the two other storages may now be lost.
    other = next(one for one in NAMES if one != name)
    trio.crash(other)
    trio.until(lambda: trio.leader() is not None)
    again = trio.write(message("alice", trio.channel(), "1"))
    assert isinstance(again, Sent)
    assert again.duplicate


@pytest.mark.promise("P1")
@pytest.mark.promise("P7")
def test_one_disk_after_the_other_may_be_lost(trio: Trio) -> None:
    for number, name in enumerate((TWO, ONE, THREE, TWO)):
        replace(trio, name)
        trio.until(lambda: is_whole(trio))
        assert isinstance(trio.write(message("alice", trio.channel(), f"after {number}")), Sent)
    trio.until(trio.applied_alike)
    assert len(trio.digests()) == 1
    states = [node.state for node in state_of(trio).nodes.values()]
    assert sorted(states) == [NodeState.MEMBER] * 3 + [NodeState.GONE] * 4


def test_a_disk_is_replaced_only_when_the_old_one_is_known_to_be_down(trio: Trio) -> None:
    trio.run(SETTLED_MS)
    leader = meta_leader(trio)
    assert leader is not None
    other = next(name for name in NAMES if name != leader)
    asked = BootRequest(other, b"copy" * 4, 1, b"start", "zone", 1)
    results = [one for one in tell(trio, leader, other, asked) if isinstance(one, BootResult)]
    assert [(one.code, one.text) for one in results] == [
        (BootCode.WAIT, f"waits until the former disk of {other} is known to be down")
    ]


def _registered(trio: Trio) -> bool:
    return bool(meta_leader(trio) and state_of(trio).replacing)


def _removed(trio: Trio) -> bool:
    return _registered(trio) and len(state_of(trio).groups[0].config.voters) == 2


def _learning(trio: Trio) -> bool:
    return _registered(trio) and bool(state_of(trio).groups[META].config.learners)


def _promoted(trio: Trio) -> bool:
    return _removed(trio) is False and any(
        replica > INITIAL_REPLICAS for replica in state_of(trio).groups[0].config.places
    )


@pytest.mark.promise("P1")
@pytest.mark.promise("P7")
@pytest.mark.parametrize("moment", [_registered, _removed, _learning, _promoted])
@pytest.mark.parametrize("victim", ["leader", "new", "other"])
def test_a_replacement_finishes_even_if_a_storage_dies_meanwhile(
    trio: Trio, moment: Callable[[Trio], bool], victim: str
) -> None:
    replace(trio, THREE)
    trio.until(lambda: moment(trio))
    leader = meta_leader(trio)
    assert leader is not None
    other = next(name for name in NAMES if name not in (leader, THREE))
    name = {"leader": leader, "new": THREE, "other": other}[victim]
    trio.crash(name)
    trio.run(2_000)
    trio.boot(name)
    trio.until(lambda: is_whole(trio))
    assert len(trio.digests()) == 1
    again = trio.write(message("alice", trio.channel(), "1"))
    assert isinstance(again, Sent)
    assert (again.sequence, again.duplicate) == (1, True)


def test_a_new_disk_that_is_lost_while_it_is_filled_is_replaced_too(trio: Trio) -> None:
    replace(trio, THREE)
    trio.until(lambda: _learning(trio))
    replace(trio, THREE)
    trio.until(lambda: is_whole(trio))
    assert len(trio.digests()) == 1
    assert min(replica_of(trio, THREE, number) for number in GROUPS) > INITIAL_REPLICAS


# ---- adding and removing replicas ----------------------------------------------------------------


def _remove(trio: Trio, name: NodeName, number: int = 0) -> None:
    """Ask the leader of the group to remove the replica of `name`."""
    leader = trio.leader(number)
    assert leader is not None
    core = trio[leader].core.multi_raft.cores[number]
    place = core.config.places[replica_of(trio, name, number)]
    change = ChangeGroup(
        number,
        core.identity.group,
        StepKind.REMOVE,
        core.conf_id,
        place.replica,
        place.name,
        place.node_uuid,
    )
    requester = next(one for one in NAMES if one != leader)
    answers = [
        one for one in tell(trio, leader, requester, change) if isinstance(one, ChangeResult)
    ]
    assert [(one.code, one.text) for one in answers] == [(ChangeCode.APPENDED, "")]


@pytest.mark.promise("P6")
def test_a_removed_leader_steps_down_and_another_one_is_elected_soon(trio: Trio) -> None:
    assert trio.leader(0) == ONE
    _remove(trio, ONE)
    trio.until(lambda: 0 not in trio[ONE].core.partitions)
    began = trio.now
    trio.until(lambda: any(trio.group(name).raft.serving for name in (TWO, THREE)))
    assert trio.now - began < LEADER_SILENCE_MS


def test_the_log_of_a_removed_replica_leaves_the_disk(trio: Trio) -> None:
    assert trio.group(THREE).size.bytes_kept
    _remove(trio, THREE)
    trio.until(lambda: 0 not in trio[THREE].core.partitions)
    trio.run(1)
    assert trio[THREE].journal.load()[0].extent == LogExtent()
    core = trio[THREE].core
    left = [core.held_replicas.replica(number) for number in core.multi_raft.cores]
    assert core._log_trimmer.bytes_kept == sum(one.size.bytes_kept for one in left if one)


def test_a_leader_that_hands_over_takes_no_new_description(trio: Trio) -> None:
    """The storage that proposed the description asks the next leader."""
    name = meta_leader(trio)
    assert name is not None
    core = trio[name].core
    core.multi_raft.hand_away(trio.now, META)
    assert not core.multi_raft.cores[META].accepts
    last = core.multi_raft.cores[META].last
    publish = PublishLayout("", Layout(2, b"", (), (), (), ()))
    core.receive(trio.now, ONE, LayoutProposal(encode(publish)))
    trio.turn(name)
    assert core.multi_raft.cores[META].last == last


def unsound(text: str, version: int = 2) -> PublishLayout:
    """Return a proposal that the meta group refuses."""
    return PublishLayout(text, Layout(version, b"", (), (), (), ()))


def test_each_proposal_has_its_own_refusal(trio: Trio) -> None:
    name = next(one for one in NAMES if one != meta_leader(trio))
    registry = trio[name].core.registry
    first, second = unsound("first"), unsound("second")
    registry.propose_layout(trio.now, first)
    trio.turn(name)
    registry.propose_layout(trio.now, second)
    trio.until(lambda: bool(registry.refusals))
    assert registry.refusals.keys() == [proposal_id(first)]
    assert registry.is_proposing
    trio.until(lambda: not registry.is_proposing)
    assert set(registry.refusals.keys()) == {proposal_id(first), proposal_id(second)}
    assert registry.refusals[proposal_id(second)] == "the layout does not fit this cluster"
    assert registry.refusal == "the layout does not fit this cluster"
    registry.propose_layout(trio.now, first)
    assert registry.refusals.keys() == [proposal_id(second)]


def test_a_proposal_for_a_version_that_the_cluster_has_gets_no_refusal(trio: Trio) -> None:
    registry = trio[ONE].core.registry
    registry.propose_layout(trio.now, unsound("late", version=1))
    trio.turn(ONE)
    trio.run(500)
    assert (registry.refusals.keys(), registry.is_proposing) == ([], True)


def test_a_storage_keeps_a_bounded_number_of_refusals(trio: Trio) -> None:
    core = trio[ONE].core
    for number in range(REFUSALS_MAX + 1):
        proposal = unsound(str(number))
        core.registry.propose_layout(trio.now, proposal)
        core.receive(trio.now, TWO, LayoutRefused(2, "a reason", proposal_id(proposal)))
        trio.turn(ONE)
        assert not core.registry.is_proposing
    assert len(core.registry.refusals) == REFUSALS_MAX


def test_a_replica_that_is_removed_before_it_has_applied_everything_needs_no_more_turns(
    trio: Trio,
) -> None:
    core = trio[THREE].core
    trio.put(ONE, message("alice", trio.channel(), "2"))
    trio.until(lambda: bool(core._backlog._waiting))
    leader = meta_leader(trio)
    assert leader is not None
    core.receive(trio.now, leader, RemovedReplicas([(0, replica_of(trio, THREE, 0))]))
    trio.until(lambda: 0 not in core.partitions)
    trio.run(2 * FOLLOWER_APPLY_MS)
    trio.turn(THREE)
    wake = core.next_wake()
    assert wake is None or wake > trio.now


def test_a_replica_that_is_removed_during_its_snapshot_leaves_no_file(trio: Trio) -> None:
    core, files = trio[THREE].core, trio[THREE].segments.files
    _remove(trio, THREE)
    trio.until(lambda: 0 not in core.partitions)
    trio.cut(THREE)
    trio.run(3 * Sizes().seal_check_ms)
    trio.heal()
    trio.until(lambda: 0 in core.partitions)
    files[0, "000009-0123456789abcdef.segment"] = b"the first file of a snapshot"
    trio.cut(THREE)
    core.held_replicas.give_up(0, replica_of(trio, THREE, 0))
    trio.run(3 * Sizes().seal_check_ms)
    assert 0 not in core.partitions
    assert not files


def test_a_removed_replica_is_given_up_and_its_id_is_never_used_again(trio: Trio) -> None:
    old = replica_of(trio, THREE, 0)
    group = trio.group(ONE).raft.identity.group
    _remove(trio, THREE)
    trio.until(lambda: 0 not in trio[THREE].core.partitions)
    trio.run(1)
    body = trio[THREE].journal.load()[0].replica_meta
    assert body is not None
    meta = ReplicaMeta.decode(body)
    assert (meta.status, meta.replica_id_min) == (ReplicaStatus.REMOVED, old + 1)
    feed = Append(0, group, 1, old, 1, 0, 0, 0, 0, [])
    for _ in range(2):
        trio[THREE].core.receive(trio.now, ONE, Appends([feed]))
        trio.turn(THREE)
        assert 0 not in trio[THREE].core.partitions, "an old Append makes no replica"
        trio.crash(THREE)
        trio.boot(THREE)
    trio.until(lambda: is_whole(trio))
    assert replica_of(trio, THREE, 0) > INITIAL_REPLICAS
    assert len(trio.digests()) == 1


@pytest.mark.promise("P1")
@pytest.mark.promise("P8")
def test_replicas_without_rows_and_early_log_entries_get_rows_or_are_replaced() -> None:
    trio = Trio(2, sizes=Sizes(entries_kept=4, rows_wait_ms=0))
    trio.until(lambda: is_whole(trio))
    trio.add(trio.channel(), "alice")
    for number in range(24):
        trio.write(message("alice", trio.channel(), str(number)))
        term = trio.group(ONE).raft.term
        trio[ONE].core.receive(trio.now, ROUTER, ack_of(0, term, trio.group(ONE).raft.last))
        trio.run(100)
    trio.until(lambda: trio.group(THREE).raft.log.extent.first > 2)
    trio.crash(THREE)
    trio[THREE].rows = MemoryRowStore()
    trio.boot(THREE)
    assert trio.group(THREE).raft.is_rowless
    trio.until(lambda: is_whole(trio))
    assert trio.group(THREE).raft.has_rows
    assert len(trio.digests()) == 1


def test_only_a_leader_with_the_right_group_uuid_can_create_a_replica(trio: Trio) -> None:
    _remove(trio, THREE)
    trio.until(lambda: 0 not in trio[THREE].core.partitions)
    group = trio.group(ONE).raft.identity.group
    cut = VoteRequest(0, group, 1, 99, 9, 0, 0, False, False)
    foreign = Append(0, b"another!", 1, 99, 9, 0, 0, 0, 0, [])
    unknown = Append(META + 1, group, 1, 99, 9, 0, 0, 0, 0, [])
    for stray in (cut, Appends([foreign]), Appends([unknown])):
        trio[THREE].core.receive(trio.now, ONE, stray)
        trio.turn(THREE)
        assert sorted(trio[THREE].core.multi_raft.cores) == [1, META]
    feed = Append(0, group, 1, 99, 9, 0, 0, 0, 0, [])
    trio[THREE].core.receive(trio.now, ONE, Appends([foreign, feed, unknown]))
    trio.turn(THREE)
    core = trio[THREE].core.multi_raft.cores[0]
    assert (core.replica, core.is_voter, core.last) == (99, False, 0)


def test_changes_that_do_not_fit_are_refused_with_a_reason(trio: Trio) -> None:
    core = trio.group(ONE).raft
    place = core.config.places[replica_of(trio, THREE, 0)]
    member = (place.replica, place.name, place.node_uuid)
    changes = [
        ChangeGroup(0, b"another!", StepKind.REMOVE, core.conf_id, *member),
        ChangeGroup(9, core.identity.group, StepKind.REMOVE, core.conf_id, *member),
        ChangeGroup(0, core.identity.group, StepKind.REMOVE, core.conf_id + 7, *member),
    ]
    texts = []
    for change in changes:
        for answer in tell(trio, ONE, TWO, change):
            if isinstance(answer, ChangeResult):
                assert answer.code == ChangeCode.REFUSED
                texts.append(answer.text)
    assert texts == [
        "no replica of that group is here",
        "no replica of that group is here",
        f"the configuration is {core.conf_id}, not {core.conf_id + 7}",
    ]
    follower = ChangeGroup(0, core.identity.group, StepKind.REMOVE, core.conf_id, *member)
    (refusal,) = [one for one in tell(trio, TWO, ONE, follower) if isinstance(one, ChangeResult)]
    assert refusal.text == "the partition has just got a new leader"


# ---- status --------------------------------------------------------------------------------------


def test_the_status_of_a_leader_shows_its_followers_and_of_a_follower_its_leader(
    trio: Trio,
) -> None:
    trio.until(lambda: meta_leader(trio) == ONE and trio.leads(ONE))
    trio.run(200)
    leads = {one["id"]: one for one in trio[ONE].core.statuses(trio.now)}
    assert sorted(map(str, leads)) == ["0", "1", "meta"]
    for number, told in leads.items():
        assert (told["role"], told["leader"], told["serving"]) == ("leader", ONE, True)
        assert told["replicas_wanted"] == 3
        assert told["last"] == told["commit"] == told["applied"]
        voters = [(one["name"], one["match_lag"], one["state"]) for one in told["voters"]]
        assert voters == [(ONE, 0, "leader"), (TWO, 0, "replicating"), (THREE, 0, "replicating")]
        assert told["learners"] == [], number
    follows = {one["id"]: one for one in trio[TWO].core.statuses(trio.now)}
    assert {(one["role"], one["leader"]) for one in follows.values()} == {("follower", ONE)}
    assert not any("voters" in one for one in follows.values())
    trio.crash(THREE)
    trio.write(message("alice", trio.channel(), "2"))
    told = trio[ONE].core.statuses(trio.now)[0]
    state = {one["name"]: (one["match_lag"], one["state"]) for one in told["voters"]}
    assert state == {ONE: (0, "leader"), TWO: (0, "replicating"), THREE: (1, "down")}


def test_the_status_shows_candidates_and_learners(trio: Trio) -> None:
    trio.crash(ONE)
    trio.cut(TWO)
    trio.until(lambda: not trio.group(TWO).raft.leader)
    told = {one["id"]: one["role"] for one in trio[TWO].core.statuses(trio.now)}
    assert told[0] == "candidate"
    trio.heal()
    trio.boot(ONE)
    trio.until(lambda: is_whole(trio))
    replace(trio, THREE)
    roles: set[str] = set()

    def learns() -> bool:
        roles.update(one["role"] for one in trio[THREE].core.statuses(trio.now))
        return is_whole(trio)

    trio.until(learns)
    assert "learner" in roles


def test_a_single_storage_is_its_own_meta_group() -> None:
    world = StorageWorld(ring(1))
    told = {one["id"]: one for one in world.core.statuses(world.now)}
    assert told["meta"]["role"] == told[0]["role"] == "leader"
    assert told["meta"]["replicas_wanted"] == 1
    assert world.core.registry.wait_reason == ""
    assert [send for send in world.sent if send.to != ROUTER] == []


def test_a_storage_from_before_a_recovery_must_stop_and_replaces_nobody(
    trio: Trio, monkeypatch: pytest.MonkeyPatch
) -> None:
    recovered = replace_fields(record_of(trio.document), former=(uuid_of(THREE),))
    for name in NAMES:
        trio.crash(name)
    with monkeypatch.context() as patch:
        patch.setattr(storage_world, "record_of", lambda document: recovered)
        trio.boot(ONE)
        trio.boot(TWO)
    trio.run(2 * SETTLED_MS)
    trio.boot(THREE)
    with pytest.raises(NotAdmitted, match="from before `zmqim recover`"):
        trio.run(SETTLED_MS)
    for name in (ONE, TWO):
        assert THREE not in trio[name].core.multi_raft.peers.disks()


def test_steps_wait_for_no_timer_and_cause_no_reports_on_all_groups() -> None:
    trio = Trio(16)
    trio.run(1_000)
    trio[ONE].core.multi_raft.preference[16] = trio[TWO].core.multi_raft.preference[16] = (TWO,)
    trio.until(lambda: meta_leader(trio) == TWO)
    trio.run(SETTLED_MS)
    replace(trio, THREE)
    trio.until(lambda: bool(state_of(trio).replacing))
    began, trio[ONE].turns = trio.now, []
    trio.until(lambda: not state_of(trio).replacing)
    sent = [one.message for turn in trio[ONE].turns for one in turn if isinstance(one, BusSend)]
    whole = [one for one in sent if isinstance(one, GroupReports) and len(one.groups) == 16]
    assert 0 < len(whole) <= (trio.now - began) // REPORT_MS + 1
    assert trio.now - began < 5_000
