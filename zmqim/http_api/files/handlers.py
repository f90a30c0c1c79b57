"""Endpoints for the files of messages.

For the manual:

## The life cycle of a file

These endpoints need [`[files]`](../topology.md#files) in the topology. A file belongs to one
message, and lasts as long as that message:

- Choose the message's `client_msg_no`, and upload the file with it.
- Send the message with the same sender, channel and `client_msg_no`, over HTTP or a connection. Put
  the file's `url` into the payload. The server needs nothing from the payload, so it may be
  encrypted.
- If the message is never stored, the file is deleted after `unsent_seconds`, by default a day.

A recall, a deletion, an expiry, an erasure or retention of the message disables the `url` at once.
A running download breaks off after about 5 s. The bytes and the thumbnail then leave the store. A
report can keep a file for the moderators.

**Edits.** To add a file with an edit, upload it with the `client_msg_no` of the edited message.
That file stays with the message even if the edit never comes. With the `defaults` of 0.7, an edit
deletes a file if the first or the present payload has its address, and the new payload lacks it. A
later edit cannot bring the file back. For an encrypted or compressed payload, list the files in
`removed_file_ids` of /message/update.

**Quota.** A file and its thumbnail count towards the sender's `user_bytes_max`, with at least 4 KB.
System uids have no quota. The sum leaves out files whose partition has no leader at the moment.

**Payloads.** WuKongIM's SDKs use these fields. Each payload can have a caption in `content`, which
search finds and notifications show.

| `type` | kind | fields |
|---|---|---|
| 2, 3 | picture, GIF | `url`, `width`, `height` |
| 4 | voice note | `url`, `timeTrad` in seconds, `waveform` |
| 5 | video | `url`, `cover`, `size`, `width`, `height`, `second` |
| 8 | file | `url`, `name`, `size` |
"""

from __future__ import annotations

import asyncio
from typing import Annotated, Final

from zmqim.chat.codes import ChannelType
from zmqim.chat.features.files.model import Attachment
from zmqim.http_api.calls.channel_fields import NO_CHANNEL, ONE_CHANNEL
from zmqim.http_api.calls.errors import SEND_ERRORS, STORE_ERRORS, UPLOAD_ERRORS
from zmqim.http_api.calls.example import TEAM, Example
from zmqim.http_api.calls.route import post
from zmqim.http_api.calls.schemas import ChannelId, TypeOfChannel, about
from zmqim.http_api.files.addresses import FILES_PATH, THUMBNAIL, url_of
from zmqim.http_api.files.problems import file_not_found, settings_of
from zmqim.http_api.files.schemas import (
    CopyFileRequest,
    MessageNumber,
    Sender,
    SignedFile,
    SignedFiles,
    SignFilesRequest,
    StoredFile,
)
from zmqim.http_api.files.uploads.places import GivenUploads
from zmqim.http_api.files.uploads.receiver import Receiver
from zmqim.http_api.messages.expiry import wall_clock_ms
from zmqim.http_api.messages.send import sender_of
from zmqim.http_api.partitions.files import file_rows
from zmqim.http_api.partitions.names import channel_written_by, check_group, check_uid
from zmqim.http_api.partitions.tenants import check_tenants
from zmqim.http_api.scopes import Cost, Right, Scope
from zmqim.http_api.serving.dependencies import GivenCaller, GivenIncoming, GivenPort, GivenSigner

_ID: Final = "9c1f4e7a02b85d36c4a9e1f07b3d5a68e21"
_MESSAGE: Final = {**TEAM, "from_uid": "demo-alice", "client_msg_no": "n-2"}
_STORED: Final = {
    "file_id": _ID,
    "url": FILES_PATH + _ID,
    "name": "cat.jpg",
    "size": 482_130,
    "content_type": "image/jpeg",
    "width": 2_016,
    "height": 1_512,
    "thumbnail_url": FILES_PATH + _ID + THUMBNAIL,
}


@post(
    "/file/upload",
    scope=Scope.SEND,
    cost=Cost.BYTES,
    for_users=Right.SEND,
    channels=ONE_CHANNEL,
    tag="files",
    task="Upload a file | picture image video voice attachment download 上传",
    errors=[*UPLOAD_ERRORS, "location_not_removed", "banned", "disbanded"],
    user_errors=[*SEND_ERRORS, "forbidden_word"],
    example=Example({**_MESSAGE, "name": "cat.jpg"}, _STORED, "The file is stored durably."),
)
async def upload_file(
    *,
    incoming: GivenIncoming,
    caller: GivenCaller,
    port: GivenPort,
    uploads: GivenUploads,
    channel_id: ChannelId,
    channel_type: TypeOfChannel,
    client_msg_no: MessageNumber,
    from_uid: Sender = "",
    name: Annotated[str, about("The file's name. It replaces the name in a form.")] = "",
) -> StoredFile:
    """Upload a file for a message. Then send the message with the same sender, channel and
    `client_msg_no`, and put `url` into its payload. A backend may upload wherever it may send.

    - A message can have up to 32 files, such as a video and its cover.
    - The request is not idempotent: a repeat stores a further file with another `url`. So retry a
      failed send with its first payload, and without a new upload.
    - The gateway checks permissions, size, quota and disk space before it reads the body. So with
      `Expect: 100-continue`, a rejected file is never sent. A browser first sends the whole file,
      so compare its size with `files.bytes_max` of /me/login.
    - The upload fails with `upload_too_slow` if less than 32 KB arrive in `upload_idle_seconds`, or
      if it takes an hour.
    - A user can have 4 open uploads at a listener, or 1 while half of the listener's slots are
      taken. Further uploads get status 429. A full listener or an unreachable store causes status
      503.

    The gateway examines the file:

    - A JPEG, PNG, GIF, WebP, AVIF, HEIC or BMP gets `width`, `height` and a thumbnail. The
      thumbnail is an upright JPEG or PNG without EXIF data. For a very long picture it shows only
      the top, and for a panorama the middle.
    - A picture that is unreadable or too large, or that has waited 30 s for its thumbnail, is
      stored as a plain file.
    - Any other file gets its type from `Content-Type` or from its name. An alias such as
      `audio/x-m4a` becomes `audio/mp4`.
    - If neither gives a type, the gateway recognizes audio and video by their first bytes. These
      rarely show that an MP4 or WebM has only sound, so upload a voice note of an unknown type as
      `audio/*`.
    - The file stays unchanged, unless `[files]` has `remove_location`. Then a picture or a video
      loses its location, and `size` counts the cleaned file. If that fails, a picture gets
      `location_not_removed`, and with `strict_videos` a video too.
    """
    to = attachment_of(channel_type, channel_id, from_uid, client_msg_no)
    return await Receiver(caller, port, uploads, to).store(incoming, name)


@post(
    "/file/copy",
    scope=Scope.SEND,
    cost=Cost.BYTES,
    for_users=Right.SEND,
    channels=ONE_CHANNEL,
    tag="files",
    task="Forward a file | picture attachment",
    errors=["file_not_found", *STORE_ERRORS, "banned", "disbanded"],
    user_errors=[*SEND_ERRORS, "forbidden_word"],
    example=Example(
        {"file_id": "47d0b2c9e6a13f58a7c02e94d1b6f3850a7", **_MESSAGE}, _STORED, "The new file."
    ),
)
async def copy_file(
    data: CopyFileRequest, caller: GivenCaller, port: GivenPort, uploads: GivenUploads
) -> StoredFile:
    """Copy a file for another message, to forward it. Send the new message with the same sender,
    channel and `client_msg_no`, and with the new `url`. The first `url` would stop working with the
    first message.

    - A message to several channels needs a copy for each channel.
    - A user can copy only from a message that the user may read. A backend may copy any file, even
      a private one that `from_uid` may not read. With tenants, `from_uid` must belong to the
      file's tenant, or be shared.
    - The copy has its own thumbnail, and counts towards the new sender's quota.
    - The request is not idempotent: a repeat makes a further copy.
    """
    to = attachment_of(data.channel_type, data.channel_id, data.from_uid, data.client_msg_no)
    receiver = Receiver(caller, port, uploads, to)
    source = await file_rows(caller).look_up(data.file_id, caller.uid)
    if source is None:
        raise file_not_found()
    check_tenants(caller, [to.uid], (source.attachment.channel_type, source.attachment.channel_id))
    return await receiver.copy(source)


@post(
    "/file/sign",
    scope=Scope.READ,
    for_users=Right.OWN,
    channels=NO_CHANNEL,
    tag="files",
    task="Get signed URLs of private files | address download",
    errors=["files_off"],
    example=Example(
        {"file_ids": [_ID], "login_uid": "demo-bob"},
        {"files": [{"file_id": _ID, "url": f"{FILES_PATH}{_ID}?access=…"}], "expires_in": 600},
        "The signed URLs.",
    ),
)
async def sign_files(
    data: SignFilesRequest, caller: GivenCaller, port: GivenPort, signer: GivenSigner
) -> SignedFiles:
    """Return short-lived URLs of files, which need no header. With `private = true` in `[files]`, a
    page needs them for elements such as `<img>`.

    - The response leaves out each file that does not exist, or whose message the reader may not
      read.
    - A signed URL works at each gateway for `link_seconds`, by default 10 minutes. Never put it
      into a payload.
    - It stops working when its file is deleted, but it outlasts a ban of its reader.
    - A guest gets only the files of open live rooms.
    """
    settings, rows = settings_of(port), file_rows(caller)
    if data.login_uid:
        check_uid(data.login_uid)
    look_up = rows.look_up_for_guest if caller.user and caller.user.is_guest else rows.look_up
    lookups = [look_up(one, data.login_uid) for one in dict.fromkeys(data.file_ids)]
    signed = []
    for row in filter(None, await asyncio.gather(*lookups)):
        access = signer.access_to(row.file_id, wall_clock_ms() + settings.link_seconds * 1_000)
        url = url_of(settings, row.file_id)
        small = f"{url}{THUMBNAIL}?access={access}" if row.info.thumbnail_size else ""
        signed.append(SignedFile(row.file_id, f"{url}?access={access}", small))
    return SignedFiles(signed, settings.link_seconds)


def attachment_of(channel_type: int, channel_id: str, from_uid: str, number: str) -> Attachment:
    """Validate the channel, and return the identity of the message to which an upload belongs.
    `number` is the message's client_msg_no."""
    sender = sender_of(from_uid)
    canonical = channel_written_by(channel_type, channel_id, sender)
    if channel_type != ChannelType.PERSON:
        check_group(channel_type, canonical)
    return Attachment(channel_type, canonical, sender, number)
