"""Requests of the notifier to partitions. It asks each partition about many items at once."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from typing import Final, TypeVar

from msgspec.structs import replace

from zmqim.chat.channels import route_key_of_channel, route_key_of_user
from zmqim.chat.encoding import Operation, Query
from zmqim.chat.features.devices.model import (
    DEVICE_USERS_MAX,
    Claim,
    Claims,
    ClaimsQuery,
    DeviceRow,
    DevicesPage,
    DevicesQuery,
)
from zmqim.chat.features.news.model import (
    Receiver,
    Receivers,
    ReceiversQuery,
    Unread,
    UnreadPage,
    UnreadQuery,
    UnreadWanted,
)
from zmqim.chat.features.profiles.model import NAMED_UIDS_MAX, ProfileRow, Profiles, ProfilesQuery
from zmqim.gateway.partitions.asking import PageT, try_read, try_write
from zmqim.gateway.partitions.grouping import by_partition
from zmqim.gateway.plugin import GatewayPort
from zmqim.gateway.requests.partition_keys import keys_of_partitions
from zmqim.ring.partitions import partition_of

_ItemT = TypeVar("_ItemT")
_RowT = TypeVar("_RowT")
_ITEMS_MAX: Final = min(DEVICE_USERS_MAX, NAMED_UIDS_MAX)
_BLOCKED_BYTES: Final = 64_000
"""Size of the users' blocks at which an `UnreadQuery` ends. The next query takes the rest."""


class Reads:
    """Each list in an answer has a row for each item, or None if its partition is silent."""

    def __init__(self, port: GatewayPort) -> None:
        topology = port.context.topology
        self.keys = keys_of_partitions(topology.partitions)
        self.counts_all = not topology.chat.unread_needs_red_dot
        self.hides_blocked = topology.me.hide_blocked
        self._port = port

    def partition_of(self, key: bytes) -> int:
        return partition_of(key, len(self.keys))

    async def page(self, key: bytes, query: Query, kind: type[PageT]) -> PageT | None:
        """Return the answer of one partition."""
        return await try_read(self._port, key, query, kind)

    async def write(self, key: bytes, operation: Operation) -> bool:
        """Return True if the partition has applied the operation."""
        return await try_write(self._port, key, operation) is not None

    async def devices(self, uids: Sequence[str]) -> list[list[DeviceRow] | None]:
        return await self._each(
            uids, route_key_of_user, DevicesQuery, DevicesPage, lambda page: page.rows
        )

    async def claims(self, keys: Sequence[str]) -> list[Claim | None]:
        return await self._each(
            keys, route_key_of_user, ClaimsQuery, Claims, lambda page: page.rows
        )

    async def receivers(self, uids: Sequence[str]) -> list[Receiver | None]:
        return await self._each(
            uids,
            route_key_of_user,
            lambda some: ReceiversQuery(some, self.hides_blocked),
            Receivers,
            lambda page: page.rows,
        )

    async def profiles(self, uids: Sequence[str]) -> list[ProfileRow | None]:
        return await self._each(
            uids, route_key_of_user, ProfilesQuery, Profiles, lambda page: page.rows
        )

    async def unread(self, wanted: Sequence[UnreadWanted]) -> list[Unread | None]:
        return await self._each(
            wanted,
            lambda one: route_key_of_channel(one.channel_type, one.channel_id),
            lambda some: UnreadQuery(_each_block_once(some), self.counts_all),
            UnreadPage,
            lambda page: page.rows,
        )

    async def _each(
        self,
        items: Sequence[_ItemT],
        key_of: Callable[[_ItemT], bytes],
        query_of: Callable[[list[_ItemT]], Query],
        kind: type[PageT],
        rows_of: Callable[[PageT], list[_RowT]],
    ) -> list[_RowT | None]:
        found: list[_RowT | None] = [None] * len(items)
        groups = by_partition(range(len(items)), lambda one: self.partition_of(key_of(items[one])))

        async def read(partition: int, numbers: list[int]) -> None:
            while numbers:
                query = query_of([items[number] for number in numbers[:_ITEMS_MAX]])
                page = await self.page(self.keys[partition], query, kind)
                if page is None:
                    return
                rows = rows_of(page)
                for number, row in zip(numbers, rows, strict=False):
                    found[number] = row
                numbers = numbers[len(rows) :]

        await asyncio.gather(*(read(*group) for group in groups.items()))
        return found


def _each_block_once(wanted: list[UnreadWanted]) -> list[UnreadWanted]:
    """Return the first conversations, with the blocks of each user in only one of them."""
    found: list[UnreadWanted] = []
    sizes: dict[str, int] = {}
    for one in wanted:
        if one.uid in sizes:
            found.append(replace(one, blocked=b""))
            continue
        found.append(one)
        if one.blocked:
            sizes[one.uid] = len(one.blocked)
            if sum(sizes.values()) >= _BLOCKED_BYTES:
                break
    return found
