"""`zmqim user export`: downloads the zip file with a user's data."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from zmqim.client import Backend
from zmqim.commands.output.json_output import print_json
from zmqim.commands.output.progress import StatusLine
from zmqim.commands.parts.access import access_of
from zmqim.errors import UsageError


def export_user(arguments: Mapping[str, Any]) -> None:
    """Write the file, and say how large it is."""
    access, uid, file = access_of(arguments), arguments["UID"], Path(arguments["FILE"])
    if file.exists():
        raise UsageError(f"{file} exists already.", hint="Give the path of a new file.")
    backend = Backend(access.apis, access.key, ssl_context=access.ssl_context)
    line = StatusLine()

    def show(done: int, _size: int) -> None:
        line.show(f"Exporting: {done:,} bytes")

    try:
        asyncio.run(backend.export_data(uid, file, progress=show))
    finally:
        line.clear()
    size = file.stat().st_size
    if arguments["--json"]:
        print_json({"uid": uid, "file": str(file), "bytes": size})
    else:
        print(f"Wrote the data of {uid} to {file}: {size:,} bytes.")
