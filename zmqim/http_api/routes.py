"""Finds all endpoints that backends have. A module in a folder of this package only declares
them."""

from __future__ import annotations

from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from typing import Final

from zmqim.http_api.calls.route import HttpRoute
from zmqim.http_api.serving.signature import signature_of

_PAGE_ORDER: Final = (
    "users.handlers",
    "users.profiles",
    "users.system_uids",
    "channels.handlers",
    "channels.lists",
    "channels.temporary",
    "channels.send_bans",
    "groups.handlers",
    "groups.links",
    "messages.send",
    "messages.send_batch",
    "messages.history",
    "messages.look_up",
    "messages.streams.handlers",
    "messages.streams.stopping",
    "messages.changes.handlers",
    "messages.changes.feed",
    "messages.changes.reactors",
    "messages.deletion",
    "users.purge",
    "files.handlers",
    "files.avatars",
    "search.handlers",
    "conversations.handlers",
    "conversations.marking",
    "conversations.postponed",
    "conversations.overview",
    "conversations.receipts",
    "conversations.commands",
    "notifications.handlers",
    "moderation.reports",
    "moderation.audit",
    "server.handlers",
    "server.connections",
    "server.webhooks",
    "cluster.status",
    "cluster.metrics",
    "cluster.connections",
    "cluster.usage",
    "cluster.trace",
    "cluster.listings",
    "cluster.names",
    "cluster.details",
    "cluster.dead_letters",
    "server.bench",
)
"""The page /docs shows the endpoints of these modules first."""
_SKIPPED: Final = ("me.own_calls", "files.uploads.steps", "serving.form")
"""The endpoints that only users have, the steps of tus, and a module whose import is slow."""


def routes_in(module: str) -> Iterator[HttpRoute]:
    """Yield the endpoints that a module of this package declares, alone or in a tuple, but not
    those that it imports. For each endpoint that users have, check that it declares all its channel
    fields."""
    found = import_module(f"{__package__}.{module}")
    for value in vars(found).values():
        for one in value if isinstance(value, tuple) else (value,):
            if isinstance(one, HttpRoute) and one.fn.__module__ == found.__name__:
                if one.for_users:
                    types = signature_of(one.fn)
                    one.channels.check(one.path, types.body or types.query)
                yield one


def _modules() -> list[str]:
    """Return the modules to search for routes: those of _PAGE_ORDER, and then all others in the
    subpackages."""
    folder = Path(__file__).parent
    found = [".".join(one.relative_to(folder).parts)[:-3] for one in folder.glob("*/**/[a-z]*.py")]
    return [*_PAGE_ORDER, *sorted(set(found).difference(_PAGE_ORDER, _SKIPPED))]


ROUTES: Final = tuple(route for module in _modules() for route in routes_in(module))
