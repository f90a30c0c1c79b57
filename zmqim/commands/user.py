"""Find the users who send most, and show, export or purge a user.

Usage:
  zmqim user top [--minutes N] [--limit N] [--json] [--data DIR] [--api URL --key KEY]
  zmqim user show UID [--json] [--data DIR] [--api URL --key KEY]
  zmqim user export UID FILE [--json] [--data DIR] [--api URL --key KEY]
  zmqim user purge UID [--yes] [--json] [--data DIR] [--api URL --key KEY]

Commands:
  top     Show who has sent, stored and been refused most, at all gateways.
  show    Show a user's bans, stored bytes and groups.
  export  Write a zip file with a user's profile, settings, groups, own messages and files.
  purge   Ban a user, and remove all that the user caused: messages, files, the groups that the user
          made, and the user's conversations in other people's lists. Nothing can undo this. The
          command waits for the end, but the cluster also goes on without it.

Options:
  --minutes N  Count the last N minutes, at most 1440 [default: 60].
  --limit N    Show the first N users of each count, at most 100 [default: 10].
  --yes        Do not ask first.
  --json       Print JSON. For top: {"users": [{"uid", "sent", "stored_bytes", "refused"}], ...}.
               For show: {"uid", "ban", "file_bytes", "last_day", "groups", "purge", ...}.
               For export: {"uid", "file", "bytes"}.
               For purge: {"step", "groups", "channels", ...}.
  --data DIR   The data folder of the cluster [default: zmqim-data].
  --api URL    For a cluster on another machine: its HTTP API, http://HOST:PORT.
  --key KEY    The API key of that cluster.
  -h --help    Show this.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from typing import Any

from zmqim.commands.parts.encodings import check_words
from zmqim.commands.parts.user.export import export_user
from zmqim.commands.parts.user.purge import purge_user
from zmqim.commands.parts.user.views import show_top, show_user
from zmqim.errors import EXIT_OK


def run(arguments: Mapping[str, Any]) -> int:
    """Run the command and return its exit code."""
    check_words(arguments["UID"] or "")
    if arguments["top"]:
        asyncio.run(show_top(arguments))
    elif arguments["show"]:
        asyncio.run(show_user(arguments))
    elif arguments["export"]:
        export_user(arguments)
    else:
        purge_user(arguments)
    return EXIT_OK
