"""Applies the rule for tenants (`zmqim.chat.tenants`) to each HTTP request, before its handler.

The check finds uids and channels by the names of their fields, so it covers a new endpoint that
uses the usual names. A handler checks what a field hides, such as the group in an invite code.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Final

from msgspec import Struct
from msgspec.structs import asdict

from zmqim.chat.channels import canonical_channel_id
from zmqim.chat.codes import ChannelType
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.calls.route import BODY, HttpRoute
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.scopes import Scope
from zmqim.ids import Channel

_ACTING_FIELDS: Final = ("login_uid", "uid", "from_uid")
_OTHER_UID_FIELDS: Final = ("members", "owner", "subscribers")
_PROFILES: Final = "/user/profiles"
"""Gives an empty profile for another tenant's uid. An error would cost an app all other names."""
_REMOVALS: Final = ("remove", "/unban")
"""The endings of the paths with which a backend can remove a uid that is no longer shared."""
_CLEANUPS: Final = ("remove_all", "/delete", "/clear", "/recall", "/stop", "/resolve")
"""The endings of the paths with which it can clean up a chat with such a uid."""


def check_request(caller: Caller, route: HttpRoute, values: Mapping[str, Any]) -> None:
    """Raise `ApiProblem` if the decoded `values` of a request mix tenants.

    A backend that acts for no user may read and delete anything. It only must not bring users into
    another tenant's channel, or create, change or send to a channel whose id mixes tenants.
    """
    if not caller.chat.tenant_separator or route.path == _PROFILES:
        return
    body = values.get(BODY)
    fields = asdict(body) if isinstance(body, Struct) else values
    acting = caller.uid or next((fields[one] for one in _ACTING_FIELDS if one in fields), "")
    acting = acting or fields.get("sender_uid", "")
    if not acting.strip():
        if route.scope is Scope.READ or route.path.endswith(_REMOVALS):
            return
        acting = ""
    for part in _parts_of(fields):
        uids = [acting, *_uids_in(part)]
        channel = _channel_in(part, acting)
        if channel is None:
            for uid in uids:
                check_tenants(caller, (acting, uid))
        elif any(uids) or not route.path.endswith(_CLEANUPS):
            check_tenants(caller, uids, channel)


def check_tenants(caller: Caller, uids: Iterable[str], channel: Channel | None = None) -> None:
    """Raise `ApiProblem` unless these users, and the channel if any, belong to one tenant."""
    tenants, uids = caller.tenants, list(uids)
    if tenants.allows(uids, channel):
        return
    found = tenants.of_users(uids) | (tenants.of_channel(channel) if channel else set())
    names = [f"the tenant {one[:64]!r}" if one else "names without a prefix" for one in found]
    mixed = " with ".join([*sorted(names), "a channel of shared uids"][:2])
    hint = f"begin each uid and channel id with the same tenant and {tenants.separator!r}"
    raise ApiProblem(403, "other_tenant", f"the request mixes {mixed}", hint=hint)


def _parts_of(fields: Mapping[str, Any]) -> Iterator[Mapping[str, Any]]:
    """Yield the fields of a request, and those of each object in its lists."""
    yield fields
    for value in fields.values():
        if isinstance(value, list):
            yield from (asdict(one) for one in value if isinstance(one, Struct))


def _uids_in(fields: Mapping[str, Any]) -> Iterator[str]:
    """Yield the uids in these fields. A blank `from_uid` stands for the system account."""
    for name, value in fields.items():
        if name.endswith(("uid", "uids")) or name in _OTHER_UID_FIELDS:
            named = value if isinstance(value, list) else [value]
            yield from (one for one in named if isinstance(one, str) and one.strip())


def _channel_in(fields: Mapping[str, Any], acting: str) -> Channel | None:
    """Return the channel in these fields, or None. Only a temporary channel has no field for its
    type. With the type 0, a search takes the id as a filter on the user's own channels."""
    kind, name = fields.get("channel_type", ChannelType.TEMPORARY), fields.get("channel_id")
    if not (kind and name):
        return None
    return kind, canonical_channel_id(kind, name, acting) if acting else name
