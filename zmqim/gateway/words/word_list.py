"""Finds listed words in the texts of a user. It changes no text, so a retry stays the same."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable
from typing import Final, NamedTuple

import ahocorasick

from zmqim.chat.codes import Reason
from zmqim.chat.features.allowances.refusal import Refusal
from zmqim.gateway.words.folding import folded, sketch_of_text, sketch_of_word

FORBIDDEN_WORD: Final = Refusal(
    int(Reason.NOT_ALLOWED),
    "forbidden_word",
    "the text has a word that is not allowed",
    "words_file",
)
REPORTED_WORDS_MAX: Final = 10
"""Maximum number of words that a report names. When reached: it leaves out the others."""

_ALLOW, _REPORT, _REFUSE = range(3)
_PREFIXES: Final = {"allow": _ALLOW, "report": _REPORT}
_MARKUP: Final = dict.fromkeys(map(ord, "*_~`|"))
_ESCAPE: Final = re.compile(r"\\u([0-9a-fA-F]{4})|\\.")
_values_of: Final = json.JSONDecoder(
    object_pairs_hook=lambda pairs: [value for _, value in pairs], strict=False
).decode
"""Keeps each value of a repeated key, because clients differ in which one they show."""


class Finding(NamedTuple):
    """The listed words in some texts."""

    is_refused: bool
    words: list[str]

    @property
    def comment(self) -> str:
        """The text for a report."""
        return ", ".join(self.words[:REPORTED_WORDS_MAX])


class _Entry(NamedTuple):
    action: int
    length: int
    word: str


class WordList:
    """The words of one file."""

    def __init__(self, lines: Iterable[str]) -> None:
        """Raise `ValueError` for a line without a letter or a digit."""
        self._automaton = automaton = ahocorasick.Automaton()
        self._sketches = ahocorasick.Automaton()
        for number, line in enumerate(map(str.strip, lines), 1):
            if not line or line.startswith("#"):
                continue
            prefix, colon, rest = line.partition(":")
            action = _PREFIXES.get(prefix.lower(), _REFUSE) if colon else _REFUSE
            word = line if action == _REFUSE else rest.strip()
            key = folded(word)
            if not key.strip(" ."):
                raise ValueError(f"line {number} has no letter and no digit")
            self._sketches.add_word(sketch_of_word(key), None)
            known = automaton.get(key, None)
            if known is None or action < known.action:
                automaton.add_word(key, _Entry(action, len(key), word))
        automaton.make_automaton()
        self._sketches.make_automaton()
        self._is_empty = not len(automaton)

    def __len__(self) -> int:
        return len(self._automaton)

    def in_payload(self, payload: bytes, *texts: str) -> Finding | None:
        """Search all strings of a JSON payload, or any other payload as text, and further texts."""
        text = payload.decode(errors="ignore")
        # Without escapes, each string stands in the text as it is. Most payloads end here.
        if "\\" not in text and not any(texts) and not self._may_be_in(text):
            return None
        return self.in_texts([*_strings_in(text), *texts])

    def in_texts(self, texts: Iterable[str]) -> Finding | None:
        """Search each text as it is, and without the characters of Markdown."""
        found: list[_Entry] = []
        for text in filter(self._may_be_in, filter(None, texts)):
            found += self._entries_in(folded(text))
            if _has_markup(text):
                found += self._entries_in(folded(text.translate(_MARKUP)))
        if not found:
            return None
        is_refused = any(one.action == _REFUSE for one in found)
        return Finding(is_refused, list(dict.fromkeys(one.word for one in found)))

    def _may_be_in(self, text: str) -> bool:
        """Return False if the text surely has no listed word."""
        if self._is_empty:
            return False
        sketch = sketch_of_text(text)
        hits = self._automaton.iter(folded(text)) if sketch is None else self._sketches.iter(sketch)
        for _ in hits:
            return True
        return _has_markup(text) and self._may_be_in(text.translate(_MARKUP))

    def _entries_in(self, text: str) -> list[_Entry]:
        hits: list[tuple[int, _Entry]] = list(self._automaton.iter(text))
        if not hits:
            return []
        # In the order of their starts, an allowed phrase comes before the words that it covers.
        spans = sorted((end - one.length, one.action, end, one) for end, one in hits)
        found, allowed_until = [], -1
        for _, action, end, entry in spans:
            if action == _ALLOW:
                allowed_until = max(allowed_until, end)
            elif end > allowed_until:
                found.append(entry)
        return found


def _has_markup(text: str) -> bool:
    return "_" in text or "*" in text or "~" in text or "`" in text or "|" in text


def _strings_in(text: str) -> list[str]:
    """Return the strings in a JSON text, without the keys. Other text is one string."""
    try:
        values = [_values_of(text.strip("\ufeff\0"))]
    except (ValueError, RecursionError):
        # A client may still read this as JSON, for example if it allows deeper nesting.
        return [text, _unescaped(text)]
    strings = []
    while values:
        value = values.pop()
        if isinstance(value, list):
            values += value
        elif isinstance(value, str):
            strings.append(value)
    # No word goes across this character, and one search is faster than thousands.
    return ["\u3002".join(strings)]


def _unescaped(text: str) -> str:
    text = _ESCAPE.sub(lambda found: chr(int(found[1], 16)) if found[1] else " ", text)
    return text.encode("utf-16", "surrogatepass").decode("utf-16", "ignore")
