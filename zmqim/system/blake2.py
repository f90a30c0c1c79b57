"""The hash function BLAKE2b without the module `hashlib`.

`hashlib` loads OpenSSL, which takes 3 MB of memory. Routers, storages and `zmqim up` need no other
function of it.
"""

from __future__ import annotations

try:
    from _blake2 import blake2b as blake2b
except ImportError:  # This Python has no module of its own for BLAKE2b.
    from hashlib import blake2b as blake2b
