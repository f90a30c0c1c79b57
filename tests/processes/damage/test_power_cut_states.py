"""zmqim starts on each state that a power cut can leave, and has all that it acknowledged.

Real processes play a story on a disk that records their writes, renames and syncs. From this
recording the tests make the states. All storages share the disk, so they lose power together.

ZMQIM_POWER_STATES is the number of states for each cluster, and ZMQIM_POWER_RECOVERIES the number
of recoveries that get further cuts. ZMQIM_POWER_SEED chooses the story and the states.
"""

from __future__ import annotations

import os
import shutil
import tempfile
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from functools import cache
from pathlib import Path
from random import Random

import pytest
from helpers.disks.power_cut import PowerCutDisk
from helpers.power.checks import Checker
from helpers.power.model import Sync, Write
from helpers.power.real_start import check_real_start
from helpers.power.states import states_of, states_with_damage, without
from helpers.power.story import Recording, record_story

from zmqim.errors import DamagedData

STATES = int(os.environ.get("ZMQIM_POWER_STATES", "200"))
RECOVERIES = int(os.environ.get("ZMQIM_POWER_RECOVERIES", "6"))
SEED = int(os.environ.get("ZMQIM_POWER_SEED", "1"))
CUTS_PER_RECOVERY = 5
STATES_PER_REAL_START = 100
HUNTED_STATES = 300
"""Maximum number of states in which a planted mistake must show."""

pytestmark = [pytest.mark.needs_fuse, pytest.mark.timeout(600 + 2 * STATES)]

Recorded = Callable[[int], Recording]


@pytest.fixture(scope="module")
def recorded(tmp_path_factory: pytest.TempPathFactory) -> Recorded:
    """Returns the recording of a cluster with this number of replicas."""
    return cache(lambda replicas: record_story(tmp_path_factory.mktemp("story"), replicas, SEED))


@pytest.fixture
def scratch(tmp_path: Path) -> Iterator[Path]:
    """A folder in memory, where the syncs of a recovery take no time. Its last state is kept."""
    with tempfile.TemporaryDirectory(dir="/dev/shm", prefix="zmqim-test-") as folder:
        yield Path(folder)
        shutil.copytree(folder, tmp_path / "last")


@pytest.mark.promise("P1")
@pytest.mark.promise("P31")
@pytest.mark.parametrize("replicas", [1, 3])
def test_each_state_after_a_power_cut_has_all_that_was_acknowledged(
    recorded: Recorded, replicas: int, scratch: Path, tmp_path: Path
) -> None:
    recording, random = recorded(replicas), Random(SEED)
    checker = Checker(recording, scratch)
    cut_again = set(random.sample(range(STATES), RECOVERIES))
    started = set(random.sample(range(STATES), max(1, STATES // STATES_PER_REAL_START)))
    was_torn = False
    (tmp_path / "disk").mkdir()
    with closing(PowerCutDisk(tmp_path / "disk")) as disk:
        for number, state in enumerate(states_of(recording, STATES, random)):
            torn_before = checker.counts["torn ends"]
            checker.check(state)
            is_first_torn = not was_torn and checker.counts["torn ends"] > torn_before
            was_torn |= is_first_torn
            if number in cut_again or is_first_torn:
                checker.check_second_cuts(state, disk, CUTS_PER_RECOVERY, random)
            if number in started or is_first_torn:
                check_real_start(recording, state, tmp_path / str(number))
                checker.counts["real starts"] += 1
    print(dict(checker.counts))
    assert was_torn, "no state had a record that LevelDB takes for damage"


@pytest.mark.promise("P8")
def test_zeros_in_an_acknowledged_record_are_damage(recorded: Recorded, scratch: Path) -> None:
    checker = Checker(recorded(1), scratch)
    states = list(states_with_damage(recorded(1)))
    assert len(states) > 10
    for state in states:
        with pytest.raises(DamagedData, match="storage-1"):
            checker.check(state)


@pytest.mark.parametrize(
    ("paths", "loss"),
    [
        (r"/data/storage-#/raft/g#/#\.log", "are lost|raft|journal|its log|has a leader"),
        (r"/data/storage-#/segments/#/sealing\.tmp", r"\.segment"),
        (r"/data/secrets", "secrets/.* is lost"),
        (r"/backups/rows/#-#", r"\.rows is missing"),
    ],
    ids=["file of the journal", "file of a segment", "folder of secrets", "folder of a backup"],
)
def test_a_missing_sync_is_caught(recorded: Recorded, paths: str, loss: str, scratch: Path) -> None:
    recording = without(recorded(1), Sync, paths)
    checker = Checker(recording, scratch)
    states = list(states_of(recording, HUNTED_STATES, Random(SEED)))
    with pytest.raises((AssertionError, DamagedData), match=loss):
        list(map(checker.check, Random(SEED).sample(states, len(states))))


def test_damage_that_is_taken_for_a_torn_end_is_caught(recorded: Recorded, scratch: Path) -> None:
    """Without the two records of its syncs, a storage cuts off each record that looks torn."""
    recording = without(recorded(1), Write, r"/data/storage-#/(durable\.mark|.*/SYNCED)")
    checker = Checker(recording, scratch)

    def check_all() -> None:
        for state in states_with_damage(recording):
            with suppress(DamagedData):  # The applied rows can still show the loss.
                checker.check(state)

    with pytest.raises(AssertionError, match=r"acknowledged messages .* are lost"):
        check_all()
