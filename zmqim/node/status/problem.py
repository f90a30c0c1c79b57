"""The type of a named problem. `zmqim.node.status.kinds` lists the names.

A problem has two texts. `zmqim status` shows its description, which may quote a path or the answer
of an application. An alert leaves the host, so it has only the fixed text of the problem's kind,
and names from the topology.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import KW_ONLY, dataclass
from enum import IntEnum
from typing import Any, NamedTuple

from zmqim.topology.behaviours import Behaviours


def always(behaviours: Behaviours) -> bool:
    """Return True. As the `fails_check` of a kind, this makes it fail `zmqim status --check` with
    any `defaults` of the topology."""
    return True


def never(behaviours: Behaviours) -> bool:
    """Return False. As the `fails_check` of a kind, this makes it only a note, which does not fail
    `zmqim status --check`."""
    return False


def with_new_defaults(behaviours: Behaviours) -> bool:
    """Return True if the topology has the `defaults` of 0.8 or later. As the `fails_check` of a
    kind, this makes it fail `zmqim status --check` only then."""
    return behaviours.dangers_are_problems


class Harm(IntEnum):
    """How bad a problem is. The alert about a cause never hides an effect with more harm."""

    RISK = 0
    """Everything still works."""
    FAULT = 1
    """A part fails."""
    NO_NEW_BACKUP = 2
    NO_GOOD_COPY = 3
    """The existing data or backups may be unusable."""
    OUTAGE = 4
    """Users cannot chat."""


@dataclass(frozen=True, slots=True)
class Kind:
    """A row of the list of problems."""

    name: str
    """The stable name in alerts, in `zmqim_alert` and in `status --json`."""
    what: str
    """The problem in one fixed sentence."""
    advice: str
    """What the reader of the alert should do first."""
    _: KW_ONLY
    minutes: int = 1
    """Time for which the problem must last before a person hears of it. A problem of the cluster
    needs up to 2 minutes more if its sender fails, and a message must come within 5."""
    is_of_cluster: bool = False
    """True if several hosts see the problem, and only one of them must report it."""
    is_common: bool = False
    """True if a host has this problem by itself, but one cause often gives it to all hosts. Then
    one message names them all."""
    causes: tuple[Kind, ...] = ()
    """The kinds that can cause this one. While one of them lasts, this one sends no message. If
    the cause has less `harm`, this holds only if its message names this kind too."""
    harm: Harm = Harm.FAULT
    aftermath_minutes: int = 3
    """Time for which the problem must outlast its cause, before it counts on its own."""
    is_partial: bool = False
    """True if the chat may serve for days beside this problem. Then it counts only as the cause of
    problems that begin at about the same time."""
    tells_each: bool = False
    """True if a further process or host with this problem is worth a further message."""
    fails_check: Callable[[Behaviours], bool] = with_new_defaults
    """Tells whether `status` shows a problem or only a note. Both send alerts."""
    is_in_status: bool = True
    """False if only alerts report this kind, and `zmqim status` never shows it."""
    begins: str = ""
    """A pattern for the start of the descriptions with which a process reports this kind."""

    @property
    def step(self) -> str:
        """The next step in an alert: the advice, and the place of the runbook."""
        return f"{self.advice} See docs/reference/alerts.md#{self.name}"

    @property
    def is_shared(self) -> bool:
        """True if the hosts agree on one sender for this kind."""
        return self.is_of_cluster or self.is_common


class Problem(NamedTuple):
    """A problem that exists now."""

    kind: Kind
    description: str
    """The line in `zmqim status`."""
    subjects: tuple[str, ...] = ()
    """The processes or hosts that have the problem. Alerts quote them, so they are no free text."""


def add_problems(found: dict[str, Any], behaviours: Behaviours, more: Iterable[Problem]) -> None:
    """Add problems to `found`, the content of `zmqim status --json`. A problem goes under
    "problems" if its kind fails `status --check` with these behaviours, and otherwise under
    "notes"."""
    for problem in more:
        add_named(found, "problems" if problem.kind.fails_check(behaviours) else "notes", [problem])


def add_named(found: dict[str, Any], key: str, more: Iterable[Problem]) -> None:
    """Add the descriptions under `key`, "problems" or "notes", and the names under "alerts"."""
    for kind, description, subjects in more:
        found[key].append(description)
        found["alerts"].append({"name": kind.name, "subjects": list(subjects), "text": description})


def of_kind(kind: Kind, descriptions: Iterable[str]) -> list[Problem]:
    """Return a problem for each description."""
    return [Problem(kind, description) for description in descriptions]
