"""The pages for browsers: the files of `zmqim/pages/`, served from memory.

The path of a page is that of its file, and `index.html` stands for its folder: `/chat/` is
`chat/index.html`. Only the home page is at `/`. The pages need no API key, because everything that
they show comes from calls with a key.
"""

from __future__ import annotations

from typing import Final

import orjson
import xxhash

from zmqim.http_api.page_files import page_files
from zmqim.http_api.wire.exchange import (
    Application,
    Request,
    Response,
    header,
)

HOME: Final = "/home/"
_CHAT_FOLDERS: Final = ("/chat/", "/client/", "/components/")
_MODULES: Final = ("client/", "components/", "elements.js", "highlights.js", "icons.js")
"""The beginnings of the paths that apps import: the client, the elements, and their helpers."""
_TYPES: Final = {
    "html": b"text/html; charset=utf-8",
    "css": b"text/css; charset=utf-8",
    "js": b"text/javascript; charset=utf-8",
    "svg": b"image/svg+xml",
    "png": b"image/png",
    "webmanifest": b"application/manifest+json",
}
CONTENT_POLICY: Final = (
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: blob:; "
    "media-src 'self' blob:; connect-src 'self' ws: wss:; manifest-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
)
"""The sources from which a page may load: only files of this gateway. The chat also connects to the
`ws` listener, which has another port or host."""


def read_pages() -> dict[str, Response]:
    """Return the pages by URL path, for example ``/chat/``."""
    pages = {}
    for file, content in page_files().items():
        ending = file.rpartition(".")[2]
        folder, _, name = f"/{file}".rpartition("/")
        if name == "index.html":
            pages[f"{folder}/"] = _page(content, ending)
            # The files of a page have relative addresses, which need the slash.
            location = folder.rpartition("/")[2].encode() + b"/"
            pages[folder] = Response(308, ((b"location", location),))
        elif ending in _TYPES:
            pages[f"/{file}"] = _page(content, ending)
    pages["/chat/kept_files.js"] = _kept_files(pages)
    pages["/"] = pages.pop(HOME)
    return pages


def _kept_files(pages: dict[str, Response]) -> Response:
    """Return the script that tells the chat's service worker which files to keep. It changes with
    each of these files, so a browser then keeps the new ones."""
    etags = {
        f"..{path}": header(page.headers, b"etag").decode().strip('"')
        for path, page in sorted(pages.items())
        if page.status == 200 and (path.startswith(_CHAT_FOLDERS) or path.count("/") == 1)
    }
    build = xxhash.xxh3_64_hexdigest(orjson.dumps(etags))
    return _page(b"self.KEPT_FILES = %s;\n" % orjson.dumps({"build": build, "etags": etags}), "js")


def read_client(*, is_public: bool = False) -> dict[str, Response]:
    """Return the modules of the JavaScript client and of the elements by their path below /me. So
    a proxy that passes on only the users' calls also serves their client.

    With `is_public`, a page of any origin may import them. The elements can then tell its user and
    its developer that `cors_origins` lacks the page."""
    more = ((b"access-control-allow-origin", b"*"),) if is_public else ()
    modules = {
        f"/me/{file}": _page(body, "js")
        for file, body in page_files().items()
        if file.startswith(_MODULES) and file.endswith(".js")
    }
    return {path: page._replace(headers=(*page.headers, *more)) for path, page in modules.items()}


def _page(body: bytes, ending: str) -> Response:
    etag = b'"%s"' % xxhash.xxh3_64_hexdigest(body).encode()
    headers = (
        (b"content-type", _TYPES[ending]),
        (b"content-security-policy", CONTENT_POLICY.encode()),
        (b"x-content-type-options", b"nosniff"),
        (b"referrer-policy", b"no-referrer"),
        (b"cache-control", b"no-cache"),  # The browser asks each time whether the ETag changed.
        (b"etag", etag),
    )
    return Response(200, headers, body)


class WithPages:
    """An application that answers GETs of pages, and passes all other requests to `app`."""

    def __init__(self, app: Application, pages: dict[str, Response]) -> None:
        self._app = app
        self._pages = pages

    async def __call__(self, request: Request) -> Response:
        """Serve one request."""
        page = self._pages.get(request.path)
        if page is None or request.method not in ("GET", "HEAD"):
            return await self._app(request)
        etag = header(page.headers, b"etag")
        is_known = etag and etag in header(request.headers, b"if-none-match")
        return Response(304, page.headers) if is_known else page
