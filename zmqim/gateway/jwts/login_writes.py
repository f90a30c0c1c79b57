"""The writes that follow a login with a JWT. The login also succeeds if they fail."""

from __future__ import annotations

from zmqim.chat.encoding import Operation
from zmqim.chat.features.users.model import AddUser, NoteJwt, UserRow
from zmqim.gateway.jwts.claims import Accepted


def writes_of_login(jwt: Accepted, row: UserRow, device_flag: int, wall_ms: int) -> list[Operation]:
    """Return the operations for the user's partition. Most logins need none.

    A first login creates the user, except for a guest. A JWT whose issue time lies in the future is
    noted, so that a logout before that time revokes it too. So is the first JWT of an erased uid's
    next owner.
    """
    writes: list[Operation] = []
    if jwt.is_guest:
        return writes
    if not row.exists:
        writes.append(AddUser(row.uid, device_flag, row.endings))
    if jwt.issued_ms > wall_ms or row.is_deleted:
        writes.append(NoteJwt(row.uid, jwt.issued_ms))
    return writes
