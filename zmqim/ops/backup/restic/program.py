"""Runs restic, from version 0.14 on. Its own environment variables specify the repository and the
password.

restic's messages can quote the address of a repository with its login. So this module is the only
one that sees them, and it removes all secrets from them.
"""

from __future__ import annotations

import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from random import uniform
from typing import Final, NamedTuple
from urllib.parse import quote, unquote

from zmqim.errors import ZmqimError
from zmqim.node.nightly.restic_variables import INSTALL_HINT, checked_address, folder_in

ANSWER_SECONDS_MAX: Final = 90
"""Maximum time for restic to open a repository. restic itself would retry for 15 minutes. When
reached: the repository counts as unreachable."""
LOCK_WAIT_SECONDS_MAX: Final = 3_600
"""Maximum time for which a command waits for a locked repository. When reached: it fails."""
SAID_CHARACTERS_MAX: Final = 400
"""Maximum length of restic's error output in an error. When reached: its middle is cut."""
VARIABLES_HINT: Final = "Check the repository, and restic's variables."
_PROGRESS_SECONDS: Final = 0.5
_NO_REPOSITORY_CODE: Final = 10
_NO_REPOSITORY: Final = re.compile(
    r"unable to open config file:.*(does not exist|no such file or directory)"
)
"""Before 0.17, restic has no exit code for this. It asks "Is there a repository?" also after a
fault of the network, so only the reason counts."""
_PATHS: Final = ("RESTIC_PASSWORD_FILE", "RESTIC_REPOSITORY_FILE", "RESTIC_CACERT")
_SECRET_VARIABLE: Final = re.compile(r"(PASSWORD|PASS|SECRET|KEY|KEY_ID|TOKEN|SAS|COMMAND)$")
_LOGIN: Final = re.compile(r"://(.*)@")
_RETRY: Final = re.compile(r"returned error, retrying after [^:]*: (.*)")


class _Ended(NamedTuple):
    code: int
    output: str
    errors: str


class Restic:
    """The repository that restic's environment variables specify."""

    def __init__(
        self, scratch: Path, waiting: Callable[[], None] = lambda: None, cache: Path | None = None
    ) -> None:
        """restic keeps its temporary files in `scratch`, because a service may write nowhere else.
        Its cache is in `cache`, or else there too. Raise `UsageError` if a variable is missing."""
        self.progress: Callable[[int], None] | None = None
        """Gets the number of bytes that a command without a timeout has written meanwhile."""
        self._waiting = waiting
        self._environment = environment = dict(os.environ)
        environment.pop("RESTIC_HOST", None)  # It would hide the snapshots of other hosts.
        environment.setdefault("RESTIC_CACHE_DIR", str((cache or scratch) / "cache"))
        environment["TMPDIR"] = str(scratch)
        for name in filter(environment.get, _PATHS):  # restic may run in another folder.
            environment[name] = os.path.abspath(environment[name])
        address = checked_address(environment)
        self.folder = folder_in(address)
        """The repository, if it is a folder of this machine."""
        if self.folder:
            address = str(self.folder)
        environment.pop("RESTIC_REPOSITORY_FILE", None)
        environment["RESTIC_REPOSITORY"] = address

    def exists(self) -> bool:
        """Return False if restic says that there is no repository. Raise `ZmqimError` if it cannot
        tell, or cannot open the repository."""
        ended = self._call(("--no-lock", "cat", "config"), None, ANSWER_SECONDS_MAX)
        if ended.code == _NO_REPOSITORY_CODE or (
            ended.code and _NO_REPOSITORY.search(ended.errors)
        ):
            return False
        if ended.code or not ended.output:
            raise ZmqimError(
                f"restic cannot open the repository: {ended.errors}", hint=VARIABLES_HINT
            )
        return True

    def run(self, *words: str, folder: Path | None = None, seconds: int | None = None) -> str:
        """Run a command in `folder`, and return its output. Wait while the repository is locked.
        `seconds` is the timeout of each try."""
        deadline = time.monotonic() + LOCK_WAIT_SECONDS_MAX
        pause = 0.0
        while (ended := self._call(words, folder, seconds)).code:
            if "already locked" not in ended.errors or time.monotonic() > deadline:
                raise ZmqimError(
                    f"`restic {words[0]}` has failed: {ended.errors}", hint=VARIABLES_HINT
                )
            self._waiting()
            self._call(("unlock",), None, ANSWER_SECONDS_MAX)  # Only the locks of killed commands.
            time.sleep(uniform(0, pause))  # Jitter keeps two hosts from colliding again.
            pause = min(pause + 4, 20)
        return ended.output

    def _call(self, words: tuple[str, ...], folder: Path | None, seconds: int | None) -> _Ended:
        """Run restic once, with a timeout of `seconds` or without one. Remove secrets from its
        error output."""
        try:
            process = subprocess.Popen(
                ["restic", "--quiet", *words],
                cwd=folder,
                env=self._environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
            )
        except OSError as error:
            raise ZmqimError(
                f"restic cannot be started: {error.strerror}.",
                hint=INSTALL_HINT,
            ) from None
        with process:
            try:
                if self.progress and seconds is None:
                    output, errors = _output_of(process, self.progress)
                else:
                    output, errors = process.communicate(timeout=seconds)
                code, text = process.returncode, errors.decode(errors="replace")
            except subprocess.TimeoutExpired as late:
                _interrupt(process)
                text = (late.stderr or b"").decode(errors="replace")
                # From 0.17 on, restic also retries after a clear rejection, such as a wrong key.
                reasons = _RETRY.findall(text)
                code, output = 1, b""
                text = reasons[-1] if reasons else f"{text} No answer in {seconds} s."
            except BaseException:
                _interrupt(process)
                raise
        said = without_secrets(text, self._environment)
        return _Ended(code, output.decode(errors="replace"), _shortened(said))


def without_secrets(text: str, environment: Mapping[str, str]) -> str:
    """Return a text without the values of secret variables, and without logins in addresses."""
    secrets = {value for name, value in environment.items() if _SECRET_VARIABLE.search(name)}
    if login := _LOGIN.search(environment.get("RESTIC_REPOSITORY", "")):
        password = login[1].partition(":")[2] or login[1]
        # An error about a malformed address quotes parts of it.
        secrets |= {password, unquote(password), *re.split(r"[/:@?#%]", password)}
    secrets |= {quote(one, safe="", errors="replace") for one in secrets}
    for secret in sorted(secrets, key=len, reverse=True):
        # A short secret also occurs inside of other words, and masking these would reveal it.
        pattern = re.escape(secret) if len(secret) > 3 else rf"(?<!\w){re.escape(secret)}(?!\w)"
        text = re.sub(pattern, "***", text) if secret else text
    return re.sub(r"://\S*@", "://***@", text)


def _output_of(
    process: subprocess.Popen[bytes], progress: Callable[[int], None]
) -> tuple[bytes, bytes]:
    """Wait for restic's output and errors, and report the bytes that it writes. restic 0.14 reports
    no progress of a restore, so this reads the kernel's counter."""
    done = 0
    while True:
        with suppress(subprocess.TimeoutExpired):
            return process.communicate(timeout=_PROGRESS_SECONDS)
        with suppress(OSError):
            if found := re.search(r"wchar: (\d+)", Path(f"/proc/{process.pid}/io").read_text()):
                progress(int(found[1]) - done)
                done = int(found[1])


def _interrupt(process: subprocess.Popen[bytes]) -> None:
    """End restic, and give it a moment to remove its lock."""
    process.send_signal(signal.SIGINT)
    with suppress(subprocess.TimeoutExpired):
        process.wait(2)
    process.kill()


def _shortened(said: str) -> str:
    """Return restic's error output in one short line."""
    said = re.sub(r"Is there a repository at the following location\?\s+.*", "", said)
    said = " ".join("".join(one if one.isprintable() else " " for one in said).split())
    if len(said) > SAID_CHARACTERS_MAX:
        half = SAID_CHARACTERS_MAX // 2
        said = f"{said[:half]} ... {said[-half:]}"
    return f"{said.rstrip('.') or 'it gave no reason'}."
