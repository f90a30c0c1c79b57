"""The behaviours that only the key `defaults` switches on, because they have no key of their own.

Code reads one as ``topology.behaviours.offline_skips_muted``. To add one, add a field here.
"""

from __future__ import annotations

from dataclasses import dataclass, field, fields
from typing import Final

from zmqim.releases import V0_7, V0_8, Release


def _since(release: Release, effect: str) -> bool:
    """Declare a behaviour of the defaults of `release`. `check` and `doctor` print `effect`.

    Only gateways may use a behaviour after their start, because `zmqim apply` restarts only them
    when it changes.
    """
    return field(default=False, metadata={"release": release, "effect": effect})


@dataclass(frozen=True, slots=True, kw_only=True)
class Behaviours:
    """Each field is False in a topology without `defaults`."""

    offline_skips_muted: bool = _since(
        V0_7, "msg.offline leaves out the users who have muted the conversation"
    )
    edits_free_files: bool = _since(V0_7, "an edit that removes a file frees the file's bytes")
    updated_tells_removals: bool = _since(V0_7, "msg.updated also tells of clears and erasures")
    badges_lead_to_messages: bool = _since(
        V0_7, "a badge counts only messages that the user can open"
    )
    public_modules: bool = _since(
        V0_7, "a page of any origin may import the client and the elements from /me/"
    )
    deaths_are_problems: bool = _since(
        V0_7, "`zmqim status --check` fails while a process dies again and again"
    )
    render_remembers_all: bool = _since(
        V0_7, "`zmqim render` also remembers --image and --backup-gb"
    )
    restore_keeps_revocations: bool = _since(
        V0_8, "a restore, import or recovery applies later erasures and revocations again"
    )
    backups_need_mounts: bool = _since(
        V0_8, "a backup refuses a folder in /mnt or /media at which no disk is mounted"
    )
    undo_is_final: bool = _since(V0_8, "a second `zmqim apply --undo` changes nothing")
    lost_data_stops_start: bool = _since(
        V0_8, "a server that has lost its data does not start as an empty chat"
    )
    jwt_secret_per_line: bool = _since(
        V0_8, "each line of the JWT secret is a secret, so that it can change without a logout"
    )
    dangers_are_problems: bool = _since(
        V0_8, "`zmqim status --check` also fails for backups, all disks and the public certificate"
    )
    refused_events_keep_order: bool = _since(
        V0_8, "a message that a webhook refuses stays ahead of the later messages of its channel"
    )
    offline_skips_hidden: bool = _since(
        V0_8, "msg.offline leaves out blocked senders' messages, and deleted or expired ones"
    )
    edits_move_mentions: bool = _since(V0_8, "an edit adds and removes mentions")
    redirects_keep_body: bool = _since(
        V0_8, "webhooks and the datasource follow no redirect that would drop the request's body"
    )
    names_begin_empty: bool = _since(
        V0_8, "/channel replaces a disbanded group, and an erased uid leaves all whitelists"
    )
    calls_need_audit_entry: bool = _since(
        V0_8, "a call that deletes, bans or mutes runs only after the audit log has its entry"
    )
    erasure_empties_group_profiles: bool = _since(
        V0_8, "a group loses the name, avatar and `extra` that an erased user gave it"
    )
    uncleaned_formats_refused: bool = _since(
        V0_8, "`remove_location` refuses a camera's format that it cannot clean, such as AVI"
    )
    banned_never_inherit: bool = _since(
        V0_8, "a banned user inherits no group, even if nobody else can"
    )
    owners_open_profiles: bool = _since(
        V0_8, "only an act of its owner or of the backend opens a private profile"
    )
    imports_remove_leavers: bool = _since(
        V0_8, "`zmqim import --onto` removes a member who has left before it adds new messages"
    )


NO_BEHAVIOURS: Final = Behaviours()


def behaviours_of(release: Release) -> dict[str, str]:
    """Return the behaviours that the defaults of `release` added: the effect of each, by name."""
    return {
        one.name: one.metadata["effect"]
        for one in fields(Behaviours)
        if one.metadata["release"] is release
    }
