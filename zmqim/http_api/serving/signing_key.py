"""Derives the keys for signatures from the API key, so that all gateways have the same keys."""

from __future__ import annotations

import hashlib
from functools import lru_cache


@lru_cache(maxsize=8)
def signing_key(api_key: str, salt: bytes) -> bytes:
    """Return the key for one purpose, which `salt` names. The hash is slow, because a user could
    test guesses of the API key against a signature."""
    return hashlib.scrypt(api_key.encode(), salt=salt, n=2**13, r=8, p=1)
