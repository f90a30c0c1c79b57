"""Logins under /me/, and their access tokens.

Nobody stores an access token. Its signing key is derived from the API key, so it is valid on every
gateway. Each request reads the user's row, so a ban or a logout applies from the next request on.

For the manual:

## Authentication

A listener serves /me/ if it has `me = true`, or `me_only = true` to serve nothing else. A listener
with `me_only` has no health checks.

Post the `uid`, `token` and `device_flag` of a CONNECT to /me/login. The token can be a JWT. Then
send the `access_token` of the response with each request:

```sh
curl http://127.0.0.1:5001/me/login -d '{"uid": "alice", "token": "her token", "device_flag": 0}'
curl http://127.0.0.1:5001/me/conversation/sync -H "Authorization: Bearer $ACCESS_TOKEN" -d '{}'
```

An access token works on every gateway for `expires_in` seconds. After status 401, log in again. A
logout, a ban, an erasure or a new login token for the device flag revokes the access token at once.
So does the removal of the API key that signed it.

The header costs a page of another origin a CORS preflight for each path. To save that round trip,
leave it out, and put the field `access_token` into a JSON body of at most 16 KB. The request must
have the header `Origin`, which browsers set.

API keys, `key = false` and `check_tokens = false` have no effect under /me/.
"""

from __future__ import annotations

import asyncio
import hmac
from contextlib import suppress
from functools import lru_cache
from time import monotonic
from typing import Annotated, Final, Literal, TypeVar, cast

import jwt
import msgspec
from lru import LRU

from zmqim.base.formats.json_reader import JsonObject
from zmqim.base.formats.jwt_keys import jwk_of
from zmqim.chat.channels import SYSTEM_UID, is_valid_uid
from zmqim.chat.codes import Reason
from zmqim.chat.features.users.model import UserQuery, UserRow
from zmqim.gateway.api_keys import api_keys_of
from zmqim.gateway.jwts.checker import FETCH_POLL_MS, Fetches, NeedsKeys, PortWithJwts, Refused
from zmqim.gateway.jwts.claims import Accepted
from zmqim.gateway.jwts.login_writes import writes_of_login
from zmqim.gateway.plugin import GatewayPort
from zmqim.gateway.sessions.tokens import token_is_right
from zmqim.http_api.calls.problems import ApiProblem, refuse_if_pending
from zmqim.http_api.calls.schemas import Text, about
from zmqim.http_api.files.schemas import OptionalFileRules, rules_of
from zmqim.http_api.me.login_profile import fill_profile
from zmqim.http_api.partitions.caller import Caller, CallingUser
from zmqim.http_api.server.handlers import addresses_of, gateway_for
from zmqim.http_api.serving.signing_key import signing_key
from zmqim.http_api.users.schemas import DeviceFlag
from zmqim.limits import CONNACK_DEADLINE_MS, CONNECT_FRAME_BYTES_MAX
from zmqim.process import ProcessContext
from zmqim.topology.pending import Pending
from zmqim.topology.user_settings import UserFeature

RECENT_LOGINS_MAX: Final = 20_000
"""Maximum number of valid logins that a listener remembers. When reached: the next request of the
least recent login waits for its check before it reads."""
_ALGORITHM: Final = "HS256"
_Content = TypeVar("_Content")
StreamMode = Literal["none", "deltas", "snapshots"]


class LoginRequest(JsonObject):
    """Body of /me/login."""

    uid: Text
    token: Annotated[
        str,
        msgspec.Meta(max_length=CONNECT_FRAME_BYTES_MAX),
        about("The user's login token, or a JWT."),
    ]
    device_flag: DeviceFlag = 0
    as_guest: Annotated[
        bool, about("Accept a guest's JWT too. Its access token works only for /me/file/sign.")
    ] = False


class LoginAnswer(msgspec.Struct):
    """Response of /me/login."""

    access_token: Annotated[str, about("Send it as `Authorization: Bearer`.")]
    expires_in: Annotated[int, about("Lifetime of the access token, in seconds.")]
    uid: str
    edit_seconds: Annotated[
        int, about("Time after sending in which the user can edit a message. 0: never.")
    ]
    recall_seconds: Annotated[
        int, about("Time after sending in which the user can recall a message. 0: never.")
    ]
    streams: Annotated[
        StreamMode,
        about(
            "What the user may stream: nothing, all events, or only `snapshots`, because a hook "
            "or a word list checks the whole text."
        ),
    ]
    features: Annotated[
        list[str],
        msgspec.Meta(description="The `features` of the table [me]."),
        about("The `features` of `[me]`: the optional endpoints that the user has."),
    ]
    files: OptionalFileRules = None
    ws_addr: Annotated[str, about("The ws:// address at which the user connects, or empty.")] = ""
    wss_addr: Annotated[str, about("The wss:// address at which the user connects, or empty.")] = ""
    calls_per_second: Annotated[int, about("The user's rate limit for requests under /me/.")] = 0
    exchange_messages_max: Annotated[
        int, about("Messages after which a bot stops answering other bots, or 0 for no bound.")
    ] = 0
    private_profiles: Annotated[
        bool, about("True if users see only the profiles of their contacts.")
    ] = False
    tenant_prefix: Annotated[
        str | msgspec.UnsetType,
        about("Only with tenants: the start of the names in the user's tenant, such as `acme:`."),
    ] = msgspec.UNSET
    shared_uids: Annotated[
        list[str] | msgspec.UnsetType, about("Only with tenants: `shared_uids` of `[chat]`.")
    ] = msgspec.UNSET
    logout_token: Annotated[
        str, about("Permits only a late /me/logout of this login. Empty for a guest.")
    ] = ""
    saves_round_trips: Annotated[
        bool,
        about("True if a body can have the access token, and an enable can follow `connect`."),
    ] = True


class Claims(msgspec.Struct, frozen=True):
    """The content of an access token."""

    uid: str
    device_flag: int
    expiry_ms: int
    by_jwt: bool
    login_hash: str
    """Changes with a logout, a ban, an erasure and a new login token."""
    is_guest: bool = False

    @property
    def login(self) -> str:
        """A name that all access tokens of one login share."""
        return f"{self.uid}@{self.device_flag}@{self.login_hash}"


class LogoutClaims(msgspec.Struct, frozen=True):
    """The content of a logout token. It lacks fields of `Claims`, so it is no access token."""

    uid: str
    device_flag: int
    issued_ms: int
    endings: int
    token_hash: str
    """Changes as `Claims.login_hash` does. A new login token counts even for a JWT's login."""


class AccessTokens:
    """Issues and checks access tokens. `check_tokens = false` has no effect here."""

    def __init__(self, caller: Caller, port: GatewayPort) -> None:
        self.recent: LRU[str, CallingUser] = LRU(RECENT_LOGINS_MAX)
        """The logins that have passed their last check at this listener."""
        self._caller = caller
        self._port = port
        assert self._context.api_key, "every gateway has an API key"
        # The listeners of zmqim get the gateway itself as their port.
        gateway = cast(PortWithJwts, port)
        self._jwt = None if self._context.topology.jwt is None else gateway.jwt_checker

    @property
    def _context(self) -> ProcessContext:
        return self._port.context

    @property
    def _keys(self) -> list[jwt.PyJWK]:
        """The valid signing keys, one derived from each of the cluster's API keys. The first one
        signs."""
        context = self._context
        return [_key_of(key, context.topology.cluster_id) for key in api_keys_of(context)]

    async def log_in(self, data: LoginRequest, wall_ms: int) -> LoginAnswer:
        """Check the user's login token or JWT, and return a new access token with the settings that
        a client needs. Raise `ApiProblem` for a wrong token or a banned user.

        A token that differs from the stored login token is checked as a JWT. A user may stream only
        snapshots, not deltas, if a webhook or a word list must check the whole text.
        """
        if not is_valid_uid(data.uid) or data.uid == SYSTEM_UID:
            raise _login_failed()
        settings = self._context.topology.me
        expiry = wall_ms + settings.access_seconds * 1_000
        row = await _row(self._caller, data.uid, data.device_flag)
        by_jwt = not token_is_right(data.token, row.salt, row.token_hash)
        is_guest = False
        if by_jwt:
            row, accepted = await self._accept_jwt(data, row, wall_ms)
            expiry, is_guest = min(expiry, accepted.expiry_ms), accepted.is_guest
        _check_ban(row)
        if by_jwt and not is_guest and UserFeature.PROFILES in settings.features:
            await fill_profile(self._caller, data.uid, data.token)
        key = self._keys[0]
        login_hash = _login_hash(key, row, by_jwt, is_guest)
        claims = Claims(data.uid, data.device_flag, expiry, by_jwt, login_hash, is_guest)
        self.recent[claims.login] = _user_of(claims, row)
        state = _login_hash(key, row, by_jwt=False, is_guest=False)
        logout = LogoutClaims(data.uid, data.device_flag, wall_ms, row.endings, state)
        seconds = (expiry - wall_ms) // 1_000
        streams: StreamMode = "none"
        if settings.may_stream(data.uid) and not is_guest:
            is_judged = self._context.topology.judges_streams_of(data.uid)
            streams = "snapshots" if is_judged else "deltas"
        there = addresses_of(self._port, gateway_for(self._port, data.uid), None)
        answer = LoginAnswer(
            _signed(claims, key),
            seconds,
            data.uid,
            settings.edit_seconds,
            settings.recall_seconds,
            streams,
            [] if is_guest else list(settings.features),
            files=rules_of(self._context.topology.files),
            ws_addr=there.ws_addr,
            wss_addr=there.wss_addr,
            calls_per_second=settings.calls_per_second,
            exchange_messages_max=settings.exchange_messages_max,
            private_profiles=settings.private_profiles,
            logout_token="" if is_guest else _signed(logout, key),
        )
        tenants = self._caller.tenants
        if tenants.separator:
            answer.tenant_prefix = tenants.prefix_for([data.uid])
            answer.shared_uids = [] if is_guest else sorted(tenants.shared)
        return answer

    async def _accept_jwt(
        self, data: LoginRequest, row: UserRow, wall_ms: int, *, has_waited: bool = False
    ) -> tuple[UserRow, Accepted]:
        """Check the login's JWT, store what the login changes, and return the user's row and the
        accepted claims. Raise `ApiProblem` if the JWT is not valid. If its key is unknown, wait for
        a fetch of the provider's keys, and check again with `has_waited`."""
        if self._jwt is None:
            raise _login_failed()
        verdict = self._jwt.check(data.token, row, data.device_flag, wall_ms, has_waited=has_waited)
        if isinstance(verdict, NeedsKeys):
            await _wait_for_keys(self._jwt.fetches, verdict.fetch)
            row = await _row(self._caller, data.uid, data.device_flag)
            return await self._accept_jwt(data, row, wall_ms, has_waited=True)
        if isinstance(verdict, Refused):
            raise _login_failed(verdict.detail)
        if verdict.is_guest and not data.as_guest:
            raise guest_only()
        for operation in writes_of_login(verdict, row, data.device_flag, wall_ms):
            with suppress(ApiProblem):  # A login also works on a full disk.
                await self._caller.write(operation)
        return row, verdict

    def claims_of(self, authorization: bytes, wall_ms: int) -> Claims:
        """Return the content of the header's access token. Raise `ApiProblem` if it is not
        valid."""
        scheme, _, token = authorization.partition(b" ")
        claims = self._content_of(token, Claims)
        if claims is None:
            raise _no_access("is missing or wrong")
        if scheme.lower() != b"bearer":
            raise _no_access("needs the word Bearer before it")
        if claims.expiry_ms <= wall_ms:
            raise _no_access("has expired")
        return claims

    def logout_claims_of(self, authorization: bytes) -> LogoutClaims | None:
        """Return the content of the header's logout token, or None for any other header."""
        return self._content_of(authorization.partition(b" ")[2], LogoutClaims)

    def is_current(self, login: LogoutClaims, row: UserRow) -> bool:
        """Return True if no logout, ban, erasure or new login token has followed the login."""
        hashes = (_login_hash(key, row, by_jwt=False, is_guest=False) for key in self._keys)
        return login.token_hash in hashes

    def _content_of(self, token: bytes, kind: type[_Content]) -> _Content | None:
        for key in self._keys:
            with suppress(jwt.PyJWTError, ValueError, TypeError, RecursionError):
                return msgspec.convert(jwt.decode(token, key, algorithms=[_ALGORITHM]), kind)
        return None

    async def user_of(self, caller: Caller, claims: Claims) -> CallingUser:
        """Read the user's row, and return the user of an access token. Raise `ApiProblem` after a
        ban or a logout, or if the login used a JWT and the topology no longer accepts JWTs."""
        row = await _row(caller, claims.uid, claims.device_flag)
        _check_ban(row)
        lacks_issuer = claims.by_jwt and self._jwt is None
        if lacks_issuer:
            refuse_if_pending(self._context, Pending.LOGINS)
        hashes = (_login_hash(key, row, claims.by_jwt, claims.is_guest) for key in self._keys)
        if lacks_issuer or claims.login_hash not in hashes:
            raise _no_access("belongs to a login that has ended")
        return _user_of(claims, row)


def _signed(claims: Claims | LogoutClaims, key: jwt.PyJWK) -> str:
    return jwt.encode(msgspec.structs.asdict(claims), key, algorithm=_ALGORITHM)


def _user_of(claims: Claims, row: UserRow) -> CallingUser:
    return CallingUser(claims.uid, claims.device_flag, row.send_ban, row.endings, claims.is_guest)


@lru_cache(maxsize=4)
def _key_of(api_key: str, cluster_id: bytes) -> jwt.PyJWK:
    """Derive the signing key for access tokens from an API key."""
    return jwk_of(signing_key(api_key, b"access tokens" + cluster_id), _ALGORITHM)


def _login_hash(key: jwt.PyJWK, row: UserRow, by_jwt: bool, is_guest: bool) -> str:
    """Return a MAC of the user's login state. It changes with a logout, a ban, an erasure or a new
    login token, which revokes all earlier access tokens."""
    state = b"%d " % row.endings + (b"jwt" if by_jwt else b"token " + row.salt + row.token_hash)
    if is_guest:  # So a gateway that does not know guests rejects the access token.
        state += b" guest"
    return hmac.digest(key.key, state, "sha256")[:12].hex()


async def _row(caller: Caller, uid: str, device_flag: int) -> UserRow:
    return await caller.read(UserQuery(uid, device_flag))


async def _wait_for_keys(fetches: Fetches, number: int) -> None:
    """Wait until the fetch with this serial `number`, or a later one, has loaded the JWT provider's
    keys. Raise `ApiProblem` if that takes longer than a CONNECT would wait."""
    deadline = monotonic() + CONNACK_DEADLINE_MS / 1_000
    while fetches.succeeded < number:
        if monotonic() >= deadline:
            description = "the key of the JWT is unknown, and its provider gives no keys"
            raise ApiProblem(
                503, "unavailable", description, hint="try again; `zmqim status` says more"
            )
        await asyncio.sleep(FETCH_POLL_MS / 1_000)


def _check_ban(row: UserRow) -> None:
    if row.ban:
        raise ApiProblem(403, "banned", "the user is banned", reason=Reason.BANNED)


def guest_only() -> ApiProblem:
    """Return the error for a request that a guest may not make."""
    hint = "connect a socket with this JWT, and subscribe to a live room"
    return ApiProblem(403, "guest_only", "a guest can only watch live rooms", hint=hint)


def _login_failed(about_jwt: str = "") -> ApiProblem:
    """Return the 401 error for a failed login. `about_jwt` says why a JWT was rejected, and is
    empty for a wrong login token."""
    if about_jwt:
        return ApiProblem(401, "login_failed", about_jwt, hint="docs/build/jwt.md lists the claims")
    hint = "send the uid, token and device_flag of a CONNECT"
    return ApiProblem(401, "login_failed", "the token is wrong or has expired", hint=hint)


def _no_access(fault: str) -> ApiProblem:
    """Return the 401 error for an unusable access token. `fault` completes the sentence "the access
    token …"."""
    hint = "get one from POST /me/login, and send it as `Authorization: Bearer`"
    return ApiProblem(401, "no_access_token", f"the access token {fault}", hint=hint)
