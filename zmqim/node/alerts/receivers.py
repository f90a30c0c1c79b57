"""Finds the addresses of `[alerts]` in the variables that the table names."""

from __future__ import annotations

import socket
from collections.abc import Mapping

from zmqim.formats.saved_text import as_seen
from zmqim.node.alerts.messages import Receiver
from zmqim.topology import Topology


def receiver_of(topology: Topology, host: str, variables: Mapping[str, str]) -> Receiver | None:
    """Return the receiver of messages, or None if the topology or `variables` name none."""
    settings = topology.alerts
    if settings is None or not (url := value_of(settings.url_env, variables)):
        return None
    secret = value_of(settings.secret_env, variables)
    name = host or topology.domain or socket.gethostname()
    return Receiver(settings.format, url, secret, topology.cluster, name)


def value_of(name: str, variables: Mapping[str, str]) -> str:
    """Return a variable without the white space around it."""
    return as_seen(variables.get(name, "")) if name else ""
