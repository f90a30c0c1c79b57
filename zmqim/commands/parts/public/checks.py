"""Run the checks of a public address in the order in which a user's app needs the parts."""

from __future__ import annotations

import asyncio

from zmqim.commands.parts.access import access_of
from zmqim.commands.parts.public.backend import check_backend
from zmqim.commands.parts.public.visit import visit
from zmqim.node.cluster import Running
from zmqim.node.machine_checks import Check
from zmqim.node.public_address import PublicAddress, check_certificate, check_name
from zmqim.topology import Topology


def check_address(public: PublicAddress, cluster: Running, topology: Topology) -> list[Check]:
    """Try the address of a running cluster. A failed check ends those that depend on it."""
    name, addresses = check_name(public)
    if not addresses:
        return [name]
    certificate = check_certificate(public, addresses)
    checks = [name, certificate]
    if not certificate.change:
        access = access_of({"--api": None, "--key": None, "--data": cluster.data})
        checks += asyncio.run(visit(public, access))
    return [*checks, asyncio.run(check_backend(public, addresses, topology))]
