"""The behaviours that only the key `defaults` switches on, because they have no key of their own.

Code reads one as ``topology.behaviours.offline_skips_muted``. To add one, add a field here. Its
docstring says what happens without the behaviour, for docs/reference/defaults.md.
"""

from __future__ import annotations

from dataclasses import dataclass, field, fields
from typing import Final

from zmqim.releases import V0_7, V0_8, V0_9, Release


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
    """`msg.offline` lists these users too. Learn their settings from `conversation.updated`."""
    edits_free_files: bool = _since(V0_7, "an edit that removes a file frees the file's bytes")
    """The file stays until its message is deleted."""
    updated_tells_removals: bool = _since(V0_7, "msg.updated also tells of clears and erasures")
    """`msg.updated` has only messages, and no objects with `kind`."""
    badges_lead_to_messages: bool = _since(
        V0_7, "a badge counts only messages that the user can open"
    )
    """Deleted, cleared and expired messages stay unread, and an unfinished count is too high. A
    blocked person's messages move a group up, and list it again after a deletion."""
    public_modules: bool = _since(
        V0_7, "a page of any origin may import the client and the elements from /me/"
    )
    """Only the pages of `cors_origins` may import them. Other pages show the error only in the
    browser's console."""
    deaths_are_problems: bool = _since(
        V0_7, "`zmqim status --check` fails while a process dies again and again"
    )
    """Such a process is only a note, which `--check` prints as a warning. The same holds for `zmqim
    doctor`."""
    render_remembers_all: bool = _since(
        V0_7, "`zmqim render` also remembers --image and --backup-gb"
    )
    """You must add these options to each `render`. Otherwise you get `zmqim:latest`, and the
    default size for backups."""
    restore_keeps_revocations: bool = _since(
        V0_8, "a restore, import or recovery applies later erasures and revocations again"
    )
    """A restore, `zmqim import --onto` and `zmqim recover` need `--reapply` for this. `recover`
    also needs `--backups`."""
    backups_need_mounts: bool = _since(
        V0_8, "a backup refuses a folder in /mnt or /media at which no disk is mounted"
    )
    """A backup expects only the mounts that are configured, or that it has seen."""
    undo_is_final: bool = _since(V0_8, "a second `zmqim apply --undo` changes nothing")
    """A second undo makes the change again. To watch an interrupted undo, apply `run/topology.toml`
    of the data folder."""
    lost_data_stops_start: bool = _since(
        V0_8, "a server that has lost its data does not start as an empty chat"
    )
    """The server warns and starts, unless the topology has `domain`."""
    jwt_secret_per_line: bool = _since(
        V0_8, "each line of the JWT secret is a secret, so that it can change without a logout"
    )
    """The whole file is one secret, and `zmqim check` warns of several lines."""
    dangers_are_problems: bool = _since(
        V0_8, "`zmqim status --check` also fails for backups, all disks and the public certificate"
    )
    """Problems of backups, of the public certificate, and of a disk that no storage node watches
    are only notes."""
    refused_events_keep_order: bool = _since(
        V0_8, "a message that a webhook refuses stays ahead of the later messages of its channel"
    )
    """Later events can overtake an event that the application has rejected twice while it accepted
    others."""
    offline_skips_hidden: bool = _since(
        V0_8, "msg.offline leaves out blocked senders' messages, and deleted or expired ones"
    )
    """`msg.offline` has these messages, and does not wait for a user whose partition is silent."""
    edits_move_mentions: bool = _since(V0_8, "an edit adds and removes mentions")
    """Mentions stay as they were sent."""
    redirects_keep_body: bool = _since(
        V0_8, "webhooks and the datasource follow no redirect that would drop the request's body"
    )
    """Status 301, 302 or 303 causes a GET without the event. A 2xx response to this GET confirms
    the event, so the event is lost."""
    names_begin_empty: bool = _since(
        V0_8, "/channel replaces a disbanded group, and an erased uid leaves all whitelists"
    )
    """A disbanded group, community or topic takes members, and `/channel` opens it again with its
    history. An erased uid leaves whitelists only with `leave_channels`. A person's whitelist
    rejects the uid's next owner as removed."""
    calls_need_audit_entry: bool = _since(
        V0_8, "a call that deletes, bans or mutes runs only after the audit log has its entry"
    )
    """A gateway that dies can lose an entry of the audit log."""
    erasure_empties_group_profiles: bool = _since(
        V0_8, "a group loses the name, avatar and `extra` that an erased user gave it"
    )
    """The group keeps the name, the avatar and `extra`."""
    uncleaned_formats_refused: bool = _since(
        V0_8, "`remove_location` refuses a camera's format that it cannot clean, such as AVI"
    )
    """Files in these formats pass, and keep their location."""
    banned_never_inherit: bool = _since(
        V0_8, "a banned user inherits no group, even if nobody else can"
    )
    """A banned user inherits a group if nobody else can."""
    owners_open_profiles: bool = _since(
        V0_8, "only an act of its owner or of the backend opens a private profile"
    )
    """Anybody who writes to a person, or adds the person to a group, learns the profile.
    `friends_only` prevents both."""
    imports_remove_leavers: bool = _since(
        V0_8, "`zmqim import --onto` removes a member who has left before it adds new messages"
    )
    """The member stays and reads the new messages, unless you add `--apply-changes`."""
    deleted_accounts_refuse: bool = _since(
        V0_9, "a user's message to a deleted account is rejected until the uid has a new owner"
    )
    """The message is stored, and the next owner of the uid reads it."""


NO_BEHAVIOURS: Final = Behaviours()


def behaviours_of(release: Release) -> dict[str, str]:
    """Return the behaviours that the defaults of `release` added: the effect of each, by name."""
    return {
        one.name: one.metadata["effect"]
        for one in fields(Behaviours)
        if one.metadata["release"] is release
    }
