"""Rows, operations and queries of profiles and blocks."""

from __future__ import annotations

from typing import Final

from zmqim.chat.encoding import Operation, Query, Result, Value
from zmqim.chat.schema.checks import check_count, check_name
from zmqim.chat.schema.feature import (
    Content,
    Feature,
    OperationKind,
    OperationSender,
    QueryKind,
    RequestRoute,
)
from zmqim.chat.schema.row_kinds import Backup, KeyPart, Lines, OnDelete, RowKind
from zmqim.limits import UID_BYTES_MAX

TITLE_CHARACTERS_MAX: Final = 128
"""Maximum length of the name of a user or a group. When reached: HTTP 400. Topic: groups."""
AVATAR_CHARACTERS_MAX: Final = 1_024
"""Maximum length of an avatar's URL. When reached: HTTP 400. Topic: groups."""
EXTRA_BYTES_MAX: Final = 2_048
"""Maximum size of `extra` as JSON. When reached: HTTP 400. Topic: groups."""
NAMED_UIDS_MAX: Final = 200
"""Maximum number of uids per request about profiles, blocks or a group. When reached: HTTP 400.
Topic: groups."""
BLOCKED_MAX = 2_000
"""Maximum number of users whom a user blocks with `/user/block`. When reached: HTTP 409.
Topic: groups."""

PROFILE: Final = RowKind(
    b"pp",
    (KeyPart.USER,),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.DELETED,
    export=Lines("user", "chosen_profile"),
)


class Profile(Value, frozen=True):
    """How a user or a group appears. `extra` is a JSON object."""

    name: str = ""
    avatar: str = ""
    extra: bytes = b"{}"


class ProfilePatch(Value, frozen=True):
    """A change of a `Profile`. None leaves a field as it is."""

    name: str | None = None
    avatar: str | None = None
    extra: bytes | None = None

    def applied_to(self, old: Profile) -> Profile:
        return Profile(
            old.name if self.name is None else self.name,
            old.avatar if self.avatar is None else self.avatar,
            old.extra if self.extra is None else self.extra,
        )


class _DeletedProfile(Profile, frozen=True):
    """Has the fields of an empty profile, but does not equal one."""


NO_PROFILE: Final = Profile()
DELETED_PROFILE: Final[Profile] = _DeletedProfile()
"""A gateway's stand-in for the profile of a deleted account. No row has it."""
NO_PATCH: Final = ProfilePatch()


class ProfileRow(Value, frozen=True):
    """Row `pp`. Logins no longer change a profile that a request has set (`is_chosen`)."""

    profile: Profile = NO_PROFILE
    is_chosen: bool = False


class SetProfile(Operation["Decision"], tag=101, frozen=True):
    """Change the profile of `uid`."""

    uid: str
    patch: ProfilePatch
    is_from_login: bool = False
    request_id: bytes = b""


class Block(Operation["Decision"], tag=102, frozen=True):
    """Change the deny list of the user `channel_id`, within BLOCKED_MAX."""

    channel_type: int
    channel_id: str
    uids: list[str]
    on: bool
    request_id: bytes = b""


class Decision(Result, tag=102, frozen=True):
    """The code and the description of an error. The code is empty after a success."""

    code: str = ""
    text: str = ""


ACCEPTED: Final = Decision()
UNCHANGED: Final = Decision("", "unchanged")
"""The result of a sanction or another change that had no effect, because the wanted state already
held."""


class ProfilesQuery(Query["Profiles"], tag=103, frozen=True):
    """Read the profiles of users of one partition. With `names_only`, the leader may leave out the
    other fields."""

    uids: list[str]
    names_only: bool = False


class Profiles(Result, tag=103, frozen=True):
    """A row for each uid of the query."""

    rows: list[ProfileRow]
    deleted: tuple[str, ...] = ()
    """The uids of the query whose accounts are deleted."""


class ConsentQuery(Query["Unwilling"], tag=104, frozen=True):
    """Ask users of one partition whether `uid` may add them to a group."""

    uid: str
    friends_only: bool
    uids: list[str]


class Unwilling(Result, tag=104, frozen=True):
    """The users of the query who cannot be added."""

    uids: list[str]


def check_patch(patch: ProfilePatch) -> None:
    """Reject texts that are too long."""
    check_count(patch.name or "", TITLE_CHARACTERS_MAX, "characters in name")
    check_count(patch.avatar or "", AVATAR_CHARACTERS_MAX, "characters in avatar")
    check_count(patch.extra or b"", EXTRA_BYTES_MAX, "bytes in extra")


def check_named(uids: list[str]) -> None:
    """Reject too many or too long uids."""
    check_count(uids, NAMED_UIDS_MAX, "uids")
    for uid in uids:
        check_name(uid, UID_BYTES_MAX, "a uid")


def _check_profile(operation: SetProfile) -> None:
    check_named([operation.uid])
    check_patch(operation.patch)


def _check_block(operation: Block) -> None:
    check_named([operation.channel_id])
    check_named(operation.uids)


def _check_query(query: ProfilesQuery | ConsentQuery) -> None:
    check_count(query.uids, NAMED_UIDS_MAX, "uids")


FEATURE: Final = Feature(
    rows=[PROFILE],
    operations=[
        OperationKind(
            SetProfile,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.CARRIES,
            _check_profile,
            log_version=4,
        ),
        OperationKind(
            Block,
            OperationSender.GATEWAY,
            RequestRoute.CHANNEL,
            Content.NONE,
            _check_block,
            log_version=4,
        ),
    ],
    queries=[
        QueryKind(ProfilesQuery, RequestRoute.USERS, _check_query),
        QueryKind(ConsentQuery, RequestRoute.USERS, _check_query),
    ],
    results=[Decision, Profiles, Unwilling],
)
