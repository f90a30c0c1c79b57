"""Gives a repository of restic a key that opens at once.

restic makes its key files so that each command needs half a second of processor time for the
password. It has no option for this, but it takes the cost from the key file.
"""

import json
import os
from base64 import b64encode
from hashlib import scrypt, sha256
from pathlib import Path

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.poly1305 import Poly1305


def replace_key(repository: Path, password: str, master_key: str) -> None:
    """Replace the only key file. `master_key` is the output of `restic cat masterkey`."""
    salt, nonce = os.urandom(64), os.urandom(16)
    keys = scrypt(password.encode(), salt=salt, n=2, r=1, p=1, dklen=64)
    data = _encrypted(keys[:32], modes.CTR(nonce), master_key.encode())
    tag = Poly1305.generate_tag(keys[48:] + _encrypted(keys[32:48], modes.ECB(), nonce), data)
    fields = {"salt": b64encode(salt).decode(), "data": b64encode(nonce + data + tag).decode()}
    content = json.dumps({"kdf": "scrypt", "N": 2, "r": 1, "p": 1, **fields}).encode()
    (old,) = (repository / "keys").iterdir()
    old.with_name(sha256(content).hexdigest()).write_bytes(content)
    old.unlink()


def _encrypted(key: bytes, mode: modes.Mode, plain: bytes) -> bytes:
    return Cipher(algorithms.AES(key), mode).encryptor().update(plain)
