"""The calls about files and avatars."""

from __future__ import annotations

import io
import json
import os
from abc import ABC, abstractmethod
from base64 import b64decode
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, TypeVar

from zmqim.chat.codes import Reason
from zmqim.client.files.resumable import RESUMABLE_BYTES_MIN, ResumableUpload
from zmqim.client.files.shapes import StoredFile, file_id_in, stored_file
from zmqim.client.files.transfer import Progress, Source, Transfers, opened
from zmqim.client.messages import MARK_FIELD, TEXT_CONTENT, Message, Payload, payload_bytes, utf8
from zmqim.errors import RefusedByServer, UsageError

_ADDRESS_FIELDS = ("url", "cover")
_Sent = TypeVar("_Sent")


class FileCalls(ABC):
    """A part of `Backend`. `uid` is the user who acts."""

    @abstractmethod
    async def call(self, path: str, body: dict[str, Any] | list[Any]) -> Any:
        """POST `body` as JSON, and return the answer."""

    @abstractmethod
    async def _transfer(self, work: Callable[[Transfers], Awaitable[Any]]) -> Any:
        """Run `work`, an upload or download, with the gateways and a valid login, and return its
        result."""

    async def upload(
        self,
        uid: str,
        channel_id: str,
        file: Source,
        channel_type: int = 1,
        *,
        client_msg_no: str,
        name: str = "",
        progress: Progress | None = None,
    ) -> StoredFile:
        """Store a file for the message that the user then sends with this `client_msg_no`. The
        topology needs `[files]`.

        These rules hold for all uploads and downloads:

        - A file with a path streams from or to the disk.
        - If the connection breaks, an upload of 2 MiB or more resumes. Any other transfer begins
          again, at the next gateway.
        - After status 429 or 503, the transfer retries for about a minute.
        - After 120 s without progress, the transfer raises `DeadlinePassed`.
        """
        name = name or ("file" if isinstance(file, bytes) else Path(file).name)
        query = _target(uid, channel_id, channel_type, client_msg_no) | {
            "name": utf8(name).decode()
        }
        return await self._upload("/file/upload", query, file, progress)

    async def export_data(
        self, uid: str, path: str | os.PathLike[str], *, progress: Progress | None = None
    ) -> None:
        """Write a zip file with the user's own data, as for a GDPR request. `progress` gets 0 as
        the size, because the size is unknown."""
        body = {"uid": uid}
        await self._transfer(
            lambda to: to.save(f"{to.prefix}/user/export", Path(path), progress, body)
        )

    async def copy_payload(
        self,
        uid: str,
        channel_id: str,
        message: Message,
        channel_type: int = 1,
        *,
        client_msg_no: str,
    ) -> Payload:
        """Return the payload that forwards a message with this `client_msg_no`. It has its own
        copies of the files, and no quote, mention or thread. A payload with a `type` gets
        `"forwarded": true`, which the web components show."""
        if message.is_deleted:
            raise UsageError("A deleted or recalled message cannot be forwarded.")
        if message.stream_text:
            return {"type": TEXT_CONTENT, "content": message.stream_text, "forwarded": True}
        payload = message.json
        if not payload:
            return message.payload
        target = _target(uid, channel_id, channel_type, client_msg_no)
        for field in _ADDRESS_FIELDS:
            if file_id := file_id_in(payload.get(field)):
                copy = await self.call("/file/copy", {**target, "file_id": file_id})
                payload[field] = copy["url"]
        if message.thread_seq:  # In any other message, `thread` is a field of the app.
            payload.pop("thread", None)
        if message.buttons:  # A press would answer the user who has forwarded the message.
            del payload["buttons"]
        if "type" in payload:
            payload["forwarded"] = True
        return {name: value for name, value in payload.items() if name not in ("reply", "mention")}

    async def download(
        self,
        file: Message | str,
        target: str | os.PathLike[str],
        *,
        progress: Progress | None = None,
    ) -> None:
        """Save the file of a message or URL under the path `target`, even a private file. A failed
        download leaves no partial file. The request goes only to your gateways, whichever host the
        URL has."""
        path = _path_of(file)
        await self._transfer(lambda transfers: transfers.save(path, Path(target), progress))

    async def read_file(self, file: Message | str, *, thumbnail: bool = False) -> bytes:
        """Return the bytes of the file of a message or URL."""
        path = _path_of(file) + ("/thumbnail" if thumbnail else "")
        content = io.BytesIO()
        await self._transfer(lambda transfers: transfers.download(path, content, None))
        return content.getvalue()

    async def set_avatar(self, uid: str, file: Source) -> StoredFile:
        """Make a picture the user's avatar."""
        return await self._upload("/user/avatar", {"uid": uid}, file, None)

    async def set_group_avatar(self, uid: str, group: str, file: Source) -> StoredFile:
        """Make a picture the group's avatar, as an owner or an admin."""
        return await self._upload(
            "/group/avatar", {"login_uid": uid, "channel_id": group}, file, None
        )

    async def _upload(
        self, path: str, query: Mapping[str, str | int], file: Source, progress: Progress | None
    ) -> StoredFile:
        """Upload a file to `path`. A large attachment gets a resumable upload if the server
        supports it."""
        with opened(file) as content:
            size, answer = content.seek(0, os.SEEK_END), None
            if size >= RESUMABLE_BYTES_MIN and path == "/file/upload":
                answer = await self._transfer(ResumableUpload(query, content, size, progress).run)
            if answer is None:
                answer = await self._transfer(lambda to: to.upload(path, query, content, progress))
        return stored_file(answer)


async def send_with_files(
    calls: FileCalls,
    send: Callable[..., Awaitable[_Sent]],
    uid: str,
    channel_id: str,
    payload: Payload,
    channel_type: int,
    number: str,
) -> _Sent:
    """Send a message whose payload has the URLs of uploaded files, with the client_msg_no `number`.

    A retried call has uploaded its files again under new URLs, so the server rejects its payload as
    a conflict. If the stored payload differs only in those URLs, send that one instead, which
    returns the first acknowledgement.
    """
    try:
        return await send(channel_id, payload, channel_type, client_msg_no=number)
    except RefusedByServer as error:
        if error.reason != Reason.IDEMPOTENCY_CONFLICT:
            raise
        channel = {"channel_id": channel_id, "channel_type": int(channel_type)}
        with suppress(RefusedByServer):
            body = {**channel, "login_uid": uid, "client_msg_no": number}
            first = b64decode((await calls.call("/message", body))["payload"])
            if _without_addresses(first) == _without_addresses(payload_bytes(payload)):
                return await send(channel_id, first, channel_type, client_msg_no=number)
        raise


def _target(uid: str, channel_id: str, channel_type: int, number: str) -> dict[str, str | int]:
    """Return the request fields that identify the message to which a file belongs. `number` is its
    client_msg_no."""
    return {
        "from_uid": uid,
        "channel_id": channel_id,
        "channel_type": int(channel_type),
        "client_msg_no": number,
    }


def _without_addresses(payload: bytes) -> object:
    """Return a payload in a form for comparing, without the fields that differ between two tries of
    the same send."""
    try:
        return {**json.loads(payload), **dict.fromkeys([*_ADDRESS_FIELDS, MARK_FIELD])}
    except (ValueError, TypeError, RecursionError):
        return payload


def _path_of(file: Message | str) -> str:
    """Return the API path of the file in a message or URL. Raise `UsageError` if there is no file
    that zmqim stores."""
    url = file.json.get("url") if isinstance(file, Message) else file
    if url is None:
        raise UsageError("The message has no file.")
    if not (file_id := file_id_in(url)):
        raise UsageError(f"{url!r:.100} is not the url of a file that zmqim stores.")
    return f"/me/files/{file_id}"
