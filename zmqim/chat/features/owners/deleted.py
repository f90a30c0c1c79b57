"""Finds the deleted accounts: the erased uids that have no new owner yet.

No row stores this fact, and no rule of the log reads it. The user's partition derives it from the
rows that an erasure leaves. A direct chat lies in another partition, so its leader only suspects a
deleted account, and lets the gateway read the receiver's row.

An erasure can come between that read and the message. So the gateway marks the message with the
owner number that it has read, and the leader compares this number with the receiver's fence. The
leader removes the mark, so no log has it.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from zmqim.chat.channels import addressee_of, peer_of
from zmqim.chat.codes import ChannelType, Reason, Stranger
from zmqim.chat.encoding import encode
from zmqim.chat.features.messages.model import SendMessage, Strangers
from zmqim.chat.features.messages.permissions import are_strangers
from zmqim.chat.features.owners.model import ForgetUser
from zmqim.chat.features.owners.rows import NO_FENCE
from zmqim.chat.features.owners.starts import own_start
from zmqim.chat.features.partition.model import Rejected
from zmqim.chat.features.profiles.model import PROFILE
from zmqim.chat.features.users.endings import time_of_logout
from zmqim.chat.features.users.model import ANY_LOGOUT, NEWEST_JWT
from zmqim.chat.machine.tables import Tables

_PERSON: Final = int(ChannelType.PERSON)
_ASK: Final = int(Stranger.ASK)
_ASK_AS_FRIEND: Final = int(Stranger.ASK_AS_FRIEND)

ERASED_RECEIVER: Final = encode((Strangers.__struct_config__.tag, True))
"""A `Strangers` for two users who are no strangers, so that the gateway counts no first contact.
A decoder skips the further field, also in an earlier release."""
ERASED_SINCE_READ: Final = encode(Rejected(Reason.NOT_ALLOWED, ""))
"""The result of a message that an erasure has overtaken. It has no text, because with private
profiles the sender must not learn of the erasure."""
OWNER_MARK: Final = 256
"""A marked `SendMessage.stranger` is a `Stranger` plus OWNER_MARK * (owner number + 1)."""


def is_deleted_account(state: Tables, uid: str) -> bool:
    """Return True if a uid of this partition is being erased, or was erased and has no new owner.
    A token, a login or a profile makes a new owner."""
    fence = state.owners.fence(uid)
    if fence == NO_FENCE:
        return False
    if fence > state.owners.owner(uid).number:
        return True
    if state.rows.get(PROFILE, (uid,)) is not None:
        return False
    user = state.users.find(uid)
    if user is None:
        return True
    # Bans outlast a purge and a user's own erasure, so a row with a ban proves no new owner.
    return (user.ban or user.send_ban) and not _can_log_in(state, uid)


def needs_receiver_check(
    state: Tables, send: SendMessage, friends_only: bool, pending: Iterable[object]
) -> bool:
    """Return True if a direct message would pass without a read of the receiver's row, although
    the receiver was erased and has not written here since. Example: the backend has written into
    the chat after the erasure, so the two are no strangers any more. `pending` has the operations
    that are in the log, but not yet applied."""
    asks = _ASK_AS_FRIEND if friends_only else _ASK
    if send.stranger != asks or send.channel_type != _PERSON or send.privileged or send.backend:
        return False
    receiver = peer_of(send.channel_id, send.from_uid)
    if receiver == send.from_uid or state.owners.fence(receiver) == NO_FENCE:
        return False
    head = state.heads.find(_PERSON, send.channel_id).head
    if head.senders.get(receiver, 0) > own_start(head, receiver):
        return any(isinstance(one, ForgetUser) and one.uid == receiver for one in pending)
    return friends_only or not are_strangers(head, send)


def marked_with_owner(send: SendMessage, says: int, owner: int) -> SendMessage:
    """Return the message with the `Stranger` value `says`, for the receiver with the owner number
    `owner`. -1 gives no mark. Only the defaults of 0.9 ensure that each leader knows the mark."""
    return replace(send, stranger=says % OWNER_MARK + OWNER_MARK * (owner + 1))


def without_owner(send: SendMessage) -> SendMessage:
    """Return the message without its mark."""
    return marked_with_owner(send, send.stranger, -1)


def is_for_erased_owner(state: Tables, send: SendMessage) -> bool:
    """Return True if the receiver's erasure has begun here since the gateway read that user."""
    if send.stranger < OWNER_MARK or send.privileged:
        return False
    kind, name, sender = send.channel_type, send.channel_id, send.from_uid
    receiver = peer_of(name, sender) if kind == _PERSON else addressee_of(kind, name, sender)
    return send.stranger // OWNER_MARK - 1 < state.owners.fence(receiver)


def _can_log_in(state: Tables, uid: str) -> bool:
    """Return True if the uid has a token, or has logged in with a JWT since its last logout."""
    has_jwt = time_of_logout(state, uid, NEWEST_JWT) > time_of_logout(state, uid, ANY_LOGOUT)
    return has_jwt or state.users.has_token(uid)
