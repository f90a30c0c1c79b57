"""TOML tables that know the line of every key, and collect all faults instead of stopping at the
first.

`tomllib` returns values without lines, so a small scan of the text finds the lines.
"""

from __future__ import annotations

import difflib
import re
import tomllib
import unicodedata
from collections.abc import Iterable
from typing import Any

Path = tuple[str | int, ...]
"""The place of a value: ``("gateway", 0, "listeners")``."""
Fault = tuple[int, str, str]
"""Line, dotted key, and description."""

_STRING_OR_COMMENT = re.compile(
    r'"""(?:\\.|.)*?"{3,5}|' r"'''.*?'{3,5}|" r'"(?:\\.|[^"\\\n])*"|' r"'[^'\n]*'|#[^\n]*",
    re.DOTALL,
)
_HEADER = re.compile(r"\s*(\[\[?)\s*([\w.\- ]+?)\s*\]")
_KEY = re.compile(r"\s*([\w.-]+)\s*=")
_ESCAPE = re.compile(r"\\(.)", re.DOTALL)
_BRACKET_OR_NEWER = re.compile(r"[][{}\n]|,[ \t]*}|(?<![\d:+-])\d\d:\d\d(?![\d:])|\\")
_AT_LINE = re.compile(r" \(at (?:line (\d+), column \d+|end of document)\)$")
_SHOWN_MAX = 60
_QUOTATION_MARKS = dict.fromkeys("“”„‟«»", '"') | dict.fromkeys("‘’‚‛", "'")
_PLAIN_SIGNS = _QUOTATION_MARKS | {"、": ",", "。": ".", "–": "-", "—": "-"}
"""Characters that keyboards, word processors and chats write in place of TOML's own."""
_TOML_SIGNS = frozenset("=,.-_+#[]{}\"'")


class Document:
    """A parsed TOML text, with the lines of its keys and the faults found so far.

    `top_keys` belong before the first table. People often append them to the file instead.
    """

    def __init__(self, text: str, top_keys: Iterable[str] = ()) -> None:
        """Parse the text. If it is no valid TOML, report the most helpful fault: non-ASCII
        characters, else repeated keys, else tomllib's own error. The root table is then empty."""
        self.top_keys = frozenset(top_keys)
        self.faults: list[Fault] = []
        self._text_lines = text.split("\n")
        self._lines: dict[Path, int] = {}
        values: dict[str, Any] = {}
        scan = _Scan(text)
        try:
            values = tomllib.loads(text)
        except tomllib.TOMLDecodeError as error:
            self.faults += _signs(text) or scan.repeated or [self._syntax_fault(str(error))]
        else:
            self._lines = scan.lines
            self.faults += _newer_syntax(text)
        self.root = Table(self, (), values)

    def _syntax_fault(self, said: str) -> Fault:
        """Turn tomllib's error text into a fault with its line. Point out typographic quotes."""
        found = _AT_LINE.search(said)
        number = int(found[1]) if found and found[1] else len(self._text_lines)
        line = self._text_lines[number - 1]
        for sign in line:
            if sign in _QUOTATION_MARKS:
                return (number, "TOML", _describe_character(sign))
        why = _AT_LINE.sub("", said)
        if why == r"Illegal character '\n'":
            why = "a quotation mark is missing"
        return (number, "TOML", f"{why[:1].lower()}{why[1:]}: {line.strip()[:_SHOWN_MAX]}")

    def line_of(self, path: Path) -> int:
        """Return the line of a key, or of the nearest table around it that has a line."""
        while path:
            if path in self._lines:
                return self._lines[path]
            path = path[:-1]
        return 1

    def line_of_text(self, path: Path, text: str) -> int:
        """Return the first line that contains `text`, from the key `path` on. This finds an item of
        a long array."""
        start = self.line_of(path)
        for number, line in enumerate(self._text_lines[start - 1 :], start):
            if text in line:
                return number
        return start

    def fault(self, path: Path, description: str, *, line: int = 0) -> None:
        """Note that the value at `path` is wrong. Without `line`, the fault gets the line of that
        key."""
        self.faults.append((line or self.line_of(path), dotted(path), description))


class Table:
    """One table, with a method to read each type of value. If a value is wrong, the method notes a
    fault and returns a usable value."""

    def __init__(self, document: Document, path: Path, values: dict[str, Any]) -> None:
        self.document = document
        self.path = path
        self._values = values

    def __contains__(self, key: str) -> bool:
        return key in self._values

    def fault(self, key: str, description: str) -> None:
        """Note that the value of `key` is wrong, or the whole table if `key` is empty."""
        self.document.fault((*self.path, key) if key else self.path, description)

    def get(self, key: str) -> object:
        """Return a value without a check of its type, or None if the key is missing."""
        return self._values.get(key)

    def add(self, table: str, key: str, value: object) -> None:
        """Give the table `table` a value that the text does not have."""
        self._values.setdefault(table, {})[key] = value

    def only(self, known: Iterable[str]) -> None:
        """Note a fault for every key that is not `known`."""
        names = tuple(known)
        for key in self._values:
            if key in names:
                continue
            if key in self.document.top_keys:
                self.fault(key, "unknown key here: move it to the top, before the first table")
            else:
                self.fault(key, f"unknown key{did_you_mean(key, names)}")

    def text(self, key: str, default: str | None) -> str:
        """Return a string. If `default` is None, the key must be given."""
        return str(self._typed(key, str, "a string", default, ""))

    def texts(self, key: str) -> tuple[str, ...]:
        """Return one string, or the strings of an array. The key must be given."""
        values = self._values.get(key)
        if not isinstance(values, list):
            return (self.text(key, None),)
        if not values or not all(one and isinstance(one, str) for one in values):
            self.fault(key, "must list one or more strings that are not empty")
        return tuple(map(str, values))

    def flag(self, key: str, default: bool) -> bool:
        """Return true or false."""
        return bool(self._typed(key, bool, "true or false", default, default))

    def integer(self, key: str, default: int, least: int, most: int) -> int:
        """Return a whole number from `least` to `most`."""
        value = int(self._typed(key, int, "a whole number", default, default))
        if not least <= value <= most:
            self.fault(key, f"{value} is not between {least} and {most}")
            return default
        return value

    def table(self, key: str) -> Table:
        """Return the table `key`, or an empty one."""
        values = self._typed(key, dict, f"a table: [{key}]", {}, {})
        return Table(self.document, (*self.path, key), values)

    def tables(self, key: str) -> list[Table]:
        """Return the array of tables `key`: every ``[[key]]``."""
        tables = []
        for index, values in enumerate(self.array(key)):
            path = (*self.path, key, index)
            if isinstance(values, dict):
                tables.append(Table(self.document, path, values))
            else:
                self.document.fault(path, f"must be a table: [[{key}]]")
        return tables

    def array(self, key: str) -> list[Any]:
        """Return the array `key`, or an empty one."""
        values = self._typed(key, list, "an array", [], [])
        assert isinstance(values, list)
        return values

    def _typed(self, key: str, kind: type, noun: str, default: Any, instead: Any) -> Any:
        """Return the value of `key` if it has the type `kind`. Otherwise return `default`, and
        record a fault for a wrong type. If `default` is None, the key is required, and `instead` is
        the fallback."""
        if key not in self._values:
            if default is None:
                self.fault("", f"{key} is missing")
                return instead
            return default
        value = self._values[key]
        if not isinstance(value, kind) or (kind is int and isinstance(value, bool)):
            self.fault(key, f"must be {noun}, not {_shown(value)}")
            return default if default is not None else instead
        if value == "":
            self.fault(key, "must not be empty")
        return value


def dotted(path: Path) -> str:
    """Return a path in readable form: ``gateway[0].name`` for ``("gateway", 0, "name")``."""
    text = ""
    for part in path:
        text += f"[{part}]" if isinstance(part, int) else f".{part}"
    return text.lstrip(".") or "file"


def did_you_mean(word: str, known: Iterable[str]) -> str:
    """Return `` (did you mean …?)`` if a known word is similar, else an empty string."""
    plain = {_plain(one): one for one in known}
    near = difflib.get_close_matches(_plain(word), tuple(plain), n=1, cutoff=0.6)
    return f" (did you mean {plain[near[0]]!r}?)" if near else ""


def _plain(word: str) -> str:
    """Return a word without differences of case and Unicode form, for comparing."""
    return unicodedata.normalize("NFKC", word).casefold()


def _shown(value: object) -> str:
    """Return a TOML value, or its kind, as an error message shows it."""
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, dict):
        return "a table"
    if isinstance(value, list):
        return "an array"
    return repr(value)


def _signs(text: str) -> list[Fault]:
    """Return a fault for each line with a non-ASCII character outside of strings and comments."""
    faults = []
    for number, line in enumerate(_STRING_OR_COMMENT.sub(_blank, text).split("\n"), 1):
        for sign in line:
            if not sign.isascii():
                faults.append((number, "TOML", _describe_character(sign)))
                break
    return faults


def _describe_character(sign: str, *, is_in_address: bool = False) -> str:
    """Name a character that may look like another one, and say what to type. `plain` is its ASCII
    look-alike. Outside of an address, a colon most likely stands for TOML's "="."""
    name = unicodedata.name(sign, "a control character").lower()
    shown = f"U+{ord(sign):04X}, {name}"
    plain = _PLAIN_SIGNS.get(sign) or unicodedata.normalize("NFKC", sign)
    if plain == " ":
        return f"there is an unusual space ({shown}): type a normal one"
    if not sign.isprintable():
        return f"there is an invisible character ({shown}): remove it"
    if plain == ":" and not is_in_address:
        plain = "="
    if plain.isascii() and (is_in_address or plain.isalnum() or plain in _TOML_SIGNS):
        return f"{sign} ({shown}) has no meaning here: type {plain}"
    return f"{sign} ({shown}) is allowed only in quotation marks"


def odd_sign(text: str) -> str:
    """Return a description of a wrong character that may look right in an address, or an empty
    string."""
    if text != text.strip():
        return "begins or ends with a space"
    for sign in text:
        if not sign.isascii() and unicodedata.normalize("NFKC", sign) != sign:
            return f"has a wrong character: {_describe_character(sign, is_in_address=True)}"
    return ""


def _newer_syntax(text: str) -> list[Fault]:
    """Return the first use of TOML 1.1 in a valid text. Only Python 3.15 reads that version, but
    the text also goes to hosts and containers with an older Python."""

    def blanked(found: re.Match[str]) -> str:
        is_newer = found[0][0] == '"' and not {"e", "x"}.isdisjoint(_ESCAPE.findall(found[0]))
        return ("\\" if is_newer else " " if found[0][0] == "#" else "_") * len(found[0])

    opened = [""]
    for found in _BRACKET_OR_NEWER.finditer(_STRING_OR_COMMENT.sub(blanked, text)):
        if found[0] in "[{":
            opened.append(found[0])
        elif found[0] in "]}":
            opened.pop()
        elif found[0] != "\n" or opened[-1] == "{":
            why = "write TOML 1.0: no line break or last comma in { }, no \\e or \\x, no HH:MM"
            return [(text.count("\n", 0, found.start()) + 1, "TOML", why)]
    return []


class _Scan:
    """Finds the line of each key and table header, and the keys that are given twice."""

    def __init__(self, text: str) -> None:
        """Scan the text line by line, without its strings and comments. `depth` counts open
        brackets, because a line within an array or inline table begins no key. `counts` has the
        number of headers of each array of tables."""
        self.lines: dict[Path, int] = {}
        self.repeated: list[Fault] = []
        self._given: dict[Path, int] = {}
        counts: dict[Path, int] = {}
        table: Path = ()
        depth = 0
        for number, line in enumerate(_STRING_OR_COMMENT.sub(_blank, text).split("\n"), 1):
            if depth == 0 and (header := _HEADER.match(line)):
                parts = tuple(part.strip() for part in header.group(2).split("."))
                table = _resolved(parts, counts, is_array=header.group(1) == "[[")
                self._found(table, number)
                continue
            if depth == 0 and (key := _KEY.match(line)):
                self._found((*table, *key.group(1).split(".")), number)
            depth += line.count("[") + line.count("{") - line.count("]") - line.count("}")

    def _found(self, path: Path, number: int) -> None:
        """Record that the key or table `path` is on the line `number`, also for its parents that
        have no line yet. Note a fault if it was given before."""
        first = self._given.setdefault(path, number)
        if first != number:
            name = dotted(path)
            self.repeated.append((number, name, f"is also on line {first}: remove one of them"))
        for length in range(1, len(path) + 1):
            self.lines.setdefault(path[:length], number)


def _resolved(parts: tuple[str, ...], counts: dict[Path, int], *, is_array: bool) -> Path:
    """Return the path of a table header, whose dotted name is `parts`. `counts` has the number of
    ``[[...]]`` headers so far for each array, and `is_array` adds one. After two headers
    ``[[gateway]]``, ``[gateway.x]`` has the path ``("gateway", 1, "x")``."""
    path: Path = ()
    for part in parts[:-1]:
        path = (*path, part)
        if path in counts:
            path = (*path, counts[path] - 1)
    path = (*path, parts[-1])
    if is_array:
        counts[path] = counts.get(path, 0) + 1
        path = (*path, counts[path] - 1)
    return path


def _blank(found: re.Match[str]) -> str:
    """Return spaces for a matched string or comment, and keep its line breaks."""
    return "".join(character if character == "\n" else " " for character in found.group())
