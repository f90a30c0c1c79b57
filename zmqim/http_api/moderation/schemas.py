"""Requests and responses of the endpoints for reports and the audit log."""

from __future__ import annotations

from typing import Annotated, Any, Literal

from msgspec import UNSET, Meta, Struct, UnsetType

from zmqim.base.formats.json_reader import JsonObject
from zmqim.chat.features.reports.model import COMMENT_CHARACTERS_MAX, PAGE_ROWS_MAX
from zmqim.gateway.stored_message import StoredMessage
from zmqim.http_api.calls.audit import ActionName
from zmqim.http_api.calls.schemas import OptionalText, TypeOfChannel, about
from zmqim.http_api.messages.changes.schemas import Decimal
from zmqim.http_api.users.profile_fields import Avatar, Name

Comment = Annotated[str, Meta(max_length=COMMENT_CHARACTERS_MAX)]
ReportId = Annotated[Decimal, about("The id of the report.")]
NextCursor = Annotated[str, about("The `cursor` of the next page. Empty on the last page.")]
ChannelName = Annotated[
    str, about("The current name of the group or live room. Only an API key gets it.")
]


class CreateReportRequest(JsonObject, kw_only=True):
    """Body of /report/create."""

    reason: Annotated[
        Literal["spam", "harassment", "inappropriate", "illegal", "other"],
        about("The reason for the report."),
    ]
    comment: Annotated[
        Comment, about("The reporter's comment for the moderators and the group's admins.")
    ] = ""
    login_uid: Annotated[OptionalText, about("The reporter. Without it, the backend reports.")] = ""
    channel_id: Annotated[
        OptionalText, about("The reported group, or the channel of the message or user.")
    ] = ""
    channel_type: TypeOfChannel = 2
    message_id: Annotated[Decimal, about("The `message_idstr` of the reported message.")] = 0
    target_uid: Annotated[OptionalText, about("The reported user.")] = ""


class CreatedReport(Struct):
    """Response of /report/create."""

    report_id: Annotated[str, about("The id of the report.")]


class ModeratorRequest(JsonObject, kw_only=True):
    """The fields with which an admin of a group acts."""

    login_uid: Annotated[
        OptionalText,
        about("The acting user, whose permissions apply. Without it, the API key acts."),
    ] = ""
    channel_id: Annotated[
        OptionalText, about("The group or live room. Its admins must send this field.")
    ] = ""
    channel_type: TypeOfChannel = 2


class PageRequest(ModeratorRequest, kw_only=True):
    """The fields that choose a page."""

    cursor: Annotated[
        str, Meta(pattern="^[0-9]{0,19}$"), about("`next_cursor` of the previous page.")
    ] = ""
    limit: Annotated[int, Meta(ge=1, le=PAGE_ROWS_MAX), about("Maximum number of rows.")] = 50

    @property
    def before(self) -> int:
        """The number in `cursor`, or 0. In Python, the pattern also matches a trailing newline."""
        return int(self.cursor.rstrip() or 0)


class ListReportsRequest(PageRequest, kw_only=True):
    """Body of /report/list."""

    status: Annotated[Literal["all", "open", "resolved"], about("Which reports to list.")] = "all"


class ResolveReportRequest(ModeratorRequest, kw_only=True):
    """Body of /report/resolve."""

    report_id: ReportId
    outcome: Annotated[Literal["action_taken", "dismissed"], about("The moderator's decision.")]
    note: Annotated[Comment, about("A note for the reporter.")] = ""


class KeptProfile(Struct):
    """A user or a group at the time of the report."""

    name: Name
    avatar: Avatar


class ShownReport(Struct):
    """One report."""

    report_id: Annotated[str, about("The id of the report.")]
    kind: Annotated[str, about("message, user or group.")]
    reason: Annotated[
        str, about("The reporter's reason, or `words` for a report of the word filter.")
    ]
    comment: Annotated[str, about("The reporter's comment.")]
    reporter: Annotated[
        str,
        about(
            "The reporter's uid. Empty for a backend, the word filter or an erased user, and in "
            "an admin's list."
        ),
    ]
    target_uid: Annotated[str, about("The reported user, or the sender of the message.")]
    channel_id: Annotated[
        str, about("The reported group, or the channel of the message or user. May be empty.")
    ]
    channel_type: Annotated[int, about("The type of that channel, or 0.")]
    message_idstr: Annotated[str, about("The id of the reported message, or empty.")]
    message_seq: Annotated[int, about("Sequence number of the reported message, or 0.")]
    created_at_ms: Annotated[int, about("Time of the report, in milliseconds since 1970.")]
    kept_until_ms: Annotated[
        int, about("Time when the report is deleted, in milliseconds since 1970.")
    ]
    message: Annotated[
        StoredMessage | None, about("The reported version. The reporter does not get it.")
    ]
    profile: Annotated[KeptProfile | None, about("The reported name and avatar.")]
    status: Annotated[str, about("open or resolved.")]
    outcome: Annotated[str, about("action_taken, dismissed or user_erased. Empty while open.")]
    note: Annotated[str, about("The moderator's note for the reporter.")]
    resolved_at_ms: Annotated[int, about("Time of the outcome in milliseconds since 1970, or 0.")]
    resolved_by: Annotated[
        str, about("The admin who resolved the report. The reporter does not get it.")
    ]
    resolved_with_key: Annotated[
        str, about("Name of the API key that resolved the report. Only an API key gets it.")
    ]
    group_outcome: Annotated[
        str, about("The outcome from a group's admin, until an API key resolves the report.")
    ]
    evidence_until_ms: Annotated[
        int,
        about(
            "End of the evidence in milliseconds since 1970, if the reported user has erased "
            "their account. Otherwise 0. Only an API key gets it."
        ),
    ]
    channel_name: ChannelName


class Reports(Struct):
    """A page of reports."""

    reports: Annotated[list[ShownReport], about("The reports, newest first.")]
    next_cursor: NextCursor


class ContextRequest(JsonObject):
    """Body of /report/context."""

    report_id: ReportId


class KeptFile(Struct):
    """A file of a reported message."""

    file_id: Annotated[str, about("The id of the file.")]
    name: Annotated[str, about("The name of the file.")]
    content_type: Annotated[str, about("The media type of the file.")]
    size: Annotated[int, about("Size in bytes.")]
    url: Annotated[str, about("A short-lived URL that needs no API key.")]
    message_seq: Annotated[int, about("Sequence number of the file's message, or 0 for an avatar.")]


class ReportContext(Struct):
    """The messages and files around a report."""

    messages: Annotated[
        list[StoredMessage], about("The reported message and its neighbours, oldest first.")
    ]
    files: Annotated[list[KeptFile], about("The files of the reported message.")]
    neighbour_files: Annotated[list[KeptFile], about("The files of the other messages.")]
    avatar: Annotated[KeptFile | None, about("The reported picture of a user or a group.")]


class AuditRequest(PageRequest, kw_only=True):
    """Body of /audit/list."""

    uid: Annotated[OptionalText, about("Only entries with this user as actor or target.")] = ""


class AuditEntry(Struct):
    """One request that deleted, banned, muted, removed, erased or changed a role."""

    entry_id: Annotated[str, about("The id of the entry.")]
    time_ms: Annotated[int, about("Time of the request, in milliseconds since 1970.")]
    action: Annotated[ActionName, about("The kind of action. Lifting a ban is a `ban` too.")]
    call: Annotated[str, about("The path of the endpoint.")]
    key: Annotated[
        str, about("Name of the API key, as in GET /key. Empty for a request under /me/.")
    ]
    login_uid: Annotated[str, about("The user who acted, or in whose name the key acted.")]
    channel_id: Annotated[
        str, about("The channel of the request. Empty if it concerned only a user.")
    ]
    channel_type: Annotated[int, about("The type of that channel, or 0.")]
    uids: Annotated[list[str], about("The first 200 users whom the request concerned.")]
    uid_count: Annotated[int, about("Number of all these users.")]
    details: Annotated[dict[str, Any], about("The numbers, flags and the role in the request.")]
    is_certain: Annotated[bool, about("False if the outcome is unknown, as after status 503.")]
    channel_name: ChannelName
    effects: Annotated[
        list[str], about("What the request did, such as `unban` or `open_room`. Show this field.")
    ]


class AuditEntries(Struct):
    """A page of the audit log."""

    entries: Annotated[list[AuditEntry], about("The entries, newest first.")]
    next_cursor: NextCursor


class ShownKey(Struct):
    """The API key of a request."""

    name: Annotated[
        str,
        about(
            "The API key's name. The cluster's key is `api_key`, and a listener can also give "
            "`wukongim_key` or `no_key`."
        ),
    ]
    scopes: Annotated[list[str], about("The scopes of the key.")]
    tenant_separator: Annotated[str, about("As in `[chat]`, if it is set.")] | UnsetType = UNSET
