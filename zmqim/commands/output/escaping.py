r"""Keeps control characters in the texts of clients away from the operator's terminal.

While a command runs, stdout and stderr show each control character as an escape such as `\u001b`.
So no command has to know which of its fields a client chose. JSON has the same escapes, so a
program reads the original text. Only code that draws on the terminal writes to `unescaped(stream)`.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from typing import Final, TextIO, cast

CONTROL: Final = re.compile(
    r"[\x00-\x08\x0a-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ud800-\udfff]"
)
"""A character that controls a terminal, ends a line or changes the direction of text, or half of a
surrogate pair. `str.isprintable` also rejects Chinese spaces, joiners and new emoji."""


def escaped(text: str) -> str:
    """Return the text as one line, with an escape for each control character."""
    return CONTROL.sub(lambda found: f"\\u{ord(found[0]):04x}", text)


def escaped_lines(text: str) -> str:
    """Return the text with an escape for each control character except the line feed."""
    return "\n".join(escaped(line) for line in text.split("\n"))


@contextmanager
def escaping_output() -> Iterator[None]:
    """Escape all text for stdout and stderr. Bytes for `sys.stdout.buffer` stay as they are."""
    with redirect_stdout(_escaping(sys.stdout)), redirect_stderr(_escaping(sys.stderr)):
        yield


def unescaped(stream: TextIO) -> TextIO:
    """Return the stream that passes control characters on. The caller escapes foreign text."""
    return cast("TextIO", getattr(stream, "unescaped", stream))


def _escaping(stream: TextIO) -> TextIO:
    return cast("TextIO", _EscapingStream(stream))  # It passes all other calls on to the stream.


class _EscapingStream:
    def __init__(self, stream: TextIO) -> None:
        self.unescaped = stream

    def __getattr__(self, name: str) -> object:
        return getattr(self.unescaped, name)

    def write(self, text: str) -> int:
        self.unescaped.write(escaped_lines(text))
        return len(text)
