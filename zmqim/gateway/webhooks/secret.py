"""Read the secret with which a gateway signs its calls to an application."""

from __future__ import annotations

import os

from zmqim.errors import UsageError
from zmqim.formats.saved_text import as_seen, read_saved_text
from zmqim.system.paths import absolute_path
from zmqim.topology.webhook_settings import HookSettings, WebhookSettings

WEBHOOK_SECRET_CHARACTERS_MIN = 16
"""Minimum length of a webhook's secret. A shorter secret is refused at the start."""


def secret_of(settings: WebhookSettings | HookSettings) -> bytes:
    """Return the secret from the place that the topology names. Raise UsageError if it is missing
    or too short."""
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
    if len(secret) < WEBHOOK_SECRET_CHARACTERS_MIN:
        found = f"has {len(secret)} characters" if secret else "is empty or missing"
        raise UsageError(
            f"The secret of {settings.title} needs {WEBHOOK_SECRET_CHARACTERS_MIN} characters or "
            f"more, but {source} {found}.",
            hint="Create one with `openssl rand -base64 32`. The application needs it too, to "
            "check signatures.",
        )
    return secret.encode()
