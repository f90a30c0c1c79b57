"""Decides once what the environment means for a bucket.

obstore and aiohttp each read other variables, and read them in other ways. So neither sees them,
and both get the same proxy.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from ipaddress import ip_address, ip_network
from urllib.request import getproxies_environment

from yarl import URL


def proxy_for(endpoint: str) -> URL | None:
    """Return the proxy in HTTPS_PROXY or HTTP_PROXY, unless NO_PROXY names the endpoint."""
    proxies = getproxies_environment()
    with suppress(ValueError):
        server = URL(endpoint)
        text = proxies.get(server.scheme, "")
        proxy = URL(text if "://" in text else f"http://{text}")
        exceptions = [one.strip().lower() for one in proxies.get("no", "").split(",")]
        is_direct = any(_names(one, server) for one in exceptions)
        if proxy.scheme in ("http", "https") and proxy.host and not is_direct:
            return proxy
    return None


@contextmanager
def hidden_variables() -> Iterator[None]:
    """Hide the variables from which obstore would take an endpoint, a session token or a proxy."""
    names = [one for one in os.environ if one.startswith("AWS_") or one.lower().endswith("_proxy")]
    hidden = {name: os.environ.pop(name) for name in names}
    try:
        yield
    finally:
        os.environ.update(hidden)


def _names(exception: str, server: URL) -> bool:
    """Return True if an entry of NO_PROXY is the server, its domain, or its network."""
    host = server.raw_host or ""
    with suppress(ValueError):
        return ip_address(host) in ip_network(exception, strict=False)
    domain = f".{exception.lstrip('*.')}"
    return exception == "*" or any(f".{one}".endswith(domain) for one in (host, server.authority))
