"""The type of a named problem. `zmqim.node.status.kinds` lists the names.

A problem has two texts. `zmqim status` shows its sentence, which may quote a path or the answer of
an application. An alert leaves the host, so it has only the fixed words of the problem's kind, and
names from the topology.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import KW_ONLY, dataclass
from typing import Any, NamedTuple

from zmqim.topology.behaviours import Behaviours


def always(behaviours: Behaviours) -> bool:
    """Return True: the kind has failed `status --check` in each release."""
    return True


def never(behaviours: Behaviours) -> bool:
    """Return False: `status` shows the kind as a note."""
    return False


def with_new_defaults(behaviours: Behaviours) -> bool:
    """Return True if the topology has the defaults of 0.8."""
    return behaviours.dangers_are_problems


@dataclass(frozen=True, slots=True)
class Kind:
    """A row of the list of problems."""

    name: str
    """The stable name in alerts, in `zmqim_alert` and in `status --json`."""
    what: str
    """The problem in one fixed sentence."""
    step: str
    """What the reader of the alert does next."""
    _: KW_ONLY
    minutes: int = 1
    """Time for which the problem must last before a person hears of it."""
    is_of_cluster: bool = False
    """True if several hosts see the problem, and only one of them must tell it."""
    causes: tuple[Kind, ...] = ()
    """The kinds that can cause this one. While one of them lasts, this one sends no message."""
    fails_check: Callable[[Behaviours], bool] = with_new_defaults
    """Tells whether `status` shows a problem or only a note. Both send alerts."""
    begins: str = ""
    """A pattern for the start of the sentences with which a process reports this kind."""


class Problem(NamedTuple):
    """A problem that exists now."""

    kind: Kind
    sentence: str
    """The line in `zmqim status`."""
    subjects: tuple[str, ...] = ()
    """The processes or hosts that have the problem. Alerts quote them, so they are no free text."""


def add_problems(found: dict[str, Any], behaviours: Behaviours, more: Iterable[Problem]) -> None:
    """Add problems to the content of `zmqim status --json`."""
    for kind, sentence, subjects in more:
        found["problems" if kind.fails_check(behaviours) else "notes"].append(sentence)
        found["alerts"].append({"name": kind.name, "subjects": list(subjects), "text": sentence})
