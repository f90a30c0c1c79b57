"""The names by which the emoji picker of the web components searches.

They come from the package `emoji`, which has them from Unicode's CLDR. This module reads the
package's files without an import, which would keep all names in each gateway's memory.
"""

from __future__ import annotations

import re
from importlib.metadata import distribution
from pathlib import Path
from typing import Any, Final

import orjson

LANGUAGES: Final = (
    "ar", "de", "en", "es", "fa", "fr", "id", "it", "ja", "ko", "pt", "ru", "tr", "zh",
)  # fmt: skip
"""javascript/src/components/emoji/search.js has the same list."""
_AS_PICTURE: Final = "\ufe0f"
_NO_LETTERS: Final = re.compile(r"[\s:_()-]+")


def emoji_names(language: str) -> bytes:
    """Return a JSON object with the words of each emoji in a language, followed by the English
    words. It leaves out the sequences, such as flags, which the picker does not have."""
    translated = {} if language == "en" else _read(f"emoji_{language}.json")
    words: dict[str, list[str]] = {}
    for emoji, about in _read("emoji.json").items():
        sign = emoji.removesuffix(_AS_PICTURE)
        if len(sign) == 1:
            names = " ".join([translated.get(emoji, ""), about["en"], *about.get("alias", ())])
            words.setdefault(sign, []).extend(filter(None, _NO_LETTERS.split(names)))
    return orjson.dumps({sign: " ".join(dict.fromkeys(found)) for sign, found in words.items()})


def _read(name: str) -> dict[str, Any]:
    path = Path(str(distribution("emoji").locate_file(f"emoji/unicode_codes/{name}")))
    return dict(orjson.loads(path.read_bytes()))
