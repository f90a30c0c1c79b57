"""Ends the logins of a user."""

from __future__ import annotations

from zmqim.chat.channels import route_key_of_user
from zmqim.chat.features.users.model import ClearToken, LogOut
from zmqim.http_api.partitions.batches import request_id
from zmqim.http_api.partitions.requests import PartitionCalls


async def log_out(partitions: PartitionCalls, uid: str, device_flag: int) -> int:
    """End the token, the JWTs, the access tokens and the sessions of a device flag. Return the log
    index of the change."""
    kind = ClearToken if partitions.port.context.topology.jwt is None else LogOut
    done = await partitions.write(route_key_of_user(uid), kind(uid, device_flag, request_id()))
    return done.log_index
