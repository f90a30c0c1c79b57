"""Rows, operations and queries of files (ADR 0048).

A file has a row from before its first byte is stored until its last byte is removed:

    ReserveFile → UPLOADING → ConfirmFile → STORED → ENDED → SweepFiles deletes the row

A late or repeated operation undoes nothing, because a file never returns to an earlier stage.

A resumable upload stays UPLOADING over many requests, and keeps its bytes so far as parts:

    ReserveFile → OpenUpload → (ReservePart → AddPart)* → ConfirmFile or CancelUpload

A file *ends* when it is deleted or expires. It is *bound* once its message is stored, or once a
profile uses it as an avatar. A *mark* is a range tombstone that ends many files at once.
"""

from __future__ import annotations

import re
from typing import Final

import msgspec

from zmqim.chat.codes import ChannelType
from zmqim.chat.encoding import Done, Operation, Query, Result, Value
from zmqim.chat.features.files.ids import RANDOM_BYTES, is_file_id, route_of
from zmqim.chat.features.profiles.model import Decision
from zmqim.chat.schema.checks import (
    ID_CHARACTERS_MAX,
    check_channel_type,
    check_count,
    check_ids,
    no_check,
)
from zmqim.chat.schema.feature import (
    Content,
    Feature,
    OperationKind,
    OperationSender,
    QueryKind,
    RequestRoute,
)
from zmqim.chat.schema.row_kinds import Backup, KeyPart, Lines, Omitted, OnDelete, RowKind
from zmqim.errors import WireError

FILE_NAME_BYTES_MAX: Final = 1_024
"""Maximum size of a file's name, and of its `client_msg_no`. When reached: HTTP 400.
Topic: files."""
MEDIA_TYPE_BYTES_MAX: Final = 255
"""Maximum size of a file's media type. When reached: the gateway ignores the type. Topic: files.

A storage node rejects a longer type.
"""
FILES_PER_MESSAGE_MAX: Final = 32
"""Maximum number of files per message, and the same number of uploaded avatars per user or group.
When reached: HTTP 409. Topic: files."""
FILES_PAGE_MAX: Final = 128
"""Maximum number of files per page of a list, and per step of the clean-up. When reached: another
page or step follows."""
UNFINISHED_LISTED_MAX: Final = 512
"""Maximum number of a user's unfinished uploads that a partition lists. When reached: it leaves
the others out."""
CHARGED_BYTES_MIN: Final = 4_096
"""Minimum size with which a file counts towards a quota. So a quota bounds empty files too."""
PARTS_MAX: Final = 96
"""Maximum number of parts per resumable upload. When reached: never, because gateways join them."""
UPLOAD_METADATA_BYTES_MAX: Final = 4_096
"""Maximum size of the header `Upload-Metadata`. When reached: HTTP 400. Topic: files."""
_NUMBER_END: Final = 1 << 44
"""Sizes and durations lie below this number, so that their sums fit into 8 bytes."""
_SHA256_BYTES: Final = 32

UPLOADING: Final = 0
STORED: Final = 1
ENDED: Final = 2
HELD: Final = 3
"""The stage between STORED and ENDED of a file whose reported message is deleted, or has lost the
file in an edit. Only moderators read the file."""


def _kind(tag: bytes, backup: Backup, export: Lines | Omitted, *key: KeyPart) -> RowKind:
    """Declare a row kind that the rules of files delete themselves."""
    return RowKind(tag, key, backup, OnDelete.OWN_RULE, OnDelete.OWN_RULE, export)


_CHANNEL_NAME: Final = (KeyPart.NUMBER, KeyPart.TEXT)
"""The type and the id of a channel. It has no `chan16` if a file comes before its first message."""

ERASED_UPLOADER: Final = _kind(b"fe", Backup.CONVERTED, Omitted.GONE, KeyPart.USER)
"""A mark: the HLC timestamp up to which the files of a user have ended."""
DELETED_BEGINNING: Final = _kind(b"fb", Backup.CONVERTED, Omitted.GONE, KeyPart.CHANNEL)
"""A mark: the sequence number up to which the files of a channel have ended."""
EXPELLED_SENDER: Final = _kind(b"fc", Backup.CONVERTED, Omitted.GONE, KeyPart.CHANNEL, KeyPart.USER)
"""A mark: the HLC timestamp up to which the files of a user's messages in a channel have ended, and
the place in BY_UPLOADER that the sweeps have reached."""
FILE: Final = _kind(b"ff", Backup.CONVERTED, Lines("message", "avatar"), KeyPart.TEXT)
"""The `FileRow` with this id. All further kinds follow from these rows."""
USAGE: Final = _kind(b"fq", Backup.FOR_REPLAY, Omitted.DERIVED, KeyPart.USER)
"""The bytes that the files of a user count in this partition."""
RESUMABLE: Final = _kind(b"fr", Backup.FOR_REPLAY, Omitted.OF_CLUSTER, KeyPart.TEXT)
"""The `Resumable` of the file with this id. Backups copy no parts, so a restore drops this row."""
UNFINISHED: Final = _kind(b"fn", Backup.FOR_REPLAY, Omitted.OF_CLUSTER, KeyPart.USER, KeyPart.TEXT)
"""The time in milliseconds at which a user's unfinished resumable upload last grew."""

# Each key of an index ends with the id of a file. Only BY_UPLOADER can have a body: the size with
# which the file's thumbnail counts in USAGE.
BY_UPLOADER: Final = _kind(
    b"fu", Backup.FOR_REPLAY, Omitted.DERIVED, KeyPart.USER, KeyPart.NUMBER, KeyPart.TEXT
)
WAITING: Final = _kind(
    b"fw",
    Backup.FOR_REPLAY,
    Omitted.DERIVED,
    *_CHANNEL_NAME,
    KeyPart.USER,
    KeyPart.TEXT,
    KeyPart.TEXT,
)
BY_MESSAGE: Final = _kind(
    b"fm", Backup.FOR_REPLAY, Omitted.DERIVED, KeyPart.CHANNEL, KeyPart.SEQUENCE, KeyPart.TEXT
)
BY_AGE: Final = _kind(
    b"ft", Backup.FOR_REPLAY, Omitted.DERIVED, KeyPart.NUMBER, KeyPart.NUMBER, KeyPart.TEXT
)
AVATARS: Final = _kind(b"fa", Backup.FOR_REPLAY, Omitted.DERIVED, *_CHANNEL_NAME, KeyPart.TEXT)
BY_END: Final = _kind(b"fd", Backup.FOR_REPLAY, Omitted.DERIVED, KeyPart.NUMBER, KeyPart.TEXT)
REMOVALS: Final = _kind(b"fx", Backup.FOR_REPLAY, Omitted.GONE, KeyPart.NUMBER, KeyPart.TEXT)
HOLD: Final = RowKind(
    b"mh",
    (KeyPart.CHANNEL, KeyPart.SEQUENCE),
    Backup.COPIED,
    with_message=OnDelete.DELETED,
    with_user=OnDelete.KEPT,
    export=Omitted.MODERATION,
)
"""The time in milliseconds until which a report holds the files of a message. The feature of
reports lists this row, because no other row depends on it."""


class Attachment(Value, frozen=True):
    """The message to which a file belongs. Without a `client_msg_no` the file is an avatar."""

    channel_type: int
    channel_id: str
    uid: str
    client_msg_no: str


class FileInfo(Value, frozen=True):
    """The description of a file's bytes. Without a `thumbnail_size` there is no thumbnail."""

    size: int
    name: str = ""
    media_type: str = ""
    sha256: bytes = b""
    width: int = 0
    height: int = 0
    thumbnail_size: int = 0
    thumbnail_type: str = ""
    thumbnail_sha256: bytes = b""

    @property
    def stored_size(self) -> int:
        """The bytes of the file and its thumbnail."""
        return self.size + self.thumbnail_size


_NOWHERE: Final = Attachment(0, "", "", "")
_NO_INFO: Final = FileInfo(0)


class FileRow(Value, frozen=True):
    """Row `ff`. All times are HLC timestamps, and 0 stands for never. An ENDED row contains no
    uid."""

    file_id: str
    stage: int
    attachment: Attachment = _NOWHERE
    info: FileInfo = _NO_INFO
    created: int = 0
    deadline: int = 0
    """The file ends at this time, unless it is stored and bound."""
    bound: int = 0
    """The time of the file's message, or at which a profile named the avatar."""
    chan16: bytes = b""
    sequence: int = 0
    expires: int = 0
    removals: tuple[int, ...] = ()
    """The times at which the clean-up must remove the objects of an ENDED file."""
    kept_until: int = 0
    """Until this time the file is evidence: `expires` and a new avatar only hide it from users."""

    @property
    def is_stored(self) -> bool:
        """True if the upload is complete and the file is not set to ENDED. A HELD file, which only
        moderators may read, counts too."""
        return self.stage in (STORED, HELD)

    @property
    def is_avatar(self) -> bool:
        """True for an avatar, which belongs to no message."""
        return not self.attachment.client_msg_no

    @property
    def ends(self) -> int:
        """The time at which the file ends by itself, as an HLC timestamp without its era bits
        (`zmqim.ids`), or 0.

        A stored and bound file ends when it expires, but not while it is evidence (`kept_until`).
        Any other file ends at its deadline at the latest.
        """
        if self.is_stored and self.bound:
            return max(self.expires, self.kept_until) if self.expires else 0
        return min(self.deadline, self.expires or self.deadline)


decode_file: Final = msgspec.msgpack.Decoder(FileRow).decode


class FilePart(Value, frozen=True):
    """An object with some bytes of an upload. It has a `FileRow` without an attachment."""

    part_id: str
    size: int


class Resumable(Value, frozen=True):
    """Row `fr`. It stays with the stored file, because a client may have lost the last answer."""

    uid: str
    length: int
    name: str
    media_type: str
    metadata: str
    parts: tuple[FilePart, ...] = ()
    pending: str = ""
    """The id of the part that a gateway writes now."""

    @property
    def offset(self) -> int:
        """The number of bytes in the parts."""
        return sum(one.size for one in self.parts)


def evidence_owner(uid: str) -> str:
    """Return the placeholder owner of the files that stay as evidence after `uid` has erased their
    account. No user can have this uid, so the files count towards no quota."""
    return f"#{uid}"


class Removal(Value, frozen=True):
    """An ended file whose objects must leave the store. `due` tells its removals apart."""

    file_id: str
    due: int


class ReserveFile(Operation[Decision], tag=2, frozen=True):
    """Begin an upload that may take `wait_ms`. Result: `Decision`, or `Rejected` as for a message.

    The user's files in this partition must stay within `quota`, unless it is 0. The last three
    fields are those of `SendMessage`.
    """

    channel_type: int
    channel_id: str
    uid: str
    client_msg_no: str
    file_id: str
    size: int
    wait_ms: int
    quota: int = 0
    privileged: bool = False
    backend: bool = False
    owner: int = 0


class ConfirmFile(Operation[Decision], tag=3, frozen=True):
    """Record that the bytes are durable. The message may take `wait_ms` more."""

    file_id: str
    info: FileInfo
    wait_ms: int


class AbandonFile(Operation[Done], tag=4, frozen=True):
    """End a file whose upload has failed. The clean-up removes its objects, also a second time."""

    file_id: str


class OpenUpload(Operation[Decision], tag=440, frozen=True):
    """Make a reserved file resumable. Its row has the length."""

    file_id: str
    name: str
    media_type: str
    metadata: str


class ReservePart(Operation[Decision], tag=441, frozen=True):
    """Begin the part that follows `offset`. This ends a part that another gateway writes."""

    file_id: str
    part_id: str
    offset: int


class AddPart(Operation[Decision], tag=442, frozen=True):
    """Record that a part is durable. It includes the last `joined` parts, which end."""

    file_id: str
    part_id: str
    size: int
    joined: int


class CancelUpload(Operation[Done], tag=443, frozen=True):
    """End a resumable upload unless it has finished. With `unless_sent`, also end a finished file
    that has no message."""

    file_id: str
    unless_sent: bool = False


class SweepFiles(Operation["CleanUp"], tag=5, frozen=True):
    """Record finished removals, and set the rows of some ended files to ENDED."""

    removed: list[Removal]
    until_ms: int = 0
    """The leader sets this time if it is unsure of a later one. Files that end later stay."""


class HoldFiles(Operation[Done], tag=203, frozen=True):
    """Keep the files of a reported message until `until_ms`, if the message is deleted before.

    For `evidence_days` of this time, the files also outlast the message's expiry, and the avatar
    `avatar_id` outlasts its replacement. With `erased_uid`, they outlast this user's own erasure.
    """

    channel_type: int
    channel_id: str
    sequence: int
    until_ms: int
    evidence_days: int = 0
    avatar_id: str = ""
    erased_uid: str = ""


class MessageFilesQuery(Query["FilesPage"], tag=203, frozen=True):
    """Read the stored and held files of a message."""

    channel_type: int
    channel_id: str
    sequence: int


class FileQuery(Query["FilesPage"], tag=11, frozen=True):
    """Read a stored file that has not ended.

    With a `uid` the page is empty unless this user may read the file's message.
    """

    file_id: str
    uid: str = ""
    with_held: bool = False


class FilesQuery(Query["FilesPage"], tag=12, frozen=True):
    """List the stored files of a partition that have not ended, or `every` row."""

    after: str = ""
    limit: int = FILES_PAGE_MAX
    every: bool = False


class UploadsQuery(Query["FilesPage"], tag=220, frozen=True):
    """List the stored files of one user in a partition. `after` is `next_after` of the page
    before."""

    uid: str
    after: str = ""


class UsageQuery(Query["Usage"], tag=13, frozen=True):
    """Read the bytes that the files of a user count in a partition."""

    uid: str


class ResumableQuery(Query["ResumablePage"], tag=440, frozen=True):
    """Read a resumable upload whose file has not ended."""

    file_id: str


class UnfinishedQuery(Query["Unfinished"], tag=441, frozen=True):
    """List the unfinished resumable uploads of a user in a partition."""

    uid: str
    to: Attachment | None = None
    """The message for `Unfinished.of_message`."""


class CleanUpQuery(Query["CleanUp"], tag=14, frozen=True):
    """Read the work that waits for the clean-up of a partition."""


class FilesPage(Result, tag=12, frozen=True):
    """Files by id. A further page follows if `next_after` is set, even after an empty page."""

    rows: list[FileRow]
    next_after: str = ""


class ResumablePage(Result, tag=440, frozen=True):
    """The two rows of a resumable upload, or None."""

    rows: tuple[FileRow, Resumable] | None


class BegunFile(Value, frozen=True):
    """An unfinished resumable upload."""

    file_id: str
    name: str
    length: int


class Unfinished(Result, tag=441, frozen=True):
    """For each upload, the time in milliseconds at which it last grew, and its id."""

    uploads: list[tuple[int, str]]
    of_message: tuple[BegunFile, ...] = ()
    """Those for the query's message, while that is not stored."""


class Usage(Result, tag=13, frozen=True):
    """The bytes that the files of a user count in `partition`."""

    partition: int
    size: int


class CleanUp(Result, tag=14, frozen=True):
    """The oldest due removals. With `needs_sweep`, `SweepFiles` finds more."""

    removals: list[Removal]
    needs_sweep: bool


def user_avatar(uid: str) -> Attachment:
    """Return the `Attachment` of a user's avatar."""
    return Attachment(int(ChannelType.PERSON), uid, uid, "")


def group_avatar(channel_id: str, uploader: str) -> Attachment:
    """Return the `Attachment` of a group's avatar."""
    return Attachment(int(ChannelType.GROUP), channel_id, uploader, "")


def _check_id(
    request: ReserveFile | ConfirmFile | AbandonFile | OpenUpload | CancelUpload,
) -> None:
    if not is_file_id(request.file_id):
        raise WireError(f"{request.file_id[:64]!r} is not the id of a file")


def _check_open(request: OpenUpload) -> None:
    _check_id(request)
    check_count(request.name.encode(), FILE_NAME_BYTES_MAX, "bytes in name")
    check_count(request.media_type.encode(), MEDIA_TYPE_BYTES_MAX, "bytes in a media type")
    check_count(request.metadata.encode(), UPLOAD_METADATA_BYTES_MAX, "bytes in Upload-Metadata")


def _check_part(request: ReservePart | AddPart) -> None:
    """Raise `WireError` unless the part's id and its file's id are valid and end with the same
    route, the digits that select the partition."""
    ids, route = (request.file_id, request.part_id), slice(2 * RANDOM_BYTES, None)
    if not all(map(is_file_id, ids)) or ids[0][route] != ids[1][route]:
        raise WireError("a part and its file need ids with the same route")
    if isinstance(request, AddPart):
        _check_numbers(request.size, request.joined)


def _check_numbers(size: int, wait_ms: int) -> None:
    """Raise `WireError` if one of the two numbers is negative or too large. Callers also check
    other numbers than a size and a wait with it."""
    if not (0 <= size < _NUMBER_END and 0 <= wait_ms < _NUMBER_END):
        raise WireError(f"size and wait_ms must be between 0 and {_NUMBER_END - 1}")


def _check_reserve(reserve: ReserveFile) -> None:
    """Raise `WireError` if a field is out of bounds, or if the file's id does not end with the
    channel's route, the digits that select its partition."""
    _check_id(reserve)
    _check_numbers(reserve.size, reserve.wait_ms)
    check_channel_type(reserve.channel_type)
    check_count(reserve.client_msg_no.encode(), FILE_NAME_BYTES_MAX, "bytes in client_msg_no")
    route = route_of(reserve.channel_type, reserve.channel_id)
    if not reserve.file_id.endswith(route):
        raise WireError(f"the id of a file in this channel must end with {route}")


def _check_confirm(confirm: ConfirmFile) -> None:
    info = confirm.info
    _check_id(confirm)
    _check_numbers(info.size, confirm.wait_ms)
    _check_numbers(info.thumbnail_size, 0)
    check_count(info.name.encode(), FILE_NAME_BYTES_MAX, "bytes in name")
    for media_type in (info.media_type, info.thumbnail_type):
        check_count(media_type.encode(), MEDIA_TYPE_BYTES_MAX, "bytes in a media type")
    for digest in (info.sha256, info.thumbnail_sha256):
        check_count(digest, _SHA256_BYTES, "bytes in a hash")


def _check_uploads(query: UploadsQuery) -> None:
    """Raise `WireError` if an id is too long, or if the cursor lacks the form "creation time:file
    id"."""
    check_ids(query)
    if query.after and not re.fullmatch("[0-9]{1,19}:[0-9a-z]{1,64}", query.after):
        raise WireError("`after` is not the `next_after` of a page")


def _check_unfinished(query: UnfinishedQuery) -> None:
    check_ids(query)
    if query.to is not None:
        check_ids(query.to)
        check_channel_type(query.to.channel_type)
        check_count(query.to.client_msg_no.encode(), FILE_NAME_BYTES_MAX, "bytes in client_msg_no")


def _check_message(request: HoldFiles | MessageFilesQuery) -> None:
    check_ids(request)
    _check_numbers(request.sequence, getattr(request, "until_ms", 0))
    if isinstance(request, HoldFiles):
        for text in (request.avatar_id, request.erased_uid):
            check_count(text, ID_CHARACTERS_MAX, "characters in an id")


def _check_sweep(sweep: SweepFiles) -> None:
    check_count(sweep.removed, FILES_PAGE_MAX, "files in one operation")


FEATURE: Final = Feature(
    # A backup has the rows in this order, and its readers need the marks before the files.
    rows=[
        ERASED_UPLOADER,
        DELETED_BEGINNING,
        EXPELLED_SENDER,
        FILE,
        USAGE,
        RESUMABLE,
        UNFINISHED,
        BY_UPLOADER,
        WAITING,
        BY_MESSAGE,
        BY_AGE,
        AVATARS,
        BY_END,
        REMOVALS,
    ],
    operations=[
        OperationKind(
            HoldFiles,
            OperationSender.GATEWAY,
            RequestRoute.CHANNEL,
            Content.NONE,
            _check_message,
            log_version=5,
            may_be_late=True,
        ),
        OperationKind(
            ReserveFile,
            OperationSender.GATEWAY,
            RequestRoute.CHANNEL,
            Content.NONE,
            _check_reserve,
            log_version=4,
            may_be_late=True,
        ),
        OperationKind(
            ConfirmFile,
            OperationSender.GATEWAY,
            RequestRoute.FILE,
            Content.CARRIES,
            _check_confirm,
            log_version=4,
            may_be_late=True,
        ),
        OperationKind(
            AbandonFile,
            OperationSender.GATEWAY,
            RequestRoute.FILE,
            Content.NONE,
            _check_id,
            log_version=4,
            may_be_late=True,
        ),
        OperationKind(
            SweepFiles,
            OperationSender.GATEWAY,
            RequestRoute.ANY,
            Content.NONE,
            _check_sweep,
            log_version=4,
            may_be_late=True,
        ),
        OperationKind(
            OpenUpload,
            OperationSender.GATEWAY,
            RequestRoute.FILE,
            Content.CARRIES,
            _check_open,
            log_version=8,
            may_be_late=True,
        ),
        OperationKind(
            ReservePart,
            OperationSender.GATEWAY,
            RequestRoute.FILE,
            Content.NONE,
            _check_part,
            log_version=8,
            may_be_late=True,
        ),
        OperationKind(
            AddPart,
            OperationSender.GATEWAY,
            RequestRoute.FILE,
            Content.NONE,
            _check_part,
            log_version=8,
            may_be_late=True,
        ),
        OperationKind(
            CancelUpload,
            OperationSender.GATEWAY,
            RequestRoute.FILE,
            Content.NONE,
            _check_id,
            log_version=8,
            may_be_late=True,
        ),
    ],
    queries=[
        QueryKind(ResumableQuery, RequestRoute.FILE, check_ids, is_small=True),
        QueryKind(UnfinishedQuery, RequestRoute.ANY, _check_unfinished, is_small=True),
        QueryKind(FileQuery, RequestRoute.FILE, check_ids, is_small=True),
        QueryKind(MessageFilesQuery, RequestRoute.CHANNEL, _check_message, is_small=True),
        QueryKind(FilesQuery, RequestRoute.ANY, no_check),
        QueryKind(UploadsQuery, RequestRoute.ANY, _check_uploads),
        QueryKind(UsageQuery, RequestRoute.ANY, check_ids, is_small=True),
        QueryKind(CleanUpQuery, RequestRoute.ANY, no_check),
    ],
    results=[FilesPage, Usage, CleanUp, ResumablePage, Unfinished],
)
