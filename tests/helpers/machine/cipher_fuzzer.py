"""Compare a build of `native_cipher.c` with the libraries on random input.

Run: python cipher_fuzzer.py FOLDER_OF_THE_BUILD ROUNDS
"""

import sys
from base64 import b64decode, b64encode
from hashlib import md5
from importlib import import_module
from random import Random

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes


def padded(plain):
    count = 16 - len(plain) % 16
    return plain + bytes([count]) * count


def damaged(wire, random):
    """Yield changed, cut, longer and random forms of an encrypted payload."""
    place = random.randrange(len(wire))
    yield wire[:place] + random.randbytes(1) + wire[place + 1 :]
    yield wire[:place]
    yield wire[:place] + b"=" * random.randrange(6)
    yield wire + bytes(random.choices(b"A=\n-_\0\xff", k=random.randrange(9)))
    yield b64encode(random.randbytes(16 * random.randrange(5)))
    yield random.randbytes(place)


def fuzz(native, rounds):
    random = Random(rounds)
    for number in range(rounds):
        size = random.randrange(100_000) if number % 500 == 499 else number % 2_200
        key, initial_vector, plain = (random.randbytes(count) for count in (16, 16, size))
        library = Cipher(algorithms.AES(key), modes.CBC(initial_vector))
        keys = native.keys_of(key, initial_vector)
        wire = b64encode(library.encryptor().update(padded(plain)))
        assert native.encrypt(keys, plain) == wire
        assert native.decrypt(keys, wire) == plain
        assert native.msg_key(keys, plain) == md5(wire).hexdigest().encode()
        for other in damaged(wire, random):
            found = native.decrypt(keys, other)
            assert found is None or padded(found) == library.decryptor().update(b64decode(other))


if __name__ == "__main__":
    sys.path.insert(0, sys.argv[1])
    fuzz(import_module("native_cipher"), int(sys.argv[2]))
