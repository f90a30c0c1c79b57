"""Fills a user's profile from the claims `name` and `picture` of a JWT."""

from __future__ import annotations

from contextlib import suppress

import jwt

from zmqim.base.formats.names import profile_name
from zmqim.chat.features.profiles.model import (
    NO_PATCH,
    ProfilePatch,
    ProfilesQuery,
    SetProfile,
)
from zmqim.gateway.partitions.client import request_id
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.users.profile_fields import is_avatar, is_name


async def fill_profile(caller: Caller, uid: str, verified_jwt: str) -> None:
    """Store the name and the picture of a verified JWT in the user's profile if they have changed,
    unless somebody has set the profile explicitly (`is_chosen`). Neither a bad claim nor a failure
    stops the login."""
    with suppress(ApiProblem, jwt.PyJWTError):
        claims = jwt.decode(verified_jwt, options={"verify_signature": False})
        name, picture = claims.get("name"), claims.get("picture")
        name = profile_name(name) if isinstance(name, str) else None
        patch = ProfilePatch(
            name if name is not None and is_name(name) else None,
            picture if isinstance(picture, str) and is_avatar(picture) else None,
        )
        if patch == NO_PATCH:
            return
        (row,) = (await caller.read(ProfilesQuery([uid]))).rows
        if not row.is_chosen and patch.applied_to(row.profile) != row.profile:
            await caller.write(SetProfile(uid, patch, True, request_id()))
