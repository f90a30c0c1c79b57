"""The fields that the profiles of users and of groups share."""

from __future__ import annotations

import re
from typing import Annotated, Any, Final

import msgspec
from msgspec import Meta

from zmqim.base.formats.names import is_plain, profile_name
from zmqim.chat.features.profiles.model import (
    AVATAR_CHARACTERS_MAX,
    EXTRA_BYTES_MAX,
    NAMED_UIDS_MAX,
    TITLE_CHARACTERS_MAX,
    ProfilePatch,
)
from zmqim.http_api.calls.problems import bad_request
from zmqim.http_api.calls.schemas import Text, about

Name = Annotated[
    str, Meta(max_length=TITLE_CHARACTERS_MAX, description="The name, as one line of plain text.")
]
Avatar = Annotated[
    str,
    Meta(
        max_length=AVATAR_CHARACTERS_MAX, description="A picture's http(s) URL or path, or empty."
    ),
]
Extra = Annotated[dict[str, Any], about("A JSON object of your application, at most 2 KB.")]
NewName = Annotated[
    Name | None,
    about("The new name. An invisible name counts as empty. Without this field, the name stays."),
]
NewAvatar = Annotated[Avatar | None, about("The new picture's http(s) URL or path, or empty.")]
NewExtra = Annotated[
    Extra | None, about("A JSON object of at most 2 KB, which replaces the old one.")
]
NamedUids = Annotated[list[Text], Meta(max_length=NAMED_UIDS_MAX, description="The users' ids.")]

_ADDRESS: Final = re.compile(r"(https?://|/(?!/))[^\s\"<>\\]+", re.IGNORECASE)
_DEPTH_MAX: Final = 16
"""Maximum depth of objects and lists in `extra`. When reached: HTTP 400. Topic: groups."""


def is_name(text: str) -> bool:
    """Return True if a user or a group can have this name."""
    return len(text) <= TITLE_CHARACTERS_MAX and is_plain(text)


def is_avatar(text: str) -> bool:
    """Return True if this is a valid avatar address: an http(s) URL or an absolute path, which runs
    no script when a page uses it."""
    fits = len(text) <= AVATAR_CHARACTERS_MAX and is_plain(text)
    return fits and bool(_ADDRESS.fullmatch(text))


def patch_of(name: str | None, avatar: str | None, extra: dict[str, Any] | None) -> ProfilePatch:
    """Return the change that a request asks for. Raise `ApiProblem` for an invalid field."""
    name = name and profile_name(name)
    if name and not is_name(name):
        raise bad_request("name has a control character", "send one line of plain text")
    if avatar and not is_avatar(avatar):
        raise bad_request(
            "avatar is no address", "send an http(s) URL, or a path that begins with /"
        )
    return ProfilePatch(name, avatar, None if extra is None else _packed(extra))


def _packed(extra: dict[str, Any]) -> bytes:
    """Encode `extra` as JSON. Raise `ApiProblem` if it is too large or nested too deeply."""
    try:
        packed = msgspec.json.encode(extra)
    except (ValueError, RecursionError):
        raise bad_request("extra is nested too deeply, or has invalid text") from None
    # Deep nesting would break the JSON decoders of all who list this profile.
    if len(packed) > EXTRA_BYTES_MAX or _depth_of(extra) > _DEPTH_MAX:
        raise bad_request(f"extra has more than {EXTRA_BYTES_MAX} bytes or {_DEPTH_MAX} levels")
    return packed


def _depth_of(extra: dict[str, Any]) -> int:
    """Return the nesting depth of objects and lists in `extra`. A flat object has depth 1."""
    level: list[Any] = [extra]
    depth = 0
    while level:
        inner = [item for one in level for item in (one.values() if isinstance(one, dict) else one)]
        level = [one for one in inner if isinstance(one, dict | list)]
        depth += 1
    return depth


extra_of: Final = msgspec.json.Decoder(dict[str, Any]).decode
