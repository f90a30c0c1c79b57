"""The tasks of a gateway around its `JwtChecker`: they renew the keys, and log the refusals."""

from __future__ import annotations

import asyncio
from functools import partial
from time import monotonic
from typing import Final

from structlog.typing import FilteringBoundLogger

from zmqim.gateway.application.reporter import Reporter
from zmqim.gateway.jwts.checker import JwtChecker
from zmqim.gateway.jwts.keys import local_keys
from zmqim.gateway.jwts.provider import ProviderWatch
from zmqim.gateway.secret_files import SecretWatch

LOG_PAUSE_SECONDS_MIN: Final = 10.0
"""Minimum time between two log lines about the same claim of JWTs. When reached: the next line
counts the refusals in between."""
_LOOK_SECONDS: Final = 0.5


async def renew_keys(checker: JwtChecker, port: Reporter, logger: FilteringBoundLogger) -> None:
    """Give the checker the present keys of the provider or of the files, until cancelled."""
    settings = checker.settings
    if settings.jwks_url:
        await ProviderWatch(checker, port, logger).run()
    else:
        read = partial(local_keys, settings)
        await SecretWatch(settings.title, checker.keys, read, checker.take_keys, port, logger).run()


class RefusalLog:
    """Writes to the log why a checker has refused JWTs."""

    def __init__(self, checker: JwtChecker, logger: FilteringBoundLogger) -> None:
        self._unlogged = checker.unlogged
        self._logger = logger
        self._silent_until: dict[str, float] = {}

    async def run(self) -> None:
        """Write the refusals, until cancelled."""
        while True:
            await asyncio.sleep(_LOOK_SECONDS)
            self.write(monotonic())

    def write(self, now: float) -> None:
        """Write the lines that are due. `now` is in seconds."""
        for part in list(self._unlogged):
            if now >= self._silent_until.get(part, now):
                self._silent_until[part] = now + LOG_PAUSE_SECONDS_MIN
                self._logger.info("refused a JWT", **self._unlogged.pop(part)._asdict())
