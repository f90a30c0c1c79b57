"""The simulated operator who runs `zmqim segment seal`.

During the faults the operator asks some storages at random times, and waits for no answer. After
the faults the operator asks all storages, as docs/operate/erase-and-retain.md says for a user who
wants to be forgotten. A storage that then reports no open work must have no deleted content.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from tools.simulator.checks.disks import everything_on
from tools.simulator.checks.history import History
from tools.simulator.cluster.nodes import StorageNode
from tools.simulator.world import MS, SECOND, World
from zmqim.storage.disk.interface import JournalBatch
from zmqim.storage.snapshots.garbage import GARBAGE_PAUSE_MS

PAUSE_US: Final = (200 * MS, 5 * SECOND)
POLL_US: Final = 50 * MS
"""Interval at which a storage with a request gets a turn, as its shell gives it one."""


def note_snapshots(history: History, batch: JournalBatch) -> None:
    """Note the snapshots that replace a log in this batch. A seal trims the logs, so a replica that
    is away during a seal needs a snapshot."""
    for partition, (_, index) in batch.lowered.items():
        extent = batch.extents.get(partition)
        if extent is not None and extent.first == index + 1:
            history.snapshots.add((partition, index))


class SealingOperator:
    """Sends the requests, and notes what the storages keep after the last one."""

    def __init__(self, world: World, history: History, storages: Sequence[StorageNode]) -> None:
        self.is_quiet = False
        self._world = world
        self._history = history
        self._storages = storages
        self._random = world.fork()

    def live(self) -> None:
        """Ask some storages from time to time, until `is_quiet` is set."""
        self._world.after(self._random.randint(*PAUSE_US), self._ask_some)
        self._check()

    def _ask_some(self) -> None:
        if not self.is_quiet:
            count = self._random.randint(1, len(self._storages))
            for storage in self._random.sample(self._storages, count):
                storage.ask_to_seal()
            self._world.after(self._random.randint(*PAUSE_US), self._ask_some)

    def _check(self) -> None:
        for storage in self._storages:
            if storage.is_sealing:
                storage.poke()
        self._world.after(POLL_US, self._check)

    def ask_all(self) -> None:
        """Run the command for all storages."""
        for storage in self._storages:
            storage.ask_to_seal()

    def garbage_us(self) -> int:
        """Return the time that the storages need to delete the rows of replaced replicas. A seal
        waits for that, and some plans delete only two rows in a step."""
        steps = [
            len(one.disk.rows.scan(dead.prefix, dead.stop)) // one.sizes.garbage_rows
            for one in self._storages
            for dead in one.core.garbage._dead
        ]
        return sum(steps) * GARBAGE_PAUSE_MS * MS

    def is_done(self) -> bool:
        """Return True if the command has ended."""
        return not any(storage.is_sealing for storage in self._storages)

    def open_work(self) -> list[str]:
        """Return the messages with which the command asks the operator to run it again."""
        states = {storage.name: storage.full_seal.state() for storage in self._storages}
        return [
            f"{name} has {key} {state[key]}"
            for name, state in states.items()
            for key in ("undone", "log_kept_for")
            if state[key]
        ]

    def note_disks(self) -> None:
        """Note everything that the storages keep now."""
        self._history.sealed = {one.name: everything_on(one.disk) for one in self._storages}
