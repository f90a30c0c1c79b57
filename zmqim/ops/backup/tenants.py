"""Finds the tenants of the cluster that a backup comes from."""

from __future__ import annotations

import tomllib
from contextlib import suppress

from zmqim.chat.tenants import NO_TENANTS, Tenants
from zmqim.ops.backup.folder import Manifest
from zmqim.topology import Topology
from zmqim.topology.chat_settings import check_same_tenants


def tenants_in(manifest: Manifest) -> Tenants:
    """Return the tenants in a backup's topology, whose other keys need not be valid here."""
    with suppress(tomllib.TOMLDecodeError):  # A cluster with tenants has read its topology.
        chat = tomllib.loads(manifest.topology).get("chat", {})
        return Tenants(chat.get("tenant_separator", ""), frozenset(chat.get("shared_uids", ())))
    return NO_TENANTS


def check_tenants(manifest: Manifest, topology: Topology) -> None:
    """Raise UsageError unless a restore with this topology keeps the tenants of the backup."""
    check_same_tenants(tenants_in(manifest).separator, topology.chat, "The backup")
