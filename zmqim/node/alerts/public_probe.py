"""Probes the chat through its public address, without a user.

`zmqim doctor` logs in, which writes rows and fires webhooks. This probe runs each minute, so it
only sends a request without a token, and opens the WebSocket. The gateway rejects the request with
a code of its own, which shows that the name, the certificate and the proxy lead to zmqim.
"""

from __future__ import annotations

import asyncio
import ssl
from typing import Final

import aiohttp

from zmqim.node.alerts.calls import CALL_SECONDS_MAX, FAILURES, cause_of, start_of
from zmqim.node.public_address import PublicAddress, check_certificate, check_name, read_address
from zmqim.node.status.kinds import PUBLIC_ADDRESS_DOWN, PUBLIC_CERTIFICATE_EXPIRING
from zmqim.node.status.problem import Problem
from zmqim.topology import Topology

CERTIFICATE_PROBES: Final = 60
"""Number of probes after which a good certificate is read again."""
_CALL: Final = "/me/online"
_REFUSAL: Final = b'"no_access_token"'


class PublicProbe:
    """The probe of one address."""

    def __init__(self, address: str, topology: Topology) -> None:
        self._public = read_address(address)
        self._socket = _socket_of(self._public, topology)
        self._context = ssl.create_default_context()
        self._probes_left = 0

    def problems(self) -> list[Problem]:
        """Probe the address, and return a problem if the chat does not answer there or the
        certificate expires soon. A good certificate is checked again only after CERTIFICATE_PROBES
        probes."""
        url = self._public.url
        if fault := asyncio.run(self._fault()):
            description = f"The chat does not work at {url}: {fault}."
            description += f" `zmqim doctor --public {url}` says more."
            return [Problem(PUBLIC_ADDRESS_DOWN, description)]
        self._probes_left -= 1
        if self._probes_left <= 0 and (addresses := check_name(self._public)[1]):
            check = check_certificate(self._public, addresses)
            if check.change and check.found.startswith("valid for"):
                description = f"The certificate at {url} is {check.found}. {check.change}"
                return [Problem(PUBLIC_CERTIFICATE_EXPIRING, description)]
            self._probes_left = CERTIFICATE_PROBES
        return []

    async def _fault(self) -> str:
        """Probe /me/ and the WebSocket. Return what failed, or an empty string."""
        part = "/me/"
        try:
            async with (
                asyncio.timeout(CALL_SECONDS_MAX),
                aiohttp.ClientSession(connector=aiohttp.TCPConnector(ssl=self._context)) as session,
            ):
                url = self._public.url + _CALL
                async with session.post(url, json={}, allow_redirects=False) as answer:
                    if _REFUSAL not in await start_of(answer):
                        return f"zmqim does not answer {part} (status {answer.status})"
                part = "the socket"
                if self._socket:
                    async with session.ws_connect(self._socket):
                        pass
        except FAILURES as error:
            return f"for {part}, {cause_of(error)}"
        return ""


def _socket_of(public: PublicAddress, topology: Topology) -> str:
    """Return the wss:// address that clients get under the public name, or an empty string."""
    addresses = [
        address
        for gateway in topology.gateways
        for address in (gateway.route.wss_addr, *(one.advertise for one in gateway.listeners))
    ]
    starts = (f"wss://{public.host}/", f"wss://{public.host}:")
    return next((one for one in addresses if f"{one}/".startswith(starts)), "")
