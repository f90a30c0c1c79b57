"""Firefox without a window, which tests control over WebDriver BiDi.

    with Firefox(folder) as browser:
        tab = browser.open("http://127.0.0.1:5001/")
        tab.write("textarea", "hello")      a CSS selector, which also looks into shadow roots
        tab.press("Enter")
        tab.wait("document.title === 'Chat'")
        assert tab.errors == []             exceptions, and calls of console.error

Clicks and keys are real input events. The camera and the microphone are made up.
"""

from __future__ import annotations

import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import time
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

from helpers.machine.patience import stretched
from helpers.real.chromium import START_SECONDS_MAX, WAIT_SECONDS, ScriptError
from websockets.sync.client import connect

PROGRAM = "firefox-esr"
_PREFERENCES = {
    "media.navigator.streams.fake": True,
    "media.navigator.permission.disabled": True,
    # The browser talks only to the servers of the test.
    "network.proxy.type": 0,
    "network.dns.disabled": True,
    "network.manage-offline-status": False,
    "network.captive-portal-service.enabled": False,
    "network.connectivity-service.enabled": False,
    "dom.push.connection.enabled": False,
    # Fewer processes need less processor time.
    "fission.autostart": False,
    "dom.ipc.processCount": 1,
    "dom.ipc.processPrelaunch.enabled": False,
    "browser.tabs.remote.separatePrivilegedContentProcess": False,
    "extensions.webextensions.remote": False,
    "network.process.enabled": False,
    # Without a graphics card, each frame costs processor time. Optimized code would not pay off.
    "layout.frame_rate": 10,
    "ui.caretBlinkTime": 0,
    "javascript.options.ion": False,
    "browser.newtabpage.enabled": False,
    "browser.newtab.preload": False,
}
_KEYS = {"Enter": "\ue007", "Escape": "\ue00c", "Tab": "\ue004"}
_FIND = """
(function find(root, selector) {
  const inner = [...root.querySelectorAll("*")].filter(one => one.shadowRoot);
  return [...root.querySelectorAll(selector)].find(one => one.checkVisibility())
    ?? inner.map(one => find(one.shadowRoot, selector)).find(Boolean);
})
"""


def is_here() -> bool:
    """Return True if Firefox is installed."""
    return shutil.which(PROGRAM) is not None


class Firefox:
    """A browser with its own profile in `folder`."""

    def __init__(self, folder: Path) -> None:
        lines = (f"user_pref({json.dumps(k)}, {json.dumps(v)});\n" for k, v in _PREFERENCES.items())
        (folder / "user.js").write_text("".join(lines))
        self._numbers = itertools.count(1)
        self._tabs: dict[str, Tab] = {}
        options = ("--headless", "--no-remote", "--remote-debugging-port=0", "--profile", folder)
        with ExitStack() as closing, (folder / "firefox.log").open("wb") as log:
            self._process = subprocess.Popen(
                # The kernel kills the browser when the thread that started it ends.
                ["setpriv", "--pdeathsig", "KILL", PROGRAM, *options],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                env={**os.environ, "HOME": str(folder)},
            )  # fmt: skip
            closing.callback(self._kill)
            connecting = connect(
                f"{self._address(folder / 'firefox.log')}/session", max_size=None,
                ping_interval=None, compression=None, open_timeout=stretched(START_SECONDS_MAX),
            )  # fmt: skip
            self._socket = closing.enter_context(connecting)
            self.call("session.new", capabilities={})
            self.call("session.subscribe", events=["log.entryAdded"])
            self._closing = closing.pop_all()

    def __enter__(self) -> Firefox:
        return self

    def __exit__(self, *_: object) -> None:
        self._closing.close()

    def open(self, url: str) -> Tab:
        """Open a tab, and wait until the page is loaded."""
        # Only one tab of a window is visible, but a further window costs seconds.
        kind = "window" if self._tabs else "tab"
        context = self.call("browsingContext.create", type=kind)["context"]
        tab = self._tabs[context] = Tab(self, context)
        self.call("browsingContext.navigate", context=context, url=url, wait="complete")
        return tab

    def close_tabs(self) -> None:
        """Close the tabs that a test has opened."""
        while self._tabs:
            self.call("browsingContext.close", context=self._tabs.popitem()[0])

    def call(self, method: str, **params: Any) -> Any:
        """Send a command, and return its result."""
        number = next(self._numbers)
        self._socket.send(json.dumps({"id": number, "method": method, "params": params}))
        while (answer := json.loads(self._socket.recv(stretched(60)))).get("id") != number:
            said = answer.get("params", {})
            if said.get("level") == "error" and (tab := self._tabs.get(said["source"]["context"])):
                tab.errors.append(said["text"])
        assert answer["type"] == "success", f"{method}: {answer}"
        return answer["result"]

    def _address(self, log: Path) -> str:
        deadline = time.monotonic() + stretched(START_SECONDS_MAX)
        while time.monotonic() < deadline and self._process.poll() is None:
            if found := re.search(r"BiDi listening on (ws://\S+)\n", log.read_text()):
                return found[1]
            time.sleep(0.05)
        raise AssertionError(f"Firefox did not start:\n{log.read_text()}")

    def _kill(self) -> None:
        with suppress(ProcessLookupError):
            os.killpg(self._process.pid, signal.SIGKILL)
        self._process.wait()


class Tab:
    """One tab. Its methods work like those of Chromium's `Page`."""

    def __init__(self, browser: Firefox, context: str) -> None:
        self.errors: list[str] = []
        self._browser = browser
        self._context = context

    def run(self, script: str) -> Any:
        """Return the value of a JavaScript expression. A promise is awaited."""
        as_json = f"Promise.resolve({script}).then(value => JSON.stringify(value) ?? 'null')"
        return json.loads(self._evaluate(as_json)["value"])

    def wait(self, condition: str, seconds: float = WAIT_SECONDS) -> Any:
        """Wait until an expression is true, and return its value. An exception counts as false."""
        began = time.monotonic()
        while (waited := time.monotonic() - began) < stretched(seconds):
            with suppress(ScriptError):
                if value := self.run(condition):
                    return value
            time.sleep(min(0.02 + waited / 5, 0.2))
        self.run(condition)  # This shows the exception, if there is one.
        raise AssertionError(f"after {waited:.0f} s: {condition}\n{self.errors}")

    def click(self, selector: str) -> None:
        """Click on the middle of an element, once it is visible."""
        found = f"{_FIND}(document, {json.dumps(selector)})"
        self.wait(f"Boolean({found})")
        origin = {"type": "element", "element": {"sharedId": self._evaluate(found)["sharedId"]}}
        move = {"type": "pointerMove", "x": 0, "y": 0, "origin": origin}
        press = [{"type": kind, "button": 0} for kind in ("pointerDown", "pointerUp")]
        self._perform("pointer", [move, *press])

    def write(self, selector: str, text: str) -> None:
        """Click on a field, and write into it."""
        self.click(selector)
        self.press(*text)

    def press(self, *keys: str) -> None:
        """Press keys, for example Enter."""
        values = [_KEYS.get(key, key) for key in keys]
        kinds = ("keyDown", "keyUp")
        self._perform("key", [{"type": kind, "value": one} for one in values for kind in kinds])

    def _perform(self, kind: str, actions: list[dict[str, Any]]) -> None:
        source = {"type": kind, "id": kind, "actions": actions}
        self._browser.call("input.performActions", context=self._context, actions=[source])

    def _evaluate(self, script: str) -> Any:
        answer = self._browser.call(
            "script.evaluate", expression=script, target={"context": self._context},
            awaitPromise=True, userActivation=True,
        )  # fmt: skip
        if answer["type"] != "success":
            raise ScriptError(answer["exceptionDetails"]["text"])
        return answer["result"]
