"""Rows, operations and queries of bans and login tokens."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.encoding import Done, Operation, Query, Result
from zmqim.chat.schema.checks import no_check
from zmqim.chat.schema.feature import (
    Content,
    Feature,
    OperationKind,
    OperationSender,
    QueryKind,
    RequestRoute,
)
from zmqim.chat.schema.row_kinds import Backup, KeyPart, Lines, Omitted, OnDelete, RowKind

USER: Final = RowKind(
    b"S",
    (KeyPart.USER,),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.OWN_RULE,
    export=Lines("account"),
)
"""A person's bans. An erasure leaves only the note that the person was erased."""
TOKEN: Final = RowKind(
    b"T",
    (KeyPart.USER, KeyPart.REST),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.DELETED,
    export=Omitted.SECRET,
)
"""A login token. The key ends with the device flag in 4 bytes."""
LOGOUT: Final = RowKind(
    b"lo",
    (KeyPart.USER, KeyPart.NUMBER),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.KEPT,
    export=Lines("logout"),
)
"""The time of the last logout. The key ends with the device flag plus 1, or with 0 for every flag.
The row outlasts an erasure, because the user's JWTs would be valid again without it."""
ANY_LOGOUT: Final = 2**40
NEWEST_JWT: Final = ANY_LOGOUT + 1
"""Two more suffixes of such keys: for the last logout of any flag, and for the time of
`NoteJwt`."""
ENDINGS: Final = RowKind(
    b"le",
    (KeyPart.USER, KeyPart.NUMBER),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.OWN_RULE,
    export=Omitted.OF_CLUSTER,
)
"""The number of changes that have ended sessions. The key ends as for LOGOUT. An erasure is such
a change, and leaves only the row for every flag."""


class UserBans(msgspec.Struct, array_like=True, frozen=True):
    """Row `S`: a person's bans."""

    ban: bool = False
    send_ban: bool = False
    allow_stranger: bool = True
    version: int = 0
    """Log index of the last change of the person's bans or tokens."""
    erased: bool = False
    """True if the person was ever erased."""


class Token(msgspec.Struct, array_like=True, frozen=True):
    """Row `T`: a login token."""

    device_level: int
    salt: bytes
    token_hash: bytes


class SetToken(Operation[Done], tag=10, frozen=True):
    """Store the salt and the BLAKE2b hash of a login token for (uid, device_flag)."""

    uid: str
    device_flag: int
    device_level: int
    salt: bytes
    token_hash: bytes
    request_id: bytes = b""


class ClearToken(Operation[Done], tag=11, frozen=True):
    """Remove the token of (uid, device_flag) and close its sessions. -1 stands for every flag."""

    uid: str
    device_flag: int
    request_id: bytes = b""


class LogOut(Operation[Done], tag=14, frozen=True):
    """Act as `ClearToken`, and store the time, so that earlier JWTs become invalid."""

    uid: str
    device_flag: int
    request_id: bytes = b""
    at_ms: int = 0
    """The time of a late logout. For any other, the leader sets the true time if the time of the
    partition is ahead."""


class NoteJwt(Operation[Done], tag=15, frozen=True):
    """Note a login with a JWT whose `iat` lies in the future. The next `LogOut` then revokes this
    JWT too, although the clock of its issuer is fast. The first login after an erasure is noted
    too, because it proves that the uid has a new owner."""

    uid: str
    issued_ms: int


class AddUser(Operation[Done], tag=16, frozen=True):
    """Give a row to a user who has logged in with a JWT, so that lists show the user.

    `endings` is `UserRow.endings` at the login. If the count has grown, the operation does nothing.
    So a late duplicate does not bring back an erased user.
    """

    uid: str
    device_flag: int
    endings: int


class SetUser(Operation[Done], tag=12, frozen=True):
    """Set a person's bans.

    `ban` rejects CONNECT with reason 19, and `send_ban` rejects SEND with reason 25.
    `allow_stranger` says whether strangers may write to this person (ADR 0010).
    """

    uid: str
    ban: bool
    send_ban: bool
    allow_stranger: bool = True
    request_id: bytes = b""


class UserQuery(Query["UserRow"], tag=2, frozen=True):
    """Read a person's bans and the login token for `device_flag`."""

    uid: str
    device_flag: int
    sender: str = ""
    """A user who wants to write to `uid`, for `UserRow.welcome`."""
    with_log_version: bool = False


class UserRow(Result, tag=4, frozen=True):
    """A user as CONNECT needs it. `salt` is empty if no token is stored for the device flag."""

    uid: str
    exists: bool
    salt: bytes = b""
    token_hash: bytes = b""
    device_level: int = 0
    ban: bool = False
    send_ban: bool = False
    version: int = 0
    """Log index of the last change of the person's bans or tokens. After the logout of a person
    who has neither, the index of this read."""
    allow_stranger: bool = True
    login_no: int = 0
    """The number for a login with this answer. A later answer has a higher number."""
    logout_ms: int = 0
    """Time of the last `LogOut` of the device flag, in milliseconds since 1970."""
    owner: int = 0
    """The number of the uid's last erasure, for `SendMessage.owner`."""
    owned_from: tuple[int, ...] = ()
    """The HLC timestamp of that erasure in each partition. Earlier pushes are for the erased
    user."""
    endings: int = 0
    """Number of changes that have ended the sessions of the device flag. It only grows."""
    any_logout_ms: int = 0
    """As `logout_ms`, for the last `LogOut` of any device flag."""
    welcome: int = 0
    """The `SendMessage.stranger` for a message of `UserQuery.sender` with this addressee."""
    is_deleted: bool = False
    """True if the account is erased, and the uid has no new owner."""
    log_version: int = 0
    """The partition's log version, if the query is `with_log_version`. 0.8 leaves it 0."""

    @property
    def is_known(self) -> bool:
        """True if the uid belongs to a user, or did until an erasure."""
        return self.exists or self.owner > 0


FEATURE: Final = Feature(
    rows=[USER, TOKEN, LOGOUT, ENDINGS],
    operations=[
        OperationKind(
            SetToken,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.NONE,
            no_check,
            log_version=0,
        ),
        OperationKind(
            ClearToken,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.NONE,
            no_check,
            log_version=0,
        ),
        OperationKind(
            LogOut,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.NONE,
            no_check,
            log_version=3,
        ),
        OperationKind(
            NoteJwt,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.NONE,
            no_check,
            log_version=3,
            may_be_late=True,
        ),
        OperationKind(
            AddUser,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.NONE,
            no_check,
            log_version=4,
            may_be_late=True,
        ),
        OperationKind(
            SetUser,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.NONE,
            no_check,
            log_version=0,
        ),
    ],
    queries=[QueryKind(UserQuery, RequestRoute.USER, no_check, is_small=True)],
    results=[UserRow],
)
