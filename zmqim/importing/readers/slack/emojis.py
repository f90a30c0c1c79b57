"""Translates Slack's names of emojis, such as `+1::skin-tone-3`."""

from __future__ import annotations

import re
import unicodedata
from contextlib import suppress
from typing import Final

from rich.emoji import Emoji, NoEmoji

_NAME: Final = re.compile(r"([a-z0-9_+-]+)(?:::skin-tone-([2-6]))?")
_FLAG: Final = re.compile("flag-([a-z]{2})|(cn|de|es|fr|gb|it|jp|kr|ru|us)")
_FIRST_TONE: Final = 0x1F3FB
"""The modifier for skin-tone-2."""
_FIRST_FLAG_LETTER: Final = 0x1F1E6
_AS_PICTURE: Final = "\ufe0f"
_OWN_NAMES: Final = {
    "beetle": "🪲",
    "champagne": "🍾",
    "egg": "🥚",
    "face_palm": "🤦",
    "first_place_medal": "🥇",
    "hotdog": "🌭",
    "man_in_tuxedo": "🤵\u200d♂\ufe0f",
    "medal": "🏅",
    "satellite": "🛰\ufe0f",
    "simple_smile": "🙂",
    "spock-hand": "🖖",
    "sun_behind_cloud": "🌥\ufe0f",
    "the_horns": "🤘",
    "upside_down_face": "🙃",
    "zipper_mouth_face": "🤐",
}
"""The names that the library lacks, or gives to another emoji."""


def emoji_of(name: str) -> str | None:
    """Return the emoji with this name, or None for an unknown one, such as a workspace's own."""
    found = _NAME.fullmatch(name)
    emoji = found and _without_tone(found[1])
    if not found or not emoji:
        return None
    if found[2]:
        tone = chr(_FIRST_TONE + int(found[2]) - 2)
        return emoji[0] + tone + emoji[1:].removeprefix(_AS_PICTURE)
    # Without the selector, a narrow sign such as the heart shows as a black letter.
    is_narrow = len(emoji) == 1 and unicodedata.east_asian_width(emoji) != "W"
    return emoji + _AS_PICTURE if is_narrow else emoji


def _without_tone(name: str) -> str | None:
    if name in _OWN_NAMES:
        return _OWN_NAMES[name]
    if flag := _FLAG.fullmatch(name):
        letters = flag[1] or flag[2]
        return "".join([chr(_FIRST_FLAG_LETTER + ord(one) - ord("a")) for one in letters])
    for spelling in (name, name.replace("-", "_")):
        with suppress(NoEmoji):
            return str(Emoji(spelling))
    # Slack names most newer emojis as Unicode does.
    with suppress(KeyError):
        emoji = unicodedata.lookup(name.replace("_", " "))
        if len(emoji) == 1 and "\U0001f7e0" <= emoji <= "\U0001faff":
            return emoji
    return None
