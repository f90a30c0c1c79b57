"""The pages for browsers: the files of `zmqim/pages/`, served from memory.

The path of a page is that of its file, and `index.html` stands for its folder: `/chat/` is
`chat/index.html`. Only the home page is at `/`. The pages need no API key, because everything that
they show comes from calls with a key.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple, cast

import xxhash

from zmqim.http_api.calls.body import Headers, header
from zmqim.http_api.page_files import page_files

if TYPE_CHECKING:
    from litestar.types import ASGIApp, HTTPScope, Receive, Scope, Send

HOME: Final = "/home/"
_TYPES: Final = {
    "html": b"text/html; charset=utf-8",
    "css": b"text/css; charset=utf-8",
    "js": b"text/javascript; charset=utf-8",
    "svg": b"image/svg+xml",
}
CONTENT_POLICY: Final = (
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: blob:; "
    "connect-src 'self' ws: wss:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
)
"""The sources from which a page may load: only files of this gateway. The chat also connects to the
`ws` listener, which has another port or host."""


class Page(NamedTuple):
    """An answer that never changes while the gateway runs."""

    status: int
    headers: tuple[tuple[bytes, bytes], ...]
    body: bytes
    etag: bytes


def read_pages() -> dict[str, Page]:
    """Return the pages by URL path, for example ``/chat/``."""
    pages = {}
    for file, content in page_files().items():
        ending = file.rpartition(".")[2]
        folder, _, name = f"/{file}".rpartition("/")
        if name == "index.html":
            pages[f"{folder}/"] = _page(content, ending)
            # The files of a page have relative addresses, which need the slash.
            location = folder.rpartition("/")[2].encode() + b"/"
            pages[folder] = Page(308, ((b"location", location),), b"", b"")
        elif ending in _TYPES:
            pages[f"/{file}"] = _page(content, ending)
    pages["/"] = pages.pop(HOME)
    return pages


def _page(body: bytes, ending: str) -> Page:
    etag = b'"%s"' % xxhash.xxh3_64_hexdigest(body).encode()
    headers = (
        (b"content-type", _TYPES[ending]),
        (b"content-security-policy", CONTENT_POLICY.encode()),
        (b"x-content-type-options", b"nosniff"),
        (b"referrer-policy", b"no-referrer"),
        (b"cache-control", b"no-cache"),  # The browser asks each time whether the ETag changed.
        (b"etag", etag),
    )
    return Page(200, headers, body, etag)


class WithPages:
    """An ASGI application that answers GETs of pages, and passes all other requests to `app`."""

    def __init__(self, app: ASGIApp) -> None:
        self._app = app
        self._pages = read_pages()

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Serve one request."""
        kind: str = scope["type"]
        if kind == "http" and cast("HTTPScope", scope)["method"] in ("GET", "HEAD"):
            page = self._pages.get(scope["path"])
            if page is not None:
                await _answer(page, scope["headers"], send)
                return
        await self._app(scope, receive, send)


async def _answer(page: Page, headers: Headers, send: Send) -> None:
    is_known = page.etag and page.etag in header(headers, b"if-none-match")
    status, body = (304, b"") if is_known else (page.status, page.body)
    length = () if is_known else ((b"content-length", b"%d" % len(body)),)
    answered = [*page.headers, *length]
    await send({"type": "http.response.start", "status": status, "headers": answered})
    await send({"type": "http.response.body", "body": body, "more_body": False})
