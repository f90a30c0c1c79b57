"""Checks of bounds that several features use. Each raises `WireError` with a description."""

from __future__ import annotations

from collections.abc import Collection, Sized
from typing import Final

from zmqim.chat.channels import CHANNEL_TYPE_MAX
from zmqim.errors import WireError

ID_CHARACTERS_MAX: Final = 1_100
"""Maximum length of a uid, channel id or request id in an operation. The longest ids of our
gateways are two names of 512 characters with a character between them. When reached:
BAD_REQUEST."""


def no_check(request: object) -> None:
    """Accept a request that has nothing to bound, or whose rule cuts it to its bounds."""


def check_ids(value: object) -> None:
    """Reject ids so long that a page of them would not fit into a frame."""
    for field in ("uid", "channel_id", "request_id"):
        if len(getattr(value, field, "")) > ID_CHARACTERS_MAX:
            raise WireError(f"{field} has more than {ID_CHARACTERS_MAX} characters")


def check_count(items: Sized, count_max: int, what: str) -> None:
    """Reject more than `count_max` items."""
    if len(items) > count_max:
        raise WireError(f"more than {count_max} {what}")


def check_name(name: str, bytes_max: int, what: str) -> None:
    """Reject a name that is empty or too long."""
    if not 0 < len(name.encode()) <= bytes_max:
        raise WireError(f"{what} has 1 to {bytes_max} bytes")


def check_channel_type(channel_type: int) -> None:
    """Reject a type that does not fit into the one byte that a route key has for it."""
    if not 0 <= channel_type <= CHANNEL_TYPE_MAX:
        raise WireError(f"channel_type {channel_type} is not between 0 and {CHANNEL_TYPE_MAX}")


def check_type_of(request: object) -> None:
    """Reject a request whose field `channel_type` is invalid."""
    check_channel_type(getattr(request, "channel_type", 0))


def check_channels(channels: Collection[tuple[int, object]], count_max: int, what: str) -> None:
    """Reject more than `count_max` channels, or a channel with an invalid type."""
    check_count(channels, count_max, what)
    for channel_type, _ in channels:
        check_channel_type(channel_type)
