"""Removes the marks that only decorate an entry: bullets, numbers, brackets and the end of a
sentence. Any other sign belongs to its entry, as in "a$$"."""

from __future__ import annotations

import re
from typing import Final
from unicodedata import east_asian_width

from zmqim.gateway.words.spelling import sign_in

_BULLET: Final = re.compile(
    r"(?:[-*+>\u2013\u2014]\s|[\u00b7\u2022\u2023\u25a0\u25aa\u25cb\u25cf\u25e6\u30fb])\s*"
    r"(?=.*[^\W\d_])"
)
_NUMBER: Final = re.compile(r"[(\uff08]?\d{1,6}[.)\uff09\uff0e](?:\s+|(?=[\u2e80-\ud7ff]))(?=\D)")
"""Latin letters need a blank before them, because "163.com" is no item of a numbered list."""
_BRACKETS: Final = (
    *("[]", "()", "``", "\u00ab\u00bb", "\u2018\u2019", "\u201e\u201c", "\u00a1!", "\u00bf?"),
    *("\u3008\u3009", "\u300a\u300b", "\u300c\u300d", "\u300e\u300f", "\u3010\u3011"),
    *("\uff08\uff09", ("**", "**")),
)
_SENTENCE_ENDS: Final = ".!?\u2026 "
_SURE_WORD_LETTERS: Final = 5
"""In a shorter word, a mark may stand for a letter or be the point, as in "naz!" and "[url]"."""
_LETTERS_PER_WIDE: Final = 3
"""Two Chinese characters make a whole word."""


def is_numbered(lines: list[str]) -> bool:
    """Return True if most lines begin with a number, as in "1. casino"."""
    numbered = sum(_NUMBER.match(one) is not None for one in lines if not one.isalpha())
    return numbered > 1 and 2 * numbered > len(lines)


def without_bullet(line: str, *, has_numbers: bool) -> str:
    """Return "casino" for "- casino", and in a numbered list also for "1. casino"."""
    found = _BULLET.match(line) or (has_numbers and _NUMBER.match(line))
    return line[found.end() :] if found else line


def undecorated(entry: str) -> str:
    """Return "casino" for "[casino]", and "buy now" for "buy now!"."""
    word = _without_brackets(entry)
    word = _without_brackets(word.rstrip(_SENTENCE_ENDS))
    if sum(any(map(str.isalnum, one)) for one in word.split()) > 1:
        return word
    letters = sum(
        _LETTERS_PER_WIDE if east_asian_width(one) == "W" else 1 for one in word if one.isalpha()
    )
    return word if letters >= _SURE_WORD_LETTERS and not sign_in(word) else entry


def _without_brackets(entry: str) -> str:
    for pair in _BRACKETS:
        opening, closing = pair[0], pair[1]
        if entry.startswith(opening) and entry.endswith(closing):
            inner = entry[len(opening) : -len(closing)]
            return entry if opening in inner else inner.strip()
    return entry
