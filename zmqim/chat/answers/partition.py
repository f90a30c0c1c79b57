"""Answers a probe. The storage splits a `Together`, so it has no answer here."""

from __future__ import annotations

from typing import Final

from zmqim.chat.encoding import Done
from zmqim.chat.features.partition.model import (
    OutboxQuery,
    Probe,
)
from zmqim.chat.machine.rules import QueryRules
from zmqim.chat.machine.tables import Tables


def _position(state: Tables, query: Probe | OutboxQuery, hlc: int) -> Done:
    return Done(state.applied.index)


ANSWERS: Final[QueryRules] = {Probe: _position, OutboxQuery: _position}
