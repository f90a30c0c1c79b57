"""The pages for browsers: the files of `zmqim/pages/`, served from memory.

The path of a page is that of its file, and `index.html` stands for its folder: `/chat/` is
`chat/index.html`. Only the home page is at `/`. The pages need no API key, because everything that
they show comes from requests with a key.

For the manual:

## Pages for browsers

The listener also serves a start page at `/`, the console at `/console/`, and a demo chat at
`/chat/`, unless it has `pages = false`. The uids of the demo and of the examples begin with
`demo-`, so give no real user such a uid.

The pages ask for the API key, and forget it when you close the tab. `zmqim keys link` prints a link
that logs you in at 127.0.0.1, with a key that has all scopes for one hour.

If the listener serves /me/, the browser keeps the demo user's token and a copy of the last
messages until the user logs out. The demo chat still needs the API key for its assistant, for a
second user, and for endpoints that `features` in `[me]` does not enable.
"""

from __future__ import annotations

import gzip
import re
from typing import Final

import orjson
import xxhash

from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.emoji_names import LANGUAGES, emoji_names
from zmqim.http_api.page_files import page_files
from zmqim.http_api.wire.exchange import (
    Application,
    HttpRequest,
    Response,
    header,
    refusal,
)

HOME: Final = "/home/"
_CHAT_FOLDERS: Final = ("/chat/", "/client/", "/components/")
_MODULES: Final = ("client/", "components/")
"""The folders that apps import from. javascript/build.js writes them."""
_PARTS: Final = "client/parts/"
"""The name of each file here has the hash of its content, so a browser never asks for it again."""
_COMPONENTS: Final = "/me/components/index.js"
_EMOJI_LANGUAGES: Final = {f"/me/components/emoji/{one}.json": one for one in LANGUAGES}
_PLAIN_BYTES_MAX: Final = 1_000
"""A file of this size fits into one packet anyway."""
_TAKES_GZIP: Final = re.compile(rb"\bgzip\b(?!\s*;\s*q=0(\.0*)?\s*(,|$))", re.IGNORECASE)
_ANY_ORIGIN: Final = (b"access-control-allow-origin", b"*")
_TYPES: Final = {
    "html": b"text/html; charset=utf-8",
    "css": b"text/css; charset=utf-8",
    "js": b"text/javascript; charset=utf-8",
    "json": b"application/json",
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
        folder, _, name = f"/{file}".rpartition("/")
        if name == "index.html":
            pages[f"{folder}/"] = _page(file, content)
            # The files of a page have relative addresses, which need the slash.
            location = folder.rpartition("/")[2].encode() + b"/"
            pages[folder] = Response(308, ((b"location", location),))
        elif file.rpartition(".")[2] in _TYPES:
            pages[f"/{file}"] = _page(file, content)
    pages["/chat/kept_files.js"] = _kept_files(pages)
    pages["/"] = pages.pop(HOME)
    return pages


def _kept_files(pages: dict[str, Response]) -> Response:
    """Return the script that tells the chat's service worker which files to cache for offline use,
    with their ETags. It changes with each of these files, so a browser then caches the new ones."""
    etags = {
        f"..{path}": header(page.headers, b"etag").decode().strip('"')
        for path, page in sorted(pages.items())
        if page.status == 200 and (path.startswith(_CHAT_FOLDERS) or path.count("/") == 1)
    }
    build = xxhash.xxh3_64_hexdigest(orjson.dumps(etags))
    script = b"self.KEPT_FILES = %s;\n" % orjson.dumps({"build": build, "etags": etags})
    return _page("chat/kept_files.js", script)


def read_client(*, is_public: bool = False) -> dict[str, Response]:
    """Return the modules of the JavaScript client and of the web components by their path below
    /me. So a proxy that passes on only the users' endpoints also serves their client.

    With `is_public`, a page of any origin may import them. The web components can then tell its
    user and its developer that `cors_origins` lacks the page."""
    more = (_ANY_ORIGIN,) if is_public else ()
    modules = {
        f"/me/{file}": _page(file, body)
        for file, body in page_files().items()
        if file.startswith(_MODULES) and file.endswith(".js")
    }
    return {path: page._replace(headers=(*page.headers, *more)) for path, page in modules.items()}


def _page(file: str, body: bytes) -> Response:
    """Return the response for a static file, with its security and caching headers."""
    # With no-cache, the browser asks each time whether the ETag has changed.
    caching = b"public, max-age=31536000, immutable" if file.startswith(_PARTS) else b"no-cache"
    etag = b'"%s"' % xxhash.xxh3_64_hexdigest(body).encode()
    headers = (
        (b"content-type", _TYPES[file.rpartition(".")[2]]),
        (b"content-security-policy", CONTENT_POLICY.encode()),
        (b"x-content-type-options", b"nosniff"),
        (b"referrer-policy", b"no-referrer"),
        (b"cache-control", caching),
        (b"vary", b"accept-encoding"),
        (b"etag", etag),
    )
    return Response(200, headers, body)


class WithPages:
    """An application that answers GETs of pages, and passes all other requests to `app`."""

    def __init__(self, app: Application, pages: dict[str, Response]) -> None:
        self._app = app
        self._pages = pages
        self._compressed: dict[str, bytes] = {}
        """Filled at a page's first request, because most gateways never serve most pages."""

    async def __call__(self, request: HttpRequest) -> Response:
        """Serve a GET or HEAD of a page, with 304 for a known ETag and with gzip where it helps.
        Pass any other request to `app`."""
        try:
            page = self._pages.get(request.path) or self._add_emoji_names(request.path)
        except (ImportError, OSError):  # A `git pull` installs no new dependency.
            hint = "install zmqim with pip again, which adds the package emoji"
            return refusal(ApiProblem(503, "unavailable", "no names of emoji", hint=hint))
        if page is None or request.method not in ("GET", "HEAD"):
            return await self._app(request)
        etag = header(page.headers, b"etag")
        is_known = etag and etag in header(request.headers, b"if-none-match")
        if not _is_worth_gzip(page, request):
            return Response(304, page.headers) if is_known else page
        # Other bytes need another ETag, or a weak one.
        headers = [(name, b"W/" + etag if name == b"etag" else one) for name, one in page.headers]
        if is_known:
            return Response(304, headers)
        if request.path not in self._compressed:
            self._compressed[request.path] = gzip.compress(page.body, mtime=0)
        headers.append((b"content-encoding", b"gzip"))
        return Response(200, headers, self._compressed[request.path])

    def _add_emoji_names(self, path: str) -> Response | None:
        """Make the page with the names of emoji in one language, if `path` is its address. The
        origins that may import the web components may read it."""
        if path not in _EMOJI_LANGUAGES or _COMPONENTS not in self._pages:
            return None
        page = _page(path, emoji_names(_EMOJI_LANGUAGES[path]))
        if _ANY_ORIGIN in self._pages[_COMPONENTS].headers:
            page = page._replace(headers=(*page.headers, _ANY_ORIGIN))
        self._pages[path] = page
        return page


def _is_worth_gzip(page: Response, request: HttpRequest) -> bool:
    """Return True if the client accepts gzip, and the page is neither tiny nor a PNG, which is
    compressed already."""
    if len(page.body) <= _PLAIN_BYTES_MAX or request.path.endswith(".png"):
        return False
    return _TAKES_GZIP.search(header(request.headers, b"accept-encoding")) is not None
