"""Says which characters an id may have, with the same result on each supported Python.

`str.isprintable` rejects the characters that its Python does not know. Python 3.11 has Unicode 14,
and Python 3.15 has Unicode 17. Without this module, an older Python would reject an export or a
topology with an id that a newer Python has accepted.
"""

from __future__ import annotations

import re
from typing import Final

_RANGES: Final = """
    88F 897 C5C CDC CF3 ECE 1ACF-1ADD 1AE0-1AEB 1B4E-1B7F 1C89-1C8A 20C1 2427-2429 2B96
    2FFC-2FFF 31E4-31E5 31EF A7CB-A7DC A7F1 FBC3-FDCE 105C0-105F3 10940-10959 10D40-10D65
    10D69-10D85 10D8E-10D8F 10EC2-10EC7 10ED0-10ED8 10EFA-10EFF 1123F-11241 11380-11389 1138B
    1138E 11390-113B5 113B7-113C0 113C2 113C5 113C7-113CA 113CC-113D5 113D7-113D8 113E1-113E2
    116D0-116E3 11B00-11B09 11B60-11B67 11BC0-11BE1 11BF0-11BF9 11DB0-11DDB 11DE0-11DE9
    11F00-11F10 11F12-11F3A 11F3E-11F5A 1342F 13440-13455 13460-143FA 16100-16139 16D40-16D79
    16EA0-16EB8 16EBB-16ED3 16FF2-16FF6 187F8-187FF 18CFF-18D1E 18D80-18DF2 1B132 1B155
    1CC00-1CCFC 1CD00-1CEB3 1CEBA-1CED0 1CEE0-1CEF0 1D2C0-1D2D3 1DF25-1DF2A 1E030-1E06D 1E08F
    1E4D0-1E4F9 1E5D0-1E5FA 1E5FF 1E6C0-1E6DE 1E6E0-1E6F5 1E6FE-1E6FF 1F6D8 1F6DC 1F774-1F7D9
    1F8B2-1F8BB 1F8C0-1F8C1 1F8D0-1F8D8 1FA54-1FA57 1FA75-1FA77 1FA87-1FA8A 1FA8E-1FAC6 1FAC8
    1FACD-1FADC 1FADF-1FAEA 1FAEF-1FAF8 1FBCB-1FBFA 2B739-2B73F 2CEA2-2CEAD 2EBF0-2EE5D
    31350-33479
"""
"""Ranges of code points that are printable in Unicode 17. They cover all that Unicode 14 lacks."""
_NEWER: Final = re.compile(
    "[" + re.sub(r"\s*(\w+)\s*", lambda found: chr(int(found[1], 16)), _RANGES) + "]+"
)


def is_printable(text: str) -> bool:
    """Return True if each character of `text` is printable in Unicode 17."""
    return text.isprintable() or _NEWER.sub("", text).isprintable()
