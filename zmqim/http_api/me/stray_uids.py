"""Refuses a request that names another user in a field which its call does not have.

The API ignores unknown fields. So without this check, /me/group/leave with Bob's `uid` would remove
the caller, and /me/user/erase would erase the caller.
"""

from __future__ import annotations

from functools import cache
from typing import Any, Final
from urllib.parse import parse_qsl

import msgspec

from zmqim.formats.json_reader import JsonObject
from zmqim.http_api.me.policy import names_another_user
from zmqim.http_api.scopes import Scope
from zmqim.http_api.serving.body import BodyReader
from zmqim.http_api.serving.call import Call

_IN_READS: Final = frozenset({"uid", "login_uid"})
_IN_CHANGES: Final = _IN_READS | {"uids", "target_uid", "from_uid"}


def check_stray_uids(uid: str, call: Call, query: bytes, body: bytes) -> None:
    """Raise `Problem` if the call would ignore a field that names a user other than `uid`."""
    names = _IN_READS if call.route.scope is Scope.READ else _IN_CHANGES
    in_query, in_body = _fields_of(call.types.query), _fields_of(call.types.body)
    if "channel_id" in in_body:  # An app may send a whole message to name it, or its channel.
        names -= {"from_uid"}
    stray: list[tuple[str, object]] = [
        (name, value)
        for name, value in parse_qsl(query.decode("latin-1"))
        if name not in in_query and name.lower() in names
    ]
    if b"uid" in body.lower():
        found = _reader_of(names.difference(in_body)).value_of(body, ())
        stray += msgspec.structs.asdict(found).items()
    for name, value in stray:
        if any(one and str(one) != uid for one in (value if isinstance(value, list) else [value])):
            raise names_another_user(name)


def _fields_of(kind: type[msgspec.Struct] | None) -> tuple[str, ...]:
    return () if kind is None else kind.__struct_fields__


@cache
def _reader_of(names: frozenset[str]) -> BodyReader:
    fields: Any = [(name, Any, None) for name in sorted(names)]
    return BodyReader(msgspec.defstruct("StrayUids", fields, bases=(JsonObject,)))
