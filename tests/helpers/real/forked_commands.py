"""Runs commands of `zmqim` in forks of one process that has imported the whole package.

A new Python needs most of a second of processor time until a command begins, and the tests run
hundreds of commands. So the first command of a test process starts a server, which imports all
commands and then waits. The server forks for each command. The command runs in a process of its
own, with its own working folder, environment, output and exit code.

The server never opens a socket of ZeroMQ or a store, because they do not survive a fork.
"""

from __future__ import annotations

import gc
import json
import os
import select
import signal
import socket
import subprocess
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryFile

REQUEST_BYTES_MAX = 1 << 20
PYTHONPATH = os.environ.get("PYTHONPATH")
"""The import path of the tests. A test can set another PYTHONPATH to use another build."""


class ForkedCommands:
    """The server, as the test process sees it. It ends with the test process."""

    def __init__(self) -> None:
        self._requests, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with theirs:
            self._server = subprocess.Popen(
                [sys.executable, "-P", str(Path(__file__)), str(theirs.fileno())],
                pass_fds=[theirs.fileno()],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                start_new_session=True,
            )

    def run(
        self, words: Sequence[str], environment: Mapping[str, str], timeout: float
    ) -> subprocess.CompletedProcess[str]:
        """Run a command to its end. Raise TimeoutExpired if it takes longer than `timeout`."""
        request = json.dumps([words, os.getcwd(), dict(environment)]).encode()
        ours, theirs = socket.socketpair()
        with ours, TemporaryFile() as stdout, TemporaryFile() as stderr:
            outputs = [stdout.fileno(), stderr.fileno()]
            with theirs:
                socket.send_fds(self._requests, [request], [theirs.fileno(), *outputs])
            pid = int.from_bytes(_received(ours, 8))
            if not select.select([ours], [], [], timeout)[0]:
                os.kill(pid, signal.SIGKILL)
                raise subprocess.TimeoutExpired(["zmqim", *words], timeout)
            code = int.from_bytes(_received(ours, 8), signed=True)
            texts = [os.pread(output, os.fstat(output).st_size, 0).decode() for output in outputs]
        return subprocess.CompletedProcess(["zmqim", *words], code, *texts)


def _received(connection: socket.socket, size: int) -> bytes:
    found = connection.recv(size, socket.MSG_WAITALL)
    assert len(found) == size, "the server of commands has ended"
    return found


def _main() -> int:
    """Run the server. In a fork, run one command and return its exit code."""
    from importlib import import_module

    from zmqim import cli

    requests = socket.socket(fileno=int(sys.argv[1]))
    for name in cli.COMMANDS:
        import_module(f"zmqim.commands.{name}")
    gc.freeze()
    words = _next_command(requests)
    return 0 if words is None else cli.main(words)


def _next_command(requests: socket.socket) -> list[str] | None:
    """Fork for each request. Return the words of a command in its fork, and None in the server when
    the test process has ended."""
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # Nobody waits for the watching processes.
    while True:
        request, descriptors, _, _ = socket.recv_fds(requests, REQUEST_BYTES_MAX, 3)
        if not request:
            return None
        if os.fork() == 0:
            break
        for descriptor in descriptors:
            os.close(descriptor)
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    requests.close()
    answer, *outputs = descriptors
    if pid := os.fork():
        os.write(answer, pid.to_bytes(8))
        code = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
        with suppress(BrokenPipeError):  # The command took too long.
            os.write(answer, code.to_bytes(8, signed=True))
        os._exit(0)
    os.close(answer)
    for stream, output in zip((1, 2), outputs, strict=True):
        os.dup2(output, stream)
        os.close(output)
    words, folder, environment = json.loads(request)
    os.chdir(folder)
    os.environ.clear()
    os.environ.update(environment)
    found: list[str] = words
    return found


if __name__ == "__main__":
    sys.exit(_main())
