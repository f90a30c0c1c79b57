"""Finds the listener class for a URL scheme."""

from __future__ import annotations

import sys
from contextlib import suppress
from glob import iglob
from pathlib import Path
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Final

from zmqim.errors import UsageError
from zmqim.gateway.plugin import ENTRY_POINT_GROUP, Listener
from zmqim.topology.values import TLS_SCHEMES

if TYPE_CHECKING:
    from importlib.metadata import EntryPoint

SHIPPED_LISTENERS: Final = {
    "wkproto": "zmqim.gateway.listeners.wkproto:WkprotoListener",
    "ws": "zmqim.gateway.listeners.websocket:WebSocketListener",
    "http": "zmqim.http_api.listener:HttpListener",
    "webhook": "zmqim.gateway.webhooks.listener:WebhookListener",
}
"""The entry points of setup.cfg, so that a gateway without plug-ins need not search for them."""


def make_listener(scheme: str) -> type[Listener]:
    """Return the listener class for a URL scheme. Raise UsageError if there is none."""
    shipped = None if _has_plugins() else SHIPPED_LISTENERS.get(scheme)
    listener: type[Listener] = resolve_name(shipped) if shipped else _plugin(scheme).load()
    return listener


def _has_plugins() -> bool:
    """Return True if another package has listeners, which may replace those of zmqim."""
    heading = f"[{ENTRY_POINT_GROUP}]".encode()
    for folder in sys.path:
        # Unlike `Path.glob`, `iglob` skips a folder that it cannot read.
        for name in iglob("*-info/entry_points.txt", root_dir=folder):
            is_other = not name.startswith(("zmqim-", "zmqim.egg-info"))
            with suppress(OSError):
                if is_other and heading in Path(folder, name).read_bytes():
                    return True
    return False


def _plugin(scheme: str) -> EntryPoint:
    """Return the installed plug-in for a URL scheme. If there is none for a scheme with TLS, return
    that of the scheme without TLS."""
    from importlib.metadata import entry_points  # Takes 1 MB of memory.

    found = entry_points(group=ENTRY_POINT_GROUP, name=scheme) or entry_points(
        group=ENTRY_POINT_GROUP, name=TLS_SCHEMES.get(scheme, scheme)
    )
    if not found:
        known = ", ".join(sorted(entry_points(group=ENTRY_POINT_GROUP).names))
        raise UsageError(
            f"No gateway plug-in is installed for {scheme}://.", hint=f"Installed are: {known}."
        )
    return next(iter(found))
