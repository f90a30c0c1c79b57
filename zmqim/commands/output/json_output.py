"""Prints JSON that programs can read, whatever the encoding of the output is."""

from __future__ import annotations

import json
import sys

import orjson


def print_json(value: object) -> None:
    """Print a value as one line of JSON. An output without UTF-8 gets only ASCII, with escapes."""
    try:
        line = orjson.dumps(value).decode()
    except orjson.JSONEncodeError:  # A path has a byte that is no character.
        line = json.dumps(value)
    if not line.isascii() and sys.stdout.encoding.lower() != "utf-8":
        line = json.dumps(json.loads(line))
    print(line)
