"""The link that opens the chat in a browser and logs it in.

The link has an API key of its own, which is valid for one hour. Only a gateway that nobody else can
reach gets such a link.
"""

from __future__ import annotations

import secrets
import time
from typing import Final

from zmqim.commands.parts.key_file import add_key
from zmqim.http_api.scopes import Scope
from zmqim.node.folders import DataFolder
from zmqim.topology import Listener, Topology, is_loopback

LINK_SECONDS: Final = 3_600
KEY_BYTES: Final = 16
"""Size of the key in a link. With longer keys the link would not fit on a line of a terminal."""


def local_listener(topology: Topology, host: str) -> Listener | None:
    """Return the first listener of this host that has pages and that only this machine can reach.
    Return None if there is no such listener."""
    listeners = [
        listener
        for gateway in topology.gateways
        if not host or gateway.host == host
        for listener in gateway.listeners
    ]
    found = (one for one in listeners if one.has_pages and is_loopback(one.host))
    return next(found, None)


def new_link(data: DataFolder, listener: Listener) -> str:
    """Return the address of the chat at `listener`, with a new key."""
    address = f"{listener.url}/chat/"
    if not listener.needs_key:
        return address
    name = f"link-{secrets.token_hex(4)}"
    expires = int(time.time()) + LINK_SECONDS
    return f"{address}#key={add_key(data, name, tuple(Scope), size=KEY_BYTES, expires=expires)}"
