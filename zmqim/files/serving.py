"""The loop of a child process that reads uploads. `zmqim.files.child` is the gateway's side."""

from __future__ import annotations

import os
import resource
import signal
import socket
import warnings
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO, Final

import msgspec

from zmqim.files.picture import SIZE_BYTES
from zmqim.limits import MB

CHILD_BYTES_MAX: Final = 768 * MB
"""Maximum address space of a child. When reached: the picture is a plain file."""

_ALARM_SECONDS: Final = 60


def serve(answer_for: Callable[[BinaryIO], object]) -> None:
    """Answer the gateway on standard input, until the gateway closes the socket."""
    _limit_process()
    with socket.socket(fileno=0) as link, suppress(ConnectionError):
        while fds := socket.recv_fds(link, 1, 1)[1]:
            signal.alarm(_ALARM_SECONDS)  # A killed gateway cannot end a child that hangs.
            with open(fds[0], "rb") as file:
                answer = msgspec.msgpack.encode(answer_for(file))
            signal.alarm(0)
            link.sendall(len(answer).to_bytes(SIZE_BYTES) + answer)


def _limit_process() -> None:
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    warnings.simplefilter("ignore")
    with suppress(ValueError, OSError):  # The limit is lower already.
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        resource.setrlimit(resource.RLIMIT_AS, (CHILD_BYTES_MAX, CHILD_BYTES_MAX))
    with suppress(OSError):  # Messages come first, if processors or memory are short.
        os.nice(5)
        Path("/proc/self/oom_score_adj").write_text("1000", encoding="ascii")
