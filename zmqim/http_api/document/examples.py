"""Examples of all calls for the OpenAPI document.

`tests/clients/http_api/test_http_document.py` runs each example against a cluster.
"""

from __future__ import annotations

from typing import Final

from zmqim.http_api.channels.examples import EXAMPLES as OF_CHANNELS
from zmqim.http_api.cluster.examples import EXAMPLES as OF_THE_CLUSTER
from zmqim.http_api.conversations.examples import EXAMPLES as OF_CONVERSATIONS
from zmqim.http_api.document.example import Example
from zmqim.http_api.messages.examples import EXAMPLES as OF_MESSAGES
from zmqim.http_api.messages.streams.examples import EVENT_EXAMPLES
from zmqim.http_api.server.bench_examples import BENCH_EXAMPLES
from zmqim.http_api.server.examples import EXAMPLES as OF_THE_SERVER
from zmqim.http_api.users.examples import EXAMPLES as OF_USERS

EXAMPLES: Final[dict[str, Example]] = {
    **OF_USERS,
    **OF_CHANNELS,
    **OF_MESSAGES,
    **EVENT_EXAMPLES,
    **OF_CONVERSATIONS,
    **OF_THE_SERVER,
    **OF_THE_CLUSTER,
    **BENCH_EXAMPLES,
}
"""The example of each call, by method and path."""
