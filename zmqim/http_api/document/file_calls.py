"""The parts of the OpenAPI documents that are bytes, not JSON."""

from __future__ import annotations

from typing import Any, Final

from zmqim.http_api.files.addresses import FILES_PATH, THUMBNAIL

_FILE_PATH: Final = FILES_PATH + "{file_id}"
DOWNLOADS_SENTENCE: Final = f"Download a file from `{_FILE_PATH}` or `{_FILE_PATH}{THUMBNAIL}`. "
_BYTES: Final = {"type": "string", "format": "binary"}
_FORM: Final = {
    "type": "object",
    "properties": {"file": _BYTES},
    "required": ["file"],
    "examples": [{"file": "the bytes of cat.jpg"}],
}
_PROBLEM: Final = {"application/json": {"schema": {"$ref": "#/components/schemas/Problem"}}}

FILE_BODY: Final = {
    "description": "A form with the field `file`. The server also takes the bare bytes as body.",
    "required": True,
    "content": {"multipart/form-data": {"schema": _FORM}},
}
"""Generators support only one kind of body for a call, and the one for Dart needs a form."""


def _parameter(name: str, place: str, description: str) -> dict[str, Any]:
    about = {"name": name, "in": place, "description": description}
    return {**about, "required": place == "path", "schema": {"type": "string"}}


def _download(operation: str, summary: str, security: list[dict[str, Any]]) -> dict[str, Any]:
    content = {"*/*": {"schema": _BYTES}}
    return {
        "tags": ["files"],
        "operationId": operation,
        "summary": summary,
        "description": f"{summary}. It needs a token or `access` only if files are private. "
        # `range` is a reserved word in Go and Swift, so the header is no parameter.
        "The header `Range` selects one range of bytes.",
        "security": [{}, *security],
        "parameters": [
            _parameter("file_id", "path", "The file's id."),
            _parameter("access", "query", "The signature in an address from /me/file/sign."),
            _parameter("download", "query", "1: a browser saves the file, also a picture."),
            _parameter("If-None-Match", "header", "The ETag of an earlier answer."),
        ],
        "responses": {
            "200": {"description": "All bytes.", "content": content},
            "206": {"description": "The bytes of the range.", "content": content},
            "304": {"description": "The file still exists."},
            "401": {"description": "The file needs a login or a signature.", "content": _PROBLEM},
            "404": {"description": "There is no such file for this reader.", "content": _PROBLEM},
            "416": {"description": "The range lies outside the file.", "content": _PROBLEM},
            "default": {"description": "Another refusal.", "content": _PROBLEM},
        },
    }


def download_calls(*security: dict[str, Any]) -> dict[str, Any]:
    """Return the downloads by their paths. Each entry of `security` opens a private file."""
    small = "Download the small copy of a picture"
    return {
        _FILE_PATH: {"get": _download("downloadFile", "Download a file", [*security])},
        _FILE_PATH + THUMBNAIL: {"get": _download("downloadThumbnail", small, [*security])},
    }
