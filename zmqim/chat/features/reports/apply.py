"""Rules of reports. The gateway checks an admin's role, because the group's partition has it."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from zmqim.chat.codes import ChannelType
from zmqim.chat.encoding import encode
from zmqim.chat.features.announcements.model import announcement
from zmqim.chat.features.messages.model import decode_send
from zmqim.chat.features.owners.model import BeginErasure
from zmqim.chat.features.partition.model import Derived
from zmqim.chat.features.profiles.model import ACCEPTED, Decision
from zmqim.chat.features.reports import model
from zmqim.chat.features.reports.evidence import read_evidence
from zmqim.chat.features.reports.model import (
    ACTION_TAKEN,
    DAY_MS,
    GROUP,
    MESSAGE,
    MODERATION,
    NO_EVIDENCE,
    PAGE_ROWS_MAX,
    REPORT_CREATED,
    REPORT_RESOLVED,
    USER_ERASED,
    WORDS,
    DropOldRecords,
    Evidence,
    EvidenceQuery,
    Filed,
    FileReport,
    OldRecordsQuery,
    Report,
    ReportsPage,
    ReportsQuery,
    ResolveReport,
)
from zmqim.chat.features.reports.old_records import drop_old, find_old
from zmqim.chat.features.reports.rows import (
    ALL,
    OPEN,
    RESOLVED,
    about_user,
    add_report,
    by_reporter,
    by_resolver,
    change_report,
    delete_evidence,
    delete_report,
    evidence_of,
    in_channel,
    listed_report,
    newest,
    oldest_resolved,
    report_at,
    report_count,
    same_source,
    same_target,
)
from zmqim.chat.machine.rules import Change, Rules
from zmqim.chat.machine.tables import Tables
from zmqim.ids import ms_of
from zmqim.limits import PULL_BYTES_MAX

_ANY: Final = [OPEN, RESOLVED]
_SKIPPED_MAX: Final = 2_000
"""Maximum number of reports that a query hides from an admin. When reached: the page ends early."""
_TOO_MANY: Final = "too_many_reports"


def _file(state: Tables, filing: FileReport) -> Change | Filed:
    report, hlc = filing.report, state.applied.hlc
    if _is_erased(state, filing):
        return Filed(0, "user_erased", "the user is being erased, or was erased during the call")
    for earlier in newest(state, same_target(report), _ANY, 1):
        if _is_repeat(state, earlier, filing):
            return Filed(earlier)
    count = model.REPORTS_PER_DAY_MAX
    recent = newest(state, same_source(report), _ANY, count)
    if len(recent) == count and ms_of(hlc) - state.version.latest_ms(recent[-1]) < DAY_MS:
        return Filed(0, _TOO_MANY, f"at most {count} reports are possible in 24 hours")
    full = _full_list(state, report)
    if full:
        oldest = oldest_resolved(state, full)
        if not oldest:
            return Filed(0, _TOO_MANY, "too many reports are open")
        delete_report(state, oldest)
    add_report(state, hlc, report, filing.evidence)
    return Change(None, [_event(REPORT_CREATED, MODERATION, hlc, report)], Filed(hlc))


def _is_erased(state: Tables, filing: FileReport) -> bool:
    """Return True if an erasure of either user has overtaken the report."""
    report, owners = filing.report, state.owners
    if 0 <= filing.target_owner < owners.fence(report.target_uid):
        return True
    return 0 <= filing.reporter_owner < owners.fence(report.reporter)


def _is_repeat(state: Tables, earlier_id: int, filing: FileReport) -> bool:
    """Return True if the earlier report about this user or group is open, or if the earlier report
    about this message has the same version."""
    earlier = listed_report(state, earlier_id)
    if earlier.kind != MESSAGE:
        return not earlier.outcome
    kept, new = evidence_of(state, earlier_id, earlier), filing.evidence
    return kept.message is None or (_payload(kept), kept.stream) == (_payload(new), new.stream)


def _payload(evidence: Evidence) -> bytes:
    return b"" if evidence.message is None else decode_send(evidence.message.operation).payload


def _full_list(state: Tables, report: Report) -> str:
    """Return the name of a list that has no room for the report, or ""."""
    about, count = about_user(report.target_uid), model.REPORTS_OF_USER_MAX
    if len(newest(state, about, _ANY, count)) == count:
        return about
    return ALL if report_count(state) >= model.REPORTS_MAX else ""


def _resolve(state: Tables, resolve: ResolveReport) -> Change | Decision:
    report = report_at(state, resolve.report_id)
    if report is None or (resolve.uid and not _is_for(report, resolve.uid, resolve.channel_id)):
        return Decision("report_not_found", f"there is no report {resolve.report_id}")
    if report.outcome == resolve.outcome:
        return ACCEPTED
    if report.outcome:
        return Decision("already_resolved", f"the report has the outcome {report.outcome}")
    resolved = replace(
        report,
        outcome=resolve.outcome,
        note=resolve.note,
        resolved=state.applied.hlc,
        resolver=resolve.uid,
        resolver_key=resolve.key,
    )
    change_report(state, resolve.report_id, report, resolved)
    event = _event(REPORT_RESOLVED, report.reporter or MODERATION, resolve.report_id, resolved)
    return Change(None, [event], ACCEPTED)


def _is_for(report: Report, admin: str, group_id: str) -> bool:
    """Return True if an admin of this group may see the report."""
    is_there = report.channel_type == ChannelType.GROUP and report.channel_id == group_id
    return is_there and report.kind != GROUP and report.target_uid != admin


def _event(name: str, uid: str, report_id: int, report: Report) -> Derived:
    """Return the event for webhooks, and for the devices of `uid`. No erasure reaches an event, so
    it has no text."""
    body: dict[str, object] = {
        "report_id": str(report_id),
        "kind": report.kind,
        "reason": report.reason,
        "reporter": report.reporter,
        "target_uid": report.target_uid,
        "channel_id": report.channel_id,
        "channel_type": report.channel_type,
        "message_idstr": str(report.message_id or ""),
    }
    if report.outcome:
        body["outcome"] = report.outcome
    return announcement(int(ChannelType.PERSON), f"{uid}@{uid}", uid, name, body)


def _erase(state: Tables, erasure: BeginErasure) -> None:
    """Remove the user's words from all reports, and close the reports about the user. A purge is a
    moderator's measure, so it leaves the evidence."""
    uid, count = erasure.uid, report_count(state)
    if not count:
        return
    for report_id in newest(state, about_user(uid), _ANY, count):
        old = new = listed_report(state, report_id)
        if not erasure.clears:
            delete_evidence(state, report_id, old)
            new = replace(old, comment="") if old.reason == WORDS else old
        if not old.outcome:
            outcome = ACTION_TAKEN if erasure.clears else USER_ERASED
            new = replace(new, outcome=outcome, resolved=state.applied.hlc)
        change_report(state, report_id, old, new)
    for report_id in newest(state, by_reporter(uid), _ANY, count):
        old = listed_report(state, report_id)
        change_report(state, report_id, old, replace(old, reporter="", comment=""))
    for report_id in newest(state, by_resolver(uid), _ANY, count):
        old = listed_report(state, report_id)
        change_report(state, report_id, old, replace(old, resolver="", note=""))


def _page(state: Tables, query: ReportsQuery, hlc: int) -> ReportsPage:
    is_own = bool(query.uid) and not query.channel_id
    is_admin = bool(query.uid) and not is_own
    name = by_reporter(query.uid) if is_own else ALL
    if query.channel_id:
        name = in_channel(query.channel_type, query.channel_id)
    stages = ([OPEN] if query.with_open else []) + ([RESOLVED] if query.with_resolved else [])
    limit = max(1, min(query.limit, PAGE_ROWS_MAX))
    wanted = limit + 1 + (_SKIPPED_MAX if is_admin else 0)
    found: list[tuple[int, Report, Evidence]] = []
    size = 0
    ids = newest(state, name, stages, wanted, query.before)
    for report_id in ids:
        report = listed_report(state, report_id)
        if is_admin and not _is_for(report, query.uid, query.channel_id):
            continue
        if len(found) == limit or size > PULL_BYTES_MAX // 2:
            return ReportsPage(found, found[-1][0])
        evidence = NO_EVIDENCE if is_own else evidence_of(state, report_id, report)
        found.append((report_id, report, evidence))
        size += len(encode(found[-1]))
    return ReportsPage(found, ids[-1] if len(ids) == wanted else 0)


RULES: Final[Rules] = Rules(
    operations={FileReport: _file, ResolveReport: _resolve, DropOldRecords: drop_old},
    queries={EvidenceQuery: read_evidence, ReportsQuery: _page, OldRecordsQuery: find_old},
    before={BeginErasure: _erase},
)
