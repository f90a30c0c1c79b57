"""The part of a gateway that only zmqim's own HTTP listener knows."""

from __future__ import annotations

from typing import Protocol

from zmqim.files.location.remover import LocationRemover
from zmqim.files.store import FileStore
from zmqim.files.thumbnails import Thumbnails
from zmqim.gateway.plugin import GatewayPort


class PortWithFiles(GatewayPort, Protocol):
    """A gateway whose topology has the table [files]."""

    files: FileStore
    thumbnails: Thumbnails
    locations: LocationRemover
