"""The prices of a user's work.

One unit of *work* is about a microsecond of processor time in the cluster. Prices follow from
counts and sizes, never from a clock. So a slow machine makes no user look heavy.
"""

from __future__ import annotations

from typing import Final

PACKET_WORK: Final = 10
SEND_WORK: Final = 50
PUSH_WORK: Final = 40
LOGIN_WORK: Final = 1_000
REQUEST_WORK: Final = 100
ROW_WORK: Final = 7
"""Price of one item in a list of a query, such as a member or a channel."""
CHANGED_ROW_WORK: Final = 100
"""Price of one uid in a change, such as a new member. It causes a row in the uid's partition."""
FIRST_MESSAGE_WORK: Final = 600
"""Further price of a channel's first message, which causes conversations in other partitions."""
PRESENCE_WORK: Final = 2
"""Price of one uid in a query for online users."""
SHOWN_MESSAGE_WORK: Final = 10
"""Price of the JSON of one message."""
CALL_WORK: Final = 4_096
"""Work that counts as one more of a user's `calls_per_second`. It is also the price of a request
that gets no answer."""
LARGE_READ_WORK: Final = 12_000
"""Estimate for a read whose answer can have megabytes, until the answer is there."""
BYTES_PER_WORK: Final = 32
PUSHED_BYTES_PER_WORK: Final = 128
SEARCHED_BYTES_PER_WORK: Final = 2


def send_work(size: int, audience: int) -> int:
    """Return the price of a message of `size` bytes for `audience` sessions."""
    push = PUSH_WORK + size // PUSHED_BYTES_PER_WORK
    return SEND_WORK + size // BYTES_PER_WORK + audience * push


def request_work(size: int) -> int:
    """Return the price of a request to a partition, without its answer."""
    return REQUEST_WORK + size // BYTES_PER_WORK
