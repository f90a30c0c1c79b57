"""A child process that reads uploads, so that no upload can stall or crash a gateway.

The child starts with the first upload, and ends when no upload has come for a while. It gets the
descriptor of a spool over a socket, and answers with a size and an encoded value. `Child` is the
gateway's side, and `zmqim.files.serving` is the child's side.
"""

from __future__ import annotations

import asyncio
import os
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Final, Generic, TypeVar
from weakref import WeakValueDictionary

import msgspec

from zmqim.files.disk import OpenFile
from zmqim.files.picture import ANSWER_BYTES, SIZE_BYTES

WORK_SECONDS_MAX: Final = 15
"""Maximum time of a child for one picture. When reached: the child is killed, and gives no
answer."""
TURN_SECONDS_MAX: Final = 30
"""Maximum time for which an upload waits behind other pictures. When reached: the child gives no
answer."""
IDLE_SECONDS: Final = 60

_KILL_SECONDS: Final = 5
_VARIABLES: Final = ("PYTHON", "LD_LIBRARY_PATH", "HOME")
"""The beginnings of the variables that the child gets. Others may have secrets."""

_AnswerT = TypeVar("_AnswerT")


class Child(Generic[_AnswerT]):
    """Works on one upload at a time, and users take turns. Only one thread talks to the child."""

    def __init__(self, module: str, answers: msgspec.msgpack.Decoder[_AnswerT | None]) -> None:
        self._module = module
        self._answers = answers
        self._thread = ThreadPoolExecutor(1, "pictures")
        self._child: tuple[subprocess.Popen[bytes], socket.socket] | None = None
        self._idle: asyncio.TimerHandle | None = None
        self._is_closed = False
        self._turn = asyncio.Lock()
        self._own_turns: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()

    @property
    def pid(self) -> int:
        """The pid of the child, or 0."""
        return child[0].pid if (child := self._child) else 0

    async def answer_for(self, file: OpenFile, uid: str) -> _AnswerT | None:
        """Return the child's answer. Return None if the child is too busy, hangs or crashes."""
        if self._is_closed:
            return None
        if self._idle is not None:
            self._idle.cancel()
        loop = asyncio.get_running_loop()
        self._idle = loop.call_later(IDLE_SECONDS, self._thread.submit, self._stop)
        own_turn = self._own_turns.setdefault(uid, asyncio.Lock())
        with suppress(TimeoutError):
            async with asyncio.timeout(TURN_SECONDS_MAX) as wait, own_turn, self._turn:
                # The turn must last as long as the child works on this picture.
                wait.reschedule(loop.time() + WORK_SECONDS_MAX + _KILL_SECONDS)
                return await loop.run_in_executor(self._thread, self._ask, file)
        return None

    async def close(self) -> None:
        """End the child."""
        self._is_closed = True
        if self._idle is not None:
            self._idle.cancel()
        if child := self._child:
            child[0].kill()
            await asyncio.wrap_future(self._thread.submit(self._stop))
        self._thread.shutdown(wait=False)

    def _ask(self, file: OpenFile) -> _AnswerT | None:
        if self._is_closed:
            return None
        try:
            link = self._link()
            with file.held() as fd:
                socket.send_fds(link, [b"?"], [fd])
            with link.makefile("rb") as answers:
                size = int.from_bytes(answers.read(SIZE_BYTES))
                return self._answers.decode(answers.read(min(size, ANSWER_BYTES)))
        except (OSError, msgspec.DecodeError):
            self._stop()
            return None

    def _link(self) -> socket.socket:
        if self._child is None or self._child[0].poll() is not None:
            self._stop()
            command = [sys.executable, "-P", "-m", self._module]
            variables = {key: one for key, one in os.environ.items() if key.startswith(_VARIABLES)}
            ours, theirs = socket.socketpair()
            ours.settimeout(WORK_SECONDS_MAX)
            with theirs:
                self._child = subprocess.Popen(command, stdin=theirs.fileno(), env=variables), ours
        return self._child[1]

    def _stop(self) -> None:
        if self._child is not None:
            (process, link), self._child = self._child, None
            link.close()
            process.kill()
            process.wait()
