"""The rows of a person: bans and login tokens."""

from __future__ import annotations

from typing import Final

import msgspec
from msgspec.structs import replace

from zmqim.chat.codes import MASTER
from zmqim.chat.features.users.model import ClearToken, SetToken, SetUser, Token, UserBans, UserRow
from zmqim.chat.machine.rows.keys import DEVICE_FLAG_MAX, Keys
from zmqim.chat.notices import UserNotice
from zmqim.replication.state.view import RowView

EVERY_FLAG: Final = -1
_KICKED: Final = 12
_BANNED: Final = 19


_encode: Final = msgspec.msgpack.Encoder().encode
_decode_user: Final = msgspec.msgpack.Decoder(UserBans).decode
_decode_token: Final = msgspec.msgpack.Decoder(Token).decode


class UserRows:
    """The bans and tokens of all people in one partition."""

    def __init__(self, keys: Keys, view: RowView) -> None:
        self._keys = keys
        self._view = view

    def find(self, uid: str) -> UserBans | None:
        """Return the person's bans, or None if nothing is known about the person."""
        user = self._stored(uid)
        return None if user is None or _is_gone(user) else user

    def was_erased(self, uid: str) -> bool:
        """Return True if the uid was ever erased, even if it is in use again."""
        user = self._stored(uid)
        return user is not None and user.erased

    def is_gone(self, uid: str) -> bool:
        """Return True if the person was erased, and nothing was stored about the person since."""
        user = self._stored(uid)
        return user is not None and _is_gone(user)

    def has_token(self, uid: str) -> bool:
        """Return True if the person has a login token for any device flag."""
        return bool(self._view.scan(*self._keys.tokens(uid), limit=1))

    def _stored(self, uid: str) -> UserBans | None:
        """Return the stored row, or None. It can be the mere note that the person was erased."""
        body = self._view.get(self._keys.user(uid))
        return None if body is None else _decode_user(body)

    def row(self, uid: str, device_flag: int) -> UserRow:
        """Return the bans of a person and the login token for a device flag, for CONNECT."""
        user = self.find(uid)
        if user is None:
            return UserRow(uid, False)
        body = self._view.get(self._keys.token(uid, device_flag)) if is_flag(device_flag) else None
        if body is None:
            return UserRow(
                uid,
                True,
                ban=user.ban,
                send_ban=user.send_ban,
                version=user.version,
                allow_stranger=user.allow_stranger,
            )
        token = _decode_token(body)
        return UserRow(
            uid,
            True,
            token.salt,
            token.token_hash,
            token.device_level,
            user.ban,
            user.send_ban,
            user.version,
            user.allow_stranger,
        )

    def add(self, index: int, uid: str) -> None:
        """Store a person without bans, unless the person is known."""
        if self.find(uid) is None:
            self._changed(index, uid, UserBans())

    def set_token(self, index: int, operation: SetToken) -> UserNotice | None:
        """Store a token. For a master device, one that acts for its user, return the notice that
        closes its earlier sessions. `index` is the log index of the change."""
        uid = operation.uid
        user = self._changed(index, uid, self.find(uid) or UserBans())
        token = Token(operation.device_level, operation.salt, operation.token_hash)
        self._view.put(self._keys.token(uid, operation.device_flag), _encode(token))
        if operation.device_level != MASTER:
            return None
        return UserNotice(uid, user.ban, user.send_ban, operation.device_flag, _KICKED, index)

    def clear_token(self, index: int, operation: ClearToken) -> UserNotice:
        """Remove the token of one device flag or all tokens, and return the
        notice that closes the sessions."""
        uid = operation.uid
        if operation.device_flag == EVERY_FLAG:
            for key, _ in self._view.scan(*self._keys.tokens(uid)):
                self._view.delete(key)
        else:
            self._view.delete(self._keys.token(uid, operation.device_flag))
        user = self.find(uid)
        user = UserBans() if user is None else self._changed(index, uid, user)
        return UserNotice(uid, user.ban, user.send_ban, operation.device_flag, _KICKED, index)

    def forget(self, uid: str) -> None:
        """Replace the person's bans with a note that the person was erased."""
        self._view.put(self._keys.user(uid), _encode(UserBans(erased=True)))

    def set_bans(self, index: int, operation: SetUser) -> UserNotice:
        """Store a person's bans, and return the notice for routers. With `ban`, the notice closes
        the sessions of all device flags."""
        user = UserBans(operation.ban, operation.send_ban, operation.allow_stranger)
        self._changed(index, operation.uid, user)
        if user.ban:
            return UserNotice(operation.uid, True, user.send_ban, EVERY_FLAG, _BANNED, index)
        return UserNotice(operation.uid, False, user.send_ban, version=index)

    def _changed(self, index: int, uid: str, user: UserBans) -> UserBans:
        """Store the user's bans with the log index as their version, and return the stored row."""
        # The version is the log index of the change.
        user = replace(user, version=index, erased=self.was_erased(uid))
        self._view.put(self._keys.user(uid), _encode(user))
        return user


def is_flag(number: int) -> bool:
    """Return True if a token can have this device flag. Plug-ins can send any number."""
    return 0 <= number <= DEVICE_FLAG_MAX


def _is_gone(user: UserBans) -> bool:
    """Return True if the row is only the note of an erasure. Each later change gives the row a
    version."""
    return user.erased and not user.version
