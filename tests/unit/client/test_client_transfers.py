"""The Python SDK repeats a transfer that a gateway cannot serve yet."""

import asyncio
import io

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from zmqim.client.files import resumable, transfer
from zmqim.errors import RefusedByServer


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


def test_an_upload_keeps_its_bytes_through_a_bad_gateway_and_a_new_login(monkeypatch):
    monkeypatch.setattr(resumable, "BUSY_PAUSES_SECONDS", (0, 0))
    steps, kept = [], bytearray()
    faults = [
        web.Response(text="<html>", status=502),
        web.json_response({"code": "no_access_token"}, status=401),
        web.Response(status=204),
    ]

    async def answer(request):
        step = request.headers.get("x-http-method-override", request.method)
        if step == "GET":
            status, offset = 200 if len(kept) == 6 else 409, {"upload-offset": str(len(kept))}
            return web.json_response("done", status=status, headers=offset)
        steps.append(step)
        if step == "POST":
            return web.Response(status=201, headers={"location": "uploads/one?a=b"})
        kept.extend((await request.read())[:2])
        return faults.pop(0)

    async def send():
        async with RawTestServer(answer) as server:
            transfers = transfer.Transfers(str(server.make_url("")), "/me", {}, None)
            upload = resumable.ResumableUpload({}, io.BytesIO(b"abcdef"), 6, None)
            with pytest.raises(RefusedByServer, match="401"):
                await upload.run(transfers)
            assert await upload.run(transfers) == "done"

    asyncio.run(send())
    assert (steps, kept) == (["POST", "PATCH", "PATCH", "PATCH"], b"abcdef")
