"""The work of `Client.serve`: one task for each conversation that has messages to answer.

One user must not hold up the others. So a sender gets only a few of the places for answers, and a
long backlog of one conversation stays on the server.
"""

from __future__ import annotations

import asyncio
import logging
from collections import deque
from collections.abc import Awaitable, Callable
from weakref import WeakValueDictionary

from zmqim.client.inbox import Channel, Inbox
from zmqim.client.messages import Message

ANSWERS_MAX = 32
"""Default maximum number of answers that `serve` runs at once. When reached: the others wait."""
SENDER_ANSWERS_MAX = 4
"""Maximum number of answers to one sender that run at once. When reached: the others wait."""
ANSWER_SECONDS_MAX = 600
"""Default maximum time for one answer. When reached: `serve` cancels the answer."""
CONVERSATION_BACKLOG_MAX = 16
"""Maximum number of messages that wait in `serve` per conversation, beside a page that it has read
already. When reached: further messages stay on the server until these are answered."""
SERVED_MESSAGES_MAX = 4_096
"""Maximum number of messages that wait in `serve`. When reached: it takes no further message."""

Answerer = Callable[[Message], Awaitable[object]]
_logger = logging.getLogger("zmqim.client")


class Conversations:
    """Gives the messages of an inbox to `answer`."""

    def __init__(
        self, inbox: Inbox, answer: Answerer, answers_max: int, seconds_max: float
    ) -> None:
        self._inbox = inbox
        self._answer = answer
        self._seconds_max = seconds_max
        self._places = asyncio.Semaphore(answers_max)
        self._senders: WeakValueDictionary[str, asyncio.Semaphore] = WeakValueDictionary()
        self._room = asyncio.Semaphore(SERVED_MESSAGES_MAX)
        self._backlogs: dict[Channel, deque[Message]] = {}
        self._tasks: dict[Channel, asyncio.Task[None]] = {}

    async def run(self) -> None:
        """Serve until the inbox ends. Then cancel the answers, which ends their streams."""
        try:
            async for message in self._inbox:
                await self._room.acquire()
                self._queue(message)
        finally:
            for task in self._tasks.values():
                task.cancel()
            await asyncio.gather(*self._tasks.values(), return_exceptions=True)

    def _queue(self, message: Message) -> None:
        channel = message.channel_id, message.channel_type
        backlog = self._backlogs.setdefault(channel, deque())
        backlog.append(message)
        if len(backlog) >= CONVERSATION_BACKLOG_MAX:
            self._inbox.pause(channel)
        if channel not in self._tasks:
            self._tasks[channel] = asyncio.create_task(self._work_off(channel, backlog))

    async def _work_off(self, channel: Channel, backlog: deque[Message]) -> None:
        while backlog:
            message = backlog.popleft()
            own = self._senders.setdefault(message.from_uid, asyncio.Semaphore(SENDER_ANSWERS_MAX))
            async with own, self._places:
                await self._inbox.begin(message)
                # In a task of its own, even a CancelledError of the application ends nothing else.
                (error,) = await asyncio.gather(self._in_time(message), return_exceptions=True)
                if error is not None:
                    what = "The answer to message %d of %s has failed."
                    _logger.error(what, message.message_seq, channel[0], exc_info=error)
                await self._inbox.end(message)
            self._room.release()
        del self._backlogs[channel], self._tasks[channel]
        self._inbox.resume(channel)

    async def _in_time(self, message: Message) -> None:
        async with asyncio.timeout(self._seconds_max):
            await self._answer(message)
