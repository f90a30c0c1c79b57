"""Rules of erasure jobs. `zmqim.background.erasure` does their work."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from zmqim.chat.encoding import encode
from zmqim.chat.features.deletions.model import USER_INDEX
from zmqim.chat.features.erasure_jobs.model import (
    JOB_ROWS_MAX,
    LAST_PURGE,
    MAKER,
    OPEN_JOB,
    WAITING,
    ErasureJob,
    ErasureJobQuery,
    LeaseErasureJob,
    MadeGroups,
    MadeGroupsQuery,
    OpenJobs,
    OpenJobsQuery,
    StartErasureJob,
)
from zmqim.chat.features.erasure_jobs.rows import decode_job, open_job
from zmqim.chat.features.users.endings import count_ending
from zmqim.chat.features.users.model import SetUser, User
from zmqim.chat.machine.rows.keys import key_above
from zmqim.chat.machine.rules import Change, Rules
from zmqim.chat.machine.tables import Tables
from zmqim.ids import ms_of


def _start(state: Tables, start: StartErasureJob) -> Change:
    uid = start.uid
    job = open_job(state, uid)
    if job is None or (start.is_purge and not job.is_purge):
        # The run of a plain erasure loses its job, but may work until its lease ends.
        renewed = 0 if job is None else job.renewed
        job = ErasureJob(WAITING, start.is_purge, ms_of(state.applied.hlc), renewed=renewed)
        state.rows.put(OPEN_JOB, (uid,), encode(job))
    if not start.is_purge:
        return Change(result=job)
    user = state.users.find(uid) or User()
    ban = SetUser(uid, True, user.send_ban, user.allow_stranger)
    notice = state.users.set_bans(state.applied.index, ban)
    count_ending(state, notice)
    return Change(notice, result=job)


def _lease(state: Tables, lease: LeaseErasureJob) -> ErasureJob:
    job = open_job(state, lease.uid)
    if job is None:
        return ErasureJob()
    if lease.runner != job.runner and (lease.step != WAITING or lease.renewed != job.renewed):
        return job
    job = replace(
        job,
        step=lease.step,
        groups=max(job.groups, lease.groups),
        channels=max(job.channels, lease.channels),
        problem=lease.problem,
        runner=lease.runner,
        renewed=state.applied.index,
        number=max(job.number, lease.number),
    )
    state.rows.put(OPEN_JOB, (lease.uid,), encode(job))
    return job


def _job(state: Tables, query: ErasureJobQuery, hlc: int) -> ErasureJob:
    body = state.rows.get(OPEN_JOB, (query.uid,)) or state.rows.get(LAST_PURGE, (query.uid,))
    return ErasureJob() if body is None else decode_job(body)


def _open_jobs(state: Tables, query: OpenJobsQuery, hlc: int) -> OpenJobs:
    return OpenJobs([key[0] for key, _ in state.rows.scan(OPEN_JOB, (), JOB_ROWS_MAX)])


def _made_groups(state: Tables, query: MadeGroupsQuery, hlc: int) -> MadeGroups:
    prefix = state.keys.prefix
    index = prefix + USER_INDEX.key_of(query.uid)
    start = index + max(MAKER.tag, query.after + b"\0")
    stop = key_above(index + MAKER.tag)
    rows = state.view.scan(start, stop, limit=JOB_ROWS_MAX) if start < stop else []
    keys = [key[len(index) :] for key, _ in rows]
    bodies = [state.view.get(prefix + key) for key in keys]
    following = keys[-1] if len(keys) == JOB_ROWS_MAX else b""
    return MadeGroups([body.decode() for body in bodies if body], following)


RULES: Final[Rules] = Rules(
    operations={StartErasureJob: _start, LeaseErasureJob: _lease},
    queries={ErasureJobQuery: _job, OpenJobsQuery: _open_jobs, MadeGroupsQuery: _made_groups},
)
