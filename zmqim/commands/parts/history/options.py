"""Checks the options of `zmqim import` that concern its inputs."""

from __future__ import annotations

import codecs
import os
from collections.abc import Mapping
from datetime import UTC, tzinfo
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError, available_timezones

from zmqim.base.formats.toml_tables import did_you_mean
from zmqim.errors import UsageError
from zmqim.ops.exporting.export import LINES_NAME
from zmqim.ops.importing.notes import BY_NAME, RETENTION, Reason
from zmqim.ops.importing.readers.choices import Choices
from zmqim.ops.importing.readers.tables.columns import FIELDS
from zmqim.ops.importing.readers.times import fixed_zone


def choices_of(arguments: Mapping[str, Any]) -> Choices:
    """Return how the input files are to be read: time zone, date order, encoding, and CSV options.
    Raise `UsageError` for a wrong value, or for an option that needs --onto."""
    if not arguments["--onto"]:
        of_restore = (
            "--reapply",
            "--old-data",
            "--bring-back",
            "--bring-back-removed",
            "--as-it-was",
        )
        for option in ("--name", "--also", "--reuse-files", "--apply-changes", *of_restore):
            if arguments[option]:
                raise UsageError(f"{option} needs --onto.", hint="Name the folder of backups.")
    return Choices(
        timezone=_zone_of(arguments["--timezone"]) if arguments["--timezone"] else None,
        date_order=_one_of(arguments, "--date-order", "dmy", "mdy", "ymd"),
        double_hour=_one_of(arguments, "--double-hour", "first", "second"),
        encoding=_encoding_of(arguments["--encoding"]) if arguments["--encoding"] else "",
        columns=tuple([_pair_of(one) for one in dict.fromkeys(arguments["--column"])]),
        null=arguments["--null"],
        backslash=_one_of(arguments, "--backslash", "escape", "text"),
    )


def accepted_of(arguments: Mapping[str, Any]) -> frozenset[Reason]:
    """Return the reasons for lost or changed content that the operator accepts, so that they do not
    stop the import. Raise `UsageError` for an unknown name."""
    accepted = {RETENTION} if arguments["--accept-retention"] else set()
    for name in ",".join(arguments["--accept"]).replace(",", " ").split():
        if name not in BY_NAME:
            raise UsageError(
                f"--accept {name!r} names no reason{did_you_mean(name, list(BY_NAME))}.",
                hint="Run with --dry-run. Each note has its name in brackets.",
            )
        accepted.add(BY_NAME[name])
    return frozenset(accepted)


def input_paths(arguments: Mapping[str, Any]) -> tuple[list[Path], list[Path], Path | None]:
    """Return the input files, the tables of --members, and the id mapping of --map or None. Raise
    `UsageError` for a path that the import cannot read."""
    members = list(dict.fromkeys([_existing(one) for one in arguments["--members"]]))
    files = [path for one in arguments["FILE"] if (path := _existing(one)) not in members]
    # `zmqim export` writes a folder. Any other folder counts as an export of Slack.
    files = [one / LINES_NAME if os.path.isfile(one / LINES_NAME) else one for one in files]
    return files, members, _existing(arguments["--map"]) if arguments["--map"] else None


def _existing(name: str) -> Path:
    if not os.path.exists(name):
        raise UsageError(f"There is no file {name!r}.", hint="Check the path.")
    if not os.path.isfile(name) and not os.path.isdir(name):
        raise UsageError(
            f"{name!r} is a pipe or a device.",
            hint="Save it as a file, because the import reads its start more than once.",
        )
    return Path(name)


def _one_of(arguments: Mapping[str, Any], option: str, *allowed: str) -> str:
    """Return an option's value in lower case, or "" if it is not given. Raise UsageError unless it
    is `allowed`."""
    value: str = (arguments[option] or "").lower()
    if value and value not in allowed:
        raise UsageError(f"{option} is {value!r}.", hint=f"Write {' or '.join(allowed)}.")
    return value


def _zone_of(name: str) -> tzinfo:
    if name.upper() in ("UTC", "Z"):
        return UTC
    try:
        return fixed_zone(name) or ZoneInfo(name)
    except (ZoneInfoNotFoundError, ValueError, OSError):
        known = sorted(available_timezones())
    raise UsageError(
        f"There is no time zone {name!r}{did_you_mean(name, known)}.",
        hint="Write a name such as Europe/Berlin, or an offset such as +08:00."
        if known
        else "This machine has no names of zones. Run `pip install tzdata`.",
    )


def _encoding_of(name: str) -> str:
    """Return Python's name for the text encoding of --encoding, or for its common superset. Raise
    UsageError for an unknown one."""
    try:
        "".encode(name)  # This refuses codecs such as base64, too.
        b"a".decode(name, "replace")
    except (LookupError, ValueError):
        raise UsageError(
            f"There is no encoding {name!r}.", hint="Write a name such as cp1252 or gb18030."
        ) from None
    found = codecs.lookup(name).name
    # Windows calls these supersets by the older names.
    return {"iso8859-1": "cp1252", "gb2312": "gb18030", "shift_jis": "cp932"}.get(found, found)


def _pair_of(text: str) -> tuple[str, str]:
    """Split a value of --column, ``FIELD=COLUMN``. Raise UsageError for an unknown field."""
    field, equals, column = text.partition("=")
    field = field.strip().lower()
    if not equals or field not in FIELDS:
        raise UsageError(
            f"--column {text!r} names no field{did_you_mean(field, FIELDS) if equals else ''}.",
            hint=f"Write FIELD=COLUMN, as in text=body. The fields are {', '.join(FIELDS)}.",
        )
    return field, column.strip()
