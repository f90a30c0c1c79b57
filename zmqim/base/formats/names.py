"""Cleans the names that users choose. javascript/src/client/names.js has the same rules."""

from __future__ import annotations

import re
from typing import Final
from unicodedata import category

NAME_CHARACTERS_MAX: Final = 255
"""Maximum length of a file's name. When reached: the name loses letters before its extension."""

FILLERS: Final = "\u034f\u115f\u1160\u17b4\u17b5\u180b\u180c\u180d\u2800\u3164\uffa0"
"""Invisible characters that Unicode counts as letters, marks or symbols."""

_CONTROL: Final = re.compile("[\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ud800-\udfff]")
"""Characters that break a line, steer a terminal, or change the direction of the text around
them."""
_DIRECTION_MARKS: Final = re.compile("[\u061c\u200e\u200f]")
"""These marks can only reorder neighbours. In a file's name, that is enough to move the
extension."""
_DIRECTION_CONTROLS: Final = re.compile("[\u202a-\u202e\u2066-\u2069]")
"""Address books and chat programs put these around a name, and a copy of the name keeps them."""
_ENDING_CHARACTERS: Final = 16


def is_plain(text: str) -> bool:
    """Return True if the text has no control character that breaks a line, steers a terminal or
    changes the text's direction."""
    return not _CONTROL.search(text)


def plain_line(text: str) -> str:
    """Return a name or an id as one line that cannot change the direction of the text around it."""
    return _CONTROL.sub("", text)


def profile_name(name: str) -> str:
    """Return a pasted name without the invisible characters for text direction that other programs
    put around it. Return "" if nothing of the name is visible, so that apps show the id instead."""
    # Besides the fillers: spaces, format characters, and marks that have no letter to sit on.
    if all(one in FILLERS or category(one) in ("Zs", "Cf", "Mn") for one in name):
        return ""
    return _DIRECTION_CONTROLS.sub("", name)


def plain_file_name(name: str) -> str:
    """Return a name without folders, and without characters that hide its true extension. Shorten a
    long name in the middle, so that its extension stays. Return "" if only dots remain."""
    name = _DIRECTION_MARKS.sub("", plain_line(re.split(r"[/\\]", name)[-1])).strip()
    if len(name) > NAME_CHARACTERS_MAX:
        name = name[: NAME_CHARACTERS_MAX - _ENDING_CHARACTERS] + name[-_ENDING_CHARACTERS:]
    return name if name.strip(".") else ""
