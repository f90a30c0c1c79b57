"""The call that returns what `zmqim status --json` prints."""

from __future__ import annotations

import asyncio
from typing import Any

from zmqim.errors import ZmqimError
from zmqim.http_api.calls.dependencies import GivenPort
from zmqim.http_api.calls.problems import Problem
from zmqim.http_api.calls.route import get


@get("/cluster/status", tags=["cluster"])
async def cluster_status(port: GivenPort) -> dict[str, Any]:
    """Return the processes, storages and partitions of the cluster, and all problems, as `zmqim
    status --json` prints them."""
    return await status_of(port)


async def status_of(port: GivenPort) -> dict[str, Any]:
    """Return the status of the cluster. Raise `Problem` if `zmqim up` on this host does not
    answer."""
    try:
        return dict(await asyncio.to_thread(port.context.cluster_status))
    except ZmqimError as error:
        raise Problem(503, "unavailable", error.what, hint=error.hint) from error
