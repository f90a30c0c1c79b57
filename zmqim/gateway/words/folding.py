"""Folds a text and a listed word in the same way, so that a search for substrings compares them.

The result has a space before and after each word. In a script without spaces, each character is a
word. So "Ｂad-Word" becomes " bad word ", and "赌博" becomes " 赌 博 ".
"""

from __future__ import annotations

import re
from typing import Final
from unicodedata import category, normalize

CACHED_CHARACTERS_MAX: Final = 50_000
"""Maximum number of characters whose folded form is cached. When reached: the cache is emptied."""

_UNSPACED: Final = re.compile(
    "[\u0e00-\u11ff\u1780-\u17ff\u2e80-\ua4cf\uac00-\ud7ff\uf900-\ufaff\U00020000-\U0003ffff]"
)
"""Chinese, Japanese, Thai and their neighbours. Korean too, because it attaches its particles."""
_FILLERS: Final = "\u034f\u115f\u1160\u17b4\u17b5\u180b\u180c\u180d\u2800\u3164\uffa0"
"""Invisible characters that Unicode counts as letters, marks or symbols."""
_SELECTORS: Final = re.compile("[\ufe00-\ufe0f\U000e0000-\U000e0fff]")
_ACCENTS: Final = re.compile("[\u0300-\u036f\u0488\u0489\u1ab0-\u1aff\u1dc0-\u1dff\u20d0-\u20f0]")
"""Marks that are left when all letters are composed, such as a stroke through each letter. An
accent that belongs to its letter stays, because it makes another word in Vietnamese."""
_STOPS: Final = "\u3001\u3002\uff01\uff0c\uff1b\uff1f"
"""Chinese punctuation. No word goes across it."""
_STOP: Final = "\uffff"
_LOOK_ALIKES: Final = str.maketrans(
    "\u0430\u0441\u0435\u04bb\u0456\u0458\u043a\u043e\u0440\u0455\u0445\u0443"  # Cyrillic
    "\u03b1\u03b9\u03ba\u03bd\u03bf\u03c1\u03c5\u03c7"  # Greek
    "\u0131\u0261",
    "acehijkopsxyaikvopuxig",
)
_ASCII: Final = bytes(
    ord(one.lower() if one.isascii() and one.isalnum() else " ") for one in map(chr, range(256))
)


class _Plain(dict[int, str]):
    """A table for `str.translate` that removes invisible characters, width and case."""

    def __missing__(self, code: int) -> str:
        if len(self) >= CACHED_CHARACTERS_MAX:
            self.clear()
        character, kind = chr(code), category(chr(code))
        is_control = kind in ("Cc", "Cf", "Cs") and not character.isspace()
        if is_control or character in _FILLERS + _STOP or _SELECTORS.match(character):
            self[code] = ""
        else:
            self[code] = _STOP if character in _STOPS else normalize("NFKC", character).casefold()
        return self[code]


class _Spaced(dict[int, str]):
    """A table for `str.translate` that puts spaces between the words."""

    def __missing__(self, code: int) -> str:
        if len(self) >= CACHED_CHARACTERS_MAX:
            self.clear()
        character, kind = chr(code), category(chr(code))
        if _ACCENTS.match(character):
            self[code] = ""
        elif kind[0] in "LMN" and not _UNSPACED.match(character):
            self[code] = character.translate(_LOOK_ALIKES)
        else:
            self[code] = f" {character} " if kind[0] in "LMN" or character == _STOP else " "
        return self[code]


_PLAIN: Final = _Plain()
_SPACED: Final = _Spaced()


def folded(text: str) -> str:
    """Return the folded form of a text. Each character of the result is one byte of UTF-8, because
    the automaton is slow at a state with thousands of successors."""
    if text.isascii() and text.isprintable():
        words = text.encode().translate(_ASCII).split()
    else:
        words = normalize("NFC", text.translate(_PLAIN)).translate(_SPACED).encode().split()
    return f" {b' '.join(words).decode('latin-1')} "
