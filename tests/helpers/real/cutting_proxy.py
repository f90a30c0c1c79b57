"""A TCP proxy on loopback that stands for a bad network."""

import asyncio
from contextlib import asynccontextmanager, suppress
from types import SimpleNamespace
from urllib.parse import urlsplit


@asynccontextmanager
async def cutting_proxy(address, bytes_max):
    """Cut each connection to `address` after `bytes_max` bytes. Yield the proxy's `address`, with
    the number of bytes that were `sent`."""
    target, proxy, tasks = urlsplit(address), SimpleNamespace(sent=0), set()

    async def pass_on(reader, writer, left):
        with suppress(OSError):
            while left and (chunk := await reader.read(min(left, 65_536))):
                left -= len(chunk)
                proxy.sent += len(chunk)
                writer.write(chunk)
                await writer.drain()

    async def serve(reader, writer):
        tasks.add(asyncio.current_task())
        answers, requests = await asyncio.open_connection(target.hostname, target.port)
        back = asyncio.create_task(pass_on(answers, writer, bytes_max))
        await pass_on(reader, requests, bytes_max)
        back.cancel()
        requests.close()
        writer.transport.abort()

    async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
        proxy.address = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        yield proxy
        await asyncio.gather(*tasks)
