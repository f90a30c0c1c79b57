"""A user of an unmodified JavaScript SDK. The SDK runs in a Node process, to which a test sends
commands."""

from __future__ import annotations

import json
import queue
import subprocess
import threading
import time
from pathlib import Path
from types import TracebackType
from typing import Any, Self

from helpers.machine.patience import stretched
from helpers.repository import TESTS

FOLDER = TESTS / "clients" / "javascript"
NODE = ("node", "--max-opt=1", "--liftoff-only")
"""Runs a short script. Optimizing its code would only cost time."""
DEADLINE_SECONDS = 15.0
START_SECONDS_MAX = 60.0
"""Node.js needs much processor time to start, and shares the cores with other tests."""
CONNECTED, DISCONNECTED, REFUSED, KICKED = 1, 0, 3, 4
"""Connection states of the SDK."""
OLD, NEW, EDITING, EASY = "1.0.4", "1.3.5", "1.4", "easy"
"""Three versions of `wukongimjssdk`, and `easyjssdk`. tests/clients/package.json names them."""


class SdkUser:
    """A Node process with an SDK. sdk_driver.mjs lists the commands and events. easy_driver.mjs
    knows only some of them."""

    def __init__(self, log: Path, sdk: str = NEW) -> None:
        driver = {EASY: "easy_driver.mjs", EDITING: "editing_driver.mjs"}.get(sdk, "sdk_driver.mjs")
        self._log = log.open("wb")
        self._process = subprocess.Popen(
            [*NODE, driver, sdk],
            cwd=FOLDER,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._log,
        )
        self._events: queue.Queue[dict[str, Any]] = queue.Queue()
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()
        try:
            self.expect("ready", START_SECONDS_MAX)
        except BaseException:
            self._close()
            raise

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._close()

    def _close(self) -> None:
        self._process.kill()
        self._process.wait()
        self._reader.join()
        assert self._process.stdin
        assert self._process.stdout
        self._process.stdin.close()
        self._process.stdout.close()
        self._log.close()

    def do(self, action: str, **more: object) -> None:
        """Send a command to the Node process."""
        self.do_at_once({"do": action, **more})

    def do_at_once(self, *commands: dict[str, object]) -> None:
        """Send commands between which the Node process handles no network event."""
        assert self._process.stdin
        self._process.stdin.write("".join(f"{json.dumps(one)}\n" for one in commands).encode())
        self._process.stdin.flush()

    def connect(self, address: str, uid: str, token: str) -> dict[str, Any]:
        """Connect, and return the first event about the connection's state."""
        self.do("connect", addr=address, uid=uid, token=token)
        return self.expect("status")

    def send(self, to: str, text: str, channel_type: int = 1) -> dict[str, Any]:
        """Send a text, and return the event with its answer."""
        self.do("send", to=to, type=channel_type, text=text)
        return self.expect("sendack")

    def messages(self, count: int) -> list[dict[str, Any]]:
        """Return the events of the next `count` messages."""
        return [self.expect("message") for _ in range(count)]

    def expect(self, kind: str, seconds: float = DEADLINE_SECONDS) -> dict[str, Any]:
        """Wait for the next event of this kind. Drop other events that come before it."""
        return self._next(kind, stretched(seconds))

    def _next(self, kind: str, seconds: float) -> dict[str, Any]:
        deadline = time.monotonic() + seconds
        dropped = []
        while True:
            try:
                event = self._events.get(timeout=max(0.0, deadline - time.monotonic()))
            except queue.Empty:
                raise AssertionError(f"no {kind} within {seconds} s, only {dropped}") from None
            if event["event"] == kind:
                return event
            dropped.append(event)

    def take(self, seconds: float) -> dict[str, Any] | None:
        """Return the next event of any kind, or None if none comes in time."""
        try:
            return self._events.get(timeout=seconds)
        except queue.Empty:
            return None

    def quiet(self, kind: str, seconds: float) -> bool:
        """Return True if no event of this kind comes within `seconds`."""
        try:
            self._next(kind, seconds)
        except AssertionError:
            return True
        return False

    def _read(self) -> None:
        assert self._process.stdout
        for line in self._process.stdout:
            self._events.put(json.loads(line))
