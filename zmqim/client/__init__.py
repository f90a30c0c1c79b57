"""The Python SDK (docs/build/python-sdk.md): `Client` is a user's session. `Backend` makes the
calls of your server program."""

from zmqim.client.backend import (
    ALL_DEVICES,
    APP,
    PC,
    WEB,
    Backend,
    BlockingBackend,
    Conversation,
)
from zmqim.client.client import Client
from zmqim.client.core import ClientClosed
from zmqim.client.messages import Message, Sent, text_payload
from zmqim.errors import DeadlinePassed, NotRunning, RefusedByServer, UsageError, ZmqimError

__all__ = [
    "ALL_DEVICES",
    "APP",
    "PC",
    "WEB",
    "Backend",
    "BlockingBackend",
    "Client",
    "ClientClosed",
    "Conversation",
    "DeadlinePassed",
    "Message",
    "NotRunning",
    "RefusedByServer",
    "Sent",
    "UsageError",
    "ZmqimError",
    "text_payload",
]
