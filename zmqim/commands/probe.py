"""Check whether the processes of this host answer. Service managers run this every few seconds.

Usage:
  zmqim probe [--ready] [--data DIR]

Options:
  --ready     Also check that each process of this host serves, and each gateway as /readyz does.
  --data DIR  The data folder of the cluster [default: zmqim-data].
  -h --help   Show this.

The exit code is 0 if all is well, and 1 if a process hangs, or with --ready if a process does not
serve. It is 3 if no cluster runs on the data folder, and 7 if `zmqim up` itself hangs. For problems
of the whole cluster see `zmqim status --check`.
"""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from zmqim.errors import EXIT_OK, DeadlinePassed, NotRunning, ZmqimError

# Only this small module, because importing `zmqim.node.cluster` costs ten times as much.
from zmqim.node.control import SUPERVISOR, ask
from zmqim.system.paths import absolute_path

READY = "ready"


def run(arguments: Mapping[str, Any]) -> int:
    """Ask the supervisor, and each process that serves."""
    folder = absolute_path(arguments["--data"]) / "run"
    try:
        processes = ask(folder, SUPERVISOR, "status")["processes"]
    except NotRunning:
        from zmqim.node.folders import DataFolder  # Slow, so only a failed probe imports it.

        DataFolder(folder.parent).check_access(NotRunning)
        raise NotRunning(f"No cluster runs on {str(folder.parent)!r}.") from None
    assert isinstance(processes, dict)
    for name, process in processes.items():
        if process["condition"] == READY:
            why = _why_not_ready(folder, name)
            if why and arguments["--ready"]:
                raise ZmqimError(f"{name} is not ready: {why}.")
        elif arguments["--ready"]:
            why = process["error"] or process.get("end", "")
            raise ZmqimError(f"{name} is {process['condition']}. {why}".strip())
    return EXIT_OK


def _why_not_ready(folder: Path, name: str) -> str:
    """Return why a process does not serve now, or an empty string. Raise ZmqimError if it hangs."""
    try:
        return str(ask(folder, name, "status").get("not_ready", ""))
    except NotRunning:
        return "it has just ended, and `zmqim up` starts it again"
    except DeadlinePassed as error:
        raise ZmqimError(error.what) from None
