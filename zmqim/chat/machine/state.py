"""The state machine of a partition: applies log entries, and makes rows, answers and notices.

The results follow only from the entries and the earlier rows, never from a clock, a configuration
or the order of a set. So all replicas that apply the same log have the same rows. After a crash, a
storage applies some entries again, with the same result.

A message is checked in the order of docs/internals/replication.md 6: first whether it is a repeat,
then whether the sender has permission. A refused message gets no sequence, no id and no row.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Sequence
from struct import Struct
from typing import Final, assert_never

import msgspec

from zmqim.chat.channels import members_channel, named_in, route_key_of_user
from zmqim.chat.codes import ChannelType, MessageFlag, Reason, Stranger
from zmqim.chat.encoding import encode
from zmqim.chat.machine.channel_changes import (
    Change,
    add_members,
    change_list,
    derive_rule,
    remove_members,
    upsert_channel,
)
from zmqim.chat.machine.conversations import Conversations, first_message_reports
from zmqim.chat.machine.deletions import Deletions
from zmqim.chat.machine.permissions import are_strangers, judge
from zmqim.chat.machine.retention import Retention
from zmqim.chat.machine.rows.followers import Followers
from zmqim.chat.machine.rows.heads import Channel, Heads
from zmqim.chat.machine.rows.keys import PREFIX_BYTES, Keys
from zmqim.chat.machine.rows.members import MemberSets, Membership
from zmqim.chat.machine.rows.messages import MessageRows, next_message_id
from zmqim.chat.machine.rows.row_structs import Derived, OutboxRow, Remembered
from zmqim.chat.machine.rows.users import EVERY_FLAG, Users, is_flag
from zmqim.chat.machine.sealed import SealedMessages
from zmqim.chat.machine.shown_commands import Commands
from zmqim.chat.machine.streams.events import Streams
from zmqim.chat.machine.unread import Senders
from zmqim.chat.notices import MessageNotice, Notice, UserNotice
from zmqim.chat.operations import (
    AcknowledgeCommands,
    AddMembers,
    AppendEvent,
    BindCommands,
    ChangeList,
    ClearToken,
    DeleteMessages,
    DeriveConversations,
    DerivePersonRule,
    Erased,
    EraseUser,
    Expire,
    Follow,
    FollowerMoved,
    Merge,
    MoveCursor,
    NoteCommands,
    Notified,
    Operation,
    OutboxDone,
    RemoveMembers,
    Seal,
    Sealed,
    SendMessage,
    SetToken,
    SetUser,
    Unfollow,
    UpsertChannel,
    decode_logged,
)
from zmqim.chat.results import Done, MessageRow, Rejected, Result, Sent, Strangers
from zmqim.errors import SegmentDamaged
from zmqim.ids import HLC_COUNTER_BITS
from zmqim.limits import DIGEST_ENTRIES
from zmqim.replicated.applied import read_applied
from zmqim.replicated.digest import DigestNotes, fold, fold_message
from zmqim.replicated.view import RowView
from zmqim.ring.partitions import partition_of
from zmqim.segments.source import NO_SEGMENTS, SegmentSource

REQUEST_MEMORY_MS = 3_600_000
"""Time for which a repeated HTTP write with the same request id gets its first result."""

_SUCCESS: Final = Reason.SUCCESS
_RED_DOT: Final = int(MessageFlag.RED_DOT)
_SYNC_ONCE: Final = int(MessageFlag.SYNC_ONCE)
_TOPIC: Final = int(ChannelType.COMMUNITY_TOPIC)
_ASK: Final = int(Stranger.ASK)
_UNWELCOME: Final = int(Stranger.UNWELCOME)
_BAD_FLAG: Final = Rejected(Reason.NOT_ALLOWED, "the device_flag is negative or too large")
_STRANGERS: Final = encode(Strangers())
_REQUEST_MEMORY_HLC: Final = REQUEST_MEMORY_MS << HLC_COUNTER_BITS
REQUESTS_FORGOTTEN_MAX: Final = 8
"""Maximum number of old request ids that one operation with a request id removes."""


_Request = (
    SetToken
    | ClearToken
    | SetUser
    | UpsertChannel
    | AddMembers
    | RemoveMembers
    | ChangeList
    | DeleteMessages
    | EraseUser
    | MoveCursor
    | BindCommands
    | NoteCommands
    | AcknowledgeCommands
    | AppendEvent
)
"""Operations that somebody requested, usually over HTTP."""
_StorageOperation = (
    DerivePersonRule
    | DeriveConversations
    | Notified
    | OutboxDone
    | Seal
    | Sealed
    | Merge
    | Erased
    | Expire
)
"""Operations that storages create, and that can be applied again without harm."""


Outcome = tuple[bytes, bytes | None]
"""The encoded result of an entry, and its encoded notice or None."""

_decode_outbox: Final = msgspec.msgpack.Decoder(OutboxRow).decode
_decode_remembered: Final = msgspec.msgpack.Decoder(Remembered).decode
_NEVER: Final = (1 << 64) - 1
_INDEX: Final = Struct(">Q")
_DONE: Final[Outcome] = (encode(Done()), None)
_STORED_QUIETLY: Final[Outcome] = (b"", b"")
"""Outcome of a message that was stored on a replica where nobody waits for the result."""


class ChatState:
    """The applied state of one partition."""

    def __init__(
        self,
        partition: int,
        partitions: int,
        install: int,
        view: RowView,
        heads_max: int,
        digest_entries: int = DIGEST_ENTRIES,
        segments: SegmentSource = NO_SEGMENTS,
    ) -> None:
        """Open the state of `partition`. `partitions` is the number of
        partitions in the cluster."""
        self.partition = partition
        self._partitions = partitions
        self.view = view
        self.keys = Keys(partition, install)
        self.applied = read_applied(self.keys.applied, view)
        self.notes = DigestNotes(digest_entries)
        self._digest_entries = digest_entries
        self.heads = Heads(self.keys, view, heads_max)
        self.sets = MemberSets(self.keys, view, heads_max)
        self.users = Users(self.keys, view)
        self.conversations = Conversations(self.keys, view, heads_max)
        self.commands = Commands(self.keys, view, self.conversations)
        self.senders = Senders(self.keys, view)
        self.sealed = SealedMessages(partition, self.keys, view, segments)
        self.deletions = Deletions(self.keys, view)
        self.retention = Retention(self.keys, view)
        self.messages = MessageRows(self.keys, view, self.sealed, self.deletions, self.retention)
        self.followers = Followers(self.keys, view)
        self.streams = Streams(self.keys, view, self.heads, self.sets, self.messages)
        self._notice_rows = self._numbers_of(self.keys.notice(0), self.keys.notice(_NEVER))
        """Log indexes of the rows `V`, ascending."""
        self._outbox_rows = self._numbers_of(self.keys.outbox(0), self.keys.outbox(_NEVER))
        self._requests_forgotten = b""
        """The last row `Q` that was forgotten. A scan from an earlier key would make LevelDB step
        over all deleted rows."""
        self.outbox_added = False
        """True if entries added rows to the outbox since the storage last cleared this flag."""

    def apply(
        self,
        index: int,
        term: int,
        hlc: int,
        payload: bytes,
        operation: Operation | None,
        *,
        quiet: bool = False,
    ) -> Outcome:
        """Apply the entry at `index`. `operation` is the decoded `payload`, if the caller has it.

        With `quiet` nobody waits for the result on this replica, so the outcome may be empty.
        """
        self.skip(index, term, hlc)
        if operation is None:
            operation = decode_logged(payload)
        if isinstance(operation, SendMessage):
            return self._send(hlc, operation, payload, quiet)
        if isinstance(
            operation,
            DerivePersonRule
            | DeriveConversations
            | Notified
            | OutboxDone
            | Seal
            | Sealed
            | Merge
            | Erased
            | Expire,
        ):
            self._apply_from_storage(operation)
            return _DONE
        if isinstance(operation, Follow | FollowerMoved | Unfollow):
            return self._without_notice(encode(self.followers.apply(index, operation)))
        result, notice = self._apply_once(index, hlc, operation)
        made = result if notice is None else result + notice
        self.applied.digest = fold(self.applied.digest, made)
        return result, notice

    def skip(self, index: int, term: int, hlc: int) -> None:
        """Move the position to the entry at `index`, without applying an operation."""
        applied = self.applied
        before = applied.index
        assert index == before + 1
        if not before % self._digest_entries:
            self.notes.note(before, applied.digest)
        applied.index = index
        applied.term = term
        applied.hlc = hlc

    def put_config(self, index: int, config: bytes) -> None:
        self.view.put(self.keys.config, _INDEX.pack(index) + config)

    def config(self) -> tuple[int, bytes] | None:
        """Return (index, encoded configuration) as of the last applied entry, or
        None if it never changed."""
        body = self.view.get(self.keys.config)
        if body is None:
            return None
        (index,) = _INDEX.unpack_from(body)
        return index, body[_INDEX.size :]

    def flush(self) -> None:
        """Write the changed heads and the position to the view, at the end of a
        turn that applied entries."""
        self.heads.flush()
        applied = self.applied
        self.view.put(self.keys.applied, applied.encode())
        if not applied.index % self._digest_entries:
            self.notes.note(applied.index, applied.digest)

    def forget_deletions(self) -> None:
        """Delete some rows `L` whose messages have no content on this storage any more."""
        if self.deletions.count and self.sealed.is_settled:
            self.deletions.forget(self.sealed.sealing.erased)

    def refusal(self, send: SendMessage) -> bytes | None:
        """Return the encoded refusal of a message, or None if the message may be sent."""
        return self._refusal(self.heads.find(send.channel_type, send.channel_id), send)

    def member_version(self, send: SendMessage) -> int:
        """Return the member version that a router must know before it pushes this message."""
        return self._audience(send).head.member_version

    def membership(self, uid: str, channel_type: int, channel_id: str) -> Membership | None:
        """Return how `uid` last joined or left the members who get the channel's messages. Return
        None if `uid` never did, or belongs to the channel in any case."""
        if not uid or uid in named_in(channel_type, channel_id):
            return None
        return self.sets.of_member(self.heads.find(*members_channel(channel_type, channel_id)), uid)

    def notice_again(self, index: int, hlc: int, payload: bytes) -> bytes | None:
        """Return the notice of an applied entry again, or None if nothing is left to tell."""
        stored = self.view.get(self.keys.notice(index))
        if stored is not None:
            has_deleted = self.deletions.count or self.sealed.sealing.erased
            return self.streams.without_deleted(stored) if has_deleted else stored
        send, first = self._message_of(hlc, payload)
        if send is None or first is None:
            return None
        version = self.member_version(send)
        operation = first.operation
        return _message_notice(
            version, send, operation, first.sequence, first.message_id, first.hlc
        )

    def message_again(self, hlc: int, payload: bytes) -> MessageRow | None:
        """Return the message that an applied entry stored, if the message still exists."""
        return self._message_of(hlc, payload)[1]

    def _message_of(self, hlc: int, payload: bytes) -> tuple[SendMessage | None, MessageRow | None]:
        """Return the SEND in the entry, and the message that it stored, each or None."""
        send = decode_logged(payload)
        if type(send) is not SendMessage:
            return None, None
        first = self._stored(send)
        # An entry that repeated an earlier message stored none.
        return send, None if first is None or first.hlc != hlc else first

    def look_ahead(self, send: SendMessage) -> None:
        """Read the parts of segments that are needed to apply this message. Raises
        `SegmentDamaged` if one is damaged, so that the message does not get into the log."""
        if not self.sealed.held:
            return
        channel = self._channel_of(send)
        if not channel.chan16:
            return
        key = self.messages.first_key(channel, send.from_uid, send.client_msg_no)
        try:
            is_new = self.sealed.look_ahead(key[PREFIX_BYTES + 1 :]) is None
            # A repeat of a message that still has rows needs a segment only if old messages have
            # expired. Otherwise new messages need no look-up here.
            if is_new and (not self.retention.expiry.highest or self.view.get(key) is None):
                return
        except SegmentDamaged:
            if self.view.get(key) is None:
                raise
        self.result_before(send)

    def result_before(self, operation: Operation) -> bytes | None:
        """Return the first result of this operation if the operation is a known repeat, or None."""
        if isinstance(operation, SendMessage):
            first = self._stored(operation)
            return None if first is None else self._repeated_answer(operation, first)
        if isinstance(operation, _StorageOperation | Follow | FollowerMoved | Unfollow):
            return None
        body = self.view.get(self.keys.request(operation.request_id))
        if not operation.request_id or body is None:
            return None
        remembered = _decode_remembered(body)
        recent = self.applied.hlc - remembered.hlc < _REQUEST_MEMORY_HLC
        return remembered.result if recent else None

    def outbox_after(self, number: int, limit: int) -> list[tuple[int, OutboxRow]]:
        start, stop = self.keys.outbox(number + 1), self.keys.outbox(_NEVER)
        return [
            (self.keys.number_of(key), _decode_outbox(body))
            for key, body in self.view.scan(start, stop, limit=limit)
        ]

    # ---- messages --------------------------------------------------------------------------------

    def _send(self, hlc: int, send: SendMessage, payload: bytes, quiet: bool) -> Outcome:
        heads, messages, flags = self.heads, self.messages, send.flags
        channel_type, sender = send.channel_type, send.from_uid
        log = base = heads.find(channel_type, send.channel_id)
        if flags & _SYNC_ONCE:
            log = heads.find(channel_type, send.channel_id, True)
        key = b""
        if log.chan16:
            key = messages.first_key(log, sender, send.client_msg_no)
            first = messages.first(log, key)
            if first is not None:
                return self._without_notice(self._repeated_answer(send, first))
        refusal = self._refusal(base, send)
        if refusal is not None:
            return self._without_notice(refusal)
        if not log.dirty:
            heads.changed(log)
        if not key:
            key = messages.first_key(log, sender, send.client_msg_no)
        head = log.head
        sequence = head.last_sequence = head.last_sequence + 1
        if flags & _RED_DOT:
            head.red_count += 1
        if log is base:
            self.senders.note(log, sender)
        if sequence == 1 and (
            derived := first_message_reports(log, self.applied.index, self._partitions)
        ):
            self._put_outbox(derived)
        applied = self.applied
        message_id = next_message_id(applied.last_message_id, hlc, self.partition)
        applied.last_message_id = message_id
        applied.digest = fold_message(applied.digest, message_id, sequence)
        applied.unsealed += len(payload)
        messages.put(log, message_id, hlc, payload, key)
        if quiet:
            return _STORED_QUIETLY
        if channel_type == _TOPIC:
            base = self._audience(send)
        version = base.head.member_version
        notice = _message_notice(version, send, payload, sequence, message_id, hlc)
        return encode(Sent(sequence, message_id, hlc)), notice

    def _refusal(self, base: Channel, send: SendMessage) -> bytes | None:
        reason = judge(self.heads, base, send, self.sets)
        if reason is _SUCCESS and send.stranger and are_strangers(base.head, send):
            if send.stranger == _ASK:
                return _STRANGERS
            if send.stranger == _UNWELCOME:
                reason = Reason.NOT_ALLOWED
        return None if reason is _SUCCESS else encode(Rejected(reason))

    def _audience(self, send: SendMessage) -> Channel:
        """Return the channel whose members receive the message, also for a command."""
        return self.heads.find(*members_channel(send.channel_type, send.channel_id))

    def _without_notice(self, result: bytes) -> Outcome:
        self.applied.digest = fold(self.applied.digest, result)
        return result, None

    def _stored(self, send: SendMessage) -> MessageRow | None:
        """Return the message under the client_msg_no of this SEND, if the message still exists."""
        channel = self._channel_of(send)
        if not channel.exists:
            return None
        key = self.messages.first_key(channel, send.from_uid, send.client_msg_no)
        return self.messages.first(channel, key)

    def _channel_of(self, send: SendMessage) -> Channel:
        command = bool(send.flags & _SYNC_ONCE)
        return self.heads.find(send.channel_type, send.channel_id, command)

    def _repeated_answer(self, send: SendMessage, first: MessageRow) -> bytes:
        if self.messages.has_payload(self._channel_of(send), first.sequence, send.payload):
            return encode(Sent(first.sequence, first.message_id, first.hlc, duplicate=True))
        return encode(
            Rejected(Reason.IDEMPOTENCY_CONFLICT, "this client_msg_no was used for another payload")
        )

    # ---- state changes ---------------------------------------------------------------------------

    def _apply_once(self, index: int, hlc: int, operation: _Request) -> Outcome:
        """Apply an operation, or return the remembered result of its request id."""
        request_id = operation.request_id
        if not request_id:
            return self._apply_request(index, hlc, operation)
        key = self.keys.request(request_id)
        body = self.view.get(key)
        if body is not None:
            remembered = _decode_remembered(body)
            if hlc - remembered.hlc < _REQUEST_MEMORY_HLC:
                return remembered.result, None
            self.view.delete(self.keys.request_age(remembered.hlc, request_id))
        self._forget_requests(hlc)
        result, notice = self._apply_request(index, hlc, operation)
        self.view.put(key, encode(Remembered(hlc, result)))
        self.view.put(self.keys.request_age(hlc, request_id), b"")
        return result, notice

    def _forget_requests(self, hlc: int) -> None:
        oldest = max(hlc - _REQUEST_MEMORY_HLC, 0) + 1
        start, stop = self.keys.requests_before(oldest)
        start = max(start, self._requests_forgotten)
        for key, _ in self.view.scan(start, stop, limit=REQUESTS_FORGOTTEN_MAX):
            self._requests_forgotten = key
            self.view.delete(key)
            self.view.delete(self.keys.request(self.keys.request_of_age(key)))

    def _apply_request(self, index: int, hlc: int, operation: _Request) -> Outcome:
        result: Result = Done(index)
        notice: Notice | None = None
        changed: Rejected | Change | None = None
        match operation:
            case SetToken():
                user = self.users.find(operation.uid)
                if user is not None and user.ban:
                    changed = Rejected(Reason.BANNED, "the user is banned")
                elif is_flag(operation.device_flag):
                    notice = self.users.set_token(index, operation)
                else:
                    changed = _BAD_FLAG
            case ClearToken():
                if operation.device_flag == EVERY_FLAG or is_flag(operation.device_flag):
                    notice = self.users.clear_token(index, operation)
                else:
                    changed = _BAD_FLAG
            case SetUser():
                notice = self.users.set_bans(index, operation)
            case UpsertChannel():
                changed = upsert_channel(self.heads, operation)
            case AddMembers():
                changed = add_members(self.heads, self.sets, index, operation, self._partitions)
            case RemoveMembers():
                changed = remove_members(self.heads, self.sets, index, operation, self._partitions)
            case ChangeList():
                changed = change_list(self.heads, self.sets, index, operation)
            case DeleteMessages():
                self._delete_messages(hlc, operation)
            case EraseUser():
                notice = self._erase_user(index, hlc, operation)
            case MoveCursor():
                self.conversations.move(hlc, operation)
            case BindCommands():
                self.conversations.bind(operation)
            case NoteCommands():
                changed = self.commands.note(operation)
            case AcknowledgeCommands():
                self.commands.acknowledge(operation)
            case AppendEvent():
                result, notice = self.streams.append(index, hlc, operation)
            case _:
                assert_never(operation)
        if isinstance(changed, Rejected):
            result = changed
        elif changed is not None:
            notice = changed.notice
            if changed.derived:
                upto = self._put_outbox(changed.derived)
                result = Done(index, upto)
        if notice is None:
            return encode(result), None
        body = encode(notice)
        self.view.put(self.keys.notice(index), body)
        self._notice_rows.append(index)
        return encode(result), body

    def _delete_messages(self, hlc: int, operation: DeleteMessages) -> None:
        channel = self.heads.find(operation.channel_type, operation.channel_id)
        last = channel.head.last_sequence
        self.deletions.delete(
            hlc, channel.chan16, [one for one in operation.sequences if 0 < one <= last]
        )
        if min(operation.upto, last) > 0:
            self.deletions.delete_beginning(hlc, channel.chan16, min(operation.upto, last))
        channel.newest = None

    def _erase_user(self, index: int, hlc: int, operation: EraseUser) -> UserNotice | None:
        uid = operation.uid
        self.deletions.erase(hlc, uid)
        self.heads.forget_newest()
        if partition_of(route_key_of_user(uid), self._partitions) != self.partition:
            return None
        notice = self.users.clear_token(index, ClearToken(uid, EVERY_FLAG))
        self.users.forget(uid)
        self.conversations.forget(uid)
        self.commands.forget(uid)
        return notice

    def _put_outbox(self, derived: Sequence[Derived]) -> int:
        number = self.applied.outbox_last
        for route_key, operation in derived:
            number += 1
            self.view.put(self.keys.outbox(number), encode(OutboxRow(route_key, operation)))
            self._outbox_rows.append(number)
        self.applied.outbox_last = number
        self.outbox_added = True
        return number

    def _apply_from_storage(self, operation: _StorageOperation) -> None:
        match operation:
            case DerivePersonRule():
                derive_rule(self.heads, operation)
            case DeriveConversations():
                self.conversations.derive(self.applied.hlc, operation)
            case Notified(upto=upto):
                self.applied.notified = max(self.applied.notified, upto)
                self._delete(self._notice_rows, upto, self.keys.notice)
            case OutboxDone(upto=upto):
                self._delete(self._outbox_rows, upto, self.keys.outbox)
            case Seal():
                bounds = self.retention.expiry.bounds
                if self.sealed.seal(self.applied.hlc, operation, bounds):
                    self.applied.unsealed = 0
            case Sealed():
                self.sealed.finish(operation)
            case Merge():
                bounds = self.retention.expiry.bounds
                self.sealed.merge(self.applied.hlc, operation, bounds)
            case Expire():
                self.retention.expire(operation.bounds)
                self.heads.forget_newest()
            case Erased():
                self.sealed.erase(operation.upto)
                for place in operation.streams:
                    self.streams.rows.erase(place)
            case _:
                assert_never(operation)

    def _delete(self, numbers: deque[int], upto: int, key_of: Callable[[int], bytes]) -> None:
        while numbers and numbers[0] <= upto:
            self.view.delete(key_of(numbers.popleft()))

    def _numbers_of(self, start: bytes, stop: bytes) -> deque[int]:
        return deque(self.keys.number_of(key) for key, _ in self.view.scan(start, stop))


def _message_notice(
    version: int, send: SendMessage, payload: bytes, sequence: int, message_id: int, hlc: int
) -> bytes:
    return encode(
        MessageNotice(
            send.channel_type,
            send.channel_id,
            sequence,
            message_id,
            hlc,
            version,
            payload,
        )
    )
