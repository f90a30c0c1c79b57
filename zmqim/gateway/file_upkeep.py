"""Opens the file store, cleans it, and keeps its state in `zmqim status` and its keys current."""

from __future__ import annotations

import asyncio
from functools import partial
from pathlib import Path

from zmqim.files.errors import StoreDown
from zmqim.files.health import StoreHealth
from zmqim.files.objects import Say
from zmqim.files.store import FileStore
from zmqim.gateway.clean_up.cleaner import CLEAN_QUESTION, Cleaner
from zmqim.gateway.plugin import GatewayPort
from zmqim.gateway.secret_files import SecretWatch, secret_of
from zmqim.topology import Topology
from zmqim.topology.pending import Pending


def open_store(topology: Topology, data: Path, say: Say | None = None) -> FileStore:
    """Return the store of a topology with `[files]`. Raise UsageError if its keys are missing.
    A command gives `say`, and then waits for a slow store."""
    assert topology.files is not None, "the topology has no [files]"
    return FileStore(topology, data, secret_of(topology.files), say)


async def watch_store(store: FileStore, port: GatewayPort) -> None:
    """Probe the store, remove ended files, and follow the file with the keys, until cancelled."""
    settings, logger = port.context.topology.files, port.context.logger
    watches = [StoreHealth(store, port.name, partial(_report, port)).run()]
    cleaner = Cleaner(port, partial(remove_file, store, port))
    port.context.control.add(CLEAN_QUESTION, cleaner.wake)
    watches.append(cleaner.run())
    bucket = store.bucket
    if settings is not None and bucket is not None:
        read = partial(secret_of, settings)
        keys = SecretWatch(settings.title, bucket.secret, read, bucket.use_secret, port, logger)
        watches.append(keys.run())
    await asyncio.gather(*watches)


async def remove_file(store: FileStore, port: GatewayPort, file_id: str) -> None:
    """Delete the objects of an ended file. Refuse if the newest topology has another store, because
    the row would end while that store keeps the bytes."""
    if Pending.STORE in port.context.pending:
        raise StoreDown(f"This gateway restarts soon with {Pending.STORE.value}.")
    await store.remove(file_id)


def _report(port: GatewayPort, problem: str) -> None:
    port.report("file store", problem)
    if problem:
        port.context.logger.warning("the file store needs attention", problem=problem)
    else:
        port.context.logger.info("the file store works again")
