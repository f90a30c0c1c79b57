"""Tell an application that it may have missed changes of online status (user.onlinestatus.stale).

Nobody can list the entries that a lost gateway still owed. The routers know its open sessions, but
not those whose end it had not posted yet, and they may be lost with it. So the application reads
the present state again, and a login costs no replicated write.

Each process watches the live gateways, and only the first process with the webhook posts. That
process also posts after its own start, because it cannot know what was lost before. If it dies
before its POST, the next process sees that as a further change.
"""

from __future__ import annotations

from typing import Final

from zmqim.gateway.application.http_post import PostResult
from zmqim.gateway.application.reporter import Pause
from zmqim.gateway.plugin import GatewayPort
from zmqim.gateway.webhooks.consumer import sharing_of
from zmqim.gateway.webhooks.delivery import Delivery
from zmqim.gateway.webhooks.events import STALE_KIND, StaleStatuses
from zmqim.gateway.webhooks.statuses import Statuses
from zmqim.ids import gateway_of

STALE_ROUND_SECONDS: Final = 10
"""Minimum time between two `user.onlinestatus.stale` events of one gateway process."""


async def report_stale(
    port: GatewayPort, webhook: str, delivery: Delivery, statuses: Statuses, sleep: Pause
) -> None:
    """Post the event after a change of the live gateways, or after `statuses` has dropped entries,
    until cancelled. The POST waits for a whole round, so that the routers know of the change."""
    live, has_changed, must_post = port.view().gateways, True, False
    while True:
        sharing = sharing_of(port.context.topology, webhook)
        is_first = all(port.name <= name for name in live if gateway_of(name) in sharing)
        must_post |= statuses.has_dropped or (has_changed and is_first)
        has_changed = statuses.has_dropped = False
        for _ in range(STALE_ROUND_SECONDS):
            await sleep(1)
            has_changed |= live != port.view().gateways
            live = port.view().gateways
        if must_post:
            body = STALE_KIND.encode(StaleStatuses(webhook))
            verdict = await delivery.attempt(STALE_KIND.name, body)
            must_post = verdict.taken not in (PostResult.YES, PostResult.NEVER)
