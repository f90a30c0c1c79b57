"""An application with a webhook: a real HTTP server that keeps all events.

It checks each signature, and refuses events if a test says so. `address` is its address in a
topology.
"""

from __future__ import annotations

import base64
import hashlib
import hmac
import json
import socket
import threading
from collections.abc import Callable
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlsplit

from helpers.schemas.watch import note

from tools.ports import free_port

SECRET = "a secret that must not be in any log"


def hooked(tmp_path: Path, application: Application, text: str, more: str = "") -> str:
    """A topology whose gateways all have the webhook "im", and 4 partitions."""
    secret = tmp_path / "webhook.secret"
    secret.write_text(SECRET)
    hook = (
        f'{{ url = "webhook://127.0.0.1:{application.port}/im", name = "im", '
        f'secret_file = "{secret}"{more} }}'
    )
    return text.replace("listeners = [", f"listeners = [{hook}, ")


class Application:
    """The application. `start` begins to serve on a free port. After `stop`, it uses the same port
    again."""

    def __init__(self) -> None:
        self.port = free_port(1)  # The kernel could give a port of its own away after `stop`.
        self.status = 200
        """The HTTP status of its answers."""
        self.status_of: dict[str, int] = {}
        """The HTTP status of its answers to one type of event."""
        self.say: Callable[[Any], object] = lambda question: {}
        """Its answer to msg.before_send."""
        self.told: list[tuple[str, Any]] = []
        """The name and the body of each event that the application accepted."""
        self.refused = 0
        self.forged = 0
        """Number of requests with a wrong signature."""
        self.authorizations: dict[str, str] = {}
        """The last header `Authorization` of each type of event."""
        self.connections = 0
        self._lock = threading.Lock()
        self._open: set[socket.socket] = set()
        self._server: ThreadingHTTPServer | None = None

    def start(self) -> Application:
        application = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def setup(self) -> None:
                super().setup()
                application.connections += 1
                application._open.add(self.connection)

            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["content-length"]))
                status = application.take(self.path, dict(self.headers.items()), body)
                answer = b""
                if "event=msg.before_send" in self.path:
                    answer = json.dumps(application.say(json.loads(body))).encode()
                self.send_response(status)
                self.send_header("content-length", str(len(answer)))
                self.end_headers()
                self.wfile.write(answer)

            def log_message(self, *_: object) -> None:
                pass

        class Server(ThreadingHTTPServer):
            daemon_threads = True
            allow_reuse_address = True

        self._server = Server(("127.0.0.1", self.port), Handler)
        threading.Thread(target=self._server.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def stop(self) -> None:
        """Close the port and all connections."""
        if self._server is None:
            return
        self._server.shutdown()
        self._server.server_close()
        self._server = None
        for connection in self._open:
            with suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)
        self._open.clear()

    def take(self, path: str, headers: dict[str, str], body: bytes) -> int:
        parts = urlsplit(path)
        event = parse_qs(parts.query)["event"][0]
        signed = headers["X-Zmqim-Timestamp"].encode() + b"." + body
        wanted = hmac.new(SECRET.encode(), signed, hashlib.sha256).hexdigest()
        with self._lock:
            if parts.path != "/im" or headers["X-Zmqim-Signature"] != wanted:
                self.forged += 1
                return 401
            note("webhook", event, body)
            self.authorizations[event] = headers.get("Authorization", "")
            status = self.status_of.get(event, self.status)
            if status == 200:
                self.told.append((event, json.loads(body)))
            else:
                self.refused += 1
            return status

    def bodies(self, event: str) -> list[Any]:
        """Return the bodies of all events of this name."""
        with self._lock:
            return [body for name, body in self.told if name == event]

    def messages(self) -> list[dict[str, Any]]:
        """Return all messages of msg.notify, in the order of their arrival."""
        return [message for batch in self.bodies("msg.notify") for message in batch]

    def texts(self) -> list[str]:
        """Return the payloads of all messages of msg.notify."""
        return [base64.b64decode(one["payload"]).decode() for one in self.messages()]
