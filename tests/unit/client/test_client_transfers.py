"""The Python SDK repeats a transfer that a gateway cannot serve yet."""

import asyncio
import io

from aiohttp import web
from aiohttp.test_utils import RawTestServer

from zmqim.client.files import transfer


def test_uploads_and_downloads_outlast_status_503(monkeypatch):
    monkeypatch.setattr(transfer, "BUSY_PAUSES_SECONDS", (0, 0))
    bodies, saved = [], io.BytesIO()

    async def answer(request):
        bodies.append(await request.read())
        if len(bodies) % 3:
            return web.json_response({"code": "unavailable"}, status=503)
        return web.json_response("done")

    async def both():
        async with RawTestServer(answer) as server:
            transfers = transfer.Transfers(str(server.make_url("")), "", {}, None)
            assert await transfers.upload("/file/upload", {}, io.BytesIO(b"photo"), None) == "done"
            await transfers.download("/me/files/one", saved, None)

    asyncio.run(both())
    assert (bodies, saved.getvalue()) == ([b"photo"] * 3 + [b""] * 3, b'"done"')
