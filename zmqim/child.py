"""Starts the child processes of gateways, storage nodes and `zmqim up`: `python -m zmqim.child
NAME`.

After `pip install`, a running process starts its children from the files of the new version. So the
path of this module and the names in `MODULES` never change, while the modules themselves may move.
The processes of the topology start through `zmqim.node.main`, which never moves either.
"""

from __future__ import annotations

import os
import runpy
import sys
from typing import Final

MODULES: Final = {
    "indexer": "zmqim.storage.indexer.main",
    "location-cleaner": "zmqim.gateway.uploads.location.cleaner",
    "nightly-backup": "zmqim.ops.backup.nightly.main",
    "sandbox-check": "zmqim.gateway.uploads.sandbox",
    "thumbnail-decoder": "zmqim.gateway.uploads.decoder",
}
"""The module that each child runs."""
_MODULES_OF_0_8: Final = {
    "indexer": "zmqim.search.main",
    "location-cleaner": "zmqim.files.location.cleaner",
    "nightly-backup": "zmqim.backup.nightly.main",
    "sandbox-check": "zmqim.files.sandbox",
    "thumbnail-decoder": "zmqim.files.decoder",
}
"""The module of each child in release 0.8, which lacks this file."""


def child_command(name: str, *arguments: str) -> list[str]:
    """Return the command line that starts a child. `-P` keeps the working folder off its path."""
    if not os.path.exists(__file__):
        # Fallback for 0.8: an operator who rolls back installs it while this process still runs.
        return [sys.executable, "-P", "-m", _MODULES_OF_0_8[name], *arguments]
    return [sys.executable, "-P", "-m", "zmqim.child", name, *arguments]


def run_child(name: str) -> None:
    """Run a child in this process, with the arguments in `sys.argv`."""
    # Pillow imports lazily on Python 3.15, but the sandbox cannot import, and an upgrade replaces
    # the files. The standard library may need its lazy imports to break cycles.
    if hasattr(sys, "set_lazy_imports_filter"):
        sys.set_lazy_imports_filter(lambda by, *_: by.partition(".")[0] in sys.stdlib_module_names)
    runpy.run_module(MODULES[name], run_name="__main__", alter_sys=True)


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1] not in MODULES:
        sys.exit(f"Name one of these children: {', '.join(MODULES)}. zmqim starts them itself.")
    run_child(sys.argv.pop(1))
