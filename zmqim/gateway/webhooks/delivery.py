"""Deliver events to an application, with retries.

After its last try an event becomes a dead letter, so that one bad event does not stop the later
events for ever. A try without a connection does not count, because the event is not at fault. The
later events then wait in the log of their partition (ADR 0012).

## Retries

| response | the gateway |
|---|---|
| 2xx | goes on |
| none, because there is no connection | retries without end |
| 413 or 422 | stores the event as a dead letter at once |
| any other status, or a timeout | tries {WEBHOOK_TRIES_MAX} times, and then stores a dead letter |

The pause between two tries doubles from {WEBHOOK_RETRY_MS_MIN} to {WEBHOOK_RETRY_MS_MAX}, so all
tries take nearly ten minutes. The gateway also retries after status 400, because many applications
respond so while their database is down. The table does not hold for best-effort events.

If a request with several messages, uids or statuses fails, the gateway halves it, and keeps the
order of each channel. So a limit on the body's size costs no event, and only items that fail alone
become dead letters. An `msg.offline` is split only after its last try. It fails as a whole after
{FAILED_UIDS_MAX} failed uids in a row, or after two timeouts. With `no_persist`, it is not split
after a timeout.
"""

from __future__ import annotations

import asyncio
import time
from collections import Counter
from collections.abc import Awaitable, Callable
from contextlib import nullcontext, suppress
from typing import TYPE_CHECKING, Protocol

from zmqim.base.backoff import growing_pause
from zmqim.base.system.wall_clock import wall_ms
from zmqim.errors import DiskError
from zmqim.gateway.application.http_post import PostResult, PostVerdict
from zmqim.gateway.application.reporter import Pause, Reporter
from zmqim.gateway.webhooks.batch import Batch, EncodedBatch, Item
from zmqim.gateway.webhooks.letters import DeadLetters, letter_of
from zmqim.gateway.webhooks.recipients import Unanswered
from zmqim.gateway.webhooks.redaction import UNCHECKED, Redact, Unreadable
from zmqim.gateway.webhooks.throttle import Throttle
from zmqim.limits import WEBHOOK_RETRY_MS_MAX, WEBHOOK_RETRY_MS_MIN
from zmqim.topology.webhook_settings import MESSAGE_OFFLINE

if TYPE_CHECKING:
    from structlog.typing import FilteringBoundLogger

WEBHOOK_TRIES_MAX = 64
"""Maximum number of tries per event, which take more than 9 minutes. A try without a connection
does not count. When reached: the event becomes a dead letter. Topic: webhooks."""
WEBHOOK_STATUS_TRIES_MAX = 5
"""Maximum number of tries per POST with `user.onlinestatus` events. When reached: the events are
dropped and counted. Topic: webhooks."""
WEBHOOK_FRESH_MS_MAX = 1_000
"""Maximum time between the read of a message and its POST. When reached: the gateway first asks
whether the message is deleted."""
DEAD_LETTERS_COUNT_MS = 5_000
"""Interval at which a gateway counts the dead letters for `zmqim status`."""

Aside = Callable[[str, bytes], Awaitable[None]]
"""Takes over the retries of an event, given as its name and its body."""


class Post(Protocol):
    """The type of `Poster.post`."""

    async def __call__(self, event: str, body: bytes) -> PostVerdict:
        """Post an event to the application once."""


class _Tries:
    """The tries of a batch since the application last accepted a part."""

    def __init__(self, count: int) -> None:
        self._count = count
        self.renew()

    def renew(self) -> None:
        """Restore all tries and the shortest pause, because the application has accepted a part."""
        self.left = self._count
        self._pauses = 0
        self._taken_at_refusal: int | None = None

    def next_pause(self) -> float:
        """Return the seconds before the next try."""
        pause_ms = growing_pause(self._pauses, WEBHOOK_RETRY_MS_MIN, WEBHOOK_RETRY_MS_MAX)
        self._pauses += 1
        return pause_ms / 1000

    def note_refusal(self, taken_before: int, taken_after: int) -> bool:
        """Note that the application has refused an item. Return True if it accepted other events
        between the first refusal and this POST, so that the item itself seems to be at fault. The
        arguments count the accepted events before and after this POST."""
        if self._taken_at_refusal is None:
            self._taken_at_refusal = taken_after
        return taken_before > self._taken_at_refusal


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
        redact: Redact,
        sleep: Pause = asyncio.sleep,
    ) -> None:
        self._webhook = webhook
        self._address = address
        self._post = post
        self._letters = letters
        self._port = port
        self._logger = logger
        self._redact = redact
        self._sleep = sleep
        self._failed_at = 0.0
        self._is_well = True
        self._taken: Counter[str] = Counter()
        self._was_last_taken = True
        self._held = 0
        self.throttle = Throttle()

    async def try_once(
        self, event: str, body: bytes, aside: Aside, *, read_at: float = 0.0, failures: int = 0
    ) -> tuple[int, bool]:
        """Post an event until a POST needs a retry. Return the number of items that are left, and
        whether that POST got no answer in time.

        Without a connection (NOBODY), wait and try again. After a permanent rejection (NEVER),
        split the batch, and store the rejected items as a dead letter. `aside` takes over the
        retries of a refused msg.offline. `failures` counts the earlier tries. The `Throttle` may
        deny a first try; then all items are left.

        `read_at` is the monotonic time at which the caller read the messages, or 0. With a time,
        the caller gets `Unanswered` if their partition no longer answers, and must read them again.
        """
        batch, tries, is_late = EncodedBatch(event, body), _Tries(0), False
        is_allowed = failures > 0 or self.throttle.take_first_try(event)
        while batch.waiting and is_allowed:
            verdict = await self._try(event, batch.body_of(batch.part), read_at, failures)
            if verdict.taken is PostResult.NOBODY:
                await self._sleep(tries.next_pause())
            elif verdict.taken in (PostResult.YES, PostResult.NEVER):
                batch.settle(verdict)
            elif verdict.taken is PostResult.REFUSED and event == MESSAGE_OFFLINE:
                await aside(event, batch.body_of(batch.waiting))
                batch.waiting.clear()
            else:
                is_late = verdict.is_late
                break
        await self._bury_failed(event, batch, read_at)
        return len(batch.waiting), is_late

    async def deliver(
        self,
        event: str,
        body: bytes,
        tries_max: int = WEBHOOK_TRIES_MAX,
        *,
        aside: Aside | None = None,
        failures: int = 0,
    ) -> bool:
        """Post an event, with retries. The items that the gateway gives up become one dead letter.
        Return False if there are such items.

        Only an accepted part renews the tries. So an application that fails for long costs
        `tries_max` tries for the first item, and one try for each further item.

        `aside` takes over a refused msg.offline. It also takes over an item that seems to be at
        fault: the application refuses it twice, and accepts another event of this type in between.

        `failures` counts the earlier tries of an event that is being retried. The POSTs of such an
        event wait for the `Throttle`. If failed events have stopped all channels for long
        (`is_overrun`), such an event gets only one last try.
        """
        batch, tries = EncodedBatch(event, body), _Tries(tries_max)
        while batch.waiting:
            part, taken = batch.body_of(batch.part), self._taken[event]
            verdict = await self._try(event, part, 0.0, failures)
            if failures and verdict.taken is not PostResult.YES:
                failures += 1
                tries.left = 1 if self.throttle.is_overrun else tries.left
            if aside is not None and verdict.taken is PostResult.REFUSED:
                if event == MESSAGE_OFFLINE:
                    await aside(event, batch.body_of(batch.waiting))
                    break
                if len(batch.part) == 1 and tries.note_refusal(taken, self._taken[event]):
                    await aside(event, part)
                    verdict = PostVerdict(PostResult.YES)
            if verdict.taken is PostResult.NOBODY:
                await self._sleep(tries.next_pause())
            else:
                # An application may take the parts of an msg.offline for repeats, because they have
                # the same `message_id`. So this event is split only to avoid a dead letter.
                stays_whole = event == MESSAGE_OFFLINE and part == body
                await self._act_on(verdict, batch, tries, stays_whole=stays_whole)
        await self._bury_failed(event, batch, 0.0)
        return not batch.failed

    async def pause_briefly(self) -> None:
        """Wait for the shortest pause between two tries."""
        await self._sleep(WEBHOOK_RETRY_MS_MIN / 1000)

    def count_held(self, change: int) -> None:
        """Count the tasks that retry failed events. `zmqim status` shows a problem until they
        end."""
        self._held += change
        self._report_recovery()

    async def _try(self, event: str, body: bytes, read_at: float, failures: int) -> PostVerdict:
        """Post once, without deleted content. A retry first waits for the `Throttle`.

        `failures` counts the earlier tries. If the check for deleted content gets no answer, a
        caller that gave `read_at`, the time of its read, gets `Unanswered`. For any other caller,
        this counts as a try without a connection.
        """
        async with self.throttle.retry(event, failures) if failures else nullcontext():
            try:
                verdict = await self.attempt(event, await self._current(body, read_at))
            except Unreadable:  # This counts as a try, because no repair may ever come.
                return PostVerdict(PostResult.LATER, "its messages cannot be read")
            except Unanswered:
                if read_at:
                    raise
                return PostVerdict(PostResult.NOBODY, UNCHECKED)
            # Many healthy applications refuse most msg.offline events.
            if event != MESSAGE_OFFLINE or verdict.taken is not PostResult.REFUSED:
                self.throttle.note(event, verdict.taken)
            return verdict

    async def _bury_failed(self, event: str, batch: EncodedBatch, read_at: float) -> None:
        """Store the failed items of a batch as one dead letter."""
        if batch.failed:
            failed = batch.body_of(batch.failed)
            with suppress(Unanswered):  # The gateway checks its dead letters regularly.
                failed = await self._current(failed, read_at)
            await self.bury(event, failed, batch.why)

    async def _current(self, body: bytes, read_at: float) -> bytes:
        """Return a body without deleted content. Skip the check if the messages were read
        (`read_at`, 0 for unknown) after the last failed POST and within WEBHOOK_FRESH_MS_MAX."""
        if read_at > max(self._failed_at, time.monotonic() - WEBHOOK_FRESH_MS_MAX / 1000):
            return body
        return await self._redact(body)

    async def offer(
        self, event: str, batch: Batch[Item], make_body: Callable[[list[Item]], Awaitable[bytes]]
    ) -> None:
        """Post a batch with up to WEBHOOK_STATUS_TRIES_MAX tries, and store no dead letter. Call
        `make_body` for each try."""
        tries = _Tries(WEBHOOK_STATUS_TRIES_MAX)
        while batch.waiting:
            await self._act_on(await self.attempt(event, await make_body(batch.part)), batch, tries)

    async def _act_on(
        self, verdict: PostVerdict, batch: Batch[Item], tries: _Tries, *, stays_whole: bool = False
    ) -> None:
        """Choose the next part of a batch after a POST, and wait until its POST is due.

        After a success, continue. After a permanent rejection or the last try, halve the part or
        give up an item. Otherwise halve the part, unless it `stays_whole`, or else use up a try and
        pause.
        """
        if verdict.taken is PostResult.YES:
            batch.advance()
            tries.renew()
        elif verdict.taken is PostResult.NEVER or tries.left == 1:
            batch.settle(verdict)
        elif not stays_whole and batch.split(verdict):
            await self.pause_briefly()
        else:
            tries.left -= 1
            await self._sleep(tries.next_pause())

    async def post_once(self, event: str, body: bytes) -> None:
        """Post an event that has no value later, so that a retry is of no use. After a failure, try
        smaller parts. After a timeout, stop, because the application may still work on the
        event."""
        batch = EncodedBatch(event, body)
        while batch.waiting:
            verdict = await self._post(event, batch.body_of(batch.part))
            taken = verdict.taken is PostResult.YES
            self._port.count("webhook_posts" if taken else "webhook_posts_failed")
            if verdict.is_late:
                return
            batch.settle(verdict)

    async def attempt(self, event: str, body: bytes) -> PostVerdict:
        """Post an event once. Show the problem in `zmqim status` if a later try may help."""
        verdict = await self._post(event, body)
        self._was_last_taken = verdict.taken is PostResult.YES
        if self._was_last_taken:
            self._taken[event] += 1
            self._port.count("webhook_posts")
            self._report_recovery()
            return verdict
        self._failed_at = time.monotonic()
        self._port.count("webhook_posts_failed")
        if verdict.taken is not PostResult.NEVER:
            description = (
                f"webhook {self._webhook}: the application at {self._address} does not accept "
                f"{event}: {verdict.why}; the gateway retries"
            )
            self._port.report(self._source, description)
            if self._is_well:
                self._is_well = False
                self._logger.warning(description)
        return verdict

    def _report_recovery(self) -> None:
        """Clear the problem in `zmqim status` once a POST has succeeded and no retries are left."""
        if not self._is_well and self._was_last_taken and not self._held:
            self._is_well = True
            self._port.report(self._source, "")
            self._logger.info("the application accepts events again", webhook=self._webhook)

    async def bury(self, event: str, body: bytes, why: str) -> None:
        """Store an event as a dead letter: a file that the operator can replay. If there is no free
        space, report that and wait. Only a msg.offline is dropped then, because its message is
        still stored."""
        at = wall_ms()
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
            await self._sleep(DEAD_LETTERS_COUNT_MS / 1000)

    async def _report_letters(self) -> None:
        """Show the number of dead letters in `zmqim status`, or clear that problem if there are
        none."""
        try:
            count = await asyncio.to_thread(self._letters.count)
        except DiskError as error:
            description = f"webhook {self._webhook}: cannot read its dead letters: {error.what}"
        else:
            events = (
                "1 event is a dead letter" if count == 1 else f"{count:,} events are dead letters"
            )
            description = (
                f"webhook {self._webhook}: {events}; `zmqim webhooks list` shows why. Then "
                "replay or drop them"
            )
            description = description if count else ""
        self._port.report(f"{self._source}, letters", description)

    @property
    def _source(self) -> str:
        """The key under which `zmqim status` keeps this webhook's problem."""
        return f"webhook {self._webhook}"
