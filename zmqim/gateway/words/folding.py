"""Folds a text and a listed word in the same way, so that a search for substrings compares them.

The result has a space before and after each word. In a script without spaces, each character is a
word. So "Ｂad-Word" becomes " bad word ", and "赌博" becomes " 赌 博 ".
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Final
from unicodedata import category, normalize

from zmqim.base.formats.names import FILLERS

CACHED_CHARACTERS_MAX: Final = 50_000
"""Maximum number of characters whose folded form is cached. When reached: the cache is emptied."""

_UNSPACED: Final = re.compile(
    "[\u0e00-\u11ff\u1780-\u17ff\u2e80-\ua4cf\uac00-\ud7ff\uf900-\ufaff\U00020000-\U0003ffff]"
)
"""Chinese, Japanese, Thai and their neighbours. Korean too, because it attaches its particles."""
_SELECTORS: Final = re.compile("[\ufe00-\ufe0f\U000e0000-\U000e0fff]")
ACCENTS: Final = re.compile("[\u0300-\u036f\u0488\u0489\u1ab0-\u1aff\u1dc0-\u1dff\u20d0-\u20f0]")
"""Marks that are left when all letters are composed, such as a stroke through each letter. An
accent that belongs to its letter stays, because it makes another word in Vietnamese."""
_STOPS: Final = "\u3001\u3002\uff01\uff0c\uff1b\uff1f"
"""Chinese punctuation. No word goes across it."""
STOP: Final = "\uffff"
BLANK: Final = "\0"
"""The token for the white space between two others."""
_OWN_CASES: Final = {"ß": "ß", "\u1e9e": "ß", "\u0130": "i"}
_COMBINING: Final = "+"
_LOOK_ALIKES: Final = str.maketrans(
    "\u0430\u0441\u0435\u04bb\u0456\u0458\u043a\u043e\u0440\u0455\u0445\u0443"  # Cyrillic
    "\u03b1\u03b9\u03ba\u03bd\u03bf\u03c1\u03c5\u03c7"  # Greek
    "\u0131\u0261",
    "acehijkopsxyaikvopuxig",
)
_ASCII: Final = bytes(
    ord(one.lower() if one.isascii() and one.isalnum() else " ") for one in map(chr, range(256))
)
_ASCII_CONTROLS: Final = bytes(code for code in (*range(32), 127) if not chr(code).isspace())
_ALL_ASCII: Final = bytes(range(128))
_NOT_USUAL: Final = re.compile(f"[^\x00-\x7f\u4e00-\u9fff{_STOPS}]")
_CHINESE_RUN: Final = re.compile("(?:[\u4e00-\u9fff] )+")


def _plain(character: str) -> str:
    """Return a character without its width and case, or "" if it is invisible. Chinese punctuation
    becomes STOP, a mark that no listed word can span."""
    is_control = category(character) in ("Cc", "Cf", "Cs") and not character.isspace()
    if is_control or character in FILLERS + STOP or _SELECTORS.match(character):
        return ""
    return STOP if character in _STOPS else normalize("NFKC", character).casefold()


def _spaced(character: str) -> str:
    """Return the folded form of a character from `_plain`. Drop an accent, turn STOP into the word
    ".", and turn other signs into a space. A character of a script without spaces becomes a word.
    Cyrillic and Greek look-alikes become Latin letters."""
    if ACCENTS.match(character):
        return ""
    if character == STOP:
        return " . "
    if category(character)[0] not in "LMN":
        return " "
    return f" {character} " if _UNSPACED.match(character) else character.translate(_LOOK_ALIKES)


def _at_once(character: str) -> str:
    """Fold one character in a single step (`_plain`, then `_spaced`), as a fast path. Return
    `_COMBINING` for a mark or a Korean jamo that can combine with the character before it, so that
    the caller takes the slow path."""
    plain = _plain(character)
    if any(category(one)[0] == "M" or "\u1160" <= one <= "\u11ff" for one in plain):
        return _COMBINING
    return "".join(map(_spaced, plain))


def _apart(character: str) -> str:
    """Return a plain character with spaces around it, unless it is a part of a longer word."""
    is_part = category(character)[0] in "LMN" and not _UNSPACED.match(character)
    return character if is_part else f" {character} "


class _Table(dict[int, str]):
    """A table for `str.translate` that remembers the results of a function."""

    def __init__(self, function: Callable[[str], str]) -> None:
        self._function = function

    def __missing__(self, code: int) -> str:
        if len(self) >= CACHED_CHARACTERS_MAX:
            self.clear()
        result = self[code] = self._function(chr(code))
        return result


_PLAIN: Final = _Table(_plain)
_SPACED: Final = _Table(_spaced)
_AT_ONCE: Final = _Table(_at_once)
_SPELLED: Final = _Table(lambda character: _OWN_CASES.get(character) or _plain(character))
_APART: Final = _Table(_apart)


def folded(text: str) -> str:
    """Return the folded form of a text: lower-case words between single spaces, without signs. Each
    character of the result is one byte of UTF-8, because the Aho-Corasick automaton that searches
    it is slow at a state with thousands of successors."""
    if text.isascii():
        spaced = text.encode().translate(_ASCII, _ASCII_CONTROLS)
    else:
        quick = text.translate(_AT_ONCE)
        if _COMBINING in quick:
            quick = normalize("NFC", text.translate(_PLAIN)).translate(_SPACED)
        spaced = quick.encode()
    return f" {b' '.join(spaced.split()).decode('latin-1')} "


def spelled(text: str) -> str:
    """Return a text without case, width and invisible characters, but with its own letters and
    signs."""
    return " ".join(normalize("NFC", text.translate(_SPELLED)).split())


def tokens_of(text: str) -> list[str]:
    """Split a text into words, single signs and BLANK for white space. Case, width and invisible
    characters are removed first."""
    return spelled(text).replace(" ", BLANK).translate(_APART).split()


def sketch_of_text(text: str) -> str | None:
    """Return a *sketch*, a form for a quick first search that is three times as quick to make as
    the folded one: the Latin words, and then all other characters. Return None unless the text has
    only ASCII and usual Chinese."""
    if text.isascii():
        return folded(text)
    if _NOT_USUAL.search(text):
        return None
    data = text.encode()
    words = b" ".join(data.translate(_ASCII, _ASCII_CONTROLS).split())
    return (b" %b %b" % (words, data.translate(None, _ALL_ASCII))).decode("latin-1")


def sketch_of_word(key: str) -> str:
    """Return the search key of the folded word `key` for the quick first search in
    `sketch_of_text`. That is the word's longest run of Chinese characters, or else its Latin words.
    It occurs in the sketch of every text that has the word."""
    run = max(_CHINESE_RUN.findall(key.encode("latin-1").decode()), key=len, default="")
    if run:
        return str(run.replace(" ", "").encode().decode("latin-1"))
    return key.replace(" .", "")
