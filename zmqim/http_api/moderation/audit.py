"""Endpoints that show the audit log, and the API key of the caller.

For the manual:

## Audit log

The audit log records who deleted, banned, muted, removed or erased, and who changed a role. Give
each moderator their own API key with the scope `moderate`, because the entries name the key.

| `action` | endpoints |
|---|---|
| `delete` | /message/delete, /channel/clear; /message/recall of another user's message |
| `ban` | /channel/info; /channel with a ban; a channel's blacklist; /room/ban, /room/unban |
| `ban` | /group/update with a live room's `send_ban` |
| `mute` | /user/send_ban, /channel/send_ban, /group/mute |
| `remove` | /group/remove |
| `role` | /group/set_role |
| `disband` | /group/disband, /channel/delete |
| `erase` | /user/erase, /user/purge |

`action` names only the kind of endpoint, so the end of a ban is a `ban` too. `effects` says what
the request did:

| `effects` | the request |
|---|---|
| `ban`, `unban` | set or lifted a ban of a user, of a channel, or of `uids` in a channel |
| `unban_all`, `replace_bans` | emptied or replaced a channel's blacklist |
| `mute`, `unmute` | set or lifted a mute or a send ban |
| `disband`, `reopen` | disbanded a channel, or opened it again |
| `recreate` | replaced a disbanded group with a new, empty group |
| `open_room`, `close_room` | set a live room's `open` |
| `admit_guests`, `exclude_guests` | set a live room's `watch_without_token` |
| `delete`, `clear` | deleted messages, or a channel's history |
| `remove`, `role`, `erase`, `purge` | removed members, changed roles, erased or purged a user |
| `configure` | set the flags of a channel or user that had no ban and got none |
| `lift_all` | cleared `ban`, `send_ban` and `disband`, whose earlier values are unknown |

- `details` has the numbers and flags of the request.
- A rejected request gets no entry. Nor does a request under /me/ that changes nothing.
- With the [defaults](../defaults.md) of 0.8, a request runs only after its entry is stored as
  uncertain. It fails with `unavailable` while the partition of the audit log has no leader. Without
  these defaults, a gateway that crashes can lose an entry.
- An entry stays for 190 days, even after an erasure. It has uids, but no text of a user.
- The log holds 500,000 entries of API keys, and as many of users. When it is full, the oldest entry
  is deleted. But a user with more than 1,000 entries loses their own oldest entry instead.
"""

from __future__ import annotations

from typing import Final, cast

import msgspec

from zmqim.chat.features.audit.model import Action, AuditQuery
from zmqim.http_api.calls.audit import ActionName
from zmqim.http_api.calls.channel_fields import ONE_CHANNEL
from zmqim.http_api.calls.example import TEAM, Example
from zmqim.http_api.calls.route import get, post
from zmqim.http_api.moderation.effects import effects_of
from zmqim.http_api.moderation.group_names import with_group_names
from zmqim.http_api.moderation.rights import moderated_channel
from zmqim.http_api.moderation.schemas import AuditEntries, AuditEntry, AuditRequest, ShownKey
from zmqim.http_api.scopes import Right, Scope
from zmqim.http_api.serving.dependencies import GivenCaller
from zmqim.http_api.serving.recorder import BEFORE
from zmqim.ids import ms_of
from zmqim.topology.user_settings import UserFeature

_ENTRY: Final = {
    "entry_id": "115816896921600000",
    "time_ms": 1767225600000,
    "action": "delete",
    "call": "/message/delete",
    "key": "moderators",
    "login_uid": "",
    **TEAM,
    "uids": [],
    "uid_count": 0,
    "details": {"message_seqs": [17]},
    "is_certain": True,
    "channel_name": "Team",
    "effects": ["delete"],
}


@post(
    "/audit/list",
    scope=Scope.READ,
    for_moderators=True,
    for_users=Right.MEMBER,
    feature=UserFeature.REPORTS,
    channels=ONE_CHANNEL,
    tag="moderation",
    task="See who deleted, banned or muted | audit log history",
    errors=["role_too_low", "403 banned"],
    example=Example(TEAM, {"entries": [_ENTRY], "next_cursor": ""}, "A page of the audit log."),
)
async def list_audit(data: AuditRequest, caller: GivenCaller) -> AuditEntries:
    """Return a page of the audit log, newest first. Send `next_cursor` as `cursor` until it is
    empty. With a filter, a page before the last one can be short or empty.

    - An API key without `login_uid` gets all entries. `channel_id` and `uid` filter them.
    - An owner, admin or host must send `channel_id`, and gets the entries of that group or live
      room. There `key` is `backend` for each API key. A muted admin, and the admins of a disbanded
      group, get `role_too_low`.
    """
    channel, _, begun_hlc = await moderated_channel(caller, data)
    query = AuditQuery(data.uid, *channel, data.before, data.limit)
    page = await caller.read(query)
    rows = [entry for entry in page.entries if entry[0] > begun_hlc]
    entries = [_shown(*entry, for_user=bool(data.login_uid)) for entry in rows]
    if not data.login_uid:
        entries = await with_group_names(caller, entries)
    return AuditEntries(entries, str(page.next_before) if page.next_before > begun_hlc else "")


@get(
    "/key",
    name="get_key",
    scope=Scope.READ,
    for_moderators=True,
    is_local=True,
    tag="moderation",
    task="See the scopes of an API key",
    example=Example(
        None, {"name": "moderators", "scopes": ["moderate"]}, "The key of this request."
    ),
)
async def show_key(caller: GivenCaller) -> ShownKey:
    """Return the name and the scopes of the API key that this request uses."""
    assert caller.key is not None
    separator = caller.chat.tenant_separator or msgspec.UNSET
    return ShownKey(caller.key.name, list(caller.key.scopes), separator)


def _shown(stamp: int, action: Action, *, for_user: bool) -> AuditEntry:
    """Return an audit entry for the response. `stamp` is the entry's timestamp, which is also its
    id. A user does not learn the name of an API key."""
    details = msgspec.json.decode(action.details)
    before = details.pop(BEFORE, None)
    return AuditEntry(
        str(stamp),
        ms_of(stamp),
        cast(ActionName, action.name),  # Only declarations give an entry its name.
        action.call,
        "backend" if for_user and action.key else action.key,
        action.actor,
        action.channel_id,
        action.channel_type,
        action.uids,
        action.uid_count,
        details,
        action.is_certain,
        channel_name="",
        effects=effects_of(action, details, before),
    )
