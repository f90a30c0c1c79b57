"""Deliver events to an application, with retries.

An event becomes a dead letter after WEBHOOK_TRIES_MAX failed tries, or earlier if the application
refuses it for good. So one bad event does not stop the later events for ever. Changes of the online
status, and events about messages with `no_persist`, are dropped instead.

A try without a connection to the application does not count, because the event is not at fault. The
later events then wait in the log of their partition (ADR 0012).
"""

from __future__ import annotations

import asyncio
import time
from collections import Counter
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Protocol

from zmqim.errors import DiskError
from zmqim.gateway.webhooks.http_post import Taken, Verdict
from zmqim.gateway.webhooks.letters import DeadLetters, letter_of
from zmqim.limits import WEBHOOK_RETRY_MS_MAX, WEBHOOK_RETRY_MS_MIN
from zmqim.topology.webhook_settings import MESSAGE_OFFLINE

if TYPE_CHECKING:
    from structlog.typing import FilteringBoundLogger

WEBHOOK_TRIES_MAX = 64
"""Maximum number of tries per event, which takes more than 9 minutes. When reached: the event
becomes a dead letter. A try without a connection does not count."""
WEBHOOK_STATUS_TRIES_MAX = 5
"""Maximum number of tries per POST with user.onlinestatus events. When reached: the events are
dropped and counted."""
DEAD_LETTERS_LOOK_MS = 5_000
"""Interval at which a gateway counts the dead letters for `zmqim status`."""

Pause = Callable[[float], Awaitable[None]]
"""`asyncio.sleep`, or a replacement in a test."""


class Post(Protocol):
    """The type of `Poster.post`."""

    async def __call__(self, event: str, body: bytes) -> Verdict:
        """Post an event to the application once."""


class Reporter(Protocol):
    """The methods of `GatewayPort` that this module needs."""

    def report(self, source: str, problem: str) -> None:
        """See `zmqim.gateway.plugin.GatewayPort`."""

    def count(self, counter: str, by: int = 1) -> None:
        """See `zmqim.gateway.plugin.GatewayPort`."""


class Delivery:
    """Delivers the events of one webhook of this gateway."""

    def __init__(
        self,
        webhook: str,
        address: str,
        post: Post,
        letters: DeadLetters,
        port: Reporter,
        logger: FilteringBoundLogger,
        sleep: Pause = asyncio.sleep,
    ) -> None:
        self._webhook = webhook
        self._address = address
        self._post = post
        self._letters = letters
        self._port = port
        self._logger = logger
        self._sleep = sleep
        self._is_well = True
        self._taken: Counter[str] = Counter()

    async def deliver(
        self,
        event: str,
        body: bytes,
        tries_max: int = WEBHOOK_TRIES_MAX,
        *,
        gives_way: bool = False,
    ) -> bool:
        """Post an event, with retries. Return True once the application accepts the event or the
        gateway gives it up.

        With `gives_way`, return False as soon as the event seems to be at fault: the application
        refuses it twice, and accepts another event of the same type in between.
        """
        pause, tries = WEBHOOK_RETRY_MS_MIN, 0
        taken_at_refusal: int | None = None
        while True:
            taken = self._taken[event]
            verdict = await self.attempt(event, body)
            if verdict.taken is Taken.YES:
                return True
            tries += verdict.taken is not Taken.NOBODY
            if verdict.taken is Taken.NEVER or tries >= tries_max:
                await self.bury(event, body, verdict.why)
                return True
            if verdict.taken is Taken.REFUSED and gives_way:
                if taken_at_refusal is None:
                    taken_at_refusal = self._taken[event]
                elif taken > taken_at_refusal:
                    return False
            await self._sleep(pause / 1000)
            pause = min(2 * pause, WEBHOOK_RETRY_MS_MAX)

    async def offer(self, event: str, make_body: Callable[[], Awaitable[bytes]]) -> bool:
        """Post an event up to WEBHOOK_STATUS_TRIES_MAX times, then drop it. Call `make_body` for
        each try. Return True if the application accepted the event."""
        pause = WEBHOOK_RETRY_MS_MIN
        for number in range(WEBHOOK_STATUS_TRIES_MAX):
            if number:
                await self._sleep(pause / 1000)
                pause = min(2 * pause, WEBHOOK_RETRY_MS_MAX)
            verdict = await self.attempt(event, await make_body())
            if verdict.taken in (Taken.YES, Taken.NEVER):
                return verdict.taken is Taken.YES
        return False

    async def post_once(self, event: str, body: bytes) -> None:
        """Post an event that has no value later, so that a retry is of no use."""
        verdict = await self._post(event, body)
        taken = verdict.taken is Taken.YES
        self._port.count("webhook_posts" if taken else "webhook_posts_failed")

    async def attempt(self, event: str, body: bytes) -> Verdict:
        """Post an event once. Show the problem in `zmqim status` if a later try may help."""
        verdict = await self._post(event, body)
        if verdict.taken is Taken.YES:
            self._taken[event] += 1
            self._port.count("webhook_posts")
            if not self._is_well:
                self._is_well = True
                self._port.report(self._source, "")
                self._logger.info("the application accepts events again", webhook=self._webhook)
            return verdict
        self._port.count("webhook_posts_failed")
        if verdict.taken is not Taken.NEVER:
            sentence = (
                f"webhook {self._webhook}: the application at {self._address} does not accept "
                f"{event}: {verdict.why}; the gateway retries"
            )
            self._port.report(self._source, sentence)
            if self._is_well:
                self._is_well = False
                self._logger.warning(sentence)
        return verdict

    async def bury(self, event: str, body: bytes, why: str) -> None:
        """Store an event as a dead letter. An msg.offline is dropped if there is no room, because
        its message is still stored."""
        at = time.time_ns() // 1_000_000
        letter = letter_of(self._webhook, event, why, at, body)
        source = f"{self._source}, dead letters"
        while True:
            try:
                is_kept = self._letters.keep(letter)
                lack = "there are too many; replay or drop some (`zmqim webhooks`)"
            except DiskError as error:
                is_kept, lack = False, error.what
            if is_kept:
                break
            if event == MESSAGE_OFFLINE:
                self._port.count("webhook_offline_dropped")
                return
            self._port.report(
                source, f"webhook {self._webhook} waits: it cannot store a dead letter, {lack}"
            )
            await self._sleep(WEBHOOK_RETRY_MS_MAX / 1000)
        self._port.report(source, "")
        self._port.count("webhook_dead_letters")
        self._logger.warning(
            "an event became a dead letter", webhook=self._webhook, of=event, why=why
        )
        await self._report_letters()

    async def watch_letters(self) -> None:
        """Keep the number of dead letters in `zmqim status` up to date."""
        while True:
            await self._report_letters()
            await self._sleep(DEAD_LETTERS_LOOK_MS / 1000)

    async def _report_letters(self) -> None:
        try:
            count = await asyncio.to_thread(self._letters.count)
        except DiskError as error:
            sentence = f"webhook {self._webhook}: cannot read its dead letters: {error.what}"
        else:
            events = (
                "1 event is a dead letter" if count == 1 else f"{count:,} events are dead letters"
            )
            sentence = (
                f"webhook {self._webhook}: {events}; `zmqim webhooks list` shows why. Then "
                "replay or drop them"
            )
            sentence = sentence if count else ""
        self._port.report(f"{self._source}, letters", sentence)

    @property
    def _source(self) -> str:
        return f"webhook {self._webhook}"
