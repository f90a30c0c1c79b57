"""Chromium without a window, which tests control over its DevTools protocol.

    with Chromium(folder) as browser:
        page = browser.open("http://127.0.0.1:5001/")
        page.click("text=Chat")             the innermost element with this text, or a CSS selector
        page.write("#message", "hello")
        page.wait("document.title === 'Chat'")
        page.run("deep.querySelector('#text').value")       also finds it in a shadow root
        page.screenshot(Path("chat.png"))   only with ZMQIM_SCREENSHOTS=1
        assert page.errors == []            exceptions, refused files and failed requests

Clicks and keys are real input events, so a covered or disabled button does not react.

The usual browser is Chromium's headless shell, which needs half the processor time. All its tabs
count as visible. Hidden tabs, service workers, notifications and microphones need `is_full`.
"""

from __future__ import annotations

import base64
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from types import TracebackType
from typing import Any

from helpers.machine.patience import stretched
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect

FULL_PROGRAM = "chromium"
SHELL_PROGRAM = "/usr/lib/chromium/chromium-headless-shell"
"""Debian's script in /usr/bin would stay as the parent, and the browser would outlive a kill."""
ONE_RENDERER = ("--renderer-process-limit=1", "--disable-site-isolation-trials")
"""With these options a new tab starts no process. The counters of memory then include all tabs."""
START_SECONDS_MAX = 60.0
WAIT_SECONDS = 30.0
CLICK_ATTEMPTS_MAX = 50
_MOUSE = "Input.dispatchMouseEvent"
# The kernel kills the browser when the thread that started it ends, for example by `kill -9`.
_COMMAND = ("setpriv", "--pdeathsig", "KILL")
# As root, Chromium would raise its priority, and starve the clusters of all running tests.
_MODEST = ("--bounding-set=-sys_nice", "--inh-caps=-sys_nice") if os.geteuid() == 0 else ()
# Chromium loads these pages for its own toolbar, also without a window.
_OWN_PAGES = ("InitialWebUI", "PreloadTopChromeWebUI", "WebUIOmniboxAimPopup", "WebUIOmniboxPopup")
_UNUSED = (*_OWN_PAGES, "OptimizationHints", "SpareRendererForSitePerProcess", "Translate")
# Fewer processes exchange fewer messages, and a page ends before optimized code would pay off.
_THRIFT = (
    f"--disable-features={','.join(_UNUSED)}", "--enable-features=NetworkServiceInProcess2",
    "--in-process-gpu", "--disable-software-rasterizer", "--process-per-site",
    "--disable-extensions", "--disable-component-extensions-with-background-pages",
    "--disable-field-trial-config", "--v8-cache-options=none", "--js-flags=--max-opt=1",
)  # fmt: skip
# The worker of /chat/ would pass on each of the page's hundred files.
_NO_WORKER = "if (navigator.serviceWorker) navigator.serviceWorker.register = async () => {}"
# Chromium refuses a command with one of these messages while a tab changes its page.
_NAVIGATED = (
    "Inspected target navigated or closed",
    "Execution context was destroyed.",
    "Cannot find default execution context",
    "Cannot find context with specified id",
    "Not attached to an active page",
    "Promise was collected",
)
# `deep` is like `document`, but also looks into shadow roots. Each script of a test has it.
_DEEP = """
void (globalThis.deep ??= {
  roots(root = document) {
    const hosts = [...root.querySelectorAll("*")].filter(one => one.shadowRoot);
    return [root, ...hosts.flatMap(one => deep.roots(one.shadowRoot))];
  },
  querySelectorAll: selector => deep.roots().flatMap(root => [...root.querySelectorAll(selector)]),
  querySelector: selector => deep.querySelectorAll(selector)[0] ?? null,
  get activeElement() {
    let one = document.activeElement;
    while (one?.shadowRoot?.activeElement) one = one.shadowRoot.activeElement;
    return one;
  },
  text(one, kind = "innerText") {
    if (!one) return "";
    const inner = deep.roots(one).slice(1).flatMap(root => [...root.children]);
    return [one, ...inner].map(part => part[kind]).join("\\n");
  },
});
"""
_FIND = """
(selector => {
  if (!selector.startsWith("text=")) return deep.querySelector(selector);
  const wanted = selector.slice(5);
  const all = deep.querySelectorAll(":not(html, body)").filter(one => !one.shadowRoot);
  return all.findLast(one => one.textContent.trim() === wanted && one.checkVisibility());
})
"""
# Returns the middle of an element. If the element moves away before the button goes down, the page
# gets nothing of that click, and `isMissed` becomes true.
_AIM = """
(find => {
  const one = find();
  if (!one?.checkVisibility() || one.closest(":disabled, [inert]")) return null;
  if (one.getRootNode().host?.closest("[inert]")) return null;
  one.scrollIntoView({ block: "nearest" });
  window.clickGuard?.abort();
  const guard = window.clickGuard = new AbortController();
  const judge = event => {
    const control = find()?.closest("a, button") ?? find();
    if (!guard.isMissed && event.composedPath().includes(control)) return guard.abort();
    guard.isMissed = true;
    event.preventDefault();
    event.stopImmediatePropagation();
  };
  for (const kind of ["pointerdown", "pointerup", "click"]) {
    addEventListener(kind, judge, { capture: true, signal: guard.signal });
  }
  const at = one.getBoundingClientRect();
  return { x: at.x + at.width / 2, y: at.y + at.height / 2 };
})
"""


class ScriptError(AssertionError):
    """A script of the test threw an exception."""


class NavigationError(AssertionError):
    """The tab left its page while a command ran."""


def is_here() -> bool:
    """Return True if Chromium is installed."""
    return all(map(shutil.which, (FULL_PROGRAM, SHELL_PROGRAM)))


class Chromium:
    """A browser with its own profile in `folder`."""

    def __init__(self, folder: Path, *more_options: str, is_full: bool = False) -> None:
        self._is_full = is_full
        program = FULL_PROGRAM if is_full else SHELL_PROGRAM
        options = (
            "--headless=new", "--no-sandbox", "--disable-gpu", "--no-first-run", "--mute-audio",
            "--disable-background-networking", "--disable-component-update", "--disable-sync",
            "--disable-dev-shm-usage", "--hide-scrollbars", "--remote-debugging-port=0",
            "--use-fake-device-for-media-stream", "--disable-renderer-backgrounding",
            *_THRIFT, *more_options,
        )  # fmt: skip
        self._log = (folder / "chromium.log").open("wb")
        self._process = subprocess.Popen(
            [
                *_COMMAND,
                *_MODEST,
                program,
                *options,
                f"--user-data-dir={folder / 'profile'}",
                "about:blank",
            ],
            stdin=subprocess.DEVNULL,
            stdout=self._log,
            stderr=self._log,
            start_new_session=True,
        )
        self._closing = ExitStack()
        # Between two tests nobody reads the events, so a pong could wait behind them.
        connecting = connect(
            self._address(folder), max_size=None, ping_interval=None, compression=None,
            open_timeout=stretched(START_SECONDS_MAX),
        )  # fmt: skip
        self._socket = self._closing.enter_context(connecting)
        self._numbers = itertools.count(1)
        self._pages: dict[str, Page] = {}

    def _address(self, folder: Path) -> str:
        deadline = time.monotonic() + stretched(START_SECONDS_MAX)
        while time.monotonic() < deadline and self._process.poll() is None:
            found = re.search(r"ws://\S+", (folder / "chromium.log").read_text())
            if found:
                return found[0]
            time.sleep(0.05)
        self._process.kill()
        raise AssertionError(f"Chromium did not start:\n{(folder / 'chromium.log').read_text()}")

    def __enter__(self) -> Chromium:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.close()

    def close(self) -> None:
        """End the browser with all its processes."""
        with suppress(ConnectionClosed, subprocess.TimeoutExpired), self._closing:
            self.call("Browser.close")
            self._process.wait(20)
        with suppress(ProcessLookupError):
            os.killpg(self._process.pid, signal.SIGKILL)
        self._process.wait()
        self._log.close()

    def close_tabs(self) -> None:
        """Close the tabs that a test has left open."""
        known = {page.target: page for page in self._pages.values() if not page.is_closed}
        for target in self.call("Target.getTargets")["targetInfos"]:
            if target["type"] == "page" and target["targetId"] in known:
                known[target["targetId"]].close()

    def open(
        self, url: str, *, language: str = "en-US", dark: bool = False, width: int = 1280
    ) -> Page:
        """Open a tab, and wait until the page is loaded."""
        target = self.call("Target.createTarget", {"url": "about:blank"})["targetId"]
        page = self.attach(target)
        agent = self.call("Browser.getVersion")["userAgent"]
        page.call("Emulation.setUserAgentOverride", userAgent=agent, acceptLanguage=language)
        page.show(dark=dark, width=width)
        if not self._is_full:
            page.call("Page.addScriptToEvaluateOnNewDocument", source=_NO_WORKER)
        page.go(url)
        return page

    def opened_by_page(self) -> Page:
        """Return the tab that a page has opened last, once it is there."""
        deadline = time.monotonic() + stretched(WAIT_SECONDS)
        while time.monotonic() < deadline:
            for target in self.call("Target.getTargets")["targetInfos"]:
                known = {page.target for page in self._pages.values()}
                is_new = target["targetId"] not in known
                if is_new and target["type"] == "page" and "openerId" in target:
                    return self.attach(target["targetId"])
            time.sleep(0.02)
        raise AssertionError("no page has opened a tab")

    def attach(self, target: str, domains: tuple[str, ...] = ("Runtime", "Log", "Page")) -> Page:
        """Return the page of a tab. A worker has fewer `domains`."""
        found = self.call("Target.attachToTarget", {"targetId": target, "flatten": True})
        page = Page(self, target, found["sessionId"])
        self._pages[found["sessionId"]] = page
        for domain in domains:
            page.call(f"{domain}.enable")
        return page

    def send(self, method: str, params: dict[str, Any] | None = None, session: str = "") -> int:
        """Send a command of the DevTools protocol, and return its number."""
        number = next(self._numbers)
        message: dict[str, Any] = {"id": number, "method": method, "params": params or {}}
        if session:
            message["sessionId"] = session
        self._socket.send(json.dumps(message))
        return number

    def call(self, method: str, params: dict[str, Any] | None = None, session: str = "") -> Any:
        """Send a command, and return its result."""
        number = self.send(method, params, session)
        while True:
            answer = json.loads(self._socket.recv(stretched(60)))
            if answer.get("id") == number:
                if answer.get("error", {}).get("message") in _NAVIGATED:
                    raise NavigationError(f"{method}: {answer['error']}")
                assert "error" not in answer, f"{method}: {answer['error']}"
                return answer["result"]
            page = self._pages.get(answer.get("sessionId", ""))
            if page is not None and "method" in answer:
                page.note(answer)


class Page:
    """One tab."""

    def __init__(self, browser: Chromium, target: str, session: str) -> None:
        self.target = target
        self.is_closed = False
        self.errors: list[str] = []
        self.workers: dict[str, str] = {}
        """The id of each service worker's registration by scope, after ServiceWorker.enable."""
        self._browser = browser
        self._session = session

    def call(self, method: str, **params: Any) -> Any:
        """Send a command about this tab."""
        return self._browser.call(method, params, self._session)

    def begin(self, method: str, **params: Any) -> None:
        """Send a command about this tab, and do not wait for its result."""
        self._browser.send(method, params, self._session)

    def note(self, event: dict[str, Any]) -> None:
        """Keep the event if it is an error, or names service workers."""
        said = event.get("params", {})
        self.workers |= {
            one["scopeURL"]: one["registrationId"] for one in said.get("registrations", ())
        }
        if event["method"] == "Runtime.exceptionThrown":
            details = said["exceptionDetails"]
            self.errors.append(details.get("exception", {}).get("description", details["text"]))
        if event["method"] == "Log.entryAdded" and said["entry"]["level"] == "error":
            self.errors.append(f"{said['entry']['text']} {said['entry'].get('url', '')}")

    def go(self, url: str) -> None:
        """Open another address in this tab."""
        self.call("Page.navigate", url=url)
        path = url.partition("#")[0]
        self.wait(f"location.href.startsWith({path!r}) && document.readyState === 'complete'")

    def close(self) -> None:
        """Close the tab."""
        self.is_closed = True
        self._browser.call("Target.closeTarget", {"targetId": self.target})

    def reload(self) -> None:
        """Load the page again."""
        self.run("window.isOld = true")
        self.call("Page.reload")
        self.wait("!window.isOld && document.readyState === 'complete'")

    def run(self, script: str) -> Any:
        """Return the value of a JavaScript expression. A promise is awaited."""
        answer = self.call(
            "Runtime.evaluate", expression=_DEEP + script, awaitPromise=True, returnByValue=True
        )
        if problem := answer.get("exceptionDetails"):
            raise ScriptError(problem)
        return answer["result"].get("value")

    def wait(self, condition: str, seconds: float = WAIT_SECONDS) -> Any:
        """Wait until an expression is true, and return its value.

        If the tab loads a page meanwhile, the wait goes on in the new page. It also goes on if
        the expression throws, because an element may not be there yet.
        """
        began = time.monotonic()
        while not (value := self._value_of(condition)):
            if (waited := time.monotonic() - began) > stretched(seconds):
                self.run(condition)  # This shows the exception, if there is one.
                text = self.run("deep.text(document.body)")
                raise AssertionError(f"after {waited:.0f} s: {condition}\n{self.errors}\n{text}")
            time.sleep(min(0.02 + waited / 5, 0.2))  # Each poll costs the browser some work.
        return value

    def _value_of(self, condition: str) -> Any:
        try:
            return self.run(condition)
        except (NavigationError, ScriptError):
            return None

    def wait_text(self, text: str, selector: str = "body") -> None:
        """Wait until an element shows this text."""
        self.wait(f"deep.text(deep.querySelector({selector!r})).includes({json.dumps(text)})")

    def click(self, selector: str) -> None:
        """Click on the middle of an element, once it is there."""
        for mouse in self._aims(selector):
            # Both events go at once, so that the page has no time to move between them.
            self._browser.send(_MOUSE, {"type": "mousePressed", **mouse}, self._session)
            self.call(_MOUSE, type="mouseReleased", **mouse)
            if not self._is_missed():
                return

    @contextmanager
    def pressing(self, selector: str) -> Iterator[None]:
        """Click on an element, and keep the mouse button down during the `with` block."""
        for mouse in self._aims(selector):
            self.call(_MOUSE, type="mousePressed", **mouse)
            if not self._is_missed():
                break
            self.call(_MOUSE, type="mouseReleased", **mouse)
        yield
        self.call(_MOUSE, type="mouseReleased", **mouse)

    def _aims(self, selector: str) -> Iterator[dict[str, Any]]:
        """Yield the mouse's fields for each attempt to hit an element."""
        self.call("Page.bringToFront")
        for _ in range(CLICK_ATTEMPTS_MAX):
            place = self.wait(f"{_AIM}(() => {_FIND}({json.dumps(selector)}))")
            yield {**place, "button": "left", "clickCount": 1}
            time.sleep(stretched(0.1))
        raise AssertionError(f"{selector} is covered:\n{self.run('deep.text(document.body)')}")

    def _is_missed(self) -> bool:
        return bool(self._value_of("window.clickGuard?.isMissed"))

    def write(self, selector: str, text: str) -> None:
        """Click on a field, and write into it."""
        self.click(selector)
        self.call("Input.insertText", text=text)

    def pick(self, selector: str, *paths: Path) -> None:
        """Choose files in a file field, once it is there."""
        found = f"deep.querySelector({selector!r})"
        self.wait(f"{found} !== null")
        field = self.call("Runtime.evaluate", expression=found)["result"]["objectId"]
        self.call("DOM.setFileInputFiles", objectId=field, files=[str(path) for path in paths])

    def press(self, key: str) -> None:
        """Press a key, for example Enter."""
        code = {"Enter": 13, "Escape": 27, "Tab": 9, "ArrowUp": 38}.get(key, 0)
        text = {"text": "\r"} if key == "Enter" else {}
        for kind in ("keyDown", "keyUp"):
            self.call(
                "Input.dispatchKeyEvent", type=kind, key=key, code=key,
                windowsVirtualKeyCode=code, **(text if kind == "keyDown" else {}),
            )  # fmt: skip

    def show(self, *, dark: bool = False, width: int = 1280, height: int = 800) -> None:
        """Change the theme and the size of the window."""
        theme = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
        self.call("Emulation.setEmulatedMedia", features=[theme])
        self.call(
            "Emulation.setDeviceMetricsOverride",
            width=width, height=height, deviceScaleFactor=1, mobile=width < 600,
        )  # fmt: skip

    def screenshot(self, path: Path) -> None:
        """Write what the window shows into a PNG file, if ZMQIM_SCREENSHOTS is set."""
        self.call("Page.bringToFront")  # A hidden tab may draw its next frame after a minute.
        if os.environ.get("ZMQIM_SCREENSHOTS"):
            path.write_bytes(base64.b64decode(self.call("Page.captureScreenshot")["data"]))
