"""The check that no user reaches another tenant. It has its own reading of names, so that it does
not share a mistake with the product."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

SHARED_UID: Final = "bot"


class Contact(NamedTuple):
    """Something that has brought a user together with other users or a channel."""

    how: str
    """For example "got a message", or "is a member"."""
    uid: str
    names: tuple[str, ...]
    """The other uids and the channel's id."""


def tenants_stay_apart(contacts: Iterable[Contact]) -> Iterator[str]:
    """P38: no accepted request, no push and no stored row has the names of two tenants."""
    for one in contacts:
        parts = {part for name in (one.uid, *one.names) for part in re.split("[@|]", name)}
        if len({part.rpartition(":")[0] for part in parts - {SHARED_UID}}) > 1:
            yield f"{one.uid} {one.how} across tenants: {', '.join(one.names)}"
