"""The arguments, signals, progress lines and exit codes of all tools."""

from __future__ import annotations

import signal
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any, NoReturn

from docopt import DocoptExit, docopt

from zmqim.errors import EXIT_FAILED, EXIT_INTERRUPTED, EXIT_USAGE, UsageError, ZmqimError

Arguments = dict[str, Any]
FAILURES = (ZmqimError, OSError, subprocess.SubprocessError, ExceptionGroup)
"""The errors after which a server counts as not measured."""


def run_tool(usage: str, main: Callable[[Arguments], int | None]) -> NoReturn:
    """Call `main` with the arguments of the command line, and exit with its code."""
    _treat_signals_as_ctrl_c()
    try:
        sys.exit(main(docopt(usage)))
    except DocoptExit as error:
        say(f"An argument is missing or unknown. `--help` lists the arguments.\n{error.usage}")
        sys.exit(EXIT_USAGE)
    except UsageError as error:
        say(str(error))
        sys.exit(EXIT_USAGE)
    except FAILURES as error:
        say(f"failed: {text_of(error)}")
        sys.exit(EXIT_FAILED)
    except KeyboardInterrupt:
        say("stopped")
        sys.exit(EXIT_INTERRUPTED)


def whole(arguments: Arguments, option: str, least: int = 1) -> int:
    """Return the number of an option, or 0 without the option. Raise UsageError if it is wrong."""
    text = arguments[option]
    if text is not None and (not text.isdecimal() or int(text) < least):
        raise UsageError(f"{option} must be a whole number from {least} on, not {text!r}.")
    return int(text or 0)


def path_of(arguments: Arguments, option: str, file: str = "") -> Path:
    """Return the path of an option. Raise UsageError unless it is a file, or has `file`."""
    if not arguments[option]:
        raise UsageError(f"{option} is empty.")
    path = Path(arguments[option]).resolve()
    if not (path / file).is_file():
        raise UsageError(f"{option}: there is no file {path / file}.")
    return path


def text_of(error: BaseException) -> str:
    """Return the text of an error, or of the first error of a group."""
    while isinstance(error, BaseExceptionGroup):
        error = error.exceptions[0]
    return str(error) or type(error).__name__


def say(text: str) -> None:
    """Print a line about the progress."""
    print(text, file=sys.stderr, flush=True)


def _treat_signals_as_ctrl_c() -> None:
    """Stop the servers also after SIGTERM, and when the terminal closes, unless under `nohup`."""

    def interrupt(*_: object) -> None:
        # `asyncio.run` cancels its task after SIGINT. A KeyboardInterrupt inside its loop can hang.
        signal.raise_signal(signal.SIGINT)

    signal.signal(signal.SIGINT, signal.default_int_handler)  # A background job ignores SIGINT.
    signal.signal(signal.SIGTERM, interrupt)
    if signal.getsignal(signal.SIGHUP) is not signal.SIG_IGN:
        signal.signal(signal.SIGHUP, interrupt)
