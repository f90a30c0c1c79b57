"""The lines of `secrets.env`, which systemd, Compose and a shell must all read in the same way.

Without quotation marks they differ: Compose replaces `$NAME` and ends a value at ` #`, systemd
drops a backslash, and a shell ends the line at `&`.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Final

from one_server.system import Failure

_LINE: Final = re.compile(
    r"""^[ \t]*(?:export[ \t]+)?(?P<name>[A-Za-z_]\w*)[ \t]*=[ \t]*
    (?:'(?P<single>[^']*)'[ \t]*(?:\#.*)?
      |"(?P<double>(?:[^"\\]|\\[\s\S])*)"[ \t]*(?:\#.*)?
      |(?P<bare>.*?))[ \t\r]*$\n?""",
    re.MULTILINE | re.VERBOSE,
)


def read_variables(text: str) -> dict[str, str]:
    """Return the values of a file. A value without quotation marks counts as it stands."""
    return {line["name"]: _value(line) for line in _LINE.finditer(text)}


def with_variables(text: str, values: Mapping[str, str]) -> str:
    """Return the file with these values. An empty value removes its variable."""
    kept = _LINE.sub(lambda line: "" if line["name"] in values else line[0], text)
    lines = [line_of(name, value) for name, value in values.items() if value]
    return "".join([kept, "\n" if kept and not kept.endswith("\n") else "", *lines])


def with_missing_lines(text: str, other: str) -> str:
    """Return the file with those lines of `other` whose variables it lacks."""
    if not text:
        return other
    known = read_variables(text)
    lines = [line[0].rstrip("\n") for line in _LINE.finditer(other) if line["name"] not in known]
    return "\n".join([text.rstrip("\n"), *lines, ""])


def line_of(name: str, value: str) -> str:
    """Return the line that sets a variable."""
    if not value.isprintable():
        raise Failure(f"{name} has a line break or another control character. Remove it.")
    # Compose takes a backslash before the closing mark for an escape.
    if "'" not in value and not value.endswith("\\"):
        return f"{name}='{value}'\n"
    if "`" in value:  # A shell needs a backslash before it, which Compose would keep.
        raise Failure(f"{name} has ` beside ' or \\. secrets.env cannot hold such a value.")
    escaped = re.sub(r'([\\"$])', r"\\\1", value)
    return f'{name}="{escaped}"\n'


def _value(line: re.Match[str]) -> str:
    if line["double"] is not None:
        return re.sub(r'\\([\\"$`])', r"\1", line["double"])
    return line["bare"] if line["single"] is None else line["single"]
