"""The supervisor's handle on a process that makes a backup or sends the log."""

from __future__ import annotations

import os
import signal
import subprocess
import time
from contextlib import suppress
from typing import Final

import msgspec

from zmqim.base.system.memory_file import new_descriptor
from zmqim.child import child_command
from zmqim.node.folders import DataFolder
from zmqim.node.nightly.progress import Progress
from zmqim.node.nightly.record import Job, Outcome
from zmqim.node.nightly.schedule import Now

RUN_SECONDS_MAX: Final = 23 * 3_600
"""Maximum time for one run of a nightly backup. When reached: the run is stopped, and has failed.
Topic: backups.

The child process must end before the next night.
"""
STOP_SECONDS_MAX: Final = 3.0
"""Maximum time in which a stopped child cleans up. When reached: it is killed."""
_OUTPUT_BYTES: Final = 1 << 20


class Child:
    """The process of one job, in a process group of its own with its restic."""

    def __init__(self, job: Job, data: DataFolder, now: Now) -> None:
        """Start the child process. It writes the outcome of each step to its stdout, as a line of
        JSON."""
        self.job = job
        self.deadline = now.steady + RUN_SECONDS_MAX
        self.kill_at: float | None = None
        """Not None if the child was asked to stop."""
        self._offset = 0
        # Files in memory also work when the disk is full.
        self._outcomes, self._errors = new_descriptor(), new_descriptor()
        text = msgspec.json.encode(job).decode()
        try:
            self.process = subprocess.Popen(
                child_command("nightly-backup", str(data.path), text),
                stdin=subprocess.PIPE,  # The child ends with this pipe.
                stdout=self._outcomes,
                stderr=self._errors,
                start_new_session=True,
            )
        except OSError:
            self._close_files()
            raise
        self.progress = Progress(self.process.pid, now.steady)

    def new_outcomes(self) -> list[Outcome]:
        """Return the outcomes that the child has written since the last call."""
        lines, end, _ = os.pread(self._outcomes, _OUTPUT_BYTES, self._offset).rpartition(b"\n")
        self._offset += len(lines + end)
        found = []
        for line in lines.splitlines():
            with suppress(msgspec.MsgspecError, UnicodeError):
                found.append(msgspec.json.decode(line, type=Outcome))
        return found

    def last_errors(self) -> str:
        """Return the end of the child's other output, such as a traceback."""
        start = max(0, os.fstat(self._errors).st_size - 4_000)
        return os.pread(self._errors, 4_000, start).decode(errors="replace")

    def send(self, number: int) -> None:
        """Send a signal to the child and its restic."""
        with suppress(OSError):
            os.killpg(self.process.pid, number)

    def stop(self, now: Now) -> None:
        """Ask the child to stop. A call after STOP_SECONDS_MAX kills it."""
        if self.kill_at is None:
            self.kill_at = now.steady + STOP_SECONDS_MAX
            self.send(signal.SIGINT)  # restic 0.14 removes its lock only after this signal.
        elif now.steady >= self.kill_at:
            self.send(signal.SIGKILL)

    def wait(self) -> None:
        """Wait for the end of a child that was asked to stop, and kill it if it takes too long."""
        assert self.kill_at is not None
        with suppress(subprocess.TimeoutExpired):
            self.process.wait(max(0.0, self.kill_at - time.monotonic()))
        self.send(signal.SIGKILL)
        with suppress(subprocess.TimeoutExpired):  # A dead share can hold a process for ever.
            self.process.wait(1)

    def close(self) -> None:
        """Kill what is left of the process group."""
        self.send(signal.SIGKILL)
        assert self.process.stdin is not None
        self.process.stdin.close()
        self._close_files()

    def _close_files(self) -> None:
        os.close(self._outcomes)
        os.close(self._errors)
