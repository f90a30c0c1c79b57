"""Tell systemd that the cluster serves, if systemd started `zmqim up` and waits for that.

A unit with `Type=notify` has the path of a unix socket in NOTIFY_SOCKET (man sd_notify).
"""

from __future__ import annotations

import os
import socket
from contextlib import suppress

VARIABLE = "NOTIFY_SOCKET"


def tell_ready() -> None:
    """Report that the start is complete. Do nothing if nobody waits for it."""
    address = os.environ.get(VARIABLE, "")
    if not address:
        return
    if address.startswith("@"):
        address = "\0" + address[1:]  # An abstract socket, which has no file.
    with (
        suppress(OSError),  # The cluster serves even if systemd does not listen.
        socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notifier,
    ):
        notifier.connect(address)
        notifier.send(b"READY=1")
