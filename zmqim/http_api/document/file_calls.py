"""The parts of the OpenAPI documents for uploads and downloads, whose bodies are bytes, not
JSON."""

from __future__ import annotations

from typing import Any, Final

from zmqim.http_api.calls.route import UPLOADS_PATH
from zmqim.http_api.document.error_responses import error_responses
from zmqim.http_api.document.errors import errors_named, errors_of
from zmqim.http_api.files.addresses import FILES_PATH, THUMBNAIL
from zmqim.http_api.files.uploads.steps import append_to_upload, create_upload, find_upload

_FILE_PATH: Final = FILES_PATH + "{file_id}"
FILES_NOTE: Final = (
    f"Download a file from `{_FILE_PATH}` or `{_FILE_PATH}{THUMBNAIL}`. "
    f"A client of tus begins an upload at `{UPLOADS_PATH}`, "
    f"and resumes it at `{UPLOADS_PATH}/{{upload_id}}`. "
)
_BYTES: Final = {"type": "string", "format": "binary"}
_FORM: Final = {
    "type": "object",
    "properties": {"file": _BYTES},
    "required": ["file"],
    "examples": [{"file": "the bytes of cat.jpg"}],
}
_DOWNLOAD_ERRORS: Final = errors_named(
    [
        *("file_not_found", "no_file_access", "bad_range", "no_scope", "403 banned"),
        *("too_many_requests", "busy", "internal", "unavailable", "unknown_outcome"),
    ]
)
"""A download of a private file with a token is checked as a request to /file/sign."""
TUS_STEPS: Final = {
    "createUpload": (create_upload, ["tus_version"]),
    "findUpload": (find_upload, ["tus_version"]),
    "appendToUpload": (append_to_upload, ["tus_version", "bad_content_type"]),
    "getUploadedFile": (find_upload, ["upload_unfinished"]),
    "cancelUpload": (find_upload, ["tus_version"]),
}
"""For each request of tus: the route that serves it, and the errors of the protocol itself."""
_TUS_RULES: Final = {
    "createUpload": "This request and the following ones belong to tus 1.0, so use a tus client. "
    "`Location` is the upload's URL. A repeat replaces the unfinished upload.",
    "findUpload": "Resume at `Upload-Offset`. Only the upload's sender can read it. A finished "
    "upload gets `upload_not_found` once its message is sent.",
    "appendToUpload": "The last byte completes the file. If the body breaks off, the gateway keeps "
    "the bytes that arrived. After a failure, ask for the offset with HEAD, and resume there.",
    "getUploadedFile": "The response is that of /file/upload. Only the sender can read it.",
    "cancelUpload": "Only the upload's sender can cancel it. The file of a sent message stays.",
}

FILE_BODY: Final = {
    "description": "A form with the field `file`, or the bare bytes, also in chunks.",
    "required": True,
    "content": {"multipart/form-data": {"schema": _FORM}},
}
"""Generators support only one kind of body for an operation, and the one for Dart needs a form."""


def _parameter(name: str, place: str, description: str) -> dict[str, Any]:
    """Return an OpenAPI string parameter. `place` is "path", "query" or "header", and only a path
    parameter is required."""
    about = {"name": name, "in": place, "description": description}
    return {**about, "required": place == "path", "schema": {"type": "string"}}


def _download(operation: str, summary: str, security: list[dict[str, Any]]) -> dict[str, Any]:
    """Return the OpenAPI operation for the download of a file or a thumbnail."""
    content = {"*/*": {"schema": _BYTES}}
    return {
        "tags": ["files"],
        "operationId": operation,
        "summary": summary,
        "description": f"{summary}. The request needs a token or `access` only if files are "
        # `range` is a reserved word in Go and Swift, so the header is no parameter.
        "private. The header `Range` selects one range of bytes.",
        "security": [{}, *security],
        "parameters": [
            _parameter("file_id", "path", "The file's id."),
            _parameter("access", "query", "The signature in a URL from /me/file/sign."),
            _parameter("download", "query", "1: a browser saves the file, even a picture."),
            _parameter("If-None-Match", "header", "The ETag of an earlier response."),
        ],
        "responses": {
            "200": {"description": "All bytes.", "content": content},
            "206": {"description": "The bytes of the range.", "content": content},
            "304": {"description": "The file still exists, and the cached copy is valid."},
            **error_responses(_DOWNLOAD_ERRORS),
        },
    }


def download_calls(*security: dict[str, Any]) -> dict[str, Any]:
    """Return the OpenAPI path items for downloading a file and its thumbnail, by path. Each entry
    of `security` is an OpenAPI security requirement that gives access to a private file."""
    small = "Download the thumbnail of a picture"
    return {
        _FILE_PATH: {"get": _download("downloadFile", "Download a file", [*security])},
        _FILE_PATH + THUMBNAIL: {"get": _download("downloadThumbnail", small, [*security])},
    }


def _tus_call(
    operation: str, summary: str, parameters: list[dict[str, Any]], status: int, headers: str = ""
) -> dict[str, Any]:
    """Return the OpenAPI operation for a request of the tus protocol. `headers` lists its response
    headers."""
    answer = {
        "description": "Done.",
        "headers": {name: {"schema": {"type": "string"}} for name in headers.split()},
    }
    return {
        "tags": ["files"],
        "operationId": operation,
        "summary": summary,
        "description": f"{summary}. {_TUS_RULES[operation]}",
        "parameters": parameters,
        "responses": {str(status): answer},
    }


def tus_calls(prefix: str, *security: dict[str, Any]) -> dict[str, Any]:
    """Return the OpenAPI path items for resumable uploads (the tus protocol), by path. `prefix` is
    "/me" for users, and empty for backends, which can also specify the sender. `security` has the
    OpenAPI security requirements."""

    def needed(name: str, place: str, description: str) -> dict[str, Any]:
        return _parameter(name, place, description) | {"required": True}

    sender = [] if prefix else [_parameter("from_uid", "query", "The sender of the message.")]
    message = [
        needed("channel_id", "query", "The channel of the message."),
        needed("channel_type", "query", "The channel's type.")
        | {"schema": {"type": "integer", "format": "int32", "maximum": 255}},
        needed("client_msg_no", "query", "The `client_msg_no` of the message."),
    ]
    version = needed("Tus-Resumable", "header", "1.0.0")
    upload = [_parameter("upload_id", "path", "The id in `Location`."), *sender]
    length = needed("Upload-Length", "header", "The size of the file, in bytes.")
    metadata = _parameter("Upload-Metadata", "header", "`filename` and `filetype`, in Base64.")
    offset = needed("Upload-Offset", "header", "The number of bytes that the server has.")
    progress = "Upload-Offset Upload-Expires"
    create = _tus_call(
        "createUpload",
        "Begin a resumable upload",
        [*message, *sender, version, length, metadata],
        201,
        f"Location {progress}",
    )
    calls = {
        "head": _tus_call(
            "findUpload",
            "Get the offset of an upload",
            [*upload, version],
            200,
            f"{progress} Upload-Length Upload-Metadata",
        ),
        "patch": _tus_call(
            "appendToUpload",
            "Add bytes to an upload",
            [*upload, *message, version, offset],
            204,
            progress,
        ),
        "get": _tus_call("getUploadedFile", "Get the file of a finished upload", upload, 200),
        "delete": _tus_call("cancelUpload", "Cancel an upload", [*upload, version], 204),
    }
    body = {"application/offset+octet-stream": {"schema": _BYTES}}
    calls["patch"]["requestBody"] = {"description": "The bytes.", "required": True, "content": body}
    stored = {"schema": {"$ref": "#/components/schemas/StoredFile"}}
    calls["get"]["responses"]["200"]["content"] = {"application/json": stored}
    for call in (create, *calls.values()):
        call["security"] = [*security]
        route, own = TUS_STEPS[call["operationId"]]
        errors = errors_named(own) + errors_of(route, for_users=bool(prefix))
        call["responses"] |= error_responses([one for one in errors if one.code != "too_large"])
    return {prefix + UPLOADS_PATH: {"post": create}, prefix + UPLOADS_PATH + "/{upload_id}": calls}
