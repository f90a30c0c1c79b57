"""The versions of restic for tests, and a server of its REST protocol that can reject requests."""

import json
import re
import shutil
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from uuid import uuid4

from helpers.machine.restic_key import create_repository
from helpers.real.seaweedfs import BUCKET, KEY, KEY_ID
from helpers.repository import ROOT

PASSWORD = "the password of the tests"


def newest_restic():
    """Return the path of the restic that tools/setup.sh installs from conda-forge, or None."""
    return shutil.which("restic", path=f"{ROOT}/.venv/restic/bin:{sys.prefix}/restic/bin")


def repository_in_s3(server, scratch):
    """Create a repository in the bucket of a `Seaweed`, and return restic's variables for it."""
    prefix = uuid4().hex
    create_repository(scratch / prefix, PASSWORD)
    for path in filter(Path.is_file, (scratch / prefix).rglob("*")):
        server.client.put(str(path.relative_to(scratch)), path.read_bytes())
    shutil.rmtree(scratch / prefix)
    return {
        "RESTIC_REPOSITORY": f"s3:{server.endpoint}/{BUCKET}/{prefix}",
        "RESTIC_PASSWORD": PASSWORD,
        "AWS_ACCESS_KEY_ID": KEY_ID,
        "AWS_SECRET_ACCESS_KEY": KEY,
    }


class RestServer:
    """Serves a new repository in `folder`. It rejects each request that begins with one of the
    texts in `rejected`, such as "DELETE /snapshots", with the status `rejection`."""

    def __init__(self, folder):
        create_repository(folder, PASSWORD)
        self.folder, self.rejected, self.rejection = folder, (), 403
        server = self

        class Request(BaseHTTPRequestHandler):
            def serve(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, content = server._answer(self, body)
                self.send_response(status)
                self.send_header("Content-Type", "application/vnd.x.restic.rest.v2")
                self.send_header("Content-Length", str(len(content)))
                self.end_headers()
                self.wfile.write(b"" if self.command == "HEAD" else content)

            do_GET = do_HEAD = do_POST = do_DELETE = serve

            def log_message(self, *_):
                pass

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Request)
        address = f"rest:http://127.0.0.1:{self._server.server_port}/"
        self.variables = {"RESTIC_REPOSITORY": address, "RESTIC_PASSWORD": PASSWORD}
        Thread(target=self._server.serve_forever, args=(0.01,), daemon=True).start()

    def _answer(self, request, body):
        path = self.folder / request.path.lstrip("/")
        if f"{request.command} {request.path}".startswith(self.rejected):
            return self.rejection, b""
        if request.command == "POST":
            (new := self.folder / uuid4().hex).write_bytes(body)
            new.rename(path)
            return 200, b""
        try:
            if path.is_dir():
                rows = [{"name": one.name, "size": one.stat().st_size} for one in path.iterdir()]
                return 200, json.dumps(rows).encode()
            if request.command == "DELETE":
                path.unlink()
                return 200, b""
            content = path.read_bytes()
        except FileNotFoundError:
            return 404, b""
        if part := re.fullmatch(r"bytes=(\d+)-(\d*)", request.headers.get("Range", "")):
            return 206, content[int(part[1]) : int(part[2]) + 1 if part[2] else None]
        return 200, content

    def close(self):
        self._server.shutdown()
        self._server.server_close()
