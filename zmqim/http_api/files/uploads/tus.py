"""Speaks tus 1.0 with the extensions creation, termination and expiration.

Each request becomes one of the internal routes in `steps`. The query in an upload's URL identifies
its message, so that the route can check the caller's permissions before it reads a row.

For the manual:

## Resumable uploads

The gateways speak [tus 1.0](https://tus.io/protocols/resumable-upload), with the extensions
creation, termination and expiration. An upload continues after a broken connection or a restart,
and at any gateway. zmqim's JavaScript and Python SDKs use tus by themselves above 2 MB. With
`tus-js-client`:

```js
const headers = { authorization: `Bearer ${accessToken}` };
const upload = new tus.Upload(file, {
  endpoint: "https://chat.example.com/me/file/uploads", // A backend leaves out /me.
  headers,
  metadata: { channel_id: "team", channel_type: 2, client_msg_no: "n-7", filename: file.name },
  onSuccess: async () => send(await (await fetch(upload.url, { headers })).json()),
});
upload.start();
```

- Each request needs the access token or the API key. All checks of /file/upload apply.
- The fields of the message go into the query or the metadata of the first request. Send the later
  requests to the whole URL in `Location`, which is relative and has these fields.
- If `endpoint` is only a path, tus-js-client and Uppy resolve `Location` against the page's URL.
  So let your proxy send the header `X-Zmqim-Prefix`: `/`, or the path that it removes, such as
  `/chat`. `Location` is then this path, followed by the path that the gateway got. Leave the header
  out if the proxy also adds a path.
- Uppy remembers an upload by its file and its `endpoint`. Once the message is sent, HEAD gets
  status 404, so the same file gets a new upload. If users can pick a file again before that, put
  the message's fields into the query of `endpoint`.
- Start all files at once. A user's requests wait for their turn and for the rate limit. After 50
  seconds they get status 503, which clients retry.
- An unfinished upload counts towards the quota with its whole length. It expires after
  `unsent_seconds`, by default a day.
- A new upload replaces an unfinished one with the same `client_msg_no`, name and length. At the
  quota, the length may differ, and uploads that have not grown for 5 minutes give way too.
- A user can have 500 unfinished uploads. A further upload replaces one that has not grown for 5
  minutes, or gets status 429.
- After `upload_not_found`, for example because of a restore, create a new upload. After
  `resuming_off`, use /file/upload, which needs less free disk space.
"""

from __future__ import annotations

import re
from base64 import b64decode
from dataclasses import replace
from email.utils import formatdate
from typing import Final
from urllib.parse import parse_qsl, quote, urlencode

import msgspec

from zmqim.chat.features.files.ids import is_file_id
from zmqim.chat.features.files.model import MEDIA_TYPE_BYTES_MAX, UPLOAD_METADATA_BYTES_MAX
from zmqim.gateway.plugin import GatewayPort
from zmqim.http_api.calls.problems import ApiProblem, bad_request
from zmqim.http_api.calls.route import STEP, UPLOADS_PATH, HttpRoute
from zmqim.http_api.files.problems import settings_of, upload_not_found
from zmqim.http_api.files.uploads.queues import TusQueues
from zmqim.http_api.files.uploads.resumable import UploadState
from zmqim.http_api.files.uploads.steps import append_to_upload, create_upload, find_upload
from zmqim.http_api.wire.exchange import (
    JSON_HEADERS,
    Application,
    HttpRequest,
    Response,
    header,
    refusal,
)

_VERSION: Final = b"1.0.0"
_PATH: Final = re.compile(rf"(/me)?{UPLOADS_PATH}(?:/([^/]*))?")
_NUMBER: Final = re.compile(rb"[0-9]{1,18}")
_PAIR: Final = re.compile(rb" *([!-~]+)(?: ([A-Za-z0-9+/=]*))? *")
_PROXY_PATH: Final = re.compile(rb"(?=/)((?:/[-\w.~%]{1,100}){0,10})/?")
_BYTES_TYPE: Final = b"application/offset+octet-stream"
_MESSAGE_FIELDS: Final = ("channel_id", "channel_type", "client_msg_no", "from_uid")
_COMMON_HEADERS: Final = {
    b"tus-resumable": _VERSION,
    b"tus-version": _VERSION,
    b"cache-control": b"no-store",
    b"access-control-expose-headers": b"location, retry-after, tus-extension, tus-max-size, "
    b"tus-resumable, tus-version, upload-expires, upload-length, upload-metadata, upload-offset",
}
_decode_state: Final = msgspec.json.Decoder(UploadState).decode


class WithTus:
    """An application that answers the requests of tus, and passes all others to `app`."""

    def __init__(
        self, app: Application, port: GatewayPort, *, serves_users: bool, serves_backends: bool
    ) -> None:
        self._app = app
        self._queues = TusQueues(app)
        self._port = port
        self._is_served = {"/me": serves_users, None: serves_backends}

    async def __call__(self, request: HttpRequest) -> Response:
        """Serve a request to an upload path, below /me for users, and add the common tus headers.
        Pass any other request to `app`, also if this listener does not serve that kind of
        caller."""
        found = _PATH.fullmatch(_whole_path(request.path))
        if found is None or not self._is_served[found[1]]:
            return await self._app(request)
        try:
            response = await self._serve(request, found[1] or "", found[2] or "")
        except ApiProblem as problem:
            response = refusal(problem)
        return response._replace(headers=[*(dict(response.headers) | _COMMON_HEADERS).items()])

    async def _serve(self, request: HttpRequest, prefix: str, upload_id: str) -> Response:
        """Translate a tus request into an internal request to `app`, and translate the response
        back."""
        override = header(request.headers, b"x-http-method-override").decode("latin-1")
        method = override.upper() or request.method
        if method == "OPTIONS":
            size = b"%d" % settings_of(self._port).file_bytes_max
            extensions = b"creation,termination,expiration"
            return Response(204, [(b"tus-extension", extensions), (b"tus-max-size", size)])
        allowed = ("DELETE", "GET", "HEAD", "PATCH") if upload_id else ("POST",)
        if method not in allowed:
            refused = refusal(ApiProblem(405, "method_not_allowed", "Method Not Allowed"))
            allow = (b"allow", ", ".join([*allowed, "OPTIONS"]).encode())
            return refused._replace(headers=[*refused.headers, allow])
        if method != "GET" and header(request.headers, b"tus-resumable") != _VERSION:
            msg, hint = "the gateway speaks only tus 1.0.0", "send `Tus-Resumable: 1.0.0`"
            raise ApiProblem(412, "tus_version", msg, hint=hint)
        given = dict(parse_qsl(request.query.decode("latin-1")))
        if method == "POST":
            given = _metadata_of(request) | given
        message: dict[str, str] = {name: given[name] for name in _MESSAGE_FIELDS if name in given}
        route, fields = _step_of(method, request, given)
        query = urlencode({**message, **fields, "upload_id": upload_id}).encode()
        call = replace(request, method=STEP, path=prefix + route.path, query=query)
        if prefix:
            answer = await self._queues.serve(call, has_bytes=method == "PATCH")
        else:
            answer = await self._app(call)
        if answer.status != 200:
            return answer
        state = _decode_state(answer.body)
        if method != "POST":
            return _response_of(method, state)
        location = f"{_folder_of(request)}{state.upload_id}?{urlencode(message, quote_via=quote)}"
        return Response(201, [(b"location", location.encode()), *_progress_of(state)])


def _folder_of(request: HttpRequest) -> str:
    """Return the start of an upload's URL, as the client sees it. Each caller may send the header
    of a proxy, because it changes only the caller's own response."""
    # X-Forwarded-Prefix is of no use: some proxies send it unasked, even if they also add a path.
    if given := _PROXY_PATH.fullmatch(header(request.headers, b"x-zmqim-prefix")):
        return f"{given[1].decode()}{request.path.rstrip('/')}/"
    # This relative URL is correct behind each proxy, even one that renames the path.
    return "" if request.path.endswith("/") else "uploads/"


def _whole_path(path: str) -> str:
    """Return a request's path. For a user's upload, add the folders that the client has lost.

    The clients for Dart resolve `Location` against the host, and so ask for /uploads/ID or /ID.
    """
    upload_id = path.removeprefix("/uploads")[1:]
    return f"/me{UPLOADS_PATH}/{upload_id}" if is_file_id(upload_id) else path


def _step_of(
    method: str, request: HttpRequest, given: dict[str, str]
) -> tuple[HttpRoute, dict[str, str]]:
    """Return the internal route for a tus request, and its fields other than the message and the
    upload's id. POST creates an upload, PATCH appends, DELETE cancels, and HEAD and GET read.
    `given` has the values of the query and of Upload-Metadata."""
    if method == "POST":
        media_type = given.get("filetype") or given.get("type", "")
        return create_upload, {
            "length": _number_in(request, "Upload-Length"),
            "name": given.get("name") or given.get("filename", ""),
            "media_type": media_type.encode()[:MEDIA_TYPE_BYTES_MAX].decode(errors="ignore"),
            "metadata": header(request.headers, b"upload-metadata").decode(),
        }
    if method != "PATCH":
        return find_upload, {"cancels": "true" if method == "DELETE" else ""}
    if header(request.headers, b"content-type").partition(b";")[0].strip().lower() != _BYTES_TYPE:
        hint = f"send `Content-Type: {_BYTES_TYPE.decode()}`"
        raise ApiProblem(415, "bad_content_type", "the body has the wrong type", hint=hint)
    return append_to_upload, {"offset": _number_in(request, "Upload-Offset")}


def _number_in(request: HttpRequest, name: str) -> str:
    """Return the header `name` as a string of digits. Raise a 400 error if it is missing or no
    number."""
    value = header(request.headers, name.lower().encode())
    if not _NUMBER.fullmatch(value):
        raise bad_request(f"the header {name} must be a number of bytes", "see docs/build/files.md")
    return value.decode()


def _metadata_of(request: HttpRequest) -> dict[str, str]:
    """Return the values of Upload-Metadata. Raise `ApiProblem` if the header is malformed."""
    text = header(request.headers, b"upload-metadata")
    if len(text) > UPLOAD_METADATA_BYTES_MAX:
        msg = f"Upload-Metadata has more than {UPLOAD_METADATA_BYTES_MAX} bytes"
        raise bad_request(msg, "send fewer keys")
    values: dict[str, str] = {}
    for pair in text.split(b",") if text else ():
        found = _PAIR.fullmatch(pair)
        if found is None or found[1].decode() in values:
            raise _bad_metadata()
        try:
            value = b64decode((found[2] or b"") + b"==")  # Some clients leave the padding out.
        except ValueError:
            raise _bad_metadata() from None
        values[found[1].decode()] = value.decode(errors="replace")
    return values


def _bad_metadata() -> ApiProblem:
    hint = "send each key once, with a space and its value in Base64, and commas between the pairs"
    return bad_request("Upload-Metadata is malformed", hint)


def _progress_of(state: UploadState) -> list[tuple[bytes, bytes]]:
    """Return the header Upload-Offset, and for an unfinished upload also Upload-Expires."""
    headers = [(b"upload-offset", b"%d" % state.offset)]
    if state.file is None:
        date = formatdate(state.expires_ms // 1_000, usegmt=True)
        headers.append((b"upload-expires", date.encode()))
    return headers


def _response_of(method: str, state: UploadState) -> Response:
    """Return the tus response to a DELETE, PATCH, HEAD or GET."""
    if method == "DELETE":
        return Response(204, [])
    headers = _progress_of(state)
    if method == "PATCH":
        return Response(204, headers)
    if method == "HEAD":
        if state.is_sent:  # A client would take this file for its next message.
            raise upload_not_found()
        metadata = [(b"upload-metadata", state.metadata.encode())] if state.metadata else []
        return Response(200, [*headers, (b"upload-length", b"%d" % state.length), *metadata])
    if state.file is None:
        msg = f"the upload has only {state.offset} of {state.length} bytes"
        refused = refusal(
            ApiProblem(409, "upload_unfinished", msg, hint="send the rest with PATCH")
        )
        return refused._replace(headers=[*refused.headers, *headers])
    return Response(200, [*JSON_HEADERS, *headers], msgspec.json.encode(state.file))
