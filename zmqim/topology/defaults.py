"""The key `defaults`, which gives a topology the values that a release advises (ADR 0040)."""

from __future__ import annotations

from typing import Final

from zmqim.formats.toml_tables import Table
from zmqim.releases import CURRENT, RELEASES, Advice, Release
from zmqim.topology.behaviours import Behaviours, behaviours_of

KEY: Final = "defaults"
LINE: Final = f'{KEY} = "{CURRENT.name}"'
"""The line that a new topology gets."""

_ADVISING: Final = tuple(one for one in RELEASES if one.advised or behaviours_of(one))
_ALWAYS_IN_EFFECT: Final = ("chat", "me")
"""Any other table switches a part of zmqim on, so the defaults never add it."""


def read_defaults(root: Table) -> tuple[str, Behaviours]:
    """Return the release that `defaults` names, or an empty string, and its behaviours. Add the
    advised values to `root`, so that the readers of the tables find them like written ones."""
    name = _read_name(root)
    chosen = _up_to(name)
    # The latest release goes first, because the first value of a key stays.
    for release in reversed(chosen):
        for advice in release.advised:
            if _applies(advice, root):
                root.add(advice.table, advice.key, advice.value)
    return name, Behaviours(**{one: True for release in chosen for one in behaviours_of(release)})


def _read_name(root: Table) -> str:
    name, names = root.get(KEY), [one.name for one in _ADVISING]
    if name is None:
        return ""
    if isinstance(name, str) and name in names:
        return name
    root.fault(KEY, f"must name a release: write {LINE}")
    return ""


def _up_to(name: str) -> tuple[Release, ...]:
    """Return the releases whose defaults a topology with ``defaults = name`` gets."""
    names = ["", *(one.name for one in _ADVISING)]
    return _ADVISING[: names.index(name)]


def _applies(advice: Advice, root: Table) -> bool:
    """Return True if the advice's table is in effect, and no key of it decides otherwise."""
    written = root.get(advice.table)
    if written is None:
        return advice.table in _ALWAYS_IN_EFFECT
    if not isinstance(written, dict) or advice.key in written:
        return False
    return not advice.needs or written.get(advice.needs) is not False
