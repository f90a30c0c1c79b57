"""The network between a browser and its servers, which a test can cut or step.

line = Line()
port = line.add(cluster_port)       # the browser uses this port
line.cut()                          # closes all connections, and refuses new ones
line.cut_at(b"POST /me/logout", passes=True)    # cuts when such a request comes
line.mend()
"""

import asyncio
import threading
from contextlib import suppress


class Line:
    """TCP proxies on loopback, in a thread of their own."""

    def __init__(self):
        self.is_cut = False
        self.pieces = 0
        """The number of pieces that either side has sent."""
        self.requests = []
        """The start of each piece that the browser has sent."""
        self._trigger = None
        self._is_muted = False
        self._held = None
        self._writers = set()
        self._servers = []
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()

    def add(self, target, port=0):
        """Listen for the port `target`, and return the proxy's port."""
        starting = asyncio.start_server(lambda *ends: self._serve(target, *ends), "127.0.0.1", port)
        self._servers.append(asyncio.run_coroutine_threadsafe(starting, self._loop).result())
        return self._servers[-1].sockets[0].getsockname()[1]

    def cut(self):
        self._run(self._cut)

    def cut_at(self, start, *, passes):
        """Cut at the next request that begins so. If it `passes`, only its response is lost."""
        self._trigger = start, passes

    def mend(self):
        self.is_cut, self._is_muted, self._trigger = False, False, None

    def hold(self):
        """Keep all bytes of the servers until `step`."""
        self._held = []

    def step(self, *, is_last=False):
        """Deliver the held bytes. Return True if there were any."""

        def deliver():
            held, self._held = self._held, None if is_last else []
            for writer, piece in held:
                _deliver(writer, piece)
            return any(piece for _, piece in held)

        return self._run(deliver)

    def close(self):
        async def end():
            for server in self._servers:
                server.close()
            self._cut()
            await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})

        asyncio.run_coroutine_threadsafe(end(), self._loop).result()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def _run(self, work):
        async def run():
            return work()

        return asyncio.run_coroutine_threadsafe(run(), self._loop).result()

    def _cut(self):
        self.is_cut, self._trigger = True, None
        for writer in self._writers:
            writer.transport.abort()

    async def _serve(self, target, reader, writer):
        answers, requests = await asyncio.open_connection("127.0.0.1", target)
        self._writers |= {writer, requests}
        if self.is_cut:
            writer.transport.abort()
            requests.transport.abort()
        loses = []

        async def forward():
            async for piece in self._pieces_of(reader):
                self.requests.append(piece[:80])
                if self._trigger and piece.startswith(self._trigger[0]):
                    if not self._trigger[1]:
                        self._cut()
                        break
                    loses.append(True)
                    # The socket would tell the page of the result.
                    self._is_muted = True
                requests.write(piece)
            requests.close()

        async def answer():
            async for piece in self._pieces_of(answers):
                if loses:
                    self._cut()
                elif self._held is not None:
                    self._held.append((writer, piece))
                elif not self._is_muted:
                    writer.write(piece)
            if self._held is None:
                writer.close()
            else:
                self._held.append((writer, b""))

        await asyncio.gather(forward(), answer())
        self._writers -= {writer, requests}

    async def _pieces_of(self, reader):
        with suppress(OSError):
            while piece := await reader.read(65_536):
                self.pieces += 1
                yield piece


def _deliver(writer, piece):
    if piece:
        writer.write(piece)
    else:
        writer.close()
