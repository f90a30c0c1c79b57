"""Follows the keys that an OpenID provider publishes at `jwks_url`.

Only the topology names the address. The gateway follows no redirect, and ignores the addresses and
keys in the header of a JWT.
"""

from __future__ import annotations

import asyncio
from time import monotonic
from typing import Final
from urllib.parse import urlsplit

from structlog.typing import FilteringBoundLogger

from zmqim.errors import WireError
from zmqim.gateway.application.http_fetch import fetch
from zmqim.gateway.application.reporter import Reporter
from zmqim.gateway.jwts.checker import FETCH_LOOK_MS, JwtChecker
from zmqim.gateway.jwts.keys import published_keys
from zmqim.limits import KB

FETCH_PAUSE_SECONDS_MIN: Final = 3.0
"""Minimum time between two fetches of a provider's keys, per process. When reached: logins with an
unknown key wait."""
REFRESH_SECONDS: Final = 60.0
"""Interval between two fetches that no login asks for. They end the keys that were withdrawn."""
KEY_SET_BYTES_MAX: Final = 512 * KB
"""Maximum size of a provider's key set. When reached: the gateway keeps the old keys."""


class ProviderWatch:
    """Gives a checker the provider's keys. `zmqim status` says why a fetch fails."""

    def __init__(self, checker: JwtChecker, port: Reporter, logger: FilteringBoundLogger) -> None:
        self._checker = checker
        self._port = port
        self._logger = logger
        self._fetched_at = float("-inf")
        self._fault = ""

    async def run(self) -> None:
        """Follow the keys, until cancelled."""
        while True:
            await self.look(monotonic())
            await asyncio.sleep(FETCH_LOOK_MS / 1_000)

    async def look(self, now: float) -> None:
        """Fetch the keys if a fetch is due. `now` is in seconds."""
        fetches = self._checker.fetches
        is_urgent = self._fault or fetches.wanted > fetches.succeeded
        if now - self._fetched_at < (FETCH_PAUSE_SECONDS_MIN if is_urgent else REFRESH_SECONDS):
            return
        self._fetched_at = now
        fetches.begun += 1
        try:
            await self._take_keys()
        except WireError as error:
            self._report(str(error))
        else:
            fetches.succeeded = fetches.begun
            self._report("")

    async def _take_keys(self) -> None:
        settings = self._checker.settings
        document = await fetch(settings.jwks_url, KEY_SET_BYTES_MAX)
        keys = published_keys(document, settings.algorithms)
        if keys != self._checker.keys:
            self._checker.take_keys(keys)
            self._logger.info("took over the keys of jwks_url", kids=[key.kid for key in keys])
        if not keys:
            raise WireError(f"it has no usable key for {', '.join(settings.algorithms)}")

    def _report(self, fault: str) -> None:
        address = urlsplit(self._checker.settings.jwks_url).netloc.rpartition("@")[2]
        effect = "the known keys stay valid" if self._checker.keys else "no JWT can log in"
        problem = f"the jwks_url at {address} gives no keys: {fault}; {effect}; the gateway retries"
        self._port.report("jwks_url", problem if fault else "")
        if fault != self._fault:
            self._fault = fault
            if fault:
                self._logger.warning(problem)
            else:
                self._logger.info("the jwks_url gives keys again")
