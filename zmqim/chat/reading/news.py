"""Finds the log entries that may change unread counts."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from zmqim.chat.codes import ChannelType, MessageFlag
from zmqim.chat.features.changes.model import RecallMessage
from zmqim.chat.features.controls.model import Expel
from zmqim.chat.features.conversations.model import DeriveConversations, MoveCursor
from zmqim.chat.features.deletions.model import DeleteMessages
from zmqim.chat.features.leftovers.model import DropConversations
from zmqim.chat.features.messages.model import SendMessage, decode_send
from zmqim.chat.features.news.model import NewsPage, Run
from zmqim.chat.features.overview.model import ChangeSettings
from zmqim.chat.features.profiles.model import Block
from zmqim.chat.features.receipts.model import MarkRead
from zmqim.chat.features.threads.model import FollowThread, ReadThread, root_in
from zmqim.chat.machine.state import ChatState
from zmqim.chat.operations import decode_logged
from zmqim.chat.reading.reader import message_at
from zmqim.chat.schema.catalog import OPERATIONS
from zmqim.chat.schema.feature import Content
from zmqim.errors import SegmentDamaged
from zmqim.ids import ms_of

_RED_DOT: Final = int(MessageFlag.RED_DOT)
_SYNC_ONCE: Final = int(MessageFlag.SYNC_ONCE)
_TEMPORARY: Final = int(ChannelType.TEMPORARY)


class News:
    """The news of some applied entries."""

    def __init__(self, state: ChatState, counts_all: bool, hides_blocked: bool) -> None:
        self._state = state
        self._counts_all = counts_all
        self._hides_blocked = hides_blocked
        self._runs: dict[tuple[int, str], Run] = {}
        self._senders: dict[tuple[int, str], str] = {}
        self._channels: dict[tuple[int, str], None] = {}
        self._uids: dict[str, None] = {}
        self._conversations: dict[tuple[str, int, str], None] = {}
        self._has_content = False
        self._last_ms = 0

    def add(self, hlc: int, payload: bytes) -> None:
        """Take the next entry. Skip damage that no storage can repair."""
        self._last_ms = ms_of(hlc)
        operation = decode_logged(payload)
        if OPERATIONS[type(operation)].content is not Content.NONE:
            self._has_content = True
        if isinstance(operation, SendMessage):
            try:
                self._add_message(hlc, payload, operation)
            except SegmentDamaged as fault:
                if not self._state.sealed.is_known(fault):
                    raise
        elif isinstance(operation, (MoveCursor, ReadThread, FollowThread)):
            self._add_read(operation.uid, operation.channel_type, operation.channel_id)
        elif isinstance(operation, (ChangeSettings, DropConversations)):
            self._uids[operation.uid] = None
        elif self._hides_blocked and isinstance(operation, Block):
            self._uids[operation.channel_id] = None
        elif isinstance(operation, MarkRead):
            for mark in operation.marks:
                self._add_read(mark.uid, mark.channel_type, mark.channel_id)
        elif isinstance(operation, (RecallMessage, DeleteMessages, Expel)):
            self._channels[operation.channel_type, operation.channel_id] = None
        elif isinstance(operation, DeriveConversations) and operation.sequence:
            for uid in operation.uids:
                self._uids[uid] = None

    def _add_read(self, uid: str, channel_type: int, channel_id: str) -> None:
        self._uids[uid] = None
        self._conversations[uid, channel_type, channel_id] = None

    def _add_message(self, hlc: int, payload: bytes, send: SendMessage) -> None:
        if send.flags & _SYNC_ONCE or send.channel_type == _TEMPORARY:
            return
        message = self._state.message_again(hlc, payload)
        if message is None:
            return
        name, sequence = (send.channel_type, send.channel_id), message.sequence
        is_reply = root_in(send.setting) > 0
        if is_reply or (sequence > 1 and self._sender_before(name, sequence) != send.from_uid):
            # An own message marks the earlier messages of its channel or thread as read.
            self._add_read(send.from_uid, send.channel_type, send.channel_id)
        self._senders[name] = "" if is_reply else send.from_uid
        if is_reply or self._counts_all or send.flags & _RED_DOT:
            run, ms = self._runs.get(name), self._last_ms
            first, first_ms = (sequence, ms) if run is None else (run.first, run.first_ms)
            is_alone = run is None or (run.is_of_one_client and run.sender == send.from_uid)
            is_alone = is_alone and not (send.backend or send.privileged)
            self._runs[name] = Run(first, sequence, first_ms, ms, send.from_uid, is_alone)

    def _sender_before(self, name: tuple[int, str], sequence: int) -> str:
        if name in self._senders:
            return self._senders[name]
        message = message_at(self._state, self._state.heads.find(*name), sequence - 1, 0)
        send = None if message is None else decode_send(message.operation)
        return "" if send is None or root_in(send.setting) else send.from_uid

    def added_to(self, page: NewsPage) -> NewsPage:
        """Return the page with the news."""
        return replace(
            page,
            # `zmqim segment seal` waits until the notifier has passed all content.
            should_move=page.should_move or self._has_content or bool(self._uids),
            last_ms=self._last_ms,
            runs=[(name[0], name[1], run) for name, run in self._runs.items()],
            channels=list(self._channels),
            uids=list(self._uids),
            conversations=list(self._conversations),
        )
