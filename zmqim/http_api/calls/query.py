"""Read the query of a GET."""

from __future__ import annotations

from collections.abc import Iterable
from inspect import Parameter
from typing import Any
from urllib.parse import parse_qsl

import msgspec


class QueryReader:
    """Reads the parameters that the handler of one call declares."""

    def __init__(self, parameters: Iterable[Parameter]) -> None:
        fields = [
            (one.name, one.annotation)
            if one.default is Parameter.empty
            else (one.name, one.annotation, one.default)
            for one in parameters
        ]
        self._kind = msgspec.defstruct("Query", fields, kw_only=True)

    def values_of(self, query: bytes) -> dict[str, Any] | None:
        """Return the parameters by name, or None if one is missing or wrong."""
        found = dict(parse_qsl(query.decode("latin-1")))
        try:
            return msgspec.structs.asdict(msgspec.convert(found, self._kind, strict=False))
        except msgspec.ValidationError:
            return None
