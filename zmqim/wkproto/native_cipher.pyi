"""The functions of `native_cipher.c`. Only compiled packages for x86-64 have this module."""

def keys_of(key: bytes, initial_vector: bytes, /) -> bytes:
    """Return the first argument for the other functions: the IV and the round keys of AES."""

def encrypt(keys: bytes, plain: bytes, /) -> bytes:
    """Return `plain` padded, encrypted and in base64."""

def decrypt(keys: bytes, wire: bytes, /) -> bytes | None:
    """Return the plain payload, or None if `wire` is not valid ciphertext in standard base64."""

def msg_key(keys: bytes, signed: bytes, /) -> bytes:
    """Return the MD5 of `encrypt(keys, signed)`, in hexadecimal digits."""
