"""The calls about reports and the audit log."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import Any, Literal, NamedTuple

from zmqim.base.formats.named_tuples import tuple_from, with_later_fields
from zmqim.client.messages import Message, message_of_row

ReportReason = Literal["spam", "harassment", "inappropriate", "illegal", "other"]
"""The reason of an abuse report."""


class Report(NamedTuple):
    """An abuse report."""

    report_id: str
    kind: str
    """"message", "user" or "group"."""
    reason: str
    """The reporter's `ReportReason`, or "words" if the word filter has made the report."""
    comment: str
    reporter: str
    """Empty for a backend, for an erased user, and in the list of a group's admin."""
    target_uid: str
    """The reported user, or the sender of the reported message."""
    channel_id: str
    channel_type: int
    message_seq: int
    created_at_ms: int
    message: Message | None
    """The reported version of the message. The reporter does not get it."""
    profile: dict[str, str] | None
    """The reported `name` and `avatar`."""
    status: str
    """"open" or "resolved"."""
    outcome: str
    """"action_taken", "dismissed" or "user_erased". Empty while the report is open."""
    note: str
    """The moderator's words for the reporter."""
    resolved_by: str
    """The admin who resolved the report."""
    resolved_with_key: str
    """The name of the API key that resolved the report."""
    group_outcome: str = ""
    """The decision of a group's admin, while the report is still open for the operator."""
    evidence_until_ms: int = 0
    """If the reported user has erased the account: the time at which the report loses its evidence.
    Otherwise 0."""
    channel_name: str = ""
    """The present name of the group. Only an API key gets it."""


class _AuditEntry(NamedTuple):
    time_ms: int
    """Milliseconds since 1970."""
    action: str
    """"delete", "ban", "mute", "remove", "role", "disband" or "erase"."""
    call: str
    """The path of the endpoint."""
    key: str
    """The name of the API key. Empty for a user's own request."""
    login_uid: str
    """The user who acted, or in whose name the key acted."""
    channel_id: str
    channel_type: int
    uids: list[str]
    """The first 200 users whom the request concerned."""
    details: dict[str, Any]
    """The numbers, the flags and the role in the request."""
    is_certain: bool
    """False if the request may not have taken effect."""
    channel_name: str = ""
    """The present name of the group. Only an API key gets it."""


@with_later_fields
class AuditEntry(_AuditEntry):
    """An entry of the audit log: a request that deleted, banned, muted, removed, erased or changed
    a role."""

    effects: Sequence[str] = ()
    """The effects of the request, such as "unban" or "open_room"."""


class ReportCalls(ABC):
    """A part of `Backend`. `uid` is the user who acts. With an empty `uid`, the API key acts."""

    @abstractmethod
    async def call(self, path: str, body: dict[str, Any] | list[Any]) -> Any:
        """POST `body` as JSON, and return the answer."""

    async def report(
        self,
        uid: str,
        reason: ReportReason,
        *,
        message: Message | None = None,
        user: str = "",
        group: str = "",
        comment: str = "",
    ) -> str:
        """Report a message, a user or a group, and return the report's id. With `user` and `group`,
        the group's admins see the report about this user."""
        body: dict[str, Any] = {"target_uid": user, "channel_id": group}
        if message is not None:
            body["channel_id"], body["channel_type"] = message.channel_id, message.channel_type
            body["message_id"] = str(message.message_id)
        body |= {"login_uid": uid, "reason": reason, "comment": comment}
        return str((await self.call("/report/create", body))["report_id"])

    async def reports(
        self,
        uid: str,
        group: str = "",
        *,
        status: Literal["all", "open", "resolved"] = "all",
        limit: int = 100,
    ) -> list[Report]:
        """Return the user's newest reports, or those that an admin of `group` sees. With an empty
        `uid`, return the reports of all users."""
        body = {"login_uid": uid, "channel_id": group, "status": status}
        rows = await self._newest("/report/list", body, "reports", limit)
        for row in rows:
            row["message"] = row["message"] and message_of_row(row["message"])
        return [tuple_from(Report, row) for row in rows]

    async def resolve_report(
        self,
        uid: str,
        report: Report,
        outcome: Literal["action_taken", "dismissed"],
        *,
        note: str = "",
    ) -> None:
        """Close a report. The reporter can read `outcome` and `note`."""
        body = {"login_uid": uid, "report_id": report.report_id, "outcome": outcome, "note": note}
        await self.call("/report/resolve", {**body, "channel_id": report.channel_id if uid else ""})

    async def audit_log(
        self, uid: str, group: str = "", *, about: str = "", limit: int = 100
    ) -> list[AuditEntry]:
        """Return the newest audit entries, or those with the user `about` as actor or target. An
        admin must name the `group`."""
        body = {"login_uid": uid, "channel_id": group, "uid": about}
        rows = await self._newest("/audit/list", body, "entries", limit)
        return [tuple_from(AuditEntry, row) for row in rows]

    async def _newest(
        self, path: str, body: dict[str, str], field: str, limit: int
    ) -> list[dict[str, Any]]:
        """Return the first `limit` rows in `field` of a paginated endpoint that lists the newest
        first."""
        rows: list[dict[str, Any]] = []
        cursor = ""
        while len(rows) < limit:
            wanted = min(limit - len(rows), 100)
            page = await self.call(path, {**body, "cursor": cursor, "limit": wanted})
            rows += page[field]
            if not (cursor := page["next_cursor"]):
                break
        return rows
