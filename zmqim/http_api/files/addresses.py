"""The addresses of files.

They stand below /me/, so a proxy that passes on only the users' calls also serves files. No header
of a request goes into an address, because other people will open it for years.
"""

from __future__ import annotations

from typing import Final

from zmqim.topology.file_settings import FileSettings

FILES_PATH: Final = "/me/files/"
THUMBNAIL: Final = "/thumbnail"


def url_of(settings: FileSettings, file_id: str) -> str:
    """Return the lasting address of a file."""
    return f"{settings.public_url}{FILES_PATH}{file_id}"


def kept_name(file_id: str) -> str:
    """Return the name under which the address for a report's moderators is signed."""
    return f"kept.{file_id}"
