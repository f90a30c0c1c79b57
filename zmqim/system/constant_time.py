"""The function `hmac.compare_digest` without the module `hmac`.

`hmac` loads `hashlib`, which takes 1 MB of memory. An idle gateway needs no other function of them.
"""

from __future__ import annotations

from _operator import _compare_digest

compare_digest = _compare_digest
