"""Entry point of the nightly backup process: ``python -m zmqim.child nightly-backup DATA JOB``.

The process prints one `Outcome` per line, or sends the log. SIGINT stops it, and so does the end of
its standard input, which means that the supervisor has gone.
"""

from __future__ import annotations

import os
import signal
import sys
import time
from contextlib import suppress
from pathlib import Path
from threading import Thread

import msgspec

from zmqim.base.disk.stat_errors import raise_stat_errors
from zmqim.base.system.scheduling import take_usual_slices
from zmqim.errors import EXIT_INTERRUPTED, EXIT_OK
from zmqim.node.nightly.record import Job
from zmqim.ops.backup.nightly.log_sender import send_log
from zmqim.ops.backup.nightly.steps import Steps

_NICENESS = 10
_CLEAN_UP_SECONDS = 5


def main(data: str, job: str) -> int:
    """Run the backup steps in `job` (a `Job` as JSON) for the data folder `data`, at a low
    priority. Return the exit code."""
    os.umask(0o077)  # A backup has everybody's messages.
    raise_stat_errors()
    take_usual_slices()
    os.nice(_NICENESS)
    with suppress(
        OSError
    ):  # When memory runs out, Linux must kill the backup and not a storage node.
        Path("/proc/self/oom_score_adj").write_text("1000")
    signal.signal(signal.SIGINT, signal.default_int_handler)
    Thread(target=_end_with_supervisor, daemon=True).start()
    try:
        if (work := msgspec.json.decode(job, type=Job)).sends_log:
            send_log(data, work.settings)
        for outcome in Steps(data, work).outcomes():
            os.write(sys.stdout.fileno(), msgspec.json.encode(outcome) + b"\n")
    except KeyboardInterrupt:
        return EXIT_INTERRUPTED
    return EXIT_OK


def _end_with_supervisor() -> None:
    """Wait until standard input closes. Then interrupt the process group, and later kill it."""
    os.read(sys.stdin.fileno(), 1)
    os.killpg(os.getpid(), signal.SIGINT)
    time.sleep(_CLEAN_UP_SECONDS)
    os.killpg(os.getpid(), signal.SIGKILL)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
