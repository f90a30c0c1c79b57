"""Post a dead letter to its application once more."""

from __future__ import annotations

from zmqim.errors import UsageError
from zmqim.gateway.webhooks.http_post import Poster, Taken
from zmqim.gateway.webhooks.letters import Letter
from zmqim.gateway.webhooks.secret import secret_of
from zmqim.topology.values import Topology
from zmqim.topology.webhook_settings import settings_of


def poster_of(topology: Topology, gateway: str, webhook: str) -> Poster:
    """Return the connections to the application of a webhook. Raise `UsageError` if the topology no
    longer has the webhook."""
    for process in topology.gateways:
        for listener in process.listeners:
            settings = dict(listener.settings)
            if process.name == gateway and settings.get("name") == webhook:
                found = settings_of(settings)
                return Poster(listener.url, found, secret_of(found))
    raise UsageError(
        f"The topology has no webhook {webhook!r} at {gateway} any more.",
        hint="You can still show and drop its dead letters.",
    )


async def replay(topology: Topology, gateway: str, letter: Letter) -> str:
    """Post the event of a dead letter once. Return the reason why the application did not accept
    it, or an empty string if it did."""
    poster = poster_of(topology, gateway, letter.webhook)
    try:
        verdict = await poster.post(letter.event, letter.content)
    finally:
        await poster.close()
    return "" if verdict.taken is Taken.YES else verdict.why
