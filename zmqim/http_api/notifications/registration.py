"""Takes a registration through its partitions. The repeat of a failed call completes it."""

from __future__ import annotations

from msgspec.structs import replace

from zmqim.background.log_cursor import BEHIND_THE_LOG
from zmqim.chat.channels import route_key_of_user
from zmqim.chat.features.devices.model import (
    ClaimToken,
    DeviceRow,
    PutDevice,
    key_of,
    owner_of_token,
)
from zmqim.chat.features.followers.model import Follow, FollowedPage, FollowQuery
from zmqim.chat.features.news.model import NOTIFIER
from zmqim.gateway.requests.partition_keys import keys_of_partitions
from zmqim.http_api.partitions.batches import request_id
from zmqim.http_api.partitions.caller import Caller


async def register_device(
    caller: Caller, partition_count: int, uid: str, device: DeviceRow, endings: int
) -> None:
    """Give the token to `uid`, and store the device. `endings` is as in `PutDevice`."""
    key = key_of(device.service, device.token)
    claim = ClaimToken(key, owner_of_token(uid, device.token), request_id())
    serial = (await caller.write(route_key_of_user(key), claim)).log_index
    await _keep_logs(caller, partition_count)
    put = PutDevice(uid, replace(device, serial=serial), endings, request_id())
    await caller.write(route_key_of_user(uid), put)


async def _keep_logs(caller: Caller, partition_count: int) -> None:
    """Let all partitions keep their news for the notifier, before the first device exists.

    The last partition comes last, so its answer stands for all.
    """
    keys = list(keys_of_partitions(partition_count).values())
    query = FollowQuery(NOTIFIER, BEHIND_THE_LOG, 1)
    if (await caller.read(keys[-1], query, FollowedPage)).position < 0:
        for key in keys:
            await caller.write(key, Follow(NOTIFIER))
