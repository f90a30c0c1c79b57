"""A small S3 server with the faults that SeaweedFS cannot show. It also works as an HTTP proxy."""

from hashlib import sha256
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Event, Thread
from urllib.parse import parse_qsl, unquote, urlsplit

PAGE_OBJECTS = 1_000
CUT = "cut"
"""The server sends 300,000 bytes of its answer, and closes the connection."""
DROP = "drop"
"""The server closes the connection without an answer."""
HANG = "hang"
SLOW_DOWN = (503, "SlowDown")


class FaultyS3(ThreadingHTTPServer):
    """The bucket `chat`. `fault(kind, key)` returns None, a word above, or a status and a code."""

    def __init__(self, folder):
        super().__init__(("127.0.0.1", 0), _Request)
        self.endpoint = f"http://127.0.0.1:{self.server_port}"
        self.objects = {}
        self.requests = []
        """The kind and the headers of each request."""
        self.tokens = []
        """The session token of each request, or None."""
        self.fault = lambda kind, key: None
        self.versions = {}
        """The version in the answer to each kind of request."""
        self.has_ended = Event()
        self._keys = folder / "s3.keys"
        self._keys.write_text("made:up")
        Thread(target=self.serve_forever, args=[0.01]).start()

    def table(self, endpoint="", more=""):
        place = f'bucket = "chat"\nendpoint = "{endpoint or self.endpoint}"\n'
        return f'[files]\n{place}secret_file = "{self._keys}"\n{more}'

    def fail(self, *faults):
        """Let the next requests meet these faults."""
        left = list(faults)
        self.fault = lambda kind, key: left.pop(0) if left else None

    def close(self):
        self.has_ended.set()
        self.shutdown()
        self.server_close()


class _Request(BaseHTTPRequestHandler):
    def do_GET(self):
        url, server = urlsplit(self.path), self.server
        key = unquote(url.path).removeprefix("/chat").removeprefix("/")
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        source = unquote(self.headers.get("x-amz-copy-source", ""))
        kind = "COPY" if source else self.command if key else "LIST"
        server.requests.append((kind, self.headers))
        signed = dict(parse_qsl(url.query)).get("X-Amz-Security-Token")
        server.tokens.append(self.headers.get("x-amz-security-token", signed))
        fault = server.fault(kind, key)
        if fault == HANG:
            server.has_ended.wait()
        if fault in (HANG, DROP):
            return
        if isinstance(fault, tuple):
            status, headers, content = _refusal(*fault)
        elif kind == "LIST":
            status, headers, content = 200, {}, self._page(**dict(parse_qsl(url.query)))
        else:
            status, headers, content = self._answer(kind, key, body, source.removeprefix("chat/"))
        if kind in server.versions:
            headers["x-amz-version-id"] = server.versions[kind]
        self.send_response(status)
        for name, value in (headers | {"content-length": len(content)}).items():
            self.send_header(name, str(value))
        self.end_headers()
        if kind != "HEAD":
            self.wfile.write(content[:300_000] if fault == CUT else content)

    do_HEAD = do_PUT = do_DELETE = do_GET

    def _answer(self, kind, key, body, source):
        objects = self.server.objects
        if kind == "DELETE":
            objects.pop(key, None)
            return 204, {}, b""
        content = body if kind == "PUT" else objects.get(source or key)
        if content is None:
            return _refusal(404, "NoSuchKey")
        headers = {"etag": sha256(content).hexdigest(), "last-modified": self.date_time_string()}
        if self.command == "PUT":
            objects[key] = content
            return 200, headers, b""
        if asked := self.headers.get("range"):
            first, last = asked.removeprefix("bytes=").split("-")
            first, last = int(first), int(last or len(content) - 1)
            headers["content-range"] = f"bytes {first}-{last}/{len(content)}"
            return 206, headers, content[first : last + 1]
        return 200, headers, content

    def _page(self, prefix, **query):
        after = query.get("continuation-token") or query.get("start-after", "")
        objects = dict(self.server.objects)
        keys = sorted(key for key in objects if key.startswith(prefix) and key > after)
        rows = [
            f"<Contents><Key>{key}</Key><Size>{len(objects[key])}</Size>"
            "<LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
            for key in keys[:PAGE_OBJECTS]
        ]
        if len(keys) > PAGE_OBJECTS:
            rows.append(f"<NextContinuationToken>{keys[PAGE_OBJECTS - 1]}</NextContinuationToken>")
        return f"<ListBucketResult>{''.join(rows)}</ListBucketResult>".encode()

    def log_message(self, *_arguments):
        pass


def _refusal(status, code):
    return status, {}, f"<Error><Code>{code}</Code></Error>".encode()
