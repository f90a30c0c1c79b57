"""Decodes queries: reads of a partition's state.

The leader answers a query after it has confirmed its leadership, except for a `FollowQuery`.
Plug-ins import queries from here, so these names must stay.
"""

# ruff: noqa: F401
# mypy: implicit-reexport

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.encoding import Query, decoder_for
from zmqim.chat.features.bundles.model import PartQuery, Together
from zmqim.chat.features.commands.model import CommandsQuery, CommandsWanted, PendingQuery
from zmqim.chat.features.conversations.model import ConversationsQuery, HeadsQuery, HeadWanted
from zmqim.chat.features.deletions.model import ErasureQuery
from zmqim.chat.features.followers.model import FollowQuery
from zmqim.chat.features.members.model import ChannelQuery, ListQuery, MembershipQuery, MembersQuery
from zmqim.chat.features.messages.model import MessagesBy, MessagesQuery
from zmqim.chat.features.partition.model import OutboxQuery, Probe
from zmqim.chat.features.streams.model import EventsQuery
from zmqim.chat.features.users.model import UserQuery
from zmqim.chat.refusal_codes import undecodable
from zmqim.chat.schema.catalog import QUERIES
from zmqim.errors import WireError

_query: Final[msgspec.msgpack.Decoder[Query]] = decoder_for(QUERIES)


def decode_query(body: bytes) -> Query:
    """Decode a query. Raise `WireError` if this fails."""
    try:
        return _query.decode(body)
    except (msgspec.DecodeError, ValueError, RecursionError) as error:
        raise undecodable(body, QUERIES, f"not a query: {error}") from None
