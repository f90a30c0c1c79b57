"""The objects that all parts of the reminders use, and their problems in `zmqim status`."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from typing import Final

from zmqim.gateway.application.http_post import PostResult, PostVerdict
from zmqim.gateway.jobs.reminders.plans import REMINDER_RETRY_MS_MAX
from zmqim.gateway.jobs.reminders.reads import ReminderReads
from zmqim.gateway.plugin import GatewayPort
from zmqim.topology.webhook_settings import USER_UNREAD

REMINDER_POSTS_MAX: Final = 16
"""Maximum number of reminders that a gateway works on at once. When reached: the others wait."""
_STUCK_SECONDS: Final = 30

Post = Callable[[str, bytes], Awaitable[PostVerdict]]


class Tools:
    """The gateway, the webhook and the clock. The simulator gives its own."""

    def __init__(
        self, port: GatewayPort, webhook: str, post: Post, wall_ms: Callable[[], int]
    ) -> None:
        self.port = port
        self.wall_ms = wall_ms
        self.reads = ReminderReads(port)
        self.post_slots = asyncio.Semaphore(REMINDER_POSTS_MAX)
        self._webhook = webhook
        self._post = post
        self._failed: tuple[str, float] | None = None
        """The user and the time of the last POST, if it has failed."""
        self._stuck_since: dict[int, float] = {}
        self._problems: dict[str, str] = {}

    async def post(self, uid: str, body: bytes) -> PostResult:
        """Post the reminder of a user once."""
        verdict = await self._post(USER_UNREAD, body)
        is_taken = verdict.taken is PostResult.YES
        self.port.count("webhook_posts" if is_taken else "webhook_posts_failed")
        self._failed = None if is_taken else (uid, _now())
        problem = f"the application does not accept {USER_UNREAD}: {verdict.why}"
        self.report("application", "" if is_taken else problem)
        return verdict.taken

    def forget_failure(self, needless_for: str = "") -> None:
        """Clear a failed POST from `zmqim status` if this gateway will not retry it, because the
        next POST may be days away. `needless_for` is a user whose reminder has nothing left to
        tell. A failure older than the longest retry pause will not be retried either."""
        if self._failed is not None:
            uid, at = self._failed
            if uid == needless_for or _now() - at > 1.1 * REMINDER_RETRY_MS_MAX / 1_000:
                self._failed = None
                self.report("application", "")

    def note_planning(self, partition: int, *, is_stuck: bool) -> None:
        """Say whether messages of a partition still lack their plans. `zmqim status` shows a
        problem once any partition has been stuck for `_STUCK_SECONDS`."""
        if is_stuck:
            self._stuck_since.setdefault(partition, _now())
        else:
            self._stuck_since.pop(partition, None)
        is_late = any(_now() - since > _STUCK_SECONDS for since in self._stuck_since.values())
        problem = "reminders wait: a partition does not answer, or an upgrade is unfinished"
        self.report("planning", problem if is_late else "")

    def report(self, subject: str, problem: str) -> None:
        """Show a problem in `zmqim status`. An empty `problem` clears this subject's problem."""
        if self._problems.get(subject, "") != problem:
            self._problems[subject] = problem
            name = f"webhook {self._webhook}"
            self.port.report(f"{name}, reminders, {subject}", problem and f"{name}: {problem}")


def _now() -> float:
    return asyncio.get_running_loop().time()
