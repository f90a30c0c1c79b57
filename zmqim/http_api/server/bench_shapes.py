"""Requests and answers of /bench/v1, with the names that WuKongIM's load driver uses."""

from __future__ import annotations

from typing import Annotated, Final

import msgspec
from msgspec import Meta, Struct

from zmqim.formats.json_reader import JsonObject
from zmqim.http_api.calls.shapes import Flag, Text, TypeNumber, Uids
from zmqim.http_api.channels.shapes import ChannelRequest
from zmqim.http_api.users.shapes import TokenRequest
from zmqim.limits import BENCH_ITEMS_MAX

VERSION: Final = "bench/v1"


class BenchSupports(Struct):
    """The parts of bench/v1 that exist."""

    users_tokens_batch: bool = True
    channels_batch: bool = True
    channel_subscribers_batch: bool = True
    channel_subscriber_removals_batch: bool = True
    snapshot: bool = True
    presence_snapshot: bool = False
    channel_runtime_snapshot: bool = False
    channel_runtime_probe: bool = False
    channel_runtime_evict: bool = False
    channel_runtime_faults: bool = False
    channel_runtime_activate: bool = False
    terminal_fence_prepare: bool = False
    channel_types: list[str] = msgspec.field(default_factory=lambda: ["person", "group"])


class BenchLimits(Struct):
    """Maximum size of a batch."""

    max_batch_size: int
    max_payload_bytes: int


class BenchCapabilities(Struct):
    """Answer of /bench/v1/capabilities."""

    supports: BenchSupports
    limits: BenchLimits
    enabled: bool = True
    version: str = VERSION


class BenchGateway(Struct):
    """Addresses of a gateway for clients."""

    tcp_addr: str
    ws_addr: str
    wss_addr: str


class BenchTarget(Struct):
    """Answer of /bench/v1/capacity-target."""

    gateway: BenchGateway
    version: str = VERSION


class BenchSnapshot(Struct):
    """Answer of /bench/v1/snapshot."""

    counts: dict[str, int]
    version: str = VERSION


class BenchBatch(JsonObject, kw_only=True):
    """Fields that all batches have."""

    run_id: Text
    batch_id: Text


class BenchTokensRequest(BenchBatch, kw_only=True):
    """Body of /bench/v1/users/tokens."""

    users: Annotated[list[TokenRequest], Meta(min_length=1, max_length=BENCH_ITEMS_MAX)]
    upsert: Flag = True


class BenchChannelsRequest(BenchBatch, kw_only=True):
    """Body of /bench/v1/channels."""

    channels: Annotated[list[ChannelRequest], Meta(min_length=1, max_length=BENCH_ITEMS_MAX)]
    upsert: Flag = True


class BenchMembers(JsonObject):
    """Members of one channel. `reset` works only when members are added."""

    channel_id: Text
    subscribers: Uids
    channel_type: TypeNumber = 2
    reset: Flag = False


class BenchMembersRequest(BenchBatch, kw_only=True):
    """Body of /bench/v1/channels/subscribers and /bench/v1/channels/subscribers/remove."""

    items: Annotated[list[BenchMembers], Meta(min_length=1, max_length=BENCH_ITEMS_MAX)]


class BenchAnswer(Struct):
    """All items of the batch are done. `accepted` is their number."""

    run_id: str
    batch_id: str
    accepted: int
