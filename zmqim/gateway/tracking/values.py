"""The bodies of the two `GatewayCall`s of a resume. Their `request` is the new session's number."""

from __future__ import annotations

from typing import Final

import msgspec


class Claim(msgspec.Struct, array_like=True, frozen=True):
    """A new session asks for the record behind a cursor. `identity` is as in `Record`."""

    cursor: str
    heard: int
    identity: tuple[str, int, str, int, int]


class Part(msgspec.Struct, array_like=True, frozen=True):
    """Untold subjects of a claimed record. `number` counts the parts from 1. An empty body in place
    of a part says that the client must read everything."""

    cursor: str
    number: int
    subjects: list[tuple[int, str, bool]]
    is_last: bool
    rights: bytes = b""
    """In the first part for another gateway: the known rights of the user's subscription."""


decode_claim: Final = msgspec.msgpack.Decoder(Claim).decode
decode_part: Final = msgspec.msgpack.Decoder(Part).decode
