"""Applies `known_uids_only` of `[public]` to a user's requests.

A member, a block and a conversation keep rows after their end, and only an erasure of the uid
removes some of them. Nobody erases an invented uid, so the gateway creates no such row for one.
"""

from __future__ import annotations

from collections.abc import Iterable

from zmqim.chat.channels import named_in, person_channel_id
from zmqim.chat.codes import ChannelType
from zmqim.gateway.inbound.receivers import UNKNOWN_USER
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.channel_reader import access_of
from zmqim.http_api.partitions.user_reader import rows_of_users
from zmqim.ids import Channel


async def check_known(caller: Caller, uids: Iterable[str]) -> None:
    """Raise `ApiProblem` if one of `uids` is an unknown user with whom the caller has no direct
    chat yet. This applies only with `known_uids_only`."""
    chats = ((int(ChannelType.PERSON), person_channel_id(caller.uid, uid)) for uid in uids)
    await check_known_peers(caller, chats)


async def check_known_peers(caller: Caller, channels: Iterable[Channel]) -> None:
    """Raise `ApiProblem` if the id of a channel contains an unknown uid with which the caller has
    no chat yet."""
    settings = None if caller.public is None else caller.topology.public
    if settings is None or not settings.known_uids_only:
        return
    peers = {
        channel: uid
        for channel in channels
        for uid in named_in(*channel)
        if uid != caller.uid and uid not in caller.system_uids
    }
    if not peers:
        return
    rows = await rows_of_users(caller, list(peers.values()))
    doubtful = [channel for channel, row in zip(peers, rows, strict=True) if not row.is_known]
    if not doubtful:
        return
    for channel, access in (await access_of(caller, doubtful)).items():
        # A backend can send for a uid without a login, and the receiver must be able to block it.
        is_own_agent = channel[0] == ChannelType.AGENT and access.is_member
        if access.is_stranger or (is_own_agent and not access.has_peer_written):
            msg = f"there is no user {peers[channel]!r}"
            raise ApiProblem(403, UNKNOWN_USER.code, msg, hint=UNKNOWN_USER.hint)
