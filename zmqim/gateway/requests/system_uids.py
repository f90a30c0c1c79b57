"""The system uids, as this gateway knows them. The lists and send bans of channels do not apply to
these users (docs/reference/server-api/users.md#system-uids).

The cluster stores the system uids as members of a channel to which nobody can write
(`zmqim.chat.channels.SYSTEM_UIDS`). A datasource can name more.
"""

from __future__ import annotations

from typing import Final

from zmqim import limits
from zmqim.bus.messages import ItemKind
from zmqim.chat.channels import SYSTEM_UID, SYSTEM_UIDS, route_key_of_channel
from zmqim.chat.encoding import encode
from zmqim.chat.queries import MembersQuery
from zmqim.chat.results import MembersPage, decode_result
from zmqim.chat.tenants import NO_TENANTS
from zmqim.errors import WireError
from zmqim.gateway.requests.requests import DONE, Requests, is_stopped
from zmqim.gateway.wheel import Wheel

SYSTEM_UIDS_READ_MS = 5_000
"""Interval at which each gateway reads the system uids."""

_KEY: Final = route_key_of_channel(*SYSTEM_UIDS)


class SystemUids:
    """Reads the system uids and keeps them."""

    def __init__(self, requests: Requests, wheel: Wheel) -> None:
        self.uids: frozenset[str] = frozenset((SYSTEM_UID,))
        self.tenants = NO_TENANTS
        """The rule for tenants, with these system uids."""
        self.known = False
        self._requests = requests
        self._wheel = wheel
        self._gathered: list[str] = []
        self._stored: list[str] = []
        self._named: list[str] = []

    def take_named(self, uids: list[str]) -> None:
        """Replace the system uids that the application's datasource has named."""
        self._named = uids
        self._unite()

    def _unite(self) -> None:
        """Set `uids` to the system account, the stored uids, and those of the datasource."""
        self.uids = frozenset((SYSTEM_UID, *self._stored, *self._named))
        self.tenants = self.tenants._replace(system=self.uids)

    def read(self, now: int, _: object = None) -> None:
        """Read the system uids now, and then regularly."""
        self._gathered = []
        self._ask(now, "")

    def _ask(self, now: int, after: str) -> None:
        """Read the page of stored system uids after the uid `after`. An empty uid reads the first
        page."""
        self._requests.ask(
            now,
            ItemKind.READ,
            _KEY,
            encode(MembersQuery(*SYSTEM_UIDS, after)),
            limits.READ_DEADLINE_MS,
            self._answered,
            None,
            retries_busy=True,
        )

    def _answered(self, now: int, _: object, code: int, result: bytes) -> None:
        """Collect a page of system uids. Use them after the last page, and schedule the next
        read."""
        page = _page_of(result) if code == DONE else None
        if page is None:
            # If their partition has stopped, the gateway serves without the stored system uids.
            self.known = self.known or is_stopped(code, result)
            self._wheel.add(now + limits.REQUEST_RETRY_MS, self.read, None)
            return
        self._gathered += page.uids
        if page.more and page.uids:
            self._ask(now, page.uids[-1])
            return
        self._stored = self._gathered
        self._unite()
        self.known = True
        self._wheel.add(now + SYSTEM_UIDS_READ_MS, self.read, None)


def _page_of(result: bytes) -> MembersPage | None:
    """Return the page of members in a partition's response, or None if it has none."""
    try:
        page = decode_result(result)
    except WireError:
        return None
    return page if isinstance(page, MembersPage) else None
