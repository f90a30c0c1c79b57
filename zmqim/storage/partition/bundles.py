"""One request that reads several partitions, for example to list 60 conversations.

The reply is sent when each part has an answer or cannot be answered here.
"""

from __future__ import annotations

from zmqim.bus.messages import RoutedItem
from zmqim.chat.encoding import encode
from zmqim.chat.queries import CommandsQuery, HeadsQuery
from zmqim.chat.results import Answers
from zmqim.ids import NodeName
from zmqim.limits import PULL_BYTES_MAX


class Bundle:
    """One request that reads several partitions, with the answers so far."""

    __slots__ = ("_answers", "_left", "_room", "channel_count", "is_full", "item", "source")

    def __init__(
        self, source: NodeName, item: RoutedItem, count: int, channel_count: int = 0
    ) -> None:
        self.channel_count = channel_count
        self.source = source
        self.item = item
        self._answers = [b""] * count
        self._left = count
        self._room = PULL_BYTES_MAX
        self.is_full = False
        """True if an answer was left out. Then the other parts are not worth reading."""

    def put(self, number: int, answer: bytes) -> None:
        """Store `answer` for the part `number`. Pass b"" if this storage cannot answer now.

        An answer is left out if the reply has no room. The gateway asks again for missing answers.
        """
        self._left -= 1
        if len(answer) <= self._room or self._room == PULL_BYTES_MAX:
            self._answers[number] = answer
            self._room -= len(answer)
        else:
            self.is_full = True

    @property
    def is_over(self) -> bool:
        return not self._left

    def result(self) -> bytes:
        return encode(Answers(self._answers))


class Part:
    """One part of a bundle: the read of one partition."""

    __slots__ = ("bundle", "number", "query")

    def __init__(self, bundle: Bundle, number: int, query: HeadsQuery | CommandsQuery) -> None:
        self.bundle = bundle
        self.number = number
        self.query = query
