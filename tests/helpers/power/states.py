"""Makes the states that power cuts can leave of a recording.

Most changes of a story are appends to a few logs, so cuts at random changes would rarely hit the
creation of a key. Therefore each kind of change to each kind of file gets the same share of the
cuts. So does the moment after each kind of acknowledgement.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import cycle, islice
from random import Random
from typing import NamedTuple

from helpers.power.model import (
    FORGET_ALL,
    KEEP_ALL,
    ROOT,
    SECTOR_BYTES,
    Change,
    Create,
    Cut,
    Entry,
    Image,
    SetNames,
    Sync,
    Tree,
    Write,
)
from helpers.power.story import Fact, FileContent, Message, Recording

_VARYING = re.compile(r"(?<=/)[0-9a-f]{2}(?=/|$)|[0-9a-f]{8,}|\d+|(?<=/)(tmp|\.)[^/]+")
_UNIMPORTANT = re.compile(r"/logs\b|/LOG|\.(pid|sock|lock|out|checks)$|/LOCK|/lock$|-shm$")
"""Files on which no start depends. Their changes get no share of their own."""
_TEMPORARY = re.compile(
    r"\.+tmp$|(?<=\.dead)/.*|(?<=^/export/#)/.*|(?<=^/restored/#)/.*|(?<=^/units)/.*"
)
"""The ends of paths that share their cuts with the rest of the path."""
_LOG = re.compile(r"/data/storage-#/.*/#\.log")
LOG_SHARES = 20
"""Further shares for batches of several sectors, because a cut can tear these in many ways."""


class State(NamedTuple):
    """The files after a cut that came after `step` changes."""

    step: int
    seed: int
    image: Image


def paths_of(changes: Sequence[Change]) -> Iterator[str]:
    """Yield the path that each change concerns, with # in the place of numbers and random names."""
    places: dict[int, tuple[int, str]] = {}

    def path(inode: int) -> str:
        if inode == ROOT or inode not in places:
            return ""
        folder, name = places[inode]
        return f"{path(folder)}/{name}"

    for change in changes:
        if isinstance(change, SetNames):
            places |= {inode: (folder, name) for folder, name, inode in change.names if inode}
            folder, name, _ = change.names[-1]
            found = f"{path(folder)}/{name}"
        else:
            found = "" if isinstance(change, Cut) else path(change.inode)
        yield _VARYING.sub("#", found)


def without(recording: Recording, kind: type[Sync | Write], pattern: str) -> Recording:
    """Return the recording of a zmqim that forgets the syncs or writes of the paths that match."""
    changes, paths = recording.changes, paths_of(recording.changes)
    unused = Create(0, 0)  # It takes the place of a change, so that all others keep theirs.
    left = [
        unused if isinstance(change, kind) and re.fullmatch(pattern, path) else change
        for change, path in zip(changes, paths, strict=True)
    ]
    assert left != changes, f"nothing changes {pattern}"
    return Recording(left, recording.facts)


def states_of(recording: Recording, count: int, random: Random) -> Iterator[State]:
    """Yield `count` states, in the order of time."""
    after_facts: dict[str, list[int]] = {}
    for fact in recording.facts:
        after_facts.setdefault(_kind_of(fact), []).append(fact.since)
    cuts = [(step, FORGET_ALL) for step in _fair(after_facts, count // 8, random)]
    steps = _fair(_steps_by_kind(recording.changes), count - len(cuts), random)
    return _states(Tree(), recording.changes, cuts + _seeded(steps, random))


def states_with_damage(recording: Recording) -> Iterator[State]:
    """Yield states in which nothing is torn, but a bad disk has zeroed the last acknowledged
    message in the journal of the only storage, and all behind it."""
    messages = {one.since: one for one in recording.facts if isinstance(one, Message)}
    cuts = [(step, KEEP_ALL) for step, one in messages.items() if one.text and one.data == "data"]
    for state in _states(Tree(), recording.changes, cuts):
        folder = state.image[ROOT].content
        for name in ("data", "storage-1", "raft"):
            folder = state.image[folder[name]].content
        folder = state.image[folder[max(one for one in folder if one[1:].isdecimal())]].content
        log = folder[max(name for name in folder if name.endswith(".log"))]
        mode, content = state.image[log]
        at = content.find(messages[state.step].text.encode()[:60])
        if at >= 0:
            state.image[log] = Entry(mode, content[:at].ljust(len(content), b"\0"))
            yield state


def states_during(image: Image, changes: list[Change], count: int, random: Random) -> list[State]:
    """Return the states after cuts during a recovery, which made `changes` to `image`."""
    steps = _fair(_steps_by_kind(changes), count, random)
    return list(_states(Tree(image), changes, _seeded(steps, random)))


def _steps_by_kind(changes: Sequence[Change]) -> dict[str, list[int]]:
    """Return the numbers of changes after which a cut is worth a try, by the kind of the change."""
    steps: dict[str, list[int]] = {}
    unsynced: Counter[int] = Counter()
    for step, (change, path) in enumerate(zip(changes, paths_of(changes), strict=True), 1):
        if not isinstance(change, Create) and not _UNIMPORTANT.search(path):
            is_sync = isinstance(change, Sync)
            steps.setdefault(_TEMPORARY.sub("", path), []).append(step - is_sync)
            if isinstance(change, Write):
                unsynced[change.inode] += len(change.data)
            if is_sync and unsynced.pop(change.inode, 0) > SECTOR_BYTES and _LOG.fullmatch(path):
                for share in range(LOG_SHARES):
                    steps.setdefault(f"{path} {share}", []).append(step - 1)
    return steps


def _kind_of(fact: Fact) -> str:
    return _VARYING.sub("#", fact.path) if isinstance(fact, FileContent) else type(fact).__name__


def _fair(steps: dict[str, list[int]], count: int, random: Random) -> list[int]:
    kinds = random.sample(list(steps.values()), len(steps))
    return [random.choice(kind) for kind in islice(cycle(kinds), count)]


def _seeded(steps: list[int], random: Random) -> list[tuple[int, int]]:
    return [(step, random.randrange(2**32)) for step in steps]


def _states(tree: Tree, changes: Sequence[Change], cuts: list[tuple[int, int]]) -> Iterator[State]:
    done = 0
    for step, seed in sorted(cuts):
        for change in changes[done:step]:
            tree.apply(change)
        done = step
        yield State(step, seed, tree.after_cut(seed))
