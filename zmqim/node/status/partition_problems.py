"""Problems in `zmqim status` about replicas. docs/reference/alerts.md says what to do about each.

*Problems* need attention. *Notes* only say what this host cannot know. Partitions with the same
problem share a description, so that 64 partitions do not flood the terminal.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from collections.abc import Set as AbstractSet
from dataclasses import dataclass
from math import ceil

from zmqim.base.formats.words import listed
from zmqim.limits import KB, MB
from zmqim.node.status.kinds import NO_LEADER, PARTITION_STOPPED, REPLICA_MISSING
from zmqim.node.status.partitions import META, Partition, Replica, Source
from zmqim.node.status.problem import Problem, of_kind

NAMED_MAX = 5
"""Maximum number of partitions that a description names. When reached: further partitions are
summarised."""

Ids = Sequence[int | str]


@dataclass(frozen=True, slots=True)
class Surroundings:
    """The processes as `zmqim status` knows them, to explain the problems of partitions."""

    states: Mapping[str, str]
    """State of every process by name: alive, down, …"""
    storages: AbstractSet[str]
    known: AbstractSet[str]
    """The storage nodes of this host, and those of other hosts that have answered."""

    @property
    def is_complete(self) -> bool:
        """True if `status` could ask each storage node."""
        return self.known == self.storages

    def absence(self, name: str) -> str:
        """Return why a voter does not answer its leader."""
        state = self.states.get(name, "alive")
        if state in ("alive", "suspect"):
            return f"{name} runs but its replica does not answer the leader"
        return f"{name} {'has' if state in ('left', 'failed') else 'is'} {state}"


def problems(partitions: Sequence[Partition], around: Surroundings) -> list[Problem]:
    """Return the problems of the partitions, the most serious first. An unreported partition is a
    problem only if `status` could ask each storage node."""
    return [
        *of_kind(PARTITION_STOPPED, _stopped(partitions)),
        *of_kind(NO_LEADER, _without_leader(partitions, around)),
        *of_kind(NO_LEADER, _silent_leaders(partitions, around)),
        *of_kind(NO_LEADER, _not_serving(partitions)),
        *_short(partitions, around),
        *of_kind(REPLICA_MISSING, _damaged(partitions)),
        *of_kind(REPLICA_MISSING, _lacking_segments(partitions)),
        *of_kind(REPLICA_MISSING, _behind(partitions)),
        *of_kind(REPLICA_MISSING, _joining(partitions)),
        *of_kind(REPLICA_MISSING, _unsure(partitions)),
        *of_kind(NO_LEADER, _unknown(partitions) if around.is_complete else ()),
    ]


def notes(partitions: Sequence[Partition], around: Surroundings) -> list[str]:
    """Return notes about the partitions whose leader or replicas did not report to this host.
    Return none if `status` could ask each storage node."""
    if around.is_complete:
        return []
    elsewhere = [
        one.id
        for one in partitions
        if one.source is Source.FOLLOWERS and one.leader and one.leader not in around.known
    ]
    found = []
    if elsewhere:
        found.append(
            f"{named(elsewhere)} {_be(elsewhere)} led on other hosts: how far the replicas are is "
            "known there."
        )
    return found + _unknown(partitions)


def _stopped(partitions: Sequence[Partition]) -> list[str]:
    """Describe the partitions with a replica that cannot apply a log entry. The first NAMED_MAX
    each get a description with their earliest such entry, and the rest share one."""
    stopped = [one for one in partitions if one.stopped]
    descriptions = []
    for one in stopped[:NAMED_MAX]:
        first = min(one.stopped, key=lambda replica: replica.entry)
        if one.serving:
            outlook = f"{one.leader} goes on, and sends its rows."
        elif one.id == META:
            outlook = "The topology cannot change."
        else:
            outlook = "Nothing can be read or written there."
        descriptions.append(
            f"{named([one.id])} has stopped on {listed([each.name for each in one.stopped])}: log"
            f" entry {first.entry} ({first.operation}) raised {first.error}. {outlook} See"
            ' "A stopped partition" in docs/operate/damage.md.'
        )
    if rest := [one.id for one in stopped[NAMED_MAX:]]:
        has = "has" if len(rest) == 1 else "have"
        descriptions.append(
            f"{named(rest)} {has} stopped too: `zmqim status --json` has the entries."
        )
    return descriptions


def _without_leader(partitions: Sequence[Partition], around: Surroundings) -> list[str]:
    """Describe the partitions whose replicas report, but know no leader."""
    alone = [one for one in partitions if one.source is Source.FOLLOWERS and one.leader is None]
    if not alone:
        return []
    ids = [one.id for one in alone]
    has = "has" if len(ids) == 1 else "have"
    limited = "" if around.is_complete else ", as far as this host knows"
    return [f"{named(ids)} {has} no leader{limited}: nothing can be read or written there."]


def _silent_leaders(partitions: Sequence[Partition], around: Surroundings) -> list[str]:
    """Describe the partitions whose followers name a leader that does not report itself as their
    leader."""
    by_leader: dict[str, list[int | str]] = {}
    for one in partitions:
        if one.source is Source.FOLLOWERS and one.leader in around.known:
            by_leader.setdefault(str(one.leader), []).append(one.id)
    return [
        f"{leader} leads {named(ids)} but says nothing of {_it(ids)}: how far the replicas are is "
        "not known."
        for leader, ids in sorted(by_leader.items())
    ]


def _not_serving(partitions: Sequence[Partition]) -> list[str]:
    """Describe the partitions whose leader does not serve requests yet. Those that have stopped at
    a log entry have their own description."""
    by_leader: dict[str, list[int | str]] = {}
    for one in partitions:
        if one.source is Source.LEADER and not one.serving and not one.stopped:
            by_leader.setdefault(str(one.leader), []).append(one.id)
    return [
        f"{leader} leads {named(ids)} but does not serve {_it(ids)} yet."
        for leader, ids in sorted(by_leader.items())
    ]


def _short(partitions: Sequence[Partition], around: Surroundings) -> list[Problem]:
    """Return problems for the partitions with too few voters, because voters are down or not yet
    added. Without a majority, the kind is NO_LEADER. Partitions share a problem if they have the
    same working voters (`have`), wanted voters (`of`), majority and reasons."""
    groups: dict[tuple[int, int, bool, tuple[str, ...]], list[int | str]] = {}
    for one in partitions:
        if one.source is not Source.LEADER:
            continue
        reasons = [around.absence(name) for name in _names(one.voters, "down")]
        reasons += _vacancies(one, around)
        if not reasons:
            continue
        hurt = _names(one.voters, "damaged")
        reasons += [f"{name}'s replica is damaged" for name in hurt]
        have = len(one.voters) - len(_names(one.voters, "down")) - len(hurt)
        of = max(len(one.voters), one.wanted or 0)
        has_majority = have > len(one.voters) // 2
        groups.setdefault((have, of, has_majority, tuple(reasons)), []).append(one.id)
    return [
        Problem(
            REPLICA_MISSING if has_majority else NO_LEADER,
            f"{named(ids)} {'has' if len(ids) == 1 else 'have'} {have} of {of} voters: "
            f"{listed(reasons)}."
            + ("" if has_majority else " Without a majority nothing is acknowledged there."),
        )
        for (have, of, has_majority, reasons), ids in groups.items()
    ]


def _vacancies(one: Partition, around: Surroundings) -> list[str]:
    """Return the reasons why a partition has fewer voters than it should."""
    if len(one.voters) >= (one.wanted or 0):
        return []
    if one.learners:
        return [f"{learner.name} is being added" for learner in one.learners]
    if len(around.storages) < (one.wanted or 0):
        number = len(around.storages)
        return [f"there {'is' if number == 1 else 'are'} only {_count(number, 'storage')}"]
    return ["no storage has been given the missing replica yet"]


def _damaged(partitions: Sequence[Partition]) -> list[str]:
    """Describe the corrupt replicas of each storage node. Their rebuild needs a leader, so
    partitions without one get a separate description."""
    found: dict[tuple[str, bool], list[int | str]] = {}
    for one in partitions:
        for name in one.damaged:
            found.setdefault((name, one.leader is not None), []).append(one.id)
    descriptions = []
    for (name, is_led), ids in sorted(found.items()):
        replica, be = ("replica", "is") if len(ids) == 1 else ("replicas", "are")
        what = "and being rebuilt" if is_led else "and will be rebuilt once there is a leader"
        descriptions.append(f"{name}'s {replica} of {named(ids)} {be} damaged {what}.")
    return descriptions


def _lacking_segments(partitions: Sequence[Partition]) -> list[str]:
    """Describe the voters that wait for good copies of corrupt segments."""
    found: dict[str, list[int | str]] = {}
    for one in partitions:
        for voter in one.voters:
            if voter.segments_lacking:
                found.setdefault(voter.name, []).append(one.id)
    return [
        f"{name} waits for good copies of damaged segments of {named(ids)}."
        for name, ids in sorted(found.items())
    ]


def _behind(partitions: Sequence[Partition]) -> list[str]:
    """Describe the voters that are catching up."""
    found: dict[str, list[Replica]] = {}
    for one in partitions:
        for voter in one.voters:
            if voter.is_behind:
                found.setdefault(voter.name, []).append(voter)
    return [f"{name} is catching up: {_way(late)}." for name, late in sorted(found.items())]


def _joining(partitions: Sequence[Partition]) -> list[str]:
    """Describe the learners that are being added."""
    found: dict[str, list[Replica]] = {}
    for one in partitions:
        if one.source is Source.LEADER:
            for learner in one.learners:
                if learner.state != "damaged":
                    found.setdefault(learner.name, []).append(learner)
    return [f"{name} is being added: {_way(late)}." for name, late in sorted(found.items())]


def _way(replicas: Sequence[Replica]) -> str:
    """Describe how far these replicas must catch up, for example ``5 partitions, 120,000 entries
    behind (about 30.5 MB)``. The lag of a replica grows until its snapshot has arrived, so a line
    with snapshots leaves the lag out."""
    partitions = _count(len(replicas), "partition")
    if snapshots := sum(replica.state == "snapshot" for replica in replicas):
        arrived = sum(replica.snapshot_bytes for replica in replicas)
        more = f", of which {_size(arrived)} have arrived" if arrived else ""
        return f"{partitions} ({snapshots:,} by snapshot{more})"
    lag = sum(replica.match_lag or 0 for replica in replicas)
    if not lag:  # A learner that waits for its snapshot has no known lag.
        return partitions
    sizes = [replica.lag_bytes for replica in replicas]
    size = 0 if None in sizes else sum(filter(None, sizes))
    more = f" (about {_size(size)})" if size else ""
    entries = "1 entry" if lag == 1 else f"{lag:,} entries"
    return f"{partitions}, {entries} behind{more}"


def _size(size: int) -> str:
    return f"{size / MB:,.1f} MB" if size >= MB else f"{ceil(size / KB):,} KB"


def _unsure(partitions: Sequence[Partition]) -> list[str]:
    """Describe the voters whose log the leader does not know yet."""
    found: dict[str, list[int | str]] = {}
    for one in partitions:
        for voter in one.voters:
            if one.source is Source.LEADER and voter.state == "probing" and not voter.is_behind:
                found.setdefault(voter.name, []).append(one.id)
    return [
        f"{name} has not said yet what it holds of {named(ids)}."
        for name, ids in sorted(found.items())
    ]


def _unknown(partitions: Sequence[Partition]) -> list[str]:
    """Describe the partitions that no storage node has reported."""
    ids = [one.id for one in partitions if one.source is Source.NOBODY]
    if not ids:
        return []
    return [f"nothing is known here of {named(ids)}: no storage that answers holds a replica."]


def _names(voters: Iterable[Replica], state: str) -> list[str]:
    return sorted(voter.name for voter in voters if voter.state == state)


def named(ids: Ids) -> str:
    """Return ``partition 3``, ``partitions 3, 9 and 14`` or ``42 partitions``. META becomes "the
    meta group"."""
    numbers = [one for one in ids if one != META]
    words = []
    if len(numbers) == 1:
        words.append(f"partition {numbers[0]}")
    elif len(numbers) > NAMED_MAX:
        words.append(f"{len(numbers):,} partitions")
    elif numbers:
        words.append(f"partitions {listed([str(one) for one in numbers])}")
    if META in ids:
        words.append("the meta group")
    return " and ".join(words)


def _count(number: int, noun: str) -> str:
    return f"{number:,} {noun}" + ("" if number == 1 else "s")


def _be(ids: Ids) -> str:
    """Return the verb for a sentence about one or several partitions."""
    return "is" if len(ids) == 1 else "are"


def _it(ids: Ids) -> str:
    """Return the pronoun for one or several partitions."""
    return "it" if len(ids) == 1 else "them"
