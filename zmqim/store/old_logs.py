"""Free the space of LevelDB's old write-ahead logs without making writes wait.

LevelDB removes a log when its rows are in a table. Version 1.22 holds its lock meanwhile, and Linux
needs 50 ms to free a file of 64 MB. But Linux frees a removed file only when nobody has it open. So
this module keeps the old log open, and closes it later in a thread of its own.
"""

from __future__ import annotations

import os
from contextlib import suppress
from threading import Thread
from typing import Final

from zmqim.limits import MB

LOG_BYTES_MIN: Final = 4 * MB
"""Size from which a log is kept open. Linux frees a smaller file quickly enough."""
_SUFFIX: Final = ".log"


class OldLogs:
    """The open old logs of one LevelDB folder. There is seldom more than one."""

    def __init__(self, folder: str) -> None:
        self._folder = folder
        self._descriptors: dict[str, int] = {}

    def keep_open(self, names: list[str]) -> None:
        """Open all logs but the newest one. `names` are the files of the folder."""
        logs = sorted([(len(name), name) for name in names if name.endswith(_SUFFIX)])
        for _, name in logs[:-1]:
            path = os.path.join(self._folder, name)
            with suppress(OSError):  # LevelDB may have removed the log already.
                if name not in self._descriptors and os.stat(path).st_size >= LOG_BYTES_MIN:
                    self._descriptors[name] = os.open(path, os.O_RDONLY)

    def close_removed(self) -> None:
        """Close the logs that LevelDB has removed, without waiting."""
        for name, descriptor in list(self._descriptors.items()):
            if not os.fstat(descriptor).st_nlink:
                del self._descriptors[name]
                try:
                    Thread(target=os.close, args=(descriptor,), name="old log").start()
                except RuntimeError:  # The system allows no further thread.
                    os.close(descriptor)

    def close(self) -> None:
        while self._descriptors:
            os.close(self._descriptors.popitem()[1])
