"""Keeps the process that sends the log running, while [backup] has `send_minutes`."""

from __future__ import annotations

from typing import TYPE_CHECKING

from zmqim.node.folders import DataFolder
from zmqim.node.nightly.child_process import Child
from zmqim.node.nightly.record import Job
from zmqim.node.nightly.schedule import Now
from zmqim.topology.backup_settings import BackupSettings

if TYPE_CHECKING:
    from structlog.typing import FilteringBoundLogger


class SenderProcess:
    """The log sender of one `zmqim up`. `zmqim status` judges its work by its results alone."""

    def __init__(self, data: DataFolder, logger: FilteringBoundLogger) -> None:
        self.child: Child | None = None
        self.since = 0.0
        """The wall time since which the sender should run, or 0."""
        self._data = data
        self._logger = logger
        self._start_at = 0.0

    def poll(self, now: Now, settings: BackupSettings | None) -> None:
        """Start the process, or stop it if [backup] has changed. A crashed process starts again
        after a minute."""
        wanted = settings if settings and settings.send_minutes else None
        self.since = min(self.since or now.wall, now.wall) if wanted else 0.0
        if (child := self.child) is not None:
            if (code := child.process.poll()) is not None:
                if child.kill_at is None:
                    self._logger.error("log sender crashed", code=code, output=child.last_errors())
                    self._start_at = now.steady + child.job.settings.minute_seconds
                child.close()
                self.child = None
            elif child.job.settings != wanted or child.kill_at is not None:
                child.stop(now)
        if self.child is None and wanted and now.steady >= self._start_at:
            try:
                self.child = Child(Job(wanted, (), sends_log=True), self._data, now)
            except OSError as error:
                self._logger.error("log sender cannot be started", error=error.strerror)

    def restart(self, now: Now) -> None:
        """Replace the process, which may hang, or wait for its next retry."""
        self._start_at = 0.0
        if self.child is not None:
            self.child.stop(now)
