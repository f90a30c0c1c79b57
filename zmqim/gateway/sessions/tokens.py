"""Login tokens: stored as a salted hash, and compared in constant time.

A token is a long random text and not a password that somebody can guess, so a fast hash is enough.
"""

from __future__ import annotations

from hashlib import blake2b
from hmac import compare_digest
from typing import Final

SALT_BYTES: Final = 16


def token_hash(salt: bytes, token: str) -> bytes:
    """Return the BLAKE2b-256 of salt and token, as `chat.operations.SetToken` stores it."""
    return blake2b(salt + token.encode(), digest_size=32).digest()


def token_is_right(token: str, salt: bytes, stored: bytes) -> bool:
    """Return True if `token` is the stored one. An empty salt means that no token is stored."""
    return bool(salt) and bool(token) and compare_digest(token_hash(salt, token), stored)
