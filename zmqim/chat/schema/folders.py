"""Finds the folders in `zmqim.chat.features`, so that no list must name a new feature."""

from __future__ import annotations

from importlib import import_module
from pkgutil import iter_modules
from types import ModuleType
from typing import Final

from zmqim.chat import features

_FIRST: Final = (
    "members",
    "long_changes",
    "users",
    "access",
    "allowances",
    "send_bans",
    "listings",
    "conversations",
    "receipts",
    "last_seen",
    "commands",
    "parking",
    "messages",
    "streams",
    "changes",
    "followers",
    "gaps",
    "deletions",
    "owners",
    "erasure_jobs",
    "leftovers",
    "sealing",
    "search",
    "announcements",
    "groups",
    "controls",
    "joining",
    "overview",
    "files",
    "devices",
    "news",
    "reports",
    "audit",
    "profiles",
    "partition",
)
"""The order of the hooks, and of the rows in a backup. Other features follow by their names."""


def modules_named(name: str) -> list[ModuleType]:
    """Import the module `model` or `apply` of each feature."""
    folders = sorted(one.name for one in iter_modules(features.__path__) if one.ispkg)
    found = {one: import_module(f"{features.__name__}.{one}.{name}") for one in folders}
    return [found[one] for one in dict.fromkeys([*_FIRST, *folders])]
