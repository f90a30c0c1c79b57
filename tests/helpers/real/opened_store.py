"""Opens a file store without a cluster."""

from zmqim.gateway.file_upkeep import open_store
from zmqim.topology import read_learned

TOPOLOGY = """
gateway = [{ name = "gateway-1", listeners = ["wkproto://127.0.0.1:5100"] }]
router = [{ name = "router-1" }]
storage = [{ name = "storage-1" }]
"""


def topology_with(table, cluster="test", free_bytes=0):
    limits = f"[limits]\ndisk_free_min_bytes = 0\ndisk_free_warn_bytes = {free_bytes}\n"
    return read_learned(f'cluster = "{cluster}"{TOPOLOGY}{limits}{table}')


def opened_store(data, table="[files]", cluster="test", free_bytes=0, say=None):
    return open_store(topology_with(table, cluster, free_bytes), data, say)


async def read(store, key, *bounds):
    async with store.open(key, *bounds) as reading:
        return b"".join([chunk async for chunk in reading.chunks])
