"""Read the secrets that a gateway shares with applications."""

from __future__ import annotations

import asyncio
import os
from typing import TYPE_CHECKING, Final

from zmqim.errors import UsageError
from zmqim.formats.saved_text import as_seen, read_saved_text
from zmqim.system.paths import absolute_path
from zmqim.topology.http_settings import WukongimKey
from zmqim.topology.user_settings import JwtSettings
from zmqim.topology.webhook_settings import HookSettings, WebhookSettings

if TYPE_CHECKING:  # `zmqim up` checks the secrets, and does not need aiohttp.
    from structlog.typing import FilteringBoundLogger

    from zmqim.gateway.webhooks.calls.http_post import Poster
    from zmqim.gateway.webhooks.delivery import Reporter

SecretPlace = WebhookSettings | HookSettings | WukongimKey | JwtSettings
"""Settings that name the file or the variable with a secret."""

LOOK_SECONDS: Final = 1.0
"""Interval between two looks at a secret file."""

WEBHOOK_SECRET_CHARACTERS_MIN = 16
"""Minimum length of a webhook's secret. A shorter secret is refused at the start."""


class SecretWatch:
    """Gives a `Poster` the new secret when its file changes. `zmqim status` names a bad file."""

    def __init__(
        self,
        settings: WebhookSettings | HookSettings,
        poster: Poster,
        port: Reporter,
        logger: FilteringBoundLogger,
    ) -> None:
        self._settings = settings
        self._poster = poster
        self._port = port
        self._logger = logger
        self._seen = poster.secret, ""
        """The secret and the problem at the last look."""

    async def run(self) -> None:
        """Watch the file, until cancelled."""
        while self._settings.secret_file:
            await asyncio.sleep(LOOK_SECONDS)
            self.look()

    def look(self) -> None:
        """Read the file. Act only when two looks agree, because the file may be half written."""
        try:
            secret, problem = secret_of(self._settings), ""
        except UsageError as error:
            secret = self._poster.secret
            problem = f"{error.what} The old secret stays in use, but the gateway cannot restart."
        if (secret, problem) == self._seen:
            self._port.report(f"secret of {self._settings.title}", problem)
            if secret != self._poster.secret:
                self._poster.secret = secret
                self._logger.info("took over a changed secret", of=self._settings.title)
        self._seen = secret, problem


def secret_of(settings: SecretPlace) -> bytes:
    """Return the secret from the place that the topology names. Raise UsageError if it is missing
    or too short. Return b"" for a webhook that is not signed."""
    if not (settings.secret_env or settings.secret_file):
        return b""
    if settings.secret_env:
        source = f"the variable {settings.secret_env}"
        secret = as_seen(os.environ.get(settings.secret_env, ""))
    else:
        path = absolute_path(settings.secret_file)
        source = f"the file {str(path)!r}"
        try:
            secret = as_seen(read_saved_text(path, f"The secret file of {settings.title}"))
        except FileNotFoundError:
            secret = ""
    if isinstance(settings, WukongimKey):
        if not secret:
            raise UsageError(
                f"{settings.title} names {source}, which is empty or missing.",
                hint="Put the key there that your backends send: WuKongIM's managerToken.",
            )
    elif len(secret) < WEBHOOK_SECRET_CHARACTERS_MIN:
        found = f"has {len(secret)} characters" if secret else "is empty or missing"
        raise UsageError(
            f"The secret of {settings.title} needs {WEBHOOK_SECRET_CHARACTERS_MIN} characters or "
            f"more, but {source} {found}.",
            hint="Create one with `openssl rand -base64 32`. The application needs it too, to "
            "check signatures.",
        )
    return secret.encode()
