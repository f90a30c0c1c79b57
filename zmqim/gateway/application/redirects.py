"""Send a POST, and follow redirects as Go's HTTP client does.

After 307 and 308 the POST is repeated. After 301, 302 and 303 a GET without a body follows. aiohttp
has the same rules, but would give the signature to another host.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

import aiohttp
from yarl import URL

REDIRECTS_MAX: Final = 9
"""Maximum number of redirects per call, as in Go. When reached: the next redirect is the answer."""
_TO_GET: Final = (301, 302, 303)
_SAME_METHOD: Final = (307, 308)
_JSON: Final = {"Content-Type": "application/json"}


async def post_json(
    session: aiohttp.ClientSession,
    url: URL,
    body: bytes,
    secret_headers: Mapping[str, str],
    redirects_max: int = REDIRECTS_MAX,
) -> aiohttp.ClientResponse:
    """Return the last answer, which the caller must release. Only the first server gets
    `secret_headers` and the login in `url`. The caller limits the time of all requests together."""
    has_body, redirects = True, 0
    while True:
        answer = await session.request(
            "POST" if has_body else "GET",
            url,
            data=body if has_body else None,
            headers={**_JSON, **secret_headers} if has_body else secret_headers,
            allow_redirects=False,
        )
        target = _target_of(answer) if redirects < redirects_max else None
        if target is None:
            return answer
        answer.release()
        if _is_same_server(url, target):
            target = target.with_user(url.user).with_password(url.password)
        else:
            secret_headers = {}
        has_body = has_body and answer.status in _SAME_METHOD
        url, redirects = target, redirects + 1


def _target_of(answer: aiohttp.ClientResponse) -> URL | None:
    """Return the URL to which the answer redirects, or None if it names no usable URL."""
    location = answer.headers.get("Location")
    if not location or answer.status not in (*_TO_GET, *_SAME_METHOD):
        return None
    try:
        target = answer.url.join(URL(location)).with_user(None)
        is_usable = target.scheme in ("http", "https") and target.host and target.port
    except ValueError:
        return None
    return target if is_usable else None


def _is_same_server(url: URL, target: URL) -> bool:
    before, after = (url.scheme, url.port), (target.scheme, target.port)
    adds_tls = (before, after) == (("http", 80), ("https", 443))
    return url.host == target.host and (before == after or adds_tls)
