"""Decides which alert messages a host sends. This module is pure.

A problem must last for its delay, and no other problem (a *cause*) may explain it. Then it gets the
message "began", each day "lasts", and finally "ended". No queue holds messages: each round compares
the problems with the *records* of the messages that the receiver has accepted. A problem's
*subjects* are the processes or hosts that it concerns. So a failed message is simply due again.

A milder cause never hides a worse effect. The message about the cause names the effect too. An
effect that begins after this message gets its own.

A host reports its own problems alone. Problems of the cluster, and problems that all hosts often
have at once, are *shared*. For these, each host posts a *notice* with its observations and records
to the *boards*, which the routers keep in memory. The hosts take turns to send:

1. A host with a due message posts a claim, and reads the board in the same request.
2. It sends only if the board has no other claim. Of two claims, the host whose name sorts later
   yields.
3. It posts the new record, and drops its claim. A dead host's claim expires after a minute.

Without a board, the first live host sends. A host without a majority never speaks for the cluster.
A host that dies between a message and its record causes one repeated message.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Final, NamedTuple

from msgspec.structs import replace

from zmqim.node.alerts.records import Notice, Record, State
from zmqim.node.alerts.status_check import Observation, StatusCheck
from zmqim.node.status.kinds import (
    CUT_OFF,
    DATA_LOST,
    HOST_DOWN,
    KINDS,
    PROCESS_DOWN,
    START_FAILED,
    UNCLEAN_STOP,
)
from zmqim.node.status.problem import Kind

CHECKS_PER_MINUTE: Final = 4
REMINDER_MINUTES: Final = 24 * 60
ONSET_MINUTES: Final = 10
"""A partial cause explains only the problems that begin within this time, or a minute before."""
FLAP_FACTOR: Final = 4
"""Each return of a problem multiplies the time for which it must stay away before it has ended."""
FLAPS_MAX: Final = 4
"""Maximum number of returns that count. When reached: an end waits for 256 minutes."""
RETRY_MINUTES_MAX: Final = 30
"""Maximum pause between two tries of a message. When reached: the pause stops doubling."""
TRIES_MAX: Final = 50
"""Maximum number of tries of a message about a problem that is over. When reached: the message is
dropped."""
SUBJECTS_MAX: Final = 20
"""Maximum number of processes or hosts per kind of problem. When reached: further ones are left
out."""
EFFECTS_MAX: Final = 3
"""Maximum number of worse effects in the message about their cause. When reached: the mildest ones
get their own messages."""


class Stage(StrEnum):
    """The state of a problem, as a message names it."""

    BEGAN = "began"
    LASTS = "lasts"
    ENDED = "ended"


class Message(NamedTuple):
    """A message that is due."""

    kind: Kind
    stage: Stage
    subjects: tuple[str, ...] = ()
    effects: tuple[Kind, ...] = ()
    """The worse problems that this one explains."""


@dataclass(slots=True)
class _Episode:
    """A period in which a problem was observed without a gap of a minute."""

    since: int
    seen_at: int
    lasted_ms: int = 0
    """Time in which the problem existed without a cause."""
    had_cause: bool = False
    """True if a lasting problem has explained this one."""


class Alerter:
    """The alerts of one host. `now` is monotonic, and `wall_ms` is the time of day."""

    def __init__(self, here: str, state: State, minute_ms: int, *, is_unclean: bool) -> None:
        """`here` is this host's name, or empty in a cluster of one host. `state` is the saved state
        of the last run. `minute_ms` is the length of a minute in all delays. `is_unclean` is True
        if the last run ended by a crash or a power cut."""
        self.here = here
        self.minute_ms = minute_ms
        self.can_send = True
        """False if this host has no address for messages."""
        self.has_heartbeat = False
        self._records = {name: one for name, one in state.records.items() if name in KINDS}
        self._was_down = state.was_down or is_unclean
        self._last_check = StatusCheck(frozenset(), serves=False)
        self._began: int | None = None
        self._checked_at = 0
        self._episodes: dict[Observation, _Episode] = {}
        self._suspected_at: dict[str, int] = {}
        """By kind: the time of the last check that saw the problem, or that could not have seen
        it."""
        self._untold: dict[str, tuple[str, ...]] = {}
        """By kind: the subjects of a lasting problem of which the receiver has not heard."""
        self._retries: dict[str, tuple[int, int]] = {}
        """By kind: the number of failed tries, and the time of the next one."""
        self._others: list[Notice] = []
        self._has_board = False
        self._board_since = 0
        """The time at which `_has_board` last changed."""
        self._is_claiming = False

    def state(self, *, is_running: bool) -> State:
        """Return the state to save for the next start."""
        return State(dict(self._records), is_running, self._was_down)

    def see(self, now: int, check: StatusCheck) -> None:
        """Take the result of a status check. Update how long each problem has lasted, and find the
        problems that need a message.

        An episode is a period in which a problem is observed without a gap of a minute. Its time
        counts towards the alert delay only while no cause explains the problem. A problem is *ripe*
        once it has lasted for that delay. With a majority, the observations of the other hosts
        count too.
        """
        if self._began is None:
            self._began = self._checked_at = self._board_since = now
        # Count at most a minute: if this process was paused, it did not see the time in between.
        elapsed, before = min(now - self._checked_at, self.minute_ms), self._checked_at
        self._last_check, self._checked_at = check, now
        observations = set(check.observations)
        if check.has_majority:
            observations.update(one for other in self._others for one in other.observations)
        self._episodes = {
            one: episode
            for one, episode in self._episodes.items()
            if now - episode.seen_at < self.minute_ms or episode.seen_at == before
            if check.has_majority or not KINDS[one.name].is_of_cluster
        }
        lasting = []
        for one in sorted(observations):
            episode = self._episodes.setdefault(one, _Episode(now, now))
            # A problem that comes and goes adds up. Its first observation counts for nothing.
            if episode.since < now and not self._is_ripe(one, episode):
                lasting.append((one, episode))
            episode.seen_at = now
        for one, episode in lasting:
            causes = [
                (cause, its)
                for cause, its in self._causes(one, episode)
                if its.seen_at == now and self._speaks_for(KINDS[cause.name], its, KINDS[one.name])
            ]
            if not causes:
                episode.lasted_ms += elapsed
            elif any(its.had_cause or self._is_ripe(cause, its) for cause, its in causes):
                episode.had_cause = True
        for name in self._records:
            if self._may_last(KINDS[name], observations):
                self._suspected_at[name] = now
        self._find_untold(now)

    def notice(self, now: int, wall_ms: int) -> Notice:
        """Return this host's post for the boards: its observed problems, its records of shared
        problems, and whether it claims the turn to send. Pass the boards' response to `hear`."""
        self._is_claiming = self._wants_turn(now, wall_ms)
        shared = {name: one for name, one in self._records.items() if KINDS[name].is_shared}
        # Leave out CUT_OFF (this host sees no majority). Other hosts would treat it as a cause and
        # suppress their own alerts, while this host may never report it.
        observations = [one for one in self._last_check.observations if one.name != CUT_OFF.name]
        return Notice(self.here, _capped(observations), shared, self._is_claiming)

    def hear(self, now: int, wall_ms: int, board: Sequence[tuple[int, Notice]] | None) -> None:
        """Take the notices from the boards, each with its age in ms. `board` is None if no router
        answered.

        Keep the other hosts' notices that are less than a minute old, without the kinds of problem
        that this release does not know. Adopt newer records from all notices, with this host's
        time, because the clocks of the hosts may differ.
        """
        if self._has_board != (board is not None):
            self._has_board, self._board_since = board is not None, now
        self._others = []
        for age_ms, notice in board or ():
            if notice.host != self.here and age_ms < self.minute_ms:
                known = tuple(one for one in notice.observations if one.name in KINDS)
                self._others.append(replace(notice, observations=known))
            for name, record in notice.records.items():
                self._learn(name, replace(record, wall_ms=wall_ms))

    def has_changed_claim(self, now: int, wall_ms: int) -> bool:
        """Return True if this host must post another notice at once, because it now wants to make
        or drop a claim."""
        return self._is_claiming != self._wants_turn(now, wall_ms)

    def messages(self, now: int, wall_ms: int) -> list[Message]:
        """Return the messages to send now: those about this host's own problems, and one shared
        message if this host has the turn. Report the result of each to `sent` or `failed`."""
        due = list(self._due(now, wall_ms))
        if not self.here:
            return due
        own = [one for one in due if not one.kind.is_shared]
        # One message per turn, so that the claim cannot expire while this host sends.
        shared = [one for one in due if one.kind.is_shared][:1]
        return shared + own if self._has_turn(now) else own

    def refusal(self, wall_ms: int, kind: Kind) -> Message | None:
        """Return the message for a `zmqim up` that cannot start because of the problem `kind`.

        Return None if the receiver already knows of this problem or of its cause. A known problem
        gets a reminder once a day. This alert replaces the pending one about an unclean stop.
        """
        self._was_down = False
        record = self._records.get(kind.name)
        if record and record.is_open:
            return Message(kind, Stage.LASTS) if self._is_day_over(wall_ms, record) else None
        is_explained = any(self._is_open(one) and one.harm >= kind.harm for one in kind.causes)
        return None if is_explained else Message(kind, Stage.BEGAN)

    def sent(self, wall_ms: int, message: Message) -> None:
        """Record that the receiver has accepted a message.

        `flaps` counts how often in a row the problem came back soon after it had ended. Each flap
        delays the next message "ended". `serial` lets the hosts agree on the newest record.
        """
        name = message.kind.name
        last = self._records.get(name)
        flaps = last.flaps if last else 0
        if last and not last.is_open:
            is_back_soon = abs(wall_ms - last.wall_ms) < self._quiet_ms(FLAPS_MAX)
            flaps = min(flaps + 1, FLAPS_MAX) if is_back_soon else 0
        is_open = message.stage is not Stage.ENDED
        serial = last.serial + 1 if last else 1
        effects = tuple(one.name for one in message.effects)
        self._records[name] = Record(serial, is_open, message.subjects, flaps, wall_ms, effects)
        self._untold.pop(name, None)
        self._retries.pop(name, None)
        if is_open:
            self._suspected_at[name] = self._checked_at
        if message.kind is UNCLEAN_STOP:
            self._was_down = False

    def failed(self, now: int, wall_ms: int, message: Message) -> None:
        """Note that a message has failed, and schedule its retry with exponential backoff.

        After TRIES_MAX tries the message is dropped. A dropped "ended" is recorded as sent, so that
        the problem is closed.
        """
        name = message.kind.name
        tries = self._retries.get(name, (0, 0))[0] + 1
        # In the first pause, another host can take the turn.
        minutes = min(1 << min(tries - 1, TRIES_MAX), RETRY_MINUTES_MAX)
        self._retries[name] = tries, now + minutes * self.minute_ms
        if tries >= TRIES_MAX and message.stage is Stage.ENDED:
            self.sent(wall_ms, message)
        elif tries >= TRIES_MAX:
            self._untold.pop(name, None)  # The next check finds it again if it lasts.

    def _causes(
        self, observation: Observation, episode: _Episode
    ) -> Iterator[tuple[Observation, _Episode]]:
        """Yield the other current problems that can explain this one, each with its episode (the
        period in which it was observed).

        A *partial* cause is one beside which the chat may serve for days. Such a cause, and a local
        problem of another host, count only if this problem began at about the same time. That is
        from a minute before the cause until ONSET_MINUTES after it. If this problem is reported per
        subject (`tells_each`), or if neither problem is cluster-wide, both must be on the same
        host.
        """
        kind = KINDS[observation.name]
        names = {cause.name for cause in kind.causes}
        for other, its in self._episodes.items():
            if other.name not in names:
                continue
            cause, is_same_host = KINDS[other.name], other.host == observation.host
            # A full disk can end the processes of its own host, and hold up the whole cluster.
            is_local = kind.tells_each or not (kind.is_of_cluster or cause.is_of_cluster)
            if is_local and not is_same_host:
                continue
            is_total = not cause.is_partial and (cause.is_of_cluster or is_same_host)
            if is_total or -1 <= (episode.since - its.since) / self.minute_ms <= ONSET_MINUTES:
                yield other, its

    def _speaks_for(self, cause: Kind, episode: _Episode, effect: Kind) -> bool:
        """Return True if the message about a cause makes one about its effect needless. `episode`
        is that of the cause. A milder cause must have named the effect, or be about to."""
        if cause.harm >= effect.harm:
            return True
        if self._is_open(cause):
            return effect.name in self._records[cause.name].effects
        return not episode.had_cause

    def _worse_effects(self, cause: Kind) -> tuple[Kind, ...]:
        """Return the present problems that `cause` explains, and that are worse, the worst first.
        Leave out those that have had their own message."""
        effects = dict.fromkeys(
            KINDS[one.name]
            for one, episode in self._episodes.items()
            if episode.seen_at == self._checked_at and KINDS[one.name].harm > cause.harm
            if any(other.name == cause.name for other, _ in self._causes(one, episode))
        )
        untold = [one for one in effects if not self._is_open(one)]
        return tuple(sorted(untold, key=lambda one: -one.harm)[:EFFECTS_MAX])

    def _may_last(self, kind: Kind, observations: Iterable[Observation]) -> bool:
        """Return True if an already reported problem still exists, or if this host cannot tell.
        Meanwhile no message "ended" is sent.

        This host cannot tell while it lacks the majority or the board that it needs to see the
        problem. The same holds while a cause hides the problem, or while the affected process or
        host is down. A *common* kind is a local problem that many hosts often have at once. A
        *partial* cause is too mild to hide anything. Lost data and a failed start last until the
        cluster serves.
        """
        if kind in (DATA_LOST, START_FAILED):
            return not self._last_check.serves
        if kind.is_of_cluster and not self._last_check.has_majority:
            return True
        is_common = kind.is_common and bool(self.here)
        if is_common and not (self._last_check.has_majority and self._has_board):
            return True
        subjects = self._records[kind.name].subjects
        total = {cause.name for cause in kind.causes if not cause.is_partial}
        for one in observations:
            if one.name == kind.name and self._is_mine(one):
                return True
            is_near = one.host in subjects if is_common else one.host == self.here
            if one.name in total and (KINDS[one.name].is_of_cluster or is_near):
                return True
            if is_common and is_near and one.name in (HOST_DOWN.name, PROCESS_DOWN.name):
                return True
            if one.name == PROCESS_DOWN.name and one.subject in subjects:
                return True
            if one.name == HOST_DOWN.name and kind is PROCESS_DOWN:
                return True
        return False

    def _is_mine(self, observation: Observation) -> bool:
        """Return True if this host may report the problem: it is shared, or it is on this host."""
        return KINDS[observation.name].is_shared or observation.host == self.here

    def _find_untold(self, now: int) -> None:
        """Update `_untold`, the problems that need a new message, with their subjects.

        A problem needs one if it has lasted for its delay (it is *ripe*) and the receiver does not
        know it. A known problem needs another message when it gains a subject, if its kind is
        reported per process or host (`tells_each`).
        """
        present: dict[str, set[str]] = {}
        ripe: dict[str, set[str]] = {}
        for one, episode in self._episodes.items():
            if self._is_mine(one) and episode.seen_at == now:
                present.setdefault(one.name, set()).add(one.subject)
                if self._is_ripe(one, episode):
                    ripe.setdefault(one.name, set()).add(one.subject)
        # Keep a host's own past problem, to report it late. Another host may report a shared one.
        self._untold = {
            name: subjects
            for name, subjects in self._untold.items()
            if not (self.here and (KINDS[name].is_shared or name == CUT_OFF.name))
        }
        for name, subjects in ripe.items():
            told = self._records[name].subjects if self._is_open(KINDS[name]) else None
            tells_each = KINDS[name].tells_each or (KINDS[name].is_common and bool(self.here))
            if told is None or (tells_each and not subjects <= {"", *told}):
                named = (*(told or ()), *sorted(present[name].difference(("", *(told or ())))))
                if named[:SUBJECTS_MAX] != told:
                    self._untold[name] = named[:SUBJECTS_MAX]

    def _is_ripe(self, observation: Observation, episode: _Episode) -> bool:
        """Return True if the problem has lasted long enough for an alert. If a cause has explained
        it before, it must last for at least `aftermath_minutes`, because it may need that time to
        clear."""
        kind = KINDS[observation.name]
        minutes = max(kind.minutes, kind.aftermath_minutes if episode.had_cause else 0)
        return episode.lasted_ms >= minutes * self.minute_ms

    def _learn(self, name: str, record: Record) -> None:
        """Adopt another host's record of the problem `name`, if it is newer than this host's
        record. The receiver has then heard of the problem, so drop this host's pending message and
        retry."""
        known = self._records.get(name)
        if name not in KINDS or (known and _order(known) >= _order(record)):
            return
        self._records[name] = record
        self._suspected_at[name] = self._checked_at
        self._untold.pop(name, None)
        self._retries.pop(name, None)
        if name == HOST_DOWN.name and self.here in record.subjects:
            self._was_down = False  # Another host has reported it.

    def _due(self, now: int, wall_ms: int) -> Iterator[Message]:
        """Yield the due message of each kind of problem, unless its retry must wait or it needs a
        majority that this host lacks. Yield nothing without a receiver, or before the first
        check."""
        for kind in KINDS.values() if self.can_send and self._began is not None else ():
            is_waiting = now < self._retries.get(kind.name, (0, now))[1]
            needs_majority = kind.is_shared if self.here else kind.is_of_cluster
            may_speak = self._last_check.has_majority or not needs_majority
            if may_speak and not is_waiting and (message := self._message(now, wall_ms, kind)):
                yield message

    def _message(self, now: int, wall_ms: int, kind: Kind) -> Message | None:
        """Return the message that is due for one kind of problem, or None.

        An unreported problem (`_untold`) gets "began", or "lasts" if only its subjects are new. A
        reported problem gets "ended" once it has stayed away long enough, or else the daily
        reminder "lasts". An unclean stop gets only "ended". CUT_OFF (this host sees no majority) is
        skipped if the operator hears of it in another way.
        """
        assert self._began is not None
        record = self._records.get(kind.name)
        if kind is UNCLEAN_STOP:
            return Message(kind, Stage.ENDED) if self._is_back(now, wall_ms) else None
        if kind.name in self._untold and not (kind is CUT_OFF and self._is_covered()):
            stage = Stage.LASTS if self._is_open(kind) else Stage.BEGAN
            return Message(kind, stage, self._untold[kind.name], self._worse_effects(kind))
        if record is None or not record.is_open:
            return None
        away_ms = self._checked_at - self._suspected_at.get(kind.name, self._began)
        if away_ms >= self._quiet_ms(record.flaps):
            return Message(kind, Stage.ENDED, record.subjects)
        present = [
            one.subject
            for one, episode in self._episodes.items()
            if one.name == kind.name and self._is_mine(one) and episode.seen_at == self._checked_at
        ]
        if present and self._is_day_over(wall_ms, record):
            subjects = tuple(sorted(filter(None, present)))[:SUBJECTS_MAX]
            return Message(kind, Stage.LASTS, subjects, self._worse_effects(kind))
        return None

    def _is_back(self, now: int, wall_ms: int) -> bool:
        """Return True if the message is due that this host is back after an unclean stop, such as a
        crash. The cluster must serve again, and the last such message must not be too recent."""
        assert self._began is not None
        last = self._records.get(UNCLEAN_STOP.name)
        is_too_soon = last and abs(wall_ms - last.wall_ms) < self._quiet_ms(last.flaps)
        # The board must have had time to say that another host has reported this stop.
        is_informed = not self.here or now - self._began >= self.minute_ms
        return self._was_down and self._last_check.serves and is_informed and not is_too_soon

    def _is_covered(self) -> bool:
        """Return True if this host need not report that it is cut off from the majority, because
        the operator hears of it anyway.

        That holds if another host already sees this host as down, or if an earlier live host
        reports the same. It also holds if this host does not serve and has a heartbeat monitor. If
        the other hosts are dead, the pings stop and the monitor alerts. If not, they report this
        host.
        """
        is_heard = any(
            one.name == HOST_DOWN.name and one.host == self.here
            for other in self._others
            for one in other.observations
        )
        live = self._last_check.live_hosts
        return (
            is_heard
            or self.here in live[1:]
            or (self.has_heartbeat and not self._last_check.serves)
        )

    def _wants_turn(self, now: int, wall_ms: int) -> bool:
        """Return True if a shared message is due, and no host with an earlier name claims the
        turn."""
        gives_way = any(other.claims and other.host < self.here for other in self._others)
        return not gives_way and any(one.kind.is_shared for one in self._due(now, wall_ms))

    def _has_turn(self, now: int) -> bool:
        """Return True if this host may send a shared message now."""
        # After the board appears or vanishes, the hosts need a minute to agree on who sends.
        if now - self._board_since < self.minute_ms:
            return False
        if not self._has_board:
            return self._last_check.live_hosts[:1] == (self.here,)
        return self._is_claiming and not any(other.claims for other in self._others)

    def _is_open(self, kind: Kind) -> bool:
        """Return True if the receiver has heard that this problem began, but not that it ended."""
        return kind.name in self._records and self._records[kind.name].is_open

    def _is_day_over(self, wall_ms: int, record: Record) -> bool:
        """Return True if the daily reminder of a problem is due."""
        # A clock that was far ahead must not hold back the reminders for that time.
        return abs(wall_ms - record.wall_ms) >= REMINDER_MINUTES * self.minute_ms

    def _quiet_ms(self, flaps: int) -> int:
        """Return how long a problem must stay away until it counts as ended, after it has come back
        `flaps` times."""
        return int(FLAP_FACTOR**flaps) * self.minute_ms


def _order(record: Record) -> tuple[int, bool, tuple[str, ...]]:
    """Return the key by which all hosts agree on the newest record."""
    return record.serial, record.is_open, record.subjects


def _capped(observations: Iterable[Observation]) -> tuple[Observation, ...]:
    """Return at most SUBJECTS_MAX observations of each kind."""
    by_name: dict[str, list[Observation]] = {}
    for one in sorted(observations):
        by_name.setdefault(one.name, []).append(one)
    return tuple(one for some in by_name.values() for one in some[:SUBJECTS_MAX])
