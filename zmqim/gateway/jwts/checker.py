"""Decides whether a JWT is a valid login token. Sockets and /me/ share one checker per process.

The checker does no input or output. `zmqim.gateway.jwts.upkeep` gives it new keys, and writes its
refusals to the log.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from typing import Any, Final, NamedTuple, Protocol

import jwt

from zmqim.chat.results import UserRow
from zmqim.formats.jwt_keys import jwk_of
from zmqim.gateway.jwts.claims import Accepted, Claims, WrongClaim, check_claims, shown
from zmqim.gateway.jwts.keys import Key
from zmqim.topology.user_settings import JwtSettings

FETCH_LOOK_MS: Final = 100
"""Interval between two looks at `Fetches`, by a waiting login and by the task that fetches."""

_UNREADABLE: Final = (jwt.PyJWTError, ValueError, TypeError, RecursionError)
_SIGNATURE_ONLY: Final[Any] = {
    "verify_signature": True,
    **{f"verify_{name}": False for name in ("iss", "aud", "sub", "jti", "iat", "nbf", "exp")},
}


class Refused(NamedTuple):
    """The token is not a valid JWT."""

    detail: str = ""
    """A sentence for the client. Only a JWT with a right signature gets one."""


class NeedsKeys(NamedTuple):
    """No known key has signed the JWT. Check it again once `Fetches.succeeded` reaches `fetch`."""

    fetch: int


class Fetches:
    """The numbers of the fetches of a provider's keys.

    Example: a JWT with an unknown key arrives during fetch 7. The provider may have answered before
    it made the key, so the login waits for fetch 8.
    """

    def __init__(self) -> None:
        self.wanted = 1
        self.begun = 0
        self.succeeded = 0

    def want_next(self) -> int:
        """Ask for a fetch that begins after now, and return its number."""
        self.wanted = self.begun + 1
        return self.wanted


class Refusals(NamedTuple):
    """The number of JWTs with the same wrong part, and the last of these logins."""

    logins: int
    uid: str
    why: str


class JwtChecker:
    """The keys and rules of `[jwt]`."""

    def __init__(
        self, settings: JwtSettings, keys: list[Key], lag_ms: Callable[[], int] = int
    ) -> None:
        """`lag_ms` returns how far the gateway's time may be behind after a jump of its clock."""
        self.settings = settings
        self._lag_ms = lag_ms
        self.take_keys(keys)
        self.fetches = Fetches()
        self.unlogged: dict[str, Refusals] = {}
        """The refusals that the log does not have yet, by the wrong part of the JWT."""

    def take_keys(self, keys: list[Key]) -> None:
        """Replace all keys."""
        self.keys = keys
        self._jwks = [(key, jwk_of(key.material, name)) for key in keys for name in key.algorithms]

    def check(
        self, token: str, row: UserRow, device_flag: int, wall_ms: int, *, has_waited: bool
    ) -> Accepted | Refused | NeedsKeys:
        """Judge a login of the row's user. A login that `has_waited` for keys waits no more."""
        try:
            header = jwt.get_unverified_header(token)
        except _UNREADABLE:
            return Refused()
        algorithm, kid = header.get("alg"), header.get("kid")
        if algorithm not in self.settings.algorithms:
            self._note("alg", row, f"the JWT's alg is {shown(algorithm)}, which [jwt] lacks")
            return Refused()
        claims = self._signed_claims(token, algorithm, kid)
        if claims is None:
            # This holds for a known `kid` too: a provider can give an old name to a new key.
            if self.settings.jwks_url and not has_waited:
                return NeedsKeys(self.fetches.want_next())
            named = "" if kid is None else f", whose kid is {shown(kid)}"
            self._note("signature", row, f"no key of [jwt] fits the signature of the JWT{named}")
            return Refused()
        try:
            return check_claims(claims, self.settings, row, device_flag, wall_ms, self._lag_ms())
        except WrongClaim as wrong:
            self._note(wrong.name, row, str(wrong))
            return Refused(str(wrong))

    def _signed_claims(self, token: str, algorithm: str, kid: str | None) -> Claims | None:
        for key, jwk in self._jwks:
            if jwk.algorithm_name == algorithm and (kid is None or key.kid in (None, kid)):
                with suppress(*_UNREADABLE):
                    return jwt.decode(token, jwk, [algorithm], _SIGNATURE_ONLY)
        return None

    def _note(self, part: str, row: UserRow, why: str) -> None:
        earlier = self.unlogged[part].logins if part in self.unlogged else 0
        self.unlogged[part] = Refusals(earlier + 1, row.uid, why)


class PortWithJwts(Protocol):
    """The part of a gateway's port that /me/ needs, and that plug-ins must not rely on."""

    jwt_checker: JwtChecker | None
